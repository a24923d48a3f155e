//! The ZooKeeper client. A background task keeps one session alive at a time.

mod calls;
mod task;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;

use bytes::Bytes;
use host::{Address, Host, Notify};
use thiserror::Error;
use tokio::sync::oneshot;
use trace::EventId;
use wire::jute::{self, Operation, OperationResult, Request, Response};

use crate::types::{CreateMode, Created, ErrorCode, Op, OpResult, Stat, WatchKind};
use calls::{Call, WatchRegistration};

/// The error of a client call.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum ZkError {
    /// The ensemble rejected the request; nothing changed.
    #[error("{0}")]
    Refused(ErrorCode),
    /// An operation of a multi failed; nothing changed.
    #[error("operation {index} of a multi: {error}")]
    Multi {
        /// The index of the failed operation.
        index: usize,
        /// The error of that operation.
        error: ErrorCode,
    },
    /// The session expired before the call was sent.
    #[error("the session expired")]
    SessionExpired,
    /// The connection broke before the reply arrived. A write may or may not have taken effect.
    #[error("the connection broke before the answer came")]
    ConnectionLoss,
    /// The client was closed.
    #[error("the client is closed")]
    Closed,
}

#[allow(non_upper_case_globals, reason = "they are used, and matched, as variants")]
impl ZkError {
    /// No such znode, or its parent is missing.
    pub const NoNode: ZkError = ZkError::Refused(ErrorCode::NoNode);
    /// A znode with that path already exists.
    pub const NodeExists: ZkError = ZkError::Refused(ErrorCode::NodeExists);
    /// The znode's version is not the expected one.
    pub const BadVersion: ZkError = ZkError::Refused(ErrorCode::BadVersion);
    /// The znode has children.
    pub const NotEmpty: ZkError = ZkError::Refused(ErrorCode::NotEmpty);
    /// The session is attached to another member now. Callers see [`ZkError::ConnectionLoss`] instead: the client reconnects.
    pub const SessionMoved: ZkError = ZkError::Refused(ErrorCode::SessionMoved);
}

/// A call's result, with the zxid and trace event of the reply.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Reply<T> {
    /// The call's return value.
    pub value: T,
    /// For a write, the zxid of its transaction. For a read, the last zxid that the member had applied.
    pub zxid: u64,
    /// The event that delivered the reply frame.
    pub cause: EventId,
}

impl<T> Reply<T> {
    fn map<U>(self, map: impl FnOnce(T) -> U) -> Reply<U> {
        Reply { value: map(self.value), zxid: self.zxid, cause: self.cause }
    }
}

/// A watch notification, or a change in the state of the connection or session.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ClientEvent {
    /// A watch fired. Watches are one-shot, so it is no longer set.
    Watch {
        /// The watched path.
        path: String,
        /// The type of the event.
        kind: WatchKind,
        /// The trace event that records the notification.
        cause: EventId,
    },
    /// The client is connected and has a session.
    Connected {
        /// The session id.
        session: u64,
        /// Whether the session is new. If so, the ephemerals and watches of any earlier session are gone.
        new: bool,
        /// The trace event that records the established session.
        cause: EventId,
    },
    /// The connection broke. The session may still be alive.
    Disconnected {
        /// The event that revealed the failure.
        cause: EventId,
    },
    /// The ensemble reported that the session expired. The client opens a new one next.
    SessionExpired {
        /// The id of the expired session.
        session: u64,
        /// The trace event that records the lost session.
        cause: EventId,
    },
}

struct Shared {
    host: Host,
    servers: Vec<Address>,
    timeout_ms: u32,
    session: Cell<u64>,
    closed: Cell<bool>,
    calls: RefCell<VecDeque<Call>>,
    events: RefCell<VecDeque<ClientEvent>>,
    /// Notified when a call is queued or the client is closed.
    wake_task: Notify,
    /// Notified when an event is queued.
    event_ready: Notify,
    /// Whether the background task has exited. If it was connected, it has also closed the session.
    ended: Cell<bool>,
    /// Notified when `ended` is set.
    ended_signal: Notify,
}

impl Shared {
    fn push_event(&self, event: ClientEvent) {
        self.events.borrow_mut().push_back(event);
        self.event_ready.notify_one();
    }
}

/// A client of an ensemble. Clones share the session.
///
/// Calls made while disconnected wait for a connection, and fail only if the session turns out to have expired. Calls
/// in flight when the connection breaks fail with [`ZkError::ConnectionLoss`]. Calls complete in the order they were
/// made.
///
/// Any call can fail with the session errors: [`ZkError::ConnectionLoss`], [`ZkError::SessionExpired`] and
/// [`ZkError::Closed`].
#[derive(Clone)]
pub struct Client(Rc<Shared>);

