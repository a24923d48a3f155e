//! Words the steps of the messages of a queue broker, in words that fit RabbitMQ and ActiveMQ alike.

use std::collections::{BTreeMap, BTreeSet};

use queue_oracle::{MessageStep, StepKind};
use trace::{Abandonment, DeadLetter, Event, EventKind, Name, PublishFailure, RemovalReason, Settlement};

use super::moment::{Id, Moment, Role};

/// The message that an event is about.
pub(super) fn record_of(events: &[Event], event: &Event) -> Option<Id> {
    let (message, _) = MessageStep::of(event)?;
    events.iter().filter_map(publication).find(|(other, _)| *other == message).map(|(_, id)| id)
}

/// The id that a published message has in events, and its sender with its number.
fn publication(event: &Event) -> Option<(u64, Id)> {
    match event.kind {
        EventKind::MessagePublished { message, sequence, .. } => Some((message, (event.node, sequence))),
        _ => None,
    }
}

/// The steps of each of these messages in one queue.
pub(super) fn follow(events: &[Event], queue: Name, records: &[Id]) -> Vec<Vec<Moment>> {
    let by_id: BTreeMap<Id, usize> = records.iter().copied().zip(0..).collect();
    let published = events.iter().filter_map(publication);
    let by_message: BTreeMap<u64, usize> =
        published.filter_map(|(message, id)| Some((message, *by_id.get(&id)?))).collect();
    let mut moments = vec![Vec::new(); records.len()];
    // A new leader reports some entries again.
    let mut reported: BTreeSet<(usize, u64)> = BTreeSet::new();
    let mut held: BTreeSet<usize> = BTreeSet::new();
    for (index, event) in events.iter().enumerate() {
        let (found, verb) = match &event.kind {
            EventKind::QueueRecovered { queue: of, entries } if *of == queue => {
                let copies = entries.iter().filter_map(|(entry, message)| Some((*by_message.get(message)?, *entry)));
                (copies.collect(), format!("recovers {queue} without"))
            }
            EventKind::QueueDeleted { queue: of, reason, .. } if *of == queue => {
                (Vec::new(), format!("deletes {queue} ({reason}) with"))
            }
            _ => {
                let Some((message, step)) = MessageStep::of(event) else { continue };
                let Some(&record) = by_message.get(&message) else { continue };
                if step.queue.is_some_and(|of| of != queue) {
                    continue;
                }
                match event.kind {
                    EventKind::MessageEnqueued { entry, .. } if !reported.insert((record, entry)) => continue,
                    EventKind::MessageEnqueued { .. } => _ = held.insert(record),
                    EventKind::MessageRemoved { .. } => _ = held.remove(&record),
                    _ => {}
                }
                let is_first = moments[record].is_empty();
                moments[record].extend(moment(index, step.kind, is_first));
                continue;
            }
        };
        let kept: BTreeSet<usize> = found.iter().map(|(record, _): &(usize, u64)| *record).collect();
        for &record in held.difference(&kept) {
            moments[record].push(Moment::new(index, Role::CopyLost, &verb, "").shared());
        }
        // A broker can stop between storing a message and reporting it.
        for (record, _) in found.into_iter().filter(|copy| reported.insert(*copy)) {
            moments[record].push(Moment::new(index, Role::Stored, "finds", " in its store"));
        }
        held = kept;
    }
    moments
}

fn moment(index: usize, kind: StepKind, is_first: bool) -> Option<Moment> {
    let new = |role, verb: &str, rest: &str| Moment::new(index, role, verb, rest);
    Some(match kind {
        StepKind::Published if is_first => new(Role::Sent, "sends", ""),
        StepKind::Published => new(Role::Retried, "sends", " again"),
        StepKind::Confirmed => new(Role::Promised, "learns that the broker has accepted", ""),
        StepKind::SentUnconfirmed => new(Role::Promised, "sends", " without waiting for a response"),
        StepKind::Failed(PublishFailure::ConnectionLost, _) => {
            new(Role::Retried, "loses its connection before the response to", "")
        }
        StepKind::Failed(PublishFailure::BufferFull, _) => new(Role::Retried, "has no room in its buffer for", ""),
        StepKind::Failed(..) => new(Role::Retried, "gets a rejection of", ""),
        StepKind::Enqueued => new(Role::Stored, "enqueues", ""),
        StepKind::Refused(reason) => new(Role::Removed, "does not enqueue", &format!(": {reason}")),
        StepKind::Requeued => new(Role::Diverted, "requeues", ""),
        StepKind::Removed(RemovalReason::Acked, _) => new(Role::Removed, "removes", " as acknowledged"),
        StepKind::Removed(reason, DeadLetter::No) => new(Role::Removed, "drops", &format!(": {reason}")),
        StepKind::Removed(reason, _) => new(Role::Removed, "dead-letters", &format!(": {reason}")),
        StepKind::Received { .. } => new(Role::Received, "receives", ""),
        StepKind::Processed => new(Role::Processed, "processes", ""),
        StepKind::ProcessingFailed => new(Role::Diverted, "fails on", ""),
        StepKind::Settled(Settlement::Ack) => new(Role::Settled, "acknowledges", ""),
        StepKind::Settled(Settlement::Requeue) => new(Role::Diverted, "gives", " back"),
        StepKind::Settled(Settlement::Reject) => new(Role::Diverted, "rejects", ""),
        StepKind::Abandoned(Abandonment::Skipped, _) => new(Role::Diverted, "skips", ""),
        StepKind::Abandoned(_, to) => new(Role::Diverted, "copies", &format!(" to {to}")),
        StepKind::Suppressed => new(Role::Diverted, "discards", " as already seen"),
        StepKind::Assigned | StepKind::Released | StepKind::Drained | StepKind::Recovered => return None,
    })
}
