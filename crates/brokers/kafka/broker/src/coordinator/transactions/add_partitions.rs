//! Handles AddPartitionsToTxn on the coordinator, from producers and from partition leaders.

use std::rc::Rc;

use sorted::Set;
use trace::{EventId, Partition};
use wire::kafka::ErrorCode;

use super::completion::transition;
use super::coordinator::TransactionCoordinator;
use super::transaction::Producer;

/// The check that a leader needs from the coordinator before it appends a transaction's first batch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Admission {
    /// Verifies that the producer has added the partition to its transaction.
    Verify,
    /// Adds the partition on the producer's behalf (transactions version 2).
    Join,
}

/// Adds partitions to a transaction.
///
/// # Errors
/// The error code for the client's response.
pub async fn add_partitions(
    transactions: &Rc<TransactionCoordinator>,
    id: &str,
    producer: Producer,
    partitions: Set<Partition>,
    cause: EventId,
) -> Result<EventId, ErrorCode> {
    let wall = transactions.local.host.wall();
    let added = transition(transactions, id, cause, |current| {
        current.ok_or(ErrorCode::InvalidProducerIdMapping)?.add_partitions(producer, &partitions, wall)
    });
    added.await.map(|result| result.event)
}

/// Verifies or adds a partition for its leader.
///
/// # Errors
/// The reason why the leader must reject the batch.
pub async fn admit(
    transactions: &Rc<TransactionCoordinator>,
    id: &str,
    producer: Producer,
    partition: Partition,
    admission: Admission,
    cause: EventId,
) -> Result<EventId, ErrorCode> {
    match admission {
        Admission::Join => add_partitions(transactions, id, producer, Set::from([partition]), cause).await,
        Admission::Verify => {
            let known = transactions.get(id)?.ok_or(ErrorCode::InvalidProducerIdMapping)?;
            known.verify_partition(producer, &partition).map(|()| cause)
        }
    }
}
