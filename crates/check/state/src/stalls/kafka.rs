//! Lists the pending work of Kafka's producers, readers and retention, and finds what is in its way.

use std::collections::VecDeque;

use plan::{Duration, Plan, Scope};
use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, Name, NodeName, Partition, StopReason, TransactionState, broker_name};

use super::{Activity, ClientError, Key, Operation, SECOND, Work};
use crate::fold::kafka::{ClientPartition, ClientState, PartitionState, ReplicaRole, ReplicaState};
use crate::fold::{ClusterState, Progress};
use crate::obstacles::Diagnosis;

/// A broker first applies retention this long after its start (`log.initial.task.delay.ms`).
const FIRST_RETENTION_NS: u64 = 30 * SECOND;

/// A consumer group, or a consumer without one.
#[derive(Default)]
struct Reader {
    nodes: Vec<Name>,
    topics: Set<Name>,
    is_standalone: bool,
    /// Whether the reader is known to read past an open transaction.
    reads_uncommitted: bool,
}

/// The retention by time of one partition.
#[derive(Default)]
struct Retention {
    /// The high watermark at each sample, back to the newest one whose records must be gone.
    high_watermarks: VecDeque<(u64, i64)>,
    /// The batches with a timestamp in the future: by how many milliseconds, by offset.
    future_batches: Map<i64, (u64, EventId)>,
}

pub(crate) struct KafkaActivities {
    readers: Map<Name, Reader>,
    /// For each topic whose records expire by time, the age at which they must be gone, in nanoseconds.
    max_ages: Map<Name, u64>,
    retentions: Map<Partition, Retention>,
}

impl KafkaActivities {
    pub fn new(plan: &Plan) -> KafkaActivities {
        let mut readers: Map<Name, Reader> = Map::new();
        let consumers = plan.consumers.iter().filter(|it| !plan.topics().is_empty() && it.program.is_none());
        for consumer in consumers.filter(|it| it.share_group().is_none()) {
            let reader = readers.entry(Name::new(consumer.group.as_ref().unwrap_or(&consumer.name))).or_default();
            reader.nodes.extend(plan.group(&consumer.name).iter().flatten().map(Name::from));
            reader.topics.extend(consumer.topics.iter().map(Name::from));
            reader.is_standalone = consumer.group.is_none();
            reader.reads_uncommitted = consumer.config.text("isolation.level").as_deref() != Some("read_committed");
        }
        let max_age = |topic: &plan::Topic| {
            let config = topic.effective_config(plan.machines());
            let deletes = config.text("cleanup.policy")?.contains("delete") && plan.versions(topic).count() == 1;
            let retention_ms = u64::try_from(config.integer("retention.ms")).ok().filter(|_| deletes)?;
            let interval = plan.machines().broker_config(1).duration("log.retention.check.interval.ms").nanos();
            let max_age = retention_ms.checked_mul(1_000_000)?.checked_add(interval.max(FIRST_RETENTION_NS))?;
            (max_age < 24 * 3600 * SECOND).then(|| (Name::new(&topic.name), max_age))
        };
        KafkaActivities {
            readers,
            max_ages: plan.topics().iter().filter_map(max_age).collect(),
            retentions: Map::new(),
        }
    }

    /// Records an event, and returns the error that it gives a client.
    pub fn observe(&mut self, event: &Event) -> Option<ClientError> {
        let (subject, operation, error) = match event.kind {
            EventKind::ProduceRefused { partition, error } => (partition.topic, Operation::RefusedWrite, error),
            EventKind::RecordFailed { partition, error, .. } | EventKind::RecordUnknown { partition, error, .. } => {
                (partition.topic, Operation::FailedWrite, error)
            }
            EventKind::CommitFailed { group, error, .. } => (group, Operation::Commit, error),
            EventKind::FetchStopped { error, .. } => (event.node, Operation::Fetch, error),
            EventKind::ClientFailed { error } => (event.node, Operation::Fatal, error),
            EventKind::BatchTimestamped { partition, base_offset, age_ms, .. }
                if age_ms < -1_000 && self.max_ages.contains_key(&partition.topic) =>
            {
                let batches = &mut self.retentions.entry(partition).or_default().future_batches;
                batches.insert(base_offset, (age_ms.unsigned_abs(), event.id));
                return None;
            }
            _ => return None,
        };
        Some(ClientError { subject, operation, error })
    }

