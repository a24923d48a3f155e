//! Collects Kafka's changes during one chapter of the digest, and renders them as lines.

mod counts;
mod groups;
mod labels;
mod render;

use std::ops::RangeInclusive;

use plan::Plan;
use sorted::{Map, Set};
use trace::{BrokerList, Event, EventKind, Name, Partition, ShareOutcome, TransactionState, broker_id, broker_name};

use self::groups::GroupSummary;
use crate::digest::changes::{Granularity, Unused, join_with_counts, render_occurrences, render_timeline};
use crate::digest::summary;
use crate::digest::timeline::{Collapsible, Step, Timeline, busy_periods, collapse, group_by_burst, is_same_burst};
use crate::fold::ClusterState;
use crate::fold::kafka::{ZxidFilter, gives_up, group_of, is_internal, zxid_of};
use crate::lists::MAX_ALIKE;
use crate::story::{PartitionChange, Statement};
use labels::PartitionCounts;
use render::{Controller, LeaderAndIsr};

/// An aborted transaction gets a line only if it was open for at least this long.
const LONG_TRANSACTION_NS: u64 = 9_000_000_000;

/// The changes to ZooKeeper, the controller, partitions, groups and transactions since the chapter began.
#[derive(Default)]
pub(crate) struct KafkaChanges {
    unused: Unused,
    /// The `min.insync.replicas` of each topic for which no fault changes it.
    min_isrs: Map<Name, usize>,
    zxid_filter: ZxidFilter,
    /// Whether several brokers raced for `/controller` when the current controller won.
    controller_won_race: bool,
    /// Brokers by their ZooKeeper session.
    sessions: Map<u64, Name>,
    expired: Vec<(u64, Name)>,
    /// Brokers that KRaft's controller fenced.
    fenced: Vec<(u64, Name)>,
    ensemble: Timeline<Option<Name>>,
    controller: Timeline<Controller>,
    partitions: Map<Partition, Timeline<Option<LeaderAndIsr>>>,
    truncated: Map<Name, Vec<(u64, Partition)>>,
    groups: Map<Name, Timeline<Option<GroupSummary>>>,
    cleaned: Vec<(u64, Partition)>,
    /// The partitions in which locks expired or records were given up, by share group and description.
    shares: Map<(Name, &'static str), Vec<(u64, Partition)>>,
    /// Transactions that were aborted after blocking `read_committed` consumers for a long time.
    aborted: Vec<(u64, Name)>,
    /// The steps of each partition's reassignment.
    reassignments: Map<Partition, Vec<Move>>,
}

/// The start or the end of a partition's reassignment.
struct Move {
    at: u64,
    is_complete: bool,
    statement: Statement,
}

const MOVES: [summary::Counted<bool>; 2] = [
    (|is_complete| !is_complete, "reassignment begins", "reassignments begin"),
    (|is_complete| *is_complete, "reassignment is complete", "reassignments are complete"),
];

/// The change of one partition, before it shares a line with others.
#[derive(PartialEq)]
struct ChangeOfPartition {
    change: PartitionChange,
    repeats: String,
}

impl ChangeOfPartition {
    fn new(change: PartitionChange) -> ChangeOfPartition {
        ChangeOfPartition { change, repeats: String::new() }
    }
}

impl Collapsible for ChangeOfPartition {
    fn unchanged() -> ChangeOfPartition {
        ChangeOfPartition::new(PartitionChange::Unchanged)
    }

    fn add_repeats(&mut self, suffix: &str) {
        self.repeats.push_str(suffix);
    }
}

impl KafkaChanges {
    pub fn set_plan(&mut self, plan: &Plan, unused: Unused) {
        self.unused = unused;
        for topic in plan.topics() {
            let versions = plan.versions(topic);
            let values = versions.map(|it| it.effective_config(plan.machines()).integer("min.insync.replicas"));
            let values: Vec<i64> = values.collect();
            if values.iter().all(|value| *value == values[0]) {
                self.min_isrs.insert(Name::new(&topic.name), values[0] as usize);
            }
        }
    }

