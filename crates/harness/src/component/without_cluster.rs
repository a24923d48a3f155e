//! Words the result of a run that has only programs and stubs.

use oracle::Summary;
use plan::Plan;

use super::Reporter;
use crate::phases::RunData;

pub(super) struct WithoutCluster;

fn plural(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

impl Reporter for WithoutCluster {
    fn title(&self, plan: &Plan) -> String {
        let (programs, stubs) = (plural(plan.programs.len(), "program"), plural(plan.stubs.len(), "stub"));
        format!("{}, seed {}: {programs}, {stubs}", plan.name, plan.seed)
    }

    fn describe_counts(&self, _: &Plan, run_data: &RunData, _: &Summary) -> String {
        format!("{}, no violation", plural(run_data.results.fact_count, "fact"))
    }
}
