//! Test steps for a consumer group (coordinator, members, assignments and commits) and for topic deletion.
//!
//! The group `mail` is stored in `__consumer_offsets/0`. Members whose id starts with `a` run on mail-service-0, and
//! all others on mail-service-1.

use judge::{ClientSpec, Commits, Context};
use trace::{EventKind, FrameInfo, GroupState, GroupType, Name, Partition, Protocol, ZnodeChange};

use super::{CONSUMER, SECOND, TestRun, broker, email, list};
use crate::fold::Batch;

const OTHER_CONSUMER: &str = "mail-service-1";

fn mail() -> Name {
    Name::new("mail")
}

fn offsets_partition() -> Partition {
    Partition::new("__consumer_offsets", 0)
}

fn client(member: &str) -> &'static str {
    if member.starts_with('a') { CONSUMER } else { OTHER_CONSUMER }
}

fn partitions(indexes: &[i32]) -> Box<[Partition]> {
    indexes.iter().map(|index| Partition::new("email", *index)).collect()
}

fn add_group(mut context: Context) -> Context {
    let spec: &mut ClientSpec = context.clients.get_mut(&Name::new(CONSUMER)).expect("the consumer");
    (spec.group, spec.revocation_commit_ns) = (Some(mail()), 300 * SECOND);
    spec.max_poll_interval_ns = 10 * SECOND;
    let spec = spec.clone();
    context.clients.insert(Name::new(OTHER_CONSUMER), spec);
    context
}

impl TestRun {
    /// Starts a run with a group: broker 1 is its coordinator, and `a` is the only member of generation 1.
    pub fn with_group(slug: &'static str) -> TestRun {
        let mut run = TestRun::new(slug);
        run.context = add_group(run.context);
        run.emit_on_broker(
            1,
            EventKind::PartitionCreated { partition: offsets_partition(), replicas: list(&[1, 2, 3]) },
        );
        for id in 1..=3 {
            let (partition, log_start, log_end, high_watermark) = (offsets_partition(), 0, 0, 0);
            run.emit_on_broker(id, EventKind::LogLoaded { partition, log_start, log_end, high_watermark, clean: true });
        }
        run.elect_coordinator(1).join_group("a", "").generation(1, &[("a", &[0])]);
        run
    }

    /// Like [`TestRun::with_group`], after an upgrade to the consumer protocol.
    pub fn with_consumer_group(slug: &'static str) -> TestRun {
        let mut run = TestRun::with_group(slug);
        run.group_type(GroupType::Consumer).reconcile("a", 1, &[0], &[]).group_state(GroupState::Stable, 1).wait(1);
        run
    }

    pub fn group_type(&mut self, group_type: GroupType) -> &mut TestRun {
        self.emit_on_coordinator(EventKind::GroupTypeChanged { group: mail(), group_type })
    }

    /// The coordinator stores a member's epoch and partitions.
    pub fn reconcile(&mut self, member: &str, epoch: i32, assigned: &[i32], revoking: &[i32]) -> &mut TestRun {
        let (member, assigned, revoking) = (Name::new(member), partitions(assigned), partitions(revoking));
        self.emit_on_coordinator(EventKind::MemberReconciled { group: mail(), member, epoch, assigned, revoking })
    }

    /// Sets when the members commit.
    pub fn commit_mode(&mut self, commits: Commits) -> &mut TestRun {
        let members = self.context.clients.values_mut().filter(|spec| spec.group.is_some());
        members.for_each(|spec| spec.commits = commits);
        self
    }

    fn coordinator_id(&self) -> i32 {
        let decided = self.world.partition(offsets_partition()).and_then(|fold| fold.decided);
        decided.expect("a coordinator").leader
    }

    fn emit_on_coordinator(&mut self, kind: EventKind) -> &mut TestRun {
        self.emit_on_broker(self.coordinator_id(), kind)
    }

    fn offsets_log(&self, id: i32) -> Vec<Batch> {
        let fold = self.world.partition(offsets_partition()).expect("the offsets partition exists");
        fold.replica(id).map(|replica| replica.log.batches().to_vec()).unwrap_or_default()
    }

