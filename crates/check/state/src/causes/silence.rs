//! Finds the reason why a node went silent while a peer was waiting for it.

use trace::{Event, EventKind};

use crate::causes::Causes;

/// An action this long after a frame is taken for a timeout, since no link or disk is that slow.
const MIN_SILENCE_NS: u64 = 1_000_000_000;

/// Whether an event can make a node appear silent: its process stops or pauses, or a frame is held or dropped.
pub fn may_silence(kind: &EventKind) -> bool {
    use EventKind as K;
    matches!(kind, K::NodeStopped { .. } | K::NodePaused | K::FrameHeld(_) | K::FrameDropped(_))
}

impl<'a> Causes<'a> {
    /// If `effect` came long after the frame `cause`, returns the event that silenced the peer in between, and the
    /// fault that is its recorded cause.
    pub(crate) fn find_silence(&self, cause: &Event, effect: &Event) -> Vec<&'a Event> {
        let (EventKind::FrameSent(frame) | EventKind::FrameDelivered(frame)) = &cause.kind else { return Vec::new() };
        if effect.at.saturating_sub(cause.at) < MIN_SILENCE_NS {
            return Vec::new();
        }
        let (waiter, peer) = (cause.node, frame.peer);
        let silences = |event: &&'a Event| match &event.kind {
            EventKind::NodeStopped { .. } | EventKind::NodePaused => event.node == peer || event.node == waiter,
            EventKind::FrameHeld(lost) | EventKind::FrameDropped(lost) => {
                (event.node == waiter && lost.peer == peer) || (event.node == peer && lost.peer == waiter)
            }
            _ => false,
        };
        let from = self.events.partition_point(|event| event.id <= cause.id);
        let to = self.events.partition_point(|event| event.id < effect.id);
        let first = match self.silences {
            Some(indexes) => {
                let indexes = indexes[indexes.partition_point(|index| (*index as usize) < from)..].iter();
                let between = indexes.map(|index| *index as usize).take_while(|index| *index < to);
                between.map(|index| &self.events[index]).find(silences)
            }
            None => self.events[from..to].iter().find(silences),
        };
        let Some(first) = first else { return Vec::new() };
        let fault = self.event(first.cause).filter(|fault| matches!(fault.kind, EventKind::FaultBegan { .. }));
        std::iter::once(first).chain(fault).collect()
    }
}