    /// Records an event that `state` already reflects.
    pub fn observe(&mut self, event: &Event, state: &ClusterState) {
        if zxid_of(&event.kind).is_some_and(|zxid| !self.zxid_filter.accept(zxid, event.node)) {
            return;
        }
        if let EventKind::ControllerElected { .. } = event.kind {
            self.controller_won_race = state.registered.len() > 1;
        }
        let at = event.at;
        match &event.kind {
            EventKind::NodeStopped { .. } | EventKind::ZabRoleChanged { .. } => {
                self.ensemble.set(at, state.zookeeper_leader())
            }
            EventKind::BrokerRegistered { session, .. } => {
                self.sessions.insert(*session, event.node);
            }
            EventKind::SessionEnded { session, expired, .. } => {
                let broker = self.sessions.remove(session).filter(|_| *expired);
                self.expired.extend(broker.map(|broker| (at, broker)));
            }
            EventKind::BrokerFenced { broker, .. } => self.fenced.push((at, broker_name(*broker))),
            EventKind::ControllerElected { .. } | EventKind::ControllerResigned { .. } => {
                self.controller.set(at, state.controller);
            }
            EventKind::PartitionCreated { partition, .. }
            | EventKind::LeadershipDecided { partition, .. }
            | EventKind::IsrChanged { partition, .. }
            | EventKind::BecameLeader { partition, .. }
            | EventKind::ReplicaStopped { partition, .. } => {
                let stored = state.partitions.get(partition).filter(|it| !it.deleted);
                let stored =
                    stored.map(|it| LeaderAndIsr { leader: it.leader, epoch: it.leader_epoch, isr: it.isr.sorted() });
                self.partitions.entry(*partition).or_default().set(at, stored);
            }
            EventKind::Truncated { partition, .. } => {
                self.truncated.entry(event.node).or_default().push((at, *partition));
            }
            // The line about an internal topic's leaders stands for its many partitions.
            EventKind::ReplicasPlaced { partition, .. }
                if partition.topic.as_str().starts_with("__") && is_moving_replicas(state) => {}
            EventKind::ReplicasPlaced { partition, replicas, adding, removing } => {
                let target = BrokerList::new(replicas.iter().filter(|id| !removing.contains(*id)));
                let is_complete = adding.is_empty() && removing.is_empty();
                let verb = if is_complete { "is on brokers" } else { "is being moved to brokers" };
                let statement =
                    Statement::Sentence { subject: partition.to_string(), predicate: format!("{verb} {target}") };
                self.reassignments.entry(*partition).or_default().push(Move { at, is_complete, statement });
            }
            EventKind::ShareRecordsSettled { group, partition, outcome, .. } => {
                let expired = (*outcome == ShareOutcome::LockExpired).then_some("locks expired");
                let given_up = gives_up(&event.kind).then_some("records given up at the delivery limit");
                for change in expired.into_iter().chain(given_up) {
                    self.shares.entry((*group, change)).or_default().push((at, *partition));
                }
            }
            EventKind::LogCleaned { partition, .. } => self.cleaned.push((at, *partition)),
            EventKind::TransactionStored { id, state: TransactionState::PrepareAbort, .. } => {
                let began = state.transactions.get(id).map_or(at, |transaction| transaction.began);
                if at.saturating_sub(began) >= LONG_TRANSACTION_NS {
                    self.aborted.push((at, *id));
                }
            }
            kind => {
                if let Some(group) = group_of(kind) {
                    self.on_group_event(group, event, state);
                }
            }
        }
    }

    fn on_group_event(&mut self, name: Name, event: &Event, state: &ClusterState) {
        let Some(group) = state.groups.get(&name) else { return };
        let timeline = self.groups.entry(name).or_default();
        // Commits are frequent, and can change only the coordinator in the summary.
        let is_offset_event =
            matches!(event.kind, EventKind::OffsetCommitted { .. } | EventKind::OffsetForgotten { .. });
        let same_coordinator =
            timeline.current().as_ref().is_some_and(|summary| summary.coordinator == group.coordinator);
        if !is_offset_event || !same_coordinator {
            timeline.set(event.at, Some(group.summary()));
        }
    }

