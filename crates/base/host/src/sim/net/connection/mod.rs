//! Models one TCP connection as two ends and two pipes.
//!
//! Side 0 is the connecting side, and side 1 the accepting side. A side's pipe carries the frames that it sends.

mod closing;
mod end;
mod idle;
mod keepalive;
mod pipe;
mod receiving;
mod sending;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use std::task::Waker;

use slices::Slices;
use trace::{CloseReason, EventId, EventKind, FrameInfo, Name};

use super::super::node::Process;
use super::super::world::Inner;
use super::link::Link;
use crate::Framing;
use crate::network::FrameLabeler;
pub(crate) use end::End;
pub(super) use keepalive::KeepaliveStep;
use keepalive::Prober;
use pipe::Pipe;

pub(super) struct Connection {
    id: u32,
    sides: [Side; 2],
    state: RefCell<State>,
    /// The time of the last segment in either direction.
    last_traffic: Cell<u64>,
    /// The fault whose load balancer has forgotten this connection.
    dropped_by: Cell<Option<EventId>>,
}

/// The immutable properties of one side.
struct Side {
    process: Rc<Process>,
    framing: Framing,
    /// The side's outgoing link.
    link: Rc<Link>,
}

struct State {
    ends: [EndState; 2],
    pipes: [Pipe; 2],
    labeler: FrameLabeler,
}

/// The mutable state of one end, in its kernel and its process.
struct EndState {
    /// This end's latest event for the connection. Used as the cause of a close, for which the process passes none.
    last_event: EventId,
    /// The event at which the process closed this end or died.
    closed: Option<EventId>,
    /// Whether a FIN was sent or queued.
    fin_sent: bool,
    /// Whether closing sends RST even if all data has been read.
    resets_on_close: bool,
    /// The cause of the peer's FIN, once it has arrived.
    fin_received: Option<EventId>,
    /// The reason and the cause, if the connection was reset or timed out.
    broken: Option<(CloseReason, EventId)>,
    /// The event at which the kernel discarded its state of this connection.
    discarded: Option<EventId>,
    /// Whether `ConnectionClosed` was recorded.
    reported: bool,
    /// Replaces the limit of `tcp_retries2` for the data that this end sends.
    user_timeout_ns: Option<u64>,
    prober: Prober,
    queue: VecDeque<ReceivedFrame>,
    queued_bytes: usize,
    receiver: Option<Waker>,
    senders: Vec<Waker>,
}

struct ReceivedFrame {
    bytes: Slices,
    info: FrameInfo,
    sent: EventId,
}

impl EndState {
    fn new(opened: EventId, now: u64) -> EndState {
        let mut prober = Prober::default();
        prober.on_received(now);
        EndState {
            last_event: opened,
            closed: None,
            fin_sent: false,
            resets_on_close: false,
            user_timeout_ns: None,
            prober,
            fin_received: None,
            broken: None,
            discarded: None,
            reported: false,
            queue: VecDeque::new(),
            queued_bytes: 0,
            receiver: None,
            senders: Vec::new(),
        }
    }

    fn wake_senders(&mut self) {
        for waker in self.senders.drain(..) {
            waker.wake();
        }
    }

    fn wake_receiver(&mut self) {
        if let Some(waker) = self.receiver.take() {
            waker.wake();
        }
    }
}

impl Connection {
    /// Establishes a connection and returns both processes' handles.
    pub fn open(
        world: &Rc<Inner>,
        [(connector, connector_framing), (acceptor, acceptor_framing)]: [(Rc<Process>, Framing); 2],
        [forward, back]: [Rc<Link>; 2],
        cause: EventId,
    ) -> [End; 2] {
        let id = world.net.last_connection.get() + 1;
        world.net.last_connection.set(id);
        let opened = |local_node: Name, peer: Name, cause: EventId| {
            world.record(local_node, cause, EventKind::ConnectionOpened { connection: id, peer })
        };
        let (connector_name, acceptor_name) = (connector.node.name, acceptor.node.name);
        let connector_opened = opened(connector_name, acceptor_name, cause);
        let acceptor_opened = opened(acceptor_name, connector_name, connector_opened);
        let state = State {
            ends: [connector_opened, acceptor_opened].map(|opened| EndState::new(opened, world.heap.now())),
            pipes: [Pipe::new(), Pipe::new()],
            labeler: FrameLabeler::default(),
        };
        let sides = [
            Side { process: connector, framing: connector_framing, link: forward },
            Side { process: acceptor, framing: acceptor_framing, link: back },
        ];
        let connection = Rc::new(Connection {
            id,
            sides,
            state: RefCell::new(state),
            last_traffic: Cell::new(world.heap.now()),
            dropped_by: Cell::new(None),
        });
        world.net.connections.borrow_mut().insert(id, connection.clone());
        [0, 1].map(|side| End::new(connection.clone(), side))
    }

    pub fn names(&self) -> [Name; 2] {
        [self.name(0), self.name(1)]
    }

    fn name(&self, side: usize) -> Name {
        self.sides[side].process.node.name
    }

    /// Returns the cause for which the machine of `side` responds to no packets of this connection, if there is one.
    fn silenced_by(&self, world: &Inner, side: usize) -> Option<EventId> {
        let process = &self.sides[side].process;
        super::addresses::silenced_by(world, &process.node, process.address)
    }

    /// Drops the stored wakers, which keep tasks alive.
    pub fn clear(&self) {
        let mut state = self.state.borrow_mut();
        for end in &mut state.ends {
            end.receiver = None;
            end.senders.clear();
        }
    }
}
