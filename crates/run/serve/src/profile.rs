//! The parts of serving that depend on the kind of broker and not on a particular cluster.

use std::path::Path;

use plan::System;

use crate::control::ClusterRules;
use crate::event_formatter::EventLog;
use crate::{activemq, kafka, rabbitmq};

/// The facts about one kind of broker. Its module defines the value.
pub(crate) struct Profile {
    /// The product's name with its indefinite article.
    pub title_with_article: &'static str,
    /// See [`short_timeouts`].
    pub short_timeouts: &'static [&'static str],
    pub default_brokers: fn() -> u32,
    /// The groups of nodes that a selector can name.
    pub node_groups: &'static [&'static str],
    /// The options that choose the nodes' ports.
    pub port_help: PortHelp,
    /// The values of `kind` in the manifest of a data directory.
    pub manifest_kinds: &'static [&'static str],
    /// Whether one of its nodes has written its data into this entry of a data directory.
    pub owns_folder: fn(root: &Path, name: &str) -> bool,
    pub new_log: fn() -> EventLog,
    pub new_rules: fn() -> Box<dyn ClusterRules>,
}

/// The advice for a port that cannot be bound.
pub(crate) struct PortHelp {
    pub in_use: &'static str,
    /// For an error without advice of its own.
    pub other: &'static str,
}

impl Profile {
    pub(crate) fn of(system: System) -> &'static Profile {
        match system {
            System::Kafka => &kafka::PROFILE,
            System::RabbitMq => &rabbitmq::PROFILE,
            System::ActiveMq => &activemq::PROFILE,
        }
    }
}

/// The settings of `--short-timeouts`, with which a cluster notices a failed node within a few seconds.
///
/// Returns `NAME=VALUE` arguments. Each timeout leaves room for several heartbeats, so that a busy machine causes no failover.
pub fn short_timeouts(system: System) -> &'static [&'static str] {
    Profile::of(system).short_timeouts
}

/// The number of brokers that are served unless another is chosen.
pub fn default_brokers(system: System) -> u32 {
    (Profile::of(system).default_brokers)()
}
