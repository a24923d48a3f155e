//! The ports at which programs reach a component, and the observers of their frames.

use std::rc::Rc;

use bytes::Bytes;
use host::{Framing, Host};
use trace::{EventId, Name};

use crate::program::steps::NewStepReader;
use crate::run_state::RunContext;

/// A port on which some nodes accept the connections of programs.
pub struct Listener {
    /// The nodes, whose names are host names for programs. Never empty.
    pub nodes: Vec<Name>,
    /// The port before any `new-address` fault.
    pub port: u16,
    /// The protocol of the connections.
    pub framing: Framing,
    /// Whether `localhost` is a load balancer in front of the nodes. Otherwise it leads to the first node, unless another
    /// listener has the same port.
    pub is_balanced: bool,
    /// `None` if the nodes themselves record all that a program does with them.
    pub observer: Option<NewObserver>,
    /// The reader of a broker's steps. Without one, the peer's kind or the first bytes decide the protocol.
    pub steps: Option<NewStepReader>,
    /// For a listener that every program must use, the placeholder of its address, such as `{url}`.
    pub required_address: Option<&'static str>,
}

/// Creates the observer for a process of a program.
pub type NewObserver = Rc<dyn Fn(&RunContext, &Host) -> Box<dyn Observer>>;

/// Reads the frames of one process of a program, on all its connections to one listener. Connections are identified by
/// `host::Connection::id`. Each method records the events that a built-in client would, and returns the latest or `cause`.
pub trait Observer {
    /// Notes a new connection.
    fn on_opened(&mut self, connection: u32, broker: Name, cause: EventId) -> EventId;

    /// May replace a frame before [`Observer::on_sent`] reads it.
    fn rewrite(&mut self, _connection: u32, _frame: &mut Bytes) {}

    /// Reads a frame just before it is sent.
    fn on_sent(&mut self, connection: u32, frame: &Bytes, cause: EventId) -> EventId;

    /// Reads a frame just before the program gets it.
    fn on_received(&mut self, connection: u32, frame: &Bytes, cause: EventId) -> EventId;

    /// Notes that either side has ended a connection.
    fn on_closed(&mut self, connection: u32, cause: EventId) -> EventId;
}
