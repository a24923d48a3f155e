//! Selects the events of a queue broker by which the stories of two traces are compared.

use trace::{Event, EventKind, QuorumRole};

use crate::describe::by_id;
use crate::describe::queue::describe;

/// The subject and text of the events by which the stories of two traces are compared.
pub(crate) fn story_entry(event: &Event) -> Option<(String, String)> {
    match &event.kind {
        EventKind::QueueLeaderStarted { queue, .. } => Some((format!("queue {queue}"), event.node.to_string())),
        EventKind::QueueDeleted { queue, .. } => Some((format!("queue {queue}"), describe(&event.kind, &by_id))),
        EventKind::RaftRoleChanged { group: 0, role: QuorumRole::Leader, .. } => {
            Some(("metadata leader".into(), event.node.to_string()))
        }
        EventKind::PrimaryChanged { is_primary: true } => Some(("primary".into(), event.node.to_string())),
        EventKind::AlarmChanged { .. } | EventKind::MinorityPauseChanged { .. } => {
            Some((event.node.to_string(), describe(&event.kind, &by_id)))
        }
        _ => None,
    }
}
