//! Defines the odd inputs of a run, and the result of the further runs that remove them.

use serde::{Deserialize, Serialize};

use crate::causes::DifferenceRow;

/// An input that `phases.odd_inputs` changes, unless `phases.odd_only` leaves it out.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct OddInput {
    /// `NODE:NUMBER`, as `phases.odd_only` has it.
    pub name: String,
    /// The change, as the end of a sentence that begins with "the input".
    pub change: String,
    /// The time at which it was sent, in nanoseconds.
    pub at: u64,
    /// The first steps of all programs from then on, without successful responses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub steps: Vec<InputStep>,
}

/// A step that follows an [`OddInput`].
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct InputStep {
    /// For example `billing: Produce to invoices`.
    pub label: String,
    /// The error that the step reports, if any.
    pub error: String,
    /// Whether a program gets an input.
    pub is_input: bool,
}

/// The odd inputs that further runs have shown to cause violations. All lists are empty if they have shown none.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct InputSearch {
    /// The inputs, without their steps.
    pub inputs: Vec<OddInput>,
    /// The violations that a run with only these odd inputs has, and that the same run without any lacks.
    pub signatures: Vec<String>,
    /// The steps of those two runs around their first difference.
    pub difference: Vec<DifferenceRow>,
    /// The number of further runs.
    pub runs: usize,
}
