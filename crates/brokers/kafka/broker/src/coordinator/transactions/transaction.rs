//! The state machine of one transactional id (KIP-98). With transactions version 2, ending a transaction bumps the
//! producer epoch, so that late requests cannot affect the next one (KIP-890).

use sorted::Set;
use trace::{Partition, TransactionState};
use wire::kafka::ErrorCode;

/// A transaction's state, Kafka's `TransactionState`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Phase {
    /// The producer has not started a transaction.
    Empty,
    /// Partitions have been added.
    Ongoing,
    /// The commit is decided and cannot be revoked. Markers are being written.
    PrepareCommit,
    /// The abort is decided. Markers are being written.
    PrepareAbort,
    /// All commit markers are written.
    CompleteCommit,
    /// All abort markers are written.
    CompleteAbort,
}

impl Phase {
    /// Kafka's name of the state.
    pub const fn name(self) -> &'static str {
        match self {
            Phase::Empty => "Empty",
            Phase::Ongoing => "Ongoing",
            Phase::PrepareCommit => "PrepareCommit",
            Phase::PrepareAbort => "PrepareAbort",
            Phase::CompleteCommit => "CompleteCommit",
            Phase::CompleteAbort => "CompleteAbort",
        }
    }

    /// `Some(true)` in PrepareCommit, `Some(false)` in PrepareAbort, otherwise `None`.
    pub const fn prepared_result(self) -> Option<bool> {
        match self {
            Phase::PrepareCommit => Some(true),
            Phase::PrepareAbort => Some(false),
            _ => None,
        }
    }
}

impl From<Phase> for TransactionState {
    fn from(phase: Phase) -> TransactionState {
        match phase {
            Phase::Empty => TransactionState::Empty,
            Phase::Ongoing => TransactionState::Ongoing,
            Phase::PrepareCommit => TransactionState::PrepareCommit,
            Phase::PrepareAbort => TransactionState::PrepareAbort,
            Phase::CompleteCommit => TransactionState::CompleteCommit,
            Phase::CompleteAbort => TransactionState::CompleteAbort,
        }
    }
}

/// A producer's id and epoch.
pub type Producer = (i64, i16);

/// The highest epoch given to a producer. After it the transactional id gets a new producer id.
pub const LAST_EPOCH: i16 = i16::MAX - 1;

/// The state of a transactional id, like Kafka's `TransactionMetadata`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Transaction {
    pub producer: Producer,
    /// `transaction.timeout.ms` of the producer.
    pub timeout_ms: i32,
    pub phase: Phase,
    /// The partitions added to the transaction.
    pub partitions: Set<Partition>,
    /// The transaction's start in ms since 1970; -1 before the first.
    pub started: i64,
    /// The time of the last change in ms since 1970.
    pub updated: i64,
    /// The id and epoch before the last bump, with which the producer retries if the response was lost.
    pub previous_producer: Option<Producer>,
    /// The producer id to use after this transaction, if the current one has exhausted its epochs.
    pub next_id: Option<i64>,
}

/// The outcome of InitProducerId.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum InitOutcome {
    /// The producer may start, with this state's epoch.
    Ready(Transaction),
    /// The previous producer's transaction must be aborted first. The client retries.
    Abort(Transaction),
    /// The producer id has no epochs left.
    Exhausted,
}

impl Transaction {
    /// The state of a new transactional id.
    pub fn new(producer_id: i64, timeout_ms: i32, now: i64) -> Transaction {
        Transaction {
            producer: (producer_id, 0),
            timeout_ms,
            phase: Phase::Empty,
            partitions: Set::new(),
            started: -1,
            updated: now,
            previous_producer: None,
            next_id: None,
        }
    }

    /// Whether the producer id has no epochs left.
    pub fn is_exhausted(&self) -> bool {
        self.producer.1 >= LAST_EPOCH
    }

    /// The producer id and epoch for the next transaction.
    pub fn next_producer(&self) -> Producer {
        self.next_id.map_or(self.producer, |id| (id, 0))
    }

