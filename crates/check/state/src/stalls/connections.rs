//! Tracks the brokers to which a service's process has failed to connect.

use plan::{Plan, Scope};
use sorted::{Map, Set};
use trace::{Event, EventKind, Name, NodeName, broker_id};

use super::{Activity, Key, Work};
use crate::dialect::Dialect;
use crate::fold::ClusterState;
use crate::obstacles::Diagnosis;

#[derive(Default)]
pub(super) struct Connections {
    /// For each node, the time of the first failure since its last connection, and the brokers that it has tried.
    failures: Map<Name, (u64, Set<Name>)>,
    /// The nodes whose current process has had a connection.
    connected: Set<Name>,
}

impl Connections {
    pub fn observe(&mut self, event: &Event, plan: &Plan) {
        let is_service = || {
            let mut names = plan.producers.iter().map(|it| &it.name).chain(plan.consumers.iter().map(|it| &it.name));
            let service = NodeName::of(event.node).group();
            self.failures.contains_key(&event.node) || names.any(|name| name == service)
        };
        match event.kind {
            EventKind::ConnectFailed { peer, .. } if broker_id(peer).is_some() && is_service() => {
                self.failures.entry(event.node).or_insert_with(|| (event.at, Set::new())).1.insert(peer);
            }
            EventKind::ConnectionOpened { peer, .. } if broker_id(peer).is_some() => {
                self.failures.remove(&event.node);
                self.connected.insert(event.node);
            }
            EventKind::NodeStopped { .. } => {
                self.failures.remove(&event.node);
                self.connected.remove(&event.node);
            }
            _ => {}
        }
    }

    /// The processes that have not reached any broker since their start.
    pub fn activities(&self) -> impl Iterator<Item = Activity> {
        self.failures.iter().filter(|(node, _)| !self.connected.contains(node)).map(|(node, (since, _))| {
            let subject = Name::new(NodeName::of(*node).group());
            Activity::since(
                Key { subject, work: Work::Connect, target: subject, partition: None, node: Some(*node) },
                *since,
            )
        })
    }

    pub fn diagnose(&self, key: &Key, plan: &Plan, state: &ClusterState) -> Option<Diagnosis> {
        let is_waiting =
            |node: Name| key.node.map_or(NodeName::of(node).group() == key.subject.as_str(), |it| it == node);
        let (node, (_, tried)) = self.failures.iter().find(|(node, _)| is_waiting(**node))?;
        let problems: Vec<Diagnosis> = tried.iter().filter_map(|broker| state.diagnose_node(*broker)).collect();
        let event = problems.iter().map(|problem| problem.event).max()?;
        let reasons = problems.iter().map(|problem| problem.words.as_str()).collect::<Vec<_>>().join(", ");
        Some(match tried.len() < plan.machines().brokers as usize {
            true => Diagnosis::new(event, format!("{reasons}, and {node} tries no other broker"))
                .decided_by(Scope::Producer, Dialect::of(plan.system()).address_setting),
            false => Diagnosis::new(event, reasons),
        })
    }
}
