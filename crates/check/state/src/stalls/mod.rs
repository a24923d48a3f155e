//! Finds the long waits, slow readers and repeated errors of a run, and writes a line of the story for each, with its cause.
//!
//! Once a simulated second, each broker's module lists the [`Activity`]s that have work pending. One that makes no progress
//! is diagnosed at every sample, and its line names the most frequent [`Diagnosis`].

mod connections;
mod errors;
mod rates;
mod settings;

use plan::{Plan, Scope};
use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, Name, NodeName};

use self::connections::Connections;
use self::errors::Errors;
pub(crate) use self::errors::{ClientError, Operation};
use self::rates::Rates;
use crate::dialect::Dialect;
use crate::kafka::KafkaActivities;
use crate::obstacle::Diagnosis;
use crate::story::Statement;
use crate::{ClusterState, MAX_LISTED, queue};

pub(crate) const SECOND: u64 = 1_000_000_000;
/// A shorter wait gets no line. An ordinary failover takes less.
const MIN_STALL_NS: u64 = 10 * SECOND;
/// A shorter wait is not diagnosed, which keeps the samples of a healthy run cheap.
const MIN_DIAGNOSED_NS: u64 = 2 * SECOND;

/// The kind of an activity.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Work {
    Write,
    Read,
    /// A consumer of a queue has a delivery that it has not acknowledged.
    Hold,
    /// Reading a whole topic or queue. Its rate is compared with that of the input.
    Process,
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
    /// Changes with any progress. For [`Work::Process`], the number of records processed.
    pub done: u64,
    /// For [`Work::Process`], the number of records that have arrived.
    pub arrived: u64,
    /// The beginning of the wait in nanoseconds, if it is known more exactly than by sampling.
    pub since: Option<u64>,
}

impl Activity {
    pub fn new(key: Key, done: u64) -> Activity {
        Activity { key, done, arrived: 0, since: None }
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
    to: u64,
    samples: u32,
    /// Each diagnosis with the number of its samples.
    causes: Vec<(Diagnosis, u32)>,
}

impl Stall {
    fn add_sample(&mut self, cause: Option<Diagnosis>) {
        self.samples += 1;
        let Some(cause) = cause else { return };
        match self.causes.iter_mut().find(|(known, _)| known.words == cause.words) {
            Some((_, count)) => *count += 1,
            None => self.causes.push((cause, 1)),
        }
    }

    /// A reader's backlog may consist of records that it must not get, such as transaction markers or messages that its
    /// selector rejects. So its wait counts only if something was in its way for most of the time.
    fn is_reported(&self) -> bool {
        let diagnosed: u32 = self.causes.iter().map(|(_, count)| count).sum();
        self.to - self.from >= MIN_STALL_NS
            && (matches!(self.key.work, Work::Write | Work::Hold) || 2 * diagnosed > self.samples)
    }

    /// Whether this stall says all that `other` would: the partitions of a topic, and the nodes of a service, share a line.
    fn covers(&self, other: &Stall) -> bool {
        let (own, key) = (&self.key, &other.key);
        let is_same_work = own.work == key.work || (own.work, key.work) == (Work::Read, Work::Hold);
        let is_same_work = key.work == Work::Connect || (is_same_work && own.target == key.target);
        own.subject == key.subject && is_same_work && self.from < other.to && other.from < self.to
    }

    /// `partitions` are those of the stalls that this one covers.
    fn render(&self, plan: &Plan, partitions: &Set<i32>, error: Option<Name>) -> Statement {
        // A wait ends between its last sample and the next.
        let (subject, seconds) = (label(plan, &self.key), (self.to - self.from) / SECOND + 1);
        let target = match partitions.iter().map(i32::to_string).collect::<Vec<_>>() {
            indexes if indexes.is_empty() => self.key.target.to_string(),
            indexes if indexes.len() <= MAX_LISTED => format!("{}/{}", self.key.target, indexes.join(",")),
            indexes => format!("{} partitions of {}", indexes.len(), self.key.target),
        };
        let wait = match self.key.work {
            Work::Write => format!("waits {seconds} s to write to {target}"),
            Work::Read | Work::Process => format!("reads nothing from {target} for {seconds} s"),
            Work::Hold => format!("holds a message of {target} for {seconds} s"),
            Work::Connect => format!("has no connection for {seconds} s"),
            Work::Delete => format!("keeps expired records for {seconds} s"),
        };
        let error = error.map_or(String::new(), |error| format!(", and gets {error}"));
        let cause = self.causes.iter().rev().max_by_key(|(_, count)| *count).map(|(cause, _)| cause);
        let setting = cause.and_then(|cause| cause.setting).map(|it| settings::describe(plan, &self.key, it));
        let setting = setting.map_or(String::new(), |setting| format!(" ({setting})"));
        let cause = cause.map_or("no event says why", |cause| &cause.words);
        Statement::change_of(subject, format!("{wait}{error}: {cause}{setting}"))
    }
}

/// The subject of a line, as the other lines of the story write it.
fn label(plan: &Plan, Key { subject, work, .. }: &Key) -> String {
    let is_service = plan.consumers.iter().any(|it| it.name == subject.as_str() && it.group.is_none());
    if matches!(work, Work::Read | Work::Process) && !is_service && !plan.topics.is_empty() {
        format!("group {subject}")
    } else {
        subject.to_string()
    }
}

/// The stalls of one run.
pub(crate) struct Stalls {
    plan: Plan,
    /// The time of the next sample, in nanoseconds.
    next_sample: u64,
    kafka: KafkaActivities,
    connections: Connections,
    current: Map<Key, Stall>,
    ended: Vec<Stall>,
    rates: Rates,
    errors: Errors,
    /// The latest failure of each consumer to process a message, with the number that it had processed by then.
    failures: Map<Name, (EventId, u64)>,
}

impl Stalls {
    pub fn new(plan: &Plan) -> Stalls {
        let (next_sample, connections, current, ended, rates, errors, failures) = Default::default();
        let kafka = KafkaActivities::new(plan);
        Stalls { plan: plan.clone(), next_sample, kafka, connections, current, ended, rates, errors, failures }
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
            let Activity { key, done, since, .. } = activity;
            if key.work == Work::Process {
                rates.sample(
                    &activity,
                    state.at,
                    || self.diagnose(&key, state).is_some(),
                    || self.kafka.describe_owners(&key, state),
                );
                continue;
            }
            let continued = previous.get(&key).is_some_and(|stall| stall.done == done);
            let mut stall = continued.then(|| previous.remove(&key)).flatten().unwrap_or_else(|| Stall {
                key,
                done,
                from: since.unwrap_or(state.at),
                to: 0,
                samples: 0,
                causes: Vec::new(),
            });
            stall.to = state.at;
            if stall.to - stall.from >= MIN_DIAGNOSED_NS {
                stall.add_sample(self.diagnose(&key, state));
            }
            self.current.insert(key, stall);
        }
        rates.previous_sample = state.at;
        self.rates = rates;
        self.ended.extend(previous.into_iter().map(|(_, stall)| stall).filter(Stall::is_reported));
    }