    /// Starts a new chapter from the current values.
    pub fn start_chapter(&mut self) {
        self.ensemble.start_chapter();
        self.controller.start_chapter();
        self.partitions.values_mut().for_each(Timeline::start_chapter);
        self.groups.values_mut().for_each(Timeline::start_chapter);
        self.expired.clear();
        self.fenced.clear();
        self.truncated.clear();
        self.cleaned.clear();
        self.shares.clear();
        self.aborted.clear();
        self.reassignments.clear();
    }

    /// The chapter's lines with their times, ordered by kind of change. User topics come before internal topics.
    pub fn render(&self, granularity: Granularity, state: &ClusterState) -> Vec<(u64, Statement)> {
        let sizes = PartitionCounts::of(self.partitions.keys().filter(|it| self.unused.shows(granularity, it.topic)));
        let mut lines = Vec::new();
        lines.extend(render_occurrences(&self.expired, granularity, |brokers| {
            Statement::Change(format!("ZooKeeper session expired: {}", join_with_counts(brokers)))
        }));
        lines.extend(render_occurrences(&self.fenced, granularity, |brokers| {
            Statement::Change(format!("fenced: {}", join_with_counts(brokers)))
        }));
        lines.extend(render_timeline(&self.ensemble, granularity, |history| {
            let name = |step: Option<&Step<Option<Name>>>| {
                step.and_then(|step| step.value).map_or("none", |name| name.as_str())
            };
            let (before, after) = (name(history.first()), name(history.last()));
            (before != after).then(|| Statement::Change(format!("ZooKeeper leader {before} -> {after}")))
        }));
        let was_race = granularity == Granularity::Net && self.was_race(state);
        lines.extend(render_timeline(&self.controller, granularity, |history| {
            render::controller(history, was_race).map(Statement::Change)
        }));
        let listed = self.render_user_partitions(granularity, &sizes);
        lines.extend(if sizes.is_small() { listed } else { self.count_user_partitions(granularity, listed) });
        lines.extend(self.render_internal_topics(granularity, &sizes));
        lines.extend(self.render_reassignments(granularity, &sizes));
        for (broker, partitions) in &self.truncated {
            lines.extend(self.render_logs(&format!("{broker} truncated"), partitions, granularity, &sizes));
        }
        lines.extend(self.render_groups(granularity));
        for ((group, change), partitions) in &self.shares {
            lines.extend(render_occurrences(partitions, granularity, |it| {
                // The partition of a record depends on the schedule, so the digest names none.
                let place = if granularity == Granularity::Net {
                    String::new()
                } else {
                    format!(" in {}", sizes.label_or_count(it))
                };
                Statement::change_of(format!("group {group}"), format!("{change}{place}"))
            }));
        }
        lines.extend(render_occurrences(&self.aborted, granularity, |ids| {
            Statement::Change(format!(
                "aborted after it had held readers back: the transaction of {}",
                join_with_counts(ids)
            ))
        }));
        // The log cleaner runs continually, so one line per chapter is enough.
        let cleaned = self.render_logs("cleaned", &self.cleaned, granularity, &sizes);
        lines.extend(cleaned.into_iter().take(1));
        lines
    }

    /// Whether several brokers could have succeeded the controller that the chapter began with.
    fn was_race(&self, state: &ClusterState) -> bool {
        let old = self.controller.steps()[0].value.and_then(|(name, _)| broker_id(name));
        state.registered.keys().filter(|id| Some(**id) != old).count() > 1
    }

    /// Renders the partitions of user topics. Partitions with the same change in the same burst share a line.
    fn render_user_partitions(&self, granularity: Granularity, sizes: &PartitionCounts) -> Vec<(u64, Statement)> {
        let mut lines: Vec<(u64, ChangeOfPartition, Vec<Partition>)> = Vec::new();
        for (partition, timeline) in self.user_partitions(granularity) {
            let change_in = |history: &[Step<_>]| render::partition(history).map(ChangeOfPartition::new);
            for (at, change) in render_timeline(timeline, granularity, change_in) {
                let is_same_change = |(first, other, _): &&mut (u64, ChangeOfPartition, Vec<Partition>)| {
                    *other == change && (is_same_burst(*first, at) && is_same_burst(at, *first))
                };
                match lines.iter_mut().find(is_same_change) {
                    Some((first, _, partitions)) => {
                        *first = at.min(*first);
                        partitions.push(*partition);
                    }
                    None => lines.push((at, change, vec![*partition])),
                }
            }
        }
        lines
            .into_iter()
            .map(|(at, ChangeOfPartition { change, repeats }, partitions)| {
                (at, Statement::Partitions { partitions: sizes.set_of(&partitions), change, repeats })
            })
            .collect()
    }

