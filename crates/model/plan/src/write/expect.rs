//! Writes `[expect]` with its flows.

use crate::keys::Writer;
use crate::tables::expect::{eventually, keys};
use crate::tables::flow;
use crate::values::toml::{multiline_array, quoted, string_array};
use crate::{Eventually, Expect, Flow};

pub(super) fn write(out: &mut Writer, expect: &Expect) {
    out.header("expect");
    out.key(keys::ALWAYS, &expect.always);
    out.key(keys::NEVER, &expect.never);
    out.key(keys::SOMETIMES, &expect.sometimes);
    out.key(keys::ALLOW, &expect.allow);
    let entries: Vec<String> = expect
        .eventually
        .iter()
        .map(|entry| out.inline("expect.eventually", |out| write_eventually(out, entry)))
        .collect();
    out.literal(keys::EVENTUALLY, format!("[{}]", entries.join(", ")));
    out.key(keys::VIOLATION, &expect.violation);
    out.fields(expect);
    if !expect.flows.is_empty() {
        let flows = expect.flows.iter().map(|flow| out.inline("expect.flows", |out| write_flow(out, flow)));
        out.literal(keys::FLOWS, multiline_array(flows));
    }
    if let Some(reference) = &expect.reference {
        let table = out.inline("expect.reference", |out| out.fields(reference));
        out.literal(keys::REFERENCE, table);
    }
    if !expect.schemas.is_empty() {
        let entry = |(name, schema)| format!("{} = {}", super::key(name), super::input::schema(schema));
        let entries: Vec<String> = expect.schemas.iter().map(|(name, schema)| entry((name.as_str(), schema))).collect();
        out.literal(keys::SCHEMAS, format!("{{ {} }}", entries.join(", ")));
    }
}

fn write_eventually(out: &mut Writer, entry: &Eventually) {
    out.key(eventually::THAT, &entry.that);
    out.key(eventually::WITHIN, &entry.within);
}

fn write_flow(out: &mut Writer, flow: &Flow) {
    out.literal(flow::keys::FROM, quoted(&flow.from));
    if flow.alternatives.is_empty() {
        out.literal(flow::keys::TO, quoted(&flow.to));
    } else {
        let destinations: Vec<String> = flow.destinations().map(ToString::to_string).collect();
        out.literal(flow::keys::TO, string_array(&destinations));
    }
    out.literal(flow::keys::BY, flow.by_to_toml());
    out.key(flow::keys::TIMES, &flow.times);
    out.key(flow::keys::PER, &flow.per);
    out.optional(flow::keys::ORDER, flow.order.as_ref());
    out.fields(flow);
    out.literal(flow::keys::WHERE, flow.where_to_toml());
    out.literal(flow::keys::WHERE_OUTPUT, flow.where_output_to_toml());
    out.literal(flow::keys::VALUES, flow.values_to_toml());
    out.literal(flow::keys::SAME_IN_REPEATS, flow.same_in_repeats_to_toml());
    out.literal(flow::keys::AGGREGATES, flow.aggregates_to_toml());
}
