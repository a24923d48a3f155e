//! The buggify marks of Kafka's brokers and clients, and of ZooKeeper.

use crate::Buggify;
use crate::buggify::mark;

/// Every mark, by name.
#[rustfmt::skip] // a table reads best by the line
pub static BUGGIFY: &[Buggify] = &[
    mark("broker/applies-late", "A broker applies a LeaderAndIsr up to 500 ms late."),
    mark("broker/checkpoint-skipped", "A round of high watermark checkpoints is left out."),
    mark("broker/commit-times-out", "An OffsetCommit does not wait for replication: it is answered REQUEST_TIMED_OUT, and stays appended."),
    mark("broker/controller-slow", "The controller looks at an event up to 1 s late."),
    mark("broker/controller-writes-late", "The controller stores leaderships up to 1 s after it read the former ones."),
    mark("broker/coordinator-loads-late", "A group coordinator begins to load a partition up to 2 s late."),
    mark("broker/fetch-one-batch", "A Fetch is answered with a single batch."),
    mark("broker/isr-stored-late", "An ISR change is written to ZooKeeper up to 1 s late."),
    mark("broker/produce-times-out", "A Produce with acks=all does not wait for replication: it is answered REQUEST_TIMED_OUT, and stays appended."),
    mark("broker/truncates-late", "A follower acts on the leader's epoch end up to 1 s late."),
    mark("client/asks-for-metadata", "A producer asks for metadata that it does not need."),
    mark("client/fetches-little", "A consumer asks for a single batch."),
    mark("zookeeper/client-refused", "An ensemble member drops a client's new connection."),
    mark("zookeeper/snapshot-early", "An ensemble member writes a snapshot after a single transaction."),
];
