//! The final outcomes of acknowledged records, and their causes.

use serde::{Deserialize, Serialize};
use sorted::Map;
use trace::{EventId, Name};

/// The final outcome of an acknowledged record for one reader.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fate {
    /// The reader processed the record once.
    Processed,
    /// The reader processed the record more than once.
    ProcessedAgain,
    /// The reader has not reached the record, or the partition cannot be read at its offset.
    Unread,
    /// Retention deleted the record before the reader reached it.
    DeletedUnread,
    /// Compaction removed the record before the reader reached it, because its key has a newer value.
    Superseded,
    /// An offset reset skipped the record.
    Skipped,
    /// The reader failed on the record, and went on without keeping a copy.
    SkippedAfterFailure,
    /// The reader started at a later offset.
    SentBeforeStart,
    /// The group committed past the record without processing it.
    CommittedOnly,
    /// The record was deleted with its topic.
    TopicDeleted,
    /// The record should be in the log, but is not.
    Lost,
    /// A consumer copied the record to a dead-letter topic or queue. Or the message left its queue for the dead-letter
    /// exchange, and is not lost there.
    DeadLettered,
    /// A rule that the scenario set dropped the message, or deleted its queue.
    Dropped,
    /// A consumer acknowledged the message without processing it.
    AckedOnly,
    /// A consumer processed the message once, and `ActiveMQ.DLQ` has it all the same.
    ProcessedAndDeadLettered,
    /// A program was sent the record, and its group committed past it.
    Committed,
    /// A program was sent the record, and no commit covers it.
    Uncommitted,
    /// A program acknowledged the message.
    Acknowledged,
    /// The outcome is unknown, as in a queue that only a program declares.
    Unchecked,
    /// A member of a share group rejected the record.
    Rejected,
    /// A share group gave the record up at its delivery limit.
    GivenUp,
}

impl Fate {
    /// The text that follows a count in reports, such as `processed once`.
    pub fn label(self) -> &'static str {
        match self {
            Fate::Processed => "processed once",
            Fate::ProcessedAgain => "processed again",
            Fate::Unread => "still unread",
            Fate::DeletedUnread => "deleted unread",
            Fate::Superseded => "replaced by a newer value of their key",
            Fate::Skipped => "skipped",
            Fate::SkippedAfterFailure => "skipped after failing",
            Fate::SentBeforeStart => "never read",
            Fate::CommittedOnly => "committed and never processed",
            Fate::TopicDeleted => "deleted with their topic",
            Fate::Lost => "lost",
            Fate::DeadLettered => "dead-lettered",
            Fate::Dropped => "dropped",
            Fate::AckedOnly => "acknowledged and never processed",
            Fate::ProcessedAndDeadLettered => "processed and also in ActiveMQ.DLQ",
            Fate::Committed => "committed",
            Fate::Uncommitted => "fetched and not committed",
            Fate::Acknowledged => "acknowledged",
            Fate::Unchecked => "not checked",
            Fate::Rejected => "rejected",
            Fate::GivenUp => "given up",
        }
    }
}

/// The fates of a topic's records for one reader. The counts add up to `acked`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FateRow {
    /// The topic's name.
    pub topic: Name,
    /// The group, or the consumer without one. For a queue, the names of its consumers, separated by commas.
    pub reader: Name,
    /// The names of which [`FateRow::reader`] consists. Empty for a queue without a consumer.
    pub readers: Vec<Name>,
    /// Whether the reader is a group.
    pub is_group: bool,
    /// The number of acknowledged records.
    pub acked: u64,
    /// The number of records with each fate. Fates without records are absent.
    pub counts: Map<Fate, u64>,
    /// The causes of the fates that need an explanation.
    pub causes: Vec<FateCause>,
}

/// The common cause of a fate for some of a topic's records.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FateCause {
    /// The fate that is explained.
    pub fate: Fate,
    /// The number of records with this cause.
    pub count: u64,
    /// The explanation, with the responsible setting. It has no counts or times, so it is the same under another
    /// schedule.
    pub why: String,
    /// The part of the explanation that depends on the schedule, such as the time.
    pub detail: String,
    /// The `RecordSent` event of the first of the records.
    pub first: EventId,
    /// The deciding event and its time in nanoseconds; [`EventId::ROOT`] if there is no single one.
    pub event: (EventId, u64),
}

impl FateCause {
    /// The whole line, such as `368 never read: group mail starts at auto.offset.reset=latest, and first got its partitions at 19.2 s`.
    pub fn line(&self) -> String {
        format!("{} {}: {}{}", self.count, self.fate.label(), self.why, self.detail)
    }
}
