//! Writes the flows, queries and checks of the ways into the scenario, each with its evidence.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use flows::inventory::{Inventory, Place, PlaceKind};
use plan::write::{key, text};
use plan::{FlowEnd, Plan, Query, Terms};
use strings::counted;

use crate::document::Document;
use crate::links::{Link, by_to_toml, links};
use crate::names::{self, leaf};
use crate::probes::Varying;
use crate::queries::{self, Table};
use crate::replicas::Replica;
use crate::totals::{Formula, HASH_FIELD, Total};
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
    pub varying: &'a Varying,
    pub replicas: &'a [Replica<'a>],
    /// The places that hold no result, each with its kind, such as `a cache`.
    pub exclusions: &'a BTreeMap<String, &'static str>,
}

/// A link with the values of its outputs.
type Check<'a> = (Link<'a>, Vec<Value<'a>>);

/// One place in the line of a way.
struct Stage {
    place: String,
    details: Vec<String>,
}

impl fmt::Display for Stage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.details.is_empty() {
            f.write_str(&self.place)
        } else {
            write!(f, "{} ({})", self.place, self.details.join(", "))
        }
    }
}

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
    /// The signature of a violation of its `order`, if it has one.
    reordered: Option<String>,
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
        let with_values = |mut link: Link<'a>| {
            let label = &link.ends[1].0.label;
            let mut values = values::derive(way, &link, way.among(self.later), self.before);
            values
                .retain(|it| !matches!(it.rule, Rule::Constant(_)) || self.varying.of_field(label, it.field).is_none());
            values.extend(values::kept_in_repeats(way, &link, self.varying, self.before));
            values.retain(|it| !rejected.contains_key(&format!("{label}.{}", it.field)));
            if rejected.contains_key(&order_label(label)) {
                link.order = None;
            }
            (link, values)
        };
        let responses = Link::to_responses(way).filter(|link| is_usable(link));
        links(way, self.varying, &is_usable).into_iter().chain(responses).map(with_values).collect()
    }
}

