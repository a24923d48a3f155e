//! The state that a connection's handles share with the task that reads and writes its socket.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use std::time::Duration;

use amqp::v10::{self, AmqpError, Attach, Config, DetachCause, Detachment, Disconnect, LinkId, Output, condition_name};
use host::{FrameReceiver, FrameSender, Host, Notify, Time};
use trace::{EventId, EventKind, Name};

use crate::socket::FrameQueue;
use crate::{Error, ErrorKind};

/// Everything that has arrived for a link.
#[derive(Default)]
pub struct Inbox {
    pub attached: Option<(Attach, EventId)>,
    /// Deliveries, ends of drains and outcomes.
    pub events: VecDeque<(Output, EventId)>,
    /// The response to the client's detach.
    pub confirmed: Option<(Option<v10::Error>, EventId)>,
    pub error: Option<Error>,
}

pub struct State {
    pub core: v10::Connection,
    /// The channel of the session on which links are attached.
    session: Option<u16>,
    pub inboxes: BTreeMap<LinkId, Rc<RefCell<Inbox>>>,
    pub received_frames: u64,
    /// The event that completed the handshake.
    pub opened: Option<EventId>,
    pub error: Option<Error>,
}

pub struct Shared {
    host: Host,
    pub peer: Name,
    pub state: RefCell<State>,
    /// Wakes the handles when something has arrived.
    arrived: Notify,
    pub outgoing: FrameQueue,
}

