//! The sentences and tables that describe a run as a whole.

use judge::Summary;
use outcome::{RunRecord, Warning};
use plan::Plan;
use state::story::ClosingLine;
use strings::counted;

use super::{KnownDifference, Recording};

/// Words the result of a run. Each cluster has its own sentences, and so has a run without one.
pub trait Reporter {
    /// The cluster, as the first line of the digest describes it after the scenario and the seed.
    fn title(&self, plan: &Plan) -> String;

    /// Describes the counts of a passing run, including anything that `PASS` would not suggest.
    fn describe_counts(&self, plan: &Plan, recording: &Recording, summary: &Summary) -> String;

    /// Describes a loss that the scenario expects, in place of the names of the expected violations.
    fn describe_expected_loss(&self, _plan: &Plan, _summary: &Summary) -> Option<String> {
        None
    }

    /// Describes the errors that stopped services, as a suffix for the verdict.
    fn describe_errors(&self, _plan: &Plan, _recording: &Recording, _summary: &Summary) -> String {
        String::new()
    }

    /// The digest's lines about topics or queues. Safety counts are exact, and durations are bucketed.
    fn closing_lines(&self, _plan: &Plan, _summary: &Summary) -> Vec<ClosingLine> {
        Vec::new()
    }

    /// The warnings that only this kind of broker has.
    fn warnings(&self, _plan: &Plan, _recording: &Recording) -> Vec<Warning> {
        Vec::new()
    }

    /// The differences from the original broker that can change a verdict.
    fn known_differences(&self) -> &'static [KnownDifference] {
        &[]
    }

    /// The tables that precede that of the oracles.
    fn tables(&self, _record: &RunRecord, _summary: &Summary) -> String {
        String::new()
    }
}

/// Words the result of a run that has only programs and stubs.
pub struct WithoutCluster;

impl Reporter for WithoutCluster {
    fn title(&self, plan: &Plan) -> String {
        let (programs, stubs) = (counted(plan.programs().count(), "program"), counted(plan.stubs.len(), "stub"));
        format!("{programs}, {stubs}")
    }

    fn describe_counts(&self, _: &Plan, recording: &Recording, _: &Summary) -> String {
        format!("{}, no violation", counted(recording.results.fact_count, "fact"))
    }
}
