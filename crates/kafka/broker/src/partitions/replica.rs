//! One replica on this broker: its log and the state it is in. Synchronous; what must wait is in [`Partitions`](super::table::Partitions).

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
use super::calm::Calm;
use super::leader::{Acknowledgement, IsrChange, Leader};
use crate::config::TopicSettings;
use crate::util::broker_list;
use crate::{Flaw, Flaws};

/// What a replica does.
pub(crate) enum Role {
    /// Nothing: nothing was assigned since the start.
    Idle,
    /// It leads.
    Leader(Leader),
    /// It follows this broker, or no one (-1).
    Follower(i32),
}

pub(crate) struct State {
    pub log: Log,
    pub role: Role,
    /// The leader epoch obeyed last, -1 before the first.
    pub leader_epoch: i32,
    /// How far the log counts: what a due flush has not made durable is neither replicated nor acknowledged.
    pub counted_end: i64,
    /// Whether a flush is under way.
    pub flushing: bool,
}

impl State {
    fn offsets(&self, epoch_start: i64) -> Offsets {
        Offsets {
            log_start: self.log.start_offset(),
            high_watermark: self.log.high_watermark(),
            last_stable: self.log.last_stable_offset(),
            log_end: self.counted_end,
            leader_epoch: self.leader_epoch,
            epoch_start,
        }
    }
}

/// A replica of a partition.
pub struct Replica {
    /// Of which partition.
    pub partition: Partition,
    /// In which log directory it is, by its place in `log.dirs`.
    pub(crate) directory: usize,
    pub(crate) topic_id: Cell<Uuid>,
    /// Set once the topic's id is beside the log.
    pub(super) id_written: OnceCell<()>,
    pub(crate) settings: RefCell<Rc<TopicSettings>>,
    /// Whether a `min.insync.replicas` above the number of replicas counts as that number.
    caps_min_insync: bool,
    state: RefCell<State>,
    /// Who leaves it out until it changes.
    left_out_by: RefCell<Vec<Weak<Calm>>>,
    pub(crate) flushed: Notify,
    /// Held by who appends next as the leader.
    pub(crate) appending: Mutex<()>,
    /// Producers whose transactions, as their coordinator says, this partition is in, and which have written nothing here yet. A marker of the
    /// epoch that stands here, or a later one, ends that.
    pub(crate) verified: RefCell<Map<i64, i16>>,
    /// As a follower: where the leader's log starts, as far as it was told.
    pub(crate) leaders_start: Cell<i64>,
    /// The event by which it became what it is.
    pub(crate) became: Cell<EventId>,
    /// Whether its files are gone, with the topic or with a log directory. What waited for something meanwhile finds that out here: the
    /// topic may even exist again, with another replica.
    pub(crate) deleted: Cell<bool>,
}