    pub fn list(&mut self, state: &ClusterState, activities: &mut Vec<Activity>) {
        let mut written = Set::new();
        for (node, client) in state.clients.iter() {
            list_writes(*node, client, state.at, activities);
            written.extend(
                client.partitions.iter().filter(|(_, it)| it.blocked.pending() > 0).map(|(partition, _)| *partition),
            );
        }
        // The plan does not have the groups of programs.
        for (name, group) in state.groups.iter().filter(|(name, _)| !state.share_groups.contains_key(*name)) {
            if self.readers.get(name).is_none_or(|reader| reader.nodes.is_empty()) {
                let topics = group.committed.keys().map(|partition| partition.topic);
                self.readers.entry(*name).or_default().topics.extend(topics);
            }
        }
        for (name, reader) in &self.readers {
            reader.topics.iter().for_each(|topic| reader.list(*name, *topic, &written, state, activities));
        }
        for (topic, max_age) in &self.max_ages {
            for (partition, log) in leader_logs(state, *topic) {
                let marks = &mut self.retentions.entry(partition).or_default().high_watermarks;
                marks.push_back((state.at, log.high_watermark));
                while marks.get(1).is_some_and(|(at, _)| state.at - at >= *max_age) {
                    marks.pop_front();
                }
                if marks.front().is_some_and(|(at, offset)| state.at - at >= *max_age && log.log_start < *offset) {
                    activities.push(Activity::new(key(*topic, Work::Delete, partition), log.log_start.unsigned_abs()));
                }
            }
        }
    }

    /// Whether a reader's backlog in a partition is known to have records for it. A program shows its progress only when it
    /// commits, and a new reader may skip the earlier records.
    pub fn wants_records(&self, reader: Name, partition: Partition, state: &ClusterState) -> bool {
        let has_begun = self.progress(reader, partition, state).iter().any(|it| it.latest > 0);
        let mut writes = state.clients.values().filter_map(|client| client.partitions.get(&partition));
        has_begun && (state.transactions.is_empty() || writes.any(|it| it.blocked.outage(state.at).is_some()))
    }

    /// The progress of each node of a reader in a partition.
    pub fn progress(&self, reader: Name, partition: Partition, state: &ClusterState) -> Vec<Progress> {
        self.readers.get(&reader).iter().flat_map(|it| it.clients(partition, state)).map(|it| it.progress).collect()
    }

    pub fn diagnose(&self, key: &Key, plan: &Plan, state: &ClusterState) -> Option<Diagnosis> {
        let partition = key.partition.map(|index| Partition { topic: key.target, index });
        match key.work {
            Work::Write => diagnose_write(partition?, plan, state),
            Work::Send => diagnose_slow_writes(key, state),
            Work::Delete => state.diagnose_leader(partition?).or_else(|| self.diagnose_retention(partition?, state)),
            _ => {
                let reader = self.readers.get(&key.subject)?;
                let mut partitions = leader_logs(state, key.target).map(|(partition, _)| partition);
                match partition {
                    Some(partition) => reader.diagnose(key.subject, partition, plan, state),
                    None => partitions.find_map(|partition| reader.diagnose(key.subject, partition, plan, state)),
                }
            }
        }
    }

    /// A segment is deleted only when its newest timestamp has expired, and never before an older segment.
    fn diagnose_retention(&self, partition: Partition, state: &ClusterState) -> Option<Diagnosis> {
        let (retention, log) = (self.retentions.get(&partition)?, state.partitions.get(&partition)?.leading_replica()?);
        let expired = log.log_start..retention.high_watermarks.front()?.1;
        Some(match retention.future_batches.iter().find(|(offset, _)| expired.contains(offset)) {
            Some((offset, (ahead_ms, event))) => {
                let ahead = Duration::from_millis((ahead_ms + 500) / 1_000 * 1_000);
                let words = format!(
                    "offset {offset} of {partition} has a timestamp {ahead} in the future, so no later segment is deleted"
                );
                Diagnosis::new(*event, words).decided_by(Scope::Topic, "message.timestamp.after.max.ms")
            }
            None => Diagnosis::new(log.event, format!("the oldest segment of {partition} also has newer records"))
                .decided_by(Scope::Topic, "segment.ms"),
        })
    }

