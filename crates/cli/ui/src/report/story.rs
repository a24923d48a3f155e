//! Puts the output of programs between the entries of a run's story.

pub use figures::story::{Entry, Kind, entries_of};

use outcome::RunRecord;
use results::json::Json;
use runner::programs::output::Printed;

/// A part of the story with the programs' output.
pub enum Row<'a> {
    Story(&'a Entry),
    /// The lines between two entries; never empty.
    Output(&'a [Printed]),
}

/// Puts the lines of output between the entries, by their times. A line precedes an entry of its instant, such as an exit.
pub fn interleave<'a>(entries: &'a [Entry], mut lines: &'a [Printed]) -> Vec<Row<'a>> {
    let mut rows = Vec::new();
    for entry in entries {
        let (before, after) = lines.split_at(lines.partition_point(|line| line.at <= entry.at));
        rows.extend((!before.is_empty()).then_some(Row::Output(before)));
        rows.push(Row::Story(entry));
        lines = after;
    }
    rows.extend((!lines.is_empty()).then_some(Row::Output(lines)));
    rows
}

/// Reads a record as the desktop app reads `verdict.json`.
pub fn outcome(record: &RunRecord) -> figures::outcome::Outcome {
    record.to_json().and_then(|text| results::json::read_outcome(&text)).unwrap_or_default()
}