    /// Whether some partition may still wait for a marker.
    pub fn is_open(&self) -> bool {
        self.phase == Phase::Ongoing || self.phase.prepared_result().is_some()
    }

    /// Whether this is still the `prepared` transaction, in the same phase.
    pub fn is_still_prepared(&self, prepared: &Transaction) -> bool {
        let key = |it: &Transaction| (it.phase, it.producer, it.started);
        self.phase.prepared_result().is_some() && key(self) == key(prepared)
    }

    /// Handles InitProducerId. A producer that recovers from an error passes its id and epoch as `expected` (KIP-360).
    ///
    /// # Errors
    /// `PRODUCER_FENCED` if `expected` is stale; `CONCURRENT_TRANSACTIONS` while a transaction is completing.
    pub fn init_producer(
        &self,
        expected: Option<Producer>,
        timeout_ms: i32,
        now: i64,
    ) -> Result<InitOutcome, ErrorCode> {
        // The response with the current epoch was lost.
        let is_retry = expected.is_some() && expected == self.previous_producer;
        if expected.is_some_and(|expected| expected != self.producer) && !is_retry {
            return Err(ErrorCode::ProducerFenced);
        }
        let (id, epoch) = self.producer;
        let empty_state = Transaction { previous_producer: expected, ..Transaction::new(id, timeout_ms, now) };
        match self.phase {
            Phase::PrepareCommit | Phase::PrepareAbort => Err(ErrorCode::ConcurrentTransactions),
            Phase::Ongoing => self.prepare_fence(now).map(InitOutcome::Abort).ok_or(ErrorCode::UnknownServerError),
            _ if is_retry => Ok(InitOutcome::Ready(Transaction { producer: self.producer, ..empty_state })),
            _ if self.is_exhausted() => Ok(InitOutcome::Exhausted),
            Phase::Empty | Phase::CompleteCommit | Phase::CompleteAbort => {
                Ok(InitOutcome::Ready(Transaction { producer: (id, epoch + 1), ..empty_state }))
            }
        }
    }

    /// Prepares an abort with a bumped epoch, which fences the producer. `None` if the epoch would overflow, which only
    /// the flaw `epoch-exhaustion` allows.
    fn prepare_fence(&self, now: i64) -> Option<Transaction> {
        let (id, epoch) = self.producer;
        let producer = (id, epoch.checked_add(1)?);
        Some(Transaction {
            producer,
            phase: Phase::PrepareAbort,
            updated: now,
            previous_producer: None,
            ..self.clone()
        })
    }

    fn check_producer(&self, producer: Producer) -> Result<(), ErrorCode> {
        match producer {
            (id, _) if id != self.producer.0 => Err(ErrorCode::InvalidProducerIdMapping),
            (_, epoch) if epoch != self.producer.1 => Err(ErrorCode::ProducerFenced),
            _ => Ok(()),
        }
    }

    /// Adds partitions, and starts a transaction if none is ongoing. `None` if all were already added.
    ///
    /// # Errors
    /// If the producer is fenced or unknown, or its last transaction is still completing.
    pub fn add_partitions(
        &self,
        producer: Producer,
        partitions: &Set<Partition>,
        now: i64,
    ) -> Result<Option<Transaction>, ErrorCode> {
        self.check_producer(producer)?;
        if self.phase.prepared_result().is_some() {
            return Err(ErrorCode::ConcurrentTransactions);
        }
        let is_ongoing = self.phase == Phase::Ongoing;
        if is_ongoing && partitions.is_subset(&self.partitions) {
            return Ok(None);
        }
        let existing = if is_ongoing { self.partitions.clone() } else { Set::new() };
        let started = if is_ongoing { self.started } else { now };
        let partitions = existing.into_iter().chain(partitions.iter().copied()).collect();
        Ok(Some(Transaction {
            phase: Phase::Ongoing,
            partitions,
            started,
            updated: now,
            previous_producer: None,
            ..self.clone()
        }))
    }