    /// Replaces the `listed` lines about user topics by their counts, with a line for each period in which they keep changing.
    fn count_user_partitions(&self, granularity: Granularity, listed: Vec<(u64, Statement)>) -> Vec<(u64, Statement)> {
        let count = |period: RangeInclusive<u64>| {
            let changes = self.user_partitions(granularity).map(|(partition, timeline)| {
                counts::Change::of(timeline.within(&period), self.min_isrs.get(&partition.topic).copied().unwrap_or(0))
            });
            let text = counts::describe(&Vec::from_iter(changes))?;
            let details = listed.iter().filter(|(at, _)| period.contains(at)).cloned().collect();
            // A partition that changes very often has one line for the whole chapter, at its first change.
            summary::of_period(text.clone(), details).or(Some((*period.start(), Statement::Change(text))))
        };
        if granularity == Granularity::Net {
            return Vec::from_iter(count(0..=u64::MAX));
        }
        let periods = busy_periods(self.user_partitions(granularity).map(|(_, timeline)| timeline));
        if periods.len() > MAX_ALIKE {
            return Vec::from_iter(count(0..=u64::MAX));
        }
        periods.into_iter().filter_map(count).collect()
    }

    fn user_partitions(
        &self,
        granularity: Granularity,
    ) -> impl Iterator<Item = (&Partition, &Timeline<Option<LeaderAndIsr>>)> {
        self.partitions.iter().filter(move |(it, _)| !is_internal(it.topic) && self.unused.shows(granularity, it.topic))
    }

    fn render_reassignments(&self, granularity: Granularity, sizes: &PartitionCounts) -> Vec<(u64, Statement)> {
        let mut moves: Vec<&Move> = Vec::new();
        for (_, steps) in self.reassignments.iter().filter(|(it, _)| self.unused.shows(granularity, it.topic)) {
            let skipped = if granularity == Granularity::Net { steps.len().saturating_sub(1) } else { 0 };
            moves.extend(&steps[skipped..]);
        }
        let time = |step: &Move| if granularity == Granularity::Net { 0 } else { step.at };
        let lines = moves.iter().map(|step| (time(step), step.statement.clone())).collect();
        if sizes.is_small() || moves.len() <= MAX_ALIKE {
            return lines;
        }
        let text = summary::count(&Vec::from_iter(moves.iter().map(|step| step.is_complete)), &MOVES);
        Vec::from_iter(text.and_then(|text| summary::of_period(text, lines)))
    }

    /// Renders the lines that begin with `action`, and end with the partitions whose logs it has changed. The digest of a large
    /// cluster has none, since the schedule decides which logs those are.
    fn render_logs(
        &self,
        action: &str,
        logs: &[(u64, Partition)],
        granularity: Granularity,
        sizes: &PartitionCounts,
    ) -> Vec<(u64, Statement)> {
        if granularity == Granularity::Net && !sizes.is_small() {
            return Vec::new();
        }
        let shown = Vec::from_iter(logs.iter().copied().filter(|(_, it)| self.unused.shows(granularity, it.topic)));
        render_occurrences(&shown, granularity, |it| {
            let label = if it.len() <= MAX_ALIKE { sizes.label(it) } else { sizes.label_or_count(it) };
            Statement::Change(format!("{action} {label}"))
        })
    }

