//! The releases of RabbitMQ to which an allowance can be limited.

use crate::{Plan, Releases};

pub(super) fn include(plan: &Plan, releases: Releases) -> bool {
    releases == if plan.queueing().is_rabbitmq_3() { Releases::RabbitMq3 } else { Releases::RabbitMq4 }
}

pub(super) fn describe(releases: Releases) -> Option<String> {
    match releases {
        Releases::RabbitMq3 => Some("3.10".into()),
        Releases::RabbitMq4 => Some("from 4.0".into()),
        _ => None,
    }
}
