//! Manages the connection to one broker: handshake, pipelining, correlation ids, timeouts and reconnects.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use bytes::Buf;
use host::{Address, Connection, Frame, FrameReceiver, FrameSender, Host, Notify, Task, TcpTimeouts, Time};
use trace::{ConnectFailure, EventId, EventKind};
use wire::kafka::messages::ApiVersionsRequest;
use wire::kafka::messages::api_versions_response::ApiVersion;
use wire::kafka::{
    Api, ErrorCode, Request, RequestHeader, Response, Slices, StrBytes, decode_response, describe_response,
    encode_request, versions,
};

use super::events::Disconnect;
use super::{Failure, FailureReason, Reply, Signal};
use crate::config::{ClientConfig, Library};
use crate::framing::{interned_api_name, kafka_framing};
use crate::race::{Either, race};

/// A request's `FrameSent` event, set once the request is written to the socket.
pub(crate) type SentEvent = Rc<Cell<Option<EventId>>>;

/// Called once with the response or the failure.
pub(crate) type Callback = Box<dyn FnOnce(Result<Reply, Failure>)>;

/// The correlation id of ApiVersions; other requests count from 0.
const HANDSHAKE_CORRELATION_ID: i32 = -1;

/// Linux's `tcp_keepalive_time`, which neither library changes.
const KEEPALIVE_IDLE: Duration = Duration::from_secs(7_200);
/// librdkafka's `api.version.request.timeout.ms`.
const LIBRDKAFKA_HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// librdkafka shortens an idle limit of at least twice this time by up to this time.
const LIBRDKAFKA_IDLE_JITTER_MS: u64 = 2_000;

/// How long a request waits for its response.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ResponseTimeout {
    /// No response is expected (acks=0).
    NoResponse,
    /// `request.timeout.ms`.
    Default,
    /// This time or `request.timeout.ms`, whichever is longer. For JoinGroup, which the broker may hold for a long
    /// time.
    AtLeast(Duration),
    /// This time or `request.timeout.ms`, whichever is shorter. librdkafka's Produce times out with its first record.
    AtMost(Duration),
}

/// The connection to one node and its in-flight requests. Persists across reconnects.
pub(super) struct NodeConnection {
    host: Host,
    config: Rc<ClientConfig>,
    node: i32,
    pub(super) address: Address,
    client_id: StrBytes,
    signal: Signal,
    state: RefCell<State>,
    frame_queued: Notify,
    first_deadline: Notify,
    /// Notified when a new request has an earlier deadline than all others.
    earlier_deadline: Notify,
    /// The time at which a frame was last sent or received.
    last_active: Cell<Time>,
}

struct State {
    status: ConnectionStatus,
    peer: NodeApiVersions,
    correlation: i32,
    in_flight: VecDeque<InFlightRequest>,
    unsent: VecDeque<UnsentFrame>,
    failures: u32,
    /// The number of attempts in a row in which TCP did not connect.
    connect_failures: u32,
    /// Whether the client has asked for this connection since it was last ready or failed.
    is_awaited: bool,
    task: Option<Task>,
}

