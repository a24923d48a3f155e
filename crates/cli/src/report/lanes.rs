//! Builds the lanes of the report's timeline from a trace: faults, nodes, and each partition's leader and ISR.

use sorted::Map;
use trace::{BrokerList, Event, EventKind, Name, Partition, Phase};

use super::internal::Internal;

/// Partitions beyond this many get no lane.
const PARTITIONS: usize = 16;

/// A stale leader is shown only if it lasts at least this long, because a short overlap is normal.
const DEPOSED: u64 = 1_000_000_000;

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
    pub hint: String,
}

/// One row of the timeline.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Lane {
    /// The row's label.
    pub name: String,
    /// The row's bars, in time order.
    pub segments: Vec<Segment>,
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
    pub left_out: usize,
}

/// A lane's finished segments and its open one.
#[derive(Default)]
pub(super) struct Growing {
    done: Vec<Segment>,
    open: Option<Segment>,
}

impl Growing {
    /// Ends the open segment at `at` and begins `next` (class, text, tooltip), unless both look the same.
    pub fn turn(&mut self, at: u64, next: Option<(String, String, String)>) {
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
        self.open = next.map(|(class, text, hint)| Segment { from: at, to: at, class, text, hint });
    }

    /// Ends the open segment and returns all segments.
    pub fn end(mut self, at: u64) -> Vec<Segment> {
        self.turn(at, None);
        self.done
    }
}

/// Builds all lanes in one pass over the trace.
pub fn lanes(events: &[Event]) -> Lanes {
    let end = events.last().map_or(0, |event| event.at);
    let mut found = Lanes { end, ..Lanes::default() };
    let mut faults: Vec<(Name, Growing)> = Vec::new();
    let mut nodes: Map<(bool, Name), Growing> = Map::new();
    let mut leaders: Map<Partition, Growing> = Map::new();
    let mut isrs: Map<Partition, Growing> = Map::new();
    let mut replicas: Map<Partition, usize> = Map::new();
    let mut beliefs = Beliefs::default();
    let mut internal = Internal::default();
    for event in events {
        let at = event.at;
        beliefs.observe(event);
        let key = (!keeps_metadata(event.node), event.node);
        match &event.kind {
            EventKind::PhaseBegan { phase } => found.phases.push((at, phase_name(*phase).into())),
            EventKind::Violation { oracle, .. } => found.violations.push((at, oracle.to_string())),
            EventKind::FaultBegan { fault, kind, target } => {
                let mut lane = Growing::default();
                lane.turn(at, Some(("fault".into(), format!("{kind} {target}"), format!("{fault}: {kind} {target}"))));
                faults.push((*fault, lane));
            }
            EventKind::FaultEnded { fault } => {
                let lane = faults.iter_mut().rev().find(|(name, _)| name == fault);
                lane.into_iter().for_each(|(_, lane)| lane.turn(at, None));
            }
            EventKind::NodeStopped { reason } if is_machine(event.node) => {
                let hint = format!("{} is down: {reason:?}", event.node);
                nodes.entry(key).or_default().turn(at, Some(("down".into(), "down".into(), hint)));
            }
            EventKind::NodePaused if is_machine(event.node) => {
                let hint = format!("{} stands still", event.node);
                nodes.entry(key).or_default().turn(at, Some(("paused".into(), "paused".into(), hint)));
            }
            EventKind::NodeStarted { .. } | EventKind::NodeResumed if is_machine(event.node) => {
                nodes.entry(key).or_default().turn(at, None);
            }
            EventKind::PartitionCreated { partition, replicas: all } => {
                replicas.insert(*partition, all.iter().count());
            }
            EventKind::LeadershipDecided { partition, leader, isr, .. } if state::is_internal(partition.topic) => {
                let all = replicas.get(partition).copied().unwrap_or(0);
                internal.turn(at, *partition, Some(*leader), *isr, all);
            }
            EventKind::IsrChanged { partition, isr, .. } if state::is_internal(partition.topic) => {
                internal.turn(at, *partition, None, *isr, replicas.get(partition).copied().unwrap_or(0));
            }
            EventKind::LeadershipDecided { partition, leader, leader_epoch, isr, unclean, .. } => {
                let lane = leaders.entry(*partition).or_default();
                lane.turn(at, Some(leader_segment(*partition, *leader, *leader_epoch, *unclean)));
                isrs.entry(*partition).or_default().turn(at, Some(isr_segment(*partition, *isr, &replicas)));
            }
            EventKind::IsrChanged { partition, isr, .. } => {
                isrs.entry(*partition).or_default().turn(at, Some(isr_segment(*partition, *isr, &replicas)));
            }
            _ => {}
        }
    }
    let lane = |name: String, growing: Growing| Lane { name, segments: growing.end(end) };
    found.lanes.extend(faults.into_iter().map(|(name, growing)| lane(name.to_string(), growing)));
    found.lanes.extend(
        nodes
            .into_iter()
            .map(|((_, name), growing)| lane(name.to_string(), growing))
            .filter(|it| !it.segments.is_empty()),
    );
    found.left_out = leaders.len().saturating_sub(PARTITIONS);
    for (partition, growing) in leaders.into_iter().take(PARTITIONS) {
        found.lanes.push(lane(format!("{partition} leader"), growing));
        let stale = beliefs.stale(partition, end);
        if !stale.is_empty() {
            found.lanes.push(Lane { name: format!("{partition} deposed"), segments: stale });
        }
        found.lanes.extend(isrs.remove(&partition).map(|isr| lane(format!("{partition} ISR"), isr)));
    }
    found.lanes.extend(internal.end(end));
    found
}

