//! The recorder: numbers events, folds them into the fingerprint, keeps what the trace mode asks for.

use std::collections::VecDeque;
use std::mem::ManuallyDrop;

use serde::{Deserialize, Serialize};

use crate::range::RangeFinder;
use crate::{Event, EventId, EventKind, EventRanges, Fingerprint, Name};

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
/// Events are also queued for the run's judge ([`Recorder::take_ranges`]), who folds them into oracles and state outside of
/// the code that emitted them, so that judging can never change what it judges.
#[derive(Default)]
pub struct Recorder {
    mode: Mode,
    last: u64,
    fingerprint: Fingerprint,
    kept: VecDeque<Event>,
    fresh: EventRanges,
    finder: RangeFinder,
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
        let member = self.finder.take(id.0, at, node, cause, &kind);
        match member {
            Some(member) => self.fingerprint.member(member),
            None => self.fingerprint.parts(at, node, cause, &kind),
        }
        let event = || Event { id, at, node, cause, kind: ManuallyDrop::into_inner(kind) };
        match member {
            _ if self.mode != Mode::None => self.keep(event()),
            // The beginning of its range may have been given out.
            Some(member) if !self.fresh.is_empty() => self.fresh.members.push(member),
            _ => self.fresh.push(event),
        }
        id
    }

    #[inline(never)]
    fn keep(&mut self, event: Event) {
        if self.mode == Mode::Ring && self.kept.len() == Self::RING {
            self.kept.pop_front();
        }
        self.kept.push_back(event.clone());
        self.fresh.push(|| event);
    }

    /// How many events there were.
    #[inline]
    pub fn count(&self) -> u64 {
        self.last
    }

    /// Moves the events recorded since the last call into `into`, which is cleared first. Ranges are longer than one event in [`Mode::None`] only.
    pub fn take_ranges(&mut self, into: &mut EventRanges) {
        into.clear();
        std::mem::swap(&mut self.fresh, into);
    }

    /// As [`Recorder::take_ranges`], and leaves the ranges that begin after `last` for the next call.
    pub fn take_ranges_until(&mut self, last: EventId, into: &mut EventRanges) {
        into.clear();
        self.fresh.move_until(last, into);
    }

    /// As [`Recorder::take_ranges`], event by event.
    pub fn take_fresh(&mut self, into: &mut Vec<Event>) {
        into.clear();
        self.fresh.unpack();
        std::mem::swap(&mut self.fresh.firsts, into);
    }

    /// As [`Recorder::take_fresh`], and leaves what came after `last` for the next call.
    pub fn take_fresh_until(&mut self, last: EventId, into: &mut Vec<Event>) {
        into.clear();
        self.fresh.unpack();
        let count = self.fresh.firsts.partition_point(|event| event.id <= last);
        into.extend(self.fresh.firsts.drain(..count));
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

#[cold]
fn without_cause(cause: EventId, last: u64, kind: EventKind) -> ! {
    panic!("cause {cause} of {kind:?} has not happened yet (last event: {last})")
}

#[cfg(test)]
mod tests {
    use std::borrow::Cow;

    use proptest::prelude::*;

    use super::*;
    use crate::Partition;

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

    /// Events of records, from a few values for each field, so that many continue a range and many nearly do.
    fn events(steps: &[(u8, u8)]) -> Vec<Event> {
        let (mut kind, mut fields) = (0, [0_u8; 9]);
        let mut events = Vec::new();
        for (id, (field, value)) in (1..).zip(steps) {
            match fields.get_mut(usize::from(*field)) {
                Some(field) => *field = *value,
                None if *field == 9 => kind = *value,
                None => {}
            }
            let [at, node, cause, index, offset, sequence, producer, epoch, key] = fields;
            let name = |number| Name::new(&format!("client-{number}"));
            let (partition, producer) = (Partition::new("mail", index.into()), name(producer));
            let (offset, sequence) = (id as i64 + i64::from(offset), 2 * id + u64::from(sequence));
            let (key, leader_epoch) = (key.into(), epoch.into());
            let kind = match kind {
                0 => EventKind::RecordAcked { partition, offset, sequence },
                1 => EventKind::RecordPolled { partition, offset, sequence, producer, leader_epoch, key },
                2 => EventKind::RecordProcessed { partition, offset, sequence, producer, key },
                _ => EventKind::RunEnded,
            };
            let cause = EventId(if cause == 0 { 0 } else { id.saturating_sub(cause.into()) });
            events.push(Event { id: EventId(id), at: at.into(), node: name(node), cause, kind });
        }
        events
    }

    fn record(recorder: &mut Recorder, event: &Event) {
        recorder.record(event.at, event.node, event.cause, event.kind.clone());
    }

    fn fingerprint(mode: Mode, events: &[Event]) -> u64 {
        let mut recorder = Recorder::new(mode);
        events.iter().for_each(|event| record(&mut recorder, event));
        recorder.fingerprint_mut().finish()
    }

    #[test]
    fn the_events_of_a_batch_are_kept_as_one_range() {
        let (mut recorder, mut ranges) = (Recorder::new(Mode::None), EventRanges::default());
        let (next, polled, processed, each_own_cause) = ((10, 0), (9, 1), (9, 2), (2, 1));
        let events = events(&[next, next, next, polled, next, processed, each_own_cause, next, next]);
        events.iter().for_each(|event| record(&mut recorder, event));
        recorder.take_ranges(&mut ranges);
        assert_eq!(ranges.iter().map(|range| range.count()).collect::<Vec<_>>(), [3, 2, 1, 3]);
    }

    proptest! {
        #[test]
        fn ranges_give_back_what_was_recorded_and_its_fingerprint_whenever_they_are_taken(
            steps in prop::collection::vec((0..25u8, 0..4u8), 1..60),
            takes in prop::collection::vec(0..12u8, 60),
        ) {
            let (events, mut recorder) = (events(&steps), Recorder::new(Mode::None));
            let (mut taken, mut ranges, mut single) = (Vec::new(), EventRanges::default(), Vec::new());
            for (event, take) in events.iter().zip(takes) {
                record(&mut recorder, event);
                let earlier = EventId(event.id.0.saturating_sub(2));
                match take {
                    0 => recorder.take_ranges(&mut ranges),
                    1 => recorder.take_ranges_until(earlier, &mut ranges),
                    2 => recorder.take_fresh_until(earlier, &mut single),
                    _ => continue,
                }
                taken.extend(std::mem::take(&mut ranges).iter().flat_map(|range| range.events()).map(Cow::into_owned));
                taken.append(&mut single);
            }
            recorder.take_fresh(&mut single);
            taken.append(&mut single);
            prop_assert_eq!(&taken, &events);
            prop_assert_eq!(recorder.fingerprint_mut().finish(), fingerprint(Mode::Full, &events));
        }

        #[test]
        fn other_events_have_another_fingerprint(
            steps in prop::collection::vec((0..25u8, 0..4u8), 1..20),
            change in (any::<prop::sample::Index>(), (0..10u8, 0..4u8)),
        ) {
            let mut changed = steps.clone();
            *change.0.get_mut(&mut changed) = change.1;
            let (one, other) = (events(&steps), events(&changed));
            prop_assert_eq!(one == other, fingerprint(Mode::None, &one) == fingerprint(Mode::None, &other));
        }
    }

    #[test]
    #[should_panic(expected = "has not happened yet")]
    fn a_cause_from_the_future_is_a_bug() {
        note(&mut Recorder::new(Mode::None), 0, EventId(9));
    }
}
