//! Builds the tables that compare the variants of a scenario, for one seed or many.
//!
//! A zero means that these seeds did not show the outcome, not that it is impossible. So every row gives its number of
//! runs, and every cell its worst seed.

mod readers;
pub mod systems;

use std::collections::BTreeMap;
use std::time::Duration;

use scenario::System;
use serde::{Deserialize, Serialize};
use sim::{Fate, Measures, RunRecord, Terms, Verdict};
use state::Columns;

pub use self::readers::Readers;
use self::systems::MeasureCells;
use crate::profile::{Profile, stored_name};
use crate::rabbitmq::QueueFlag;

/// The results of one variant.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Row {
    /// The scenario's name.
    pub scenario: String,
    /// The variant's name.
    pub variant: String,
    /// The number of runs.
    pub runs: u64,
    /// The number of runs that passed.
    pub passed: u64,
    /// Records acknowledged, over all runs.
    pub acked: u64,
    /// Records that failed or whose outcome is unknown.
    #[serde(default)]
    pub failed: Cell,
    /// Records acknowledged and not in the log at the end.
    pub lost: Cell,
    /// Acknowledged records that a group never processed, for any reason but loss or topic deletion.
    #[serde(default)]
    pub unprocessed: Cell,
    /// Records stored more than once.
    pub duplicated: Cell,
    /// Records stored after a later record of the same producer and key.
    pub out_of_order: Cell,
    /// Seconds without a successful write. Each run contributes the longest outage of any topic.
    pub unavailable_seconds: Cell,
    /// Records that a group processed more than once.
    #[serde(default)]
    pub reprocessed: Cell,
    /// Seconds in which a group's partition had no owner. Each run contributes its longest such period.
    #[serde(default)]
    pub unowned_seconds: Cell,
    /// Whether any run had a consumer group.
    #[serde(default)]
    pub grouped: bool,
    #[serde(flatten)]
    pub queue_flag: QueueFlag,
    /// Whether a program reads, so that `unprocessed` and `reprocessed` are unknown.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_read_by_program: bool,
    /// The value of `[cluster] system`, or `none` without a cluster.
    #[serde(default)]
    pub system: String,
    /// The figures for a comparison with other systems, if the scenario makes one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub measures: Option<MeasureCells>,
    /// The command that repeats the run with the lowest seed.
    pub again: String,
}

/// One metric, aggregated over all runs of a row.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Cell {
    /// The sum over all runs.
    pub total: f64,
    /// The number of runs with a value above zero.
    pub runs: u64,
    /// The largest value of a single run.
    pub worst: f64,
    /// The lowest seed with that value.
    pub worst_seed: Option<u64>,
    /// The command that repeats that run.
    pub again: Option<String>,
}

impl Cell {
    fn add(&mut self, value: f64, record: &RunRecord) {
        self.total += value;
        self.runs += u64::from(value > 0.0);
        let wins_tie = self.worst_seed.is_some()
            && (Some(record.seed), Some(&record.again)) < (self.worst_seed, self.again.as_ref());
        if value > self.worst || (value == self.worst && wins_tie) {
            (self.worst, self.worst_seed, self.again) = (value, Some(record.seed), Some(record.again.clone()));
        }
    }

    fn text(&self) -> String {
        self.worst_seed.map_or("0".to_owned(), |seed| format!("{} in {} (seed {seed})", self.total, self.runs))
    }
}

impl Cell {
    /// Formats the worst value as seconds, with its seed.
    fn longest(&self) -> String {
        self.worst_seed.map_or("0 s".to_owned(), |seed| format!("{:.1} s (seed {seed})", self.worst))
    }
}

/// Accumulates rows run by run. The order of the runs affects only the order of the rows.
#[derive(Default, Debug)]
pub struct Rows(Vec<RowBuilder>);

#[derive(Debug)]
struct RowBuilder {
    row: Row,
    lowest_seed: u64,
    /// Summed in whole nanoseconds, so that the total does not depend on the order of the runs.
    unavailable: Duration,
    unowned: Duration,
}

impl Rows {
    /// Adds a run to its variant's row. Ignores a run without a variant.
    pub fn add(&mut self, record: &RunRecord, system: Option<System>, measures: Option<&Measures>) {
        let Some(variant) = &record.variant else { return };
        let index = self.0.iter().position(|it| it.row.scenario == record.scenario && it.row.variant == *variant);
        let index = index.unwrap_or_else(|| {
            self.0.push(RowBuilder::new(record, variant, system));
            self.0.len() - 1
        });
        self.0[index].add(record);
        if let Some(measures) = measures {
            self.0[index].row.measures.get_or_insert_default().add(measures, record);
        }
    }

    /// Returns the rows with their totals.
    pub fn finish(&self) -> Vec<Row> {
        let row = |it: &RowBuilder| {
            let mut row = it.row.clone();
            row.unavailable_seconds.total = it.unavailable.as_secs_f64();
            row.unowned_seconds.total = it.unowned.as_secs_f64();
            row
        };
        self.0.iter().map(row).collect()
    }
}

impl RowBuilder {
    fn new(record: &RunRecord, variant: &str, system: Option<System>) -> RowBuilder {
        let row = Row {
            scenario: record.scenario.clone(),
            variant: variant.to_owned(),
            runs: 0,
            passed: 0,
            acked: 0,
            failed: Cell::default(),
            lost: Cell::default(),
            unprocessed: Cell::default(),
            duplicated: Cell::default(),
            out_of_order: Cell::default(),
            unavailable_seconds: Cell::default(),
            reprocessed: Cell::default(),
            unowned_seconds: Cell::default(),
            grouped: false,
            is_read_by_program: false,
            queue_flag: QueueFlag::of(system),
            system: stored_name(system).to_owned(),
            measures: None,
            again: record.again.clone(),
        };
        RowBuilder { row, lowest_seed: record.seed, unavailable: Duration::ZERO, unowned: Duration::ZERO }
    }

