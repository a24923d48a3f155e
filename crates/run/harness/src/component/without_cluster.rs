//! Words the result of a run that has only programs and stubs.

use oracle::Summary;
use plan::Plan;
use strings::counted;

use super::Reporter;
use crate::phases::RunData;

pub(super) struct WithoutCluster;

impl Reporter for WithoutCluster {
    fn title(&self, plan: &Plan) -> String {
        let (programs, stubs) = (counted(plan.programs.len(), "program"), counted(plan.stubs.len(), "stub"));
        format!("{}, seed {}: {programs}, {stubs}", plan.name, plan.seed)
    }

    fn describe_counts(&self, _: &Plan, run_data: &RunData, _: &Summary) -> String {
        format!("{}, no violation", counted(run_data.results.fact_count, "fact"))
    }
}
