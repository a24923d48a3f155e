//! Keeps the events that the trace mode selects: in memory, or by streaming them to another thread.

use std::collections::VecDeque;
use std::sync::mpsc::SyncSender;

use crate::{Event, Mode, Recorder};

/// Receives the kept events of a run in order, in chunks that are never empty. The run waits while the channel is
/// full, and discards its events once the receiver is gone.
pub type EventSink = SyncSender<Vec<Event>>;

/// The number of events that [`Mode::Full`] collects before it sends them to a sink.
const CHUNK: usize = 2048;

/// The events that a world keeps for its trace.
#[doc(hidden)]
#[derive(Default)]
pub struct KeptEvents {
    mode: Mode,
    events: VecDeque<Event>,
    sink: Option<EventSink>,
}

impl KeptEvents {
    /// Creates an empty collection, which holds its events in memory.
    pub fn new(mode: Mode) -> KeptEvents {
        KeptEvents { mode, ..KeptEvents::default() }
    }

    /// Sends the events to `sink` instead. A ring is sent only by [`KeptEvents::finish`].
    pub fn stream_to(&mut self, sink: EventSink) {
        self.sink = Some(sink);
    }

    /// Keeps a copy of the event, unless the mode is [`Mode::None`].
    #[inline]
    pub fn push(&mut self, event: &Event) {
        match self.mode {
            Mode::None => return,
            Mode::Ring if self.events.len() == Recorder::RING => drop(self.events.pop_front()),
            Mode::Full if self.sink.is_some() && self.events.len() >= CHUNK => self.send(),
            Mode::Ring | Mode::Full => {}
        }
        self.events.push_back(event.clone());
    }

    #[cold]
    fn send(&mut self) {
        if let Some(sink) = self.sink.as_ref().filter(|_| !self.events.is_empty()) {
            let chunk = std::mem::replace(&mut self.events, VecDeque::with_capacity(CHUNK));
            // A receiver that has failed reports its own error.
            let _ = sink.send(chunk.into());
        }
    }

    /// Returns the events, oldest first. With a sink, sends the remaining ones and returns none.
    pub fn finish(mut self) -> Vec<Event> {
        self.send();
        self.events.into()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::sync_channel;

    use super::*;
    use crate::{EventId, EventKind, Name};

    fn keep(mut kept: KeptEvents, count: usize) -> Vec<Event> {
        let (node, cause) = (Name::new("world"), EventId::ROOT);
        for id in 1..=count as u64 {
            kept.push(&Event { id: EventId(id), at: id, node, cause, kind: EventKind::RunEnded });
        }
        kept.finish()
    }

    #[test]
    fn a_sink_receives_the_events_that_memory_would_hold_in_bounded_chunks() {
        for (mode, limit) in [(Mode::None, 0), (Mode::Ring, Recorder::RING), (Mode::Full, CHUNK)] {
            for count in [0, CHUNK, Recorder::RING + 3] {
                let (sink, receiver) = sync_channel(100);
                let mut streamed = KeptEvents::new(mode);
                streamed.stream_to(sink);
                assert_eq!(keep(streamed, count), []);
                let chunks: Vec<Vec<Event>> = receiver.iter().collect();
                assert!(chunks.iter().all(|chunk| (1..=limit).contains(&chunk.len())));
                assert_eq!(chunks.concat(), keep(KeptEvents::new(mode), count));
            }
        }
    }

    #[test]
    fn events_are_discarded_once_the_receiver_is_gone() {
        let mut streamed = KeptEvents::new(Mode::Full);
        streamed.stream_to(sync_channel(0).0);
        assert_eq!(keep(streamed, 3 * CHUNK), []);
    }
}
