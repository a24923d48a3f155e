//! Holds a trace in memory with its indexes, and provides queries on it. Does not use egui.
//!
//! An event is identified by its *index* in [`Model::events`]. Its id is the index plus a constant, because a
//! ring-buffer trace lacks the first events.

pub(crate) mod activemq;
mod activity;
mod comparison;
mod conditions;
mod effects;
mod facts;
pub(crate) mod faults;
mod flights;
mod follow;
mod history;
mod index;
pub(crate) mod kafka;
mod life;
mod likelihood;
mod link;
mod load;
mod losses;
mod notes;
mod outline;
mod programs;
mod queue;
pub(crate) mod rabbitmq;
mod record;
mod record_search;
mod records;
pub(crate) mod results;
mod search;
mod services;
mod story;
pub(crate) mod sweep;
mod system;
mod tally;
mod traffic;
mod waits;
pub(crate) mod wording;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use figures::kafka::Lag;
use figures::outcome::Outcome;
use plan::{Plan, System};
use state::{Causes, ClusterState, KeyFrames};
use trace::{Event, EventId, EventKind, Header, Name, Partition};

pub(crate) use activity::{Activity, Interval};
pub use comparison::{Divergence, first_divergence};
pub use conditions::ChannelCounts;
pub(crate) use conditions::{ChannelState, Condition};
pub use facts::{Class, Severity, classify};
pub use figures::kafka::LeaderSpan;
pub use figures::kafka::life::{AbortReason, LifeEvent, LifeStep, RecordId};
pub use flights::Fate;
pub use follow::Follower;
pub use history::{Downtime, History};
pub use index::{BLOCK, Index};
pub use kafka::groups::{Generation, GroupHistory, Groups, Owned};
pub use kafka::history::{ControllerSpan, IsrStep, Removal};
pub use kafka::transactions::{Transaction, Transactions};
pub use life::{FlowFailure, Life, ReaderFate};
pub use likelihood::{Likelihood, LikelyJump, LikelyPoint};
pub use link::{At, FocusLink};
pub(crate) use load::load_in_steps;
pub use load::{LoadError, Loaded, Loading, Progress, load, parse_bytes};
pub(crate) use losses::{Loss, Losses};
pub use notes::{OwnNote, OwnNotes};
pub use outline::{FaultItem, MarkItem, NodeItem, NodeRole, Outline, TopicItem, ViolationItem};
pub use programs::{ProgramRole, Programs};
pub use queue::{Depth, Period, Periods, QueueHistory, Queues, queue_of};
pub use record::{RecordCounts, RunRecord};
pub use record_search::{MAX_RECORDS, RecordSearch};
pub use records::{Joined, Records, text_of};
pub use search::{NAMED, Query};
pub use services::{Reader, Services, Work, service_of};
pub use story::{Caption, CaptionKind};
pub(crate) use system::Indexing;
pub use tally::{Counted, Latency, Tallies};
pub use traffic::*;
pub use waits::{Awaited, Wait};

use crate::system::Support;
use conditions::Conditions;
use effects::Effects;
use flights::Flights;
use story::StoryFold;

/// The bundled trace: with acks=1, an isolated leader loses acknowledged records.
const EXAMPLE: &[u8] = include_bytes!("../../assets/acks-one-loses.jsonl.zst");
/// The `verdict.json` of the same run, `odradek run acks-one-loses --seed 1`.
const EXAMPLE_VERDICT: &str = include_str!("../../assets/acks-one-loses.verdict.json");

/// The direction of a search or step.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Direction {
    /// Towards the end.
    Forward,
    /// Towards the start.
    Backward,
}

/// The target of a jump key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Jump {
    /// The event that committed a violation, or the report if that event is unknown.
    Violation,
    /// A change of a partition's stored leader, or of a queue's leader.
    LeaderChange,
    /// The start or healing of a fault.
    Fault,
    /// A note of the scenario.
    Note,
    /// Anything of at least [`Severity::Warning`].
    Severe,
}

/// A trace with its indexes.
pub struct Model {
    header: Header,
    plan: Option<Plan>,
    system: System,
    problem: Option<String>,
    events: Vec<Event>,
    index: Index,
    effects: Effects,
    flights: Flights,
    records: Records,
    history: History,
    groups: Groups,
    transactions: Transactions,
    services: Services,
    outages: waits::Outages,
    activity: Activity,
    queues: Queues,
    tallies: Tallies,
    traffic: Traffic,
    outline: Outline,
    programs: Programs,
    /// The indexes of the `JourneyTraced` events.
    journeys: Vec<u32>,
    /// The indexes of the `ResourceUsed` events of each node and resource.
    measurements: Measurements,
    lag: Lag,
    conditions: Conditions,
    /// `None` without a verdict that has counted them.
    losses: Option<Losses>,
    verdict_problem: Option<String>,
    story: Mutex<StoryFold>,
    record: Option<RunRecord>,
    outcome: Option<Outcome>,
    verdict: Option<::results::VerdictFile>,
    /// The figures by which the run is compared with another.
    figures: Option<figures::table::Figures>,
    frames: KeyFrames,
    /// The last requested state and the number of events folded into it. Continuing from it is cheaper than from a key
    /// frame.
    last_state_requested: Mutex<Option<(usize, Arc<ClusterState>)>>,
}

