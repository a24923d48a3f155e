//! The part of `liveness` that checks the time of each recovery, while faults last and after they have ended.
//!
//! Once a second, `cluster` and `clients` list the steps for which somebody waits although the nodes that are really
//! healthy could take them. A step that stays in the list beyond its deadline is a violation, `recovery/STEP`. Each
//! deadline starts when the step before it is done, so a failure is reported once, at its first step.
//!
//! Sources: the timers of Ra, of Erlang's distribution and of both brokers' heartbeats; the measurements in docs/rabbitmq.md.
//! Legal: all waiting on a minority, behind a slow or one-way link, in a partial partition, during an alarm, and for a frozen
//! primary of ActiveMQ.
//! Not checked: RabbitMQ 3.10; programs; the time that a client needs to reconnect; settle with a live core.

mod clients;
mod cluster;
mod connections;
mod faults;
mod health;
mod timeouts;

use sorted::Map;
use trace::{Event, EventId, EventKind, Name, Phase, PublishFailure};

use self::clients::ClientCheck;
use self::connections::Connections;
use self::health::Health;
pub use self::timeouts::RecoveryTimeouts;
use self::timeouts::SECOND;
use super::ledger::Ledger;
use super::rules::rejects_when_full;
use crate::finding::ViolationDraft;

/// A step of a recovery.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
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
struct Wait {
    subject: Subject,
    from: u64,
    limit: u64,
}

impl Wait {
    fn new(step: Step, queue: Option<Name>, client: Option<Name>, from: u64, limit: u64) -> Wait {
        Wait { subject: Subject { step, queue, client }, from, limit }
    }
}

/// The deadlines of one run.
pub(super) struct Recovery {
    timeouts: RecoveryTimeouts,
    /// Whether settle heals every fault. With a live core it heals parts of faults, which no event shows.
    judges_settle: bool,
    health: Health,
    connections: Connections,
    /// The time of the next check; `None` outside the phases that are judged.
    next_check: Option<u64>,
    /// The time from which each awaited step has been possible without a break.
    waiting: Map<Subject, u64>,
    /// The first missed deadline of each signature.
    overdue: Map<&'static str, ViolationDraft>,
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
            self.waiting.retain(|subject, _| !subject.is_progress(event, ledger));
        }
    }

    fn check(&mut self, event: &Event, ledger: &Ledger) {
        let now = event.at;
        let (Recovery { health, connections, timeouts, .. }, mut waits) = (&*self, Vec::new());
        let serving = match ledger.context.is_activemq() {
            true => cluster::check_activemq(&ledger.state, health, timeouts, &mut waits),
            false => cluster::check_rabbitmq(&ledger.state, health, timeouts, &mut waits),
        };
        if let Some(serving) = &serving {
            ClientCheck { ledger, health, connections, timeouts, serving }.add_waits(&mut waits);
        }
        let earlier = std::mem::take(&mut self.waiting);
        for Wait { subject, from, limit } in waits {
            let from = from.max(earlier.get(&subject).copied().unwrap_or(now));
            self.waiting.insert(subject, from);
            let limit = limit + self.timeouts.slack;
            if now > from + limit {
                let (signature, problem) = subject.describe(ledger);
                let summary = format!("{problem}; this has lasted for more than the limit of {}s", limit / SECOND);
                let fault = ledger.state.faults.values().map(|it| it.event).max().unwrap_or(EventId::ROOT);
                let draft = ViolationDraft::at(event, None, format!("recovery/{signature}"), summary);
                self.overdue.entry(signature).or_insert(draft.with_evidence([fault]));
            }
        }
    }

    /// The deadlines that were missed. The evidence of each is the last fault before it.
    pub fn drafts(self) -> impl Iterator<Item = ViolationDraft> {
        self.overdue.into_iter().map(|(_, draft)| draft)
    }
}

impl Subject {
    /// Whether the event ends the wait, or starts it anew.
    fn is_progress(&self, event: &Event, ledger: &Ledger) -> bool {
        use EventKind as K;
        let is_client = self.client == Some(event.node);
        match (self.step, &event.kind) {
            (Step::Takeover, K::StoreLockChanged { .. }) => true,
            (Step::Election | Step::Takeover | Step::Requeue(_), _) => false,
            (_, K::ConnectionOpened { .. } | K::AmqpException { .. } | K::AmqpError { .. }) => is_client,
            (Step::Confirm, K::MessageConfirmed { .. } | K::MessageSentUnconfirmed { .. }) => is_client,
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
    fn describe(&self, ledger: &Ledger) -> (&'static str, String) {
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
                let (signature, response) =
                    (ledger.context.words("unconfirmed", "unanswered"), ledger.context.words("confirm", "response"));
                (signature, format!("{client} gets no {response}, {healthy}"))
            }
            Step::Subscribe => ("unsubscribed", format!("{client} cannot subscribe to {queue}, {healthy}")),
            Step::Cancel => {
                ("consumer-forgotten", format!("{client} is not cancelled, although {queue} has no such consumer"))
            }
            Step::Deliver => {
                ("no-deliveries", format!("{client} is idle and gets none of the messages in {queue}, {healthy}"))
            }
        }
    }
}
