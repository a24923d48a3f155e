//! Serves a member's clients: handshakes, per-session request ordering, and watches. Writes are forwarded to the
//! leader. Reads use the member's own tree, which may be stale.

mod prepare;
mod replies;
#[cfg(test)]
mod tests;
mod watch_requests;

use std::collections::VecDeque;

use bytes::Bytes;
use sorted::Map;
use trace::{EventId, Name};
use wire::jute::{self, ConnectRequest, ConnectResponse, Request, RequestError, xid};

use crate::acl::Credentials;
use crate::tree::{Applied, Tree};
use crate::txn::{Action, Txn};
use crate::types::{ErrorCode, Zxid, password};
use crate::watches::Watches;
use replies::ReplyKind;

/// The id of a client connection, local to the member and never reused.
pub(crate) type ConnectionId = u64;

/// An action for the shell. Effects must be executed in order.
#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Effect {
    /// Send a frame to a client.
    Send(ConnectionId, Bytes),
    /// Close a connection after its queued frames.
    Close(ConnectionId),
    /// Submit this action to the leader for proposal.
    Submit { tag: u64, session: u64, action: Action },
    /// Check with the leader that this session is alive.
    Revalidate { tag: u64, session: u64 },
    /// Have the leader report when everything proposed so far is delivered.
    Sync { tag: u64 },
    /// Send the response to this four-letter word.
    FourLetterWord(ConnectionId, &'static str),
}

/// An entry in a connection's queue, which keeps replies in request order.
enum QueuedRequest {
    /// Waiting for the leader. Holds the tag, the xid and the kind of reply.
    Waiting(u64, i32, ReplyKind),
    /// The reply is ready, but waits for earlier requests.
    Done(Bytes),
    /// A read, executed when it reaches the head of the queue.
    Read(EventId, i32, Request),
}

enum Phase {
    /// No connect request yet.
    New,
    /// Waiting for the leader to create or revalidate the session.
    Opening { tag: u64, session: u64, read_only: Option<bool>, early_frames: VecDeque<(EventId, Bytes)> },
    /// The session is established.
    Open { session: u64 },
}

struct Connection {
    phase: Phase,
    queue: VecDeque<QueuedRequest>,
    credentials: Credentials,
    peer: Name,
    received: u64,
    sent: u64,
}

/// Statistics of one connection, for the four-letter words.
pub(crate) struct ConnectionStats {
    /// The client's node.
    pub(crate) peer: Name,
    /// The number of requests without a reply yet.
    pub(crate) outstanding: usize,
    /// The number of frames received.
    pub(crate) received: u64,
    /// The number of frames sent.
    pub(crate) sent: u64,
}

/// The range to which requested session timeouts are clamped.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SessionTimeoutLimits {
    pub min_timeout_ms: u32,
    pub max_timeout_ms: u32,
}

/// The state of one member as its clients see it.
pub(crate) struct Server {
    me: u32,
    limits: SessionTimeoutLimits,
    tree: Tree,
    watches: Watches,
    connections: Map<ConnectionId, Connection>,
    by_session: Map<u64, ConnectionId>,
    tags: Map<u64, ConnectionId>,
    next_tag: u64,
    /// The sessions that were active since the last `take_touched`, each with its latest event.
    touched: Map<u64, EventId>,
    effects: Vec<(EventId, Effect)>,
    received: u64,
    sent: u64,
}

impl Server {
    /// Creates a server without clients. `first_tag` must differ between incarnations, because transactions submitted
    /// by an earlier one may still be delivered.
    pub(crate) fn new(me: u32, limits: SessionTimeoutLimits, tree: Tree, first_tag: u64) -> Server {
        Server {
            me,
            limits,
            tree,
            watches: Watches::default(),
            connections: Map::new(),
            by_session: Map::new(),
            tags: Map::new(),
            next_tag: first_tag,
            touched: Map::new(),
            effects: Vec::new(),
            received: 0,
            sent: 0,
        }
    }

    pub(crate) fn tree(&self) -> &Tree {
        &self.tree
    }