impl Client {
    /// Starts a client that tries `servers` in random order. The session expires after `session_timeout_ms` without
    /// contact. The ensemble clamps this timeout, by default to between 2 and 20 ticks.
    ///
    /// # Panics
    /// If there are no servers.
    pub fn connect(host: Host, servers: Vec<Address>, session_timeout_ms: u32) -> Client {
        assert!(!servers.is_empty(), "a client needs a server to connect to");
        let shared = Rc::new(Shared {
            host: host.clone(),
            servers,
            timeout_ms: session_timeout_ms,
            session: Cell::new(0),
            closed: Cell::new(false),
            calls: RefCell::default(),
            events: RefCell::default(),
            wake_task: Notify::new(),
            event_ready: Notify::new(),
            ended: Cell::new(false),
            ended_signal: Notify::new(),
        });
        host.spawn("zookeeper-client", task::run(Rc::clone(&shared)));
        Client(shared)
    }

    /// Creates a znode.
    ///
    /// # Errors
    /// `NodeExists`, `NoNode` (for the parent), `NoChildrenForEphemerals`, `BadArguments`, or a session error.
    pub async fn create(
        &self,
        cause: EventId,
        path: &str,
        data: Bytes,
        mode: CreateMode,
    ) -> Result<Reply<Created>, ZkError> {
        let operation = operation(Op::Create { path: path.into(), data, mode });
        let reply = self.call(cause, Request::Write(operation), None).await?;
        let czxid = reply.zxid;
        reply.extract(|response| match response {
            Response::Write(OperationResult::Create { path }) => Some(Created { path, czxid }),
            _ => None,
        })
    }

    /// Deletes a znode if it has this version. The version -1 matches any.
    ///
    /// # Errors
    /// `NoNode`, `BadVersion`, `NotEmpty`, or a session error.
    pub async fn delete(&self, cause: EventId, path: &str, version: i32) -> Result<Reply<()>, ZkError> {
        let operation = operation(Op::Delete { path: path.into(), version });
        let reply = self.call(cause, Request::Write(operation), None).await?;
        reply.extract(|response| matches!(response, Response::Write(OperationResult::Delete)).then_some(()))
    }

    /// Replaces a znode's data if it has this version, and returns the new stat. The version -1 matches any.
    ///
    /// # Errors
    /// `NoNode`, `BadVersion`, or a session error.
    pub async fn set_data(
        &self,
        cause: EventId,
        path: &str,
        data: Bytes,
        version: i32,
    ) -> Result<Reply<Stat>, ZkError> {
        let operation = operation(Op::SetData { path: path.into(), data, version });
        let reply = self.call(cause, Request::Write(operation), None).await?;
        reply.extract(|response| match response {
            Response::Write(OperationResult::SetData { stat }) => Some(stat.into()),
            _ => None,
        })
    }

    /// Returns a znode's data and stat. The watch fires when the znode is changed or deleted.
    ///
    /// # Errors
    /// `NoNode` (no watch is set then), or a session error.
    pub async fn get_data(&self, cause: EventId, path: &str, watch: bool) -> Result<Reply<(Bytes, Stat)>, ZkError> {
        let request = Request::GetData { path: path.into(), watch };
        let reply = self.call(cause, request, watch.then(|| WatchRegistration::Data(path.into()))).await?;
        reply.extract(|response| match response {
            Response::GetData { data, stat } => Some((data.unwrap_or_default(), stat.into())),
            _ => None,
        })
    }

    /// Returns a znode's stat, if it exists. The watch fires when the znode is created, changed or deleted.
    ///
    /// # Errors
    /// A session error.
    pub async fn exists(&self, cause: EventId, path: &str, watch: bool) -> Result<Reply<Option<Stat>>, ZkError> {
        let request = Request::Exists { path: path.into(), watch };
        let reply = self.submit(cause, request, watch.then(|| WatchRegistration::Exists(path.into()))).await?;
        match &reply.value {
            Err(ErrorCode::NoNode) => Ok(reply.map(|_| None)),
            Err(error) => Err(ZkError::Refused(*error)),
            Ok(Response::Exists { stat }) => {
                let stat = (*stat).into();
                Ok(reply.map(|_| Some(stat)))
            }
            Ok(_) => Err(ZkError::Refused(ErrorCode::Marshalling)),
        }
    }

    /// Returns the sorted names of a znode's children, and its stat. The watch fires when a child is created or
    /// deleted, or when the znode itself is deleted.
    ///
    /// # Errors
    /// `NoNode` (no watch is set then), or a session error.
    pub async fn get_children(
        &self,
        cause: EventId,
        path: &str,
        watch: bool,
    ) -> Result<Reply<(Vec<String>, Stat)>, ZkError> {
        let request = Request::GetChildren2 { path: path.into(), watch };
        let reply = self.call(cause, request, watch.then(|| WatchRegistration::Children(path.into()))).await?;
        reply.extract(|response| match response {
            Response::GetChildren2 { mut children, stat } => {
                sorted::sort(&mut children);
                Some((children, stat.into()))
            }
            _ => None,
        })
    }

