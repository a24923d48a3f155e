//! Cuts some frames into several reads, for `network.short_reads`.

use std::collections::VecDeque;

use strings::fnv;
use tracer::Input;

/// The payload of a TCP segment on Ethernet, with the option for timestamps.
const SEGMENT_BYTES: usize = 1448;
/// The number of segments of one frame that arrive by themselves. Each costs a step of the program.
const MAX_CUTS: usize = 3;
/// One in so many smaller frames is cut too, as happens where a segment ends among several frames.
const SMALL_FRAMES_PER_CUT: u64 = 8;

/// The inputs that wait for the next steps of a program. Each step gets one batch, so their order is kept.
#[derive(Default)]
pub struct ShortReads {
    batches: VecDeque<Vec<Input>>,
}

impl ShortReads {
    /// Queues an input whole.
    fn push(&mut self, input: Input) {
        match self.batches.back_mut() {
            Some(batch) => batch.push(input),
            None => self.batches.push_back(vec![input]),
        }
    }

    /// Queues an input, and begins a new batch at each cut in its bytes.
    pub fn push_in_pieces(&mut self, input: Input, seed: u64) {
        let Input::Received(id, bytes) = &input else { return self.push(input) };
        let mut start = 0;
        for end in cuts(bytes, seed) {
            self.push(Input::Received(*id, bytes[start..end].to_vec()));
            self.batches.push_back(Vec::new());
            start = end;
        }
        self.push(Input::Received(*id, bytes[start..].to_vec()));
    }

    /// Whether no input waits.
    pub fn is_empty(&self) -> bool {
        self.batches.is_empty()
    }

    /// Removes the inputs of the next step.
    pub fn take_next(&mut self) -> Vec<Input> {
        self.batches.pop_front().unwrap_or_default()
    }

    /// Removes all inputs.
    pub fn take_all(&mut self) -> Vec<Input> {
        self.batches.drain(..).flatten().collect()
    }
}

/// The positions at which a frame is cut, in ascending order. They depend only on the frame and the seed, so runs that have been equal so
/// far stay equal, and can share their checkpoints.
fn cuts(frame: &[u8], seed: u64) -> Vec<usize> {
    if frame.len() < 2 {
        return Vec::new();
    }
    let draw = fnv::hash64(seed.to_le_bytes().into_iter().chain(frame.iter().take(SEGMENT_BYTES).copied()));
    // The low bits of FNV depend only on the low bits of each byte.
    let draw = draw ^ (draw >> 32);
    let first = 1 + (draw >> 8) as usize % (frame.len() - 1).min(SEGMENT_BYTES);
    if frame.len() <= SEGMENT_BYTES && !draw.is_multiple_of(SMALL_FRAMES_PER_CUT) {
        return Vec::new();
    }
    (first..frame.len()).step_by(SEGMENT_BYTES).take(MAX_CUTS).collect()
}

#[cfg(test)]
mod tests {
    use tracer::ConnectionId;

    use super::*;

    #[test]
    fn the_pieces_of_a_frame_come_in_separate_steps_and_before_any_later_input() {
        let (id, frame) = (ConnectionId(1), Vec::from_iter((0..=255).cycle().take(20_000)));
        let mut reads = ShortReads::default();
        reads.push_in_pieces(Input::Received(id, frame.clone()), 1);
        reads.push_in_pieces(Input::PeerClosed(id), 1);
        let mut received = Vec::new();
        for _ in 0..MAX_CUTS {
            let [Input::Received(_, piece)] = &reads.take_next()[..] else { panic!("a step gets one piece") };
            assert!((1..=SEGMENT_BYTES).contains(&piece.len()));
            received.extend_from_slice(piece);
        }
        assert_eq!(reads.take_next(), [Input::Received(id, frame[received.len()..].to_vec()), Input::PeerClosed(id)]);
        assert!(reads.is_empty() && frame.starts_with(&received));
    }

    #[test]
    fn some_small_frames_are_cut_and_no_piece_is_empty() {
        let all: Vec<Vec<usize>> = (0..800).map(|seed| cuts(b"ab", seed)).collect();
        assert!(all.iter().flatten().all(|position| *position == 1));
        assert!((60..140).contains(&all.iter().flatten().count()));
    }
}
