//! Implements connections on real TCP sockets, with the same framing as in simulation.

mod establish;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::io;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use slices::Slices;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::Notify;
use tokio::time::Instant;
use trace::{CloseReason, EventId, EventKind, FrameInfo, Name};

pub(crate) use self::establish::Listener;
pub(super) use self::establish::connect;
use super::Process;
use super::external::ExternalClient;
use super::limits::{LINGER, SEND_BUFFER, Slot};
use super::local::{LocalHandle, next_connection_id};
use crate::network::{FrameLabeler, ReceiverKind, SenderKind, assert_one_frame};
use crate::{Connection, Frame, FrameReceiver, FrameSender, Framing, TlsSession};

/// The limits on an accepted connection.
struct AcceptedLimits {
    /// The idle timeout, if one applies.
    idle: Option<Duration>,
    /// Whether the peer is in another process.
    is_external: bool,
    _slot: Slot,
}

/// Identifies one end of a connection.
struct Endpoint {
    /// Shared with the other end, if that is in this process.
    local: Option<LocalHandle>,
    /// `None` on the connecting end.
    accepted: Option<AcceptedLimits>,
}

/// The state that a connection's sender, receiver and writer task share.
pub(super) struct ConnectionShared {
    process: Rc<Process>,
    framing: Framing,
    user_timeout: Cell<Duration>,
    id: u32,
    peer: Name,
    end: Endpoint,
    unknown_api: Name,
    state: RefCell<State>,
    /// Wakes the writer task when a frame is queued, or the connection is closed or broken.
    writer_wakeup: Notify,
    /// Notified when the send buffer has room again.
    buffer_has_room: Notify,
    /// Notified when this end is closed.
    closed: Notify,
    /// How long unsent data may wait after the close.
    linger: Cell<Duration>,
    /// The time of the last byte received or sent.
    last_activity: Cell<Instant>,
    /// Notified when the connection breaks.
    failed: Notify,
    /// The time since which sent data is unacknowledged because the reverse link is cut.
    unacknowledged_since: Cell<Option<Instant>>,
    last_event: Cell<EventId>,
    /// Set on the accepting end if the peer is in another process.
    external: Option<RefCell<ExternalClient>>,
}

#[derive(Default)]
struct State {
    /// The frames to write, each with its earliest send time if the link is slow.
    queue: VecDeque<(Bytes, Option<Instant>)>,
    queued_bytes: usize,
    /// Whether to send FIN once the queue is empty.
    closing: bool,
    broken: Option<CloseReason>,
    close_reported: bool,
    refusal_reported: bool,
    labeler: FrameLabeler,
}

fn open(
    process: &Rc<Process>,
    stream: TcpStream,
    peer: Name,
    framing: Framing,
    end: Endpoint,
    cause: EventId,
) -> Connection {
    let _ = stream.set_nodelay(true); // a closed socket reports its error on first use
    let id = end.local.as_ref().map_or_else(next_connection_id, |handle| handle.connection.id);
    let opened = process.emit(cause, EventKind::ConnectionOpened { connection: id, peer });
    let (read, write) = stream.into_split();
    let external = end.accepted.as_ref().is_some_and(|it| it.is_external).then(|| {
        let tls = process.tls.borrow().as_ref().map(|new_session| new_session());
        RefCell::new(ExternalClient::new(framing.protocol, tls))
    });
    let shared = Rc::new(ConnectionShared {
        process: process.clone(),
        framing,
        user_timeout: Cell::new(Duration::from_nanos(crate::sim::net::timeouts::UNACKNOWLEDGED_TIMEOUT)),
        id,
        peer,
        end,
        unknown_api: Name::new("unknown"),
        state: RefCell::default(),
        writer_wakeup: Notify::new(),
        buffer_has_room: Notify::new(),
        closed: Notify::new(),
        linger: Cell::new(LINGER),
        last_activity: Cell::new(Instant::now()),
        failed: Notify::new(),
        unacknowledged_since: Cell::new(None),
        last_event: Cell::new(opened),
        external,
    });
    if let Some(gate) = &process.gate {
        gate.register(&shared);
    }
    process.spawn_kernel(Box::pin(run_writer(shared.clone(), write)));
    let guard = Rc::new(CloseGuard(shared));
    let sender = FrameSender(SenderKind::Real(Sender(guard.clone())));
    let receiver = Receiver { guard, read, buffer: BytesMut::new(), maximum: framing.maximum };
    Connection { sender, receiver: FrameReceiver(ReceiverKind::Real(receiver)), peer, id }
}

