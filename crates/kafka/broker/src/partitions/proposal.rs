//! An ISR that a leader wants stored.

use std::rc::Rc;

use trace::EventId;

use super::leader::IsrChange;
use super::replica::Replica;

/// An ISR change to be stored.
pub struct Proposal {
    /// The leader.
    pub replica: Rc<Replica>,
    /// What it wants.
    pub change: IsrChange,
    /// Its `IsrProposed` event.
    pub event: EventId,
}
