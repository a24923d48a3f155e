//! The recorder: numbers events, folds them into the fingerprint, keeps what the trace mode asks for.

use std::collections::VecDeque;
use std::mem::ManuallyDrop;

use serde::{Deserialize, Serialize};

use crate::{Event, EventId, EventKind, Fingerprint, Name, Text};

/// How much of a run is kept.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Mode {
    /// Nothing; events are only judged and counted.
    #[default]
    None,
    /// The last [`Recorder::RING`] events.
    Ring,
    /// Everything, records' texts included.
    Full,
}

/// Numbers and keeps the events of one run.
///
/// Events are also queued for the run's judge ([`Recorder::take_fresh`]), who folds them into oracles and state outside of
/// the code that emitted them, so that judging can never change what it judges.
#[derive(Default)]
pub struct Recorder {
    mode: Mode,
    last: u64,
    fingerprint: Fingerprint,
    kept: VecDeque<Event>,
    fresh: Vec<Event>,
}

impl Recorder {
    /// Events kept in [`Mode::Ring`].
    pub const RING: usize = 65_536;

    /// A recorder for a new run.
    pub fn new(mode: Mode) -> Recorder {
        Recorder { mode, ..Recorder::default() }
    }

    /// Whether records' texts should be put into events.
    pub fn wants_text(&self) -> bool {
        self.mode == Mode::Full
    }

    /// Records that `kind` happened `at` this time (ns) on `node`, because of `cause`.
    ///
    /// # Panics
    /// If `cause` lies in the future: an effect without a cause is a bug in whoever emits.
    #[inline]
    pub fn record(&mut self, at: u64, node: Name, cause: EventId, kind: EventKind) -> EventId {
        self.record_with(at, node, cause, || kind)
    }

    /// As [`Recorder::record`], and the event is made where it is kept.
    #[inline(always)]
    pub fn record_with(&mut self, at: u64, node: Name, cause: EventId, kind: impl FnOnce() -> EventKind) -> EventId {
        if cause.0 > self.last {
            without_cause(cause, self.last, kind());
        }
        self.last += 1;
        let id = EventId(self.last);
        // What a panic would have to drop cannot stay in registers.
        let kind = ManuallyDrop::new(kind());
        self.fingerprint.parts(at, node, cause, &kind);
        self.fresh.extend(std::iter::once_with(|| Event { id, at, node, cause, kind: ManuallyDrop::into_inner(kind) }));
        if self.mode != Mode::None {
            self.keep_last();
        }
        id
    }

    #[inline(never)]
    fn keep_last(&mut self) {
        if self.mode == Mode::Ring && self.kept.len() == Self::RING {
            self.kept.pop_front();
        }
        self.kept.extend(self.fresh.last().cloned());
    }

    /// How many events there were.
    #[inline]
    pub fn count(&self) -> u64 {
        self.last
    }

    /// Moves the events recorded since the last call into `into`, which is cleared first.
    pub fn take_fresh(&mut self, into: &mut Vec<Event>) {
        clear(into);
        std::mem::swap(&mut self.fresh, into);
    }

    /// As [`Recorder::take_fresh`], and leaves what came after `last` for the next call.
    pub fn take_fresh_until(&mut self, last: EventId, into: &mut Vec<Event>) {
        clear(into);
        let count = self.fresh.partition_point(|event| event.id <= last);
        into.extend(self.fresh.drain(..count));
    }

    /// Whether somebody should call [`Recorder::take_fresh`].
    pub fn has_fresh(&self) -> bool {
        !self.fresh.is_empty()
    }

    /// The fingerprint so far; the run's end folds in disks and the last random number.
    pub fn fingerprint_mut(&mut self) -> &mut Fingerprint {
        &mut self.fingerprint
    }

    /// The events kept, oldest first.
    pub fn into_kept(self) -> Vec<Event> {
        self.kept.into()
    }
}

/// Drops all events. Most are a record's and own no memory, so they need no call.
fn clear(events: &mut Vec<Event>) {
    use EventKind as K;
    while let Some(event) = events.last() {
        match event.kind {
            K::RecordSent { text: Text(None), .. }
            | K::RecordAcked { .. }
            | K::RecordPolled { .. }
            | K::RecordProcessed { .. } => std::mem::forget(events.pop()),
            _ => events.truncate(events.len() - 1),
        }
    }
}

#[cold]
fn without_cause(cause: EventId, last: u64, kind: EventKind) -> ! {
    panic!("cause {cause} of {kind:?} has not happened yet (last event: {last})")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn note(recorder: &mut Recorder, at: u64, cause: EventId) -> EventId {
        recorder.record(at, Name::new("world"), cause, EventKind::RunEnded)
    }

    #[test]
    fn the_fingerprint_is_the_same_in_every_mode() {
        let mut prints = Vec::new();
        for mode in [Mode::None, Mode::Ring, Mode::Full] {
            let mut recorder = Recorder::new(mode);
            let first = note(&mut recorder, 1, EventId::ROOT);
            note(&mut recorder, 2, first);
            prints.push(recorder.fingerprint_mut().finish());
        }
        assert_eq!(prints[0], prints[1]);
        assert_eq!(prints[1], prints[2]);
    }

    #[test]
    fn the_ring_keeps_the_last_events() {
        let mut recorder = Recorder::new(Mode::Ring);
        for at in 0..Recorder::RING as u64 + 3 {
            note(&mut recorder, at, EventId::ROOT);
        }
        let kept = recorder.into_kept();
        assert_eq!(kept.len(), Recorder::RING);
        assert_eq!(kept[0].id, EventId(4));
    }

    #[test]
    fn events_are_given_out_once_and_in_order_whether_all_or_a_part() {
        let mut recorder = Recorder::new(Mode::None);
        (0..5).for_each(|at| _ = note(&mut recorder, at, EventId::ROOT));
        let mut taken = Vec::new();
        let mut ids = Vec::new();
        for last in [2, 2, 3] {
            recorder.take_fresh_until(EventId(last), &mut taken);
            ids.push(taken.iter().map(|event| event.id.0).collect());
        }
        recorder.take_fresh(&mut taken);
        ids.push(taken.iter().map(|event| event.id.0).collect::<Vec<_>>());
        assert_eq!(ids, [vec![1, 2], vec![], vec![3], vec![4, 5]]);
    }

    #[test]
    #[should_panic(expected = "has not happened yet")]
    fn a_cause_from_the_future_is_a_bug() {
        note(&mut Recorder::new(Mode::None), 0, EventId(9));
    }
}
