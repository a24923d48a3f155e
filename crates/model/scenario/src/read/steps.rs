//! Reads the `step` of a fault.

use super::Reader;
use crate::diagnostic::unknown;
use crate::table::{Spanned, Table};
use crate::{AtStep, FaultKind, FaultType, Problem, Selector};

pub(super) fn step(reader: &mut Reader, fault: &mut Table<'_>) -> Option<AtStep> {
    let mut table = fault.table("step", &mut reader.report)?;
    if fault.has("when") {
        reader.report.error(fault.key_span("when"), Problem::new("`step` and `when` are mutually exclusive"));
    }
    let service = table.required::<Spanned<String>>("service", &mut reader.report);
    if let Some(service) = service.as_ref().filter(|it| reader.program(&it.value).is_none()) {
        let programs = reader.programs.iter().map(|program| program.service.as_str());
        reader.report.error(service.span, unknown("service with a `command`", &service.value, programs));
    }
    let [before, after] = ["before", "after"].map(|key| table.optional::<String>(key, &mut reader.report));
    if table.has("before") == table.has("after") {
        let help = "give one of them the step's name, as `odradek sweep FILE --crash-points` lists it";
        reader.report.error(table.span, Problem::with_help("a step needs either `before` or `after`", help));
    }
    let nth = table.optional::<u32>("nth", &mut reader.report).unwrap_or(1);
    if nth == 0 {
        reader.report.error(table.value_span("nth"), Problem::new("`nth` must be at least 1"));
    }
    let stall = super::clients::delay(reader, &mut table, "stall");
    let kind = fault.entry("kind").and_then(|entry| entry.item.text());
    let on_connection = [FaultType::ResetConnections, FaultType::StallConnection].map(FaultType::name);
    if let Some(kind) = kind.filter(|kind| stall.is_some() && on_connection.contains(kind)) {
        let problem = Problem::with_help(format!("`{kind}` cannot follow a `stall`"), "remove `stall`");
        reader.report.error(table.key_span("stall"), problem);
    }
    table.finish(&mut reader.report);
    let is_before = before.is_some();
    let mut step = AtStep::new(service?.value, before.or(after)?, is_before, nth);
    step.stall = stall;
    Some(step)
}

/// Refuses a fault that needs a step or a program, and has none.
pub(super) fn check_prerequisites(reader: &Reader, kind: &FaultKind, has_step: bool) -> Result<(), Problem> {
    let (targets, other_side) = kind.selectors();
    let uses_peer = other_side.into_iter().chain([targets]).any(|it| reader.names.uses(it, Selector::is_peer));
    let needs_step = |subject: &str| {
        let help = format!("add step = {{ service = \"NAME\", before = \"{}\" }}", AtStep::ANY_REQUEST);
        Err(Problem::with_help(format!("`{subject}` requires `step`"), help))
    };
    match kind {
        FaultKind::StallConnection { .. } if !has_step => needs_step(kind.name()),
        FaultKind::ErrorResponse { .. } if reader.programs.is_empty() && reader.names.callers.is_empty() => {
            let help = "built-in clients get their errors from faults of the brokers, such as `crash`";
            Err(Problem::with_help("`error-response` needs a caller, or a service with a `command`", help))
        }
        _ if uses_peer && !has_step => needs_step("peer"),
        _ => Ok(()),
    }
}
