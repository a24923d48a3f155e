//! Feeds the events of a run on a queue broker to its oracles.

use judge::{
    ActiveFault, ChangedBody, ClusterJudge, ClusterTally, Context, EndOfRun, Fate, FateRow, Finding, Findings,
    KnownCause, KnownCauses, OracleStats, Traffic, ViolationDraft, Visibility,
};
use plan::QueueOracleId;
use trace::{Event, EventId, EventKind, EventRange, Name};

use super::accounting::{Account, Disposition};
use super::broker::Broker;
use super::ledger::Ledger;
use super::recovery::Recovery;
use super::{MessageLife, QueueTally, checks, finished};

/// The state at the end of a run.
pub(crate) struct FinalContext<'a> {
    pub end: &'a EndOfRun,
    pub context: &'a Context,
    pub ledger: &'a Ledger,
    pub tally: &'a QueueTally,
    pub changed_bodies: &'a [ChangedBody],
    /// Whether `liveness` has found a violation, allowed or not.
    pub is_stuck: bool,
}

impl FinalContext<'_> {
    pub fn broker(&self) -> &'static dyn Broker {
        self.ledger.context.broker
    }

    /// Every account with its message.
    pub fn accounts(&self) -> impl Iterator<Item = (&Account, &MessageLife)> + Clone {
        self.tally.accounts.iter().map(|account| (account, &self.ledger.messages[account.message]))
    }

    /// The messages that were left in a queue at the end.
    pub fn left_in(&self, queue: Name) -> impl Iterator<Item = &MessageLife> + Clone {
        let left = self.tally.accounts_in(queue).filter(|(it, _)| matches!(it.disposition, Some(Disposition::Left)));
        left.map(|(_, life)| life)
    }

    /// The client's broker at the end of settle, if that is outside the live core. Such a broker may keep its
    /// connections and answer heartbeats while it serves nothing, so the client has no reason to move.
    pub fn broker_outside_core(&self, client: Name) -> Option<Name> {
        self.ledger.connections.get(&client).copied().filter(|broker| !self.must_work(*broker))
    }

    /// Whether a node is in the live core, or runs outside it without a fault on itself or its links.
    pub fn must_work(&self, node: Name) -> bool {
        let state = self.ledger.settled();
        let mut faults = state.faults.values().filter(|fault| fault.ended.is_none());
        self.context.core.as_ref().is_none_or(|core| core.contains(&node))
            || (state.nodes.get(&node).is_some_and(|it| it.up && !it.paused)
                && !faults.any(|fault| ActiveFault::new(fault.kind, fault.target).involves(node)))
    }

    /// The queue's running consumers that the live core must serve.
    pub fn served_consumers(&self, queue: Name) -> Vec<Name> {
        let running = self.ledger.running_consumers(queue).into_iter();
        running.filter(|client| self.broker_outside_core(*client).is_none()).collect()
    }

    /// A violation that an earlier event caused.
    pub fn draft(&self, kind: &str, summary: String, (event, at): (EventId, u64)) -> ViolationDraft {
        ViolationDraft::at_end(self.end, None, kind, summary).caused_by(event, at)
    }
}

