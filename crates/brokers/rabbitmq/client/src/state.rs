//! The state that a connection's handles share with the task that reads and writes its socket.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

use amqp::v091::{ClientConfig, ClientConnection, ClientOutput, CloseReply, Command, Disconnect, Method};
use amqp_client::socket::FrameQueue;
use host::{FrameReceiver, FrameSender, Host, Notify, Time};
use trace::{EventId, EventKind, Name};

use crate::event::Incoming;
use crate::{Error, ErrorKind, Event};

/// Everything that has arrived for a channel.
#[derive(Default)]
pub struct Inbox {
    pub events: VecDeque<(Event, EventId)>,
    /// The number of calls without a response. More than one if calls were cancelled.
    pub open_calls: u32,
    /// The response to the latest call.
    pub response: Option<(Command, EventId)>,
    pub error: Option<Error>,
    /// Whether the client has closed the channel.
    pub is_dropped: bool,
}

pub struct State {
    pub core: ClientConnection,
    pub inboxes: sorted::Map<u16, Rc<RefCell<Inbox>>>,
    /// The event that completed the handshake.
    pub opened: Option<EventId>,
    pub is_blocked: bool,
    pub error: Option<Error>,
}

pub struct Shared {
    pub host: Host,
    pub peer: Name,
    pub state: RefCell<State>,
    /// Wakes the handles when something has arrived.
    arrived: Notify,
    pub outgoing: FrameQueue,
}

impl Shared {
    pub fn new(host: Host, peer: Name, config: ClientConfig) -> Shared {
        let state = State {
            core: ClientConnection::new(config),
            inboxes: sorted::Map::new(),
            opened: None,
            is_blocked: false,
            error: None,
        };
        Shared { host, peer, state: RefCell::new(state), arrived: Notify::new(), outgoing: FrameQueue::default() }
    }

    /// Waits until `poll` returns something. Cancel-safe.
    pub async fn wait_for<T>(&self, mut poll: impl FnMut() -> Option<T>) -> T {
        loop {
            if let Some(found) = poll() {
                return found;
            }
            self.arrived.notified().await;
        }
    }

    /// Carries out the core's outputs. Call this after every use of the core.
    pub fn flush(&self, cause: EventId) {
        let state = &mut *self.state.borrow_mut();
        for output in state.core.take_outputs() {
            if state.error.is_some() {
                return;
            }
            match output {
                ClientOutput::Send(frame) => {
                    self.outgoing.push(frame, cause);
                    continue;
                }
                ClientOutput::Opened => state.opened = Some(cause),
                ClientOutput::Command(0, command) => state.on_blocked_notice(&command.method, cause),
                ClientOutput::Command(channel, command) => state.on_command(channel, command, cause),
                ClientOutput::ChannelClosed(channel, reply) => self.on_channel_closed(state, channel, reply, cause),
                ClientOutput::Disconnected(reason) => {
                    let cause = match &reason {
                        Disconnect::ByServer(reply) => self.record_exception(reply, true, cause),
                        _ => cause,
                    };
                    state.fail(Error { kind: ErrorKind::Disconnected(reason), cause });
                }
            }
            self.arrived.notify_waiters();
        }
    }

    fn on_channel_closed(&self, state: &mut State, channel: u16, reply: Option<CloseReply>, cause: EventId) {
        let inbox = state.inboxes.remove(&channel).expect("an open channel has an inbox");
        // A channel that the client closed has no handle any more.
        if let Some(reply) = reply {
            let cause = self.record_exception(&reply, false, cause);
            inbox.borrow_mut().error = Some(Error { kind: ErrorKind::ChannelClosed(reply), cause });
        }
    }

    fn record_exception(&self, reply: &CloseReply, closes_connection: bool, cause: EventId) -> EventId {
        let text = reply.text.as_str().into();
        self.host.emit(cause, EventKind::AmqpException { peer: self.peer, code: reply.code, closes_connection, text })
    }

    /// Reads, writes and sends heartbeats until the connection ends.
    pub async fn run(&self, sender: FrameSender, mut receiver: FrameReceiver, cause: EventId) {
        self.flush(cause);
        tokio::select! {
            biased;
            () = self.read(&mut receiver) => {}
            () = self.outgoing.write(&sender) => {}
            () = self.send_heartbeats() => {}
        }
        self.outgoing.linger(&self.host, &sender).await;
    }

    async fn read(&self, receiver: &mut FrameReceiver) {
        while self.state.borrow().error.is_none() {
            match receiver.next().await {
                Ok(frame) => {
                    self.state.borrow_mut().core.on_bytes(&frame.bytes, self.now());
                    self.flush(frame.cause);
                }
                Err(reason) => {
                    let error = Error { kind: ErrorKind::ConnectionLost(reason), cause: receiver.last_event() };
                    self.state.borrow_mut().fail(error);
                    self.arrived.notify_waiters();
                }
            }
        }
    }

    /// Returns when the broker has missed its heartbeats.
    async fn send_heartbeats(&self) {
        let opened = self.wait_for(|| self.state.borrow().opened).await;
        while self.state.borrow().error.is_none() {
            let Some(timer) = self.state.borrow().core.next_timer() else { return std::future::pending().await };
            self.host.sleep_until(Time::ZERO + timer).await;
            self.state.borrow_mut().core.on_timer(self.now());
            self.flush(opened);
        }
    }

    fn now(&self) -> Duration {
        self.host.now() - Time::ZERO
    }
}

impl State {
    fn on_command(&mut self, channel: u16, command: Command, cause: EventId) {
        let mut inbox = self.inboxes.get(&channel).expect("an open channel has an inbox").borrow_mut();
        match Incoming::from(command) {
            Incoming::Event(event) => inbox.events.push_back((event, cause)),
            Incoming::Response(response) => {
                inbox.open_calls = inbox.open_calls.saturating_sub(1);
                inbox.response = (inbox.open_calls == 0).then_some((response, cause));
            }
        }
    }

    fn on_blocked_notice(&mut self, method: &Method, cause: EventId) {
        self.is_blocked = matches!(method, Method::ConnectionBlocked { .. });
        for inbox in self.inboxes.values() {
            inbox.borrow_mut().events.push_back((Event::Blocked(self.is_blocked), cause));
        }
    }

    fn fail(&mut self, error: Error) {
        for inbox in std::mem::take(&mut self.inboxes).values() {
            inbox.borrow_mut().error = Some(error.clone());
        }
        self.error = Some(error);
    }
}
