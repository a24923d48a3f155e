//! Tracks the real condition of processes, disks, clocks and links, whatever the controller believes.

use judge::RecoverySpec;
use scenario::FaultType;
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

#[derive(Clone, Copy, PartialEq, Eq)]
enum Effect {
    DegradesNodes,
    /// Every write to the disk fails.
    FailsDisk,
    FailsDirectory,
    CutsLinks,
    DegradesLinks,
}

struct ActiveFault {
    effect: Effect,
    nodes: Vec<Name>,
    /// The other side of a link fault; `None` for all other nodes.
    peers: Option<Vec<Name>>,
}

impl ActiveFault {
    fn affects_link(&self, a: Name, b: Name) -> bool {
        let is_peer = |node| self.peers.as_ref().map_or(!self.nodes.contains(node), |peers| peers.contains(node));
        matches!(self.effect, Effect::CutsLinks | Effect::DegradesLinks)
            && ((self.nodes.contains(&a) && is_peer(&b)) || (self.nodes.contains(&b) && is_peer(&a)))
    }
}

#[derive(Clone, Copy, Default)]
struct Node {
    is_down: bool,
    is_paused: bool,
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
pub(super) struct Health {
    faults: Map<Name, ActiveFault>,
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

impl Health {
    pub fn observe(&mut self, event: &Event, spec: &RecoverySpec) {
        match event.kind {
            EventKind::NodeStarted { .. } => {
                let may_lack_directory =
                    self.is_under(event.node, Effect::FailsDisk) || self.is_under(event.node, Effect::FailsDirectory);
                let node = self.change(event.node, event.at);
                *node = Node { is_down: false, is_paused: false, is_stopping: false, may_lack_directory, ..*node };
            }
            EventKind::NodeStopped { .. } => self.change(event.node, event.at).is_down = true,
            EventKind::NodePaused => self.change(event.node, event.at).is_paused = true,
            EventKind::NodeResumed => self.change(event.node, event.at).is_paused = false,
            EventKind::FaultBegan { fault, kind, target } => self.begin(fault, kind, target, event.at, spec),
            EventKind::FaultEnded { fault } => {
                let Some(fault) = self.faults.remove(&fault) else { return };
                self.record_change(&fault, event.at);
                if fault.effect == Effect::FailsDirectory {
                    fault.nodes.iter().for_each(|node| self.change(*node, event.at).is_stopping = true);
                }
            }
            // A broker with several log directories may be restarted after a disk error.
            EventKind::ReplicaStopped { deleted: false, .. } if self.is_under(event.node, Effect::FailsDisk) => {
                self.change(event.node, event.at).is_stopping = true;
            }
            _ => {}
        }
    }

    /// Restores the links within a live core, which settle does without ending their faults.
    pub fn heal_core(&mut self, core: &Set<Name>, at: u64, spec: &RecoverySpec) {
        let nodes = spec.brokers.iter().chain(&spec.voters).copied();
        self.unhealed = Some(nodes.filter(|node| !core.contains(node)).collect());
        let faults = std::mem::take(&mut self.faults);
        let of_links = faults.values().filter(|it| matches!(it.effect, Effect::CutsLinks | Effect::DegradesLinks));
        of_links.for_each(|fault| self.record_change(fault, at));
        self.faults = faults;
    }

    fn begin(&mut self, id: Name, kind: Name, target: Name, at: u64, spec: &RecoverySpec) {
        let Some(kind) = FaultType::parse(kind.as_str()) else { return };
        let (nodes, peers) = judge::parse_target(target.as_str());
        let includes_any = |group: &[Name]| nodes.iter().any(|node| group.contains(node));
        self.has_lost_votes |= kind == FaultType::ReplaceDisk && includes_any(&spec.voters);
        self.has_clock_offsets |= kind == FaultType::Clock && includes_any(&spec.brokers);
        let Some(effect) = effect_of(kind, spec.partial_isolations.contains(&id)) else { return };
        let fault = ActiveFault { effect, nodes, peers };
        self.record_change(&fault, at);
        for name in &fault.nodes {
            let node = self.nodes.entry(*name).or_default();
            node.may_lack_directory |= matches!(effect, Effect::FailsDisk | Effect::FailsDirectory);
            node.is_corrupt |= kind == FaultType::BitRot;
        }
        self.faults.insert(id, fault);
    }

