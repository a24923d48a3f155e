//! Writes a consumer group's changes to `__consumer_offsets`. The group changes in memory at once, but its responses and
//! membership events wait until the records are replicated. A change that cannot be appended is undone.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use tokio::sync::oneshot;
use trace::{EventId, EventKind};
use wire::batch::BatchBuilder;
use wire::kafka::ErrorCode;

use super::group::ConsumerGroup;
use super::pending::{PendingWrite, WriteState};
use super::records::{changes, encode_key};
use crate::config::milliseconds;
use crate::coordinator::groups::classic::Group;
use crate::coordinator::groups::context::{Effect, GroupContext};
use crate::coordinator::groups::coordinator::GroupCoordinator;
use crate::coordinator::groups::records::{GroupValue, Key};
use crate::coordinator::groups::store;
use crate::util::OFFSETS_TOPIC;

/// The delay before a timeout is handled again after its write failed, as in Kafka.
const TIMEOUT_RETRY_BACKOFF: Duration = Duration::from_millis(500);

/// Writes one group in one load of its partition, until no operation waits.
pub struct GroupWriter {
    pub groups: Rc<GroupCoordinator>,
    pub index: i32,
    pub load: u64,
    pub name: String,
    pub state: Rc<RefCell<WriteState>>,
}

/// Takes the effects that must wait for a write, their own or an earlier one. Returns a writer if one must be started.
pub fn defer_effects(
    groups: &Rc<GroupCoordinator>,
    index: i32,
    name: &str,
    effects: &mut Vec<Effect>,
    cause: EventId,
) -> Option<GroupWriter> {
    let mut shards = groups.shards.borrow_mut();
    let shard = shards.get_mut(&index)?;
    let is_running = shard.writes.get(name).is_some_and(|it| it.borrow().next.is_some());
    let needs_write = effects.iter().any(|it| matches!(it, Effect::Write | Effect::Converted(_)));
    if !is_running && !needs_write {
        return None;
    }
    let state = shard.writes.entry(name.to_owned()).or_default().clone();
    for effect in effects.extract_if(.., |it| !is_offset_event(it)) {
        let mut state = state.borrow_mut();
        let next = state.next.get_or_insert_default();
        next.effects.push(effect);
        next.cause = Some(cause);
    }
    (!is_running).then(|| GroupWriter { groups: groups.clone(), index, load: shard.load, name: name.to_owned(), state })
}

/// Offsets have their own writes, so their events do not wait.
fn is_offset_event(effect: &Effect) -> bool {
    use EventKind::{OffsetCommitChecked, OffsetCommitted, OffsetForgotten};
    matches!(effect, Effect::Emit(OffsetCommitChecked { .. } | OffsetCommitted { .. } | OffsetForgotten { .. }))
}

/// Waits until the group's changes so far are replicated, and returns the last event.
///
/// # Errors
/// The error code for the client's response.
pub async fn await_replication(
    groups: &GroupCoordinator,
    index: i32,
    name: &str,
    cause: EventId,
) -> Result<EventId, ErrorCode> {
    let state = groups.shards.borrow().get(&index).and_then(|shard| shard.writes.get(name).cloned());
    let Some(state) = state.filter(|it| it.borrow().next.is_some()) else { return Ok(cause) };
    let (sender, receiver) = oneshot::channel();
    state.borrow_mut().next.get_or_insert_default().waiters.push(sender);
    let timeout = milliseconds(groups.local.settings.offsets_commit_timeout_ms);
    match groups.local.host.timeout(timeout, receiver).await {
        Ok(result) => result.unwrap_or(Err(ErrorCode::NotCoordinator)),
        Err(_elapsed) => Err(ErrorCode::CoordinatorNotAvailable),
    }
}

impl GroupWriter {
    /// Takes the operations for the next write. `None` if none waits, which ends this writer.
    pub fn take_pending(&self) -> Option<PendingWrite> {
        let mut state = self.state.borrow_mut();
        let pending = state.next.take().filter(|it| !it.effects.is_empty() || !it.waiters.is_empty());
        if pending.is_some() {
            state.next = Some(PendingWrite::default());
        } else if state.stored.is_none()
            && self.is_current()
            && let Some(shard) = self.groups.shards.borrow_mut().get_mut(&self.index)
        {
            shard.writes.remove(&self.name);
        }
        pending
    }

