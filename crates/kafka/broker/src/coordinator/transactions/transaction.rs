//! One transactional id: what its producer may do next (KIP-98). With transactions version 2 every end of a transaction gives the producer its
//! next epoch, so that nothing of the last one can reach into the next (KIP-890).

use sorted::Set;
use trace::{Partition, TransactionState};
use wire::kafka::ErrorCode;

/// How far a transaction has come.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Phase {
    /// The producer has begun none.
    Empty,
    /// It has partitions.
    Ongoing,
    /// It will be committed: nothing can change that any more.
    PrepareCommit,
    /// It will be aborted.
    PrepareAbort,
    /// Every partition knows that it is committed.
    CompleteCommit,
    /// Every partition knows that it is aborted.
    CompleteAbort,
}

impl Phase {
    /// Kafka's name for it.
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

    /// Whether its partitions are being told how it ends, and how: committed or not.
    pub const fn ending(self) -> Option<bool> {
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

/// The last epoch of a producer id: the next producer of the transactional id gets another one.
pub const LAST_EPOCH: i16 = i16::MAX - 1;

/// The state of a transactional id.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Transaction {
    /// Its producer.
    pub producer: Producer,
    /// `transaction.timeout.ms` of the producer.
    pub timeout_ms: i32,
    /// How far it has come.
    pub phase: Phase,
    /// The partitions that it has written to, or is about to.
    pub partitions: Set<Partition>,
    /// When it began, in ms since 1970; -1 before the first.
    pub started: i64,
    /// When it last changed.
    pub updated: i64,
    /// What the producer was before it got this epoch, if it may not know of it yet: it asks again as what it was.
    pub before: Option<Producer>,
    /// The producer id that follows this one, which has no epochs left, once the transaction has ended.
    pub next_id: Option<i64>,
}

/// What InitProducerId leads to.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Begin {
    /// The producer may begin, under the epoch in here.
    Ready(Transaction),
    /// A former producer's transaction is aborted first; the client asks again.
    Abort(Transaction),
    /// The producer id has no epochs left.
    Exhausted,
}

impl Transaction {
    /// That of a transactional id that no one has used.
    pub fn new(producer_id: i64, timeout_ms: i32, now: i64) -> Transaction {
        Transaction {
            producer: (producer_id, 0),
            timeout_ms,
            phase: Phase::Empty,
            partitions: Set::new(),
            started: -1,
            updated: now,
            before: None,
            next_id: None,
        }
    }

    /// Whether the producer id has no epoch for another producer.
    pub fn is_exhausted(&self) -> bool {
        self.producer.1 >= LAST_EPOCH
    }

    /// What the producer is from its next transaction on.
    pub fn next_producer(&self) -> Producer {
        self.next_id.map_or(self.producer, |id| (id, 0))
    }

    /// Whether some partition may still wait for a marker.
    pub fn is_open(&self) -> bool {
        self.phase == Phase::Ongoing || self.phase.ending().is_some()
    }

    /// Whether this is the same transaction, still on its way to the same end.
    pub fn is_same_end(&self, ending: &Transaction) -> bool {
        let key = |it: &Transaction| (it.phase, it.producer, it.started);
        self.phase.ending().is_some() && key(self) == key(ending)
    }

    /// Handles InitProducerId. A producer that goes on after an error names what it was (KIP-360).
    ///
    /// # Errors
    /// `PRODUCER_FENCED` if it is not that any more; `CONCURRENT_TRANSACTIONS` while a transaction ends.
    pub fn begin(&self, was: Option<Producer>, timeout_ms: i32, now: i64) -> Result<Begin, ErrorCode> {
        // The answer that gave it this epoch was lost.
        let asks_again = was.is_some() && was == self.before;
        if was.is_some_and(|was| was != self.producer) && !asks_again {
            return Err(ErrorCode::ProducerFenced);
        }
        let (id, epoch) = self.producer;
        let fresh = Transaction { before: was, ..Transaction::new(id, timeout_ms, now) };
        match self.phase {
            Phase::PrepareCommit | Phase::PrepareAbort => Err(ErrorCode::ConcurrentTransactions),
            Phase::Ongoing => self.fenced(now).map(Begin::Abort).ok_or(ErrorCode::UnknownServerError),
            _ if asks_again => Ok(Begin::Ready(Transaction { producer: self.producer, ..fresh })),
            _ if self.is_exhausted() => Ok(Begin::Exhausted),
            Phase::Empty | Phase::CompleteCommit | Phase::CompleteAbort => {
                Ok(Begin::Ready(Transaction { producer: (id, epoch + 1), ..fresh }))
            }
        }
    }

