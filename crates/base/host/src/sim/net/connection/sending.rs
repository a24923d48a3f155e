//! Models the sending kernel, which transmits and retransmits frames, and times out.

use std::rc::Rc;

use bytes::Buf;
use slices::Slices;
use trace::{CloseReason, EventId, EventKind, FrameInfo};

use super::super::super::heap::Action;
use super::super::super::world::Inner;
use super::super::link::Lost;
use super::super::timeouts::{UNACKNOWLEDGED_TIMEOUT, retransmission_time};
use super::super::{NetAction, Timer};
use super::pipe::{CardProgress, Pipe, Segment};
use super::{Connection, State};

impl Connection {
    /// Hands a frame to the kernel of `side`.
    pub(super) fn enqueue(
        self: &Rc<Self>,
        world: &Rc<Inner>,
        state: &mut State,
        side: usize,
        cause: EventId,
        frame: Slices,
    ) -> EventId {
        let name = self.name(side);
        let info = self.frame_info(world, state, side, &frame);
        let sent = world.record_with(name, cause, || EventKind::FrameSent(info));
        state.ends[side].last_event = sent;
        let matching_hold = world.net.matching_hold(name, &info);
        let pipe = &mut state.pipes[side];
        pipe.held_by = pipe.held_by.or(matching_hold);
        if let Some(fault) = pipe.held_by {
            world.record(name, fault, EventKind::FrameHeld(info));
        }
        pipe.buffered_bytes += frame.remaining();
        let reported = pipe.held_by.is_some();
        pipe.frames.push_back(Segment { frame: Some((frame, info)), sent, held: matching_hold, reported });
        self.transmit_queued(world, state, side);
        sent
    }

    pub(super) fn frame_info(&self, world: &Rc<Inner>, state: &mut State, side: usize, frame: &Slices) -> FrameInfo {
        let framing = &self.sides[side].framing;
        let response = side == 1;
        let label = state.labeler.label(framing, frame.chunk(), response);
        FrameInfo {
            connection: self.id,
            peer: self.name(1 - side),
            api: label.api.unwrap_or(world.net.unknown_api),
            correlation: label.correlation,
            bytes: u32::try_from(frame.remaining()).expect("frames are under 4 GiB"),
            protocol: framing.protocol,
            response,
        }
    }

    /// Transmits queued frames until a loss, a hold rule or a full window stops it.
    pub(super) fn transmit_queued(self: &Rc<Self>, world: &Rc<Inner>, state: &mut State, sender: usize) {
        let window = world.options.socket_buffer;
        loop {
            let queued = state.ends[1 - sender].queued_bytes;
            let pipe = &mut state.pipes[sender];
            let index = pipe.index_of(pipe.transmitted);
            let Some(segment) = pipe.frames.get(index) else { return };
            if pipe.lost {
                return self.report_held(world, pipe, sender, index);
            }
            if segment.held.is_some() {
                return;
            }
            if pipe.is_congestion_window_full() {
                pipe.blocked = true;
                return self.report_held(world, pipe, sender, index);
            }
            if pipe.unacknowledged_bytes + queued >= window && segment.frame.is_some() {
                pipe.blocked = true;
                return;
            }
            let (now, size) = (world.heap.now(), segment.size());
            if world.net.cards.is_some() && !self.pass_cards(world, pipe, sender, size) {
                return;
            }
            let transmitted = match self.note_traffic(world) {
                Some(by) => Err(Lost { by, retry_at: None }),
                None => self.sides[sender].link.transmit_frame(&world.net, now, size),
            };
            match transmitted {
                Ok(at) => {
                    let at = at.max(pipe.last_arrival);
                    pipe.last_arrival = at;
                    let (sequence, generation) = (pipe.transmitted, pipe.generation);
                    pipe.transmitted += 1;
                    pipe.unacknowledged_bytes += size;
                    let action = NetAction::Arrive { connection: self.clone(), sender, sequence, generation };
                    world.heap.insert(at, Action::Net(Timer(action)));
                }
                Err(lost) => {
                    self.on_loss(world, state, sender, (lost.by, true), lost.retry_at);
                    return;
                }
            }
        }
    }

    /// Returns whether the first waiting frame has passed the network cards, and otherwise starts its transfer.
    fn pass_cards(self: &Rc<Self>, world: &Inner, pipe: &mut Pipe, sender: usize, size: usize) -> bool {
        match pipe.card_progress {
            CardProgress::Passed => pipe.card_progress = CardProgress::Waiting,
            CardProgress::Passing => return false,
            // Loopback uses no card, and a sender without acknowledgements transmits next to nothing.
            CardProgress::Waiting if self.name(0) == self.name(1) || self.sides[sender].link.is_cut() => {}
            CardProgress::Waiting => {
                pipe.card_progress = CardProgress::Passing;
                world.net.cards().start(world, self.clone(), sender, size);
                return false;
            }
        }
        true
    }

    pub fn on_cards_passed(self: &Rc<Self>, world: &Rc<Inner>, sender: usize) {
        let state = &mut *self.state.borrow_mut();
        state.pipes[sender].card_progress = CardProgress::Passed;
        self.transmit_queued(world, state, sender);
        self.remove_if_done(world, state);
    }

    /// Ends the transfer of the first waiting frame, because another frame takes its position.
    fn cancel_transfer(&self, world: &Inner, pipe: &mut Pipe, sender: usize) {
        if std::mem::replace(&mut pipe.card_progress, CardProgress::Waiting) == CardProgress::Passing {
            world.net.cards().cancel(world, self, sender);
        }
    }

