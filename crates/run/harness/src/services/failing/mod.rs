//! Applies a consumer's failure policy, on any kind of broker. The decisions are in `decision`.

mod decision;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use host::{Entropy, Host};
use plan::{FailurePolicy, Plan};
use trace::Name;

pub use decision::{Reaction, RecordId};

/// The state of failing records that outlives a process. Times are wall-clock times in milliseconds.
#[derive(Default)]
pub struct FailingRecords {
    /// The time of the first failure, by consumer and the original's hash.
    first_failures: RefCell<BTreeMap<(Name, u64), i64>>,
    /// The original of each copy and the time at which it was made, by the copy's hash. A framework keeps these in headers.
    copies: RefCell<BTreeMap<u64, (RecordId, i64)>>,
    /// The numbers of the records on which each consumer has failed.
    failed_numbers: RefCell<BTreeMap<Name, BTreeSet<Option<u64>>>>,
}

impl FailingRecords {
    /// The hash of the record of which this one is a copy, or else its own.
    pub(crate) fn original_hash(&self, hash: u64) -> u64 {
        self.copies.borrow().get(&hash).map_or(hash, |(original, _)| original.hash)
    }

    /// The numbers of the records on which each consumer has failed; `None` for a record without a number.
    pub(crate) fn failed_numbers(&self) -> BTreeMap<Name, BTreeSet<Option<u64>>> {
        self.failed_numbers.borrow().clone()
    }
}

/// The failures of one process.
pub struct FailureHandler<'a> {
    host: Host,
    consumer: Name,
    seed: u64,
    /// The consumer's policy.
    pub policy: FailurePolicy,
    records: &'a FailingRecords,
    entropy: RefCell<Entropy>,
}

impl<'a> FailureHandler<'a> {
    /// Creates the handler for a process of `consumer`.
    pub fn new(host: &Host, plan: &Plan, consumer: &plan::Consumer, records: &'a FailingRecords) -> FailureHandler<'a> {
        FailureHandler {
            host: host.clone(),
            consumer: Name::new(&consumer.name),
            seed: plan.seed,
            policy: consumer.failures.clone(),
            records,
            entropy: RefCell::new(host.entropy("failures")),
        }
    }

    /// Whether the consumer fails on any record.
    #[inline]
    pub fn is_active(&self) -> bool {
        self.policy.can_fail()
    }

    /// Whether the consumer may copy records to another topic or queue.
    #[inline]
    pub fn makes_copies(&self) -> bool {
        self.policy.destinations().next().is_some()
    }

    /// Whether the attempt that begins now fails. A copy fails as its original does.
    pub fn fails(&self, record: RecordId) -> bool {
        let (original, now) = (self.original(record), self.host.wall());
        let mut first_failures = self.records.first_failures.borrow_mut();
        let first = first_failures.get(&(self.consumer, original.hash)).copied().unwrap_or(now);
        let failing_for = millis_between(first, now);
        let fails = decision::fails(&self.policy, self.seed, original, failing_for, &mut self.entropy.borrow_mut());
        if fails {
            first_failures.insert((self.consumer, original.hash), first);
            self.records.failed_numbers.borrow_mut().entry(self.consumer).or_default().insert(original.number);
        }
        fails
    }

    /// The step after failed attempt number `attempt`, from 1. See [`FailureHandler::stage`] for `stage`.
    #[inline]
    pub fn reaction(&self, attempt: u32, stage: usize) -> Reaction {
        decision::reaction(&self.policy, attempt, stage)
    }

    /// 0 for one of the consumer's own topics or queues, 1 for its first retry topic or queue, and so on.
    #[inline]
    pub fn stage(&self, source: Name) -> usize {
        self.policy.retry_stages.iter().position(|stage| stage.to == source.as_str()).map_or(0, |index| index + 1)
    }

    /// The time that a record of this topic or queue must still wait for its next attempt.
    #[inline]
    pub fn remaining_delay(&self, source: Name, record: RecordId) -> Duration {
        let stage = self.policy.retry_stages.iter().find(|stage| stage.to == source.as_str());
        let Some(stage) = stage else { return Duration::ZERO };
        let Some(&(_, copied)) = self.records.copies.borrow().get(&record.hash) else { return Duration::ZERO };
        Duration::from(stage.delay).saturating_sub(millis_between(copied, self.host.wall()))
    }

    /// Notes that this node's record `number` is a copy of `record`.
    #[inline]
    pub fn on_copied(&self, record: RecordId, number: u64) {
        let entry = (self.original(record), self.host.wall());
        self.records.copies.borrow_mut().insert(RecordId::of(self.host.name(), number).hash, entry);
    }

    fn original(&self, record: RecordId) -> RecordId {
        self.records.copies.borrow().get(&record.hash).map_or(record, |(original, _)| *original)
    }
}

/// The topics or queues that a consumer reads: its own, then those of its retry stages.
pub fn sources(consumer: &plan::Consumer) -> Vec<Name> {
    let stages = consumer.failures.retry_stages.iter();
    consumer.topics.iter().chain(stages.map(|stage| &stage.to)).map(|name| Name::new(name)).collect()
}

/// Zero if the clock has gone back.
fn millis_between(from: i64, to: i64) -> Duration {
    Duration::from_millis(to.saturating_sub(from).try_into().unwrap_or(0))
}
