//! The buggify marks of Kafka's brokers and clients, and of ZooKeeper.

use crate::Buggify;
use crate::buggify::mark;

/// Kafka's buggify marks, sorted by name.
#[rustfmt::skip] // one row per line
pub static BUGGIFY: &[Buggify] = &[
    mark("broker/applies-late", "A broker applies a LeaderAndIsr up to 500 ms late."),
    mark("broker/checkpoint-skipped", "A round of high watermark checkpoints is skipped."),
    mark("broker/commit-times-out", "An OffsetCommit returns REQUEST_TIMED_OUT without waiting for replication, and stays appended."),
    mark("broker/controller-slow", "The controller handles an event up to 1 s late."),
    mark("broker/controller-writes-late", "The controller writes leader and ISR state up to 1 s after it read the previous state."),
    mark("broker/coordinator-loads-late", "A group coordinator begins to load a partition up to 2 s late."),
    mark("broker/fetch-one-batch", "A Fetch response contains a single batch."),
    mark("broker/isr-stored-late", "An ISR change is written to ZooKeeper up to 1 s late."),
    mark("broker/produce-times-out", "A Produce with acks=all returns REQUEST_TIMED_OUT without waiting for replication, and stays appended."),
    mark("broker/truncates-late", "A follower truncates to the leader's epoch end offset up to 1 s late."),
    mark("client/asks-for-metadata", "A producer requests metadata that it does not need."),
    mark("client/fetches-little", "A consumer fetches a single batch."),
    mark("zookeeper/client-refused", "An ensemble member drops a client's new connection."),
    mark("zookeeper/snapshot-early", "An ensemble member writes a snapshot after a single transaction."),
];
