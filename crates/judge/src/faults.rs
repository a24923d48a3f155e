//! Tracks the nodes and links that active faults affect. Operations that depend on them may fail; all others must work.

use scenario::FaultType;
use state::Table;
use trace::{Event, EventKind, Name};

/// The nodes or links that one fault affects.
pub enum Target {
    /// These nodes themselves.
    Nodes(Vec<Name>),
    /// These nodes, and their links to all others.
    Isolated(Vec<Name>),
    /// The links between two sets of nodes, in either direction.
    Links(Vec<Name>, Vec<Name>),
}

/// The active faults, by id.
#[derive(Default)]
pub struct Faults(Table<Name, Target>);

impl Faults {
    /// Notes the beginning or the end of a fault.
    pub fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::FaultBegan { fault, kind, target } => {
                self.0.insert(*fault, Target::parse(*kind, *target));
            }
            EventKind::FaultEnded { fault } => {
                self.0.swap_remove(fault);
            }
            _ => {}
        }
    }

    /// Whether a fault affects the node itself.
    pub fn affects_node(&self, node: Name) -> bool {
        self.0
            .values()
            .any(|target| matches!(target, Target::Nodes(nodes) | Target::Isolated(nodes) if nodes.contains(&node)))
    }

    /// Whether a fault affects the node or one of its links.
    pub fn involves(&self, node: Name) -> bool {
        self.0.values().any(|target| target.involves(node))
    }

    /// Whether any fault is active.
    pub fn is_any_active(&self) -> bool {
        !self.0.is_empty()
    }

    /// Whether a fault affects the link between two nodes.
    pub fn affects_link(&self, a: Name, b: Name) -> bool {
        let link_affected = |target: &Target| match target {
            Target::Links(from, to) => (from.contains(&a) && to.contains(&b)) || (from.contains(&b) && to.contains(&a)),
            Target::Nodes(_) | Target::Isolated(_) => false,
        };
        self.0.values().any(link_affected)
    }
}

impl Target {
    /// Whether the node is a target, or an end of a link that is.
    pub fn involves(&self, node: Name) -> bool {
        match self {
            Target::Nodes(nodes) => nodes.contains(&node),
            Target::Isolated(_) => true,
            Target::Links(from, to) => from.contains(&node) || to.contains(&node),
        }
    }

    /// Reads the `kind` and the `target` of a `FaultBegan`.
    pub fn parse(kind: Name, target: Name) -> Target {
        match parse_target(target.as_str()) {
            (from, Some(to)) => Target::Links(from, to),
            (nodes, None) if FaultType::parse(kind.as_str()) == Some(FaultType::Isolate) => Target::Isolated(nodes),
            (nodes, None) => Target::Nodes(nodes),
        }
    }
}

/// Parses targets such as `broker-1, broker-2` and `broker-1 <-> broker-2, zk-1` into their one or two sides.
pub fn parse_target(target: &str) -> (Vec<Name>, Option<Vec<Name>>) {
    let names = |list: &str| list.split(", ").map(Name::new).collect();
    let sides = ["<->", "->", "<-"].iter().find_map(|arrow| target.split_once(&format!(" {arrow} ")));
    sides.map_or_else(|| (names(target), None), |(from, to)| (names(from), Some(names(to))))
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
        let (mut faults, fault, kind) = (Faults::default(), Name::new("f"), Name::new("partition"));
        let [one, two, member] = ["broker-1", "broker-2", "zk-1"].map(Name::new);
        for (target, node_affected, link_affected) in [
            ("broker-1, broker-2", true, false),
            ("broker-1 <-> broker-2, zk-1", false, true),
            ("broker-1 -> zk-1", false, true),
            ("broker-2 <- broker-1", false, false),
        ] {
            faults.observe(&event(EventKind::FaultBegan { fault, kind, target: Name::new(target) }));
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
}
