//! Keeps the events that the trace mode selects: in memory, or by streaming them to another thread.

use std::collections::VecDeque;
use std::sync::mpsc::SyncSender;

use crate::{Event, EventKind, Mode, Recorder};

/// Receives the kept events of a run in order, in chunks that are never empty. The run waits while the channel is
/// full, and discards its events once the receiver is gone.
pub type EventSink = SyncSender<Vec<Event>>;

/// The number of events that [`Mode::Full`] collects before it sends them to a sink.
const CHUNK: usize = 2048;
/// The bytes of records' values at which fewer events are sent.
const CHUNK_VALUE_BYTES: usize = 4 << 20;

/// The events that a world keeps for its trace.
#[derive(Default)]
pub struct KeptEvents {
    mode: Mode,
    events: VecDeque<Event>,
    /// The bytes of the records' values since the last chunk.
    value_bytes: usize,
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
            Mode::Full if self.sink.is_some() && self.is_chunk_full() => self.send(),
            Mode::Ring | Mode::Full => {}
        }
        if let EventKind::RecordSent { text, .. } | EventKind::MessagePublished { text, .. } = &event.kind {
            self.value_bytes += text.0.as_ref().map_or(0, |text| text.value.len());
        }
        self.events.push_back(event.clone());
    }

    #[inline]
    fn is_chunk_full(&self) -> bool {
        self.events.len() >= CHUNK || self.value_bytes >= CHUNK_VALUE_BYTES
    }

    #[cold]
    fn send(&mut self) {
        if let Some(sink) = self.sink.as_ref().filter(|_| !self.events.is_empty()) {
            let chunk = std::mem::replace(&mut self.events, VecDeque::with_capacity(CHUNK));
            self.value_bytes = 0;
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
    use crate::{EventId, Name, Partition, RecordText, Text};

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
    fn events_with_large_values_are_sent_in_smaller_chunks() {
        let (sink, receiver) = sync_channel(100);
        let mut kept = KeptEvents::new(Mode::Full);
        kept.stream_to(sink);
        let text = RecordText { key: String::new(), value: "x".repeat(CHUNK_VALUE_BYTES / 2), timestamp: 0 };
        let partition = Partition { topic: Name::new("t"), index: 0 };
        let kind = EventKind::RecordSent { partition, sequence: 0, key: 0, text: Text(Some(Box::new(text))) };
        let event = Event { id: EventId(1), at: 0, node: Name::new("p-0"), cause: EventId::ROOT, kind };
        for _ in 0..5 {
            kept.push(&event);
        }
        kept.finish();
        assert_eq!(receiver.iter().map(|chunk| chunk.len()).collect::<Vec<_>>(), [2, 2, 1]);
    }

    #[test]
    fn events_are_discarded_once_the_receiver_is_gone() {
        let mut streamed = KeptEvents::new(Mode::Full);
        streamed.stream_to(sync_channel(0).0);
        assert_eq!(keep(streamed, 3 * CHUNK), []);
    }
}
