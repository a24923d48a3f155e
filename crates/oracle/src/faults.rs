//! Which machines and links faults act on now. What depends on them may fail; what does not must work.

use trace::{Event, EventKind, Name};

use crate::sparse::Table;

/// What one fault acts on.
enum Reach {
    Nodes(Vec<Name>),
    /// Links between the first and the second, in whichever direction.
    Links(Vec<Name>, Vec<Name>),
}

/// The faults that go on, by id.
#[derive(Default)]
pub(crate) struct Faults(Table<Name, Reach>);

impl Faults {
    pub fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::FaultBegan { fault, target, .. } => {
                self.0.insert(*fault, Reach::parse(target.as_str()));
            }
            EventKind::FaultEnded { fault } => {
                self.0.swap_remove(fault);
            }
            _ => {}
        }
    }

    /// Whether one acts on the node itself.
    pub fn hit(&self, node: Name) -> bool {
        self.0.values().any(|reach| matches!(reach, Reach::Nodes(nodes) if nodes.contains(&node)))
    }

    /// Whether one acts on the link between two nodes.
    pub fn part(&self, a: Name, b: Name) -> bool {
        let parted = |reach: &Reach| match reach {
            Reach::Links(from, to) => (from.contains(&a) && to.contains(&b)) || (from.contains(&b) && to.contains(&a)),
            Reach::Nodes(_) => false,
        };
        self.0.values().any(parted)
    }
}

impl Reach {
    /// Reads `broker-1, broker-2` and `broker-1 <-> broker-2, zk-1`.
    fn parse(target: &str) -> Reach {
        let names = |list: &str| list.split(", ").map(Name::new).collect();
        let sides = ["<->", "->", "<-"].iter().find_map(|arrow| target.split_once(&format!(" {arrow} ")));
        match sides {
            Some((from, to)) => Reach::Links(names(from), names(to)),
            None => Reach::Nodes(names(target)),
        }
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
    fn a_fault_acts_on_nodes_or_on_the_links_between_two_sides_until_it_ends() {
        let (mut faults, fault, kind) = (Faults::default(), Name::new("f"), Name::new("partition"));
        let [one, two, member] = ["broker-1", "broker-2", "zk-1"].map(Name::new);
        for (target, hit, parted) in [
            ("broker-1, broker-2", true, false),
            ("broker-1 <-> broker-2, zk-1", false, true),
            ("broker-1 -> zk-1", false, true),
            ("broker-2 <- broker-1", false, false),
        ] {
            faults.observe(&event(EventKind::FaultBegan { fault, kind, target: Name::new(target) }));
            assert_eq!((faults.hit(one), faults.part(member, one)), (hit, parted), "{target}");
            assert!(!faults.part(two, member));
        }
        faults.observe(&event(EventKind::FaultEnded { fault }));
        assert!(!faults.part(one, two));
    }
}
