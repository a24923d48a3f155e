//! Checks that a run passes only on evidence: every record is accounted for, no check is vacuous, and a failure names
//! its cause.

mod accounting;
mod allowances;
mod brokers;
mod causes;
mod dead_letter_flows;
mod deadlines;
mod record_causes;
mod unknown_states;
mod vacuity;
mod warnings;
mod work;
mod workloads;

use outcome::Verdict;
use plan::{Plan, ScenarioError};
use scenario::Scenario;
use sim::Outcome;

use crate::support::{assert_contains, overrides, read_file, run};

/// The plan of a scenario under tests/cases/verdicts, with `more` appended to its text and `set` applied.
fn try_plan(name: &str, more: &str, set: &[&str]) -> Result<Plan, ScenarioError> {
    let text = read_file(&format!("tests/cases/verdicts/{name}.toml")) + more;
    Scenario::parse(name, &text, &overrides(set))?.resolve(1, None)
}

fn plan(name: &str, more: &str, set: &[&str]) -> Plan {
    try_plan(name, more, set).unwrap_or_else(|error| panic!("{error}"))
}

fn outcome(name: &str, more: &str, set: &[&str]) -> Outcome {
    run(&plan(name, more, set))
}

/// Asserts the verdict, and that its reason contains all `parts`.
#[track_caller]
fn assert_verdict(outcome: &Outcome, verdict: Verdict, parts: &[&str]) {
    let reason = &outcome.record.reason;
    assert_eq!(outcome.record.verdict, verdict, "{reason}");
    assert_contains(reason, parts);
}
