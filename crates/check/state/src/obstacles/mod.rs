//! Finds the reason why a node is unavailable, and the event behind it. The brokers' modules cover partitions, groups and queues.

mod activemq;
mod kafka;
mod queue;
pub(crate) mod rabbitmq;

use plan::{FaultType, Scope};
use sorted::Map;
use trace::{EventId, Name};

use crate::fold::ClusterState;

/// The time of each node's latest stop, in nanoseconds.
pub(crate) type StopTimes = Map<Name, u64>;

/// A reason why a node, partition or group is unavailable.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Obstacle {
    /// The event that caused this condition, or [`EventId::ROOT`] if it has held from the start.
    pub event: EventId,
    /// A description without a final period, such as `broker-1, which leads orders/0, is down`.
    pub words: String,
}

impl Obstacle {
    pub(crate) fn new(event: EventId, words: String) -> Obstacle {
        Obstacle { event, words }
    }
}

/// An obstacle that stops a client, with the setting that decides whether or how long it does.
pub(crate) struct Diagnosis {
    pub event: EventId,
    pub words: String,
    /// The holder of the resource with the amount. Amounts change, so it has no part in the comparison of two diagnoses.
    pub holder: Option<String>,
    pub setting: Option<(Scope, &'static str)>,
}

impl Diagnosis {
    pub fn new(event: EventId, words: String) -> Diagnosis {
        Diagnosis { event, words, holder: None, setting: None }
    }

    pub fn decided_by(self, scope: Scope, setting: &'static str) -> Diagnosis {
        Diagnosis { setting: Some((scope, setting)), ..self }
    }

    pub fn held_by(self, holder: Option<String>) -> Diagnosis {
        Diagnosis { holder, ..self }
    }

    /// The words, followed by the holder.
    pub fn describe(&self) -> String {
        match &self.holder {
            Some(holder) => format!("{}; {holder}", self.words),
            None => self.words.clone(),
        }
    }

    pub fn into_obstacle(self) -> Obstacle {
        Obstacle::new(self.event, self.words)
    }
}

impl ClusterState {
    /// Reports whether a node is down, paused or the target of an active fault.
    pub fn obstacle_of_node(&self, node: Name) -> Option<Obstacle> {
        self.diagnose_node(node).map(Diagnosis::into_obstacle)
    }

    pub(crate) fn diagnose_node(&self, node: Name) -> Option<Diagnosis> {
        self.node_problem(node).map(|(event, problem)| Diagnosis::new(event, format!("{node} {problem}")))
    }

    /// Whether the event began a fault that slows a consumer down. Such a consumer goes on sending heartbeats.
    pub(crate) fn is_slow_consumer_fault(&self, event: EventId) -> bool {
        self.faults.values().any(|fault| fault.event == event && fault.fault_type == Some(FaultType::SlowConsumer))
    }

    pub(crate) fn node_problem(&self, node: Name) -> Option<(EventId, String)> {
        let process = self.nodes.get(&node);
        if let Some(process) = process.filter(|process| !process.up) {
            return Some((process.event, "is down".into()));
        }
        if let Some(process) = process.filter(|process| process.paused) {
            return Some((process.event, "is paused".into()));
        }
        let active_faults = self.faults.values().filter(|fault| fault.ended.is_none() && fault.target.contains(node));
        // A rolling restart does nothing to a node while that runs.
        let active_faults = active_faults.filter(|fault| fault.fault_type != Some(FaultType::RollingRestart));
        let fault = active_faults.max_by_key(|fault| fault.event)?;
        let has_one_target = fault.target.only_node() == Some(node);
        let problem = match fault.fault_type {
            Some(FaultType::Isolate) if has_one_target => "is cut off".to_owned(),
            Some(FaultType::SlowConsumer) => "is slow".to_owned(),
            Some(FaultType::DropIdle) => "loses its idle connections without notice".to_owned(),
            Some(FaultType::StallDisk) => "has a disk that does not respond".to_owned(),
            _ => format!("is affected by the fault {} {}", fault.kind, fault.target),
        };
        Some((fault.event, problem))
    }
}
