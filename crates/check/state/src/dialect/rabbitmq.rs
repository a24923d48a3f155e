//! RabbitMQ's own events and its settings.

use trace::{EventKind, QueueType};

use super::Dialect;
use crate::describe::describe_in_common_words;
use crate::obstacles::rabbitmq::diagnose_start;

pub(super) static DIALECT: Dialect = Dialect {
    is_own_event,
    describe: describe_in_common_words,
    address_setting: "brokers",
    wait_settings: &[
        "brokers",
        "disk_free_limit.absolute",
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
