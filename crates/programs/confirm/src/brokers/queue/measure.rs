//! Takes the measurements of one run on a queue broker from its events.

use std::collections::BTreeSet;

use plan::{Plan, Producer};
use trace::{Event, EventKind, Name, PublishFailure};

use crate::outage::Interval;

/// Whether the event shows that its broker has finished starting.
pub fn is_serving(kind: &EventKind) -> bool {
    matches!(kind, EventKind::RaftRoleChanged { .. } | EventKind::QueueLeaderStarted { .. })
}

/// The successive leaders of a queue, each with the time at which it took over.
pub fn leaders(events: &[Event], name: &str) -> Vec<(Name, u64)> {
    let starts = events
        .iter()
        .filter(|it| matches!(it.kind, EventKind::QueueLeaderStarted { queue, .. } if queue.as_str() == name));
    let mut leaders: Vec<(Name, u64)> = starts.map(|event| (event.node, event.at)).collect();
    leaders.dedup_by_key(|(node, _)| *node);
    leaders
}

/// Whether a publisher considers a message sent with this event.
pub fn is_confirm(event: &Event) -> bool {
    matches!(event.kind, EventKind::MessageConfirmed { .. } | EventKind::MessageSentUnconfirmed { .. })
}

/// The longest interval between two confirms to a node of one of these producers, or between its last confirm and its last publish.
pub fn confirm_pause(plan: &Plan, events: &[Event], producers: &[&Producer]) -> Option<Interval> {
    let of_node = |node: String| {
        let own = || events.iter().filter(|event| event.node.as_str() == node);
        let last_publish = own().rfind(|event| matches!(event.kind, EventKind::MessagePublished { .. }));
        longest_gap(own().filter(|event| is_confirm(event)).chain(last_publish).map(|event| event.at).collect())
    };
    let nodes = producers.iter().flat_map(|producer| plan.group(&producer.name).unwrap_or_default());
    nodes.filter_map(of_node).max_by_key(|(from, to)| to - from)
}

/// The longest interval between two deliveries from a queue.
pub fn delivery_pause(events: &[Event], name: &str) -> Option<Interval> {
    let is_delivery =
        |event: &&Event| matches!(event.kind, EventKind::MessageReceived { queue, .. } if queue.as_str() == name);
    longest_gap(events.iter().filter(is_delivery).map(|event| event.at).collect())
}

/// The two consecutive times that are furthest apart, in this order.
fn longest_gap(times: Vec<u64>) -> Option<Interval> {
    times.windows(2).map(|pair| (pair[0], pair[1])).filter(|(from, to)| from <= to).max_by_key(|(from, to)| to - from)
}

/// The highest number of times that a queue delivered one message, by the header `x-delivery-count`.
pub fn most_deliveries(events: &[Event], name: &str) -> u64 {
    let deliveries = events.iter().filter_map(|event| match event.kind {
        EventKind::MessageReceived { queue, delivery_count, .. } if queue.as_str() == name => {
            Some(u64::from(delivery_count) + 1)
        }
        _ => None,
    });
    deliveries.max().unwrap_or(0)
}

/// The number of messages that the final read found in a queue.
pub fn left_in(events: &[Event], name: &str) -> u64 {
    count_messages(events, &|kind| match kind {
        EventKind::MessageDrained { queue, message } if queue.as_str() == name => Some(*message),
        _ => None,
    })
}

/// The number of messages that a consumer got with the flag `redelivered`.
pub fn redelivered(events: &[Event]) -> u64 {
    count_messages(events, &|kind| match kind {
        EventKind::MessageReceived { message, redelivered: true, .. } => Some(*message),
        _ => None,
    })
}

/// The number of messages that were nacked at least once.
pub fn nacked(events: &[Event]) -> u64 {
    count_messages(events, &|kind| match kind {
        EventKind::PublishFailed { message, reason: PublishFailure::Nacked, .. } => Some(*message),
        _ => None,
    })
}

/// Counts distinct messages, because the number of repetitions in a loop depends on the latency.
fn count_messages(events: &[Event], message_of: &dyn Fn(&EventKind) -> Option<u64>) -> u64 {
    events.iter().filter_map(|event| message_of(&event.kind)).collect::<BTreeSet<u64>>().len() as u64
}
