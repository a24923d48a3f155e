//! Finds the long waits, slow readers and repeated errors of a run, and writes a line of the story for each, with its obstacle.
//!
//! Once a simulated second, each broker's module lists the [`Activity`]s that have work pending. One that makes no progress
//! is diagnosed at every sample, and its line names the [`Diagnosis`] that has held for the longest time.

mod connections;
mod errors;
mod exhaustion;
mod kafka;
mod lines;
mod queue;
mod rates;
mod reads;
mod settings;

use plan::{Plan, Scope};
use sorted::Map;
use trace::{Event, EventId, EventKind, Name, NodeName, Partition};

use self::connections::Connections;
use self::errors::Errors;
pub(crate) use self::errors::{ClientError, Operation};
use self::exhaustion::Exhaustion;
use self::kafka::KafkaActivities;
use self::rates::Rates;
pub use self::reads::ReadWait;
use crate::dialect::Dialect;
use crate::fold::{Blocked, ClusterState, Progress};
use crate::obstacles::{Diagnosis, StopTimes};
use crate::story::{Statement, Wait};

const SECOND: u64 = 1_000_000_000;
/// A shorter wait gets no line. An ordinary failover takes less.
const MIN_STALL_NS: u64 = 10 * SECOND;
/// The number of shorter waits that a story keeps as data.
const MAX_SHORT_WAITS: usize = 100;
/// A shorter wait is not diagnosed, which keeps the samples of a healthy run cheap.
const MIN_DIAGNOSED_NS: u64 = 2 * SECOND;

/// A reader whose latest record is older than this was idle before its stall. The first pending record may take a second to
/// come, and the next sample another.
const MAX_READ_GAP_NS: u64 = 2 * SECOND;

/// The kind of an activity.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Work {
    Write,
    Read,
    /// A consumer of a queue has a delivery that it has not acknowledged.
    Hold,
    /// Reading a whole topic or queue. Its rate is compared with that of the input.
    Process,
    /// Writing to a whole topic or queue. The rate of acknowledgements is compared with that of sending.
    Send,
    /// The first connection of a process to any broker.
    Connect,
    /// Deleting records after their retention.
    Delete,
}

/// Identifies an activity across samples.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Key {
    /// A service or a consumer group; for [`Work::Delete`], the topic.
    pub subject: Name,
    pub work: Work,
    /// A topic or a queue.
    pub target: Name,
    pub partition: Option<i32>,
    /// The node that waits, if it is a single one.
    pub node: Option<Name>,
}

/// Work that is pending at the time of a sample.
pub(crate) struct Activity {
    pub key: Key,
    /// Changes with any progress. For work with a rate, the number of records that are finished.
    pub done: u64,
    /// For work with a rate, the number of records that are finished or pending.
    pub arrived: u64,
    /// For [`Work::Hold`], the number of messages that the consumer has.
    pub held: u64,
    /// For [`Work::Send`], whether some writes have stalled, and so get a line of their own.
    pub has_stall: bool,
    /// The beginning of the wait in nanoseconds, if it is known more exactly than by sampling.
    pub since: Option<u64>,
    /// For [`Work::Read`], whether the reader has finished all that it can get, and further records are on their way. The
    /// obstacle is then that of their producers, and is not diagnosed again.
    pub awaits_writes: bool,
}

impl Activity {
    pub fn new(key: Key, done: u64) -> Activity {
        Activity { key, done, arrived: 0, held: 0, has_stall: false, since: None, awaits_writes: false }
    }

    /// The [`Work::Send`] of a producer with this many acknowledged records, and so far without pending ones.
    pub fn sending(key: Key, acked: u64) -> Activity {
        Activity { arrived: acked, ..Activity::new(key, acked) }
    }

    /// Adds pending records to a [`Work::Send`].
    pub fn add_writes(&mut self, writes: &Blocked, now: u64) {
        self.arrived += writes.pending();
        self.has_stall |= writes.current_duration(now) >= MIN_STALL_NS;
    }

    /// A wait that began at a known time.
    pub fn since(key: Key, since: u64) -> Activity {
        Activity { since: Some(since), ..Activity::new(key, since) }
    }
}

