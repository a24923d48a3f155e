//! Lists the differences in Kafka's part of two states.

use sorted::Map;
use trace::Name;

use crate::difference::Changes;
use crate::fold::ClusterState;
use crate::fold::kafka::{
    ClientPartition, ClientState, CommittedOffset, ConsumerGroup, GroupMember, MemberState, PartitionState,
    ReplicaRole, ReplicaState, SessionState,
};
use crate::table::Table;

/// Compares the controller. Separate from [`compare_state`] because it is listed before nodes and faults.
pub(crate) fn compare_controller(changes: &mut Changes, before: &ClusterState, after: &ClusterState) {
    let controller = |state: &ClusterState| state.controller.map(|(name, epoch)| format!("{name}, epoch {epoch}"));
    changes.compare("cluster", "controller", controller(before), controller(after));
}

/// Compares ZooKeeper, partitions, groups and clients, in that order.
pub(crate) fn compare_state(changes: &mut Changes, before: &ClusterState, after: &ClusterState) {
    compare_zookeeper(changes, before, after);
    changes.for_each_key(&before.partitions, &after.partitions, |name, out, old, new| {
        let (old, new) = (old.cloned().unwrap_or_default(), new.cloned().unwrap_or_default());
        compare_partition(out, &name.to_string(), &old, &new);
    });
    compare_groups(changes, before, after);
    compare_clients(changes, before, after);
}

fn compare_groups(changes: &mut Changes, before: &ClusterState, after: &ClusterState) {
    changes.for_each_key(&before.groups, &after.groups, |name, out, old, new| {
        let subject = format!("group {name}");
        out.compare(&subject, "coordinator", old.map(|group| group.coordinator), new.map(|group| group.coordinator));
        let state = |group: Option<&ConsumerGroup>| group.map(|group| format!("{:?}", group.state));
        out.compare(&subject, "state", state(old), state(new));
        out.compare(&subject, "generation", old.map(|group| group.generation), new.map(|group| group.generation));
        let empty = ConsumerGroup::new(Name::new(""));
        let (old, new) = (old.unwrap_or(&empty), new.unwrap_or(&empty));
        out.for_each_key(&old.members, &new.members, |member, out, old, new| {
            let assignment = |member: Option<&GroupMember>| member.map(GroupMember::describe_assignment);
            out.compare(format!("{subject}, {member}"), "owns", assignment(old), assignment(new));
        });
        out.for_each_key(&old.committed, &new.committed, |partition, out, old, new| {
            let offset = |committed: Option<&CommittedOffset>| committed.map(|it| it.offset);
            out.compare(format!("{subject}, {partition}"), "committed offset", offset(old), offset(new));
        });
    });
}

fn compare_zookeeper(changes: &mut Changes, before: &ClusterState, after: &ClusterState) {
    changes.for_each_key(&before.ensemble, &after.ensemble, |name, out, old, new| {
        let role = |member: Option<&MemberState>| member.map(|member| format!("{:?}", member.role).to_lowercase());
        out.compare(name, "Zab role", role(old), role(new));
        out.compare(name, "Zab epoch", old.map(|member| member.epoch), new.map(|member| member.epoch));
        let zxid = |member: Option<&MemberState>| member.map(|member| format!("{:#x}", member.zxid));
        out.compare(name, "zxid", zxid(old), zxid(new));
    });
    changes.for_each_key(&before.sessions, &after.sessions, |session, out, old, new| {
        let describe_session = |state: Option<&SessionState>| {
            state.map(|state| state.client.map_or("of no one yet".to_owned(), |client| format!("of {client}")))
        };
        out.compare(format!("session {session:#x}"), "holder", describe_session(old), describe_session(new));
    });
    changes.for_each_key(&before.registered, &after.registered, |id, out, old, new| {
        let describe_session = |session: Option<&u64>| session.map(|session| format!("session {session:#x}"));
        out.compare(format!("broker-{id}"), "registered by", describe_session(old), describe_session(new));
    });
}