impl Model {
    /// Indexes `events`, which must be sorted by id. `problem` is the error that ended reading after them.
    pub fn new(header: Header, events: Vec<Event>, problem: Option<String>) -> Model {
        let mut model = Model::empty(header);
        model.problem = problem;
        model.extend(events);
        model
    }

    pub(crate) fn empty(header: Header) -> Model {
        let plan = scenario::parse_plan("plan.toml", &header.plan).ok();
        let system = plan.as_ref().map(|plan| plan.system()).unwrap_or_default();
        let state = plan.as_ref().map(Support::of(system).indexing.initial_state).unwrap_or_default();
        Model {
            outline: Outline::new(plan.as_ref()),
            programs: Programs::new(plan.as_ref()),
            journeys: Vec::new(),
            measurements: Measurements::new(),
            services: Services::new(plan.as_ref()),
            outages: waits::Outages::default(),
            lag: Lag::new(plan.as_ref()),
            conditions: Conditions::new(plan.as_ref()),
            losses: None,
            verdict_problem: None,
            story: Mutex::new(StoryFold::new(plan.as_ref())),
            plan,
            system,
            header,
            problem: None,
            events: Vec::new(),
            index: Index::default(),
            effects: Effects::default(),
            flights: Flights::default(),
            records: Records::default(),
            history: History::default(),
            groups: Groups::default(),
            transactions: Transactions::default(),
            activity: Activity::default(),
            queues: Queues::default(),
            tallies: Tallies::default(),
            traffic: Traffic::default(),
            record: None,
            outcome: None,
            verdict: None,
            figures: None,
            frames: KeyFrames::new(state),
            last_state_requested: Mutex::new(None),
        }
    }

    /// Loads the bundled example trace with its verdict.
    ///
    /// # Panics
    /// If the bundled trace is invalid, which a test rules out.
    pub fn example() -> Model {
        let mut model = parse_bytes(EXAMPLE).expect("failed to parse the bundled trace");
        model.set_verdict(EXAMPLE_VERDICT);
        model
    }

    /// Appends events to the end of the trace.
    pub fn extend(&mut self, events: Vec<Event>) {
        for event in &events {
            self.push(event);
            self.events.push(event.clone());
        }
    }

    /// Indexes and appends a batch without cloning it.
    pub(crate) fn append(&mut self, mut batch: Vec<Event>) {
        // Indexing an event reads earlier events, including those of this batch, so move them one by one.
        for event in batch.drain(..) {
            self.push(&event);
            self.events.push(event);
        }
    }

    fn push(&mut self, event: &Event) {
        let index = self.events.len();
        assert!(index < u32::MAX as usize, "a model holds at most 2^32 events");
        let cause = self.index_of(event.cause);
        self.index.push(event);
        self.effects.push(cause);
        self.flights.push(&self.events, index, event, cause);
        self.records.push(&self.events, index, event);
        self.tallies.push(&self.events, &self.records, index, event);
        self.history.push(index, event, self.frames.state());
        self.outline.push(index, event, cause, self.plan.as_ref());
        self.groups.push(index, event, self.frames.state());
        self.transactions.push(index, event);
        self.programs.push(index, event);
        self.activity.push(event);
        self.journeys.extend(matches!(event.kind, EventKind::JourneyTraced { .. }).then_some(index as u32));
        if let EventKind::ResourceUsed { usage } = event.kind {
            self.measurements.entry((event.node, usage.resource)).or_default().push(index as u32);
        }
        self.outages.push(event, self.frames.state());
        // A new leader reports some changes again.
        let is_new = !self.frames.state().queueing.is_repeated(&event.kind);
        self.frames.push(event);
        self.detect_system(event);
        self.lag.observe(event);
        self.push_story(event);
        self.traffic.push(&self.events, index, event, self.frames.state());
        if is_new {
            (self.support().indexing.push)(self, index, event);
        }
        self.services.push(index, event, self.frames.state());
        self.services.sample_lag(self.frames.state(), &self.lag);
        self.sample_conditions();
    }

    pub(crate) fn measurements(&self) -> &Measurements {
        &self.measurements
    }

