//! Writes `[[fault]]`, `[[reseed]]` and `[[note]]`.

use crate::fault::{ParameterValue, step};
use crate::keys::{ToToml, Writer};
use crate::tables::fault::{keys, trigger};
use crate::tables::{note, reseed};
use crate::values::toml::{quoted, string_array, text};
use crate::{AtStep, Fault, Plan, Selector, Trigger};

pub(super) fn write(out: &mut Writer, plan: &Plan) {
    for fault in &plan.faults {
        write_fault(out, plan, fault);
    }
    for reseed in &plan.reseeds {
        out.header("reseed");
        out.key(reseed::keys::AT, &reseed.at);
        out.fields(reseed);
    }
    for note in &plan.notes {
        out.header("note");
        write_trigger(out, &note.trigger);
        out.key(note::keys::TEXT, &note.text);
    }
}

fn write_fault(out: &mut Writer, plan: &Plan, fault: &Fault) {
    out.header("fault");
    out.key(keys::ID, &fault.id);
    write_trigger(out, &fault.trigger);
    if let Some(step) = &fault.step {
        out.literal(keys::STEP, out.inline("fault.step", |out| write_step(out, step)));
    }
    out.literal(keys::KIND, text(fault.kind.name()));
    for (name, value) in fault.kind.values() {
        out.entry(name, Some(parameter(&value)));
    }
    out.optional(keys::UPGRADE_TO, plan.original.upgrades.get(&fault.id));
    out.key(keys::OPTIONAL, &fault.optional);
    out.optional(keys::MAX_DOWN, fault.max_down.as_ref());
}

fn write_trigger(out: &mut Writer, trigger: &Trigger) {
    match trigger {
        Trigger::At(at) => out.key(trigger::AT, at),
        Trigger::When { condition, after } => {
            out.key(trigger::WHEN, condition);
            out.key(trigger::AFTER, after);
        }
    }
}

fn write_step(out: &mut Writer, step: &AtStep) {
    let side = if step.is_before { step::keys::BEFORE } else { step::keys::AFTER };
    out.key(step::keys::SERVICE, &step.service);
    out.key(side, &step.name);
    out.fields(step);
}

fn parameter(value: &ParameterValue) -> String {
    match value {
        ParameterValue::Selector(value) => selector(value),
        ParameterValue::Duration(value) => quoted(value),
        ParameterValue::Latency(value) => value.to_toml(),
        ParameterValue::Direction(value) => quoted(value),
        ParameterValue::Keep(value) => quoted(value),
        ParameterValue::Until(value) => quoted(value),
        ParameterValue::Condition(value) => quoted(value),
        ParameterValue::Count(value) => value.to_string(),
        ParameterValue::Counts(values) => format!("{values:?}"),
        ParameterValue::Boolean(value) => value.to_string(),
        ParameterValue::Ratio(value) => quoted(value),
        ParameterValue::Bandwidth(value) => quoted(value),
        ParameterValue::Text(value) => text(value),
        ParameterValue::Partition((topic, index)) => text(&format!("{topic}/{index}")),
        ParameterValue::Settings(config) => config.to_toml(),
    }
}

fn selector(selector: &Selector) -> String {
    match selector {
        Selector::List(parts) => string_array(&parts.iter().map(ToString::to_string).collect::<Vec<_>>()),
        one => quoted(one),
    }
}
