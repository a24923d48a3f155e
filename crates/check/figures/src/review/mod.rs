//! Compares a scenario before and after a change: what changed, and what became worse, better or only different.
//!
//! `odradek test --against`, `odradek diff` and the app show the same rows.

mod figures;
mod outputs;
mod settings;
#[cfg(test)]
mod tests;
mod weaker_tests;

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use ::outcome::RunRecord;
use ::outcome::guarantees::{Change, Guarantees, Requests};
use plan::Plan;
use serde::Serialize;
use trace::Event;

pub use self::outputs::changed_outputs;
pub use self::weaker_tests::weaker_tests;
use crate::table::{Figures, Series, Table};
use crate::text::first_and_more;

/// The number of changed settings and files that get a row each.
const MAX_SETTINGS: usize = 12;
/// The number of new warnings that get a row each.
const MAX_WARNINGS: usize = 3;

/// The judgement of a row or of a whole review, from the best to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Judgement {
    /// Nothing that a review shows has changed.
    Same,
    /// A change that is neither better nor worse, or too small to tell.
    Different,
    /// A stronger guarantee, or a clearly lower figure.
    Better,
    /// A weaker guarantee, or a clearly higher figure.
    Worse,
}

impl Judgement {
    /// The word in a heading.
    pub fn label(self) -> &'static str {
        match self {
            Judgement::Same => "SAME",
            Judgement::Different => "DIFFERENT",
            Judgement::Better => "BETTER",
            Judgement::Worse => "WORSE",
        }
    }
}

/// The kinds of row. Rows that do not decide the review are shown in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// A key of the plan.
    Setting,
    /// A file that a program has read.
    File,
    /// A guarantee of a topic, a queue, a client or a check.
    Guarantee,
    /// A warning that the base does not have.
    Warning,
    /// A count or a wait.
    Figure,
}

/// One difference.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Row {
    /// The kind of thing that differs.
    pub kind: Kind,
    /// `Different` for a setting, a file or a warning.
    pub judgement: Judgement,
    /// The setting, file, guarantee or figure, or the text of the warning.
    pub name: String,
    /// The value in the base, and after the change. Both are empty for a file or a warning.
    pub values: [String; 2],
    /// The risk of a weaker guarantee, the owners of a setting that several have, or the doubt about a figure.
    pub note: Option<String>,
    /// The seed in which a figure differs most, if several were run.
    pub seed: Option<u64>,
}

impl Row {
    fn new(kind: Kind, name: String, values: [String; 2]) -> Row {
        Row { kind, judgement: Judgement::Different, name, values, note: None, seed: None }
    }

    fn weaker(name: String, values: [&str; 2], risk: &str) -> Row {
        let row = Row::new(Kind::Guarantee, name, values.map(str::to_owned));
        Row { judgement: Judgement::Worse, note: Some(risk.to_owned()), ..row }
    }

    /// The word that begins the row.
    pub fn label(&self) -> &'static str {
        match (self.kind, self.judgement) {
            (Kind::Setting, _) => "setting",
            (Kind::File, _) => "file",
            (Kind::Warning, _) => "warning",
            (Kind::Guarantee, Judgement::Worse) => "WEAKER",
            (Kind::Guarantee, Judgement::Better) => "stronger",
            (Kind::Guarantee, _) => "guarantee",
            (Kind::Figure, Judgement::Worse) => "WORSE",
            (Kind::Figure, Judgement::Better) => "better",
            (Kind::Figure, Judgement::Different) => "differs",
            (Kind::Figure, Judgement::Same) => "same",
        }
    }
}

/// A scenario before or after the change.
#[derive(Clone, Debug)]
pub struct Side {
    /// The plan of the first run, with the hashes of its programs' files.
    pub plan: Plan,
    /// The hashes of the project's further files that the programs have read, by name.
    pub other_files: BTreeMap<String, String>,
    /// The guarantees of the first run.
    pub guarantees: Guarantees,
    /// The warnings of the plan.
    pub warnings: BTreeSet<String>,
    /// The figures of each run. Runs at the same index of both sides are compared.
    pub runs: Vec<Figures>,
}

impl Side {
    /// A side without runs.
    pub fn new(plan: Plan, guarantees: Guarantees) -> Side {
        let warnings = scenario::warnings(&plan).into_iter().map(|warning| warning.message).collect();
        Side { plan, other_files: BTreeMap::new(), guarantees, warnings, runs: Vec::new() }
    }

    /// The side of one stored run. Without a record it has no figures.
    pub fn of_trace(plan: &Plan, events: &[Event], record: Option<&RunRecord>) -> Side {
        let guarantees = Guarantees::of(plan, &Requests::guarantees_in(plan, events));
        Side { runs: Vec::from_iter(record.map(Figures::of)), ..Side::new(plan.clone(), guarantees) }
    }
}

