//! The store's process. One task handles all requests in order, so no write overlaps a change of the lock.

use std::time::Duration;

use host::{Connection, Host, Listener, LocalBoxFuture, Time};
use tokio::sync::mpsc;
use trace::{CloseReason, EventId, EventKind, Name};

use crate::files;
use crate::lock::{Lock, USER_TIMEOUT};
use crate::lock_file::{self, LockFile};
use crate::protocol::{Operation, RENEW_INTERVAL, Request, Response, store_framing};

/// The name of the store's node.
pub const STORE_NODE: &str = "store-1";
/// The store's default port, which is that of NFS.
pub const STORE_PORT: u16 = 2049;

/// The configuration of the store.
#[derive(Clone, Copy, Debug)]
pub struct StoreConfig {
    /// The port on which the store accepts brokers.
    pub port: u16,
    /// The time for which an unreachable holder keeps the lock, and the grace period after a restart of the store.
    pub lease: Duration,
    /// Whether the lock is reserved for its stored holder at the start. False only if that broker is known to have ended.
    pub has_grace_period: bool,
}

impl Default for StoreConfig {
    /// The lease is that of Linux's NFS server, 90 s.
    fn default() -> StoreConfig {
        StoreConfig { port: STORE_PORT, lease: Duration::from_secs(90), has_grace_period: true }
    }
}

/// Runs the store for as long as its process lives. The process buffers nothing, so it needs no clean shutdown.
pub fn run_store(host: Host, config: StoreConfig) -> LocalBoxFuture<()> {
    run(host, config, false)
}

/// As [`run_store`], but on real sockets it serves only the nodes of its own process. The store's protocol has no login.
pub fn run_private_store(host: Host, config: StoreConfig) -> LocalBoxFuture<()> {
    run(host, config, true)
}

fn run(host: Host, config: StoreConfig, is_private: bool) -> LocalBoxFuture<()> {
    Box::pin(async move {
        let exit = |error: &str, message: String| {
            let kind = EventKind::FatalError { error: Name::new(error), message: message.into() };
            host.exit(host.emit(host.started(), kind));
        };
        let file = match LockFile::read(&host.disk()) {
            Ok(file) => file,
            Err(error) => {
                return exit(
                    "data-file-failed",
                    format!("cannot use {}: {error}", host.disk().location(lock_file::PATH)),
                );
            }
        };
        let listener = match host.listen(config.port, store_framing()).await {
            Ok(listener) => listener,
            Err(error) => return exit("bind-failed", format!("could not listen on port {}: {error}", config.port)),
        };
        let holder = file.holder.clone().filter(|_| config.has_grace_period);
        let lock = Lock::new(config.lease, file.epoch, holder, host.now());
        Server { host: host.clone(), lock, file, cause: host.started() }.run(listener, is_private).await;
    })
}

struct Input {
    connection: u32,
    peer: Name,
    cause: EventId,
    content: Result<Request, CloseReason>,
    responses: mpsc::Sender<(EventId, Response)>,
}

struct Server {
    host: Host,
    lock: Lock,
    file: LockFile,
    cause: EventId,
}

impl Server {
    async fn run(mut self, listener: Listener, is_private: bool) {
        let (inputs, mut inbox) = mpsc::channel(64);
        let (host, mut holder_closed) = (self.host.clone(), self.cause);
        self.host.spawn("store-listener", async move {
            loop {
                let connection = listener.accept().await;
                if is_private && host::is_external(connection.peer) {
                    let reason = "the store serves only its brokers; connect to a port of the ready block".into();
                    host.emit(
                        connection.receiver.last_event(),
                        EventKind::ClientDropped { peer: connection.peer, reason },
                    );
                    continue;
                }
                host.spawn("store-connection", serve(host.clone(), connection, inputs.clone()));
            }
        });
        loop {
            let (expiry, reason) = self.lock.expiry().unwrap_or((Time::NEVER, ""));
            let input = tokio::select! {
                biased;
                Some(input) = inbox.recv() => Some(input),
                () = self.host.sleep_until(expiry), if expiry != Time::NEVER => None,
            };
            let Some(Input { connection, peer, cause, content, responses }) = input else {
                self.cause = holder_closed;
                self.release(reason).await;
                continue;
            };
            self.cause = cause;
            match content {
                Ok(request) => {
                    let response = self.handle(request, connection, peer).await;
                    // Only a client that is gone, or that has several requests in flight, has no room for the response.
                    let _ = responses.try_send((self.cause, response));
                }
                Err(reason) => {
                    if self.lock.is_held_by(connection) {
                        holder_closed = cause;
                    }
                    self.lock.on_closed(connection, reason, self.host.now());
                }
            }
        }
    }

