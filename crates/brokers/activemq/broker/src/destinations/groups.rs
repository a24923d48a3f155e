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
    /// The number of groups of each consumer. As in ActiveMQ, a group that restarts still counts for its last owner.
    counts: BTreeMap<ConsumerId, usize>,
}

impl Groups {
    /// The only consumer that may get the message. The sequence number 1 restarts a group.
    pub fn owner(&self, (name, sequence): Group) -> Option<ConsumerId> {
        self.owners.get(name).filter(|_| sequence != 1).map(|(owner, _)| *owner)
    }

    /// Notes the dispatch of a message, and returns whether it makes the consumer the group's owner. Otherwise a negative
    /// sequence number closes the group.
    pub fn on_dispatched(&mut self, group @ (name, sequence): Group, consumer: ConsumerId) -> bool {
        let is_first = self.owner(group).is_none();
        self.dispatched_count += 1;
        *self.counts.entry(consumer).or_default() += usize::from(is_first);
        if sequence < 0 && !is_first {
            self.remove(name);
        } else {
            self.owners.insert(name.into(), (consumer, self.dispatched_count));
        }
        if self.owners.len() > CACHE_SIZE {
            let (oldest, _) = self.owners.iter().min_by_key(|(_, (_, used))| *used).expect("the cache is full");
            self.remove(&oldest.clone());
        }
        is_first
    }

    fn remove(&mut self, name: &str) {
        if let Some((owner, _)) = self.owners.remove(name) {
            self.counts.entry(owner).and_modify(|count| *count -= 1);
        }
    }

    pub fn count_of(&self, consumer: ConsumerId) -> usize {
        self.counts.get(&consumer).copied().unwrap_or(0)
    }

    pub fn release(&mut self, consumer: ConsumerId) {
        self.counts.remove(&consumer);
        self.owners.retain(|_, (owner, _)| *owner != consumer);
    }
}