/// A period in which an activity had work and made no progress. Times are in nanoseconds.
struct Stall {
    key: Key,
    done: u64,
    from: u64,
    /// The latest sample at which it went on.
    to: u64,
    /// The end, if it is known more exactly than by sampling.
    end: Option<u64>,
    /// The highest [`Activity::held`].
    held: u64,
    /// The latest sample's [`Activity::awaits_writes`].
    awaits_writes: bool,
    /// The time from each sample with [`Activity::awaits_writes`] to the next.
    awaited_writes: u64,
    /// Whether any sample has shown that the reader wanted the records. Known only if read waits are kept.
    is_certain: bool,
    samples: u32,
    causes: Vec<SampledCause>,
    /// The index of the latest sample's cause.
    latest_cause: Option<usize>,
}

/// A diagnosis, as its latest sample has it.
struct SampledCause {
    diagnosis: Diagnosis,
    samples: u32,
    /// The time from each of its samples to the next, in nanoseconds. A quiet cluster has few samples.
    duration: u64,
}

impl Stall {
    /// Extends the stall to `at`.
    fn advance(&mut self, at: u64) {
        if let Some(latest) = self.latest_cause {
            self.causes[latest].duration += at - self.to;
        }
        if self.awaits_writes {
            self.awaited_writes += at - self.to;
        }
        self.to = at;
    }

    fn add_sample(&mut self, cause: Option<Diagnosis>) {
        self.samples += 1;
        self.latest_cause = None;
        let Some(diagnosis) = cause else { return };
        match self.causes.iter().position(|known| known.diagnosis.words == diagnosis.words) {
            Some(index) => {
                self.causes[index].diagnosis = diagnosis;
                self.causes[index].samples += 1;
                self.latest_cause = Some(index);
            }
            None => {
                self.latest_cause = Some(self.causes.len());
                self.causes.push(SampledCause { diagnosis, samples: 1, duration: 0 });
            }
        }
    }

    /// Whether the story has the stall. It has that of a reader only if something was in its way for most of the time.
    fn is_reported(&self) -> bool {
        let diagnosed: u32 = self.causes.iter().map(|cause| cause.samples).sum();
        let has_obstacle = 2 * diagnosed > self.samples;
        match self.key.work {
            Work::Write => self.length() >= MIN_DIAGNOSED_NS,
            Work::Read => has_obstacle,
            Work::Hold => self.is_long(),
            _ => self.is_long() && has_obstacle,
        }
    }

    fn length(&self) -> u64 {
        self.to - self.from
    }

    /// The length without the time in which only producers were held up.
    fn own_length(&self) -> u64 {
        self.length() - self.awaited_writes
    }

    fn is_long(&self) -> bool {
        self.own_length() >= MIN_STALL_NS
    }
}

impl Key {
    /// A wait of this activity, still without its effect and its cause.
    fn to_wait(self, plan: &Plan, at: u64, seconds: u64) -> Wait {
        let Key { subject, work, target, .. } = self;
        let is_service = plan.consumers.iter().any(|it| it.name == subject.as_str() && it.group.is_none());
        let is_group = matches!(work, Work::Read | Work::Process) && !is_service && !plan.topics().is_empty();
        Wait {
            at,
            seconds,
            client: subject.to_string(),
            label: if is_group { format!("group {subject}") } else { subject.to_string() },
            place: target.to_string(),
            is_write: matches!(work, Work::Write | Work::Send),
            ..Wait::default()
        }
    }
}

/// The result of [`Stalls`].
pub(crate) struct Findings {
    pub waits: Vec<Wait>,
    pub short_waits: Vec<Wait>,
    /// The lines about errors, with their times in nanoseconds.
    pub errors: Vec<(ClientError, (u64, Statement))>,
    /// The lines about exhausted resources and slow starts, likewise.
    pub lines: Vec<(u64, Statement)>,
}

