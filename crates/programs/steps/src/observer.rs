//! The interface through which a broker's harness reads a program's frames.

use bytes::Bytes;
use trace::{EventId, Name};

/// Reads the frames of one process of a program, on all its connections to one listener. Connections are identified by
/// `host::Connection::id`. Each method records the events that a built-in client would, and returns the latest or `cause`.
pub trait Observer {
    /// Notes a new connection.
    fn on_opened(&mut self, connection: u32, broker: Name, cause: EventId) -> EventId;

    /// May replace a frame before [`Observer::on_sent`] reads it.
    fn rewrite(&mut self, _connection: u32, _frame: &mut Bytes) {}

    /// Reads a frame just before it is sent.
    fn on_sent(&mut self, connection: u32, frame: &Bytes, cause: EventId) -> EventId;

    /// Lets the fault `error-response` act on a frame that [`Observer::on_sent`] has read. Returns the bytes that the broker gets.
    fn intercept_sent(&mut self, _connection: u32, _broker: Name, frame: &Bytes) -> Option<Bytes> {
        Some(frame.clone())
    }

    /// Removes a response to a frame that the broker did not get.
    fn take_response(&mut self, _connection: u32) -> Option<Bytes> {
        None
    }

    /// May replace a frame of the broker before [`Observer::on_received`] reads it.
    fn intercept_received(&mut self, _connection: u32, _frame: &mut Bytes) {}

    /// Reads a frame just before the program gets it.
    fn on_received(&mut self, connection: u32, frame: &Bytes, cause: EventId) -> EventId;

    /// Notes that either side has ended a connection.
    fn on_closed(&mut self, connection: u32, cause: EventId) -> EventId;
}
