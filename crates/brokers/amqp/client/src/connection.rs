//! The handle of a connection.

use std::rc::Rc;
use std::time::Duration;

use amqp::v10::{Attach, Config, Open, Role, SenderSettleMode, Source, Target, Value, attach_request};
use host::{Address, BoxFuture, Host};
use trace::{EventId, Name};

use crate::link::Link;
use crate::socket::CancelOnDrop;
use crate::state::Shared;
use crate::{Error, ErrorKind, Receiver, Sender, framing};

/// An open connection. Cheap to clone. When the last clone and the last link are dropped, the socket is closed without a handshake.
#[derive(Clone)]
pub struct Connection {
    pub(crate) shared: Rc<Shared>,
    _task: Rc<CancelOnDrop>,
}

impl Connection {
    /// Connects, logs in and opens the connection, all within `timeout`, which replaces the configured handshake timeout. Cancel-safe.
    ///
    /// # Errors
    /// If the broker cannot be reached in time, or refuses the client. A broker that refuses without announcing it in its open
    /// fails the next call instead.
    pub fn open(
        host: &Host,
        to: Address,
        config: Config,
        timeout: Duration,
        cause: EventId,
    ) -> BoxFuture<'_, Result<Connection, Error>> {
        Box::pin(async move {
            let open = async {
                let socket = host.connect(to, framing(), cause).await;
                let socket = socket.map_err(|failure| Error { kind: ErrorKind::Connect(failure), cause })?;
                Connection::open_on(host, socket, config, timeout).await
            };
            host.timeout(timeout, open).await.unwrap_or(Err(Error { kind: ErrorKind::TimedOut, cause }))
        })
    }

    /// Like [`Connection::open`], on a socket that is connected with [`framing`]. Cancel-safe.
    ///
    /// # Errors
    /// If the broker does not respond in time, or refuses the client.
    pub fn open_on(
        host: &Host,
        socket: host::Connection,
        config: Config,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Connection, Error>> {
        let config = Config { handshake_timeout: timeout, defers_detach: false, defers_close: false, ..config };
        Box::pin(Connection::handshake(host, socket, config))
    }

    async fn handshake(host: &Host, socket: host::Connection, config: Config) -> Result<Connection, Error> {
        let shared = Rc::new(Shared::new(host.clone(), socket.peer, config));
        let task = host.spawn("amqp-connection", {
            let (shared, cause) = (shared.clone(), socket.receiver.last_event());
            async move { shared.run(socket.sender, socket.receiver, cause).await }
        });
        let connection = Connection { shared: shared.clone(), _task: Rc::new(CancelOnDrop(task)) };
        let result = || {
            let state = shared.state.borrow();
            let is_accepted = state.core.peer_open().is_some_and(|open| !announces_refusal(open));
            state.error.clone().map(Err).or(is_accepted.then_some(Ok(())))
        };
        shared.wait_for(result).await.map(|()| connection)
    }

    /// The node at the other end. For a real broker in another program, its address.
    pub fn peer(&self) -> Name {
        self.shared.peer
    }

    /// The broker's open, with its limits, capabilities and properties.
    pub fn peer_open(&self) -> Open {
        self.shared.state.borrow().core.peer_open().expect("a handle exists only after the handshake").clone()
    }

    /// The event that completed the handshake.
    pub fn opened(&self) -> EventId {
        self.shared.state.borrow().opened.expect("a handle exists only after the handshake")
    }

    /// The size of the frames that the socket has not taken yet.
    pub fn unsent_bytes(&self) -> usize {
        self.shared.outgoing.bytes()
    }

    /// The number of frames that the broker has sent, empty ones included.
    pub fn received_frames(&self) -> u64 {
        self.shared.state.borrow().received_frames
    }

    /// Attaches a sender whose messages get outcomes. A target without an address leaves the choice to each message's `to`.
    ///
    /// # Errors
    /// If the broker refuses the link, or the connection has ended.
    pub fn sender(&self, name: &str, target: Target, cause: EventId) -> BoxFuture<'_, Result<Sender, Error>> {
        self.attach_sender(attach_request(name, Role::Sender, Some(Source::default()), Some(target)), cause)
    }

    /// Attaches a sender whose messages are pre-settled, and get no outcomes.
    ///
    /// # Errors
    /// If the broker refuses the link, or the connection has ended.
    pub fn presettled_sender(
        &self,
        name: &str,
        target: Target,
        cause: EventId,
    ) -> BoxFuture<'_, Result<Sender, Error>> {
        let attach = attach_request(name, Role::Sender, Some(Source::default()), Some(target));
        self.attach_sender(Attach { snd_settle_mode: SenderSettleMode::Settled, ..attach }, cause)
    }

    /// Attaches a receiver, which has no credit yet. With the container id, `name` identifies a durable subscription.
    ///
    /// # Errors
    /// If the broker refuses the link, or the connection has ended.
    pub fn receiver(&self, name: &str, source: Source, cause: EventId) -> BoxFuture<'_, Result<Receiver, Error>> {
        self.attach_receiver(attach_request(name, Role::Receiver, Some(source), Some(Target::default())), cause)
    }

    /// Attaches a sender with any attach, such as a changed [`attach_request`]. Cancel-safe.
    ///
    /// # Errors
    /// If the broker refuses the link, or the connection has ended.
    pub fn attach_sender(&self, attach: Attach, cause: EventId) -> BoxFuture<'_, Result<Sender, Error>> {
        Box::pin(async move { Link::attach(self, Attach { role: Role::Sender, ..attach }, cause).await.map(Sender) })
    }

    /// Attaches a receiver with any attach, such as a changed [`attach_request`]. Cancel-safe.
    ///
    /// # Errors
    /// If the broker refuses the link, or the connection has ended.
    pub fn attach_receiver(&self, attach: Attach, cause: EventId) -> BoxFuture<'_, Result<Receiver, Error>> {
        Box::pin(
            async move { Link::attach(self, Attach { role: Role::Receiver, ..attach }, cause).await.map(Receiver) },
        )
    }

    /// Sends close after all earlier frames, and waits for the end of the connection.
    pub fn close(&self, cause: EventId) -> BoxFuture<'_, Error> {
        self.shared.with_core(cause, |core| core.close(None, self.shared.now()));
        self.closed()
    }

    /// Gives a silent broker up: ends the connection without a close, and fails its links with [`ErrorKind::TimedOut`].
    pub fn abort(&self, cause: EventId) {
        self.shared.abort(cause);
    }

    /// Waits for the end of the connection, and returns the reason. Cancel-safe.
    pub fn closed(&self) -> BoxFuture<'_, Error> {
        Box::pin(self.shared.wait_for(|| self.shared.state.borrow().error.clone()))
    }
}

/// Whether a close with the reason follows this open.
fn announces_refusal(open: &Open) -> bool {
    let flag = open.properties.as_ref().and_then(|it| it.get("amqp:connection-establishment-failed"));
    flag == Some(&Value::Bool(true))
}
