//! The parts of their catalogues that the brokers of queues share.

use crate::expressions::function::function;
use crate::{Argument, FaultType, Function, Unit};

pub const CHAOS_WEIGHTS: &[(&str, u32)] = &[
    (FaultType::Crash.name(), 4),
    (FaultType::Shutdown.name(), 2),
    (FaultType::PowerLoss.name(), 2),
    (FaultType::Pause.name(), 3),
    (FaultType::Partition.name(), 4),
    (FaultType::Isolate.name(), 3),
    (FaultType::Flap.name(), 1),
    (FaultType::Swizzle.name(), 1),
    (FaultType::SlowLink.name(), 2),
    (FaultType::LossyLink.name(), 2),
    (FaultType::ResetConnections.name(), 2),
    (FaultType::Hold.name(), 1),
    (FaultType::SlowDisk.name(), 1),
    (FaultType::StallDisk.name(), 1),
    (FaultType::FullDisk.name(), 1),
    (FaultType::DiskError.name(), 1),
    (FaultType::Clock.name(), 1),
    (FaultType::KillClient.name(), 2),
    (FaultType::AddMember.name(), 0),
    (FaultType::RemoveMember.name(), 0),
    (FaultType::SlowConsumer.name(), 0),
];

#[rustfmt::skip]
pub const READY: Function = function("ready", Argument::Queue, Unit::Count, "ready(mail) > 100", "The messages that wait in the queue for a consumer.");
#[rustfmt::skip]
pub const DELIVERED: Function = function("delivered", Argument::QueueOrConsumer, Unit::Count, "delivered(mailer) >= 100", "Deliveries that consumers received, for a queue or a consumer. A message that is delivered twice counts twice.");
#[rustfmt::skip]
pub const DONE: Function = function("done", Argument::Fault, Unit::Truth, "done(cut)", "1 when the fault has fired and is over: healed, resumed or restarted.");
#[rustfmt::skip]
pub const REACHED: Function = function("reached", Argument::Mark, Unit::Truth, "reached(dead-lettered)", "Whether the run has reached a mark. The mark's name alone is equivalent.");