/// The contents of a broker's ApiVersions response.
#[derive(Default)]
struct NodeApiVersions {
    versions: Vec<ApiVersion>,
    /// Whether both the cluster and the client have transactions version 2 (KIP-890).
    has_transactions_v2: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ConnectionStatus {
    /// Not connected. Holds the end of the reconnect backoff.
    Disconnected(Time),
    /// Connecting, or waiting for ApiVersions.
    Connecting,
    /// Requests can be sent.
    Ready,
}

struct InFlightRequest {
    correlation: i32,
    api: Api,
    version: i16,
    expects_response: bool,
    deadline: Time,
    cause: EventId,
    sent: SentEvent,
    callback: Callback,
}

struct UnsentFrame {
    frame: Slices,
    cause: EventId,
    correlation: i32,
    sent: SentEvent,
}

/// Limits the versions for which brokers would treat librdkafka 2.16 differently: it gets `INVALID_TXN_STATE` instead
/// of `TRANSACTION_ABORTABLE` (KIP-890).
fn highest_version(library: Library, api: Api) -> i16 {
    match (library, api) {
        (Library::Librdkafka, Api::Produce) => 10,
        (Library::Librdkafka, Api::TxnOffsetCommit) => 3,
        _ => i16::MAX,
    }
}

impl InFlightRequest {
    fn fail(self, reason: FailureReason) {
        let sent = self.sent.get();
        (self.callback)(Err(Failure { reason, sent, cause: sent.unwrap_or(self.cause) }));
    }
}

impl NodeConnection {
    pub(super) fn new(
        host: Host,
        config: Rc<ClientConfig>,
        node: i32,
        address: Address,
        signal: Signal,
    ) -> Rc<NodeConnection> {
        let state = State {
            status: ConnectionStatus::Disconnected(Time::ZERO),
            peer: NodeApiVersions::default(),
            correlation: 0,
            in_flight: VecDeque::new(),
            unsent: VecDeque::new(),
            failures: 0,
            connect_failures: 0,
            is_awaited: false,
            task: None,
        };
        let client_id = StrBytes::from_static_str(host.name().as_str());
        Rc::new(NodeConnection {
            host,
            config,
            node,
            address,
            client_id,
            signal,
            state: RefCell::new(state),
            frame_queued: Notify::new(),
            first_deadline: Notify::new(),
            earlier_deadline: Notify::new(),
            last_active: Cell::new(Time::ZERO),
        })
    }

    pub(super) fn status(&self) -> ConnectionStatus {
        self.state.borrow().status
    }

    /// The number of queued or sent requests that have not completed.
    pub(super) fn in_flight(&self) -> usize {
        self.state.borrow().in_flight.len()
    }

    /// Starts connecting, if disconnected and past the reconnect backoff.
    pub(super) fn connect(self: &Rc<NodeConnection>, cause: EventId) {
        let mut state = self.state.borrow_mut();
        let ConnectionStatus::Disconnected(at) = state.status else { return };
        state.is_awaited = true;
        self.signal.0.connection_awaited.notify_one();
        if at > self.host.now() {
            return;
        }
        state.status = ConnectionStatus::Connecting;
        let connection = self.clone();
        state.task = Some(self.host.spawn("kafka connection", async move {
            let disconnect = connection.run(cause).await;
            connection.signal.report_disconnect(connection.node, connection.address, disconnect, connection.host.now());
            connection.on_disconnected();
        }));
    }

    /// Sends a request. `callback` is called exactly once, unless [`NodeConnection::close`] comes first. If no response
    /// is expected, it is called once the request is written to the socket.
    pub(super) fn send(
        &self,
        cause: EventId,
        request: &Request,
        response_timeout: ResponseTimeout,
        callback: Callback,
    ) -> SentEvent {
        let sent: SentEvent = Rc::default();
        let version = self.version(request.api());
        let reason = match (self.status(), version) {
            (ConnectionStatus::Ready, Some(version)) => {
                self.enqueue(cause, request, version, response_timeout, sent.clone(), callback);
                return sent;
            }
            (ConnectionStatus::Ready, None) => FailureReason::UnsupportedVersion,
            _ => FailureReason::NotConnected,
        };
        callback(Err(Failure { reason, sent: None, cause }));
        sent
    }

    fn version(&self, api: Api) -> Option<i16> {
        let peer = &self.state.borrow().peer;
        let v2_version = versions::transactions_v2(api).filter(|_| peer.has_transactions_v2);
        let version = v2_version.or_else(|| versions::highest_common(api, &peer.versions))?;
        Some(version.min(highest_version(self.config.library, api)))
    }

    /// Whether the broker reported transactions version 2.
    pub(super) fn has_transactions_v2(&self) -> bool {
        self.state.borrow().peer.has_transactions_v2
    }

