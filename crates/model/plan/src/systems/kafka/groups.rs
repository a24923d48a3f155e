//! Looks up the groups of a plan for Kafka, and the options of their members.

use crate::settings::kafka::group::GROUP;
use crate::{Config, Plan, Scope};

impl Plan {
    /// Whether the group with this id is a share group.
    pub fn is_share_group(&self, group: &str) -> bool {
        self.consumers.iter().any(|it| it.share_group() == Some(group))
    }

    /// Whether any consumer is in a share group.
    pub fn has_share_groups(&self) -> bool {
        self.consumers.iter().any(|it| it.is_share)
    }

    /// The settings of the group with this id, with the brokers' equivalents filled in for unset ones.
    pub fn group_config(&self, group: &str) -> Config {
        let own = self.groups().iter().find(|it| it.name == group);
        let mut config = own.map_or_else(|| Config::new(Scope::Group), |it| it.config.clone());
        for setting in GROUP {
            let of_brokers = format!("group.{}", setting.name);
            if !config.gives(setting.name) && self.machines().config.gives(&of_brokers) {
                config.set(setting.name, self.machines().config.value(&of_brokers));
            }
        }
        config
    }
}
