//! The cluster of the simulations on real sockets and files: where its nodes listen, how they are started and stopped one by
//! one, and what of their events people and traces are told. See README.md for the map.

// The outermost crate of the real cluster: it looks at ports, files and the clock before there is a Host.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod cluster;
pub mod control;
mod directory;
mod error;
mod kafka;
mod node;
mod ports;
mod probe;
mod trace_file;

pub use cluster::{Cluster, Ended, Options};
pub use directory::DataDirectory;
pub use error::ServeError;
pub use kafka::{ClusterSettings, Journal, KAFKA_PORT, Layout, Wishes, ZOOKEEPER_PORT};
pub use node::Node;
pub use probe::{Probe, Readiness};
pub use trace_file::TraceFile;