    /// A broker becomes leader of the group's partition and loads the group.
    pub fn elect_coordinator(&mut self, id: i32) -> &mut TestRun {
        let decided = self.world.partition(offsets_partition()).and_then(|fold| fold.decided);
        let (epoch, version) = decided.map_or((0, 0), |decided| (decided.epoch + 1, decided.partition_epoch + 1));
        let (partition, isr, log_end) =
            (offsets_partition(), list(&[1, 2, 3]), self.offsets_log(id).last().map_or(0, Batch::end));
        self.emit_on_broker(
            1,
            EventKind::LeadershipDecided {
                partition,
                leader: id,
                leader_epoch: epoch,
                isr,
                partition_epoch: version,
                controller_epoch: 1,
                unclean: false,
            },
        );
        self.emit_on_broker(
            id,
            EventKind::BecameLeader { partition, leader_epoch: epoch, log_end, isr, partition_epoch: version },
        );
        self.emit_on_broker(id, EventKind::CoordinatorLoaded { partition, leader_epoch: epoch, groups: 0, offsets: 0 })
    }

    /// A broker that has lost its whole log of the group's partition becomes the coordinator.
    pub fn elect_coordinator_without_log(&mut self, id: i32) -> &mut TestRun {
        let partition = offsets_partition();
        let from = self.offsets_log(id).last().map_or(0, Batch::end);
        self.emit_on_broker(id, EventKind::Truncated { partition, to: 0, from }).elect_coordinator(id)
    }

    pub fn group_state(&mut self, state: GroupState, generation: i32) -> &mut TestRun {
        self.emit_on_coordinator(EventKind::GroupStateChanged { group: mail(), state, generation, members: 1 })
    }

    pub fn join_group(&mut self, member: &str, instance: &str) -> &mut TestRun {
        let (group, instance, client) = (mail(), Name::new(instance), Name::new(client(member)));
        let member = Name::new(member);
        self.emit_on_coordinator(EventKind::MemberJoined { group, member, instance, client, generation: 0 })
    }

    pub fn leave_group(&mut self, member: &str, reason: &str) -> &mut TestRun {
        let (group, member, reason) = (mail(), Name::new(member), Name::new(reason));
        self.emit_on_coordinator(EventKind::MemberLeft { group, member, reason, generation: 0 })
    }

    pub fn sync_group(&mut self, member: &str) -> &mut TestRun {
        self.emit_on_coordinator(EventKind::MemberSynced { group: mail(), member: Name::new(member) })
    }

    /// All members of a generation join and get their assignments.
    pub fn generation(&mut self, generation: i32, members: &[(&str, &[i32])]) -> &mut TestRun {
        self.group_state(GroupState::CompletingRebalance, generation);
        for (member, _) in members {
            self.join_response(member, generation);
        }
        self.group_state(GroupState::Stable, generation);
        members.iter().fold(self, |run, (member, indexes)| run.assign(member, generation, indexes))
    }

    /// A member receives its JoinGroup response.
    pub fn join_response(&mut self, member: &str, generation: i32) -> &mut TestRun {
        let (leads, protocol) = (false, Name::new("cooperative-sticky"));
        let joined = EventKind::GroupJoined { group: mail(), member: Name::new(member), generation, leads, protocol };
        self.emit(client(member), joined)
    }

    /// The group's leader receives its JoinGroup response.
    pub fn leader_join_response(&mut self, member: &str, generation: i32) -> &mut TestRun {
        let (leads, protocol) = (true, Name::new("cooperative-sticky"));
        let joined = EventKind::GroupJoined { group: mail(), member: Name::new(member), generation, leads, protocol };
        self.emit(client(member), joined)
    }

    pub fn assign(&mut self, member: &str, generation: i32, indexes: &[i32]) -> &mut TestRun {
        let (group, member, partitions) = (mail(), Name::new(member), partitions(indexes));
        self.emit_on_coordinator(EventKind::MemberAssigned { group, member, generation, partitions })
    }

    /// A member takes over partitions.
    pub fn acquire(&mut self, member: &str, generation: i32, indexes: &[i32]) -> &mut TestRun {
        let (group, id, partitions) = (mail(), Name::new(member), partitions(indexes));
        self.emit(client(member), EventKind::PartitionsAssigned { group, member: id, generation, partitions })
    }

