//! Writes offsets, group records and tombstones to `__consumer_offsets`.

use bytes::Bytes;
use trace::{EventId, Partition};
use wire::batch::{BatchBuilder, NO_SEQUENCE};
use wire::kafka::ErrorCode;

use super::coordinator::GroupCoordinator;
use super::records::{GroupValue, Key, OffsetValue};
use crate::Flaw;
use crate::config::milliseconds;
use crate::coordinator::internal_topic::{self, AppendTarget};
use crate::partitions::append::AppendInfo;
use crate::util::OFFSETS_TOPIC;

/// Appends a batch to a partition of `__consumer_offsets` (`offsets.commit.required.acks`,
/// `offsets.commit.timeout.ms`).
async fn append(
    groups: &GroupCoordinator,
    index: i32,
    batch: Bytes,
    acks: i16,
    cause: EventId,
) -> Result<(AppendInfo, EventId), ErrorCode> {
    let timeout = milliseconds(groups.local.settings.offsets_commit_timeout_ms);
    let to = AppendTarget { topic: OFFSETS_TOPIC, index, acks, timeout, required_leader_epoch: None };
    internal_topic::append(&groups.partitions, to, batch, cause).await
}

/// Appends a consumer group's records without waiting for replication.
///
/// # Errors
/// The error code for the client's response.
pub(super) async fn append_to_leader(
    groups: &GroupCoordinator,
    index: i32,
    batch: Bytes,
    cause: EventId,
) -> Result<AppendInfo, ErrorCode> {
    let written = append(groups, index, batch, 1, cause).await;
    written.map(|(written, _)| written).map_err(|error| group_error(error, ErrorCode::UnknownServerError))
}

/// Writes committed offsets, within the transaction of `producer` if given. Returns the first record's offset and the
/// event that completed the write.
///
/// # Errors
/// The error code for the client's response.
pub async fn write_offsets(
    groups: &GroupCoordinator,
    index: i32,
    group: &str,
    commits: &[(Partition, OffsetValue)],
    producer: Option<(i64, i16)>,
    cause: EventId,
) -> Result<(i64, EventId), ErrorCode> {
    let wall = groups.local.host.wall();
    let mut batch = BatchBuilder::default();
    if let Some((id, epoch)) = producer {
        batch.producer(id, epoch, NO_SEQUENCE).transactional();
    }
    for (partition, value) in commits {
        batch.append(wall, Some(&offset_key(group, *partition)), Some(&value.encode()), &[]);
    }
    let acks = if groups.local.flaws.is_on(Flaw::CommitAckedUnreplicated) {
        1
    } else {
        groups.local.settings.offset_commit_acks()
    };
    let written = append(groups, index, batch.build(0, -1), acks, cause).await;
    if written.is_err() || producer.is_some() {
        groups.on_unapplied_commit(index);
    }
    let (written, event) = written.map_err(|error| match error {
        // The commit may or may not have been stored.
        ErrorCode::RequestTimedOut => ErrorCode::RequestTimedOut,
        other => group_error(other, ErrorCode::InvalidCommitOffsetSize),
    })?;
    Ok((written.base_offset, event))
}

/// Writes a group's record. Returns the error code for the group, and the event that completed the write.
pub(super) async fn write_group(
    groups: &GroupCoordinator,
    index: i32,
    name: &str,
    value: &GroupValue,
    cause: EventId,
) -> (ErrorCode, EventId) {
    let mut batch = BatchBuilder::default();
    let key = Key::Group { group: name.to_owned() }.encode();
    batch.append(groups.local.host.wall(), Some(&key), Some(&value.encode()), &[]);
    match append(groups, index, batch.build(0, -1), groups.local.settings.offset_commit_acks(), cause).await {
        Ok((_, event)) => (ErrorCode::None, event),
        Err(error) => (group_error(error, ErrorCode::UnknownServerError), cause),
    }
}

/// Maps an append error to the error for the client. Size errors become `too_large`.
fn group_error(error: ErrorCode, too_large: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::UnknownTopicOrPartition | ErrorCode::NotEnoughReplicas | ErrorCode::NotEnoughReplicasAfterAppend => {
            ErrorCode::CoordinatorNotAvailable
        }
        // The coordinator is healthy, so members should rejoin instead of looking for another.
        ErrorCode::RequestTimedOut => ErrorCode::RebalanceInProgress,
        ErrorCode::NotLeaderOrFollower | ErrorCode::KafkaStorageError => ErrorCode::NotCoordinator,
        ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge | ErrorCode::InvalidFetchSize => too_large,
        other => other,
    }
}

/// Writes tombstones for offsets and, with `group`, for the group.
pub(super) async fn write_tombstones(
    groups: &GroupCoordinator,
    index: i32,
    name: &str,
    partitions: &[Partition],
    group: bool,
    cause: EventId,
) -> Result<(), ErrorCode> {
    let wall = groups.local.host.wall();
    let mut batch = BatchBuilder::default();
    for partition in partitions {
        batch.append(wall, Some(&offset_key(name, *partition)), None, &[]);
    }
    if group {
        batch.append(wall, Some(&Key::Group { group: name.to_owned() }.encode()), None, &[]);
    }
    if batch.is_empty() {
        return Ok(());
    }
    let written = append(groups, index, batch.build(0, -1), 0, cause).await;
    written.map(|_| ()).map_err(|error| group_error(error, ErrorCode::UnknownServerError))
}

fn offset_key(group: &str, partition: Partition) -> Bytes {
    let topic = partition.topic.to_string();
    Key::Offset { group: group.to_owned(), topic, partition: partition.index }.encode()
}
