//! The kinds of event that a record leaves on its way. Most events of a run are such, and an oracle gets only those that it asks for.

use trace::EventKind;

/// What an event says of a record or a batch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Traffic {
    /// A service gave it to its producer.
    Sent,
    /// Its producer learned what became of it, or gave it up.
    Resolved,
    /// A consumer returned it.
    Polled,
    /// A service did its work for it.
    Processed,
    /// A replica appended it.
    Appended,
    /// A replica's high watermark moved.
    HighWatermarkMoved,
    /// A leader acknowledged it.
    ProduceAcked,
    /// A broker served it to a consumer.
    Served,
}

impl Traffic {
    /// All of them, in order.
    pub const ALL: [Traffic; 8] = [
        Traffic::Sent,
        Traffic::Resolved,
        Traffic::Polled,
        Traffic::Processed,
        Traffic::Appended,
        Traffic::HighWatermarkMoved,
        Traffic::ProduceAcked,
        Traffic::Served,
    ];

    /// What kind of traffic an event is, if any.
    #[inline]
    pub fn of(kind: &EventKind) -> Option<Traffic> {
        Some(match kind {
            EventKind::RecordSent { .. } => Traffic::Sent,
            EventKind::RecordAcked { .. } | EventKind::RecordFailed { .. } | EventKind::RecordUnknown { .. } => {
                Traffic::Resolved
            }
            EventKind::RecordPolled { .. } => Traffic::Polled,
            EventKind::RecordProcessed { .. } => Traffic::Processed,
            EventKind::Appended { .. } => Traffic::Appended,
            EventKind::HighWatermarkMoved { .. } => Traffic::HighWatermarkMoved,
            EventKind::ProduceAcked { .. } => Traffic::ProduceAcked,
            EventKind::Served { .. } => Traffic::Served,
            _ => return None,
        })
    }

    /// Whether it happens at a client, and not at a broker.
    pub fn is_of_client(self) -> bool {
        matches!(self, Traffic::Sent | Traffic::Resolved | Traffic::Polled | Traffic::Processed)
    }
}
