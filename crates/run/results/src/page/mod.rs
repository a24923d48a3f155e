//! Arranges a table or a sweep as its findings and its grid. The terminal, the HTML report and the app all show this data.

mod of_sweep;
mod of_table;

pub use self::of_sweep::{Merged, runs_of_sweep};
use std::path::{Path, PathBuf};

use outcome::causes::{Difference, Mark, SourceLine};

use crate::crash_points::{Outcome, Violation};
use crate::explanation::Explanation;

/// A table of crash points, or the runs of a sweep.
#[derive(Clone, Debug, Default)]
pub struct Page {
    pub title: String,
    pub verdict: String,
    /// The reasons for the verdict that no finding shows.
    pub reasons: Vec<String>,
    pub has_passed: bool,
    /// Whether a finding that the page lacks is gone. That holds only for a whole table, or a shard of it, that has been finished.
    pub is_complete: bool,
    pub entries: Vec<Entry>,
    /// The names of the findings that are gone.
    pub fixed: Vec<String>,
    /// The tables of a sweep's figures.
    pub figures: Vec<figures::table::Table>,
    pub columns: Vec<String>,
    pub rows: Vec<GridRow>,
    /// The things that were not tried, and the warnings.
    pub notes: Vec<String>,
}

/// A finding.
#[derive(Clone, Debug, Default)]
pub struct Entry {
    pub name: String,
    /// The file of the example's scenario.
    pub file: String,
    /// The name of the known mistake, if the steps prove one.
    pub mistake: Option<String>,
    /// The word before the harm, such as `LOST` in a table or `FAIL` in a sweep.
    pub label: String,
    pub explanation: Explanation,
    /// For example `3 crash points`.
    pub count: String,
    /// Whether a table has accepted the finding, or the ledger had it before a sweep. `None` if that was not stored.
    pub is_known: Option<bool>,
    /// The reason for which the finding is accepted, so that it does not fail its table.
    pub accepted: Option<String>,
    pub code: Vec<CodeRow>,
    /// The trial or the seed that the rest is about.
    pub example: String,
    pub summary: String,
    pub difference: Option<Difference>,
    /// The facts that the reader needs before acting, one paragraph each.
    pub caveats: Vec<String>,
    /// The signatures of the other violations that the finding has.
    pub other_signatures: Vec<String>,
    /// The arguments of `odradek` besides the explanation's command, each with a label.
    pub commands: Vec<(&'static str, String)>,
    /// All its runs with a description, the example first.
    pub runs: Vec<(String, PathBuf)>,
}

/// One line of the code at a finding's steps.
#[derive(Clone, Debug, Default)]
pub struct CodeRow {
    /// `None` for a step without a line.
    pub line: Option<SourceLine>,
    /// The text of the line, or else its function or the step.
    pub text: String,
    /// The result of the step, or `called from here`.
    pub remark: String,
    /// Whether the line only leads to the one above.
    pub is_caller: bool,
}

#[derive(Clone, Debug, Default)]
pub struct GridRow {
    /// The service of this row and the next ones, if it begins here.
    pub heading: Option<String>,
    pub name: String,
    pub cells: Vec<GridCell>,
}

#[derive(Clone, Debug, Default)]
pub struct GridCell {
    pub label: String,
    pub tone: Tone,
    pub description: String,
    /// The folder of a run that failed.
    pub run: Option<PathBuf>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Tone {
    #[default]
    Quiet,
    Good,
    Warning,
    Bad,
}

impl Entry {
    /// The parts that follow from one violation and the folder of its run.
    fn of(violation: &Violation, directory: &Path) -> Entry {
        let cause = &violation.cause;
        let mut commands = Vec::new();
        if violation.number.is_some() && violation.outcome != Outcome::Error {
            commands.push(("save", format!("shrink {} --save", crate::shell_quote(&directory.display().to_string()))));
        }
        commands.extend(cause.mistake.iter().map(|mistake| ("more", format!("explain {}", mistake.slug))));
        Entry {
            name: cause.name.clone(),
            mistake: cause.mistake.as_ref().map(|mistake| mistake.slug.to_string()),
            explanation: Explanation { command: violation.command(directory), ..violation.explain() },
            code: code_rows(&cause.marks),
            summary: violation.summary.clone(),
            difference: Some(cause.difference.clone()).filter(|it| !it.rows.is_empty()),
            commands,
            ..Entry::default()
        }
    }

    /// For example `3 crash points, new`.
    pub fn status(&self) -> String {
        match self.is_known {
            Some(true) => format!("{}, known", self.count),
            Some(false) => format!("{}, new", self.count),
            None => self.count.clone(),
        }
    }
}

impl CodeRow {
    /// For example `billing.py:8`. Empty without a line.
    pub fn place(&self) -> String {
        self.line.as_ref().map(|it| format!("{}:{}", it.file, it.line)).unwrap_or_default()
    }
}

/// The lines of the marks that a further run has looked at.
pub fn code_rows(marks: &[Mark]) -> Vec<CodeRow> {
    let mut rows: Vec<CodeRow> = Vec::new();
    for (mark, code) in marks.iter().filter_map(|mark| Some((mark, mark.code.as_ref()?))) {
        if code.stacks.is_empty() {
            let text =
                if mark.step.is_empty() { mark.service.clone() } else { format!("`{}` {}", mark.step, mark.result) };
            rows.push(CodeRow { text, remark: format!("no line: {}", code.note), ..CodeRow::default() });
        }
        for (depth, line) in code.stacks.iter().flat_map(|stack| stack.iter().enumerate()) {
            if depth > 0
                && rows
                    .iter()
                    .any(|row| row.line.as_ref().is_some_and(|it| (&it.file, it.line) == (&line.file, line.line)))
            {
                continue;
            }
            let remark = match depth {
                0 if code.is_guess => format!("{} (a guess: {})", mark.result, code.note),
                0 => mark.result.clone(),
                _ => "called from here".to_owned(),
            };
            let text = if line.text.is_empty() { format!("in {}", line.function) } else { line.text.clone() };
            rows.push(CodeRow { line: Some(line.clone()), text, remark, is_caller: depth > 0 });
        }
    }
    rows
}

/// The path of a stored run below the folder of its results, which may have been moved. `None` if it is not there.
pub fn locate_run(folder: &Path, stored: &Path) -> Option<PathBuf> {
    let parts: Vec<_> = stored.components().collect();
    // A run is in `SCENARIO/RUN` or `SCENARIO/VARIANT/RUN`.
    let endings = [3, 2].into_iter().filter_map(|count| parts.get(parts.len().checked_sub(count)?..));
    let below = endings.filter(|it| it.iter().all(|part| matches!(part, std::path::Component::Normal(_))));
    below.map(PathBuf::from_iter).find(|path| folder.join(path).join("verdict.json").is_file())
}
