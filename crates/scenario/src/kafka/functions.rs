//! The functions that conditions on a Kafka cluster can use.

use crate::functions::{errors, function};
use crate::{Argument, Function, Unit};

/// Every function, in the order in which they are explained.
#[rustfmt::skip] // a table reads best by the line
pub static FUNCTIONS: &[Function] = &[
    function("isr", Argument::Partition, Unit::Count, "isr(orders/0) == 1", "How many replicas are in sync, by the partition's committed state."),
    function("in-sync", Argument::Replicas, Unit::Truth, "in-sync()", "Whether every replica is in sync and runs: of a partition, a topic, or the whole cluster with its internal topics."),
    function("leader-epoch", Argument::Partition, Unit::Count, "leader-epoch(orders/0) >= 1", "The partition's leader epoch, by its committed state; 0 from the start, one more at each election."),
    function("hw", Argument::Partition, Unit::Count, "hw(orders/0) >= 100", "The high watermark of the partition's leader: the first offset that is not yet committed."),
    function("leo", Argument::Partition, Unit::Count, "leo(orders/0) >= 100", "The log end offset of the partition's leader: the offset that its next record gets."),
    function("cleaned", Argument::Partition, Unit::Count, "cleaned(orders/0) >= 100", "The first offset that the cleaner of the partition's leader has not reached; 0 before it cleaned anything."),
    function("lag", Argument::Reader, Unit::Count, "lag(mail) == 0", "Records below the high watermark that a group has not committed, summed over its partitions; for a consumer without a group, records that it has not processed."),
    function("generations", Argument::Group, Unit::Count, "generations(mail) > 5", "How many generations a group went through: its rebalances."),
    function("members", Argument::Group, Unit::Count, "members(mail) == 2", "How many members a group has."),
    function("blocked", Argument::TopicOrPartition, Unit::Duration, "blocked(orders) > 30s", "For how long the oldest unanswered write has been waiting while nothing was acknowledged; for a topic, the longest among its partitions."),
    function("leaderless", Argument::TopicOrPartition, Unit::Duration, "leaderless(orders/0) > 10s", "For how long no broker has been able to lead; for a topic, the longest among its partitions."),
    function("acked", Argument::Records, Unit::Count, "acked(orders) >= 100", "Records acknowledged to producers: of a topic, a partition or a producer."),
    errors("failed", Argument::Records, "failed(orders, DELIVERY_TIMEOUT) > 0", "Records that producers gave up on, whether they were surely not stored or nothing is known: of a topic, a partition or a producer; after a comma, those with this error alone."),
    errors("refused", Argument::TopicOrPartition, "refused(orders, NOT_ENOUGH_REPLICAS) == 0", "Writes that a broker answered with an error, retries included: of a topic or a partition; after a comma, those with this error alone."),
    function("delivered", Argument::Records, Unit::Count, "delivered(mail-service) >= 100", "Records returned by polls: of a topic, a partition or a consumer. One that is read twice counts twice."),
    function("sessions", Argument::None, Unit::Count, "sessions() < 3", "Live ZooKeeper sessions, by the ensemble's committed state."),
    function("done", Argument::Fault, Unit::Truth, "done(cut)", "1 when the fault has fired and is over: healed, resumed or restarted."),
    function("reached", Argument::Mark, Unit::Truth, "reached(send-failed)", "Whether the run has reached a mark; the mark alone means the same."),
];
