//! Derives a scenario's checks from runs without faults.
//!
//! [`learn`] has three stages. A run without inputs shows the problems and the duration of the start. A run with a few unique inputs shows
//! where each arrives. Runs with other seeds then decide which of the derived checks are kept.
//!
//! This crate is internal.

mod checks;
mod columns;
mod document;
mod ids;
mod links;
mod names;
mod plans;
mod queries;
pub mod samples;
mod start;
#[cfg(test)]
mod tests;
mod uncovered;
mod way;

use std::collections::BTreeMap;

use flows::inventory::Inventory;
use plan::Plan;

use self::checks::Checks;
use self::document::Document;
use self::samples::{Sample, Uniqueness};
use self::start::Start;
use self::way::Way;

/// The number of times that checks are removed and the rest tried again.
const MAX_ROUNDS: usize = 3;

/// Reads and runs scenarios. An error is a complete message.
pub trait Runner {
    /// The plan of a scenario's text.
    fn resolve(&mut self, text: &str, seed: u64) -> Result<Plan, String>;

    /// Runs a plan. `purpose` is shown as progress.
    fn run(&mut self, purpose: &str, plan: &Plan) -> Result<RunResult, String>;
}

/// The parts of a run's report that learning needs.
#[derive(Default)]
pub struct RunResult {
    /// Empty unless the plan has `learning`.
    pub inventory: Inventory,
    /// The reason for each check that did not hold, by the name of its flow, query, caller or oracle.
    pub failures: BTreeMap<String, String>,
    /// The warnings about programs, such as a refused connection.
    pub warnings: Vec<String>,
    /// The programs' lines with an error, which may explain a failure.
    pub errors: Vec<String>,
}

/// The result of [`learn`].
pub struct Learned {
    /// The completed scenario.
    pub text: String,
    /// The simulated time after which all services had started, in seconds.
    pub start_seconds: u64,
    /// The way of each kind of input, as a line.
    pub ways: Vec<String>,
    /// The writes that no check covers, each with the reason.
    pub uncovered: Vec<String>,
    /// The inputs that were not followed, the places that were not read, and the failures without a fault.
    pub warnings: Vec<String>,
}

/// Completes a scenario. Without a sample, its own callers and producers give the inputs.
///
/// # Errors
/// If a service does not start, no input can be followed, or no check holds.
pub fn learn(text: &str, sample: Option<&Sample>, runner: &mut dyn Runner) -> Result<Learned, String> {
    let mut document = Document::parse(text)?;
    let start = Start::measure(&mut document, sample, runner)?;
    let (mut tried, mut first_error) = (Vec::new(), None);
    for uniqueness in Uniqueness::ALL.into_iter().filter(|it| sample.is_none_or(|sample| sample.has_values_for(*it))) {
        let mut document = document.clone();
        let source = start.add_input(&mut document, sample, uniqueness)?;
        if tried.contains(&document.text()) {
            continue;
        }
        tried.push(document.text());
        let (plan, run) = send_inputs(&mut document, &start, runner)?;
        let mut ways = Way::all(&plan, &run.inventory);
        columns::add_totals(&mut ways, &start.inventory, &run.inventory);
        if let Some(way) =
            ways.iter().find(|way| way.has_destination() && source.as_ref().is_none_or(|it| *it == way.source))
        {
            if let Some(reason) = way.confusion_with(&ways).filter(|_| sample.is_some()) {
                return Err(format!(
                    "error: {reason}\nhelp: give the sample other ids, such as with another prefix before {{n}}"
                ));
            }
            source.iter().for_each(|name| document.set_in_client(name, "rate", &way.sustainable_rate()));
            return keep_those_that_hold(&document, &plan, &ways, &run, sample.is_some(), runner)
                .map(|learned| Learned { start_seconds: start.seconds, ..learned });
        }
        first_error.get_or_insert_with(|| uncovered::explain_failure(&plan, &run));
    }
    Err(first_error.expect("a sample can always be sent as it is"))
}

/// Repeats the run while it finds topics to declare.
fn send_inputs(document: &mut Document, start: &Start, runner: &mut dyn Runner) -> Result<(Plan, RunResult), String> {
    let mut rounds = 1..MAX_ROUNDS;
    loop {
        let plan = runner.resolve(&document.text(), 1)?;
        let run = runner.run("following the inputs", &plans::with_few_inputs(&plan))?;
        if rounds.next().is_none() || !start.declare_late_topics(document, &plan, &run.inventory) {
            return Ok((plan, run));
        }
    }
}

fn keep_those_that_hold(
    document: &Document,
    plan: &Plan,
    ways: &[Way<'_>],
    run @ RunResult { inventory, .. }: &RunResult,
    has_new_input: bool,
    runner: &mut dyn Runner,
) -> Result<Learned, String> {
    let (mut rejected, mut hints) = (BTreeMap::new(), Vec::new());
    'rounds: for _ in 0..MAX_ROUNDS {
        let checks = Checks::write(document.clone(), plan, ways, &rejected);
        if !checks.has_flow {
            break;
        }
        let (text, mut failures) = (checks.document.text(), BTreeMap::new());
        for (seed, without_faults) in (2..).zip([plans::with_burst, plans::at_full_length]) {
            let plan = without_faults(&runner.resolve(&text, seed)?);
            let run = runner.run("trying the checks", &plan)?;
            if checks.reject_failed(&run.failures, &mut rejected) {
                hints = [run.warnings, run.errors].concat();
                continue 'rounds;
            }
            failures.extend(run.failures);
        }
        if let Some((_, reason)) = failures.iter().find(|(name, _)| has_new_input && has_check(plan, name)) {
            return Err(format!(
                "error: with the sample, a check that the scenario has already fails without any fault: {reason}\n\
                 help: adapt that check to the new input, or learn this sample in a scenario of its own"
            ));
        }
        let lost =
            plan.input_sources().filter(|name| !ways.iter().any(|way| way.source == **name && way.has_destination()));
        let warnings = lost.map(|name| format!("the inputs of {name} were found nowhere, so nothing checks them"));
        let warnings = warnings
            .chain(uncovered::unchecked_readers(ways, &checks.covered, &run.errors))
            .chain(ways.iter().find_map(|way| way.confusion_with(ways)))
            .chain(run.warnings.clone())
            .chain(inventory.unread.iter().map(|place| format!("not searched: {place}")))
            .chain(rejected.iter().map(|(label, reason)| {
                format!("the check of {label} is left out, because it failed without a fault: {reason}")
            }))
            .chain(
                failures.values().map(|reason| format!("the scenario does not pass even without a fault: {reason}")),
            );
        let uncovered = [uncovered::list(plan, ways, inventory, &checks.covered), checks.partly_covered].concat();
        return Ok(Learned { text, start_seconds: 0, ways: checks.ways, uncovered, warnings: warnings.collect() });
    }
    let reasons = rejected.iter().map(|(label, reason)| format!("{label}: {reason}")).chain(hints);
    Err(format!(
        "error: the inputs were followed, but the checks fail on other seeds without any fault:{}\n\
         help: if that is a bug of the application, fix it first; otherwise write the flows by hand",
        indented(reasons)
    ))
}

fn has_check(plan: &Plan, name: &str) -> bool {
    plan.flows.iter().any(|flow| flow.name() == name) || plan.servers.iter().any(|it| it.checks.contains_key(name))
}

/// Each text on lines of its own, below the line before it.
fn indented(texts: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    texts.into_iter().map(|text| format!("\n  {}", text.as_ref().replace('\n', "\n    "))).collect()
}
