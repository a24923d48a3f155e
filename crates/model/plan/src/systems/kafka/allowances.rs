//! The table of Kafka's allowances.

use crate::Releases;
use crate::checks::allowances::declare_allowances;

declare_allowances! {
    /// Every anomaly that a configuration of Kafka may legally permit.
    ALLOWANCES;
    "redelivery" {
        meaning: "A consumer may process a record again, after a rebalance or a restart.",
        scope: "every record",
        lasts: "the whole run",
        releases: Releases::All,
    }
    "duplicate" {
        meaning: "Without idempotence, a retry may write a record twice.",
        scope: "every record",
        lasts: "the whole run",
        releases: Releases::All,
    }
    "out-of-order" {
        meaning: "Without idempotence, retries with several requests in flight may change the order.",
        scope: "every record",
        lasts: "the whole run",
        releases: Releases::All,
    }
    "lost-write" {
        meaning: "With acks=1 or 0, or unclean election, an acked record may be lost.",
        scope: "every record",
        lasts: "the whole run",
        releases: Releases::All,
    }
    "unseen" {
        meaning: "An acked record may stay unread.",
        scope: "every record",
        lasts: "the whole run",
        releases: Releases::All,
    }
    "unprocessed/committed/before-processing" {
        meaning: "A group that commits before it processes loses the records of a member that stops.",
        scope: "the records that such a group has polled",
        lasts: "the whole run",
        releases: Releases::All,
    }
    "unprocessed/committed/auto-commit" {
        meaning: "librdkafka's auto-commit covers the record in progress, which is lost if the consumer stops.",
        scope: "the record that was in progress",
        lasts: "the whole run",
        releases: Releases::All,
    }
    "unprocessed/rejected" {
        meaning: "A share group does not deliver a rejected record again.",
        scope: "the records that a member rejected",
        lasts: "the whole run",
        releases: Releases::KraftFrom(4, 1),
    }
    "unseen/retry-delay" {
        meaning: "A record that failed may still wait for its next attempt at the end.",
        scope: "the records that wait for a retry",
        lasts: "the whole run",
        releases: Releases::All,
    }
    "skipped" {
        meaning: "A consumer may skip a record after its last failed attempt.",
        scope: "the records that a consumer failed on",
        lasts: "the whole run",
        releases: Releases::All,
    }
    "inconsistent-offsets" {
        meaning: "After an unclean election, an offset may hold a different record than before.",
        scope: "every record",
        lasts: "the whole run",
        releases: Releases::All,
    }
    "poll-skip" {
        meaning: "A reader may skip records without a reset of its position.",
        scope: "every record",
        lasts: "the whole run",
        releases: Releases::All,
    }
    "aborted-read" {
        meaning: "With read_uncommitted, records of aborted transactions are read.",
        scope: "the records of aborted transactions",
        lasts: "the whole run",
        releases: Releases::All,
    }
    "unprocessed/delivery-limit" {
        meaning: "A share group gives up on a record after `share.delivery.count.limit` deliveries, and notifies \
            nobody.",
        scope: "the records that reached the limit",
        lasts: "the whole run",
        releases: Releases::KraftFrom(4, 1),
    }
    "never-read/before-start" {
        meaning: "A new group starts at the end of the log by default, and misses the earlier records.",
        scope: "the records below the group's first position",
        lasts: "until the group has a position",
        releases: Releases::All,
    }
    "unseen/acked/topic-created-again" {
        meaning: "A consumer identifies a topic by its name. If it keeps its position while the topic is deleted \
            and created again, it misses the first records of the new one.",
        scope: "the new topic's records below the reader's position",
        lasts: "until the reader has passed them",
        releases: Releases::All,
    }
    "unprocessed/committed/topic-created-again" {
        meaning: "The group of such a consumer commits an offset beyond the records that it missed.",
        scope: "the new topic's records that the group never polled",
        lasts: "until the group has passed them",
        releases: Releases::All,
    }
    "duplicate/forgotten" {
        meaning: "A leader writes a retry again because it does not know the batch. A restarted leader knows only \
            each producer's last batch, a recreated topic knows none, and a replica knows none that expired \
            before it could copy them.",
        scope: "a record whose first copy is older than the restart, the new producer epoch or the replica's log",
        lasts: "one retry",
        releases: Releases::All,
    }
    "duplicate/late-attempt" {
        meaning: "A producer that begins a new epoch sends its pending batches again, and a delayed request of \
            the old epoch may be stored first (KIP-360).",
        scope: "the records of the delayed request",
        lasts: "one request",
        releases: Releases::All,
    }
    "duplicate/timed-out" {
        meaning: "When a record times out, librdkafka sends the other pending records again in a new epoch, although \
            they may be stored.",
        scope: "a record whose first copy is from before the timeout, and whose second is in a later epoch",
        lasts: "one retry for each timeout",
        releases: Releases::All,
    }
    "liveness/overtaken-retry" {
        meaning: "Java's producer sends later batches to a new leader while one is in flight to the old leader. \
            A leader that does not remember that batch rejects each retry, and later retries wait behind it.",
        scope: "that producer's pending records in that partition",
        lasts: "until the batch's delivery timeout",
        releases: Releases::All,
    }
    "liveness/lag/static-leader-restarted" {
        meaning: "A static group leader that restarts before it notices new partitions never assigns them. \
            Before Kafka 3.2 it misses later ones too (KIP-814).",
        scope: "that group, in the partitions that its leader missed",
        lasts: "until the group's next rebalance",
        releases: Releases::All,
    }
    "last-stable-offset/unmarked/forgotten" {
        meaning: "A new transaction coordinator responds based on its whole log, including a tail that other \
            replicas may lack. If that tail is lost, a partition has no marker until the producer's next \
            transaction.",
        scope: "the transaction and partition in the lost tail",
        lasts: "until the producer's next marker",
        releases: Releases::All,
    }
    "transaction-atomicity/torn/late-end-txn" {
        meaning: "With transactions version 1, an EndTxn request that arrives after its retry ends the \
            producer's next transaction (KAFKA-17754).",
        scope: "the transaction during which the request arrived",
        lasts: "one transaction",
        releases: Releases::All,
    }
    "exactly-once/late-end-txn" {
        meaning: "Such a request separates a processor's output from its offsets, so an input record has two \
            outputs or none.",
        scope: "the inputs of that transaction",
        lasts: "one transaction",
        releases: Releases::All,
    }
    "transaction-atomicity/torn/aborted/id-expired" {
        meaning: "A transactional id expires while its producer still retries the EndTxn of a commit. A client \
            older than Java's 4.0 then gets a new producer id, and takes the committed transaction for aborted.",
        scope: "the transaction during which the producer id changed",
        lasts: "one transaction",
        releases: Releases::All,
    }
    "transaction-atomicity/marker/undecided/repeated" {
        meaning: "A marker that arrives after its retry ends the producer's next transaction in that partition \
            (KAFKA-19446). From Kafka 4.2, this happens only with transactions version 1 (KIP-1228).",
        scope: "the records that the repeated marker ended",
        lasts: "one marker",
        releases: Releases::All,
    }
    "stray-log" {
        meaning: "A broker that was down or had a failed log directory may keep the log of a deleted topic, and \
            then cannot hold a new topic of that name. A late LeaderAndIsr request can also create a deleted replica \
            again, and a leader that misses its reassignment keeps its replica.",
        effects: [Writes, Reads, Leadership, Replication, Exit, IsrContents, Logs, Loss, History],
        scope: "that replica; the partition's clients if they need that replica; its records only while that \
            broker leads",
        lasts: "until the log is deleted or the disk replaced",
        releases: Releases::ZooKeeper,
    }
    "new-disk-in-isr" {
        meaning: "A broker whose disk is replaced while no controller works stays in the ISR, and may lead with \
            an empty log.",
        effects: [IsrContents, Logs, Loss, History],
        scope: "that partition; of lost records, only those older than the broker's election",
        lasts: "the leader epoch of that election",
        releases: Releases::ZooKeeper,
    }
    "reused-leader-epoch" {
        meaning: "A leader that loses power while no controller works may lead again in the same epoch, with a \
            shorter log. A follower whose log then ends inside one of its new batches never replicates again.",
        effects: [Writes, Reads, Replication],
        scope: "that follower, and the partition's clients if the ISR is too small without it",
        lasts: "until the follower's log is truncated or deleted",
        releases: Releases::ZooKeeper,
    }
    "diverged-log" {
        meaning: "After an unclean election, an offset may get another record, and the leader accepts any sequence \
            number from a producer whose state it lacks. A consumer goes back only to where its leader epoch ends (KIP-320).",
        effects: [Placement],
        scope: "that partition",
        lasts: "from its first unclean election",
        releases: Releases::All,
    }
    "old-address" {
        meaning: "A client finds no broker once all that it knows have new addresses. With ZooKeeper, followers \
            keep the old address of a leader that moves during a controller failover.",
        effects: [Writes, Reads, Leadership, Replication],
        scope: "that client, and the topic that it was to create; or that leader's followers, and its clients if the ISR is too small",
        lasts: "until the client reaches that broker; or until the next leader epoch",
        releases: Releases::All,
    }
    "late-update-metadata" {
        meaning: "An UpdateMetadata request that timed out may arrive after a newer one, and the broker then \
            names former leaders to clients.",
        effects: [Writes, Reads],
        scope: "the clients of the partitions whose leader changed while the request was delayed",
        lasts: "until the partition's next leader epoch, or the broker's restart",
        releases: Releases::ZooKeeper,
    }
    "superseded-registration" {
        meaning: "The late registration of a dead process replaces that of its fenced successor, which stays \
            fenced.",
        effects: [Writes, Reads, Leadership, Replication],
        scope: "that broker's replicas, and the clients of the partitions that cannot work without them",
        lasts: "until the broker restarts",
        releases: Releases::Kraft,
    }
    "fetch-of-deleted-topic" {
        meaning: "A follower's delayed Fetch for a deleted topic can advance the high watermark of a new topic \
            of that name (KIP-516).",
        effects: [IsrContents],
        scope: "a partition with a follower that had records of the deleted topic",
        lasts: "the first leader epoch, while that follower's log is empty",
        releases: Releases::ZooKeeperBefore(3, 1),
    }
    "clock-went-back" {
        meaning: "A share group or a group with the consumer protocol gets no new assignment until the \
            coordinator's wall clock has passed the time of the last one (KIP-1263).",
        effects: [Reads],
        scope: "that group, in the partitions that are assigned to no member",
        lasts: "until the group's next assignment",
        releases: Releases::KraftFrom(4, 3),
    }
}
