//! Renders the flaw bench's results for a terminal and as Markdown.

use std::path::Path;

use runner::error::CliError;
use serde::Deserialize;
use sorted::{Map, Set};

use crate::score::Score;

/// Remarks for the Markdown page, by flaw name, from the `--reasons` file.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Reasons {
    /// Why the chaos set misses a flaw.
    missed: Map<String, String>,
    /// How the chaos set was tuned for a flaw, and on which seeds.
    #[serde(default)]
    tuned: Map<String, String>,
}

/// Reads the reasons; every name must be in the catalogue.
pub fn reasons(path: &Path) -> Result<Reasons, CliError> {
    let text = runner::files::input::text(path)?;
    let reasons: Reasons = toml::from_str(&text).map_err(|error| CliError::invalid(path, error))?;
    if let Some(name) = reasons.missed.keys().chain(reasons.tuned.keys()).find(|name| plan::flaw(name).is_none()) {
        return Err(CliError::invalid(path, format!("unknown flaw `{name}`; `odradek flaws` lists all")));
    }
    Ok(reasons)
}

impl Reasons {
    /// Explains why some ranges missed the flaw, and whether the chaos set was tuned for it.
    fn remark(&self, score: &Score) -> String {
        let missed = match self.missed.get(score.flaw) {
            Some(reason) if score.detections() < score.ranges.len() => reason.as_str(),
            None if score.detections() == 0 => "not looked into yet",
            _ => "",
        };
        let tuned = self.tuned.get(score.flaw).map_or("", String::as_str);
        [missed, tuned].join(" ").trim().to_owned()
    }
}

const HEADERS: [&str; 8] = [
    "flaw",
    "scenario finds it",
    "clean without it",
    "ranges",
    "runs to detection",
    "core-seconds",
    "shrunk to",
    "found by",
];

fn cells(score: &Score) -> [String; 8] {
    let seeds = |part: Option<(u64, u64)>| part.map_or("-".into(), |(passed, total)| format!("{passed} of {total}"));
    let shrunk = match &score.shrunk {
        Some(shrunk) if shrunk.faults == 0 => "0".into(),
        Some(shrunk) => format!("{} ({})", shrunk.faults, shrunk.kinds.join(", ")),
        None => "-".into(),
    };
    let found: Set<String> = score
        .ranges
        .iter()
        .filter_map(|range| range.found.as_ref())
        .map(|found| match found.catch.by_known_oracle {
            true => found.catch.oracle.clone(),
            false => format!("other: {}", found.catch.signature),
        })
        .collect();
    [
        format!("{} {}", score.number, score.flaw),
        seeds(score.directed),
        seeds(score.control),
        format!("{} of {}", score.detections(), score.ranges.len()),
        spread(score.over_ranges(|range| range.runs as f64), 0),
        spread(score.over_ranges(|range| range.core_seconds), 1),
        shrunk,
        if found.is_empty() { "-".into() } else { found.into_iter().collect::<Vec<_>>().join(", ") },
    ]
}

/// Formats `median (min to max)`.
fn spread([median, min, max]: [Option<f64>; 3], digits: usize) -> String {
    let figure = |value: Option<f64>| value.map_or("missed".into(), |value| format!("{value:.digits$}"));
    if min.is_none() { "missed".into() } else { format!("{} ({} to {})", figure(median), figure(min), figure(max)) }
}

/// Summarizes in a sentence how many flaws were found in at least one range.
pub fn summary(scores: &[Score]) -> String {
    let found = scores.iter().filter(|score| score.detections() > 0).count();
    let share = if scores.is_empty() { 0 } else { 100 * found / scores.len() };
    let directed_passed = scores.iter().filter(|score| score.directed.is_some() && score.directed_passes()).count();
    let directed = scores.iter().filter(|score| score.directed.is_some()).count();
    let discounted: u64 = scores.iter().flat_map(|score| &score.ranges).map(|range| range.discounted).sum();
    let mut text = format!(
        "The frozen chaos set finds {found} of {} flaws ({share} %); {directed_passed} of {directed} scenarios find their own flaw and pass without it",
        scores.len()
    );
    if discounted > 0 {
        text += &format!(";\n{discounted} findings were discounted: the same plan fails without the flaw too");
    }
    text
}

