//! One replica on this broker: its log and its role. All methods are synchronous; those that wait are on
//! [`Partitions`](super::table::Partitions).

use std::cell::{Cell, Ref, RefCell, RefMut};
use std::rc::{Rc, Weak};
use std::time::Duration;

use host::{Host, Notify, Time};
use log::{AppendedBatch, EndedTransaction, EpochEnd, Log, ReadBatches};
use sorted::Map;
use tokio::sync::{Mutex, OnceCell};
use trace::{EventId, EventKind, Partition};
use uuid::Uuid;
use wire::kafka::ErrorCode;

use super::assignment::{Assignment, check_leader_epoch};
use super::first_sequences::FirstSequences;
use super::idle::IdlePartitions;
use super::leader::{Acknowledgement, IsrChange, Leader};
use crate::config::TopicSettings;
use crate::util::broker_list;
use crate::{Flaw, Flaws};

pub(crate) enum Role {
    /// Not assigned since the broker started, or stopped.
    Idle,
    Leader(Leader),
    /// Follows the broker with this id; -1 if there is no leader.
    Follower(i32),
}

pub(crate) struct State {
    pub log: Log,
    pub role: Role,
    /// The leader epoch of the last assignment; -1 before the first.
    pub leader_epoch: i32,
    /// The end of the records that may be replicated and acknowledged. Behind the log end while a due flush is pending.
    pub visible_end: i64,
    /// Whether a flush is under way.
    pub flushing: bool,
}

impl State {
    /// A log that has had no assignment since the broker started is not hosted yet (`HostedPartition.None`). Its error makes a
    /// client refresh its metadata, which UNKNOWN_LEADER_EPOCH would not.
    fn check_epoch(&self, requested: i32) -> Result<(), ErrorCode> {
        if self.leader_epoch < 0 {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        check_leader_epoch(requested, self.leader_epoch)
    }

    fn offsets(&self, epoch_start: i64) -> Offsets {
        Offsets {
            log_start: self.log.start_offset(),
            high_watermark: self.log.high_watermark(),
            last_stable: self.log.last_stable_offset(),
            log_end: self.visible_end,
            leader_epoch: self.leader_epoch,
            epoch_start,
        }
    }
}

/// A replica of a partition.
pub struct Replica {
    pub partition: Partition,
    /// The index of the replica's log directory in `log.dirs`.
    pub(crate) directory: usize,
    pub(crate) topic_id: Cell<Uuid>,
    /// Set once the topic id is written to the log's directory.
    pub(super) topic_id_written: OnceCell<()>,
    pub(crate) settings: RefCell<Rc<TopicSettings>>,
    /// Whether `min.insync.replicas` is capped at the number of replicas.
    caps_min_insync: bool,
    state: RefCell<State>,
    /// The fetchers that skip this replica until it changes.
    skipped_by: RefCell<Vec<Weak<IdlePartitions>>>,
    pub(crate) flushed: Notify,
    /// Keeps the leader's appends in arrival order.
    pub(crate) append_lock: Mutex<()>,
    /// Producers whose transaction the coordinator has verified for this partition, and that have not written here yet.
    /// Maps the producer id to an epoch: a marker with that epoch or a later one removes the entry.
    pub(crate) verified: RefCell<Map<i64, i16>>,
    pub(super) first_sequences: RefCell<FirstSequences>,
    /// On a follower: the leader's log start offset in the last Fetch response.
    pub(crate) leader_log_start: Cell<i64>,
    /// The event of the last role change.
    pub(crate) role_event: Cell<EventId>,
    /// Whether the replica's files are gone, by deletion or with a failed log directory. Tasks check this after an
    /// await, since the topic may even have been recreated with a new replica.
    pub(crate) deleted: Cell<bool>,
}

/// A snapshot of a replica's offsets.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Offsets {
    pub log_start: i64,
    pub high_watermark: i64,
    /// The last stable offset: every transaction below it is committed or aborted.
    pub last_stable: i64,
    /// The visible log end offset, without records that wait for a due flush.
    pub log_end: i64,
    pub leader_epoch: i32,
    /// The offset at which the current leader epoch began.
    pub epoch_start: i64,
}

