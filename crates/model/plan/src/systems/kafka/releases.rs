//! The releases of Kafka to which an allowance can be limited.

use crate::{Machines, Plan, Releases};

pub(super) fn include(plan: &Plan, releases: Releases) -> bool {
    let cluster = plan.machines();
    let is_kraft = plan.quorum().controllers > 0;
    let mut brokers = (1..=cluster.brokers).map(|id| cluster.broker_config(id));
    match releases {
        Releases::ZooKeeper => !is_kraft,
        Releases::ZooKeeperBefore(major, minor) => {
            !is_kraft && brokers.any(|it| !Machines::has_version(&it, major, minor))
        }
        Releases::Kraft => is_kraft,
        Releases::KraftFrom(major, minor) => is_kraft && brokers.any(|it| Machines::has_version(&it, major, minor)),
        _ => false,
    }
}

pub(super) fn describe(releases: Releases) -> Option<String> {
    match releases {
        Releases::ZooKeeper => Some("with ZooKeeper".into()),
        Releases::ZooKeeperBefore(major, minor) => Some(format!("with ZooKeeper, before {major}.{minor}")),
        Releases::Kraft => Some("with controllers".into()),
        Releases::KraftFrom(major, minor) => Some(format!("with controllers, from {major}.{minor}")),
        _ => None,
    }
}