    pub(crate) fn connections(&self) -> impl Iterator<Item = ConnectionStats> + '_ {
        self.connections.values().map(|connection| ConnectionStats {
            peer: connection.peer,
            outstanding: connection.queue.len(),
            received: connection.received,
            sent: connection.sent,
        })
    }

    /// The total numbers of client frames received and sent.
    pub(crate) fn traffic(&self) -> (u64, u64) {
        (self.received, self.sent)
    }

    pub(crate) fn watch_count(&self) -> usize {
        self.watches.len()
    }

    /// Replaces the tree with a snapshot. No client may be connected.
    pub(crate) fn replace_tree(&mut self, tree: Tree) {
        assert!(self.connections.is_empty(), "no clients while synchronizing");
        self.tree = tree;
    }

    /// Takes the pending effects, each with its cause.
    pub(crate) fn take_effects(&mut self) -> Vec<(EventId, Effect)> {
        std::mem::take(&mut self.effects)
    }

    /// Takes the sessions that were active since the last call.
    pub(crate) fn take_touched(&mut self) -> Map<u64, EventId> {
        std::mem::take(&mut self.touched)
    }

    fn push_effect(&mut self, cause: EventId, effect: Effect) {
        self.effects.push((cause, effect));
    }

    fn send(&mut self, cause: EventId, connection: ConnectionId, frame: Bytes) {
        if frame.len() > jute::MAXIMUM_FRAME + 4 {
            // No client accepts a frame this large. ZooKeeper's clients would close the connection themselves.
            return self.close(cause, connection);
        }
        self.sent += 1;
        if let Some(state) = self.connections.get_mut(&connection) {
            state.sent += 1;
        }
        self.push_effect(cause, Effect::Send(connection, frame));
    }

    fn new_tag(&mut self, connection: ConnectionId) -> u64 {
        let tag = self.next_tag;
        self.next_tag = self.next_tag.wrapping_add(1);
        self.tags.insert(tag, connection);
        tag
    }

    /// Registers a new client connection.
    pub(crate) fn on_accepted(&mut self, connection: ConnectionId, peer: Name) {
        let (queue, credentials) = (VecDeque::new(), Credentials::default());
        let state = Connection { phase: Phase::New, queue, credentials, peer, received: 0, sent: 0 };
        self.connections.insert(connection, state);
    }

    /// Removes a closed connection and its watches. The session stays open.
    pub(crate) fn on_closed(&mut self, connection: ConnectionId) {
        let Some(closed) = self.connections.remove(&connection) else { return };
        self.watches.remove(connection);
        self.tags.retain(|_, waiting| *waiting != connection);
        if let Phase::Open { session } = closed.phase {
            // A newer connection may have taken the session over.
            if self.by_session.get(&session) == Some(&connection) {
                self.by_session.remove(&session);
            }
        }
    }

    fn close(&mut self, cause: EventId, connection: ConnectionId) {
        self.on_closed(connection);
        self.push_effect(cause, Effect::Close(connection));
    }

    /// Disconnects all clients, because this member is no longer part of a quorum.
    pub(crate) fn stop_serving(&mut self, cause: EventId) {
        let connections: Vec<ConnectionId> = self.connections.keys().copied().collect();
        for connection in connections {
            self.close(cause, connection);
        }
        self.touched.clear();
    }

    /// Handles a client's frame. `new_session` is the id to assign if the frame requests a new session.
    pub(crate) fn on_frame(&mut self, cause: EventId, connection: ConnectionId, frame: Bytes, new_session: u64) {
        let Some(state) = self.connections.get_mut(&connection) else { return };
        self.received += 1;
        state.received += 1;
        if frame.len() > jute::MAXIMUM_REQUEST + 4 {
            return self.close(cause, connection);
        }
        match &mut state.phase {
            Phase::New if let Some(word) = jute::four_letter_word(&frame) => {
                self.push_effect(cause, Effect::FourLetterWord(connection, word));
                self.close(cause, connection);
            }
            Phase::New => self.handle_connect_request(cause, connection, frame, new_session),
            Phase::Opening { early_frames, .. } => early_frames.push_back((cause, frame)),
            Phase::Open { session } => {
                let session = *session;
                self.touched.insert(session, cause);
                self.handle_request(cause, connection, session, frame);
            }
        }
    }

    fn handle_connect_request(&mut self, cause: EventId, connection: ConnectionId, frame: Bytes, new_session: u64) {
        let Ok(request) = ConnectRequest::decode(frame) else { return self.close(cause, connection) };
        // Single system image: a client that has seen a newer zxid than this member must try another member.
        if request.last_zxid_seen > self.tree.last_zxid().0 as i64 {
            return self.close(cause, connection);
        }
        let tag = self.new_tag(connection);
        let session = if request.session_id == 0 {
            let requested = u32::try_from(request.timeout).unwrap_or(0);
            let timeout_ms = requested.clamp(self.limits.min_timeout_ms, self.limits.max_timeout_ms);
            self.push_effect(
                cause,
                Effect::Submit { tag, session: new_session, action: Action::CreateSession { timeout_ms } },
            );
            new_session
        } else {
            let session = request.session_id as u64;
            if request.password[..] != password(session) {
                return self.refuse_session(cause, connection, request.read_only.map(|_| false));
            }
            self.push_effect(cause, Effect::Revalidate { tag, session });
            session
        };
        let state = self.connections.get_mut(&connection).expect("a frame came over it");
        // Clients that predate read-only mode neither send nor expect this byte.
        let read_only = request.read_only.map(|_| false);
        state.phase = Phase::Opening { tag, session, read_only, early_frames: VecDeque::new() };
    }

    fn refuse_session(&mut self, cause: EventId, connection: ConnectionId, read_only: Option<bool>) {
        let password = Bytes::from_static(&[0; 16]);
        let response = ConnectResponse { password, read_only, ..ConnectResponse::default() };
        self.send(cause, connection, response.encode());
        self.close(cause, connection);
    }

    fn open_session(&mut self, cause: EventId, connection: ConnectionId, timeout_ms: u32) {
        let state = self.connections.get_mut(&connection).expect("only called for open connections");
        let Phase::Opening { session, read_only, early_frames, .. } = std::mem::replace(&mut state.phase, Phase::New)
        else {
            panic!("a session opens once");
        };
        state.phase = Phase::Open { session };
        if let Some(old_connection) = self.by_session.insert(session, connection) {
            self.close(cause, old_connection);
            self.by_session.insert(session, connection);
        }
        self.touched.insert(session, cause);
        let response = ConnectResponse {
            protocol_version: 0,
            timeout: timeout_ms as i32,
            session_id: session as i64,
            password: Bytes::copy_from_slice(&password(session)),
            read_only,
        };
        self.send(cause, connection, response.encode());
        for (cause, frame) in early_frames {
            // An earlier request may have closed the connection.
            if self.connections.contains_key(&connection) {
                self.handle_request(cause, connection, session, frame);
            }
        }
    }

    /// Handles the leader's reply to a revalidation. `timeout_ms` is 0 if the session has ended.
    pub(crate) fn on_revalidated(&mut self, cause: EventId, tag: u64, timeout_ms: u32) {
        let Some(connection) = self.tags.remove(&tag) else { return };
        let state = self.connections.get(&connection).expect("a closed connection has no tags");
        let Phase::Opening { tag: expected_tag, read_only, .. } = state.phase else {
            panic!("a question has one answer")
        };
        assert!(expected_tag == tag, "a question has one answer");
        if timeout_ms == 0 {
            self.refuse_session(cause, connection, read_only);
        } else {
            self.open_session(cause, connection, timeout_ms);
        }
    }

    fn handle_request(&mut self, cause: EventId, connection: ConnectionId, session: u64, frame: Bytes) {
        let (header, request) = match jute::decode_request(frame) {
            Ok(request) => request,
            Err(RequestError::Header(_)) => return self.close(cause, connection),
            Err(RequestError::Body(header, _)) => {
                return self.reply_with_error(cause, connection, header.xid, ErrorCode::Marshalling);
            }
            Err(RequestError::Unimplemented(header)) => {
                return self.reply_with_error(cause, connection, header.xid, ErrorCode::Unimplemented);
            }
        };
        let xid = header.xid;
        let credentials = self.connections[&connection].credentials.clone();
        match request {
            Request::Write(operation) => {
                let kind = ReplyKind::of(&operation);
                match prepare::operation(operation, &credentials) {
                    Ok(operation) => {
                        let action = Action::One(operation, credentials);
                        self.submit(cause, connection, session, xid, kind, action);
                    }
                    Err(error) => self.reply_with_error(cause, connection, xid, error),
                }
            }
            Request::SetAcl { path, acl, version } => match prepare::set_acl(path, &acl, version, &credentials) {
                Ok(operation) => {
                    let action = Action::One(operation, credentials);
                    self.submit(cause, connection, session, xid, ReplyKind::Plain, action);
                }
                Err(error) => self.reply_with_error(cause, connection, xid, error),
            },
            Request::Multi(operations) => {
                let kind = ReplyKind::Multi(operations.len());
                let action = Action::Multi(prepare::multi(operations, &credentials), credentials);
                self.submit(cause, connection, session, xid, kind, action);
            }
            Request::CloseSession => {
                let action = Action::CloseSession { expired: false };
                self.submit(cause, connection, session, xid, ReplyKind::Close, action);
            }
            Request::Sync { path } => {
                let tag = self.new_tag(connection);
                self.queue_mut(connection).push_back(QueuedRequest::Waiting(tag, xid, ReplyKind::Sync(path)));
                self.push_effect(cause, Effect::Sync { tag });
            }
            Request::Auth { scheme, auth, .. } => self.authenticate(cause, connection, xid, &scheme, auth.as_ref()),
            read => {
                self.queue_mut(connection).push_back(QueuedRequest::Read(cause, xid, read));
                self.drain_queue(connection);
            }
        }
    }

    /// Bypasses the request queue, as in ZooKeeper, so the next request already uses the new credentials.
    fn authenticate(&mut self, cause: EventId, connection: ConnectionId, xid: i32, scheme: &str, auth: Option<&Bytes>) {
        let state = self.connections.get_mut(&connection).expect("a frame came over it");
        match state.credentials.authenticate(scheme, auth) {
            Ok(()) => self.send(cause, connection, replies::empty(xid, Zxid::ZERO)),
            Err(error) => {
                self.send(cause, connection, replies::error(xid, Zxid::ZERO, error));
                self.close(cause, connection);
            }
        }
    }

    fn queue_mut(&mut self, connection: ConnectionId) -> &mut VecDeque<QueuedRequest> {
        &mut self.connections.get_mut(&connection).expect("only called for open connections").queue
    }

    fn submit(
        &mut self,
        cause: EventId,
        connection: ConnectionId,
        session: u64,
        xid: i32,
        kind: ReplyKind,
        action: Action,
    ) {
        let tag = self.new_tag(connection);
        self.queue_mut(connection).push_back(QueuedRequest::Waiting(tag, xid, kind));
        self.push_effect(cause, Effect::Submit { tag, session, action });
    }

    /// Queues an error reply behind the earlier requests.
    fn reply_with_error(&mut self, cause: EventId, connection: ConnectionId, xid: i32, error: ErrorCode) {
        let frame = replies::error(xid, self.tree.last_zxid(), error);
        self.queue_mut(connection).push_back(QueuedRequest::Done(frame));
        self.drain_queue_with_cause(cause, connection);
    }

    fn drain_queue(&mut self, connection: ConnectionId) {
        self.drain_queue_with_cause(EventId::ROOT, connection);
    }

    /// Replies to requests from the head of the queue, until one is still waiting for the leader. The cause of a read's
    /// reply is the later of `cause` and the read's own arrival.
    fn drain_queue_with_cause(&mut self, cause: EventId, connection: ConnectionId) {
        loop {
            let Some(state) = self.connections.get_mut(&connection) else { return };
            if matches!(state.queue.front(), None | Some(QueuedRequest::Waiting(..))) {
                return;
            }
            match state.queue.pop_front().expect("checked") {
                QueuedRequest::Waiting(..) => unreachable!("checked"),
                QueuedRequest::Done(frame) => self.send(cause, connection, frame),
                QueuedRequest::Read(request_cause, xid, request) => {
                    self.handle_read(request_cause.max(cause), connection, xid, request)
                }
            }
        }
    }

    /// Applies a committed transaction, fires watches, and replies if the request came from a local client.
    pub(crate) fn deliver(&mut self, cause: EventId, zxid: Zxid, txn: &Txn) -> Applied {
        let applied = self.tree.apply(zxid, txn);
        for change in &applied.changes {
            for fired in self.watches.trigger(change) {
                self.send(cause, fired.watcher, replies::event(fired.kind, &fired.path));
            }
        }
        if txn.origin.member == self.me
            && let Some(connection) = self.tags.remove(&txn.origin.tag)
        {
            self.complete_write(cause, connection, zxid, txn, &applied);
        }
        if matches!(txn.action, Action::CloseSession { .. })
            && applied.result.is_ok()
            && let Some(connection) = self.by_session.get(&txn.session).copied()
        {
            self.close(cause, connection);
        }
        applied
    }

    fn complete_write(&mut self, cause: EventId, connection: ConnectionId, zxid: Zxid, txn: &Txn, applied: &Applied) {
        if let Action::CreateSession { timeout_ms } = txn.action {
            return match applied.result {
                Ok(_) => self.open_session(cause, connection, timeout_ms),
                Err(_) => self.close(cause, connection),
            };
        }
        let tag = txn.origin.tag;
        self.complete(cause, connection, tag, |_, xid, kind| replies::write(xid, zxid, kind, &applied.result));
        let is_session_error = |error| matches!(error, ErrorCode::SessionMoved | ErrorCode::SessionExpired);
        if applied.result.as_ref().is_err_and(|failure| is_session_error(failure.error)) {
            self.close(cause, connection);
        }
    }

    /// Completes a `sync`, once everything proposed before it is delivered.
    pub(crate) fn on_synced(&mut self, cause: EventId, tag: u64) {
        let Some(connection) = self.tags.remove(&tag) else { return };
        self.complete(cause, connection, tag, replies::synced);
    }

    fn complete(
        &mut self,
        cause: EventId,
        connection: ConnectionId,
        tag: u64,
        reply: impl FnOnce(&Tree, i32, &ReplyKind) -> Bytes,
    ) {
        let state = self.connections.get_mut(&connection).expect("a closed connection has no tags");
        let has_tag =
            |pending: &&mut QueuedRequest| matches!(pending, QueuedRequest::Waiting(waiting, ..) if *waiting == tag);
        let pending = state.queue.iter_mut().find(has_tag).expect("a request waits until it is answered");
        let QueuedRequest::Waiting(_, xid, kind) = &*pending else { unreachable!("just found") };
        let frame = reply(&self.tree, *xid, kind);
        *pending = QueuedRequest::Done(frame);
        self.drain_queue_with_cause(cause, connection);
    }

    fn handle_read(&mut self, cause: EventId, connection: ConnectionId, xid: i32, request: Request) {
        let zxid = self.tree.last_zxid();
        let frame = match request {
            Request::Ping => replies::empty(xid::PING, zxid),
            Request::SetWatches { relative_zxid, data, exist, child } => {
                self.set_watches(cause, connection, Zxid(relative_zxid as u64), (data, exist, child));
                replies::empty(xid, zxid)
            }
            Request::SetWatches2 { relative_zxid, data, exist, child, persistent, recursive } => {
                self.set_watches(cause, connection, Zxid(relative_zxid as u64), (data, exist, child));
                self.set_persistent_watches(connection, &persistent, &recursive);
                replies::empty(xid, zxid)
            }
            Request::AddWatch { path, mode } => self.add_watch(connection, xid, &path, mode),
            Request::CheckWatches { path, kind } => self.check_watches(connection, xid, &path, kind),
            Request::RemoveWatches { path, kind } => self.remove_watches(connection, xid, &path, kind),
            request => {
                let credentials = &self.connections[&connection].credentials;
                replies::read(&self.tree, &mut self.watches, connection, credentials, xid, &request)
            }
        };
        self.send(cause, connection, frame);
    }
}
