//! Builds the timeline lanes of a queue broker from a trace: alarms, each queue's depth and leader, and the metadata leader.
//! ActiveMQ has lanes for its primary and for the store's lock in place of those of leaders.

use scenario::{Plan, System};
use sorted::Map;
use state::{ClusterState, QueueState, Router, limit_name, queue_change};
use trace::{Event, EventKind, Name, Phase};

use super::chart::{DepthChart, Sample};
use super::primary::PrimaryLanes;
use crate::report::lanes::{Bar, Lane, LaneBuilder, broker_class};

/// Queues beyond this many get no lanes.
const MAX_QUEUES: usize = 16;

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

#[derive(Default)]
struct QueueBuilder {
    samples: Vec<Sample>,
    leader: LaneBuilder,
    has_had_leader: bool,
}

#[derive(Default)]
struct Builder {
    state: ClusterState,
    /// The queues when the final read began.
    before_verify: Option<Map<Name, QueueState>>,
    queues: Map<Name, QueueBuilder>,
    metadata: Option<LaneBuilder>,
    /// `None` on RabbitMQ.
    primary: Option<PrimaryLanes>,
    /// By node and lane name.
    warnings: Map<(Name, String), LaneBuilder>,
}

impl QueueLanes {
    /// Builds the lanes in one pass over the trace.
    pub fn of(plan: &Plan, events: &[Event]) -> QueueLanes {
        let mut builder = Builder::default();
        if plan.system == System::ActiveMq {
            builder.state.queueing.router = Router::of(plan).into();
            builder.primary = Some(PrimaryLanes::default());
        }
        events.iter().for_each(|event| builder.observe(event));
        builder.finish()
    }
}

impl Builder {
    fn observe(&mut self, event: &Event) {
        self.state.apply(event);
        // A change of primary empties queues without an event of their own.
        if self.primary.as_mut().is_some_and(|lanes| lanes.observe(event, &self.state)) {
            let names: Vec<Name> = self.queues.keys().copied().collect();
            names.into_iter().for_each(|queue| self.sample(queue));
        }
        match event.kind {
            EventKind::PhaseBegan { phase: Phase::Verify } => {
                self.before_verify = Some(self.state.queueing.queues.clone())
            }
            EventKind::AlarmChanged { resource, active } => {
                let text =
                    if self.primary.is_some() { limit_name(resource).into() } else { format!("{resource} alarm") };
                self.set_warning(event, text, active)
            }
            EventKind::PublisherBlocked { blocked } => self.set_warning(event, "blocked".into(), blocked),
            EventKind::RaftRoleChanged { group: 0, .. } => self.update_metadata_leader(),
            EventKind::NodeStopped { .. } => {
                let warnings = self.warnings.iter_mut().filter(|((node, _), _)| *node == event.node);
                warnings.for_each(|(_, lane)| lane.transition(event.at, None));
                self.update_metadata_leader();
                let names: Vec<Name> = self.queues.keys().copied().collect();
                names.into_iter().for_each(|queue| self.update_leader(queue));
            }
            EventKind::QueueDeclared { queue, .. }
            | EventKind::QueueDeleted { queue, .. }
            | EventKind::QueueRecovered { queue, .. }
            | EventKind::QueueLeaderStarted { queue, .. }
            | EventKind::QueueLeaderStopped { queue } => {
                self.update_leader(queue);
                self.sample(queue);
            }
            ref kind => queue_change(kind).into_iter().for_each(|(queue, _)| self.sample(queue)),
        }
    }

    fn set_warning(&mut self, event: &Event, text: String, is_active: bool) {
        let bar = is_active.then(|| ("short".into(), text.clone(), format!("{}: {text}", event.node)));
        self.warnings.entry((event.node, text)).or_default().transition(event.at, bar);
    }

    fn sample(&mut self, name: Name) {
        let Some(queue) = self.state.queueing.queues.get(&name) else { return };
        let (ready, unacked, dead_letters) = (queue.ready(), queue.unacked(), queue.dead_letters);
        self.queues.entry(name).or_default().samples.push(Sample { at: self.state.at, ready, unacked, dead_letters });
    }

    fn update_leader(&mut self, name: Name) {
        let Some(queue) = self.state.queueing.queues.get(&name) else { return };
        let builder = self.queues.entry(name).or_default();
        builder.has_had_leader = !queue.deleted && (builder.has_had_leader || queue.leader.is_some());
        // A deposed Raft leader cannot commit anything, so only queues without terms have a split brain.
        let bar = if queue.serving.len() > 1 && queue.term == 0 {
            let nodes = queue.serving.iter().map(|node| node.as_str()).collect::<Vec<_>>().join(", ");
            ("down".into(), format!("split brain: {nodes}"), format!("{nodes} all serve {name}"))
        } else {
            leader_bar(name.as_str(), queue.leader, queue.term)
        };
        builder.leader.transition(self.state.at, builder.has_had_leader.then_some(bar));
    }

    fn update_metadata_leader(&mut self) {
        let Some(group) = self.state.queueing.raft.get(&0).filter(|group| group.term > 0) else { return };
        let bar = leader_bar("the metadata store", group.leader(), group.term);
        self.metadata.get_or_insert_default().transition(self.state.at, Some(bar));
    }

    fn finish(self) -> QueueLanes {
        let end = self.state.at;
        let lane = |name: String, builder: LaneBuilder| Lane::of_bars(name, builder.finish(end));
        let mut lanes: Vec<Lane> =
            self.warnings.into_iter().map(|((node, text), builder)| lane(format!("{node} {text}"), builder)).collect();
        let has_leaders = self.primary.is_none();
        lanes.splice(0..0, self.primary.into_iter().flat_map(|primary| primary.finish(end)));
        let settled = self.before_verify.as_ref().unwrap_or(&self.state.queueing.queues);
        let (omitted, mut totals) = (self.queues.len().saturating_sub(MAX_QUEUES), Vec::new());
        for (nth, (name, builder)) in self.queues.into_iter().enumerate() {
            let chart = DepthChart::new(&builder.samples, end);
            totals.extend(settled.get(&name).map(|queue| QueueTotals {
                queue: name,
                queue_type: match has_leaders {
                    true => queue.queue_type.map(|it| it.to_string()).unwrap_or_default(),
                    false => self.state.destination_kind(name).into(),
                },
                enqueued: queue.enqueued,
                peak: chart.peak(),
                dead_letters: queue.dead_letters,
                left: queue.depth(),
            }));
            if nth < MAX_QUEUES {
                lanes.push(Lane { name: format!("{name} depth"), segments: Vec::new(), chart: Some(chart) });
                lanes.extend(has_leaders.then(|| lane(format!("{name} leader"), builder.leader)));
            }
        }
        lanes.extend(self.metadata.map(|builder| lane("metadata leader".into(), builder)));
        QueueLanes { lanes, omitted, totals }
    }
}

fn leader_bar(subject: &str, leader: Option<Name>, term: u64) -> Bar {
    let Some(leader) = leader else { return ("down".into(), "no leader".into(), format!("{subject} has no leader")) };
    let term = if term == 0 { String::new() } else { format!(" (term {term})") };
    (broker_class(leader), format!("{leader}{term}"), format!("{leader} leads {subject}{term}"))
}