/// Renders the table for a terminal.
pub fn text(scores: &[Score]) -> String {
    let mut table = state::Columns::new(&HEADERS, HEADERS.len());
    scores.iter().for_each(|score| table.add(cells(score)));
    format!("{}\n{}\n", table.render(), summary(scores))
}

/// The parameters of a bench, which its Markdown page states.
pub struct BenchInfo<'a> {
    /// The command that repeats the bench.
    pub command: &'a str,
    /// The commit of the build.
    pub commit: &'a str,
    /// The seeds, such as 0..1000.
    pub seeds: &'a str,
    /// The number of seed ranges.
    pub ranges: usize,
    /// The number of files in the chaos set.
    pub scenarios: usize,
}

/// Renders the Markdown page.
pub fn markdown(scores: &[Score], reasons: &Reasons, info: &BenchInfo<'_>) -> String {
    let BenchInfo { command, commit, seeds, ranges, scenarios } = info;
    let mut page = format!(
        "# Flaw bench\n\nWritten by `{command}` at commit {commit}. Do not edit: the remarks come from\n\
         `benches/flaws/reasons.toml`.\n\n{}.\n\n",
        summary(scores)
    );
    page += "| ";
    page += &HEADERS.join(" | ");
    page += " | remarks |\n|---|---|---|---|---|---|---|---|---|\n";
    for score in scores {
        let row = cells(score).map(|cell| escape_cell(&cell)).join(" | ");
        page += &format!("| {row} | {} |\n", escape_cell(&reasons.remark(score)));
    }
    page += &format!(
        "\n- **scenario finds it**: `scenarios/flaws/NAME.toml` under seeds 1 to 3; **clean without it**: the same with `--without-flaws`.\n\
         - **ranges**: the {scenarios} scenarios of `scenarios/chaos/`, tuned for no flaw unless the remarks say so, with the flaw\n\
         \x20 switched on, over seeds {seeds} in {ranges} disjoint ranges. Each seed runs under every scenario, but a flaw of groups (60 to 67) only\n\
         \x20 under those that have a group; a range ends at its first detection.\n\
         - **runs to detection**, **core-seconds**: median (least to most) over the ranges; a range that misses counts as more than any other.\n\
         \x20 Core-seconds are wall time of single runs, so they depend on the machine and on what else it does.\n\
         - **found by**: the oracles of the first detections. `other` marks one that the catalogue does not name for this flaw. A finding\n\
         \x20 that the same plan also has without the flaw is not counted.\n\
         - **shrunk to**: the faults of the first detection that `odradek shrink` leaves.\n\
         - 0 `canary` is not a flaw of Kafka but a planted one: about one seed in a hundred fails, which proves that the alarm works.\n"
    );
    page
}

fn escape_cell(cell: &str) -> String {
    cell.replace('|', "\\|").replace('\n', " ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::score::tests::score;

    #[test]
    fn the_table_marks_ranges_without_a_detection_as_missed() {
        let scores = [score(&[Some(3), Some(1), None]), score(&[None, None, None])];
        let text = text(&scores);
        let lines: Vec<&str> = text.lines().collect();
        assert!(lines[1].contains("2 of 3") && lines[1].contains("3 (1 to missed)"), "{text}");
        assert!(lines[1].contains("recovery") && lines[1].contains("1 (power-loss)"), "{text}");
        assert!(lines[2].contains("0 of 3") && lines[2].contains("missed  "), "{text}");
        assert!(text.contains("1 of 2 flaws (50 %)"), "{text}");
    }

    #[test]
    fn remarks_from_the_reasons_file_appear_on_the_page() {
        let info = BenchInfo { command: "odradek", commit: "abc", seeds: "0..9", ranges: 3, scenarios: 3 };
        let page = |reasons: &Reasons, runs: &[Option<u64>]| markdown(&[score(runs)], reasons, &info);
        let remarks = |what: &str| [("no-dir-fsync".to_owned(), what.to_owned())].into();
        let reasons = Reasons { missed: remarks("needs a | power loss"), tuned: remarks("tuned on 0..9") };
        assert!(page(&reasons, &[None]).contains("| needs a \\| power loss tuned on 0..9 |"));
        assert!(page(&Reasons::default(), &[None]).contains("| not looked into yet |"));
        assert!(
            page(&reasons, &[Some(1)]).contains("| tuned on 0..9 |\n"),
            "a detected flaw has only its tuning remark"
        );
    }
}
