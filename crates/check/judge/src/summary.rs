//! The rows in which a tally reports a run.

use serde::{Deserialize, Serialize};
use sorted::{Map, Set};
use trace::{Name, Partition, RemovalReason};

use crate::{AbortReason, GroupRow, Latency};

/// The number of records with each outcome. Every count is of records, not of events.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct RecordCounts {
    /// Passed to a producer by its service.
    pub sent: u64,
    /// Acknowledged (with acks=0: handed to the network).
    pub acked: u64,
    /// Failed, and certainly not in the log.
    pub failed: u64,
    /// With an unknown outcome, including those pending when the producer died.
    pub unknown: u64,
    /// Polled by at least one consumer.
    pub delivered: u64,
    /// Found at more than one offset by the final read.
    pub duplicated: u64,
    /// Polled more than once by one reader (a group, or a consumer without one).
    pub redelivered: u64,
    /// Acknowledged (with any `acks`), not readable at the end, and not removed as the scenario ordered.
    pub lost: u64,
    /// Stored after a record that the same producer sent later to the same partition.
    pub out_of_order: u64,
    /// Acknowledged, but the final read failed before reaching them. These also count as lost, unless the run has a
    /// live core.
    pub unreadable: u64,
    /// Acknowledged, in a transaction that was aborted.
    pub aborted: u64,
    /// Acknowledged, and deleted by retention when it was due.
    pub expired: u64,
    /// Acknowledged, and removed by compaction.
    pub compacted: u64,
    /// Acknowledged, in a topic that the scenario deleted.
    pub deleted: u64,
}

impl RecordCounts {
    /// Adds the counts of another row.
    #[inline(always)]
    pub fn add(&mut self, other: &RecordCounts) {
        self.sent += other.sent;
        self.acked += other.acked;
        self.failed += other.failed;
        self.unknown += other.unknown;
        self.delivered += other.delivered;
        self.duplicated += other.duplicated;
        self.redelivered += other.redelivered;
        self.lost += other.lost;
        self.out_of_order += other.out_of_order;
        self.unreadable += other.unreadable;
        self.aborted += other.aborted;
        self.expired += other.expired;
        self.compacted += other.compacted;
        self.deleted += other.deleted;
    }
}

/// The statistics of one topic.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TopicRow {
    /// The topic's name.
    pub topic: Name,
    /// The outcomes of the topic's records.
    pub records: RecordCounts,
    /// The total unavailable time of the topic's worst partition, in nanoseconds.
    pub unavailable_ns: u64,
    /// The longest single outage of any of its partitions, in nanoseconds.
    pub longest_ns: u64,
    /// The number of records that failed or had an unknown outcome, by the producer's error.
    pub failures: Map<Name, u64>,
    /// The number of batches that brokers rejected, by error. A retry may have succeeded.
    pub refusals: Map<Name, u64>,
    /// Acknowledged records of aborted transactions, by reason.
    pub aborts: Vec<(AbortReason, u64)>,
    /// From `RecordSent` to `RecordAcked`.
    pub ack: Latency,
    /// From `RecordSent` to a reader's first poll of the record.
    pub end_to_end: Latency,
}

/// The statistics of one producer for one topic.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ClientRow {
    /// The producer's node name.
    pub client: Name,
    /// The topic that the records were sent to.
    pub topic: Name,
    /// The outcomes of these records.
    pub records: RecordCounts,
    /// From `RecordSent` to `RecordAcked`.
    pub ack: Latency,
    /// From `RecordSent` to a reader's first poll of the record.
    pub end_to_end: Latency,
}

/// The statistics of one consumer. Counts are of events: a record that is read twice counts twice.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReaderRow {
    /// The consumer's node name.
    pub client: Name,
    /// Records that its polls returned.
    pub polled: u64,
    /// Polled records that the consumer or its group had polled before.
    pub redelivered: u64,
    /// Records that the service processed.
    pub processed: u64,
    /// From `RecordSent` to its first poll of the record.
    pub end_to_end: Latency,
}

/// The availability of one partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PartitionRow {
    /// The topic and partition number.
    pub partition: Partition,
    /// The total unavailable time for the most affected producer, in nanoseconds.
    pub unavailable_ns: u64,
    /// The longest single outage, in nanoseconds.
    pub longest_ns: u64,
}

/// The use that one node of a program really made of the cluster, which may differ from the scenario's declaration.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProgramRow {
    /// The node's name.
    pub node: Name,
    /// The consumer groups that the program joined, or whose offsets it requested.
    pub groups: Set<Name>,
    /// The topics or queues that the program tried to read.
    pub subscribed: Set<Name>,
    /// The topics or queues of which the program was sent records.
    pub read: Set<Name>,
}

impl ProgramRow {
    /// The row of a node that has written nothing yet.
    pub fn new(node: Name, groups: Set<Name>, subscribed: Set<Name>, read: Set<Name>) -> ProgramRow {
        ProgramRow { node, groups, subscribed, read }
    }
}

/// The statistics that only a queue has. The counts of messages include those that arrived as dead letters.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct QueueRow {
    /// The queue's name.
    pub queue: Name,
    /// Deliveries that consumers received, repeats included.
    pub deliveries: u64,
    /// Deliveries with the flag `redelivered`.
    pub redelivered: u64,
    /// Confirmed messages that a consumer acknowledged.
    pub consumed: u64,
    /// Confirmed messages that left for the dead-letter exchange and were never acknowledged here, by reason.
    pub dead_lettered: Map<RemovalReason, u64>,
    /// Confirmed messages that a rule of the scenario dropped, by reason.
    pub dropped: Map<RemovalReason, u64>,
    /// Confirmed messages that are still in the queue, including at-least-once dead letters that it holds.
    pub left: u64,
    /// The longest time between two confirms, in nanoseconds.
    pub longest_confirm_pause_ns: u64,
    /// The longest time between two deliveries, in nanoseconds.
    pub longest_delivery_pause_ns: u64,
}

/// All statistics of a run, as a tally returns them.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Summary {
    /// The outcomes of all records.
    pub total: RecordCounts,
    /// By topic, sorted by name.
    pub topics: Vec<TopicRow>,
    /// By producing client and topic, sorted by name.
    pub clients: Vec<ClientRow>,
    /// By consuming client, sorted by name.
    pub readers: Vec<ReaderRow>,
    /// By partition, sorted.
    pub partitions: Vec<PartitionRow>,
    /// By consumer group, sorted by name.
    pub groups: Vec<GroupRow>,
    /// Transactions that producers began.
    pub transactions_begun: u64,
    /// Transactions whose commit succeeded.
    pub transactions_committed: u64,
    /// By queue, sorted by name. On a queue broker, `topics` has the queues that were published to, and `partitions` has
    /// each of those as its partition 0.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub queues: Vec<QueueRow>,
    /// By node of a program, sorted by name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub programs: Vec<ProgramRow>,
}
