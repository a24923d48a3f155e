//! Looks up Kafka's settings.

use crate::plan::catalogue::find_setting;
use crate::{Scope, Setting, System};

/// Kafka's setting `name` of `scope`.
pub fn setting(scope: Scope, name: &str) -> Option<&'static Setting> {
    find_setting(System::Kafka, scope, name)
}

/// Every setting of Kafka: of brokers, ZooKeeper, topics, producers, consumers, groups.
pub fn all_settings() -> impl Iterator<Item = &'static Setting> {
    System::Kafka.catalogue().all_settings()
}
