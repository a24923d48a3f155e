//! The audit with which the Java client recognises a message that it has received before.

use std::collections::{BTreeSet, VecDeque};

use super::message::OpenWireId;

/// `auditDepth`: the range of sequence numbers that is remembered for each producer.
const DEPTH: u64 = 2048;
/// `auditMaximumProducerNumber`.
const MAX_PRODUCERS: usize = 64;

/// The messages that one process has received from one queue or subscription. A restart empties it; a failover does not.
#[derive(Default)]
pub struct ConsumerAudit {
    /// The sequence numbers of each producer. The producer that has been silent longest comes first.
    producers: VecDeque<(String, BTreeSet<u64>)>,
}

impl ConsumerAudit {
    /// Remembers a message, and returns false if it is a duplicate.
    pub fn insert(&mut self, id: &OpenWireId) -> bool {
        let index = self.producers.iter().position(|(producer, _)| *producer == id.producer);
        let known = index.and_then(|index| self.producers.remove(index));
        let (producer, mut numbers) = known.unwrap_or_else(|| (id.producer.clone(), BTreeSet::new()));
        let is_new = numbers.insert(id.sequence);
        while numbers.first().zip(numbers.last()).is_some_and(|(first, last)| last - first >= DEPTH) {
            numbers.pop_first();
        }
        self.producers.push_back((producer, numbers));
        if self.producers.len() > MAX_PRODUCERS {
            self.producers.pop_front();
        }
        is_new
    }

    /// Forgets a message, so that it may come again.
    pub fn remove(&mut self, id: &OpenWireId) {
        if let Some((_, numbers)) = self.producers.iter_mut().find(|(producer, _)| *producer == id.producer) {
            numbers.remove(&id.sequence);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(producer: usize, sequence: u64) -> OpenWireId {
        OpenWireId { producer: producer.to_string(), sequence }
    }

    #[test]
    fn a_message_is_a_duplicate_until_it_is_removed() {
        let mut audit = ConsumerAudit::default();
        assert!(audit.insert(&id(0, 7)) && audit.insert(&id(1, 7)) && !audit.insert(&id(0, 7)));
        audit.remove(&id(0, 7));
        assert!(audit.insert(&id(0, 7)) && !audit.insert(&id(1, 7)));
    }

    #[test]
    fn old_messages_and_silent_producers_are_forgotten() {
        let mut audit = ConsumerAudit::default();
        assert!([0, 1, DEPTH].iter().all(|sequence| audit.insert(&id(0, *sequence))));
        assert!(audit.insert(&id(0, 0)) && !audit.insert(&id(0, 1)));
        assert!((1..=MAX_PRODUCERS).all(|producer| audit.insert(&id(producer, 0))));
        assert!(!audit.insert(&id(1, 0)) && audit.insert(&id(0, DEPTH)));
    }
}
