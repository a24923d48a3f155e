//! Finds causes that are specific to Kafka and that events do not record: the faults behind an expelled member and a fenced broker.

use trace::{Event, EventKind};

use crate::Causes;
use crate::silence::{is_target, last_in_force};

impl<'a> Causes<'a> {
    /// If a member was put out of its group because it did not answer in time: the fault that had hold of it since it last joined.
    pub(crate) fn expelled(&self, event: &Event) -> Option<&'a Event> {
        let EventKind::MemberLeft { member, reason, .. } = &event.kind else { return None };
        if !matches!(reason.as_str(), "session-timeout" | "rebalance-timeout") {
            return None;
        }
        let before = &self.events[..self.events.partition_point(|other| other.id < event.id)];
        let (joined, client) = before.iter().rev().find_map(|other| match &other.kind {
            EventKind::MemberJoined { member: it, client, .. } if it == member => Some((other, *client)),
            _ => None,
        })?;
        last_in_force(before.iter(), joined, event, |target| is_target(target, client))
    }

    /// If a broker became leader because the KRaft controller fenced another one: the election, the fencing, and the fault on the fenced broker.
    /// The recorded causes miss these, since the broker learns of the election by a fetch that was sent earlier.
    pub(crate) fn fencing(&self, event: &Event) -> Option<[&'a Event; 3]> {
        let EventKind::BecameLeader { partition, leader_epoch: epoch @ 1.., .. } = &event.kind else { return None };
        let before = &self.events[..self.events.partition_point(|other| other.id < event.id)];
        let election = before.iter().rposition(|other| {
            matches!(&other.kind, EventKind::LeadershipDecided { partition: it, leader_epoch, .. } if it == partition && leader_epoch == epoch)
        })?;
        let decided = &before[election];
        // The controller applies a fencing and its elections as one batch, in one instant.
        let start = before.partition_point(|other| other.at < decided.at);
        let mut batch = before[start..]
            .iter()
            .take_while(|other| other.at == decided.at)
            .filter(|other| other.node == decided.node);
        batch.find_map(|fenced| {
            let EventKind::BrokerFenced { broker, .. } = fenced.kind else { return None };
            let fault =
                last_in_force(before.iter(), fenced, fenced, |target| is_target(target, trace::broker_name(broker)))?;
            Some([decided, fenced, fault])
        })
    }
}

/// Whether an event only passes a ZooKeeper transaction along, so that explanations collapse it as they do frames.
pub(crate) fn is_transport(kind: &EventKind) -> bool {
    matches!(kind, EventKind::ZabProposed { .. } | EventKind::ZabDelivered { .. } | EventKind::SessionView { .. })
}

#[cfg(test)]
mod tests {
    use trace::{EventId, Name};

    use super::*;
    use crate::causality::tests::{began, ids, told};

    #[test]
    fn a_member_that_did_not_answer_leads_to_the_fault_that_had_hold_of_it() {
        let (group, member, none) = (Name::new("mail"), Name::new("m-1"), Name::new(""));
        let joined =
            EventKind::MemberJoined { group, member, instance: none, client: Name::new("mail-0"), generation: 0 };
        let left = EventKind::MemberLeft { group, member, reason: Name::new("session-timeout"), generation: 1 };
        let events = told(&[
            ("broker-1", 0, joined),
            ("world", 0, began("slow", "slow-consumer", "mail-0, mail-1")),
            ("world", 0, began("other", "crash", "broker-3")),
            ("broker-1", 1, left),
        ]);
        assert_eq!(ids(&Causes::new(&events).why(EventId(4))), [4, 2]);
    }
}
