//! Deletes the logs of replicas that were deleted or reassigned while the broker or their log directory was down.

use std::io;

use trace::{EventId, Partition};
use uuid::Uuid;

use super::image::MetadataImage;
use super::kraft_broker::KRaftBroker;
use super::metadata_log::MetadataLog;
use crate::partitions::duplicates::DuplicateLog;
use crate::partitions::table::Partitions;

/// Kafka's `LogManager.isStrayKraftReplica`.
fn is_stray(image: &MetadataImage, broker: i32, partition: Partition, topic_id: Uuid) -> bool {
    image.partition(topic_id, partition.index).is_none_or(|state| !state.placement.replicas.contains(&broker))
}

/// Deletes the loaded replicas that the image does not assign to this broker.
pub(super) fn delete_stray_replicas(broker: &KRaftBroker, image: &MetadataImage, cause: EventId) {
    for replica in broker.applier.partitions.all() {
        if is_stray(image, broker.local.id, replica.partition, replica.topic_id.get()) {
            let _ = broker.applier.stop_replica(&replica, true, cause);
        }
    }
}

/// Waits for current metadata, and discards those of `logs` that it does not assign to this broker (KAFKA-16234).
///
/// # Errors
/// If the last online log directory fails.
pub async fn discard_stray_duplicates(
    partitions: &Partitions,
    metadata_log: &MetadataLog,
    logs: &[DuplicateLog],
) -> io::Result<()> {
    while !metadata_log.has_committed_since_start() {
        metadata_log.changed().await;
    }
    let mut image = MetadataImage::default();
    let mut applied = 0;
    while applied < metadata_log.high_watermark() {
        let Some((records, end)) = metadata_log.read_committed(&image, applied) else {
            metadata_log.halt().await;
            return Ok(());
        };
        for (_, record) in records {
            image.apply(&record);
        }
        applied = end.max(applied + 1);
    }
    for log in logs {
        if is_stray(&image, partitions.local.id, log.partition, log.topic_id) {
            partitions.discard_duplicate_log(log).await?;
        }
    }
    Ok(())
}