    fn change(&mut self, node: Name, at: u64) -> &mut Node {
        let node = self.nodes.entry(node).or_default();
        node.changed_at = at;
        node
    }

    fn record_change(&mut self, fault: &ActiveFault, at: u64) {
        for node in fault.nodes.iter().copied() {
            match (fault.effect, &fault.peers) {
                (Effect::CutsLinks | Effect::DegradesLinks, Some(peers)) => {
                    self.links_changed_at.extend(peers.iter().map(|peer| ((node.min(*peer), node.max(*peer)), at)));
                }
                (Effect::CutsLinks | Effect::DegradesLinks, None) => {
                    self.nodes.entry(node).or_default().links_changed_at = at;
                }
                _ => _ = self.change(node, at),
            }
        }
    }

    fn get(&self, node: Name) -> Node {
        self.nodes.get(&node).copied().unwrap_or_default()
    }

    fn is_under(&self, node: Name, effect: Effect) -> bool {
        self.faults.values().any(|fault| fault.effect == effect && fault.nodes.contains(&node))
    }

    /// The condition of a node's process. A failed log directory does not degrade it (KIP-112).
    pub fn node(&self, name: Name) -> Condition {
        let node = self.get(name);
        let is_under_fault = || self.is_under(name, Effect::DegradesNodes) || self.is_under(name, Effect::FailsDisk);
        if node.is_down || node.is_paused {
            Condition::Failed(node.changed_at)
        } else if node.is_stopping || node.is_corrupt || is_under_fault() {
            Condition::Degraded
        } else {
            Condition::Working(node.changed_at)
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
        let has = |effect| self.faults.values().any(|fault| fault.effect == effect && fault.affects_link(a, b));
        if self.unhealed.as_ref().is_some_and(|nodes| !nodes.contains(&a) && !nodes.contains(&b)) {
            Condition::Working(since)
        } else if has(Effect::CutsLinks) {
            Condition::Failed(since)
        } else if has(Effect::DegradesLinks) {
            Condition::Degraded
        } else {
            Condition::Working(since)
        }
    }

    /// Whether a `log-dir-error` fault acts on the node.
    pub fn has_failed_directory(&self, node: Name) -> bool {
        self.is_under(node, Effect::FailsDirectory)
    }

    /// Whether all log directories of the node are certainly online.
    pub fn has_all_directories(&self, node: Name) -> bool {
        !self.get(node).may_lack_directory
    }
}

/// The effect of a fault while it is active. `None` if other events show it, or if the fault is an operator's action.
/// Has no wildcard arm, so that a new kind of fault does not compile until it is classified.
fn effect_of(kind: FaultType, is_partial: bool) -> Option<Effect> {
    use FaultType as F;
    match kind {
        F::Isolate if is_partial => Some(Effect::DegradesLinks),
        F::Partition | F::Isolate => Some(Effect::CutsLinks),
        F::Flap | F::SlowLink | F::LossyLink | F::ResetConnections | F::Hold => Some(Effect::DegradesLinks),
        F::Shutdown | F::RollingRestart | F::SlowConsumer | F::Clock => Some(Effect::DegradesNodes),
        F::BitRot | F::SlowDisk | F::StallDisk => Some(Effect::DegradesNodes),
        F::FullDisk | F::DiskError => Some(Effect::FailsDisk),
        F::LogDirError => Some(Effect::FailsDirectory),
        // Each step of a swizzle is an `isolate` fault of its own.
        F::Swizzle => None,
        F::Crash | F::PowerLoss | F::ReplaceDisk | F::Pause | F::NewAddress => None,
        F::KillClient | F::AddMember | F::RemoveMember => None,
        F::Reassign | F::ElectPreferred | F::AddPartitions | F::DeleteTopic | F::CreateTopic | F::SetConfig => None,
    }
}
