//! Finds the events and conditions that the judge can skip. Most events are traffic, on which most conditions do not depend.

use plan::{Argument, Comparison, Condition, Metrics, Operator, Target, Unit};
use state::OUTAGE_THRESHOLD_NS;
use trace::{EventKind, RemovalReason};

/// Whether the event is a routine step of a frame, a record or a message, which adds nothing to the condition history, the digest
/// or the facts.
pub fn is_routine(kind: &EventKind) -> bool {
    use EventKind as K;
    matches!(
        kind,
        K::FrameSent(_)
            | K::FrameDelivered(_)
            | K::RecordSent { .. }
            | K::RecordAcked { .. }
            | K::RecordPolled { .. }
            | K::RecordProcessed { .. }
            | K::Served { .. }
            | K::ProduceAcked { .. }
            | K::Appended { leading: false, .. }
            | K::HighWatermarkMoved { .. }
            | K::MessagePublished { attempt: 0, .. }
            | K::MessageConfirmed { .. }
            | K::MessageSentUnconfirmed { .. }
            | K::MessageReceived { redelivered: false, .. }
            | K::MessageProcessed { succeeded: true, .. }
            | K::MessageSettled { .. }
            | K::MessageEnqueued { .. }
            | K::MessageAccepted { .. }
            | K::MessageAssigned { .. }
            | K::MessageRemoved { reason: RemovalReason::Acked, .. }
            | K::RaftApplied { .. }
            | K::StoreWritten { .. }
            | K::RaftFlushed { .. }
            | K::RaftStateHashed { .. }
            | K::StoreFlushed { .. }
    )
}

/// Condition functions whose value neither traffic nor time changes.
const TRAFFIC_INDEPENDENT: [&str; 14] = [
    "events",
    "consumers",
    "dead-letters",
    "redelivered",
    "in-sync",
    "isr",
    "leader-epoch",
    "generations",
    "members",
    "sessions",
    "reached",
    "done",
    "failed",
    "refused",
];

/// Whether traffic or time alone may change a condition's truth.
pub fn depends_on_traffic(condition: &Condition) -> bool {
    let depends = |Comparison { function, .. }: &Comparison| {
        // A queue's members are in sync by their progress, unlike the replicas of a partition.
        function.unit == Unit::Duration
            || function.argument == Argument::QueueOrCluster
            || !TRAFFIC_INDEPENDENT.contains(&function.name)
    };
    condition.comparisons().into_iter().any(depends)
}

/// The nanoseconds for which an entry of `never` that is false now stays false, whatever happens: a wait grows only with time.
pub fn time_until_true(condition: &Condition, metrics: &dyn Metrics) -> u64 {
    let of_part = |part| time_until_true(part, metrics);
    match condition {
        Condition::Compare(Comparison {
            function,
            target,
            operator: Operator::Greater | Operator::GreaterOrEqual,
            value,
        }) if function.unit == Unit::Duration => {
            // The wait of a topic is the longest of its partitions.
            let wait = match target {
                Target::EveryPartition(topic) => metrics.value(function, &Target::Name(topic.clone())),
                _ => metrics.value(function, target),
            };
            // A wait that is continued after an idle gap grows by that gap at once.
            wait.map_or(0, |wait| (value - wait).max(0).unsigned_abs().saturating_sub(OUTAGE_THRESHOLD_NS))
        }
        Condition::All(parts) => parts.iter().map(of_part).max().unwrap_or(0),
        Condition::Any(parts) => parts.iter().map(of_part).min().unwrap_or(0),
        Condition::Compare(_) | Condition::Not(_) => 0,
    }
}

#[cfg(test)]
mod tests {
    use plan::{Function, System};

    use super::*;

    /// Each wait of the topic `a` is 5 s, and all else is unknown.
    struct FiveSeconds;

    impl Metrics for FiveSeconds {
        fn value(&self, _: &Function, target: &Target) -> Option<i64> {
            (*target == Target::Name("a".into())).then_some(5_000_000_000)
        }

        fn partitions(&self, _: &str) -> Option<u32> {
            None
        }
    }

    #[test]
    fn only_a_limit_on_a_known_wait_stays_false_until_a_second_before_it_can_be_reached() {
        for (text, seconds) in [
            ("blocked(a) > 45s", 39),
            ("leaderless(a/*) >= 7s", 1),
            ("blocked(a) > 5500ms", 0),
            ("blocked(a) > 45s or leaderless(a) > 9s", 3),
            ("blocked(a) > 45s and acked(a) > 1", 39),
            ("blocked(a) > 45s or acked(a) > 1", 0),
            ("blocked(a) < 1s", 0),
            ("not blocked(a) > 45s", 0),
            ("blocked(b) > 45s", 0),
        ] {
            let condition = scenario::parse_condition(System::Kafka, text).unwrap();
            assert_eq!(time_until_true(&condition, &FiveSeconds), seconds * 1_000_000_000, "{text}");
        }
    }
}
