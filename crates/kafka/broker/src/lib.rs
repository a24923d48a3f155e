//! The Kafka broker: replication, group coordination, and metadata in ZooKeeper or in a quorum of controllers (KRaft).
//!
//! Decisions are plain structs without I/O; the rest moves bytes, waits, and applies them. See README.md for the map.

mod apis;
mod broker;
mod config;
mod controller;
mod coordinator;
mod duties;
mod fatal;
mod framing;
mod local;
mod metadata;
mod meter;
mod partitions;
mod request;
mod rpc;
mod server;
mod threads;
mod util;

pub use broker::{run_broker, run_broker_until};
pub use config::{BEFORE_CONTROLLERS, BrokerConfig, ConfigError, Settings, TopicSettings, ValueType, milliseconds};
pub use controller::run_controller_node;
pub use flaws::UnknownFlaw;
pub use flaws::kafka::{Flaw, Flaws};
pub use framing::kafka_framing;
pub use partitions::directories::paths as log_dirs;
