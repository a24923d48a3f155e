//! Classifies events. Most events of a run are traffic (steps of a record or batch), of which an oracle gets only the
//! kinds that it subscribes to.

use trace::EventKind;

/// A step of a record or batch from producer to consumer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Traffic {
    /// A service passed the record to its producer.
    Sent,
    /// The send completed: acknowledged, failed, or with an unknown outcome.
    Resolved,
    /// A poll returned the record.
    Polled,
    /// A service processed the record.
    Processed,
    /// A replica appended the batch.
    Appended,
    /// A replica's high watermark moved.
    HighWatermarkMoved,
    /// A leader acknowledged the batch.
    ProduceAcked,
    /// A broker served the batch to a consumer.
    Served,
}

impl Traffic {
    /// All variants in declaration order, so that `traffic as usize` is an index into it.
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

    /// The event's kind of traffic, if it is traffic.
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

    /// Whether the step happens at a client rather than at a broker.
    #[inline]
    pub fn is_client_side(self) -> bool {
        matches!(self, Traffic::Sent | Traffic::Resolved | Traffic::Polled | Traffic::Processed)
    }
}
