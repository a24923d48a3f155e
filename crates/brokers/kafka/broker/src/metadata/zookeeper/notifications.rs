//! Applies changed settings and quotas, like Kafka's `ZkConfigManager`.
//!
//! Each change adds a notification below `/config/changes`, which every broker watches.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::sync::mpsc::UnboundedReceiver;
use trace::EventId;

use super::shared::ZooKeeper;
use super::znodes::{self, ConfigChange, Content};
use super::{quotas, settings};
use crate::metadata::store::ConfigResource;
use crate::util::check_topic_name;

/// The age at which a notification is deleted: Kafka's `changeExpirationMs`.
const EXPIRATION_MS: i64 = 15 * 60 * 1000;

/// The values that a notification makes a broker read again.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Changed<'a> {
    Settings(ConfigResource<'a>),
    Quotas,
}

impl Changed<'_> {
    /// `None` if the entity does not concern this broker.
    fn parse(entity_path: &str, broker: i32) -> Option<Changed<'_>> {
        match entity_path.split_once('/')? {
            ("topics", topic) if check_topic_name(topic).is_ok() => {
                Some(Changed::Settings(ConfigResource::Topic(topic)))
            }
            ("brokers", znodes::ALL_BROKERS) => Some(Changed::Settings(ConfigResource::AllBrokers)),
            ("brokers", id) if id.parse() == Ok(broker) => Some(Changed::Settings(ConfigResource::Broker(broker))),
            ("users" | "clients" | "ips", _) => Some(Changed::Quotas),
            _ => None,
        }
    }
}

/// Applies new notifications and deletes expired ones. `triggers` has an event for each new session and each time that
/// the watch fires, since both remove the watch.
pub(super) async fn run_config_listener(zookeeper: &ZooKeeper, mut triggers: UnboundedReceiver<EventId>) {
    let client = &zookeeper.client;
    // The creation time of each applied notification, by its path.
    let mut applied: BTreeMap<String, i64> = BTreeMap::new();
    while let Some(cause) = triggers.recv().await {
        let list = || client.get_children(cause, znodes::CONFIG_CHANGES, true);
        let Ok(listed) = zookeeper.retry_until_connected(list).await else { continue };
        let earlier = std::mem::take(&mut applied);
        for name in listed.value.0 {
            let path = format!("{}/{name}", znodes::CONFIG_CHANGES);
            let created = match earlier.get(&path) {
                Some(created) => Some(*created),
                None => apply(zookeeper, &path, listed.cause).await,
            };
            applied.extend(created.map(|created| (path, created)));
        }
        let oldest = zookeeper.local.host.wall() - EXPIRATION_MS;
        for (path, _) in applied.iter().filter(|(_, created)| **created < oldest) {
            // Another broker may have deleted the znode, and any other failure is retried at the next trigger.
            let _ = client.delete(listed.cause, path, -1).await;
        }
    }
}

/// Applies a notification and returns its creation time, or `None` if another broker has deleted it.
async fn apply(zookeeper: &ZooKeeper, path: &str, cause: EventId) -> Option<i64> {
    let reply = zookeeper.retry_until_connected(|| zookeeper.client.get_data(cause, path, false)).await.ok()?;
    let (data, stat) = reply.value;
    // Kafka also skips a notification that it cannot parse.
    if let Some(change) = ConfigChange::decode(&data)
        && let Some(changed) = Changed::parse(&change.entity_path, zookeeper.local.id)
    {
        reload(zookeeper, changed, reply.cause).await;
    }
    Some(stat.ctime)
}

/// Reads and applies the stored values, and retries while ZooKeeper is unavailable.
pub(super) async fn reload(zookeeper: &ZooKeeper, changed: Changed<'_>, cause: EventId) {
    const RETRY_BACKOFF: Duration = Duration::from_millis(100);
    loop {
        let is_applied = match changed {
            Changed::Settings(owner) => settings::load(zookeeper, owner, cause).await.is_ok(),
            Changed::Quotas => quotas::read(zookeeper, cause).await.is_ok(),
        };
        if is_applied {
            return;
        }
        zookeeper.local.host.sleep(RETRY_BACKOFF).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_broker_reloads_every_entity_except_other_brokers() {
        let settings = |owner| Some(Changed::Settings(owner));
        assert_eq!(Changed::parse("topics/orders", 2), settings(ConfigResource::Topic("orders")));
        assert_eq!(Changed::parse("brokers/<default>", 2), settings(ConfigResource::AllBrokers));
        assert_eq!(Changed::parse("brokers/2", 2), settings(ConfigResource::Broker(2)));
        assert_eq!(Changed::parse("users/ann/clients/app", 2), Some(Changed::Quotas));
        assert_eq!(Changed::parse("brokers/3", 2), None);
    }
}