    fn enqueue(
        &self,
        cause: EventId,
        request: &Request,
        version: i16,
        response_timeout: ResponseTimeout,
        sent: SentEvent,
        callback: Callback,
    ) {
        let mut state = self.state.borrow_mut();
        let correlation = state.correlation;
        state.correlation = correlation.wrapping_add(1) & i32::MAX;
        let api = request.api();
        let header = RequestHeader::new(api, version, correlation, Some(self.client_id.clone()));
        // Group requests are built for the versions that brokers have supported since Kafka 3.0.
        let Ok(frame) = encode_request(&header, request) else {
            drop(state);
            return callback(Err(Failure { reason: FailureReason::UnsupportedVersion, sent: None, cause }));
        };
        let default_timeout = self.config.request_timeout;
        let timeout = match response_timeout {
            ResponseTimeout::AtLeast(timeout) => timeout.max(default_timeout),
            ResponseTimeout::AtMost(timeout) => timeout.min(default_timeout),
            ResponseTimeout::Default | ResponseTimeout::NoResponse => default_timeout,
        };
        let deadline = self.host.now() + timeout;
        let expects_response = response_timeout != ResponseTimeout::NoResponse;
        if state.in_flight.is_empty() {
            self.first_deadline.notify_one();
        } else if state.in_flight.iter().all(|request| request.deadline > deadline) {
            self.earlier_deadline.notify_one();
        }
        state.unsent.push_back(UnsentFrame { frame, cause, correlation, sent: sent.clone() });
        state.in_flight.push_back(InFlightRequest {
            correlation,
            api,
            version,
            expects_response,
            deadline,
            cause,
            sent,
            callback,
        });
        self.frame_queued.notify_one();
    }

    /// The number of disconnects and failed attempts since the last successful connection.
    pub(super) fn failures(&self) -> u32 {
        self.state.borrow().failures
    }

    /// Whether the client waits for an attempt to connect, or for the backoff before one.
    pub(super) fn is_awaited(&self) -> bool {
        self.state.borrow().is_awaited
    }

    /// Closes the connection, if there is one, and fails its requests.
    pub(super) fn disconnect(&self) {
        let task = self.state.borrow_mut().task.take();
        if let Some(task) = task
            && !matches!(self.status(), ConnectionStatus::Disconnected(_))
        {
            task.cancel();
            self.on_disconnected();
        }
    }

    /// Drops the connection and its requests without calling their callbacks.
    pub(super) fn close(&self) {
        let task = self.state.borrow_mut().task.take();
        if let Some(task) = task {
            task.cancel();
        }
        let (in_flight, _) = self.take_requests();
        drop(in_flight);
    }

    fn take_requests(&self) -> (VecDeque<InFlightRequest>, VecDeque<UnsentFrame>) {
        let mut state = self.state.borrow_mut();
        (std::mem::take(&mut state.in_flight), std::mem::take(&mut state.unsent))
    }

    fn on_disconnected(&self) {
        let random = self.signal.random();
        {
            let mut state = self.state.borrow_mut();
            state.failures += 1;
            state.is_awaited = false;
            let wait = self.config.reconnect_policy().delay(state.failures, random);
            state.status = ConnectionStatus::Disconnected(self.host.now() + wait);
        }
        let now = self.host.now();
        for request in self.take_requests().0 {
            let reason = if request.deadline <= now { FailureReason::TimedOut } else { FailureReason::Disconnected };
            request.fail(reason);
        }
        self.signal.on_disconnected();
    }

