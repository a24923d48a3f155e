//! The sentences and tables that describe a run as a whole.

use oracle::Summary;
use plan::Plan;

use crate::outcome::RunRecord;
use crate::phases::RunData;

/// Words the result of a run. Each cluster has its own sentences, and so has a run without one.
pub trait Reporter {
    /// The first line of the digest.
    fn title(&self, plan: &Plan) -> String;

    /// Adds the responsible setting, if known, to an error of the setup.
    fn explain_setup_error(&self, _plan: &Plan, error: &str) -> String {
        error.to_owned()
    }

    /// Describes the counts of a passing run, including anything that `PASS` would not suggest.
    fn describe_counts(&self, plan: &Plan, run_data: &RunData, summary: &Summary) -> String;

    /// Describes a loss that the scenario expects, in place of the names of the expected violations.
    fn describe_expected_loss(&self, _plan: &Plan, _summary: &Summary) -> Option<String> {
        None
    }

    /// Describes the errors that stopped services, as a suffix for the verdict.
    fn describe_errors(&self, _plan: &Plan, _run_data: &RunData, _summary: &Summary) -> String {
        String::new()
    }

    /// The digest's lines about topics or queues. Safety counts are exact, and durations are bucketed.
    fn closing_lines(&self, _plan: &Plan, _summary: &Summary) -> Vec<String> {
        Vec::new()
    }

    /// The tables that precede that of the oracles.
    fn tables(&self, _record: &RunRecord, _summary: &Summary) -> String {
        String::new()
    }
}