    /// The same, aborted under an epoch that its producer does not have. None if there is no such epoch: only the flaw `epoch-exhaustion`
    /// leads there.
    fn fenced(&self, now: i64) -> Option<Transaction> {
        let (id, epoch) = self.producer;
        let producer = (id, epoch.checked_add(1)?);
        Some(Transaction { producer, phase: Phase::PrepareAbort, updated: now, before: None, ..self.clone() })
    }

    fn check(&self, producer: Producer) -> Result<(), ErrorCode> {
        match producer {
            (id, _) if id != self.producer.0 => Err(ErrorCode::InvalidProducerIdMapping),
            (_, epoch) if epoch != self.producer.1 => Err(ErrorCode::ProducerFenced),
            _ => Ok(()),
        }
    }

    /// Takes partitions into the transaction, and begins one if there is none. None if they are in it already.
    ///
    /// # Errors
    /// If the producer is another one now, or its last transaction is still ending.
    pub fn add(
        &self,
        producer: Producer,
        partitions: &Set<Partition>,
        now: i64,
    ) -> Result<Option<Transaction>, ErrorCode> {
        self.check(producer)?;
        if self.phase.ending().is_some() {
            return Err(ErrorCode::ConcurrentTransactions);
        }
        let goes_on = self.phase == Phase::Ongoing;
        if goes_on && partitions.is_subset(&self.partitions) {
            return Ok(None);
        }
        let before = if goes_on { self.partitions.clone() } else { Set::new() };
        let started = if goes_on { self.started } else { now };
        let partitions = before.into_iter().chain(partitions.iter().copied()).collect();
        Ok(Some(Transaction { phase: Phase::Ongoing, partitions, started, updated: now, before: None, ..self.clone() }))
    }

    /// Whether a leader may take a batch of the producer into a partition.
    ///
    /// # Errors
    /// `TRANSACTION_ABORTABLE` if the partition is not in the transaction; otherwise as [`Transaction::add`].
    pub fn admit(&self, producer: Producer, partition: &Partition) -> Result<(), ErrorCode> {
        self.check(producer)?;
        match self.phase.ending() {
            Some(_) => Err(ErrorCode::ConcurrentTransactions),
            None if self.partitions.contains(partition) => Ok(()),
            None => Err(ErrorCode::TransactionAbortable),
        }
    }

    /// Decides how the transaction ends, by the rules of transactions version 2: the producer's next one has another epoch. `fresh` is a new
    /// producer id, for one that has no epochs left. None if it has ended so.
    ///
    /// # Errors
    /// As [`Transaction::end`].
    pub fn end_with_epoch(
        &self,
        producer: Producer,
        commit: bool,
        fresh: Option<i64>,
        now: i64,
    ) -> Result<Option<Transaction>, ErrorCode> {
        if Some(producer) == self.before && self.phase != Phase::Ongoing {
            return self.end(self.producer, commit, now);
        }
        self.check(producer)?;
        match self.phase {
            Phase::PrepareCommit | Phase::PrepareAbort => return Err(ErrorCode::ConcurrentTransactions),
            // No record of it has reached a partition: there is nothing to commit, and an abort ends what may be on its way.
            Phase::Empty | Phase::CompleteCommit | Phase::CompleteAbort if commit => {
                return Err(ErrorCode::InvalidTxnState);
            }
            _ => {}
        }
        if self.is_exhausted() && fresh.is_none() {
            return Err(ErrorCode::ConcurrentTransactions);
        }
        Ok(Some(Transaction {
            producer: (producer.0, producer.1 + 1),
            phase: if commit { Phase::PrepareCommit } else { Phase::PrepareAbort },
            updated: now,
            before: Some(producer),
            next_id: fresh.filter(|_| self.is_exhausted()),
            ..self.clone()
        }))
    }

