//! Decides, for each accepted message and each queue or subscription that it should reach, whether it is safe or lost.

use plan::FaultType;
use trace::{DeadLetter, Name, RemovalReason, broker_id};

use super::{dead_letter_queue, loss, settings};
use crate::accounting::{Account, Disposition, is_acknowledgement, is_left, is_readable};
use crate::ledger::Ledger;
use crate::loss::{Loss, removed_without_rule};
use crate::rules::Rules;
use crate::{MessageLife, MessageStep, StepKind, programs};

/// Adds the accounts of the message with this index in the ledger.
pub fn add_accounts(ledger: &Ledger, message: usize, accounts: &mut Vec<Account>) {
    let (life, dead_letters) = (&ledger.messages[message], dead_letter_queue());
    let is_accepted = life.acceptance().is_some();
    let account = |queue, disposition| Account { message, queue, is_dead_letter: false, disposition };
    let first = accounts.len();
    let mut queues = life.queues.clone();
    if ledger.context.is_from_program(life) {
        programs::keep_observed(life, &mut queues);
    }
    for &queue in queues.iter().filter(|queue| is_member(ledger, life, **queue)) {
        accounts.push(account(queue, is_accepted.then(|| follow(ledger, life, queue))));
    }
    if accounts.len() == first {
        accounts.push(account(life.exchange, is_accepted.then_some(Disposition::Unselected)));
    }
    let was_moved = accounts[first..].iter().any(|it| matches!(it.disposition, Some(Disposition::DeadLettered(_))));
    if is_accepted && !life.queues.contains(&dead_letters) && (was_moved || was_read_as_dead_letter(life)) {
        accounts
            .push(Account { is_dead_letter: true, ..account(dead_letters, Some(follow(ledger, life, dead_letters))) });
    }
}

/// Whether a consumer or the final read found the message in `ActiveMQ.DLQ`.
pub fn was_read_as_dead_letter(life: &MessageLife) -> bool {
    life.steps_in(dead_letter_queue()).any(|step| step.is_receipt() || step.kind == StepKind::Drained)
}

/// False for the subscription of a node that `add-member` had not started yet, or that `remove-member` had stopped.
fn is_member(ledger: &Ledger, life: &MessageLife, queue: Name) -> bool {
    let subscription = ledger.context.topic_subscription(queue).filter(|_| life.steps_in(queue).next().is_none());
    let Some(subscription) = subscription else { return true };
    let last_start = ledger.subscription(queue, Name::new(&subscription.node), life.steps[0].event).map(|it| it.began);
    let is_removal = |fault: &state::FaultState| {
        fault.fault_type == Some(FaultType::RemoveMember)
            && fault.target.only_node() == Some(Name::new(&subscription.node))
            && life.acceptance().is_some_and(|accepted| fault.event < accepted.event)
            && last_start.is_none_or(|start| start < fault.event)
    };
    let was_removed = !subscription.durable && ledger.state.faults.values().any(is_removal);
    !was_removed && (!subscription.is_added || has_subscribed(ledger, life, queue))
}

/// Whether a client had attached to the queue before the message was sent.
fn has_subscribed(ledger: &Ledger, life: &MessageLife, queue: Name) -> bool {
    let mut all = ledger.history(queue).into_iter().flat_map(|history| history.subscriptions.values()).flatten();
    all.any(|subscription| subscription.began < life.steps[0].event)
}

fn follow(ledger: &Ledger, life: &MessageLife, queue: Name) -> Disposition {
    if ledger.context.is_undeclared(queue)
        && let Some(disposition) = programs::follow_undeclared(ledger, life, queue)
    {
        return disposition;
    }
    if life.steps_in(queue).any(|step| is_acknowledgement(ledger, step)) {
        return Disposition::Consumed;
    }
    if is_left(ledger, life, queue) {
        return Disposition::Left;
    }
    let is_dead_letter = !life.queues.contains(&queue);
    let rules =
        Rules { ledger, life, queue, spec: ledger.context.queue(queue), entered_at: life.steps[0].at, is_dead_letter };
    // A removal that the primary had not stored is undone by the next one.
    let last_move = life.steps_in(queue).rfind(|it| matches!(it.kind, StepKind::Removed(..) | StepKind::Recovered));
    if let Some(removal @ MessageStep { kind: StepKind::Removed(reason, _), .. }) = last_move {
        return follow_removal(&rules, removal, *reason);
    }
    let has_steps = life.steps_in(queue).next().is_some();
    if ledger.context.topic_subscription(queue).is_some() && !has_steps && !has_subscribed(ledger, life, queue) {
        return Disposition::BeforeSubscription;
    }
    if !is_readable(ledger, queue) {
        return Disposition::Unreadable(queue);
    }
    if let Some(removal @ MessageStep { kind: StepKind::Removed(reason, _), .. }) = infer_removal(&rules) {
        let disposition = follow_removal(&rules, &removal, reason);
        if !matches!(disposition, Disposition::Lost(_)) {
            return disposition;
        }
    }
    // A primary does not store such a message, so the next one cannot take the acknowledgement of work that was under way.
    let is_stored = ledger.context.is_persistent(life) && !ledger.context.is_non_durable_subscription(queue);
    if !is_stored && life.count(queue, StepKind::Processed) > 0 {
        return Disposition::Consumed;
    }
    loss::missing(ledger, life, queue).map_or(Disposition::Left, lost)
}

