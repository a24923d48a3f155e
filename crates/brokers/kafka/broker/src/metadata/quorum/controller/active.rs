//! Runs the [`QuorumController`]: appends its decisions to the log in order, and holds responses until they are
//! committed.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use host::{Notify, Time};
use quorum::Replica;
use trace::{EventId, EventKind};
use wire::kafka::ErrorCode;
use wire::metadata::MetadataRecord;

use super::state::ControllerState;
use crate::Flaws;
use crate::config::{Settings, milliseconds};
use crate::metadata::quorum::image::MetadataImage;
use crate::metadata::quorum::metadata_log::MetadataLog;
use crate::metadata::quorum::publish::publish;
use crate::metadata::quorum::records;
use crate::metadata::view::MetadataView;

/// The default of Kafka's internal setting `unclean.leader.election.interval.ms`.
const UNCLEAN_ELECTION_INTERVAL: Duration = Duration::from_secs(300);

/// A KRaft controller, active or standby.
pub struct QuorumController {
    pub metadata_log: Rc<MetadataLog>,
    /// The committed metadata, for the admin APIs.
    pub view: Rc<MetadataView>,
    pub flaws: Flaws,
    settings: Rc<Settings>,
    active_state: RefCell<Option<ActiveState>>,
    records_queued: Notify,
}

/// The state that exists only while the controller is active, for one leader epoch.
struct ActiveState {
    epoch: i32,
    state: ControllerState,
    /// The offset of the next record.
    next: i64,
    /// Batches not yet appended to the log, each with its cause.
    pending: Vec<(Vec<MetadataRecord>, EventId)>,
    /// The first offset and the cause of each decision.
    causes: Vec<(i64, EventId)>,
    no_op_at: Time,
    preferred_election_at: Time,
    unclean_election_at: Time,
}

/// A decision that may not be committed yet.
#[derive(Clone, Copy, Debug)]
pub struct PendingCommit {
    epoch: i32,
    end: i64,
}

impl QuorumController {
    /// A standby controller.
    pub fn new(metadata_log: Rc<MetadataLog>, view: Rc<MetadataView>, flaws: Flaws) -> QuorumController {
        let settings = metadata_log.settings.clone();
        QuorumController {
            metadata_log,
            view,
            flaws,
            settings,
            active_state: RefCell::default(),
            records_queued: Notify::new(),
        }
    }

    pub fn is_active(&self) -> bool {
        self.active_state
            .borrow()
            .as_ref()
            .is_some_and(|active_state| self.metadata_log.is_leader_in(active_state.epoch))
    }

    /// Runs `operation` with the state and the offset of the next record, and queues the records that it returns.
    ///
    /// # Errors
    /// `NOT_CONTROLLER` if this controller is not active, or the error of `operation`.
    pub fn submit<T>(
        &self,
        cause: EventId,
        operation: impl FnOnce(&mut ControllerState, i64) -> Result<(Vec<MetadataRecord>, T), ErrorCode>,
    ) -> Result<(T, PendingCommit), ErrorCode> {
        let mut active_state = self.active_state.borrow_mut();
        let active = active_state.as_mut().filter(|active_state| self.metadata_log.is_leader_in(active_state.epoch));
        let active_state = active.ok_or(ErrorCode::NotController)?;
        let (records, result) = operation(&mut active_state.state, active_state.next)?;
        if !records.is_empty() {
            active_state.causes.push((active_state.next, cause));
            active_state.next += records.len() as i64;
            active_state.pending.push((records, cause));
            self.records_queued.notify_one();
        }
        Ok((result, PendingCommit { epoch: active_state.epoch, end: active_state.next }))
    }

