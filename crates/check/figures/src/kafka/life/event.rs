//! The kinds of steps in a record's life, and their descriptions.

use trace::{Abandonment, BrokerList, Name, ShareOutcome};

use crate::text::broker_ids;

/// One step of a record's life.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LifeStep {
    /// The event's index in the trace.
    pub index: usize,
    /// The event's effect on the record.
    pub what: LifeEvent,
}

/// The reason why a transaction was aborted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AbortReason {
    /// This producer requested the abort.
    Requested(Name),
    /// This producer requested the abort after its offset commit was rejected with this error.
    CommitRejected(Name, Name),
    /// The transaction was open for longer than this `transaction.timeout.ms`.
    TimedOut(i32),
    /// This producer started with the same `transactional.id`.
    Fenced(Name),
    /// The trace does not show the reason.
    Unknown,
}

impl AbortReason {
    /// Describes the reason as a clause.
    pub fn describe(self) -> String {
        match self {
            AbortReason::Requested(client) => format!("{client} requested the abort"),
            AbortReason::CommitRejected(client, error) => {
                format!("the offset commit of {client} was rejected with {error}")
            }
            AbortReason::TimedOut(ms) => format!("transaction.timeout.ms={ms} had passed"),
            AbortReason::Fenced(client) => format!("{client} restarted with the same transactional.id"),
            AbortReason::Unknown => "the trace does not show why".into(),
        }
    }
}

/// An event in a record's life.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LifeEvent {
    /// A service passed the record to its producer.
    Sent,
    /// The leader appended the record at this offset, in this leader epoch.
    Appended(i64, i32),
    /// A follower appended the record.
    Replicated,
    /// The leader's high watermark passed the record, so consumers may read it.
    Committed,
    /// The leader acknowledged the record.
    Confirmed {
        /// The request's `acks`, with -1 for `all`.
        acks: i16,
        /// The ISR as that leader knew it, if the trace has it.
        isr: Option<BrokerList>,
        /// Whether no other broker had the record.
        is_only_copy: bool,
    },
    /// The producer received the acknowledgement.
    Acknowledged,
    /// The send failed with this error, and the record is definitely not in the log.
    Failed(Name),
    /// The send failed with this error, and the record may be in the log.
    Unknown(Name),
    /// A poll returned the record.
    Polled,
    /// A service processed the record.
    Processed,
    /// A service failed on the record.
    ProcessingFailed,
    /// A service gave the record up. The name is the topic that has its copy, or empty.
    Abandoned(Abandonment, Name),
    /// The leader ended a delivery to this share group.
    Settled(Name, ShareOutcome),
    /// A reader that had processed the record went back to this offset, for this reason.
    Rewound(i64, Name),
    /// A reader that had not processed the record began at this committed offset, which is past it.
    ResumedAfter(i64),
    /// This group committed an offset past the record.
    OffsetCommitted(Name),
    /// A reader's position was reset past the record, for this reason.
    Skipped(Name),
    /// A broker that lacks the record became the leader.
    LedWithout {
        /// Whether it was elected from outside the ISR.
        is_unclean: bool,
    },
    /// A replica truncated its log to this offset, which removed the record.
    Truncated(i64),
    /// A broker restarted, and the record was missing from its disk.
    NotOnDisk,
    /// Retention deleted the record.
    Expired,
    /// A replica that had the record was deleted.
    ReplicaDeleted,
    /// The leader wrote the marker that aborts the record's transaction.
    Aborted(AbortReason),
}

impl LifeEvent {
    /// Describes the step as a phrase to follow the node's name.
    pub fn describe(self) -> String {
        match self {
            LifeEvent::Sent => "sent it".into(),
            LifeEvent::Appended(offset, epoch) if epoch < 0 => format!("appended it at offset {offset}"),
            LifeEvent::Appended(offset, epoch) => format!("appended it at offset {offset}, epoch {epoch}"),
            LifeEvent::Replicated => "replicated it".into(),
            LifeEvent::Committed => "moved the high watermark past it".into(),
            LifeEvent::Confirmed { acks: -1, isr: Some(isr), .. } => {
                format!("acknowledged it, with the ISR {}", broker_ids(isr))
            }
            LifeEvent::Confirmed { .. } => "acknowledged it".into(),
            LifeEvent::Acknowledged => "got the acknowledgement".into(),
            LifeEvent::Failed(error) => format!("could not write it: {error}"),
            LifeEvent::Unknown(error) => format!("does not know whether it was written: {error}"),
            LifeEvent::Polled => "polled it".into(),
            LifeEvent::Processed => "processed it".into(),
            LifeEvent::OffsetCommitted(group) => format!("stored the commit of group {group}"),
            LifeEvent::Skipped(reason) => format!("went past it ({reason})"),
            LifeEvent::ProcessingFailed => "failed on it".into(),
            LifeEvent::Abandoned(Abandonment::Skipped, _) => "skipped it".into(),
            LifeEvent::Abandoned(_, to) => format!("copied it to {to}"),
            LifeEvent::Settled(group, outcome) => {
                format!("marked it as {} for group {group}", describe_outcome(outcome))
            }
            LifeEvent::Rewound(to, reason) => format!("went back to offset {to} ({reason})"),
            LifeEvent::ResumedAfter(to) => format!("resumed after it, at the committed offset {to}"),
            LifeEvent::LedWithout { is_unclean: true } => "was elected uncleanly without it".into(),
            LifeEvent::LedWithout { .. } => "began to lead without it".into(),
            LifeEvent::Truncated(_) => "truncated it".into(),
            LifeEvent::NotOnDisk => "started again, and its disk did not have it".into(),
            LifeEvent::Expired => "deleted it: retention was over".into(),
            LifeEvent::ReplicaDeleted => "deleted its replica".into(),
            LifeEvent::Aborted(reason) => format!("marked its transaction as aborted: {}", reason.describe()),
        }
    }

    /// Whether the step lost or skipped a copy of the record, or the send failed.
    pub fn is_loss(self) -> bool {
        use LifeEvent::*;
        matches!(self, Failed(_) | Unknown(_) | Skipped(_) | LedWithout { .. } | Truncated(_) | NotOnDisk)
    }
}

/// The end of a delivery to a share group, as a participle.
pub fn describe_outcome(outcome: ShareOutcome) -> &'static str {
    match outcome {
        ShareOutcome::Accepted => "accepted",
        ShareOutcome::Released => "released",
        ShareOutcome::Rejected => "rejected",
        ShareOutcome::LockExpired => "released by the end of its lock",
        ShareOutcome::SessionClosed => "released by the end of its session",
        ShareOutcome::Gap => "missing",
    }
}
