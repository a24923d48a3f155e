//! Parses a plan and its expressions, and finds what is wrong with a plan that is valid.

use plan::{Condition, Diagnostic, Plan, Problem, ScenarioError, Selector, System};

use crate::help::expressions;
use crate::{Options, Scenario, lint, systems};

/// Parses a plan, as [`Plan::to_toml`] writes it. `file` is used only in diagnostics.
///
/// # Errors
/// If the text is not a valid scenario, or has no `seed`.
pub fn parse_plan(file: &str, text: &str) -> Result<Plan, ScenarioError> {
    let scenario = Scenario::parse(file, text, &Options::default())?;
    let Some(seed) = scenario.seed else {
        let message = "this is a scenario, not a plan: it has no `seed`";
        let help = "resolve it first: `odradek plan SCENARIO --seed N`";
        return Err(ScenarioError::single(Diagnostic::of_file(file, message, Some(help))));
    };
    scenario.resolve(seed, scenario.schedule_seed)
}

/// Parses a selector that a user wrote.
///
/// # Errors
/// If the text is not a valid selector of this system. A name of another system gets its equivalent as help.
pub fn parse_selector(system: System, text: &str) -> Result<Selector, Problem> {
    expressions::parse_selector(systems::of_system(system), text)
}

/// Parses a condition that a user wrote.
///
/// # Errors
/// As [`parse_selector`].
pub fn parse_condition(system: System, text: &str) -> Result<Condition, Problem> {
    expressions::parse_condition(systems::of_system(system), text)
}

/// Warnings about legal but probably unintended input, such as a fault that is too short to have an effect.
pub fn warnings(plan: &Plan) -> Vec<Diagnostic> {
    lint::find(systems::of_plan(plan), plan).listed()
}

/// The parts of the plan that a run does not apply as they are written, each with its path. They make it incomplete.
pub fn unapplied(plan: &Plan) -> Vec<(String, Problem)> {
    lint::find(systems::of_plan(plan), plan).unapplied
}

/// Returns an error message if the run's estimated address space exceeds `limit` bytes, as `ulimit -v` counts them.
/// `traced` means that the run keeps a full trace in memory.
pub fn exceeds_memory(plan: &Plan, limit: u64, traced: bool) -> Option<String> {
    lint::memory::exceeds_address_space(&systems::of_plan(plan).estimate(plan), limit, traced)
}

/// Returns an error message if the run's estimated resident memory exceeds `limit` bytes. `traced` is as in [`exceeds_memory`].
pub fn exceeds_resident_memory(plan: &Plan, limit: u64, traced: bool) -> Option<String> {
    lint::memory::exceeds_resident(&systems::of_plan(plan).estimate(plan), limit, traced)
}
