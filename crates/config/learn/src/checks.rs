//! Writes the flows, queries and checks of the ways into the scenario, each with its evidence.

use std::collections::{BTreeMap, BTreeSet};

use flows::inventory::{Place, PlaceKind};
use plan::write::text;
use plan::{FlowEnd, Plan, Query, Terms};
use strings::counted;

use crate::columns::{Total, final_values};
use crate::document::Document;
use crate::links::{Link, links};
use crate::names::{self, leaf};
use crate::queries::{self, Table};
use crate::way::{self, Stop, Way};

/// The reasons why checks are left out, by the label of their place or column.
pub type Rejected = BTreeMap<String, String>;

/// A scenario with the derived checks.
pub struct Checks<'a> {
    pub document: Document,
    /// A line for each way.
    pub ways: Vec<String>,
    /// The places that have a check.
    pub covered: Vec<&'a Place>,
    /// The covered places at which less is checked than the run has shown, each with the reason.
    pub partly_covered: Vec<String>,
    pub has_flow: bool,
    /// The scenario's plan, to which the queries are added.
    plan: Plan,
    /// The keys of the flows that have been added.
    flows: BTreeSet<String>,
    /// For each check, its name in a run's result, its label, and the label of the place at which it begins.
    subjects: Vec<[String; 3]>,
}