    async fn run(&self, cause: EventId) -> Disconnect {
        const TIMED_OUT: Disconnect = Disconnect::NotEstablished(ConnectFailure::TimedOut);
        let connecting = self.host.connect(self.address, kafka_framing(), cause);
        let setup_timeout = self.config.setup_timeout(self.state.borrow().connect_failures, self.signal.jitter());
        let setup_deadline = self.host.now() + setup_timeout;
        // The attempt counts as failed until it has succeeded.
        self.state.borrow_mut().connect_failures += 1;
        let connected = self.host.timeout(setup_timeout, connecting).await;
        let Connection { sender, mut receiver, .. } = match connected {
            Ok(Ok(connection)) => connection,
            Ok(Err(failure)) => return Disconnect::NotEstablished(failure),
            Err(_) => {
                let (peer, reason) = (self.address.host, ConnectFailure::TimedOut);
                self.host.emit(cause, EventKind::ConnectFailed { peer, reason });
                return TIMED_OUT;
            }
        };
        self.state.borrow_mut().connect_failures = 0;
        if self.config.keepalive {
            sender.set_timeouts(TcpTimeouts { keepalive_idle: Some(KEEPALIVE_IDLE), ..TcpTimeouts::default() });
        }
        let request_event = Cell::new(None);
        let handshaking = self.handshake(&sender, &mut receiver, cause, &request_event);
        let peer = match self.host.timeout(self.handshake_timeout(setup_deadline), handshaking).await {
            Ok(Some(peer)) => peer,
            Ok(None) => return Disconnect::ClosedByPeer { in_flight: 1 },
            Err(_) => {
                self.report_timeout(request_event.get().unwrap_or(cause), Api::ApiVersions, HANDSHAKE_CORRELATION_ID);
                return TIMED_OUT;
            }
        };
        {
            let mut state = self.state.borrow_mut();
            (state.peer, state.status, state.failures) = (peer, ConnectionStatus::Ready, 0);
            state.is_awaited = false;
        }
        self.last_active.set(self.host.boot_clock().now());
        self.signal.report_connected(self.node);
        self.signal.notify_changed();
        let io = pin!(race(self.receive(&mut receiver), self.transmit(&sender)));
        let timers = pin!(race(self.watch_deadlines(), self.watch_idle_time()));
        match race(io, timers).await {
            Either::Left(_) => Disconnect::ClosedByPeer { in_flight: self.in_flight() },
            Either::Right(_) => Disconnect::Planned,
        }
    }

    /// Java's setup timeout ends with TCP's handshake, and librdkafka's includes ApiVersions.
    fn handshake_timeout(&self, setup_deadline: Time) -> Duration {
        if !self.config.is_librdkafka() {
            return self.config.request_timeout;
        }
        let now = self.host.now();
        self.config.request_timeout.min(LIBRDKAFKA_HANDSHAKE_TIMEOUT).min(setup_deadline.max(now) - now)
    }

    /// Returns when no frame was sent or received for `connections.max.idle.ms`, even if a request is in flight.
    async fn watch_idle_time(&self) {
        let Some(mut max_idle) = self.config.connection_max_idle else { return std::future::pending().await };
        if self.config.is_librdkafka() && max_idle >= Duration::from_millis(2 * LIBRDKAFKA_IDLE_JITTER_MS) {
            max_idle -= Duration::from_millis(self.signal.jitter() % (LIBRDKAFKA_IDLE_JITTER_MS + 1));
        }
        // A frame only notes its time, and moves no timer.
        let clock = self.host.boot_clock();
        while clock.now() < self.last_active.get() + max_idle {
            clock.sleep_until(self.last_active.get() + max_idle).await;
        }
    }