    /// Decides how the transaction ends. None if it has ended so.
    ///
    /// # Errors
    /// `INVALID_TXN_STATE` if there is none, or it has ended in the other way.
    pub fn end(&self, producer: Producer, commit: bool, now: i64) -> Result<Option<Transaction>, ErrorCode> {
        self.check(producer)?;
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

    /// What becomes of it if its producer has been silent for too long.
    pub fn expire(&self, now: i64) -> Option<Transaction> {
        let is_over = now.saturating_sub(self.started) > i64::from(self.timeout_ms);
        self.fenced(now).filter(|_| self.phase == Phase::Ongoing && is_over)
    }

    /// Whether no producer has used the transactional id for so long that it can be forgotten.
    pub fn is_unused(&self, now: i64, expiration_ms: i64) -> bool {
        !self.is_open() && now.saturating_sub(self.updated) >= expiration_ms
    }

    /// What it is once all its partitions know how it ended.
    pub fn complete(&self, now: i64) -> Option<Transaction> {
        let phase = if self.phase.ending()? { Phase::CompleteCommit } else { Phase::CompleteAbort };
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
        Transaction::new(7, 1_000, 0).add(PRODUCER, &orders(), 10).unwrap().expect("it begins")
    }

    #[test]
    fn a_transaction_begins_with_its_first_partition_and_ends_once() {
        let ongoing = ongoing();
        assert_eq!((ongoing.phase, ongoing.started), (Phase::Ongoing, 10));
        assert_eq!(ongoing.add(PRODUCER, &orders(), 20), Ok(None));
        let more = Set::from([Partition::new("orders", 1)]);
        let grown = ongoing.add(PRODUCER, &more, 20).unwrap().expect("it grows");
        assert_eq!((grown.partitions.len(), grown.started), (2, 10));
        let committing = grown.end(PRODUCER, true, 30).unwrap().expect("it ends");
        assert_eq!(committing.phase, Phase::PrepareCommit);
        assert_eq!(committing.end(PRODUCER, true, 31), Err(ErrorCode::ConcurrentTransactions));
        assert_eq!(committing.end(PRODUCER, false, 31), Err(ErrorCode::InvalidTxnState));
        assert_eq!(committing.add(PRODUCER, &orders(), 31), Err(ErrorCode::ConcurrentTransactions));
        let committed = committing.complete(40).expect("it was ending");
        assert_eq!((committed.phase, committed.partitions.len()), (Phase::CompleteCommit, 0));
        assert_eq!(committed.end(PRODUCER, true, 41), Ok(None), "the first answer may have been lost");
        assert_eq!(committed.end(PRODUCER, false, 41), Err(ErrorCode::InvalidTxnState));
        assert_eq!(committed.complete(42), None);
        assert_eq!(committed.add(PRODUCER, &orders(), 50).unwrap().expect("the next one begins").started, 50);
    }

    #[test]
    fn a_second_producer_aborts_what_the_first_has_begun_and_fences_it() {
        let Ok(Begin::Abort(aborting)) = ongoing().begin(None, 1_000, 20) else { panic!("the first one is not done") };
        assert_eq!((aborting.phase, aborting.producer), (Phase::PrepareAbort, (7, 1)));
        assert_eq!(aborting.begin(None, 1_000, 21), Err(ErrorCode::ConcurrentTransactions));
        assert_eq!(aborting.end(PRODUCER, true, 21), Err(ErrorCode::ProducerFenced));
        let aborted = aborting.complete(30).expect("it was ending");
        let Ok(Begin::Ready(second)) = aborted.begin(None, 2_000, 31) else { panic!("nothing is in its way") };
        assert_eq!((second.producer, second.phase, second.timeout_ms), ((7, 2), Phase::Empty, 2_000));
        assert_eq!(second.add(PRODUCER, &orders(), 32), Err(ErrorCode::ProducerFenced));
        assert_eq!(second.add((8, 2), &orders(), 32), Err(ErrorCode::InvalidProducerIdMapping));
        assert_eq!(second.begin(Some(PRODUCER), 1_000, 33), Err(ErrorCode::ProducerFenced));
    }

    #[test]
    fn an_abandoned_transaction_is_aborted_after_its_timeout() {
        assert_eq!(ongoing().expire(1_010), None);
        let aborting = ongoing().expire(1_011).expect("it is over");
        assert_eq!((aborting.phase, aborting.producer), (Phase::PrepareAbort, (7, 1)));
        assert_eq!(aborting.expire(9_999), None);
        assert!(!aborting.is_unused(99_999, 500), "its partitions are not told yet");
        let aborted = aborting.complete(1_012).expect("it was ending");
        assert!(!aborted.is_unused(1_511, 500) && aborted.is_unused(1_512, 500));
    }

    #[test]
    fn with_version_2_each_transaction_has_an_epoch_of_its_own() {
        let committing = ongoing().end_with_epoch(PRODUCER, true, None, 30).unwrap().expect("it ends");
        assert_eq!((committing.phase, committing.producer), (Phase::PrepareCommit, (7, 1)));
        assert_eq!(committing.end_with_epoch(PRODUCER, true, None, 31), Err(ErrorCode::ConcurrentTransactions));
        let committed = committing.complete(40).expect("it was ending");
        assert_eq!(committed.end_with_epoch(PRODUCER, true, None, 41), Ok(None), "the first answer may have been lost");
        assert_eq!(committed.end_with_epoch(PRODUCER, false, None, 41), Err(ErrorCode::InvalidTxnState));
        assert_eq!(committed.end_with_epoch((7, 1), true, None, 41), Err(ErrorCode::InvalidTxnState), "it is empty");
        assert_eq!(committed.add(PRODUCER, &orders(), 41), Err(ErrorCode::ProducerFenced), "a late write");
        let next = committed.add((7, 1), &orders(), 42).unwrap().expect("the next one begins");
        assert_eq!(next.end_with_epoch(PRODUCER, true, None, 43), Err(ErrorCode::ProducerFenced), "a late end");
    }

    #[test]
    fn with_version_2_a_producer_id_without_epochs_is_followed_by_another() {
        let last = Transaction { producer: (7, LAST_EPOCH), ..ongoing() };
        assert_eq!(last.end_with_epoch((7, LAST_EPOCH), true, None, 30), Err(ErrorCode::ConcurrentTransactions));
        let ending = last.end_with_epoch((7, LAST_EPOCH), true, Some(8), 30).unwrap().expect("it ends");
        assert_eq!((ending.producer, ending.next_producer()), ((7, i16::MAX), (8, 0)));
        let ended = ending.complete(31).expect("it was ending");
        assert_eq!(ended.producer, (8, 0));
        assert_eq!(ended.end_with_epoch((7, LAST_EPOCH), true, None, 32), Ok(None));
    }

    #[test]
    fn a_producer_that_was_not_told_its_epoch_gets_the_same_again() {
        let first = Transaction::new(7, 1_000, 0);
        let Ok(Begin::Ready(second)) = first.begin(Some(PRODUCER), 1_000, 1) else { panic!("it may go on") };
        assert_eq!(second.producer, (7, 1));
        let Ok(Begin::Ready(again)) = second.begin(Some(PRODUCER), 1_000, 2) else { panic!("it asks again") };
        assert_eq!(again.producer, (7, 1));
        let Ok(Begin::Ready(other)) = again.begin(None, 1_000, 3) else { panic!("another takes over") };
        assert_eq!(other.begin(Some(PRODUCER), 1_000, 4), Err(ErrorCode::ProducerFenced));
    }

    #[test]
    fn a_transaction_under_the_last_epoch_of_all_cannot_be_aborted() {
        let last = Transaction { producer: (7, i16::MAX), ..ongoing() };
        assert_eq!(last.expire(9_999), None);
        assert_eq!(last.begin(None, 1_000, 9_999), Err(ErrorCode::UnknownServerError));
    }

    #[test]
    fn a_producer_id_without_epochs_is_given_up() {
        let last = Transaction { producer: (7, LAST_EPOCH), ..Transaction::new(7, 1_000, 0) };
        assert_eq!(last.begin(None, 1_000, 1), Ok(Begin::Exhausted));
    }
}