    async fn handle(&mut self, request: Request, connection: u32, peer: Name) -> Response {
        match request {
            Request::Renew => Response::Renew,
            Request::Acquire { node } => self.acquire(node, connection).await,
            Request::Reclaim { node, epoch } => {
                if !self.lock.reclaim(node.clone(), epoch, connection) {
                    return Response::Denied;
                }
                self.report(&node, true, "reclaimed");
                Response::Granted { epoch }
            }
            Request::File { operation, needs_lock } => {
                match self.lock.holder().filter(|_| self.lock.is_held_by(connection)).map(Name::bounded) {
                    None if needs_lock => Response::Denied,
                    holder => self.execute(operation, holder.unwrap_or(peer)).await,
                }
            }
        }
    }

    async fn execute(&mut self, operation: Operation, writer: Name) -> Response {
        let disk = self.host.disk();
        let mut on_change = |bytes| self.cause = self.host.emit(self.cause, EventKind::StoreWritten { writer, bytes });
        let syncs = matches!(operation, Operation::Write { syncs: true, .. });
        let result = files::execute(&disk, operation, &mut on_change).await;
        if syncs && result.is_ok() && self.host.traces_preconditions() {
            self.host.emit(self.cause, EventKind::StoreFlushed { writer });
        }
        result.map_or_else(|it| Response::failed(&it), Response::Done)
    }

    async fn acquire(&mut self, node: String, connection: u32) -> Response {
        if !(1..=lock_file::MAX_NAME).contains(&node.len()) {
            let reason = format!("a node's name has 1 to {} bytes", lock_file::MAX_NAME);
            return Response::Failed { is_full: false, reason };
        }
        // As in NFSv4, a new instance of a client ends the state of the earlier one.
        if self.lock.holder() == Some(&node) {
            self.release("released").await;
        }
        if self.lock.holder().is_some() {
            return Response::Denied;
        }
        if let Err(error) = self.file.write(&self.host.disk(), self.lock.epoch + 1, Some(&node)).await {
            return Response::failed(&error);
        }
        self.report(&node, true, "acquired");
        self.lock.grant(node, connection);
        Response::Granted { epoch: self.lock.epoch }
    }

    async fn release(&mut self, reason: &str) {
        let Some(node) = self.lock.release() else { return };
        self.report(&node, false, reason);
        // If this write fails, a restart of the store only has a needless grace period.
        let _ = self.file.write(&self.host.disk(), self.lock.epoch, None).await;
    }

    fn report(&mut self, node: &str, held: bool, reason: &str) {
        let kind = EventKind::StoreLockChanged { holder: Name::bounded(node), held, reason: Name::new(reason) };
        self.cause = self.host.emit(self.cause, kind);
    }
}

/// Moves the frames of one connection.
async fn serve(host: Host, Connection { sender, mut receiver, peer, id }: Connection, inputs: mpsc::Sender<Input>) {
    sender.set_user_timeout(USER_TIMEOUT);
    let (responses, mut outbox) = mpsc::channel(2);
    let opened = receiver.last_event();
    let writing = async {
        loop {
            let next = host.timeout(RENEW_INTERVAL, outbox.recv()).await;
            let (cause, response) = next.ok().flatten().unwrap_or((opened, Response::Renew));
            // The receiving half reports the end of the connection.
            let _ = sender.send(cause, response.encode()).await;
        }
    };
    let reading = async {
        loop {
            let (cause, content) = match receiver.next().await {
                Ok(frame) => (frame.cause, Request::decode(&frame.bytes).ok_or(CloseReason::BadFrame)),
                Err(reason) => (receiver.last_event(), Err(reason)),
            };
            if content == Ok(Request::Renew) {
                continue;
            }
            let is_last = content.is_err();
            let input = Input { connection: id, peer, cause, content, responses: responses.clone() };
            if inputs.send(input).await.is_err() || is_last {
                return;
            }
        }
    };
    tokio::select! {
        biased;
        () = reading => {}
        () = writing => {}
    }
}
