//! Defines the records that a consumer cannot process and its reaction to them, on any kind of broker.

use crate::keys::{Custom, TypedKey, declare_keys};
use crate::{Duration, Failures};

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

    /// Whether processing fails on any record.
    pub fn can_fail(&self) -> bool {
        self.fails != Failures::Never
    }

    /// Whether the consumer does more after a failure than to requeue the record, reject it or crash.
    pub fn has_own_handling(&self) -> bool {
        let retries = self.retries > 0 || self.backoff != Duration::ZERO || !self.retry_stages.is_empty();
        retries
            || self.fails_for.is_some()
            || !matches!(self.on_failure, Reaction::Requeue | Reaction::Reject | Reaction::Crash)
    }

    /// The policy of a queue's consumer without `fails`.
    pub fn of_queues() -> FailurePolicy {
        FailurePolicy { on_failure: Reaction::Requeue, ..FailurePolicy::default() }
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
    pub fn stage_keys(self) -> (&'static TypedKey<Custom>, &'static str) {
        if self == Source::Queues { (queues::RETRY_QUEUES, "queue") } else { (topics::RETRY_TOPICS, "topic") }
    }
}

declare_keys! {
    /// The records on which a consumer fails, and the steps that follow: retries in place, retry stages, then the reaction.
    #[derive(Clone, Debug, Default, PartialEq, Eq)]
    pub struct FailurePolicy {
        /// The topics or queues through which a record passes once its attempts in place have failed.
        pub retry_stages: Vec<RetryStage>,
        /// The reaction once all retries have failed.
        pub on_failure: Reaction,
    }

    /// The keys of consumers and processors, on any kind of broker.
    pub mod keys {
        /// The records on which processing fails: a share such as "5%", drawn for each attempt, or the numbers of
        /// records that always fail. Each producer node counts from 0.
        FAILS("fails", example = "[17, 40]"): Failures = Failures::Never => fails;
        /// The time for which a record keeps failing after its first failure, or "ever". With this key, a share in
        /// `fails` is drawn once for each record.
        FAILS_FOR("fails_for", example = r#""20s""#):
            Option<Duration> = None, delay, or_words(&[("ever", Some(Duration::NEVER))]) => fails_for;
        /// The number of further attempts in place, during which later records wait; default: 0.
        RETRIES("retries", example = "2"): u32 = 0 => retries;
        /// The pause before each attempt in place; default: 0s, and 1s with on_failure = "retry".
        BACKOFF("backoff", example = r#""1s""#): Duration = Duration::ZERO, delay => backoff;
        /// The reaction once all retries have failed: "crash", the default; "skip"; "retry" in place for ever;
        /// "dead-letter"; or "spring", which is 9 retries and then "skip", as in Spring Kafka's DefaultErrorHandler. A
        /// share consumer also has "requeue", its default, and "reject".
        ON_FAILURE("on_failure", example = r#""skip""#): Custom;
        /// With on_failure = "dead-letter", which is then the default: the topic or queue to which the service copies
        /// the record.
        DEAD_LETTER("dead_letter", example = r#""mail.dlt""#): String;
    }

    /// The retry stages of a consumer of topics.
    pub mod topics {
        /// The topics to which a record is copied in turn after its attempts in place. The service reads each, and
        /// tries the record again after the `delay`.
        RETRY_TOPICS("retry_topics", example = r#"[{ topic = "mail.retry", delay = "10s" }]"#): Custom;
    }

    /// The retry stages of a consumer of queues.
    pub mod queues {
        /// The queues to which a message is copied in turn after its attempts in place. The service reads each, and
        /// tries the message again after the `delay`.
        RETRY_QUEUES("retry_queues", example = r#"[{ queue = "mail.retry", delay = "10s" }]"#): Custom;
    }
}
