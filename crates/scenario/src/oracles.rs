//! Lists the oracles and the anomalies that a scenario may allow, and defines the catalogue entry for marks.

/// An oracle, or a check of the client history.
#[derive(Debug)]
pub struct Oracle {
    /// `O1` to `O25` for Kafka and `Q0` to `Q5` for queues; empty for checks of the client history.
    pub number: &'static str,
    /// The stable name in scenarios and reports.
    pub slug: &'static str,
    /// The checked property, in one line.
    pub meaning: &'static str,
    /// Whether the oracle is implemented.
    pub implemented: bool,
}

/// Takes rows of `(number, slug, meaning)`. An implemented oracle's row ends with `=> Variant`.
macro_rules! declare_oracles {
    ($system:literal, $table:ident, $id:ident; $(($number:literal, $slug:literal, $meaning:literal) $(=> $variant:ident)?,)*) => {
        #[doc = concat!("Every oracle of ", $system, " in the order of reports: the invariants of the cluster, then the checks of the client history.")]
        pub static $table: &[Oracle] = &[$(Oracle {
            number: $number,
            slug: $slug,
            meaning: $meaning,
            implemented: !concat!($(stringify!($variant))?).is_empty(),
        }),*];

        #[doc = concat!("An implemented oracle of ", $system, ". Crate `oracle` matches on it exhaustively.")]
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $id {
            $($(#[doc = $meaning] $variant,)?)*
        }

        impl $id {
            /// Every implemented oracle, in the order of reports.
            pub const ALL: &[$id] = &[$($($id::$variant,)?)*];

            /// The oracle's name in scenarios and reports.
            pub const fn slug(self) -> &'static str {
                match self { $($($id::$variant => $slug,)?)* }
            }

            /// Looks up an implemented oracle by its slug.
            pub fn parse(slug: &str) -> Option<$id> {
                $id::ALL.iter().copied().find(|id| id.slug() == slug)
            }
        }
    };
}

declare_oracles! {
    "Kafka", ORACLES, OracleId;
    ("O1", "committed-durability", "Every leader of a higher epoch holds each committed record at the same offset.") => CommittedDurability,
    ("O2", "log-matching", "The same offset and epoch on two replicas mean the same batch and the same prefix.") => LogMatching,
    ("O3", "log-shape", "Offsets strictly increase, epochs never decrease, and the epoch cache matches the log.") => LogShape,
    ("O4", "one-leader-per-epoch", "At most one broker appends in a partition's leader epoch.") => OneLeaderPerEpoch,
    ("O5", "high-watermark", "A high watermark decreases only by truncation, and never covers a record that an in-sync replica lacks.") => HighWatermark,
    ("O6", "isr-safety", "Every running ISR member holds all data below any presumed leader's high watermark.") => IsrSafety,
    ("O7", "visibility", "Only offsets below the high watermark are served, and always with the same bytes.") => Visibility,
    ("O8", "control-fencing", "A broker applies only requests with the highest controller epoch it has seen, and with its own broker epoch.") => ControlFencing,
    ("O9", "ensemble", "ZooKeeper keeps one total order, and ephemerals live exactly as long as their sessions.") => Ensemble,
    ("O10", "idempotence", "Each producer epoch and sequence has at most one record, and an acked record is at the acked offset.") => Idempotence,
    ("O11", "transaction-atomicity", "A transaction has the same outcome in every partition, and it is the outcome reported to its producer.") => TransactionAtomicity,
    ("O12", "last-stable-offset", "A read_committed consumer reads nothing at or after the first open transaction, and every transaction ends.") => LastStableOffset,
    ("O13", "producer-fencing", "No batch of an old producer epoch is appended after one of a newer epoch.") => ProducerFencing,
    ("O14", "assignment", "A partition has at most one owner in a generation.") => Assignment,
    ("O15", "group-offsets", "A committed offset changes only by an accepted commit, a deletion or legal expiry.") => GroupOffsets,
    ("O16", "exactly-once", "Each input record that a processor has committed has exactly one committed output record.") => ExactlyOnce,
    ("O17", "retention", "Nothing above the high watermark is deleted, and the latest value of a key survives.") => Retention,
    ("O18", "recovery", "After a crash, a log is a prefix of the log before the crash and includes all synced data.") => Recovery,
    ("O19", "list-offsets", "The end offset that ListOffsets returns never decreases under clean elections.") => ListOffsets,
    ("O20", "liveness", "Within a deadline after healing, partitions have leaders, every live replica is in the ISR, and every request gets a response.") => Liveness,
    ("O21", "client-contract", "A consumer's position moves only by delivery, seek or a declared reset.") => ClientContract,
    ("O22", "quorum", "KRaft's metadata log has one leader per epoch, which has all committed records and elects no fenced broker; every replica commits the same records.") => Quorum,
    ("O23", "one-holder", "A share group gives a record to one member at a time, and never again after it has stored that the record is finished.") => OneHolder,
    ("O24", "share-window", "A share group's start offset never goes back or passes an unfinished record, and its records in flight stay within the limit.") => ShareWindow,
    ("O25", "delivery", "A share group counts a record's deliveries as far as it has stored them, and gives the record up exactly at the delivery limit.") => Delivery,
    ("", "lost-write", "A record that was acked or read is never missing from later reads.") => LostWrite,
    ("", "duplicate", "A record is stored at only one offset.") => Duplicate,
    ("", "inconsistent-offsets", "All readers see the same record at an offset.") => InconsistentOffsets,
    ("", "aborted-read", "No record of an aborted transaction is read (G1a).") => AbortedRead,
    ("", "precommitted-read", "A read_committed consumer gets no record of an open transaction, so committed transactions never read from each other in a cycle.") => PrecommittedRead,
    ("", "int-poll-skip", "One poll skips no record."),
    ("", "int-nonmonotonic-poll", "One poll returns records in order."),
    ("", "int-nonmonotonic-send", "One producer's transaction writes records in order."),
    ("", "nonmonotonic-poll", "A reader's next poll never returns to an earlier offset.") => NonmonotonicPoll,
    ("", "poll-skip", "A reader's next poll skips no record.") => PollSkip,
    ("", "nonmonotonic-send", "A producer's next record has a higher offset than its previous one."),
    ("", "unseen", "Every acked record is read in the end.") => Unseen,
    ("", "redelivery", "A group that commits before it processes handles no record twice.") => Redelivery,
    ("", "unprocessed", "A group has processed every record below its committed offset.") => Unprocessed,
    ("", "skipped", "No consumer passes over a record that it failed on, unless a retry or dead-letter topic has a copy.") => Skipped,
    ("", "never-read", "A group misses no acked record through retention or an offset reset.") => NeverRead,
    ("", "out-of-order", "Records with the same key are stored in the order sent, if the producer's settings guarantee order.") => OutOfOrder,
}

// A slug that Kafka has too names the same anomaly, so that one `[expect]` serves several kinds of broker.
// RabbitMQ has all rows but the first. ActiveMQ's rows are in `activemq/oracles.rs`.
declare_oracles! {
    "queue brokers", QUEUE_ORACLES, QueueOracleId;
    ("Q0", "one-primary", "Only the broker that holds the store's lock writes to the store.") => OnePrimary,
    ("Q1", "one-holder", "A queue gives a message to one consumer at a time, and never again after it has removed the message.") => OneHolder,
    ("Q2", "single-active-consumer", "A queue with a single active consumer delivers to no other consumer while that one is subscribed and reachable.") => SingleActiveConsumer,
    ("Q3", "prefetch", "A consumer never holds more unacknowledged messages than its prefetch count.") => Prefetch,
    ("Q4", "raft", "A Raft group has one leader per term, which has all applied entries; every member applies the same entry at an index.") => Raft,
    ("Q5", "liveness", "After healing, every queue has a leader and can be read, publishers get confirms, and consumers get deliveries. Each recovery meets a deadline, also while a fault lasts.") => Liveness,
    ("", "lost-write", "In each queue that it is routed to, a confirmed message is acknowledged by a consumer, still there, dead-lettered, or dropped by a rule that the scenario set.") => LostWrite,
    ("", "delivery", "A queue delivers only messages that were published and routed to it, and marks a repeated delivery as redelivered.") => Delivery,
    ("", "duplicate", "A queue stores a message only as often as its publisher sent it.") => Duplicate,
    ("", "unseen", "Every confirmed message is delivered in the end, if its queue has a running consumer.") => Unseen,
    ("", "redelivery", "No message is processed twice. No broker promises this, so it is checked only if `always` or `violation` names it.") => Redelivery,
    ("", "unprocessed", "A consumer has processed every message that it acknowledged.") => Unprocessed,
    ("", "skipped", "No consumer acknowledges a message that it failed on, unless a retry or dead-letter queue has a copy.") => Skipped,
    ("", "out-of-order", "A consumer gets the first deliveries of one publisher's messages in the order sent, unless they were sent again.") => OutOfOrder,
}

/// An anomaly that `expect.allow` may permit. Besides these, `allow` takes the slug of any oracle, and the beginning of a
/// violation's signature such as `lost-write/acked-one`.
#[derive(Debug)]
pub struct Allowance {
    /// The name in `expect.allow`.
    pub slug: &'static str,
    /// A description of the anomaly.
    pub meaning: &'static str,
}

/// Every anomaly that a configuration of Kafka may legally permit.
#[rustfmt::skip]
pub static ALLOWANCES: &[Allowance] = &[
    Allowance { slug: "redelivery", meaning: "A consumer may process a record again, after a rebalance or a restart." },
    Allowance { slug: "duplicate", meaning: "Without idempotence, a retry may write a record twice." },
    Allowance { slug: "duplicate/forgotten", meaning: "A restarted leader knows only each producer's last batch, and a recreated topic none, so a retry of an earlier one is written twice." },
    Allowance { slug: "duplicate/late-attempt", meaning: "A producer that begins a new epoch sends its pending batches again, and a delayed request of the old epoch may be stored first (KIP-360)." },
    Allowance { slug: "liveness/lag/static-leader-restarted", meaning: "A static group leader that restarts before it notices new partitions never assigns them. Before Kafka 3.2 it misses later ones too (KIP-814)." },
    Allowance { slug: "stray-log", meaning: "With ZooKeeper, a broker that was down or had a failed log directory may keep the log of a deleted topic. A late LeaderAndIsr request can also create a deleted replica again, and a leader that misses its reassignment keeps its replica. The broker then cannot hold a new topic of that name. Every signature on such a partition ends in `/stray-log`." },
    Allowance { slug: "new-disk-in-isr", meaning: "With ZooKeeper, a broker whose disk is replaced while no controller works stays in the ISR, and may lead with an empty log. Every later signature on such a partition ends in this name." },
    Allowance { slug: "old-address", meaning: "A client finds no broker once all that it knows have new addresses. With ZooKeeper, followers keep the old address of a leader that moves during a controller failover. The signatures about progress then end in this name." },
    Allowance { slug: "late-update-metadata", meaning: "With ZooKeeper, an UpdateMetadata request that timed out may arrive after a newer one, and the broker then names former leaders to clients. The signatures about progress then end in this name." },
    Allowance { slug: "superseded-registration", meaning: "With KRaft, the late registration of a dead process replaces that of its fenced successor, which stays fenced until it is restarted. The signatures about progress then end in this name." },
    Allowance { slug: "fetch-of-deleted-topic", meaning: "With ZooKeeper, a follower's delayed Fetch for a deleted topic can advance the high watermark of a new topic of that name (KIP-516). The signatures about the ISR then end in this name." },
    Allowance { slug: "clock-went-back", meaning: "A consumer group gets no new assignment until the coordinator's wall clock has passed the time of the last one. The signatures about unread records then end in this name." },
    Allowance { slug: "last-stable-offset/unmarked/forgotten", meaning: "A new transaction coordinator responds based on its whole log, including a tail that other replicas may lack. If that tail is lost, a partition has no marker until the producer's next transaction." },
    Allowance { slug: "transaction-atomicity/torn/late-end-txn", meaning: "With transactions version 1, an EndTxn request that arrives after its retry ends the producer's next transaction (KAFKA-17754)." },
    Allowance { slug: "transaction-atomicity/torn/aborted/id-expired", meaning: "A transactional id expires while its producer still retries the EndTxn of a commit. The producer then gets a new producer id, and takes the committed transaction for aborted." },
    Allowance { slug: "exactly-once/late-end-txn", meaning: "Such a request separates a processor's output from its offsets, so an input record has two outputs or none." },
    Allowance { slug: "transaction-atomicity/marker/undecided/repeated", meaning: "Up to Kafka 4.1, a marker that arrives after its retry ends the producer's next transaction in that partition (KAFKA-19446)." },
    Allowance { slug: "out-of-order", meaning: "Without idempotence, retries with several requests in flight may change the order." },
    Allowance { slug: "lost-write", meaning: "With acks=1 or 0, or unclean election, an acked record may be lost." },
    Allowance { slug: "unseen", meaning: "An acked record may stay unread." },
    Allowance { slug: "skipped", meaning: "A consumer may skip a record after its last failed attempt." },
    Allowance { slug: "inconsistent-offsets", meaning: "After an unclean election, an offset may hold a different record than before." },
    Allowance { slug: "nonmonotonic-poll", meaning: "A reader may return to an earlier offset." },
    Allowance { slug: "poll-skip", meaning: "A reader may skip records, for instance those beyond retention." },
    Allowance { slug: "aborted-read", meaning: "With read_uncommitted, records of aborted transactions are read." },
    Allowance { slug: "unprocessed/delivery-limit", meaning: "A share group gives up on a record after `share.delivery.count.limit` deliveries, and notifies nobody." },
    Allowance { slug: "never-read/before-start", meaning: "A new group starts at the end of the log by default, and misses the earlier records." },
];

/// Every anomaly that a configuration of a queue broker may legally permit.
#[rustfmt::skip]
pub static QUEUE_ALLOWANCES: &[Allowance] = &[
    Allowance { slug: "lost-write/unconfirmed", meaning: "A publisher without confirms does not learn that a message never reached its queue." },
    Allowance { slug: "lost-write/transient", meaning: "A restart of a classic queue's broker loses messages that are not persistent, and all messages of a queue that is not durable." },
    Allowance { slug: "lost-write/unroutable", meaning: "Without `mandatory`, the broker confirms and drops a message that no binding matches." },
    Allowance { slug: "lost-write/routed-to-deleted", meaning: "The broker confirms the messages that are on their way to a queue when it is deleted, even mandatory ones." },
    Allowance { slug: "lost-write/delivery-limit", meaning: "A quorum queue without a dead-letter exchange drops a message after 21 deliveries, although the scenario sets no limit." },
    Allowance { slug: "lost-write/dead-letter-dropped", meaning: "A dead letter is dropped if its target is missing, full or down, unless the strategy is at-least-once." },
    Allowance { slug: "lost-write/auto-ack", meaning: "With automatic acknowledgement, the messages on their way to a consumer are lost with its connection." },
    Allowance { slug: "lost-write/expired-early", meaning: "A broker whose clock jumps ahead expires messages before their time to live has passed." },
    Allowance { slug: "lost-write/power-loss", meaning: "A classic queue of version 4 confirms a message without an fsync, so a power loss takes the latest ones." },
    Allowance { slug: "lost-write/disk-lost", meaning: "A classic queue has one copy, which is lost with its broker's disk." },
    Allowance { slug: "lost-write/split-brain", meaning: "Both sides of a partition serve a mirrored queue, and one side's messages are discarded afterwards." },
    Allowance { slug: "lost-write/mirror-promoted", meaning: "A mirror that is not synchronized takes over without the older messages." },
    Allowance { slug: "lost-write/queue-down", meaning: "Version 3.10 confirms and drops a message for a classic queue whose broker is down, unless it is mandatory and reaches no other queue." },
    Allowance { slug: "liveness/partitioned", meaning: "Brokers of version 3.10 stay partitioned after the network has healed, until those of one side restart." },
    Allowance { slug: "unseen/left-in-queue/partitioned", meaning: "A consumer on one side of such a partition gets no messages from the other." },
    Allowance { slug: "liveness/blocked-by-alarm", meaning: "An alarm that never clears blocks publishers to the end." },
    Allowance { slug: "skipped", meaning: "A consumer may skip a message after its last failed attempt." },
    Allowance { slug: "unseen", meaning: "A confirmed message may stay in its queue, because the consumers are too slow." },
];

/// A named rare state. A sweep counts the runs that reach it.
#[derive(Debug)]
pub struct Mark {
    /// The name in `expect.sometimes` and in conditions.
    pub slug: &'static str,
    /// A description of the state.
    pub meaning: &'static str,
}

/// Kafka's oracle with this slug.
pub fn oracle(slug: &str) -> Option<&'static Oracle> {
    ORACLES.iter().find(|oracle| oracle.slug == slug)
}

impl crate::Expect {
    /// The slugs of the oracles in `catalogue` ([`ORACLES`] or [`QUEUE_ORACLES`]) that `always` selects, in its order.
    pub fn oracles_among(&self, catalogue: &[Oracle]) -> Vec<&'static str> {
        let is_listed = |slug: &str| self.always.iter().any(|entry| entry == slug);
        let is_selected = |oracle: &&Oracle| {
            let included = (is_listed("default") && oracle.implemented) || is_listed(oracle.slug);
            included && !is_listed(&format!("-{}", oracle.slug))
        };
        catalogue.iter().filter(is_selected).map(|oracle| oracle.slug).collect()
    }
}
