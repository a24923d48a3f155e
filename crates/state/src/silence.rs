//! What kept a node silent while others waited for it.

use sorted::Set;
use trace::{Event, EventKind, Name};

use crate::Causes;

/// Who acts this long after a frame acts because nothing more came, ns: no link and no disk takes as long.
const SILENCE: u64 = 1_000_000_000;

/// Whether this may keep a node silent: its process stops or pauses, or a frame of it does not arrive in time.
pub fn may_silence(kind: &EventKind) -> bool {
    use EventKind as K;
    matches!(kind, K::NodeStopped { .. } | K::NodePaused | K::FrameHeld(_) | K::FrameDropped(_))
}

impl<'a> Causes<'a> {
    /// If `effect` came long after the frame `cause`: what kept the peer silent in between, and because of what.
    pub(crate) fn silence(&self, cause: &Event, effect: &Event) -> Vec<&'a Event> {
        let (EventKind::FrameSent(frame) | EventKind::FrameDelivered(frame)) = &cause.kind else { return Vec::new() };
        if effect.at.saturating_sub(cause.at) < SILENCE {
            return Vec::new();
        }
        let (own, peer) = (cause.node, frame.peer);
        let silences = |event: &&'a Event| match &event.kind {
            EventKind::NodeStopped { .. } | EventKind::NodePaused => event.node == peer || event.node == own,
            EventKind::FrameHeld(lost) | EventKind::FrameDropped(lost) => {
                (event.node == own && lost.peer == peer) || (event.node == peer && lost.peer == own)
            }
            _ => false,
        };
        let from = self.events.partition_point(|event| event.id <= cause.id);
        let to = self.events.partition_point(|event| event.id < effect.id);
        let first = match self.silences {
            Some(places) => {
                let places = places[places.partition_point(|place| (*place as usize) < from)..].iter();
                let between = places.map(|place| *place as usize).take_while(|place| *place < to);
                between.map(|place| &self.events[place]).find(silences)
            }
            None => self.events[from..to].iter().find(silences),
        };
        let Some(first) = first else {
            // The peer was there but waited itself, for another node: name the fault that was in force.
            return self.in_force(cause, effect).into_iter().collect();
        };
        let fault = self.event(first.cause).filter(|fault| matches!(fault.kind, EventKind::FaultBegan { .. }));
        std::iter::once(first).chain(fault.or_else(|| self.in_force(cause, effect))).collect()
    }

    /// The last fault that began before `effect` and had not ended when `cause` happened.
    fn in_force(&self, cause: &Event, effect: &Event) -> Option<&'a Event> {
        match self.faults {
            Some(places) => {
                last_in_force(places.iter().filter_map(|place| self.events.get(*place as usize)), cause, effect, |_| {
                    true
                })
            }
            None => last_in_force(self.events.iter(), cause, effect, |_| true),
        }
    }
}

/// Whether a fault's target, such as `broker-1 <-> broker-2` or `zk-1, zk-3`, names this node.
pub(crate) fn is_target(target: Name, node: Name) -> bool {
    target.as_str().split([' ', ',']).any(|word| word == node.as_str())
}

/// The last fault among `events` with such a target that began before `effect` and had not ended when `cause` happened.
pub(crate) fn last_in_force<'a>(
    events: impl DoubleEndedIterator<Item = &'a Event>,
    cause: &Event,
    effect: &Event,
    is_meant: impl Fn(Name) -> bool,
) -> Option<&'a Event> {
    let mut ended: Set<Name> = Set::new();
    for event in events.rev().skip_while(|event| event.id >= effect.id) {
        match &event.kind {
            EventKind::FaultEnded { fault } if event.id < cause.id => {
                ended.insert(*fault);
            }
            // Ended since: after this beginning, and before the cause.
            EventKind::FaultBegan { fault, target, .. } if !ended.contains(fault) && is_meant(*target) => {
                return Some(event);
            }
            _ => {}
        }
    }
    None
}
