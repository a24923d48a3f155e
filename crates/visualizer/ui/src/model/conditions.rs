//! Decides whether each partition or queue has its leader and its replicas, and samples the counts over time.

use std::collections::BTreeMap;

use plan::Plan;
use state::ClusterState;
use trace::Name;

use super::kafka::conditions::MinInSync;
use super::{Channel, Model};

/// The interval between two samples of the counts, in ns of simulated time.
const SAMPLE_NANOS: u64 = 250_000_000;

/// The worst problem of a partition or a queue, from the least.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Condition {
    Healthy,
    /// A replica is out of sync.
    Degraded,
    /// Too few replicas are in sync for a write that waits for them.
    BelowMinimum,
    Leaderless,
}

impl Condition {
    /// The problems, from the worst.
    pub const PROBLEMS: [Condition; 3] = [Condition::Leaderless, Condition::BelowMinimum, Condition::Degraded];
}

/// A partition or a queue at one instant.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ChannelState {
    pub channel: Channel,
    /// `None` without a leader, or if that is down or paused.
    pub leader: Option<Name>,
    pub in_sync: usize,
    pub replicas: usize,
    /// The in-sync replicas that a write needs. 0 if that is unknown, or there is no such limit.
    pub minimum: usize,
}

impl ChannelState {
    /// Whether the channel has this problem, maybe beside a worse one. All channels count as `Healthy`.
    pub fn has(&self, condition: Condition) -> bool {
        match condition {
            Condition::Healthy => true,
            Condition::Degraded => self.in_sync < self.replicas,
            Condition::BelowMinimum => self.in_sync < self.minimum,
            Condition::Leaderless => self.leader.is_none(),
        }
    }

    pub fn condition(&self) -> Condition {
        Condition::PROBLEMS.into_iter().find(|problem| self.has(*problem)).unwrap_or(Condition::Healthy)
    }
}

/// The numbers of the user's partitions or queues. One with several problems is in each of their counts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ChannelCounts {
    /// All that exist.
    pub all: usize,
    /// Those without a leader, or with one that is down or paused.
    pub leaderless: usize,
    /// Those below `min.insync.replicas`, or without a majority.
    pub below_minimum: usize,
    /// Those with a replica that is out of sync.
    pub degraded: usize,
}

impl ChannelCounts {
    pub(crate) fn of(channels: &[ChannelState]) -> ChannelCounts {
        let [leaderless, below_minimum, degraded] =
            Condition::PROBLEMS.map(|problem| channels.iter().filter(|it| it.has(problem)).count());
        ChannelCounts { all: channels.len(), leaderless, below_minimum, degraded }
    }

    pub(crate) fn get(&self, condition: Condition) -> usize {
        match condition {
            Condition::Healthy => self.all,
            Condition::Degraded => self.degraded,
            Condition::BelowMinimum => self.below_minimum,
            Condition::Leaderless => self.leaderless,
        }
    }
}

/// The counts over time, and the parts of the plan behind them.
pub(super) struct Conditions {
    pub min_in_sync: MinInSync,
    /// The zone of each node that has one.
    zones: BTreeMap<Name, Name>,
    /// The time (ns) of each sample that differs from the one before.
    samples: Vec<(u64, ChannelCounts)>,
    next_sample: u64,
}

impl Conditions {
    pub fn new(plan: Option<&Plan>) -> Conditions {
        let zones = plan.map(Plan::zones).unwrap_or_default();
        Conditions {
            min_in_sync: plan.map(MinInSync::of).unwrap_or_default(),
            zones: zones.iter().map(|(node, zone)| (Name::new(node), Name::new(zone))).collect(),
            samples: Vec::new(),
            next_sample: 0,
        }
    }
}

impl Model {
    /// The user's partitions or queues that exist in `state`, in order.
    pub(crate) fn channels(&self, state: &ClusterState) -> Vec<ChannelState> {
        (self.support().indexing.channels)(self, state)
    }

    /// Counts the user's partitions or queues in `state` by their problems.
    pub fn channel_counts(&self, state: &ClusterState) -> ChannelCounts {
        ChannelCounts::of(&self.channels(state))
    }

    /// The samples of [`Model::channel_counts`], each with its time in ns.
    pub(crate) fn channel_count_samples(&self) -> &[(u64, ChannelCounts)] {
        &self.conditions.samples
    }

    pub(crate) fn zone_of(&self, node: Name) -> Option<Name> {
        self.conditions.zones.get(&node).copied()
    }

    /// The words that follow the count of a problem. `None` if this broker cannot have it, or the trace cannot tell.
    pub(crate) fn problem_label(&self, problem: Condition) -> Option<&'static str> {
        let texts = self.texts();
        match problem {
            Condition::Healthy => None,
            Condition::Degraded => texts.degraded,
            Condition::BelowMinimum => texts.below_minimum.filter(|_| self.plan.is_some()),
            Condition::Leaderless => Some(texts.leaderless),
        }
    }

    pub(super) fn sample_conditions(&mut self) {
        let at = self.last_state().at;
        if at < self.conditions.next_sample {
            return;
        }
        let counts = self.channel_counts(self.last_state());
        let Conditions { samples, next_sample, .. } = &mut self.conditions;
        *next_sample = at.saturating_add(SAMPLE_NANOS);
        if samples.last().is_none_or(|(_, last)| *last != counts) {
            samples.push((at, counts));
        }
    }
}
