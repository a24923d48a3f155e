//! Reads the signature of a violation, `ORACLE[/KIND[/SUBJECT]]`. Stored results and `expect.allow` have it as text.

/// The text by which violations are grouped and allowed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Signature<'a>(pub &'a str);

/// The effect of a violation on the work of a service.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Consequence {
    /// An input will never get its output.
    Lost,
    /// An input is kept in a topic or queue from which nothing takes it.
    Parked,
    /// The service took another path for an input.
    EndedOtherwise,
    /// The work has not resumed.
    Stuck,
    /// An output was repeated.
    Twice,
    /// The effects of an input differ from those in the undisturbed run.
    Differs,
    /// Any other rule is violated.
    Wrong,
}

impl<'a> Signature<'a> {
    /// The slug of the oracle.
    pub fn oracle(self) -> &'a str {
        self.0.split_once('/').map_or(self.0, |(oracle, _)| oracle)
    }

    /// All that follows the oracle. For a condition or a query, which have no kinds, this is its text or name.
    pub fn detail(self) -> &'a str {
        self.0.split_once('/').map_or("", |(_, detail)| detail)
    }

    /// The kind of evidence.
    pub fn kind(self) -> &'a str {
        Signature(self.detail()).oracle()
    }

    /// All that follows the kind, such as a flow or a service.
    pub fn subject(self) -> &'a str {
        Signature(self.detail()).detail()
    }

    /// Whether `prefix` is the signature, or a beginning of it that ends at a `/`.
    pub fn begins_with(self, prefix: &str) -> bool {
        self.0.strip_prefix(prefix).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    /// Whether an oracle reports a message that a broker has lost or dropped, whether or not a flow needed it.
    pub fn is_dropped_message(self) -> bool {
        self.oracle() == "lost-write" || self.begins_with("unprocessed/rejected")
    }

    /// The effect on the work of a service.
    pub fn consequence(self) -> Consequence {
        match (self.oracle(), self.kind()) {
            ("flow", "missing" | "skipped" | "dropped" | "lost") => Consequence::Lost,
            ("program", "grows" | "protocol-error") => Consequence::Wrong,
            ("flow", "dead-lettered" | "parked") => Consequence::Parked,
            ("flow", "ended-otherwise") => Consequence::EndedOtherwise,
            (oracle, _) if oracle.starts_with("lost-") => Consequence::Lost,
            ("flow", "unfinished" | "stalled" | "stuck" | "waiting") | ("liveness" | "program", _) => {
                Consequence::Stuck
            }
            ("unseen", kind) if kind.starts_with("unfinished") => Consequence::Stuck,
            ("flow", "duplicate") => Consequence::Twice,
            ("flow", "differs") => Consequence::Differs,
            _ => Consequence::Wrong,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::System;

    /// The oracles whose violations are neither a loss nor a standstill, unless their kind says so.
    const WRONG: &str = "aborted-read assignment client-contract committed-durability control-fencing delivery \
        duplicate ensemble exactly-once group-offsets high-watermark idempotence inconsistent-offsets isr-safety \
        last-stable-offset list-offsets log-matching log-shape never-read nonmonotonic-poll one-holder \
        one-leader-per-epoch one-primary out-of-order poll-skip precommitted-read preconditions prefetch \
        producer-fencing quorum raft recovery redelivery retention share-window single-active-consumer skipped \
        transaction-atomicity unprocessed unseen visibility";

    #[test]
    fn each_oracle_has_a_consequence_or_is_listed_as_wrong() {
        for oracle in System::ALL.iter().flat_map(|system| system.catalogue().oracles).filter(|it| it.implemented) {
            let is_wrong = Signature(oracle.slug).consequence() == Consequence::Wrong;
            let is_listed = WRONG.split(' ').any(|slug| slug == oracle.slug);
            assert_eq!(is_wrong, is_listed, "add {} either to `consequence` or to WRONG", oracle.slug);
        }
    }
}
