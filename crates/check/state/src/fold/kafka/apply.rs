//! Routes events to the parts of Kafka's state that they change.

use trace::{Event, EventKind, EventRange, broker_id};

use super::metadata::zxid_of;
use super::partition::is_running;
use super::{Membership, ReplicaRole, transactions};
use crate::fold::ClusterState;

impl ClusterState {
    /// Applies one of Kafka's events. The most frequent kinds bypass this: see [`ClusterState::apply_range`].
    pub(crate) fn apply_kafka(&mut self, event: &Event) {
        if zxid_of(&event.kind).is_some_and(|zxid| !self.zxid_filter.accept(zxid, event.node)) {
            return;
        }
        self.apply_share(event);
        // The leader epochs of a new partition start at 0 again.
        if let EventKind::PartitionCreated { partition, .. } = &event.kind {
            self.coordinators.remove(partition);
        }
        match &event.kind {
            EventKind::TransactionStored { .. } => transactions::apply(&mut self.transactions, event),
            kind if kind.is_coordinator_event() => self.apply_coordinator(event),
            EventKind::GroupJoined { .. }
            | EventKind::PartitionsAssigned { .. }
            | EventKind::PartitionsRevoked { .. } => {
                let client = self.hints.slot(&mut self.clients, event.node);
                client.membership.apply(&event.kind);
                client.event = event.id;
            }
            _ => {
                self.apply_metadata(event);
                self.apply_controller(event);
                self.apply_replica(event);
                if let Some(partition) = event.kind.partition().filter(|_| event.kind.is_client_event()) {
                    self.apply_client(EventRange::of(event), partition);
                }
            }
        }
    }

    /// Updates Kafka's state after a node started, stopped, paused or resumed. `self.nodes` already reflects the event.
    pub(crate) fn apply_kafka_node(&mut self, event: &Event) {
        if let EventKind::NodeStopped { .. } = event.kind {
            if let Some(client) = self.clients.get_mut(&event.node) {
                client.membership = Membership { group: client.membership.group, ..Membership::default() };
                // A stopped producer no longer waits for its pending records.
                client
                    .partitions
                    .values_mut()
                    .for_each(|client_partition| client_partition.blocked.on_stopped(event.at));
            }
            self.ensemble.remove(&event.node);
            self.quorum.remove(&event.node);
            if let Some(id) = broker_id(event.node) {
                for partition in self.partitions.values_mut() {
                    if let Some(replica) = partition.replicas.get_mut(&id) {
                        replica.role = ReplicaRole::Offline;
                    }
                }
            }
        }
        if let Some(id) = broker_id(event.node) {
            let (running, led_partitions) =
                (is_running(&self.nodes, id), self.partitions.values_mut().filter(|it| it.leader == Some(id)));
            led_partitions.for_each(|partition| partition.update_leaderless_since(running, event.at));
        }
    }
}

#[cfg(test)]
mod tests {
    use trace::{BrokerList, EventId, Name, Partition, StopReason};

    use super::*;

    /// Applies (node, event) pairs, one second apart.
    fn fold(story: Vec<(&str, EventKind)>) -> ClusterState {
        let mut state = ClusterState::default();
        for (i, (node, kind)) in story.into_iter().enumerate() {
            let id = EventId(i as u64 + 1);
            let event = Event { id, at: id.0 * 1_000_000_000, node: Name::new(node), cause: EventId::ROOT, kind };
            state.apply(&event);
        }
        state
    }

    fn decided(leader: i32, leader_epoch: i32, isr: &[i32]) -> EventKind {
        EventKind::LeadershipDecided {
            partition: Partition::new("email", 0),
            leader,
            leader_epoch,
            isr: BrokerList::new(isr.iter().copied()),
            partition_epoch: leader_epoch,
            controller_epoch: 1,
            unclean: false,
        }
    }

    #[test]
    fn a_partition_is_leaderless_from_its_leaders_crash_to_the_next_decision() {
        let crash = EventKind::NodeStopped { reason: StopReason::Crash };
        let started = || EventKind::NodeStarted { incarnation: 0 };
        let mut story = vec![
            ("broker-1", started()),
            ("broker-2", started()),
            ("broker-1", decided(1, 0, &[1, 2])),
            ("broker-1", crash),
        ];
        let partition = Partition::new("email", 0);
        let state = fold(story.clone());
        assert_eq!(state.partitions[&partition].leaderless_since, Some(4_000_000_000));
        story.push(("broker-2", decided(2, 1, &[2])));
        let state = fold(story);
        assert_eq!(state.partitions[&partition].leaderless_since, None);
        assert_eq!(state.partitions[&partition].leader, Some(2));
    }