    /// Names the members that own a topic's partitions, if the group has others too.
    pub fn describe_owners(&self, key: &Key, state: &ClusterState) -> Option<String> {
        let members = &state.groups.get(&key.subject)?.members;
        let owners = members.values().filter(|member| member.assigned.iter().any(|it| it.topic == key.target));
        let owners: Vec<&str> = owners.map(|member| member.client.as_str()).collect();
        (1..members.len())
            .contains(&owners.len())
            .then(|| format!("of {} members, only {} can read it", members.len(), owners.join(", ")))
    }
}

impl Reader {
    fn clients<'a>(&self, partition: Partition, state: &'a ClusterState) -> impl Iterator<Item = &'a ClientPartition> {
        self.nodes.iter().filter_map(move |node| state.clients.get(node)?.partitions.get(&partition))
    }

    /// The offset up to which the reader has processed or committed the records of a partition.
    fn offset(&self, name: Name, partition: Partition, state: &ClusterState) -> i64 {
        let committed = state.groups.get(&name).and_then(|group| group.committed.get(&partition));
        self.clients(partition, state).map(|it| it.processed_to).chain(committed.map(|it| it.offset)).max().unwrap_or(0)
    }

    /// `written` has the partitions for which a producer has pending records.
    fn list(
        &self,
        name: Name,
        topic: Name,
        written: &Set<Partition>,
        state: &ClusterState,
        activities: &mut Vec<Activity>,
    ) {
        let (mut done, mut arrived) = (0, 0);
        for (partition, log) in leader_logs(state, topic) {
            let end = log.high_watermark.max(0).unsigned_abs();
            let offset = self.offset(name, partition, state).max(0).unsigned_abs().min(end);
            let awaits_writes = offset == end
                && !self.nodes.is_empty()
                && (written.contains(&partition) || has_uncommitted(partition, end, state));
            if offset < end || awaits_writes {
                activities.push(Activity { awaits_writes, ..Activity::new(key(name, Work::Read, partition), offset) });
            }
            (done, arrived) = (done + offset, arrived + end);
        }
        let key = Key { subject: name, work: Work::Process, target: topic, partition: None, node: None };
        activities.extend((done < arrived).then(|| Activity { arrived, ..Activity::new(key, done) }));
    }

    fn diagnose(&self, name: Name, partition: Partition, plan: &Plan, state: &ClusterState) -> Option<Diagnosis> {
        let of_members = match self.is_standalone {
            true => self.nodes.iter().find_map(|node| state.diagnose_node(*node)),
            false => state.diagnose_offsets_topic(name, plan).or_else(|| state.diagnose_reader(name, partition)),
        };
        let of_transaction = || {
            let mut open = state.transactions.iter().filter(|(_, it)| it.state == TransactionState::Ongoing);
            let (id, transaction) =
                open.find(|(_, it)| it.partitions.contains(&partition) && state.at - it.began > 2 * SECOND)?;
            let words = format!("the transaction of {id} is open, and read_committed readers wait for its end");
            Some(Diagnosis::new(transaction.event, words))
        };
        of_members
            .or_else(|| state.diagnose_leader(partition))
            .or_else(|| of_transaction().filter(|_| !self.reads_uncommitted))
    }
}

/// Lists the partitions for which a producer waits, and its pending records in each topic.
fn list_writes(node: Name, client: &ClientState, now: u64, activities: &mut Vec<Activity>) {
    if client.partitions.iter().all(|(_, counters)| counters.blocked.current_duration(now) == 0) {
        return;
    }
    let service = Name::new(NodeName::of(node).group());
    let mut topics: Map<Name, Activity> = Map::new();
    for (partition, counters) in client.partitions.iter() {
        let key = Key { node: Some(node), ..key(service, Work::Write, *partition) };
        if let waited @ SECOND.. = counters.blocked.current_duration(now) {
            activities.push(Activity::since(key, now - waited));
        }
        let key = Key { work: Work::Send, partition: None, ..key };
        let sending = topics.entry(partition.topic).or_insert_with(|| Activity::sending(key, 0));
        sending.done += counters.acked;
        sending.arrived += counters.acked;
        sending.add_writes(&counters.blocked, now);
    }
    activities.extend(topics.into_iter().map(|(_, sending)| sending).filter(|sending| sending.arrived > sending.done));
}

