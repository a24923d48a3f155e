//! Tracks transactions as their coordinators store them.

use sorted::Map;
use trace::{Event, EventId, EventKind, Name, Partition, TransactionState, broker_name};

use crate::fold::ClusterState;

/// The last transaction of a `transactional.id`.
#[derive(Clone, Debug)]
pub struct Transaction {
    /// The broker that last stored the transaction's state.
    pub coordinator: Name,
    /// The last stored state.
    pub state: TransactionState,
    /// The producer id and producer epoch.
    pub producer: (i64, i16),
    /// The partitions in the transaction. Empty once it has ended.
    pub partitions: Box<[Partition]>,
    /// Start time in nanoseconds.
    pub began: u64,
    /// The last `TransactionStored` event.
    pub event: EventId,
}

impl ClusterState {
    /// The coordinator of a `transactional.id`: the leader of its partition of `__transaction_state`.
    pub fn transaction_coordinator(&self, id: &str) -> Option<Name> {
        let topic = Name::new("__transaction_state");
        let count = self.partitions.keys().filter(|partition| partition.topic == topic).count() as i32;
        let partition = Partition { topic, index: partition_for(id, count)? };
        self.partitions.get(&partition)?.leader.map(broker_name)
    }
}

/// Applies a transaction coordinator's event.
pub(crate) fn apply(transactions: &mut Map<Name, Transaction>, event: &Event) {
    let EventKind::TransactionStored { id, producer_id, producer_epoch, state, partitions } = &event.kind else {
        return;
    };
    use TransactionState as S;
    let is_open = |previous: &&Transaction| matches!(previous.state, S::Ongoing | S::PrepareCommit | S::PrepareAbort);
    let began = transactions.get(id).filter(is_open).map_or(event.at, |previous| previous.began);
    let stored = Transaction {
        coordinator: event.node,
        state: *state,
        producer: (*producer_id, *producer_epoch),
        partitions: partitions.clone(),
        began,
        event: event.id,
    };
    transactions.insert(*id, stored);
}

/// The partition of `__consumer_offsets` or `__transaction_state` that stores a group or a transactional id: Java's
/// `abs(name.hashCode()) % partitions`.
pub fn partition_for(name: &str, partitions: i32) -> Option<i32> {
    let step = |hash: i32, unit: u16| hash.wrapping_mul(31).wrapping_add(i32::from(unit));
    name.encode_utf16().fold(0, step).checked_abs().unwrap_or(0).checked_rem(partitions)
}
