//! Transactions, as their coordinators store them.

use sorted::Map;
use trace::{Event, EventId, EventKind, Name, Partition, TransactionState, broker_name};

use crate::ClusterState;

/// The last transaction of a `transactional.id`.
#[derive(Clone, Debug)]
pub struct Transaction {
    /// The broker that coordinates it, as far as one told.
    pub coordinator: Name,
    /// How far it has come.
    pub state: TransactionState,
    /// Its producer's id and epoch.
    pub producer: (i64, i16),
    /// The partitions that it touches; none once it has ended.
    pub partitions: Box<[Partition]>,
    /// When it began, ns.
    pub began: u64,
    /// The event that last changed it.
    pub event: EventId,
}

impl ClusterState {
    /// The broker that coordinates a `transactional.id`: the leader of the partition that keeps it.
    pub fn transaction_coordinator(&self, id: &str) -> Option<Name> {
        let topic = Name::new("__transaction_state");
        let count = self.partitions.keys().filter(|partition| partition.topic == topic).count() as i32;
        let partition = Partition { topic, index: partition_for(id, count)? };
        self.partitions.get(&partition)?.leader.map(broker_name)
    }
}

/// Folds a coordinator's event.
pub(crate) fn apply(transactions: &mut Map<Name, Transaction>, event: &Event) {
    let EventKind::TransactionStored { id, producer_id, producer_epoch, state, partitions } = &event.kind else {
        return;
    };
    use TransactionState as S;
    let goes_on = |known: &&Transaction| matches!(known.state, S::Ongoing | S::PrepareCommit | S::PrepareAbort);
    let began = transactions.get(id).filter(goes_on).map_or(event.at, |known| known.began);
    let now = Transaction {
        coordinator: event.node,
        state: *state,
        producer: (*producer_id, *producer_epoch),
        partitions: partitions.clone(),
        began,
        event: event.id,
    };
    transactions.insert(*id, now);
}

/// The partition of `__consumer_offsets` or `__transaction_state` that keeps a group or a transactional id: Java's
/// `abs(name.hashCode()) % partitions`.
pub fn partition_for(name: &str, partitions: i32) -> Option<i32> {
    let step = |hash: i32, unit: u16| hash.wrapping_mul(31).wrapping_add(i32::from(unit));
    name.encode_utf16().fold(0, step).checked_abs().unwrap_or(0).checked_rem(partitions)
}
