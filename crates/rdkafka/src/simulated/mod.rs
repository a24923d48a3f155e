//! Implements rdkafka's interface on top of Odradek's client.

pub mod admin;
mod blocking;
pub mod client;
mod codes;
pub mod config;
pub mod consumer;
pub mod error;
pub mod message;
pub mod metadata;
mod node;
pub mod producer;
mod settings;
pub mod topic_partition_list;
pub mod types;
pub mod util;

pub use blocking::blocking;
pub use client::ClientContext;
pub use config::ClientConfig;
pub use message::{Message, Timestamp};
pub use topic_partition_list::{Offset, TopicPartitionList};
pub use util::IntoOpaque;
