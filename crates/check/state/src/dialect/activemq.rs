//! ActiveMQ's own events, its words for events and its settings.

use trace::{EventKind, QueueType};

use super::Dialect;
use crate::describe::{activemq, describe_in_common_words};

pub(super) static DIALECT: Dialect = Dialect {
    is_own_event,
    describe: |kind, name_of| {
        activemq::describe(kind, name_of).unwrap_or_else(|| describe_in_common_words(kind, name_of))
    },
    address_setting: "brokers",
    wait_settings: &["brokers", "memoryUsage.limit", "on_failure", "prefetch"],
    diagnose_start: |_, _, _| None,
};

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
