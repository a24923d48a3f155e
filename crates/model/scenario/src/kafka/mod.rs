//! The parts of a scenario that only a Kafka cluster has.

pub(crate) mod chaos;
pub(crate) mod chaos_operators;
mod described;
pub(crate) mod dialect;
mod exits;
mod original;
mod program_template;
mod programs;
mod properties;
pub(crate) mod read;
pub(crate) mod swarm;
mod template;
mod used_apis;
pub(crate) mod volume;
pub(crate) mod warnings;
mod write_errors;

pub(crate) use plan::kafka::{groups, profile};

pub use self::described::{DescribedCluster, DescribedTopic, scenario_of};
pub(crate) use self::properties::java_name;
pub use self::properties::{Destination, Properties, Property, Topology, is_harmless, parse_properties};
pub use self::template::template;
pub use self::write_errors::{WRITE_ERRORS, WriteError};
