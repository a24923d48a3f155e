//! Splits a description of topics into records of labelled fields. It reads the output of `kafka-topics --describe`, also with wrapped
//! lines, and tables with `|` between their columns.

use sorted::Map;

/// The labels of `kafka-topics --describe`, in lower case. "Adding Replicas" and "Removing Replicas" are listed by
/// their first word.
const LABELS: [&str; 17] = [
    "topic",
    "topicid",
    "partitioncount",
    "replicationfactor",
    "configs",
    "partition",
    "leader",
    "replicas",
    "isr",
    "adding",
    "removing",
    "elr",
    "lastknownelr",
    "offline",
    "observers",
    "liveobservers",
    "markedfordeletion",
];

/// The summary of a topic, one of its partitions, or some of its settings.
#[derive(PartialEq, Eq, Debug)]
pub(super) struct Record {
    /// The line on which the record begins, from 1.
    pub(super) line: usize,
    /// The values by their labels in lower case.
    pub(super) fields: Map<String, String>,
}

/// Returns the records of a text, and the numbers of the lines that could not be parsed.
pub(super) fn records(text: &str) -> (Vec<Record>, Vec<usize>) {
    let (mut records, mut skipped): (Vec<Record>, Vec<usize>) = (Vec::new(), Vec::new());
    let mut table = Table::None;
    let mut lines = (1..).zip(text.lines()).peekable();
    while let Some((line, text)) = lines.next() {
        let topic = records.last().and_then(|record| record.fields.get("topic")).cloned();
        let trimmed = text.trim();
        if trimmed.starts_with('#') || trimmed.chars().all(|c| "+-=|:` ".contains(c)) {
            continue;
        }
        if let Some(start) = record_start(text) {
            let mut record_text = text[start..].to_owned();
            table = Table::None;
            if let Some(title) =
                record_text.trim_end().strip_suffix(" Configuration").filter(|title| title.trim() != "Topic:")
            {
                (record_text, table) = (title.to_owned(), Table::Settings);
            }
            while let Some((_, next)) = lines.next_if(|(_, next)| is_continuation(next)) {
                // A terminal wraps within words; other programs wrap between them, and drop the space.
                record_text.push_str(if starts_with_label(next) { " " } else { "" });
                record_text.push_str(next);
            }
            records.push(Record { line, fields: fields(&record_text) });
        } else if trimmed == "Configuration" {
            table = Table::Settings;
        } else {
            match table.row(trimmed, topic) {
                Row::Header => {}
                Row::Fields(fields) => records.push(Record { line, fields }),
                Row::Unknown => skipped.push(line),
            }
        }
    }
    (records, skipped)
}

/// The byte at which a record begins in this line. A prefix, such as that of a container's log, is left out.
fn record_start(line: &str) -> Option<usize> {
    let lower = line.to_ascii_lowercase();
    let is_word_start = |start: &usize| !lower[..*start].ends_with(|c: char| c.is_ascii_alphanumeric());
    lower.match_indices("topic:").map(|(start, _)| start).find(is_word_start)
}

/// Whether a line can continue the previous one: it has at most one word before its first label, or only settings.
fn is_continuation(line: &str) -> bool {
    let words: Vec<&str> =
        line.split_whitespace().take_while(|word| !word.contains(':') && !starts_two_word_label(word)).collect();
    let looks_like_tail = words.iter().rev().skip(1).all(|word| word.ends_with(','));
    let has_markup_prefix = ["#", "```", "+-", "--", "==", "[", "$"].iter().any(|start| line.trim().starts_with(start));
    looks_like_tail
        && !has_markup_prefix
        && !["", "Configuration"].contains(&line.trim())
        && !line.contains('|')
        && record_start(line).is_none()
}

fn starts_with_label(line: &str) -> bool {
    let word = line.split_whitespace().next().unwrap_or_default();
    starts_two_word_label(word)
        || word.split_once(':').is_some_and(|(label, _)| LABELS.contains(&label.to_ascii_lowercase().as_str()))
}

/// Whether `word` begins a two-word label.
fn starts_two_word_label(word: &str) -> bool {
    word.eq_ignore_ascii_case("adding") || word.eq_ignore_ascii_case("removing")
}

