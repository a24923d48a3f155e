//! Test steps for transactions and processors.

use judge::{FreshRead, TopicSpec};
use trace::{EventId, EventKind, FrameInfo, Name, Partition, Protocol, Text, TransactionState};

use super::{CONSUMER, PRODUCER, TestRun, email};

/// The producer id of the transactional producer.
const PRODUCER_ID: i64 = 9;

fn invoices() -> Partition {
    Partition::new("invoices", 0)
}

fn end_txn_frame(peer: Name) -> FrameInfo {
    let (api, protocol) = (Name::new("EndTxn"), Protocol::Kafka);
    FrameInfo { connection: 1, peer, api, correlation: 1, bytes: 46, protocol, response: false }
}

impl TestRun {
    /// Starts a run with a transactional producer and a `read_committed` consumer.
    pub fn with_transactions(slug: &'static str) -> TestRun {
        let mut run = TestRun::new(slug);
        run.client(PRODUCER).transactional = true;
        run.client(CONSUMER).read_committed = true;
        run
    }

    pub fn use_read_uncommitted(&mut self) -> &mut TestRun {
        self.client(CONSUMER).read_committed = false;
        self
    }

    pub fn store_transaction(&mut self, state: TransactionState, partitions: Box<[Partition]>) -> &mut TestRun {
        let (id, producer_id, producer_epoch) = (Name::new(PRODUCER), PRODUCER_ID, 0);
        self.emit_on_broker(1, EventKind::TransactionStored { id, producer_id, producer_epoch, state, partitions })
    }

    /// The coordinator adds partitions of `email` to the transaction.
    pub fn add_to_transaction(&mut self, indexes: &[i32]) -> &mut TestRun {
        let partitions = indexes.iter().map(|index| Partition::new("email", *index)).collect();
        self.store_transaction(TransactionState::Ongoing, partitions)
    }

    /// Leaders must verify transactions.
    pub fn require_verification(&mut self) -> &mut TestRun {
        self.context.verifies_transactions = true;
        self
    }

    /// Broker `id` has verified that `email/0` is in the transaction.
    pub fn verify_transaction(&mut self, id: i32) -> &mut TestRun {
        let partition = Partition::new("email", 0);
        self.emit_on_broker(id, EventKind::TransactionVerified { partition, producer_id: PRODUCER_ID })
    }

    /// The coordinator stores PrepareCommit or PrepareAbort.
    pub fn prepare_transaction(&mut self, committed: bool) -> &mut TestRun {
        self.prepare_transaction_in(0, committed)
    }

    /// Like [`TestRun::prepare_transaction`], with only partition `index` of `email` in the transaction.
    pub fn prepare_transaction_in(&mut self, index: i32, committed: bool) -> &mut TestRun {
        let state = if committed { TransactionState::PrepareCommit } else { TransactionState::PrepareAbort };
        self.store_transaction(state, Box::new([Partition::new("email", index)]))
    }

    /// The coordinator stores CompleteCommit or CompleteAbort.
    pub fn complete_transaction(&mut self, committed: bool) -> &mut TestRun {
        let state = if committed { TransactionState::CompleteCommit } else { TransactionState::CompleteAbort };
        self.store_transaction(state, Box::default())
    }

    pub fn produce_in_transaction(&mut self, id: i32, records: u32) -> &mut TestRun {
        let sequence = self.batches(id).len() as i32;
        self.produce_as(id, records, PRODUCER_ID, 0, sequence)
    }

    /// The followers replicate all of broker 1's log, and the high watermarks advance.
    pub fn replicate_all(&mut self) -> &mut TestRun {
        self.replicate(1, 2).replicate(1, 3).commit(0)
    }

    /// The leader appends the transaction's marker.
    pub fn write_marker(&mut self, committed: bool) -> &mut TestRun {
        let offset = self.log_end(1);
        self.produce_as(1, 1, PRODUCER_ID, 0, -1);
        let (partition, producer_id, producer_epoch) = (email(), PRODUCER_ID, 0);
        self.emit_on_broker(
            1,
            EventKind::TransactionMarked { partition, offset, producer_id, producer_epoch, committed },
        )
    }

    /// The producer begins a transaction.
    pub fn begin_transaction(&mut self) -> &mut TestRun {
        self.emit(PRODUCER, EventKind::TransactionBegan { id: Name::new(PRODUCER) })
    }

    /// Another node begins a transaction with the producer's `transactional.id`.
    pub fn begin_transaction_as(&mut self, node: &str) -> &mut TestRun {
        self.emit(node, EventKind::TransactionBegan { id: Name::new(PRODUCER) })
    }

    /// The producer on `node` begins a producer epoch.
    pub fn initialize_producer(&mut self, node: &str) -> &mut TestRun {
        self.emit(node, EventKind::ProducerInitialized { producer_id: PRODUCER_ID, producer_epoch: 0 })
    }

    /// `node` sends an EndTxn request to broker 1. Returns the node and the event.
    pub fn send_end_txn(&mut self, node: &str) -> (Name, EventId) {
        self.emit(node, EventKind::FrameSent(end_txn_frame(Name::new("broker-1"))));
        (Name::new(node), self.events.last().expect("the request was just emitted").id)
    }

    /// Broker 1 receives a request of [`TestRun::send_end_txn`].
    pub fn deliver_end_txn(&mut self, (node, sent): (Name, EventId)) -> &mut TestRun {
        self.emit_caused_by("broker-1", sent, EventKind::FrameDelivered(end_txn_frame(node)))
    }

    /// The producer receives the transaction's result.
    pub fn end_transaction(&mut self, committed: bool) -> &mut TestRun {
        self.emit(PRODUCER, EventKind::TransactionEnded { id: Name::new(PRODUCER), committed })
    }

    /// Starts a run in which the group `mail` processes `email` into `invoices`. One input record exists.
    pub fn with_processor(exactly_once: bool) -> TestRun {
        let mut run = TestRun::with_group("exactly-once");
        let topic = invoices().topic;
        run.context.topics.insert(topic, TopicSpec { partitions: 1, ..TopicSpec::default() });
        for spec in run.context.clients.values_mut().filter(|spec| spec.group.is_some()) {
            (spec.output, spec.transactional) = (Some(topic), exactly_once);
        }
        run.start_by_reset("a", 0).sent(0).commit(1).acked(0, 0).read(&[(0, 0)]);
        run.end.reads.push(FreshRead { partition: invoices(), records: Vec::new(), error: None });
        run
    }

    /// Member `a` processes the record at offset `input_offset` and writes output record `sequence`, which the final read
    /// returns.
    pub fn write_output(&mut self, input_offset: i64, sequence: u64) -> &mut TestRun {
        self.process("a", input_offset);
        let processed_event = self.events.last().expect("RecordProcessed was just emitted").id;
        let sent = EventKind::RecordSent { partition: invoices(), sequence, key: 0, text: Text::default() };
        self.emit_caused_by(CONSUMER, processed_event, sent);
        self.emit(CONSUMER, EventKind::RecordAcked { partition: invoices(), offset: sequence as i64, sequence });
        let read = self.end.reads.last_mut().expect("the invoices have a final read");
        read.records.push((sequence as i64, Name::new(CONSUMER), sequence));
        self
    }
}
