//! The active controller's shell: decisions go into the log in order, and answers wait until they are committed.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use host::{Notify, Time};
use quorum::Replica;
use trace::{EventId, EventKind};
use wire::kafka::ErrorCode;
use wire::metadata::MetadataRecord;

use super::decisions::Decisions;
use super::narration::narrate;
use crate::Flaws;
use crate::config::{Settings, milliseconds};
use crate::metadata::quorum::image::Image;
use crate::metadata::quorum::journal::Journal;
use crate::metadata::quorum::publish::show;
use crate::metadata::quorum::records;
use crate::metadata::view::View;

/// The default of Kafka's internal setting `unclean.leader.election.interval.ms`.
const UNCLEAN_ELECTION_INTERVAL: Duration = Duration::from_secs(300);

/// A controller, active or not.
pub struct Controller {
    /// Its replica of the metadata log.
    pub journal: Rc<Journal>,
    /// What is committed, as the APIs for administrators see it.
    pub view: Rc<View>,
    /// What is wrong with it.
    pub flaws: Flaws,
    settings: Rc<Settings>,
    term: RefCell<Option<Term>>,
    written: Notify,
}

/// Its time as the active controller.
struct Term {
    epoch: i32,
    decisions: Decisions,
    /// The offset of the next record.
    next: i64,
    /// What is not in the log yet.
    pending: Vec<(Vec<MetadataRecord>, EventId)>,
    /// What was behind the records from each offset on, until they are committed.
    causes: Vec<(i64, EventId)>,
    writes_nothing_at: Time,
    balances_at: Time,
    elects_unclean_at: Time,
}

/// Stands for a decision that is not committed yet.
#[derive(Clone, Copy, Debug)]
pub struct Ticket {
    epoch: i32,
    end: i64,
}

impl Controller {
    /// A controller that is not active.
    pub fn new(journal: Rc<Journal>, view: Rc<View>, flaws: Flaws) -> Controller {
        let settings = journal.settings.clone();
        Controller { journal, view, flaws, settings, term: RefCell::default(), written: Notify::new() }
    }

    /// Whether it is the active one.
    pub fn is_active(&self) -> bool {
        self.term.borrow().as_ref().is_some_and(|term| self.journal.leads(term.epoch))
    }

    /// Decides something: `act` gets the offset of what is written now. Returns its result, and what stands for the records.
    ///
    /// # Errors
    /// `NOT_CONTROLLER` if another one is active; what `act` returns.
    pub fn decide<T>(
        &self,
        cause: EventId,
        act: impl FnOnce(&mut Decisions, i64) -> Result<(Vec<MetadataRecord>, T), ErrorCode>,
    ) -> Result<(T, Ticket), ErrorCode> {
        let mut term = self.term.borrow_mut();
        let active = term.as_mut().filter(|term| self.journal.leads(term.epoch));
        let term = active.ok_or(ErrorCode::NotController)?;
        let (records, result) = act(&mut term.decisions, term.next)?;
        if !records.is_empty() {
            term.causes.push((term.next, cause));
            term.next += records.len() as i64;
            term.pending.push((records, cause));
            self.written.notify_one();
        }
        Ok((result, Ticket { epoch: term.epoch, end: term.next }))
    }

    /// Waits until a decision is committed, and all before it; returns the event by which it is.
    ///
    /// # Errors
    /// `NOT_CONTROLLER` if this controller lost its office before: the next one may know of the decision or not.
    pub async fn committed(&self, ticket: Ticket) -> Result<EventId, ErrorCode> {
        loop {
            if !self.journal.leads(ticket.epoch) {
                return Err(ErrorCode::NotController);
            }
            if self.journal.committed() >= ticket.end {
                return Ok(self.journal.cause());
            }
            self.journal.changed().await;
        }
    }

    /// Decides something and waits until it is committed.
    ///
    /// # Errors
    /// Those of [`Controller::decide`] and [`Controller::committed`].
    pub async fn carry_out<T>(
        &self,
        cause: EventId,
        act: impl FnOnce(&mut Decisions, i64) -> Result<(Vec<MetadataRecord>, T), ErrorCode>,
    ) -> Result<(T, EventId), ErrorCode> {
        let (result, ticket) = self.decide(cause, act)?;
        Ok((result, self.committed(ticket).await?.max(cause)))
    }

    /// When sessions end, nothing was written for long, or leaders should be looked at.
    fn wakes_at(&self) -> Time {
        let term = self.term.borrow();
        let Some(term) = &*term else { return Time::NEVER };
        let expiry = term.decisions.next_expiry().unwrap_or(Time::NEVER);
        expiry.min(term.writes_nothing_at).min(term.balances_at).min(term.elects_unclean_at)
    }

