//! Declares the moves of the focus that depend on the kind of broker.

use trace::Name;

use super::command::Command;
use super::focus::Focus;
use crate::model::{Model, ViolationItem};

/// The moves of the focus that depend on the kind of broker.
pub(crate) struct Navigation {
    /// The event at which a run without faults and violations opens.
    pub first_event: fn(&Model) -> usize,
    /// The command that selects the item with this name, or else a notice for the user.
    pub select: fn(&Model, Name) -> Result<Command, String>,
    /// The event at which a violation is shown, given the one that committed or reported it.
    pub moment_of_violation: fn(&Model, usize) -> usize,
    /// Selects the evidence that a violation's summary names.
    pub on_evidence: fn(Focus, &Model, &ViolationItem) -> Focus,
}