    /// Applies the operations atomically.
    ///
    /// # Errors
    /// [`ZkError::Multi`] with the first operation that failed, or a session error.
    pub async fn multi(&self, cause: EventId, operations: Vec<Op>) -> Result<Reply<Vec<OpResult>>, ZkError> {
        let request = Request::Multi(operations.into_iter().map(operation).collect());
        let reply = self.call(cause, request, None).await?;
        let zxid = reply.zxid;
        let reply =
            reply.extract(|response| if let Response::Multi(results) = response { Some(results) } else { None })?;
        // Operations before the failed one report 0, and those after it `RuntimeInconsistency`.
        let first_error = reply.value.iter().enumerate().find_map(|(index, result)| match result {
            OperationResult::Error(0) => None,
            OperationResult::Error(code) => Some((index, ErrorCode::from_code(*code))),
            _ => None,
        });
        if let Some((index, error)) = first_error {
            return Err(ZkError::Multi { index, error });
        }
        let results: Option<Vec<OpResult>> = reply.value.iter().map(|result| op_result(result, zxid)).collect();
        let results = results.ok_or(ZkError::Refused(ErrorCode::Marshalling))?;
        Ok(reply.map(|_| results))
    }

    /// Waits until the connected member has applied every transaction that the leader has committed.
    ///
    /// # Errors
    /// A session error.
    pub async fn sync(&self, cause: EventId, path: &str) -> Result<Reply<()>, ZkError> {
        let reply = self.call(cause, Request::Sync { path: path.into() }, None).await?;
        reply.extract(|response| matches!(response, Response::Sync { .. }).then_some(()))
    }

    /// The id of the latest session, or 0 before the first. The session may have expired without the client knowing.
    pub fn session_id(&self) -> u64 {
        self.0.session.get()
    }

    /// Waits for the next event. Only one task may consume events.
    pub async fn next_event(&self) -> ClientEvent {
        loop {
            let event = self.0.events.borrow_mut().pop_front();
            if let Some(event) = event {
                return event;
            }
            self.0.event_ready.notified().await;
        }
    }

    /// Stops the client, and closes the session if connected. Pending and later calls fail with [`ZkError::Closed`].
    pub fn close(&self) {
        self.0.closed.set(true);
        self.0.wake_task.notify_one();
    }

    /// Waits until a closed client has shut down. A process that exits earlier leaves its session to expire. Only one
    /// task may wait.
    pub async fn ended(&self) {
        while !self.0.ended.get() {
            self.0.ended_signal.notified().await;
        }
    }

    /// Queues a request and waits for the reply, which may carry an error code.
    async fn submit(
        &self,
        cause: EventId,
        request: Request,
        watch: Option<WatchRegistration>,
    ) -> Result<Reply<Result<Response, ErrorCode>>, ZkError> {
        if self.0.closed.get() {
            return Err(ZkError::Closed);
        }
        let (reply, reply_receiver) = oneshot::channel();
        self.0.calls.borrow_mut().push_back(Call { cause, request, watch, reply });
        self.0.wake_task.notify_one();
        reply_receiver.await.unwrap_or(Err(ZkError::Closed))
    }

    async fn call(
        &self,
        cause: EventId,
        request: Request,
        watch: Option<WatchRegistration>,
    ) -> Result<Reply<Response>, ZkError> {
        let reply = self.submit(cause, request, watch).await?;
        let Reply { value, zxid, cause } = reply;
        let value = value.map_err(ZkError::Refused)?;
        Ok(Reply { value, zxid, cause })
    }
}

impl Reply<Response> {
    /// Extracts the expected response type. Any other type is a server bug, and fails with `Marshalling`.
    fn extract<T>(self, select: impl FnOnce(Response) -> Option<T>) -> Result<Reply<T>, ZkError> {
        let Reply { value, zxid, cause } = self;
        let value = select(value).ok_or(ZkError::Refused(ErrorCode::Marshalling))?;
        Ok(Reply { value, zxid, cause })
    }
}

fn operation(op: Op) -> Operation {
    match op {
        Op::Create { path, data, mode } => {
            Operation::Create { path, data: Some(data), acl: jute::Acl::open(), flags: mode.flag() }
        }
        Op::Delete { path, version } => Operation::Delete { path, version },
        Op::SetData { path, data, version } => Operation::SetData { path, data: Some(data), version },
        Op::Check { path, version } => Operation::Check { path, version },
    }
}

fn op_result(result: &OperationResult, zxid: u64) -> Option<OpResult> {
    Some(match result {
        OperationResult::Create { path } | OperationResult::Create2 { path, .. } => {
            OpResult::Created(Created { path: path.clone(), czxid: zxid })
        }
        OperationResult::Delete => OpResult::Deleted,
        OperationResult::SetData { stat } => OpResult::Set((*stat).into()),
        OperationResult::Check => OpResult::Checked,
        OperationResult::Error(_) => return None,
    })
}
