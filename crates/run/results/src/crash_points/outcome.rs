//! Classifies the run of a trial.

use outcome::{Conclusion, FlowRecord, RunRecord};
use plan::{Consequence, Signature};
use serde::{Deserialize, Serialize};

/// The content of a cell, from the best to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// Every input has its output.
    #[default]
    Fine,
    /// The budget, a shard or `--fail-fast` left the trial out.
    NotTried,
    /// The trial is incomplete, for example because it never reached the step.
    NotReached,
    /// An output was repeated.
    Twice,
    /// Another check failed, such as a query.
    Wrong,
    /// A service did not resume its work.
    Stuck,
    /// An input will never get its output.
    Lost,
    /// The run broke.
    Error,
}

impl Outcome {
    pub fn label(self) -> &'static str {
        match self {
            Outcome::Fine => "fine",
            Outcome::NotTried | Outcome::NotReached => "?",
            Outcome::Twice => "twice",
            Outcome::Wrong => "wrong",
            Outcome::Stuck => "stuck",
            Outcome::Lost => "lost",
            Outcome::Error => "error",
        }
    }

    /// Classifies a run. `before` has the flows of the run without the fault, since a service may write several outputs for an
    /// input, or drop some on purpose.
    pub fn of(record: &RunRecord, before: &[FlowRecord]) -> Outcome {
        let is_new = |count: fn(&FlowRecord) -> u64| {
            let had_none = |flow: &FlowRecord| before.iter().all(|it| it.flow != flow.flow || count(it) == 0);
            record.flows.iter().any(|flow| count(flow) > 0 && had_none(flow))
        };
        let worst = record.violations.iter().map(|violation| Outcome::of_signature(&violation.signature)).max();
        match record.conclusion() {
            Conclusion::Pass if is_new(|flow| flow.without_output) => Outcome::Lost,
            Conclusion::Pass if is_new(|flow| flow.duplicates) => Outcome::Twice,
            Conclusion::Pass => Outcome::Fine,
            Conclusion::Incomplete => Outcome::NotReached,
            Conclusion::Fail => worst.unwrap_or(Outcome::Wrong),
            _ => Outcome::Error,
        }
    }

    pub fn of_signature(signature: &str) -> Outcome {
        match Signature(signature).consequence() {
            Consequence::Lost => Outcome::Lost,
            Consequence::Stuck => Outcome::Stuck,
            Consequence::Twice => Outcome::Twice,
            Consequence::Wrong => Outcome::Wrong,
        }
    }
}