    fn add(&mut self, record: &RunRecord) {
        let (row, counts) = (&mut self.row, &record.records);
        let readers = row.readers();
        row.runs += 1;
        row.passed += u64::from(record.verdict == Verdict::Pass);
        row.acked += counts.acked;
        row.failed.add((counts.failed + counts.unknown) as f64, record);
        row.lost.add(counts.lost as f64, record);
        row.unprocessed.add(unprocessed(record, readers) as f64, record);
        row.duplicated.add(counts.duplicated as f64, record);
        row.out_of_order.add(counts.out_of_order as f64, record);
        let unavailable = longest_outages(record).values().copied().fold(0.0, f64::max);
        row.unavailable_seconds.add(unavailable, record);
        row.reprocessed.add(readers.reprocessed(record) as f64, record);
        let unowned = record.groups.values().map(|group| group.unowned_seconds).fold(0.0, f64::max);
        row.unowned_seconds.add(unowned, record);
        row.is_read_by_program |= is_read_by_program(record);
        row.grouped |= !record.groups.is_empty();
        let to_duration = |seconds| Duration::try_from_secs_f64(seconds).unwrap_or_default();
        self.unavailable = self.unavailable.saturating_add(to_duration(unavailable));
        self.unowned = self.unowned.saturating_add(to_duration(unowned));
        if (record.seed, &record.again) < (self.lowest_seed, &row.again) {
            (self.lowest_seed, row.again) = (record.seed, record.again.clone());
        }
    }
}

/// Returns the longest time without a successful write, by topic. Falls back to the total, which is all that release
/// 53c3105 recorded.
pub fn longest_outages(record: &RunRecord) -> &BTreeMap<String, f64> {
    if record.blocked_seconds.is_empty() { &record.unavailable_seconds } else { &record.blocked_seconds }
}

/// Counts the records that a group should have processed and did not. Lost records have their own column.
fn unprocessed(record: &RunRecord, readers: &dyn Readers) -> u64 {
    let counts = record.fates.iter().filter(|row| readers.must_process(record, row)).flat_map(|row| &row.fates);
    let is_unprocessed = |fate: &Fate| match fate {
        Fate::Processed | Fate::ProcessedAgain | Fate::ProcessedAndDeadLettered => false,
        Fate::Lost | Fate::TopicDeleted => false,
        // The processing of a program is unknown.
        Fate::Committed | Fate::Uncommitted | Fate::Acknowledged | Fate::Unchecked => false,
        _ => true,
    };
    counts.filter(|(fate, _)| is_unprocessed(fate)).map(|(_, count)| count).sum()
}

/// Whether a program is among the run's readers. Its polls and its processing are not visible.
fn is_read_by_program(record: &RunRecord) -> bool {
    let mut fates = record.fates.iter().flat_map(|row| row.fates.keys());
    fates.any(|fate| matches!(fate, Fate::Committed | Fate::Uncommitted | Fate::Acknowledged))
}

/// Returns the text of a cell, or a dash if its value is unknown.
fn unless_unknown(is_unknown: bool, text: String) -> String {
    if is_unknown { "-".to_owned() } else { text }
}

fn command(again: &str, program: &str) -> String {
    format!("{program} {}", again.strip_prefix("odradek ").unwrap_or(again))
}

impl Row {
    /// The kind of broker that the runs were on. `None` if they had no cluster.
    fn system(&self) -> Option<System> {
        self.queue_flag.system(&self.system)
    }

    /// The readers of the row's system. Without a cluster, all counts are zero for any readers.
    fn readers(&self) -> &'static dyn Readers {
        Profile::of(self.system().unwrap_or_default()).readers
    }

    fn duplicates(&self) -> &Cell {
        self.readers().duplicates(self)
    }

    /// Formats [`Row::duplicates`], unless they are unknown.
    fn duplicates_text(&self, format: fn(&Cell) -> String) -> String {
        unless_unknown(!self.readers().knows_duplicates(self), format(self.duplicates()))
    }
}

/// The headers of the columns of [`Row::acked`] and [`Row::duplicates`].
fn headers(system: System) -> (&'static str, &'static str) {
    (Terms::of(system).acked, Profile::of(system).readers.duplicates_header())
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
        let duplicates = row.duplicates_text(|cell| cell.total.to_string());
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
    for (record, services) in reports.iter().map(|report| (&report.record, &report.services)) {
        let latency = &record.send_to_poll_ms;
        let consumers = services.iter().filter(|row| matches!(row.activity, sim::Activity::Consumes { .. }));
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
    let has_groups = reports.iter().any(|report| !report.record.groups.is_empty());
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
            text += &textwrap::indent(&systems::render_sweep(scenario, &rows, program), "  ");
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
                row.failed.text(),
                row.lost.text(),
                row.duplicates_text(Cell::text),
                row.out_of_order.text(),
                unavailable.longest(),
            ]);
        }
        text += &textwrap::indent(&table.render(), "  ");
        if rows.iter().any(|row| row.grouped) {
            let mut table = Columns::new(&["its groups", "not processed", "done twice", "without owner at worst"], 1);
            let cells = |row: &&Row| {
                let unowned = row.unowned_seconds.longest();
                let text = |cell: &Cell| unless_unknown(row.is_read_by_program, cell.text());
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