    /// What the passing of time asks for.
    fn tick(&self) {
        let (now, started) = (self.journal.host.now(), self.journal.cause());
        let mut silent = None;
        let fence = |decisions: &mut Decisions, _| {
            let (records, event) = decisions.fence_silent(now).ok_or(ErrorCode::None)?;
            silent = Some(event);
            Ok((records, ()))
        };
        // The cause is what the broker was last heard by, which only the decision knows.
        if self.decide(started, fence).is_ok()
            && let (Some(event), Some(term)) = (silent, self.term.borrow_mut().as_mut())
        {
            term.causes.last_mut().expect("something was decided").1 = event;
            term.pending.last_mut().expect("something was decided").1 = event;
        }
        let (idle, interval) = (
            milliseconds(self.settings.metadata_max_idle_interval_ms),
            Duration::from_secs(u64::try_from(self.settings.leader_imbalance_check_interval_seconds).unwrap_or(300)),
        );
        let due = |of: fn(&mut Term) -> &mut Time, after: Duration| {
            let mut term = self.term.borrow_mut();
            let at = term.as_mut().map(of);
            at.filter(|at| **at <= now).map(|at| *at = now + after).is_some()
        };
        if due(|term| &mut term.writes_nothing_at, idle) {
            let _ = self.decide(started, |_, _| Ok((vec![MetadataRecord::NoOp], ())));
        }
        if due(|term| &mut term.elects_unclean_at, UNCLEAN_ELECTION_INTERVAL) {
            let _ = self.decide(started, |decisions, _| Ok((decisions.elect_unclean(), ())));
        }
        if due(|term| &mut term.balances_at, interval) && self.settings.auto_leader_rebalance_enable {
            let _ = self.decide(started, |decisions, _| Ok((decisions.balance(), ())));
        }
    }
}

/// Follows the log, and is the active controller while this node leads it.
pub async fn run_controller(controller: Rc<Controller>) {
    let journal = controller.journal.clone();
    let (mut image, mut applied) = (Image::default(), 0);
    loop {
        while applied < journal.committed() {
            let (records, end) = journal.news(&image, applied);
            for (offset, record) in &records {
                let before = image.concerned(record).cloned();
                let subject = image.apply(record);
                if let Some((cause, epoch)) = controller.cause_of(*offset) {
                    narrate(&journal.host, &image, (record, &subject), before.as_ref(), epoch, cause);
                }
                show(&image, &subject, None, &controller.view);
            }
            applied = end.max(applied + 1);
            controller.view.announce(journal.cause());
        }
        journal.compact(&image, applied).await;
        controller.take_or_leave_office(&image, applied);
        controller.tick();
        let wait = controller.wakes_at() - journal.host.now();
        let _ = journal.host.timeout(wait, journal.changed()).await;
    }
}

impl Controller {
    /// What was behind a committed record, and the epoch of the controller that says so; none if another one does, or an earlier process
    /// of this node has.
    fn cause_of(&self, offset: i64) -> Option<(EventId, i32)> {
        let epoch = self.journal.ask(Replica::epoch);
        if self.journal.was_found(offset) || !self.journal.leads(epoch) {
            return None;
        }
        let term = self.term.borrow();
        let causes = term.as_ref().map_or(&[][..], |term| &term.causes);
        let known = causes.iter().rev().find(|(from, _)| *from <= offset).map(|(_, cause)| *cause);
        Some((known.unwrap_or(self.journal.cause()), epoch))
    }

    fn take_or_leave_office(&self, image: &Image, applied: i64) {
        let (journal, now) = (&self.journal, self.journal.host.now());
        let held = self.term.borrow().as_ref().map(|term| term.epoch);
        if let Some(epoch) = held.filter(|epoch| !journal.leads(*epoch)) {
            *self.term.borrow_mut() = None;
            journal.host.emit(journal.cause(), EventKind::ControllerResigned { epoch });
        }
        let epoch = journal.ask(Replica::epoch);
        // The first record of its own epoch is committed, and so is all before it.
        let ready = journal.leads(epoch) && journal.ask(Replica::high_watermark).is_some_and(|end| end <= applied);
        if !ready || held == Some(epoch) {
            return;
        }
        let elected = journal.host.emit(journal.cause(), EventKind::ControllerElected { epoch });
        let decisions = Decisions::new(image.clone(), self.settings.clone(), self.flaws, now, elected);
        let interval = u64::try_from(self.settings.leader_imbalance_check_interval_seconds).unwrap_or(300);
        let idle = milliseconds(self.settings.metadata_max_idle_interval_ms);
        *self.term.borrow_mut() = Some(Term {
            epoch,
            decisions,
            next: journal.end().offset,
            pending: Vec::new(),
            causes: Vec::new(),
            // An interval of 0 turns these records off.
            writes_nothing_at: if idle.is_zero() { Time::NEVER } else { now + idle },
            balances_at: now + Duration::from_secs(interval),
            elects_unclean_at: now + UNCLEAN_ELECTION_INTERVAL,
        });
        if applied <= 1 {
            let _ = self.decide(elected, |it, _| Ok((it.begin(), ())));
        }
    }
}

/// Puts decisions into the log: what comes within `controller.quorum.append.linger.ms` goes together.
pub async fn run_writer(controller: Rc<Controller>) {
    let journal = controller.journal.clone();
    loop {
        controller.written.notified().await;
        journal.host.sleep(milliseconds(controller.settings.controller_quorum_append_linger_ms)).await;
        let taken = controller.term.borrow_mut().as_mut().map(|term| (term.epoch, std::mem::take(&mut term.pending)));
        let Some((epoch, pending)) = taken else { continue };
        let Some(cause) = pending.iter().map(|(_, cause)| *cause).max() else { continue };
        let batches = pending.iter().map(|(records, _)| records::batch(records, journal.host.wall())).collect();
        journal.write(batches, epoch, cause).await;
    }
}