/// The stalls of one run.
pub(crate) struct Stalls {
    plan: Plan,
    /// The time of the next sample, in nanoseconds.
    next_sample: u64,
    /// The finished waits of readers, if they are to be listed.
    read_waits: Option<Vec<ReadWait>>,
    kafka: KafkaActivities,
    connections: Connections,
    current: Map<Key, Stall>,
    ended: Vec<Stall>,
    rates: Rates,
    errors: Errors,
    exhaustion: Exhaustion,
    /// The latest failure of each consumer to process a message, with the number that it had processed by then.
    failures: Map<Name, (EventId, u64)>,
    stops: StopTimes,
    /// The end of each long recovery of logs, by the time of the start and the node.
    slow_starts: Map<(u64, Name), u64>,
}

impl Stalls {
    pub fn new(plan: &Plan) -> Stalls {
        Stalls {
            plan: plan.clone(),
            next_sample: 0,
            read_waits: None,
            kafka: KafkaActivities::new(plan),
            connections: Connections::default(),
            current: Map::new(),
            ended: Vec::new(),
            rates: Rates::default(),
            errors: Errors::default(),
            exhaustion: Exhaustion::default(),
            failures: Map::new(),
            stops: StopTimes::new(),
            slow_starts: Map::new(),
        }
    }

    /// Keeps every wait of a reader from now on, which takes memory for each.
    pub fn keep_read_waits(&mut self) {
        self.read_waits = Some(Vec::new());
    }

    /// The waits that were kept. Those in progress end at `now` (ns).
    pub fn read_waits(&self, now: u64) -> Vec<ReadWait> {
        let open = self.current.values().filter_map(|stall| ReadWait::of(stall, now));
        self.read_waits.iter().flatten().copied().chain(open).collect()
    }

    #[inline]
    pub fn is_sample_due(&self, at: u64) -> bool {
        at >= self.next_sample
    }

    /// Records an event that is not traffic.
    pub fn observe(&mut self, event: &Event, state: &ClusterState) {
        if let EventKind::ProcessingFailed { .. } | EventKind::MessageProcessed { succeeded: false, .. } = event.kind {
            self.failures.insert(event.node, (event.id, state.clients.get(&event.node).map_or(0, |it| it.processed)));
        }
        if let EventKind::NodeStopped { .. } = event.kind {
            self.stops.insert(event.node, event.at);
        }
        if let EventKind::LogLoaded { clean: false, .. } = event.kind
            && let Some(process) = state.nodes.get(&event.node)
            && event.at - process.started_at >= MIN_STALL_NS
        {
            self.slow_starts.insert((process.started_at, event.node), event.at);
        }
        if let EventKind::ResourceUsed { usage } = &event.kind {
            self.exhaustion.observe(event.node, usage, event.at);
        }
        self.connections.observe(event, &self.plan);
        if let Some(error) = self.kafka.observe(event) {
            self.errors.add(error, event.at);
        }
    }

    pub fn sample(&mut self, state: &ClusterState) {
        self.next_sample = (state.at / SECOND + 1) * SECOND;
        let mut activities: Vec<Activity> = self.connections.activities().collect();
        self.kafka.list(state, &mut activities);
        queue::list_activities(&self.plan, state, &mut activities);
        let (mut previous, mut rates) = (std::mem::take(&mut self.current), std::mem::take(&mut self.rates));
        for activity in activities {
            let Activity { key, done, held, .. } = activity;
            let exhaustion = || exhaustion::diagnose(&key, &self.plan, state);
            if key.work == Work::Send {
                let cause = || exhaustion().or_else(|| self.diagnose(&key, state, 0)).map(|it| it.describe());
                rates.sample(&activity, state.at, || activity.has_stall, cause);
                continue;
            }
            if key.work == Work::Process {
                rates.sample(
                    &activity,
                    state.at,
                    || self.diagnose(&key, state, 0).is_some(),
                    || exhaustion().map(|it| it.describe()).or_else(|| self.kafka.describe_owners(&key, state)),
                );
                continue;
            }
            let continued = previous.get(&key).is_some_and(|stall| stall.done == done);
            let mut stall = continued.then(|| previous.remove(&key)).flatten().unwrap_or_else(|| Stall {
                key,
                done,
                from: self.start_of(&activity, state),
                to: 0,
                end: None,
                held: 0,
                awaits_writes: false,
                awaited_writes: 0,
                is_certain: false,
                samples: 0,
                causes: Vec::new(),
                latest_cause: None,
            });
            stall.advance(state.at);
            stall.held = stall.held.max(held);
            stall.awaits_writes = activity.awaits_writes;
            // A record that is pending at a single sample is only on its usual way.
            stall.is_certain |= continued && self.read_waits.is_some() && self.wants_records(&key, state);
            if stall.awaits_writes {
                stall.latest_cause = None;
            } else if stall.own_length() >= MIN_DIAGNOSED_NS {
                stall.add_sample(exhaustion::add_to(self.diagnose(&key, state, held), &key, &self.plan, state));
            }
            self.current.insert(key, stall);
        }
        rates.previous_sample = state.at;
        self.rates = rates;
        for (_, stall) in previous {
            self.end(stall, state);
        }
    }

