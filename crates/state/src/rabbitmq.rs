//! Recognises RabbitMQ's events, and names its concepts. Its state is in [`crate::queue`].

use trace::{EventKind, QueueType};

use crate::dialect::Dialect;
use crate::queue::FieldLabels;

pub(crate) static DIALECT: Dialect = Dialect { is_own_event, describe: crate::describe };

pub(crate) static FIELD_LABELS: FieldLabels =
    FieldLabels { confirmed: "confirmed", exchanges: "exchanges", bindings: "bindings", alarms: "alarms" };

fn is_own_event(kind: &EventKind) -> bool {
    matches!(
        kind,
        EventKind::QueueDeclared { queue_type: QueueType::Classic | QueueType::Quorum | QueueType::Mirrored, .. }
    )
}
