//! Repeats the undisturbed run with harmless changes, to see which values may vary.
//!
//! One run has all those changes. Only if it ends differently do further runs tell chance, delays and races apart.

use std::collections::BTreeSet;

use flows::inventory::{Inventory, PlaceKind};
use plan::keys::Section;
use plan::write::text;
use plan::{Plan, Reference};
use steps::Role;

use crate::destinations::has_topics;
use crate::follow::Followed;
use crate::start::Start;
use crate::varying::{Dependence, Repeats, Subject, Varying, differences};
use crate::way::{Way, exclusions};
use crate::{Runner, SEED, names, plans};

/// The repeats of the run that has followed the inputs.
pub struct Repeated {
    changed: Inventory,
    /// `None` if the harmless changes have had no effect.
    random: Option<Inventory>,
}

impl Repeated {
    pub fn run(
        followed: &Followed,
        ways: &[Way<'_>],
        start: &Start,
        runner: &mut dyn Runner,
    ) -> Result<Repeated, String> {
        let Followed { plan, run, .. } = followed;
        let mut requests = plans::first_of_each_kind(ways[0].steps.iter(), &[Role::Write, Role::Read]);
        requests.sort_by_key(|request| request.role != Role::Write);
        let with_changes = plans::with_harmless_changes(&with_redeliveries(followed, ways, runner), &requests);
        let changed = runner.run("making harmless changes", &with_changes)?.inventory;

        let later = start.ways(plan, &changed);
        let settings = settings(plan, exclusions(plan, ways, &run.inventory).into_keys());
        let is_unchanged = changed.restarts == run.inventory.restarts
            && ways.iter().all(|way| way.among(&later).is_some_and(|later| way.is_like(later)))
            && differences(&run.inventory.effects, &changed.effects, &settings).is_empty();
        if is_unchanged {
            return Ok(Repeated { changed, random: None });
        }
        let random = runner.run("changing the random numbers", &plans::with_other_random_numbers(plan))?.inventory;
        Ok(Repeated { changed, random: Some(random) })
    }

    /// A run with further inputs and a long end, in which no delay has had an effect.
    pub fn later(&self) -> &Inventory {
        self.random.as_ref().unwrap_or(&self.changed)
    }

    /// `settings` has the places that hold no result.
    pub fn find_varying(
        &self,
        Followed { plan, run, .. }: &Followed,
        ways: &[Way<'_>],
        settings: &Reference,
        runner: &mut dyn Runner,
    ) -> Result<Varying, String> {
        let repeats = Repeats {
            undisturbed: &run.inventory.effects,
            changed: &self.changed.effects,
            has_restart: self.changed.restarts > run.inventory.restarts,
            random: &self.later().effects,
            rescheduled: None,
        };
        let mut varying = repeats.find_varying(settings);
        if varying.may_hide_race() {
            let rescheduled = runner.run("changing the schedule", &plans::with_other_schedule(plan))?.inventory;
            varying = Repeats { rescheduled: Some(&rescheduled.effects), ..repeats }.find_varying(settings);
        }
        for subject in fields_with_instance(plan, ways) {
            if varying.is_compared(&subject.0) {
                varying.subjects.insert(subject, Dependence::Instance);
            }
        }
        Ok(varying)
    }
}

/// The scenario's `expect.reference` as learning leaves it, with these further entries in `except`.
pub fn settings(plan: &Plan, except: impl IntoIterator<Item = String>) -> Reference {
    let mut settings = plan.expect.reference.clone().unwrap_or_else(Reference::blank);
    settings.except.extend(except);
    settings.except_words.get_or_insert_default();
    settings
}

/// Adds a rival consumer to each queue that a program reads. It crashes at each message, so the broker marks that as redelivered,
/// although the program gets it for the first time. Kafka has no such mark.
fn with_redeliveries(Followed { document, plan, .. }: &Followed, ways: &[Way<'_>], runner: &mut dyn Runner) -> Plan {
    let stops = ways.iter().flat_map(|way| way.stops.iter().filter(|stop| way.readers_of(stop).next().is_some()));
    let queues = stops.filter(|stop| !has_topics(plan) && stop.place.kind == PlaceKind::Messages);
    let mut document = document.clone();
    let mut plan = plan.clone();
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
