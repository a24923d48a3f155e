//! The part of `liveness` that checks the time of each recovery, while faults last and after they have ended.
//!
//! Once a second, the broker's rules and `clients` list the steps for which somebody waits although the nodes that are really
//! healthy could take them. A step that stays in the list beyond its deadline is a violation, `recovery/STEP`. Each
//! deadline starts when the step before it is done, so a failure is reported once, at its first step.
//!
//! Sources: the timers of Ra, of Erlang's distribution and of both brokers' heartbeats;
//! the measurements in benches/real-time/README.md.
//! Legal: all waiting on a minority, behind a slow or one-way link, in a partial partition, during an alarm, and for a frozen
//! primary of ActiveMQ.
//! Not checked: RabbitMQ 3.10; programs; the time that a client needs to reconnect; settle with a live core.

mod clients;
mod connections;
mod health;
mod timer;
mod used_queues;

use judge::{RecoveryTimeouts, ViolationDraft};
use sorted::Map;
use trace::{Event, EventId, EventKind, Name, Phase, PublishFailure};

use self::clients::ClientCheck;
use self::connections::Connections;
pub(crate) use self::health::TimedHealth;
use self::timer::{Progress, Timer};
use super::StepKind;
use super::broker::Texts;
use super::ledger::Ledger;
use super::rules::rejects_when_full;

/// One second, in nanoseconds.
pub(crate) const SECOND: u64 = 1_000_000_000;

/// A step of a recovery.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Step {
    /// A Raft group elects a leader.
    Election,
    /// A broker of ActiveMQ becomes the primary.
    Takeover,
    /// A queue takes back the messages of the consumer with this id.
    Requeue(u64),
    /// A publisher gets a confirm.
    Confirm,
    /// A consumer's request to subscribe gets a response.
    Subscribe,
    /// A consumer learns that its subscription has ended.
    Cancel,
    /// An idle consumer gets a message.
    Deliver,
}

/// A step, with the queue and the client that wait for it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Subject {
    step: Step,
    queue: Option<Name>,
    client: Option<Name>,
}

/// A step that is possible from the time `from`, and then takes at most `limit` and the slack. Times are in nanoseconds.
pub(crate) struct Wait {
    subject: Subject,
    from: u64,
    limit: u64,
}

impl Wait {
    pub fn new(step: Step, queue: Option<Name>, client: Option<Name>, from: u64, limit: u64) -> Wait {
        Wait { subject: Subject { step, queue, client }, from, limit }
    }
}

/// The brokers that must serve clients, such as a connected majority, or a primary with its store.
pub(crate) struct ServingBrokers {
    pub brokers: Vec<Name>,
    /// The time from which they are healthy and connected, and all other brokers of RabbitMQ are silent.
    pub since: u64,
    /// The time by which they have closed their connections to the other brokers.
    pub disconnected_by: u64,
    /// The leader of each queue that they serve.
    pub leaders: Map<Name, Name>,
}

/// The deadlines of one run.
pub(super) struct Recovery {
    timeouts: RecoveryTimeouts,
    /// Whether settle heals every fault. With a live core it heals parts of faults, which no event shows.
    judges_settle: bool,
    health: TimedHealth,
    connections: Connections,
    /// The time of the next check; `None` outside the phases that are judged.
    next_check: Option<u64>,
    /// The awaited steps that have been possible without a break.
    waiting: Map<Subject, Timer>,
    /// The first missed deadline of each step, in the order of time.
    overdue: Vec<(Subject, ViolationDraft)>,
}

impl Recovery {
    pub fn new(timeouts: RecoveryTimeouts, judges_settle: bool) -> Recovery {
        let (health, connections, waiting, overdue) = Default::default();
        Recovery { timeouts, judges_settle, health, connections, next_check: None, waiting, overdue }
    }

    /// Takes an event, and the ledger before it.
    pub fn observe(&mut self, event: &Event, ledger: &Ledger) {
        if self.next_check.is_some_and(|at| at <= event.at) {
            self.next_check = Some(event.at + SECOND);
            self.check(event, ledger);
        }
        if let EventKind::PhaseBegan { phase } = event.kind {
            let is_judged = phase == Phase::Chaos || (phase == Phase::Settle && self.judges_settle);
            self.next_check = is_judged.then_some(event.at);
        }
        self.health.observe(event, &self.timeouts);
        self.connections.observe(event, ledger);
        if !self.waiting.is_empty() {
            self.waiting.retain(|subject, timer| {
                let progress = subject.progress(event, ledger, &self.health);
                progress.is_none_or(|progress| timer.advance(progress, event.at, self.timeouts.round))
            });
        }
    }

    fn check(&mut self, event: &Event, ledger: &Ledger) {
        let now = event.at;
        let (Recovery { health, connections, timeouts, .. }, mut waits) = (&*self, Vec::new());
        let serving = ledger.context.broker.find_serving(&ledger.state, health, timeouts, &mut waits);
        if let Some(serving) = &serving {
            ClientCheck { ledger, health, connections, timeouts, serving }.add_waits(&mut waits);
        }
        let earlier = std::mem::take(&mut self.waiting);
        for Wait { subject, from, limit } in waits {
            let mut timer = earlier.get(&subject).copied().unwrap_or(Timer { from: now, advanced_at: None });
            // No rate holds while a fault has an effect, or a client's request may wait for its timeout.
            if from > timer.from || (limit > 0 && subject.client.is_some()) {
                timer.from = from.max(timer.advanced_at.take().unwrap_or(timer.from));
            }
            self.waiting.insert(subject, timer);
            let limit = limit + self.timeouts.slack;
            if now > timer.from + limit && self.overdue.iter().all(|(known, _)| *known != subject) {
                let is_slow = subject.client.is_some() && timer.advanced_at > Some(timer.from);
                let (signature, problem) = subject.describe(ledger, is_slow);
                let summary = format!("{problem}; this has lasted for more than the limit of {}s", limit / SECOND);
                let fault = ledger.state.faults.values().map(|it| it.event).max().unwrap_or(EventId::ROOT);
                let draft = ViolationDraft::at(event, None, format!("recovery/{signature}"), summary);
                self.overdue.push((subject, draft.with_evidence([fault])));
            }
        }
    }

