//! Writes the derived checks, tries them in runs without faults, and lists what they leave open.

use plan::{Plan, Reference};

use crate::checks::{Checks, Observations, Rejected};
use crate::document::Document;
use crate::gaps::{Gaps, closing_sample};
use crate::probes::{Varying, entry_of};
use crate::{Learned, MAX_ROUNDS, RunResult, Runner, SEED, indented, mutations, observe, plans, uncovered};

/// The growth of connections or threads that a scenario permits. The usual pools have up to 200.
const MAX_GROWTH: &str = "250";

/// Writes the checks, and tries them on a burst of inputs. A check that cannot be judged is left out, and one that finds a violation stays.
pub fn try_checks(
    document: &Document,
    plan: &Plan,
    observed: &Observations<'_>,
    followed: &RunResult,
    has_new_input: bool,
    runner: &mut dyn Runner,
) -> Result<Learned, String> {
    let mut rejected = Rejected::new();
    let mut hints = Vec::new();
    for _ in 0..MAX_ROUNDS {
        let mut checks = Checks::write(document.clone(), plan, observed, &rejected);
        if checks.covered.is_empty() {
            break;
        }
        add_reference(&mut checks.document, observed);
        let with_checks = runner.resolve(&checks.document.text(), SEED)?;
        let run = runner.run("trying the checks", &plans::with_burst(&with_checks))?;
        if checks.reject(&run, &mut rejected) {
            hints = [run.warnings, run.errors].concat();
            continue;
        }
        let is_unjudged = !run.violated.contains(Reference::CHECK) && !observed.varying.places.is_empty();
        if is_unjudged && let Some(reason) = run.failures.get(Reference::CHECK) {
            // A comparison that cannot be made says nothing about the application. Its places are listed as gaps instead.
            let varying = &Varying { places: Default::default(), ..observed.varying.clone() };
            let observed = &Observations { varying, ..*observed };
            let mut learned = try_checks(document, plan, observed, followed, has_new_input, runner)?;
            learned.warnings.push(format!("the comparison with an undisturbed run is left out: {reason}"));
            return Ok(learned);
        }
        let RunResult { failures, unreached, .. } = run;
        if let Some((_, reason)) = failures.iter().find(|(name, _)| has_new_input && has_check(plan, name)) {
            return Err(format!(
                "error: with the sample, a check that the scenario has already fails without any fault: {reason}\n\
                 help: adapt that check to the new input, or learn this sample in a scenario of its own"
            ));
        }
        let mut findings = observed.varying.findings.clone();
        findings.extend(uncovered::failed_acknowledgements(observed.ways[0].steps));
        let mut warnings = warnings(plan, observed, followed, &checks, &rejected);
        for (name, reason) in failures {
            if checks.has_added(&name) || name == Reference::CHECK {
                findings.push(reason);
            } else {
                warnings.push(format!("the scenario does not pass even without a fault: {reason}"));
            }
        }
        let mut gaps = Gaps { unreached, ..Gaps::default() };
        uncovered::add_places(&mut gaps, plan, observed, &followed.inventory, &checks.covered);
        uncovered::add_values_beside_totals(&mut gaps, plan, observed);
        gaps.unchecked.extend(checks.partly_covered.iter().cloned());
        mutations::add_unnoticed(&mut gaps, &with_checks, &checks, observed);
        let is_whole = crate::table_cost::is_cheap(plan, &followed.inventory.steps);
        return Ok(finish(checks, plan, is_whole, gaps, findings, warnings));
    }
    let reasons = rejected.iter().map(|(label, reason)| format!("{label}: {reason}")).chain(hints);
    Err(format!(
        "error: the inputs were followed, but no check of them can be judged in a further run:{}\n\
         help: if that is a bug of the application, fix it first; otherwise write the flows by hand",
        indented(reasons)
    ))
}

fn add_reference(document: &mut Document, Observations { varying, exclusions, ways, .. }: &Observations<'_>) {
    if !varying.places.iter().any(|place| varying.is_compared(place)) {
        return;
    }
    let places = exclusions.iter().map(|(place, kind)| (place.clone(), format!("This seems to be {kind}.")));
    let values =
        varying.subjects.iter().map(|(subject, cause)| (entry_of(subject), format!("This {}.", cause.describe())));
    document.add_reference(&places.chain(values).collect::<Vec<_>>(), &observe::except_words(ways));
}

fn has_check(plan: &Plan, name: &str) -> bool {
    plan.expect.flows.iter().any(|flow| flow.name() == name)
        || plan.servers.iter().any(|it| it.checks.contains_key(name))
}

fn warnings(
    plan: &Plan,
    observed: &Observations<'_>,
    followed: &RunResult,
    checks: &Checks<'_>,
    rejected: &Rejected,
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
    warnings
}

/// Writes the gaps, and the keys that only a table of crash points needs.
fn finish(
    mut checks: Checks<'_>,
    plan: &Plan,
    is_whole_table: bool,
    gaps: Gaps,
    findings: Vec<String>,
    warnings: Vec<String>,
) -> Learned {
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
    document.test_crash_points(is_whole_table);
    Learned {
        text: document.text(),
        start_seconds: 0,
        notes: checks.document.notes,
        ways: checks.ways,
        undecided,
        uncovered,
        unreached: gaps
            .unreached
            .iter()
            .map(|place| format!("{}. {}", place.describe(), closing_sample(place)))
            .collect(),
        findings,
        warnings,
    }
}
