//! Defines listeners and connections, which carry whole frames.

use std::collections::VecDeque;
use std::fmt;
use std::io;
use std::time::Duration;

use bytes::{Buf, Bytes};
use slices::Slices;
use trace::{CloseReason, EventId, Name, Protocol};

use crate::real;
use crate::sim::net as simulated;

/// A host and a port to connect to. In simulation, `host` is a node's name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Address {
    /// The node's name, or on real sockets also a host name or an IP address.
    pub host: Name,
    /// The TCP port.
    pub port: u16,
}

impl Address {
    /// Creates the address `host:port`.
    pub fn new(host: impl Into<Name>, port: u16) -> Address {
        Address { host: host.into(), port }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.host, self.port)
    }
}

/// Describes a protocol to the network: how to split bytes into frames, and how to label frames in a trace.
#[derive(Clone, Copy, Debug)]
pub struct Framing {
    /// The protocol to record in the events of frames.
    pub protocol: Protocol,
    /// The maximum frame size in bytes, including the prefix. A larger frame ends the connection with
    /// [`CloseReason::BadFrame`].
    pub maximum: usize,
    /// Returns the length, including the prefix, of the frame at the start of the buffered bytes, or `None` if too few
    /// bytes are buffered to know. The length may exceed the buffered bytes.
    pub length: fn(&[u8]) -> Result<Option<usize>, BadFrame>,
    /// Labels a frame by its first slice. The flag is true for a request, which flows from the connecting to the
    /// accepting side.
    pub describe: fn(&[u8], bool) -> Label,
}

/// The error for bytes that are not a valid frame of the protocol.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("not a frame of this protocol")]
pub struct BadFrame;

/// The API and the correlation id with which a frame appears in a trace.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Label {
    /// The API's name. A response may omit it: the network then uses that of the request with the same correlation id.
    pub api: Option<Name>,
    /// The correlation id (Kafka), xid (ZooKeeper), or 0.
    pub correlation: i32,
}

/// A received frame.
#[derive(Clone, Debug)]
pub struct Frame<B = Bytes> {
    /// The frame's bytes, including the length prefix.
    pub bytes: B,
    /// The frame's `FrameDelivered` event, to pass as the cause of handling it.
    pub cause: EventId,
}

/// Accepts connections on one port. Dropping it stops listening.
pub struct Listener(pub(crate) ListenerKind);

pub(crate) enum ListenerKind {
    Simulated(simulated::Listener),
    Real(real::Listener),
}

impl Listener {
    /// Waits for the next incoming connection. Cancel-safe.
    pub async fn accept(&self) -> Connection {
        match &self.0 {
            ListenerKind::Simulated(listener) => listener.accept().await,
            ListenerKind::Real(listener) => listener.accept().await,
        }
    }

    /// Sets the number of connections that may wait for [`Listener::accept`]. Further SYNs are dropped. A real socket
    /// keeps its backlog.
    pub fn set_backlog(&self, limit: usize) {
        if let ListenerKind::Simulated(listener) = &self.0 {
            listener.set_backlog(limit);
        }
    }
}

/// An open connection. Dropping both halves closes it.
pub struct Connection {
    /// Sends frames.
    pub sender: FrameSender,
    /// Receives frames.
    pub receiver: FrameReceiver,
    /// The node at the other end. For a real connection from another program, its IP address.
    pub peer: Name,
    /// The connection's id, unique in the run.
    pub id: u32,
}

/// Whether the [`Connection::peer`] is a client in another process, which has an IP address in place of a name.
pub fn is_external(peer: Name) -> bool {
    peer.as_str().parse::<std::net::IpAddr>().is_ok()
}

/// The socket options with which one end detects a dead peer; see tcp(7). The default is that of Linux.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TcpTimeouts {
    /// `TCP_KEEPIDLE`, or `None` without `SO_KEEPALIVE`. Must not be zero.
    pub keepalive_idle: Option<Duration>,
    /// `TCP_KEEPINTVL`. Must not be zero.
    pub keepalive_interval: Duration,
    /// `TCP_KEEPCNT`.
    pub keepalive_probes: u32,
    /// `TCP_USER_TIMEOUT`, which also replaces `keepalive_probes`. With `None`, sent data has 15 retransmissions.
    pub user_timeout: Option<Duration>,
}

impl Default for TcpTimeouts {
    fn default() -> TcpTimeouts {
        let keepalive_interval = Duration::from_secs(75);
        TcpTimeouts { keepalive_idle: None, keepalive_interval, keepalive_probes: 9, user_timeout: None }
    }
}

/// The sending half of a connection.
#[derive(Clone)]
pub struct FrameSender(pub(crate) SenderKind);

#[derive(Clone)]
pub(crate) enum SenderKind {
    Simulated(simulated::End),
    Real(real::Sender),
}

impl FrameSender {
    /// Sends exactly one frame, and returns its `FrameSent` event. Waits while the send buffer is full. On return the
    /// kernel has the frame, but delivery is not guaranteed.
    ///
    /// Several senders may wait at once; the first to run when there is room goes first. A cancelled call sends
    /// nothing.
    ///
    /// # Errors
    /// The reason why the connection has ended.
    ///
    /// # Panics
    /// If `frame` is not exactly one frame of the connection's [`Framing`], which is a bug in the sender.
    pub fn send(&self, cause: EventId, frame: Bytes) -> impl Future<Output = Result<EventId, CloseReason>> {
        self.send_slices(cause, frame.into())
    }

