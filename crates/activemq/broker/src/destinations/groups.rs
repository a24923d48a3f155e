//! The owners of a queue's message groups (`CachedMessageGroupMap`).

use std::collections::BTreeMap;

use super::ConsumerId;

/// The number of groups whose owners a queue remembers.
const CACHE_SIZE: usize = 1024;

/// `JMSXGroupID` and `JMSXGroupSeq`.
pub type Group<'a> = (&'a str, i32);

#[derive(Default)]
pub struct Groups {
    /// Each group's owner, and the value of `dispatched_count` at the group's latest message.
    owners: BTreeMap<String, (ConsumerId, u64)>,
    dispatched_count: u64,
    /// The groups that each consumer has begun and not closed. As in ActiveMQ, one that began anew elsewhere still counts.
    counts: BTreeMap<ConsumerId, usize>,
}

impl Groups {
    /// The only consumer that may get the message. The sequence number 1 begins a group anew.
    pub fn owner(&self, (name, sequence): Group) -> Option<ConsumerId> {
        self.owners.get(name).filter(|_| sequence != 1).map(|(owner, _)| *owner)
    }

    /// Notes the dispatch of a message, and returns whether it makes the consumer the group's owner. Otherwise a negative
    /// sequence number closes the group.
    pub fn on_dispatched(&mut self, group @ (name, sequence): Group, consumer: ConsumerId) -> bool {
        let is_first = self.owner(group).is_none();
        self.dispatched_count += 1;
        let count = self.counts.entry(consumer).or_default();
        *count += usize::from(is_first);
        if sequence < 0 && !is_first {
            *count -= 1;
            self.owners.remove(name);
        } else {
            self.owners.insert(name.into(), (consumer, self.dispatched_count));
        }
        if self.owners.len() > CACHE_SIZE {
            let oldest = self.owners.values().map(|(_, used)| *used).min();
            self.owners.retain(|_, (_, used)| Some(*used) != oldest);
        }
        is_first
    }

    pub fn count_of(&self, consumer: ConsumerId) -> usize {
        self.counts.get(&consumer).copied().unwrap_or(0)
    }

    pub fn release(&mut self, consumer: ConsumerId) {
        self.owners.retain(|_, (owner, _)| *owner != consumer);
        self.counts.remove(&consumer);
    }
}