    /// Verifies that a leader may append the producer's batch to a partition.
    ///
    /// # Errors
    /// `TRANSACTION_ABORTABLE` if the partition is not in the transaction; otherwise as
    /// [`Transaction::add_partitions`].
    pub fn verify_partition(&self, producer: Producer, partition: &Partition) -> Result<(), ErrorCode> {
        self.check_producer(producer)?;
        match self.phase.prepared_result() {
            Some(_) => Err(ErrorCode::ConcurrentTransactions),
            None if self.partitions.contains(partition) => Ok(()),
            None => Err(ErrorCode::TransactionAbortable),
        }
    }

    /// Handles EndTxn with transactions version 2, which bumps the epoch. `fresh` is a new producer id for when the
    /// epochs are exhausted. `None` if the transaction has already completed with this result.
    ///
    /// # Errors
    /// As [`Transaction::end`].
    pub fn end_with_epoch(
        &self,
        producer: Producer,
        commit: bool,
        new_producer_id: Option<i64>,
        now: i64,
    ) -> Result<Option<Transaction>, ErrorCode> {
        if Some(producer) == self.previous_producer && self.phase != Phase::Ongoing {
            return self.end(self.producer, commit, now);
        }
        self.check_producer(producer)?;
        match self.phase {
            Phase::PrepareCommit | Phase::PrepareAbort => return Err(ErrorCode::ConcurrentTransactions),
            // The transaction has no partitions, so there is nothing to commit. An abort is allowed, and fences writes
            // in flight.
            Phase::Empty | Phase::CompleteCommit | Phase::CompleteAbort if commit => {
                return Err(ErrorCode::InvalidTxnState);
            }
            _ => {}
        }
        if self.is_exhausted() && new_producer_id.is_none() {
            return Err(ErrorCode::ConcurrentTransactions);
        }
        Ok(Some(Transaction {
            producer: (producer.0, producer.1 + 1),
            phase: if commit { Phase::PrepareCommit } else { Phase::PrepareAbort },
            updated: now,
            previous_producer: Some(producer),
            next_id: new_producer_id.filter(|_| self.is_exhausted()),
            ..self.clone()
        }))
    }

    /// Handles EndTxn. `None` if the transaction has already completed with this result.
    ///
    /// # Errors
    /// `INVALID_TXN_STATE` if there is no transaction, or it ended with the opposite result.
    pub fn end(&self, producer: Producer, commit: bool, now: i64) -> Result<Option<Transaction>, ErrorCode> {
        self.check_producer(producer)?;
        match (self.phase, commit) {
            (Phase::Ongoing, _) => {
                let phase = if commit { Phase::PrepareCommit } else { Phase::PrepareAbort };
                Ok(Some(Transaction { phase, updated: now, ..self.clone() }))
            }
            (Phase::CompleteCommit, true) | (Phase::CompleteAbort, false) => Ok(None),
            (Phase::PrepareCommit, true) | (Phase::PrepareAbort, false) => Err(ErrorCode::ConcurrentTransactions),
            _ => Err(ErrorCode::InvalidTxnState),
        }
    }

    /// Prepares an abort if the transaction is ongoing and has timed out.
    pub fn expire(&self, now: i64) -> Option<Transaction> {
        let has_timed_out = now.saturating_sub(self.started) > i64::from(self.timeout_ms);
        self.prepare_fence(now).filter(|_| self.phase == Phase::Ongoing && has_timed_out)
    }

    /// Whether the transactional id has been unused for `expiration_ms`.
    pub fn is_unused(&self, now: i64, expiration_ms: i64) -> bool {
        !self.is_open() && now.saturating_sub(self.updated) >= expiration_ms
    }

