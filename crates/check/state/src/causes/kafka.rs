//! Finds causes that are specific to Kafka and that events do not record: the faults behind an expelled member and a fenced broker.

use trace::{Event, EventKind};

use super::Causes;
use super::silence::last_active_fault;

impl<'a> Causes<'a> {
    /// If a member was removed from its group after a session or rebalance timeout, returns the last fault that
    /// affected its node since it joined.
    pub(crate) fn find_expulsion_fault(&self, event: &Event) -> Option<&'a Event> {
        let EventKind::MemberLeft { member, reason, .. } = &event.kind else { return None };
        if !matches!(reason.as_str(), "session-timeout" | "rebalance-timeout") {
            return None;
        }
        let before = &self.events[..self.events.partition_point(|other| other.id < event.id)];
        let (joined, client) = before.iter().rev().find_map(|other| match &other.kind {
            EventKind::MemberJoined { member: it, client, .. } if it == member => Some((other, *client)),
            _ => None,
        })?;
        last_active_fault(before.iter(), joined, event, |target| target.contains(client))
    }

    /// If a broker became leader because the KRaft controller fenced another, returns the election, the fencing and the
    /// fault on the fenced broker. The recorded causes miss these, because the broker learns of the election through a
    /// fetch that it sent earlier.
    pub(crate) fn find_fencing(&self, event: &Event) -> Option<[&'a Event; 3]> {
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
                last_active_fault(before.iter(), fenced, fenced, |target| target.contains(trace::broker_name(broker)))?;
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
    use crate::tests::{began, events_of, ids};

    #[test]
    fn a_session_timeout_is_traced_to_the_fault_on_the_member() {
        let (group, member, none) = (Name::new("mail"), Name::new("m-1"), Name::new(""));
        let joined =
            EventKind::MemberJoined { group, member, instance: none, client: Name::new("mail-0"), generation: 0 };
        let left = EventKind::MemberLeft { group, member, reason: Name::new("session-timeout"), generation: 1 };
        let events = events_of(&[
            ("broker-1", 0, joined),
            ("world", 0, began("slow", "slow-consumer", "mail-0, mail-1")),
            ("world", 0, began("other", "crash", "broker-3")),
            ("broker-1", 1, left),
        ]);
        assert_eq!(ids(&Causes::new(&events).why(EventId(4))), [4, 2]);
    }
}
