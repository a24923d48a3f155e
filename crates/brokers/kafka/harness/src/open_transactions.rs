//! Measures how long open transactions keep `read_committed` consumers waiting.
//!
//! A partition's last stable offset stays at the first record of a transaction until its marker is written. So that record, and
//! those of other producers behind it, wait for as long as the transaction is open.

use std::collections::BTreeMap;

use plan::Plan;
use sorted::{Map, Set};
use trace::{Event, EventKind, Name, Partition, TransactionState};

use crate::context::reads_committed;

/// A shorter wait is no outage, as for producers. In nanoseconds.
const MIN_OUTAGE_NS: u64 = 1_000_000_000;

#[derive(Default)]
pub struct OpenTransactions {
    transactional_ids: Set<i64>,
    /// The time of the first record of each open transaction, by partition and producer id.
    open: Map<(Partition, i64), u64>,
    /// The highest leader epoch that has appended to each partition.
    epochs: Map<Partition, i32>,
    /// The longest duration of an ended transaction in each topic, in nanoseconds.
    longest: Map<Name, u64>,
}

impl OpenTransactions {
    pub fn observe(&mut self, event: &Event) {
        match event.kind {
            EventKind::TransactionStored { producer_id, state: TransactionState::Ongoing, .. } => {
                self.transactional_ids.insert(producer_id);
            }
            EventKind::Appended { leading: true, partition, producer_id, sequence, leader_epoch, .. }
                if self.transactional_ids.contains(&producer_id) =>
            {
                let epoch = self.epochs.entry(partition).or_insert(leader_epoch);
                *epoch = leader_epoch.max(*epoch);
                // No consumer sees the appends of a deposed leader.
                if sequence >= 0 && leader_epoch == *epoch {
                    self.open.entry((partition, producer_id)).or_insert(event.at);
                }
            }
            EventKind::TransactionMarked { partition, producer_id, .. } => {
                if let Some(began) = self.open.remove(&(partition, producer_id)) {
                    let longest = self.longest.entry(partition.topic).or_default();
                    *longest = event.at.saturating_sub(began).max(*longest);
                }
            }
            EventKind::PartitionCreated { partition, .. } => {
                self.open.retain(|(open, _), _| *open != partition);
                self.epochs.remove(&partition);
            }
            EventKind::TopicDeleted { topic, .. } => self.open.retain(|(open, _), _| open.topic != topic),
            _ => {}
        }
    }

    /// The longest wait in seconds, for each topic that has a `read_committed` consumer and an outage. `now` is in nanoseconds.
    pub fn outages(&self, plan: &Plan, now: u64) -> BTreeMap<String, f64> {
        let open = self.open.iter().map(|((partition, _), began)| (partition.topic, now.saturating_sub(*began)));
        let ended = self.longest.iter().map(|(topic, longest)| (*topic, *longest));
        let mut outages: BTreeMap<String, f64> = BTreeMap::new();
        for (topic, wait) in open.chain(ended).filter(|(_, wait)| *wait > MIN_OUTAGE_NS) {
            let mut readers = plan.consumers.iter().filter(|it| it.topics.iter().any(|it| it == topic.as_str()));
            if readers.any(reads_committed) {
                let longest = outages.entry(topic.to_string()).or_default();
                *longest = longest.max((wait / 1_000_000) as f64 / 1e3);
            }
        }
        outages
    }
}