/// Runs the connection's writer task. Only this task writes, so that a cancelled send never leaves half a frame.
async fn run_writer(shared: Rc<ConnectionShared>, write: OwnedWriteHalf) {
    let linger_expired = async {
        shared.closed.notified().await;
        if shared.process.gate.is_some() {
            // In a world there is no linger timeout: the writer waits for as long as the link is cut.
            return std::future::pending().await;
        }
        tokio::time::sleep(shared.linger.get()).await;
        shared.wait_to_send_fin().await;
    };
    tokio::select! {
        biased;
        () = write_queued(&shared, write) => {}
        () = linger_expired => {}
    }
}

async fn write_queued(shared: &ConnectionShared, mut write: OwnedWriteHalf) {
    loop {
        let next = { shared.state.borrow_mut().queue.pop_front() };
        let written = match next {
            Some((frame, due)) => {
                let written = match shared.admit(due).await {
                    true => shared.write(&mut write, &frame).await,
                    false => Err(io::ErrorKind::TimedOut.into()),
                };
                shared.state.borrow_mut().queued_bytes -= frame.len();
                shared.buffer_has_room.notify_waiters();
                written
            }
            None if shared.is_closing() => return shared.wait_to_send_fin().await, // dropping the half sends FIN
            None => tokio::select! {
                biased;
                () = shared.writer_wakeup.notified() => Ok(()),
                () = shared.wait_for_ack_timeout() => Err(io::ErrorKind::TimedOut.into()),
            },
        };
        if let Err(error) = written {
            shared.fail(shared.last_event.get(), close_reason(&error));
            return shared.wait_to_send_fin().await;
        }
    }
}

fn close_reason(error: &io::Error) -> CloseReason {
    match error.kind() {
        io::ErrorKind::TimedOut => CloseReason::TimedOut,
        _ => CloseReason::Reset,
    }
}

impl ConnectionShared {
    /// Returns whether this is the connecting end, which sends the requests.
    pub fn is_connector(&self) -> bool {
        self.end.accepted.is_none()
    }

    /// Writes a frame. Each partial write resets the idle timeout.
    async fn write(&self, write: &mut OwnedWriteHalf, frame: &[u8]) -> io::Result<()> {
        let mut rest = frame;
        while !rest.is_empty() {
            match write.write(rest).await? {
                0 => return Err(io::ErrorKind::WriteZero.into()),
                written => rest = &rest[written..],
            }
            self.last_activity.set(Instant::now());
        }
        Ok(())
    }

    /// Completes when an accepted connection exceeds its idle timeout. Unsent data then does not linger.
    async fn wait_for_idle_timeout(&self) -> CloseReason {
        let Some(limit) = self.end.accepted.as_ref().and_then(|accepted| accepted.idle) else {
            return std::future::pending().await;
        };
        loop {
            let remaining = limit.saturating_sub(self.last_activity.get().elapsed());
            if remaining.is_zero() {
                self.linger.set(Duration::ZERO);
                return self.report_closed(CloseReason::Closed);
            }
            tokio::time::sleep(remaining).await;
        }
    }

    fn frame_info(&self, frame: &[u8], response: bool) -> FrameInfo {
        let label = self.state.borrow_mut().labeler.label(&self.framing, frame, response);
        FrameInfo {
            connection: self.id,
            peer: self.peer,
            api: label.api.unwrap_or(self.unknown_api),
            correlation: label.correlation,
            bytes: u32::try_from(frame.len()).unwrap_or(u32::MAX),
            protocol: self.framing.protocol,
            response,
        }
    }

    /// Returns the outgoing link: this node and the peer.
    pub fn link(&self) -> (Name, Name) {
        (self.process.name(), self.peer)
    }

    pub fn belongs_to(&self, process: &Process) -> bool {
        std::ptr::eq(&*self.process, process)
    }

    /// Returns whether the process can still use the connection.
    pub fn is_open(&self) -> bool {
        let state = self.state.borrow();
        !self.process.is_dead() && state.broken.is_none() && !state.close_reported
    }

    /// Returns whether no more frames will be queued.
    fn is_closing(&self) -> bool {
        let state = self.state.borrow();
        state.closing || state.broken.is_some()
    }

    /// Breaks the connection because of `cause`.
    pub fn fail(&self, cause: EventId, reason: CloseReason) {
        let mut state = self.state.borrow_mut();
        if state.broken.is_none() {
            state.broken = Some(reason);
            state.queue.clear();
            self.last_event.set(cause);
            self.failed.notify_one();
            self.buffer_has_room.notify_waiters();
            self.writer_wakeup.notify_one();
        }
    }

