//! How partitions come into a transaction, on the side of its coordinator.

use std::rc::Rc;

use sorted::Set;
use trace::{EventId, Partition};
use wire::kafka::ErrorCode;

use super::ending::step;
use super::table::Transactions;
use super::transaction::Producer;

/// What a leader wants to know, or have done, before it takes a producer's first batch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Admission {
    /// The producer has said that it writes there: is the partition in its transaction?
    Verify,
    /// The producer leaves it to the leader to say so (transactions version 2).
    Join,
}

/// Takes partitions into a transaction.
///
/// # Errors
/// What the client is told.
pub async fn join(
    transactions: &Rc<Transactions>,
    id: &str,
    producer: Producer,
    partitions: Set<Partition>,
    cause: EventId,
) -> Result<EventId, ErrorCode> {
    let wall = transactions.local.host.wall();
    let added = step(transactions, id, cause, |now| {
        now.ok_or(ErrorCode::InvalidProducerIdMapping)?.add(producer, &partitions, wall)
    });
    added.await.map(|step| step.event)
}

/// Answers a leader.
///
/// # Errors
/// Why the partition may not have the batch.
pub async fn admit(
    transactions: &Rc<Transactions>,
    id: &str,
    producer: Producer,
    partition: Partition,
    admission: Admission,
    cause: EventId,
) -> Result<EventId, ErrorCode> {
    match admission {
        Admission::Join => join(transactions, id, producer, Set::from([partition]), cause).await,
        Admission::Verify => {
            let known = transactions.get(id)?.ok_or(ErrorCode::InvalidProducerIdMapping)?;
            known.admit(producer, &partition).map(|()| cause)
        }
    }
}
