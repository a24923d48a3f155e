//! Implements sending, receiving and closing on a process's end of a connection.

use std::future::poll_fn;
use std::rc::Rc;
use std::task::{Context, Poll};

use bytes::Buf;
use slices::Slices;
use trace::{CloseReason, EventId, EventKind, FrameInfo};

use super::{Connection, ReceivedFrame};
use crate::network::{ReceiverKind, SenderKind, assert_one_frame};
use crate::{Frame, FrameReceiver, FrameSender};

/// A process's handle to its end of a connection. Dropping the last clone closes the end.
#[derive(Clone)]
pub(crate) struct End(Rc<Handle>);

struct Handle {
    connection: Rc<Connection>,
    side: usize,
}

impl End {
    pub(super) fn new(connection: Rc<Connection>, side: usize) -> End {
        End(Rc::new(Handle { connection, side }))
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        let (connection, side) = (&self.connection, self.side);
        let process = &connection.sides[side].process;
        if process.is_dead() {
            return;
        }
        let world = &process.world;
        connection.note_close(world);
        let state = &mut *connection.state.borrow_mut();
        let last_event = state.ends[side].last_event;
        let closed = connection.report_closed(world, state, side, CloseReason::Closed, last_event);
        connection.close_socket(world, state, side, closed);
        connection.remove_if_done(world, state);
    }
}

impl End {
    pub fn into_connection(self) -> crate::Connection {
        let Handle { connection, side } = &*self.0;
        crate::Connection {
            peer: connection.name(1 - side),
            id: connection.id,
            sender: FrameSender(SenderKind::Simulated(self.clone())),
            receiver: FrameReceiver(ReceiverKind::Simulated(self.clone())),
        }
    }

    pub async fn send(&self, cause: EventId, mut frame: Slices) -> Result<EventId, CloseReason> {
        assert_one_frame(&self.0.connection.sides[self.0.side].framing, &frame);
        poll_fn(|cx| self.poll_send(cause, &mut frame, cx)).await
    }

    fn poll_send(&self, cause: EventId, frame: &mut Slices, cx: &Context<'_>) -> Poll<Result<EventId, CloseReason>> {
        let Handle { connection, side } = &*self.0;
        let (side, process) = (*side, &connection.sides[*side].process);
        if process.is_dead() {
            return Poll::Pending;
        }
        let world = &process.world;
        let state = &mut *connection.state.borrow_mut();
        let end = &mut state.ends[side];
        if let Some((reason, cause)) = end.broken {
            connection.report_closed(world, state, side, reason, cause);
            return Poll::Ready(Err(reason));
        }
        if end.fin_sent {
            return Poll::Ready(Err(CloseReason::Closed));
        }
        if state.pipes[side].buffered_bytes >= world.options.socket_buffer {
            if !end.senders.iter().any(|waker| waker.will_wake(cx.waker())) {
                end.senders.push(cx.waker().clone());
            }
            return Poll::Pending;
        }
        Poll::Ready(Ok(connection.enqueue(world, state, side, cause, std::mem::take(frame))))
    }

    pub fn set_user_timeout(&self, timeout: std::time::Duration) {
        let Handle { connection, side } = &*self.0;
        connection.state.borrow_mut().ends[*side].user_timeout_ns = u64::try_from(timeout.as_nanos()).ok();
    }

    pub fn set_timeouts(&self, timeouts: crate::TcpTimeouts) {
        self.0.connection.set_timeouts(self.0.side, timeouts);
    }

    pub fn reset_on_close(&self) {
        self.0.connection.state.borrow_mut().ends[self.0.side].resets_on_close = true;
    }

    pub fn close(&self) {
        let Handle { connection, side } = &*self.0;
        let process = &connection.sides[*side].process;
        if !process.is_dead() {
            let state = &mut *connection.state.borrow_mut();
            if state.ends[*side].discarded.is_none() {
                let cause = state.ends[*side].last_event;
                connection.send_fin(&process.world, state, *side, cause);
            }
        }
    }

    pub async fn next(&mut self) -> Result<Frame<Slices>, CloseReason> {
        poll_fn(|cx| self.poll_next(cx)).await
    }

    pub fn last_event(&self) -> EventId {
        let Handle { connection, side } = &*self.0;
        connection.state.borrow().ends[*side].last_event
    }

    fn poll_next(&self, cx: &Context<'_>) -> Poll<Result<Frame<Slices>, CloseReason>> {
        let Handle { connection, side } = &*self.0;
        let (side, process) = (*side, &connection.sides[*side].process);
        if process.is_dead() {
            return Poll::Pending;
        }
        let world = &process.world;
        let state = &mut *connection.state.borrow_mut();
        let end = &mut state.ends[side];
        if let Some(ReceivedFrame { bytes, info, sent }) = end.queue.pop_front() {
            end.queued_bytes -= bytes.remaining();
            let info = FrameInfo { peer: connection.name(1 - side), ..info };
            let cause = world.record_with(process.node.name, sent, || EventKind::FrameDelivered(info));
            end.last_event = cause;
            connection.on_frame_read(world, state, 1 - side);
            return Poll::Ready(Ok(Frame { bytes, cause }));
        }
        let ended = end.broken.or(end.fin_received.map(|cause| (CloseReason::PeerClosed, cause)));
        if let Some((reason, cause)) = ended {
            connection.report_closed(world, state, side, reason, cause);
            return Poll::Ready(Err(reason));
        }
        end.receiver = Some(cx.waker().clone());
        Poll::Pending
    }
}
