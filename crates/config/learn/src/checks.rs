//! Writes the flows, queries and checks of the ways into the scenario, each with its evidence.

use std::collections::{BTreeMap, BTreeSet};

use flows::inventory::{Inventory, Place, PlaceKind};
use plan::write::text;
use plan::{FlowEnd, Plan, Query, Terms};
use strings::counted;

use crate::document::Document;
use crate::ids::common_value;
use crate::links::{Link, links};
use crate::names::{self, leaf};
use crate::queries::{self, Table};
use crate::totals::{Total, is_column};
use crate::values::{self, Rule, Value};
use crate::way::{self, Stop, Way};
use crate::{RunResult, counters};

/// The reasons why checks are left out, by the label of their place or field.
pub type Rejected = BTreeMap<String, String>;

/// The results of the runs that have followed the inputs.
pub struct Observations<'a> {
    /// The run without inputs.
    pub before: &'a Inventory,
    pub ways: &'a [Way<'a>],
    /// The ways at the end of a longer run.
    pub later: &'a [Way<'a>],
    /// The run with aborted requests, if a link rests on a counter.
    pub aborted: Option<&'a Inventory>,
}

/// A link with the values of its outputs.
type Check<'a> = (Link<'a>, Vec<Value<'a>>);

/// A check that has been added.
struct Subject {
    /// The check's name in a run's result.
    name: String,
    /// The label of its place or total.
    label: String,
    /// The label of the place at which it begins.
    from: String,
    /// The fields whose rules are only guesses.
    guesses: Vec<String>,
}

/// A scenario with the derived checks.
pub struct Checks<'a> {
    pub document: Document,
    /// A line for each way.
    pub ways: Vec<String>,
    pub links: Vec<Link<'a>>,
    /// The stop that each end of a flow reads.
    pub ends: Vec<(FlowEnd, &'a Stop<'a>)>,
    /// The places that have a check.
    pub covered: Vec<&'a Place>,
    /// The places at which a flow of the user checks less than a learned one would, each with the reason.
    pub partly_covered: Vec<String>,
    /// The scenario's plan, to which the queries are added.
    plan: Plan,
    /// The keys of the flows that have been added.
    flows: BTreeSet<String>,
    subjects: Vec<Subject>,
}

impl<'a> Observations<'a> {
    fn checks(&self, way: &'a Way<'a>, rejected: &Rejected) -> Vec<Check<'a>> {
        let is_usable = |link: &Link<'_>| {
            !rejected.contains_key(&link.ends[1].0.label)
                && !self.aborted.is_some_and(|it| counters::have_diverged(link, it))
        };
        let with_values = |link: Link<'a>| {
            let mut values = values::derive(way, &link, way.among(self.later), self.before);
            values.retain(|it| !rejected.contains_key(&format!("{}.{}", link.ends[1].0.label, it.field)));
            (link, values)
        };
        let responses = Link::to_responses(way).filter(|link| is_usable(link));
        links(way, &is_usable).into_iter().chain(responses).map(with_values).collect()
    }
}

