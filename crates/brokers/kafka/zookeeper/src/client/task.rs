//! The client's background task: connects, reconnects, pings, sends calls and handles incoming frames.

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use host::{Address, Connection, FrameReceiver, Time};
use rand::RngExt;
use trace::{EventId, EventKind, Name, ZnodeChange};
use wire::jute::{self, ConnectRequest, ConnectResponse, Request, xid};

use super::calls::{ServerMessage, SessionState};
use super::{ClientEvent, Shared, ZkError};
use crate::framing;
use crate::outbox::Outbox;
use crate::types::WatchKind;

/// The delay between connection attempts, randomized so that clients do not reconnect in lockstep.
const RECONNECT_BACKOFF_MS: std::ops::Range<u64> = 20..200;
/// How long a closing client waits for the server to confirm `closeSession`.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
/// The age below which buggify breaks no connection, so that a long series of calls can complete.
const MIN_AGE_TO_BREAK: Duration = Duration::from_secs(1);

/// An established connection.
struct Link {
    outbox: Outbox,
    receiver: FrameReceiver,
    /// The negotiated session timeout.
    timeout: Duration,
    opened: Time,
    last_heard: Time,
    last_send: Time,
}

/// The reason why a connection ended. `closed` means that the client is shutting down.
struct Disconnect {
    cause: EventId,
    closed: bool,
}

/// Maintains a session until the client is closed.
pub(super) async fn run(shared: Rc<Shared>) {
    let mut entropy = shared.host.entropy("zookeeper-client");
    let servers = shuffled(&shared.servers, &mut entropy);
    let mut state = SessionState::default();
    let mut cause = shared.host.started();
    for attempt in 0.. {
        if shared.closed.get() {
            break;
        }
        if attempt > 0 {
            shared.host.sleep(Duration::from_millis(entropy.random_range(RECONNECT_BACKOFF_MS))).await;
        }
        let server = servers[attempt % servers.len()];
        match establish(&shared, &mut state, server, cause).await {
            Ok(mut link) => {
                let disconnect = run_connection(&shared, &mut state, &mut link).await;
                link.outbox.abort();
                state.on_connection_loss();
                cause = disconnect.cause;
                if disconnect.closed {
                    break;
                }
                shared.push_event(ClientEvent::Disconnected { cause });
            }
            Err(failure_event) => cause = failure_event,
        }
    }
    shared.closed.set(true);
    shared.calls.borrow_mut().drain(..).for_each(|call| call.fail(ZkError::Closed));
    shared.ended.set(true);
    shared.ended_signal.notify_one();
}

fn shuffled(servers: &[Address], entropy: &mut host::Entropy) -> Vec<Address> {
    let mut servers = servers.to_vec();
    for last in (1..servers.len()).rev() {
        servers.swap(last, entropy.random_range(0..=last));
    }
    servers
}

/// Connects, and resumes the session or opens a new one. On failure, returns the event that caused it.
async fn establish(
    shared: &Rc<Shared>,
    state: &mut SessionState,
    server: Address,
    cause: EventId,
) -> Result<Link, EventId> {
    let host = &shared.host;
    let connect_timeout = Duration::from_millis(u64::from(shared.timeout_ms) / shared.servers.len() as u64);
    let connect_timeout = connect_timeout.max(Duration::from_millis(500));
    let connecting = host.timeout(connect_timeout, host.connect(server, framing::client(), cause));
    let Ok(Ok(Connection { sender, mut receiver, peer, .. })) = connecting.await else { return Err(cause) };
    let request = ConnectRequest {
        protocol_version: 0,
        last_zxid_seen: state.last_zxid as i64,
        timeout: shared.timeout_ms as i32,
        session_id: state.id as i64,
        password: if state.id == 0 { Bytes::from_static(&[0; 16]) } else { state.password.clone() },
        read_only: Some(false),
    };
    let sent = sender.send(cause, request.encode()).await.map_err(|_| cause)?;
    let received = host.timeout(connect_timeout, receiver.next()).await;
    let frame = match received {
        Ok(Ok(frame)) => frame,
        Ok(Err(_)) => return Err(receiver.last_event()),
        Err(_) => return Err(sent),
    };
    let response = ConnectResponse::decode(frame.bytes).map_err(|_| frame.cause)?;
    let timeout = u64::try_from(response.timeout).unwrap_or(0);
    if timeout == 0 || response.session_id == 0 {
        on_session_expired(shared, state, frame.cause);
        return Err(frame.cause);
    }
    let outbox = Outbox::new(host, sender, sent);
    let now = host.now();
    on_connected(shared, state, &response, peer, frame.cause);
    if let Some(watches) = state.set_watches() {
        outbox.send(frame.cause, watches);
    }
    Ok(Link { outbox, receiver, timeout: Duration::from_millis(timeout), opened: now, last_heard: now, last_send: now })
}

