//! Lists the known mistakes of services. Each slug is a heading of docs/guides/service-mistakes.md.

use trace::Mistake;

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

impl Kind {
    fn slug_and_remedy(self) -> (&'static str, &'static str) {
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
            Kind::AcknowledgedAfterFailure => (
                "ignored-send-errors",
                "Check the result of the request. After an error or a timeout, retry it, or leave the input \
                 unfinished so that it comes again.",
            ),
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
                "Write the deduplication key in the same transaction as the output, or else after the output has \
                 succeeded.",
            ),
            Kind::CommitPastUnfinishedRecord => (
                "offsets-stored-out-of-order-by-a-worker-pool",
                "A commit covers all earlier records of its partition. Commit only up to the first record that is \
                 not finished.",
            ),
            Kind::SkippedFailedRecord => (
                "skipping-a-failed-record",
                "A commit covers all earlier records of its partition. Retry a record that fails, seek back to it, or \
                 write it to a dead-letter topic before you continue.",
            ),
            Kind::ExitWithoutFlush => (
                "no-flush-on-sigterm",
                "On SIGTERM, stop taking inputs, wait for the pending outputs, and only then commit and exit.",
            ),
            Kind::RejectWithoutRequeue => (
                "rejecting-after-a-temporary-error",
                "After an error that may pass, such as a lost connection, requeue the message or retry its work.",
            ),
            Kind::NoResubscription => (
                "no-reconnection-or-resubscription",
                "Subscribe again whenever the connection, the channel or the subscription ends, or exit so that the \
                 service is restarted. If your library should do that by itself, look for a newer version.",
            ),
            Kind::RepeatedEffect => (
                "work-that-is-not-idempotent",
                "Any input may come twice. Make the output idempotent, with a unique key, an idempotency key or a \
                 transaction that includes the offset.",
            ),
            Kind::PausedInstance => (
                "a-lock-that-expires",
                "A lock or a session can expire while its holder is paused. Let the receiver refuse the second \
                 write, by a unique key or a fencing token.",
            ),
        }
    }

    /// Returns the mistake with a sentence in the service's terms.
    pub fn with_text(self, text: String) -> Mistake {
        let ((slug, remedy), mut mistake) = (self.slug_and_remedy(), Mistake::default());
        (mistake.slug, mistake.text, mistake.remedy) = (slug.to_owned(), text, remedy.to_owned());
        mistake
    }
}
