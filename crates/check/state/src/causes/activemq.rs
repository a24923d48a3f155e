//! Finds a cause that ActiveMQ's events do not record: the release of the lock that a standby acquired.

use trace::{Event, EventKind};

use super::Causes;

impl<'a> Causes<'a> {
    /// If a broker acquired the store's lock, returns the last release. A standby tries the lock on a timer, so the recorded causes
    /// do not show why it became free.
    pub(crate) fn find_lock_release(&self, event: &Event) -> Option<&'a Event> {
        if !matches!(event.kind, EventKind::StoreLockChanged { reason, .. } if reason.as_str() == "acquired") {
            return None;
        }
        self.before(event).iter().rfind(|it| matches!(it.kind, EventKind::StoreLockChanged { held: false, .. }))
    }
}
