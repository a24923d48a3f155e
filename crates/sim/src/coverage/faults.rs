//! Tracks the kinds of fault that are active on each node.

use trace::Name;

/// The faults that have begun and not ended.
#[derive(Default)]
pub struct ActiveFaults(Vec<ActiveFault>);

struct ActiveFault {
    id: Name,
    kind: Name,
    /// The words of the fault's target, among which are the names of its nodes.
    nodes: Vec<&'static str>,
}

impl ActiveFaults {
    /// Adds a fault. `target` is a text such as `broker-1 -> broker-2, broker-3`.
    pub fn begin(&mut self, id: Name, kind: Name, target: Name) {
        self.0.push(ActiveFault { id, kind, nodes: target.as_str().split([' ', ',']).collect() });
    }

    pub fn end(&mut self, id: Name) {
        self.0.retain(|fault| fault.id != id);
    }

    /// The kinds of the faults that target `node`.
    pub fn kinds_on(&self, node: Name) -> impl Iterator<Item = Name> {
        self.0.iter().filter(move |fault| fault.nodes.contains(&node.as_str())).map(|fault| fault.kind)
    }
}