    /// Handles a loss: the frames in flight and the next frame do not arrive, and are retransmitted later.
    pub(super) fn on_loss(
        self: &Rc<Self>,
        world: &Rc<Inner>,
        state: &mut State,
        sender: usize,
        by: (EventId, bool),
        retry_at: Option<u64>,
    ) {
        let pipe = &mut state.pipes[sender];
        self.cancel_transfer(world, pipe, sender);
        pipe.rewind();
        pipe.lost = true;
        pipe.lost_by = Some(by);
        if state.ends[sender].discarded.is_some() {
            return self.drop_frames(world, state, sender, by.0); // no kernel is left to retransmit
        }
        let first = pipe.index_of(pipe.delivered);
        self.report_held(world, pipe, sender, first);
        self.arm_retransmit_timer(world, pipe, sender, retry_at);
    }

    /// Records `FrameHeld` for the frames from index `first` on, if a link fault holds them back.
    pub(super) fn report_held(&self, world: &Rc<Inner>, pipe: &mut Pipe, sender: usize, first: usize) {
        let Some((fault, true)) = pipe.lost_by else { return };
        for segment in pipe.frames.range_mut(first..).filter(|segment| !segment.reported) {
            segment.reported = true;
            if let Some((_, info)) = &segment.frame {
                world.record(self.name(sender), fault, EventKind::FrameHeld(*info));
            }
        }
    }

    pub(super) fn arm_retransmit_timer(
        self: &Rc<Self>,
        world: &Rc<Inner>,
        pipe: &mut Pipe,
        sender: usize,
        at: Option<u64>,
    ) {
        let now = world.heap.now();
        let since = *pipe.unacknowledged_since.get_or_insert(now);
        if pipe.timer.is_none() {
            let at = at.unwrap_or_else(|| retransmission_time(now, pipe.backoff));
            let at = pipe.max_unacknowledged_ns.map_or(at, |limit| at.min(since.saturating_add(limit).max(now)));
            let action = NetAction::Retransmit { connection: self.clone(), sender };
            pipe.timer = Some(world.heap.insert(at, Action::Net(Timer(action))));
        }
    }

    pub fn retransmit(self: &Rc<Self>, world: &Rc<Inner>, sender: usize) {
        let state = &mut *self.state.borrow_mut();
        let pipe = &mut state.pipes[sender];
        pipe.timer = None;
        if state.ends[sender].discarded.is_some() {
            return;
        }
        let since = pipe.unacknowledged_since.unwrap_or(u64::MAX);
        let user_timeout_ns = state.ends[sender].user_timeout_ns.unwrap_or(UNACKNOWLEDGED_TIMEOUT);
        if world.heap.now().saturating_sub(since) >= user_timeout_ns {
            let cause = pipe.lost_by.map_or(state.ends[sender].last_event, |(by, _)| by);
            self.break_end(world, state, sender, CloseReason::TimedOut, cause);
            return self.remove_if_done(world, state);
        }
        pipe.backoff += 1;
        pipe.lost = false;
        if pipe.base < pipe.delivered {
            // The frame arrived but its acknowledgement was lost. The retransmission triggers a new acknowledgement.
            let cut =
                self.sides[sender].link.cut_by(&world.net).or_else(|| self.sides[1 - sender].link.cut_by(&world.net));
            match cut {
                Some(cut) => {
                    pipe.lost_by = Some((cut, true));
                    self.arm_retransmit_timer(world, pipe, sender, None);
                }
                None => self.on_acknowledged(world, state, sender),
            }
        }
        self.transmit_queued(world, state, sender);
        self.remove_if_done(world, state);
    }

    pub(super) fn on_acknowledged(&self, world: &Inner, state: &mut State, sender: usize) {
        state.ends[sender].prober.on_received(world.heap.now());
        state.pipes[sender].acknowledge();
        state.ends[sender].wake_senders();
    }

    /// Drops all undelivered frames, including those in flight.
    pub(super) fn drop_frames(&self, world: &Rc<Inner>, state: &mut State, sender: usize, cause: EventId) {
        let pipe = &mut state.pipes[sender];
        pipe.rewind();
        self.drop_waiting(world, pipe, sender, cause);
    }

    /// Drops the frames that have not been transmitted. Frames in flight may still arrive.
    pub(super) fn drop_waiting(&self, world: &Rc<Inner>, pipe: &mut Pipe, sender: usize, cause: EventId) {
        self.cancel_transfer(world, pipe, sender);
        let index = pipe.index_of(pipe.transmitted);
        for segment in pipe.frames.split_off(index) {
            pipe.buffered_bytes -= segment.size();
            if let Some((_, info)) = segment.frame {
                world.record(self.name(sender), cause, EventKind::FrameDropped(info));
            }
        }
        pipe.held_by = None;
        if let Some(key) = pipe.timer.take() {
            world.heap.cancel(key);
        }
    }

    /// Releases the frames that the hold rule of `fault` holds back.
    pub fn release(self: &Rc<Self>, world: &Rc<Inner>, fault: EventId) {
        let state = &mut *self.state.borrow_mut();
        for sender in [0, 1] {
            let pipe = &mut state.pipes[sender];
            for segment in pipe.frames.iter_mut().filter(|segment| segment.held == Some(fault)) {
                segment.held = None;
            }
            if pipe.held_by == Some(fault) {
                pipe.held_by = pipe.frames.iter().find_map(|segment| segment.held);
                self.transmit_queued(world, state, sender);
            }
        }
    }
}
