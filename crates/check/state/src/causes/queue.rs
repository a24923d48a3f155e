//! Finds a cause that the events of a queue broker do not record: the fault behind a peer that counts as down.

use trace::{Event, EventKind};

use super::Causes;
use super::silence::last_active_fault;

impl<'a> Causes<'a> {
    /// If a failure detector gave up a peer, returns the last active fault on either of the two brokers. The detector
    /// acts on a timer, so its recorded cause does not show why the peer was silent.
    pub(crate) fn find_unreachable_fault(&self, event: &Event) -> Option<&'a Event> {
        let EventKind::PeerStatusChanged { peer, reachable: false, .. } = event.kind else { return None };
        let before = &self.events[..self.events.partition_point(|other| other.id < event.id)];
        last_active_fault(before.iter(), event, event, |target| target.contains(peer) || target.contains(event.node))
    }
}
