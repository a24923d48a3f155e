//! One connection of a built-in service: moves its frames, numbers its requests, and checks for inactivity.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use host::{FrameReceiver, FrameSender, Host, Notify};
use plan::ActiveMqClient;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;
use trace::{EventId, Name};

use super::{Codec, Incoming, Login, Request};
use crate::link::Link;

/// The time for the login, as `wireFormat.maxInactivityDurationInitalDelay` of the Java client.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(10);

/// The sending side of a connection, which deliveries share. Requests are written in the order of the calls.
pub(super) struct Session {
    pub host: Host,
    pub broker: Name,
    codec: RefCell<Box<dyn Codec>>,
    outbox: UnboundedSender<(EventId, Bytes)>,
    last_number: Cell<u64>,
    /// The callers that wait for the response to a request.
    calls: RefCell<BTreeMap<u64, oneshot::Sender<(bool, EventId)>>>,
    aborted: Notify,
}

/// The socket of a session. Dropping it ends the session.
pub(super) struct Socket {
    session: Rc<Session>,
    sender: FrameSender,
    receiver: FrameReceiver,
    outbox: UnboundedReceiver<(EventId, Bytes)>,
    heartbeat: Option<Duration>,
}

impl Session {
    /// Tries the brokers in turn until one accepts the socket. The login is the first request of the session.
    pub async fn open(link: &mut Link, client: ActiveMqClient, cause: EventId) -> (Rc<Session>, Socket, Login) {
        let (port, framing, codec) = super::open(client);
        let host::Connection { sender, receiver, peer, .. } = link.open_next_socket(port, framing, cause).await;
        let (requests, outbox) = unbounded_channel();
        let (host, codec, (last_number, calls)) = (link.host().clone(), RefCell::new(codec), Default::default());
        let session = Rc::new(Session {
            host,
            broker: peer,
            codec,
            outbox: requests,
            last_number,
            calls,
            aborted: Notify::new(),
        });
        let (connection_id, heartbeat) = (link.connection_id(), link.heartbeat());
        let login = Login {
            client_id: link.client_id(),
            connection_id,
            credentials: link.credentials(),
            heartbeat_ms: heartbeat.map_or(0, |it| it.as_millis() as u64),
        };
        (session.clone(), Socket { session, sender, receiver, outbox, heartbeat }, login)
    }

    /// Returns the event of the response, or `None` if the broker has refused the login or has not responded in time.
    pub async fn log_in(&self, login: Login, cause: EventId) -> Option<EventId> {
        self.host.timeout(LOGIN_TIMEOUT, self.call(Request::Login(login), cause)).await.ok()?.ok()
    }

    /// A number for a request, a subscription or a transaction.
    pub fn next_number(&self) -> u64 {
        self.last_number.replace(self.last_number.get() + 1) + 1
    }

    pub fn is_open(&self) -> bool {
        !self.outbox.is_closed()
    }

    /// Closes the socket without a request.
    pub fn abort(&self) {
        self.aborted.notify_one();
    }

    /// Sends a request, to which the broker responds if it has a `number`.
    pub fn post(&self, request: Request, number: Option<u64>, cause: EventId) {
        for frame in self.codec.borrow_mut().encode(request, number) {
            // The owner of the socket handles its end.
            let _ = self.outbox.send((cause, frame));
        }
    }

    /// Sends a request at once. The future gives the event of the response, or as an error that of a refusal or `cause` if the
    /// session ends first.
    pub fn call(&self, request: Request, cause: EventId) -> impl Future<Output = Result<EventId, EventId>> + use<> {
        let (number, (sender, response)) = (self.next_number(), oneshot::channel());
        if self.is_open() {
            self.calls.borrow_mut().insert(number, sender);
        }
        self.post(request, Some(number), cause);
        async move { response.await.map_or(Err(cause), |(is_ok, event)| if is_ok { Ok(event) } else { Err(event) }) }
    }
}

impl Socket {
    /// Moves frames until the connection ends, and returns that event. `on_incoming` gets all that no caller waits for.
    pub async fn run(mut self, mut on_incoming: impl FnMut(Incoming, EventId)) -> EventId {
        let Socket { session, sender, receiver, outbox, heartbeat } = &mut self;
        // The Java client and the broker both write after a third of the period, and give up after two silent ones.
        let (host, period) = (&session.host, Cell::new(heartbeat.unwrap_or(Duration::from_secs(1 << 30))));
        let write = async {
            loop {
                match host.timeout(period.get() / 3, outbox.recv()).await {
                    Ok(Some((cause, frame))) => drop(sender.send(cause, frame).await),
                    Ok(None) => return,
                    Err(_) => session.post(Request::KeepAlive, None, host.started()),
                }
            }
        };
        let read = async {
            while let Ok(Ok(frame)) = host.timeout(2 * period.get(), receiver.next()).await {
                let incoming = session.codec.borrow_mut().decode(&frame.bytes);
                match incoming {
                    Some(Incoming::Heartbeat(ms @ 1..)) if heartbeat.is_some() => {
                        period.set(period.get().min(Duration::from_millis(ms)))
                    }
                    Some(Incoming::Response { request, is_ok }) if session.calls.borrow().contains_key(&request) => {
                        let caller = session.calls.borrow_mut().remove(&request);
                        // The caller may have timed out.
                        let _ = caller.map(|caller| caller.send((is_ok, frame.cause)));
                    }
                    Some(Incoming::Heartbeat(_)) | None => {}
                    Some(incoming) => on_incoming(incoming, frame.cause),
                }
            }
        };
        tokio::select! {
            biased;
            () = read => {}
            () = write => {}
            () = session.aborted.notified() => {}
        }
        self.receiver.last_event()
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        self.session.calls.take();
    }
}