fn compare_partition(changes: &mut Changes, name: &str, old: &PartitionState, new: &PartitionState) {
    changes.compare(name, "leader", old.leader, new.leader);
    changes.compare(name, "leader epoch", Some(old.leader_epoch), Some(new.leader_epoch));
    changes.compare(name, "ISR", Some(old.isr), Some(new.isr));
    changes.compare(name, "assignment", Some(old.assignment), Some(new.assignment));
    let leaderless = |state: &PartitionState| state.leaderless_since.map(|_| "yes");
    changes.compare(name, "leaderless", leaderless(old), leaderless(new));
    let empty = ReplicaState::default();
    changes.for_each_key(&old.replicas, &new.replicas, |id, out, old, new| {
        let subject = format!("{name} on broker-{id}");
        compare_replica(out, &subject, old.unwrap_or(&empty), new.unwrap_or(&empty));
    });
}

fn compare_replica(changes: &mut Changes, subject: &str, old: &ReplicaState, new: &ReplicaState) {
    let role = |state: &ReplicaState| match state.role {
        ReplicaRole::Offline => "offline".to_owned(),
        ReplicaRole::Leader => "leader".to_owned(),
        ReplicaRole::Follower(leader) => format!("follower of {leader}"),
    };
    changes.compare(subject, "role", Some(role(old)), Some(role(new)));
    changes.compare(subject, "leader epoch", Some(old.leader_epoch), Some(new.leader_epoch));
    changes.compare(subject, "log start", Some(old.log_start), Some(new.log_start));
    changes.compare(subject, "log end", Some(old.log_end), Some(new.log_end));
    changes.compare(subject, "high watermark", Some(old.high_watermark), Some(new.high_watermark));
    changes.compare(subject, "fsynced below", Some(old.recovery_point), Some(new.recovery_point));
    changes.compare(subject, "own ISR", Some(old.isr), Some(new.isr));
    changes.compare_counts(subject, "batches", old.batches.len(), new.batches.len());
}

fn compare_clients(changes: &mut Changes, before: &ClusterState, after: &ClusterState) {
    let empty = ClientState::default();
    changes.for_each_key(&sorted(&before.clients), &sorted(&after.clients), |name, out, old, new| {
        let (old, new) = (old.copied().unwrap_or(&empty), new.copied().unwrap_or(&empty));
        out.compare(name, "records sent", Some(old.sent), Some(new.sent));
        out.compare(name, "records acknowledged", Some(old.acked), Some(new.acked));
        out.compare(name, "records failed", Some(old.failed), Some(new.failed));
        out.compare(name, "records of unknown outcome", Some(old.unknown), Some(new.unknown));
        out.compare(name, "records polled", Some(old.polled), Some(new.polled));
        out.compare(name, "records processed", Some(old.processed), Some(new.processed));
        out.for_each_key(&sorted(&old.partitions), &sorted(&new.partitions), |partition, out, old, new| {
            let subject = format!("{name} at {partition}");
            let position = |client_partition: Option<&&ClientPartition>| {
                client_partition.and_then(|client_partition| client_partition.position)
            };
            out.compare(&subject, "position", position(old), position(new));
            let processed = |client_partition: Option<&&ClientPartition>| {
                Some(client_partition.map_or(0, |client_partition| client_partition.processed_to))
            };
            out.compare(&subject, "processed below", processed(old), processed(new));
        });
    });
}

fn sorted<K: Ord, V>(map: &Table<K, V>) -> Map<&K, &V> {
    map.iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::difference;
    use trace::{BrokerList, Event, EventId, EventKind, Name, Partition};

    #[test]
    fn an_election_changes_only_leader_epoch_and_isr() {
        let decided = |leader, leader_epoch, isr: &[i32]| Event {
            id: EventId(leader_epoch as u64 + 1),
            at: 5,
            node: Name::new("broker-1"),
            cause: EventId::ROOT,
            kind: EventKind::LeadershipDecided {
                partition: Partition::new("orders", 0),
                leader,
                leader_epoch,
                isr: BrokerList::new(isr.iter().copied()),
                partition_epoch: leader_epoch,
                controller_epoch: 1,
                unclean: false,
            },
        };
        let mut before = ClusterState::default();
        before.apply(&decided(1, 0, &[1, 2]));
        let mut after = before.clone();
        after.apply(&decided(2, 1, &[2]));
        let changes = difference(&before, &after);
        let lines: Vec<_> =
            changes.iter().map(|change| format!("{} {} -> {}", change.field, change.before, change.after)).collect();
        assert_eq!(lines, ["leader 1 -> 2", "leader epoch 0 -> 1", "ISR 1,2 -> 2"]);
        assert!(changes.iter().all(|change| change.subject == "orders/0"));
        assert!(difference(&after, &after.clone()).is_empty());
    }
}
