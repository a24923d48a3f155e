//! The client's session state: calls in flight, registered watches, and the last zxid seen.

use std::collections::VecDeque;

use bytes::Bytes;
use sorted::Set;
use tokio::sync::oneshot;
use trace::EventId;
use wire::jute::{self, EventType, OpCode, Request, Response, xid};

use super::{Reply, ZkError};
use crate::types::{ErrorCode, WatchKind};

/// The watch to register when a call's reply arrives.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum WatchRegistration {
    /// A data watch, registered only if the znode exists.
    Data(String),
    /// A watch that is registered whether or not the znode exists.
    Exists(String),
    /// A child watch, registered only if the znode exists.
    Children(String),
}

type CallResult = Result<Reply<Result<Response, ErrorCode>>, ZkError>;

/// A call that is waiting for its reply.
pub(super) struct Call {
    pub(super) cause: EventId,
    pub(super) request: Request,
    pub(super) watch: Option<WatchRegistration>,
    pub(super) reply: oneshot::Sender<CallResult>,
}

impl Call {
    pub(super) fn fail(self, error: ZkError) {
        // The caller may have stopped waiting.
        let _ = self.reply.send(Err(error));
    }
}

/// The server sent an unexpected frame, so the connection must be closed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct ProtocolError;

/// A decoded frame from the server.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum ServerMessage {
    /// The reply to a call or a ping.
    Reply,
    /// A watch fired.
    WatchEvent(String, WatchKind),
}

/// The state of one session on the client's side.
#[derive(Default)]
pub(super) struct SessionState {
    /// The session id, or 0 without a session.
    pub(super) id: u64,
    /// The password needed to resume the session.
    pub(super) password: Bytes,
    /// The highest zxid seen in any reply.
    pub(super) last_zxid: u64,
    last_xid: i32,
    pending: VecDeque<(i32, Call)>,
    data_watches: Set<String>,
    exist_watches: Set<String>,
    child_watches: Set<String>,
}

impl SessionState {
    /// Assigns the next xid, marks the call as in flight, and returns its request frame.
    pub(super) fn start_call(&mut self, call: Call) -> Bytes {
        self.last_xid = if self.last_xid == i32::MAX { 1 } else { self.last_xid + 1 };
        let frame = jute::encode_request(self.last_xid, &call.request);
        self.pending.push_back((self.last_xid, call));
        frame
    }

    pub(super) fn has_pending_calls(&self) -> bool {
        !self.pending.is_empty()
    }

    /// Fails all calls in flight with `ConnectionLoss`.
    pub(super) fn on_connection_loss(&mut self) {
        for (_, call) in self.pending.drain(..) {
            call.fail(ZkError::ConnectionLoss);
        }
    }

    /// The `setWatches` request that restores the watches after a reconnect, if there are any.
    pub(super) fn set_watches(&self) -> Option<Bytes> {
        if self.data_watches.is_empty() && self.exist_watches.is_empty() && self.child_watches.is_empty() {
            return None;
        }
        let list = |paths: &Set<String>| paths.iter().cloned().collect();
        let request = Request::SetWatches {
            relative_zxid: self.last_zxid as i64,
            data: list(&self.data_watches),
            exist: list(&self.exist_watches),
            child: list(&self.child_watches),
        };
        Some(jute::encode_request(xid::SET_WATCHES, &request))
    }

    /// Handles a reply or a watch event. A reply also updates `last_zxid`.
    pub(super) fn handle_frame(&mut self, frame: Bytes, cause: EventId) -> Result<ServerMessage, ProtocolError> {
        let (header, body) = match jute::decode_reply(frame).map_err(|_| ProtocolError)? {
            jute::Reply::Event { event, .. } => return self.handle_watch_event(&event),
            jute::Reply::Answer { header, body } => (header, body),
        };
        let zxid = u64::try_from(header.zxid).unwrap_or(0);
        if matches!(header.xid, xid::PING | xid::AUTH | xid::SET_WATCHES) {
            self.last_zxid = self.last_zxid.max(zxid);
            return Ok(ServerMessage::Reply);
        }
        let (xid, call) = self.pending.pop_front().ok_or(ProtocolError)?;
        if xid != header.xid {
            call.fail(ZkError::ConnectionLoss);
            return Err(ProtocolError);
        }
        // Accept a lower zxid too: a view that goes backwards must appear in the trace.
        if zxid > 0 {
            self.last_zxid = zxid;
        }
        let operation = call.request.operation();
        let value = match header.error {
            0 => Ok(Response::get(operation, body).map_err(|_| ProtocolError)?),
            code => Err(ErrorCode::from_code(code)),
        };
        match value {
            // A late revalidation attached the session to a member that this client has left. The client reconnects and
            // keeps its session.
            Err(ErrorCode::SessionMoved) => {
                call.fail(ZkError::ConnectionLoss);
                return Err(ProtocolError);
            }
            Err(ErrorCode::SessionExpired) => {
                call.fail(ZkError::SessionExpired);
                return Ok(ServerMessage::Reply);
            }
            Ok(_) | Err(_) => {}
        }
        self.register_watch(operation, call.watch, value.is_ok());
        let _ = call.reply.send(Ok(Reply { value, zxid, cause }));
        Ok(ServerMessage::Reply)
    }

