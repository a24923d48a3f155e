//! Emits trace events for committed records.
//!
//! The leader emits them at the instant of the commit. The controller's own task would be too late: it may be writing a
//! snapshot while brokers act on the records, or the node may stop or lose its leadership first.

use std::cell::RefCell;
use std::rc::Rc;

use host::Host;
use quorum::Replica;
use trace::{EventId, EventKind, Partition};
use wire::metadata::{MetadataRecord, PartitionChange};

use super::active::QuorumController;
use crate::metadata::quorum::image::{Delta, MetadataImage, PartitionRegistration};
use crate::metadata::quorum::metadata_log::MetadataLog;
use crate::util::broker_list;

/// Makes the controller trace the records that it is the first to commit.
pub fn trace_commits(controller: &Rc<QuorumController>) {
    let (weak, tracer) = (Rc::downgrade(controller), RefCell::new(CommitTracer::default()));
    controller.metadata_log.on_commit(move |known_committed| {
        if let Some(controller) = weak.upgrade() {
            tracer.borrow_mut().catch_up(&controller, known_committed);
        }
    });
}

/// The metadata as of the last record that this node committed as the leader.
#[derive(Default)]
struct CommitTracer {
    image: MetadataImage,
    applied: i64,
}

impl CommitTracer {
    fn catch_up(&mut self, controller: &QuorumController, known_committed: i64) {
        let metadata_log = &controller.metadata_log;
        let epoch = metadata_log.with_replica(Replica::epoch);
        while self.applied < metadata_log.high_watermark() {
            // An earlier leader has traced the records of a snapshot.
            let is_snapshot = self.applied < metadata_log.start_offset();
            // After a disk failure the node exits, and the next leader traces the records.
            let Some((records, end)) = metadata_log.read_committed(&self.image, self.applied) else { return };
            for (offset, record) in records.iter().filter(|(_, record)| *record != MetadataRecord::NoOp) {
                let before = self.image.changed_partition(record).cloned();
                let delta = self.image.apply(record);
                if !is_snapshot && is_untraced(metadata_log, (*offset, record), known_committed) {
                    let cause = controller.cause_of(*offset);
                    emit_events(&metadata_log.host, &self.image, (record, &delta), before.as_ref(), epoch, cause);
                }
            }
            self.applied = end.max(self.applied + 1);
        }
    }
}

/// Whether no leader has traced this record. A real node cannot know that, and traces the records that it has received
/// since it started, from its previous high watermark `known_committed` on.
fn is_untraced(metadata_log: &MetadataLog, (offset, record): (i64, &MetadataRecord), known_committed: i64) -> bool {
    // The record is part of the key because a quorum that lost its disks uses the same offsets and epochs again.
    let key = format!("metadata {offset} {} {record:?}", metadata_log.epoch_of(offset));
    let is_first = metadata_log.host.is_first_to_trace(key);
    is_first.unwrap_or_else(|| offset >= known_committed && !metadata_log.existed_at_start(offset))
}

