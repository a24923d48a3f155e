//! Formats the fates of acknowledged records for a run's record, digest, tables and verdict.

use judge::{Fate, FateRow};
use outcome::{FateRecord, RunRecord};
use plan::Terms;
use sorted::Map;
use state::story::{ClosingLine, FateSummary};

/// Converts the rows for [`RunRecord::fates`].
pub(crate) fn records(rows: &[FateRow]) -> Vec<FateRecord> {
    let is_loss = |cause: &&judge::FateCause| matches!(cause.fate, Fate::Lost | Fate::Dropped);
    let record = |row: &FateRow| FateRecord {
        topic: row.topic.to_string(),
        reader: row.reader.to_string(),
        acked: row.acked,
        fates: row.counts.clone().into_iter().collect(),
        causes: row.causes.iter().map(judge::FateCause::line).collect(),
        loss_reason: row.causes.iter().find(is_loss).map(|cause| cause.why.clone()),
    };
    rows.iter().map(record).collect()
}

/// The records that readers have missed or processed again, with one summary for each cause.
pub(crate) fn summaries(rows: &[FateRow]) -> Vec<FateSummary> {
    let mut summaries = Vec::new();
    for row in rows {
        // Nobody misses the messages that wait in a queue without a consumer.
        let is_harm = |fate: Fate| fate.is_missed() && (fate != Fate::Unread || !row.readers.is_empty());
        for (fate, count) in row.counts.iter().filter(|(fate, _)| is_harm(**fate) || **fate == Fate::ProcessedAgain) {
            let causes = row.causes.iter().filter(|cause| cause.fate == *fate);
            summaries.push(FateSummary {
                reader: row.reader.to_string(),
                place: row.topic.to_string(),
                fate: fate.label().to_owned(),
                is_missed: fate.is_missed(),
                count: *count,
                total: row.acked,
                cause: causes.max_by_key(|cause| cause.count).map(|cause| cause.why.clone()),
            });
        }
    }
    summaries
}

/// Whether a fate gets a line in the digest: it is unintended, no other line reports it, and it does not need a
/// message in flight at a fault.
fn is_notable(fate: Fate) -> bool {
    !matches!(
        fate,
        Fate::Committed
            | Fate::Acknowledged
            | Fate::Processed
            | Fate::ProcessedAgain
            | Fate::ProcessedAndDeadLettered
            | Fate::Superseded
            | Fate::Lost
    )
}

/// The digest's lines about fates. They omit counts, which depend on the schedule.
pub(crate) fn digest(rows: &[FateRow]) -> Vec<ClosingLine> {
    let mut lines = Vec::new();
    for row in rows {
        let topic = row.topic.as_str();
        // The default exchange has no name, and no line in the snapshot of a run with programs.
        let line = |text| {
            if topic.is_empty() { ClosingLine::Measured { text, portable: None } } else { ClosingLine::Result(text) }
        };
        for fate in row.counts.keys().filter(|fate| is_notable(**fate)) {
            let mut causes = row.causes.iter().filter(|cause| cause.fate == *fate).peekable();
            if causes.peek().is_none() {
                lines.push((*fate, line(format!("{topic:<8} some {} ({})", fate.label(), row.reader))));
            }
            lines.extend(causes.map(|cause| (*fate, line(format!("{topic:<8} some {}: {}", fate.label(), cause.why)))));
        }
    }
    state::fold_alike(lines, |alike| ClosingLine::Result(state::and_more(alike[0].text(), alike.len())))
}

/// Renders the table of fates: one line per topic and reader, and one per cause.
pub(crate) fn table(record: &RunRecord, terms: Terms) -> String {
    if record.fates.is_empty() {
        return String::new();
    }
    let mut text = format!("\nwhat became of the {} {}s\n", terms.acknowledged, terms.record);
    for row in &record.fates {
        let group = if record.groups.contains_key(&row.reader) { "group " } else { "" };
        let reader_label = format!("{group}{}", row.reader);
        let counts: Vec<String> = row.fates.iter().map(|(fate, count)| format!("{count} {}", fate.label())).collect();
        let name = format!("{} for {reader_label}", row.topic);
        text += &format!("   {name:<34} {:>7}: {}\n", row.acked, counts.join(", "));
        for cause in &row.causes {
            text += &format!("      {cause}\n");
        }
    }
    text
}

/// The fates that even a passing verdict mentions, such as `3 never read`: those of missed records, and the others.
pub(crate) fn caveats(rows: &[FateRow]) -> [Vec<String>; 2] {
    let mut sums: Map<Fate, u64> = Map::new();
    // Lost records are counted once, by topic.
    let is_listed = |fate: &Fate| !matches!(fate, Fate::Processed | Fate::Committed | Fate::Acknowledged | Fate::Lost);
    for (fate, count) in rows.iter().flat_map(|row| &row.counts).filter(|(fate, _)| is_listed(fate)) {
        *sums.entry(*fate).or_default() += count;
    }
    [true, false].map(|is_missed| {
        let selected = sums.iter().filter(|(fate, _)| fate.is_missed() == is_missed);
        selected.map(|(fate, count)| format!("{count} {}", fate.label())).collect()
    })
}