    /// Drops the missed deadlines of the steps that are still awaited.
    pub fn forget_unfinished(&mut self) {
        self.overdue.retain(|(subject, _)| !self.waiting.contains_key(subject));
    }

    /// The first missed deadline of each signature. The evidence of each is the last fault before it.
    pub fn drafts(self) -> impl Iterator<Item = ViolationDraft> {
        let mut drafts: Vec<ViolationDraft> = self.overdue.into_iter().map(|(_, draft)| draft).collect();
        sorted::sort_by(&mut drafts, |a, b| a.kind.cmp(&b.kind));
        drafts.dedup_by(|a, b| a.kind == b.kind);
        drafts.into_iter()
    }
}

impl Subject {
    /// The effect of an event on this step's deadline.
    fn progress(&self, event: &Event, ledger: &Ledger, health: &TimedHealth) -> Option<Progress> {
        use EventKind as K;
        let is_client = self.client == Some(event.node);
        let step_since = |message: u64, kinds: &[StepKind]| {
            let steps = ledger.messages.get(&message).into_iter().flat_map(|life| &life.steps);
            Progress::Step(steps.rev().find(|step| kinds.contains(&step.kind)).map_or(event.at, |step| step.at))
        };
        match (self.step, &event.kind) {
            // A healthy broker that takes and loses the lock again and again does not restart the deadline.
            (Step::Takeover, &K::StoreLockChanged { holder, .. }) => {
                Some(health.reachable_since(event.node, holder).map_or(Progress::Restart, Progress::Step))
            }
            (Step::Confirm, &K::MessageConfirmed { message }) if is_client => {
                Some(step_since(message, &[StepKind::Published]))
            }
            (Step::Deliver, &K::MessageReceived { queue, message, .. }) if is_client && self.queue == Some(queue) => {
                Some(step_since(message, &[StepKind::Enqueued, StepKind::Requeued, StepKind::Recovered]))
            }
            (Step::Deliver, &K::MessageSettled { queue, .. }) if is_client && self.queue == Some(queue) => {
                Some(Progress::Busy)
            }
            _ => self.is_restarted_by(event, ledger).then_some(Progress::Restart),
        }
    }

    /// Whether the event ends the wait, or starts it anew.
    fn is_restarted_by(&self, event: &Event, ledger: &Ledger) -> bool {
        use EventKind as K;
        let is_client = self.client == Some(event.node);
        match (self.step, &event.kind) {
            (Step::Election | Step::Takeover | Step::Requeue(_), _) => false,
            (_, K::ConnectionOpened { .. } | K::AmqpException { .. } | K::AmqpError { .. }) => is_client,
            (Step::Confirm, K::MessageSentUnconfirmed { .. }) => is_client,
            (Step::Confirm, K::AlarmChanged { .. }) => true,
            (Step::Confirm, &K::PublishFailed { message, reason, .. }) if is_client => {
                let mut queues = ledger.messages.get(&message).into_iter().flat_map(|life| &life.queues);
                let may_be_full = queues.any(|queue| ledger.context.queue(*queue).is_some_and(rejects_when_full));
                reason == PublishFailure::Returned || may_be_full
            }
            (
                _,
                K::MessageReceived { queue, .. }
                | K::DuplicateSuppressed { queue, .. }
                | K::SubscriptionStarted { queue, .. },
            ) => is_client && self.queue == Some(*queue),
            // Another consumer may be the active one.
            (Step::Deliver, &K::MessageAssigned { queue, .. }) => {
                self.queue == Some(queue)
                    && ledger.context.queue(queue).is_some_and(super::checks::has_single_active_consumer)
            }
            _ => false,
        }
    }

    /// The end of the signature, and the problem as a sentence.
    fn describe(&self, ledger: &Ledger, is_slow: bool) -> (&'static str, String) {
        let queue = self.queue.map_or("the metadata store", |queue| queue.as_str());
        let client = self.client.map_or("", |client| client.as_str());
        let healthy = "although its path to the queue is healthy";
        match self.step {
            Step::Election => ("no-leader", format!("{queue} has no leader in a connected majority of its members")),
            Step::Takeover => (
                "no-takeover",
                "no broker takes over, although one reaches the store and no other can keep the lock".into(),
            ),
            Step::Requeue(_) => {
                ("not-requeued", format!("{queue} leaves messages with a consumer of {client} that is gone"))
            }
            Step::Confirm => {
                let Texts { no_outcome, response, .. } = *ledger.context.texts();
                let amount = if is_slow { format!("too few {response}s") } else { format!("no {response}") };
                (no_outcome, format!("{client} gets {amount}, {healthy}"))
            }
            Step::Subscribe => ("unsubscribed", format!("{client} cannot subscribe to {queue}, {healthy}")),
            Step::Cancel => {
                ("consumer-forgotten", format!("{client} is not cancelled, although {queue} has no such consumer"))
            }
            Step::Deliver => {
                let amount = if is_slow { "too few" } else { "none" };
                ("no-deliveries", format!("{client} is idle and gets {amount} of the messages in {queue}, {healthy}"))
            }
        }
    }
}
