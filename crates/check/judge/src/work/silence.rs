//! Part of `liveness`: reports a producer that stopped sending although it waited for nothing. None of its records is
//! missing, so no other check notices it.

use trace::{Event, EventId, Name};

use crate::Context;
use crate::finding::ViolationDraft;

/// The time for which a producer may pause in addition to its interval, in nanoseconds. It covers a reconnection.
const MAX_PAUSE_NS: u64 = 5_000_000_000;

/// The last activity of a running producer that has an outcome for every record.
pub struct ProducerActivity {
    /// The producer's node.
    pub node: Name,
    /// The time and the event of its last send, outcome or start.
    pub last: (u64, EventId),
}

impl ProducerActivity {
    /// The violation, reported at `event`, if the producer was silent in the first half of the settle that began at `healed`.
    pub fn check(&self, context: &Context, healed: u64, event: &Event) -> Option<ViolationDraft> {
        let (node, (at, evidence)) = (self.node, self.last);
        let interval = context.clients.get(&node).map(|spec| spec.interval_ns).filter(|interval| *interval > 0)?;
        let deadline = at.max(healed).saturating_add(interval).saturating_add(MAX_PAUSE_NS);
        (deadline < healed + context.input_time_ns()).then(|| {
            let summary = format!("{node} sent nothing after {:.1} s, although it kept running", at as f64 / 1e9);
            ViolationDraft::at(event, None, "stands-still", summary).with_evidence([evidence])
        })
    }
}