    /// Draws the earliest send time of a frame that is queued now, if the link is slow.
    fn draw_send_time(&self) -> Option<Instant> {
        self.process.links.draw_send_time(self.link())
    }

    /// Waits until a frame may be sent. Returns false if the connection broke in the meantime.
    async fn admit(&self, due: Option<Instant>) -> bool {
        let links = &self.process.links;
        let admitted = links.admit(self.link(), due, self.user_timeout.get()).await;
        links.on_frame_sent(self.link(), &self.unacknowledged_since);
        admitted && self.state.borrow().broken.is_none()
    }

    async fn wait_for_ack_timeout(&self) {
        self.process.links.wait_for_ack_timeout(self.link(), &self.unacknowledged_since, self.user_timeout.get()).await;
    }

    /// Holds back a frame from an external process while its link is cut. Our own nodes wait before sending instead.
    async fn wait_to_deliver(&self) {
        let is_external = self.process.gate.as_ref().is_some_and(|gate| gate.is_external(self.peer));
        if is_external || self.end.local.is_none() {
            self.process.links.wait_until_open((self.peer, self.process.name())).await;
        }
    }

    /// Waits until the link is not cut, so that the FIN may reach the other end.
    async fn wait_to_send_fin(&self) {
        self.process.links.wait_until_open(self.link()).await;
    }

    fn emit(&self, cause: EventId, kind: EventKind) -> EventId {
        let id = self.process.emit(cause, kind);
        self.last_event.set(id);
        id
    }

    fn report_closed(&self, reason: CloseReason) -> CloseReason {
        if !std::mem::replace(&mut self.state.borrow_mut().close_reported, true) {
            let closed = EventKind::ConnectionClosed { connection: self.id, peer: self.peer, reason };
            self.emit(self.last_event.get(), closed);
        }
        reason
    }

    /// Returns whether the send buffer has room for a frame, or the reason why the connection has ended.
    fn has_room(&self) -> Result<bool, CloseReason> {
        let State { broken, closing, queued_bytes, .. } = *self.state.borrow();
        match broken {
            Some(reason) => Err(self.report_closed(reason)),
            None if closing => Err(CloseReason::Closed),
            None => Ok(queued_bytes < SEND_BUFFER),
        }
    }

    /// Queues bytes for the writer task.
    fn enqueue(&self, bytes: Bytes) {
        let mut state = self.state.borrow_mut();
        state.queued_bytes += bytes.len();
        state.queue.push_back((bytes, self.draw_send_time()));
        self.writer_wakeup.notify_one();
    }

    /// Applies `change` to the TLS session, and queues its output. Returns false if the connection has no TLS.
    fn update_tls(&self, change: impl FnOnce(&mut dyn TlsSession)) -> bool {
        let Some(mut external) = self.external.as_ref().map(RefCell::borrow_mut) else { return false };
        let Some(tls) = &mut external.tls else { return false };
        change(&mut **tls);
        if tls.has_output() && !self.is_closing() {
            self.enqueue(tls.take_output().into());
        }
        true
    }

    /// Handles the bytes of `buffer` from `start` on, which have just arrived.
    fn on_read(&self, buffer: &mut BytesMut, start: usize) {
        self.last_activity.set(Instant::now());
        let Some(external) = &self.external else { return };
        let decrypted = external.borrow_mut().decrypt(buffer, start);
        self.update_tls(|_| {});
        if let Err(reason) = decrypted {
            self.explain_refusal(reason);
            return self.close();
        }
        // The node still gets the bytes, since its protocol may have a response to a wrong header.
        let mismatch = external.borrow_mut().check_greeting(buffer);
        mismatch.into_iter().for_each(|reason| self.explain_refusal(reason));
    }

    /// Records why an external client loses its connection, unless that is known already.
    fn explain_refusal(&self, reason: String) {
        if self.external.is_some() && !std::mem::replace(&mut self.state.borrow_mut().refusal_reported, true) {
            self.emit(self.last_event.get(), EventKind::ClientDropped { peer: self.peer, reason: reason.into() });
        }
    }

    pub fn close(&self) {
        self.update_tls(|tls| tls.close());
        self.state.borrow_mut().closing = true;
        self.writer_wakeup.notify_one();
        self.closed.notify_one();
    }
}

/// Closes the connection when the process drops its last sender or receiver.
struct CloseGuard(Rc<ConnectionShared>);

impl Drop for CloseGuard {
    fn drop(&mut self) {
        self.0.report_closed(CloseReason::Closed);
        self.0.close();
    }
}

#[derive(Clone)]
pub(crate) struct Sender(Rc<CloseGuard>);