    fn diagnose(&self, key: &Key, state: &ClusterState) -> Option<Diagnosis> {
        let of_brokers = || match state.queueing.queues.contains_key(&key.target) {
            _ if key.work == Work::Connect => None,
            true => queue::diagnose(key, &self.plan, state),
            false => self.kafka.diagnose(key, &self.plan, state),
        };
        let of_node = || {
            let (diagnosis, process) = (state.diagnose_node(key.node?)?, state.nodes.get(&key.node?)?);
            // A frozen producer waits for nothing but its own process.
            let is_timed = key.work == Work::Hold || (key.work == Work::Write && !process.paused);
            let timeout = Dialect::of(self.plan.system).timeout_setting;
            Some(if is_timed { diagnosis.decided_by(Scope::Producer, timeout) } else { diagnosis })
        };
        let of_holder = || Some(Diagnosis::new(state.last, format!("{} has not acknowledged it", key.node?)));
        of_node()
            .or_else(of_brokers)
            .or_else(|| self.connections.diagnose(key, &self.plan, state))
            .or_else(|| self.diagnose_failure(key, state))
            .or_else(|| of_holder().filter(|_| key.work == Work::Hold))
    }

    /// A consumer that has processed nothing since it failed on a message.
    fn diagnose_failure(&self, key: &Key, state: &ClusterState) -> Option<Diagnosis> {
        let service_of = |node: Name| self.plan.consumers.iter().find(|it| it.name == NodeName::of(node).group());
        let is_reader = |node: Name| match key.node {
            Some(holder) => key.work == Work::Hold && holder == node,
            None => {
                key.work == Work::Read
                    && service_of(node).is_some_and(|it| it.group.as_ref().unwrap_or(&it.name) == key.subject.as_str())
            }
        };
        let is_stuck =
            |node: &Name, processed: u64| state.clients.get(node).is_some_and(|it| it.processed == processed);
        let (node, (event, _)) =
            self.failures.iter().find(|(node, (_, processed))| is_reader(**node) && is_stuck(node, *processed))?;
        let is_jms = self.plan.queueing.client_kind(NodeName::of(*node).group()) == plan::ClientKind::Jms;
        let diagnosis =
            Diagnosis::new(*event, format!("{node} fails on a message, and later ones wait for its next attempt"));
        Some(diagnosis.decided_by(Scope::Consumer, if is_jms { "redelivery_delay" } else { "on_failure" }))
    }

    /// The lines with their times, in nanoseconds.
    pub fn finish(mut self) -> Vec<(u64, Statement)> {
        self.ended.extend(self.current.into_iter().map(|(_, stall)| stall).filter(Stall::is_reported));
        sorted::sort_by_key(&mut self.ended, |stall| (stall.key.work, std::cmp::Reverse(stall.to - stall.from)));
        let mut lines = Vec::new();
        for (index, stall) in self.ended.iter().enumerate() {
            if !self.ended[..index].iter().any(|longer| longer.covers(stall)) {
                let error = (stall.key.work == Work::Write)
                    .then(|| self.errors.take_refusal(stall.key.target, stall.from..stall.to))
                    .flatten();
                let covered = self.ended[index..].iter().filter(|other| stall.covers(other));
                let partitions = covered.filter_map(|other| other.key.partition).collect();
                lines.push((stall.from, stall.render(&self.plan, &partitions, error)));
            }
        }
        lines.extend(self.rates.render(&self.plan));
        lines.extend(self.errors.render(&self.plan));
        lines
    }
}
