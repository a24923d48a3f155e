//! Formats events as log lines while a cluster runs: node starts and stops, and leader changes.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::panic::{RefUnwindSafe, UnwindSafe};

use plan::System;
use state::{describe, one_line};
use trace::{Event, EventKind, Name};

use crate::profile::Profile;

/// The time for which a repeated refusal is not logged, since clients retry many times a second.
const REFUSAL_INTERVAL_NS: u64 = 60_000_000_000;

/// Turns the next events of one kind of broker into log lines.
pub(crate) type EventLog = Box<dyn FnMut(&[Event]) -> Vec<String> + Send + Sync + UnwindSafe + RefUnwindSafe>;

/// Selects the events that matter to an operator, and formats each as a log line.
pub struct EventFormatter {
    system: System,
    pub(crate) log: EventLog,
    /// The time at which each recent refusal was logged, by its peer and reason.
    pub(crate) refusals: BTreeMap<(Name, Box<str>), u64>,
}

impl EventFormatter {
    /// Creates a formatter that uses the words of `system`.
    pub fn for_system(system: System) -> EventFormatter {
        EventFormatter { system, log: (Profile::of(system).new_log)(), refusals: BTreeMap::new() }
    }

    /// Formats the events as lines with the time since the start, the node and a message.
    pub fn lines(&mut self, events: &[Event]) -> Vec<String> {
        let mut lines = (self.log)(events);
        lines.extend(events.iter().filter_map(|event| self.refusal_line(event)));
        lines
    }

    fn refusal_line(&mut self, event: &Event) -> Option<String> {
        let (EventKind::ClientDropped { peer, reason } | EventKind::RequestRefused { peer, reason }) = &event.kind
        else {
            return None;
        };
        self.refusals.retain(|_, at| event.at < *at + REFUSAL_INTERVAL_NS);
        let Entry::Vacant(entry) = self.refusals.entry((*peer, reason.clone())) else { return None };
        entry.insert(event.at);
        Some(line(event, &describe(self.system, &event.kind)))
    }
}

/// The lines for the starts and stops of nodes, and for the events for which `broker_message` returns a message.
pub(crate) fn lines(
    system: System,
    events: &[Event],
    mut broker_message: impl FnMut(&EventKind) -> Option<String>,
) -> Vec<String> {
    let mut message = |kind: &EventKind| match kind {
        EventKind::NodeStarted { .. }
        | EventKind::NodeStopped { .. }
        | EventKind::NodePanicked { .. }
        | EventKind::FatalError { .. } => Some(describe(system, kind)),
        _ => broker_message(kind),
    };
    events.iter().filter_map(|event| Some(line(event, &message(&event.kind)?))).collect()
}

pub(crate) fn line(event: &Event, message: &str) -> String {
    format!("{:>9.3}s {:<10} {}", event.at as f64 / 1e9, event.node, one_line(message))
}
