//! Totals the runs of each variant for the field `variants` of a sweep's JSON. Screens show `figures::table`.
//!
//! A zero means that these seeds did not show the outcome, not that it is impossible. So every row gives its number of
//! runs, and every cell its worst seed.

mod activemq;
mod kafka;
mod measures;
mod queue;
mod rabbitmq;
mod readers;
mod repeat;

use std::collections::BTreeMap;
use std::time::Duration;

use judge::Fate;
use outcome::{Measures, RunRecord, Verdict};
use plan::System;
use serde::{Deserialize, Serialize};

pub use self::measures::MeasureCells;
pub use self::readers::{Readers, readers};
pub use self::repeat::RepeatCommand;
use self::repeat::RunId;
use crate::system::{QueueFlag, stored_name};

/// The results of one variant.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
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
    pub again: RepeatCommand,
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
    pub again: Option<RepeatCommand>,
}

impl Cell {
    fn add(&mut self, value: f64, run: &RunId) {
        self.total += value;
        self.runs += u64::from(value > 0.0);
        let wins_tie =
            self.worst_seed.is_some() && (Some(run.seed), Some(&run.again)) < (self.worst_seed, self.again.as_ref());
        if value > self.worst || (value == self.worst && wins_tie) {
            (self.worst, self.worst_seed, self.again) = (value, Some(run.seed), Some(run.again.clone()));
        }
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
    /// Adds a run to its variant's row. Ignores a run without a variant. `arguments` repeat the run.
    pub fn add(&mut self, record: &RunRecord, arguments: String, system: Option<System>, measures: Option<&Measures>) {
        let Some(variant) = &record.variant else { return };
        let run = &RunId { seed: record.seed, again: RepeatCommand { arguments } };
        let index = self.0.iter().position(|it| it.row.scenario == record.scenario && it.row.variant == *variant);
        let index = index.unwrap_or_else(|| {
            self.0.push(RowBuilder::new(record, run, variant, system));
            self.0.len() - 1
        });
        self.0[index].add(record, run);
        if let Some(measures) = measures {
            self.0[index].row.measures.get_or_insert_default().add(measures, run);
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
    fn new(record: &RunRecord, run: &RunId, variant: &str, system: Option<System>) -> RowBuilder {
        let row = Row {
            scenario: record.scenario.clone(),
            variant: variant.to_owned(),
            queue_flag: QueueFlag::of(system),
            system: stored_name(system).to_owned(),
            again: run.again.clone(),
            ..Row::default()
        };
        RowBuilder { row, lowest_seed: record.seed, unavailable: Duration::ZERO, unowned: Duration::ZERO }
    }

    fn add(&mut self, record: &RunRecord, run: &RunId) {
        let (row, counts) = (&mut self.row, &record.records);
        let readers = row.readers();
        row.runs += 1;
        row.passed += u64::from(record.verdict == Verdict::Pass);
        row.acked += counts.acked;
        row.failed.add((counts.failed + counts.unknown) as f64, run);
        row.lost.add(counts.lost as f64, run);
        row.unprocessed.add(unprocessed(record, readers) as f64, run);
        row.duplicated.add(counts.duplicated as f64, run);
        row.out_of_order.add(counts.out_of_order as f64, run);
        let unavailable = longest_outages(record).values().copied().fold(0.0, f64::max);
        row.unavailable_seconds.add(unavailable, run);
        row.reprocessed.add((readers.reprocessed)(record) as f64, run);
        let unowned = record.groups.values().map(|group| group.unowned_seconds).fold(0.0, f64::max);
        row.unowned_seconds.add(unowned, run);
        row.is_read_by_program |= is_read_by_program(record);
        row.grouped |= !record.groups.is_empty();
        let to_duration = |seconds| Duration::try_from_secs_f64(seconds).unwrap_or_default();
        self.unavailable = self.unavailable.saturating_add(to_duration(unavailable));
        self.unowned = self.unowned.saturating_add(to_duration(unowned));
        if (run.seed, &run.again) < (self.lowest_seed, &row.again) {
            (self.lowest_seed, row.again) = (run.seed, run.again.clone());
        }
    }
}

/// Returns the longest time without a successful write, by topic. Falls back to the total, which is all that release
/// 53c3105 recorded.
pub fn longest_outages(record: &RunRecord) -> &BTreeMap<String, f64> {
    if record.blocked_seconds.is_empty() { &record.unavailable_seconds } else { &record.blocked_seconds }
}

/// Counts the records that a group should have processed and did not. Lost records have their own column.
fn unprocessed(record: &RunRecord, readers: &Readers) -> u64 {
    let counts = record.fates.iter().filter(|row| (readers.must_process)(record, row)).flat_map(|row| &row.fates);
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

impl Row {
    /// The kind of broker that the runs were on. `None` if they had no cluster.
    pub fn system(&self) -> Option<System> {
        self.queue_flag.system(&self.system)
    }

    /// The readers of the row's system. Without a cluster, all counts are zero for any readers.
    pub fn readers(&self) -> &'static Readers {
        readers(self.system().unwrap_or_default())
    }
}