/// Offsets of a replica at one moment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Offsets {
    /// Log start offset.
    pub log_start: i64,
    /// High watermark.
    pub high_watermark: i64,
    /// Last stable offset: below it the fate of every transaction is decided.
    pub last_stable: i64,
    /// Log end offset, as far as it counts.
    pub log_end: i64,
    /// The leader epoch.
    pub leader_epoch: i32,
    /// Where the leader's epoch began.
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
        let counted_end = log.end_offset();
        let state = State { log, role: Role::Idle, leader_epoch: -1, counted_end, flushing: false };
        Replica {
            partition,
            directory,
            topic_id: Cell::new(topic_id),
            id_written: OnceCell::new(),
            settings: RefCell::new(settings),
            caps_min_insync,
            state: RefCell::new(state),
            left_out_by: RefCell::default(),
            flushed: Notify::new(),
            appending: Mutex::new(()),
            verified: RefCell::default(),
            leaders_start: Cell::new(0),
            became: Cell::new(EventId::ROOT),
            deleted: Cell::new(false),
        }
    }

    pub(crate) fn state(&self) -> Ref<'_, State> {
        self.state.borrow()
    }

    /// The state, for what may change what others read here: those who leave this replica out are named it.
    pub(crate) fn change(&self) -> RefMut<'_, State> {
        let readers = &mut *self.left_out_by.borrow_mut();
        readers.drain(..).filter_map(|reader| reader.upgrade()).for_each(|reader| reader.ends_for(self.partition));
        self.state.borrow_mut()
    }

    /// The state, for work of which no reader sees anything, such as flushing.
    pub(crate) fn work(&self) -> RefMut<'_, State> {
        self.state.borrow_mut()
    }

    /// The reader has all that is here, and leaves this replica out until something changes.
    pub(crate) fn leave_out(&self, reader: &Rc<Calm>) {
        let mut readers = self.left_out_by.borrow_mut();
        readers.retain(|known| known.strong_count() > 0 && !std::ptr::eq(known.as_ptr(), Rc::as_ptr(reader)));
        readers.push(Rc::downgrade(reader));
    }

    /// As [`Replica::leave_out`], for a follower in sync: its leader counts on each of its fetches.
    pub(crate) fn leave_out_by(&self, follower: i32, reader: &Rc<Calm>) {
        if let Role::Leader(leader) = &mut self.work().role {
            leader.leave_out_by(follower, reader.clone());
        }
        self.leave_out(reader);
    }

    /// The leader epoch obeyed last, -1 before the first.
    pub fn leader_epoch(&self) -> i32 {
        self.state.borrow().leader_epoch
    }

    /// Whether it leads, as it believes.
    pub fn leads(&self) -> bool {
        matches!(self.state.borrow().role, Role::Leader(_))
    }

    /// Whether it still follows `leader` in `leader_epoch`.
    pub fn follows(&self, leader: i32, leader_epoch: i32) -> bool {
        let state = self.state.borrow();
        state.leader_epoch == leader_epoch && matches!(state.role, Role::Follower(id) if id == leader)
    }

    /// A leader's offsets, if the leader epoch asked for (-1: any) is its own.
    ///
    /// # Errors
    /// `FENCED_LEADER_EPOCH`, `UNKNOWN_LEADER_EPOCH`, `NOT_LEADER_OR_FOLLOWER`.
    pub fn as_leader(&self, asked_epoch: i32) -> Result<Offsets, ErrorCode> {
        let state = self.state.borrow();
        check_leader_epoch(asked_epoch, state.leader_epoch)?;
        let Role::Leader(leader) = &state.role else { return Err(ErrorCode::NotLeaderOrFollower) };
        Ok(state.offsets(leader.epoch_start()))
    }

    /// A leader's or a follower's offsets, for a consumer that may read from either (KIP-392).
    ///
    /// # Errors
    /// As [`Replica::as_leader`].
    pub fn as_source(&self, asked_epoch: i32) -> Result<Offsets, ErrorCode> {
        if self.leads() {
            return self.as_leader(asked_epoch);
        }
        let state = self.state.borrow();
        check_leader_epoch(asked_epoch, state.leader_epoch)?;
        let Role::Follower(0..) = state.role else { return Err(ErrorCode::NotLeaderOrFollower) };
        // Where the epoch began matters to those alone who ask a leader for the end.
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

    /// A broker asks for records. Returns whether it is one of this leader's followers.
    pub fn is_asked_by(&self, id: i32) -> bool {
        let Role::Leader(leader) = &mut self.work().role else { return false };
        leader.is_asked_by(id)
    }

    /// Whether a broker is in the ISR, as this leader knows it.
    pub fn has_in_sync(&self, id: i32) -> bool {
        matches!(&self.state.borrow().role, Role::Leader(leader) if leader.isr().contains(&id))
    }

    /// Whole batches from an offset on, below `bound`.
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

    /// Aborted transactions with records in `from..to`.
    pub fn aborted_transactions(&self, from: i64, to: i64) -> Vec<EndedTransaction> {
        self.state.borrow().log.aborted_transactions(from, to)
    }

    /// The first record with this timestamp or a later one: its offset and timestamp.
    ///
    /// # Errors
    /// `KAFKA_STORAGE_ERROR`.
    pub fn offset_for_timestamp(&self, timestamp: i64) -> Result<Option<(i64, i64)>, ErrorCode> {
        self.state.borrow().log.offset_for_timestamp(timestamp).map_err(|error| error.code())
    }

    /// The record with the greatest timestamp, the first of several: its offset and timestamp.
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

    /// Size of its log, in bytes.
    pub fn size(&self) -> u64 {
        self.state.borrow().log.size()
    }

    /// Log start offset.
    pub fn log_start(&self) -> i64 {
        self.state.borrow().log.start_offset()
    }

    /// Log end offset.
    pub fn log_end(&self) -> i64 {
        self.state.borrow().log.end_offset()
    }

    /// High watermark.
    pub fn high_watermark(&self) -> i64 {
        self.state.borrow().log.high_watermark()
    }

    /// How an acks=all request stands that was appended in the leadership that began with epoch `since`: its last
    /// record must be below `required`. None while it waits.
    pub fn fate(&self, required: i64, since: i32) -> Option<ErrorCode> {
        let state = self.state.borrow();
        let Role::Leader(leader) = &state.role else { return Some(ErrorCode::NotLeaderOrFollower) };
        // It may have followed in between, and lead again without these records.
        if leader.since() != since {
            return Some(ErrorCode::NotLeaderOrFollower);
        }
        match leader.acknowledgement(required, state.log.high_watermark(), self.isr_for_acks(leader)) {
            Acknowledgement::Waiting => None,
            Acknowledgement::Replicated => Some(ErrorCode::None),
            Acknowledgement::NotEnoughReplicas => Some(ErrorCode::NotEnoughReplicasAfterAppend),
        }
    }

    /// Whether the leader epoch is another one now, and the log still has what `epoch` wrote below `end`.
    pub fn still_holds(&self, end: i64, epoch: i32) -> bool {
        let known = self.epoch_end(epoch);
        self.leader_epoch() != epoch && known.epoch == epoch && known.end_offset >= end
    }

    /// How large the ISR must be for the high watermark to move.
    fn min_isr(&self, leader: &Leader) -> usize {
        self.settings.borrow().min_isr(leader.replicas().len())
    }

    /// How large the ISR must be for a write with acks=all.
    pub(crate) fn isr_for_acks(&self, leader: &Leader) -> usize {
        if self.caps_min_insync { self.min_isr(leader) } else { self.settings.borrow().required_isr() }
    }

    /// Leads from here on; returns the event.
    pub(crate) fn lead(
        &self,
        host: &Host,
        local: i32,
        by: &Assignment,
        flaws: Flaws,
        cause: EventId,
    ) -> std::io::Result<EventId> {
        let mut state = self.change();
        let log_end = state.log.end_offset();
        // At once, not at the first append: otherwise an epoch without records is unknown later (KAFKA-7415).
        if !flaws.has(Flaw::EpochNotCachedOnElection) {
            state.log.start_epoch(by.leader_epoch).map_err(std::io::Error::other)?;
        }
        let before = match std::mem::replace(&mut state.role, Role::Idle) {
            Role::Leader(leader) => Some(leader),
            Role::Idle | Role::Follower(_) => None,
        };
        if before.is_none() && !state.flushing {
            state.counted_end = log_end;
        }
        state.role = Role::Leader(Leader::new(local, by, log_end, host.now(), before));
        state.leader_epoch = by.leader_epoch;
        let became = EventKind::BecameLeader {
            partition: self.partition,
            leader_epoch: by.leader_epoch,
            log_end,
            isr: broker_list(&by.isr),
            partition_epoch: by.partition_epoch,
        };
        self.became.set(host.emit(cause, became));
        Ok(self.became.get())
    }

    /// Follows `leader` from here on; returns the event.
    pub(crate) fn follow(&self, host: &Host, leader: i32, leader_epoch: i32, cause: EventId) -> EventId {
        let mut state = self.change();
        state.role = Role::Follower(leader);
        state.leader_epoch = leader_epoch;
        let log_end = state.log.end_offset();
        let became = EventKind::BecameFollower { partition: self.partition, leader_epoch, leader, log_end };
        self.became.set(host.emit(cause, became));
        self.became.get()
    }

    /// Moves a leader's high watermark if its replicas allow it; returns the event.
    pub(crate) fn advance(
        &self,
        host: &Host,
        lag_max: Duration,
        alive: impl Fn(i32) -> bool,
        flaws: Flaws,
        cause: EventId,
    ) -> Option<EventId> {
        let mut state = self.change();
        let Role::Leader(leader) = &state.role else { return None };
        let (current, leader_epoch) = (state.log.high_watermark(), leader.epoch());
        let timing = (host.now(), lag_max);
        let to = leader.high_watermark(state.counted_end, current, self.min_isr(leader), timing, alive, flaws)?;
        let moved = EventKind::HighWatermarkMoved { partition: self.partition, to, leader_epoch, leading: true };
        state.log.set_high_watermark(to).then(|| host.emit(cause, moved))
    }

    /// Moves a leader's high watermark to its log end, whatever its replicas have; returns the event. Only the canary does.
    pub(crate) fn advance_alone(&self, host: &Host, cause: EventId) -> Option<EventId> {
        let mut state = self.change();
        let (to, leader_epoch) = (state.counted_end, state.leader_epoch);
        let moved = EventKind::HighWatermarkMoved { partition: self.partition, to, leader_epoch, leading: true };
        let leads = matches!(state.role, Role::Leader(_));
        (leads && state.log.set_high_watermark(to)).then(|| host.emit(cause, moved))
    }

    /// Takes over the leader's high watermark, as far as the own log counts; never backwards. Returns the event.
    pub(crate) fn learn_high_watermark(&self, host: &Host, leaders: i64, cause: EventId) -> Option<EventId> {
        let mut state = self.change();
        let to = leaders.min(state.counted_end);
        if to <= state.log.high_watermark() || !state.log.set_high_watermark(to) {
            return None;
        }
        let (partition, leader_epoch) = (self.partition, state.leader_epoch);
        Some(host.emit(cause, EventKind::HighWatermarkMoved { partition, to, leader_epoch, leading: false }))
    }

    /// A follower names its log's start. Returns whether that is news.
    pub(crate) fn follower_starts_at(&self, follower: i32, log_start: i64) -> bool {
        match &mut self.work().role {
            Role::Leader(leader) => leader.starts_at(follower, log_start),
            Role::Idle | Role::Follower(_) => false,
        }
    }

    /// A follower names its broker's epoch.
    pub(crate) fn follower_registered(&self, follower: i32, broker_epoch: i64) {
        if let Role::Leader(leader) = &mut self.work().role {
            leader.registered(follower, broker_epoch);
        }
    }

    /// A follower has all before `offset`. Returns whether that is news, none if it is no replica or this one no leader.
    pub(crate) fn follower_fetched(&self, follower: i32, offset: i64, now: Time) -> Option<bool> {
        let mut state = self.work();
        let leader_end = state.counted_end;
        let Role::Leader(leader) = &mut state.role else { return None };
        leader.fetched(follower, offset, leader_end, now)
    }

    /// An ISR change that lets `follower` in, if it is time.
    pub(crate) fn expand(&self, follower: i32, alive: impl Fn(i32) -> bool, flaws: Flaws) -> Option<IsrChange> {
        let mut state = self.work();
        let high_watermark = state.log.high_watermark();
        let Role::Leader(leader) = &mut state.role else { return None };
        leader.expand(follower, high_watermark, alive, flaws)
    }

    /// An ISR change that puts out who lags, and who that is.
    pub(crate) fn shrink(&self, now: Time, lag_max: Duration) -> Option<(IsrChange, Vec<i32>)> {
        let mut state = self.work();
        let leader_end = state.counted_end;
        let Role::Leader(leader) = &mut state.role else { return None };
        leader.shrink(leader_end, now, lag_max)
    }

    /// The ISR change was refused, and another may be proposed. Returns whether it was still awaited.
    pub(crate) fn isr_withdrawn(&self, change: &IsrChange) -> bool {
        match &mut self.work().role {
            Role::Leader(leader) => leader.withdraw(change),
            Role::Idle | Role::Follower(_) => false,
        }
    }

    /// Whether the leader still waits for this ISR change.
    pub(crate) fn awaits(&self, change: &IsrChange) -> bool {
        matches!(&self.state.borrow().role, Role::Leader(leader) if leader.is_pending(change))
    }

    /// The ISR change was stored. Returns whether it was still awaited.
    pub(crate) fn isr_stored(&self, change: &IsrChange, partition_epoch: i32) -> bool {
        let mut state = self.change();
        match &mut state.role {
            Role::Leader(leader) => leader.stored(change, partition_epoch),
            Role::Idle | Role::Follower(_) => false,
        }
    }

    /// The metadata has this ISR. Returns whether that is news to this replica as the leader of that epoch.
    pub(crate) fn isr_told(&self, by: &Assignment, now: Time) -> bool {
        match &mut self.change().role {
            Role::Leader(leader) => leader.told(by, now),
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
