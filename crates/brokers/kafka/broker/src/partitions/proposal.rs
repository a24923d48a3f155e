//! An ISR change on its way from a leader to the metadata store.

use std::rc::Rc;

use trace::EventId;

use super::leader::IsrChange;
use super::replica::Replica;

/// An ISR change to be stored.
pub struct Proposal {
    /// The leader replica.
    pub replica: Rc<Replica>,
    pub change: IsrChange,
    /// The `IsrProposed` event.
    pub event: EventId,
}