impl<'a> Checks<'a> {
    pub fn write(document: Document, plan: &Plan, observed: &Observations<'a>, rejected: &Rejected) -> Checks<'a> {
        let (ways, links, ends, covered, partly_covered, flows, subjects) = Default::default();
        let mut checks =
            Checks { document, ways, links, ends, covered, partly_covered, plan: plan.clone(), flows, subjects };
        let all = Vec::from_iter(observed.ways.iter().map(|way| observed.checks(way, rejected)));
        for (way, own) in observed.ways.iter().zip(&all) {
            let mut line = vec![Stage { place: way.stops[0].label.clone(), details: Vec::new() }];
            for check @ (link, values) in own {
                checks.links.push(link.clone());
                if !link.is_to_responses() || !values.is_empty() {
                    let ends = link.ends.map(|(stop, _)| checks.end(plan, stop, &all, way));
                    checks.add_link(way, check, ends, observed.ways);
                }
                line.extend((!link.is_secondary && !link.is_to_responses()).then(|| checks.describe(check)));
            }
            for totals in way.totals.chunk_by(share_flow) {
                let Some(stage) = checks.add_totals(plan, way, &all, totals, rejected) else { continue };
                match line[1..].iter_mut().find(|earlier| earlier.place == stage.place) {
                    Some(earlier) => earlier.details.extend(stage.details),
                    None => line.push(stage),
                }
            }
            if line.len() > 1 {
                checks.ways.push(Vec::from_iter(line.iter().map(Stage::to_string)).join(" -> "));
            }
        }
        for replica in observed.replicas {
            checks.add_replica(plan, &observed.ways[0], replica, rejected);
        }
        checks
    }

    /// Adds the flow from a table to the one that follows it.
    fn add_replica(&mut self, plan: &Plan, way: &Way<'_>, replica: &Replica<'a>, rejected: &Rejected) {
        let [from, label] = [replica.source, replica.copy].map(|place| way::label(plan, place));
        let (Some(source), Some(copy)) = (Table::of(plan, replica.source), Table::of(plan, replica.copy)) else {
            return;
        };
        if rejected.contains_key(&label) {
            return;
        }
        let fields = replica.columns.iter().copied().chain([replica.key]).collect();
        let ends = [(source, replica.source), (copy, replica.copy)].map(|(table, place)| {
            let remark = "Learned: many inputs change these rows.";
            FlowEnd::Facts(self.add_query(table, &query_name(plan, way, place), remark, table.select(&fields)))
        });
        let entry = |column: &&str| format!("{} = {}", key(column), Formula::Last(column).to_toml(None));
        let entries = Vec::from_iter(replica.columns.iter().map(entry)).join(", ");
        let keys = format!("by = {}\naggregates = {{ {entries} }}\n", text(replica.key));
        let remark = format!("Learned: {label} ended with the values of {from}.");
        self.ways.push(format!("{from} -> {label} (the same {})", replica.columns.join(", ")));
        let name = format!("{} to {}", ends[0], ends[1]);
        if self.add_flow(&ends, Subject { name, label, from, guesses: Vec::new(), reordered: None }, &remark, &keys) {
            // Rows have no times, so only the flows of the inputs can show a recovery.
            self.document.allow(&format!("flow/idle/{}/{}", ends[0], ends[1]));
        }
        self.covered.push(replica.copy);
    }

    /// Rejects the guesses that a run contradicts, and the checks that it could not judge, except those that begin at a place which is
    /// rejected with them. Returns whether it has rejected any.
    pub fn reject(&self, run: &RunResult, rejected: &mut Rejected) -> bool {
        let count = rejected.len();
        for Subject { name, label, guesses, reordered, .. } in &self.subjects {
            if reordered.as_ref().is_some_and(|signature| run.signatures.contains(signature)) {
                rejected.insert(order_label(label), "the outputs overtake each other even without a fault".to_owned());
            }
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

    /// Returns the name of an entry in `queries`, which is added unless the server has an equal one.
    fn add_query(&mut self, table: Table<'_>, name: &str, remark: &str, query: Query) -> String {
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
        let entries = &mut server.queries;
        if let Some((name, _)) = entries.iter().find(|(_, known)| **known == query) {
            return name.clone();
        }
        self.document.add_query(&server.name, &name, remark, &queries::to_toml(&query));
        entries.insert(name.clone(), query);
        name
    }

    /// The end of a flow at a stop. A query selects the fields that any link or total reads.
    fn end(&mut self, plan: &Plan, stop: &'a Stop<'a>, all: &[Vec<Check<'_>>], way: &Way<'_>) -> FlowEnd {
        let Stop { place, entries, .. } = stop;
        let end = match Table::of(plan, place) {
            None if place.kind == PlaceKind::Facts => FlowEnd::Facts(place.name.clone()),
            None => FlowEnd::Messages(place.name.clone()),
            Some(table) => {
                let fields =
                    all.iter().flatten().flat_map(read_fields).filter(|(it, _)| std::ptr::eq(it.place, *place));
                let totals = way.totals.iter().filter(|total| std::ptr::eq(way.stops[total.from].place, *place));
                let of_totals =
                    totals.flat_map(|total| total.key.iter().map(|(key, _)| *key).chain(total.formula.source()));
                let query = table.select(&fields.map(|(_, field)| field).chain(of_totals).collect());
                let (inputs, rows) = (counted(entries.len(), "input"), counted(entries.concat().len(), "row"));
                let name = query_name(plan, way, place);
                FlowEnd::Facts(self.add_query(table, &name, &format!("Learned: {inputs} left {rows} here."), query))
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
            true if from.place.kind == PlaceKind::Messages && std::ptr::eq(from, &way.stops[0]) => {
                format!("Learned: the records in {} have the keys of their inputs.", to.label)
            }
            true => format!(
                "Learned: each {} was followed by its row in {}. Remove this if the first may stay alone.",
                from.label, to.label
            ),
            false => format!(
                "Learned: each of {inputs} got from {} to {} ({}), found by its `{}`.",
                from.label,
                to.label,
                link.kind.map_or_else(|| self.amount(to), |kind| kind.text.trim().to_owned()),
                reader.field,
            ),
        };
        remark.extend(has_other_outputs.then_some(" Others write there too, so see `allow`."));
        remark.extend(link.order.map(|_| " Remove `order` if the readers do not rely on it."));
        let entries = |is_same: bool| {
            let values = values.iter().filter(|value| (value.rule == Rule::Same) == is_same);
            Vec::from_iter(values.map(Value::to_toml)).join(", ")
        };
        let mut keys = link.keys(way);
        if !entries(false).is_empty() {
            keys += &format!("values = {{ {} }}\n", entries(false));
        }
        if !entries(true).is_empty() {
            keys += &format!("same_in_repeats = [{}]\n", entries(true));
        }
        let kind = link.kind.filter(|kind| !kind.is_prefix).map(|kind| format!(" ({})", kind.text)).unwrap_or_default();
        let subject = Subject {
            name: format!("{} to {}{kind}", ends[0], ends[1]),
            label: to.label.clone(),
            from: from.label.clone(),
            guesses: values.iter().filter(|it| it.rule.is_guess()).map(|it| it.field.to_owned()).collect(),
            reordered: link.order.map(|_| format!("flow/reordered/{}/{}", ends[0], ends[1])),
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
    fn describe(&self, (link, values): &Check<'_>) -> Stage {
        let stop = link.ends[1].0;
        let state = |it: &Value<'_>| match &it.rule {
            Rule::State(states) => Some(format!("{} \"{}\"", leaf(it.field), states.join("\" and later \""))),
            _ => None,
        };
        let amount =
            link.kind.map(|kind| kind.text.trim().to_owned()).or_else(|| stop.has_rows().then(|| self.amount(stop)));
        let details = Vec::from_iter(amount.into_iter().chain(values.iter().filter_map(state)));
        Stage { place: stop.label.clone(), details }
    }

    /// Adds the flow of totals that share their place, their inputs and their key. Returns its part of the way.
    fn add_totals(
        &mut self,
        plan: &Plan,
        way: &'a Way<'a>,
        all: &[Vec<Check<'_>>],
        totals: &[Total<'a>],
        rejected: &Rejected,
    ) -> Option<Stage> {
        let Total { place, from, key: shared_key, hash_field, .. } = &totals[0];
        let from = &way.stops[*from];
        let place_label = way::label(plan, place);
        let label = format!("{place_label}.{}", totals[0].name());
        let link_to_inputs =
            all.iter().flatten().find(|(link, _)| std::ptr::eq(link.ends[1].0, from) && !link.is_secondary);
        if rejected.contains_key(&label) || (from.has_rows() && link_to_inputs.is_none()) {
            return None;
        }
        let to = match Table::of(plan, place) {
            Some(table) => {
                let fields = totals
                    .iter()
                    .map(|total| total.field)
                    .chain(shared_key.iter().map(|(_, reader)| reader.field.as_str()));
                let name = query_name(plan, way, place);
                FlowEnd::Facts(self.add_query(
                    table,
                    &name,
                    "Learned: many inputs change these rows.",
                    table.select(&fields.collect()),
                ))
            }
            None => FlowEnd::Messages(place.name.clone()),
        };
        let ends = [self.end(plan, from, all, way), to];

        let mut keys = String::new();
        if let Some((field, reader)) = shared_key {
            keys += &format!("by = {}\n", by_to_toml(&text(field), &reader.to_toml()));
        }
        // A service that can recognise a repeated request must not count it again.
        let has_identity =
            all.iter().flatten().any(|(link, _)| link.has_identity() && !link.id.field.starts_with("response"));
        if from.place.kind == PlaceKind::Facts && !has_identity {
            keys += "per = \"request\"\n";
        }
        // An order that is cancelled moves no total.
        if from.has_rows()
            && let Some((field, state)) = link_to_inputs.and_then(|(_, values)| values.iter().find_map(final_state))
        {
            keys += &format!("where = {{ {} = {} }}\n", key(field), text(state));
        }
        if let Some(name) = hash_field {
            keys += &format!("where_output = {{ {} = {} }}\n", key(HASH_FIELD), text(name));
        }
        let entries: Vec<String> = totals
            .iter()
            .map(|total| format!("{} = {}", key(total.field), total.formula.to_toml(total.initial)))
            .collect();
        keys += &format!("aggregates = {{ {} }}\n", entries.join(", "));

        let for_each = shared_key.as_ref().map(|(field, _)| format!(" for each {}", leaf(field))).unwrap_or_default();
        let remark = format!("Learned: these formulas gave the final values in {place_label}{for_each}.");
        let kind = hash_field.map(|name| format!(" ({name})")).unwrap_or_default();
        let name = format!("{} to {}{kind}", ends[0], ends[1]);
        self.add_flow(
            &ends,
            Subject { name, label, from: String::new(), guesses: Vec::new(), reordered: None },
            &remark,
            &keys,
        );
        self.covered.push(place);
        let formulas: Vec<String> =
            totals.iter().map(|total| format!("{} {}", total.name(), total.formula.describe())).collect();
        Some(Stage { place: place_label, details: vec![formulas.join(", ") + &for_each] })
    }
}

/// A scenario cannot leave a topic or queue to its programs if a fact has the same name.
fn query_name(plan: &Plan, way: &Way<'_>, place: &Place) -> String {
    let name = names::for_query(&place.name);
    let is_taken = way.stops.iter().any(|stop| stop.place.kind == PlaceKind::Messages && stop.place.name == name);
    if is_taken || plan.undeclared.contains(&name) { format!("{name}_rows") } else { name }
}

fn share_flow(one: &Total<'_>, other: &Total<'_>) -> bool {
    let key = |total: &Total<'_>| total.key.as_ref().map(|(field, reader)| (field.to_string(), reader.to_toml()));
    std::ptr::eq(one.place, other.place)
        && (one.from, one.hash_field, key(one)) == (other.from, other.hash_field, key(other))
}

/// The label under which the `order` of the flows to a place is rejected.
fn order_label(place: &str) -> String {
    format!("the order in {place}")
}

/// The fields that a flow reads, each with its stop.
fn read_fields<'c>((link, values): &'c Check<'_>) -> Vec<(&'c Stop<'c>, &'c str)> {
    let [(from, input_id), (to, output_id)] = link.ends;
    let sources = values.iter().filter_map(|it| match it.rule {
        Rule::Copy(source) | Rule::Contains(source) => Some(source),
        _ => None,
    });
    let of_inputs = [input_id.field.as_str()].into_iter().chain(link.filter.as_ref().map(|it| it.0)).chain(sources);
    let of_outputs = [output_id.field.as_str()]
        .into_iter()
        .chain(link.kind.map(|it| it.field))
        .chain(values.iter().map(|it| it.field));
    of_inputs.map(|field| (from, field)).chain(of_outputs.map(|field| (to, field))).collect()
}

/// A field with its only state.
fn final_state<'a>(value: &Value<'a>) -> Option<(&'a str, &'a str)> {
    match &value.rule {
        Rule::State(states) if states.len() == 1 => Some((value.field, states[0])),
        _ => None,
    }
}
