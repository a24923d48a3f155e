//! Plain words for events, changes and nodes, where the text of `odradek show` is too terse for the app.

use scenario::System;
use trace::{Event, EventKind};

use super::Model;

/// Describes an event in one line.
pub(crate) fn describe(model: &Model, event: &Event) -> String {
    describe_kind(model.system(), &event.kind)
}

/// Describes an event in one line, without looking at the rest of the trace.
pub(crate) fn describe_kind(system: System, kind: &EventKind) -> String {
    state::describe_on(system, kind)
}
