//! Builds the lanes of the report's timeline from a trace: faults, nodes, and each partition's leader and ISR.

use figures::colours::broker_index;
use figures::text::broker_ids;
use sim::ViolationRecord;
use sorted::Map;
use trace::{BrokerList, Event, EventKind, Name, Partition, Phase, broker_id};

use super::internal_topics::InternalTopicLanes;
use super::leaders::LeaderLanes;
use super::queue::chart::DepthChart;

/// Partitions beyond this many get no lane.
const MAX_PARTITIONS: usize = 16;

/// The class, text and tooltip of a bar.
pub(super) type Bar = (String, String, String);

/// A time range of a lane, drawn as one bar.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Segment {
    /// The start, in nanoseconds.
    pub from: u64,
    /// The end, in nanoseconds.
    pub to: u64,
    /// The bar's CSS class.
    pub class: String,
    /// The bar's label, drawn if it fits.
    pub text: String,
    /// The bar's tooltip.
    pub tooltip: String,
}

/// One row of the timeline.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Lane {
    /// The row's label.
    pub name: String,
    /// The row's bars, in time order.
    pub segments: Vec<Segment>,
    /// A queue's depth, which is drawn in place of bars.
    pub chart: Option<DepthChart>,
}

impl Lane {
    /// A row of bars.
    pub fn of_bars(name: String, segments: Vec<Segment>) -> Lane {
        Lane { name, segments, chart: None }
    }
}

/// The content of the timeline.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Lanes {
    /// All lanes from top to bottom.
    pub lanes: Vec<Lane>,
    /// The start of each phase in nanoseconds, and its name.
    pub phases: Vec<(u64, String)>,
    /// The time of each violation in nanoseconds, and its oracle.
    pub violations: Vec<(u64, String)>,
    /// The end of the run, in nanoseconds.
    pub end: u64,
    /// The number of partitions without a lane.
    pub omitted_partitions: usize,
    /// The number of queues without lanes.
    pub omitted_queues: usize,
    /// Whether one lane of primaries stands for the leaders of all queues.
    pub has_primary: bool,
}

impl Lanes {
    /// Marks the violations at the times of the verdict. Their events may be much later, at the end of the run.
    pub fn with_violations(self, violations: &[ViolationRecord]) -> Lanes {
        let nanos = |time: &str| Some((time.strip_suffix('s')?.parse::<f64>().ok()? * 1e9).round() as u64);
        let violations = violations.iter().filter_map(|it| Some((nanos(&it.at)?, it.oracle.clone())));
        Lanes { violations: violations.collect(), ..self }
    }

    /// Whether any lane shows a queue's depth.
    pub fn has_charts(&self) -> bool {
        self.lanes.iter().any(|lane| lane.chart.is_some())
    }
}

/// A lane's finished segments and its open one.
#[derive(Default)]
pub(super) struct LaneBuilder {
    done: Vec<Segment>,
    open: Option<Segment>,
}

impl LaneBuilder {
    /// Ends the open segment at `at` and begins `next`, unless both look the same.
    pub fn transition(&mut self, at: u64, next: Option<Bar>) {
        if let Some(mut open) = self.open.take() {
            let same = next.as_ref().is_some_and(|(class, text, _)| *class == open.class && *text == open.text);
            if same {
                self.open = Some(open);
                return;
            }
            open.to = at;
            if open.to > open.from {
                self.done.push(open);
            }
        }
        self.open = next.map(|(class, text, tooltip)| Segment { from: at, to: at, class, text, tooltip });
    }

    /// Ends the open segment and returns all segments.
    pub fn finish(mut self, at: u64) -> Vec<Segment> {
        self.transition(at, None);
        self.done
    }
}

