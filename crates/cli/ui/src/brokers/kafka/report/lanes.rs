//! Builds the timeline lanes of each partition's leader and ISR from a trace.

use figures::text::broker_ids;
use sorted::Map;
use trace::{BrokerList, Event, EventKind, Partition};

use super::internal_topics::InternalTopicLanes;
use super::leaders::LeaderLanes;
use crate::report::lanes::{Bar, Lane, LaneBuilder, Lanes};

/// Partitions beyond this many get no lane.
const MAX_PARTITIONS: usize = 16;

/// Appends the lanes of the partitions, and then those of the internal topics.
pub(super) fn add_partitions(found: &mut Lanes, events: &[Event]) {
    let mut leaders = LeaderLanes::default();
    let mut isrs: Map<Partition, LaneBuilder> = Map::new();
    let mut replicas: Map<Partition, usize> = Map::new();
    let mut internal = InternalTopicLanes::default();
    for (index, event) in events.iter().enumerate() {
        let at = event.at;
        leaders.observe(index, event);
        match &event.kind {
            EventKind::PartitionCreated { partition, replicas: all } => {
                replicas.insert(*partition, all.iter().count());
            }
            EventKind::LeadershipDecided { partition, leader, isr, .. } if state::is_internal(partition.topic) => {
                let all = replicas.get(partition).copied().unwrap_or(0);
                internal.on_isr(at, *partition, Some(*leader), *isr, all);
            }
            EventKind::IsrChanged { partition, isr, .. } if state::is_internal(partition.topic) => {
                internal.on_isr(at, *partition, None, *isr, replicas.get(partition).copied().unwrap_or(0));
            }
            EventKind::LeadershipDecided { partition, isr, .. } | EventKind::IsrChanged { partition, isr, .. } => {
                isrs.entry(*partition).or_default().transition(at, Some(isr_segment(*partition, *isr, &replicas)));
            }
            _ => {}
        }
    }
    let end = found.end;
    found.omitted_partitions = isrs.len().saturating_sub(MAX_PARTITIONS);
    for (partition, isr) in isrs.into_iter().take(MAX_PARTITIONS) {
        found.lanes.extend(leaders.lanes(partition, events));
        found.lanes.push(Lane::of_bars(format!("{partition} in sync"), isr.finish(end)));
    }
    found.lanes.extend(internal.finish(end));
}

