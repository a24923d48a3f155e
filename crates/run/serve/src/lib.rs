//! Runs the simulated cluster's nodes on real sockets and files: assigns their ports, starts and stops them
//! individually, and writes their events to a log and a trace. README.md lists the modules.

// This crate sets up the real cluster, so it uses ports, files and the clock before a `Host` exists.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod activemq;
mod certificates;
mod cluster;
pub mod control;
mod directory;
mod error;
mod event_formatter;
mod kafka;
mod node;
mod ports;
mod probe;
mod profile;
mod queue;
mod rabbitmq;
mod settings;
mod setup;
mod trace_file;

pub use activemq::{ActiveMqOptions, ActiveMqProtocol, ActiveMqSetup};
pub use certificates::Certificates;
pub use cluster::{Cluster, ExitedNode, Options};
pub use directory::DataDirectory;
pub use error::ServeError;
pub use event_formatter::EventFormatter;
pub use kafka::{ClusterSettings, KAFKA_PORT, KafkaSetup, Layout, LayoutOptions, ZOOKEEPER_PORT};
pub use node::Node;
pub use probe::{Probe, Readiness};
pub use profile::{default_brokers, short_timeouts};
pub use queue::elections::PendingElections;
pub use rabbitmq::{RabbitMqOptions, RabbitMqSetup};
pub use setup::ClusterSetup;
pub use trace_file::TraceFile;
