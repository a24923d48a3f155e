//! Looks up the groups of a plan for Kafka, and the options of their members.

use crate::settings::kafka::group::GROUP;
use crate::{CommitOffset, Config, Consumer, ConsumerOptions, Plan, Scope};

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