    fn end(&mut self, mut stall: Stall, state: &ClusterState) {
        if !stall.is_reported() && self.read_waits.is_none() {
            return;
        }
        stall.end = match stall.key.work {
            Work::Write => end_of_writes(&stall.key, state).filter(|end| *end >= stall.to),
            _ => self.progress(&stall.key, state).iter().map(|it| it.resumed).filter(|end| *end >= stall.to).min(),
        };
        if let Some(waits) = &mut self.read_waits {
            waits.extend(ReadWait::of(&stall, stall.end.unwrap_or(state.at)));
        }
        if stall.is_reported() {
            self.ended.push(stall);
        }
    }

    /// The time at which the stall of a new activity has begun. A reader that has just been at work stalls from its latest record on.
    fn start_of(&self, activity: &Activity, state: &ClusterState) -> u64 {
        let latest = self.progress(&activity.key, state).iter().map(|it| it.latest).max();
        let recent = latest.filter(|latest| *latest > 0 && state.at - latest <= MAX_READ_GAP_NS);
        activity.since.or(recent).unwrap_or(state.at)
    }

    /// The progress of those who read for `key`. Empty for other work, and for a program on Kafka.
    fn progress(&self, key: &Key, state: &ClusterState) -> Vec<Progress> {
        if key.work != Work::Read {
            return Vec::new();
        }
        match key.partition {
            Some(index) => self.kafka.progress(key.subject, Partition { topic: key.target, index }, state),
            None => Vec::from_iter(state.queueing.queues.get(&key.target).map(|queue| queue.progress)),
        }
    }

    /// Whether `key` is a reader that is known to want the pending records. Those may also be transaction markers, or messages
    /// that its selector rejects.
    fn wants_records(&self, key: &Key, state: &ClusterState) -> bool {
        if key.work != Work::Read {
            return false;
        }
        match key.partition {
            Some(index) => self.kafka.wants_records(key.subject, Partition { topic: key.target, index }, state),
            None => queue::wants_messages(key, &self.plan, state),
        }
    }

    /// `held` is the activity's [`Activity::held`].
    fn diagnose(&self, key: &Key, state: &ClusterState, held: u64) -> Option<Diagnosis> {
        let of_brokers = || match state.queueing.queues.contains_key(&key.target) {
            _ if key.work == Work::Connect => None,
            true => queue::diagnose(key, &self.plan, state),
            false => self.kafka.diagnose(key, &self.plan, state),
        };
        // A saturated card makes requests time out, which says nothing about the client's addresses.
        let of_connections = || {
            let diagnosis = self.connections.diagnose(key, &self.plan, state)?;
            Some(exhaustion::diagnose(key, &self.plan, state).unwrap_or(diagnosis))
        };
        diagnose_process(key, state, held)
            .or_else(|| (Dialect::of(self.plan.system()).diagnose_start)(&self.plan, state, &self.stops))
            .or_else(of_brokers)
            // A fault on a link acts on both ends, and the broker's role says more.
            .or_else(|| state.diagnose_node(key.node?))
            .or_else(of_connections)
            .or_else(|| self.diagnose_failure(key, state))
            .or_else(|| diagnose_holder(key, state, held))
    }

