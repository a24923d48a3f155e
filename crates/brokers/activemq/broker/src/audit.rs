//! The producer audit, which remembers the last stored sequence number of the most recent producers.

use std::collections::VecDeque;

/// `maxProducersToAudit` of a destination.
pub const CURSOR_AUDIT_PRODUCERS: usize = 64;

/// OpenWire's id of a message.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ProducerSequence {
    pub producer: String,
    pub sequence: u64,
}

#[derive(Clone)]
pub struct ProducerAudit {
    capacity: usize,
    /// The producer that has been silent longest comes first.
    pub latest: VecDeque<ProducerSequence>,
}

impl ProducerAudit {
    pub fn new(capacity: usize) -> ProducerAudit {
        ProducerAudit { capacity, latest: VecDeque::new() }
    }

    pub fn is_duplicate(&self, id: &ProducerSequence) -> bool {
        self.latest.iter().any(|last| last.producer == id.producer && id.sequence <= last.sequence)
    }

    pub fn record(&mut self, id: &ProducerSequence) {
        let index = self.latest.iter().position(|last| last.producer == id.producer);
        let earlier = index.and_then(|index| self.latest.remove(index));
        self.latest.push_back(earlier.filter(|it| it.sequence > id.sequence).unwrap_or_else(|| id.clone()));
        if self.latest.len() > self.capacity {
            self.latest.pop_front();
        }
    }
}
