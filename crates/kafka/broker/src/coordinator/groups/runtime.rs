//! Runs operations on groups and performs their effects: events, responses and writes.

use std::rc::Rc;

use tokio::sync::oneshot;
use trace::{EventId, GroupState, Partition};
use wire::kafka::ErrorCode;

use super::classic::Group;
use super::context::{AfterStore, Effect, GroupContext, JoinGroupResult, RequestId, SyncGroupResult};
use super::coordinator::{GroupCoordinator, PendingResponses};
use super::records::GroupValue;
use super::requests::{JoinRequest, SyncRequest};
use super::store;

/// Runs `operation` on a group and performs its effects. Returns its result and its last event, or `None` if the group
/// does not exist.
pub fn update_group<T>(
    groups: &Rc<GroupCoordinator>,
    index: i32,
    name: &str,
    cause: EventId,
    operation: impl FnOnce(&mut Group, &mut GroupContext) -> T,
) -> Option<(T, EventId)> {
    let (result, effects, load) = {
        let mut shards = groups.shards.borrow_mut();
        let shard = shards.get_mut(&index)?;
        let group = shard.groups.get_mut(name)?;
        let mut context = GroupContext::new(&groups.config, groups.local.host.now(), groups.local.host.wall());
        let result = operation(group, &mut context);
        if group.deadline().is_some_and(|due| due < groups.next_deadline.get()) {
            groups.deadline_moved.notify_one();
        }
        (result, context.effects, shard.load)
    };
    let has_events = effects.iter().any(|effect| matches!(effect, Effect::Emit(_)));
    let event = perform_effects(groups, index, load, name, effects, cause);
    let mut shards = groups.shards.borrow_mut();
    if has_events && let Some(group) = shards.get_mut(&index).and_then(|shard| shard.groups.get_mut(name)) {
        group.last_event = event;
    }
    Some((result, event))
}

/// Performs a group's effects in order, and returns the last event.
pub(super) fn perform_effects(
    groups: &Rc<GroupCoordinator>,
    index: i32,
    load: u64,
    name: &str,
    effects: Vec<Effect>,
    cause: EventId,
) -> EventId {
    let mut cause = cause;
    for effect in effects {
        match effect {
            Effect::Emit(kind) => cause = groups.local.host.emit(cause, kind),
            Effect::Joined(request_id, result) => {
                send_result(&groups.pending_joins, request_id, result, cause);
            }
            Effect::Synced(request_id, result) => {
                send_result(&groups.pending_syncs, request_id, result, cause);
            }
            Effect::Store(value, then) => {
                let write = store_group(groups.clone(), index, load, name.to_owned(), value, then, cause);
                groups.local.host.spawn("group-store", write);
            }
        }
    }
    cause
}

fn send_result<T>(waiting: &PendingResponses<T>, request_id: RequestId, result: T, cause: EventId) {
    if let Some(sender) = waiting.borrow_mut().remove(&request_id) {
        // The receiver waits in the request handler, which is never cancelled.
        let _ = sender.send((result, cause));
    }
}

/// Writes a group's record, and passes the result to the group.
async fn store_group(
    groups: Rc<GroupCoordinator>,
    index: i32,
    load: u64,
    name: String,
    value: GroupValue,
    then: AfterStore,
    cause: EventId,
) {
    let (error, event) = store::write_group(&groups, index, &name, &value, cause).await;
    // After a reload, the group in memory is no longer the one that waits for this write.
    let is_same_load = groups.shards.borrow().get(&index).is_some_and(|shard| shard.load == load);
    if is_same_load {
        update_group(&groups, index, &name, event, |group, context| group.on_stored(then, error, context));
    }
}

/// Handles JoinGroup, and waits until the join phase of its rebalance completes.
pub async fn join(
    groups: &Rc<GroupCoordinator>,
    name: &str,
    mut join: JoinRequest,
    cause: EventId,
) -> (JoinGroupResult, EventId) {
    let refused = |error, member: &str| (JoinGroupResult::from_error(member, error), cause);
    let index = match groups.shard_of(name) {
        Ok(index) => index,
        Err(error) => return refused(error, &join.member),
    };
    if join.member.is_empty() {
        groups.create_if_absent(index, name);
    }
    let (sender, receiver) = oneshot::channel();
    let (request_id, member) = (groups.next_request_id(), join.member.clone());
    groups.pending_joins.borrow_mut().insert(request_id, sender);
    join.request_id = request_id;
    if update_group(groups, index, name, cause, |group, context| group.join(join, context)).is_none() {
        groups.pending_joins.borrow_mut().remove(&request_id);
        return refused(ErrorCode::UnknownMemberId, &member);
    }
    receiver.await.expect("a group responds to every JoinGroup")
}

/// Handles SyncGroup, and waits for the leader's assignment.
pub async fn sync(
    groups: &Rc<GroupCoordinator>,
    name: &str,
    mut sync: SyncRequest,
    cause: EventId,
) -> (SyncGroupResult, EventId) {
    let refused = |error| (SyncGroupResult::from_error(error), cause);
    let index = match groups.shard_of(name) {
        Ok(index) => index,
        // The member must probably rejoin anyway, because a newly loaded group cannot finish its rebalance.
        Err(ErrorCode::CoordinatorLoadInProgress) => return refused(ErrorCode::RebalanceInProgress),
        Err(error) => return refused(error),
    };
    let (sender, receiver) = oneshot::channel();
    let request_id = groups.next_request_id();
    groups.pending_syncs.borrow_mut().insert(request_id, sender);
    sync.request_id = request_id;
    if update_group(groups, index, name, cause, |group, context| group.sync(sync, context)).is_none() {
        groups.pending_syncs.borrow_mut().remove(&request_id);
        return refused(ErrorCode::UnknownMemberId);
    }
    receiver.await.expect("a group responds to every SyncGroup")
}

/// Writes tombstones for these offsets, and removes the group and its record if it is dead. Does not wait for
/// replication, as in Kafka: the next coordinator's cleanup rewrites a lost tombstone.
pub async fn delete_from_log(
    groups: &Rc<GroupCoordinator>,
    index: i32,
    name: &str,
    partitions: &[Partition],
    cause: EventId,
) -> Result<(), ErrorCode> {
    let dead = {
        let mut shards = groups.shards.borrow_mut();
        let Some(shard) = shards.get_mut(&index) else { return Err(ErrorCode::NotCoordinator) };
        let dead = shard.groups.get(name).filter(|group| group.state() == GroupState::Dead).map(Group::generation);
        if dead.is_some() {
            shard.groups.remove(name);
        }
        dead
    };
    // A group that never had members has no record.
    let group = dead.is_some_and(|generation| generation > 0);
    store::write_tombstones(groups, index, name, partitions, group, cause).await
}
