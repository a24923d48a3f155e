//! Derives the events of a client from the frames that a program exchanges with a broker.

use bytes::Bytes;
use host::Host;
use scenario::System;
use trace::{EventId, Name};

use crate::run_state::RunContext;
use crate::{activemq, kafka, queue, rabbitmq};

/// Reads the frames of one process of a program, on all its connections to brokers. Connections are identified by
/// `host::Connection::id`. Each method records the events that a built-in client would, and returns the latest or `cause`.
pub(crate) trait Observer {
    /// Notes a new connection.
    fn on_opened(&mut self, connection: u32, broker: Name, cause: EventId) -> EventId;

    /// Reads a frame just before it is sent.
    fn on_sent(&mut self, connection: u32, frame: &Bytes, cause: EventId) -> EventId;

    /// Reads a frame just before the program gets it.
    fn on_received(&mut self, connection: u32, frame: &Bytes, cause: EventId) -> EventId;

    /// Notes that either side has ended a connection.
    fn on_closed(&mut self, connection: u32, cause: EventId) -> EventId;
}

/// Creates the observer for a process of a program.
pub(crate) fn observer(run: &RunContext, host: &Host) -> Box<dyn Observer> {
    match run.plan.system {
        System::Kafka => kafka::observer::observer(run, host),
        System::RabbitMq => queue::observer::observer(run, host, rabbitmq::observer::new_decoder),
        System::ActiveMq => queue::observer::observer(run, host, activemq::observer::new_decoder),
    }
}