/// Tracks brokers that still act as a partition's leader after the controller has deposed them, and since when.
#[derive(Default)]
struct Beliefs {
    leading: Map<(Partition, Name), Option<u64>>,
    over: Map<Partition, Vec<Segment>>,
}

impl Beliefs {
    fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::BecameLeader { partition, .. } => {
                self.leading.entry((*partition, event.node)).or_insert(None);
            }
            EventKind::BecameFollower { partition, .. } => self.end(*partition, event.node, event.at),
            EventKind::NodeStopped { .. } => {
                let led: Vec<Partition> = self
                    .leading
                    .keys()
                    .filter(|(_, node)| *node == event.node)
                    .map(|(partition, _)| *partition)
                    .collect();
                led.into_iter().for_each(|partition| self.end(partition, event.node, event.at));
            }
            EventKind::LeadershipDecided { partition, leader, .. } => {
                for ((of, node), since) in self.leading.iter_mut() {
                    if of == partition {
                        let deposed = trace::broker_id(*node) != Some(*leader);
                        *since = deposed.then(|| since.unwrap_or(event.at));
                    }
                }
            }
            _ => {}
        }
    }

    fn end(&mut self, partition: Partition, node: Name, at: u64) {
        let Some(Some(since)) = self.leading.remove(&(partition, node)) else { return };
        if at - since < DEPOSED {
            return;
        }
        self.over.entry(partition).or_default().push(Segment {
            from: since,
            to: at,
            class: "down".into(),
            text: format!("{node} leads on"),
            hint: format!("{node} still leads {partition} in its own view, and is deposed"),
        });
    }

    /// Returns the periods in which a partition had a stale leader, including those that last until the end of the run.
    fn stale(&mut self, partition: Partition, end: u64) -> Vec<Segment> {
        let open: Vec<Name> = self.leading.keys().filter(|(of, _)| *of == partition).map(|(_, node)| *node).collect();
        open.into_iter().for_each(|node| self.end(partition, node, end));
        let mut segments = self.over.remove(&partition).unwrap_or_default();
        segments.sort_by_key(|segment| segment.from);
        segments
    }
}

fn keeps_metadata(node: Name) -> bool {
    ["zk-", "controller-"].iter().any(|stem| node.as_str().starts_with(stem))
}

fn is_machine(node: Name) -> bool {
    keeps_metadata(node) || node.as_str().starts_with("broker-")
}

fn phase_name(phase: Phase) -> &'static str {
    match phase {
        Phase::Warmup => "warmup",
        Phase::Chaos => "chaos",
        Phase::Settle => "settle",
        Phase::Verify => "verify",
    }
}

fn leader_segment(partition: Partition, leader: i32, epoch: i32, unclean: bool) -> (String, String, String) {
    if leader < 0 {
        return ("down".into(), "no leader".into(), format!("{partition} has no leader, epoch {epoch}"));
    }
    let how = if unclean { ", elected from outside the ISR" } else { "" };
    let class = format!("broker{}", leader.rem_euclid(8));
    (class, format!("{leader} (epoch {epoch})"), format!("broker {leader} leads {partition}, epoch {epoch}{how}"))
}

