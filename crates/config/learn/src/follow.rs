//! Chooses the values of a sample that are unique or varied, by how far its inputs get with them.

use std::collections::BTreeSet;

use flows::inventory::PlaceKind;
use plan::Plan;

use crate::document::Document;
use crate::samples::{Sample, Uniqueness, Variation};
use crate::start::Start;
use crate::way::Way;
use crate::{MAX_DECLARATIONS, MAX_ROUNDS, RunResult, Runner, SEED, plans, uncovered};

/// A run whose inputs have reached a destination.
pub struct Followed {
    /// The scenario with the sample's caller or producer.
    pub document: Document,
    /// The name of that caller or producer.
    source: Option<String>,
    pub plan: Plan,
    pub run: RunResult,
}

fn main_way<'w, 'a>(ways: &'w [Way<'a>], source: Option<&String>) -> Option<&'w Way<'a>> {
    ways.iter().find(|way| way.has_destination() && source.is_none_or(|it| *it == way.source))
}

/// Adds the sample's caller or producer with unique and varied values, and returns a run with many of its inputs.
pub fn follow_inputs(
    document: &Document,
    sample: Option<&Sample>,
    start: &Start,
    runner: &mut dyn Runner,
) -> Result<Followed, String> {
    let mut unique = make_unique(document, sample, start, runner)?;
    let Some((name, sample)) = unique.source.clone().zip(sample) else { return Ok(unique) };
    let ways = start.ways(&unique.plan, &unique.run.inventory);
    let way = main_way(&ways, Some(&name)).expect("the inputs have been followed");
    if let Some(reason) = way.confusion_with(&ways) {
        return Err(format!(
            "error: {reason}\nhelp: give the sample other ids, such as with another prefix before {{n}}"
        ));
    }
    unique.document.set_in_client(&name, "rate", &way.sustainable_rate());
    let reach = Reach::of(way);

    let mut tried = Vec::new();
    for variation in Variation::ALL {
        let mut document = unique.document.clone();
        vary(&mut document, &name, sample, variation);
        if tried.contains(&document.text()) {
            continue;
        }
        tried.push(document.text());
        let plan = runner.resolve(&document.text(), SEED)?;
        let run = runner.run("varying the inputs", &plans::with_many_inputs(&plan))?;
        let ways = start.ways(&plan, &run.inventory);
        let is_unvaried = document.text() == unique.document.text();
        if main_way(&ways, Some(&name)).is_some_and(|way| is_unvaried || Reach::of(way).includes(&reach)) {
            if tried.len() > 1 {
                document.notes.push(variation.describe_fallback().to_owned());
            }
            return Ok(Followed { document, source: unique.source, plan, run });
        }
    }
    Ok(unique)
}

/// The number of things that the inputs of a way have changed. Other values must not make it smaller.
struct Reach {
    stops: usize,
    places_with_totals: usize,
    has_all_inputs: bool,
}

impl Reach {
    fn of(way: &Way<'_>) -> Reach {
        let tables = way.totals.iter().filter(|total| total.place.kind != PlaceKind::Messages);
        Reach {
            stops: way.stops.len(),
            places_with_totals: BTreeSet::from_iter(tables.map(|total| &total.place.name)).len(),
            has_all_inputs: way.input_count() >= plans::MANY_INPUTS as usize,
        }
    }

    fn includes(&self, unvaried: &Reach) -> bool {
        self.has_all_inputs && self.stops >= unvaried.stops && self.places_with_totals >= unvaried.places_with_totals
    }
}

/// Varies the content of the sample's caller or producer. Records with one shared key get that as their key.
fn vary(document: &mut Document, name: &str, sample: &Sample, variation: Variation) {
    let content =
        ["template", "body", "url"].into_iter().find_map(|key| Some((key, document.text_in_client(name, key)?)));
    let Some((key, template)) = content else { return };
    let varied = variation.apply(&template, &sample.constrained());
    if varied.template != template {
        document.set_in_client(name, key, &varied.template);
    }
    if let Some(shared) = varied.key
        && document.text_in_client(name, "key").is_some()
    {
        document.set_in_client(name, "key", &shared);
    }
}

/// Tries the ways to make the sample unique until no place is left that gets an item for each input, and returns the longest way.
fn make_unique(
    document: &Document,
    sample: Option<&Sample>,
    start: &Start,
    runner: &mut dyn Runner,
) -> Result<Followed, String> {
    let mut tried = Vec::new();
    let mut first_error = None;
    let mut best: Option<(usize, Followed)> = None;
    for uniqueness in Uniqueness::ALL.into_iter().filter(|it| sample.is_none_or(|sample| sample.has_values_for(*it))) {
        let mut document = document.clone();
        let source = start.add_input(&mut document, sample, uniqueness)?;
        if tried.contains(&document.text()) {
            continue;
        }
        tried.push(document.text());
        let (mut plan, mut run) = send_inputs(&mut document, sample.is_some(), start, runner)?;
        // A log has the ids too, so files count only if the inputs reach no other place.
        let has_way = main_way(&start.ways(&plan, &run.inventory), source.as_ref()).is_some();
        if !has_way && crate::files::declare(&mut document, &run.inventory) {
            (plan, run) = send_inputs(&mut document, sample.is_some(), start, runner)?;
        }
        let ways = start.ways(&plan, &run.inventory);
        let Some(way) = main_way(&ways, source.as_ref()) else {
            first_error.get_or_insert_with(|| uncovered::explain_failure(&plan, &run));
            continue;
        };
        let length = way.stops.len() + way.totals.len();
        let is_complete = ways.len() > 1 || !uncovered::has_unreached_place(way, &start.inventory, &run.inventory);
        if best.as_ref().is_none_or(|(longest, _)| length > *longest) {
            best = Some((length, Followed { document, source, plan, run }));
        }
        if is_complete {
            break;
        }
    }
    best.map(|(_, followed)| followed).ok_or_else(|| first_error.expect("a sample can always be sent as it is"))
}

/// Repeats the run while it finds topics or queues to declare. With `is_trial`, few inputs try the values of a sample, and a run with
/// many follows.
fn send_inputs(
    document: &mut Document,
    is_trial: bool,
    start: &Start,
    runner: &mut dyn Runner,
) -> Result<(Plan, RunResult), String> {
    let mut rounds = 1..MAX_ROUNDS;
    let mut declarations = 0..MAX_DECLARATIONS;
    loop {
        let plan = runner.resolve(&document.text(), SEED)?;
        let with_inputs = if is_trial { plans::with_few_inputs(&plan) } else { plans::with_many_inputs(&plan) };
        let run = runner.run("following the inputs", &with_inputs)?;
        let has_late = !rounds.is_empty() && start.declare_late_topics(document, &plan, &run.inventory);
        // A program seldom reads its own output, and the run after a trial has the topic anyway.
        let has_late = has_late && !(is_trial && plan.programs().count() == 1);
        let has_missing = declarations.next().is_some() && start.declare_missing(document, &plan, &run);
        if has_late {
            rounds.next();
        } else if !has_missing {
            return Ok((plan, run));
        }
    }
}
