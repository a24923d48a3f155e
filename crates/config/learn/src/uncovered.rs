//! Lists the writes that no check covers, and explains why no input could be followed.

use std::collections::BTreeSet;

use flows::inventory::{Entry, Inventory, Place, PlaceKind, ProgramStep};
use indexmap::IndexSet;
use plan::Plan;
use steps::Role;

use crate::checks::Observations;
use crate::gaps::Gaps;
use crate::ids::{self, is_time};
use crate::names::{BOOKKEEPING, has_any, is_id};
use crate::places::{exclusion, label, writes_rows};
use crate::stop::Stop;
use crate::totals::Total;
use crate::values::is_circumstance;
use crate::way::{Way, exclusion_of, stop_at};
use crate::{RunResult, indented};

/// Adds the places that were written since the first input and are not covered, and the writes that have left nothing at any place.
pub fn add_places(
    gaps: &mut Gaps,
    plan: &Plan,
    observed: &Observations<'_>,
    inventory: &Inventory,
    covered: &[&Place],
) {
    let Observations { ways, varying, before, later, .. } = observed;
    let start = plan.phases.chaos_starts().nanos();
    let writes = Vec::from_iter(inventory.steps.iter().filter(|step| step.role == Role::Write && step.at >= start));
    let is_covered = |place: &&Place| covered.contains(place) || ways.iter().any(|way| way.stops[0].place == *place);
    for place in inventory.places.iter().filter(|place| !is_covered(place)) {
        let label = label(plan, place);
        let stop = stop_at(ways, place);
        let Some(reason) = reason_for(place, stop, start, &writes) else { continue };
        let exclusion = exclusion_of(ways, place);
        // A reference has the places without a result in its `except`. Keys that expire and have an input's id are markers or copies.
        let expires = stop.is_some() && matches!(&place.kind, PlaceKind::Rows(_, table) if table.expires);
        if varying.is_compared(&label) || expires || (exclusion.is_some() && !varying.places.is_empty()) {
            continue;
        }
        let has_rows = matches!(place.kind, PlaceKind::Rows(..));
        let is_written_without_inputs = !has_rows && !before.entries_at(place).is_empty();
        let is_harmless = exclusion.is_some()
            || place.entries.is_empty()
            || is_written_without_inputs
            || has_any(&place.name, BOOKKEEPING);
        let list = if is_harmless { &mut gaps.unchecked } else { &mut gaps.undecided };
        list.insert(format!("{label}: {reason}"));
    }
    gaps.unchecked.extend(traceless_writes(plan, inventory, &writes));
    let pairs = later.iter().filter_map(|later| Some((later.among(ways)?, later)));
    for stop in pairs.flat_map(|(way, later)| later.stops.iter().filter(|stop| way.stop_at(stop.place).is_none())) {
        let list = if stop.exclusion.is_some() { &mut gaps.unchecked } else { &mut gaps.undecided };
        list.insert(format!("{}: the inputs arrive there only after a timer", stop.label));
    }
}

/// Adds the numbers that the inputs have changed beside a total, and that no formula gives.
pub fn add_values_beside_totals(gaps: &mut Gaps, plan: &Plan, Observations { ways, before, .. }: &Observations<'_>) {
    let totals =
        || ways.iter().flat_map(|way| &way.totals).filter(|total| matches!(total.place.kind, PlaceKind::Rows(..)));
    for place in totals().filter(|total| total.hash_field.is_none()).map(|total| total.place) {
        let initial = before.places.iter().filter(|other| other.kind == place.kind).flat_map(|other| &other.entries);
        let values = |rows: Vec<&Entry>, field: &str| -> BTreeSet<String> {
            rows.into_iter().filter_map(|row| row.fields.get(field)).flatten().cloned().collect()
        };
        let is_open = |field: &&String| {
            let is_read = |total: &Total<'_>| {
                total.field == *field || total.key.iter().any(|(_, reader)| reader.field == **field)
            };
            let last = values(place.entries.iter().collect(), field);
            let is_harmless =
                *field == "value" || is_id(field) || is_circumstance(field) || last.iter().any(|value| is_time(value));
            !is_harmless
                && last != values(initial.clone().collect(), field)
                && !totals().any(|total| total.place == place && is_read(total))
        };
        let fields: Vec<&str> = ids::fields(&place.entries).into_iter().filter(is_open).map(String::as_str).collect();
        if !fields.is_empty() {
            gaps.unchecked.insert(format!("{}: another value of {}", label(plan, place), fields.join(", ")));
        }
    }
}

