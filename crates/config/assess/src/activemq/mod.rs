//! Assesses a primary of ActiveMQ Classic with its standbys.

mod describe;
mod failure_scenarios;
mod remedies;
mod shape;

use deployment::activemq::{Cluster, Destination, Setting};

use crate::subject::Subject;

/// The messages that each producer sends in a second.
const RATE: u64 = 2;
/// The size of a message with its headers. ActiveMQ counts at least this much memory for each.
const MESSAGE_BYTES: u64 = 1024;
/// The default of `lockAcquireSleepInterval`.
const DEFAULT_LOCK_MILLIS: u64 = 10_000;

/// The destination with a label of a row. Remedies remove none.
fn destination<'a>(cluster: &'a Cluster, label: &str) -> &'a Destination {
    cluster.destinations.iter().find(|it| it.label == label).expect("a row names destinations of its cluster")
}

/// Whether some broker has a setting.
fn has(cluster: &Cluster, setting: Setting) -> bool {
    cluster.settings.iter().any(|it| it.value == setting)
}

/// The longest interval at which a standby tries the lock.
fn lock_millis(cluster: &Cluster) -> u64 {
    let given = cluster.settings.iter().filter_map(|it| match it.value {
        Setting::LockInterval(millis) => Some(millis),
        _ => None,
    });
    given.max().unwrap_or(DEFAULT_LOCK_MILLIS)
}

impl Subject for Cluster {
    fn extract(cluster: deployment::Cluster) -> Option<Cluster> {
        if let deployment::Cluster::ActiveMq(cluster) = cluster { Some(cluster) } else { None }
    }
}
