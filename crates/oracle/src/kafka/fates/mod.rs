//! What became of every acknowledged record, for each group (or consumer without one) that reads its topic: exactly one fate each.

mod cause;
mod offsets;

use serde::{Deserialize, Serialize};
use sorted::Map;
use trace::{EventId, Name, Partition};

pub use cause::FateCause;

use crate::judge::Ending;
use crate::kafka::accounting::Disposition;
use crate::kafka::moves::Move;
use crate::kafka::records::{Outcome, Record};
use crate::sparse::{Table, recent_entry};
use offsets::Offsets;

/// What became of a record for one reader.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fate {
    /// It did its work for it once.
    Processed,
    /// It did its work for it more than once.
    ProcessedAgain,
    /// The record is there, and the reader has not come so far; or the partition cannot be read there.
    Unread,
    /// Retention deleted it before the reader came so far.
    DeletedUnread,
    /// The cleaner removed it before the reader came so far: its key has a newer value.
    Superseded,
    /// An offset reset went past it.
    Skipped,
    /// The reader began behind it.
    SentBeforeStart,
    /// The group committed past it without doing its work for it.
    CommittedOnly,
    /// It went with its topic, which was deleted.
    TopicDeleted,
    /// It is not in the log, and should be.
    Lost,
}

impl Fate {
    /// In a table, behind a count.
    pub fn words(self) -> &'static str {
        match self {
            Fate::Processed => "processed once",
            Fate::ProcessedAgain => "processed again",
            Fate::Unread => "still unread",
            Fate::DeletedUnread => "deleted unread",
            Fate::Superseded => "replaced by a newer value of their key",
            Fate::Skipped => "skipped",
            Fate::SentBeforeStart => "never read",
            Fate::CommittedOnly => "committed and never processed",
            Fate::TopicDeleted => "deleted with their topic",
            Fate::Lost => "lost",
        }
    }
}

/// What became of a topic's records for one reader. Its counts add up to `acked`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FateRow {
    /// The topic.
    pub topic: Name,
    /// The group, or the consumer without one.
    pub reader: Name,
    /// Whether it is a group.
    pub is_group: bool,
    /// Records acknowledged.
    pub acked: u64,
    /// How many met each fate; a fate that none met is absent.
    pub counts: Map<Fate, u64>,
    /// Why, for the fates that need a reason.
    pub causes: Vec<FateCause>,
}

/// A reader as the scenario has it.
struct Reader {
    name: Name,
    /// Its place among those that did something.
    place: Option<usize>,
    is_group: bool,
    /// The records that it did its work for once: nearly all, as a rule.
    processed: Option<Share>,
}

/// Why a record met its fate: what one cause line is about.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
enum Why {
    /// The reader's position moved.
    Moved(Move),
    /// A retry had stored the record twice.
    StoredTwice,
    /// The partition cannot be read to its end.
    Unreadable,
    /// The reader had gone past their offsets before they were stored there: the log was another one then.
    Overtaken,
    /// None of the reader's processes runs.
    Gone,
    /// It never had the partition.
    NeverBegan,
    /// Nothing special: it is behind, or the fate says it all.
    Plain,
}

/// The records behind one cause.
#[derive(Clone, Copy, Debug)]
struct Share {
    count: u64,
    first: Record,
    /// What did it, where an event is known.
    event: EventId,
    at: u64,
}

impl Share {
    /// None yet; `record` is the first.
    fn of(record: &Record, (event, at): (EventId, u64)) -> Share {
        Share { count: 0, first: *record, event, at }
    }
}

/// The fates of all acknowledged records, by topic and reader.
pub(crate) fn tell(ending: &Ending) -> Vec<FateRow> {
    let mut offsets = Offsets::default();
    let mut readers: Table<Name, Vec<Reader>> = Table::default();
    let mut shares: Map<(Name, Name), Map<(Fate, Why), Share>> = Map::new();
    let mut recent = 0;
    let counts = |record: &Record| record.outcome == Outcome::Acked && record.disposition != Disposition::Aborted;
    for (producer, sequence, record) in ending.records.iter().filter(|(.., record)| counts(record)) {
        let partition = ending.records.partition(record.partition);
        let readers = recent_entry(&mut readers, &mut recent, partition.topic, || readers_of(ending, partition.topic));
        for reader in readers {
            let done = done(ending, reader, record);
            if done == Some(Fate::Processed) {
                reader.processed.get_or_insert_with(|| Share::of(record, (EventId::ROOT, 0))).count += 1;
                continue;
            }
            let shares = shares.entry((partition.topic, reader.name)).or_default();
            let (fate, why, (event, at)) = match done {
                Some(Fate::ProcessedAgain) => again(ending, reader, (producer, sequence)),
                Some(fate) => (fate, Why::Plain, (EventId::ROOT, 0)),
                None => {
                    let found = offsets.find(ending.end, partition, (producer, sequence));
                    undone(ending, reader, partition, record, found)
                }
            };
            shares.entry((fate, why)).or_insert(Share::of(record, (event, at))).count += 1;
        }
    }
    for (topic, reader) in readers.iter().flat_map(|(topic, readers)| readers.iter().map(move |it| (*topic, it))) {
        if let Some(share) = reader.processed {
            shares.entry((topic, reader.name)).or_default().insert((Fate::Processed, Why::Plain), share);
        }
    }
    let rows = shares.into_iter().map(|((topic, reader), shares)| row(ending, topic, reader, shares));
    rows.collect()
}