    pub(crate) fn reserve(&mut self, events: usize) {
        self.events.reserve_exact(events.saturating_sub(self.events.len()));
    }

    pub(crate) fn set_problem(&mut self, problem: Option<String>) {
        self.problem = problem;
    }

    /// Notes the error that ended reading. A file can also be cut between two lines, and then only lacks the run's end.
    pub(crate) fn finish_reading(&mut self, problem: Option<String>) {
        // The trace of a served cluster has no plan, and no event at its end.
        let lacks_end = !self.header.plan.is_empty() && !self.index.kind_names().any(|name| name == "RunEnded");
        self.problem = problem.or_else(|| lacks_end.then(|| "the file ends before the run does".to_owned()));
    }

    /// The first line of the file.
    pub fn header(&self) -> &Header {
        &self.header
    }

    /// The plan from the header, if this build can parse it.
    pub fn plan(&self) -> Option<&Plan> {
        self.plan.as_ref()
    }

    /// The error that ended reading before the end of the file, if any.
    pub fn problem(&self) -> Option<&str> {
        self.problem.as_deref()
    }

    /// All events in order.
    pub fn events(&self) -> &[Event] {
        &self.events
    }

    /// The number of events.
    pub fn len(&self) -> usize {
        self.events.len()
    }

    /// Whether the trace has no events.
    pub fn is_empty(&self) -> bool {
        self.events.is_empty()
    }

    /// Times of the first and the last event, ns.
    pub fn span(&self) -> (u64, u64) {
        let at = |event: Option<&Event>| event.map_or(0, |event| event.at);
        (at(self.events.first()), at(self.events.last()))
    }

    /// The time of an event in ns, or of the last event if `index` is out of range.
    pub fn at(&self, index: usize) -> u64 {
        self.index.at(index)
    }

    /// The index of the last event at or before `time` (ns), or 0 if all are later.
    pub fn index_at(&self, time: u64) -> usize {
        self.first_after(time).saturating_sub(1)
    }

    /// The index of the first event after `time` (ns), or the number of events if there is none.
    pub fn first_after(&self, time: u64) -> usize {
        self.index.first_after(&self.events, time)
    }

    /// The index of the event with this id, if the trace has it.
    pub fn index_of(&self, id: EventId) -> Option<usize> {
        let first = self.events.first()?.id.0;
        let index = usize::try_from(id.0.checked_sub(first)?).ok()?;
        self.events.get(index).filter(|event| event.id == id).map(|_| index)
    }

    /// The cluster after this event.
    pub fn state_at(&self, index: usize) -> Arc<ClusterState> {
        self.state_after(index.saturating_add(1).min(self.events.len()))
    }

    /// The cluster after the first `count` events.
    pub fn state_after(&self, count: usize) -> Arc<ClusterState> {
        let count = count.min(self.events.len());
        let mut last_state_requested =
            self.last_state_requested.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        // Playback moves on by a few events, which is much cheaper than a copy of a large cluster.
        if let Some((folded, state)) = last_state_requested.as_mut()
            && let Some(events) = self.events.get(*folded..count).filter(|it| it.len() < self.frames.interval())
            && let Some(unshared) = Arc::get_mut(state)
        {
            events.iter().for_each(|event| unshared.apply(event));
            *folded = count;
            return Arc::clone(state);
        }
        let state = self.frames.state_after(
            &self.events,
            count,
            last_state_requested.as_ref().map(|(count, state)| (*count, state)),
        );
        *last_state_requested = Some((count, Arc::clone(&state)));
        state
    }

    /// The causal chain from an event back to its root, starting with the event, as `odradek show --why EVENT` has it.
    pub fn why(&self, index: usize) -> Vec<usize> {
        let Some(event) = self.events.get(index) else { return Vec::new() };
        let causes = Causes::new(&self.events).with_silences(&self.history.silences);
        causes.why(event.id).into_iter().filter_map(|event| self.index_of(event.id)).collect()
    }

    /// The events that this one caused, in order.
    pub fn effects(&self, index: usize) -> Vec<usize> {
        self.effects.of(index)
    }

    /// Up to `limit` direct and indirect effects of an event, in order.
    pub fn consequences(&self, index: usize, limit: usize) -> Vec<usize> {
        let mut open: BTreeSet<usize> = self.effects(index).into_iter().collect();
        let mut reached = Vec::new();
        while let Some(next) = open.pop_first() {
            if reached.len() == limit {
                break;
            }
            reached.push(next);
            open.extend(self.effects(next));
        }
        reached
    }

    /// The class of an event's kind.
    pub fn class(&self, index: usize) -> Class {
        self.index.class(index)
    }

    /// The severity of an event.
    pub fn severity(&self, index: usize) -> Severity {
        self.index.severity(index)
    }

