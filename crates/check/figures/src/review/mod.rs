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
use ::outcome::guarantees::{Guarantees, Requests};
use plan::Plan;
use serde::Serialize;
use trace::Event;

pub use self::figures::Figures;
pub use self::outputs::changed_outputs;
pub use self::weaker_tests::weaker_tests;

/// The number of changed settings and files that get a row each.
const MAX_SETTINGS: usize = 12;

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

/// The kinds of row, in the order in which they are shown.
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
    /// The risk of a weaker guarantee.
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
    /// The causes first, and then the effects.
    pub rows: Vec<Row>,
    /// The number of pairs of runs behind the figures.
    pub runs: usize,
}

impl Review {
    /// Compares two sides.
    pub fn of(base: &Side, new: &Side) -> Review {
        let settings = settings::changes(base, new);
        let has_other_trial = settings.iter().any(settings::is_part_of_trial);
        let mut rows = settings::shorten(settings, MAX_SETTINGS);
        rows.extend(guarantee_rows(&base.guarantees, &new.guarantees));
        let warnings = new.warnings.difference(&base.warnings);
        rows.extend(warnings.map(|warning| Row::new(Kind::Warning, warning.clone(), Default::default())));
        rows.extend(figures::rows(&base.runs, &new.runs));
        let mut review = Review { rows, runs: base.runs.len().min(new.runs.len()) };
        if has_other_trial || review.judgement() == Judgement::Worse {
            review.withdraw_improvements();
        }
        review
    }

    /// Adds rows, each after the others of its kind.
    #[must_use]
    pub fn with(mut self, rows: Vec<Row>) -> Review {
        for row in rows {
            let place = self.rows.iter().position(|it| it.kind > row.kind.max(Kind::File));
            self.rows.insert(place.unwrap_or(self.rows.len()), row);
        }
        if self.judgement() == Judgement::Worse {
            self.withdraw_improvements();
        }
        self
    }

    /// Calls no figure better. A weaker service often waits less, and so does one that meets fewer faults.
    pub fn withdraw_improvements(&mut self) {
        let improved =
            self.rows.iter_mut().filter(|row| (row.kind, row.judgement) == (Kind::Figure, Judgement::Better));
        improved.for_each(|row| row.judgement = Judgement::Different);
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
            runs => Some(format!("Counts are sums over {runs} seeds, and times are medians.")),
        }
    }

    /// The seed that shows the worst row best.
    pub fn seed(&self) -> Option<u64> {
        self.rows.iter().filter(|row| row.seed.is_some()).rev().max_by_key(|row| row.judgement)?.seed
    }
}

/// The rows of the guarantees that differ.
pub fn guarantee_rows(base: &Guarantees, new: &Guarantees) -> Vec<Row> {
    let row = |change: ::outcome::guarantees::Change| Row {
        judgement: match change.strength {
            Ordering::Less => Judgement::Worse,
            Ordering::Equal => Judgement::Different,
            Ordering::Greater => Judgement::Better,
        },
        note: change.strength.is_lt().then(|| change.risk.to_owned()),
        ..Row::new(Kind::Guarantee, change.name, change.values)
    };
    base.changes(new).into_iter().map(row).collect()
}
