//! Lists the harmed records of a run as ranges.

use std::collections::BTreeMap;

use figures::text::grouped;
use judge::HarmedRecord;
use serde::{Deserialize, Serialize};
use trace::Subject;

/// The number of ranges that are stored for one partition or queue.
const MAX_RANGES: usize = 100;

/// Harmed records of one partition, or messages of one queue.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Affected {
    /// For example `orders/0`.
    pub place: String,
    pub unit: Unit,
    /// The node whose numbers these are. Empty for offsets.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub sender: String,
    /// The number of records, which may exceed those in `ranges`.
    pub count: u64,
    /// The first and the last number of each range.
    pub ranges: Vec<(u64, u64)>,
}

/// The kind of number that identifies a record.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Unit {
    #[default]
    Offset,
    /// The producer's number of a record, as for one that no broker has stored.
    Record,
    /// The publisher's number of a message.
    Message,
}

impl Affected {
    /// One entry for each place, and for each sender of records without an offset.
    pub(super) fn list<'a>(records: impl IntoIterator<Item = &'a HarmedRecord>) -> Vec<Affected> {
        let mut numbers: BTreeMap<_, Vec<u64>> = BTreeMap::new();
        for record in records {
            let (unit, sender, number) = match (record.offset, record.place) {
                (Some(offset), _) => (Unit::Offset, "", offset),
                (None, Subject::Partition(_)) => (Unit::Record, record.sender.as_str(), record.sequence),
                (None, _) => (Unit::Message, record.sender.as_str(), record.sequence),
            };
            let place = (record.place.topic_or_queue(), record.place.partition());
            numbers.entry((place, unit, sender)).or_default().push(number);
        }
        let mut entries = Vec::new();
        for (((name, partition), unit, sender), numbers) in numbers {
            let place = partition.map(|it| it.to_string()).or(name.map(|it| it.to_string())).unwrap_or_default();
            entries.push(Affected { place, sender: sender.to_owned(), ..Affected::of_numbers(unit, numbers) });
        }
        entries
    }

    /// Numbers without a place.
    pub(super) fn of_numbers(unit: Unit, mut numbers: Vec<u64>) -> Affected {
        numbers.sort_unstable();
        let runs = numbers.chunk_by(|earlier, later| later - earlier <= 1);
        let ranges = runs.take(MAX_RANGES).map(|run| (run[0], run[run.len() - 1])).collect();
        Affected { unit, count: numbers.len() as u64, ranges, ..Affected::default() }
    }

    /// For example `offsets 3, 50 to 139 and 12 more`, with at most `max_ranges` ranges.
    pub(super) fn describe_numbers(&self, max_ranges: usize) -> String {
        let noun = match self.unit {
            Unit::Offset => "offset",
            Unit::Record => "record",
            Unit::Message => "message",
        };
        let plural = if self.count == 1 { "" } else { "s" };
        let mut unlisted = self.count;
        let mut ranges = Vec::new();
        for &(first, last) in self.ranges.iter().take(max_ranges) {
            unlisted = unlisted.saturating_sub(last.saturating_sub(first).saturating_add(1));
            ranges.push(if first == last { first.to_string() } else { format!("{first} to {last}") });
        }
        let more = if unlisted > 0 { format!(" and {} more", grouped(unlisted)) } else { String::new() };
        format!("{noun}{plural} {}{more}", ranges.join(", "))
    }

    /// For example `offsets 50 to 139 of orders/0`, or `message 17 of shop-0 in mail`.
    pub(super) fn describe(&self, max_ranges: usize) -> String {
        let numbers = self.describe_numbers(max_ranges);
        match self.sender.as_str() {
            "" => format!("{numbers} of {}", self.place),
            sender => format!("{numbers} of {sender} in {}", self.place),
        }
    }
}

/// Names at most `max_ranges` ranges of all entries, and counts the other records.
pub(super) fn describe_all(affected: &[Affected], max_ranges: usize) -> String {
    let (listed, unlisted) = affected.split_at(affected.len().min(max_ranges));
    let mut parts: Vec<String> = listed.iter().map(|it| it.describe(max_ranges / listed.len())).collect();
    if !unlisted.is_empty() {
        let count = unlisted.iter().fold(0, |sum: u64, it| sum.saturating_add(it.count));
        parts.push(format!("{} more elsewhere", grouped(count)));
    }
    parts.join("; ")
}

#[cfg(test)]
mod tests {
    use judge::Harm;
    use trace::{Name, Partition};

    use super::*;

    fn lost(place: Subject, sequence: u64, offset: Option<u64>) -> HarmedRecord {
        HarmedRecord { harm: Harm::Lost, place, sender: Name::new("shop-0"), sequence, offset }
    }

    fn orders(index: i32) -> Subject {
        Subject::Partition(Partition { topic: Name::new("orders"), index })
    }

    #[test]
    fn records_are_named_by_their_offsets_or_else_by_their_senders_numbers() {
        let mut records: Vec<_> = (50..140).rev().map(|offset| lost(orders(0), 0, Some(offset))).collect();
        records.push(lost(orders(1), 7, None));
        records.extend([17, 18].map(|sequence| lost(Subject::Queue(Name::new("receipts")), sequence, None)));
        assert_eq!(
            describe_all(&Affected::list(&records), 3),
            "offsets 50 to 139 of orders/0; record 7 of shop-0 in orders/1; messages 17 to 18 of shop-0 in receipts"
        );
    }

    #[test]
    fn records_beyond_the_limit_of_ranges_are_counted() {
        let every_other = |index| (0..500).map(move |number| lost(orders(index), 0, Some(2 * number)));
        let affected = Affected::list(&(0..12).flat_map(every_other).collect::<Vec<_>>());
        assert_eq!((affected[0].count, affected[0].ranges.len()), (500, MAX_RANGES));
        assert_eq!(describe_all(&affected[..1], 3), "offsets 0, 2, 4 and 497 more of orders/0");
        assert_eq!(
            describe_all(&affected, 2),
            "offsets 0 and 499 more of orders/0; offsets 0 and 499 more of orders/1; 5,000 more elsewhere"
        );
    }
}
