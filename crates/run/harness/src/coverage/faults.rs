//! Tracks the kinds of fault that are active on each node.

use trace::{FaultTarget, Name};

/// The faults that have begun and not ended.
#[derive(Default)]
pub struct ActiveFaults(Vec<ActiveFault>);

struct ActiveFault {
    id: Name,
    kind: Name,
    target: FaultTarget,
}

impl ActiveFaults {
    /// Adds a fault with the fields of its `FaultBegan`.
    pub fn begin(&mut self, id: Name, kind: Name, target: Name) {
        self.0.push(ActiveFault { id, kind, target: FaultTarget::parse(kind, target) });
    }

    pub fn end(&mut self, id: Name) {
        self.0.retain(|fault| fault.id != id);
    }

    /// The kinds of the faults that target `node`.
    pub fn kinds_on(&self, node: Name) -> impl Iterator<Item = Name> {
        self.0.iter().filter(move |fault| fault.target.contains(node)).map(|fault| fault.kind)
    }
}
