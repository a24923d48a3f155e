//! The interface between the comparison and one kind of broker.

use std::io;
use std::path::Path;
use std::sync::Arc;

use host::real::RealWorld;
use plan::{Condition, Fault, Plan};
use sim::Outcome;
use trace::Event;

use crate::error::ConfirmError;
use crate::installation::Installation;
use crate::machines::Machines;
use crate::machines::network::Network;
use crate::plan::{Obstacle, RealPlan};
use crate::row::Row;

/// A release of one kind of broker on this machine.
pub trait Release {
    fn system(&self) -> plan::System;

    fn version(&self) -> &str;

    /// Checks that this release can run the plan's cluster.
    fn check(&self, plan: &Plan) -> Result<(), ConfirmError>;

    /// Adapts the real run to this release, and adds the parts of `full_plan` that it cannot follow to those left out.
    fn adapt(&self, real: &mut RealPlan, full_plan: &Plan, simulated: &[Event]);

    /// Starts the processes with all files below `data`, and waits until they serve.
    fn start(&self, real: &RealPlan, data: &Path, progress: &dyn Fn(&str))
    -> Result<(Machines, Network), ConfirmError>;
}

/// Observes and measures the real runs of one kind of broker.
pub trait System {
    /// The installation's release, if it is of this kind of broker.
    fn release<'a>(&self, installation: &'a Installation) -> Option<&'a dyn Release>;

    /// Writes the choices of the simulated cluster that the real one must repeat into the plan.
    fn pin_choices(&self, _: &mut Plan, _simulated: &[Event]) {}

    /// Writes the further choices that a real-time start repeats by itself into the plan of a run in simulated time.
    fn declare_choices(&self, _: &mut Plan, _simulated: &[Event]) {}

    /// Whether an operator would put this entry of a data directory on a new disk. May adapt the file to that disk.
    fn preserve_on_new_disk(&self, _: &Plan, _: &Path) -> io::Result<bool> {
        Ok(false)
    }

    /// Starts the tasks that record the state of the processes as events, until the run ends.
    fn start_observer(&self, world: &RealWorld, machines: &Arc<Machines>, real: &RealPlan);

    /// The reason why this kind of broker cannot have a fault that real processes otherwise support, if any.
    fn unsupported_reason(&self, _: &Plan, _: &Fault) -> Option<String> {
        None
    }

    /// The reason why a condition cannot be evaluated in a real run, if any.
    fn unobservable_reason(&self, plan: &Plan, condition: &Condition) -> Option<String>;

    /// The effects in the simulated run that cannot be observed in a real one.
    fn unobservable_effects(&self, _simulated: &[Event]) -> Vec<Obstacle> {
        Vec::new()
    }

    /// Whether an oracle can judge a real run of this plan.
    fn can_judge(&self, plan: &Plan, oracle: &str) -> bool;

    /// The rows for leaders, outages and counts.
    fn rows(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Row>;

    /// The differences between the runs that chance or a slow machine has caused, and that may explain a row that differs.
    fn random_differences(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Obstacle>;
}