/// Finds the slow replica of the partition in which a producer has the most pending records.
fn diagnose_slow_writes(key: &Key, state: &ClusterState) -> Option<Diagnosis> {
    let partitions = state.clients.get(&key.node?)?.partitions.iter().filter(|(it, _)| it.topic == key.target);
    let (partition, _) = partitions.max_by_key(|(_, counters)| counters.blocked.pending())?;
    let stored = state.partitions.get(partition)?;
    let (id, (event, problem)) = stored.isr.iter().find_map(|id| Some((id, state.node_problem(broker_name(id))?)))?;
    let role = if stored.leader == Some(id) { "the leader" } else { "a follower in the ISR" };
    let words = format!("each write waits for {}, {role}, which {problem}", broker_name(id));
    Some(Diagnosis::new(event, words))
}

fn diagnose_write(partition: Partition, plan: &Plan, state: &ClusterState) -> Option<Diagnosis> {
    state
        .diagnose_leader(partition)
        .or_else(|| state.diagnose_isr(partition, plan))
        .or_else(|| diagnose_follower(partition, state))
        .or_else(|| diagnose_former_replica(partition, state))
}

/// A follower leaves the ISR when it has lagged for too long, or earlier if its session ends first.
fn diagnose_follower(partition: Partition, state: &ClusterState) -> Option<Diagnosis> {
    let mut followers = state.partitions.get(&partition)?.isr.iter().map(broker_name);
    let (follower, (event, problem)) = followers.find_map(|it| Some((it, state.node_problem(it)?)))?;
    let words = format!("{follower} {problem}, and acks=all waits until it has left the ISR of {partition}");
    Some(Diagnosis::new(event, words))
}

/// The partition works again, but a request that was sent to its former leader stays in flight until it times out.
fn diagnose_former_replica(partition: Partition, state: &ClusterState) -> Option<Diagnosis> {
    let stored = state.partitions.get(&partition)?;
    let mut former = stored.assignment.iter().filter(|id| !stored.isr.contains(*id)).map(broker_name);
    let (broker, (event, problem)) = former.find_map(|it| Some((it, state.node_problem(it)?)))?;
    // The connections of a process that has ended are reset at once.
    let has_ended = matches!(state.nodes.get(&broker)?.stopped, Some(StopReason::Crash | StopReason::Exit));
    if has_ended {
        return None;
    }
    let words = format!("{broker} {problem}, and a request to it gets no response");
    Some(Diagnosis::new(event, words))
}

fn key(subject: Name, work: Work, partition: Partition) -> Key {
    Key { subject, work, target: partition.topic, partition: Some(partition.index), node: None }
}

/// Whether a broker that acts as the leader has records above the high watermark, as it may with `acks=1`.
fn has_uncommitted(partition: Partition, high_watermark: u64, state: &ClusterState) -> bool {
    let mut replicas = state.partitions.get(&partition).into_iter().flat_map(|stored| stored.replicas.values());
    replicas.any(|it| it.role == ReplicaRole::Leader && it.log_end > high_watermark.cast_signed())
}

/// The log of each partition of a topic: the leader's, or without a leader the longest.
fn leader_logs(state: &ClusterState, topic: Name) -> impl Iterator<Item = (Partition, &ReplicaState)> {
    fn log(stored: &PartitionState) -> Option<&ReplicaState> {
        stored.leading_replica().or_else(|| stored.replicas.values().max_by_key(|replica| replica.high_watermark))
    }
    let partitions = state.partitions.range(Partition { topic, index: 0 }..=Partition { topic, index: i32::MAX });
    partitions.filter(|(_, stored)| !stored.deleted).filter_map(|(partition, stored)| Some((*partition, log(stored)?)))
}
