//! Runs the heartbeats of share groups, and has the state of new partitions created before they are assigned.

use std::rc::Rc;

use futures_util::future::join_all;
use trace::EventId;
use uuid::Uuid;
use wire::kafka::ErrorCode;

use super::assignor::Assignment;
use super::group::{Heartbeat, HeartbeatResult, JOIN_EPOCH, ShareGroup};
use super::registry::Shard;
use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::share_state::state::UNSET_OFFSET;
use crate::coordinator::share_state::{Persister, SharePartitionKey};

/// The shard that holds a share group, or would hold it.
///
/// # Errors
/// `GROUP_ID_NOT_FOUND` if a group of another type has the id, `INVALID_GROUP_ID`, or an error of the coordinator.
pub fn shard_of(groups: &GroupCoordinator, name: &str) -> Result<Rc<Shard>, ErrorCode> {
    if name.is_empty() || name.len() > i16::MAX as usize {
        return Err(ErrorCode::InvalidGroupId);
    }
    if groups.with_group(name, |group| group.is_some())? {
        return Err(ErrorCode::GroupIdNotFound);
    }
    groups.share_groups.shard(groups.shard_of(name)?).ok_or(ErrorCode::NotCoordinator)
}

/// The key of a group's partition at the share coordinator.
pub fn state_key(group: &str, (topic_id, partition): (Uuid, i32)) -> SharePartitionKey {
    SharePartitionKey { group: group.to_owned(), topic_id, partition }
}

/// Handles a heartbeat, and waits until its changes are replicated. Advances `cause` to the last event.
///
/// # Errors
/// Those of [`shard_of`] and [`ShareGroup::heartbeat`].
pub async fn heartbeat(
    groups: &GroupCoordinator,
    persister: &Rc<Persister>,
    name: &str,
    request: Heartbeat,
    cause: &mut EventId,
) -> Result<HeartbeatResult, ErrorCode> {
    let (shard, member) = (shard_of(groups, name)?, request.member.clone());
    let appended = shard.append(name, cause, |group, context| {
        if group.is_none() && request.epoch != JOIN_EPOCH {
            return Err(ErrorCode::GroupIdNotFound);
        }
        group.get_or_insert_with(|| ShareGroup::create(context)).heartbeat(request, context)
    });
    let mut result = appended.await?;
    if result.is_new_member {
        shard.watch_session(name, &member);
    }
    shard.groups.replicate(cause).await?;
    let (partitions, state_epoch) = std::mem::take(&mut result.initialize);
    if !partitions.is_empty() {
        let task = initialize(shard, persister.clone(), name.to_owned(), partitions, state_epoch, *cause);
        groups.local.host.spawn("share-initialize", task);
    }
    Ok(result)
}

/// Creates the partitions' state. After a failure, a later heartbeat starts another attempt.
async fn initialize(
    shard: Rc<Shard>,
    persister: Rc<Persister>,
    name: String,
    partitions: Assignment,
    state_epoch: i32,
    cause: EventId,
) {
    let keys: Vec<SharePartitionKey> = partitions.iter().map(|partition| state_key(&name, *partition)).collect();
    let results = join_all(keys.iter().map(|key| persister.initialize(key, state_epoch, UNSET_OFFSET, cause))).await;
    let mut cause = results.last().map_or(cause, |(_, event)| *event);
    let created = partitions.iter().zip(results).filter(|(_, (result, _))| result.is_ok()).map(|(it, _)| *it).collect();
    let stored = shard.update(&name, &mut cause, |group, context| {
        group.on_initialized(&created, context);
        Ok(())
    });
    let _ = stored.await;
}