fn on_connected(shared: &Shared, state: &mut SessionState, response: &ConnectResponse, member: Name, cause: EventId) {
    let session = response.session_id as u64;
    let new = state.id != session;
    state.id = session;
    state.password = response.password.clone();
    shared.session.set(session);
    let cause = shared.host.emit(cause, EventKind::SessionEstablished { session, member });
    shared.push_event(ClientEvent::Connected { session, new, cause });
}

/// Resets the session state and fails the queued calls.
fn on_session_expired(shared: &Shared, state: &mut SessionState, cause: EventId) {
    let session = std::mem::take(state).id;
    if session == 0 {
        return;
    }
    let cause = shared.host.emit(cause, EventKind::SessionLost { session });
    shared.calls.borrow_mut().drain(..).for_each(|call| call.fail(ZkError::SessionExpired));
    shared.push_event(ClientEvent::SessionExpired { session, cause });
}

/// The reasons for which a connected client's task wakes up.
enum Wakeup {
    Frame(Result<host::Frame, host::CloseReason>),
    Signal,
    Time,
}

async fn run_connection(shared: &Rc<Shared>, state: &mut SessionState, link: &mut Link) -> Disconnect {
    let host = shared.host.clone();
    let mut close_deadline = None;
    loop {
        send_calls(shared, state, link);
        if shared.closed.get() && close_deadline.is_none() {
            close_deadline = Some(host.now() + CLOSE_TIMEOUT);
            let cause = link.outbox.last_sent();
            link.outbox.send(cause, jute::encode_request(i32::MAX, &Request::CloseSession));
        }
        let deadline = (link.last_send + link.timeout / 3).min(link.last_heard + link.timeout * 2 / 3);
        let next = tokio::select! {
            biased;
            frame = link.receiver.next() => Wakeup::Frame(frame),
            () = shared.wake_task.notified(), if close_deadline.is_none() => Wakeup::Signal,
            () = host.sleep_until(close_deadline.unwrap_or(deadline)) => Wakeup::Time,
        };
        match next {
            Wakeup::Signal => {}
            Wakeup::Frame(Ok(frame)) => {
                link.last_heard = host.now();
                let may_break = state.has_pending_calls() && host.now() >= link.opened + MIN_AGE_TO_BREAK;
                let is_lost = may_break && host.buggify("errors/zookeeper-call", frame.cause);
                if is_lost || handle_frame(shared, state, &frame).is_err() {
                    return Disconnect { cause: frame.cause, closed: close_deadline.is_some() };
                }
            }
            Wakeup::Frame(Err(_)) => {
                return Disconnect { cause: link.receiver.last_event(), closed: close_deadline.is_some() };
            }
            Wakeup::Time if close_deadline.is_some() => {
                return Disconnect { cause: link.outbox.last_sent(), closed: true };
            }
            Wakeup::Time => {
                let now = host.now();
                if now >= link.last_heard + link.timeout * 2 / 3 {
                    return Disconnect { cause: link.outbox.last_sent(), closed: false };
                }
                link.outbox.send(link.outbox.last_sent(), jute::encode_request(xid::PING, &Request::Ping));
                link.last_send = now;
            }
        }
    }
}

fn send_calls(shared: &Shared, state: &mut SessionState, link: &mut Link) {
    loop {
        let call = shared.calls.borrow_mut().pop_front();
        let Some(call) = call else { return };
        if shared.closed.get() {
            call.fail(ZkError::Closed);
            continue;
        }
        let cause = call.cause;
        link.outbox.send(cause, state.start_call(call));
        link.last_send = shared.host.now();
    }
}

fn handle_frame(shared: &Shared, state: &mut SessionState, frame: &host::Frame) -> Result<(), ()> {
    let previous_zxid = state.last_zxid;
    let received = state.handle_frame(frame.bytes.clone(), frame.cause).map_err(|_| ())?;
    let session = state.id;
    if state.last_zxid != previous_zxid {
        shared.host.emit(frame.cause, EventKind::SessionView { session, zxid: state.last_zxid });
    }
    if let ServerMessage::WatchEvent(path, kind) = received {
        let change = match kind {
            WatchKind::Created => ZnodeChange::Created,
            WatchKind::Deleted => ZnodeChange::Deleted,
            WatchKind::DataChanged | WatchKind::ChildrenChanged => ZnodeChange::DataChanged,
        };
        let fired = EventKind::WatchFired { session, path: Name::new(&path), change };
        let cause = shared.host.emit(frame.cause, fired);
        shared.push_event(ClientEvent::Watch { path, kind, cause });
    }
    Ok(())
}
