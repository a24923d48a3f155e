//! The settings of a consumer group.

use std::time::Duration;

use crate::config::{GroupSettings, Settings};

/// An assignor that runs in the coordinator.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Assignor {
    /// Balances all partitions, and moves as few as possible.
    Uniform,
    /// Gives each member a contiguous range of each topic.
    Range,
}

impl Assignor {
    /// The name in `group.consumer.assignors` and `group.remote.assignor`.
    pub fn name(self) -> &'static str {
        match self {
            Assignor::Uniform => "uniform",
            Assignor::Range => "range",
        }
    }
}

/// The broker's settings of consumer groups, with one group's overrides.
#[derive(Clone, PartialEq, Debug)]
pub struct ConsumerConfig {
    pub session_timeout: Duration,
    pub heartbeat_interval: Duration,
    /// The minimum time between two target assignments.
    pub assignment_interval: Duration,
    /// `group.consumer.max.size`.
    pub max_size: usize,
    /// `group.consumer.assignors`. The first is the default.
    pub assignors: Vec<Assignor>,
    /// Whether `group.consumer.migration.policy` lets a classic group with members become a consumer group.
    pub allows_upgrade: bool,
    /// Whether the policy lets a consumer group with only classic members become a classic group.
    pub allows_downgrade: bool,
}

impl ConsumerConfig {
    pub fn new(settings: &Settings, group: GroupSettings) -> ConsumerConfig {
        let has_policy = |policy: &str| settings.group_consumer_migration_policy.trim().eq_ignore_ascii_case(policy);
        let parse = |name: &String| [Assignor::Uniform, Assignor::Range].into_iter().find(|it| it.name() == name);
        ConsumerConfig {
            session_timeout: group.consumer_session_timeout,
            heartbeat_interval: group.consumer_heartbeat_interval,
            assignment_interval: group.consumer_assignment_interval,
            max_size: usize::try_from(settings.group_consumer_max_size).unwrap_or(usize::MAX),
            assignors: settings.group_consumer_assignors.iter().filter_map(parse).collect(),
            allows_upgrade: has_policy("bidirectional") || has_policy("upgrade"),
            allows_downgrade: has_policy("bidirectional") || has_policy("downgrade"),
        }
    }

    /// The enabled assignor with this name.
    pub fn assignor(&self, name: &str) -> Option<Assignor> {
        self.assignors.iter().copied().find(|it| it.name() == name)
    }
}
