//! Reads `expect.flows`.

use super::limit;
use crate::diagnostic::unknown;
use crate::read::Reader;
use crate::read::clients::check_name;
use crate::read::faults::one_of;
use crate::table::{Spanned, Table};
use crate::{Flow, FlowEnd, FlowKey, Problem, Times, limits};

const BY_HELP: &str =
    "name the part that an input and its output share: by = \"key\", \"value\" or a JSON field such as \"order.id\"";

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
    let [from, to] = ["from", "to"].map(|key| {
        let Spanned { value, span } = table.required::<Spanned<String>>(key, &mut reader.report)?;
        let end = end(reader, &value);
        reader.report.check(span, end)
    });
    let by = match table.optional::<String>("by", &mut reader.report) {
        Some(by) => reader.report.check(table.value_span("by"), key(&by)),
        None if table.has("by") => None,
        None => reader.report.check(table.span, Err(Problem::with_help("`by` is missing in a flow", BY_HELP))),
    };
    let times = match table.entry("times") {
        Some(entry) => one_of(&entry.item, "value for `times`", &Times::NAMES, &mut reader.report),
        None => Some(Times::AtLeastOnce),
    };
    if from.is_some() && from == to {
        let problem = Problem::new("`from` and `to` are the same, so the flow would check nothing");
        reader.report.error(table.value_span("to"), problem);
    }
    table.finish(&mut reader.report);
    Some(Flow::new(from?, to?, by?, times?))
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

fn key(text: &str) -> Result<FlowKey, Problem> {
    match text {
        "key" => Ok(FlowKey::Key),
        "value" => Ok(FlowKey::Value),
        _ => {
            // A leading dot, as in jq and JSONPath, distinguishes the fields `key` and `value` from the words above.
            let path = text.strip_prefix("$.").or_else(|| text.strip_prefix('.')).unwrap_or(text);
            let names: Vec<String> = path.split('.').map(str::to_owned).collect();
            match names.iter().any(|name| name.is_empty() || name.contains(['[', ']', '*'])) {
                true => Err(Problem::with_help(format!("`{text}` is not the path of a JSON field"), BY_HELP)),
                false => Ok(FlowKey::Field(names)),
            }
        }
    }
}