fn isr_segment(partition: Partition, isr: BrokerList, replicas: &Map<Partition, usize>) -> (String, String, String) {
    let members: Vec<String> = isr.iter().map(|id| id.to_string()).collect();
    let all = replicas.get(&partition).copied().unwrap_or(members.len());
    let class = match members.len() {
        count if count >= all => "whole",
        0 | 1 => "alone",
        _ => "short",
    };
    let text = members.join(" ");
    (class.into(), text.clone(), format!("ISR of {partition}: {text}"))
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

    fn story() -> Vec<Event> {
        let name = Name::new;
        let replicas = BrokerList::new([1, 2, 3]);
        vec![
            event(1, 0, "world", EventKind::PhaseBegan { phase: Phase::Warmup }),
            event(2, 1, "broker-1", EventKind::PartitionCreated { partition: Partition::new("orders", 0), replicas }),
            event(3, 1, "broker-1", decided(1, 0, &[1, 2, 3])),
            event(
                4,
                4,
                "world",
                EventKind::FaultBegan { fault: name("<b>"), kind: name("crash"), target: name("broker-1") },
            ),
            event(5, 4, "broker-1", EventKind::NodeStopped { reason: StopReason::Crash }),
            event(6, 6, "broker-2", decided(2, 1, &[2, 3])),
            event(7, 8, "broker-1", EventKind::NodeStarted { incarnation: 1 }),
            event(8, 10, "world", EventKind::RunEnded),
        ]
    }

    #[test]
    fn lanes_tell_who_was_down_and_who_led_when() {
        let lanes = lanes(&story());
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
            lane("orders/0 leader", &[(1, 6, "broker1"), (6, 10, "broker2")]),
            lane("orders/0 ISR", &[(1, 6, "whole"), (6, 10, "short")]),
        ];
        assert_eq!(brief, expected);
    }

    #[test]
    fn internal_topics_have_one_lane_below_the_users() {
        let offsets = |index| Partition::new("__consumer_offsets", index);
        let mut events = story();
        events.pop();
        for index in 0..20 {
            let (partition, isr) = (offsets(index), BrokerList::new([1]));
            let kind = EventKind::IsrChanged { partition, isr, leader_epoch: 0, partition_epoch: 1 };
            events.push(event(8 + index as u64, 8, "broker-1", kind));
        }
        events.push(event(30, 10, "world", EventKind::RunEnded));
        let names: Vec<String> = lanes(&events).lanes.into_iter().map(|lane| lane.name).collect();
        assert_eq!(names[names.len() - 3..], ["orders/0 leader", "orders/0 ISR", "__consumer_offsets"]);
    }

    #[test]
    fn a_leader_that_goes_on_after_it_was_deposed_has_a_lane() {
        let became = EventKind::BecameLeader {
            partition: Partition::new("orders", 0),
            leader_epoch: 0,
            log_end: 0,
            isr: BrokerList::new([1, 2]),
            partition_epoch: 0,
        };
        let end = |second| event(9, second, "world", EventKind::RunEnded);
        let start = [event(1, 1, "broker-1", decided(1, 0, &[1, 2])), event(2, 1, "broker-1", became)];
        let deposed = event(3, 5, "broker-2", decided(2, 1, &[2]));
        let follows = EventKind::BecameFollower {
            partition: Partition::new("orders", 0),
            leader_epoch: 1,
            leader: 2,
            log_end: 0,
        };
        let stale = |events: Vec<Event>| {
            let found = lanes(&events).lanes.into_iter().find(|lane| lane.name == "orders/0 deposed");
            found.map(|lane| (lane.segments[0].from / 1_000_000_000, lane.segments[0].to / 1_000_000_000))
        };
        let with = |more: Vec<Event>| start.iter().cloned().chain(more).collect::<Vec<_>>();
        assert_eq!(stale(with(vec![end(9)])), None);
        assert_eq!(stale(with(vec![deposed.clone(), end(9)])), Some((5, 9)));
        assert_eq!(stale(with(vec![deposed.clone(), event(4, 7, "broker-1", follows.clone()), end(9)])), Some((5, 7)));
        assert_eq!(stale(with(vec![deposed, event(4, 5, "broker-1", follows), end(9)])), None, "at once");
    }

    #[test]
    fn the_picture_escapes_names() {
        let svg = crate::report::picture::picture(&lanes(&story())).into_string();
        assert!(svg.contains("&lt;b&gt;") && !svg.contains("<b>"), "{svg}");
        assert_eq!(svg.matches("<rect class=\"down\"").count(), 1);
    }
}
