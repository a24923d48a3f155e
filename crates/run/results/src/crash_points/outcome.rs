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
    /// An input ended another way, as a cancelled order does.
    Other,
    /// The effects of an input differ from those in the undisturbed run.
    Differs,
    /// An input is kept among dead letters.
    Parked,
    /// A broker lost or dropped a message that no flow has missed.
    Dropped,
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
    /// The outcomes that a failed cell can have, in the order of a verdict.
    pub const FAILURES: [Outcome; 9] = {
        use Outcome::*;
        [Lost, Stuck, Twice, Wrong, Dropped, Parked, Differs, Other, Error]
    };

    pub fn label(self) -> &'static str {
        match self {
            Outcome::Fine => "fine",
            Outcome::NotTried | Outcome::NotReached => "?",
            Outcome::Twice => "twice",
            Outcome::Other => "other",
            Outcome::Differs => "differs",
            Outcome::Parked => "parked",
            Outcome::Dropped => "dropped",
            Outcome::Wrong => "wrong",
            Outcome::Stuck => "stuck",
            Outcome::Lost => "lost",
            Outcome::Error => "error",
        }
    }

    /// Whether data is gone or wrong, so that no restart repairs the harm.
    pub fn is_loss_or_wrong_result(self) -> bool {
        matches!(self, Outcome::Lost | Outcome::Wrong | Outcome::Twice | Outcome::Differs)
    }

    /// Classifies a run. `before` has the flows of the run without the fault, since a service may write several outputs for an
    /// input, or drop some on purpose.
    pub fn of(record: &RunRecord, before: &[FlowRecord]) -> Outcome {
        let is_new = |count: fn(&FlowRecord) -> u64| {
            let had_none = |flow: &FlowRecord| before.iter().all(|it| it.flow != flow.flow || count(it) == 0);
            record.flows.iter().any(|flow| count(flow) > 0 && had_none(flow))
        };
        let worst = record.violations.iter().map(|violation| Outcome::of_violation(record, &violation.signature)).max();
        match record.conclusion() {
            Conclusion::Pass if is_new(|flow| flow.lost + flow.waiting) => Outcome::Lost,
            Conclusion::Pass if is_new(|flow| flow.wrong) => Outcome::Wrong,
            Conclusion::Pass if is_new(|flow| flow.parked) => Outcome::Parked,
            Conclusion::Pass if is_new(|flow| flow.differing) => Outcome::Differs,
            Conclusion::Pass if is_new(|flow| flow.ended_otherwise) => Outcome::Other,
            Conclusion::Pass if is_new(|flow| flow.duplicates) => Outcome::Twice,
            Conclusion::Pass => Outcome::Fine,
            Conclusion::Incomplete => Outcome::NotReached,
            Conclusion::Fail => worst.unwrap_or(Outcome::Wrong),
            _ => Outcome::Error,
        }
    }

    /// Classifies one violation of a run. A message is not lost to the application unless a flow has missed an input.
    pub fn of_violation(record: &RunRecord, signature: &str) -> Outcome {
        let has_all_inputs = !record.flows.is_empty() && record.flows.iter().all(|flow| flow.lost == 0);
        match Signature(signature).consequence() {
            _ if has_all_inputs && Signature(signature).is_dropped_message() => Outcome::Dropped,
            Consequence::Parked => Outcome::Parked,
            Consequence::EndedOtherwise => Outcome::Other,
            Consequence::Differs => Outcome::Differs,
            Consequence::Lost => Outcome::Lost,
            // The row is unfinished because its message is lost, which each mistake of such a row proves.
            Consequence::Stuck
                if Signature(signature).begins_with("flow/stuck") && record.mistake(signature).is_some() =>
            {
                Outcome::Lost
            }
            Consequence::Stuck => Outcome::Stuck,
            Consequence::Twice => Outcome::Twice,
            Consequence::Wrong => Outcome::Wrong,
        }
    }
}
