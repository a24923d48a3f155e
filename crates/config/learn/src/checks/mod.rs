//! Writes the flows, queries and checks of the ways into the scenario, each with its evidence.

mod links;
mod replicas;
mod totals;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use flows::inventory::{Inventory, Place, PlaceKind};
use plan::write::text;
use plan::{FlowEnd, Plan, Query};
use strings::counted;

use crate::document::Document;
use crate::links::{Link, links};
use crate::queries::{self, Table};
use crate::replicas::Replica;
use crate::stop::Stop;
use crate::values::{self, Rule, Value};
use crate::varying::Varying;
use crate::way::Way;
use crate::{RunResult, counters, destinations, names};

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
    pub aborted: &'a Option<Inventory>,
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
                && !self.aborted.as_ref().is_some_and(|it| counters::have_diverged(link, it))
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
        let mut checks = Checks {
            document,
            ways: Vec::new(),
            links: Vec::new(),
            ends: Vec::new(),
            covered: Vec::new(),
            partly_covered: Vec::new(),
            plan: plan.clone(),
            flows: BTreeSet::new(),
            subjects: Vec::new(),
        };
        let all = Vec::from_iter(observed.ways.iter().map(|way| observed.checks(way, rejected)));
        for (way, own) in observed.ways.iter().zip(&all) {
            let mut line = vec![Stage { place: way.stops[0].label.clone(), details: Vec::new() }];
            for check @ (link, values) in own {
                checks.links.push(link.clone());
                if !link.is_to_responses() || !values.is_empty() {
                    let ends = link.ends.map(|(stop, _)| checks.end(plan, stop, &all, way));
                    checks.add_link(way, check, ends, observed.ways);
                }
                if !link.is_secondary && !link.is_to_responses() {
                    line.push(checks.describe(check));
                }
            }
            for totals in way.totals.chunk_by(totals::share_flow) {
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

    fn is_name_of_fact(&self, name: &str) -> bool {
        let plan = &self.plan;
        plan.servers.iter().any(|it| it.queries.contains_key(name) || it.checks.contains_key(name))
            || plan.callers.iter().any(|it| it.fact == name)
            || plan.stubs.iter().any(|it| it.facts().any(|fact| fact == name))
            || plan.all_programs().any(|it| it.reports(name))
    }

    /// Returns the name of an entry in `queries`, which is added unless the server has an equal one.
    fn add_query(&mut self, table: Table<'_>, name: &str, remark: &str, query: Query) -> String {
        let name = names::unused(&names::for_query(name), |name| self.is_name_of_fact(name));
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
            None => {
                if self.is_name_of_fact(&place.name) {
                    destinations::declare(
                        &mut self.document,
                        plan,
                        &place.name,
                        "Declared, since a fact has this name too.",
                    );
                }
                FlowEnd::Messages(place.name.clone())
            }
            Some(table) => {
                let fields = all.iter().flatten().flat_map(read_fields).filter(|(it, _)| it.place == *place);
                let totals = way.totals.iter().filter(|total| way.stops[total.from].place == *place);
                let of_totals =
                    totals.flat_map(|total| total.key.iter().map(|(key, _)| *key).chain(total.formula.source()));
                let query = table.select(&fields.map(|(_, field)| field).chain(of_totals).collect());
                let inputs = counted(entries.len(), "input");
                let rows = counted(entries.concat().len(), "row");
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
        let is_new = self.plan.expect.flows.iter().all(|flow| (&flow.from, &flow.to) != (from, to))
            && self.flows.insert(keys.clone());
        if is_new {
            self.document.add_flow(remark, &keys);
            self.subjects.push(subject);
        }
        is_new
    }
}

/// A scenario cannot leave a topic or queue to its programs if a fact has the same name.
fn query_name(plan: &Plan, way: &Way<'_>, place: &Place) -> String {
    let name = names::for_query(&place.name);
    let is_taken = way.stops.iter().any(|stop| stop.place.kind == PlaceKind::Messages && stop.place.name == name);
    if is_taken || plan.undeclared.contains(&name) { format!("{name}_rows") } else { name }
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
    let of_inputs = [input_id.field.as_str()].into_iter().chain(sources);
    let of_outputs = [output_id.field.as_str()]
        .into_iter()
        .chain(link.kind.map(|it| it.field))
        .chain(values.iter().map(|it| it.field));
    of_inputs.map(|field| (from, field)).chain(of_outputs.map(|field| (to, field))).collect()
}
