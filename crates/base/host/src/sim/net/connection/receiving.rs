//! Models the receiving kernel, which delivers and acknowledges frames, or responds with RST.

use std::rc::Rc;

use trace::{CloseReason, EventId};

use super::super::super::heap::Action;
use super::super::super::world::Inner;
use super::super::timeouts::retransmission_time;
use super::super::{NetAction, Timer};
use super::{Connection, ReceivedFrame, State};

impl Connection {
    pub fn on_frame_arrived(self: &Rc<Self>, world: &Rc<Inner>, sender: usize, sequence: u64, generation: u32) {
        let state = &mut *self.state.borrow_mut();
        if state.pipes[sender].generation != generation {
            return;
        }
        assert_eq!(sequence, state.pipes[sender].delivered, "frames arrive in order");
        if let Some(cut) = self.sides[sender].link.cut_by(&world.net) {
            self.on_loss(world, state, sender, (cut, true), None);
            return self.remove_if_done(world, state);
        }
        if let Some(cause) = self.silenced_by(world, 1 - sender) {
            self.on_loss(world, state, sender, (cause, false), None);
            return self.remove_if_done(world, state);
        }
        let (end, pipe) = (&mut state.ends[1 - sender], &mut state.pipes[sender]);
        let index = pipe.index_of(pipe.delivered);
        let segment = &mut pipe.frames[index];
        let closed_before_data = end.closed.filter(|_| segment.frame.is_some());
        if let Some(cause) = end.discarded.or(closed_before_data) {
            self.on_loss(world, state, sender, (cause, false), None);
            self.send_reset(world, state, sender, cause);
            return self.remove_if_done(world, state);
        }
        match &mut segment.frame {
            Some((bytes, info)) => {
                end.queued_bytes += info.bytes as usize;
                end.queue.push_back(ReceivedFrame { bytes: std::mem::take(bytes), info: *info, sent: segment.sent });
            }
            None => end.fin_received = Some(segment.sent),
        }
        end.prober.on_received(world.heap.now());
        end.wake_receiver();
        pipe.delivered += 1;
        match self.sides[1 - sender].link.cut_by(&world.net) {
            Some(cut) => {
                pipe.lost_by = Some((cut, true));
                if state.ends[sender].discarded.is_none() {
                    self.arm_retransmit_timer(world, pipe, sender, None);
                }
            }
            None => self.on_acknowledgement_arrived(world, state, sender),
        }
        // The frame also acknowledges those of the other direction whose own acknowledgements were lost.
        if state.pipes[1 - sender].base < state.pipes[1 - sender].delivered {
            self.on_acknowledgement_arrived(world, state, 1 - sender);
        }
        self.remove_if_done(world, state);
    }

    fn on_acknowledgement_arrived(self: &Rc<Self>, world: &Rc<Inner>, state: &mut State, sender: usize) {
        self.on_acknowledged(world, state, sender);
        let pipe = &mut state.pipes[sender];
        if let Some(key) = pipe.timer.take_if(|_| !pipe.lost) {
            world.heap.cancel(key);
        }
        if std::mem::take(&mut pipe.blocked) {
            self.transmit_queued(world, state, sender);
        }
    }

    /// Sends a window update to `sender` if the receiving process has read enough to reopen a full window.
    pub(super) fn on_frame_read(self: &Rc<Self>, world: &Rc<Inner>, state: &mut State, sender: usize) {
        let receiver = &state.ends[1 - sender];
        let pipe = &mut state.pipes[sender];
        // Wait until half of the window is free, to avoid the silly window syndrome (RFC 813).
        let window_reopened = receiver.queue.is_empty()
            || pipe.unacknowledged_bytes + receiver.queued_bytes < world.options.socket_buffer / 2;
        if pipe.blocked && window_reopened {
            pipe.blocked = false;
            let now = world.heap.now();
            let at = self.transmit_segment(world, 1 - sender);
            let at = at.unwrap_or(retransmission_time(now, 0));
            let action = NetAction::Window { connection: self.clone(), sender };
            world.heap.insert(at, Action::Net(Timer(action)));
        }
    }

    pub fn on_window_update(self: &Rc<Self>, world: &Rc<Inner>, sender: usize) {
        let state = &mut *self.state.borrow_mut();
        if self.sides[1 - sender].link.cut_by(&world.net).is_some() {
            let at = retransmission_time(world.heap.now(), 0); // the sender's window probe retries
            let action = NetAction::Window { connection: self.clone(), sender };
            world.heap.insert(at, Action::Net(Timer(action)));
            return;
        }
        if state.ends[sender].discarded.is_none() {
            self.transmit_queued(world, state, sender);
        }
    }

    /// Sends an RST from side `1 - to` to side `to`.
    pub(super) fn send_reset(self: &Rc<Self>, world: &Rc<Inner>, state: &State, to: usize, cause: EventId) {
        if let Ok(at) = self.transmit_segment(world, 1 - to) {
            let at = at.max(state.pipes[1 - to].last_arrival);
            let action = NetAction::Reset { connection: self.clone(), to, cause };
            world.heap.insert(at, Action::Net(Timer(action)));
        }
    }

    pub fn on_reset(self: &Rc<Self>, world: &Rc<Inner>, to: usize, cause: EventId) {
        let state = &mut *self.state.borrow_mut();
        let reachable = self.silenced_by(world, to).is_none();
        if reachable && self.sides[1 - to].link.cut_by(&world.net).is_none() && state.ends[to].discarded.is_none() {
            self.break_end(world, state, to, CloseReason::Reset, cause);
            self.remove_if_done(world, state);
        }
    }
}
