//! The stable form of a finding. The oracles and the harness work with [`judge::Finding`], which also has a typed subject.

use serde::Serialize;
use trace::{EventId, Partition};

/// One violation, with its evidence.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Finding {
    /// The slug of the oracle.
    pub oracle: &'static str,
    /// The oracle, the kind of evidence and the protocol step, such as `lost-write/acked-all/after-election`.
    /// Violations caused by the same bug have the same signature.
    pub signature: String,
    /// One sentence that names the records, replicas and offsets involved.
    pub summary: String,
    /// The event that caused the violation.
    pub event: EventId,
    /// The time of that event, in nanoseconds.
    pub at: u64,
    /// Other events that prove the violation, oldest first.
    pub evidence: Vec<EventId>,
    /// The affected partition, if any.
    pub partition: Option<Partition>,
}

impl Finding {
    pub(crate) fn of(finding: judge::Finding) -> Finding {
        let judge::Finding { oracle, signature, summary, event, at, evidence, subject, .. } = finding;
        Finding { oracle, signature, summary, event, at, evidence, partition: subject.partition() }
    }
}
