//! Summarizes a partition's health at an instant: its leader, its ISR, its consumer groups, and what blocks them.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use figures::kafka::Lag;
use state::{ClusterState, PartitionState, is_internal};
use trace::{Name, Partition, broker_name};

use crate::model::{Model, Severity};

/// A partition's health at an instant.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Health {
    /// The leader, or how long there has been none: `broker-3 leads`, `no leader for 3.0 s`.
    pub leader: String,
    /// The same for a narrow panel: `broker-3`.
    pub short_leader: String,
    /// The ISR: `in sync: 1, 3`.
    pub isr: String,
    /// `Error` without a leader, `Warning` if the partition or one of its groups is blocked.
    pub severity: Severity,
    /// The reason why the partition is not working, if there is one.
    pub because: Option<String>,
    /// The groups that consume the partition.
    pub readers: Vec<ReaderHealth>,
}

/// The health of one group's consumption of a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReaderHealth {
    /// The group id.
    pub group: Name,
    /// The partition's owner and its problem, if any: `its owner mail-service-0 is down`.
    pub owner: String,
    /// Whether the partition has no working owner.
    pub unread: bool,
    /// The group's lag, as [`Model::lag`] gives it.
    pub lag: i64,
}

impl Health {
    /// A long and a short label for the worst problem, for use in narrow panels.
    pub fn labels(&self) -> [String; 2] {
        match self.readers.iter().find(|reader| reader.unread) {
            Some(reader) if self.severity < Severity::Error => {
                [format!("{}, lag {}", reader.owner, reader.lag), format!("unread, lag {}", reader.lag)]
            }
            _ => {
                let worst = if self.severity == Severity::Warning { &self.isr } else { &self.short_leader };
                [format!("{}, {}", self.leader, self.isr), worst.clone()]
            }
        }
    }

    /// Describes the leader, the ISR and every group in one sentence.
    pub fn sentence(&self) -> String {
        let reader = |reader: &ReaderHealth| format!("; {}: {}, lag {}", reader.group, reader.owner, reader.lag);
        let readers: String = self.readers.iter().map(reader).collect();
        let because = self.because.as_ref().map_or(String::new(), |because| format!(" ({because})"));
        let sign = if self.severity > Severity::Normal { "\u{25b2} " } else { "" };
        format!("{sign}{}, {}{because}{readers}", self.leader, self.isr)
    }
}

impl Model {
    /// Returns a partition's health, or `None` if the partition does not exist.
    pub fn health(&self, state: &ClusterState, partition: Partition) -> Option<Health> {
        health_with_lag(state, partition, |group| self.lag(state, group, partition))
    }
}

/// Like [`Model::health`], but the lag includes transaction markers and aborted records, which a state does not know.
pub fn health(state: &ClusterState, partition: Partition) -> Option<Health> {
    health_with_lag(state, partition, |group| Lag::default().in_partition(state, group, partition))
}

fn health_with_lag(state: &ClusterState, partition: Partition, lag: impl Fn(Name) -> Option<i64>) -> Option<Health> {
    let partition_state = state.partitions.get(&partition).filter(|partition_state| !partition_state.deleted)?;
    let leader = match (partition_state.leaderless_since, partition_state.leader) {
        (Some(since), _) => format!("no leader for {:.1} s", state.at.saturating_sub(since) as f64 / 1e9),
        (None, Some(leader)) => format!("{} leads", broker_name(leader)),
        (None, None) => "no leader".to_owned(),
    };
    let short_leader = match (partition_state.leaderless_since, partition_state.leader) {
        (None, Some(leader)) => broker_name(leader).to_string(),
        _ => leader.clone(),
    };
    let because = state.obstacle_of_partition(partition, 0).map(|_| describe_problem(state, partition_state));
    let readers: Vec<ReaderHealth> = state
        .groups
        .iter()
        .filter(|(_, group)| {
            group.committed.contains_key(&partition)
                || group.members.values().any(|member| member.assigned.contains(&partition))
        })
        .map(|(name, group)| {
            let owners = || group.members.values().filter(|member| member.assigned.contains(&partition));
            // One working member of a share group is enough.
            let is_shared = state.share_groups.contains_key(name);
            let working = owners().find(|member| is_shared && state.obstacle_of_node(member.client).is_none());
            let owner = working.or_else(|| owners().next());
            let owner_obstacle = owner.and_then(|owner| describe_node_problem(state, owner.client));
            let unread = (owner.is_none() && !group.has_unknown_members()) || owner_obstacle.is_some();
            let owner = match (owner, owner_obstacle) {
                (None, _) if group.has_unknown_members() => "its owner is not reported".to_owned(),
                (None, _) => "no member owns it".to_owned(),
                (Some(_), None) if is_shared => {
                    format!("read by {}", owners().map(|it| it.client.as_str()).collect::<Vec<_>>().join(", "))
                }
                (Some(owner), None) => format!("{} owns it", owner.client),
                (Some(_), Some(owner_obstacle)) => format!("its owner {owner_obstacle}"),
            };
            ReaderHealth { group: *name, owner, unread, lag: lag(*name).unwrap_or(0) }
        })
        .collect();
    let severity = severity(partition_state, because.is_some() || readers.iter().any(|reader| reader.unread));
    let isr = format!("in sync: {}", figures::text::broker_ids(partition_state.isr));
    Some(Health { leader, short_leader, isr, severity, because, readers })
}

