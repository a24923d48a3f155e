//! Reads the `step` of a fault.

use plan::diagnostic::unknown;
use plan::fault;
use plan::fault::step::keys;
use plan::keys::TypedKey;
use plan::{AtStep, FaultKind, FaultType, Problem, Selector};

use super::fields::ReadKey;
use super::reader::Reader;
use crate::syntax::document::Item;
use crate::table::Table;

impl ReadKey for Option<AtStep> {
    fn read_key(reader: &mut Reader, fault: &mut Table<'_>, _: &TypedKey<Self>, _: &Item) -> Option<Self> {
        Some(step(reader, fault))
    }
}

fn step(reader: &mut Reader, fault: &mut Table<'_>) -> Option<AtStep> {
    let mut table = fault.table(fault::keys::STEP, &mut reader.report)?;
    if fault.has(fault::trigger::WHEN) {
        reader
            .report
            .error(fault.key_span(fault::trigger::WHEN), Problem::new("`step` and `when` are mutually exclusive"));
    }
    let mut step: AtStep = reader.section(&mut table);
    let service = table.given(keys::SERVICE, &step.service);
    if let Some(service) = service.as_ref().filter(|it| reader.plan.program(&it.value).is_none()) {
        let programs = reader.plan.programs().map(|program| program.service.as_str());
        reader.report.error(service.span, unknown("service with a `command`", &service.value, programs));
    }
    let [before, after] = [keys::BEFORE, keys::AFTER].map(|key| table.optional(key, &mut reader.report));
    if table.has(keys::BEFORE) == table.has(keys::AFTER) {
        let help = "give one of them the step's name, as `odradek sweep FILE --crash-points` lists it";
        reader.report.error(table.span, Problem::with_help("a step needs either `before` or `after`", help));
    }
    if step.nth == 0 {
        reader.report.error(table.value_span(keys::NTH), Problem::new("`nth` must be at least 1"));
    }

    let kind = fault.entry(fault::keys::KIND).and_then(|entry| entry.item.text());
    let on_connection = [FaultType::ResetConnections, FaultType::StallConnection].map(FaultType::name);
    if let Some(kind) = kind.filter(|kind| step.stall.is_some() && on_connection.contains(kind)) {
        let problem = Problem::with_help(format!("`{kind}` cannot follow a `stall`"), "remove `stall`");
        reader.report.error(table.key_span(keys::STALL), problem);
    }
    table.finish(&mut reader.report);
    service?;
    step.is_before = before.is_some();
    step.name = before.or(after)?;
    Some(step)
}

/// Refuses a fault that lacks something that it needs, such as a step or a program.
pub(super) fn check_prerequisites(reader: &Reader, kind: &FaultKind, has_step: bool) -> Result<(), Problem> {
    let (targets, other_side) = kind.selectors();
    let uses_peer = other_side.into_iter().chain([targets]).any(|it| reader.names.uses(it, Selector::is_peer));
    let needs_step = |subject: &str| {
        let help = format!("add step = {{ service = \"NAME\", before = \"{}\" }}", AtStep::ANY_REQUEST);
        Err(Problem::with_help(format!("`{subject}` requires `step`"), help))
    };
    match kind {
        FaultKind::StallConnection { .. } if !has_step => needs_step(kind.name()),
        FaultKind::ErrorResponse { .. } if !reader.plan.has_programs() && reader.names.callers.is_empty() => {
            let help = "built-in clients get their errors from faults of the brokers, such as `crash`";
            Err(Problem::with_help("`error-response` needs a caller, or a service with a `command`", help))
        }
        FaultKind::LockTables { .. } if reader.names.servers.is_empty() => Err(Problem::with_help(
            "`lock-tables` needs a server",
            "add a [[server]] with the preset \"postgres\" or \"mysql\"",
        )),
        FaultKind::AddBroker { node } => check_added_broker(reader, node),
        FaultKind::DropIdle { idle, .. } if idle.nanos() == 0 => {
            Err(Problem::with_help("`idle` must be above 0s", "use `partition` to drop all frames"))
        }
        _ if uses_peer && !has_step => needs_step("peer"),
        _ => Ok(()),
    }
}

/// A broker that is added must be known before the run, and nothing may need it at the start.
fn check_added_broker(reader: &Reader, node: &Selector) -> Result<(), Problem> {
    let cluster = reader.plan.machines();
    let is_named = |id: &u32| *node == Selector::Node(format!("broker-{id}"));
    let Some(id) = (1..=cluster.brokers).find(is_named) else {
        let help = "count the new broker in `brokers`, and write for example node = \"broker-4\"";
        return Err(Problem::with_help("`add-broker` needs the name of one broker", help));
    };
    let quorum = reader.plan.quorum();
    if quorum.combined && id <= quorum.controllers {
        let help = format!("add a broker whose id is above {}", quorum.controllers);
        return Err(Problem::with_help(format!("broker-{id} is a controller, and the quorum cannot change"), help));
    }
    for topic in reader.plan.topics() {
        if topic.replication == cluster.brokers || topic.assignment.iter().flatten().any(|it| it.contains(&id)) {
            let message = format!("topic `{}` needs broker-{id}, which does not run at the start", topic.name);
            let help = "count the new broker in `brokers`, and leave it out of `replication` and `assignment`";
            return Err(Problem::with_help(message, help));
        }
    }
    Ok(())
}
