//! Reads `[phases]`.

use plan::keys::{Section, TypedKey};
use plan::tables::phases::{keys, settle};
use plan::{Core, Duration, Phases, Problem, limits};

use super::faults::check_within_chaos;
use super::reader::Reader;
use crate::syntax::document::Item;
use crate::syntax::span::Span;
use crate::table::Table;

/// The longest `restart_grid`.
const MAX_GRID: Duration = Duration::from_secs(60);

/// The keys with which the help for an unknown key begins.
const FIRST_IN_HELP: &[&str] = &[
    keys::WARMUP.name(),
    keys::CHAOS.name(),
    keys::SETTLE.name(),
    keys::ENDS_EARLY.name(),
    keys::ODD_INPUTS.name(),
    keys::PROGRAMS_START.name(),
    keys::INPUTS_START.name(),
    keys::INPUTS_STOP.name(),
];

/// Reads the table, after the cluster and the programs.
pub(super) fn phases(reader: &mut Reader, root: &mut Table<'_>, document: &Item) -> Phases {
    // A condition of `never` is pending until the end of the run.
    let has_never = document.get("expect").is_some_and(|expect| expect.get("never").is_some());
    let may_end_early = !reader.plan.has_application() && !has_never;
    let Some(mut table) = root.table("phases", &mut reader.report) else {
        return Phases { ends_early: may_end_early, ..Phases::blank() };
    };
    table.list_first(FIRST_IN_HELP);
    let (mut phases, gives_settle) = (Phases::blank(), table.entry(keys::SETTLE).is_some());
    if table.entry(keys::SETTLE).is_some_and(|entry| entry.item.entries().is_some()) {
        settle_table(reader, &mut table, &mut phases);
    }
    reader.fields(&mut table, &mut phases);
    check_length(reader, table.value_span(keys::WARMUP), keys::WARMUP, phases.warmup);
    check_length(reader, table.value_span(keys::CHAOS), keys::CHAOS, phases.chaos);
    if table.gives(keys::SETTLE) {
        check_length(reader, table.value_span(keys::SETTLE), keys::SETTLE, phases.settle);
    }
    if !table.gives(keys::ENDS_EARLY) {
        phases.ends_early = may_end_early && !gives_settle;
    }
    if phases.sends_odd_inputs {
        require_programs(reader, &table, keys::ODD_INPUTS, "remove this key");
    }
    check_odd_only(reader, &table, &phases);
    check_times(reader, &table, &phases);
    check_order_of_inputs(reader, &table, &phases);
    check_shared_starts(reader, &table, &phases);
    check_extension(reader, &table, &phases);
    table.finish(&mut reader.report);
    phases
}

/// Reads `settle` if it is a table and not a duration.
fn settle_table(reader: &mut Reader, parent: &mut Table<'_>, phases: &mut Phases) {
    parent.take(keys::SETTLE);
    if let Some(mut table) = parent.table(keys::SETTLE, &mut reader.report) {
        if let Some(duration) = table.required(settle::FOR, &mut reader.report) {
            phases.settle = duration;
            check_length(reader, table.value_span(settle::FOR), keys::SETTLE, duration);
        }
        phases.core = live_core(reader, &mut table);
        table.finish(&mut reader.report);
    }
}

/// Reads `core`: `"random"`, or a list of node names.
fn live_core(reader: &mut Reader, table: &mut Table<'_>) -> Core {
    let Some(entry) = table.entry(settle::CORE) else { return Core::All };
    if entry.item.text() == Some("random") {
        return Core::Random;
    }
    let names = table.optional(settle::CORE, &mut reader.report).unwrap_or_default();
    reader.dialect.check_core(reader, entry.item.span, &names);
    Core::Nodes(names)
}

fn check_odd_only(reader: &mut Reader, table: &Table<'_>, phases: &Phases) {
    let Some(names) = &phases.odd_only else { return };
    if !phases.sends_odd_inputs {
        let problem = Problem::with_help("`odd_only` needs `odd_inputs = true`", "add that, or remove this key");
        reader.report.error(table.key_span(keys::ODD_ONLY), problem);
    }
    let nodes: Vec<String> = reader.plan.input_sources().flat_map(|source| reader.plan.first_nodes(source)).collect();
    for name in names {
        let problem = match name.split_once(':').filter(|(_, number)| number.parse::<u64>().is_ok()) {
            Some((node, _)) if nodes.iter().any(|known| known == node) => continue,
            Some((node, _)) => plan::diagnostic::unknown("source of inputs", node, nodes.iter().map(String::as_str)),
            None => Problem::with_help(
                format!("`{name}` names no input"),
                "write its node and its `{n}`, as in \"shop-0:10\"",
            ),
        };
        reader.report.error(table.value_span(keys::ODD_ONLY), problem);
    }
}

