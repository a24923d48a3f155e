//! Renders the tables that compare the variants of a scenario, for one seed or many.

use outcome::RunRecord;
use plan::{System, Terms};
use results::variants::{Cell, RepeatCommand, Row, is_read_by_program, readers};
use state::Columns;

fn total_text(cell: &Cell) -> String {
    cell.worst_seed.map_or("0".to_owned(), |seed| format!("{} in {} (seed {seed})", cell.total, cell.runs))
}

/// Formats the worst value as seconds, with its seed.
fn longest_text(cell: &Cell) -> String {
    cell.worst_seed.map_or("0 s".to_owned(), |seed| format!("{:.1} s (seed {seed})", cell.worst))
}

/// Formats [`Row::duplicates`], unless they are unknown.
fn duplicates_text(row: &Row, format: fn(&Cell) -> String) -> String {
    unless_unknown(!(row.readers().knows_duplicates)(row), format(row.duplicates()))
}

/// Returns the text of a cell, or a dash if its value is unknown.
fn unless_unknown(is_unknown: bool, text: String) -> String {
    if is_unknown { "-".to_owned() } else { text }
}

pub(super) fn command(again: &RepeatCommand, program: &str) -> String {
    format!("{program} {}", again.arguments)
}

/// The headers of the columns of [`Row::acked`] and [`Row::duplicates`].
fn headers(system: System) -> (&'static str, &'static str) {
    (Terms::of(system).acked, readers(system).duplicates_header)
}

/// Renders the table for a single seed.
pub fn render_single_seed(system: System, rows: &[Row]) -> String {
    let (acked, duplicated) = headers(system);
    let header = ["variant", acked, "failed", "lost", "not processed", duplicated, "out of order", "unavailable"];
    let mut table = Columns::new(&header, 1);
    for row in rows {
        let counts = [&row.failed, &row.lost, &row.unprocessed, &row.out_of_order];
        let [failed, lost, unprocessed, out_of_order] = counts.map(|cell| cell.total.to_string());
        let unprocessed = unless_unknown(row.is_read_by_program, unprocessed);
        let duplicates = duplicates_text(row, |cell| cell.total.to_string());
        let counts = [failed, lost, unprocessed, duplicates, out_of_order];
        let unavailable = format!("{:.1} s", row.unavailable_seconds.worst);
        table.add([row.variant.clone(), row.acked.to_string()].into_iter().chain(counts).chain([unavailable]));
    }
    table.render_to_fit()
}

/// Renders the variants' latencies and, if there are any, their consumer groups, for a single seed. `verbose` adds the
/// 99th percentile.
pub fn reader_tables(reports: &[&runner::Report], verbose: bool) -> Vec<String> {
    let variant = |record: &RunRecord| record.variant.clone().unwrap_or_default();
    let header = &["variant", "network hops", "median delivery", "longest wait", "p99"][..if verbose { 5 } else { 4 }];
    let mut latencies = Columns::new(header, 1);
    let mut groups =
        Columns::new(&["variant", "group", "generations a minute", "done twice", "without owner: max", "sum"], 2);
    for (record, services) in reports.iter().map(|report| (&report.outcome.record, &report.outcome.services)) {
        let latency = &record.send_to_poll_ms;
        let consumers = services.iter().filter(|row| matches!(row.activity, outcome::Activity::Consumes { .. }));
        let longest_wait = consumers.map(|row| row.longest_wait_ns as f64 / 1e6).fold(latency.max, f64::max);
        let times = [latency.p50, longest_wait, latency.p99].map(|ms| format!("{ms:.1} ms"));
        let has_program = is_read_by_program(record);
        let times = times.map(|time| unless_unknown(has_program && latency.max == 0.0, time));
        // Hops are counted only from a `[[producer]]`.
        let hops = unless_unknown(record.hops == 0, record.hops.to_string());
        latencies.add([variant(record), hops].into_iter().chain(times).take(header.len()));
        for (name, group) in &record.groups {
            let per_minute = group.generations as f64 * 60.0 / record.simulated_seconds.max(1.0);
            groups.add([
                variant(record),
                name.clone(),
                format!("{per_minute:.1}"),
                unless_unknown(has_program && group.reprocessed == 0, group.reprocessed.to_string()),
                format!("{:.1} s", group.unowned_seconds),
                format!("{:.1} s", group.unowned_seconds_total),
            ]);
        }
    }
    let has_groups = reports.iter().any(|report| !report.outcome.record.groups.is_empty());
    [latencies.render_to_fit()].into_iter().chain(has_groups.then(|| groups.render_to_fit())).collect()
}

/// Renders the tables of a sweep. A cell has the total, the number of affected runs and the worst seed.
pub fn render_sweep(rows: &[Row], program: &str) -> String {
    let mut text = String::new();
    let mut scenarios: Vec<&str> = rows.iter().map(|row| row.scenario.as_str()).collect();
    scenarios.dedup();
    for scenario in scenarios {
        let rows: Vec<&Row> = rows.iter().filter(|row| row.scenario == scenario).collect();
        if rows.iter().any(|row| row.measures.is_some()) {
            text += &textwrap::indent(&super::systems::render_sweep(scenario, &rows, program), "  ");
            continue;
        }
        let Some(system) = rows.iter().find_map(|row| row.system()) else {
            text += &textwrap::indent(&render_verdicts(scenario, &rows, program), "  ");
            continue;
        };
        let (acked, duplicated) = headers(system);
        let header = [scenario, "passed", acked, "failed", "lost", duplicated, "out of order", "unavailable at worst"];
        let mut table = Columns::new(&header, 1);
        for row in &rows {
            let unavailable = &row.unavailable_seconds;
            table.add([
                row.variant.clone(),
                format!("{} of {}", row.passed, row.runs),
                row.acked.to_string(),
                total_text(&row.failed),
                total_text(&row.lost),
                duplicates_text(row, total_text),
                total_text(&row.out_of_order),
                longest_text(unavailable),
            ]);
        }
        text += &textwrap::indent(&table.render(), "  ");
        if rows.iter().any(|row| row.grouped) {
            let mut table = Columns::new(&["its groups", "not processed", "done twice", "without owner at worst"], 1);
            let cells = |row: &&Row| {
                let unowned = longest_text(&row.unowned_seconds);
                let text = |cell: &Cell| unless_unknown(row.is_read_by_program, total_text(cell));
                [row.variant.clone(), text(&row.unprocessed), text(&row.reprocessed), unowned]
            };
            rows.iter().for_each(|row| table.add(cells(row)));
            text += &textwrap::indent(&table.render(), "  ");
        }
        let record = Terms::of(system).record;
        text += &format!("  N in M: N {record}s in M runs; the seed is that of the worst run. Show one again:\n");
        for row in &rows {
            let cells = [&row.lost, &row.failed, row.duplicates(), &row.out_of_order, &row.unavailable_seconds];
            let again = cells.iter().find_map(|cell| cell.again.as_ref()).unwrap_or(&row.again);
            text += &format!("  {}\n", command(again, program));
        }
    }
    text
}

/// Renders the table of a sweep over plans without a cluster, whose runs have only verdicts.
fn render_verdicts(scenario: &str, rows: &[&Row], program: &str) -> String {
    let mut table = Columns::new(&[scenario, "passed"], 1);
    rows.iter().for_each(|row| table.add([row.variant.clone(), format!("{} of {}", row.passed, row.runs)]));
    let commands: String = rows.iter().map(|row| command(&row.again, program) + "\n").collect();
    format!("{}Show one run again:\n{commands}", table.render())
}
