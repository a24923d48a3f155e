//! Lists the known mistakes of services. Each slug is a heading of docs/guides/service-mistakes.md.

use plan::Times;
use trace::Mistake;

use crate::evidence::Target;
use crate::item::Location;

/// A kind of mistake.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    AcknowledgedBeforeOutput,
    AutomaticAcknowledgement,
    AcknowledgedAfterFailure,
    PublishWithoutConfirms,
    CommitWithoutOutbox,
    PublishBeforeCommit,
    OutboxMarkedBeforeConfirm,
    KeyBeforeWork,
    CommitPastUnfinishedRecord,
    SkippedFailedRecord,
    ExitWithoutFlush,
    RejectWithoutRequeue,
    NoResubscription,
    RepeatedEffect,
    OverwrittenResult,
    PausedInstance,
    UnacknowledgedDuplicate,
    OvertakenOutput,
}

/// A mistake that the steps prove, with a sentence in the service's terms.
pub struct Proof {
    kind: Kind,
    text: String,
}

/// The properties of a flow that decide which remedies work.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    pub input: Location,
    pub target: &'a Target,
    pub times: Times,
    /// Whether the output has a wrong value, and is not repeated.
    pub is_wrong: bool,
}

impl Context<'_> {
    /// The ways to handle a failed request. A requeue is not among them: an outage uses up a queue's delivery limit.
    fn after_failure(self) -> String {
        let alternative = match self.input {
            Location::Record(..) => {
                "write the record to a retry topic that the service reads too, and wait for the broker's acknowledgement"
            }
            Location::Message(_) => {
                "publish the message to a retry queue that leads back to the service, and wait for the broker's confirm"
            }
            _ => "respond with an error",
        };
        format!("After an error or a timeout, retry the request until it succeeds, or {alternative}.")
    }

    fn has_rows(self) -> bool {
        matches!(self.target, Target::Rows { .. })
    }

    fn against_repeats(self) -> &'static str {
        match (self.target, self.input) {
            (Target::Rows { .. }, _) if self.is_wrong => {
                "Write a deduplication key in the same transaction as the update."
            }
            (Target::Rows { .. }, _) => {
                "Give the row a unique key, or write a deduplication key in the same transaction."
            }
            (Target::Messages(_), Location::Record(..)) => {
                "Write the output in a transaction that includes the offset."
            }
            _ => AT_LEAST_ONCE,
        }
    }
}

const AT_LEAST_ONCE: &str = "No transaction includes this output. Send the input's id as an idempotency key, and give the flow \
                             times = \"at-least-once\", since it counts each attempt.";

impl Proof {
    /// The slug under which findings are grouped. One mistake in the code can show as several kinds, depending on the fault.
    pub fn family(&self) -> &'static str {
        match self.kind {
            Kind::SkippedFailedRecord => Kind::AcknowledgedAfterFailure.slug(),
            kind => kind.slug(),
        }
    }

    /// The family of a mistake that would cause this one too. A service that finishes its inputs last needs no flush.
    pub fn explained_by(&self) -> Option<&'static str> {
        match self.kind {
            Kind::ExitWithoutFlush => Some(Kind::AcknowledgedBeforeOutput.slug()),
            _ => None,
        }
    }

    /// Whether the mistake is in the way that the input is finished, and so is the same whichever output is lost.
    pub fn is_about_input(&self) -> bool {
        use Kind::*;
        matches!(
            self.kind,
            AcknowledgedBeforeOutput
                | AutomaticAcknowledgement
                | CommitPastUnfinishedRecord
                | KeyBeforeWork
                | RejectWithoutRequeue
        )
    }

    pub fn into_mistake(self, context: Context<'_>) -> Mistake {
        Mistake { slug: self.kind.slug().to_owned(), remedy: self.kind.remedy(context), text: self.text }
    }
}