/// The reason why a place has no flow. `None` if nothing has written to it.
fn reason_for(place: &Place, stop: Option<&Stop<'_>>, start: u64, writes: &[&ProgramStep]) -> Option<String> {
    let is_written =
        place.entries.iter().any(|it| it.at >= start) || writes.iter().any(|step| writes_rows(step, place));
    Some(match stop.map_or(exclusion(place), |stop| stop.exclusion) {
        _ if stop.is_none() && !is_written => return None,
        Some(kind) => format!("it seems to be {kind}"),
        None if stop.is_some() => "the inputs arrive, but no flow to it holds".to_owned(),
        None if place.entries.is_empty() => "it is empty at the end".to_owned(),
        None => "not every input has an id there, and no sum, count or last value gives it".to_owned(),
    })
}

fn traceless_writes(plan: &Plan, inventory: &Inventory, writes: &[&ProgramStep]) -> IndexSet<String> {
    // A request to another service is judged by that service's writes.
    let others = writes.iter().filter(|step| {
        plan.program(step.peer.rsplit_once('-').map_or("", |it| it.0)).is_none() && plan.stub(&step.peer).is_none()
    });
    let others = others.filter(|step| !inventory.places.iter().any(|place| has_effect(plan, step, place)));
    others.map(|it| format!("`{}` of {}: it leaves nothing that can be read", it.name, it.service)).collect()
}

/// All that the programs have written, for the error of a run whose inputs have reached no destination.
fn written(plan: &Plan, ways: &[Way<'_>], inventory: &Inventory) -> Vec<String> {
    let start = plan.phases.chaos_starts().nanos();
    let writes = Vec::from_iter(inventory.steps.iter().filter(|step| step.role == Role::Write && step.at >= start));
    let describe = |place: &Place| {
        let stop = stop_at(ways, place);
        Some(format!("{}: {}", label(plan, place), reason_for(place, stop, start, &writes)?))
    };
    let places = inventory.places.iter().filter(|place| ways.iter().all(|way| way.stops[0].place != *place));
    places.filter_map(describe).chain(traceless_writes(plan, inventory, &writes)).collect()
}

/// Whether a place that no way reaches has got an item for each input, so that other unique values may lead there.
pub fn has_unreached_place(way: &Way<'_>, before: &Inventory, after: &Inventory) -> bool {
    let is_filled = |place: &Place| place.entries.len() == before.entries_at(place).len() + way.input_count();
    after.places.iter().any(|place| exclusion(place).is_none() && is_filled(place) && way.stop_at(place).is_none())
}

/// Warns of each request that failed for every input, such as one for a table that does not exist.
pub fn failed_steps(plan: &Plan, way: &Way<'_>) -> Vec<String> {
    let errors = || way.steps.iter().filter(|step| step.role == Role::Error);
    let is_constant = |step: &&ProgramStep| errors().filter(|it| it.name == step.name).count() >= way.input_count();
    let describe = |ProgramStep { service, name, peer, content, .. }: &ProgramStep| {
        let is_to_server = plan.servers.iter().any(|server| server.name == *peer);
        let help = if is_to_server { format!(". If {peer} lacks its tables, give it `init`") } else { String::new() };
        format!("`{}` of {service} failed for every input: {content}{help}", name.request_text())
    };
    IndexSet::<String>::from_iter(errors().filter(is_constant).map(describe)).into_iter().collect()
}

/// Reports each service whose acknowledgements or commits of offsets have all failed. Its flows hold, since it only repeats its work.
pub fn failed_acknowledgements(steps: &[ProgramStep]) -> Vec<String> {
    let acknowledgements = steps.iter().filter(|step| step.role == Role::Acknowledge);
    let mut findings = Vec::new();
    for (service, request) in
        BTreeSet::from_iter(acknowledgements.map(|step| (&step.service, step.name.request_text())))
    {
        let find_response = |role: Role| {
            steps
                .iter()
                .find(|step| step.role == role && step.service == *service && step.name.request_text() == request)
        };
        if let (Some(refusal), None) = (find_response(Role::Error), find_response(Role::Response)) {
            findings.push(format!(
                "every `{request}` of {service} failed with {}. So its progress is not stored, and a restart repeats or skips inputs",
                refusal.content
            ));
        }
    }
    findings
}

/// Warns of each service that reads the inputs from a broker and writes to no covered place, since it could lose them unnoticed.
pub fn unchecked_readers(plan: &Plan, ways: &[Way<'_>], covered: &[&Place], errors: &[String]) -> Vec<String> {
    let stops = || ways.iter().flat_map(|way| way.stops.iter().map(move |stop| (way, stop)));
    let is_checked = |way: &Way<'_>, service: &str| {
        let first_writes = way.stops.iter().filter(|stop| covered.contains(&stop.place)).filter_map(|stop| stop.write);
        let of_rows = way.steps.iter().filter(|step| covered.iter().any(|place| writes_rows(step, place)));
        // A write to a file is no step.
        let is_own_file = |place: &&Place| plan.program(service).is_some_and(|it| it.files.contains_key(&place.name));
        first_writes.chain(of_rows).any(|step| step.service == service) || covered.iter().any(is_own_file)
    };
    let readers = stops()
        .flat_map(|(way, stop)| way.readers_of(stop).filter(|it| !is_checked(way, it)).map(|it| (it, &stop.label)));
    let describe = |(service, label)| {
        format!(
            "{service} reads {label}, and no check covers its work. If it prints a line for each input, give it `facts` and learn again"
        )
    };
    let mut warnings = Vec::from_iter(IndexSet::<_>::from_iter(readers).into_iter().map(describe));
    warnings.extend(
        (!warnings.is_empty() && !errors.is_empty()).then(|| format!("the programs report:{}", indented(errors))),
    );
    warnings
}

fn has_effect(plan: &Plan, step: &ProgramStep, place: &Place) -> bool {
    let is_to_broker = plan.servers.iter().all(|server| server.name != step.peer);
    writes_rows(step, place)
        || (is_to_broker && place.kind == PlaceKind::Messages && place.entries.iter().any(|it| it.at >= step.at))
}

/// The queue or exchange to which a program has published, if no place but that of the inputs has got a message.
fn undeclared_target<'a>(plan: &Plan, inventory: &'a Inventory) -> Option<&'a str> {
    let filled = inventory.places.iter().filter(|it| it.kind == PlaceKind::Messages && !it.entries.is_empty());
    let publishes =
        inventory.steps.iter().filter(|step| step.role == Role::Write && step.name.verb() == "basic.publish");
    let mut targets = publishes.filter_map(|step| step.name.destination());
    let target = targets.find(|name| !name.contains('*') && inventory.places.iter().all(|it| it.name != *name));
    target.filter(|_| filled.count() <= plan.producers.len())
}

