//! Collects the queues' confirms for each published message, and turns them into Basic.Ack and Basic.Nack.

use std::collections::BTreeMap;

use amqp::v091::Method;

#[derive(Default)]
pub struct Confirms {
    /// The number of queues that have yet to confirm each message, by its tag.
    unconfirmed: BTreeMap<u64, usize>,
    /// The tags whose result the publisher has not been sent, each with whether it is an ack.
    results: BTreeMap<u64, bool>,
    /// The tag of the latest message. A method with `multiple` covers all lower tags.
    last_tag: u64,
}

impl Confirms {
    /// Adds a message that went to `queues` queues.
    pub fn expect(&mut self, tag: u64, queues: usize) {
        assert!(tag > self.last_tag, "the tags of a channel's published messages only grow");
        self.last_tag = tag;
        if queues == 0 {
            self.results.insert(tag, true);
        } else {
            self.unconfirmed.insert(tag, queues);
        }
    }

    /// Handles one queue's response. A message is acked once all its queues have confirmed, and nacked at the first refusal.
    pub fn resolve(&mut self, tag: u64, is_confirmed: bool) {
        assert!(tag <= self.last_tag, "a queue confirms only messages that the channel has published");
        let Some(remaining) = self.unconfirmed.get_mut(&tag) else { return };
        *remaining -= 1;
        if *remaining == 0 || !is_confirmed {
            self.unconfirmed.remove(&tag);
            self.results.insert(tag, is_confirmed);
        }
    }

    pub fn has_results(&self) -> bool {
        !self.results.is_empty()
    }

    pub fn is_complete(&self) -> bool {
        self.unconfirmed.is_empty()
    }

    /// Removes the results, and returns whether all were acks.
    pub fn take_outcome(&mut self) -> bool {
        assert!(self.is_complete(), "a commit ends only after each of its messages has a result");
        std::mem::take(&mut self.results).into_values().all(|is_ack| is_ack)
    }

    /// Removes the results, and returns the methods that report them. A run of equal results that no unconfirmed message
    /// precedes shares one method with `multiple`.
    pub fn take_methods(&mut self) -> Vec<Method> {
        let first_unconfirmed = self.unconfirmed.keys().next().copied().unwrap_or(u64::MAX);
        let results: Vec<_> = std::mem::take(&mut self.results).into_iter().collect();
        let runs = results.chunk_by(|earlier, later| earlier.1 == later.1 && later.0 < first_unconfirmed);
        let method = |run: &[(u64, bool)]| match (run[run.len() - 1], run.len() > 1) {
            ((delivery_tag, true), multiple) => Method::BasicAck { delivery_tag, multiple },
            ((delivery_tag, false), multiple) => Method::BasicNack { delivery_tag, multiple, requeue: true },
        };
        runs.map(method).collect()
    }
}