    pub fn revoke(&mut self, member: &str, generation: i32, indexes: &[i32]) -> &mut TestRun {
        self.emit_revoked(member, generation, indexes, false)
    }

    pub fn lose_partitions(&mut self, member: &str, generation: i32, indexes: &[i32]) -> &mut TestRun {
        self.emit_revoked(member, generation, indexes, true)
    }

    fn emit_revoked(&mut self, member: &str, generation: i32, indexes: &[i32], lost: bool) -> &mut TestRun {
        let (group, id, partitions) = (mail(), Name::new(member), partitions(indexes));
        self.emit(client(member), EventKind::PartitionsRevoked { group, member: id, generation, lost, partitions })
    }

    /// A member's position moves without delivery.
    pub fn reset_position(&mut self, member: &str, reason: &str, from: i64, to: i64) -> &mut TestRun {
        let reason = Name::new(reason);
        self.emit(client(member), EventKind::PositionReset { partition: email(), from, to, reason })
    }

    /// A member starts at the committed offset.
    pub fn start_at_committed(&mut self, member: &str, to: i64) -> &mut TestRun {
        self.reset_position(member, "committed", -1, to)
    }

    /// A member starts at the offset given by `auto.offset.reset`.
    pub fn start_by_reset(&mut self, member: &str, to: i64) -> &mut TestRun {
        self.reset_position(member, "initial", -1, to)
    }

    pub fn poll(&mut self, member: &str, offset: i64) -> &mut TestRun {
        self.polled_by(client(member), offset, offset as u64)
    }

    pub fn process(&mut self, member: &str, offset: i64) -> &mut TestRun {
        let (partition, sequence, producer) = (email(), offset as u64, Name::new(super::PRODUCER));
        self.emit(client(member), EventKind::RecordProcessed { partition, offset, sequence, producer, key: 0 })
    }

    /// A commit is validated, appended at the log end, replicated and accepted.
    pub fn commit_offset(&mut self, member: &str, generation: i32, offset: i64) -> &mut TestRun {
        let at = self.validate_commit(member, generation).write_commit();
        self.commit_offset_at(member, generation, offset, at)
    }

    /// The coordinator validates the member and generation of a commit.
    pub fn validate_commit(&mut self, member: &str, generation: i32) -> &mut TestRun {
        let (group, member) = (mail(), Name::new(member));
        self.emit_on_coordinator(EventKind::OffsetCommitChecked { group, member, generation })
    }

    /// Appends a commit's record to all replicas and advances the high watermark. Returns the record's offset.
    pub fn write_commit(&mut self) -> i64 {
        let at = self.write_commit_to(&[1, 2, 3]);
        let leader = self.coordinator_id();
        let leader_epoch =
            self.world.partition(offsets_partition()).and_then(|fold| fold.decided).expect("decided").epoch;
        let (partition, to) = (offsets_partition(), at + 1);
        self.emit_on_broker(leader, EventKind::HighWatermarkMoved { partition, to, leader_epoch, leading: true });
        at
    }

    /// Appends a commit's record to the coordinator's log and those of `brokers`. Returns the record's offset.
    pub fn write_commit_to(&mut self, brokers: &[i32]) -> i64 {
        let leader = self.coordinator_id();
        let leader_epoch =
            self.world.partition(offsets_partition()).and_then(|fold| fold.decided).expect("decided").epoch;
        let base_offset = self.offsets_log(leader).last().map_or(0, Batch::end);
        self.next_crc += 1;
        let crc = self.next_crc;
        for id in [leader].into_iter().chain(brokers.iter().copied()) {
            if id == leader && self.offsets_log(id).last().map_or(0, Batch::end) > base_offset {
                continue;
            }
            let kind = EventKind::Appended {
                partition: offsets_partition(),
                base_offset,
                producer_id: -1,
                records: 1,
                leader_epoch,
                crc,
                sequence: -1,
                producer_epoch: -1,
                leading: id == leader,
            };
            self.emit_on_broker(id, kind);
        }
        base_offset
    }