impl Sender {
    pub async fn send(&self, cause: EventId, frame: Slices) -> Result<EventId, CloseReason> {
        let shared = &*self.0.0;
        assert_one_frame(&shared.framing, &frame);
        let frame = frame.join();
        loop {
            if shared.process.is_dead() {
                return std::future::pending().await;
            }
            let buffer_has_room = shared.buffer_has_room.notified();
            if shared.has_room()? {
                break;
            }
            tokio::select! {
                biased;
                () = buffer_has_room => {}
                reason = shared.wait_for_idle_timeout() => return Err(reason),
            }
        }
        let sent = shared.emit(cause, EventKind::FrameSent(shared.frame_info(&frame, !shared.is_connector())));
        if let Some(handle) = &shared.end.local {
            handle.connection.on_frame_sent(shared.is_connector(), sent);
        }
        if !shared.update_tls(|tls| tls.encrypt(&frame)) {
            shared.enqueue(frame);
        }
        Ok(sent)
    }

    pub fn close(&self) {
        self.0.0.close();
    }

    pub fn set_user_timeout(&self, timeout: Duration) {
        self.0.0.user_timeout.set(timeout);
    }
}

pub(crate) struct Receiver {
    guard: Rc<CloseGuard>,
    read: OwnedReadHalf,
    buffer: BytesMut,
    /// The maximum size of the next frame.
    maximum: usize,
}

impl Receiver {
    pub fn set_maximum(&mut self, maximum: Option<usize>) {
        self.maximum = maximum.unwrap_or(self.guard.0.framing.maximum);
    }

    pub fn last_event(&self) -> EventId {
        self.guard.0.last_event.get()
    }

    pub async fn next(&mut self) -> Result<Frame, CloseReason> {
        loop {
            let shared = &*self.guard.0;
            if shared.process.is_dead() {
                return std::future::pending().await;
            }
            match complete_frame_length(&Framing { maximum: self.maximum, ..shared.framing }, &self.buffer) {
                Ok(Some(length)) => {
                    shared.wait_to_deliver().await;
                    let bytes = self.buffer.split_to(length).freeze();
                    let sent = shared
                        .end
                        .local
                        .as_ref()
                        .map(|handle| handle.connection.on_frame_arrived(!shared.is_connector()));
                    let info = shared.frame_info(&bytes, shared.is_connector());
                    let cause = shared.emit(sent.unwrap_or(EventId::ROOT), EventKind::FrameDelivered(info));
                    return Ok(Frame { bytes, cause });
                }
                Ok(None) => {}
                Err(reason) => {
                    let maximum = self.maximum;
                    shared
                        .explain_refusal(format!("the client sent a malformed frame, or one of over {maximum} bytes"));
                    return Err(shared.report_closed(reason));
                }
            }
            if let Some(reason) = shared.external.as_ref().and_then(|external| external.borrow().end) {
                return Err(shared.report_closed(reason));
            }
            let failed = async {
                if shared.state.borrow().broken.is_none() {
                    shared.failed.notified().await;
                }
            };
            let read = {
                let reading = pin!(self.read.read_buf(&mut self.buffer));
                tokio::select! {
                    biased;
                    read = reading => read,
                    ended = shared.wait_for_idle_timeout() => return Err(ended),
                    () = failed => {
                        let broken = shared.state.borrow().broken;
                        return Err(shared.report_closed(broken.unwrap_or(CloseReason::Reset)));
                    }
                }
            };
            let ended = match read {
                Ok(0) => CloseReason::PeerClosed,
                Ok(count) => {
                    let start = self.buffer.len() - count;
                    shared.on_read(&mut self.buffer, start);
                    continue;
                }
                Err(error) => close_reason(&error),
            };
            if shared.process.is_dead() {
                return std::future::pending().await;
            }
            let early_close = shared.external.as_ref().and_then(|it| it.borrow().tls.as_ref()?.explain_early_close());
            early_close.into_iter().for_each(|reason| shared.explain_refusal(reason));
            return Err(shared.report_closed(ended));
        }
    }
}

/// Returns the length of the frame at the start of the buffer, once that frame is complete.
fn complete_frame_length(framing: &Framing, buffer: &[u8]) -> Result<Option<usize>, CloseReason> {
    match (framing.length)(buffer) {
        Ok(Some(length)) if length > framing.maximum || length == 0 => Err(CloseReason::BadFrame),
        Ok(Some(length)) => Ok((buffer.len() >= length).then_some(length)),
        Ok(None) if buffer.len() > framing.maximum => Err(CloseReason::BadFrame),
        Ok(None) => Ok(None),
        Err(_) => Err(CloseReason::BadFrame),
    }
}
