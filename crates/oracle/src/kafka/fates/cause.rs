//! Explains each fate in one line that names the responsible setting.

use sorted::Map;
use trace::EventId;

use super::{Fate, FateRow, Reason, RecordCount};
use crate::Commits;
use crate::judge::FinalContext;
use crate::kafka::moves::MoveReason;
use crate::kafka::share;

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

/// The causes worth reporting, in the order of the fates.
pub(super) fn causes(
    ctx: &FinalContext,
    row: &FateRow,
    by_reason: &Map<(Fate, Reason), RecordCount>,
) -> Vec<FateCause> {
    let explained = by_reason.iter().filter_map(|((fate, why), record_count)| {
        let share_group = ctx.context.share_groups.get(&row.reader).filter(|_| *why != Reason::StoredTwice);
        let (text, detail) = match share_group.and_then(|spec| share::fates::explain(row.reader, spec, *fate)) {
            Some(text) => (text, String::new()),
            None => CauseFormatter::new(ctx, row).explain(*fate, *why, record_count.at)?,
        };
        let (count, first, event) =
            (record_count.count, record_count.first.sent, (record_count.event, record_count.at));
        Some(FateCause { fate: *fate, count, why: text, detail, first, event })
    });
    explained.collect()
}

/// Formats the causes for one reader of one topic.
struct CauseFormatter {
    /// `group mail`, or a consumer's name.
    reader: String,
    /// For example `auto.offset.reset=latest`.
    reset: String,
    /// For example `retention.ms=20s`.
    retention: String,
    commits: Commits,
}

impl CauseFormatter {
    fn new(ctx: &FinalContext, row: &FateRow) -> CauseFormatter {
        let mut members = ctx.context.clients.iter();
        let member = members.find(|(name, spec)| spec.group.unwrap_or(**name) == row.reader).map(|(_, spec)| spec);
        let reset = member.and_then(|spec| spec.offset_reset);
        let retention = ctx.context.topics.get(&row.topic).and_then(|topic| topic.retention);
        CauseFormatter {
            reader: if row.is_group { format!("group {}", row.reader) } else { row.reader.to_string() },
            reset: reset.map_or("auto.offset.reset".into(), |reset| format!("auto.offset.reset={reset}")),
            retention: retention.map_or("retention", |setting| setting.as_str()).to_owned(),
            commits: member.map_or(Commits::Never, |spec| spec.commits),
        }
    }

    fn explain(&self, fate: Fate, reason: Reason, at: u64) -> Option<(String, String)> {
        let CauseFormatter { reader, reset, retention, .. } = self;
        let seconds = at as f64 / 1e9;
        let time_suffix = format!(" (at {seconds:.1} s)");
        let without_detail = |text: String| Some((text, String::new()));
        match (fate, reason) {
            (_, Reason::Abandoned(to)) => without_detail(crate::abandonments::explain(fate, reader, to)?),
            (_, Reason::Stuck) => without_detail(format!("{reader} cannot get past a record on which it fails")),
            (_, Reason::Tombstone) => {
                without_detail(format!("compaction removed these tombstones before {reader} read them"))
            }
            (Fate::SkippedAfterFailure, _) => None,
            (Fate::DeadLettered | Fate::Dropped | Fate::AckedOnly | Fate::ProcessedAndDeadLettered, _) => None,
            (Fate::Committed | Fate::Uncommitted | Fate::Acknowledged | Fate::Unchecked, _) => None,
            (Fate::Processed | Fate::TopicDeleted | Fate::Lost | Fate::Rejected | Fate::GivenUp, _) => None,
            (Fate::ProcessedAgain, Reason::StoredTwice) => {
                without_detail("a retry had stored them twice, since enable.idempotence=false".to_owned())
            }
            (Fate::ProcessedAgain, Reason::Moved(moved)) => without_detail(self.explain_repeat(moved)),
            (Fate::ProcessedAgain, _) => without_detail(format!("{reader} got them again")),
            (Fate::Unread, Reason::Unreadable) => {
                without_detail("their partition cannot be read to its end".to_owned())
            }
            (Fate::Unread, Reason::ReaderDown) => without_detail(format!("no process of {reader} ran at the end")),
            (Fate::Unread, Reason::NeverAssigned) => without_detail(format!("{reader} never got a partition")),
            (Fate::Unread, _) => without_detail(format!("{reader} was behind when the run ended")),
            (Fate::DeletedUnread, _) => without_detail(format!("{retention} was over before {reader} read them")),
            (Fate::Superseded, _) => without_detail("cleanup.policy=compact keeps the newest value only".to_owned()),
            (Fate::SentBeforeStart, _) => {
                let detail = format!(", and first got its partitions at {seconds:.1} s");
                Some((format!("{reader} starts at {reset}"), detail))
            }
            (Fate::Skipped, Reason::Moved(moved)) => Some((self.explain_skip(moved), time_suffix)),
            (Fate::Skipped, _) => without_detail(format!("their offsets held other records when {reader} read them")),
            (Fate::CommittedOnly, _) => without_detail(match self.commits {
                Commits::BeforeProcessing => format!("{reader} commits before it processes"),
                Commits::Automatically => {
                    format!("{reader} has enable.auto.commit, which commits what is not done yet")
                }
                Commits::AfterProcessing | Commits::Never => format!("{reader} committed a later offset"),
            }),
        }
    }

    /// Explains why the reader processed records again.
    fn explain_repeat(&self, moved: MoveReason) -> String {
        let CauseFormatter { reader, reset, .. } = self;
        match moved {
            MoveReason::Committed if self.commits == Commits::Automatically => {
                format!(
                    "{reader} commits by a timer (auto.commit.interval.ms), and had not yet when their partition moved"
                )
            }
            MoveReason::Committed => format!("{reader} had not committed them yet when their partition moved"),
            MoveReason::NothingCommitted => format!("{reader} had committed nothing yet when their partition moved"),
            MoveReason::OffsetsExpired => {
                format!("what {reader} had committed had expired (offsets.retention.minutes)")
            }
            MoveReason::Restarted => format!("{reader} has no group, and starts again at {reset}"),
            MoveReason::OutOfRange => format!("the offset of {reader} was out of range, and it went on at {reset}"),
            MoveReason::LogTruncated => format!("the log was cut under {reader}"),
            MoveReason::Seek => format!("{reader} went back by itself"),
            MoveReason::First => format!("two processes of {reader} had their partition at once"),
        }
    }

    /// Explains why the reader skipped records.
    fn explain_skip(&self, moved: MoveReason) -> String {
        let CauseFormatter { reader, reset, .. } = self;
        match moved {
            MoveReason::NothingCommitted => {
                format!("{reader} had committed nothing when its partition moved, and went on at {reset}")
            }
            MoveReason::LogTruncated => format!("the log was cut or created again, and {reader} went on behind it"),
            MoveReason::Seek => format!("{reader} went there by itself"),
            MoveReason::OutOfRange | MoveReason::Restarted => self.explain_repeat(moved),
            moved => format!("{}, and it went on at {reset}", self.explain_repeat(moved)),
        }
    }
}
