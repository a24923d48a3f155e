//! Counts the outcomes of messages, and measures unavailability and latency. Queues take the place of topics.

use std::cell::OnceCell;

use judge::{
    ClientRow, ClusterTally, EndOfRun, FateRow, Latency, PartitionRow, QueueContext, QueueRow, ReaderRow, Samples,
    Summary, TopicRow,
};
use sorted::{Map, Set};
use trace::{Event, Name, Partition, PublishFailure};

use super::accounting::{self, Account, Disposition};
use super::finished::Finished;
use super::index::Index;
use super::ledger::Ledger;
use super::order::first_deliveries;
use super::totals::{MessageTotals, Totals};
use super::waits::LongestTimes;
use super::{BrokerContext, MessageLife, MessageStep, StepKind, retry_order};

/// The tally of a run on a queue broker.
pub struct QueueTally {
    pub(crate) ledger: Ledger,
    /// Empty until the run has finished.
    pub(crate) accounts: Vec<Account>,
    /// The queues that provably cannot recover.
    pub(crate) excused: Set<Name>,
    pub(crate) finished: Finished,
    /// Built on first use, as are the times.
    pub(crate) index: OnceCell<Index>,
    pub(crate) times: OnceCell<LongestTimes>,
}

impl ClusterTally for QueueTally {
    fn observe(&mut self, event: &Event) {
        self.ledger.observe(event);
        self.discard_derived();
    }

    fn finish(&mut self, _end: &EndOfRun) {
        self.accounts = accounting::compute(&self.ledger);
        self.discard_derived();
    }

    fn first_sent_at(&self) -> Option<u64> {
        self.ledger.messages.values().find(|life| life.publisher.is_some()).map(|life| life.steps[0].at)
    }

    /// Each queue that a message was sent to, as its partition 0.
    fn written_partitions(&self) -> Set<Partition> {
        let queues: Set<Name> = self.accounts.iter().map(|account| account.queue).collect();
        queues.into_iter().map(|topic| Partition { topic, index: 0 }).collect()
    }

    fn longest_delivery(&self, queue: Name, is_consumer: &dyn Fn(Name) -> bool) -> u64 {
        self.longest_delivery_in(queue, is_consumer)
    }

    fn summary(&self) -> Summary {
        let MessageTotals { total, clients, queues, readers } = self.totals();
        let mut summary = Summary {
            total,
            readers: readers.into_iter().map(|(client, delays)| self.reader_row(client, delays)).collect(),
            queues: self.queue_rows(),
            programs: self.ledger.program_rows(),
            ..Summary::default()
        };
        for ((client, topic), totals) in clients {
            let (ack, end_to_end) = totals.latencies();
            summary.clients.push(ClientRow { client, topic, records: totals.records, ack, end_to_end });
        }
        for (topic, totals) in queues {
            let ((unavailable_ns, longest_ns), (ack, end_to_end)) = (self.outages(topic), totals.latencies());
            let (Totals { records, failures, refusals, .. }, aborts) = (totals, Vec::new());
            summary.partitions.push(PartitionRow {
                partition: Partition { topic, index: 0 },
                unavailable_ns,
                longest_ns,
            });
            let row =
                TopicRow { topic, records, unavailable_ns, longest_ns, failures, refusals, aborts, ack, end_to_end };
            summary.topics.push(row);
        }
        summary
    }

    fn longest_wait(&self, row: &FateRow, is_consumer: &dyn Fn(Name) -> bool) -> u64 {
        self.longest_wait_in(row.topic, is_consumer)
    }

    fn pending_wait(&self, producer: Name, queue: Name) -> u64 {
        let state = self.ledger.settled();
        let Some(process) = state.nodes.get(&producer).filter(|it| it.up) else { return 0 };
        let own = self.published_by(producer).filter(|it| it.queues.contains(&queue));
        let mut pending = own.filter(|life| !life.has_outcome()).map(|life| life.steps[0].at);
        pending.find(|at| *at >= process.started_at).map_or(0, |at| state.at.saturating_sub(at))
    }

    fn describe_retry_order(&self) -> Vec<(Name, String)> {
        self.retry_order().describe(retry_order::NOUNS)
    }
}