/// The differences between two sides.
#[derive(Clone, PartialEq, Debug, Default, Serialize)]
pub struct Review {
    /// The reasons for the judgement first, then the causes, and then the other effects.
    pub rows: Vec<Row>,
    /// The number of pairs of runs behind the figures.
    pub runs: usize,
    /// All figures of both sides.
    pub figures: Table,
}

impl Review {
    /// Compares two sides.
    pub fn of(base: &Side, new: &Side) -> Review {
        let settings = settings::changes(base, new);
        let has_other_trial = settings.iter().any(settings::is_part_of_trial);
        let mut rows = settings::shorten(settings, MAX_SETTINGS);
        rows.extend(guarantee_rows(&base.guarantees, &new.guarantees));
        let warnings = new.warnings.difference(&base.warnings);
        let warnings = warnings.map(|warning| Row::new(Kind::Warning, warning.clone(), Default::default()));
        rows.extend(truncate(warnings.collect(), MAX_WARNINGS));
        rows.extend(figures::rows(&base.runs, &new.runs));
        let runs = base.runs.len().min(new.runs.len());
        let [of_base, of_new] = [base, new].map(|side| {
            let mut series = Series::default();
            side.runs[..runs].iter().for_each(|figures| series.add(figures, ""));
            series
        });
        let figures = Table::new(&[("base".to_owned(), &of_base), ("new".to_owned(), &of_new)]);
        let mut review = Review { rows: Vec::new(), runs, figures }.with(rows);
        if has_other_trial {
            review.withdraw_improvements();
        }
        review
    }

    /// Adds rows.
    #[must_use]
    pub fn with(mut self, rows: Vec<Row>) -> Review {
        self.rows.extend(rows);
        if self.judgement() == Judgement::Worse {
            self.withdraw_improvements();
        }
        self.sort();
        self
    }

    /// Calls no figure better. A weaker service often waits less, and so does one that meets fewer faults.
    pub fn withdraw_improvements(&mut self) {
        let improved =
            self.rows.iter_mut().filter(|row| (row.kind, row.judgement) == (Kind::Figure, Judgement::Better));
        improved.for_each(|row| row.judgement = Judgement::Different);
        self.sort();
    }

    fn sort(&mut self) {
        let judgement = self.judgement();
        let is_reason = |row: &Row| row.judgement == judgement && judgement > Judgement::Different;
        // Settings and files keep their common order, in which the faults come last.
        sorted::sort_by_key(&mut self.rows, |row| (!is_reason(row), row.kind.max(Kind::File)));
    }

    /// The worst judgement of a row.
    pub fn judgement(&self) -> Judgement {
        self.rows.iter().map(|row| row.judgement).max().unwrap_or(Judgement::Same)
    }

    /// Says how the figures came about, unless they are those of one pair of runs.
    pub fn caption(&self) -> Option<String> {
        match self.runs {
            0 => Some("The figures are not compared, because a run has no verdict.json.".to_owned()),
            1 => None,
            runs => Some(format!("Each figure has the median / worst of {runs} seeds.")),
        }
    }

    /// The seed that shows the worst row best.
    pub fn seed(&self) -> Option<u64> {
        self.rows.iter().filter(|row| row.seed.is_some()).rev().max_by_key(|row| row.judgement)?.seed
    }
}

/// The rows of the guarantees that differ. Subjects with the same change share one.
fn guarantee_rows(base: &Guarantees, new: &Guarantees) -> Vec<Row> {
    let mut groups: Vec<(Change, Vec<String>)> = Vec::new();
    for change in base.changes(new) {
        let subject = change.subject.clone();
        match groups.iter_mut().find(|(first, _)| first.aspect == change.aspect && first.values == change.values) {
            Some((_, subjects)) => subjects.push(subject),
            None => groups.push((change, vec![subject])),
        }
    }
    let row = |(change, subjects): (Change, Vec<String>)| Row {
        judgement: match change.strength {
            Ordering::Less => Judgement::Worse,
            Ordering::Equal => Judgement::Different,
            Ordering::Greater => Judgement::Better,
        },
        note: change.strength.is_lt().then(|| change.risk.to_owned()),
        ..Row::new(Kind::Guarantee, format!("{}: {}", first_and_more(&subjects), change.aspect), change.values)
    };
    groups.into_iter().map(row).collect()
}

/// Keeps at most `limit` rows, of which the last counts the others.
fn truncate(mut rows: Vec<Row>, limit: usize) -> Vec<Row> {
    if rows.len() > limit {
        let (kind, others) = (rows[0].kind, rows.drain(limit - 1..).count());
        rows.push(Row::new(kind, format!("... and {others} more"), Default::default()));
    }
    rows
}
