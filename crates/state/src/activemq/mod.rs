//! The parts of the state that only ActiveMQ needs: the primary, the standbys and the store's lock. Its queues and
//! subscriptions are in [`crate::queue`].

mod describe;
mod digest;
mod fold;
mod labels;
mod queries;
#[cfg(test)]
mod tests;

use trace::{EventKind, QueueType};

use crate::dialect::Dialect;
use crate::queue::FieldLabels;

pub use fold::SharedStore;
pub use labels::limit_name;

pub(crate) use digest::ActiveMqChanges;
pub(crate) use queries::compare_state;

pub(crate) static DIALECT: Dialect =
    Dialect { is_own_event, describe: |kind| describe::describe(kind).unwrap_or_else(|| crate::describe(kind)) };

pub(crate) static FIELD_LABELS: FieldLabels =
    FieldLabels { confirmed: "accepted", exchanges: "topics", bindings: "subscriptions", alarms: "limits reached" };

fn is_own_event(kind: &EventKind) -> bool {
    matches!(
        kind,
        EventKind::StoreLockChanged { .. }
            | EventKind::StoreWritten { .. }
            | EventKind::PrimaryChanged { .. }
            | EventKind::DuplicateSuppressed { .. }
            | EventKind::QueueDeclared { queue_type: QueueType::Shared, .. }
    )
}
