//! Collects the periods in which nodes had a role or a condition, such as leading a queue.

use trace::Name;

/// One period of one node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Period {
    /// The broker or client.
    pub node: Name,
    /// The Raft term of a leader; otherwise 0.
    pub term: u64,
    /// The index of the event at which the period starts.
    pub from: usize,
    /// The index of the event that ended the period. `None` if it lasts to the end of the trace.
    pub to: Option<usize>,
}

/// Periods, sorted by start. Those of one node do not overlap.
#[derive(Default, Debug)]
pub struct Periods(Vec<Period>);

impl Periods {
    /// All periods, sorted by start.
    pub fn all(&self) -> &[Period] {
        &self.0
    }

    pub(super) fn begin(&mut self, node: Name, term: u64, index: usize) {
        self.end(node, index);
        self.0.push(Period { node, term, from: index, to: None });
    }

    pub(super) fn end(&mut self, node: Name, index: usize) {
        if let Some(period) = self.0.iter_mut().rfind(|period| period.node == node) {
            period.to.get_or_insert(index);
        }
    }

    pub(super) fn end_all(&mut self, index: usize) {
        self.0.iter_mut().for_each(|period| period.to = period.to.or(Some(index)));
    }

    pub(super) fn set(&mut self, node: Name, is_active: bool, index: usize) {
        if is_active { self.begin(node, 0, index) } else { self.end(node, index) }
    }
}