    /// Lists the changes of the groups, or counts them if there are many groups.
    fn render_groups(&self, granularity: Granularity) -> Vec<(u64, Statement)> {
        let mut lines = Vec::new();
        for (name, group) in &self.groups {
            lines.extend(render_timeline(group, granularity, |history| {
                let history: Vec<&Option<GroupSummary>> = history.iter().map(|step| &step.value).collect();
                Some(Statement::change_of(format!("group {name}"), groups::render_change(&history)?))
            }));
        }
        if self.groups.len() <= MAX_ALIKE {
            return lines;
        }
        let text = groups::count_changes(&Vec::from_iter(self.groups.values().map(Timeline::steps)), granularity);
        Vec::from_iter(text.and_then(|text| summary::of_period(text, lines)))
    }

    /// Renders internal topics, with one line per topic instead of per partition.
    fn render_internal_topics(&self, granularity: Granularity, sizes: &PartitionCounts) -> Vec<(u64, Statement)> {
        let topics: Set<Name> = self.partitions.keys().map(|it| it.topic).filter(|topic| is_internal(*topic)).collect();
        let mut lines = Vec::new();
        for topic in topics {
            let timelines: Vec<&Timeline<Option<LeaderAndIsr>>> = self
                .partitions
                .iter()
                .filter(|(partition, _)| partition.topic == topic)
                .map(|(_, timeline)| timeline)
                .collect();
            let render_topic = |histories: &[&[Step<Option<LeaderAndIsr>>]]| {
                // A race decides the placement of an internal topic.
                let is_counted = granularity == Granularity::Timed || sizes.is_small();
                let change = render::internal(histories, is_counted.then(|| sizes.size(topic)))?;
                Some(match histories {
                    // A topic with one partition is rendered like a user partition.
                    [history] if is_counted && sizes.size(topic) == 1 => Statement::Partitions {
                        partitions: sizes.set_of(&[Partition { topic, index: 0 }]),
                        change: render::partition(history)?,
                        repeats: String::new(),
                    },
                    _ => Statement::Change(format!("{topic}: {change}")),
                })
            };
            let full_histories: Vec<&[Step<Option<LeaderAndIsr>>]> =
                timelines.iter().map(|timeline| timeline.steps()).collect();
            if granularity == Granularity::Net {
                lines.extend(render_topic(&full_histories).map(|line| (0, line)));
                continue;
            }
            let bursts = group_by_burst(timelines.iter().flat_map(|timeline| timeline.bursts()).collect());
            let parts = bursts.iter().filter_map(|(at, histories)| Some((*at, render_topic(histories)?))).collect();
            lines.extend(collapse(parts, || render_topic(&full_histories)));
        }
        lines
    }

    /// The roles of a fault's target for the heading, such as ` (controller, leads email/0)`. The second string has the
    /// role that depends on the schedule, and those for unused topics.
    pub fn roles(&self, target: Name, state: &ClusterState) -> (String, String) {
        let mut roles = Vec::new();
        let mut detail = String::new();
        if state.controller.is_some_and(|(controller, _)| controller == target) {
            if self.controller_won_race {
                detail = " (the controller)".into();
            } else {
                roles.push("controller".to_owned());
            }
        }
        if state.zookeeper_leader() == Some(target) {
            roles.push("ZooKeeper leader".to_owned());
        }
        let id = trace::broker_id(target);
        let led_partitions = state.partitions.iter().filter(|(_, partition)| id.is_some() && partition.leader == id);
        let is_used = |partition: &&Partition| self.unused.shows(Granularity::Net, partition.topic);
        let (used, unused): (Vec<Partition>, Vec<Partition>) = led_partitions.map(|(it, _)| it).partition(is_used);
        if !used.is_empty() {
            let sizes = PartitionCounts::of(state.partitions.keys().filter(is_used));
            roles.push(format!("leads {}", sizes.label_or_count(&used)));
        }
        if !unused.is_empty() {
            detail += &format!(" (leads {} of unused topics)", strings::counted(unused.len(), "partition"));
        }
        let roles = if roles.is_empty() { String::new() } else { format!(" ({})", roles.join(", ")) };
        (roles, detail)
    }
}

fn is_moving_replicas(state: &ClusterState) -> bool {
    state.faults.values().any(|fault| fault.fault_type == Some(plan::FaultType::MoveReplicas))
}
