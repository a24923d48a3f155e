//! Builds the timeline lanes of a queue broker from a trace: alarms, each queue's depth, and the broker's own lanes.

use plan::Plan;
use sorted::Map;
use state::{ClusterState, QueueState, queue_change};
use trace::{Event, EventKind, Name, Phase};

use crate::brokers::View;
use crate::report::chart::{DepthChart, Sample};
use crate::report::lanes::{Bar, Lane, LaneBuilder};

/// Queues beyond this many get no lanes.
const MAX_QUEUES: usize = 16;

/// Follows the brokers that serve the queues, for one kind of broker.
pub trait ServerLanes {
    /// Follows an event that `state` already reflects. Returns whether it may have changed the depth of every queue.
    fn observe(&mut self, event: &Event, state: &ClusterState) -> bool;

    /// The label of a broker's lane while it has exhausted a resource.
    fn alarm_label(&self, resource: Name) -> String;

    /// The type of a queue in the table of totals.
    fn queue_type(&self, state: &ClusterState, name: Name, queue: &QueueState) -> String;

    /// Ends the lanes above all others at `end` (ns).
    fn finish_first(&mut self, _end: u64) -> Vec<Lane> {
        Vec::new()
    }

    /// Ends the lane below a queue's depth.
    fn finish_queue(&mut self, _name: Name, _end: u64) -> Option<Lane> {
        None
    }

    /// Ends the lane below all others.
    fn finish_last(&mut self, _end: u64) -> Option<Lane> {
        None
    }
}

/// The lanes and totals of a run's queues.
pub struct QueueLanes {
    /// The lanes from top to bottom.
    pub lanes: Vec<Lane>,
    /// The number of queues without lanes.
    pub omitted: usize,
    /// One entry for each queue.
    pub totals: Vec<QueueTotals>,
}

/// The counts of one queue up to the final read.
pub struct QueueTotals {
    pub queue: Name,
    pub queue_type: String,
    pub enqueued: u64,
    /// The greatest number of messages that were ready or unacknowledged.
    pub peak: u64,
    pub dead_letters: u64,
    pub left: u64,
}

struct Builder {
    state: ClusterState,
    /// The queues when the final read began.
    before_verify: Option<Map<Name, QueueState>>,
    samples: Map<Name, Vec<Sample>>,
    servers: Box<dyn ServerLanes>,
    /// By node and lane name.
    warnings: Map<(Name, String), LaneBuilder>,
}

impl QueueLanes {
    /// Builds the lanes in one pass over the trace.
    pub fn of(plan: &Plan, events: &[Event], servers: Box<dyn ServerLanes>) -> QueueLanes {
        let state = (View::of(plan).initial_state)(plan);
        let mut builder = Builder { state, before_verify: None, samples: Map::new(), servers, warnings: Map::new() };
        events.iter().for_each(|event| builder.observe(event));
        builder.finish()
    }
}

impl Builder {
    fn observe(&mut self, event: &Event) {
        self.state.apply(event);
        if self.servers.observe(event, &self.state) {
            let names: Vec<Name> = self.samples.keys().copied().collect();
            names.into_iter().for_each(|queue| self.sample(queue));
        }
        match event.kind {
            EventKind::PhaseBegan { phase: Phase::Verify } => {
                self.before_verify = Some(self.state.queueing.queues.clone())
            }
            EventKind::AlarmChanged { resource, active } => {
                self.set_warning(event, self.servers.alarm_label(resource), active)
            }
            EventKind::PublisherBlocked { blocked } => self.set_warning(event, "blocked".into(), blocked),
            EventKind::NodeStopped { .. } => {
                let warnings = self.warnings.iter_mut().filter(|((node, _), _)| *node == event.node);
                warnings.for_each(|(_, lane)| lane.transition(event.at, None));
            }
            EventKind::QueueDeclared { queue, .. }
            | EventKind::QueueDeleted { queue, .. }
            | EventKind::QueueRecovered { queue, .. }
            | EventKind::QueueLeaderStarted { queue, .. }
            | EventKind::QueueLeaderStopped { queue } => self.sample(queue),
            ref kind => queue_change(kind).into_iter().for_each(|(queue, _)| self.sample(queue)),
        }
    }

    fn set_warning(&mut self, event: &Event, text: String, is_active: bool) {
        let bar = is_active.then(|| Bar::of_list("short", 1, &text, format!("{}: {text}", event.node)));
        self.warnings.entry((event.node, text)).or_default().transition(event.at, bar);
    }

    fn sample(&mut self, name: Name) {
        let Some(queue) = self.state.queueing.queues.get(&name) else { return };
        let (ready, unacked, dead_letters) = (queue.ready(), queue.unacked(), queue.dead_letters);
        self.samples.entry(name).or_default().push(Sample { at: self.state.at, ready, unacked, dead_letters });
    }

    fn finish(mut self) -> QueueLanes {
        let end = self.state.at;
        let mut lanes = self.servers.finish_first(end);
        for ((node, text), builder) in self.warnings {
            lanes.push(Lane::of_bars(format!("{node} {text}"), builder.finish(end)));
        }
        let settled = self.before_verify.as_ref().unwrap_or(&self.state.queueing.queues);
        let (omitted, mut totals) = (self.samples.len().saturating_sub(MAX_QUEUES), Vec::new());
        for (nth, (name, samples)) in self.samples.into_iter().enumerate() {
            let chart = DepthChart::new(&samples, end);
            totals.extend(settled.get(&name).map(|queue| QueueTotals {
                queue: name,
                queue_type: self.servers.queue_type(&self.state, name, queue),
                enqueued: queue.enqueued,
                peak: chart.peak(),
                dead_letters: queue.dead_letters,
                left: queue.depth(),
            }));
            if nth < MAX_QUEUES {
                lanes.push(Lane { name: format!("{name} depth"), segments: Vec::new(), chart: Some(chart) });
                lanes.extend(self.servers.finish_queue(name, end));
            }
        }
        lanes.extend(self.servers.finish_last(end));
        QueueLanes { lanes, omitted, totals }
    }
}
