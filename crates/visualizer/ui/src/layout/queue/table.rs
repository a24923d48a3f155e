//! Builds the queues table at an instant, and the details of one queue: its members, consumers and latest messages.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use queue_oracle::{MessageStep, StepKind};
use state::{ClusterState, QueueState};
use trace::{DeadLetter, Name, QueueType, QuorumRole, RemovalReason, broker_name};

use crate::layout::counts::is_read;
use crate::layout::grouped;
use crate::model::{Condition, Model, Severity, Wait, service_of};

/// The limit on a queue's listed messages.
const MAX_MESSAGES: usize = 12;
/// The limit on the changes that are searched for those messages.
const MAX_CHANGES: usize = 1_000;

/// One queue at an instant.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct QueueRow {
    /// The queue's name.
    pub queue: Name,
    /// The way in which the queue is stored, or on ActiveMQ the kind of destination; empty if the trace lacks its declaration.
    pub queue_type: String,
    /// The leader, or how long there has been none: `none for 3.0 s`.
    pub leader: String,
    /// The messages that wait for a consumer.
    pub ready: u64,
    /// The messages that consumers hold.
    pub unacked: u64,
    /// The messages that have been dead-lettered so far.
    pub dead_letters: u64,
    /// The number of subscriptions.
    pub consumers: usize,
    /// `Error` without a leader, `Warning` with another problem, `Trace` for a deleted queue.
    pub severity: Severity,
    /// The reason why the queue does not work, or lacks a member.
    pub problem: Option<String>,
}

impl QueueRow {
    fn of(state: &ClusterState, name: Name, queue: &QueueState) -> QueueRow {
        let problem = state.queue(name.as_str()).and_then(|_| state.obstacle_of_queue(name)).map(|it| it.words);
        let (severity, leader) = match (queue.leader, queue.leaderless_since) {
            _ if queue.deleted => (Severity::Trace, "deleted".to_owned()),
            (Some(leader), None) => {
                (if problem.is_some() { Severity::Warning } else { Severity::Normal }, leader.to_string())
            }
            // Only a pause leaves a queue without service while it has a leader.
            (Some(leader), Some(_)) => (Severity::Error, format!("{leader} (paused)")),
            (None, _) => (Severity::Error, format!("none for {:.1} s", queue.leaderless_for(state.at) as f64 / 1e9)),
        };
        QueueRow {
            queue: name,
            queue_type: match queue.queue_type {
                Some(QueueType::Shared) => state.destination_kind(name).into(),
                other => other.map(|it| it.to_string()).unwrap_or_default(),
            },
            leader,
            ready: queue.ready(),
            unacked: queue.unacked(),
            dead_letters: queue.dead_letters,
            consumers: queue.consumers.len(),
            severity,
            problem,
        }
    }

    /// Describes the leader and the counts, for tooltips and screen readers.
    pub fn sentence(&self) -> String {
        self.sentence_with("leader")
    }

    /// Like [`QueueRow::sentence`], with another word for the leader.
    pub(crate) fn sentence_with(&self, leader: &str) -> String {
        let [ready, unacked, dead_letters] = [self.ready, self.unacked, self.dead_letters].map(grouped);
        format!("{leader} {}, {ready} ready, {unacked} unacknowledged, {dead_letters} dead-lettered", self.leader)
    }
}

/// The queues that brokers have reported so far, the unhealthy ones first.
pub fn queue_rows(state: &ClusterState) -> Vec<QueueRow> {
    let mut rows: Vec<QueueRow> = state.queueing.queues.keys().filter_map(|name| queue_row(state, *name)).collect();
    rows.sort_by_key(|row| Reverse(row.severity));
    rows
}

/// The row of one queue, if a broker has reported it.
pub(super) fn queue_row(state: &ClusterState, name: Name) -> Option<QueueRow> {
    let is_reported = |it: &&QueueState| it.queue_type.is_some() || it.leader.is_some() || !it.copies.is_empty();
    Some(QueueRow::of(state, name, state.queueing.queues.get(&name).filter(is_reported)?))
}

/// The problem of a waiting service's own node, or else that of its queue, or of the broker through which it reads.
pub(in crate::layout) fn obstacle_of_wait(
    model: &Model,
    state: &ClusterState,
    service: Name,
    wait: &Wait,
) -> Option<String> {
    let queue = wait.partition.topic;
    let mut nodes = state.nodes.keys().filter(|node| service_of(**node) == Some(service));
    if let Some(obstacle) = nodes.find_map(|node| state.obstacle_of_node(*node)) {
        return Some(obstacle.words);
    }
    // A queue that only lacks a member works.
    let channel = model.channels(state).into_iter().find(|it| it.channel.as_partition() == wait.partition)?;
    let has_alarm = state.queueing.brokers.values().any(|broker| !broker.alarms.is_empty());
    let has_leader_obstacle = channel.leader.is_none_or(|leader| state.obstacle_of_node(leader).is_some());
    if has_alarm || has_leader_obstacle || channel.has(Condition::BelowMinimum) {
        return Some(state.obstacle_of_queue(queue)?.words);
    }
    let consumers = state.queueing.queues.get(&queue).into_iter().flat_map(|it| it.consumers.values());
    for consumer in consumers.filter(|it| is_read(wait) && service_of(it.client) == Some(service)) {
        if let Some(obstacle) = state.obstacle_of_node(consumer.broker) {
            return Some(format!("{} reads through {}, and {}", consumer.client, consumer.broker, obstacle.words));
        }
    }
    None
}