/// Checks the times within chaos, which only a scenario with programs may have.
fn check_times(reader: &mut Reader, table: &Table<'_>, phases: &Phases) {
    let times = [
        (keys::PROGRAMS_START, phases.programs_start),
        (keys::INPUTS_START, phases.inputs_start),
        (keys::INPUTS_STOP, phases.inputs_stop),
        (keys::INPUTS_PAUSE, phases.inputs_pause),
        (keys::INPUTS_RESUME, phases.inputs_resume),
    ];
    for (key, time) in times {
        if let Some(at) = time {
            check_within_chaos(reader, table.value_span(key), at, phases);
            require_programs(reader, table, key, "remove it");
        }
    }
}

fn check_order_of_inputs(reader: &mut Reader, table: &Table<'_>, phases: &Phases) {
    if let (Some(start), Some(stop)) = (phases.inputs_start, phases.inputs_stop)
        && stop <= start
    {
        let problem =
            Problem::with_help("the inputs stop before they start", "make `inputs_stop` later than `inputs_start`");
        reader.report.error(table.value_span(keys::INPUTS_STOP), problem);
    }
    let (key, message) = match (phases.inputs_pause, phases.inputs_resume) {
        (None, None) => return,
        (Some(pause), Some(resume)) if pause < resume => return,
        (Some(_), None) => (keys::INPUTS_PAUSE, "the inputs never resume"),
        (_, Some(_)) => (keys::INPUTS_RESUME, "the inputs have not paused by then"),
    };
    let help = "write both `inputs_pause` and a later `inputs_resume`";
    reader.report.error(table.value_span(key), Problem::with_help(message, help));
}

/// Checks the keys with which runs save starts of their programs.
fn check_shared_starts(reader: &mut Reader, table: &Table<'_>, phases: &Phases) {
    if let Some(grid) = phases.restart_grid {
        let is_valid = grid > Duration::ZERO && grid <= MAX_GRID;
        check_with_programs(reader, table, keys::RESTART_GRID, is_valid, "above 0s and at most 60s");
    }
    if let Some(backoff) = phases.restart_backoff {
        check_with_programs(reader, table, keys::RESTART_BACKOFF, backoff > Duration::ZERO, "above 0s");
    }
    if let Some(limit) = phases.restart_limit {
        check_with_programs(reader, table, keys::RESTART_LIMIT, limit > 0, "at least 1");
    }
    if let Some(warmups) = phases.warmups {
        check_with_programs(reader, table, keys::WARMUPS, warmups > 0, "at least 1");
    }
}

fn check_extension(reader: &mut Reader, table: &Table<'_>, phases: &Phases) {
    let Some(extension) = phases.extension else { return };
    check_length(reader, table.value_span(keys::EXTENSION), keys::EXTENSION, extension);
    if !reader.plan.has_programs() && reader.names.callers.is_empty() {
        let message = "`extension` needs a caller, or a service with a `command`";
        reader.report.error(table.key_span(keys::EXTENSION), Problem::with_help(message, "change `settle` instead"));
    }
}

/// Checks a key that only a scenario with programs may have. `range` describes the valid values.
fn check_with_programs<T>(reader: &mut Reader, table: &Table<'_>, key: &TypedKey<T>, is_valid: bool, range: &str) {
    if is_valid {
        require_programs(reader, table, key, "remove it");
    } else {
        let problem = Problem::with_help(format!("`{key}` must be {range}"), "change or remove it");
        reader.report.error(table.value_span(key), problem);
    }
}

fn require_programs<T>(reader: &mut Reader, table: &Table<'_>, key: &TypedKey<T>, help: &str) {
    if !reader.plan.has_programs() {
        let problem = Problem::with_help(format!("`{key}` needs a service with a `command`"), help);
        reader.report.error(table.key_span(key), problem);
    }
}

/// Limits the length of a phase. Simulated years are probably a typo, and the sum of the phases must not overflow.
fn check_length<T>(reader: &mut Reader, span: Span, key: &TypedKey<T>, length: Duration) {
    if length > limits::PHASE {
        reader.report.error(span, Problem::new(format!("`{key}` must be at most {} days", limits::PHASE_DAYS)));
    }
}
