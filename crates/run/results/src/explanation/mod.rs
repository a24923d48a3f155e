//! Explains a failure from the user's side: its harm, its cause, its fix, its steps, and one command.
//!
//! A run, a sweep and a table all build this structure, and the terminal, the pages, JUnit and the app only render it.

mod affected;
mod experiments;
mod harm;
mod history;
mod kafka;
mod of_cause;
mod of_inputs;
mod of_run;
mod queue;
mod steps;

use outcome::causes::SourceLine;
use plan::{Flow, Program, Signature};
use serde::{Deserialize, Serialize};
use state::story::Wait;

pub use self::affected::{Affected, Unit};
pub use self::experiments::{FaultsResult, NeededFaults};
pub use self::harm::{longest_wait, waits_by_length};
pub use self::history::{Observed, is_needed_for_steps, report_of};
pub use self::of_run::{place_of, subject_of, wait_of, worst_violation};

/// The field `explanation` of a run, of a sweep's signature and of a table's finding.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Explanation {
    /// The signature of the violation. Empty for the harm of a run without one.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub signature: String,
    /// A sentence without its full stop, such as `419 of 1,958 acknowledged records were lost`.
    pub harm: String,
    /// The number in that sentence: of records, of inputs, or of seconds.
    pub count: Option<u64>,
    /// The number of all records or inputs.
    pub total: Option<u64>,
    /// The harmed records or messages.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub affected: Vec<Affected>,
    /// The harm, if it is a wait.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wait: Option<Wait>,
    /// A few sentences: what further runs have shown, and what was observed.
    pub cause: String,
    /// The summary of the violation or the cause of the fate, if `cause` quotes it.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub observed: String,
    /// `None` unless the run was repeated with fewer faults.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub faults: Option<NeededFaults>,
    /// Whether the harm has had its further runs.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_complete: bool,
    /// A known bug of a library that no run has shown or ruled out, with the change to try.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub possibility: String,
    pub fix: Option<Fix>,
    /// For example `the steps of o-7`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub steps_title: String,
    /// In the order of time.
    pub steps: Vec<Step>,
    /// The arguments of `odradek` that show more.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub command: String,
}

/// A change that prevents the harm.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Fix {
    /// The change as sentences. For one that was tried, the last says what was run.
    pub text: String,
    /// The values of `--set` with which a further run lacked the harm. Empty for a change of the user's code.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tried: Vec<String>,
    /// The line of the user's program that has the setting.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub setting: Option<Line>,
}

/// One row of the picture of a failure.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Step {
    pub kind: StepKind,
    /// For example `billing: Produce to invoices`.
    pub text: String,
    /// The result or the time, such as `killed here`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub remark: String,
    /// The user's code that makes the step.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code: Option<Line>,
    /// The time of the run, in nanoseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<u64>,
    /// The id of the event in the run's trace.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub event: Option<u64>,
}

/// The part that a step has in a failure, from the least important.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepKind {
    /// A step that also happens without the failure.
    #[default]
    Usual,
    /// A step or a change that only the failure has, or that it lacks.
    Unusual,
    /// An injected fault, or the end of a process.
    Fault,
    /// The step at which the harm is done.
    Failed,
}

/// A line of the user's files.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Line {
    #[serde(flatten)]
    pub source: SourceLine,
    /// A caveat, such as `a guess`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
}

impl Line {
    /// For example `billing.py:8`.
    pub fn place(&self) -> String {
        format!("{}:{}", self.source.file, self.source.line)
    }

    /// The code, or its function if the file was not found.
    pub fn code(&self) -> String {
        if self.source.text.is_empty() { format!("in {}", self.source.function) } else { self.source.text.clone() }
    }
}

impl Explanation {
    /// The harm and the cause, for a place that has room for one message.
    pub fn headline(&self) -> String {
        format!("{} {}", sentence(&self.harm), self.cause).trim_end().to_owned()
    }

    /// For example `offsets 50 to 139 of orders/0`, with at most `max_ranges` ranges. Empty if no record is affected.
    pub fn describe_affected(&self, max_ranges: usize) -> String {
        affected::describe_all(&self.affected, max_ranges)
    }

    /// Whether [`Explanation::cause`] is more than an observation. The steps of a program are compared with its undisturbed run.
    pub fn has_cause(&self) -> bool {
        let is_of_program = [Flow::SLUG, Program::SLUG].contains(&Signature(&self.signature).oracle());
        self.faults.is_some() || self.fix.is_some() || is_of_program
    }

    /// Orders the harms of one signature: records count for more than seconds.
    pub fn severity(&self) -> (bool, u64) {
        (self.total.is_some(), self.count.unwrap_or(0))
    }
}

/// Ends a text with a full stop, unless it is empty or ends with one.
fn sentence(text: &str) -> String {
    if text.is_empty() || text.ends_with('.') { text.to_owned() } else { format!("{text}.") }
}
