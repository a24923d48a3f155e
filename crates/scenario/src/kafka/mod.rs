//! The parts of a scenario that only a Kafka cluster has.

mod apis;
mod broker_settings;
mod client_settings;
mod operator;
pub(crate) mod unsupported;

pub use self::apis::APIS;
use crate::{Catalogue, FaultType};

pub(crate) static CATALOGUE: Catalogue = Catalogue {
    settings: &[
        broker_settings::BROKER,
        broker_settings::ZOOKEEPER,
        client_settings::TOPIC,
        client_settings::PRODUCER,
        client_settings::CONSUMER,
    ],
    selectors: crate::SELECTORS,
    functions: crate::FUNCTIONS,
    operator_actions: &[
        FaultType::Reassign,
        FaultType::ElectPreferred,
        FaultType::AddPartitions,
        FaultType::DeleteTopic,
        FaultType::CreateTopic,
        FaultType::SetConfig,
    ],
    apis: apis::NAMES,
    flaws: flaws::kafka::CATALOGUE,
    marks: crate::MARKS,
    buggify: crate::BUGGIFY,
    chaos_weights: &[
        (FaultType::Crash.name(), 4),
        (FaultType::Shutdown.name(), 1),
        (FaultType::PowerLoss.name(), 2),
        (FaultType::Pause.name(), 3),
        (FaultType::ReplaceDisk.name(), 0),
        (FaultType::Partition.name(), 4),
        (FaultType::Isolate.name(), 2),
        (FaultType::Flap.name(), 1),
        (FaultType::Swizzle.name(), 1),
        (FaultType::SlowLink.name(), 2),
        (FaultType::LossyLink.name(), 2),
        (FaultType::ResetConnections.name(), 1),
        (FaultType::Hold.name(), 2),
        (FaultType::BitRot.name(), 0),
        (FaultType::SlowDisk.name(), 1),
        (FaultType::StallDisk.name(), 1),
        (FaultType::FullDisk.name(), 1),
        (FaultType::DiskError.name(), 1),
        (FaultType::Clock.name(), 1),
        // One of the faults that change the members of a consumer group.
        ("rebalance", 0),
        (FaultType::KillClient.name(), 0),
        (FaultType::AddMember.name(), 0),
        (FaultType::RemoveMember.name(), 0),
        (FaultType::SlowConsumer.name(), 0),
        (FaultType::DeleteTopic.name(), 0),
        (FaultType::NewAddress.name(), 0),
        (FaultType::LogDirError.name(), 0),
        (FaultType::Reassign.name(), 0),
        (FaultType::ElectPreferred.name(), 0),
        (FaultType::AddPartitions.name(), 0),
        (FaultType::SetConfig.name(), 0),
    ],
};