    /// The name of an event's kind.
    pub fn kind_name(&self, index: usize) -> &'static str {
        self.events.get(index).map_or("", |event| event.kind.name())
    }

    /// The index of kinds, counts and severities.
    pub fn index(&self) -> &Index {
        &self.index
    }

    /// The mapping between records and offsets.
    pub fn records(&self) -> &Records {
        &self.records
    }

    /// The intervals of the run, such as phases, downtimes, leaderships and ISRs.
    pub fn history(&self) -> &History {
        &self.history
    }

    /// Transactions over time.
    pub fn transactions(&self) -> &Transactions {
        &self.transactions
    }

    /// Consumer groups over time.
    pub fn groups(&self) -> &Groups {
        &self.groups
    }

    /// The activity of user services.
    pub fn services(&self) -> &Services {
        &self.services
    }

    /// The periods in which consumers are busy and callers fail.
    pub(crate) fn activity(&self) -> &Activity {
        &self.activity
    }

    /// Counts and latencies for any range of events.
    pub fn tallies(&self) -> &Tallies {
        &self.tallies
    }

    /// The cluster at the end of the trace.
    pub fn last_state(&self) -> &ClusterState {
        self.frames.state()
    }

    /// A reader's lag in a partition, as `lag()` in a scenario defines it. `reader` is a group or a consumer's node; a
    /// member stands for its group. `None` if the lag is unknown.
    pub fn lag(&self, state: &ClusterState, reader: Name, partition: Partition) -> Option<i64> {
        self.lag.in_partition(state, reader, partition)
    }

    /// The sum of [`Model::lag`] over all partitions of a reader, or of its group.
    pub fn total_lag(&self, state: &ClusterState, reader: Name) -> Option<i64> {
        self.lag.total(state, reader)
    }

    /// The lists of the outline panel.
    pub fn outline(&self) -> &Outline {
        &self.outline
    }

    /// The event that delivered or dropped a sent frame, if the trace has it.
    pub fn fate_of(&self, sent: usize) -> Option<(usize, Fate)> {
        self.flights.fate(self, sent)
    }

    /// The nearest jump target strictly after or before `from`.
    pub fn next(&self, jump: Jump, from: usize, direction: Direction) -> Option<usize> {
        let nearest = |indexes: &mut dyn Iterator<Item = usize>| match direction {
            Direction::Forward => indexes.filter(|index| *index > from).min(),
            Direction::Backward => indexes.filter(|index| *index < from).max(),
        };
        match jump {
            Jump::Violation => {
                nearest(&mut self.outline.violations.iter().map(|item| item.commits.unwrap_or(item.index)))
            }
            Jump::LeaderChange => nearest(&mut self.history.leader_changes.iter().map(|index| *index as usize)),
            Jump::Fault => {
                nearest(
                    &mut self.outline.faults.iter().flat_map(|fault| {
                        [Some(fault.index), fault.ended.map(|(index, _)| index)].into_iter().flatten()
                    }),
                )
            }
            Jump::Note => nearest(&mut self.outline.notes.iter().map(|index| *index as usize)),
            Jump::Severe => match direction {
                Direction::Forward => self.index.first_of(from + 1..self.len(), Severity::Warning),
                Direction::Backward => self.index.last_of(0..from, Severity::Warning),
            },
        }
    }

    /// The nearest event of the same node strictly after or before this one.
    pub fn along_lane(&self, index: usize, direction: Direction) -> Option<usize> {
        let node = self.events.get(index)?.node;
        match direction {
            Direction::Forward => (index + 1..self.len()).find(|other| self.events[*other].node == node),
            Direction::Backward => (0..index).rev().find(|other| self.events[*other].node == node),
        }
    }

    /// Resolves a deep link to an event index.
    pub fn resolve(&self, at: At) -> Option<usize> {
        match at {
            At::Violation(number) => {
                let item = self.outline.violations.get(number.checked_sub(1)?)?;
                Some(item.commits.unwrap_or(item.index))
            }
            At::Time(time) => (!self.is_empty()).then(|| self.index_at(time)),
            At::Event(id) => self.index_of(id),
        }
    }

    /// All partitions that appear in the trace, in order.
    pub fn partitions(&self) -> Vec<Partition> {
        let topics = self.outline.topics.iter();
        topics
            .flat_map(|topic| topic.partitions.iter().map(|index| Partition { topic: topic.name, index: *index }))
            .collect()
    }
}

#[cfg(test)]
pub(crate) mod tests;

#[cfg(test)]
pub(crate) use queue::tests as queue_tests;

type Measurements = std::collections::BTreeMap<(trace::Name, trace::Resource), Vec<u32>>;
