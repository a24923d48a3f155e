//! Indexes whether each frame was delivered, dropped or held.

use std::collections::{BTreeMap, VecDeque};

use trace::{Event, EventKind};

use super::Model;

/// The limit on undelivered frames remembered per connection.
const MAX_PENDING: usize = 256;

/// The outcome of a sent frame.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fate {
    /// The frame arrives.
    Delivered,
    /// The frame is lost.
    Dropped,
    /// A fault delays the frame, and it arrives later.
    Held,
    /// The trace has neither a delivery nor a drop.
    Unknown,
}

/// The index of the frames that did not simply arrive.
#[derive(Default)]
pub struct Flights {
    /// The frames not yet delivered or dropped, by connection.
    pending: BTreeMap<u32, VecDeque<u32>>,
    /// Maps a `FrameSent` to its `FrameDropped`. `held` maps it to its first `FrameHeld`.
    dropped: BTreeMap<u32, u32>,
    held: BTreeMap<u32, u32>,
}

impl Flights {
    /// Indexes the event that follows `events`.
    pub fn push(&mut self, events: &[Event], index: usize, event: &Event, cause: Option<usize>) {
        match &event.kind {
            EventKind::FrameSent(info) => {
                let pending = self.pending.entry(info.connection).or_default();
                if pending.len() == MAX_PENDING {
                    pending.pop_front();
                }
                pending.push_back(index as u32);
            }
            EventKind::FrameDelivered(info) => {
                let Some(sent) = cause.filter(|sent| matches!(events[*sent].kind, EventKind::FrameSent(_))) else {
                    return;
                };
                let pending = self.pending.entry(info.connection).or_default();
                if let Some(at) = pending.iter().position(|waiting| *waiting == sent as u32) {
                    pending.remove(at);
                }
            }
            EventKind::FrameDropped(info) | EventKind::FrameHeld(info) => {
                let is_same_frame = |sent: &u32| {
                    let sent = &events[*sent as usize];
                    matches!(&sent.kind, EventKind::FrameSent(other) if sent.node == event.node
                        && other.correlation == info.correlation && other.response == info.response)
                };
                let pending = self.pending.entry(info.connection).or_default();
                let Some(at) = pending.iter().position(is_same_frame) else { return };
                if matches!(event.kind, EventKind::FrameHeld(_)) {
                    self.held.entry(pending[at]).or_insert(index as u32);
                } else if let Some(sent) = pending.remove(at) {
                    self.dropped.insert(sent, index as u32);
                }
            }
            // Both sides emit a close event. The second side's pending frames were recorded with the first.
            EventKind::ConnectionClosed { connection, .. }
                if self.pending.get(connection).is_some_and(VecDeque::is_empty) =>
            {
                self.pending.remove(connection);
            }
            _ => {}
        }
    }

    /// The event that delivered or dropped a sent frame.
    pub fn fate(&self, model: &Model, sent: usize) -> Option<(usize, Fate)> {
        if let Some(dropped) = self.dropped.get(&(sent as u32)) {
            return Some((*dropped as usize, Fate::Dropped));
        }
        let delivered = |index: &usize| matches!(model.events()[*index].kind, EventKind::FrameDelivered(_));
        let end = model.effects.newest_first(sent).filter(delivered).last()?;
        let held = self.held.contains_key(&(sent as u32));
        Some((end, if held { Fate::Held } else { Fate::Delivered }))
    }
}
