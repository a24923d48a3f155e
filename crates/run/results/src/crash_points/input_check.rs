//! Defines the checks beside a table: runs that have no fault, and change the inputs instead.

use serde::{Deserialize, Serialize};

use super::{Cell, Failure, Row, Table};

/// A run without faults that a key of `[expect]` asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum InputCheck {
    /// Inputs with wrong types, missing fields and broken bodies.
    OddInputs,
    /// Enough inputs to show a leak of connections or threads.
    ManyInputs,
    /// Inputs that overlap, whose effects must be those of single ones.
    Races,
}

impl InputCheck {
    pub const ALL: [InputCheck; 3] = [InputCheck::OddInputs, InputCheck::ManyInputs, InputCheck::Races];

    /// The value of `--check`, and the label of the run's folder.
    pub fn slug(self) -> &'static str {
        match self {
            InputCheck::OddInputs => "odd-inputs",
            InputCheck::ManyInputs => "many-inputs",
            InputCheck::Races => "races",
        }
    }

    /// The key of `[expect]` that switches the check on.
    pub fn key(self) -> &'static str {
        match self {
            InputCheck::OddInputs => "odd_inputs",
            InputCheck::ManyInputs => "max_growth",
            InputCheck::Races => "reference",
        }
    }

    /// The name in a sentence, such as `odd inputs`.
    pub fn subject(self) -> &'static str {
        match self {
            InputCheck::OddInputs => "odd inputs",
            InputCheck::ManyInputs => "many inputs",
            InputCheck::Races => "overlapping inputs",
        }
    }

    /// The `step` of the row in which a table stores a failed check. No grid shows that row, and files of accepted findings have it.
    pub fn step(self) -> String {
        format!("{} without a fault", self.subject())
    }

    /// `None` for a row with a fault, a restart or a second instance.
    pub fn of_row(row: &Row) -> Option<InputCheck> {
        InputCheck::ALL.into_iter().find(|check| row.is_whole_run && row.step == check.step())
    }
}

impl Table {
    /// The cells without those of the checks.
    pub fn crash_points(&self) -> impl Iterator<Item = (&Row, Failure, &Cell)> {
        self.cells().filter(|(row, ..)| InputCheck::of_row(row).is_none())
    }

    /// The checks that have failed, even if only by accepted findings.
    pub fn failed_checks(&self) -> impl Iterator<Item = (InputCheck, &Cell)> {
        self.cells().filter_map(|(row, _, cell)| Some((InputCheck::of_row(row)?, cell)))
    }

    /// Lists the results of the checks in one line. `None` if there are none.
    pub fn describe_checks(&self) -> Option<String> {
        let mut results: Vec<_> = self.failed_checks().map(|(check, cell)| (check, cell.label())).collect();
        results.extend(self.passed_checks.iter().map(|check| (*check, Cell::default().label())));
        results.sort();
        let results: Vec<String> = results.iter().map(|(check, label)| format!("{} {label}", check.slug())).collect();
        if results.is_empty() { None } else { Some(format!("checks without a fault: {}", results.join(", "))) }
    }
}
