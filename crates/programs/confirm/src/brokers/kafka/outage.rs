//! Finds a topic's longest outage, and the start of a broker's JVM within it.

use sorted::Map;
use trace::{Event, EventKind, Partition};

use crate::outage::{self, Interval};

/// The longest broker startup during the topic's longest outage, in seconds.
pub fn startup_seconds(events: &[Event], topic: &str) -> f64 {
    outage::startup_seconds(events, longest_gap(events, topic), is_serving)
}

/// Whether the event shows that its broker runs a replica.
pub fn is_serving(kind: &EventKind) -> bool {
    matches!(kind, EventKind::BecameLeader { .. } | EventKind::BecameFollower { .. })
}

/// The times of the two consecutive acknowledgements in a partition of the topic that are furthest apart.
fn longest_gap(events: &[Event], topic: &str) -> Option<Interval> {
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
    use trace::{EventId, Name};

    use super::*;
    use crate::testing::simulated;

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
