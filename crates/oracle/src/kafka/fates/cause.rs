//! Why records met their fate, in one line that names the setting behind it.

use sorted::Map;
use trace::EventId;

use super::{Fate, FateRow, Share, Why};
use crate::Commits;
use crate::judge::Ending;
use crate::kafka::moves::Move;

/// Why some of a topic's records met the same fate.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FateCause {
    /// The fate.
    pub fate: Fate,
    /// How many records.
    pub count: u64,
    /// Why, with the setting that decides it. It has no numbers, so that it stays the same under another schedule.
    pub why: String,
    /// What depends on the schedule: when it happened.
    pub detail: String,
    /// The first of the records, as its producer sent it.
    pub first: EventId,
    /// The event that decided it, and when; [`EventId::ROOT`] where no single one did.
    pub event: (EventId, u64),
}

impl FateCause {
    /// The whole line, such as `368 never read: group mail starts at auto.offset.reset=latest, and first got its partitions at 19.2 s`.
    pub fn line(&self) -> String {
        format!("{} {}: {}{}", self.count, self.fate.words(), self.why, self.detail)
    }
}

/// The causes that a reader of the report wants to know, in the order of the fates.
pub(super) fn causes(ending: &Ending, row: &FateRow, shares: &Map<(Fate, Why), Share>) -> Vec<FateCause> {
    let told = shares.iter().filter_map(|((fate, why), share)| {
        let (words, detail) = Speaker::of(ending, row).explain(*fate, *why, share.at)?;
        let (count, first, event) = (share.count, share.first.sent, (share.event, share.at));
        Some(FateCause { fate: *fate, count, why: words, detail, first, event })
    });
    told.collect()
}

/// What the sentences about one reader of one topic have in common.
struct Speaker {
    /// `group mail`, or a consumer's name.
    reader: String,
    /// `auto.offset.reset=latest`
    reset: String,
    /// `retention.ms=20s`
    retention: String,
    commits: Commits,
}

impl Speaker {
    fn of(ending: &Ending, row: &FateRow) -> Speaker {
        let mut members = ending.context.clients.iter();
        let member = members.find(|(name, facts)| facts.group.unwrap_or(**name) == row.reader).map(|(_, facts)| facts);
        let reset = member.and_then(|facts| facts.offset_reset);
        let retention = ending.context.topics.get(&row.topic).and_then(|topic| topic.retention);
        Speaker {
            reader: if row.is_group { format!("group {}", row.reader) } else { row.reader.to_string() },
            reset: reset.map_or("auto.offset.reset".into(), |reset| format!("auto.offset.reset={reset}")),
            retention: retention.map_or("retention", |setting| setting.as_str()).to_owned(),
            commits: member.map_or(Commits::Never, |facts| facts.commits),
        }
    }

    fn explain(&self, fate: Fate, why: Why, at: u64) -> Option<(String, String)> {
        let Speaker { reader, reset, retention, .. } = self;
        let seconds = at as f64 / 1e9;
        let then = format!(" (at {seconds:.1} s)");
        let plain = |words: String| Some((words, String::new()));
        match (fate, why) {
            (Fate::Processed | Fate::TopicDeleted | Fate::Lost, _) => None,
            (Fate::ProcessedAgain, Why::StoredTwice) => {
                plain("a retry had stored them twice, since enable.idempotence=false".to_owned())
            }
            (Fate::ProcessedAgain, Why::Moved(moved)) => plain(self.went_back(moved)),
            (Fate::ProcessedAgain, _) => plain(format!("{reader} got them again")),
            (Fate::Unread, Why::Unreadable) => plain("their partition cannot be read to its end".to_owned()),
            (Fate::Unread, Why::Gone) => plain(format!("no process of {reader} ran at the end")),
            (Fate::Unread, Why::NeverBegan) => plain(format!("{reader} never got a partition")),
            (Fate::Unread, _) => plain(format!("{reader} was behind when the run ended")),
            (Fate::DeletedUnread, _) => plain(format!("{retention} was over before {reader} read them")),
            (Fate::Superseded, _) => plain("cleanup.policy=compact keeps the newest value only".to_owned()),
            (Fate::SentBeforeStart, _) => {
                let detail = format!(", and first got its partitions at {seconds:.1} s");
                Some((format!("{reader} starts at {reset}"), detail))
            }
            (Fate::Skipped, Why::Moved(moved)) => Some((self.went_on(moved), then)),
            (Fate::Skipped, _) => plain(format!("their offsets held other records when {reader} read them")),
            (Fate::CommittedOnly, _) => plain(match self.commits {
                Commits::BeforeProcessing => format!("{reader} commits before it processes"),
                Commits::Automatically => {
                    format!("{reader} has enable.auto.commit, which commits what is not done yet")
                }
                Commits::AfterProcessing | Commits::Never => format!("{reader} committed a later offset"),
            }),
        }
    }

    /// Why the reader did its work again.
    fn went_back(&self, moved: Move) -> String {
        let Speaker { reader, reset, .. } = self;
        match moved {
            Move::Committed if self.commits == Commits::Automatically => {
                format!(
                    "{reader} commits by a timer (auto.commit.interval.ms), and had not yet when their partition moved"
                )
            }
            Move::Committed => format!("{reader} had not committed them yet when their partition moved"),
            Move::NothingCommitted => format!("{reader} had committed nothing yet when their partition moved"),
            Move::OffsetsExpired => format!("what {reader} had committed had expired (offsets.retention.minutes)"),
            Move::Restarted => format!("{reader} has no group, and starts again at {reset}"),
            Move::OutOfRange => format!("the offset of {reader} was out of range, and it went on at {reset}"),
            Move::OtherLog => format!("the log was cut under {reader}"),
            Move::Seek => format!("{reader} went back by itself"),
            Move::First => format!("two processes of {reader} had their partition at once"),
        }
    }

    /// Why the reader went past records.
    fn went_on(&self, moved: Move) -> String {
        let Speaker { reader, reset, .. } = self;
        match moved {
            Move::NothingCommitted => {
                format!("{reader} had committed nothing when its partition moved, and went on at {reset}")
            }
            Move::OtherLog => format!("the log was cut or created again, and {reader} went on behind it"),
            Move::Seek => format!("{reader} went there by itself"),
            Move::OutOfRange | Move::Restarted => self.went_back(moved),
            moved => format!("{}, and it went on at {reset}", self.went_back(moved)),
        }
    }
}
