//! Explains why ActiveMQ has lost a message, with a signature that tells hazards and bugs apart.

use trace::{EventId, Name, broker_id};

use crate::queue::ledger::{Ledger, Occurrence};
use crate::queue::loss::{AUTO_ACK, Loss, has_auto_ack};
use crate::queue::{MessageLife, MessageStep, StepKind};

pub fn over_pending_limit(removal: &MessageStep) -> Loss {
    let why = "the subscriber was too slow, and over constantPendingMessageLimitStrategy.limit the broker discards the oldest \
               messages";
    Loss::at_step("pending-limit", why, removal)
}

pub fn not_durable(queue: Name, event: (EventId, u64)) -> Loss {
    let why =
        format!("the subscription {queue} is not durable, and keeps no messages while its consumer is not attached");
    Loss { kind: "not-durable", why, event }
}

/// The loss of a message that is not in its queue, and that the queue did not report as removed. `None` if the message was
/// still in a subscription that ended only because the run did.
pub fn missing(ledger: &Ledger, life: &MessageLife, queue: Name) -> Option<Loss> {
    let accepted = life.acceptance().expect("only an accepted message can be lost");
    let is_sent_in_vain = accepted.kind == StepKind::SentUnconfirmed && !life.steps.iter().any(is_handling);
    if is_sent_in_vain && ledger.context.sees_brokers() {
        let why = "the jms client sends a message that is not persistent without waiting for a response, and no primary got it";
        return Some(Loss::at_step("async-send", why, accepted));
    }
    match life.steps_in(queue).rfind(|step| matches!(step.kind, StepKind::Enqueued | StepKind::Recovered)) {
        Some(enqueued) => vanished(ledger, life, queue, enqueued),
        None if ledger.context.sees_brokers() => Some(never_enqueued(ledger, life, queue, accepted)),
        None => unseen_by_clients(ledger, life, queue, accepted),
    }
}

/// Whether a broker took a decision about the sent message with this step.
fn is_handling(step: &MessageStep) -> bool {
    broker_id(step.node).is_some()
        && matches!(step.kind, StepKind::Enqueued | StepKind::Refused(_) | StepKind::Suppressed)
}

/// The loss of a message that was in its queue at the step `enqueued`.
fn vanished(ledger: &Ledger, life: &MessageLife, queue: Name, enqueued: &MessageStep) -> Option<Loss> {
    let change = end_of_service(ledger, enqueued);
    if ledger.context.is_non_durable_subscription(queue) {
        let deletions = ledger.history(queue).into_iter().flat_map(|history| &history.deletions);
        let ends = deletions.copied().filter(|it| it.event > enqueued.event).chain(change);
        let end = ends.min_by_key(|it| it.event).filter(|it| it.event < ledger.settled().last)?;
        return Some(not_durable(queue, (end.event, end.at)));
    }
    Some(match (change, ledger.overlapping_write) {
        (Some(change), _) if !ledger.context.is_persistent(life) => transient(change),
        (_, Some(write)) => {
            Loss::at("two-primaries", "two brokers wrote to the store, and overwrote each other", write)
        }
        (Some(change), _) => {
            Loss::at("accepted/after-failover", format!("the next primary's {queue} lacks it"), change)
        }
        (None, _) => unexplained(enqueued),
    })
}

fn transient(change: Occurrence) -> Loss {
    Loss::at("transient", "it is not persistent, so only the primary had it, and the primary changed", change)
}

fn unexplained(step: &MessageStep) -> Loss {
    Loss::at_step("accepted/unexplained", "no consumer acknowledged it, and the queue does not have it", step)
}

/// The first event after the step by which its broker ceased to be the primary.
fn end_of_service(ledger: &Ledger, step: &MessageStep) -> Option<Occurrence> {
    let stop = ledger.stops.iter().find(|it| it.name == step.node && it.event > step.event);
    let own_takeover = takeover_before(ledger, step);
    let successor = ledger.takeovers.iter().find(|it| it.event > own_takeover);
    stop.into_iter().chain(successor).min_by_key(|it| it.event).copied()
}

/// The event by which the step's broker became the primary.
fn takeover_before(ledger: &Ledger, step: &MessageStep) -> EventId {
    let takeover = ledger.takeovers.iter().rfind(|it| it.name == step.node && it.event < step.event);
    takeover.map_or(EventId::ROOT, |it| it.event)
}

