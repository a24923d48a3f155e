//! Defines the settings of groups, and the options of consumers in consumer groups (KIP-848) and share groups (KIP-932).

use crate::keys::{Choice, declare_keys};
use crate::{Config, Consumer, Scope};

declare_keys! {
    /// A `[[group]]`: the settings that an operator gives one group before the clients start.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Group {}

    /// The keys of `[[group]]`.
    pub mod keys {
        /// The group's id, as in a service's `group` or `share_group`.
        NAME("name", example = r#""mail""#): String, required => name;
        /// The group-level settings. Most default to the brokers' setting with `group.` before the name.
        CONFIG("config", example = r#"{ consumer.session.timeout.ms = "50s" }"#):
            Config = Config::new(Scope::Group) => config;
    }
}

/// The offset that a consumer commits for a partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum CommitOffset {
    /// The consumer's position, which is past transaction markers and aborted records.
    #[default]
    Position,
    /// The offset after the last record that the consumer received.
    LastRecord,
}

impl CommitOffset {
    /// Every choice with its name.
    pub const NAMES: [(&'static str, CommitOffset); 2] =
        [("position", CommitOffset::Position), ("last-record", CommitOffset::LastRecord)];

    /// The value of `commit_offset`.
    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize].0
    }
}

/// Whether a consumer with these settings has `group.protocol=consumer`.
pub fn has_consumer_protocol(config: &Config) -> bool {
    config.text("group.protocol").as_deref() == Some("consumer")
}

impl Consumer {
    /// Whether the consumer joins its group with ConsumerGroupHeartbeat (KIP-848).
    pub fn uses_consumer_protocol(&self) -> bool {
        has_consumer_protocol(&self.config)
    }
}

impl Choice for CommitOffset {
    fn choices() -> Vec<(&'static str, CommitOffset)> {
        CommitOffset::NAMES.to_vec()
    }
}
