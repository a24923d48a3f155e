//! Decides, for each confirmed message and each queue that it should reach, whether the message is safe or lost.
//!
//! A message is lost unless there is evidence that it is not. Counts, fates and `lost-write` all use this one decision.

use plan::Ack;
use sorted::Set;
use trace::{DrainOutcome, Name, RemovalReason, Settlement};

use super::ledger::Ledger;
use super::loss::Loss;
use super::{MessageLife, MessageStep, StepKind, programs};

/// The outcome of a confirmed message in one queue.
#[derive(Clone, Debug)]
pub(crate) enum Disposition {
    /// A consumer acknowledged the message, or received it with automatic acknowledgement.
    Consumed,
    /// The message is still in the queue.
    Left,
    /// The queue still holds the message as an at-least-once dead letter.
    Held,
    /// The message is accounted for in every queue that its dead-letter exchange routes it to.
    DeadLettered(RemovalReason),
    /// A rule of the scenario dropped the message.
    Dropped(RemovalReason),
    /// The queue was deleted as its declaration or an operator orders, for this reason of `QueueDeleted`.
    Deleted(Name),
    /// A request to the management API removed the message, with this explanation.
    Managed(&'static str),
    /// No subscription of ActiveMQ's topic is to get the message.
    Unselected,
    /// The message was sent to ActiveMQ's topic before the subscription's consumer first attached.
    BeforeSubscription,
    /// The final read of this queue failed, which proves nothing.
    Unreadable(Name),
    /// The message went to a queue or exchange that only a program declares, and its outcome there is unknown.
    Unchecked,
    Lost(Box<Loss>),
}

/// One message in one queue.
pub(crate) struct Account {
    /// The index in [`Ledger::messages`].
    pub message: usize,
    /// The queue, or the exchange of a message that is routed nowhere.
    pub queue: Name,
    /// Whether the message was routed to the queue only as a dead letter.
    pub is_dead_letter: bool,
    /// `None` if the publisher got no confirm, and so was promised nothing.
    pub disposition: Option<Disposition>,
}

impl Account {
    /// Whether the message counts as lost. `excused` has the queues that provably cannot recover.
    pub fn is_lost(&self, excused: &Set<Name>) -> bool {
        match &self.disposition {
            Some(Disposition::Lost(_)) => true,
            Some(Disposition::Unreadable(queue)) => !excused.contains(queue),
            _ => false,
        }
    }
}

/// The accounts of all published messages. Those of one message are adjacent.
pub(crate) fn compute(ledger: &Ledger) -> Vec<Account> {
    let mut accounts = Vec::with_capacity(ledger.messages.len());
    for (message, _) in ledger.messages.values().enumerate().filter(|(_, life)| life.publisher.is_some()) {
        match programs::unrouted_account(ledger, message) {
            Some(account) => accounts.push(account),
            None => ledger.context.broker.add_accounts(ledger, message, &mut accounts),
        }
    }
    accounts
}

/// Whether the final read found the message, or could not have: the message came later, or a consumer holds it.
pub(crate) fn is_left(ledger: &Ledger, life: &MessageLife, queue: Name) -> bool {
    if life.count(queue, StepKind::Drained) > 0 {
        return true;
    }
    let Some((DrainOutcome::Complete, read)) = ledger.final_read(queue) else { return false };
    let is_move = |step: &&MessageStep| {
        matches!(step.kind, StepKind::Enqueued | StepKind::Recovered | StepKind::Requeued | StepKind::Removed(..))
    };
    match life.steps_in(queue).rfind(is_move) {
        Some(MessageStep { kind: StepKind::Removed(..), .. }) => false,
        Some(step) if step.event > read => true,
        _ => !ledger.holders(life, queue, read).is_empty() || life.acceptance().is_some_and(|it| it.event > read),
    }
}

/// Whether the final read proves which messages the queue holds. A subscription that is not durable holds none by then.
pub(crate) fn is_readable(ledger: &Ledger, queue: Name) -> bool {
    ledger.context.is_non_durable_subscription(queue)
        || matches!(ledger.final_read(queue), Some((DrainOutcome::Complete | DrainOutcome::Missing, _)))
}

/// Whether a consumer took the responsibility for the message with this step.
pub(crate) fn is_acknowledgement(ledger: &Ledger, step: &MessageStep) -> bool {
    step.kind == StepKind::Settled(Settlement::Ack)
        || (step.is_receipt() && ledger.context.ack_mode(step.node) == Ack::Auto)
}

/// The steps that prove a copy of the message in the queue, without those that it got as a dead letter.
pub(crate) fn copies<'a>(ledger: &Ledger, life: &'a MessageLife, queue: Name) -> Vec<&'a MessageStep> {
    ledger.context.broker.copies(ledger, life, queue)
}
