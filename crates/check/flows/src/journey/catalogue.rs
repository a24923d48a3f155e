//! Lists the known mistakes of services. Each slug is a heading of docs/guides/service-mistakes.md.

use plan::Times;
use trace::Mistake;

use super::target::Target;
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
    PausedInstance,
}

/// A mistake that the steps prove, with a sentence in the service's terms.
pub struct Proof(Kind, String);

/// The properties of a flow that decide which remedies work.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    pub input: Location,
    pub target: &'a Target,
    pub times: Times,
}

impl Context<'_> {
    /// The ways to handle a failed request. A requeue is not among them: an outage uses up a queue's delivery limit.
    fn after_failure(self) -> &'static str {
        match self.input {
            Location::Record(..) => {
                "After an error or a timeout, retry the request until it succeeds, or write the record to a retry topic \
                 and wait for the broker's acknowledgement. A commit covers all earlier records of its partition."
            }
            Location::Message(_) => {
                "After an error or a timeout, retry the request until it succeeds, or publish the message to a retry \
                 queue and wait for the broker's confirm."
            }
            _ => "After an error or a timeout, retry the request until it succeeds, or respond with an error.",
        }
    }

    fn against_repeats(self) -> &'static str {
        match (self.target, self.input) {
            (Target::Rows { .. }, _) => {
                "Any input may come twice. Give the row a unique key, or write a deduplication key in the same \
                 transaction."
            }
            (Target::Messages(_), Location::Record(..)) => {
                "Any input may come twice. Write the output in a transaction that includes the offset."
            }
            _ => {
                "Any input may come twice, and no transaction includes this output. Send the input's id as an \
                 idempotency key, and give the flow times = \"at-least-once\", since it counts each attempt."
            }
        }
    }
}

impl Proof {
    pub fn into_mistake(self, context: Context<'_>) -> Mistake {
        let ((slug, remedy), mut mistake) = (self.0.slug_and_remedy(context), Mistake::default());
        (mistake.slug, mistake.text, mistake.remedy) = (slug.to_owned(), self.1, remedy.to_owned());
        mistake
    }
}

impl Kind {
    fn slug_and_remedy(self, context: Context<'_>) -> (&'static str, &'static str) {
        match self {
            Kind::AcknowledgedBeforeOutput => (
                "acknowledging-first",
                "Wait until the output has succeeded, and only then acknowledge the message, commit its offset or \
                 respond. A client that commits on a timer must not store the offset earlier.",
            ),
            Kind::AutomaticAcknowledgement => (
                "automatic-acknowledgement",
                "Switch automatic acknowledgement off, and acknowledge each message after its output has succeeded.",
            ),
            Kind::AcknowledgedAfterFailure => ("ignored-send-errors", context.after_failure()),
            Kind::PublishWithoutConfirms => (
                "publishing-without-confirms",
                "Ask the broker for confirms, wait for each, and publish again if it fails to come.",
            ),
            Kind::CommitWithoutOutbox => (
                "writing-to-a-database-and-a-broker-without-an-outbox",
                "Write the message to an outbox table in the same transaction, and let a relay publish it until the \
                 broker confirms it.",
            ),
            Kind::PublishBeforeCommit => (
                "publishing-before-the-commit",
                "Write the message to an outbox table in the same transaction, and let a relay publish it after the \
                 commit.",
            ),
            Kind::OutboxMarkedBeforeConfirm => (
                "marking-the-outbox-before-the-confirm",
                "Mark or delete a row of the outbox only after the broker has confirmed its message.",
            ),
            Kind::KeyBeforeWork => (
                "a-deduplication-key-outside-the-transaction",
                match context.times {
                    Times::AtLeastOnce => "Write the deduplication key only after the output has succeeded.",
                    _ => "Write the deduplication key in the same transaction as the output.",
                },
            ),
            Kind::CommitPastUnfinishedRecord => (
                "offsets-stored-out-of-order-by-a-worker-pool",
                "A commit covers all earlier records of its partition. Commit only up to the first record that is \
                 not finished.",
            ),
            Kind::SkippedFailedRecord => ("skipping-a-failed-record", context.after_failure()),
            Kind::ExitWithoutFlush => (
                "no-flush-on-sigterm",
                "On SIGTERM, stop taking inputs, wait for the pending outputs, and only then commit and exit.",
            ),
            Kind::RejectWithoutRequeue => ("rejecting-after-a-temporary-error", context.after_failure()),
            Kind::NoResubscription => (
                "no-reconnection-or-resubscription",
                "Subscribe again whenever the connection, the channel or the subscription ends, or exit so that the \
                 service is restarted. If your library should do that by itself, look for a newer version.",
            ),
            Kind::RepeatedEffect => ("work-that-is-not-idempotent", context.against_repeats()),
            Kind::PausedInstance => (
                "a-lock-that-expires",
                "A lock or a session can expire while its holder is paused. Let the receiver refuse the second \
                 write, by a unique key or a fencing token.",
            ),
        }
    }

    pub fn with_text(self, text: String) -> Proof {
        Proof(self, text)
    }
}