    /// Like [`FrameSender::send`], for a frame whose header is in its first slice.
    ///
    /// # Errors
    /// The reason why the connection has ended.
    pub async fn send_slices(&self, cause: EventId, frame: Slices) -> Result<EventId, CloseReason> {
        match &self.0 {
            SenderKind::Simulated(end) => end.send(cause, frame).await,
            SenderKind::Real(sender) => sender.send(cause, frame).await,
        }
    }

    /// Half-closes the connection: sends FIN after the queued frames. Further sends fail, but receiving continues.
    pub fn close(&self) {
        match &self.0 {
            SenderKind::Simulated(end) => end.close(),
            SenderKind::Real(sender) => sender.close(),
        }
    }

    /// Makes dropping the connection send RST instead of FIN, like `SO_LINGER` with a time of zero. A real socket is
    /// closed as usual.
    pub fn reset_on_close(&self) {
        if let SenderKind::Simulated(end) = &self.0 {
            end.reset_on_close();
        }
    }

    /// Sets the time for which sent data may stay unacknowledged before the connection breaks, like `TCP_USER_TIMEOUT`. The
    /// peer's kernel acknowledges even while its process is frozen. On real sockets only injected link faults count.
    pub fn set_user_timeout(&self, timeout: Duration) {
        match &self.0 {
            SenderKind::Simulated(end) => end.set_user_timeout(timeout),
            SenderKind::Real(sender) => sender.set_user_timeout(timeout),
        }
    }

    /// Sets keepalive and the user timeout of a simulated connection. A real socket keeps its options.
    pub fn set_timeouts(&self, timeouts: TcpTimeouts) {
        if let SenderKind::Simulated(end) = &self.0 {
            end.set_timeouts(timeouts);
        }
    }
}

/// The receiving half of a connection.
pub struct FrameReceiver(pub(crate) ReceiverKind);

pub(crate) enum ReceiverKind {
    Simulated(simulated::End),
    Real(real::Receiver),
}

impl FrameReceiver {
    /// Waits for the next frame. Cancel-safe.
    ///
    /// # Errors
    /// The reason why the connection has ended, once all received frames have been returned.
    pub async fn next(&mut self) -> Result<Frame, CloseReason> {
        let Frame { bytes, cause } = self.next_slices().await?;
        Ok(Frame { bytes: bytes.join(), cause })
    }

    /// Like [`FrameReceiver::next`], but the simulated network returns the slices that were sent, without a copy.
    ///
    /// # Errors
    /// The reason why the connection has ended, once all received frames have been returned.
    pub async fn next_slices(&mut self) -> Result<Frame<Slices>, CloseReason> {
        match &mut self.0 {
            ReceiverKind::Simulated(end) => end.next().await,
            ReceiverKind::Real(receiver) => {
                let Frame { bytes, cause } = receiver.next().await?;
                Ok(Frame { bytes: bytes.into(), cause })
            }
        }
    }

    /// Lowers the maximum size of a frame, or with `None` restores that of the [`Framing`], so that a real socket
    /// buffers no more. The simulated network delivers whole frames, whose size the caller must check.
    pub fn set_maximum(&mut self, maximum: Option<usize>) {
        if let ReceiverKind::Real(receiver) = &mut self.0 {
            receiver.set_maximum(maximum);
        }
    }

    /// Returns this node's latest event for the connection. After [`FrameReceiver::next`] has failed, that is its
    /// `ConnectionClosed`.
    pub fn last_event(&self) -> EventId {
        match &self.0 {
            ReceiverKind::Simulated(end) => end.last_event(),
            ReceiverKind::Real(receiver) => receiver.last_event(),
        }
    }
}

/// The maximum number of requests per connection that are remembered to label their responses.
const MAX_PENDING: usize = 4096;

/// Labels a connection's frames for the trace.
#[derive(Default)]
pub(crate) struct FrameLabeler {
    /// Correlation ids and APIs of requests that wait for their response, in order.
    pending: VecDeque<(i32, Name)>,
}

impl FrameLabeler {
    /// Labels a frame. A response that does not name its API gets the API of its request.
    pub fn label(&mut self, framing: &Framing, frame: &[u8], response: bool) -> Label {
        let Label { mut api, correlation } = (framing.describe)(frame, !response);
        if response {
            let request = self.pending.iter().position(|(pending, _)| *pending == correlation);
            let request = request.and_then(|index| self.pending.remove(index));
            api = api.or(request.map(|(_, api)| api));
        } else if let Some(api) = api {
            if self.pending.len() == MAX_PENDING {
                self.pending.pop_front(); // some requests get no response, such as Produce with acks=0
            }
            self.pending.push_back((correlation, api));
        }
        Label { api, correlation }
    }
}

/// Panics unless `frame` is exactly one frame, so that the bug shows up at the sender rather than at the receiver.
pub(crate) fn assert_one_frame(framing: &Framing, frame: &Slices) {
    let (size, declared) = (frame.remaining(), (framing.length)(frame.chunk()));
    assert!(declared == Ok(Some(size)), "sent {size} bytes that are not exactly one frame: {declared:?}");
    assert!(size <= framing.maximum, "sent a frame of {size} bytes, over the maximum {}", framing.maximum);
}

pub(crate) fn port_in_use_error(port: u16) -> io::Error {
    io::Error::new(io::ErrorKind::AddrInUse, format!("port {port} is in use"))
}