/// A broker's part in a queue.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum MemberRole {
    /// The broker serves the queue.
    Leader,
    /// The broker considers itself the leader, but another one became the leader later.
    RivalLeader,
    /// The broker takes part in an election.
    Candidate,
    /// The broker has a replica.
    Follower,
    /// The broker or its member does not run.
    Down,
}

impl MemberRole {
    /// The role's name.
    pub fn label(self) -> &'static str {
        match self {
            MemberRole::Leader => "leader",
            MemberRole::RivalLeader => "also leads",
            MemberRole::Candidate => "candidate",
            MemberRole::Follower => "follower",
            MemberRole::Down => "down",
        }
    }
}

/// Each broker that holds the queue, with its role.
pub fn members(state: &ClusterState, queue: &QueueState) -> Vec<(Name, MemberRole)> {
    let group = state.queueing.raft.get(&queue.index).filter(|_| queue.queue_type == Some(QueueType::Quorum));
    let role = |node: Name| match group.and_then(|group| group.members.get(&node)).map(|member| member.role) {
        _ if queue.leader == Some(node) => MemberRole::Leader,
        _ if queue.serving.contains(&node) => MemberRole::RivalLeader,
        _ if queue.queue_type == Some(QueueType::Classic) => MemberRole::Down,
        _ if state.nodes.get(&node).is_some_and(|node| !node.up) => MemberRole::Down,
        Some(QuorumRole::Prospective | QuorumRole::Candidate) => MemberRole::Candidate,
        _ => MemberRole::Follower,
    };
    let nodes: BTreeSet<Name> = queue.members.iter().map(broker_name).chain(queue.serving.iter().copied()).collect();
    nodes.into_iter().filter(|_| !queue.deleted).map(|node| (node, role(node))).collect()
}

/// A broker that holds a queue.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct QueueMember {
    /// The broker.
    pub node: Name,
    /// The broker's role, in the words of its kind of cluster.
    pub role: &'static str,
    /// Whether the role already says that its process is down.
    pub is_shown_down: bool,
    /// In a Raft group, its term and index.
    pub progress: Option<String>,
}

/// The details of one queue at an instant.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct QueueDetails {
    /// The brokers that hold the queue.
    pub members: Vec<QueueMember>,
    /// Each subscription's client, with its broker and its unacknowledged messages.
    pub consumers: Vec<(Name, String)>,
    /// The id and state of the messages that changed last, the latest first.
    pub messages: Vec<(u64, String)>,
}

/// Describes a queue in `state`, which is the cluster after the event `index`.
pub fn queue_details(model: &Model, state: &ClusterState, index: usize, name: Name) -> QueueDetails {
    let Some(queue) = state.queueing.queues.get(&name) else { return QueueDetails::default() };
    let group = state.queueing.raft.get(&queue.index).filter(|group| group.name == name);
    let member = |(node, role): (Name, MemberRole)| {
        let is_shown_down = role == MemberRole::Down && state.nodes.get(&node).is_some_and(|process| !process.up);
        let (role, progress) = match group.and_then(|group| group.members.get(&node)) {
            Some(it) => (role.label(), Some(format!("term {}, applied {}", it.term, grouped(it.applied)))),
            None => (state.broker_role(node).unwrap_or(role.label()), None),
        };
        QueueMember { node, role, is_shown_down, progress }
    };
    let consumers = queue.consumers.iter().map(|(id, consumer)| {
        let held = queue.copy().map_or(0, |copy| copy.unacked.values().filter(|holder| *holder == id).count());
        let limit = match (consumer.auto_ack, consumer.prefetch) {
            (true, _) => "automatic acknowledgement".to_owned(),
            (false, 0) => format!("holds {held}"),
            (false, prefetch) => format!("holds {held} of {prefetch}"),
        };
        (consumer.client, format!("through {}, {limit}", consumer.broker))
    });
    QueueDetails {
        members: members(state, queue).into_iter().map(member).collect(),
        consumers: consumers.collect(),
        messages: latest_messages(model, index, name),
    }
}

fn latest_messages(model: &Model, index: usize, queue: Name) -> Vec<(u64, String)> {
    let depths = model.queues().all.get(&queue).map_or(&[][..], |history| &history.depths);
    let changes = depths[..depths.partition_point(|depth| depth.index <= index)].iter().rev().take(MAX_CHANGES);
    let mut seen = BTreeSet::new();
    let steps = changes.filter_map(|depth| MessageStep::of(&model.events()[depth.index]));
    steps.filter(|(id, _)| seen.insert(*id)).take(MAX_MESSAGES).map(|(id, step)| (id, state_after(step.kind))).collect()
}

fn state_after(step: StepKind) -> String {
    match step {
        StepKind::Assigned => "delivered".into(),
        StepKind::Requeued => "requeued".into(),
        StepKind::Removed(RemovalReason::Acked, _) => "acknowledged".into(),
        StepKind::Removed(reason, DeadLetter::No) => format!("dropped: {reason}"),
        StepKind::Removed(reason, _) => format!("dead-lettered: {reason}"),
        StepKind::Released => "dead-lettered".into(),
        _ => "enqueued".into(),
    }
}
