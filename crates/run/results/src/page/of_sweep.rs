//! Builds the page of a sweep from its stored lines.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use figures::text::counted;
use outcome::Conclusion;
use sorted::Set;

use super::{Entry, GridCell, GridRow, Page, Tone};
use crate::Key;
use crate::crash_points::Violation;
use crate::explanation::Explanation;
use crate::sweep::{Line, Summary};

/// The number of a finding's runs that are listed.
const MAX_RUNS: usize = 20;
const NO_VERDICT: &str =
    "`odradek report` and `odradek merge` give the verdict, which also needs all seeds, marks and repeated runs.";
const CONCLUSIONS: [(Conclusion, &str); 4] = [
    (Conclusion::Pass, "passed"),
    (Conclusion::Fail, "failed"),
    (Conclusion::Incomplete, "incomplete"),
    (Conclusion::Error, "broke"),
];

/// The results in a sweep's folder, as `odradek merge` concludes them.
pub struct Merged {
    pub summary: Summary,
    /// The signatures that the ledger has from other sweeps. `None` if it does not have this one.
    pub known: Option<Set<String>>,
    /// The keys of the runs that count. The folder may also have those of earlier versions.
    pub runs: Set<Key>,
}

impl Page {
    /// The verdict is that of `merged`. Without it, the page only counts the runs.
    pub fn of_sweep(folder: &Path, lines: &[Line], merged: Option<&Merged>) -> Page {
        let runs = current_runs(lines, merged);
        let page = Page {
            title: format!("sweep in {}", folder.display()),
            entries: entries(folder, &runs, merged),
            columns: CONCLUSIONS.iter().map(|(_, label)| (*label).to_owned()).collect(),
            rows: runs.chunk_by(|one, next| one.name() == next.name()).map(|runs| grid_row(folder, runs)).collect(),
            ..Page::default()
        };
        let Some(Merged { summary, .. }) = merged else {
            let failed = runs.iter().filter(|line| line.record.conclusion() != Conclusion::Pass).count();
            let verdict = format!("{failed} of {} did not pass", counted(runs.len() as u64, "stored run"));
            return Page { verdict, reasons: vec![NO_VERDICT.to_owned()], ..page };
        };
        Page {
            verdict: format!("{}. {}: {}", summary.verdict_label(), summary.runs_label(), summary.describe_counts()),
            reasons: summary.describe_problems(),
            figures: summary.figures.clone(),
            has_passed: summary.checks.conclusion() == Conclusion::Pass,
            notes: summary.warnings.iter().map(|warning| format!("warning: {warning}")).collect(),
            ..page
        }
    }
}

/// The runs of the last sweep in a folder by name and seed, each with the folder in which it may be stored.
pub fn runs_of_sweep<'a>(folder: &Path, lines: &'a [Line]) -> Vec<(&'a Line, Option<PathBuf>)> {
    let runs = current_runs(lines, None).into_iter();
    runs.map(|line| (line, has_directory(line).then(|| directory(folder, line)))).collect()
}

/// The last result of each run that counts, or else of each run of the last sweep.
fn current_runs<'a>(lines: &'a [Line], merged: Option<&Merged>) -> Vec<&'a Line> {
    let is_current = |line: &&Line| match merged {
        Some(merged) => merged.runs.contains(&line.key),
        None => lines.last().is_some_and(|it| (&it.extent, &it.executable) == (&line.extent, &line.executable)),
    };
    let latest: BTreeMap<_, &Line> =
        lines.iter().filter(is_current).map(|line| ((line.name(), line.seed()), line)).collect();
    latest.into_values().filter(|line| !line.is_withdrawn).collect()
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

fn entries(folder: &Path, runs: &[&Line], merged: Option<&Merged>) -> Vec<Entry> {
    let mut groups: BTreeMap<String, (Violation, Vec<&Line>)> = BTreeMap::new();
    let mut failed: Vec<&&Line> = runs.iter().filter(|line| line.record.conclusion() != Conclusion::Pass).collect();
    // The first run of a group is its example.
    failed.sort_by_key(|line| std::cmp::Reverse(line.explanation.as_ref().map(Explanation::severity)));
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
        entry.label = lines[0].record.conclusion().label().to_owned();
        let mut signatures = lines.iter().filter_map(|line| line.signature());
        let known = merged.and_then(|merged| merged.known.as_ref());
        entry.is_known = known.map(|known| signatures.all(|signature| known.contains(&signature)));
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