impl<'a> Checks<'a> {
    pub fn write(document: Document, plan: &Plan, observed: &Observations<'a>, rejected: &Rejected) -> Checks<'a> {
        let (ways, links, ends, covered, partly_covered, flows, subjects) = Default::default();
        let mut checks =
            Checks { document, ways, links, ends, covered, partly_covered, plan: plan.clone(), flows, subjects };
        let all = Vec::from_iter(observed.ways.iter().map(|way| observed.checks(way, rejected)));
        for (way, own) in observed.ways.iter().zip(&all) {
            let mut line = vec![way.stops[0].label.clone()];
            for check @ (link, values) in own {
                checks.links.push(link.clone());
                if !link.is_to_responses() || !values.is_empty() {
                    let ends = link.ends.map(|(stop, _)| checks.end(plan, stop, &all));
                    checks.add_link(way, check, ends, observed.ways);
                }
                line.extend((!link.is_secondary && !link.is_to_responses()).then(|| checks.describe(check)));
            }
            line.extend(way.totals.iter().filter_map(|total| checks.add_total(plan, way, own, total, rejected)));
            checks.ways.extend((line.len() > 1).then(|| line.join(" -> ")));
        }
        checks
    }

    /// Rejects the guesses that a run contradicts, and the checks that it could not judge, except those that begin at a place which is
    /// rejected with them. Returns whether it has rejected any.
    pub fn reject(&self, run: &RunResult, rejected: &mut Rejected) -> bool {
        let count = rejected.len();
        for Subject { name, label, guesses, .. } in &self.subjects {
            let differing =
                run.differing_fields.get(name).into_iter().flatten().filter(|field| guesses.contains(field));
            rejected.extend(differing.map(|field| (format!("{label}.{field}"), "its value varies".to_owned())));
        }
        let is_unjudged = |it: &&Subject| run.failures.contains_key(&it.name) && !run.violated.contains(&it.name);
        let unjudged = Vec::from_iter(self.subjects.iter().filter(is_unjudged));
        if rejected.len() == count {
            let first = unjudged
                .iter()
                .filter(|it| unjudged.iter().all(|other| other.label != it.from || other.name == it.name));
            rejected.extend(first.map(|it| (it.label.clone(), run.failures[&it.name].clone())));
        }
        rejected.len() > count
    }

    /// Whether a check with this name in a run's result has been added.
    pub fn has_added(&self, name: &str) -> bool {
        self.subjects.iter().any(|subject| subject.name == name)
    }

    /// Returns the name of an entry in `queries` or `checks`, which is added unless the server has an equal one.
    fn add_query(&mut self, table: Table<'_>, kind: &str, name: &str, remark: &str, query: Query) -> String {
        let plan = &self.plan;
        let is_taken = |name: &str| {
            plan.servers.iter().any(|it| it.queries.contains_key(name) || it.checks.contains_key(name))
                || plan.callers.iter().any(|it| it.fact == name)
                || plan.stubs.iter().any(|it| it.facts().any(|fact| fact == name))
                || plan.all_programs().any(|it| it.facts.contains_key(name))
        };
        let name = names::unused(&names::for_query(name), is_taken);
        let server =
            self.plan.servers.iter_mut().find(|it| it.name == table.server.name).expect("the plan has the server");
        let entries = if kind == "checks" { &mut server.checks } else { &mut server.queries };
        if let Some((name, _)) = entries.iter().find(|(_, known)| **known == query) {
            return name.clone();
        }
        self.document.add_query(&server.name, kind, &name, remark, &queries::to_toml(&query));
        entries.insert(name.clone(), query);
        name
    }

    /// The end of a flow at a stop. A query selects the fields that any link reads.
    fn end(&mut self, plan: &Plan, stop: &'a Stop<'a>, all: &[Vec<Check<'_>>]) -> FlowEnd {
        let Stop { place, entries, .. } = stop;
        let end = match Table::of(plan, place) {
            None if place.kind == PlaceKind::Facts => FlowEnd::Facts(place.name.clone()),
            None => FlowEnd::Messages(place.name.clone()),
            Some(table) => {
                let fields =
                    all.iter().flatten().flat_map(read_fields).filter(|(it, _)| std::ptr::eq(it.place, *place));
                let query = table.select(&fields.map(|(_, field)| field).collect());
                let (inputs, rows) = (counted(entries.len(), "input"), counted(entries.concat().len(), "row"));
                // A scenario cannot leave a topic or queue to its programs if a fact has the same name.
                let mut places = all.iter().flatten().flat_map(|(link, _)| link.ends).map(|(stop, _)| stop.place);
                let is_taken = places.any(|it| it.kind == PlaceKind::Messages && it.name == place.name)
                    || plan.undeclared.contains(&place.name);
                let name = format!("{}{}", place.name, if is_taken { "_rows" } else { "" });
                FlowEnd::Facts(self.add_query(
                    table,
                    "queries",
                    &name,
                    &format!("Learned: {inputs} left {rows} here."),
                    query,
                ))
            }
        };
        self.ends.push((end.clone(), stop));
        end
    }

    /// Adds a flow, unless the user has one between its ends. Returns whether it did.
    fn add_flow(&mut self, [from, to]: &[FlowEnd; 2], subject: Subject, remark: &str, keys: &str) -> bool {
        let keys = format!("from = {}\nto = {}\n{keys}", text(&from.to_string()), text(&to.to_string()));
        let is_new =
            self.plan.flows.iter().all(|flow| (&flow.from, &flow.to) != (from, to)) && self.flows.insert(keys.clone());
        if is_new {
            self.document.add_flow(remark, &keys);
            self.subjects.push(subject);
        }
        is_new
    }

    fn add_link(&mut self, way: &Way<'_>, (link, values): &Check<'a>, ends: [FlowEnd; 2], ways: &[Way<'_>]) {
        let [(from, reader), (to, _)] = link.ends;
        let owned = Vec::from_iter(ways.iter().flat_map(|way| &way.stops).flat_map(|stop| stop.entries.concat()));
        let has_other_outputs = link.unmatched(1).iter().any(|entry| !owned.iter().any(|it| std::ptr::eq(*it, *entry)));
        let inputs = counted(way.input_count(), "input");
        let mut remark = match link.is_secondary {
            _ if link.is_to_responses() => format!("Learned: each of {inputs} got a response with its own values."),
            true => format!(
                "Learned: each {} was followed by its row in {}. Remove this if the first may stay alone.",
                from.label, to.label
            ),
            false => format!(
                "Learned: each of {inputs} got from {} to {} ({}), found by its `{}`.",
                from.label,
                to.label,
                link.kind.map_or_else(|| self.amount(to), |(_, kind)| kind.to_owned()),
                reader.field,
            ),
        };
        remark.extend(has_other_outputs.then_some(" Others write there too, so see `allow`."));
        let entries = Vec::from_iter(values.iter().map(Value::to_toml)).join(", ");
        let keys = link.keys(way) + &if values.is_empty() { entries } else { format!("values = {{ {entries} }}\n") };
        let kind = link.kind.map(|(_, kind)| format!(" ({kind})")).unwrap_or_default();
        let subject = Subject {
            name: format!("{} to {}{kind}", ends[0], ends[1]),
            label: to.label.clone(),
            from: from.label.clone(),
            guesses: values.iter().filter(|it| it.rule.is_guess()).map(|it| it.field.to_owned()).collect(),
        };
        if self.add_flow(&ends, subject, &remark, &keys) && has_other_outputs {
            self.document.allow(&format!("flow/unexpected/{}/{}", ends[0], ends[1]));
        }
        let own = Vec::from_iter(self.plan.flows.iter().filter(|flow| [&flow.from, &flow.to] == ends.each_ref()));
        if !own.is_empty() && own.iter().all(|flow| link.is_stricter_than(flow)) {
            let reason = "checks less than a learned one would; remove it and learn again";
            self.partly_covered.push(format!("{}: your flow {} {reason}", to.label, own[0].name()));
        }
        self.covered.extend((!link.is_to_responses()).then_some(to.place));
    }

    /// The items of one input, as in `1 row`.
    fn amount(&self, stop: &Stop<'_>) -> String {
        let noun = match stop.place.kind {
            PlaceKind::Rows(..) => "row",
            PlaceKind::Messages => Terms::of(self.plan.system).record,
            PlaceKind::Facts => "time",
        };
        stop.count().map_or_else(|| format!("1 or more {noun}s"), |count| counted(count, noun))
    }

    /// The destination's part of the way.
    fn describe(&self, (link, values): &Check<'_>) -> String {
        let stop = link.ends[1].0;
        let state = |it: &Value<'_>| match &it.rule {
            Rule::State(states) => Some(format!("{} \"{}\"", leaf(it.field), states.join("\" and later \""))),
            _ => None,
        };
        let amount = link.kind.map(|(_, kind)| kind.to_owned()).or_else(|| stop.has_rows().then(|| self.amount(stop)));
        let details = Vec::from_iter(amount.into_iter().chain(values.iter().filter_map(state)));
        if details.is_empty() { stop.label.clone() } else { format!("{} ({})", stop.label, details.join(", ")) }
    }

    /// Compares a total with the inputs' rows if they are in its database, and otherwise with the inputs. Returns its part of the way.
    fn add_total(
        &mut self,
        plan: &Plan,
        way: &'a Way<'a>,
        checks: &[Check<'_>],
        total: &Total<'a>,
        rejected: &Rejected,
    ) -> Option<String> {
        let (table, place, field) = (Table::of(plan, total.place)?, way::label(plan, total.place), leaf(total.field));
        let label = Some(format!("{place}.{field}")).filter(|label| !rejected.contains_key(label))?;
        let subject = |name| Subject { name, label: label.clone(), from: String::new(), guesses: Vec::new() };
        let (name, inputs) = (format!("{}_{field}", total.place.name), way.input_count());
        let remark = format!(
            "Learned: the sum of {label} began at {}, and moved by {} for each of {inputs} inputs.",
            total.initial, total.amount
        );
        let compare = |(link, values): &Check<'_>| {
            let (stop, state) = (link.ends[1].0, values.iter().find_map(final_state));
            let has_state =
                |row: &&_| state.is_none_or(|(field, state)| common_value(&[row], field).is_some_and(|it| it == state));
            let seeded = stop.place.entries.iter().filter(has_state).count().checked_sub(inputs)?;
            table.compare(total, Table::of(plan, stop.place)?, seeded, state)
        };
        let mut single =
            checks.iter().rev().filter(|(link, _)| !link.is_secondary && link.ends[1].0.count() == Some(1));
        if let Some(query) = single.find_map(compare) {
            let name = self.add_query(table, "checks", &name, &remark, query);
            self.subjects.push(subject(name));
        } else {
            let rows = self.add_query(
                table,
                "queries",
                &name,
                "Learned: one row for each time that the sum has moved.",
                table.count(total)?,
            );
            let ends = [self.end(plan, &way.stops[0], &[]), FlowEnd::Facts(rows)];
            // A service that can recognise a repeated request must not move the total again.
            let has_identity =
                checks.iter().any(|(link, _)| link.has_identity() && !link.id.field.starts_with("response"));
            let per =
                if way.stops[0].place.kind == PlaceKind::Facts && !has_identity { "per = \"request\"" } else { "" };
            let keys = format!("by = {{ pattern = \"^()\" }}\ntimes = \"exactly-once\"\n{per}");
            let remark = format!("{remark} With an empty id, the counts are compared.");
            self.add_flow(&ends, subject(format!("{} to {}", ends[0], ends[1])), &remark, &keys);
        }
        self.covered.push(total.place);
        Some(format!("{place} ({field} {:+})", total.amount))
    }
}

/// The fields that a flow reads, each with its stop.
fn read_fields<'c>((link, values): &'c Check<'_>) -> Vec<(&'c Stop<'c>, &'c str)> {
    let [(from, input_id), (to, output_id)] = link.ends;
    let sources = values.iter().filter_map(|it| match it.rule {
        Rule::Copy(source) | Rule::Contains(source) => Some(source),
        _ => None,
    });
    let of_inputs = [input_id.field.as_str()].into_iter().chain(link.filter.as_ref().map(|it| it.0)).chain(sources);
    let of_outputs =
        [output_id.field.as_str()].into_iter().chain(link.kind.map(|it| it.0)).chain(values.iter().map(|it| it.field));
    of_inputs.map(|field| (from, field)).chain(of_outputs.map(|field| (to, field))).collect()
}

/// A column with its only state, if SQL can compare that as a text in quotes.
fn final_state<'a>(value: &Value<'a>) -> Option<(&'a str, &'a str)> {
    let Rule::State(states) = &value.rule else { return None };
    let is_word = states[0].chars().all(|it| it.is_alphanumeric() || " _-".contains(it));
    (states.len() == 1 && is_word && is_column(value.field)).then_some((value.field, states[0]))
}