impl<'a> Checks<'a> {
    pub fn write(document: Document, plan: &Plan, ways: &'a [Way<'a>], rejected: &Rejected) -> Checks<'a> {
        let (lines, covered, partly_covered, has_flow, flows, subjects) = Default::default();
        let mut checks =
            Checks { document, ways: lines, covered, partly_covered, has_flow, plan: plan.clone(), flows, subjects };
        let all = Vec::from_iter(ways.iter().map(|way| links(way, |label| rejected.contains_key(label))));
        for (way, links) in ways.iter().zip(&all) {
            let mut line = vec![way.stops[0].label.clone()];
            for link in links {
                let ends = link.ends.map(|(stop, _)| checks.end(plan, stop, &all));
                checks.add_link(way, link, ends, ways);
                line.push(checks.add_final_values(plan, way, link.ends[1].0, rejected));
            }
            line.extend(way.totals.iter().filter_map(|total| checks.add_total(plan, way, links, total, rejected)));
            checks.ways.extend((line.len() > 1).then(|| line.join(" -> ")));
        }
        checks
    }

    /// Rejects the checks that have failed, except those that begin at a place which is rejected with them. Returns whether any has failed.
    pub fn reject_failed(&self, failures: &BTreeMap<String, String>, rejected: &mut Rejected) -> bool {
        let failed = Vec::from_iter(self.subjects.iter().filter(|[name, ..]| failures.contains_key(name)));
        let first = failed.iter().filter(|[.., from]| failed.iter().all(|[_, label, _]| label != from));
        rejected.extend(first.map(|[name, label, _]| (label.clone(), failures[name].clone())));
        !failed.is_empty()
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
    fn end(&mut self, plan: &Plan, Stop { place, entries, .. }: &Stop<'_>, all: &[Vec<Link<'_>>]) -> FlowEnd {
        let Some(table) = Table::of(plan, place) else {
            return if place.kind == PlaceKind::Facts { FlowEnd::Facts } else { FlowEnd::Messages }(place.name.clone());
        };
        let ids = all.iter().flatten().flat_map(|link| link.ends).map(|(stop, reader)| (stop, reader.field.as_str()));
        let filters = all.iter().flatten().filter_map(|link| Some((link.ends[0].0, link.filter.as_ref()?.0)));
        let fields =
            ids.chain(filters).filter(|(stop, _)| std::ptr::eq(stop.place, *place)).map(|(_, field)| field).collect();
        let remark = format!(
            "Learned: {} left {} here.",
            counted(entries.len(), "input"),
            counted(entries.concat().len(), "row")
        );
        // A scenario cannot leave a topic or queue to its programs if a fact has the same name.
        let mut places = all.iter().flatten().flat_map(|link| link.ends).map(|(stop, _)| stop.place);
        let is_taken = places.any(|it| it.kind == PlaceKind::Messages && it.name == place.name)
            || plan.undeclared.contains(&place.name);
        let name = format!("{}{}", place.name, if is_taken { "_rows" } else { "" });
        FlowEnd::Facts(self.add_query(table, "queries", &name, &remark, table.select(&fields)))
    }

    /// Adds a flow, unless the user has one between its ends. Returns whether it did.
    fn add_flow(&mut self, [from, to]: &[FlowEnd; 2], labels: [&str; 2], remark: &str, keys: &str) -> bool {
        let keys = format!("from = {}\nto = {}\n{keys}", text(&from.to_string()), text(&to.to_string()));
        let is_new =
            self.plan.flows.iter().all(|flow| (&flow.from, &flow.to) != (from, to)) && self.flows.insert(keys.clone());
        if is_new {
            self.document.add_flow(remark, &keys);
            self.subjects.push([format!("{from} to {to}"), labels[1].to_owned(), labels[0].to_owned()]);
        }
        self.has_flow = true;
        is_new
    }

    fn add_link(&mut self, way: &Way<'_>, link: &Link<'a>, ends: [FlowEnd; 2], ways: &[Way<'_>]) {
        let [(from, reader), (to, _)] = link.ends;
        let owned = Vec::from_iter(ways.iter().flat_map(|way| &way.stops).flat_map(|stop| stop.entries.concat()));
        let has_other_outputs = link.unmatched(1).iter().any(|entry| !owned.iter().any(|it| std::ptr::eq(*it, *entry)));
        let remark = format!(
            "Learned: each of {} got from {} to {} ({}), found by its `{}`.{}",
            counted(way.input_count(), "input"),
            from.label,
            to.label,
            self.amount(to),
            reader.field,
            if has_other_outputs { " Others write there too, so see `allow`." } else { "" }
        );
        if self.add_flow(&ends, [&from.label, &to.label], &remark, &link.keys(way)) && has_other_outputs {
            self.document.allow(&format!("flow/unexpected/{}/{}", ends[0], ends[1]));
        }
        let own = Vec::from_iter(self.plan.flows.iter().filter(|flow| [&flow.from, &flow.to] == ends.each_ref()));
        if !own.is_empty() && own.iter().all(|flow| link.is_stricter_than(flow)) {
            let reason = "checks less than a learned one would; remove it and learn again";
            self.partly_covered.push(format!("{}: your flow {} {reason}", to.label, own[0].name()));
        }
        if let Some(count @ 2..) = to.count().filter(|_| to.has_rows()) {
            self.partly_covered
                .push(format!("{}: each input left {count} rows, and the flow requires only one", to.label));
        }
        self.covered.push(to.place);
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

    /// Returns the stop's part of the way.
    fn add_final_values(&mut self, plan: &Plan, way: &Way<'_>, stop: &Stop<'_>, rejected: &Rejected) -> String {
        let Some(table) = Table::of(plan, stop.place) else { return stop.label.clone() };
        let mut details = vec![self.amount(stop)];
        for it in final_values(way, stop) {
            let (field, state) = (leaf(it.field), format!("{} \"{}\"", leaf(it.field), it.value));
            let label = format!("{}.{field}", stop.label);
            let Some(query) = table.check(&it).filter(|_| !rejected.contains_key(&label)) else { continue };
            let remark =
                format!("Learned: the rows of all {} ended with {state}.", counted(way.input_count(), "input"));
            let name = self.add_query(table, "checks", &format!("{}_{field}", stop.place.name), &remark, query);
            self.subjects.push([name, label, stop.label.clone()]);
            details.push(state);
        }
        format!("{} ({})", stop.label, details.join(", "))
    }

    /// Compares a total with the inputs' rows if they are in its database, and otherwise with the inputs. Returns its part of the way.
    fn add_total(
        &mut self,
        plan: &Plan,
        way: &Way<'_>,
        links: &[Link<'_>],
        total: &Total<'a>,
        rejected: &Rejected,
    ) -> Option<String> {
        let (table, place, field) = (Table::of(plan, total.place)?, way::label(plan, total.place), leaf(total.field));
        let label = Some(format!("{place}.{field}")).filter(|label| !rejected.contains_key(label))?;
        let (name, inputs) = (format!("{}_{field}", total.place.name), way.input_count());
        let remark = format!(
            "Learned: the sum of {label} began at {}, and moved by {} for each of {inputs} inputs.",
            total.initial, total.amount
        );
        let compare = |stop: &Stop<'_>| {
            table.compare(total, Table::of(plan, stop.place)?, stop.place.entries.len().checked_sub(inputs)?)
        };
        if let Some(query) =
            links.iter().rev().map(|link| link.ends[1].0).filter(|it| it.count() == Some(1)).find_map(compare)
        {
            let name = self.add_query(table, "checks", &name, &remark, query);
            self.subjects.push([name, label, String::new()]);
        } else {
            let rows = self.add_query(
                table,
                "queries",
                &name,
                "Learned: one row for each time that the sum has moved.",
                table.count(total)?,
            );
            let ends = [self.end(plan, &way.stops[0], &[]), FlowEnd::Facts(rows)];
            let per = if way.stops[0].place.kind == PlaceKind::Facts { "per = \"request\"" } else { "" };
            let keys = format!("by = {{ pattern = \"^()\" }}\ntimes = \"exactly-once\"\n{per}");
            self.add_flow(&ends, ["", &label], &format!("{remark} With an empty id, the counts are compared."), &keys);
        }
        self.covered.push(total.place);
        Some(format!("{place} ({field} {:+})", total.amount))
    }
}
