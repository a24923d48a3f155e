//! The parts of serving that only Kafka needs: its nodes, ports, settings, data and readiness check.

pub(crate) mod control;
pub(crate) mod directory;
pub(crate) mod event_formatter;
mod launch;
mod layout;
pub(crate) mod probe;
mod settings;
mod setup;
mod topics;

pub use layout::{KAFKA_PORT, Layout, LayoutOptions, ZOOKEEPER_PORT};
pub use settings::ClusterSettings;
pub use setup::KafkaSetup;
