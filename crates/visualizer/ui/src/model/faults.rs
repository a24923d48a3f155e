//! Finds the nodes and links that the active faults affect.

use std::collections::{BTreeMap, BTreeSet};

use plan::{FaultKind, FaultType, Plan};
use state::ClusterState;
use trace::{Arrow, FaultTarget, Name};

/// The effect of a fault on the frames from one node to another. Later variants outweigh earlier ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Effect {
    Held,
    Slow,
    Lossy,
    Flapping,
    Blocked,
}

impl Effect {
    /// A swizzle has no effect of its own, because the trace has an `isolate` for each of its steps.
    fn of(fault_type: FaultType) -> Option<Effect> {
        match fault_type {
            FaultType::Partition | FaultType::Isolate => Some(Effect::Blocked),
            FaultType::Flap => Some(Effect::Flapping),
            FaultType::LossyLink => Some(Effect::Lossy),
            FaultType::SlowLink => Some(Effect::Slow),
            FaultType::Hold => Some(Effect::Held),
            _ => None,
        }
    }

    pub(crate) fn label(self, is_one_way: bool) -> &'static str {
        match self {
            Effect::Held => "delayed",
            Effect::Slow => "slow",
            Effect::Lossy => "lossy",
            Effect::Flapping => "flapping",
            Effect::Blocked if is_one_way => "cut one way",
            Effect::Blocked => "cut",
        }
    }
}

/// An active fault with its nodes.
pub(crate) struct ActiveFault {
    pub kind: Name,
    /// The nodes that the fault is aimed at.
    pub targets: Vec<Name>,
    /// The nodes at the other ends of the affected links.
    pub peers: Vec<Name>,
    pub effect: Option<Effect>,
}

/// The active faults.
#[derive(Default)]
pub(crate) struct Faults {
    pub active: Vec<ActiveFault>,
    /// The worst effect on each link, by sender and receiver.
    pub links: BTreeMap<(Name, Name), Effect>,
    /// The nodes that can neither reach any other node nor be reached.
    pub isolated: BTreeSet<Name>,
}

impl Faults {
    /// Resolves the active faults to `nodes`, and leaves out any other node.
    pub(crate) fn of(plan: Option<&Plan>, state: &ClusterState, nodes: &[Name]) -> Faults {
        let mut faults = Faults::default();
        for (id, fault) in state.faults.iter().filter(|(_, fault)| fault.ended.is_none()) {
            let select = |is_listed: &dyn Fn(Name) -> bool| -> Vec<Name> {
                nodes.iter().copied().filter(|it| is_listed(*it)).collect()
            };
            let (targets, arrow, mut peers) = match fault.target {
                FaultTarget::Links { from, arrow, to } => {
                    (select(&|it| from.contains(it)), Some(arrow), select(&|it| to.contains(it)))
                }
                target => (select(&|it| target.contains(it)), None, Vec::new()),
            };
            let effect = fault.fault_type.and_then(Effect::of);
            if let Some(effect) = effect {
                if arrow.is_none() {
                    let spared = spared_nodes(plan, *id);
                    let is_peer = |it: &Name| !targets.contains(it) && !spared.iter().any(|name| name == it.as_str());
                    peers = nodes.iter().copied().filter(is_peer).collect();
                }
                if arrow != Some(Arrow::Inbound) {
                    faults.add_links(&targets, &peers, effect);
                }
                if arrow != Some(Arrow::Outbound) {
                    faults.add_links(&peers, &targets, effect);
                }
            }
            faults.active.push(ActiveFault { kind: fault.kind, targets, peers, effect });
        }
        let is_isolated = |node: &Name| {
            let is_blocked = |link| faults.links.get(&link) == Some(&Effect::Blocked);
            let mut others = nodes.iter().filter(|other| *other != node);
            nodes.len() > 1 && others.all(|other| is_blocked((*node, *other)) && is_blocked((*other, *node)))
        };
        let isolated = nodes.iter().copied().filter(is_isolated).collect();
        Faults { isolated, ..faults }
    }

    fn add_links(&mut self, senders: &[Name], receivers: &[Name], effect: Effect) {
        for link in senders.iter().flat_map(|from| receivers.iter().map(|to| (*from, *to))).filter(|it| it.0 != it.1) {
            let worst = self.links.entry(link).or_insert(effect);
            *worst = effect.max(*worst);
        }
    }

    /// Whether nothing passes between two nodes in at least one direction.
    pub(crate) fn is_cut(&self, a: Name, b: Name) -> bool {
        [(a, b), (b, a)].iter().any(|link| self.links.get(link) == Some(&Effect::Blocked))
    }
}

/// The nodes that an isolated node can still reach. The plan's `except` names groups of nodes or single nodes.
fn spared_nodes(plan: Option<&Plan>, fault: Name) -> Vec<String> {
    let Some(plan) = plan else { return Vec::new() };
    let Some(fault) = plan.faults.iter().find(|known| known.id == fault.as_str()) else { return Vec::new() };
    let FaultKind::Isolate { except: Some(except), .. } = &fault.kind else { return Vec::new() };
    let selector = except.to_string();
    let names = selector.split([' ', ',']).filter(|name| !name.is_empty());
    names.flat_map(|name| plan.group(name).unwrap_or_else(|| vec![name.to_owned()])).collect()
}
