//! Writes the derived checks, tries them in runs without faults, and lists what they leave open.

use std::collections::BTreeSet;

use flows::reference::compare;
use plan::{Plan, Reference};

use crate::checks::{Checks, Observations, Rejected};
use crate::follow::Followed;
use crate::gaps::{Gaps, closing_sample};
use crate::varying::{Varying, count_inputs, describe_race, differences, entry_of};
use crate::{Learned, MAX_ROUNDS, RunResult, Runner, SEED, indented, mutations, observe, plans, table_cost, uncovered};

/// The growth of connections or threads that a scenario permits. The usual pools have up to 200.
const MAX_GROWTH: &str = "250";
const ONLY_SHARED_OUTPUTS: &str =
    "the comparison with an undisturbed run is left out: when inputs overlap, none has an output of its own";

/// Writes the checks, and tries them on a burst of inputs. A check that cannot be judged is left out, and one that finds a violation stays.
pub fn try_checks(
    followed: &Followed,
    observed: &Observations<'_>,
    has_new_input: bool,
    runner: &mut dyn Runner,
) -> Result<Learned, String> {
    let Followed { document, plan, .. } = followed;
    let mut rejected = Rejected::new();
    let mut hints = Vec::new();
    for _ in 0..MAX_ROUNDS {
        let mut checks = Checks::write(document.clone(), plan, observed, &rejected);
        if checks.covered.is_empty() {
            break;
        }
        let has_reference = observed.varying.places.iter().any(|place| observed.varying.is_compared(place));
        if has_reference {
            checks.document.add_reference(&exceptions(observed));
        }
        let with_checks = runner.resolve(&checks.document.text(), SEED)?;
        let run = runner.run("trying the checks", &plans::with_burst(&with_checks))?;
        if checks.reject(&run, &mut rejected) {
            hints = [run.warnings, run.errors].concat();
            continue;
        }
        if has_reference && run.violated.is_empty() && !has_comparable_input(followed, observed, &run) {
            let varying = &Varying { places: BTreeSet::new(), ..observed.varying.clone() };
            let mut learned = try_checks(followed, &Observations { varying, ..*observed }, has_new_input, runner)?;
            learned.warnings.push(ONLY_SHARED_OUTPUTS.to_owned());
            return Ok(learned);
        }
        if let Some((_, reason)) = run.failures.iter().find(|(name, _)| has_new_input && has_check(plan, name)) {
            return Err(format!(
                "error: with the sample, a check that the scenario has already fails without any fault: {reason}\n\
                 help: adapt that check to the new input, or learn this sample in a scenario of its own"
            ));
        }
        let findings = findings(followed, observed, &checks, &run);
        let warnings = warnings(followed, observed, &checks, &rejected, &run);
        let mut gaps = Gaps { unreached: run.unreached, ..Gaps::default() };
        uncovered::add_places(&mut gaps, plan, observed, &followed.run.inventory, &checks.covered);
        uncovered::add_values_beside_totals(&mut gaps, plan, observed);
        gaps.unchecked.extend(checks.partly_covered.iter().cloned());
        mutations::add_unnoticed(&mut gaps, &with_checks, &checks, observed);
        return Ok(Learned { findings, warnings, ..finish(checks, followed, gaps) });
    }
    let reasons = rejected.iter().map(|(label, reason)| format!("{label}: {reason}")).chain(hints);
    Err(format!(
        "error: the inputs were followed, but no check of them can be judged in a further run:{}\n\
         help: if that is a bug of the application, fix it first; otherwise write the flows by hand",
        indented(reasons)
    ))
}

/// The entries of the reference's `except`, each with its reason.
fn exceptions(Observations { varying, exclusions, .. }: &Observations<'_>) -> Vec<(String, String)> {
    let places = exclusions.iter().map(|(place, kind)| (place.clone(), format!("This seems to be {kind}.")));
    let values =
        varying.subjects.iter().map(|(subject, cause)| (entry_of(subject), format!("This {}.", cause.describe())));
    places.chain(values).collect()
}

fn settings(followed: &Followed, observed: &Observations<'_>) -> Reference {
    observe::settings(&followed.plan, exceptions(observed).into_iter().map(|(entry, _)| entry))
}

/// Whether an input of the trial has an item of its own. A service that sends batches may have none under load.
fn has_comparable_input(followed: &Followed, observed: &Observations<'_>, trial: &RunResult) -> bool {
    let compared = compare(&followed.run.inventory.effects, &trial.inventory.effects, &settings(followed, observed));
    !compared.inputs.is_empty()
}

