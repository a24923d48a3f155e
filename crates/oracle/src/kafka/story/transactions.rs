//! Transactions, and a service that makes records of records.

use trace::{EventKind, Name, Partition, Text, TransactionState};

use super::{CONSUMER, PRODUCER, Story, email};
use crate::{FreshRead, TopicFacts};

/// The producer id of the transactional producer.
const PRODUCER_ID: i64 = 9;

fn invoices() -> Partition {
    Partition::new("invoices", 0)
}

impl Story {
    /// A story of a producer that works in transactions, and a consumer that reads committed records.
    pub fn transactional(slug: &'static str) -> Story {
        let mut story = Story::of(slug);
        story.client(PRODUCER).transactional = true;
        story.client(CONSUMER).read_committed = true;
        story
    }

    pub fn reads_uncommitted(&mut self) -> &mut Story {
        self.client(CONSUMER).read_committed = false;
        self
    }

    fn stores(&mut self, state: TransactionState, partitions: Box<[Partition]>) -> &mut Story {
        let (id, producer_id, producer_epoch) = (Name::new(PRODUCER), PRODUCER_ID, 0);
        self.on(1, EventKind::TransactionStored { id, producer_id, producer_epoch, state, partitions })
    }

    /// The coordinator takes partitions of email into the transaction.
    pub fn opens(&mut self, indexes: &[i32]) -> &mut Story {
        let partitions = indexes.iter().map(|index| Partition::new("email", *index)).collect();
        self.stores(TransactionState::Ongoing, partitions)
    }

    /// The coordinator decides how the transaction ends.
    pub fn decides(&mut self, committed: bool) -> &mut Story {
        self.decides_in(0, committed)
    }

    /// The same for another partition of email.
    pub fn decides_in(&mut self, index: i32, committed: bool) -> &mut Story {
        let state = if committed { TransactionState::PrepareCommit } else { TransactionState::PrepareAbort };
        self.stores(state, Box::new([Partition::new("email", index)]))
    }

    /// The coordinator knows that every partition has its marker.
    pub fn completes(&mut self, committed: bool) -> &mut Story {
        let state = if committed { TransactionState::CompleteCommit } else { TransactionState::CompleteAbort };
        self.stores(state, Box::default())
    }

    pub fn produce_in_transaction(&mut self, id: i32, records: u32) -> &mut Story {
        let sequence = self.batches(id).len() as i32;
        self.produce_as(id, records, PRODUCER_ID, 0, sequence)
    }

    /// Broker 1 leads; the others get all that it has, and it is committed.
    pub fn replicate_all(&mut self) -> &mut Story {
        self.replicate(1, 2).replicate(1, 3).commit(0)
    }

    /// The leader appends the transaction's marker.
    pub fn marks(&mut self, committed: bool) -> &mut Story {
        let offset = self.log_end(1);
        self.produce_as(1, 1, PRODUCER_ID, 0, -1);
        let (partition, producer_id, producer_epoch) = (email(), PRODUCER_ID, 0);
        self.on(1, EventKind::TransactionMarked { partition, offset, producer_id, producer_epoch, committed })
    }

    /// The producer begins a transaction.
    pub fn begins(&mut self) -> &mut Story {
        self.tell(PRODUCER, EventKind::TransactionBegan { id: Name::new(PRODUCER) })
    }

    /// Another producer begins one under its `transactional.id`.
    pub fn begins_as(&mut self, node: &str) -> &mut Story {
        self.tell(node, EventKind::TransactionBegan { id: Name::new(PRODUCER) })
    }

    /// The producer is told how it ended.
    pub fn ends(&mut self, committed: bool) -> &mut Story {
        self.tell(PRODUCER, EventKind::TransactionEnded { id: Name::new(PRODUCER), committed })
    }

    /// A story of the group `mail`, which makes invoices of the records in email: one record is there.
    pub fn processing(exactly_once: bool) -> Story {
        let mut story = Story::grouped("exactly-once");
        let topic = invoices().topic;
        story.context.topics.insert(topic, TopicFacts { partitions: 1, ..TopicFacts::default() });
        for facts in story.context.clients.values_mut().filter(|facts| facts.group.is_some()) {
            (facts.output, facts.transactional) = (Some(topic), exactly_once);
        }
        story.initial("a", 0).sent(0).commit(1).acked(0, 0).read(&[(0, 0)]);
        story.end.reads.push(FreshRead { partition: invoices(), records: Vec::new(), error: None });
        story
    }

    /// Member `a` works for a record, and writes its own record `sequence`, which is there in the end.
    pub fn makes(&mut self, of: i64, sequence: u64) -> &mut Story {
        self.processes("a", of);
        let work = self.events.last().expect("the work").id;
        let sent = EventKind::RecordSent { partition: invoices(), sequence, key: 0, text: Text::default() };
        self.tell_because(CONSUMER, work, sent);
        self.tell(CONSUMER, EventKind::RecordAcked { partition: invoices(), offset: sequence as i64, sequence });
        let read = self.end.reads.last_mut().expect("that of the invoices");
        read.records.push((sequence as i64, Name::new(CONSUMER), sequence));
        self
    }
}