impl Shared {
    pub fn new(host: Host, peer: Name, config: Config) -> Shared {
        let state = State {
            core: v10::Connection::client(Rc::new(config), host.now() - Time::ZERO),
            session: None,
            inboxes: BTreeMap::new(),
            received_frames: 0,
            opened: None,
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

    /// Uses the core, and carries out its outputs.
    pub fn with_core<T>(&self, cause: EventId, action: impl FnOnce(&mut v10::Connection) -> T) -> T {
        let result = action(&mut self.state.borrow_mut().core);
        self.flush(cause);
        result
    }

    /// Carries out the core's outputs.
    pub fn flush(&self, cause: EventId) {
        let state = &mut *self.state.borrow_mut();
        while let outputs = state.core.take_outputs()
            && !outputs.is_empty()
        {
            for output in outputs {
                if let Output::Send(frame) = output {
                    self.outgoing.push(frame, cause);
                } else {
                    self.on_output(state, output, cause);
                    self.arrived.notify_waiters();
                }
            }
        }
    }

    fn on_output(&self, state: &mut State, output: Output, cause: EventId) {
        match output {
            Output::Open(_) => state.opened = Some(cause),
            Output::AttachRequested(link, _) => {
                state.core.refuse_link(link, v10::error(AmqpError::NotAllowed, "the client accepts no links"));
            }
            Output::Attached(link, attach) => state.update(link, |it| it.attached = Some((*attach, cause))),
            Output::Credit { link, .. } => state.core.finish_drain(link),
            Output::Delivery(link, _) | Output::Drained(link) | Output::Settled { link, .. } => {
                state.update(link, |it| it.events.push_back((output, cause)));
            }
            Output::Detached(link, detachment) => self.on_detached(state, link, detachment, cause),
            Output::DetachConfirmed(link, error) => {
                let cause = self.record_error(error.as_ref(), false, cause);
                state.update(link, |it| it.confirmed = it.error.is_none().then_some((error, cause)));
            }
            Output::Disconnect(Disconnect::ByPeer(error)) => {
                let cause = self.record_error(error.as_ref(), true, cause);
                state.fail(ErrorKind::Disconnected(Disconnect::ByPeer(error)), cause);
            }
            Output::Disconnect(Disconnect::HandshakeTimedOut) => state.fail(ErrorKind::TimedOut, cause),
            Output::Disconnect(reason) => state.fail(ErrorKind::Disconnected(reason), cause),
            Output::Send(_)
            | Output::Login(_)
            | Output::CloseRequested
            | Output::ErrorSent { .. }
            | Output::Transactional(_) => {}
        }
    }

    fn on_detached(&self, state: &mut State, link: LinkId, detachment: Detachment, cause: EventId) {
        match detachment.cause {
            // The handle gets the connection's reason, or waits for the response to its own detach.
            DetachCause::ConnectionEnded => {}
            DetachCause::Local if detachment.error.is_none() => {}
            _ => {
                let cause = self.record_error(detachment.error.as_ref(), false, cause);
                state.update(link, |it| it.error = Some(Error { kind: ErrorKind::Detached(detachment.error), cause }));
            }
        }
    }

    /// Returns the recorded event, or `cause` if there is no error.
    fn record_error(&self, error: Option<&v10::Error>, closes_connection: bool, cause: EventId) -> EventId {
        let Some(error) = error else { return cause };
        let condition = Name::new(&condition_name(&error.condition));
        let text = error.description.as_deref().unwrap_or_default().into();
        self.host.emit(cause, EventKind::AmqpError { peer: self.peer, condition, closes_connection, text })
    }

    pub fn abort(&self, cause: EventId) {
        self.state.borrow_mut().fail(ErrorKind::TimedOut, cause);
        self.with_core(cause, v10::Connection::on_socket_closed);
    }

    /// Reads, writes and runs the timers until the connection ends.
    pub async fn run(&self, sender: FrameSender, mut receiver: FrameReceiver, cause: EventId) {
        self.flush(cause);
        tokio::select! {
            biased;
            () = self.read(&mut receiver) => {}
            () = self.outgoing.write(&sender) => {}
            () = self.run_timers(cause) => {}
        }
        self.outgoing.linger(&self.host, &sender).await;
    }

    async fn read(&self, receiver: &mut FrameReceiver) {
        while self.state.borrow().error.is_none() {
            match receiver.next().await {
                Ok(frame) => {
                    self.state.borrow_mut().received_frames += 1;
                    self.with_core(frame.cause, |core| core.on_bytes(&frame.bytes, self.now()));
                }
                Err(reason) => {
                    self.state.borrow_mut().fail(ErrorKind::ConnectionLost(reason), receiver.last_event());
                    self.with_core(receiver.last_event(), v10::Connection::on_socket_closed);
                }
            }
        }
    }

    /// Returns when the connection has ended.
    async fn run_timers(&self, connected: EventId) {
        while self.state.borrow().error.is_none() {
            let next_timer = || self.state.borrow().core.next_timer().map_or(Time::NEVER, |it| Time::ZERO + it);
            let timer = next_timer();
            // Only the broker's open and the client's close make the timer earlier, and the close queues a frame.
            let moved = async {
                while next_timer() >= timer && self.state.borrow().error.is_none() {
                    tokio::select! {
                        biased;
                        () = self.arrived.notified() => {}
                        () = self.outgoing.pushed() => {}
                    }
                }
            };
            tokio::select! {
                biased;
                () = moved => {}
                () = self.host.sleep_until(timer) => {
                    let cause = self.state.borrow().opened.unwrap_or(connected);
                    self.with_core(cause, |core| core.on_timer(self.now()));
                }
            }
        }
    }

    pub fn now(&self) -> Duration {
        self.host.now() - Time::ZERO
    }
}

impl State {
    /// Requests a link, on a new session if the last one has ended or is full.
    pub fn attach(&mut self, attach: Attach, cause: EventId) -> Result<(LinkId, Rc<RefCell<Inbox>>), Error> {
        self.error.clone().map_or(Ok(()), Err)?;
        let link = self.session.and_then(|channel| self.core.attach(channel, attach.clone())).or_else(|| {
            self.session = self.core.begin_session();
            self.core.attach(self.session?, attach)
        });
        let link = link.ok_or(Error { kind: ErrorKind::NoLink, cause })?;
        Ok((link, self.inboxes.entry(link).or_default().clone()))
    }

    /// Changes a link's inbox, unless its handle has been dropped.
    fn update(&self, link: LinkId, change: impl FnOnce(&mut Inbox)) {
        if let Some(inbox) = self.inboxes.get(&link) {
            change(&mut inbox.borrow_mut());
        }
    }

    /// Ends the connection and its links. The first reason stays.
    fn fail(&mut self, kind: ErrorKind, cause: EventId) {
        let error = self.error.get_or_insert(Error { kind, cause });
        for inbox in std::mem::take(&mut self.inboxes).values() {
            inbox.borrow_mut().error.get_or_insert_with(|| error.clone());
        }
    }
}