    /// The state once all markers are written. `None` unless a commit or an abort is prepared.
    pub fn complete(&self, now: i64) -> Option<Transaction> {
        let phase = if self.phase.prepared_result()? { Phase::CompleteCommit } else { Phase::CompleteAbort };
        let (producer, partitions) = (self.next_producer(), Set::new());
        Some(Transaction { phase, producer, partitions, updated: now, next_id: None, ..self.clone() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PRODUCER: Producer = (7, 0);

    fn orders() -> Set<Partition> {
        Set::from([Partition::new("orders", 0)])
    }

    fn ongoing() -> Transaction {
        Transaction::new(7, 1_000, 0).add_partitions(PRODUCER, &orders(), 10).unwrap().expect("the transaction starts")
    }

    #[test]
    fn a_transaction_begins_with_its_first_partition_and_ends_once() {
        let ongoing = ongoing();
        assert_eq!((ongoing.phase, ongoing.started), (Phase::Ongoing, 10));
        assert_eq!(ongoing.add_partitions(PRODUCER, &orders(), 20), Ok(None));
        let more = Set::from([Partition::new("orders", 1)]);
        let grown = ongoing.add_partitions(PRODUCER, &more, 20).unwrap().expect("the partition is added");
        assert_eq!((grown.partitions.len(), grown.started), (2, 10));
        let committing = grown.end(PRODUCER, true, 30).unwrap().expect("the end is prepared");
        assert_eq!(committing.phase, Phase::PrepareCommit);
        assert_eq!(committing.end(PRODUCER, true, 31), Err(ErrorCode::ConcurrentTransactions));
        assert_eq!(committing.end(PRODUCER, false, 31), Err(ErrorCode::InvalidTxnState));
        assert_eq!(committing.add_partitions(PRODUCER, &orders(), 31), Err(ErrorCode::ConcurrentTransactions));
        let committed = committing.complete(40).expect("the end was prepared");
        assert_eq!((committed.phase, committed.partitions.len()), (Phase::CompleteCommit, 0));
        assert_eq!(committed.end(PRODUCER, true, 41), Ok(None), "a retry after a lost response");
        assert_eq!(committed.end(PRODUCER, false, 41), Err(ErrorCode::InvalidTxnState));
        assert_eq!(committed.complete(42), None);
        assert_eq!(
            committed.add_partitions(PRODUCER, &orders(), 50).unwrap().expect("the next one begins").started,
            50
        );
    }

    #[test]
    fn a_second_producer_aborts_the_open_transaction_and_fences_the_first() {
        let Ok(InitOutcome::Abort(aborting)) = ongoing().init_producer(None, 1_000, 20) else {
            panic!("expected an abort of the open transaction")
        };
        assert_eq!((aborting.phase, aborting.producer), (Phase::PrepareAbort, (7, 1)));
        assert_eq!(aborting.init_producer(None, 1_000, 21), Err(ErrorCode::ConcurrentTransactions));
        assert_eq!(aborting.end(PRODUCER, true, 21), Err(ErrorCode::ProducerFenced));
        let aborted = aborting.complete(30).expect("the end was prepared");
        let Ok(InitOutcome::Ready(second)) = aborted.init_producer(None, 2_000, 31) else {
            panic!("expected a new epoch after the abort")
        };
        assert_eq!((second.producer, second.phase, second.timeout_ms), ((7, 2), Phase::Empty, 2_000));
        assert_eq!(second.add_partitions(PRODUCER, &orders(), 32), Err(ErrorCode::ProducerFenced));
        assert_eq!(second.add_partitions((8, 2), &orders(), 32), Err(ErrorCode::InvalidProducerIdMapping));
        assert_eq!(second.init_producer(Some(PRODUCER), 1_000, 33), Err(ErrorCode::ProducerFenced));
    }

    #[test]
    fn an_abandoned_transaction_is_aborted_after_its_timeout() {
        assert_eq!(ongoing().expire(1_010), None);
        let aborting = ongoing().expire(1_011).expect("the transaction has timed out");
        assert_eq!((aborting.phase, aborting.producer), (Phase::PrepareAbort, (7, 1)));
        assert_eq!(aborting.expire(9_999), None);
        assert!(!aborting.is_unused(99_999, 500), "the markers are not written yet");
        let aborted = aborting.complete(1_012).expect("the end was prepared");
        assert!(!aborted.is_unused(1_511, 500) && aborted.is_unused(1_512, 500));
    }

    #[test]
    fn with_version_2_ending_a_transaction_bumps_the_epoch() {
        let committing = ongoing().end_with_epoch(PRODUCER, true, None, 30).unwrap().expect("the end is prepared");
        assert_eq!((committing.phase, committing.producer), (Phase::PrepareCommit, (7, 1)));
        assert_eq!(committing.end_with_epoch(PRODUCER, true, None, 31), Err(ErrorCode::ConcurrentTransactions));
        let committed = committing.complete(40).expect("the end was prepared");
        assert_eq!(committed.end_with_epoch(PRODUCER, true, None, 41), Ok(None), "a retry after a lost response");
        assert_eq!(committed.end_with_epoch(PRODUCER, false, None, 41), Err(ErrorCode::InvalidTxnState));
        assert_eq!(
            committed.end_with_epoch((7, 1), true, None, 41),
            Err(ErrorCode::InvalidTxnState),
            "an empty transaction cannot commit"
        );
        assert_eq!(committed.add_partitions(PRODUCER, &orders(), 41), Err(ErrorCode::ProducerFenced), "a late write");
        let next = committed.add_partitions((7, 1), &orders(), 42).unwrap().expect("the next one begins");
        assert_eq!(next.end_with_epoch(PRODUCER, true, None, 43), Err(ErrorCode::ProducerFenced), "a late end");
    }

    #[test]
    fn with_version_2_an_exhausted_producer_id_is_replaced() {
        let last = Transaction { producer: (7, LAST_EPOCH), ..ongoing() };
        assert_eq!(last.end_with_epoch((7, LAST_EPOCH), true, None, 30), Err(ErrorCode::ConcurrentTransactions));
        let prepared = last.end_with_epoch((7, LAST_EPOCH), true, Some(8), 30).unwrap().expect("the end is prepared");
        assert_eq!((prepared.producer, prepared.next_producer()), ((7, i16::MAX), (8, 0)));
        let ended = prepared.complete(31).expect("the end was prepared");
        assert_eq!(ended.producer, (8, 0));
        assert_eq!(ended.end_with_epoch((7, LAST_EPOCH), true, None, 32), Ok(None));
    }

    #[test]
    fn a_retried_init_producer_id_returns_the_same_epoch() {
        let first = Transaction::new(7, 1_000, 0);
        let Ok(InitOutcome::Ready(second)) = first.init_producer(Some(PRODUCER), 1_000, 1) else {
            panic!("expected an epoch bump")
        };
        assert_eq!(second.producer, (7, 1));
        let Ok(InitOutcome::Ready(again)) = second.init_producer(Some(PRODUCER), 1_000, 2) else {
            panic!("expected the retry to succeed")
        };
        assert_eq!(again.producer, (7, 1));
        let Ok(InitOutcome::Ready(other)) = again.init_producer(None, 1_000, 3) else {
            panic!("expected a new producer to take over")
        };
        assert_eq!(other.init_producer(Some(PRODUCER), 1_000, 4), Err(ErrorCode::ProducerFenced));
    }

    #[test]
    fn a_transaction_at_the_maximum_epoch_cannot_be_aborted() {
        let last = Transaction { producer: (7, i16::MAX), ..ongoing() };
        assert_eq!(last.expire(9_999), None);
        assert_eq!(last.init_producer(None, 1_000, 9_999), Err(ErrorCode::UnknownServerError));
    }

    #[test]
    fn init_producer_id_reports_exhaustion_at_the_last_epoch() {
        let last = Transaction { producer: (7, LAST_EPOCH), ..Transaction::new(7, 1_000, 0) };
        assert_eq!(last.init_producer(None, 1_000, 1), Ok(InitOutcome::Exhausted));
    }
}
