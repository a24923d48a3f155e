//! The parts of serving that only Kafka needs: its nodes, ports, settings, data and readiness check.

pub(crate) mod control;
pub(crate) mod directory;
mod event_formatter;
pub(crate) mod launch;
mod layout;
pub(crate) mod probe;
mod settings;

pub use event_formatter::EventFormatter;
pub use layout::{KAFKA_PORT, Layout, LayoutOptions, ZOOKEEPER_PORT};
pub use settings::ClusterSettings;