fn lost(loss: Loss) -> Disposition {
    Disposition::Lost(Box::new(loss))
}

/// Without the brokers' events: the removal that a rule can have made before the run ended.
fn infer_removal(rules: &Rules) -> Option<MessageStep> {
    let (ledger, life) = (rules.ledger, rules.life);
    let last = life.steps_in(rules.queue).next_back().unwrap_or(&life.steps[0]);
    let removal =
        |reason| MessageStep { kind: StepKind::Removed(reason, DeadLetter::No), at: ledger.state.at, ..*last };
    let mut reasons = [RemovalReason::Rejected, RemovalReason::Expired].into_iter();
    reasons.find(|reason| !ledger.context.sees_brokers() && permits(rules, &removal(*reason), *reason)).map(removal)
}

fn permits(rules: &Rules, removal: &MessageStep, reason: RemovalReason) -> bool {
    let (context, queue) = (&rules.ledger.context, rules.queue);
    match reason {
        RemovalReason::Rejected => {
            // The real Java client does not tell its application of a duplicate that it rejects.
            let may_be_suppressed =
                |it: &MessageStep| !context.sees_brokers() && it.is_receipt() && context.is_jms(it.node);
            rules.permit(reason, removal.at, 0)
                || rules.life.steps_in(queue).any(|it| it.kind == StepKind::Suppressed || may_be_suppressed(it))
        }
        RemovalReason::MaxLength => {
            context.is_non_durable_subscription(queue)
                && rules.ledger.backlog_before(removal) > settings(context).pending_limit
        }
        RemovalReason::Expired => rules.permit(reason, removal.at, 0),
        RemovalReason::Acked | RemovalReason::DeliveryLimit | RemovalReason::Purged => false,
    }
}

fn follow_removal(rules: &Rules, removal: &MessageStep, reason: RemovalReason) -> Disposition {
    let (ledger, life, queue) = (rules.ledger, rules.life, rules.queue);
    let is_non_durable = ledger.context.is_non_durable_subscription(queue);
    let is_moved = ledger.context.is_persistent(life)
        && queue != dead_letter_queue()
        && !(is_non_durable && reason == RemovalReason::Rejected);
    if !permits(rules, removal, reason) {
        let is_early = reason == RemovalReason::Expired && rules.permit(reason, u64::MAX / 2, 0);
        if is_early && !has_clock_fault(ledger, life, removal) {
            return lost(loss::expired_without_clock_fault(removal));
        }
        // A dead letter is safe even if a clock made it expire early.
        if !(is_early && is_moved) {
            return lost(removed_without_rule(rules, removal, reason));
        }
    }
    match (is_moved, reason) {
        (false, RemovalReason::MaxLength) => lost(loss::over_pending_limit(removal)),
        (false, _) => Disposition::Dropped(reason),
        (true, _) => match follow(ledger, life, dead_letter_queue()) {
            // The subscription has no copy in the store from which the next primary could repeat the move.
            Disposition::Lost(loss) if is_non_durable => lost(loss::not_durable(queue, loss.event)),
            failure @ (Disposition::Lost(_) | Disposition::Unreadable(_)) => failure,
            _ => Disposition::DeadLettered(reason),
        },
    }
}

/// Whether a fault had moved the clock of a node that handled the message, or of any broker, before the removal.
pub fn has_clock_fault(ledger: &Ledger, life: &MessageLife, removal: &MessageStep) -> bool {
    let is_involved = |node: Name| broker_id(node).is_some() || life.steps.iter().any(|step| step.node == node);
    let mut faults = ledger.state.faults.values().filter(|fault| fault.fault_type == Some(FaultType::Clock));
    faults.any(|it| it.event < removal.event && it.target.nodes().any(is_involved))
}

/// Whether the producer audit must recognise the message when its producer sends it again.
pub fn is_audited(ledger: &Ledger, life: &MessageLife) -> bool {
    let context = &ledger.context;
    settings(context).audited_producers >= ledger.state.queueing.publishers.len() as u64
        && life.publisher.is_some_and(|node| context.is_jms(node))
        && !context.is_from_program(life)
        && context.is_persistent(life)
}

/// The steps that prove a copy of the message in the queue.
///
/// Clients cannot tell a second copy from a delivery by a new primary. So without the brokers' events, a repeated delivery
/// counts as a copy only if the message was sent again by a client whose repeats the broker does not recognise.
pub fn copies<'a>(ledger: &Ledger, life: &'a MessageLife, queue: Name) -> Vec<&'a MessageStep> {
    if ledger.context.sees_brokers() {
        return life.steps_in(queue).filter(|step| step.kind == StepKind::Enqueued).collect();
    }
    let most = if is_audited(ledger, life) { 1 } else { life.attempts() };
    life.steps_in(queue).filter(|step| step.is_unmarked_receipt()).take(most).collect()
}