fn row(ending: &Ending, topic: Name, reader: Name, shares: Map<(Fate, Why), Share>) -> FateRow {
    let is_group = ending.context.clients.values().any(|facts| facts.group == Some(reader));
    let mut counts: Map<Fate, u64> = Map::new();
    for ((fate, _), share) in &shares {
        *counts.entry(*fate).or_default() += share.count;
    }
    let acked = counts.values().sum();
    let mut row = FateRow { topic, reader, is_group, acked, counts, causes: Vec::new() };
    row.causes = cause::causes(ending, &row, &shares);
    row
}

/// The readers of `topic`, by the scenario.
fn readers_of(ending: &Ending, topic: Name) -> Vec<Reader> {
    let mut readers: Vec<Reader> = Vec::new();
    for (client, facts) in ending.context.clients.iter().filter(|(_, facts)| facts.topics.contains(&topic)) {
        let name = facts.group.unwrap_or(*client);
        if readers.iter().any(|known| known.name == name) {
            continue;
        }
        let place = ending.records.readers.iter().position(|known| known.name == name);
        readers.push(Reader { name, place, is_group: facts.group.is_some(), processed: None });
    }
    readers
}

fn done(ending: &Ending, reader: &Reader, record: &Record) -> Option<Fate> {
    let state = ending.records.read_state(record, reader.place?);
    match (state.processed, state.repeated) {
        (false, _) => None,
        (true, false) => Some(Fate::Processed),
        (true, true) => Some(Fate::ProcessedAgain),
    }
}

/// A record that the reader did its work for again, with the reason.
fn again(ending: &Ending, reader: &Reader, (producer, sequence): (Name, u64)) -> (Fate, Why, (EventId, u64)) {
    let repeat = reader.place.and_then(|place| ending.records.repeats.get(&(place, producer, sequence)));
    let why = repeat.map_or(Why::Plain, |repeat| repeat.why.map_or(Why::StoredTwice, Why::Moved));
    (Fate::ProcessedAgain, why, repeat.map_or((EventId::ROOT, 0), |repeat| (repeat.event, repeat.at)))
}

