//! Formats ActiveMQ's events as log lines: the lock, the primary, queues and topics, limits and clients' errors.

use plan::System;
use state::describe;
use trace::EventKind;

use crate::event_formatter::{EventLog, lines};

pub(super) fn new_log() -> EventLog {
    Box::new(|events| lines(System::ActiveMq, events, log_message))
}

/// The log message for an event, or `None` if the event is not logged.
fn log_message(kind: &EventKind) -> Option<String> {
    let is_logged = match kind {
        // Clients make temporary destinations and plain subscriptions for each connection or request.
        EventKind::QueueDeclared { durable, .. } => *durable,
        EventKind::ExchangeChanged { exchange, .. } => !exchange.as_str().starts_with("temp-topic://"),
        EventKind::QueueDeleted { reason, .. } => reason.as_str() == "client",
        EventKind::QueueRecovered { entries, .. } => !entries.is_empty(),
        EventKind::StoreLockChanged { .. }
        | EventKind::PrimaryChanged { .. }
        | EventKind::AlarmChanged { .. }
        | EventKind::LimitReached { .. }
        | EventKind::AmqpError { .. } => true,
        _ => false,
    };
    is_logged.then(|| describe(System::ActiveMq, kind))
}
