//! Finds a cause that ActiveMQ's events do not record: the fault behind a change of primary.

use trace::{Event, EventKind, Name};

use super::Causes;
use super::silence::last_active_fault;

impl<'a> Causes<'a> {
    /// For a change of primary, returns the fault behind it. A standby tries the lock on a timer, and a lease ends on one,
    /// so the recorded causes do not show why the lock became free.
    pub(crate) fn find_takeover_fault(&self, event: &Event) -> Vec<&'a Event> {
        let before = &self.events[..self.events.partition_point(|other| other.id < event.id)];
        let is_release = |it: &&Event| matches!(it.kind, EventKind::StoreLockChanged { held: false, .. });
        let release = match event.kind {
            EventKind::StoreLockChanged { held: false, .. } => self.event(event.id),
            EventKind::StoreLockChanged { reason, .. } if reason.as_str() == "acquired" => {
                before.iter().rfind(is_release)
            }
            _ => None,
        };
        let Some(release @ Event { kind: EventKind::StoreLockChanged { holder, .. }, .. }) = release else {
            return Vec::new();
        };
        let is_acquisition =
            |it: &&Event| it.id < release.id && matches!(it.kind, EventKind::StoreLockChanged { held: true, .. });
        let fault = before.iter().rfind(is_acquisition).and_then(|acquisition| {
            let on = |node: Name| last_active_fault(before.iter(), acquisition, release, |it| it.contains(node));
            on(*holder).or_else(|| on(release.node))
        });
        fault.map_or(Vec::new(), |fault| vec![release, fault])
    }
}
