//! Lists what was understood of a cluster.

mod clients;
mod nodes;
mod settings;
mod topics;
mod warnings;

use std::collections::BTreeMap;

use deployment::kafka::{Cluster, Role};
use deployment::{Message, Origin};
use plan::Scope;

use super::effective::{brokers, is_internal};
use crate::subject::{Describe, Simulate};
use crate::{Assumed, ClusterSummary, Statement};

/// A statement without its heading.
type Line = (String, Origin);

impl Describe for Cluster {
    fn summary(&self) -> ClusterSummary {
        let nodes = |roles: &[Role]| self.nodes.iter().filter(|node| roles.contains(&node.role)).count() as u32;
        ClusterSummary {
            system: "kafka",
            version: self.version.value.clone(),
            brokers: nodes(&[Role::Broker, Role::Combined]),
            controllers: nodes(&[Role::Controller, Role::Combined]),
            zookeepers: nodes(&[Role::ZooKeeper]),
            topics: self.topics.iter().filter(|topic| !is_internal(topic)).count() as u32,
        }
    }

    fn statements(&self) -> Vec<Statement> {
        let sections = [
            ("nodes", nodes::describe(self)),
            ("version", vec![version(self)]),
            ("settings", settings::describe(self)),
            ("topics", topics::describe(self)),
            ("clients", clients::describe(self)),
        ];
        let statements = |(section, lines): (&'static str, Vec<Line>)| {
            lines.into_iter().map(move |(text, origin)| Statement { section, text, origin })
        };
        sections.into_iter().flat_map(statements).collect()
    }

    fn assumed(&self) -> Vec<Assumed> {
        let rows = self.rows();
        let parts = [
            (Assumed::Brokers, brokers(self).any(|node| matches!(node.origin, Origin::Assumed(_)))),
            (Assumed::Topics, self.topics.iter().any(|topic| matches!(topic.origin, Origin::Assumed(_)))),
            (Assumed::Producers, rows.iter().any(|row| row.producer.is_none())),
            (Assumed::Consumers, rows.iter().any(|row| row.consumer.is_none())),
        ];
        parts.into_iter().filter_map(|(part, is_assumed)| is_assumed.then_some(part)).collect()
    }

    fn warnings(&self) -> Vec<Message> {
        warnings::warnings(self)
    }
}

fn version(cluster: &Cluster) -> Line {
    let version = &cluster.version.value;
    let setting = plan::kafka::setting(Scope::Broker, "inter.broker.protocol.version");
    let modelled = setting.and_then(|setting| setting.read(version).ok().flatten()).map(|value| value.to_string());
    let text = match modelled.filter(|modelled| !format!("{version}.").starts_with(&format!("{modelled}."))) {
        Some(modelled) => format!("Kafka {version}, simulated as {modelled}"),
        None => format!("Kafka {version}"),
    };
    (text, cluster.version.origin.clone())
}

/// Groups items by a key, in the order of each key's first item.
fn group_by<T, K: Ord>(items: impl IntoIterator<Item = T>, key: impl Fn(&T) -> K) -> Vec<Vec<T>> {
    let mut indexes = BTreeMap::new();
    let mut groups: Vec<Vec<T>> = Vec::new();
    for item in items {
        let index = *indexes.entry(key(&item)).or_insert(groups.len());
        groups.resize_with(groups.len().max(index + 1), Vec::new);
        groups[index].push(item);
    }
    groups
}
