//! Decides which attempts on a record fail, and what a consumer does after a failure. The same on every kind of broker.

use std::time::Duration;

use host::Entropy;
use plan::{FailurePolicy, Failures, Ratio};
use trace::{Abandonment, Name};

/// The shortest pause between two attempts without a limit. Otherwise simulated time would never advance.
const MIN_ENDLESS_BACKOFF: Duration = Duration::from_millis(1);

/// Identifies a record or a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RecordId {
    /// The hash of `NODE:NUMBER`, which is a message's id in events.
    pub hash: u64,
    /// The record's number at its producer, if it has one.
    pub number: Option<u64>,
}

impl RecordId {
    /// The id of a node's record with this number.
    #[inline]
    pub fn of(producer: Name, number: u64) -> RecordId {
        RecordId { hash: flows::record_hash(producer, number), number: Some(number) }
    }
}

/// A consumer's next step after a failed attempt.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reaction {
    /// Another attempt in place follows this pause.
    RetryAfter(Duration),
    /// The record is copied to this retry topic or queue.
    Defer(Name),
    /// The record is copied to this dead-letter topic or queue.
    DeadLetter(Name),
    /// The consumer goes on with the next record.
    Skip,
    /// The process exits.
    Crash,
    /// The message goes back to its queue.
    Requeue,
    /// The message is rejected, and its queue decides its fate.
    Reject,
}

impl Reaction {
    /// The action, and the destination of the copy, if the consumer gives the record up and goes on.
    #[inline]
    pub fn abandonment(self) -> Option<(Abandonment, Option<Name>)> {
        match self {
            Reaction::Defer(to) => Some((Abandonment::Deferred, Some(to))),
            Reaction::DeadLetter(to) => Some((Abandonment::DeadLettered, Some(to))),
            Reaction::Skip => Some((Abandonment::Skipped, None)),
            Reaction::RetryAfter(_) | Reaction::Crash | Reaction::Requeue | Reaction::Reject => None,
        }
    }
}

/// Whether an attempt fails. `failing_for` is the time since the record's first failure. `entropy` is drawn from only for a
/// share of attempts. A share of records depends on the seed and the record alone, so all consumers fail on the same ones.
pub fn fails(
    policy: &FailurePolicy,
    seed: u64,
    record: RecordId,
    failing_for: Duration,
    entropy: &mut Entropy,
) -> bool {
    let is_chosen = match (&policy.fails, policy.fails_for) {
        (Failures::Never, _) => false,
        (Failures::Share(Ratio(ppm)), None) => entropy.chance(*ppm),
        (Failures::Share(Ratio(ppm)), Some(_)) => {
            Entropy::new(seed, &["failing-record", &record.hash.to_string()]).chance(*ppm)
        }
        (Failures::Messages(numbers), _) => record.number.is_some_and(|number| numbers.contains(&number)),
    };
    is_chosen && policy.fails_for.is_none_or(|limit| failing_for < Duration::from_nanos(limit.nanos()))
}

/// The step after failed attempt number `attempt`, from 1, on a record that has passed `stage` retry topics or queues.
pub fn reaction(policy: &FailurePolicy, attempt: u32, stage: usize) -> Reaction {
    let backoff = Duration::from(policy.backoff);
    if attempt <= policy.retries {
        return Reaction::RetryAfter(backoff);
    }
    if let Some(next) = policy.retry_stages.get(stage) {
        return Reaction::Defer(Name::new(&next.to));
    }
    match &policy.on_failure {
        plan::Reaction::Crash => Reaction::Crash,
        plan::Reaction::Skip => Reaction::Skip,
        plan::Reaction::Retry => Reaction::RetryAfter(backoff.max(MIN_ENDLESS_BACKOFF)),
        plan::Reaction::DeadLetter(to) => Reaction::DeadLetter(Name::new(to)),
        plan::Reaction::Requeue => Reaction::Requeue,
        plan::Reaction::Reject => Reaction::Reject,
    }
}

#[cfg(test)]
mod tests {
    use plan::RetryStage;

    use super::*;

    const SECOND: plan::Duration = plan::Duration::from_secs(1);

    #[test]
    fn attempts_in_place_come_before_each_retry_stage_and_the_final_reaction() {
        let policy = FailurePolicy {
            retries: 1,
            backoff: SECOND,
            retry_stages: vec![RetryStage { to: "retry".into(), delay: SECOND }],
            on_failure: plan::Reaction::Skip,
            ..FailurePolicy::default()
        };
        let steps = [(1, 0), (2, 0), (1, 1), (2, 1)].map(|(attempt, stage)| reaction(&policy, attempt, stage));
        let again = Reaction::RetryAfter(Duration::from_secs(1));
        assert_eq!(steps, [again, Reaction::Defer(Name::new("retry")), again, Reaction::Skip]);
    }

    #[test]
    fn records_that_fail_for_a_while_are_chosen_once_and_then_succeed() {
        let policy =
            FailurePolicy { fails: Failures::Share(Ratio(500_000)), fails_for: Some(SECOND), ..Default::default() };
        let mut entropy = Entropy::new(1, &["test"]);
        let mut failing = |millis| {
            let (shop, time) = (Name::new("shop-0"), Duration::from_millis(millis));
            (0..100).filter(|n| fails(&policy, 1, RecordId::of(shop, *n), time, &mut entropy)).collect::<Vec<_>>()
        };
        let chosen = failing(0);
        assert!((30..70).contains(&chosen.len()), "{chosen:?}");
        assert_eq!((failing(999), failing(1000)), (chosen, Vec::new()));
    }
}