/// Violations at the end of a run. Those of one kind in one queue are reported as one finding, which names the first.
#[derive(Default)]
pub(crate) struct Grouped(Vec<(Name, &'static str, ViolationDraft)>);

impl Grouped {
    /// Counts a violation. `describe` is called for the first of its kind and queue.
    pub fn add(&mut self, queue: Name, kind: &'static str, describe: &dyn Fn(&str) -> ViolationDraft) {
        match self.0.iter_mut().find(|it| (it.0, it.1) == (queue, kind)) {
            Some((.., draft)) => draft.count += 1,
            None => self.0.push((queue, kind, describe(kind))),
        }
    }

    pub fn raise(self, findings: &mut Findings) {
        for (queue, _, mut draft) in self.0 {
            if draft.count > 1 {
                draft.summary += &format!(" ({} messages in all)", draft.count);
            }
            findings.raise(draft.in_queue(queue));
        }
    }
}

/// A check of one property over a run's events.
pub(crate) trait QueueOracle {
    /// Checks an event against the ledger before it. A change that a new leader reports again is left out.
    fn observe(&mut self, _event: &Event, _ledger: &Ledger, _findings: &mut Findings) {}

    /// Frees what the oracle keeps about messages that are no longer in the ledger.
    fn forget(&mut self, _ledger: &Ledger) {}

    /// Runs the checks that need the end of the run. The oracles after `liveness` judge single messages, and in a long run
    /// also get each set of finished ones, before it is forgotten.
    fn finish(&mut self, _ctx: &FinalContext, _findings: &mut Findings) {}
}

/// The least number of published messages after which the finished ones are forgotten again.
const FORGET_INTERVAL: usize = 1 << 14;

struct OracleSlot {
    id: QueueOracleId,
    oracle: Box<dyn QueueOracle>,
    stats: OracleStats,
}

/// No state of a queue broker explains a violation.
struct NoKnownCauses;

impl KnownCauses for NoKnownCauses {
    fn find(&self, _context: &Context, _oracle: &str, _draft: &ViolationDraft) -> Option<KnownCause> {
        #[cfg(test)]
        crate::tests::assert_is_listed(_oracle, _draft);
        None
    }
}

/// Judges one run on a queue broker.
pub struct QueueJudge {
    context: Context,
    pub(crate) tally: QueueTally,
    slots: Vec<OracleSlot>,
    /// The deadlines of `liveness`, if it runs and gets the events of all nodes.
    recovery: Option<Box<Recovery>>,
    changed_bodies: Vec<ChangedBody>,
    fates: Vec<FateRow>,
    harmed: Vec<judge::HarmedRecord>,
    /// The number of messages in the ledger at which the finished ones are forgotten; `None` if all keep their histories.
    forget_at: Option<usize>,
}

impl QueueJudge {
    /// Creates a judge with those of the `enabled` oracles that apply to this context.
    ///
    /// # Panics
    /// If the context has no queues, or a slug is not in [`plan::QUEUE_ORACLES`].
    pub fn new(context: Context, enabled: &[&str]) -> QueueJudge {
        let tally = empty_tally(&context);
        let queues = &tally.ledger.context;
        let parse =
            |slug: &&str| QueueOracleId::parse(slug).unwrap_or_else(|| panic!("`{slug}` is not an oracle of queues"));
        let slot =
            |id: QueueOracleId| OracleSlot { id, oracle: checks::create(id), stats: OracleStats::new(id.slug()) };
        let mut ids: Vec<QueueOracleId> = enabled.iter().map(parse).collect();
        // `liveness` must finish before the oracles that use its exemptions.
        sorted::sort(&mut ids);
        ids.retain(|id| checks::applies(*id, &context, queues));
        let has_deadlines = ids.contains(&QueueOracleId::Liveness) && queues.visibility == Visibility::All;
        let timeouts = queues.recovery.clone().filter(|_| has_deadlines);
        let recovery = timeouts.map(|timeouts| Box::new(Recovery::new(timeouts, context.core.is_none())));
        QueueJudge {
            context,
            tally,
            slots: ids.into_iter().map(slot).collect(),
            recovery,
            changed_bodies: Vec::new(),
            fates: Vec::new(),
            harmed: Vec::new(),
            forget_at: None,
        }
    }

    /// Checks the next event of the run, and appends its violations to `out`.
    #[inline]
    pub fn observe(&mut self, event: &Event, out: &mut Vec<Finding>) {
        let is_needed = match &event.kind {
            EventKind::ProgramWarned { .. } | EventKind::ConnectionClosed { .. } => true,
            EventKind::ConnectFailed { .. } | EventKind::RequestTimedOut { .. } => self.context.core.is_some(),
            kind => kind.is_judged() && Traffic::of(kind).is_none(),
        };
        if is_needed {
            self.dispatch(event, out);
        }
    }

    fn dispatch(&mut self, event: &Event, out: &mut Vec<Finding>) {
        let (context, tally) = (&self.context, &mut self.tally);
        if tally.ledger.state.queueing.is_repeated(&event.kind) {
            return;
        }
        // The other oracles work on the ledger at the end.
        let reads_events =
            |slot: &&mut OracleSlot| slot.id < QueueOracleId::Liveness || slot.id >= QueueOracleId::OutOfOrder;
        for OracleSlot { oracle, stats, .. } in self.slots.iter_mut().filter(reads_events) {
            oracle.observe(event, &tally.ledger, &mut Findings { stats, context, out, causes: &NoKnownCauses });
        }
        if let Some(recovery) = &mut self.recovery {
            recovery.observe(event, &tally.ledger);
        }
        tally.observe(event);
        if self.forget_at.is_some_and(|count| tally.ledger.messages.len() >= count) {
            self.forget(event);
        }
    }

    #[cold]
    fn forget(&mut self, event: &Event) {
        self.forget_at = None;
        if !self.is_regular() {
            return;
        }
        let end = &EndOfRun { now: event.at, last_event: event.id, ..EndOfRun::default() };
        let (context, slots) = (&self.context, &mut self.slots);
        self.tally.forget_finished(event.at, |tally| {
            let ctx = FinalContext { end, context, ledger: &tally.ledger, tally, changed_bodies: &[], is_stuck: false };
            let judges_messages =
                |slot: &&mut OracleSlot| slot.id > QueueOracleId::Liveness && slot.id <= QueueOracleId::OutOfOrder;
            let out = &mut Vec::new();
            for OracleSlot { oracle, stats, .. } in slots.iter_mut().filter(judges_messages) {
                oracle.finish(&ctx, &mut Findings { stats, context, out, causes: &NoKnownCauses });
            }
            let is_processed = |account| tally.fate(account).is_some_and(|it| it.fate == Fate::Processed);
            out.is_empty() && tally.accounts.iter().all(is_processed)
        });
        self.slots.iter_mut().for_each(|slot| slot.oracle.forget(&self.tally.ledger));
        // A backlog is examined again only when as many new messages have come.
        let kept = self.tally.ledger.messages.len();
        self.forget_at = Some(kept + kept.max(FORGET_INTERVAL));
    }

    /// Whether no oracle has found anything to explain, and no event has concerned a forgotten message.
    fn is_regular(&self) -> bool {
        self.slots.iter().all(|slot| slot.stats.violations + slot.stats.allowed == 0)
            && self.tally.agrees_with_finished()
    }
}

fn empty_tally(context: &Context) -> QueueTally {
    QueueTally::new(context.queues.as_ref().expect("the context is not that of a queue broker"))
}

impl ClusterJudge for QueueJudge {
    fn observe_range(&mut self, range: EventRange<'_>, findings: &mut Vec<Finding>) {
        // Each event of a queue broker is a range of its own.
        self.observe(range.first(), findings);
    }

    fn context(&self) -> &Context {
        &self.context
    }

    fn allow_forgetting(&mut self) {
        if finished::is_possible(&self.tally.ledger.context) {
            self.forget_at = Some(FORGET_INTERVAL);
        }
    }

    fn lacks_history(&self) -> bool {
        !self.tally.finished.is_empty() && !self.is_regular()
    }

    fn set_input_time(&mut self, ns: u64) {
        self.context.changed_input_time_ns = Some(ns);
    }

    fn withdraw_allowance(&mut self, slug: &'static str) {
        self.context.allow.remove(slug);
    }

    fn add_changed_body(&mut self, delivery: ChangedBody) {
        self.changed_bodies.push(delivery);
    }

    fn finish(&mut self, end: &EndOfRun, out: &mut Vec<Finding>) {
        let (context, tally) = (&self.context, &mut self.tally);
        tally.finish(end);
        let mut is_stuck = false;
        for OracleSlot { id, oracle, stats } in &mut self.slots {
            let ctx = FinalContext {
                end,
                context,
                ledger: &tally.ledger,
                tally,
                changed_bodies: &self.changed_bodies,
                is_stuck,
            };
            oracle.finish(&ctx, &mut Findings { stats, context, out, causes: &NoKnownCauses });
            if *id == QueueOracleId::Liveness {
                is_stuck = stats.violations + stats.allowed > 0;
                let of_queues = stats.exemptions.iter().filter(|exemption| exemption.group.is_none());
                tally.excused = of_queues.map(|exemption| exemption.partition.topic).collect();
            }
        }
        // A cluster that never recovers has missed its deadlines too, and is reported once. An allowed violation
        // covers no deadline of a step that has ended.
        self.recovery.iter_mut().filter(|_| is_stuck).for_each(|recovery| recovery.forget_unfinished());
        let liveness =
            self.slots.iter_mut().find(|slot| slot.id == QueueOracleId::Liveness && slot.stats.violations == 0);
        if let Some((recovery, OracleSlot { stats, .. })) = self.recovery.take().zip(liveness) {
            let mut findings = Findings { stats, context, out, causes: &NoKnownCauses };
            recovery.drafts().for_each(|draft| findings.raise(draft));
        }
        self.fates = tally.fate_rows();
        if self.slots.iter().any(|slot| slot.stats.violations > 0) {
            self.harmed = crate::harmed::list(tally);
        }
    }

    fn take_tally(&mut self) -> Box<dyn ClusterTally> {
        Box::new(std::mem::replace(&mut self.tally, empty_tally(&self.context)))
    }

    fn take_harmed(&mut self) -> Vec<judge::HarmedRecord> {
        std::mem::take(&mut self.harmed)
    }

    fn fates(&self) -> &[FateRow] {
        &self.fates
    }

    fn stats(&self) -> Vec<&OracleStats> {
        self.slots.iter().map(|slot| &slot.stats).collect()
    }
}
