//! Finds the reason why a node went silent while a peer was waiting for it.

use sorted::Set;
use trace::{Event, EventKind, FaultTarget, Name};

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
    /// fault behind it.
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
        let Some(first) = first else {
            // The peer was up but was itself waiting for another node, so report the active fault.
            return self.active_fault(cause, effect).into_iter().collect();
        };
        let fault = self.event(first.cause).filter(|fault| matches!(fault.kind, EventKind::FaultBegan { .. }));
        std::iter::once(first).chain(fault.or_else(|| self.active_fault(cause, effect))).collect()
    }

    /// The last fault that began before `effect` and had not ended when `cause` happened.
    fn active_fault(&self, cause: &Event, effect: &Event) -> Option<&'a Event> {
        match self.faults {
            Some(indexes) => last_active_fault(
                indexes.iter().filter_map(|index| self.events.get(*index as usize)),
                cause,
                effect,
                |_| true,
            ),
            None => last_active_fault(self.events.iter(), cause, effect, |_| true),
        }
    }
}

/// The last fault with a matching target that began before `effect` and had not ended when `cause` happened.
pub(crate) fn last_active_fault<'a>(
    events: impl DoubleEndedIterator<Item = &'a Event>,
    cause: &Event,
    effect: &Event,
    matches_target: impl Fn(FaultTarget) -> bool,
) -> Option<&'a Event> {
    let mut ended: Set<Name> = Set::new();
    for event in events.rev().skip_while(|event| event.id >= effect.id) {
        match &event.kind {
            EventKind::FaultEnded { fault } if event.id < cause.id => {
                ended.insert(*fault);
            }
            // The scan runs backwards, so `ended` has the faults that ended between this event and `cause`.
            EventKind::FaultBegan { fault, kind, target } if !ended.contains(fault) && matches_target(*target) => {
                return Some(event);
            }
            _ => {}
        }
    }
    None
}
