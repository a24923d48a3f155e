//! Adds to the shared [`Health`] the times of changes, and the condition of Kafka's disks and clocks, whatever the
//! controller believes.

use judge::{ActiveFault, FaultEffect, Health, LinkStatus, NodeStatus, RecoverySpec};
use plan::FaultType;
use sorted::{Map, Set};
use trace::{Event, EventKind, Name};

/// The condition of a node or link, with the time of its last change in nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Condition {
    Working(u64),
    /// A fault makes the node or link slow or unreliable, so that neither success nor failure is certain.
    Degraded,
    /// The process is down or paused, or the link is cut. A cut in one direction stops TCP in both.
    Failed(u64),
}

impl Condition {
    pub fn working_since(self) -> Option<u64> {
        if let Condition::Working(since) = self { Some(since) } else { None }
    }

    /// The time of the last change; `None` if degraded.
    pub fn certain_since(self) -> Option<u64> {
        match self {
            Condition::Working(since) | Condition::Failed(since) => Some(since),
            Condition::Degraded => None,
        }
    }
}

/// The latest of these times; `None` if one is missing.
pub(super) fn latest(times: impl IntoIterator<Item = Option<u64>>) -> Option<u64> {
    times.into_iter().try_fold(0, |latest, time| Some(time?.max(latest)))
}

#[derive(Clone, Copy, Default)]
struct Node {
    /// Whether the process is about to be restarted, to use a repaired log directory.
    is_stopping: bool,
    /// Whether a log directory may be offline, which lasts until the next start.
    may_lack_directory: bool,
    /// Whether a log may be corrupt, which lasts for the whole run.
    is_corrupt: bool,
    changed_at: u64,
    /// The last change of all the node's links at once.
    links_changed_at: u64,
}

/// The condition of all nodes and links.
#[derive(Default)]
pub(super) struct TimedHealth {
    health: Health,
    nodes: Map<Name, Node>,
    /// The last change of single links, by their ends in ascending order.
    links_changed_at: Map<(Name, Name), u64>,
    /// The brokers and voters outside the live core, once settle has healed it.
    unhealed: Option<Vec<Name>>,
    /// Whether a voter has lost its disk. Neither Raft nor Zab promises anything after that.
    pub has_lost_votes: bool,
    /// Whether a broker's wall clock may be wrong. The offset from a drift stays after the fault.
    pub has_clock_offsets: bool,
}

impl TimedHealth {
    pub fn observe(&mut self, event: &Event, spec: &RecoverySpec) {
        match event.kind {
            EventKind::NodeStarted { .. } => {
                self.health.observe(event);
                let may_lack_directory =
                    self.health.is_under(event.node, FaultEffect::FailsDisk) || self.has_failed_directory(event.node);
                let node = self.change(event.node, event.at);
                *node = Node { is_stopping: false, may_lack_directory, ..*node };
            }
            EventKind::NodeStopped { .. } | EventKind::NodePaused | EventKind::NodeResumed => {
                self.health.observe(event);
                self.change(event.node, event.at);
            }
            EventKind::FaultBegan { fault, kind, target } => {
                self.begin(fault, ActiveFault::new(kind, target), event.at, spec)
            }
            EventKind::FaultEnded { fault } => {
                let Some(fault) = self.health.end(fault) else { return };
                self.record_change(&fault, event.at);
                if fault.effect == FaultEffect::FailsDirectory {
                    fault.nodes.iter().for_each(|node| self.change(*node, event.at).is_stopping = true);
                }
            }
            // A broker with several log directories may be restarted after a disk error.
            EventKind::ReplicaStopped { deleted: false, .. }
                if self.health.is_under(event.node, FaultEffect::FailsDisk) =>
            {
                self.change(event.node, event.at).is_stopping = true;
            }
            _ => {}
        }
    }

