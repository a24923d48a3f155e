//! The handle of a connection.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use amqp::v091::ClientConfig;
use amqp_client::socket::CancelOnDrop;
use host::{Address, BoxFuture, Host};
use trace::{EventId, Name};

use crate::state::{Inbox, Shared};
use crate::{Channel, Error, ErrorKind, framing};

/// An open connection. Cheap to clone. When the last clone and the last channel are dropped, the socket is closed without a handshake.
#[derive(Clone)]
pub struct Connection {
    pub(crate) shared: Rc<Shared>,
    _task: Rc<CancelOnDrop>,
}

impl Connection {
    /// Connects, logs in and opens the virtual host, all within `timeout`. Cancel-safe.
    ///
    /// # Errors
    /// If the broker cannot be reached in time, or refuses the client.
    pub fn open(
        host: &Host,
        to: Address,
        config: ClientConfig,
        timeout: Duration,
        cause: EventId,
    ) -> BoxFuture<'_, Result<Connection, Error>> {
        Box::pin(async move {
            let opened = host.timeout(timeout, Connection::handshake(host, to, config, cause)).await;
            opened.unwrap_or(Err(Error { kind: ErrorKind::TimedOut, cause }))
        })
    }

    async fn handshake(host: &Host, to: Address, config: ClientConfig, cause: EventId) -> Result<Connection, Error> {
        let socket = host.connect(to, framing(), cause).await;
        let socket = socket.map_err(|failure| Error { kind: ErrorKind::Connect(failure), cause })?;
        let shared = Rc::new(Shared::new(host.clone(), socket.peer, config));
        let task = host.spawn("amqp-connection", {
            let (shared, cause) = (shared.clone(), socket.receiver.last_event());
            async move { shared.run(socket.sender, socket.receiver, cause).await }
        });
        let connection = Connection { shared: shared.clone(), _task: Rc::new(CancelOnDrop(task)) };
        let result = || {
            let state = shared.state.borrow();
            state.error.clone().map(Err).or(state.opened.map(Ok))
        };
        shared.wait_for(result).await.map(|_| connection)
    }

    /// The node at the other end. For a real broker in another program, its address.
    pub fn peer(&self) -> Name {
        self.shared.peer
    }

    /// The event that completed the handshake.
    pub fn opened(&self) -> EventId {
        self.shared.state.borrow().opened.expect("a handle exists only after the handshake")
    }

    /// Whether the broker has sent Connection.Blocked, and no Connection.Unblocked since.
    pub fn is_blocked(&self) -> bool {
        self.shared.state.borrow().is_blocked
    }

    /// The size of the frames that the socket has not taken yet. Sending never waits, so a publisher must limit this number.
    pub fn unsent_bytes(&self) -> usize {
        self.shared.outgoing.bytes()
    }

    /// Opens a channel. Cancel-safe.
    ///
    /// # Errors
    /// If the connection has ended, or has no free channel number.
    pub fn open_channel(&self, cause: EventId) -> BoxFuture<'_, Result<Channel, Error>> {
        Box::pin(async move {
            let channel = self.request_channel(cause)?;
            self.shared.flush(cause);
            channel.response().await.map(|_| channel)
        })
    }

    fn request_channel(&self, cause: EventId) -> Result<Channel, Error> {
        let mut state = self.shared.state.borrow_mut();
        state.error.clone().map_or(Ok(()), Err)?;
        let number = state.core.open_channel().ok_or(Error { kind: ErrorKind::NoChannel, cause })?;
        let inbox = Rc::new(RefCell::new(Inbox { open_calls: 1, ..Inbox::default() }));
        state.inboxes.insert(number, inbox.clone());
        Ok(Channel::new(self.clone(), number, inbox, cause))
    }

    /// Sends Connection.Close after all earlier frames, and waits for the end of the connection.
    pub fn close(&self, cause: EventId) -> BoxFuture<'_, Error> {
        self.shared.state.borrow_mut().core.close();
        self.shared.flush(cause);
        self.closed()
    }

    /// Waits for the end of the connection, and returns the reason. Cancel-safe.
    pub fn closed(&self) -> BoxFuture<'_, Error> {
        Box::pin(self.shared.wait_for(|| self.shared.state.borrow().error.clone()))
    }
}
