//! Defines the records that a consumer cannot process and its reaction to them, on any kind of broker.

use crate::{Duration, Failures, OnFailure, Plan, Subscriber};

/// The records on which a consumer fails, and the steps that follow: retries in place, retry stages, then the reaction.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FailurePolicy {
    /// The records on which processing fails.
    pub fails: Failures,
    /// The time for which a record keeps failing after its first failure; [`Duration::NEVER`] for ever. With a time, a
    /// share is drawn once for each record. Without one, it is drawn for each attempt, and listed records always fail.
    pub fails_for: Option<Duration>,
    /// The number of further attempts in place, during which later records wait.
    pub retries: u32,
    /// The pause before each attempt in place.
    pub backoff: Duration,
    /// The topics or queues through which a record passes once its attempts in place have failed.
    pub retry_stages: Vec<RetryStage>,
    /// The reaction once all retries have failed.
    pub on_failure: Reaction,
}

/// A topic or queue from which a consumer tries a failed record again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RetryStage {
    /// The topic or queue. It is not among the consumer's `topics`.
    pub to: String,
    /// The time between the copy and the next attempt.
    pub delay: Duration,
}

/// A consumer's reaction to a record on which all retries have failed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Reaction {
    /// The process exits, and starts again after the consumer's `restart`.
    #[default]
    Crash,
    /// The consumer drops the record.
    Skip,
    /// The consumer tries again in place, without a limit.
    Retry,
    /// The consumer copies the record to this topic or queue.
    DeadLetter(String),
    /// The consumer gives the record back to its queue or share group.
    Requeue,
    /// The consumer rejects the record, which its queue or share group does not deliver again.
    Reject,
}

impl Reaction {
    /// The value of `on_failure`.
    pub fn name(&self) -> &'static str {
        match self {
            Reaction::Crash => "crash",
            Reaction::Skip => "skip",
            Reaction::Retry => "retry",
            Reaction::DeadLetter(_) => "dead-letter",
            Reaction::Requeue => "requeue",
            Reaction::Reject => "reject",
        }
    }
}

impl FailurePolicy {
    /// The topics or queues to which the consumer copies records: those of the retry stages, then that for dead letters.
    pub fn destinations(&self) -> impl Iterator<Item = &str> {
        let dead_letter = if let Reaction::DeadLetter(to) = &self.on_failure { Some(to) } else { None };
        self.retry_stages.iter().map(|stage| &stage.to).chain(dead_letter).map(String::as_str)
    }

    /// The policy that the fields of a [`Subscriber`] express.
    #[doc(hidden)]
    pub fn of_subscriber(fails: &Failures, on_failure: OnFailure) -> FailurePolicy {
        let on_failure = match on_failure {
            OnFailure::Requeue => Reaction::Requeue,
            OnFailure::Reject => Reaction::Reject,
            OnFailure::Crash => Reaction::Crash,
        };
        FailurePolicy { fails: fails.clone(), on_failure, ..FailurePolicy::default() }
    }
}

impl Plan {
    /// The failure policy of a consumer or a processor, on any kind of broker.
    pub fn failure_policy(&self, consumer: &str) -> FailurePolicy {
        let of_subscriber = |it: &Subscriber| FailurePolicy::of_subscriber(&it.fails, it.on_failure);
        let own = self.failure_policies.get(consumer).cloned();
        own.or_else(|| self.queueing.subscriber(consumer).map(of_subscriber)).unwrap_or_default()
    }
}

/// The origin of a consumer's records, which decides the reactions that it has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Source {
    /// Topics, in a consumer group or alone.
    Topics,
    /// Topics, in a share group.
    ShareGroup,
    /// Queues.
    Queues,
}

impl Source {
    /// The key of the retry stages, and the key of a stage's destination.
    pub fn stage_keys(self) -> (&'static str, &'static str) {
        if self == Source::Queues { ("retry_queues", "queue") } else { ("retry_topics", "topic") }
    }
}
