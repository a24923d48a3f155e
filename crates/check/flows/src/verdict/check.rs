//! Checks all flows of a run.

use judge::{Finding, OracleReport};
use plan::Flow;

use super::circumstances::Circumstances;
use super::judge::judge;
use super::result::FlowResult;
use crate::collect::{self, FinishedRun};
use crate::fate::{Anomaly, Detours};

/// Judges the plan's flows after the final read.
pub fn check(run: &FinishedRun<'_>) -> Vec<FlowResult> {
    let secrets = run.plan.secrets();
    let mut detours = Detours::new();
    let mut results = Vec::new();
    for flow in &run.plan.flows {
        let circumstances = Circumstances::new(run, flow, detours.clone());
        let inputs = collect::inputs(run, flow);
        let outputs = collect::outputs(run, flow);
        let mut result = judge(flow, &inputs, &outputs, &circumstances);
        detours.append(&mut result.detours);
        result.hide_secrets(&secrets);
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
