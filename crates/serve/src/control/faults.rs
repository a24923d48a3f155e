//! Faults that were asked for: which nodes they keep down or paused, which links they harm, and until when.

use std::collections::BTreeSet;
use std::time::Instant;

use host::real::LinkFault;
use scenario::FaultType;

use crate::Node;

/// A fault.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Fault {
    /// Its name in the trace.
    pub name: String,
    pub fault_type: FaultType,
    pub nodes: Vec<Node>,
    /// What it does to the network.
    pub link: Option<LinkFault>,
    /// When it ends by itself, if it does.
    pub until: Option<Instant>,
}

/// All faults that are not over.
#[derive(Default)]
pub(super) struct Faults {
    begun: usize,
    active: Vec<Fault>,
}

impl Faults {
    pub fn active(&self) -> &[Fault] {
        &self.active
    }

    /// The next fault's name.
    pub fn name(&mut self) -> String {
        self.begun += 1;
        format!("control-{}", self.begun)
    }

    /// Begins a fault.
    pub fn begin(&mut self, fault: Fault) {
        self.active.push(fault);
    }

    /// Ends the faults whose time is over at `now`.
    pub fn end_due(&mut self, now: Instant) -> Vec<Fault> {
        self.active.extract_if(.., |fault| fault.until.is_some_and(|until| until <= now)).collect()
    }

    /// Ends all.
    pub fn end_all(&mut self) -> Vec<Fault> {
        std::mem::take(&mut self.active)
    }

    fn hit(&self, is_meant: impl Fn(FaultType) -> bool) -> BTreeSet<Node> {
        self.active
            .iter()
            .filter(|fault| is_meant(fault.fault_type))
            .flat_map(|fault| fault.nodes.iter().copied())
            .collect()
    }

    /// Nodes that must not run now.
    pub fn down(&self) -> BTreeSet<Node> {
        self.hit(|fault_type| matches!(fault_type, FaultType::Crash | FaultType::Shutdown))
    }

    /// Nodes that must stand still now.
    pub fn paused(&self) -> BTreeSet<Node> {
        self.hit(|fault_type| fault_type == FaultType::Pause)
    }

    /// All that is wrong with the network now.
    pub fn links(&self) -> Vec<LinkFault> {
        self.active.iter().filter_map(|fault| fault.link.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_node_stays_down_until_the_last_fault_that_hit_it_is_over() {
        let (mut faults, now) = (Faults::default(), Instant::now());
        let after = |seconds| Some(now + Duration::from_secs(seconds));
        let mut begin = |fault_type, nodes, until| {
            let name = faults.name();
            faults.begin(Fault { name, fault_type, nodes, link: None, until });
        };
        begin(FaultType::Crash, vec![Node::Broker(1)], after(5));
        begin(FaultType::Shutdown, vec![Node::Broker(1), Node::Broker(2)], after(9));
        begin(FaultType::Pause, vec![Node::Broker(3)], None);
        begin(FaultType::Isolate, vec![Node::Broker(4)], None);
        assert_eq!(faults.end_due(now + Duration::from_secs(5)).len(), 1);
        assert_eq!(faults.down(), BTreeSet::from([Node::Broker(1), Node::Broker(2)]));
        assert_eq!(faults.end_due(now + Duration::from_secs(99)).len(), 1);
        assert_eq!((faults.down().len(), faults.paused()), (0, BTreeSet::from([Node::Broker(3)])));
        assert_eq!(faults.end_all()[0].name, "control-3");
        assert!(faults.active().is_empty());
    }
}
