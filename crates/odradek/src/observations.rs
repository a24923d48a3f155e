//! Collects the labels, warnings and errors that the services report during a run, with or without a trace.

use std::collections::BTreeSet;

use trace::{Event, EventKind, NodeName};

/// The reports of the services in one run.
#[derive(Default)]
pub struct Observations {
    /// The labels that were passed to `did`.
    pub labels: BTreeSet<&'static str>,
    /// The warnings of the Kafka clients, and the errors with which services ended. One line each.
    pub warnings: BTreeSet<String>,
}

impl Observations {
    pub fn observe(&mut self, event: &Event) {
        // The instances of a service, `NAME-0`, `NAME-1`, ..., share their warnings.
        let service = NodeName::of(event.node).group();
        let warning = match &event.kind {
            EventKind::Did { what, .. } => {
                self.labels.insert(what.as_str());
                return;
            }
            // The verdict names such a setting.
            EventKind::ProgramWarned { problem, .. } if problem.as_str() == "ignored-setting" => return,
            EventKind::ProgramWarned { subject, .. } => format!("{service}: {subject}"),
            EventKind::ProgramExited { status, .. } => format!("{service} ended with {status}"),
            _ => return,
        };
        self.warnings.insert(state::one_line(&warning).into_owned());
    }
}
