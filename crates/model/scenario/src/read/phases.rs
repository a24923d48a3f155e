//! Reads `[phases]`.

use plan::keys::TypedKey;
use plan::tables::phases::{keys, settle};
use plan::{Core, Duration, Problem, limits};

use super::faults::check_within_chaos;
use super::reader::Reader;
use crate::syntax::span::Span;
use crate::table::Table;
use crate::table::values::Read;

/// The longest `restart_grid`.
const MAX_GRID: Duration = Duration::from_secs(60);

/// Reads the table into the reader's plan, which has its cluster and programs already.
pub(super) fn phases(reader: &mut Reader, root: &mut Table<'_>) {
    let Some(mut table) = root.table("phases", &mut reader.report) else { return };
    table.fields(&mut reader.plan.phases, &mut reader.report);
    check_length(reader, table.value_span(keys::WARMUP), keys::WARMUP, reader.plan.phases.warmup);
    check_length(reader, table.value_span(keys::CHAOS), keys::CHAOS, reader.plan.phases.chaos);
    settle(reader, &mut table);
    reader.plan.ends_early = flag_with_programs(reader, &mut table, keys::ENDS_EARLY, "shorten `settle` instead");
    reader.plan.sends_odd_inputs = flag_with_programs(reader, &mut table, keys::ODD_INPUTS, "remove this key");
    reader.plan.programs_start = time_with_programs(reader, &mut table, keys::PROGRAMS_START);
    inputs(reader, &mut table);
    shared_starts(reader, &mut table);
    extension(reader, &mut table);
    table.finish(&mut reader.report);
}

/// Reads a key that may be true only in a scenario with programs.
fn flag_with_programs(reader: &mut Reader, table: &mut Table<'_>, key: &TypedKey<bool>, help: &str) -> bool {
    let is_on = table.value(key, &mut reader.report);
    if is_on && reader.plan.programs.is_empty() {
        let problem = Problem::with_help(format!("`{key}` needs a service with a `command`"), help);
        reader.report.error(table.key_span(key), problem);
    }
    is_on
}