    pub fn commit_offset_at(&mut self, member: &str, generation: i32, offset: i64, at: i64) -> &mut TestRun {
        let (group, partition, member) = (mail(), email(), Name::new(member));
        self.emit_on_coordinator(EventKind::OffsetCommitted { group, partition, offset, member, generation, at })
    }

    pub fn commit_acked(&mut self, member: &str, generation: i32, offset: i64) -> &mut TestRun {
        let (group, partition) = (mail(), email());
        self.emit(client(member), EventKind::CommitAcked { group, partition, offset, generation })
    }

    pub fn commit_failed(&mut self, member: &str, generation: i32, offset: i64, error: &str) -> &mut TestRun {
        let (group, partition, error) = (mail(), email(), Name::new(error));
        self.emit(client(member), EventKind::CommitFailed { group, partition, offset, generation, error })
    }

    /// The coordinator serves the committed offset to a member.
    pub fn served_offset(&mut self, member: &str, offset: i64) -> &mut TestRun {
        self.served_offset_by(self.coordinator_id(), member, offset)
    }

    pub fn served_offset_by(&mut self, id: i32, member: &str, offset: i64) -> &mut TestRun {
        let (group, partition, client) = (mail(), email(), Name::new(client(member)));
        self.emit(&broker(id), EventKind::OffsetServed { group, partition, offset, client })
    }

    pub fn remove_offset(&mut self, offset: i64, reason: &str) -> &mut TestRun {
        let (group, partition, reason) = (mail(), email(), Name::new(reason));
        self.emit_on_coordinator(EventKind::OffsetForgotten { group, partition, offset, reason })
    }

    /// A broker deletes its replica.
    pub fn delete_replica(&mut self, id: i32) -> &mut TestRun {
        self.emit_on_broker(id, EventKind::ReplicaStopped { partition: email(), deleted: true })
    }

    /// A KRaft controller deletes the topic. No broker has applied that yet.
    pub fn delete_topic_kraft(&mut self) -> &mut TestRun {
        self.context.services_delete_topics = true;
        self.emit_on_broker(2, EventKind::TopicDeleted { topic: email().topic })
    }

    /// A reassignment to these brokers completes.
    pub fn reassigned(&mut self, replicas: &[i32]) -> &mut TestRun {
        let (adding, removing) = (list(&[]), list(&[]));
        self.emit_on_broker(
            1,
            EventKind::ReplicasPlaced { partition: email(), replicas: list(replicas), adding, removing },
        )
    }

    /// A broker's ISR change is rejected.
    pub fn isr_refused(&mut self, id: i32) -> &mut TestRun {
        self.emit_on_broker(id, EventKind::IsrRefused { partition: email(), leader_epoch: 1 })
    }

    /// A broker applies an UpdateMetadata request.
    pub fn apply_update_metadata(&mut self, id: i32) -> &mut TestRun {
        let (api, epoch) = (Name::new("UpdateMetadata"), 1);
        self.emit_on_broker(
            id,
            EventKind::ControlApplied { api, controller_epoch: 1, broker_epoch: epoch, own_broker_epoch: epoch },
        )
    }

    /// The consumer receives a Metadata response from this broker.
    pub fn metadata_response(&mut self, id: i32) -> &mut TestRun {
        self.response(id, "Metadata")
    }

    /// The consumer receives an OffsetForLeaderEpoch response from this broker.
    pub fn epoch_end_response(&mut self, id: i32) -> &mut TestRun {
        self.response(id, "OffsetForLeaderEpoch")
    }

    fn response(&mut self, id: i32, api: &str) -> &mut TestRun {
        let frame = |peer: &str| FrameInfo {
            connection: 1,
            peer: Name::new(peer),
            api: Name::new(api),
            correlation: 1,
            bytes: 100,
            protocol: Protocol::Kafka,
            response: true,
        };
        self.emit_on_broker(id, EventKind::FrameSent(frame(CONSUMER)));
        let sent = self.events.last().expect("the response was just emitted").id;
        self.emit_caused_by(CONSUMER, sent, EventKind::FrameDelivered(frame(&broker(id))))
    }

    /// Creates or deletes the znode that requests the topic's deletion.
    fn deletion_znode(&mut self, change: ZnodeChange) -> &mut TestRun {
        let zxid = self.events.len() as u64;
        self.znode("/admin/delete_topics/email", change, 0, 0, zxid)
    }

