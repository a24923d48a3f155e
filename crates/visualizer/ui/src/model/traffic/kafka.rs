//! Indexes the replicas, leaders, producers and consumers of Kafka's partitions.

use std::collections::BTreeMap;

use state::ClusterState;
use trace::{Event, EventId, EventKind, Name, Partition, broker_name};

use super::{Channel, Traffic, causes, delivered_frame, is_address, is_built_in, open};

/// The state that Kafka's part of the index carries from one event to the next.
#[derive(Default)]
pub(super) struct Pending {
    /// The last owner of each partition in each group.
    owners: BTreeMap<Partition, BTreeMap<Name, Owner>>,
    /// The last append of a leader, with its producer. The appends of one request form a chain of causes.
    last_append: Option<(EventId, Name)>,
}

struct Owner {
    /// The name on the map.
    client: Name,
    /// The name in the brokers' events.
    peer: Name,
    /// The offset of the last batch that the group was served, or -1.
    served: i64,
}

impl Traffic {
    pub(super) fn push_kafka(&mut self, events: &[Event], index: usize, event: &Event, state: &ClusterState) {
        let node = event.node;
        let key = |partition| (node, Channel::Partition(partition));
        match event.kind {
            EventKind::PartitionCreated { partition, replicas }
            | EventKind::ReplicasPlaced { partition, replicas, .. } => {
                let placement = self.placement(Channel::Partition(partition));
                replicas.iter().for_each(|id| placement.add_holder(broker_name(id)));
            }
            EventKind::BecameFollower { partition, .. } | EventKind::Appended { partition, leading: false, .. } => {
                self.placement(Channel::Partition(partition)).add_holder(node);
            }
            EventKind::BecameLeader { partition, leader_epoch, .. } => {
                let placement = self.placement(Channel::Partition(partition));
                placement.add_holder(node);
                if state.partitions.get(&partition).is_some_and(|it| it.leader_epoch == leader_epoch) {
                    placement.leaders.set(index, node);
                }
            }
            EventKind::Appended { partition, records, .. } => {
                self.push_append(events, (index, event), Channel::Partition(partition), records, state);
            }
            EventKind::RecordSent { partition, .. } => _ = open(&mut self.writes, key(partition), index),
            EventKind::RecordAcked { partition, .. } => {
                open(&mut self.writes, key(partition), index).passed.add(event.at, 1);
            }
            // A direct call is recorded as a record of a partition that no broker has.
            EventKind::RecordPolled { partition, producer, .. } if !state.partitions.contains_key(&partition) => {
                self.push_call(producer, index, event);
            }
            EventKind::RecordPolled { partition, .. } | EventKind::ShareRecordReceived { partition, .. } => {
                self.reads.entry(key(partition)).or_default().passed.add(event.at, 1);
                self.open_unless_assigned(key(partition), index);
            }
            EventKind::PositionReset { partition, .. } => self.open_unless_assigned(key(partition), index),
            EventKind::PartitionsAssigned { group, ref partitions, .. } => self.assign(group, node, partitions, index),
            EventKind::MemberAssigned { group, member, ref partitions, .. } => {
                let member = state.groups.get(&group).and_then(|group| group.members.get(&member));
                if let Some(member) = member.filter(|member| !is_built_in(member.client, state)) {
                    self.assign(group, member.client, partitions, index);
                }
            }
            EventKind::MemberReconciled { group, member, ref assigned, .. } => {
                let Some(member) = state.groups.get(&group).and_then(|group| group.members.get(&member)) else {
                    return;
                };
                if state.share_groups.contains_key(&group) {
                    self.share(group, member.client, assigned, index);
                } else if !is_built_in(member.client, state) {
                    self.assign(group, member.client, assigned, index);
                }
            }
            EventKind::ShareRecordsAcquired { group, partition, first, last, client: peer, .. } => {
                let client = self.member_name(peer, index, group);
                let via = self.via(Channel::Partition(partition), node);
                let route = self.reads.entry((client, Channel::Partition(partition))).or_default();
                route.via.set(index, via);
                if is_address(peer) {
                    route.passed.add(event.at, (first..=last).count() as u32);
                }
            }
            EventKind::Served { partition, base_offset, records, client, .. } => {
                let (client, channel) =
                    (self.reader(partition, client, base_offset, index), Channel::Partition(partition));
                let via = self.via(channel, node);
                let route = self.reads.entry((client, channel)).or_default();
                route.via.set(index, via);
                if !is_built_in(client, state) {
                    route.passed.add(event.at, records);
                    self.open_unless_assigned((client, channel), index);
                }
            }
            _ => {}
        }
    }