impl QueueTally {
    pub(crate) fn new(context: &QueueContext) -> QueueTally {
        QueueTally {
            ledger: Ledger::new(context),
            accounts: Vec::new(),
            excused: Set::new(),
            finished: Finished::default(),
            index: OnceCell::new(),
            times: OnceCell::new(),
        }
    }

    /// Must follow each change of the messages or the accounts.
    pub(crate) fn discard_derived(&mut self) {
        self.index.take();
        self.times.take();
    }

    /// The events of a message, by its id.
    pub fn message(&self, id: u64) -> Option<&MessageLife> {
        self.ledger.messages.get(&id)
    }

    /// The messages that a consumer got after a later one of their publisher, each as its index with the queue.
    pub(crate) fn overtaken(&self) -> Set<(usize, Name)> {
        let deliveries = first_deliveries(&self.ledger, &|_| true);
        deliveries.iter().filter(|it| it.overtaken_by.is_some()).map(|it| (it.message, it.queue)).collect()
    }

    /// The total and the longest time for which the queue's most affected publisher was blocked.
    fn outages(&self, queue: Name) -> (u64, u64) {
        let state = self.ledger.settled();
        let blocked = state.queueing.queues.get(&queue).into_iter().flat_map(|queue| queue.blocked.values());
        blocked.fold((0, 0), |(total, longest), it| (it.total(state.at).max(total), it.longest(state.at).max(longest)))
    }

    fn reader_row(&self, client: Name, (redelivered, delays): (u64, Samples)) -> ReaderRow {
        let state = &self.ledger.state.clients[&client];
        let end_to_end = Latency::of(&[&delays]);
        ReaderRow { client, polled: state.polled, redelivered, processed: state.processed, end_to_end }
    }

    fn queue_rows(&self) -> Vec<QueueRow> {
        let declared = self.ledger.context.router.topology.queues.iter().map(|queue| Name::new(&queue.name));
        let names: Set<Name> = declared.chain(self.ledger.state.queueing.queues.keys().copied()).collect();
        names.into_iter().map(|queue| self.queue_row(queue)).collect()
    }

    fn queue_row(&self, queue: Name) -> QueueRow {
        let state = self.ledger.state.queueing.queues.get(&queue);
        let times = self.times_of(queue);
        let mut row = QueueRow {
            queue,
            deliveries: state.map_or(0, |state| state.delivered),
            redelivered: state.map_or(0, |state| state.redelivered),
            consumed: self.finished.totals.confirmed_in(queue),
            dead_lettered: Map::new(),
            dropped: Map::new(),
            left: 0,
            longest_confirm_pause_ns: times.map_or(0, |times| times.confirms.longest),
            longest_delivery_pause_ns: times.map_or(0, |times| times.receipts.longest),
        };
        for (account, _) in self.accounts_in(queue) {
            match account.disposition {
                Some(Disposition::Consumed) => row.consumed += 1,
                Some(Disposition::Left | Disposition::Held) => row.left += 1,
                Some(Disposition::DeadLettered(reason)) => *row.dead_lettered.entry(reason).or_default() += 1,
                Some(Disposition::Dropped(reason)) => *row.dropped.entry(reason).or_default() += 1,
                Some(Disposition::Deleted(_) | Disposition::Unreadable(_) | Disposition::Lost(_)) | None => {}
                Some(Disposition::Unselected | Disposition::BeforeSubscription | Disposition::Unchecked) => {}
                Some(Disposition::Managed(_)) => {}
            }
        }
        row
    }
}

/// The name of a failure in results.
pub(crate) fn failure_label(context: &BrokerContext, reason: PublishFailure) -> String {
    if reason == PublishFailure::Nacked { context.texts().nacked.into() } else { reason.to_string() }
}

/// Whether every attempt ended in a way that leaves the message in no queue. A nacked message may be in one.
pub(crate) fn is_certainly_failed(life: &MessageLife) -> bool {
    let is_certain = |step: &&MessageStep| {
        matches!(step.kind, StepKind::Failed(PublishFailure::Returned | PublishFailure::BufferFull, _))
    };
    life.publisher.is_some() && life.steps.iter().filter(is_certain).count() >= life.attempts()
}
