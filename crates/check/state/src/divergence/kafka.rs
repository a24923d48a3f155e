//! Selects the Kafka events by which the stories of two traces are compared.

use trace::{Event, EventKind};

use crate::describe::kafka::describe;

/// The subject and text of a controller election, a leader election or an ISR change. `None` for other events.
pub(crate) fn story_entry(event: &Event) -> Option<(String, String)> {
    match &event.kind {
        EventKind::ControllerElected { .. } => Some(("controller".into(), event.node.to_string())),
        EventKind::LeadershipDecided { partition, .. } | EventKind::IsrChanged { partition, .. } => {
            Some((partition.to_string(), describe(&event.kind)))
        }
        _ => None,
    }
}
