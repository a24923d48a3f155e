//! Writes `[phases]`.

use crate::keys::{ToToml, Writer};
use crate::tables::phases::{keys, settle};
use crate::values::toml::text;
use crate::{Core, Plan};

pub(super) fn write(out: &mut Writer, plan: &Plan) {
    out.header("phases");
    out.fields(&plan.phases);
    match &plan.core {
        Core::All => out.key(keys::SETTLE, &plan.phases.settle),
        Core::Random => write_settle_table(out, plan, text("random")),
        Core::Nodes(names) => write_settle_table(out, plan, names.to_toml()),
    }
    out.key(keys::ENDS_EARLY, &plan.ends_early);
    out.optional(keys::PROGRAMS_START, plan.programs_start.as_ref());
    out.optional(keys::INPUTS_START, plan.inputs_start.as_ref());
    if let Some((pause, resume)) = &plan.inputs_pause {
        out.key(keys::INPUTS_PAUSE, pause);
        out.key(keys::INPUTS_RESUME, resume);
    }
    out.optional(keys::INPUTS_STOP, plan.inputs_stop.as_ref());
    out.key(keys::ODD_INPUTS, &plan.sends_odd_inputs);
    out.optional(keys::RESTART_GRID, plan.restart_grid.as_ref());
    out.optional(keys::RESTART_BACKOFF, plan.restart_backoff.as_ref());
    out.optional(keys::RESTART_LIMIT, plan.restart_limit.as_ref());
    out.optional(keys::WARMUPS, plan.warmups.as_ref());
    if plan.has_application() {
        out.optional(keys::EXTENSION, plan.extension.as_ref());
    }
}

fn write_settle_table(out: &mut Writer, plan: &Plan, core: String) {
    let table = out.inline("phases.settle", |out| {
        out.key(settle::FOR, &plan.phases.settle);
        out.literal(settle::CORE, core);
    });
    out.literal(keys::SETTLE, table);
}
