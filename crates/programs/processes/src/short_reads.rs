//! Draws the way in which the bytes that arrive are cut into a program's reads, for `network.short_reads`.
//!
//! TCP keeps no boundaries. So a frame may be cut anywhere, and its last piece may be late, so that it shares a read with the next frame.

use std::collections::{BTreeSet, VecDeque};

use tracer::Input;

/// The payload of a TCP segment on Ethernet, with the option for timestamps.
const SEGMENT_BYTES: usize = 1448;
/// The number of cuts in one series. Each cut costs a step of the program.
const MAX_SERIES: usize = 16;
/// One in so many frames that fit into a segment is cut. Larger ones always are.
const SMALL_FRAMES_PER_CUT: usize = 4;
/// The last piece of one in so many frames is late, whether or not the frame is cut.
const FRAMES_PER_DELAY: usize = 4;
const MAX_DELAY_NS: usize = 2_000_000;

/// Returns a random number below its argument, which is not 0.
pub type Draw = Box<dyn FnMut(usize) -> usize>;

/// The inputs of one step.
struct Batch {
    due_ns: u64,
    inputs: Vec<Input>,
}

/// The inputs that wait for the next steps of a program. Each step gets at most one batch, and their order is kept.
pub struct ShortReads {
    draw: Draw,
    batches: VecDeque<Batch>,
}

impl ShortReads {
    /// No input waits yet.
    pub fn new(draw: Draw) -> ShortReads {
        ShortReads { draw, batches: VecDeque::new() }
    }

    /// Queues an input that arrives at `now_ns`, and begins a new batch at each cut in its bytes.
    pub fn push(&mut self, input: Input, now_ns: u64) {
        let Input::Received(id, bytes) = &input else { return self.append(input, now_ns) };
        for (index, piece) in self.cut(bytes).into_iter().enumerate() {
            if index > 0 {
                self.batches.push_back(Batch { due_ns: now_ns, inputs: Vec::new() });
            }
            self.append(Input::Received(*id, piece.to_vec()), now_ns);
        }
        if (self.draw)(FRAMES_PER_DELAY) == 0 {
            let delay_ns = (self.draw)(MAX_DELAY_NS) as u64;
            // A batch that is late already keeps its time, so that a busy stream cannot postpone it for ever.
            if let Some(batch) = self.batches.back_mut().filter(|batch| batch.inputs.len() == 1) {
                batch.due_ns += delay_ns;
            }
        }
    }

    fn append(&mut self, input: Input, now_ns: u64) {
        match self.batches.back_mut() {
            Some(batch) => batch.inputs.push(input),
            None => self.batches.push_back(Batch { due_ns: now_ns, inputs: vec![input] }),
        }
    }

    /// Draws the pieces of a frame. None is empty, unless the frame is.
    pub fn cut<'f>(&mut self, frame: &'f [u8]) -> Vec<&'f [u8]> {
        let mut cuts = BTreeSet::new();
        let mut has_more = frame.len() > SEGMENT_BYTES || frame.len() > 1 && (self.draw)(SMALL_FRAMES_PER_CUT) == 0;
        while has_more {
            cuts.extend(self.draw_series(frame.len()));
            has_more = (self.draw)(2) == 0;
        }
        let starts = [0].into_iter().chain(cuts.iter().copied());
        let ends = cuts.iter().copied().chain([frame.len()]);
        starts.zip(ends).map(|(start, end)| &frame[start..end]).collect()
    }

    /// Draws one cut, single bytes in a row, or segments. Lengths and terminators are at the two ends of a frame, so a third of the
    /// series begins near each.
    fn draw_series(&mut self, length: usize) -> Vec<usize> {
        let first = match (self.draw)(3) {
            0 => self.draw_small(length - 1),
            1 => length - self.draw_small(length - 1),
            _ => 1 + (self.draw)(length - 1),
        };
        let (stride, count) = match (self.draw)(3) {
            0 => (1, 1),
            1 => (1, self.draw_small(MAX_SERIES)),
            _ => (SEGMENT_BYTES, MAX_SERIES),
        };
        let later = (first..length).step_by(stride);
        let earlier = (1..first).rev().skip(stride - 1).step_by(stride);
        later.chain(earlier).take(count).collect()
    }

    /// Draws a number from 1 to `max`, of which each order of magnitude is about as likely as the next.
    fn draw_small(&mut self, max: usize) -> usize {
        let bits = (self.draw)(max.ilog2() as usize + 2);
        1 + (self.draw)(max.min(1 << bits))
    }

    /// The time at which the next batch is due, if any input waits.
    pub fn next_due_ns(&self) -> Option<u64> {
        self.batches.front().map(|batch| batch.due_ns)
    }

    /// Removes the inputs of the step at `now_ns`.
    pub fn take_next(&mut self, now_ns: u64) -> Vec<Input> {
        self.batches.pop_front_if(|batch| batch.due_ns <= now_ns).map(|batch| batch.inputs).unwrap_or_default()
    }

    /// Removes all inputs.
    pub fn take_all(&mut self) -> Vec<Input> {
        self.batches.drain(..).flat_map(|batch| batch.inputs).collect()
    }
}