/// Emits the events for a committed record. `image` already includes it; `before` is the changed partition's previous
/// state.
fn emit_events(
    host: &Host,
    image: &MetadataImage,
    (record, delta): (&MetadataRecord, &Delta),
    before: Option<&PartitionRegistration>,
    controller_epoch: i32,
    cause: EventId,
) {
    if let Delta::TopicRemoved(id, partitions) = delta
        && let Some(partition) = partitions.first()
    {
        host.emit(cause, EventKind::TopicIdDeleted { topic: partition.topic, topic_id: id.as_u64_pair().1 });
        host.emit(cause, EventKind::TopicDeleted { topic: partition.topic });
    }
    match record {
        MetadataRecord::BrokerRegistrationChange { broker, broker_epoch, fenced: Some(fenced), .. } => {
            let (broker, broker_epoch) = (*broker, *broker_epoch);
            host.emit(
                cause,
                match fenced {
                    true => EventKind::BrokerFenced { broker, broker_epoch },
                    false => EventKind::BrokerUnfenced { broker, broker_epoch },
                },
            );
        }
        MetadataRecord::BrokerRegistrationChange { broker, broker_epoch, stopping: true, .. } => {
            host.emit(cause, EventKind::ControlledShutdownBegan { broker: *broker, broker_epoch: *broker_epoch });
        }
        MetadataRecord::RegisterBroker(it) => {
            let (broker, broker_epoch) = (it.broker, it.broker_epoch);
            let eligible_for = image.partitions().filter(|(_, _, state)| state.eligible.contains(&broker));
            let eligible_for = eligible_for.map(|(id, index, _)| Partition { topic: image.topics[&id].name, index });
            let eligible_for = eligible_for.collect();
            host.emit(cause, EventKind::RegistrationStored { broker, broker_epoch, eligible_for });
        }
        MetadataRecord::Partition(it) => {
            let Some(topic) = image.topics.get(&it.topic) else { return };
            let partition = Partition { topic: topic.name, index: it.index };
            let replicas = broker_list(&it.replicas);
            let created = host.emit(cause, EventKind::PartitionCreated { partition, replicas });
            emit_leadership(host, image, (it.topic, partition), false, controller_epoch, created);
        }
        MetadataRecord::PartitionChange(it) => {
            let Some(topic) = image.topics.get(&it.topic) else { return };
            let partition = Partition { topic: topic.name, index: it.index };
            // The record that completes a reassignment may elect a replica that the same record adds to the ISR.
            let completes_reassignment =
                before.is_some_and(|before| before.placement.is_reassigning()) && it.replicas.is_some();
            let lacks_committed_records =
                |leader| leader >= 0 && before.is_some_and(|before| !has_committed_records(before, leader));
            let unclean = !completes_reassignment && it.leader.is_some_and(lacks_committed_records);
            let cause = emit_replicas_placed(host, image, it, partition, cause);
            emit_leadership(host, image, (it.topic, partition), unclean, controller_epoch, cause);
        }
        _ => {}
    }
}

/// Emits `ReplicasPlaced` if the replicas changed. Returns that event, or else `cause`.
fn emit_replicas_placed(
    host: &Host,
    image: &MetadataImage,
    change: &PartitionChange,
    partition: Partition,
    cause: EventId,
) -> EventId {
    let is_unchanged = change.replicas.is_none() && change.adding.is_none() && change.removing.is_none();
    let Some(state) = image.partition(change.topic, change.index).filter(|_| !is_unchanged) else { return cause };
    let placed = EventKind::ReplicasPlaced {
        partition,
        replicas: broker_list(&state.placement.replicas),
        adding: broker_list(&state.placement.adding),
        removing: broker_list(&state.placement.removing),
    };
    host.emit(cause, placed)
}

/// Whether a replica is believed to have all committed records: it is in the ISR or the ELR, or was the last leader.
fn has_committed_records(before: &PartitionRegistration, id: i32) -> bool {
    [&before.isr, &before.eligible, &before.last_known].iter().any(|replicas| replicas.contains(&id))
}

fn emit_leadership(
    host: &Host,
    image: &MetadataImage,
    (topic, partition): (uuid::Uuid, Partition),
    unclean: bool,
    controller_epoch: i32,
    cause: EventId,
) {
    let Some(state) = image.partition(topic, partition.index) else { return };
    if !state.eligible.is_empty() || !state.last_known.is_empty() {
        // The last known leader is -1 if the partition had none when its ISR became empty.
        let last_known: Vec<i32> = state.last_known.iter().copied().filter(|id| *id >= 0).collect();
        let (eligible, last_known) = (broker_list(&state.eligible), broker_list(&last_known));
        host.emit(cause, EventKind::EligibleReplicasStored { partition, eligible, last_known });
    }
    host.emit(
        cause,
        EventKind::LeadershipDecided {
            partition,
            leader: state.leader,
            leader_epoch: state.leader_epoch,
            isr: broker_list(&state.isr),
            partition_epoch: state.partition_epoch,
            controller_epoch,
            unclean,
        },
    );
}
