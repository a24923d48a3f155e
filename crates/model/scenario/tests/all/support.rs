//! Reads scenarios that a test holds in memory.

use odradek_scenario::{Options, Scenario};
use plan::{Diagnostic, Fault, Plan, ScenarioError};

/// The options with these values of `--set`.
pub fn overrides(set: &[&str]) -> Options {
    let set = set.iter().map(ToString::to_string).collect();
    Options { set, encoders: Some(&formats::AllEncoders), ..Options::default() }
}

/// Parses a text as `f.toml`, with these values of `--set`.
pub fn parse_text(text: &str, set: &[&str]) -> Result<Scenario, ScenarioError> {
    Scenario::parse("f.toml", text, &overrides(set))
}

/// Resolves a text with seed 1, or renders its errors.
pub fn try_resolve(text: &str, set: &[&str]) -> Result<Plan, String> {
    parse_text(text, set).and_then(|scenario| scenario.resolve(1, None)).map_err(|error| error.to_string())
}

/// Resolves a valid text with seed 1.
pub fn resolve(text: &str, set: &[&str]) -> Plan {
    try_resolve(text, set).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

/// Resolves a valid text with the seeds `0..seeds`.
pub fn resolve_seeds(text: &str, set: &[&str], seeds: u64) -> Vec<Plan> {
    let scenario = parse_text(text, set).unwrap_or_else(|error| panic!("{error}"));
    (0..seeds).map(|seed| scenario.resolve(seed, None).unwrap_or_else(|error| panic!("{error}"))).collect()
}

pub fn faults(plans: &[Plan]) -> impl Iterator<Item = &Fault> {
    plans.iter().flat_map(|plan| &plan.faults)
}

/// Formats each diagnostic as `message [help]`.
pub fn summarize(diagnostics: &[Diagnostic]) -> Vec<String> {
    let summary = |diagnostic: &Diagnostic| match &diagnostic.suggestion {
        Some(help) => format!("{} [{help}]", diagnostic.message),
        None => diagnostic.message.clone(),
    };
    diagnostics.iter().map(summary).collect()
}

pub fn assert_round_trips(plan: &Plan) {
    let text = plan.to_toml();
    let read = odradek_scenario::parse_plan("plan.toml", &text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    assert_eq!(read, *plan, "{text}");
}
