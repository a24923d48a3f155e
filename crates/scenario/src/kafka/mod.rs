//! The parts of a scenario that only a Kafka cluster has.

mod apis;
mod broker_settings;
mod buggify;
pub(crate) mod chaos;
pub(crate) mod chaos_operators;
mod client_settings;
mod described;
mod events;
pub(crate) mod exits;
mod flaws;
mod functions;
pub(crate) mod group_settings;
pub(crate) mod groups;
mod library;
mod marks;
mod operator;
mod profile;
mod properties;
pub(crate) mod read;
mod selectors;
pub(crate) mod swarm;
mod template;
mod terms;
pub(crate) mod unsupported;
mod used_apis;
pub(crate) mod volume;
pub(crate) mod warnings;
mod write_errors;

pub use self::apis::APIS;
pub use self::buggify::BUGGIFY;
pub use self::described::{DescribedCluster, DescribedTopic, scenario_of};
pub use self::flaws::{FLAWS, flaw};
pub use self::functions::FUNCTIONS;
pub use self::groups::{CommitOffset, ConsumerOptions, Group};
pub use self::library::ClientLibrary;
pub use self::marks::MARKS;
pub(crate) use self::properties::java_name;
pub use self::properties::{Destination, Properties, Property, Topology, is_harmless, parse_properties};
pub use self::selectors::SELECTORS;
pub use self::template::template;
pub use self::write_errors::{WRITE_ERRORS, WriteError};
use crate::{Catalogue, FaultType};

pub(crate) static CATALOGUE: Catalogue = Catalogue {
    terms: terms::TERMS,
    settings: &[
        broker_settings::BROKER,
        group_settings::BROKER,
        broker_settings::ZOOKEEPER,
        client_settings::TOPIC,
        client_settings::PRODUCER,
        client_settings::CONSUMER,
        group_settings::GROUP,
    ],
    selectors: SELECTORS,
    functions: FUNCTIONS,
    events: events::EVENTS,
    operator_actions: &[
        FaultType::Reassign,
        FaultType::ElectPreferred,
        FaultType::AddPartitions,
        FaultType::DeleteTopic,
        FaultType::CreateTopic,
        FaultType::SetConfig,
    ],
    refused_faults: &[],
    apis: apis::NAMES,
    flaws: FLAWS,
    oracles: crate::ORACLES,
    allowances: crate::ALLOWANCES,
    marks: MARKS,
    buggify: BUGGIFY,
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
        (chaos::REBALANCE, 0),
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