/// The fate of a record that the reader did no work for, why, and the event that decided it. `found` is its offset in the final read.
fn undone(
    ending: &Ending,
    reader: &Reader,
    partition: Partition,
    record: &Record,
    found: Option<i64>,
) -> (Fate, Why, (EventId, u64)) {
    let nothing = (EventId::ROOT, 0);
    match record.disposition {
        Disposition::Deleted => return (Fate::TopicDeleted, Why::Plain, nothing),
        Disposition::Lost | Disposition::ExpiredEarly => return (Fate::Lost, Why::Plain, nothing),
        _ => {}
    }
    let offset = found.unwrap_or(record.offset);
    let since = ending.world.partition(partition).and_then(|fold| fold.recreated);
    let skip = reader.place.and_then(|place| ending.records.skipped(place, record.partition, offset, since));
    if let Some(skip) = skip {
        let fate = match skip.why {
            _ if offset < skip.log_start => Fate::DeletedUnread,
            Move::First => Fate::SentBeforeStart,
            _ => Fate::Skipped,
        };
        return (fate, Why::Moved(skip.why), (skip.event, skip.at));
    }
    match record.disposition {
        Disposition::Expired => return (Fate::DeletedUnread, Why::Plain, nothing),
        Disposition::Compacted => return (Fate::Superseded, Why::Plain, nothing),
        _ => {}
    }
    let committed = ending.records.committed(reader.name, partition).filter(|it| Some(it.event) > since);
    if let Some(committed) = committed.filter(|committed| reader.is_group && committed.offset > offset) {
        return (Fate::CommittedOnly, Why::Plain, (committed.event, 0));
    }
    let reached = reader.place.and_then(|place| ending.records.reached(place, record.partition, since));
    let is_polled = reader.place.is_some_and(|place| ending.records.read_state(record, place).polled);
    if found.is_some() && reached > found && !is_polled {
        return (Fate::Skipped, Why::Overtaken, nothing);
    }
    let why = match reader.place {
        _ if found.is_none() => Why::Unreadable,
        None => Why::NeverBegan,
        Some(place) if !ending.records.readers[place].alive => Why::Gone,
        Some(_) => Why::Plain,
    };
    (Fate::Unread, why, nothing)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Commits;
    use crate::kafka::story::Story;

    /// Five records, all acknowledged, in a topic that the group `mail` reads.
    fn five() -> Story {
        let mut story = Story::grouped("never-read");
        (0..5).for_each(|n| {
            story.sent(n).commit(1).acked(n, n as i64);
        });
        story
    }

    const ALL: [(i64, u64); 5] = [(0, 0), (1, 1), (2, 2), (3, 3), (4, 4)];

    #[track_caller]
    fn fates(story: &mut Story, expected: &[(Fate, u64)]) -> Vec<String> {
        let rows = story.fates();
        assert_eq!(rows.len(), 1, "{rows:#?}");
        assert_eq!(rows[0].counts, expected.iter().copied().collect(), "{rows:#?}");
        assert_eq!(rows[0].acked, rows[0].counts.values().sum::<u64>());
        rows[0].causes.iter().map(FateCause::line).collect()
    }

    #[test]
    fn what_a_group_has_done_it_has_done_once_or_more_often() {
        let mut story = five();
        (0..5).for_each(|n| {
            story.processes("a", n);
        });
        story.processes("b", 4).processes("b", 4).read(&ALL);
        fates(&mut story, &[(Fate::Processed, 4), (Fate::ProcessedAgain, 1)]);
    }

    #[test]
    fn what_it_has_not_reached_is_unread() {
        let mut story = five();
        story.initial("a", 0).reads("a", 0).processes("a", 0).read(&ALL);
        fates(&mut story, &[(Fate::Processed, 1), (Fate::Unread, 4)]);
    }

    #[test]
    fn what_it_was_still_at_work_on_is_unread() {
        let mut story = five();
        story.initial("a", 0).reads("a", 0).processes("a", 0).reads("a", 1).reads("a", 2).verify().processes("a", 1);
        fates(story.commits("a", 1, 3).read(&ALL), &[(Fate::Processed, 1), (Fate::Unread, 4)]);
    }

    #[test]
    fn what_was_sent_before_a_group_began_at_latest_is_never_read() {
        let mut story = five();
        story.initial("a", 4).reads("a", 4).processes("a", 4).read(&ALL);
        let causes = fates(&mut story, &[(Fate::Processed, 1), (Fate::SentBeforeStart, 4)]);
        assert!(
            causes[0].starts_with("4 never read: group mail") && causes[0].contains("auto.offset.reset"),
            "{causes:?}"
        );
    }

    #[test]
    fn what_a_reset_went_past_is_skipped_and_what_retention_took_is_deleted_unread() {
        let begun = || {
            let mut story = five();
            story.initial("a", 0).reads("a", 0).processes("a", 0);
            story
        };
        let mut skips = begun();
        skips.moves("a", "out-of-range", 1, 5).read(&ALL);
        fates(&mut skips, &[(Fate::Processed, 1), (Fate::Skipped, 4)]);
        let mut expired = begun();
        expired.expires().log_start(1, 3).moves("a", "out-of-range", 1, 3).reads("a", 3).processes("a", 3);
        expired.read(&ALL[3..]);
        fates(&mut expired, &[(Fate::Processed, 2), (Fate::Unread, 1), (Fate::DeletedUnread, 2)]);
        let mut away = begun();
        away.expires().log_start(1, 3).read(&ALL[3..]);
        fates(&mut away, &[(Fate::Processed, 1), (Fate::Unread, 2), (Fate::DeletedUnread, 2)]);
    }

    #[test]
    fn what_is_committed_and_not_done_was_given_up() {
        let mut story = five();
        story.commits_so(Commits::BeforeProcessing).initial("a", 0).reads("a", 0).commits("a", 1, 1).read(&ALL);
        fates(&mut story, &[(Fate::CommittedOnly, 1), (Fate::Unread, 4)]);
    }

    #[test]
    fn what_no_log_has_is_lost_and_what_cannot_be_read_is_unread() {
        let mut lost = five();
        lost.initial("a", 0).read(&ALL[..3]);
        fates(&mut lost, &[(Fate::Unread, 3), (Fate::Lost, 2)]);
        let mut unreadable = five();
        unreadable.initial("a", 0).unreadable("a batch is damaged");
        fates(&mut unreadable, &[(Fate::Unread, 5)]);
    }

    #[test]
    fn a_reader_does_not_get_what_is_stored_behind_it_later() {
        let mut story = five();
        story.initial("a", 0).reads("a", 4).processes("a", 4).read(&ALL);
        let causes = fates(&mut story, &[(Fate::Processed, 1), (Fate::Skipped, 4)]);
        assert!(causes[0].contains("held other records"), "{causes:?}");
    }

    #[test]
    fn what_was_sent_to_a_deleted_topic_went_with_it() {
        let mut story = five();
        story.initial("a", 0).reads("a", 0).processes("a", 0).recreate().sent(5).commit(1).acked(5, 0).read(&[(0, 5)]);
        fates(&mut story, &[(Fate::Processed, 1), (Fate::Unread, 1), (Fate::TopicDeleted, 4)]);
    }
}