/// Describes why a partition has no working leader, or lacks replicas.
fn describe_problem(state: &ClusterState, partition: &PartitionState) -> String {
    let problem = |broker: i32| describe_node_problem(state, broker_name(broker));
    let Some(leader) = partition.leader else {
        let problems: Vec<String> = partition.isr.iter().filter_map(problem).collect();
        return if problems.is_empty() { "no leader is elected yet".to_owned() } else { problems.join(", ") };
    };
    if let Some(problem) = problem(leader) {
        return format!("its leader {problem}");
    }
    let missing = partition.assignment.iter().filter(|broker| !partition.isr.contains(*broker));
    let describe = |broker| match problem(broker) {
        Some(problem) => format!("{problem} and not in sync"),
        None => format!("{} is not in sync", broker_name(broker)),
    };
    missing.map(describe).collect::<Vec<_>>().join(", ")
}

/// Describes why a node is unavailable: `broker-1 is cut off`.
fn describe_node_problem(state: &ClusterState, node: Name) -> Option<String> {
    let obstacle = state.obstacle_of_node(node)?;
    Some(match state.faults.values().find(|fault| fault.event == obstacle.event) {
        Some(fault) if fault.kind.as_str() == "isolate" => format!("{node} is cut off"),
        Some(fault) => format!("{node} is affected by the fault {}", fault.kind),
        None => obstacle.words,
    })
}

fn severity(partition: &PartitionState, is_blocked: bool) -> Severity {
    match () {
        () if partition.leaderless_since.is_some() || partition.leader.is_none() => Severity::Error,
        () if is_blocked => Severity::Warning,
        () => Severity::Normal,
    }
}

/// Sorts partitions by severity, worst first. Scans the groups only once, so that it scales to thousands of partitions.
pub fn worst_first(state: &ClusterState, partitions: &mut [Partition]) {
    let mut unread: BTreeSet<Partition> = BTreeSet::new();
    for group in state.groups.values().filter(|group| !group.has_unknown_members()) {
        let (dead, alive): (Vec<_>, Vec<_>) =
            group.members.values().partition(|member| state.obstacle_of_node(member.client).is_some());
        let read: BTreeSet<Partition> = alive.iter().flat_map(|member| &member.assigned).copied().collect();
        unread.extend(dead.iter().flat_map(|member| &member.assigned));
        unread.extend(group.committed.keys().filter(|partition| !read.contains(*partition)));
    }
    partitions.sort_by_cached_key(|partition| {
        let partition_state = state.partitions.get(partition).filter(|partition_state| !partition_state.deleted);
        let is_blocked = || unread.contains(partition) || state.obstacle_of_partition(*partition, 0).is_some();
        (Reverse(partition_state.map(|partition_state| severity(partition_state, is_blocked()))), *partition)
    });
}

/// Returns the partitions in lane order: pinned ones first, internal topics last, and otherwise those whose leader or
/// ISR changed first.
pub fn partitions_by_need(model: &Model, pinned: &BTreeSet<Partition>) -> Vec<Partition> {
    let history = model.history();
    let is_stable = |partition: &Partition| {
        let leaders = history.leaders.get(partition).map_or(0, Vec::len);
        let steps = history.isr.get(partition).map_or(0, Vec::len);
        leaders <= 1 && steps <= 1
    };
    let mut all = model.partitions();
    all.sort_by_cached_key(|partition| {
        (!pinned.contains(partition), is_internal(partition.topic), is_stable(partition), *partition)
    });
    all
}
