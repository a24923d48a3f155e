//! Defines the settings of groups, and the options of consumers in consumer groups (KIP-848) and share groups (KIP-932).

use super::group_settings::GROUP;
use crate::{Config, Consumer, Duration, Plan, Scope};

/// A `[[group]]`: the settings that an operator gives one group before the clients start.
#[derive(Clone, Debug, PartialEq)]
pub struct Group {
    /// The group's id.
    pub name: String,
    /// The group-level settings.
    pub config: Config,
}

/// The options of a Kafka consumer that [`Consumer`] does not have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConsumerOptions {
    /// Whether the consumer's `group` is a share group.
    pub is_share: bool,
    /// The regular expression that the coordinator matches. The consumer's `topics` are the declared ones that match.
    pub regex: Option<String>,
    /// The interval at which a share consumer renews the locks of unfinished records (KIP-1222).
    pub renew_every: Option<Duration>,
    /// The offset that the consumer commits.
    pub commit_offset: CommitOffset,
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

impl Plan {
    /// The options of the consumer or processor with this name.
    pub fn options_of(&self, consumer: &str) -> &ConsumerOptions {
        static DEFAULT: ConsumerOptions =
            ConsumerOptions { is_share: false, regex: None, renew_every: None, commit_offset: CommitOffset::Position };
        self.consumer_options.get(consumer).unwrap_or(&DEFAULT)
    }

    /// The share group of the consumer with this name, if it is in one.
    pub fn share_group(&self, consumer: &str) -> Option<&str> {
        self.share_consumers().find(|it| it.name == consumer)?.group.as_deref()
    }

    /// Whether the group with this id is a share group.
    pub fn is_share_group(&self, group: &str) -> bool {
        self.share_consumers().any(|it| it.group.as_deref() == Some(group))
    }

    /// Whether any consumer is in a share group.
    pub fn has_share_groups(&self) -> bool {
        self.share_consumers().next().is_some()
    }

    /// The settings of the group with this id, with the brokers' equivalents filled in for unset ones.
    pub fn group_config(&self, group: &str) -> Config {
        let own = self.groups.iter().find(|it| it.name == group);
        let mut config = own.map_or_else(|| Config::new(Scope::Group), |it| it.config.clone());
        for setting in GROUP {
            let of_brokers = format!("group.{}", setting.name);
            if !config.gives(setting.name) && self.cluster.config.gives(&of_brokers) {
                config.set(setting.name, self.cluster.config.value(&of_brokers));
            }
        }
        config
    }

    fn share_consumers(&self) -> impl Iterator<Item = &Consumer> {
        self.consumers.iter().filter(|it| self.options_of(&it.name).is_share)
    }
}