impl Kind {
    fn slug(self) -> &'static str {
        match self {
            Kind::AcknowledgedBeforeOutput => "acknowledging-first",
            Kind::AutomaticAcknowledgement => "automatic-acknowledgement",
            Kind::AcknowledgedAfterFailure => "ignored-send-errors",
            Kind::PublishWithoutConfirms => "publishing-without-confirms",
            Kind::CommitWithoutOutbox => "writing-to-a-database-and-a-broker-without-an-outbox",
            Kind::PublishBeforeCommit => "publishing-before-the-commit",
            Kind::OutboxMarkedBeforeConfirm => "marking-the-outbox-before-the-confirm",
            Kind::KeyBeforeWork => "a-deduplication-key-outside-the-transaction",
            Kind::CommitPastUnfinishedRecord => "offsets-stored-out-of-order-by-a-worker-pool",
            Kind::SkippedFailedRecord => "skipping-a-failed-record",
            Kind::ExitWithoutFlush => "no-flush-on-sigterm",
            Kind::RejectWithoutRequeue => "rejecting-after-a-temporary-error",
            Kind::NoResubscription => "no-reconnection-or-resubscription",
            Kind::RepeatedEffect | Kind::OverwrittenResult => "work-that-is-not-idempotent",
            Kind::PausedInstance => "a-lock-that-expires",
            Kind::UnacknowledgedDuplicate => "a-duplicate-that-is-never-acknowledged",
            Kind::OvertakenOutput => "retrying-out-of-order",
        }
    }

    fn remedy(self, context: Context<'_>) -> String {
        let text = match self {
            Kind::AcknowledgedBeforeOutput => {
                "Wait until the output has succeeded, and only then acknowledge the message, commit its offset or \
                 respond. A client that commits on a timer must not store the offset earlier."
            }
            Kind::AutomaticAcknowledgement => {
                "Switch automatic acknowledgement off, and acknowledge each message after its output has succeeded."
            }
            Kind::AcknowledgedAfterFailure | Kind::RejectWithoutRequeue => &context.after_failure(),
            Kind::PublishWithoutConfirms => {
                "Ask the broker for confirms, wait for each, and publish again if it fails to come."
            }
            Kind::CommitWithoutOutbox => {
                "Write the message to an outbox table in the same transaction, and let a relay publish it until the \
                 broker confirms it."
            }
            Kind::PublishBeforeCommit => {
                "Write the message to an outbox table in the same transaction, and let a relay publish it after the \
                 commit."
            }
            Kind::OutboxMarkedBeforeConfirm => {
                "Mark or delete a row of the outbox only after the broker has confirmed its message."
            }
            Kind::KeyBeforeWork => match context.times {
                Times::AtLeastOnce => "Write the deduplication key only after the output has succeeded.",
                _ if context.has_rows() => "Write the deduplication key in the same transaction as the output.",
                _ => &format!("Write the deduplication key only after the output has succeeded. {AT_LEAST_ONCE}"),
            },
            Kind::CommitPastUnfinishedRecord => {
                "A commit covers all earlier records of its partition. Commit only up to the first record that is \
                 not finished."
            }
            Kind::SkippedFailedRecord => {
                &format!("{} A commit covers all earlier records of its partition.", context.after_failure())
            }
            Kind::ExitWithoutFlush => {
                "On SIGTERM, stop taking inputs, wait for the pending outputs, and only then commit and exit."
            }
            Kind::NoResubscription => {
                "Subscribe again whenever the connection, the channel or the subscription ends, or exit so that the \
                 service is restarted. If your library should do that by itself, look for a newer version."
            }
            Kind::UnacknowledgedDuplicate => {
                "Acknowledge a duplicate when you skip it. Otherwise it takes a place of the prefetch for ever."
            }
            Kind::OvertakenOutput => {
                "After a failure, hold back the later outputs of the same key until the retry has succeeded. If your \
                 library retries by itself, look for a newer version."
            }
            Kind::RepeatedEffect => &format!("Any input may come twice. {}", context.against_repeats()),
            Kind::OverwrittenResult => {
                "Any input may come twice. If its result is there already, leave that as it is, and finish the input."
            }
            Kind::PausedInstance => {
                let refuse = "Let the receiver refuse the second write, by a unique key or a fencing token.";
                let remedy = if context.has_rows() { refuse } else { AT_LEAST_ONCE };
                &format!("A lock or a session can expire while its holder is paused. {remedy}")
            }
        };
        text.to_owned()
    }

    pub fn with_text(self, text: String) -> Proof {
        Proof { kind: self, text }
    }
}
