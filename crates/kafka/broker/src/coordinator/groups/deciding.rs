//! How a group's decisions are carried out: events, answers, records.

use std::rc::Rc;

use tokio::sync::oneshot;
use trace::{EventId, GroupState, Partition};
use wire::kafka::ErrorCode;

use super::classic::Group;
use super::records::GroupValue;
use super::requests::{Join, Sync};
use super::store;
use super::table::{Groups, Waiting};
use super::turn::{Effect, JoinAnswer, SyncAnswer, Then, Ticket, Turn};

/// Lets a group decide, and does what it decided. Returns what `how` returned and the last event of it, or none if there
/// is no such group.
pub fn decide<T>(
    groups: &Rc<Groups>,
    index: i32,
    name: &str,
    cause: EventId,
    how: impl FnOnce(&mut Group, &mut Turn) -> T,
) -> Option<(T, EventId)> {
    let (result, effects, load) = {
        let mut shards = groups.shards.borrow_mut();
        let shard = shards.get_mut(&index)?;
        let group = shard.groups.get_mut(name)?;
        let mut turn = Turn::new(&groups.rules, groups.local.host.now(), groups.local.host.wall());
        let result = how(group, &mut turn);
        if group.deadline().is_some_and(|due| due < groups.next_due.get()) {
            groups.earlier.notify_one();
        }
        (result, turn.effects, shard.load)
    };
    let happened = effects.iter().any(|effect| matches!(effect, Effect::Emit(_)));
    let event = perform(groups, index, load, name, effects, cause);
    let mut shards = groups.shards.borrow_mut();
    if happened && let Some(group) = shards.get_mut(&index).and_then(|shard| shard.groups.get_mut(name)) {
        group.last_event = event;
    }
    Some((result, event))
}

/// Does what a group decided; returns the last event of it.
pub(super) fn perform(
    groups: &Rc<Groups>,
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
            Effect::Joined(ticket, answer) => {
                send_answer(&groups.joining, ticket, answer, cause);
            }
            Effect::Synced(ticket, answer) => {
                send_answer(&groups.syncing, ticket, answer, cause);
            }
            Effect::Store(value, then) => {
                let write = store_group(groups.clone(), index, load, name.to_owned(), value, then, cause);
                groups.local.host.spawn("group-store", write);
            }
        }
    }
    cause
}

fn send_answer<T>(waiting: &Waiting<T>, ticket: Ticket, answer: T, cause: EventId) {
    if let Some(sender) = waiting.borrow_mut().remove(&ticket) {
        // Its receiver waits in the handler, which runs to its end.
        let _ = sender.send((answer, cause));
    }
}

/// Writes a group's record, and lets the group go on.
async fn store_group(
    groups: Rc<Groups>,
    index: i32,
    load: u64,
    name: String,
    value: GroupValue,
    then: Then,
    cause: EventId,
) {
    let (error, event) = store::write_group(&groups, index, &name, &value, cause).await;
    // Another load read what was written, or will not know it: its group is not the one that waits here.
    let is_same = groups.shards.borrow().get(&index).is_some_and(|shard| shard.load == load);
    if is_same {
        decide(&groups, index, &name, event, |group, turn| group.stored(then, error, turn));
    }
}

/// Handles a JoinGroup, waiting for the rebalance it is part of.
pub async fn join(groups: &Rc<Groups>, name: &str, mut join: Join, cause: EventId) -> (JoinAnswer, EventId) {
    let refused = |error, member: &str| (JoinAnswer::refused(member, error), cause);
    let index = match groups.shard_of(name) {
        Ok(index) => index,
        Err(error) => return refused(error, &join.member),
    };
    if join.member.is_empty() {
        groups.ensure(index, name);
    }
    let (sender, receiver) = oneshot::channel();
    let (ticket, member) = (groups.ticket(), join.member.clone());
    groups.joining.borrow_mut().insert(ticket, sender);
    join.ticket = ticket;
    if decide(groups, index, name, cause, |group, turn| group.join(join, turn)).is_none() {
        groups.joining.borrow_mut().remove(&ticket);
        return refused(ErrorCode::UnknownMemberId, &member);
    }
    receiver.await.expect("a group answers every JoinGroup")
}

/// Handles a SyncGroup, waiting for the leader's.
pub async fn sync(groups: &Rc<Groups>, name: &str, mut sync: Sync, cause: EventId) -> (SyncAnswer, EventId) {
    let refused = |error| (SyncAnswer::refused(error), cause);
    let index = match groups.shard_of(name) {
        Ok(index) => index,
        // The group may have to join again anyway: its generation could not be finished here.
        Err(ErrorCode::CoordinatorLoadInProgress) => return refused(ErrorCode::RebalanceInProgress),
        Err(error) => return refused(error),
    };
    let (sender, receiver) = oneshot::channel();
    let ticket = groups.ticket();
    groups.syncing.borrow_mut().insert(ticket, sender);
    sync.ticket = ticket;
    if decide(groups, index, name, cause, |group, turn| group.sync(sync, turn)).is_none() {
        groups.syncing.borrow_mut().remove(&ticket);
        return refused(ErrorCode::UnknownMemberId);
    }
    receiver.await.expect("a group answers every SyncGroup")
}

/// Takes a group that died out of the table, and forgets offsets and group in the log. (No acknowledgement is waited for,
/// as in Kafka: a tombstone that is lost is written again when the next coordinator cleans up.)
pub async fn forget_in_log(
    groups: &Rc<Groups>,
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
