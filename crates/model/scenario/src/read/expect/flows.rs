//! Reads `expect.flows`.

use plan::diagnostic::unknown;
use plan::keys::TypedKey;
use plan::matching::{Field, Filter, Part, ValueCheck};
use plan::tables::flow::keys;
use plan::{Flow, FlowEnd, FlowKey, Problem, Times, limits};

use super::matching::{self, BY_HELP};
use crate::names::rules::check_name;
use crate::read::fields::ReadKey;
use crate::read::reader::Reader;
use crate::syntax::document::Item;
use crate::syntax::document::Node;
use crate::table::Table;
use crate::table::report::Report;
use crate::table::values::{Read, Spanned};

impl ReadKey for Vec<Flow> {
    fn read_key(reader: &mut Reader, expect: &mut Table<'_>, key: &TypedKey<Self>, _: &Item) -> Option<Self> {
        let tables = expect.limited_tables(key, "flows", limits::FLOWS, &mut reader.report);
        let mut flows = Vec::new();
        for table in tables {
            let span = table.span;
            reader.record_location(format!("expect.flows.{}", flows.len()), span);
            let Some(flow) = flow(reader, table) else { continue };
            if flows.contains(&flow) {
                reader.report.error(span, Problem::new("duplicate flow"));
            }
            flows.push(flow);
        }
        Some(flows)
    }
}

fn flow(reader: &mut Reader, mut table: Table<'_>) -> Option<Flow> {
    let mut flow: Flow = reader.section(&mut table);
    let has_from = table.gives(keys::FROM);
    let to = destinations(reader, &mut table);
    let parts = match table.entry(keys::BY) {
        Some(by) => to.as_ref().and_then(|to| matching::parts(&by.item, to.len(), &mut reader.report)),
        None if table.has(keys::AGGREGATES) => to.as_ref().map(|to| vec![Part::of_all(); 1 + to.len()]),
        None => reader.report.check(table.span, Err(Problem::with_help("`by` is missing in a flow", BY_HELP))),
    };
    let values = table.entry(keys::VALUES).map(|entry| matching::value_checks(&entry.item, &mut reader.report));
    let formulas = formulas(&mut table, &mut reader.report);
    if table.has(keys::AGGREGATES) && !table.has(keys::TIMES) {
        flow.times = Times::ExactlyOnce;
    }
    check_senders(reader, &table, &flow.sent_by);
    // A flow from a caller's requests to themselves checks the values of the responses.
    let checks_responses =
        values.as_ref().is_some_and(|it| !it.is_empty()) && to.as_ref().is_some_and(|it| it.len() == 1);
    if !checks_responses && has_from && to.iter().flatten().any(|to| *to == flow.from) {
        let problem = Problem::new("`from` and `to` are the same, so the flow would check nothing");
        reader.report.error(table.value_span(keys::TO), problem);
    }
    table.finish(&mut reader.report);
    if !has_from {
        return None;
    }
    let mut to = to?;
    let parts = parts?;
    flow.to = to.remove(0);
    flow.alternatives = to;
    flow.by = if let Field::Content(key) = &parts[0].field { key.clone() } else { FlowKey::Value };
    if parts.iter().any(|part| *part != Part::from(flow.by.clone())) {
        flow.parts = parts;
    }
    flow.values = [values.unwrap_or_default(), formulas.checks].concat();
    flow.initial_values = formulas.initial_values;
    Some(flow)
}

fn check_senders(reader: &mut Reader, table: &Table<'_>, senders: &[String]) {
    let span = table.value_span(keys::SENT_BY);
    if !senders.is_empty() && !reader.plan.has_programs() {
        let help = "remove it, or select the inputs with `where`";
        reader.report.error(span, Problem::with_help("`sent_by` needs a service with a `command`", help));
    }
    let sources: Vec<&str> = reader.plan.input_sources().map(String::as_str).collect();
    for sender in senders.iter().filter(|sender| !sources.contains(&sender.as_str())) {
        reader.report.error(span, unknown("built-in producer or caller", sender, sources.iter().copied()));
    }
}

/// Reads `same_in_repeats` and `aggregates`.
fn formulas(table: &mut Table<'_>, report: &mut Report) -> matching::Formulas {
    let fields: Vec<Field> = table.optional(keys::SAME_IN_REPEATS.name(), report).unwrap_or_default();
    let Some(aggregates) = table.entry(keys::AGGREGATES) else {
        return matching::Formulas {
            checks: fields.into_iter().map(ValueCheck::Same).collect(),
            initial_values: Vec::new(),
        };
    };
    let of_single_outputs =
        [keys::VALUES.name(), keys::SAME_IN_REPEATS.name(), keys::ORDER.name(), keys::WITHIN.name()];
    for key in of_single_outputs {
        if table.has(key) {
            let message = format!("`{key}` needs an output for each input, and a flow with `aggregates` has none");
            report.error(table.key_span(key), Problem::with_help(message, "move it to a flow of its own"));
        }
    }
    matching::aggregates(&aggregates.item, report)
}

impl ReadKey for Vec<Filter> {
    fn read_key(reader: &mut Reader, _: &mut Table<'_>, key: &TypedKey<Self>, item: &Item) -> Option<Self> {
        Some(matching::filters(item, key.name(), &mut reader.report))
    }
}

impl ReadKey for FlowEnd {
    fn read_key(reader: &mut Reader, _: &mut Table<'_>, _: &TypedKey<Self>, item: &Item) -> Option<Self> {
        let text = Spanned::read(item, &mut reader.report)?;
        end_at(reader, &text)
    }
}

/// Reads `to`, which is one place or a list of alternatives.
fn destinations(reader: &mut Reader, table: &mut Table<'_>) -> Option<Vec<FlowEnd>> {
    let names: Vec<Spanned<String>> = match table.entry(keys::TO).map(|entry| &entry.item.node) {
        Some(Node::Array(_)) => table.required(keys::TO.name(), &mut reader.report)?,
        _ => vec![table.required_spanned(keys::TO, &mut reader.report)?],
    };
    if !(1..=limits::FLOWS).contains(&names.len()) {
        let problem = Problem::new(format!("`to` must list between 1 and {} places", limits::FLOWS));
        return reader.report.check(table.value_span(keys::TO), Err(problem));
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
    if reader.names.facts.contains(fact) || !reader.plan.has_programs() {
        return Ok(());
    }
    let problem = unknown("fact", fact, reader.names.facts.iter().map(String::as_str));
    let help = || format!("add facts = {{ {fact} = '{fact} (\\S+)' }} beside `command`, to find it in the output");
    Err(Problem { help: problem.help.or_else(|| Some(help())), ..problem })
}