    /// A consumer that has processed nothing since it failed on a message.
    fn diagnose_failure(&self, key: &Key, state: &ClusterState) -> Option<Diagnosis> {
        let service_of = |node: Name| self.plan.consumers.iter().find(|it| it.name == NodeName::of(node).group());
        let is_reader = |node: Name| match key.node {
            Some(holder) => key.work == Work::Hold && holder == node,
            None => {
                matches!(key.work, Work::Read | Work::Process)
                    && service_of(node).is_some_and(|it| it.group.as_ref().unwrap_or(&it.name) == key.subject.as_str())
            }
        };
        let is_stuck =
            |node: &Name, processed: u64| state.clients.get(node).is_some_and(|it| it.processed == processed);
        let (node, (event, _)) =
            self.failures.iter().find(|(node, (_, processed))| is_reader(**node) && is_stuck(node, *processed))?;
        let is_jms = self.plan.activemq_client(NodeName::of(*node).group()) == plan::ActiveMqClient::Jms;
        let diagnosis =
            Diagnosis::new(*event, format!("{node} fails on a message, and later ones wait for its next attempt"));
        Some(if is_jms { diagnosis } else { diagnosis.decided_by(Scope::Consumer, "on_failure") })
    }

    pub fn finish(mut self) -> Findings {
        self.ended.extend(self.current.into_iter().map(|(_, stall)| stall).filter(Stall::is_reported));
        let (long, short): (Vec<Stall>, Vec<Stall>) = self.ended.into_iter().partition(Stall::is_long);
        let mut waits = Vec::new();
        for line in lines::group(long) {
            let Stall { key, from, to, .. } = line.longest;
            let error = if key.work == Work::Write { self.errors.take_refusal(key.target, from..to) } else { None };
            waits.push(line.to_wait(&self.plan, error));
        }
        let short_waits =
            lines::group(short).iter().take(MAX_SHORT_WAITS).map(|it| it.to_wait(&self.plan, None)).collect();
        waits.extend(self.rates.finish(&self.plan));
        let errors = self.errors.render(&self.plan);
        let mut lines = Vec::from_iter(self.exhaustion.finish(self.next_sample));
        for ((started_at, node), loaded_at) in self.slow_starts {
            let seconds = (loaded_at - started_at) / SECOND;
            let predicate = format!("reads its unflushed logs for {seconds} s, because it was not shut down cleanly");
            lines.push((started_at, Statement::Sentence { subject: node.to_string(), predicate }));
        }
        Findings { waits, short_waits, errors, lines }
    }
}

/// The time at which a producer's latest outage has ended.
fn end_of_writes(key: &Key, state: &ClusterState) -> Option<u64> {
    if key.work != Work::Write {
        return None;
    }
    let node = key.node?;
    let blocked = match key.partition {
        Some(index) => &state.clients.get(&node)?.partitions.get(&Partition { topic: key.target, index })?.blocked,
        None => state.queueing.queues.get(&key.target)?.blocked.get(&node)?,
    };
    Some(blocked.latest_end())
}

/// The process of the node that waits is down, paused or slow.
fn diagnose_process(key: &Key, state: &ClusterState, held: u64) -> Option<Diagnosis> {
    let node = key.node?;
    let diagnosis = state.diagnose_node(node)?;
    if state.is_slow_consumer_fault(diagnosis.event) {
        return Some(with_prefetch(diagnosis, held));
    }
    let process = state.nodes.get(&node)?;
    if process.up && !process.paused { None } else { Some(diagnosis) }
}

/// A consumer that holds messages without any fault.
fn diagnose_holder(key: &Key, state: &ClusterState, held: u64) -> Option<Diagnosis> {
    if key.work != Work::Hold {
        return None;
    }
    let pronoun = if held > 1 { "them" } else { "it" };
    Some(with_prefetch(Diagnosis::new(state.last, format!("{} has not acknowledged {pronoun}", key.node?)), held))
}

/// With a lower prefetch, other consumers would get all held messages but one.
fn with_prefetch(diagnosis: Diagnosis, held: u64) -> Diagnosis {
    if held > 1 { diagnosis.decided_by(Scope::Consumer, "prefetch") } else { diagnosis }
}
