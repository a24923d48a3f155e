//! Collects Kafka's changes during one chapter of the digest, and renders them as lines.

mod changes;
mod labels;

use sorted::{Map, Set};
use trace::{BrokerList, Event, EventKind, Name, Partition, TransactionState, broker_id, broker_name};

use super::groups::{self, GroupOutline};
use super::metadata::{Delivered, transaction};
use crate::ClusterState;
use crate::digest::chronicle::{Grain, counted, happened, tell};
use crate::digest::track::{Step, Track, by_moment, fold, is_same_moment};
use changes::{Controller, Stored};
use labels::Sizes;
pub use labels::{LISTED, NAMED, is_internal};

/// A transaction that is open for so long, ns, is worth a line when it is aborted.
const LONG_OPEN: u64 = 9_000_000_000;

/// The changes to ZooKeeper, the controller, partitions, groups and transactions since the chapter began.
#[derive(Default)]
pub(crate) struct KafkaChanges {
    delivered: Delivered,
    /// Whether several brokers raced for /controller when the present one won.
    controller_by_chance: bool,
    /// Brokers by their ZooKeeper session.
    sessions: Map<u64, Name>,
    expired: Vec<(u64, Name)>,
    /// Brokers that KRaft's controller fenced.
    fenced: Vec<(u64, Name)>,
    ensemble: Track<Option<Name>>,
    controller: Track<Controller>,
    partitions: Map<Partition, Track<Option<Stored>>>,
    truncated: Map<Name, Vec<(u64, Partition)>>,
    groups: Map<Name, Track<Option<GroupOutline>>>,
    cleaned: Vec<(u64, Partition)>,
    /// Transactions that were aborted after they had held readers back.
    aborted: Vec<(u64, Name)>,
    /// Where an administrator had replicas moved.
    placed: Map<Partition, Vec<(u64, String)>>,
}

impl KafkaChanges {
    /// Records an event that `state` already reflects.
    pub fn observe(&mut self, event: &Event, state: &ClusterState) {
        if transaction(&event.kind).is_some_and(|zxid| !self.delivered.is_news(zxid, event.node)) {
            return;
        }
        if let EventKind::ControllerElected { .. } = event.kind {
            self.controller_by_chance = state.registered.len() > 1;
        }
        let at = event.at;
        match &event.kind {
            EventKind::NodeStopped { .. } | EventKind::ZabRoleChanged { .. } => {
                self.ensemble.step(at, state.zookeeper_leader())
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
                self.controller.step(at, state.controller);
            }
            EventKind::PartitionCreated { partition, .. }
            | EventKind::LeadershipDecided { partition, .. }
            | EventKind::IsrChanged { partition, .. }
            | EventKind::BecameLeader { partition, .. }
            | EventKind::ReplicaStopped { partition, .. } => {
                let stored = state.partitions.get(partition).filter(|it| !it.deleted);
                let stored =
                    stored.map(|it| Stored { leader: it.leader, epoch: it.leader_epoch, isr: it.isr.sorted() });
                self.partitions.entry(*partition).or_default().step(at, stored);
            }
            EventKind::Truncated { partition, .. } => {
                self.truncated.entry(event.node).or_default().push((at, *partition));
            }
            EventKind::ReplicasPlaced { partition, replicas, adding, removing } => {
                let target = BrokerList::new(replicas.iter().filter(|id| !removing.contains(*id)));
                let is_over = adding.is_empty() && removing.is_empty();
                let words = if is_over { "is on brokers" } else { "is being moved to brokers" };
                self.placed.entry(*partition).or_default().push((at, format!("{partition} {words} {target}")));
            }
            EventKind::LogCleaned { partition, .. } => self.cleaned.push((at, *partition)),
            EventKind::TransactionStored { id, state: TransactionState::PrepareAbort, .. } => {
                let began = state.transactions.get(id).map_or(at, |transaction| transaction.began);
                if at.saturating_sub(began) >= LONG_OPEN {
                    self.aborted.push((at, *id));
                }
            }
            kind => {
                if let Some(group) = groups::group_of(kind) {
                    self.group(group, event, state);
                }
            }
        }
    }

    fn group(&mut self, name: Name, event: &Event, state: &ClusterState) {
        let Some(group) = state.groups.get(&name) else { return };
        let track = self.groups.entry(name).or_default();
        // Commits are frequent, and change no more than who coordinates.
        let commits = matches!(event.kind, EventKind::OffsetCommitted { .. } | EventKind::OffsetForgotten { .. });
        let known = track.now().as_ref().is_some_and(|outline| outline.coordinator == group.coordinator);
        if !commits || !known {
            track.step(event.at, Some(group.outline()));
        }
    }

    /// Starts a new chapter from the current values.
    pub fn turn(&mut self) {
        self.ensemble.turn();
        self.controller.turn();
        self.partitions.values_mut().for_each(Track::turn);
        self.groups.values_mut().for_each(Track::turn);
        self.expired.clear();
        self.fenced.clear();
        self.truncated.clear();
        self.cleaned.clear();
        self.aborted.clear();
        self.placed.clear();
    }

