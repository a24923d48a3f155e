//! What the active controller records of its committed decisions, for readers of the trace.

use host::Host;
use trace::{EventId, EventKind, Partition};
use wire::metadata::{MetadataRecord, PartitionChange};

use crate::metadata::quorum::image::{Image, Stored, Subject};
use crate::util::broker_list;

/// Records an event for a committed record. `image` has it already; `before` is the partition that it changed.
pub(super) fn narrate(
    host: &Host,
    image: &Image,
    (record, subject): (&MetadataRecord, &Subject),
    before: Option<&Stored>,
    controller_epoch: i32,
    cause: EventId,
) {
    if let Subject::Gone(_, partitions) = subject
        && let Some(partition) = partitions.first()
    {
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
        MetadataRecord::Partition(it) => {
            let Some(topic) = image.topics.get(&it.topic) else { return };
            let partition = Partition { topic: topic.name, index: it.index };
            let replicas = broker_list(&it.replicas);
            let created = host.emit(cause, EventKind::PartitionCreated { partition, replicas });
            decided(host, image, (it.topic, partition), false, controller_epoch, created);
        }
        MetadataRecord::PartitionChange(it) => {
            let Some(topic) = image.topics.get(&it.topic) else { return };
            let partition = Partition { topic: topic.name, index: it.index };
            // When a reassignment ends, its new replicas are in sync, though they were not before this record.
            let ends = before.is_some_and(|before| before.placement.is_moving()) && it.replicas.is_some();
            let lacks = |leader| leader >= 0 && before.is_some_and(|before| !has_all(before, leader));
            let unclean = !ends && it.leader.is_some_and(lacks);
            let cause = placed(host, image, it, partition, cause);
            decided(host, image, (it.topic, partition), unclean, controller_epoch, cause);
        }
        _ => {}
    }
}

/// Records where a partition's replicas are, if that has changed. Returns the event, or else `cause`.
fn placed(host: &Host, image: &Image, change: &PartitionChange, partition: Partition, cause: EventId) -> EventId {
    let is_same = change.replicas.is_none() && change.adding.is_none() && change.removing.is_none();
    let Some(stored) = image.partition(change.topic, change.index).filter(|_| !is_same) else { return cause };
    let placed = EventKind::ReplicasPlaced {
        partition,
        replicas: broker_list(&stored.placement.replicas),
        adding: broker_list(&stored.placement.adding),
        removing: broker_list(&stored.placement.removing),
    };
    host.emit(cause, placed)
}

/// Whether a replica had all that was committed, as far as anyone knows: so had the last leader before its process ended.
fn has_all(before: &Stored, id: i32) -> bool {
    [&before.isr, &before.eligible, &before.last_known].iter().any(|replicas| replicas.contains(&id))
}

fn decided(
    host: &Host,
    image: &Image,
    (topic, partition): (uuid::Uuid, Partition),
    unclean: bool,
    controller_epoch: i32,
    cause: EventId,
) {
    let Some(stored) = image.partition(topic, partition.index) else { return };
    host.emit(
        cause,
        EventKind::LeadershipDecided {
            partition,
            leader: stored.leader,
            leader_epoch: stored.leader_epoch,
            isr: broker_list(&stored.isr),
            partition_epoch: stored.partition_epoch,
            controller_epoch,
            unclean,
        },
    );
}
