//! Formats events as log lines while a cluster runs: node starts and stops, and leader changes.

use scenario::System;
use state::{describe, one_line};
use trace::{Event, EventKind};

use crate::activemq;
use crate::kafka::event_formatter::{LeaderLog, log_message};
use crate::queue::event_formatter::QueueLog;

/// Selects the events that matter to an operator, and formats each as a log line.
#[derive(Default)]
pub struct EventFormatter {
    partitions: LeaderLog,
    queues: QueueLog,
    is_activemq: bool,
}

impl EventFormatter {
    /// Creates a formatter that uses the words of `system`. The default suits Kafka and RabbitMQ.
    pub fn for_system(system: System) -> EventFormatter {
        EventFormatter { is_activemq: system == System::ActiveMq, ..EventFormatter::default() }
    }

    /// Formats the events as lines with the time since the start, the node and a message.
    pub fn lines(&mut self, events: &[Event]) -> Vec<String> {
        let format = |event| self.message(event).map(|message| line(event, &message));
        let mut lines: Vec<String> = events.iter().filter_map(format).collect();
        lines.extend(self.partitions.lines(events));
        lines
    }

    fn message(&mut self, event: &Event) -> Option<String> {
        match &event.kind {
            EventKind::NodeStarted { .. }
            | EventKind::NodeStopped { .. }
            | EventKind::NodePanicked { .. }
            | EventKind::FatalError { .. } => Some(describe(&event.kind)),
            trace::queue_broker_events!() if self.is_activemq => activemq::log_message(&event.kind),
            trace::queue_broker_events!() => self.queues.message(&event.kind),
            kind => log_message(kind),
        }
    }
}

pub(crate) fn line(event: &Event, message: &str) -> String {
    format!("{:>9.3}s {:<10} {}", event.at as f64 / 1e9, event.node, one_line(message))
}