fn isr_segment(partition: Partition, isr: BrokerList, replicas: &Map<Partition, usize>) -> Bar {
    let class = match isr.len() {
        count if replicas.get(&partition).is_none_or(|all| count >= *all) => "whole",
        0 | 1 => "alone",
        _ => "short",
    };
    let text = broker_ids(isr);
    Bar::of_list(class, isr.len(), &text, format!("{partition} in sync: {text}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::lanes::Segment;
    use trace::{EventId, Name, Phase, StopReason};

    fn lanes(events: &[Event], own_nodes: &[String]) -> Lanes {
        let mut lanes = crate::report::lanes::lanes(events, own_nodes);
        add_partitions(&mut lanes, events);
        lanes
    }

    fn event(id: u64, second: u64, node: &str, kind: EventKind) -> Event {
        Event { id: EventId(id), at: second * 1_000_000_000, node: Name::new(node), cause: EventId(0), kind }
    }

    fn decided(leader: i32, leader_epoch: i32, isr: &[i32]) -> EventKind {
        EventKind::LeadershipDecided {
            partition: Partition::new("orders", 0),
            leader,
            leader_epoch,
            isr: BrokerList::new(isr.iter().copied()),
            partition_epoch: 0,
            controller_epoch: 1,
            unclean: false,
        }
    }

    fn became_leader(leader_epoch: i32) -> EventKind {
        let (partition, isr) = (Partition::new("orders", 0), BrokerList::new([1, 2]));
        EventKind::BecameLeader { partition, leader_epoch, log_end: 0, isr, partition_epoch: 0 }
    }

    fn crash_and_failover() -> Vec<Event> {
        let name = Name::new;
        let replicas = BrokerList::new([1, 2, 3]);
        vec![
            event(1, 0, "world", EventKind::PhaseBegan { phase: Phase::Warmup }),
            event(2, 1, "broker-1", EventKind::PartitionCreated { partition: Partition::new("orders", 0), replicas }),
            event(3, 1, "broker-1", decided(1, 0, &[1, 2, 3])),
            event(4, 1, "broker-1", became_leader(0)),
            event(
                5,
                4,
                "world",
                EventKind::FaultBegan {
                    fault: name("<b>"),
                    kind: name("crash"),
                    target: trace::FaultTarget::node(name("broker-1")),
                },
            ),
            event(6, 4, "broker-1", EventKind::NodeStopped { reason: StopReason::Crash }),
            event(7, 6, "broker-2", decided(2, 1, &[2, 3])),
            event(8, 6, "broker-2", became_leader(1)),
            event(9, 8, "broker-1", EventKind::NodeStarted { incarnation: 1 }),
            event(10, 10, "world", EventKind::RunEnded),
        ]
    }

    #[test]
    fn lanes_show_faults_downtime_leaders_and_isrs() {
        let lanes = lanes(&crash_and_failover(), &[]);
        let seconds = |it: &Segment| (it.from / 1_000_000_000, it.to / 1_000_000_000, it.bar.class.clone());
        let brief = |lane: &Lane| (lane.name.clone(), lane.segments.iter().map(seconds).collect::<Vec<_>>());
        let brief: Vec<_> = lanes.lanes.iter().map(brief).collect();
        let lane = |name: &str, segments: &[(u64, u64, &str)]| {
            (
                name.to_owned(),
                segments.iter().map(|(from, to, class)| (*from, *to, (*class).to_owned())).collect::<Vec<_>>(),
            )
        };
        let expected = [
            lane("<b>", &[(4, 10, "fault")]),
            lane("broker-1", &[(4, 8, "down")]),
            lane("orders/0 leader", &[(1, 4, "broker0"), (4, 6, "down"), (6, 10, "broker1")]),
            lane("orders/0 in sync", &[(1, 6, "whole"), (6, 10, "short")]),
        ];
        assert_eq!(brief, expected);
    }

    #[test]
    fn an_internal_topic_has_one_lane_after_the_user_topics() {
        let offsets = |index| Partition::new("__consumer_offsets", index);
        let mut events = crash_and_failover();
        events.pop();
        for index in 0..20 {
            let (partition, isr) = (offsets(index), BrokerList::new([1]));
            let kind = EventKind::IsrChanged { partition, isr, leader_epoch: 0, partition_epoch: 1 };
            events.push(event(10 + index as u64, 8, "broker-1", kind));
        }
        events.push(event(30, 10, "world", EventKind::RunEnded));
        let names: Vec<String> = lanes(&events, &[]).lanes.into_iter().map(|lane| lane.name).collect();
        assert_eq!(names[names.len() - 3..], ["orders/0 leader", "orders/0 in sync", "__consumer_offsets"]);
    }

    #[test]
    fn a_stale_leader_gets_a_lane() {
        let end = |second| event(9, second, "world", EventKind::RunEnded);
        let start = [event(1, 1, "broker-1", decided(1, 0, &[1, 2])), event(2, 1, "broker-1", became_leader(0))];
        let deposed = event(3, 5, "broker-2", became_leader(1));
        let became_follower = EventKind::BecameFollower {
            partition: Partition::new("orders", 0),
            leader_epoch: 1,
            leader: 2,
            log_end: 0,
        };
        let stale = |events: Vec<Event>| {
            let found = lanes(&events, &[]).lanes.into_iter().find(|lane| lane.name == "orders/0 old leader");
            found.map(|lane| (lane.segments[0].from / 1_000_000_000, lane.segments[0].to / 1_000_000_000))
        };
        let with = |more: Vec<Event>| start.iter().cloned().chain(more).collect::<Vec<_>>();
        assert_eq!(stale(with(vec![end(9)])), None);
        assert_eq!(stale(with(vec![deposed.clone(), end(9)])), Some((5, 9)));
        assert_eq!(
            stale(with(vec![deposed.clone(), event(4, 7, "broker-1", became_follower.clone()), end(9)])),
            Some((5, 7))
        );
        assert_eq!(
            stale(with(vec![deposed, event(4, 5, "broker-1", became_follower), end(9)])),
            None,
            "an immediate step-down is not shown"
        );
    }

    #[test]
    fn the_timeline_escapes_names() {
        let svg = crate::report::timeline::render(&lanes(&crash_and_failover(), &[])).into_string();
        assert!(svg.contains("&lt;b&gt;") && !svg.contains("<b>"), "{svg}");
        assert_eq!(svg.matches("<rect class=\"down\"").count(), 2, "the broker, and the partition without a leader");
    }
}
