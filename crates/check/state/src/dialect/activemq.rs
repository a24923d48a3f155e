//! ActiveMQ's own events, its words for events and its settings.

use plan::{ActiveMqClient, Scope};
use trace::{EventKind, QueueType};

use super::Dialect;
use crate::describe::{activemq, describe_in_common_words};

pub(super) static DIALECT: Dialect = Dialect {
    is_own_event,
    describe: |kind| activemq::describe(kind).unwrap_or_else(|| describe_in_common_words(kind)),
    address_setting: "brokers",
    timeout_setting: "heartbeat",
    silent_consumer_setting,
    wait_settings: &[
        "brokers",
        "heartbeat",
        "lockAcquireSleepInterval",
        "memoryUsage.limit",
        "on_failure",
        "prefetch",
        "redelivery_delay",
        "wireFormat.idleTimeout",
        "wireFormat.maxInactivityDuration",
    ],
    diagnose_start: |_, _, _| None,
};

/// Only STOMP's client chooses the time after which the broker closes its connection.
fn silent_consumer_setting(plan: &plan::Plan, service: &str) -> (Scope, &'static str) {
    match plan.activemq_client(service) {
        ActiveMqClient::Stomp { .. } => (Scope::Consumer, "heartbeat"),
        ActiveMqClient::Amqp => (Scope::Broker, "wireFormat.idleTimeout"),
        _ => (Scope::Broker, "wireFormat.maxInactivityDuration"),
    }
}

fn is_own_event(kind: &EventKind) -> bool {
    matches!(
        kind,
        EventKind::StoreLockChanged { .. }
            | EventKind::StoreWritten { .. }
            | EventKind::StoreFlushed { .. }
            | EventKind::PrimaryChanged { .. }
            | EventKind::DuplicateSuppressed { .. }
            | EventKind::QueueDeclared { queue_type: QueueType::Shared, .. }
    )
}
