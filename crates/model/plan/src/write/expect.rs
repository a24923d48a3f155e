//! Writes `[expect]` with its flows.

use super::inline;
use crate::keys::{ToToml, Writer};
use crate::tables::expect::keys;
use crate::tables::flow;
use crate::values::toml::quoted;
use crate::{Eventually, Expect, Flow, FlowEnd, Reference};

pub(super) fn write(out: &mut Writer, expect: &Expect) {
    out.header("expect");
    out.fields_except(expect, &[keys::FLOWS, keys::REFERENCE, keys::SCHEMAS]);
    out.fields(expect);
}

impl ToToml for Eventually {
    fn to_toml(&self) -> String {
        inline("expect.eventually", |out| out.fields(self))
    }
}

impl ToToml for Reference {
    fn to_toml(&self) -> String {
        inline("expect.reference", |out| out.fields(self))
    }
}

impl ToToml for FlowEnd {
    fn to_toml(&self) -> String {
        quoted(self)
    }
}

impl ToToml for Flow {
    const HAS_OWN_LINE: bool = true;

    fn to_toml(&self) -> String {
        inline("expect.flows", |out| write_flow(out, self))
    }
}

fn write_flow(out: &mut Writer, flow: &Flow) {
    out.keys(flow, &[flow::keys::FROM]);
    if flow.alternatives.is_empty() {
        out.literal(flow::keys::TO, flow.to.to_toml());
    } else {
        out.literal(flow::keys::TO, Vec::from_iter(flow.destinations().cloned()).to_toml());
    }
    out.literal(flow::keys::BY, flow.by_to_toml());
    out.keys(flow, &[flow::keys::TIMES, flow::keys::PER, flow::keys::ORDER, flow::keys::WITHIN]);
    out.fields(flow);
    out.literal(flow::keys::VALUES, flow.values_to_toml());
    out.literal(flow::keys::SAME_IN_REPEATS, flow.same_in_repeats_to_toml());
    out.literal(flow::keys::AGGREGATES, flow.aggregates_to_toml());
}