impl Replica {
    pub(crate) fn new(
        (partition, directory): (Partition, usize),
        topic_id: Uuid,
        settings: Rc<TopicSettings>,
        caps_min_insync: bool,
        log: Log,
    ) -> Replica {
        let visible_end = log.end_offset();
        let state = State { log, role: Role::Idle, leader_epoch: -1, visible_end, flushing: false };
        Replica {
            partition,
            directory,
            topic_id: Cell::new(topic_id),
            topic_id_written: OnceCell::new(),
            settings: RefCell::new(settings),
            caps_min_insync,
            state: RefCell::new(state),
            skipped_by: RefCell::default(),
            flushed: Notify::new(),
            append_lock: Mutex::new(()),
            verified: RefCell::default(),
            first_sequences: RefCell::default(),
            leader_log_start: Cell::new(0),
            role_event: Cell::new(EventId::ROOT),
            deleted: Cell::new(false),
        }
    }

    pub(crate) fn state(&self) -> Ref<'_, State> {
        self.state.borrow()
    }

    /// Borrows the state for a change that fetchers may see, and notifies the fetchers that skip this replica as idle.
    pub(crate) fn state_mut(&self) -> RefMut<'_, State> {
        let fetchers = &mut *self.skipped_by.borrow_mut();
        fetchers
            .drain(..)
            .filter_map(|fetcher| fetcher.upgrade())
            .for_each(|fetcher| fetcher.mark_changed(self.partition));
        self.state.borrow_mut()
    }

    /// Borrows the state for a change that no fetcher can see, such as flushing.
    pub(crate) fn state_mut_quietly(&self) -> RefMut<'_, State> {
        self.state.borrow_mut()
    }

    /// Registers a caught-up fetcher, which skips this replica until it changes.
    pub(crate) fn mark_idle(&self, fetcher: &Rc<IdlePartitions>) {
        let mut fetchers = self.skipped_by.borrow_mut();
        fetchers.retain(|known| known.strong_count() > 0 && !std::ptr::eq(known.as_ptr(), Rc::as_ptr(fetcher)));
        fetchers.push(Rc::downgrade(fetcher));
    }

    /// Like [`Replica::mark_idle`], for an in-sync follower. The leader then counts each of its fetches as caught up.
    pub(crate) fn mark_idle_for_follower(&self, follower: i32, fetcher: &Rc<IdlePartitions>) {
        if let Role::Leader(leader) = &mut self.state_mut_quietly().role {
            leader.mark_idle_for_follower(follower, fetcher.clone());
        }
        self.mark_idle(fetcher);
    }

    /// The leader epoch of the last assignment; -1 before the first.
    pub fn leader_epoch(&self) -> i32 {
        self.state.borrow().leader_epoch
    }

    /// Whether the replica has the leader role. The controller may already have replaced it.
    pub fn is_leader(&self) -> bool {
        matches!(self.state.borrow().role, Role::Leader(_))
    }

    /// Whether the replica still follows `leader` in `leader_epoch`.
    pub fn follows(&self, leader: i32, leader_epoch: i32) -> bool {
        let state = self.state.borrow();
        state.leader_epoch == leader_epoch && matches!(state.role, Role::Follower(id) if id == leader)
    }

    /// The offsets, if this replica is the leader in `requested_epoch` (-1 for any epoch).
    ///
    /// # Errors
    /// `FENCED_LEADER_EPOCH`, `UNKNOWN_LEADER_EPOCH`, `NOT_LEADER_OR_FOLLOWER`.
    pub fn leader_offsets(&self, requested_epoch: i32) -> Result<Offsets, ErrorCode> {
        let state = self.state.borrow();
        state.check_epoch(requested_epoch)?;
        let Role::Leader(leader) = &state.role else { return Err(ErrorCode::NotLeaderOrFollower) };
        Ok(state.offsets(leader.epoch_start()))
    }

    /// The offsets of a leader or a follower, for a consumer that may read from either (KIP-392).
    ///
    /// # Errors
    /// As [`Replica::leader_offsets`].
    pub fn readable_offsets(&self, requested_epoch: i32) -> Result<Offsets, ErrorCode> {
        if self.is_leader() {
            return self.leader_offsets(requested_epoch);
        }
        let state = self.state.borrow();
        state.check_epoch(requested_epoch)?;
        let Role::Follower(0..) = state.role else { return Err(ErrorCode::NotLeaderOrFollower) };
        // `epoch_start` is only used by ListOffsets on a leader.
        Ok(state.offsets(state.log.start_offset()))
    }

    /// The largest epoch up to `epoch` in the log, and its end.
    pub fn epoch_end(&self, epoch: i32) -> EpochEnd {
        self.state.borrow().log.epoch_end(epoch)
    }

    /// The newest epoch in the log, with or without records.
    pub fn latest_epoch(&self) -> Option<i32> {
        self.state.borrow().log.latest_epoch()
    }

    /// Records that broker `id` fetches this partition. Returns whether it is one of this leader's followers.
    pub fn mark_active_for_follower(&self, id: i32) -> bool {
        let Role::Leader(leader) = &mut self.state_mut_quietly().role else { return false };
        leader.mark_active_for_follower(id)
    }

    /// Whether a broker is in the ISR, as this leader knows it.
    pub fn is_in_isr(&self, id: i32) -> bool {
        matches!(&self.state.borrow().role, Role::Leader(leader) if leader.isr().contains(&id))
    }

    /// Reads whole batches from `from` up to `bound`, exclusive.
    ///
    /// # Errors
    /// `OFFSET_OUT_OF_RANGE` if the log does not hold the offset, `KAFKA_STORAGE_ERROR`.
    pub fn read(&self, from: i64, max_bytes: usize, bound: i64, at_least_one: bool) -> Result<ReadBatches, ErrorCode> {
        self.state.borrow().log.read(from, max_bytes, bound, at_least_one).map_err(|error| error.code())
    }

    /// Whether a producer, given by id and epoch, has an open transaction here.
    pub fn has_open_transaction(&self, producer: (i64, i16)) -> bool {
        self.state.borrow().log.has_open_transaction(producer)
    }

    /// Notes the sequence number of a batch that would open a transaction here, before the batch is verified.
    pub(crate) fn expect_transaction(&self, producer: (i64, i16), sequence: i32) {
        let leader_epoch = self.state.borrow().leader_epoch;
        self.first_sequences.borrow_mut().record(leader_epoch, producer, sequence);
    }

    /// Whether the log has a batch of the producer's current epoch, whose sequence the next one must continue.
    pub(crate) fn has_sequence(&self, producer_id: i64) -> bool {
        self.state.borrow().log.producers().get(producer_id).is_some_and(|it| !it.batches().is_empty())
    }

    /// Aborted transactions with records in `from..to`.
    pub fn aborted_transactions(&self, from: i64, to: i64) -> Vec<EndedTransaction> {
        self.state.borrow().log.aborted_transactions(from, to)
    }

    /// The offset and timestamp of the first record at or after `timestamp`.
    ///
    /// # Errors
    /// `KAFKA_STORAGE_ERROR`.
    pub fn offset_for_timestamp(&self, timestamp: i64) -> Result<Option<(i64, i64)>, ErrorCode> {
        self.state.borrow().log.offset_for_timestamp(timestamp).map_err(|error| error.code())
    }

    /// The offset and timestamp of the first record with the largest timestamp.
    ///
    /// # Errors
    /// `KAFKA_STORAGE_ERROR`.
    pub fn offset_of_max_timestamp(&self) -> Result<Option<(i64, i64)>, ErrorCode> {
        self.state.borrow().log.offset_of_max_timestamp().map_err(|error| error.code())
    }

    /// The leader epoch that wrote the record at an offset; -1 if it is unknown.
    pub fn epoch_of(&self, offset: i64) -> i32 {
        self.state.borrow().log.epochs().epoch_of(offset).unwrap_or(-1)
    }

    /// The size of the log in bytes.
    pub fn size(&self) -> u64 {
        self.state.borrow().log.size()
    }

    pub fn log_start(&self) -> i64 {
        self.state.borrow().log.start_offset()
    }

    pub fn log_end(&self) -> i64 {
        self.state.borrow().log.end_offset()
    }

    pub fn high_watermark(&self) -> i64 {
        self.state.borrow().log.high_watermark()
    }

    /// The outcome of an acks=all request that needs the high watermark to reach `required`; `None` while it must wait.
    /// `first_epoch` identifies the leadership in which it was appended.
    pub fn ack_outcome(&self, required: i64, first_epoch: i32) -> Option<ErrorCode> {
        let state = self.state.borrow();
        let Role::Leader(leader) = &state.role else { return Some(ErrorCode::NotLeaderOrFollower) };
        // The replica may have been a follower in between, and truncated these records.
        if leader.first_epoch() != first_epoch {
            return Some(ErrorCode::NotLeaderOrFollower);
        }
        match leader.acknowledgement(required, state.log.high_watermark(), self.min_isr_for_acks(leader)) {
            Acknowledgement::Waiting => None,
            Acknowledgement::Replicated => Some(ErrorCode::None),
            Acknowledgement::NotEnoughReplicas => Some(ErrorCode::NotEnoughReplicasAfterAppend),
        }
    }

    /// Whether the leader epoch has changed, but the log still has the records that `epoch` wrote below `end`.
    pub fn has_records_of_earlier_epoch(&self, end: i64, epoch: i32) -> bool {
        let known = self.epoch_end(epoch);
        self.leader_epoch() != epoch && known.epoch == epoch && known.end_offset >= end
    }

    /// The ISR size that the high watermark needs to advance.
    fn min_isr(&self, leader: &Leader) -> usize {
        self.settings.borrow().min_isr(leader.replicas().len())
    }

    /// The ISR size that an acks=all write needs.
    pub(crate) fn min_isr_for_acks(&self, leader: &Leader) -> usize {
        if self.caps_min_insync { self.min_isr(leader) } else { self.settings.borrow().required_isr() }
    }

    /// Returns the `BecameLeader` event.
    pub(crate) fn become_leader(
        &self,
        host: &Host,
        local: i32,
        assignment: &Assignment,
        flaws: Flaws,
        cause: EventId,
    ) -> std::io::Result<EventId> {
        let mut state = self.state_mut();
        let log_end = state.log.end_offset();
        // Cache the epoch now, not at the first append, or an epoch without records would be unknown later
        // (KAFKA-7415).
        if !flaws.is_on(Flaw::EpochNotCachedOnElection) {
            state.log.start_epoch(assignment.leader_epoch).map_err(std::io::Error::other)?;
        }
        let before = match std::mem::replace(&mut state.role, Role::Idle) {
            Role::Leader(leader) => Some(leader),
            Role::Idle | Role::Follower(_) => None,
        };
        if before.is_none() && !state.flushing {
            state.visible_end = log_end;
        }
        state.role = Role::Leader(Leader::new(local, assignment, log_end, host.now(), before));
        state.leader_epoch = assignment.leader_epoch;
        let became = EventKind::BecameLeader {
            partition: self.partition,
            leader_epoch: assignment.leader_epoch,
            log_end,
            isr: broker_list(&assignment.isr),
            partition_epoch: assignment.partition_epoch,
        };
        self.role_event.set(host.emit(cause, became));
        self.list_producers(host, &state.log);
        Ok(self.role_event.get())
    }

    /// Returns the `BecameFollower` event.
    pub(crate) fn become_follower(&self, host: &Host, leader: i32, leader_epoch: i32, cause: EventId) -> EventId {
        let mut state = self.state_mut();
        state.role = Role::Follower(leader);
        state.leader_epoch = leader_epoch;
        let log_end = state.log.end_offset();
        let became = EventKind::BecameFollower { partition: self.partition, leader_epoch, leader, log_end };
        self.role_event.set(host.emit(cause, became));
        self.list_producers(host, &state.log);
        self.role_event.get()
    }

    /// Records the producer state after a change of role or a truncation.
    pub(super) fn list_producers(&self, host: &Host, log: &log::Log) {
        if host.traces_preconditions() {
            let producers = log.producers().iter();
            let producers =
                producers.map(|(id, it)| (id, it.epoch, it.batches().last().map_or(-1, |it| it.last_offset)));
            let listed = EventKind::ProducersListed { partition: self.partition, producers: producers.collect() };
            host.emit(self.role_event.get(), listed);
        }
    }

    /// Advances a leader's high watermark if its followers' progress allows. Returns the event if it moved.
    pub(crate) fn advance_high_watermark(
        &self,
        host: &Host,
        lag_max: Duration,
        alive: impl Fn(i32) -> bool,
        flaws: Flaws,
        cause: EventId,
    ) -> Option<EventId> {
        let mut state = self.state_mut();
        let Role::Leader(leader) = &state.role else { return None };
        let (current, leader_epoch) = (state.log.high_watermark(), leader.epoch());
        let timing = (host.now(), lag_max);
        let to = leader.high_watermark(state.visible_end, current, self.min_isr(leader), timing, alive, flaws)?;
        let moved = EventKind::HighWatermarkMoved { partition: self.partition, to, leader_epoch, leading: true };
        state.log.set_high_watermark(to).then(|| host.emit(cause, moved))
    }

    /// Moves a leader's high watermark to its log end, regardless of its followers, and returns the event. Used only by
    /// the canary flaw.
    pub(crate) fn force_high_watermark(&self, host: &Host, cause: EventId) -> Option<EventId> {
        let mut state = self.state_mut();
        let (to, leader_epoch) = (state.visible_end, state.leader_epoch);
        let moved = EventKind::HighWatermarkMoved { partition: self.partition, to, leader_epoch, leading: true };
        let is_leader = matches!(state.role, Role::Leader(_));
        (is_leader && state.log.set_high_watermark(to)).then(|| host.emit(cause, moved))
    }

    /// Advances a follower's high watermark to the leader's, capped at the visible log end. Returns the event if it
    /// moved.
    pub(crate) fn update_follower_high_watermark(
        &self,
        host: &Host,
        leader_high_watermark: i64,
        cause: EventId,
    ) -> Option<EventId> {
        let mut state = self.state_mut();
        let to = leader_high_watermark.min(state.visible_end);
        if to <= state.log.high_watermark() || !state.log.set_high_watermark(to) {
            return None;
        }
        let (partition, leader_epoch) = (self.partition, state.leader_epoch);
        Some(host.emit(cause, EventKind::HighWatermarkMoved { partition, to, leader_epoch, leading: false }))
    }

    /// Records a follower's log start offset. Returns whether it changed.
    pub(crate) fn update_follower_log_start(&self, follower: i32, log_start: i64) -> bool {
        match &mut self.state_mut_quietly().role {
            Role::Leader(leader) => leader.update_follower_log_start(follower, log_start),
            Role::Idle | Role::Follower(_) => false,
        }
    }

    /// Records the broker epoch from a follower's fetch.
    pub(crate) fn update_follower_broker_epoch(&self, follower: i32, broker_epoch: i64) {
        if let Role::Leader(leader) = &mut self.state_mut_quietly().role {
            leader.update_follower_broker_epoch(follower, broker_epoch);
        }
    }

    /// Records a follower's fetch at `offset`. Returns whether its log end moved, or `None` if it is not a replica or
    /// this replica is not the leader.
    pub(crate) fn on_follower_fetch(&self, follower: i32, offset: i64, now: Time) -> Option<bool> {
        let mut state = self.state_mut_quietly();
        let leader_end = state.visible_end;
        let Role::Leader(leader) = &mut state.role else { return None };
        leader.on_follower_fetch(follower, offset, leader_end, now)
    }

    /// Proposes to add `follower` to the ISR, if it has caught up.
    pub(crate) fn maybe_expand_isr(
        &self,
        follower: i32,
        alive: impl Fn(i32) -> bool,
        flaws: Flaws,
    ) -> Option<IsrChange> {
        let mut state = self.state_mut_quietly();
        let high_watermark = state.log.high_watermark();
        let Role::Leader(leader) = &mut state.role else { return None };
        leader.maybe_expand_isr(follower, high_watermark, alive, flaws)
    }

    /// Proposes to remove lagging followers from the ISR. Returns the change and their ids.
    pub(crate) fn maybe_shrink_isr(&self, now: Time, lag_max: Duration) -> Option<(IsrChange, Vec<i32>)> {
        let mut state = self.state_mut_quietly();
        let leader_end = state.visible_end;
        let Role::Leader(leader) = &mut state.role else { return None };
        leader.maybe_shrink_isr(leader_end, now, lag_max)
    }

    /// Drops a rejected ISR change, so that another may be proposed. Returns whether it was still pending.
    pub(crate) fn withdraw_isr_change(&self, change: &IsrChange) -> bool {
        match &mut self.state_mut_quietly().role {
            Role::Leader(leader) => leader.withdraw(change),
            Role::Idle | Role::Follower(_) => false,
        }
    }

    /// Whether this ISR change is still pending.
    pub(crate) fn is_isr_change_pending(&self, change: &IsrChange) -> bool {
        matches!(&self.state.borrow().role, Role::Leader(leader) if leader.is_pending(change))
    }

    /// Applies a stored ISR change. Returns whether it was still pending.
    pub(crate) fn on_isr_stored(&self, change: &IsrChange, partition_epoch: i32) -> bool {
        let mut state = self.state_mut();
        match &mut state.role {
            Role::Leader(leader) => leader.on_isr_stored(change, partition_epoch),
            Role::Idle | Role::Follower(_) => false,
        }
    }

    /// Applies an ISR from the metadata. Returns whether this replica leads in that epoch and the ISR is newer than its
    /// own.
    pub(crate) fn on_metadata_isr(&self, assignment: &Assignment, now: Time) -> bool {
        match &mut self.state_mut().role {
            Role::Leader(leader) => leader.on_metadata_isr(assignment, now),
            Role::Idle | Role::Follower(_) => false,
        }
    }

    pub(crate) fn emit_appended(&self, host: &Host, batch: &AppendedBatch, leading: bool, cause: EventId) -> EventId {
        let appended = || EventKind::Appended {
            partition: self.partition,
            base_offset: batch.base_offset,
            producer_id: batch.producer_id,
            records: u32::try_from(batch.last_offset - batch.base_offset + 1).unwrap_or(u32::MAX),
            leader_epoch: batch.leader_epoch,
            crc: batch.crc,
            sequence: batch.sequence,
            producer_epoch: batch.producer_epoch,
            leading,
        };
        host.emit_with(cause, appended)
    }
}
