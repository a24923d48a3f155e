//! Indexes the frames in flight at any instant.

use std::collections::{BTreeMap, VecDeque};

use trace::{Event, EventKind, FrameInfo, Name};

use super::Model;

/// Events per block. The frames in flight at the start of each block are recorded, so that a query scans only one
/// block.
const BLOCK: usize = 4096;
/// A frame that is held for more blocks than this is no longer drawn as in flight.
const MAX_BLOCKS: usize = 64;
/// The limit on undelivered frames remembered per connection.
const MAX_PENDING: usize = 256;
/// How long a frame with an unknown outcome is drawn, in ns.
const UNKNOWN_SHOWN_NANOS: u64 = 1_000_000_000;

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

/// A frame in flight.
#[derive(Clone, PartialEq, Debug)]
pub struct Flying {
    /// The index of the `FrameSent` event.
    pub sent: usize,
    /// The index of the delivery or drop, if the trace has it.
    pub ends: Option<usize>,
    /// The sender.
    pub from: Name,
    /// The receiver.
    pub to: Name,
    /// The frame's connection, API and size.
    pub frame: FrameInfo,
    /// The elapsed fraction of the flight, from 0 to 1.
    pub progress: f32,
    /// Whether the frame will be delivered, dropped or held.
    pub fate: Fate,
}

/// The index of frames in flight.
#[derive(Default)]
pub struct Flights {
    /// For each block, the frames that were in flight when it began.
    in_flight_at_block_start: BTreeMap<usize, Vec<u32>>,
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
                self.record_block_crossings(sent, index);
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
                    self.record_block_crossings(sent as usize, index);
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

    fn record_block_crossings(&mut self, sent: usize, end: usize) {
        for block in (sent / BLOCK + 1..=end / BLOCK).take(MAX_BLOCKS) {
            self.in_flight_at_block_start.entry(block).or_default().push(sent as u32);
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

    /// The frames in flight at `time` (ns). `index` is the last event at or before that time.
    pub fn at(&self, model: &Model, index: usize, time: u64) -> Vec<Flying> {
        let index = index.min(model.len().saturating_sub(1));
        let block = index / BLOCK;
        let in_flight_at_block_start =
            self.in_flight_at_block_start.get(&block).into_iter().flatten().map(|sent| *sent as usize);
        let block_events = block * BLOCK..(index + 1).min(model.len());
        in_flight_at_block_start
            .chain(block_events)
            .filter_map(|sent| self.in_flight(model, sent, index, time))
            .collect()
    }

    fn in_flight(&self, model: &Model, sent: usize, index: usize, time: u64) -> Option<Flying> {
        let event = &model.events()[sent];
        let EventKind::FrameSent(frame) = &event.kind else { return None };
        let (ends, fate) = match self.fate(model, sent) {
            Some((end, _)) if end <= index => return None,
            Some((end, fate)) => (Some(end), fate),
            None if time.saturating_sub(event.at) > UNKNOWN_SHOWN_NANOS => return None,
            None => (None, Fate::Unknown),
        };
        let duration = ends.map_or(UNKNOWN_SHOWN_NANOS, |end| model.at(end).saturating_sub(event.at)).max(1);
        let progress = (time.saturating_sub(event.at) as f32 / duration as f32).min(1.0);
        Some(Flying { sent, ends, from: event.node, to: frame.peer, frame: *frame, progress, fate })
    }
}