    #[test]
    fn became_leader_updates_the_stored_leader_only_with_a_higher_epoch() {
        let (partition, isr) = (Partition::new("email", 0), BrokerList::new([1]));
        let became_leader =
            |leader_epoch| EventKind::BecameLeader { partition, leader_epoch, log_end: 0, isr, partition_epoch: 9 };
        let state = fold(vec![("broker-2", decided(-1, 7, &[1])), ("broker-1", became_leader(8))]);
        let stored = &state.partitions[&partition];
        assert_eq!((stored.leader, stored.leader_epoch, stored.partition_epoch), (Some(1), 8, 9));
        let state = fold(vec![("broker-2", decided(2, 7, &[2])), ("broker-1", became_leader(6))]);
        assert_eq!(state.partitions[&partition].leader, Some(2), "a stale leader epoch is ignored");
    }

    #[test]
    fn a_deleted_partition_exists_again_after_creation_or_a_new_leader() {
        let partition = Partition::new("email", 0);
        let stopped = |deleted| ("broker-1", EventKind::ReplicaStopped { partition, deleted });
        let deleted = |story| fold(story).partitions[&partition].deleted;
        let first = || ("broker-2", decided(1, 7, &[1]));
        assert!(!deleted(vec![first(), stopped(false)]) && deleted(vec![first(), stopped(true)]));
        let created = EventKind::PartitionCreated { partition, replicas: BrokerList::new([1]) };
        assert!(!deleted(vec![first(), stopped(true), ("broker-2", created)]));
        let isr = BrokerList::new([1]);
        let became_leader = EventKind::BecameLeader { partition, leader_epoch: 0, log_end: 0, isr, partition_epoch: 0 };
        let state = fold(vec![first(), stopped(true), ("broker-1", became_leader)]);
        let recreated = &state.partitions[&partition];
        assert_eq!(
            (recreated.deleted, recreated.leader_epoch),
            (false, 0),
            "recreated without a PartitionCreated event"
        );
    }

    #[test]
    fn stopping_a_producer_clears_its_pending_records() {
        let partition = Partition::new("email", 0);
        let sent = EventKind::RecordSent { partition, sequence: 0, key: 0, text: trace::Text::default() };
        let stopped = EventKind::NodeStopped { reason: StopReason::Crash };
        let waiting = |story| fold(story).clients[&Name::new("shop-0")].partitions[&partition].blocked.pending();
        assert_eq!(waiting(vec![("shop-0", sent.clone())]), 1);
        assert_eq!(waiting(vec![("shop-0", sent), ("shop-0", stopped)]), 0);
    }

    #[test]
    fn a_registration_ends_with_its_session() {
        let state = fold(vec![
            ("zk-1", EventKind::SessionOpened { session: 7, timeout: 6000, zxid: 1 }),
            ("broker-1", EventKind::BrokerRegistered { broker_epoch: 2, session: 7 }),
            ("zk-1", EventKind::SessionEnded { session: 7, expired: true, zxid: 3 }),
        ]);
        assert!(state.registered.is_empty() && state.sessions.is_empty());
    }

    #[test]
    fn transactions_redelivered_by_a_new_zookeeper_leader_are_ignored() {
        let state = fold(vec![
            ("zk-1", EventKind::SessionOpened { session: 7, timeout: 6000, zxid: 1 }),
            ("zk-1", EventKind::SessionEnded { session: 7, expired: true, zxid: 2 }),
            ("zk-1", EventKind::SessionOpened { session: 8, timeout: 6000, zxid: 3 }),
            ("zk-2", EventKind::SessionOpened { session: 7, timeout: 6000, zxid: 1 }),
            ("zk-2", EventKind::SessionEnded { session: 7, expired: true, zxid: 2 }),
        ]);
        assert_eq!(state.sessions.keys().copied().collect::<Vec<_>>(), [8]);
    }

    #[test]
    fn a_replicas_log_follows_appends_truncations_and_reloads() {
        let partition = Partition::new("email", 0);
        let append = |base_offset, leader_epoch| EventKind::Appended {
            partition,
            base_offset,
            producer_id: -1,
            records: 5,
            leader_epoch,
            crc: 1,
            sequence: -1,
            producer_epoch: -1,
            leading: false,
        };
        let state = fold(vec![
            ("broker-2", append(0, 0)),
            ("broker-2", append(5, 0)),
            ("broker-2", EventKind::Truncated { partition, to: 5, from: 10 }),
            ("broker-2", append(5, 1)),
        ]);
        let replica = &state.partitions[&partition].replicas[&2];
        assert_eq!((replica.log_end, replica.batches.len()), (10, 2));
        assert_eq!(replica.batch_at(7).unwrap().leader_epoch, 1);
    }
}