/// The error for a run in which the inputs were refused, or arrived nowhere.
pub fn explain_failure(plan: &Plan, RunResult { inventory, failures, warnings, errors, .. }: &RunResult) -> String {
    let ways = Way::all(plan, inventory);
    let failed = Vec::from_iter(ways.iter().flat_map(|way| failed_steps(plan, way)));
    let hints =
        indented(inventory.problems.values().chain(&inventory.exits).chain(&failed).chain(warnings).chain(errors));
    let mut refused = plan.callers.iter().filter(|caller| ways.iter().all(|way| way.source != caller.name));
    if let Some(reason) = refused.find_map(|caller| failures.get(&caller.name)) {
        return format!(
            "error: the sample was refused: {reason}{hints}\n\
             help: correct the sample, or give a login or other set-up as an earlier --request"
        );
    }
    let searched = inventory.places.iter().filter(|place| !place.name.starts_with("__"));
    let searched =
        searched.map(|place| format!("{} ({})", label(plan, place), strings::counted(place.entries.len(), "item")));
    let section = |title: &str, lines: String| if lines.is_empty() { lines } else { format!("\n{title}:{lines}") };
    let help = match undeclared_target(plan, inventory) {
        _ if !inventory.exits.is_empty() => {
            "fix the cause of the exit. If a topic or queue is missing, declare it with `--writes NAME`".into()
        }
        Some(name) => format!(
            "the messages to {name} have reached no queue. If that is a queue, add `--writes {name}`; if it is an exchange, bind a queue to it"
        ),
        None => "write {n} or {uuid} into a value of the sample that the application stores or sends on".into(),
    };
    format!(
        "error: no input could be followed to a destination, so no scenario is written{}{}{}{}\nhelp: {help}",
        section("searched", indented(searched)),
        section("not searched", indented(&inventory.unread)),
        section("written", indented(written(plan, &ways, inventory))),
        section("the programs report", hints),
    )
}