    /// A service requests the topic's deletion.
    pub fn delete_topic(&mut self) -> &mut TestRun {
        self.context.services_delete_topics = true;
        self.delete_topic_unrequested()
    }

    /// The topic's deletion begins, although the scenario did not order it.
    pub fn delete_topic_unrequested(&mut self) -> &mut TestRun {
        self.deletion_znode(ZnodeChange::Created)
    }

    /// The controllers have lost the topic's metadata: brokers delete their replicas, and the topic is created again.
    pub fn lose_topic_metadata(&mut self) -> &mut TestRun {
        self.delete_replica(1).delete_replica(2).delete_replica(3);
        self.emit_on_broker(1, EventKind::PartitionCreated { partition: email(), replicas: list(&[1, 2, 3]) });
        self.decide_as(1, 0, &[1, 2, 3], 0, 1).become_leader(1).become_follower(2).become_follower(3)
    }

    /// The topic is deleted completely.
    fn complete_deletion(&mut self) -> &mut TestRun {
        self.delete_topic().delete_replica(1).delete_replica(2).delete_replica(3).deletion_znode(ZnodeChange::Deleted)
    }

    /// The topic is deleted and recreated.
    pub fn recreate(&mut self) -> &mut TestRun {
        self.complete_deletion();
        self.emit_on_broker(1, EventKind::PartitionCreated { partition: email(), replicas: list(&[1, 2, 3]) });
        self.decide_as(1, 0, &[1, 2, 3], 0, 1).become_leader(1).become_follower(2).become_follower(3)
    }

    /// The topic is deleted and recreated, and broker `id`, which is down, keeps its log.
    pub fn recreate_without_deleting_on(&mut self, id: i32) -> &mut TestRun {
        let others: Vec<i32> = (1..=3).filter(|other| *other != id).collect();
        self.delete_topic().delete_replica(others[0]).delete_replica(others[1]).deletion_znode(ZnodeChange::Deleted);
        self.emit_on_broker(1, EventKind::PartitionCreated { partition: email(), replicas: list(&[1, 2, 3]) });
        self.decide_as(others[0], 0, &others, 0, 1).become_leader(others[0]).become_follower(others[1])
    }

    /// The topic is recreated in KRaft mode, which does not wait for brokers. Only 2 and 3 know of it, and 2 leads the
    /// new topic.
    pub fn recreate_kraft(&mut self) -> &mut TestRun {
        self.context.services_delete_topics = true;
        self.emit_on_broker(2, EventKind::TopicDeleted { topic: email().topic });
        self.emit_on_broker(2, EventKind::PartitionCreated { partition: email(), replicas: list(&[2, 3, 1]) });
        self.decide_as(2, 0, &[1, 2, 3], 0, 1)
            .delete_replica(2)
            .delete_replica(3)
            .become_leader_in(2, 0)
            .become_follower(3)
    }

    /// The topic is recreated, but the controller dies before its write is confirmed. The first event is the next
    /// controller's decision.
    pub fn recreate_decided(&mut self, leader: i32) -> &mut TestRun {
        let zxid = self.events.len() as u64 + 100;
        self.complete_deletion().znode("/brokers/topics/email", ZnodeChange::Created, 0, 0, zxid);
        let stored = self.events.last().expect("the new topic").id;
        let decided = EventKind::LeadershipDecided {
            partition: email(),
            leader,
            leader_epoch: 0,
            isr: list(&[1, 2, 3]),
            partition_epoch: 1,
            controller_epoch: 2,
            unclean: false,
        };
        self.emit_caused_by(&broker(2), stored, decided)
    }

    /// The topic is recreated, but the controller dies before its write is confirmed. The first event is a broker
    /// becoming leader.
    pub fn recreate_unreported(&mut self, leader: i32) -> &mut TestRun {
        let zxid = self.events.len() as u64 + 100;
        self.complete_deletion().znode("/brokers/topics/email/partitions/0", ZnodeChange::Created, 0, 0, zxid);
        self.become_leader_unreported(leader, (0, 0), &[1, 2, 3])
    }
}
