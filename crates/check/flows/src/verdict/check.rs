//! Checks all flows of a run.

use std::collections::BTreeSet;

use judge::{Finding, OracleReport};
use plan::{Flow, Reference};

use super::circumstances::Circumstances;
use super::judge::judge;
use super::result::FlowResult;
use super::{behaviour, reference};
use crate::collect::{self, FinishedRun, OddInputs};
use crate::fate::{Anomaly, Detours};
use crate::reference::{Effects, compare};

/// The effects of a run and of its undisturbed run, for `expect.reference`.
#[derive(Clone, Copy)]
pub struct ComparedRuns<'a> {
    /// The effects of the undisturbed run, or the reason why that has failed.
    pub reference: &'a Result<Effects, String>,
    /// The effects of the run that is judged.
    pub run: &'a Effects,
}

/// Judges the plan's flows after the final read. The comparison with the reference has a further result at the end.
pub fn check(run: &FinishedRun<'_>, runs: Option<ComparedRuns<'_>>) -> Vec<FlowResult> {
    let mut results = check_flows(run);
    let mut compared = None;
    if let Some(settings) = run.plan.reference() {
        let result = match runs {
            Some(ComparedRuns { reference: Ok(undisturbed), run: effects }) => {
                let compared = compared.insert(compare(undisturbed, effects, settings));
                let with_fate = behaviour::inputs_with_fate(&results, compared);
                reference::judge(compared, effects, &with_fate, &run.plan.expect.allow)
            }
            Some(ComparedRuns { reference: Err(reason), .. }) => {
                FlowResult::vacuous(Reference::CHECK, format!("the undisturbed run has failed: {reason}"))
            }
            None => FlowResult::vacuous(Reference::CHECK, "only a simulation has an undisturbed run".to_owned()),
        };
        results.push(result);
    }
    behaviour::record(&mut results, compared.as_ref());
    results
}

fn check_flows(run: &FinishedRun<'_>) -> Vec<FlowResult> {
    let odd_inputs = OddInputs::of(run);
    let mut detours = Detours::new();
    let mut mismatched_rows = BTreeSet::new();
    let mut results = Vec::new();
    for flow in &run.plan.expect.flows {
        let mut inputs = collect::inputs(run, flow);
        collect::make_mismatched_optional(&mut inputs, flow, &mismatched_rows);
        let circumstances = Circumstances::new(run, flow, &inputs, detours.clone());
        let mut outputs = collect::outputs(run, flow);
        if let Some(odd) = &odd_inputs {
            odd.remove(flow, &mut inputs, &mut outputs);
        }
        let mut result = judge(flow, &inputs, &outputs, &circumstances);
        detours.append(&mut result.detours);
        mismatched_rows.append(&mut result.mismatched_rows);
        results.push(result);
    }
    results
}

/// The counts of all flows in the form of an oracle's, if the plan has flows.
pub fn report(results: &[FlowResult]) -> Option<OracleReport> {
    if results.is_empty() {
        return None;
    }
    let facts = results.iter().map(|result| result.checks).sum();
    Some(OracleReport {
        occasions: Default::default(),
        slug: Flow::SLUG,
        facts,
        vacuous: facts == 0,
        violations: results.iter().map(|result| result.violations).sum(),
        allowed: results.iter().map(|result| result.allowed).sum(),
    })
}

/// Whether a violation says only that the run ended too early, which is not the bug that `expect.violation` expects.
pub fn is_unfinished(finding: &Finding) -> bool {
    let signature = plan::Signature(&finding.signature);
    signature.oracle() == Flow::SLUG && signature.kind() == Anomaly::Unfinished.slug()
}
