//! The Kafka broker: replication, group coordination, and metadata in ZooKeeper or in a quorum of controllers (KRaft).
//!
//! Plain structs without I/O make the decisions; async code does the I/O and applies them. README.md lists the modules.

mod apis;
mod applier;
mod broker;
mod config;
mod controller;
mod coordinator;
mod fatal;
mod file_deletion;
mod framing;
mod idle_timer;
mod local;
mod metadata;
mod meter;
mod partitions;
mod request;
mod rpc;
mod sasl;
mod server;
mod share;
mod threads;
mod util;

pub use broker::run_broker;
pub use config::{
    BrokerConfig, CONTROLLER_ID_BASE, ConfigError, GroupSettings, Settings, ShareOffsetReset, TopicSettings,
    milliseconds,
};
pub use controller::run_controller_node;
pub use flaws::kafka::{Flaw, Flaws};
pub use framing::kafka_framing;
pub use metadata::placement::assign_replicas_rack_aware;
pub use partitions::directories::paths as log_dirs;
pub use sasl::users::Users;
// For the fuzz target.
pub use sasl::{authenticator::Authenticator, authenticator::Step as LoginStep, credentials::Credentials};