/// The violations of the new checks in their trial, and the races.
fn findings(followed: &Followed, observed: &Observations<'_>, checks: &Checks<'_>, trial: &RunResult) -> Vec<String> {
    let violated = trial.failures.iter().filter(|(name, _)| checks.has_added(name));
    let mut findings: Vec<String> = violated.map(|(_, reason)| reason.clone()).collect();
    let mut races = observed.varying.races.clone();
    // An input that violates a flow differs too.
    if findings.is_empty() && !observed.varying.places.is_empty() {
        let settings = settings(followed, observed);
        races.extend(count_inputs(&differences(&followed.run.inventory.effects, &trial.inventory.effects, &settings)));
    }
    findings.extend(races.iter().map(|(subject, inputs)| describe_race(subject, *inputs)));
    findings.extend(uncovered::failed_acknowledgements(observed.ways[0].steps));
    findings
}

fn has_check(plan: &Plan, name: &str) -> bool {
    plan.expect.flows.iter().any(|flow| flow.name() == name)
        || plan.servers.iter().any(|it| it.checks.contains_key(name))
}

fn warnings(
    Followed { plan, run: followed, .. }: &Followed,
    observed: &Observations<'_>,
    checks: &Checks<'_>,
    rejected: &Rejected,
    trial: &RunResult,
) -> Vec<String> {
    let ways = observed.ways;
    let is_lost = |name: &&String| !ways.iter().any(|way| way.source == **name && way.has_destination());
    let lost = plan.input_sources().filter(is_lost);
    let mut warnings: Vec<String> =
        lost.map(|name| format!("the inputs of {name} were found nowhere, so nothing checks them")).collect();
    warnings.extend(uncovered::unchecked_readers(plan, ways, &checks.covered, &followed.errors));
    warnings.extend(ways.iter().find_map(|way| way.confusion_with(ways)));
    warnings.extend(ways.iter().take(1).flat_map(|way| uncovered::failed_steps(plan, way)));
    warnings.extend(followed.inventory.exits.iter().chain(&followed.warnings).cloned());
    warnings.extend(followed.inventory.unread.iter().map(|place| format!("not searched: {place}")));
    warnings.extend(rejected.iter().map(|(label, reason)| format!("the check of {label} is left out: {reason}")));
    let others = trial.failures.iter().filter(|(name, _)| !checks.has_added(name)).map(|(_, reason)| reason);
    let others = others.chain(trial.inventory.problems.values());
    warnings.extend(others.map(|reason| format!("the scenario does not pass even without a fault: {reason}")));
    warnings
}

/// Writes the gaps, and the keys that only a table of crash points needs.
fn finish(mut checks: Checks<'_>, Followed { plan, run, .. }: &Followed, gaps: Gaps) -> Learned {
    // The user has decided on the entries that are in `unchecked` already.
    let undecided: Vec<String> =
        gaps.undecided.into_iter().filter(|gap| !plan.expect.unchecked.contains(gap)).collect();
    let uncovered = Vec::from_iter(gaps.unchecked);
    let document = &mut checks.document;
    let unreached: Vec<(String, String)> =
        gaps.unreached.iter().map(|place| (place.label.clone(), closing_sample(place))).collect();
    document.set_unreached(&unreached);
    document.add_to_list(
        "undecided",
        "Learned: a loss could hide here. Add a check, or move the entry to `unchecked`.",
        &undecided,
    );
    document.add_to_list(
        "unchecked",
        "Learned: no check covers these effects. Each result reminds you of them.",
        &uncovered,
    );
    document.add_key(
        "expect",
        "odd_inputs",
        "true",
        "Crash-point tests also send inputs with a wrong type, a missing field or bytes that do not parse.",
    );
    document.add_key(
        "expect",
        "max_growth",
        MAX_GROWTH,
        "Crash-point tests also check that the services do not leak connections or threads.",
    );
    document.add_key(
        "network",
        "short_reads",
        "true",
        "Delivers some data to your services in pieces, as a real network does.",
    );
    document.test_crash_points(table_cost::is_cheap(plan, &run.inventory.steps));
    Learned {
        text: document.text(),
        notes: checks.document.notes,
        ways: checks.ways,
        undecided,
        uncovered,
        unreached: gaps
            .unreached
            .iter()
            .map(|place| format!("{}. {}", place.describe(), closing_sample(place)))
            .collect(),
        ..Learned::default()
    }
}