/// Builds all lanes in one pass over the trace. `own_nodes` are the programs and stubs, whose downtimes are shown too.
pub fn lanes(events: &[Event], own_nodes: &[String]) -> Lanes {
    let end = events.last().map_or(0, |event| event.at);
    let mut found = Lanes { end, ..Lanes::default() };
    let mut faults: Vec<(Name, Segment)> = Vec::new();
    let mut nodes: Map<(bool, Name), LaneBuilder> = Map::new();
    let mut leaders = LeaderLanes::default();
    let mut isrs: Map<Partition, LaneBuilder> = Map::new();
    let mut replicas: Map<Partition, usize> = Map::new();
    let mut internal = InternalTopicLanes::default();
    // Only its events tell ActiveMQ's store from a service that is called `store`.
    let store = events.iter().find(|event| matches!(event.kind, EventKind::StoreLockChanged { .. })).map(|it| it.node);
    let is_shown =
        |node: Name| is_cluster_node(node) || Some(node) == store || own_nodes.iter().any(|own| own == node.as_str());
    for (index, event) in events.iter().enumerate() {
        let at = event.at;
        leaders.observe(index, event);
        let key = (!is_metadata_node(event.node), event.node);
        match &event.kind {
            EventKind::PhaseBegan { phase } => found.phases.push((at, phase_name(*phase).into())),
            EventKind::FaultBegan { fault, kind, target } => {
                let (text, tooltip) = (format!("{kind} {target}"), format!("{fault}: {kind} {target}"));
                faults.push((*fault, Segment { from: at, to: end, class: "fault".into(), text, tooltip }));
            }
            EventKind::FaultEnded { fault } => {
                if let Some((_, segment)) = faults.iter_mut().rfind(|(name, _)| name == fault) {
                    segment.to = segment.to.min(at);
                }
            }
            EventKind::NodeStopped { reason } if is_shown(event.node) => {
                let tooltip = format!("{} is down: {reason:?}", event.node);
                nodes.entry(key).or_default().transition(at, Some(("down".into(), "down".into(), tooltip)));
            }
            EventKind::NodePaused if is_shown(event.node) => {
                let tooltip = format!("{} is paused", event.node);
                nodes.entry(key).or_default().transition(at, Some(("paused".into(), "paused".into(), tooltip)));
            }
            EventKind::NodeStarted { .. } | EventKind::NodeResumed if is_shown(event.node) => {
                nodes.entry(key).or_default().transition(at, None);
            }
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
    let lane = |name: String, builder: LaneBuilder| Lane::of_bars(name, builder.finish(end));
    found.lanes.extend(faults.into_iter().map(|(name, segment)| Lane::of_bars(name.to_string(), vec![segment])));
    found.lanes.extend(
        nodes
            .into_iter()
            .map(|((_, name), builder)| lane(name.to_string(), builder))
            .filter(|it| !it.segments.is_empty()),
    );
    found.omitted_partitions = isrs.len().saturating_sub(MAX_PARTITIONS);
    for (partition, isr) in isrs.into_iter().take(MAX_PARTITIONS) {
        found.lanes.extend(leaders.lanes(partition, events));
        found.lanes.push(lane(format!("{partition} in sync"), isr));
    }
    found.lanes.extend(internal.finish(end));
    found
}

/// The CSS class with a broker's colour.
pub(super) fn broker_class(broker: Name) -> String {
    format!("broker{}", broker_index(broker_id(broker).unwrap_or(0)))
}

fn is_metadata_node(node: Name) -> bool {
    ["zk-", "controller-"].iter().any(|stem| node.as_str().starts_with(stem))
}

fn is_cluster_node(node: Name) -> bool {
    is_metadata_node(node) || node.as_str().starts_with("broker-")
}

fn phase_name(phase: Phase) -> &'static str {
    match phase {
        Phase::Warmup => "warmup",
        Phase::Chaos => "chaos",
        Phase::Settle => "settle",
        Phase::Verify => "verify",
    }
}

fn isr_segment(partition: Partition, isr: BrokerList, replicas: &Map<Partition, usize>) -> Bar {
    let class = match isr.len() {
        count if replicas.get(&partition).is_none_or(|all| count >= *all) => "whole",
        0 | 1 => "alone",
        _ => "short",
    };
    let text = broker_ids(isr);
    (class.into(), text.clone(), format!("{partition} in sync: {text}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use trace::{EventId, StopReason};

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
                EventKind::FaultBegan { fault: name("<b>"), kind: name("crash"), target: name("broker-1") },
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
        let seconds = |it: &Segment| (it.from / 1_000_000_000, it.to / 1_000_000_000, it.class.clone());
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
    fn an_instant_fault_has_a_labelled_mark() {
        let (fault, kind, target) = (Name::new("scale-out"), Name::new("add-member"), Name::new("mail-2"));
        let events = [
            event(1, 2, "world", EventKind::FaultBegan { fault, kind, target }),
            event(2, 2, "world", EventKind::FaultEnded { fault }),
            event(3, 9, "world", EventKind::RunEnded),
        ];
        let svg = crate::report::timeline::render(&lanes(&events, &[])).into_string();
        assert!(svg.contains(">add-member mail-2</text>"), "{svg}");
    }

    #[test]
    fn the_timeline_escapes_names() {
        let svg = crate::report::timeline::render(&lanes(&crash_and_failover(), &[])).into_string();
        assert!(svg.contains("&lt;b&gt;") && !svg.contains("<b>"), "{svg}");
        assert_eq!(svg.matches("<rect class=\"down\"").count(), 2, "the broker, and the partition without a leader");
    }
}
