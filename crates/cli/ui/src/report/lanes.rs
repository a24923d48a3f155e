//! Builds the lanes of the report's timeline from a trace: faults and nodes. Each kind of broker appends its own.

use figures::colours::palette_index;
use outcome::ViolationRecord;
use sorted::Map;
use trace::{Event, EventKind, Name, NodeName, Phase, broker_id};

use super::chart::DepthChart;

/// The look of a segment.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Bar {
    /// The CSS class.
    pub class: String,
    /// The label, drawn if it fits.
    pub text: String,
    /// The label for a narrow bar.
    pub short_text: String,
    pub tooltip: String,
    /// The character that stands for the bar in the terminal.
    pub symbol: char,
}

impl Bar {
    fn new(class: &str, symbol: char, text: &str, tooltip: String) -> Bar {
        Bar { class: class.to_owned(), text: text.to_owned(), short_text: text.to_owned(), tooltip, symbol }
    }

    /// A time in which something does not work.
    pub fn down(text: &str, tooltip: String) -> Bar {
        Bar::new("down", '.', text, tooltip)
    }

    /// A time without a broker in this role, such as `leader`.
    pub fn vacant(role: &str, tooltip: String) -> Bar {
        Bar { short_text: "none".to_owned(), ..Bar::down(&format!("no {role}"), tooltip) }
    }

    fn paused(text: &str, tooltip: String) -> Bar {
        Bar::new("paused", '~', text, tooltip)
    }

    /// A time in which a broker has a role. A narrow bar leaves out the `remark`, which is a suffix.
    pub fn of_broker(broker: Name, remark: &str, tooltip: String) -> Bar {
        let id = broker_id(broker);
        let class = format!("broker{}", palette_index(id.unwrap_or(0)));
        let last_digit = id.and_then(|id| char::from_digit(id.unsigned_abs() % 10, 10));
        Bar {
            text: format!("{broker}{remark}"),
            ..Bar::new(&class, last_digit.unwrap_or('='), broker.as_str(), tooltip)
        }
    }

    /// A list of `count` items, in the class `whole`, `short` or `alone`. An empty list has the one item `none`.
    pub fn of_list(class: &str, count: usize, text: &str, tooltip: String) -> Bar {
        Bar::new(class, char::from_digit(count.max(1) as u32, 10).unwrap_or('+'), text, tooltip)
    }
}

/// A time range of a lane, drawn as one bar.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Segment {
    /// The start, in nanoseconds.
    pub from: u64,
    /// The end, in nanoseconds.
    pub to: u64,
    pub bar: Bar,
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
    /// The content of the lanes after those of faults and nodes, for screen readers.
    pub subjects: &'static str,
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
pub struct LaneBuilder {
    done: Vec<Segment>,
    open: Option<Segment>,
}

impl LaneBuilder {
    /// Ends the open segment at `at` and begins `next`, unless both look the same.
    pub fn transition(&mut self, at: u64, next: Option<Bar>) {
        if let Some(mut open) = self.open.take() {
            let same = next.as_ref().is_some_and(|next| next.class == open.bar.class && next.text == open.bar.text);
            if same {
                self.open = Some(open);
                return;
            }
            open.to = at;
            if open.to > open.from {
                self.done.push(open);
            }
        }
        self.open = next.map(|bar| Segment { from: at, to: at, bar });
    }

    /// Ends the open segment and returns all segments.
    pub fn finish(mut self, at: u64) -> Vec<Segment> {
        self.transition(at, None);
        self.done
    }
}

