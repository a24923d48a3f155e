//! The buggify marks of Kafka's brokers and clients, and of ZooKeeper.

use crate::Buggify;
use crate::checks::buggify::mark;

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
    mark("errors/coordinator-append", "A coordinator's record or a transaction marker is refused with NOT_ENOUGH_REPLICAS."),
    mark("errors/coordinator-replication", "A coordinator's wait for the replication of its records times out, and they stay appended."),
    mark("errors/request-from-controller", "A connection breaks during a LeaderAndIsr, UpdateMetadata or StopReplica request."),
    mark("errors/request-to-controller", "A connection breaks during a broker's request to the controller, other than a heartbeat or fetch."),
    mark("errors/request-to-coordinator", "A connection breaks during a broker's request to a transaction or share coordinator."),
    mark("errors/request-to-leader", "A connection breaks during a broker's WriteTxnMarkers, OffsetForLeaderEpoch or ListOffsets request."),
    mark("errors/request-to-voter", "A connection breaks during a Vote, BeginQuorumEpoch or EndQuorumEpoch request."),
    mark("errors/zookeeper-call", "A connection to ZooKeeper breaks while calls wait for their responses, at most once a second."),
    mark("thresholds/producer-id-block", "A broker uses 1 to 3 producer ids of a block, instead of 1000."),
    mark("thresholds/share-state-pruning", "A share coordinator prunes its log every 2 to 15 s, instead of 300 s."),
    mark("thresholds/snapshot-chunk", "A metadata snapshot is fetched in chunks of 200 to 2000 bytes, instead of 1 MiB."),
    mark("zookeeper/client-refused", "An ensemble member drops a client's new connection."),
    mark("zookeeper/snapshot-early", "An ensemble member writes a snapshot after a single transaction."),
];