    /// Restores the links within a live core, which settle does without ending their faults.
    pub fn heal_core(&mut self, core: &Set<Name>, at: u64, spec: &RecoverySpec) {
        let nodes = spec.brokers.iter().chain(&spec.voters).copied();
        self.unhealed = Some(nodes.filter(|node| !core.contains(node)).collect());
        let health = std::mem::take(&mut self.health);
        health.faults().filter(|fault| fault.effect.is_on_links()).for_each(|fault| self.record_change(fault, at));
        self.health = health;
    }

    fn begin(&mut self, id: Name, mut fault: ActiveFault, at: u64, spec: &RecoverySpec) {
        let includes_any = |group: &[Name]| fault.nodes.iter().any(|node| group.contains(node));
        self.has_lost_votes |= fault.kind == Some(FaultType::ReplaceDisk) && includes_any(&spec.voters);
        self.has_clock_offsets |= fault.kind == Some(FaultType::Clock) && includes_any(&spec.brokers);
        match fault.effect {
            FaultEffect::Reported | FaultEffect::Reconfigures => return,
            _ if fault.is_isolation() && spec.partial_isolations.contains(&id) => {
                fault.effect = FaultEffect::DegradesLinks
            }
            _ => {}
        }
        self.record_change(&fault, at);
        for name in &fault.nodes {
            let node = self.nodes.entry(*name).or_default();
            node.may_lack_directory |= matches!(fault.effect, FaultEffect::FailsDisk | FaultEffect::FailsDirectory);
            node.is_corrupt |= fault.kind == Some(FaultType::BitRot);
        }
        self.health.begin(id, fault);
    }

    fn change(&mut self, node: Name, at: u64) -> &mut Node {
        let node = self.nodes.entry(node).or_default();
        node.changed_at = at;
        node
    }

    fn record_change(&mut self, fault: &ActiveFault, at: u64) {
        for node in fault.nodes.iter().copied() {
            match (fault.effect.is_on_links(), &fault.peers) {
                (true, Some(peers)) => {
                    self.links_changed_at.extend(peers.iter().map(|peer| ((node.min(*peer), node.max(*peer)), at)));
                }
                (true, None) => {
                    self.nodes.entry(node).or_default().links_changed_at = at;
                }
                (false, _) => _ = self.change(node, at),
            }
        }
    }

    fn get(&self, node: Name) -> Node {
        self.nodes.get(&node).copied().unwrap_or_default()
    }

    /// The condition of a node's process. A failed log directory does not degrade it (KIP-112).
    pub fn node(&self, name: Name) -> Condition {
        let node = self.get(name);
        match self.health.node(name) {
            NodeStatus::Stopped(_) | NodeStatus::Paused => Condition::Failed(node.changed_at),
            NodeStatus::Working if !node.is_stopping && !node.is_corrupt => Condition::Working(node.changed_at),
            NodeStatus::Working | NodeStatus::Degraded => Condition::Degraded,
        }
    }

    /// The condition of a voter, whose log may be in a failed directory.
    pub fn voter(&self, name: Name) -> Condition {
        match self.node(name) {
            Condition::Working(_) if self.has_failed_directory(name) => Condition::Degraded,
            condition => condition,
        }
    }

    pub fn link(&self, a: Name, b: Name) -> Condition {
        if a == b {
            return Condition::Working(0);
        }
        let single = self.links_changed_at.get(&(a.min(b), a.max(b))).copied().unwrap_or(0);
        let since = single.max(self.get(a).links_changed_at).max(self.get(b).links_changed_at);
        if self.unhealed.as_ref().is_some_and(|nodes| !nodes.contains(&a) && !nodes.contains(&b)) {
            return Condition::Working(since);
        }
        match self.health.link(a, b) {
            LinkStatus::Working => Condition::Working(since),
            LinkStatus::Degraded => Condition::Degraded,
            LinkStatus::Cut => Condition::Failed(since),
        }
    }

    /// Whether a `log-dir-error` fault acts on the node.
    pub fn has_failed_directory(&self, node: Name) -> bool {
        self.health.is_under(node, FaultEffect::FailsDirectory)
    }

    /// Whether all log directories of the node are certainly online.
    pub fn has_all_directories(&self, node: Name) -> bool {
        !self.get(node).may_lack_directory
    }
}