#[cfg(test)]
mod tests {
    use strings::fnv;
    use tracer::ConnectionId;

    use super::*;

    const ID: ConnectionId = ConnectionId(1);

    fn short_reads() -> ShortReads {
        let mut state = 0_u64;
        ShortReads::new(Box::new(move |bound| {
            state = fnv::hash64(state.to_le_bytes());
            (state >> 32) as usize % bound
        }))
    }

    /// The positions of the cuts in each of many frames with this length.
    fn cuts_of(length: usize, frames: usize) -> Vec<Vec<usize>> {
        let (mut reads, frame) = (short_reads(), vec![0; length]);
        let ends = |pieces: Vec<&[u8]>| {
            assert!(pieces.iter().all(|piece| !piece.is_empty()));
            let mut ends = Vec::new();
            for piece in pieces {
                ends.push(ends.last().unwrap_or(&0) + piece.len());
            }
            assert_eq!(ends.pop(), Some(length));
            ends
        };
        (0..frames).map(|_| ends(reads.cut(&frame))).collect()
    }

    #[test]
    fn equal_small_frames_are_cut_in_every_possible_way_and_most_stay_whole() {
        let all = cuts_of(6, 20_000);
        assert_eq!(BTreeSet::from_iter(&all).len(), 1 << 5);
        assert!((14_000..16_000).contains(&all.iter().filter(|cuts| cuts.is_empty()).count()));
    }

    #[test]
    fn among_thirty_large_frames_some_are_cut_at_both_ends_and_in_each_part() {
        let cuts = BTreeSet::from_iter(cuts_of(100_000, 30).concat());
        assert!(cuts.first() <= Some(&3) && cuts.contains(&99_999));
        assert_eq!(BTreeSet::from_iter(cuts.iter().map(|cut| cut / 10_000)).len(), 10);
    }

    #[test]
    fn a_stream_keeps_its_bytes_and_its_end_and_some_reads_have_parts_of_two_frames() {
        const INTERVAL_NS: u64 = 500_000;
        let mut reads = short_reads();
        let mut steps = Vec::new();
        for number in 0..200 {
            let now_ns = u64::from(number) * INTERVAL_NS;
            reads.push(Input::Received(ID, vec![number; 10]), now_ns);
            while reads.next_due_ns().is_some_and(|due_ns| due_ns <= now_ns) {
                steps.push(reads.take_next(now_ns));
            }
            assert!(reads.next_due_ns().is_none_or(|due_ns| due_ns < now_ns + MAX_DELAY_NS as u64));
        }
        reads.push(Input::PeerClosed(ID), 200 * INTERVAL_NS);
        steps.push(reads.take_all());
        assert_eq!(steps.last_mut().unwrap().pop(), Some(Input::PeerClosed(ID)));
        let bytes = |input| if let Input::Received(_, bytes) = input { bytes } else { panic!("{input:?}") };
        let read = Vec::from_iter(steps.into_iter().map(|step| Vec::from_iter(step.into_iter().flat_map(bytes))));
        assert_eq!(read.concat(), Vec::from_iter((0..200).flat_map(|number| [number; 10])));
        assert!(read.iter().any(|bytes| bytes.len() % 10 != 0 && bytes.first() != bytes.last()));
    }
}