/// Builds the lanes of faults and nodes in one pass over the trace. `own_nodes` are the programs, callers, servers and stubs,
/// whose downtimes are shown too.
pub fn lanes(events: &[Event], own_nodes: &[String]) -> Lanes {
    let end = events.last().map_or(0, |event| event.at);
    let mut found = Lanes { end, subjects: "leaders and replicas in sync", ..Lanes::default() };
    let mut faults: Vec<(Name, Segment)> = Vec::new();
    let mut nodes: Map<(bool, Name), LaneBuilder> = Map::new();
    // Only its events tell ActiveMQ's store from a service that is called `store`.
    let store = events.iter().find(|event| matches!(event.kind, EventKind::StoreLockChanged { .. })).map(|it| it.node);
    let is_shown =
        |node: Name| is_cluster_node(node) || Some(node) == store || own_nodes.iter().any(|own| own == node.as_str());
    let mut servers = sorted::Set::new();
    for (index, event) in events.iter().enumerate() {
        let at = event.at;
        let key = (!is_metadata_node(event.node), event.node);
        match &event.kind {
            EventKind::PhaseBegan { phase } => found.phases.push((at, phase_name(*phase).into())),
            EventKind::FaultBegan { fault, kind, target } => {
                let bar = Bar::new("fault", '#', &format!("{kind} {target}"), format!("{fault}: {kind} {target}"));
                faults.push((*fault, Segment { from: at, to: end, bar }));
            }
            EventKind::FaultEnded { fault } => {
                if let Some((_, segment)) = faults.iter_mut().rfind(|(name, _)| name == fault) {
                    segment.to = segment.to.min(at);
                }
            }
            EventKind::NodeStopped { reason } if is_shown(event.node) => {
                let tooltip = format!("{} is down: {reason:?}", event.node);
                nodes.entry(key).or_default().transition(at, Some(Bar::down("down", tooltip)));
            }
            EventKind::NodePaused if is_shown(event.node) => {
                let tooltip = format!("{} is paused", event.node);
                nodes.entry(key).or_default().transition(at, Some(Bar::paused("paused", tooltip)));
            }
            EventKind::NodeStarted { .. } if servers.contains(&event.node) => {
                let tooltip = format!("{} has started, and is not ready", event.node);
                nodes.entry(key).or_default().transition(at, Some(Bar::paused("recovering", tooltip)));
            }
            EventKind::ServerReady => {
                servers.insert(event.node);
                nodes.entry(key).or_default().transition(at, None);
            }
            EventKind::CallEnded { .. } => {
                // A caller reports the fact of an accepted request at once.
                let mut next = events[index + 1..].iter().take_while(|next| next.at == at);
                let is_accepted = next.any(|next| next.cause == event.id && matches!(next.kind, EventKind::Did { .. }));
                let bar = || Bar::paused("requests fail", format!("no request of {} is accepted", event.node));
                nodes.entry(key).or_default().transition(at, (!is_accepted).then(bar));
            }
            EventKind::NodeStarted { .. } | EventKind::NodeResumed if is_shown(event.node) => {
                nodes.entry(key).or_default().transition(at, None);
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
    found
}

fn is_metadata_node(node: Name) -> bool {
    [NodeName::ZOOKEEPER, NodeName::CONTROLLER].iter().any(|group| NodeName::of(node).is_named_after(group))
}

fn is_cluster_node(node: Name) -> bool {
    is_metadata_node(node) || NodeName::of(node).is_named_after(NodeName::BROKER)
}

fn phase_name(phase: Phase) -> &'static str {
    match phase {
        Phase::Warmup => "warmup",
        Phase::Chaos => "chaos",
        Phase::Settle => "settle",
        Phase::Verify => "verify",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use trace::EventId;

    fn event(id: u64, second: u64, node: &str, kind: EventKind) -> Event {
        Event { id: EventId(id), at: second * 1_000_000_000, node: Name::new(node), cause: EventId(0), kind }
    }

    #[test]
    fn an_instant_fault_has_a_labelled_mark() {
        let (fault, kind, target) = (Name::new("scale-out"), Name::new("add-member"), Name::new("mail-2"));
        let target = trace::FaultTarget::parse(kind, target);
        let events = [
            event(1, 2, "world", EventKind::FaultBegan { fault, kind, target }),
            event(2, 2, "world", EventKind::FaultEnded { fault }),
            event(3, 9, "world", EventKind::RunEnded),
        ];
        let svg = crate::report::timeline::render(&lanes(&events, &[])).into_string();
        assert!(svg.contains(">add-member mail-2</text>"), "{svg}");
    }
}
