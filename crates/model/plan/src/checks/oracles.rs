//! Lists the oracles, and defines the catalogue entry for marks.

/// An oracle, or a check of the client history.
#[derive(Debug)]
pub struct Oracle {
    /// `O1` to `O26` for Kafka and `Q0` to `Q6` for queues; empty for checks of the client history.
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

        #[doc = concat!("An implemented oracle of ", $system, ". The system's judge matches on it exhaustively.")]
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
    ("", "unseen", "Every acked record is read and processed in the end.") => Unseen,
    ("", "redelivery", "A group that commits before it processes handles no record twice.") => Redelivery,
    ("", "unprocessed", "A group has processed every record below its committed offset.") => Unprocessed,
    ("", "skipped", "No consumer passes over a record that it failed on, unless a retry or dead-letter topic has a copy.") => Skipped,
    ("", "never-read", "A group misses no acked record through retention or an offset reset.") => NeverRead,
    ("", "out-of-order", "Records with the same key are stored in the order sent, if the producer's settings guarantee order.") => OutOfOrder,
    ("O26", "preconditions", "Each successful response has its preconditions, and after a recovery or a truncation each store's state equals a replay of what was durable. Nodes record further events for this, so it is checked only if `always` names it.") => Preconditions,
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
    ("", "unseen", "Every confirmed message is delivered and processed in the end, if its queue has a consumer.") => Unseen,
    ("", "redelivery", "No message is processed twice. No broker promises this, so it is checked only if `always` or `violation` names it.") => Redelivery,
    ("", "unprocessed", "A consumer has processed every message that it acknowledged, or rejected without a dead-letter queue.") => Unprocessed,
    ("", "skipped", "No consumer acknowledges a message that it failed on, unless a retry or dead-letter queue has a copy.") => Skipped,
    ("", "out-of-order", "A consumer gets the first deliveries of one publisher's messages in the order sent, unless they were sent again.") => OutOfOrder,
    ("Q6", "preconditions", "Each successful response has its preconditions, the members of a Raft group have the same state, and a recovered store equals a replay of what was durable. Nodes record further events for this, so it is checked only if `always` names it.") => Preconditions,
}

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
