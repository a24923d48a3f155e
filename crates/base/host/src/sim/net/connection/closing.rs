//! Closes connections: by FIN, RST or timeout, or because a process or a machine died.

use std::rc::Rc;

use trace::{CloseReason, EventId, EventKind, Name};

use super::super::super::node::Process;
use super::super::super::world::Inner;
use super::pipe::Segment;
use super::{Connection, State};

impl Connection {
    /// Breaks the connection at `side`, so that the process's sends and receives fail with `reason`.
    pub(super) fn break_end(
        &self,
        world: &Rc<Inner>,
        state: &mut State,
        side: usize,
        reason: CloseReason,
        cause: EventId,
    ) {
        let end = &mut state.ends[side];
        end.broken = Some((reason, cause));
        end.discarded = Some(cause);
        end.wake_receiver();
        end.wake_senders();
        self.drop_frames(world, state, side, cause);
    }

    /// Breaks both ends at once. Returns whether either was still open.
    pub fn break_both(&self, world: &Rc<Inner>, reason: CloseReason, cause: EventId) -> bool {
        let state = &mut *self.state.borrow_mut();
        let mut was_open = false;
        for side in [0, 1] {
            if state.ends[side].discarded.is_none() {
                self.break_end(world, state, side, reason, cause);
                was_open |= state.ends[side].closed.is_none();
            }
        }
        self.remove_if_done(world, state);
        was_open
    }

    pub(super) fn report_closed(
        &self,
        world: &Rc<Inner>,
        state: &mut State,
        side: usize,
        reason: CloseReason,
        cause: EventId,
    ) -> EventId {
        let end = &mut state.ends[side];
        if !std::mem::replace(&mut end.reported, true) {
            let closed = EventKind::ConnectionClosed { connection: self.id, peer: self.name(1 - side), reason };
            end.last_event = world.record(self.name(side), cause, closed);
        }
        state.ends[side].last_event
    }

    /// Closes the socket with FIN or RST, after the process dropped both halves or died at the event `closed`.
    pub(super) fn close_socket(self: &Rc<Self>, world: &Rc<Inner>, state: &mut State, side: usize, closed: EventId) {
        let end = &mut state.ends[side];
        end.closed = Some(closed);
        end.prober.stop(world);
        end.queued_bytes = 0;
        end.receiver = None;
        end.senders.clear();
        let unread = std::mem::take(&mut end.queue);
        for arrived in &unread {
            world.record(self.name(1 - side), closed, EventKind::FrameDropped(arrived.info));
        }
        if state.ends[side].discarded.is_some() {
            return;
        }
        if unread.is_empty() && !state.ends[side].resets_on_close {
            self.send_fin(world, state, side, closed);
        } else {
            // RFC 2525 2.17: closing a socket with unread data sends RST, not FIN.
            state.ends[side].discarded = Some(closed);
            self.drop_waiting(world, &mut state.pipes[side], side, closed);
            self.send_reset(world, state, 1 - side, closed);
        }
    }

    pub(super) fn send_fin(self: &Rc<Self>, world: &Rc<Inner>, state: &mut State, side: usize, cause: EventId) {
        if !std::mem::replace(&mut state.ends[side].fin_sent, true) {
            let segment = Segment { frame: None, sent: cause, held: None, reported: true };
            state.pipes[side].frames.push_back(segment);
            self.transmit_queued(world, state, side);
        }
    }

    pub fn on_process_died(self: &Rc<Self>, process: &Rc<Process>, stopped: EventId, power_loss: bool) {
        let world = &process.world;
        let state = &mut *self.state.borrow_mut();
        for side in [0, 1] {
            if !Rc::ptr_eq(&self.sides[side].process, process) || state.ends[side].closed.is_some() {
                continue;
            }
            self.report_closed(world, state, side, CloseReason::Died, stopped);
            if power_loss {
                self.discard_silently(world, state, side, stopped);
            }
            self.close_socket(world, state, side, stopped);
        }
        self.remove_if_done(world, state);
    }

    pub fn on_machine_died(self: &Rc<Self>, world: &Rc<Inner>, name: Name, stopped: EventId) {
        let state = &mut *self.state.borrow_mut();
        for side in [0, 1] {
            if self.name(side) == name && state.ends[side].discarded.is_none() {
                self.discard_silently(world, state, side, stopped);
            }
        }
        self.remove_if_done(world, state);
    }

    /// Discards the kernel's state of the connection without notifying the peer. Frames in flight may still arrive.
    pub(super) fn discard_silently(&self, world: &Rc<Inner>, state: &mut State, side: usize, cause: EventId) {
        if state.ends[side].discarded.is_none() {
            state.ends[side].discarded = Some(cause);
            self.drop_waiting(world, &mut state.pipes[side], side, cause);
        }
    }

    /// Removes the connection from the network once both processes have closed it and both kernels are done with it.
    pub(super) fn remove_if_done(&self, world: &Rc<Inner>, state: &State) {
        let done = |side: usize| {
            let (end, pipe) = (&state.ends[side], &state.pipes[side]);
            end.closed.is_some() && (end.discarded.is_some() || pipe.frames.is_empty())
        };
        if done(0) && done(1) {
            world.net.connections.borrow_mut().remove(&self.id);
        }
    }
}