    fn register_watch(&mut self, operation: OpCode, registration: Option<WatchRegistration>, exists: bool) {
        match registration {
            Some(WatchRegistration::Data(path)) if exists => drop(self.data_watches.insert(path)),
            Some(WatchRegistration::Exists(path)) if exists => drop(self.data_watches.insert(path)),
            Some(WatchRegistration::Exists(path)) => drop(self.exist_watches.insert(path)),
            Some(WatchRegistration::Children(path)) if exists => drop(self.child_watches.insert(path)),
            Some(WatchRegistration::Data(_) | WatchRegistration::Children(_)) => {}
            None => assert!(operation != OpCode::Notification, "nobody calls a notification"),
        }
    }

    fn handle_watch_event(&mut self, event: &jute::WatcherEvent) -> Result<ServerMessage, ProtocolError> {
        let path = event.path.clone();
        let kind = match EventType::from_code(event.event_type) {
            Some(EventType::NodeCreated) => WatchKind::Created,
            Some(EventType::NodeDeleted) => WatchKind::Deleted,
            Some(EventType::NodeDataChanged) => WatchKind::DataChanged,
            Some(EventType::NodeChildrenChanged) => WatchKind::ChildrenChanged,
            Some(EventType::None) | None => return Err(ProtocolError),
        };
        if kind != WatchKind::ChildrenChanged {
            self.data_watches.remove(&path);
            self.exist_watches.remove(&path);
        }
        if matches!(kind, WatchKind::ChildrenChanged | WatchKind::Deleted) {
            self.child_watches.remove(&path);
        }
        Ok(ServerMessage::WatchEvent(path, kind))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(request: Request, watch: Option<WatchRegistration>) -> (Call, oneshot::Receiver<CallResult>) {
        let (reply, reply_receiver) = oneshot::channel();
        (Call { cause: EventId::ROOT, request, watch, reply }, reply_receiver)
    }

    fn exists(path: &str) -> (Call, oneshot::Receiver<CallResult>) {
        call(Request::Exists { path: path.into(), watch: true }, Some(WatchRegistration::Exists(path.into())))
    }

    fn event(kind: EventType, path: &str) -> Bytes {
        jute::encode_event(&jute::WatcherEvent { event_type: kind.code(), state: 3, path: path.into() })
    }

    #[test]
    fn in_flight_calls_fail_with_connection_loss_on_disconnect() {
        let mut state = SessionState::default();
        let (first, mut reply_receiver) = exists("/a");
        state.start_call(first);
        state.on_connection_loss();
        assert_eq!(reply_receiver.try_recv().unwrap(), Err(ZkError::ConnectionLoss));
    }

    #[test]
    fn an_exists_watch_on_a_missing_znode_is_reregistered_until_it_fires() {
        let mut state = SessionState::default();
        let (first, mut reply_receiver) = exists("/a");
        state.start_call(first);
        let reply = jute::encode_error(1, 9, jute::ErrorCode::NoNode);
        assert_eq!(state.handle_frame(reply, EventId(4)), Ok(ServerMessage::Reply));
        let reply = reply_receiver.try_recv().unwrap().unwrap();
        assert_eq!((reply.value, reply.zxid, reply.cause), (Err(ErrorCode::NoNode), 9, EventId(4)));
        assert_eq!(state.last_zxid, 9);
        assert!(state.set_watches().is_some());
        let fired = state.handle_frame(event(EventType::NodeCreated, "/a"), EventId(5));
        assert_eq!(fired, Ok(ServerMessage::WatchEvent("/a".into(), WatchKind::Created)));
        assert!(state.set_watches().is_none(), "a watch fires once");
    }

    #[test]
    fn an_out_of_order_reply_is_a_protocol_error() {
        let mut state = SessionState::default();
        let (first, mut reply_receiver) = exists("/a");
        state.start_call(first);
        assert_eq!(
            state.handle_frame(jute::encode_error(7, 9, jute::ErrorCode::NoNode), EventId(4)),
            Err(ProtocolError)
        );
        assert_eq!(reply_receiver.try_recv().unwrap(), Err(ZkError::ConnectionLoss));
        assert_eq!(state.handle_frame(Bytes::from_static(b"\0\0\0\x01x"), EventId(4)), Err(ProtocolError));
    }
}
