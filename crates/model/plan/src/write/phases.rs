//! Writes `[phases]`.

use crate::keys::{ToToml, Writer};
use crate::tables::phases::{keys, settle};
use crate::values::toml::text;
use crate::{Core, Phases, Plan};

pub(super) fn write(out: &mut Writer, plan: &Plan) {
    let phases = &plan.phases;
    out.header("phases");
    out.keys(phases, &[keys::WARMUP, keys::CHAOS]);
    match &phases.core {
        Core::All => {}
        Core::Random => write_settle_table(out, phases, text("random")),
        Core::Nodes(names) => write_settle_table(out, phases, names.to_toml()),
    }
    if !plan.has_application() {
        out.omit(keys::EXTENSION);
    }
    out.fields(phases);
}

fn write_settle_table(out: &mut Writer, phases: &Phases, core: String) {
    let table = super::inline("phases.settle", |out| {
        out.key(settle::FOR, &phases.settle);
        out.literal(settle::CORE, core);
    });
    out.literal(keys::SETTLE, table);
}
