//! Defines the checks beside a table: runs that have no fault, and change the inputs instead.

use serde::{Deserialize, Serialize};

use super::Row;

/// A run without faults that a key of `[expect]` asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum InputCheck {
    /// Inputs with wrong types, missing fields and broken bodies.
    OddInputs,
    /// Enough inputs to show a leak of connections or threads.
    ManyInputs,
}

impl InputCheck {
    pub const ALL: [InputCheck; 2] = [InputCheck::OddInputs, InputCheck::ManyInputs];

    /// The value of `--check`, and the label of the run's folder.
    pub fn slug(self) -> &'static str {
        match self {
            InputCheck::OddInputs => "odd-inputs",
            InputCheck::ManyInputs => "many-inputs",
        }
    }

    /// The key of `[expect]` that switches the check on.
    pub fn key(self) -> &'static str {
        match self {
            InputCheck::OddInputs => "odd_inputs",
            InputCheck::ManyInputs => "max_growth",
        }
    }

    /// The name in a sentence, such as `odd inputs`.
    pub fn subject(self) -> String {
        self.slug().replace('-', " ")
    }

    /// The `step` of the row that a failed check gets. Files of accepted findings have it.
    pub fn step(self) -> String {
        format!("{} without a fault", self.subject())
    }

    /// `None` for a row with a fault, a restart or a second instance.
    pub fn of_row(row: &Row) -> Option<InputCheck> {
        InputCheck::ALL.into_iter().find(|check| row.is_whole_run && row.step == check.step())
    }
}
