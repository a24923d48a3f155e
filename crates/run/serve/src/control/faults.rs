//! Tracks the active faults: the nodes that they keep down or paused, the links that they affect, and their deadlines.

use std::collections::BTreeSet;
use std::time::Instant;

use host::real::LinkFault;
use plan::FaultType;

use crate::Node;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Fault {
    /// The fault's name in the trace.
    pub name: String,
    pub fault_type: FaultType,
    pub nodes: Vec<Node>,
    /// `None` for a process fault.
    pub link: Option<LinkFault>,
    /// `None` if the fault lasts until all faults are healed.
    pub until: Option<Instant>,
}

/// The faults that have not ended.
#[derive(Default)]
pub(super) struct ActiveFaults {
    count: usize,
    active: Vec<Fault>,
}

impl ActiveFaults {
    pub fn active(&self) -> &[Fault] {
        &self.active
    }

    /// Allocates the name of the next fault.
    pub fn next_name(&mut self) -> String {
        self.count += 1;
        format!("control-{}", self.count)
    }

    pub fn add(&mut self, fault: Fault) {
        self.active.push(fault);
    }

    /// Removes and returns the faults that have expired at `now`.
    pub fn remove_expired(&mut self, now: Instant) -> Vec<Fault> {
        self.active.extract_if(.., |fault| fault.until.is_some_and(|until| until <= now)).collect()
    }

    /// Removes and returns all faults.
    pub fn remove_all(&mut self) -> Vec<Fault> {
        std::mem::take(&mut self.active)
    }

    fn targets(&self, predicate: impl Fn(FaultType) -> bool) -> BTreeSet<Node> {
        self.active
            .iter()
            .filter(|fault| predicate(fault.fault_type))
            .flat_map(|fault| fault.nodes.iter().copied())
            .collect()
    }

    /// Nodes that must not run now.
    pub fn down(&self) -> BTreeSet<Node> {
        self.targets(|fault_type| matches!(fault_type, FaultType::Crash | FaultType::Shutdown))
    }

    /// Nodes that must be paused now.
    pub fn paused(&self) -> BTreeSet<Node> {
        self.targets(|fault_type| fault_type == FaultType::Pause)
    }

    /// Nodes that clients cannot reach now.
    pub fn unreachable(&self) -> BTreeSet<Node> {
        self.targets(|fault_type| !matches!(fault_type, FaultType::Partition | FaultType::SlowLink))
    }

    /// The active link faults.
    pub fn links(&self) -> Vec<LinkFault> {
        self.active.iter().filter_map(|fault| fault.link.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_node_stays_down_until_its_last_fault_ends() {
        let (mut faults, now) = (ActiveFaults::default(), Instant::now());
        let after = |seconds| Some(now + Duration::from_secs(seconds));
        let mut add = |fault_type, nodes, until| {
            let name = faults.next_name();
            faults.add(Fault { name, fault_type, nodes, link: None, until });
        };
        add(FaultType::Crash, vec![Node::Broker(1)], after(5));
        add(FaultType::Shutdown, vec![Node::Broker(1), Node::Broker(2)], after(9));
        add(FaultType::Pause, vec![Node::Broker(3)], None);
        add(FaultType::Isolate, vec![Node::Broker(4)], None);
        assert_eq!(faults.remove_expired(now + Duration::from_secs(5)).len(), 1);
        assert_eq!(faults.down(), BTreeSet::from([Node::Broker(1), Node::Broker(2)]));
        assert_eq!(faults.remove_expired(now + Duration::from_secs(99)).len(), 1);
        assert_eq!((faults.down().len(), faults.paused()), (0, BTreeSet::from([Node::Broker(3)])));
        assert_eq!(faults.remove_all()[0].name, "control-3");
        assert!(faults.active().is_empty());
    }
}