    /// Waits until a decision and all earlier ones are committed. Returns the event that committed it.
    ///
    /// # Errors
    /// `NOT_CONTROLLER` if this controller resigned first. The next one may or may not have the decision.
    pub async fn await_commit(&self, commit: PendingCommit) -> Result<EventId, ErrorCode> {
        loop {
            if !self.metadata_log.is_leader_in(commit.epoch) {
                return Err(ErrorCode::NotController);
            }
            if self.metadata_log.high_watermark() >= commit.end {
                return Ok(self.metadata_log.cause());
            }
            self.metadata_log.changed().await;
        }
    }

    /// Runs `operation` and waits until its records are committed.
    ///
    /// # Errors
    /// Those of [`QuorumController::submit`] and [`QuorumController::await_commit`].
    pub async fn execute<T>(
        &self,
        cause: EventId,
        operation: impl FnOnce(&mut ControllerState, i64) -> Result<(Vec<MetadataRecord>, T), ErrorCode>,
    ) -> Result<(T, EventId), ErrorCode> {
        let (result, commit) = self.submit(cause, operation)?;
        Ok((result, self.await_commit(commit).await?.max(cause)))
    }

    /// The time of the next session expiry, no-op record or periodic election.
    fn next_deadline(&self) -> Time {
        let active_state = self.active_state.borrow();
        let Some(active_state) = &*active_state else { return Time::NEVER };
        let expiry = active_state.state.next_expiry().unwrap_or(Time::NEVER);
        expiry.min(active_state.no_op_at).min(active_state.preferred_election_at).min(active_state.unclean_election_at)
    }

    /// Fences a broker whose session has expired, and runs the periodic tasks that are due.
    fn tick(&self) {
        let (now, started) = (self.metadata_log.host.now(), self.metadata_log.cause());
        let mut expired = None;
        let fence = |state: &mut ControllerState, _| {
            let (records, event) = state.fence_expired(now).ok_or(ErrorCode::None)?;
            expired = Some(event);
            Ok((records, ()))
        };
        // The cause is the broker's last heartbeat, which is known only after the decision.
        if self.submit(started, fence).is_ok()
            && let (Some(event), Some(active_state)) = (expired, self.active_state.borrow_mut().as_mut())
        {
            active_state.causes.last_mut().expect("fencing queued records").1 = event;
            active_state.pending.last_mut().expect("fencing queued records").1 = event;
        }
        let (max_idle_interval, interval) = (
            milliseconds(self.settings.metadata_max_idle_interval_ms),
            Duration::from_secs(u64::try_from(self.settings.leader_imbalance_check_interval_seconds).unwrap_or(300)),
        );
        let due = |field: fn(&mut ActiveState) -> &mut Time, after: Duration| {
            let mut active_state = self.active_state.borrow_mut();
            let at = active_state.as_mut().map(field);
            at.filter(|at| **at <= now).map(|at| *at = now + after).is_some()
        };
        if due(|active_state| &mut active_state.no_op_at, max_idle_interval) {
            let _ = self.submit(started, |_, _| Ok((vec![MetadataRecord::NoOp], ())));
        }
        if due(|active_state| &mut active_state.unclean_election_at, UNCLEAN_ELECTION_INTERVAL) {
            let _ = self.submit(started, |state, _| Ok((state.elect_unclean(), ())));
        }
        if due(|active_state| &mut active_state.preferred_election_at, interval)
            && self.settings.auto_leader_rebalance_enable
        {
            let _ = self.submit(started, |state, _| Ok((state.elect_preferred(), ())));
        }
    }
}

