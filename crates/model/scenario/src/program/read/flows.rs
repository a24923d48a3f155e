//! Reads `expect.flows`.

use plan::matching::{Field, Part, Per};

use super::limit;
use super::matching::{self, BY_HELP};
use crate::diagnostic::unknown;
use crate::document::Node;
use crate::read::Reader;
use crate::read::clients::check_name;
use crate::read::faults::one_of;
use crate::table::{Spanned, Table};
use crate::{Flow, FlowEnd, FlowKey, Problem, Times, limits};

pub(crate) fn flows(reader: &mut Reader, expect: &mut Table<'_>) -> Vec<Flow> {
    let tables = expect.tables("flows", &mut reader.report);
    let mut flows = Vec::new();
    for table in limit(reader, tables, "flows", limits::FLOWS) {
        let span = table.span;
        reader.record_location(format!("expect.flows.{}", flows.len()), span);
        let Some(flow) = flow(reader, table) else { continue };
        if flows.contains(&flow) {
            reader.report.error(span, Problem::new("duplicate flow"));
        }
        flows.push(flow);
    }
    flows
}

fn flow(reader: &mut Reader, mut table: Table<'_>) -> Option<Flow> {
    let from = table.required::<Spanned<String>>("from", &mut reader.report);
    let from = from.and_then(|from| end_at(reader, &from));
    let to = destinations(reader, &mut table);
    let parts = match table.entry("by") {
        Some(by) => to.as_ref().and_then(|to| matching::parts(&by.item, to.len(), &mut reader.report)),
        None => reader.report.check(table.span, Err(Problem::with_help("`by` is missing in a flow", BY_HELP))),
    };
    let [filters, output_filters] = ["where", "where_output"]
        .map(|key| table.entry(key).map(|it| matching::filters(&it.item, key, &mut reader.report)).unwrap_or_default());
    let values = table.entry("values").map(|it| matching::value_checks(&it.item, &mut reader.report));
    let times = match table.entry("times") {
        Some(entry) => one_of(&entry.item, "value for `times`", &Times::NAMES, &mut reader.report),
        None => Some(Times::AtLeastOnce),
    };
    let within = table.optional("within", &mut reader.report);
    let order = table.optional("order", &mut reader.report);
    let per = table.entry("per").and_then(|it| one_of(&it.item, "value for `per`", &Per::NAMES, &mut reader.report));
    // A flow from a caller's requests to themselves checks the values of the responses.
    let checks_responses =
        values.as_ref().is_some_and(|it| !it.is_empty()) && to.as_ref().is_some_and(|it| it.len() == 1);
    if !checks_responses && to.iter().flatten().any(|to| from.as_ref() == Some(to)) {
        let problem = Problem::new("`from` and `to` are the same, so the flow would check nothing");
        reader.report.error(table.value_span("to"), problem);
    }
    table.finish(&mut reader.report);
    let (mut to, parts) = (to?, parts?);
    let by = if let Field::Content(key) = &parts[0].field { key.clone() } else { FlowKey::Value };
    let is_by_enough = parts.iter().all(|part| *part == Part::from(by.clone()));
    let mut flow = Flow::new(from?, to.remove(0), by, times?);
    flow.per = per.unwrap_or(flow.per);
    (flow.alternatives, flow.parts, flow.filters) = (to, if is_by_enough { Vec::new() } else { parts }, filters);
    (flow.within, flow.order) = (within, order);
    (flow.output_filters, flow.values) = (output_filters, values.unwrap_or_default());
    Some(flow)
}

/// Reads `to`, which is one place or a list of alternatives.
fn destinations(reader: &mut Reader, table: &mut Table<'_>) -> Option<Vec<FlowEnd>> {
    let names: Vec<Spanned<String>> = match table.entry("to").map(|entry| &entry.item.node) {
        Some(Node::Array(_)) => table.required("to", &mut reader.report)?,
        _ => vec![table.required("to", &mut reader.report)?],
    };
    if !(1..=limits::FLOWS).contains(&names.len()) {
        let problem = Problem::new(format!("`to` must list between 1 and {} places", limits::FLOWS));
        return reader.report.check(table.value_span("to"), Err(problem));
    }
    let mut ends = Vec::new();
    for name in &names {
        let end = end_at(reader, name);
        if end.is_some() && ends.contains(&end) {
            reader.report.error(name.span, Problem::new(format!("`to` lists `{}` twice", name.value)));
        }
        ends.push(end);
    }
    ends.into_iter().collect()
}

fn end_at(reader: &mut Reader, text: &Spanned<String>) -> Option<FlowEnd> {
    let end = end(reader, &text.value);
    reader.report.check(text.span, end)
}

fn end(reader: &Reader, text: &str) -> Result<FlowEnd, Problem> {
    if let Some(fact) = text.strip_prefix("fact(").and_then(|rest| rest.strip_suffix(')')).map(str::trim) {
        return check_fact(reader, fact).map(|()| FlowEnd::Facts(fact.to_owned()));
    }
    let names = &reader.names;
    let result = names.dialect.check_flow_end(names, text);
    result.map(|()| FlowEnd::Messages(text.to_owned())).map_err(|problem| match names.facts.contains(text) {
        true => Problem::with_help(problem.message, format!("that is a fact: write \"fact({text})\"")),
        false => problem,
    })
}

fn check_fact(reader: &Reader, fact: &str) -> Result<(), Problem> {
    check_name(fact)?;
    // A service in Rust reports facts that the scenario does not declare. Such a scenario has no program.
    if reader.names.facts.contains(fact) || reader.programs.is_empty() {
        return Ok(());
    }
    let problem = unknown("fact", fact, reader.names.facts.iter().map(String::as_str));
    let help = || format!("add facts = {{ {fact} = '{fact} (\\S+)' }} beside `command`, to find it in the output");
    Err(Problem { help: problem.help.or_else(|| Some(help())), ..problem })
}
