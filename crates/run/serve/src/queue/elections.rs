//! Waits for the elections of stored quorum queues. A client cannot list queues, so the brokers' events name them.

use std::collections::BTreeMap;

use trace::{Event, EventKind, Name, QueueType, QuorumRole};

use crate::Readiness;

/// The quorum queues that cannot serve yet. Needs the events of all brokers since their start.
#[derive(Default)]
pub struct PendingElections {
    /// By the id of the queue's Raft group: the queue's name, and the end of its leader's log at the election.
    queues: BTreeMap<u64, (Name, Option<u64>)>,
}

impl PendingElections {
    /// Follows the queues. One can serve once an entry of its leader is applied, and so all earlier ones.
    pub fn observe(&mut self, events: &[Event]) {
        for event in events {
            match event.kind {
                EventKind::QueueDeclared { queue, queue_type: QueueType::Quorum, index, .. } => {
                    self.queues.entry(index).or_insert((queue, None));
                }
                EventKind::QueueDeleted { queue, .. } => self.queues.retain(|_, (name, _)| *name != queue),
                EventKind::RaftRoleChanged { group, role: QuorumRole::Leader, last_index, .. } => {
                    self.queues.entry(group).and_modify(|(_, end)| *end = Some(last_index));
                }
                EventKind::RaftApplied { group, index, .. }
                    if self.queues.get(&group).is_some_and(|(_, end)| end.is_some_and(|end| index > end)) =>
                {
                    self.queues.remove(&group);
                }
                _ => {}
            }
        }
    }

    /// Returns `probed`, unless that is ready while a queue cannot serve.
    pub fn restrict(&self, probed: Readiness) -> Readiness {
        let reasons = self.queues.values().map(|(name, _)| format!("queue {name} is electing its leader"));
        match probed {
            Readiness::Ready { .. } if !self.queues.is_empty() => Readiness::Waiting(reasons.collect()),
            other => other,
        }
    }
}

#[cfg(test)]
mod tests {
    use trace::{BrokerList, EventId};

    use super::*;

    #[test]
    fn a_queue_is_pending_until_an_entry_of_its_leader_is_applied_or_it_is_deleted() {
        let (name, group, term) = (Name::new("mail"), 4, 2);
        let (queue_type, members) = (QueueType::Quorum, BrokerList::new([1]));
        let declared = |index| EventKind::QueueDeclared { queue: name, queue_type, durable: true, members, index };
        let applied = |index| EventKind::RaftApplied { name, group, index, term, hash: 0 };
        let role = QuorumRole::Leader;
        let mut pending = PendingElections::default();
        for (kind, is_ready) in [
            (declared(2), false),
            (EventKind::QueueDeleted { queue: name, reason: Name::new("client"), index: 3 }, true),
            (declared(group), false),
            (EventKind::RaftRoleChanged { name, group, role, term, last_index: 9, last_term: 1 }, false),
            (applied(9), false),
            (applied(10), true),
        ] {
            let event = Event { id: EventId(2), at: 0, node: Name::new("broker-1"), cause: EventId(1), kind };
            pending.observe(std::slice::from_ref(&event));
            let readiness = pending.restrict(Readiness::Ready { warnings: Vec::new() });
            assert_eq!(matches!(readiness, Readiness::Ready { .. }), is_ready, "{event:?}");
        }
    }
}