/// Replays committed records, and acts as the active controller while this node leads the log.
pub async fn run_controller(controller: Rc<QuorumController>) {
    let metadata_log = controller.metadata_log.clone();
    let (mut image, mut applied) = (MetadataImage::default(), 0);
    loop {
        while applied < metadata_log.high_watermark() {
            let Some((records, end)) = metadata_log.read_committed(&image, applied) else {
                return metadata_log.halt().await;
            };
            for (_, record) in &records {
                let delta = image.apply(record);
                publish(&image, &delta, None, &controller.view);
            }
            applied = end.max(applied + 1);
            controller.view.notify_changed(metadata_log.cause());
        }
        metadata_log.maybe_snapshot(&image, applied).await;
        controller.activate_or_resign(&image, applied);
        controller.tick();
        // The high watermark may have advanced during the snapshot, and a controller that is not active has no deadline.
        if applied >= metadata_log.high_watermark() {
            let wait = controller.next_deadline() - metadata_log.host.now();
            let _ = metadata_log.host.timeout(wait, metadata_log.changed()).await;
        }
    }
}

impl QuorumController {
    /// The event that caused the decision at `offset`, or else the latest change of the log.
    pub(super) fn cause_of(&self, offset: i64) -> EventId {
        let active_state = self.active_state.borrow();
        let causes = active_state.as_ref().map_or(&[][..], |active_state| &active_state.causes);
        let known = causes.iter().rev().find(|(from, _)| *from <= offset).map(|(_, cause)| *cause);
        known.unwrap_or(self.metadata_log.cause())
    }

    fn activate_or_resign(&self, image: &MetadataImage, applied: i64) {
        let (metadata_log, now) = (&self.metadata_log, self.metadata_log.host.now());
        let active_epoch = self.active_state.borrow().as_ref().map(|active_state| active_state.epoch);
        if let Some(epoch) = active_epoch.filter(|epoch| !metadata_log.is_leader_in(*epoch)) {
            *self.active_state.borrow_mut() = None;
            metadata_log.host.emit(metadata_log.cause(), EventKind::ControllerResigned { epoch });
        }
        let epoch = metadata_log.with_replica(Replica::epoch);
        // Activates once the first record of this epoch, and so every earlier record, is committed and applied.
        let ready = metadata_log.is_leader_in(epoch)
            && metadata_log.with_replica(Replica::high_watermark).is_some_and(|end| end <= applied);
        if !ready || active_epoch == Some(epoch) {
            return;
        }
        let elected = metadata_log.host.emit(metadata_log.cause(), EventKind::ControllerElected { epoch });
        let state = ControllerState::new(image.clone(), self.settings.clone(), self.flaws, now, elected);
        let interval = u64::try_from(self.settings.leader_imbalance_check_interval_seconds).unwrap_or(300);
        let max_idle_interval = milliseconds(self.settings.metadata_max_idle_interval_ms);
        *self.active_state.borrow_mut() = Some(ActiveState {
            epoch,
            state,
            next: metadata_log.end().offset,
            pending: Vec::new(),
            causes: Vec::new(),
            // An interval of 0 disables no-op records.
            no_op_at: if max_idle_interval.is_zero() { Time::NEVER } else { now + max_idle_interval },
            preferred_election_at: now + Duration::from_secs(interval),
            unclean_election_at: now + UNCLEAN_ELECTION_INTERVAL,
        });
        if applied <= 1 {
            let _ = self.submit(elected, |it, _| Ok((it.bootstrap(), ())));
        }
    }
}

/// Appends queued records to the log. Decisions within `controller.quorum.append.linger.ms` share one flush.
pub async fn run_writer(controller: Rc<QuorumController>) {
    let metadata_log = controller.metadata_log.clone();
    loop {
        controller.records_queued.notified().await;
        metadata_log.host.sleep(milliseconds(controller.settings.controller_quorum_append_linger_ms)).await;
        let taken = controller
            .active_state
            .borrow_mut()
            .as_mut()
            .map(|active_state| (active_state.epoch, std::mem::take(&mut active_state.pending)));
        let Some((epoch, pending)) = taken else { continue };
        let Some(cause) = pending.iter().map(|(_, cause)| *cause).max() else { continue };
        let batches = pending.iter().map(|(records, _)| records::batch(records, metadata_log.host.wall())).collect();
        metadata_log.append_as_leader(batches, epoch, cause).await;
    }
}
