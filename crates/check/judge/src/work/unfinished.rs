//! Part of `unseen`: reports the records that were due to a consumer, and still wait at the end of settle.

use trace::{EventId, Name, Partition};

use crate::EndOfRun;
use crate::finding::ViolationDraft;

/// The time that a healthy cluster and an idle consumer may take for a record, in nanoseconds.
const GRACE_NS: u64 = 1_000_000_000;

/// Whether a record that was available from `since` must be finished when settle ends at `end`.
#[inline]
pub fn is_due(since: u64, end: u64) -> bool {
    since.saturating_add(GRACE_NS) <= end
}

/// The reason why a record is not finished, by the events of that record.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Hindrance {
    /// The record was delivered to this node or group.
    Unprocessed(Name),
    /// The record was delivered to this program, whose processing is unknown.
    Unacknowledged(Name),
    /// The record was never delivered, although a consumer runs.
    Undelivered,
    /// No process of the consumer runs, and this node was one of them.
    ConsumerDown(Name),
    /// The consumer failed on the record, which waits in this topic or queue for its next attempt.
    AwaitsRetry(Name),
}

impl Hindrance {
    /// The signature without the oracle's slug.
    pub fn kind(self) -> &'static str {
        match self {
            Hindrance::Unprocessed(_) | Hindrance::Unacknowledged(_) | Hindrance::Undelivered => "unfinished",
            Hindrance::ConsumerDown(_) => "consumer-down",
            Hindrance::AwaitsRetry(_) => "retry-delay",
        }
    }
}

/// A record that is not finished.
#[derive(Clone, Copy)]
pub struct Unfinished {
    /// The reason why the record is not finished.
    pub hindrance: Hindrance,
    /// The event that shows the hindrance.
    pub evidence: EventId,
}

impl Unfinished {
    /// The violation. `record` names the record, as in `shop-0's record 5`.
    pub fn draft(self, end: &EndOfRun, partition: Option<Partition>, record: &str) -> ViolationDraft {
        let state = match self.hindrance {
            Hindrance::Unprocessed(by) => format!("was delivered to {by}, which has not processed it by the end"),
            Hindrance::Unacknowledged(by) => {
                format!("was delivered to {by}, which has not acknowledged or committed it by the end")
            }
            Hindrance::Undelivered => "was never delivered, although its consumer runs".to_owned(),
            Hindrance::ConsumerDown(node) => {
                format!("is not processed: {node} has stopped, and no other consumer runs")
            }
            Hindrance::AwaitsRetry(place) => format!("failed, and still waits for its next attempt in {place}"),
        };
        let draft = ViolationDraft::at_end(end, partition, self.hindrance.kind(), format!("{record} {state}"));
        draft.with_evidence([self.evidence])
    }
}
