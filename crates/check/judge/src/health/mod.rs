//! Tracks the real status of nodes and links, from the faults and the processes and not from any broker's view.
//!
//! Operations that depend on an affected node or link may fail; all others must work. The oracles of deadlines add the
//! times at which a status began, because those depend on each broker's protocols.

mod fault;

use sorted::Map;
use trace::{Event, EventKind, Name, StopReason};

pub use fault::{ActiveFault, FaultEffect};

/// The status of a node's process.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum NodeStatus {
    /// The process runs without a fault, or has not started yet.
    #[default]
    Working,
    /// A fault makes the process slow or unreliable, so that neither success nor failure is certain.
    Degraded,
    /// The process is paused. Its kernel still acknowledges frames.
    Paused,
    /// The process has ended.
    Stopped(StopReason),
}

/// The status of the link between two nodes. A greater one hides a smaller one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum LinkStatus {
    /// No fault acts on the link.
    #[default]
    Working,
    /// Some frames may be late or lost.
    Degraded,
    /// The link is cut.
    Cut,
}

/// The status of all nodes and links.
#[derive(Default)]
pub struct Health {
    /// The active faults, by id.
    faults: Map<Name, ActiveFault>,
    /// The status of each process without the faults on its node.
    processes: Map<Name, NodeStatus>,
}

impl Health {
    /// Applies an event of a process or a fault, and ignores others.
    pub fn observe(&mut self, event: &Event) {
        match event.kind {
            EventKind::NodeStarted { .. } | EventKind::NodeResumed => _ = self.processes.remove(&event.node),
            EventKind::NodeStopped { reason } => _ = self.processes.insert(event.node, NodeStatus::Stopped(reason)),
            EventKind::NodePaused => _ = self.processes.insert(event.node, NodeStatus::Paused),
            EventKind::FaultBegan { fault, kind, target } => self.begin(fault, ActiveFault::new(kind, target)),
            EventKind::FaultEnded { fault } => _ = self.end(fault),
            _ => {}
        }
    }

    /// Adds a fault. An oracle that replaces the fault's effect calls this instead of [`Health::observe`].
    pub fn begin(&mut self, id: Name, fault: ActiveFault) {
        self.faults.insert(id, fault);
    }

    /// Removes a fault, and returns it if it was active.
    pub fn end(&mut self, id: Name) -> Option<ActiveFault> {
        self.faults.remove(&id)
    }

    /// The active faults.
    #[inline]
    pub fn faults(&self) -> impl Iterator<Item = &ActiveFault> {
        self.faults.values()
    }

    /// The status of a node.
    pub fn node(&self, node: Name) -> NodeStatus {
        match self.processes.get(&node) {
            Some(status) => *status,
            None if self.faults().any(|fault| fault.degrades(node)) => NodeStatus::Degraded,
            None => NodeStatus::Working,
        }
    }

    /// The status of the link between two nodes, whether or not they run.
    pub fn link(&self, a: Name, b: Name) -> LinkStatus {
        let on_links = self.faults().filter(|fault| fault.effect.is_on_links());
        on_links.map(|fault| fault.link(a, b)).max().unwrap_or_default()
    }

    /// Whether a fault with this effect acts on the node.
    pub fn is_under(&self, node: Name, effect: FaultEffect) -> bool {
        self.faults().any(|fault| fault.effect == effect && fault.nodes.contains(&node))
    }

    /// Whether any fault is active.
    #[inline]
    pub fn is_any_active(&self) -> bool {
        !self.faults.is_empty()
    }

    /// Whether a fault names the node alone, whatever its effect. This includes the node's isolation.
    #[inline]
    pub fn affects_node(&self, node: Name) -> bool {
        self.faults().any(|fault| fault.peers.is_none() && fault.nodes.contains(&node))
    }

    /// Whether a fault names both ends of a link, whatever its effect.
    #[inline]
    pub fn affects_link(&self, a: Name, b: Name) -> bool {
        self.faults().any(|fault| fault.peers.is_some() && fault.peer_among(a, b).is_some())
    }

    /// Whether a fault affects the node or one of its links.
    pub fn involves(&self, node: Name) -> bool {
        self.faults().any(|fault| fault.involves(node))
    }
}

#[cfg(test)]
mod tests {
    use trace::EventId;

    use super::*;

    fn event(kind: EventKind) -> Event {
        Event { id: EventId(1), at: 0, node: Name::new("world"), cause: EventId::ROOT, kind }
    }

    #[test]
    fn fault_affects_its_nodes_or_links_until_it_ends() {
        let (mut faults, fault, kind) = (Health::default(), Name::new("f"), Name::new("partition"));
        let [one, two, member] = ["broker-1", "broker-2", "zk-1"].map(Name::new);
        for (target, node_affected, link_affected) in [
            ("broker-1, broker-2", true, false),
            ("broker-1 <-> broker-2, zk-1", false, true),
            ("broker-1 -> zk-1", false, true),
            ("broker-2 <- broker-1", false, false),
        ] {
            faults.observe(&event(EventKind::FaultBegan {
                fault,
                kind,
                target: trace::FaultTarget::parse(kind, Name::new(target)),
            }));
            assert_eq!(
                (faults.affects_node(one), faults.affects_link(member, one)),
                (node_affected, link_affected),
                "{target}"
            );
            assert!(!faults.affects_link(two, member));
        }
        faults.observe(&event(EventKind::FaultEnded { fault }));
        assert!(!faults.affects_link(one, two));
    }

    fn begin(health: &mut Health, kind: &str, target: &str) {
        let kind = Name::new(kind);
        health.observe(&event(EventKind::FaultBegan {
            fault: kind,
            kind,
            target: trace::FaultTarget::parse(kind, Name::new(target)),
        }));
    }

    #[test]
    fn a_cut_hides_a_slow_link_and_an_isolation_spares_the_links_within_it() {
        let (mut health, [one, two, three]) = (Health::default(), ["broker-1", "broker-2", "broker-3"].map(Name::new));
        begin(&mut health, "slow-link", "broker-1 -> broker-2, broker-3");
        begin(&mut health, "isolate", "broker-1, broker-2");
        assert_eq!([health.link(two, one), health.link(three, one)], [LinkStatus::Degraded, LinkStatus::Cut]);
        assert_eq!(health.node(one), NodeStatus::Working);
    }

    #[test]
    fn a_node_with_a_slow_disk_is_degraded_unless_it_is_paused() {
        let (mut health, node) = (Health::default(), Name::new("broker-1"));
        begin(&mut health, "slow-disk", "broker-1");
        health.observe(&Event { node, ..event(EventKind::NodePaused) });
        assert_eq!(health.node(node), NodeStatus::Paused);
        health.observe(&Event { node, ..event(EventKind::NodeResumed) });
        assert_eq!(health.node(node), NodeStatus::Degraded);
    }
}