/// Reads `settle`, which is a duration or a table.
fn settle(reader: &mut Reader, phases: &mut Table<'_>) {
    let is_table = phases.entry(keys::SETTLE).is_some_and(|entry| entry.item.entries().is_some());
    if !is_table {
        reader.plan.phases.settle = phases.value(keys::SETTLE, &mut reader.report);
        check_length(reader, phases.value_span(keys::SETTLE), keys::SETTLE, reader.plan.phases.settle);
    } else if let Some(mut table) = phases.table(keys::SETTLE, &mut reader.report) {
        if let Some(duration) = table.required(settle::FOR, &mut reader.report) {
            reader.plan.phases.settle = duration;
            check_length(reader, table.value_span(settle::FOR), keys::SETTLE, duration);
        }
        reader.plan.core = live_core(reader, &mut table);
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
    let cluster = reader.plan.cluster.clone();
    reader.dialect.check_core(reader, entry.item.span, &cluster, &names);
    Core::Nodes(names)
}

/// Reads the times at which the inputs start, stop, pause and resume.
fn inputs(reader: &mut Reader, table: &mut Table<'_>) {
    let start = time_with_programs(reader, table, keys::INPUTS_START);
    let stop = time_with_programs(reader, table, keys::INPUTS_STOP);
    if let (Some(start), Some(stop)) = (start, stop)
        && stop <= start
    {
        let problem =
            Problem::with_help("the inputs stop before they start", "make `inputs_stop` later than `inputs_start`");
        reader.report.error(table.value_span(keys::INPUTS_STOP), problem);
    }
    reader.plan.inputs_start = start;
    reader.plan.inputs_stop = stop;
    reader.plan.inputs_pause = inputs_pause(reader, table);
}

fn inputs_pause(reader: &mut Reader, table: &mut Table<'_>) -> Option<(Duration, Duration)> {
    let pause = time_with_programs(reader, table, keys::INPUTS_PAUSE);
    let resume = time_with_programs(reader, table, keys::INPUTS_RESUME);
    let (key, message) = match (pause, resume) {
        (None, None) => return None,
        (Some(pause), Some(resume)) if pause < resume => return Some((pause, resume)),
        (Some(_), None) => (keys::INPUTS_PAUSE, "the inputs never resume"),
        (_, Some(_)) => (keys::INPUTS_RESUME, "the inputs have not paused by then"),
    };
    let help = "write both `inputs_pause` and a later `inputs_resume`";
    reader.report.error(table.value_span(key), Problem::with_help(message, help));
    None
}

/// Reads the keys with which runs save starts of their programs.
fn shared_starts(reader: &mut Reader, table: &mut Table<'_>) {
    let is_grid = |grid: Duration| grid > Duration::ZERO && grid <= MAX_GRID;
    reader.plan.restart_grid =
        value_with_programs(reader, table, keys::RESTART_GRID, is_grid, "above 0s and at most 60s");
    let is_backoff = |backoff: Duration| backoff > Duration::ZERO;
    reader.plan.restart_backoff = value_with_programs(reader, table, keys::RESTART_BACKOFF, is_backoff, "above 0s");
    reader.plan.restart_limit =
        value_with_programs(reader, table, keys::RESTART_LIMIT, |count| count > 0, "at least 1");
    reader.plan.warmups = value_with_programs(reader, table, keys::WARMUPS, |count| count > 0, "at least 1");
}

fn extension(reader: &mut Reader, table: &mut Table<'_>) {
    let Some(extension) = table.optional(keys::EXTENSION, &mut reader.report) else { return };
    check_length(reader, table.value_span(keys::EXTENSION), keys::EXTENSION, extension);
    if reader.plan.programs.is_empty() && reader.names.callers.is_empty() {
        let message = "`extension` needs a caller, or a service with a `command`";
        reader.report.error(table.key_span(keys::EXTENSION), Problem::with_help(message, "change `settle` instead"));
    }
    reader.plan.extension = Some(extension);
}

/// Reads a time within chaos from a key that only a scenario with programs may have.
fn time_with_programs(reader: &mut Reader, table: &mut Table<'_>, key: &TypedKey<Duration>) -> Option<Duration> {
    let at = table.optional(key, &mut reader.report)?;
    let phases = reader.plan.phases;
    check_within_chaos(reader, table.value_span(key), at, &phases);
    require_programs(reader, table, key);
    Some(at)
}

/// Reads a key that only a scenario with programs may have. `range` describes the valid values.
fn value_with_programs<T: Read + Copy>(
    reader: &mut Reader,
    table: &mut Table<'_>,
    key: &TypedKey<T>,
    is_valid: impl Fn(T) -> bool,
    range: &str,
) -> Option<T> {
    let value = table.optional(key, &mut reader.report)?;
    if is_valid(value) {
        require_programs(reader, table, key);
    } else {
        let problem = Problem::with_help(format!("`{key}` must be {range}"), "change or remove it");
        reader.report.error(table.value_span(key), problem);
    }
    Some(value)
}

fn require_programs<T>(reader: &mut Reader, table: &Table<'_>, key: &TypedKey<T>) {
    if reader.plan.programs.is_empty() {
        let problem = Problem::with_help(format!("`{key}` needs a service with a `command`"), "remove it");
        reader.report.error(table.key_span(key), problem);
    }
}

/// Limits the length of a phase. Simulated years are probably a typo, and the sum of the phases must not overflow.
fn check_length(reader: &mut Reader, span: Span, key: &TypedKey<Duration>, length: Duration) {
    if length > limits::PHASE {
        reader.report.error(span, Problem::new(format!("`{key}` must be at most {} days", limits::PHASE_DAYS)));
    }
}
