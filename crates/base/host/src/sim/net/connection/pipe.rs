//! Tracks the frames that one side has sent and the other has not acknowledged.
//!
//! A frame in the pipe is delivered but unacknowledged, in flight, or waiting. Frames have consecutive sequence
//! numbers, and `base <= delivered <= transmitted <= base + frames.len()`.

use std::collections::VecDeque;

use slices::Slices;
use trace::{EventId, FrameInfo};

use super::super::super::heap::TimerKey;

/// The congestion window of a sender that has not been using more, in segments (`TCP_INIT_CWND`).
const CONGESTION_WINDOW: usize = 10;
/// The payload of one segment on Ethernet, in bytes.
const SEGMENT_SIZE: usize = 1448;

/// The send buffer and the retransmission state of one side.
pub(super) struct Pipe {
    pub(super) frames: VecDeque<Segment>,
    /// The sequence number of `frames[0]`.
    pub(super) base: u64,
    pub(super) delivered: u64,
    pub(super) transmitted: u64,
    /// Incremented at each loss. Frames transmitted in an earlier generation do not arrive.
    pub(super) generation: u32,
    pub(super) buffered_bytes: usize,
    /// The bytes that were transmitted but not acknowledged.
    pub(super) unacknowledged_bytes: usize,
    /// The latest scheduled arrival. TCP keeps the order, so no later frame may arrive before it.
    pub(super) last_arrival: u64,
    /// Whether a lost transmission must be retransmitted before anything else is sent.
    pub(super) lost: bool,
    /// Whether the receive window or the congestion window is full.
    pub(super) blocked: bool,
    pub(super) backoff: u32,
    pub(super) unacknowledged_since: Option<u64>,
    /// The user timeout, if the retransmission timer must not fire after it (`tcp_clamp_rto_to_user_timeout`).
    pub(super) max_unacknowledged_ns: Option<u64>,
    pub(super) timer: Option<TimerKey>,
    /// The cause of the loss of the last transmission or acknowledgement, and whether that cause is a link fault.
    pub(super) lost_by: Option<(EventId, bool)>,
    /// The fault whose hold rule blocks a frame in this pipe.
    pub(super) held_by: Option<EventId>,
    /// The progress of the first waiting frame through the network cards.
    pub(super) card_progress: CardProgress,
}

/// The progress of a frame through limited network cards.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CardProgress {
    Waiting,
    Passing,
    Passed,
}

/// A frame in a pipe, or the FIN if `frame` is `None`.
pub(super) struct Segment {
    /// The receiver takes the bytes when the frame arrives, since no retransmission delivers it again.
    pub(super) frame: Option<(Slices, FrameInfo)>,
    /// The frame's `FrameSent` event, or for a FIN the cause of the close.
    pub(super) sent: EventId,
    /// The fault whose hold rule matched this frame.
    pub(super) held: Option<EventId>,
    /// Whether `FrameHeld` was recorded.
    pub(super) reported: bool,
}

impl Segment {
    pub(super) fn size(&self) -> usize {
        self.frame.as_ref().map_or(0, |(_, info)| info.bytes as usize)
    }
}

impl Pipe {
    pub(super) fn new() -> Pipe {
        Pipe {
            frames: VecDeque::new(),
            base: 0,
            delivered: 0,
            transmitted: 0,
            generation: 0,
            buffered_bytes: 0,
            unacknowledged_bytes: 0,
            last_arrival: 0,
            lost: false,
            blocked: false,
            backoff: 0,
            unacknowledged_since: None,
            max_unacknowledged_ns: None,
            timer: None,
            lost_by: None,
            held_by: None,
            card_progress: CardProgress::Waiting,
        }
    }

    pub(super) fn index_of(&self, sequence: u64) -> usize {
        (sequence - self.base) as usize
    }

    /// Whether lost acknowledgements keep the sender from transmitting a new frame. After a timeout its congestion window
    /// has one segment, which it retransmits (`tcp_enter_loss`). While acknowledgements arrive, the window is no limit.
    pub(super) fn is_congestion_window_full(&self) -> bool {
        if self.base == self.delivered {
            return false;
        }
        let segments = self.index_of(self.transmitted).max(self.unacknowledged_bytes / SEGMENT_SIZE);
        self.backoff > 0 || segments >= CONGESTION_WINDOW
    }

    /// Discards the transmissions in flight, so that they are retransmitted.
    pub(super) fn rewind(&mut self) {
        let lost = self.index_of(self.delivered)..self.index_of(self.transmitted);
        let bytes: usize = self.frames.range(lost).map(Segment::size).sum();
        self.unacknowledged_bytes -= bytes;
        self.transmitted = self.delivered;
        self.generation += 1;
    }

    /// Removes the delivered frames, and resets the backoff.
    pub(super) fn acknowledge(&mut self) {
        while self.base < self.delivered {
            let size = self.frames.pop_front().expect("delivered frames are in the pipe").size();
            self.buffered_bytes -= size;
            self.unacknowledged_bytes -= size;
            self.base += 1;
        }
        self.backoff = 0;
        self.unacknowledged_since = None;
    }
}
