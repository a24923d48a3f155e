//! Repeats the undisturbed run with harmless changes, to see which values may vary.

use std::collections::BTreeSet;

use flows::inventory::{Inventory, PlaceKind};
use plan::keys::Section;
use plan::write::text;
use plan::{Plan, Reference};
use steps::Role;

use crate::destinations::has_topics;
use crate::document::Document;
use crate::names::has_any;
use crate::probes::{Dependence, Probes, Subject, Varying};
use crate::way::Way;
use crate::{Runner, SEED, ids, names, plans};

/// The words in the names of values that only a failure changes, so that no harmless run can show them.
const WORDS_OF_FAILURES: [&str; 5] = ["attempt", "try", "retry", "error", "exception"];

/// The runs that have followed many inputs.
pub struct Followed<'a> {
    pub document: &'a Document,
    pub plan: &'a Plan,
    pub ways: &'a [Way<'a>],
    pub longer: &'a Inventory,
    /// The same inputs and further ones, with other random numbers.
    pub random: &'a Inventory,
}

/// The value of `except_words`. A word that a field of the inputs has too names data.
pub fn except_words(ways: &[Way<'_>]) -> Vec<String> {
    let inputs = ways.iter().flat_map(|way| &way.stops[0].entries[0]).copied();
    let mut fields = ids::fields(inputs);
    fields.retain(|field| !field.starts_with("response"));
    let words = WORDS_OF_FAILURES.into_iter().filter(|word| !fields.iter().any(|field| has_any(field, word)));
    words.map(str::to_owned).collect()
}

/// `except` has the places that hold no result.
pub fn find_varying(followed: &Followed<'_>, except: Vec<String>, runner: &mut dyn Runner) -> Result<Varying, String> {
    let Followed { plan, ways, longer, random, .. } = *followed;
    let mut with_reference = plan.clone();
    let mut settings = with_reference.expect.reference.get_or_insert_with(Reference::blank).clone();
    settings.except = except;
    settings.except_words.get_or_insert_with(|| except_words(ways));
    if flows::reference::compare(&longer.effects, &longer.effects, &settings).places.is_empty() {
        return Ok(Varying::default());
    }
    let reference_plan = with_reference.reference_plan().expect("the plan has a reference");
    let reference = runner.run("sending one input at a time", &reference_plan)?.inventory;
    let rescheduled = runner.run("changing the schedule", &plans::with_other_schedule(plan))?.inventory;
    let repeated = runner.run("repeating the inputs", &plans::with_repeats(plan))?.inventory;

    let mut requests = plans::first_of_each_kind(ways[0].steps.iter(), &[Role::Write, Role::Read]);
    requests.sort_by_key(|request| request.role != Role::Write);
    let delayed_plan = plans::with_delays(&with_redeliveries(followed, runner), settings.inputs, &requests);
    let delayed = runner.run("delaying deliveries and responses", &delayed_plan)?.inventory;

    let probes = Probes {
        reference: &reference.effects,
        longer: &longer.effects,
        random: &random.effects,
        rescheduled: &rescheduled.effects,
        delayed: &delayed.effects,
        has_restart: delayed.restarts > reference.restarts,
        repeated: &repeated.effects,
    };
    let mut varying = probes.find_varying(&settings);
    for subject in fields_with_instance(plan, ways) {
        if varying.is_compared(&subject.0) {
            varying.subjects.insert(subject, Dependence::Instance);
        }
    }
    Ok(varying)
}

/// Adds a rival consumer to each queue that a program reads. It crashes at each message, so the broker marks that as redelivered,
/// although the program gets it for the first time. Kafka has no such mark.
fn with_redeliveries(Followed { document, plan, ways, .. }: &Followed<'_>, runner: &mut dyn Runner) -> Plan {
    let stops = ways.iter().flat_map(|way| way.stops.iter().filter(|stop| way.readers_of(stop).next().is_some()));
    let queues = stops.filter(|stop| !has_topics(plan) && stop.place.kind == PlaceKind::Messages);
    let mut document = (*document).clone();
    let mut plan = (*plan).clone();
    for queue in BTreeSet::from_iter(queues.map(|stop| &stop.place.name)) {
        let name = names::unused("rival", |name| plan.group(name).is_some());
        let keys = format!(
            "name = \"{name}\"\nqueues = [{}]\nprefetch = 1\nprocess = \"500ms\"\nfails = \"100%\"\non_failure = \"crash\"\n",
            text(queue)
        );
        let mut with_rival = document.clone();
        with_rival.add_table("consumer", "", &keys);
        // A scenario cannot name every queue, such as that of a subscription to a topic.
        if let Ok(resolved) = runner.resolve(&with_rival.text(), SEED) {
            document = with_rival;
            plan = resolved;
        }
    }
    plan
}

/// The fields of outputs that have the name of a program's node, which a second instance would change.
fn fields_with_instance(plan: &Plan, ways: &[Way<'_>]) -> BTreeSet<Subject> {
    let nodes: Vec<String> = plan.programs().flat_map(|program| plan.group(&program.service)).flatten().collect();
    let search = flows::IdSearch::new(nodes);
    let mut subjects = BTreeSet::new();
    for stop in ways.iter().flat_map(|way| &way.stops[1..]) {
        for (field, values) in stop.entries[0].iter().flat_map(|entry| &entry.fields) {
            let is_part = field != "value" && field != "line" && !field.contains('*');
            if is_part && values.iter().any(|value| !search.in_text(value).is_empty()) {
                let name = if field.starts_with("header(") { field.to_lowercase() } else { field.clone() };
                subjects.insert((stop.label.clone(), Some(name)));
            }
        }
    }
    subjects
}
