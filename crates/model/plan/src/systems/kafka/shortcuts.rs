//! The functions that take no [`System`], and mean Kafka.

use crate::plan::catalogue::find_setting;
use crate::{Scope, Setting, System};

/// Kafka's setting `name` of `scope`.
pub fn find(scope: Scope, name: &str) -> Option<&'static Setting> {
    find_setting(System::Kafka, scope, name)
}

/// Every setting of Kafka: of brokers, ZooKeeper, topics, producers, consumers, groups.
pub fn all() -> impl Iterator<Item = &'static Setting> {
    System::Kafka.catalogue().all_settings()
}

impl crate::Plan {
    /// Whether the plan is for a queue broker, and not for Kafka. Code that serves any kind of broker does not ask.
    pub fn has_queues(&self) -> bool {
        self.system != System::Kafka
    }
}