fn never_enqueued(ledger: &Ledger, life: &MessageLife, queue: Name, accepted: &MessageStep) -> Loss {
    let handlings = || life.steps.iter().filter(|step| is_handling(step));
    if let Some(step) = handlings().find(|step| life.queues.contains(&queue) && !existed(ledger, life, queue, step)) {
        match ledger.context.topic_subscription(queue) {
            Some(subscription) if !subscription.durable => return not_durable(queue, absence(ledger, queue, step)),
            None if !life.exchange.as_str().is_empty() => {
                return no_consumer_queue(queue, absence(ledger, queue, step));
            }
            _ => {}
        }
    }
    let change = handlings().next().and_then(|step| end_of_service(ledger, step));
    match change.filter(|_| !ledger.context.is_persistent(life)) {
        Some(change) => transient(change),
        None if handlings().any(|step| step.kind == StepKind::Suppressed) => Loss::at_step(
            "accepted/taken-for-duplicate",
            "the broker took it for a duplicate, but had never stored it",
            accepted,
        ),
        None => Loss::at_step("accepted/never-enqueued", format!("it never entered {queue}"), accepted),
    }
}

fn no_consumer_queue(queue: Name, event: (EventId, u64)) -> Loss {
    let why = format!(
        "a virtual topic copies only to queues that exist, and {queue} did not: a queue that never held a persistent message \
         is gone after a change of primary, until its consumer is back"
    );
    Loss { kind: "no-consumer-queue", why, event }
}

/// Whether the step's broker must have had the queue for all the time in which the message can have arrived.
fn existed(ledger: &Ledger, life: &MessageLife, queue: Name, step: &MessageStep) -> bool {
    let Some(history) = ledger.history(queue) else { return false };
    let takeover = takeover_before(ledger, step);
    let is_open = |opening: &Occurrence| {
        let is_deleted = history.deletions.iter().any(|it| (opening.event..step.event).contains(&it.event));
        opening.name == step.node && (takeover..life.steps[0].event).contains(&opening.event) && !is_deleted
    };
    history.stored.is_some_and(|stored| stored < takeover) || history.leaders.iter().any(|(it, _)| is_open(it))
}

/// The last deletion of the queue, or change of primary, before the step.
fn absence(ledger: &Ledger, queue: Name, step: &MessageStep) -> (EventId, u64) {
    let deletions = ledger.history(queue).into_iter().flat_map(|history| &history.deletions);
    let causes = deletions.chain(ledger.takeovers.iter().skip(1)).filter(|it| it.event < step.event);
    causes.map(|it| (it.event, it.at)).max().unwrap_or((step.event, step.at))
}

/// The most likely cause, without the brokers' events.
fn unseen_by_clients(ledger: &Ledger, life: &MessageLife, queue: Name, accepted: &MessageStep) -> Option<Loss> {
    let (context, history) = (&ledger.context, ledger.history(queue));
    let mut stops = ledger.stops.iter().copied().filter(|stop| broker_id(stop.name).is_some());
    if context.is_non_durable_subscription(queue) {
        let subscriptions = history.into_iter().flat_map(|it| it.subscriptions.values()).flatten();
        let is_interrupted = subscriptions.filter_map(|it| it.ended).any(|ended| ended < ledger.settled().last);
        return is_interrupted.then(|| not_durable(queue, (accepted.event, accepted.at)));
    }
    let is_copied = !life.exchange.as_str().is_empty() && context.topic_subscription(queue).is_none();
    let is_before_storing =
        |stop: &Occurrence| history.and_then(|it| it.stored).is_none_or(|stored| stop.event < stored);
    if let Some(stop) = stops.clone().find(|it| is_copied && it.event < accepted.event && is_before_storing(it)) {
        return Some(no_consumer_queue(queue, (stop.event, stop.at)));
    }
    Some(match stops.find(|stop| stop.event > life.steps[0].event) {
        Some(stop) if !context.is_persistent(life) => transient(stop),
        _ if accepted.kind == StepKind::SentUnconfirmed => {
            Loss::at_step("async-send", "the jms client sent it without waiting for a response", accepted)
        }
        _ if has_auto_ack(ledger, queue) => Loss::at_step("auto-ack", AUTO_ACK, accepted),
        _ => unexplained(accepted),
    })
}