    /// Sends ApiVersions. A broker that does not support the request's version returns its own range, and the request
    /// is repeated with a common version (KIP-511).
    async fn handshake(
        &self,
        sender: &FrameSender,
        receiver: &mut FrameReceiver,
        mut cause: EventId,
        request_event: &Cell<Option<EventId>>,
    ) -> Option<NodeApiVersions> {
        let request: Request = ApiVersionsRequest::default()
            .with_client_software_name(StrBytes::from_static_str("odradek"))
            .with_client_software_version(StrBytes::from_static_str(env!("CARGO_PKG_VERSION")))
            .into();
        let mut version = Api::ApiVersions.range().maximum;
        for _ in 0..2 {
            let header =
                RequestHeader::new(Api::ApiVersions, version, HANDSHAKE_CORRELATION_ID, Some(self.client_id.clone()));
            let frame = encode_request(&header, &request).ok()?;
            request_event.set(Some(sender.send_slices(cause, frame).await.ok()?));
            let response_frame = receiver.next().await.ok()?;
            cause = response_frame.cause;
            let (_, response) = decode_response(Api::ApiVersions.key(), version, response_frame.bytes).ok()?;
            let Response::ApiVersions(response) = response else { return None };
            match ErrorCode::from_code(response.error_code) {
                ErrorCode::None => {
                    let level = response.finalized_features.iter().find(|it| it.name.as_str() == "transaction.version");
                    let has_transactions_v2 = self.config.library.supports_transactions_v2()
                        && level.is_some_and(|level| level.max_version_level >= 2);
                    return Some(NodeApiVersions { versions: response.api_keys, has_transactions_v2 });
                }
                ErrorCode::UnsupportedVersion => {
                    version = versions::highest_common(Api::ApiVersions, &response.api_keys)?;
                }
                _ => return None,
            }
        }
        None
    }

    async fn transmit(&self, sender: &FrameSender) {
        loop {
            let next = self.state.borrow_mut().unsent.pop_front();
            let Some(UnsentFrame { frame, cause, correlation, sent }) = next else {
                self.frame_queued.notified().await;
                continue;
            };
            let Ok(event) = sender.send_slices(cause, frame).await else { return };
            sent.set(Some(event));
            self.last_active.set(self.host.boot_clock().now());
            self.complete_without_response(correlation, event);
        }
    }

    fn complete_without_response(&self, correlation: i32, event: EventId) {
        let Some(request) = self.take_in_flight(correlation, false) else { return };
        (request.callback)(Ok(Reply { response: None, cause: event }));
        self.signal.notify_changed();
    }

    fn take_in_flight(&self, correlation: i32, expects_response: bool) -> Option<InFlightRequest> {
        let mut state = self.state.borrow_mut();
        let is_match = |request: &InFlightRequest| {
            request.correlation == correlation && request.expects_response == expects_response
        };
        let index = state.in_flight.iter().position(is_match)?;
        state.in_flight.remove(index)
    }

    async fn receive(&self, receiver: &mut FrameReceiver) {
        while let Ok(frame) = receiver.next_slices().await {
            self.last_active.set(self.host.boot_clock().now());
            if !self.handle_response(frame) {
                return;
            }
            self.signal.notify_changed();
        }
    }

    /// Completes the matching request. Returns false if there is none or the response is malformed.
    fn handle_response(&self, frame: Frame<Slices>) -> bool {
        let correlation = describe_response(frame.bytes.chunk()).correlation;
        let Some(request) = self.take_in_flight(correlation, true) else { return false };
        match decode_response(request.api.key(), request.version, frame.bytes) {
            Ok((_, response)) => {
                (request.callback)(Ok(Reply { response: Some(response), cause: frame.cause }));
                true
            }
            Err(_) => {
                request.fail(FailureReason::Malformed);
                false
            }
        }
    }

    /// Returns when a request has timed out.
    async fn watch_deadlines(&self) {
        loop {
            let earliest = self.state.borrow().in_flight.iter().map(|request| request.deadline).min();
            match earliest {
                None => self.first_deadline.notified().await,
                Some(at) if at <= self.host.now() => return self.report_timeouts(),
                Some(at) => {
                    race(self.earlier_deadline.notified(), self.host.sleep_until(at)).await;
                }
            }
        }
    }

    fn report_timeouts(&self) {
        let now = self.host.now();
        for request in self.state.borrow().in_flight.iter().filter(|request| request.deadline <= now) {
            self.report_timeout(request.sent.get().unwrap_or(request.cause), request.api, request.correlation);
        }
    }

    fn report_timeout(&self, cause: EventId, api: Api, correlation: i32) {
        let (peer, api) = (self.address.host, interned_api_name(api.key()));
        self.host.emit(cause, EventKind::RequestTimedOut { peer, api, correlation });
    }
}
