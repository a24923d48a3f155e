//! Tests the learned flows: withholds, repeats and alters each effect of one input, and lists those that no flow notices.

use flows::inventory::replay::{Entries, holds};
use flows::inventory::{Entry, Inventory, PlaceKind};
use plan::{FlowEnd, Plan};
use serde_json::Value;

use crate::checks::{Checks, Observations};
use crate::gaps::Gaps;
use crate::ids::{common_value, is_time};
use crate::links::Link;
use crate::stop::Stop;
use crate::values::{initial_row, is_circumstance, written_fields};

/// The index of the input whose effects are changed. The first may have further ones.
const INPUT: usize = 1;
/// The number of fields that a line names.
const MAX_NAMED: usize = 8;

/// Adds the changes that pass both the flows and the comparison with the reference. `plan` is that of the scenario with the checks.
pub fn add_unnoticed(gaps: &mut Gaps, plan: &Plan, checks: &Checks<'_>, observed: &Observations<'_>) {
    let Observations { before, varying, ways, .. } = observed;
    for link in checks.links.iter().filter(|link| !link.is_secondary) {
        let to_place = FlowsToPlace::new(plan, checks, link, before);
        let (to, own) = (link.ends[1].0, link.outputs(link.ends[1].0).swap_remove(INPUT));
        let noun = match to.place.kind {
            _ if link.is_to_responses() => "response",
            PlaceKind::Rows(..) => "row",
            PlaceKind::Messages => "message",
            PlaceKind::Facts => noun_of_fact(plan, &to.place.name),
        };
        let is_compared = !link.is_to_responses() && varying.is_compared(&to.label);
        let mut changes = Vec::new();
        if !link.is_to_responses() {
            // The comparison takes equal items for one.
            let is_noticed =
                |entry: &Entry| is_compared && own.iter().filter(|other| other.fields == entry.fields).count() == 1;
            if own.iter().any(|entry| !is_noticed(entry) && to_place.passes(entry, &[])) {
                gaps.undecided.insert(format!("{}: a missing {noun}", to.label));
            }
            // A reader of messages must expect repeats, and so does the receiver of an idempotency key.
            let has_key = own[0].fields.keys().any(|field| field.to_lowercase().contains("idempot"));
            if to.place.kind != PlaceKind::Messages && !has_key && to_place.passes(own[0], &[own[0], own[0]]) {
                changes.push(format!("a repeated {noun}"));
            }
        }
        let has_total = |field: &str| ways.iter().any(|way| way.has_total(to.place, field));
        let may_differ = |field: &&str| {
            let is_harmless = is_circumstance(field) || common_value(&own, field).is_some_and(|value| is_time(value));
            let is_checked = has_total(field) || (is_compared && varying.of_field(&to.label, field).is_none());
            !is_harmless
                && !is_checked
                && altered(own[0], field).is_some_and(|entry| to_place.passes(own[0], &[&entry]))
        };
        let fields = Vec::from_iter(written_fields(link, before).into_iter().filter(may_differ));
        if !fields.is_empty() {
            let more = if fields.len() > MAX_NAMED { " and more" } else { "" };
            changes.push(format!("another value of {}{more}", fields[..fields.len().min(MAX_NAMED)].join(", ")));
        }
        if !changes.is_empty() {
            gaps.unchecked.insert(format!("{}: {}", to.label, changes.join(", or ")));
        }
    }
}

fn noun_of_fact(plan: &Plan, name: &str) -> &'static str {
    match plan.stubs.iter().find(|stub| stub.facts().any(|fact| fact == name)) {
        Some(stub) if stub.preset.is_some() => "mail",
        Some(_) => "request",
        None if plan.programs().any(|program| program.files.contains_key(name)) => "line",
        None => "fact",
    }
}

/// The flows that end at one link's destination, and hold on the inputs of its way.
struct FlowsToPlace<'a> {
    plan: &'a Plan,
    to: &'a Stop<'a>,
    initial: Vec<&'a Entry>,
    flows: Vec<(&'a plan::Flow, &'a Stop<'a>)>,
}

impl<'a> FlowsToPlace<'a> {
    fn new(plan: &'a Plan, checks: &'a Checks<'a>, link: &'a Link<'a>, before: &'a Inventory) -> FlowsToPlace<'a> {
        let to = link.ends[1].0;
        let initial = to.entries.iter().flatten().filter_map(|row| initial_row(link, row, before)).collect();
        let stops = |end: &'a FlowEnd| checks.ends.iter().filter(move |(it, _)| it == end).map(|(_, stop)| *stop);
        let ending_there = plan
            .expect
            .flows
            .iter()
            .filter(|flow| !flow.is_aggregate() && stops(&flow.to).any(|stop| std::ptr::eq(stop, to)));
        let flows = ending_there.flat_map(|flow| stops(&flow.from).map(move |from| (flow, from)));
        let mut to_place = FlowsToPlace { plan, to, initial, flows: Vec::new() };
        to_place.flows = flows.filter(|(flow, from)| to_place.holds(flow, from, &to.entries.concat())).collect();
        to_place
    }

    fn holds(&self, flow: &plan::Flow, from: &Stop<'_>, outputs: &[&Entry]) -> bool {
        let inputs = Entries { kind: &from.place.kind, last: &from.entries.concat(), initial: &[] };
        let outputs = Entries { kind: &self.to.place.kind, last: outputs, initial: &self.initial };
        holds(flow, &inputs, &outputs, &self.plan.expect.allow)
    }

    /// Whether all flows still hold if these entries take the place of one. A row of `init` that is withheld stays as it was.
    fn passes(&self, entry: &Entry, replacements: &[&Entry]) -> bool {
        let mut outputs: Vec<&Entry> = self.to.entries.concat();
        let index = outputs.iter().position(|it| std::ptr::eq(*it, entry)).expect("the entry is of this stop");
        let unchanged =
            self.initial.get(index).filter(|_| replacements.is_empty() && self.initial.len() == outputs.len());
        outputs.splice(index..=index, replacements.iter().chain(unchanged).copied());
        self.flows.iter().all(|(flow, from)| self.holds(flow, from, &outputs))
    }
}

/// The entry with another value in a field of its JSON. `None` if it has no such field.
fn altered(entry: &Entry, field: &str) -> Option<Entry> {
    let mut json: Value = serde_json::from_str(entry.fields.get("value")?.first()?).ok()?;
    alter(&mut json, &Vec::from_iter(field.trim_start_matches('.').split('.')))?;
    let mut entry = entry.clone();
    entry.fields.insert("value".into(), vec![json.to_string()]);
    Some(entry)
}

fn alter(json: &mut Value, path: &[&str]) -> Option<()> {
    match (path.split_first(), &mut *json) {
        (None, Value::Number(number)) => *json = (number.as_f64()? + 1.0).into(),
        (None, _) => *json = "altered".into(),
        // A column or an envelope often holds JSON as a text.
        (Some(_), Value::String(text)) => {
            *json = serde_json::from_str(text).ok().filter(|it: &Value| !it.is_string())?;
            alter(json, path)?;
        }
        (Some((name, rest)), Value::Array(elements)) => alter(elements.get_mut(name.parse::<usize>().ok()?)?, rest)?,
        (Some((name, rest)), other) => alter(other.get_mut(*name)?, rest)?,
    }
    Some(())
}
