//! RabbitMQ's own events and its settings.

use plan::Scope;
use trace::{EventKind, QueueType};

use super::Dialect;
use crate::describe::describe_in_common_words;
use crate::obstacles::rabbitmq::diagnose_start;

pub(super) static DIALECT: Dialect = Dialect {
    is_own_event,
    describe: describe_in_common_words,
    address_setting: "brokers",
    timeout_setting: "heartbeat",
    silent_consumer_setting: |_, _| (Scope::Consumer, "heartbeat"),
    wait_settings: &[
        "brokers",
        "disk_free_limit.absolute",
        "heartbeat",
        "net_ticktime",
        "on_failure",
        "prefetch",
        "vm_memory_high_watermark",
        "x-queue-type",
        "x-quorum-initial-group-size",
    ],
    diagnose_start,
};

fn is_own_event(kind: &EventKind) -> bool {
    matches!(
        kind,
        EventKind::QueueDeclared { queue_type: QueueType::Classic | QueueType::Quorum | QueueType::Mirrored, .. }
    )
}