    /// The chapter's lines with their times, ordered by kind of change. User topics come before internal topics.
    pub fn told(&self, grain: Grain, state: &ClusterState) -> Vec<(u64, String)> {
        let sizes = Sizes::of(self.partitions.keys());
        let mut told = Vec::new();
        told.extend(happened(&self.expired, grain, |brokers| {
            format!("ZooKeeper session expired: {}", counted(brokers))
        }));
        told.extend(happened(&self.fenced, grain, |brokers| format!("fenced: {}", counted(brokers))));
        told.extend(tell(&self.ensemble, grain, |way| {
            let name =
                |step: Option<&Step<Option<Name>>>| step.and_then(|step| step.now).map_or("none", |name| name.as_str());
            let (before, after) = (name(way.first()), name(way.last()));
            (before != after).then(|| format!("ZooKeeper leader {before} -> {after}"))
        }));
        let raced = grain == Grain::Whole && self.raced(state);
        told.extend(tell(&self.controller, grain, |way| changes::controller(way, raced)));
        told.extend(self.partitions_told(grain, &sizes));
        told.extend(self.internal_told(grain, &sizes));
        for steps in self.placed.values() {
            let skipped = if grain == Grain::Whole { steps.len().saturating_sub(1) } else { 0 };
            told.extend(steps[skipped..].iter().cloned());
        }
        for (broker, partitions) in &self.truncated {
            told.extend(happened(partitions, grain, |it| format!("{broker} truncated {}", sizes.words(it))));
        }
        for (name, group) in &self.groups {
            told.extend(tell(group, grain, |way| {
                let way: Vec<&Option<GroupOutline>> = way.iter().map(|step| &step.now).collect();
                Some(format!("group {name}  {}", groups::change(&way)?))
            }));
        }
        told.extend(happened(&self.aborted, grain, |ids| {
            format!("aborted after it had held readers back: the transaction of {}", counted(ids))
        }));
        // Cleaners run all the time: once is enough.
        let cleaned = happened(&self.cleaned, grain, |it| format!("cleaned {}", sizes.words(it)));
        told.extend(cleaned.into_iter().take(1));
        told
    }

    /// Whether several brokers could have become the controller after the one that the chapter began with.
    fn raced(&self, state: &ClusterState) -> bool {
        let old = self.controller.whole()[0].now.and_then(|(name, _)| broker_id(name));
        state.registered.keys().filter(|id| Some(**id) != old).count() > 1
    }

    /// The user's partitions, those with the same change in one moment on one line.
    fn partitions_told(&self, grain: Grain, sizes: &Sizes) -> Vec<(u64, String)> {
        let mut lines: Vec<(u64, String, Vec<Partition>)> = Vec::new();
        for (partition, track) in self.partitions.iter().filter(|(partition, _)| !is_internal(partition.topic)) {
            for (at, change) in tell(track, grain, changes::partition) {
                let same = |(first, words, _): &&mut (u64, String, Vec<Partition>)| {
                    *words == change && (is_same_moment(*first, at) && is_same_moment(at, *first))
                };
                match lines.iter_mut().find(same) {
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
            .map(|(at, change, partitions)| (at, format!("{}  {change}", sizes.words(&partitions))))
            .collect()
    }

    /// The brokers' own topics, one line each.
    fn internal_told(&self, grain: Grain, sizes: &Sizes) -> Vec<(u64, String)> {
        let topics: Set<Name> = self.partitions.keys().map(|it| it.topic).filter(|topic| is_internal(*topic)).collect();
        let mut told = Vec::new();
        for topic in topics {
            let tracks: Vec<&Track<Option<Stored>>> = self
                .partitions
                .iter()
                .filter(|(partition, _)| partition.topic == topic)
                .map(|(_, track)| track)
                .collect();
            let words = |ways: &[&[Step<Option<Stored>>]]| {
                let change = changes::internal(ways, sizes.size(topic))?;
                Some(match ways {
                    // There is nothing to count.
                    [way] if sizes.size(topic) == 1 => format!("{topic}/0  {}", changes::partition(way)?),
                    _ => format!("{topic}: {change}"),
                })
            };
            let wholes: Vec<&[Step<Option<Stored>>]> = tracks.iter().map(|track| track.whole()).collect();
            if grain == Grain::Whole {
                told.extend(words(&wholes).map(|line| (0, line)));
                continue;
            }
            let moments = by_moment(tracks.iter().flat_map(|track| track.moments()).collect());
            let parts = moments.iter().filter_map(|(at, ways)| Some((*at, words(ways)?))).collect();
            told.extend(fold(parts, || words(&wholes)));
        }
        told
    }

    /// What a node is at the moment a fault hits it, such as ` (controller, leads email/0)`; and what of it is chance.
    pub fn roles(&self, target: Name, state: &ClusterState) -> (String, String) {
        let mut roles = Vec::new();
        let mut detail = String::new();
        if state.controller.is_some_and(|(controller, _)| controller == target) {
            if self.controller_by_chance {
                detail = " (the controller)".into();
            } else {
                roles.push("controller".to_owned());
            }
        }
        if state.zookeeper_leader() == Some(target) {
            roles.push("ZooKeeper leader".to_owned());
        }
        let id = trace::broker_id(target);
        let led = state.partitions.iter().filter(|(_, partition)| id.is_some() && partition.leader == id);
        let led: Vec<Partition> = led.map(|(partition, _)| *partition).collect();
        if !led.is_empty() {
            roles.push(format!("leads {}", Sizes::of(state.partitions.keys()).words(&led)));
        }
        let roles = if roles.is_empty() { String::new() } else { format!(" ({})", roles.join(", ")) };
        (roles, detail)
    }
}
