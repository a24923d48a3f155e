//! Implements rdkafka's interface on top of Odradek's client.

pub mod admin;
mod blocking;
mod bootstrap;
pub mod client;
mod codes;
pub mod config;
pub mod consumer;
pub mod error;
mod events;
pub mod groups;
pub mod message;
pub mod metadata;
mod node;
pub mod producer;
mod settings;
#[doc(hidden)]
pub mod simulation;
pub mod statistics;
pub mod topic_partition_list;
pub mod types;
pub mod util;

pub use blocking::blocking;
pub use client::ClientContext;
pub use config::ClientConfig;
pub use message::{Message, Timestamp};
pub use statistics::Statistics;
pub use topic_partition_list::{Offset, TopicPartitionList};
pub use util::IntoOpaque;
