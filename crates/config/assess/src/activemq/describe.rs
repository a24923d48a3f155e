//! Lists what was understood of a cluster.

use deployment::activemq::{Cluster, Setting, Store};
use deployment::kafka::Storage;
use deployment::{Message, Origin};

use super::{destination, has};
use crate::queues::{counted, subject};
use crate::subject::{Describe, Simulate};
use crate::{Assumed, ClusterSummary, Statement};

/// The number of statements after which further destinations are only counted.
const MAX_STATEMENTS: usize = 32;

impl Describe for Cluster {
    fn summary(&self) -> ClusterSummary {
        ClusterSummary {
            system: "activemq",
            version: self.version.value.clone(),
            brokers: self.brokers.value,
            controllers: 0,
            zookeepers: 0,
            topics: self.destinations.len() as u32,
        }
    }

    fn statements(&self) -> Vec<Statement> {
        let statement = |section, text: String, origin: &Origin| Statement { section, text, origin: origin.clone() };
        let brokers = match self.brokers.value {
            1 => "1 broker without a standby".to_owned(),
            count => format!("a primary and {} on one store", counted(count - 1, "standby")),
        };
        let mut statements = vec![statement("nodes", brokers, &self.brokers.origin)];
        if !has(self, Setting::NotPersistent) {
            let kind = if self.store.value == Store::Jdbc { "a database" } else { "KahaDB" };
            statements.push(statement("nodes", format!("the store is {kind}"), &self.store.origin));
        }
        statements.push(statement("nodes", format!("the store is {}", storage(self)), &self.storage.origin));
        statements.push(statement("version", format!("ActiveMQ Classic {}", self.version.value), &self.version.origin));
        let settings = self.settings.iter().take(MAX_STATEMENTS / 2);
        statements.extend(settings.map(|it| statement("settings", it.value.to_string(), &it.origin)));
        let rows = self.rows();
        for row in &rows {
            let first = destination(self, &row.topics[0]);
            let kind = if first.is_topic { "topic" } else { "queue" };
            statements.push(statement("queues", format!("{}: {kind}", subject(&row.topics)), &first.origin));
            let policy = first.policy.iter().take(MAX_STATEMENTS.saturating_sub(statements.len()));
            statements
                .extend(policy.map(|it| statement("queues", format!("{}: {}", first.label, it.value), &it.origin)));
        }
        let assumed = Origin::Assumed("no file describes a client".into());
        let clients = [
            "producers use JMS with failover:, and send persistent messages without a time to live",
            "consumers acknowledge after processing, try a message 7 times, and subscribe durably to topics",
        ];
        statements.extend(clients.map(|text| statement("clients", text.into(), &assumed)));
        statements
    }

    fn assumed(&self) -> Vec<Assumed> {
        let brokers = matches!(self.brokers.origin, Origin::Assumed(_)).then_some(Assumed::Brokers);
        let has_assumed_queue = self.destinations.iter().any(|it| matches!(it.origin, Origin::Assumed(_)));
        brokers
            .into_iter()
            .chain(has_assumed_queue.then_some(Assumed::Topics))
            .chain([Assumed::Producers, Assumed::Consumers])
            .collect()
    }

    fn warnings(&self) -> Vec<Message> {
        let has_expiry = self.settings.iter().any(|it| matches!(it.value, Setting::Expiry(_)));
        let mut warnings = Vec::new();
        for destination in &self.destinations {
            let is_in_memory = has(self, Setting::NotPersistent)
                || destination.policy.iter().any(|it| it.value == Setting::MemoryCursor);
            for setting in &destination.policy {
                let text = match setting.value {
                    Setting::NoFlowControl if is_in_memory => "without flow control, a backlog can exhaust the heap",
                    Setting::DiscardsExpired if !has_expiry => "messages with a time to live expire without a trace",
                    _ => continue,
                };
                warnings.extend(setting.origin.location().map(|at| Message::new(at.clone(), text)));
            }
        }
        warnings.sort();
        warnings.dedup();
        warnings
    }
}

/// The place of the store's files.
pub(super) fn storage(cluster: &Cluster) -> &'static str {
    match cluster.storage.value {
        Storage::Persistent => "on a persistent disk",
        Storage::AnonymousVolume => "on an anonymous volume",
        Storage::Container => "in the container's own layer",
        Storage::Pod => "in an emptyDir",
        Storage::Memory => "on a tmpfs",
    }
}