    fn push_append(
        &mut self,
        events: &[Event],
        (index, event): (usize, &Event),
        channel: Channel,
        records: u32,
        state: &ClusterState,
    ) {
        let placement = self.placement(channel);
        placement.add_holder(event.node);
        placement.stored.add(event.at, records);
        // A trace that lacks its beginning has no election.
        if placement.leaders.last().is_none() {
            placement.leaders.set(index, event.node);
        }
        let Some(peer) = self.producer_of(events, event).filter(|_| !channel.is_internal()) else { return };
        self.kafka.last_append = Some((event.id, peer));
        let (client, via) =
            (self.client_name(peer, index, || format!("producer {peer}")), self.via(channel, event.node));
        let route = open(&mut self.writes, (client, channel), index);
        route.via.set(index, via);
        if !is_built_in(client, state) {
            route.passed.add(event.at, records);
        }
    }

    /// The sender of the Produce request behind a leader's append.
    fn producer_of(&self, events: &[Event], append: &Event) -> Option<Name> {
        for cause in causes(events, append) {
            if let Some((_, peer)) = self.kafka.last_append.filter(|(id, _)| *id == cause.id) {
                return Some(peer);
            }
            if let Some(frame) = delivered_frame(cause) {
                return (frame.api.as_str() == "Produce").then_some(frame.peer);
            }
        }
        None
    }

    fn open_unless_assigned(&mut self, key: (Name, Channel), index: usize) {
        let route = self.reads.entry(key).or_default();
        if route.group.is_none() {
            route.is_open.set(index, true);
        }
    }

    fn assign(&mut self, group: Name, peer: Name, partitions: &[Partition], index: usize) {
        // The members at one address cannot be told apart, so such a group is one client.
        let client = self.member_name(peer, index, group);
        for partition in partitions {
            let channel = Channel::Partition(*partition);
            let owner = Owner { client, peer, served: -1 };
            let previous = self.kafka.owners.entry(*partition).or_default().insert(group, owner);
            if let Some(previous) = previous.filter(|previous| previous.client != client) {
                self.reads.entry((previous.client, channel)).or_default().is_open.set(index, false);
            }
            open(&mut self.reads, (client, channel), index).group = Some(group);
        }
    }

    /// Opens the routes of a share group's member to these partitions, and closes its others. Other members keep theirs.
    fn share(&mut self, group: Name, peer: Name, partitions: &[Partition], index: usize) {
        let client = self.member_name(peer, index, group);
        let is_former = |(reader, channel): &(Name, Channel)| {
            *reader == peer && !partitions.iter().any(|partition| Channel::Partition(*partition) == *channel)
        };
        for (_, route) in self.reads.iter_mut().filter(|(key, _)| is_former(key)) {
            route.is_open.set(index, false);
        }
        for partition in partitions {
            open(&mut self.reads, (client, Channel::Partition(*partition)), index).group = Some(group);
        }
    }

    /// The client that was served a batch. Of several groups at one address, that is the one whose last batch precedes it.
    fn reader(&mut self, partition: Partition, peer: Name, offset: i64, index: usize) -> Name {
        if !is_address(peer) {
            return peer;
        }
        let owners = self.kafka.owners.get_mut(&partition).into_iter().flat_map(BTreeMap::values_mut);
        match owners
            .filter(|owner| owner.peer == peer)
            .min_by_key(|owner| (owner.served >= offset, offset.abs_diff(owner.served)))
        {
            Some(owner) => {
                owner.served = offset;
                owner.client
            }
            None => self.client_name(peer, index, || format!("consumer {peer}")),
        }
    }
}
