//! Measures how broker restarts affect a run. A JVM takes seconds to start, more on a busy machine, while a simulated
//! broker starts at once.

use sorted::{Map, Set};
use trace::{Event, EventKind, Name, Partition, Phase, broker_id};

/// How much later than a producer the observer may see that a broker is serving, in nanoseconds.
const OBSERVER_DELAY: u64 = 2_000_000_000;

/// The longest broker startup during the topic's longest outage, in seconds. A startup lasts until the broker runs a
/// replica.
pub fn startup_seconds(events: &[Event], topic: &str) -> f64 {
    let Some((from, to)) = longest_gap(events, topic) else { return 0.0 };
    let (mut starting, mut longest) = (Map::new(), 0);
    for event in events.iter().filter(|event| (from..=to + OBSERVER_DELAY).contains(&event.at)) {
        match event.kind {
            EventKind::NodeStarted { .. } => _ = starting.insert(event.node, event.at),
            EventKind::BecameLeader { .. } | EventKind::BecameFollower { .. } => {
                let started = starting.remove(&event.node).unwrap_or(to);
                longest = longest.max(event.at.min(to).saturating_sub(started));
            }
            _ => {}
        }
    }
    longest as f64 / 1e9
}

/// A broker that was still restarting when the next fault began, the next broker stopped, or the verify phase began.
pub fn late_broker(events: &[Event]) -> Option<Name> {
    let mut starting = Set::new();
    for event in events {
        let is_broker = || broker_id(event.node).is_some();
        let is_next_step = match event.kind {
            EventKind::NodeStarted { incarnation: 1.. } if is_broker() => {
                starting.insert(event.node);
                false
            }
            EventKind::BecameLeader { .. } | EventKind::BecameFollower { .. } => {
                starting.remove(&event.node);
                false
            }
            EventKind::NodeStopped { .. } => is_broker(),
            EventKind::FaultBegan { .. } | EventKind::PhaseBegan { phase: Phase::Verify } => true,
            _ => false,
        };
        if is_next_step && !starting.is_empty() {
            return starting.iter().next().copied();
        }
    }
    None
}

/// The times of the two consecutive acknowledgements in a partition of the topic that are furthest apart.
fn longest_gap(events: &[Event], topic: &str) -> Option<(u64, u64)> {
    let mut last: Map<Partition, u64> = Map::new();
    let gaps = events.iter().filter_map(|event| match &event.kind {
        EventKind::RecordAcked { partition, .. } if partition.topic.as_str() == topic => {
            Some((last.insert(*partition, event.at)?, event.at))
        }
        _ => None,
    });
    gaps.max_by_key(|(from, to)| to - from)
}

#[cfg(test)]
mod tests {
    use trace::EventId;

    use super::*;
    use crate::fixtures::simulated;

    #[test]
    fn only_a_start_that_ends_within_the_outage_counts() {
        let acked =
            simulated().1.events.into_iter().find(|it| matches!(it.kind, EventKind::RecordAcked { .. })).unwrap().kind;
        let became_follower = EventKind::BecameFollower {
            partition: Partition::new("orders", 0),
            leader_epoch: 1,
            leader: 2,
            log_end: 0,
        };
        let startup = |serves_at: u64| {
            let started = EventKind::NodeStarted { incarnation: 1 };
            let mut story = [(9, &acked), (10, &acked), (15, &started), (24, &acked), (serves_at, &became_follower)];
            story.sort_by_key(|(second, _)| *second);
            let events = story.map(|(second, kind)| Event {
                id: EventId(second),
                at: second * 1_000_000_000,
                node: Name::new("broker-1"),
                cause: EventId::ROOT,
                kind: kind.clone(),
            });
            startup_seconds(&events, "orders")
        };
        assert_eq!([startup(22), startup(25), startup(30)], [7.0, 9.0, 0.0]);
    }
}
