//! Runs operations on groups and performs their effects: events, responses and writes.

use std::cell::RefCell;
use std::rc::Rc;

use tokio::sync::oneshot;
use trace::{EventId, GroupState, Partition};
use wire::kafka::ErrorCode;

use super::classic::Group;
use super::consumer::group::ConsumerGroup;
use super::consumer::pending::{PendingWrite, WriteState};
use super::consumer::writer::{GroupWriter, defer_effects};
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
    let (result, mut effects, load) = {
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
    if let Some(writer) = defer_effects(groups, index, name, &mut effects, cause) {
        groups.local.host.spawn("group-write", run_writer(writer, cause));
    }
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
            // The group's writer has performed these.
            Effect::Write | Effect::Converted(_) => {}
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

/// Registers a loaded consumer group. Its responses wait until the loaded log is replicated.
pub(super) fn resume_consumer_group(
    groups: &Rc<GroupCoordinator>,
    index: i32,
    name: &str,
    group: Box<ConsumerGroup>,
    cause: EventId,
) {
    if let Some(shard) = groups.shards.borrow_mut().get_mut(&index) {
        shard.writes.insert(name.to_owned(), Rc::new(RefCell::new(WriteState { stored: Some(group), next: None })));
    }
    update_group(groups, index, name, cause, |_, context| context.effects.push(Effect::Write));
}

/// Writes a consumer group's changes, and performs the effects that waited for them.
async fn run_writer(writer: GroupWriter, mut cause: EventId) {
    let mut is_first = true;
    while let Some(pending) = writer.take_pending() {
        cause = pending.cause.unwrap_or(cause);
        match writer.write(&pending, std::mem::take(&mut is_first), cause).await {
            Ok(replicated) => cause = complete_write(&writer, pending, replicated),
            Err(error) => fail_write(&writer, pending, error, cause),
        }
    }
}

/// Performs the deferred effects and releases the waiting heartbeats. Returns the last event.
fn complete_write(writer: &GroupWriter, mut pending: PendingWrite, replicated: EventId) -> EventId {
    let GroupWriter { groups, index, load, name, .. } = writer;
    // A classic record must not follow an upgrade in the log.
    if groups.with_group(name, |group| group.is_some_and(|it| it.consumer.is_some())) == Ok(true) {
        pending.effects.retain(|effect| !matches!(effect, Effect::Store(..)));
    }
    let event = perform_effects(groups, *index, *load, name, pending.effects, replicated);
    if let Some(group) = groups.shards.borrow_mut().get_mut(index).and_then(|shard| shard.groups.get_mut(name)) {
        group.last_event = event;
    }
    pending.waiters.into_iter().for_each(|waiter| _ = waiter.send(Ok(event)));
    event
}

/// Returns the group to its state in the log, and fails the operations of this write and those that have built on them.
fn fail_write(writer: &GroupWriter, pending: PendingWrite, error: ErrorCode, cause: EventId) {
    let GroupWriter { groups, index, load, name, state } = writer;
    if writer.is_current() {
        let stored = state.borrow().stored.clone();
        groups.create_if_absent(*index, name);
        update_group(groups, *index, name, cause, |group, it| group.revert(stored, pending.classic_record(), it));
    }
    let later = state.borrow_mut().next.replace(PendingWrite::default()).unwrap_or_default();
    perform_effects(groups, *index, *load, name, pending.fail(error).chain(later.fail(error)).collect(), cause);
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
    if groups.is_share_group(name) {
        return refused(ErrorCode::InconsistentGroupProtocol, &join.member);
    }
    if join.member.is_empty() {
        groups.create_if_absent(index, name);
    }
    let (sender, receiver) = oneshot::channel();
    let (request_id, member) = (groups.next_request_id(), join.member.clone());
    groups.pending_joins.borrow_mut().insert(request_id, sender);
    join.request_id = request_id;
    let view = &groups.partitions.view;
    if update_group(groups, index, name, cause, |group, context| group.join_any(join, &view.cache(), context)).is_none()
    {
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
