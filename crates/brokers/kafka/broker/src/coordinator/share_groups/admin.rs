//! An administrator's changes to an empty share group: resetting offsets, deleting offsets, and deleting the group.
//! Each advances `cause` to its last event.

use sorted::Map;
use trace::{EventId, EventKind, GroupState, Name};
use uuid::Uuid;
use wire::kafka::ErrorCode;

use super::group::ShareGroup;
use super::registry::Shard;
use super::runtime::state_key;
use crate::coordinator::share_state::Persister;

/// Sets the start offsets of partitions, and forgets their delivery counts. Creates the group if it does not exist.
///
/// # Errors
/// `NON_EMPTY_GROUP`, or an error of either coordinator.
pub async fn reset_offsets(
    shard: &Shard,
    persister: &Persister,
    name: &str,
    offsets: &Map<(Uuid, i32), i64>,
    cause: &mut EventId,
) -> Result<(), ErrorCode> {
    let appended = shard.append(name, cause, |group, context| {
        let group = group.get_or_insert_with(|| ShareGroup::create(context));
        group.check_empty()?;
        // The new epoch becomes the state epoch, which fences leaders that still have the previous state.
        group.bump_epoch(context);
        for partition in offsets.keys().filter(|partition| !group.initialized.contains(*partition)) {
            group.deleting.remove(&partition.0);
            group.initializing.insert(*partition, context.now);
        }
        Ok(group.epoch)
    });
    let state_epoch = appended.await?;
    shard.groups.replicate(cause).await?;
    for (partition, offset) in offsets {
        let (result, event) = persister.initialize(&state_key(name, *partition), state_epoch, *offset, *cause).await;
        *cause = event;
        result?;
    }
    let stored = shard.update(name, cause, |group, context| {
        group.on_initialized(&offsets.keys().copied().collect(), context);
        Ok(())
    });
    stored.await
}

/// Deletes a group's state of one topic.
///
/// # Errors
/// `UNKNOWN_TOPIC_OR_PARTITION` if there is no such state, `NON_EMPTY_GROUP`, `GROUP_ID_NOT_FOUND`, or an error of
/// either coordinator.
pub async fn delete_offsets(
    shard: &Shard,
    persister: &Persister,
    name: &str,
    topic: Uuid,
    cause: &mut EventId,
) -> Result<(), ErrorCode> {
    let started = shard.update(name, cause, |group, context| {
        group.check_empty()?;
        if !group.topics_with_state().contains(&topic) {
            return Err(ErrorCode::UnknownTopicOrPartition);
        }
        let known = group.initialized.iter().filter(|(id, _)| *id == topic).map(|(_, index)| index + 1).max();
        let existing = context.metadata.topic_by_id(topic).map(|topic| topic.partitions.len() as i32);
        group.start_deleting(topic);
        Ok(known.max(existing).unwrap_or(0))
    });
    for index in 0..started.await? {
        let (result, event) = persister.delete(&state_key(name, (topic, index)), *cause).await;
        *cause = event;
        result?;
    }
    let finished = shard.update(name, cause, |group, _| {
        group.deleting.remove(&topic);
        Ok(())
    });
    finished.await
}

/// Deletes a group with the state of all its partitions.
///
/// # Errors
/// As [`delete_offsets`].
pub async fn delete_group(
    shard: &Shard,
    persister: &Persister,
    name: &str,
    cause: &mut EventId,
) -> Result<(), ErrorCode> {
    for topic in shard.update(name, cause, |group, _| group.check_empty().map(|()| group.topics_with_state())).await? {
        delete_offsets(shard, persister, name, topic, cause).await?;
    }
    let deleted = shard.append(name, cause, |group, context| {
        let group = group.take().ok_or(ErrorCode::GroupIdNotFound)?;
        let (state, generation) = (GroupState::Dead, group.epoch);
        context.events.push(EventKind::GroupStateChanged { group: Name::bounded(name), state, generation, members: 0 });
        group.check_empty()
    });
    deleted.await?;
    shard.groups.replicate(cause).await
}
