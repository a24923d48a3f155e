//! The allowances for consumers, which all brokers of queues have.

/// Declares a broker's allowances: those in `before`, the shared ones, and then the others.
macro_rules! declare_queue_allowances {
    ($(#[$doc:meta])* $names:ident; before: { $($before:tt)* } $($after:tt)*) => {
        crate::checks::allowances::declare_allowances! {
            $(#[$doc])* $names;
            $($before)*
            "unprocessed/auto" {
                meaning: "With automatic acknowledgement, a consumer that stops or fails loses the messages that it has.",
                scope: "the messages that such a consumer received",
                lasts: "the whole run",
                releases: Releases::All,
            }
            "unprocessed/before-processing" {
                meaning: "A consumer that acknowledges first loses the message in progress when it stops or fails.",
                scope: "the messages that such a consumer acknowledged",
                lasts: "the whole run",
                releases: Releases::All,
            }
            "unprocessed/rejected" {
                meaning: "A rejected message is dropped if no dead-letter queue takes it.",
                scope: "the messages that a consumer rejected",
                lasts: "the whole run",
                releases: Releases::All,
            }
            "unseen/retry-delay" {
                meaning: "A message that failed may still wait for its next attempt at the end.",
                scope: "the messages that wait for a retry",
                lasts: "the whole run",
                releases: Releases::All,
            }
            "unseen/consumer-down" {
                meaning: "Messages stay in a queue whose consumers have all stopped.",
                scope: "the queues without a running consumer",
                lasts: "the whole run",
                releases: Releases::All,
            }
            $($after)*
        }
    };
}

pub(crate) use declare_queue_allowances;
