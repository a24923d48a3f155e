//! Builds the page of a sweep from its stored lines.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use figures::text::counted;
use outcome::Conclusion;

use super::{Entry, GridCell, GridRow, Page, Tone};
use crate::crash_points::Violation;
use crate::explanation::Explanation;
use crate::sweep::{Line, UNLIMITED_SEEDS};

/// The number of a finding's runs that are listed.
const MAX_RUNS: usize = 20;
const CONCLUSIONS: [(Conclusion, &str); 4] = [
    (Conclusion::Pass, "passed"),
    (Conclusion::Fail, "failed"),
    (Conclusion::Incomplete, "incomplete"),
    (Conclusion::Error, "broke"),
];

impl Page {
    /// The file of a resumed sweep also has earlier results. Only the last one of each run counts, and only for the last sweep's seeds.
    pub fn of_sweep(folder: &Path, lines: &[Line]) -> Page {
        let is_current = |line: &&Line| {
            lines.last().is_some_and(|it| (&it.extent, &it.executable) == (&line.extent, &line.executable))
        };
        let latest: BTreeMap<_, &Line> =
            lines.iter().filter(is_current).map(|line| ((line.name(), line.seed()), line)).collect();
        let runs: Vec<&Line> = latest.into_values().filter(|line| !line.is_withdrawn).collect();
        let failed = runs.iter().filter(|line| line.record.conclusion() != Conclusion::Pass).count();
        let total =
            lines.last().map(|line| line.total).filter(|it| (runs.len() as u64 + 1..UNLIMITED_SEEDS).contains(it));
        let checks = "`odradek merge` gives the verdict of the whole sweep, which also needs all seeds, marks and repeated runs.";
        let mut verdict = format!("{failed} of {} did not pass", counted(runs.len() as u64, "stored run"));
        let has_fault = runs.iter().any(|line| line.record.faults > 0);
        if failed == 0 && !has_fault {
            verdict += ", but none had a fault";
        }
        Page {
            title: format!("sweep in {}", folder.display()),
            verdict,
            has_passed: failed == 0 && has_fault,
            entries: entries(folder, &runs),
            columns: CONCLUSIONS.iter().map(|(_, label)| (*label).to_owned()).collect(),
            rows: runs.chunk_by(|one, next| one.name() == next.name()).map(|runs| grid_row(folder, runs)).collect(),
            notes: total
                .map(|it| format!("The whole sweep has {it} runs."))
                .into_iter()
                .chain([checks.to_owned()])
                .collect(),
            ..Page::default()
        }
    }
}

fn directory(folder: &Path, line: &Line) -> PathBuf {
    let record = &line.record;
    let mut directory = folder.join(&record.scenario);
    directory.extend(record.variant.iter().chain([&record.seed.to_string()]));
    directory
}

/// A run of a guided sweep, or of a scenario whose name is taken, is in another folder.
fn has_directory(line: &Line) -> bool {
    !line.name_is_taken && line.guided.as_ref().is_none_or(|it| it.option.is_empty())
}

fn entries(folder: &Path, runs: &[&Line]) -> Vec<Entry> {
    let mut groups: BTreeMap<String, (Violation, Vec<&Line>)> = BTreeMap::new();
    let mut failed: Vec<&&Line> = runs.iter().filter(|line| line.record.conclusion() != Conclusion::Pass).collect();
    // The first run of a group is its example.
    failed.sort_by_key(|line| !line.explanation.as_ref().is_some_and(Explanation::has_further_runs));
    for line in failed {
        let all = Violation::all_of(&line.record, line.explanation.as_ref(), "");
        for leader in all.iter().map(|violation| violation.leader(&all)) {
            let (_, lines) = groups.entry(leader.cause.name.clone()).or_insert_with(|| (leader.clone(), Vec::new()));
            lines.extend(Some(*line).filter(|line| lines.last().is_none_or(|last| !std::ptr::eq(*last, *line))));
        }
    }
    let mut groups: Vec<_> = groups.into_values().collect();
    groups.sort_by_key(|(violation, lines)| (!violation.is_of_flow(), std::cmp::Reverse(lines.len())));
    let describe = |line: &Line| format!("{}, seed {}", line.name(), line.record.seed);
    let entry = |(violation, lines): (Violation, Vec<&Line>)| {
        let mut entry = Entry::of(&violation, &directory(folder, lines[0]));
        (entry.count, entry.example) = (counted(lines.len() as u64, "run"), describe(lines[0]));
        entry.file.clone_from(&lines[0].file);
        let again = format!("run {}", lines[0].run_arguments());
        let why = std::mem::replace(&mut entry.explanation.command, again);
        if has_directory(lines[0]) {
            entry.commands.insert(0, ("why", why));
        } else {
            entry.commands.clear();
        }
        let stored = lines.iter().filter(|line| has_directory(line)).take(MAX_RUNS);
        entry.runs = stored.map(|line| (describe(line), directory(folder, line))).collect();
        entry
    };
    groups.into_iter().map(entry).collect()
}

fn grid_row(folder: &Path, runs: &[&Line]) -> GridRow {
    let cell = |(conclusion, label): (Conclusion, &str)| {
        let mut own = runs.iter().filter(|line| line.record.conclusion() == conclusion);
        let (count, is_pass) = (own.clone().count(), conclusion == Conclusion::Pass);
        GridCell {
            label: count.to_string(),
            tone: [Tone::Bad, Tone::Good, Tone::Quiet][if count == 0 { 2 } else { usize::from(is_pass) }],
            description: format!("{} {label}", counted(count as u64, "run")),
            run: own.find(|line| !is_pass && has_directory(line)).map(|line| directory(folder, line)),
        }
    };
    GridRow { heading: None, name: runs[0].name(), cells: CONCLUSIONS.map(cell).into() }
}