    /// Whether the partition has not been unloaded since this writer started.
    pub fn is_current(&self) -> bool {
        self.groups.load_of(self.index) == Some(self.load)
    }

    /// Appends the differences between the group and the log, and waits for the high watermark. A writer's first write
    /// waits even without differences, because a load may have read records that are not replicated.
    pub async fn write(
        &self,
        pending: &PendingWrite,
        is_first: bool,
        mut cause: EventId,
    ) -> Result<EventId, ErrorCode> {
        if !self.is_current() {
            return Err(ErrorCode::NotCoordinator);
        }
        let partitions = &self.groups.partitions;
        let replica = partitions.find_or_error(OFFSETS_TOPIC, self.index).map_err(|_| ErrorCode::NotCoordinator)?;
        let group = self.groups.with_group(&self.name, |group| group.and_then(|it| it.consumer.clone()))?;
        let batch = self.build_batch(group.as_deref(), pending.classic_record());
        let mut end = if is_first { replica.log_end() } else { 0 };
        if !batch.is_empty() {
            let written = store::append_to_leader(&self.groups, self.index, batch.build(0, -1), cause).await?;
            (end, cause) = (written.last_offset + 1, written.event);
        }
        self.state.borrow_mut().stored = group;
        let watch = partitions.produce_purgatory.watch(vec![replica.partition]);
        while self.is_current() && replica.high_watermark() < end {
            cause = watch.changed().await;
        }
        if self.is_current() { Ok(cause) } else { Err(ErrorCode::NotCoordinator) }
    }

    fn build_batch(&self, group: Option<&ConsumerGroup>, classic: Option<&GroupValue>) -> BatchBuilder {
        let records = |group: Option<&ConsumerGroup>| group.map(ConsumerGroup::to_records).unwrap_or_default();
        let (mut batch, wall) = (BatchBuilder::default(), self.groups.local.host.wall());
        let classic_key = Key::Group { group: self.name.clone() }.encode();
        if group.is_some() && classic.is_some() {
            batch.append(wall, Some(&classic_key), None, &[]);
        }
        for (key, value) in changes(&records(self.state.borrow().stored.as_deref()), &records(group)) {
            batch.append(wall, Some(&encode_key(&self.name, &key)), value.as_deref(), &[]);
        }
        if let Some(classic) = classic.filter(|_| group.is_none()) {
            let value = (!classic.members.is_empty()).then(|| classic.encode());
            batch.append(wall, Some(&classic_key), value.as_deref(), &[]);
        }
        batch
    }
}

impl Group {
    /// Returns to the `stored` consumer group or, if the log has none, to the `classic` group before the upgrade.
    pub fn revert(
        &mut self,
        mut stored: Option<Box<ConsumerGroup>>,
        classic: Option<&GroupValue>,
        context: &mut GroupContext,
    ) {
        if stored.is_none() && self.consumer.is_none() {
            return;
        }
        self.members.values_mut().for_each(|it| it.fail_requests(ErrorCode::RebalanceInProgress, context));
        let retry = context.now + TIMEOUT_RETRY_BACKOFF;
        for (id, member) in stored.iter_mut().flat_map(|group| group.members.iter_mut()) {
            // Sessions are not in the log, so a member keeps the one that it has in memory.
            let current = self.consumer.as_ref().and_then(|group| group.members.get(id));
            member.session_deadline =
                current.map_or(member.session_deadline, |it| it.session_deadline).max(Some(retry));
            member.rebalance_deadline = member.rebalance_deadline.map(|at| at.max(retry));
        }
        let classic = classic.filter(|_| stored.is_none()).cloned().unwrap_or_default();
        self.replace_membership(Group { consumer: stored, ..Group::restore("", classic, context.now) });
        // The upgrade may have interrupted a rebalance.
        if !self.members.is_empty() {
            self.prepare_rebalance(context);
        }
    }
}