/// The value after each label, as in `Partition: 0`. Tabs between fields may have been replaced by spaces, and before
/// Kafka 2.4 there was no space after the colon.
fn fields(line: &str) -> Map<String, String> {
    let is_label = |label: &str| {
        let is_capitalized_word =
            label.starts_with(|c: char| c.is_ascii_uppercase()) && label.bytes().all(|it| it.is_ascii_alphabetic());
        is_capitalized_word || LABELS.contains(&label)
    };
    let mut fields: Map<String, String> = Map::new();
    let mut label = String::new();
    let mut words = line.split_whitespace().peekable();
    while let Some(word) = words.next() {
        let completes_label =
            |next: &&str| starts_two_word_label(word) && next.to_ascii_lowercase().starts_with("replicas:");
        let labelled = match words.next_if(completes_label) {
            Some(second) => Some((word, &second["replicas:".len()..])),
            None => word.split_once(':').filter(|(name, _)| is_label(name)),
        };
        if let Some((name, _)) = labelled {
            label = name.to_ascii_lowercase();
        }
        let value = fields.entry(label.clone()).or_default();
        // Keep the space, so that two ids do not merge into one.
        value.push_str(if value.is_empty() || label == "configs" { "" } else { " " });
        value.push_str(labelled.map_or(word, |(_, rest)| rest));
    }
    fields
}

/// The table that the next row belongs to.
enum Table {
    None,
    /// A table of partitions, with the labels of its columns.
    Partitions(Vec<String>),
    Settings,
}

enum Row {
    Header,
    Fields(Map<String, String>),
    Unknown,
}

impl Table {
    /// Parses a row. `topic` is the most recently named topic.
    fn row(&mut self, line: &str, topic: Option<String>) -> Row {
        let cells: Vec<&str> = line.strip_prefix('|').unwrap_or(line).split('|').map(str::trim).collect();
        let labels: Vec<String> = cells.iter().map(|cell| cell.to_ascii_lowercase()).collect();
        let has = |label: &str| labels.iter().any(|it| it == label);
        if has("partition") && has("replicas") {
            *self = Table::Partitions(labels);
            return Row::Header;
        }
        if has("name") && has("value") {
            *self = Table::Settings;
            return Row::Header;
        }
        let mut fields: Map<String, String> = topic.map(|topic| ("topic".to_owned(), topic)).into_iter().collect();
        match (self, cells.as_slice()) {
            (Table::Partitions(columns), _) if columns.len() == cells.len() => {
                fields.extend(columns.iter().cloned().zip(cells.iter().map(|cell| (*cell).to_owned())));
            }
            (Table::Settings, [name, value, ..]) => {
                drop(fields.insert("configs".to_owned(), format!("{name}={value}")))
            }
            _ => return Row::Unknown,
        }
        if fields.contains_key("topic") { Row::Fields(fields) } else { Row::Unknown }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const PARTITION: &str = "\tTopic: a.b\tPartition: 0\tLeader: 11\tReplicas: 11,12,13\tIsr: 11,12\tAdding Replicas: 13\tRemoving Replicas: 11";
    const SUMMARY: &str =
        "Topic: a\tPartitionCount: 10\tReplicationFactor: 3\tConfigs: cleanup.policy=compact,delete,retention.ms=50";

    fn only_record(text: &str) -> Map<String, String> {
        let (mut records, skipped) = records(text);
        assert_eq!((records.len(), skipped), (1, vec![]), "{text}");
        records.remove(0).fields
    }

    #[test]
    fn a_line_is_read_whatever_separates_its_columns() {
        for line in [
            PARTITION.replace('\t', " "),
            PARTITION.replace(": ", ":"),
            PARTITION.to_lowercase(),
            format!("kafka-1 | {PARTITION}"),
        ] {
            let fields = only_record(&line);
            let found = ["topic", "replicas", "isr", "adding", "removing"].map(|label| fields[label].as_str());
            assert_eq!(found, ["a.b", "11,12,13", "11,12", "13", "11"], "{line}");
        }
    }

    #[test]
    fn a_line_is_read_wherever_it_is_wrapped() {
        for line in [PARTITION, SUMMARY] {
            for column in 8..line.len() {
                let wrapped = format!("{}\n{}", &line[..column], &line[column..]);
                assert_eq!(only_record(&wrapped), only_record(line), "{wrapped}");
            }
        }
    }

    proptest! {
        #[test]
        fn any_text_gives_topics_with_partitions_or_an_error(
            text in "((Topic: [aİ]|Partition:|PartitionCount:|ReplicationFactor:|Replicas:|Adding|Configs:|Configuration|Partition \\| Replicas|[0-3,|=]{1,3})[ \n]){0,24}"
        ) {
            if let Ok(topics) = crate::described_topics(&text, &mut Vec::new()) {
                prop_assert!(!topics.is_empty() && topics.values().all(|it| it.partitions > 0), "{topics:?}");
            }
        }
    }
}
