//! Fills the table of one scenario and seed: tries each failure at each step, and then at the steps of recoveries.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use outcome::{Checks, Conclusion};
use plan::Plan;
use results::crash_points::{Cell, Failure, Obstacle, Row, Table, name_of};
use runner::directory::source_of;
use runner::error::CliError;
use runner::warnings::AllWarnings;
use runner::{Checkpoints, Pool};
use scenario::Scenario;

use crate::base_run::BaseRun;
use crate::cost::Cost;
use crate::fill::Stage;
use crate::journal::{CellResult, Journal};
use crate::runs::{Options, Runs, Trials};

/// The crash points of one scenario and seed.
pub struct Search<'a> {
    pub(super) scenario: &'a Scenario,
    pub(super) runs: Runs<'a>,
    pub(super) table: Table,
    pub(super) warnings: AllWarnings,
    /// The rows of the second round, each with the first trial that has shown its step.
    pub(super) recovery_rows: Vec<(Row, BaseRun)>,
    pub(super) cost: Cost,
    /// The CPU time of the runs without faults so far.
    pub(super) recording_seconds: f64,
    /// The services whose files have changed since the latest stored cell.
    pub(super) changed: Vec<String>,
    /// The failures that have been printed while the trials ran.
    pub(super) printed_signatures: BTreeSet<String>,
}

/// The workers of a round, and their cache.
pub(super) struct Executor<'a> {
    pub pool: &'a mut Pool,
    pub checkpoints: Option<&'a Checkpoints>,
}

impl<'a> Search<'a> {
    /// Prepares the search of a plan that [`crate::check`] has accepted.
    pub fn new(
        file: &'a Path,
        scenario: &'a Scenario,
        plan: Plan,
        options: &'a Options<'a>,
    ) -> Result<Search<'a>, CliError> {
        let (variant, accepted) = (scenario.variant(), crate::accepted::read(file)?);
        let seeds = if plan.seed == 1 { String::new() } else { format!(" --seeds {0}..={0}", plan.seed) };
        let mut table = Table::new(name_of(&plan.name, variant), plan.seed);
        (table.file, table.again) = (source_of(file), (options.again)(file, variant) + &seeds);
        (table.filter, table.accepted) = (options.filter.describe(), accepted.clone());
        table.is_quick = options.filter.is_quick;
        table.has_only_checks = !options.filter.check.is_empty() && options.filter.failure.is_empty();
        table.earlier_findings = options.filter.earlier_findings(&table);
        let runs = Runs { options, file, plan, variant, count: AtomicU64::new(0), accepted };
        let (warnings, recovery_rows, cost, changed, printed_signatures) = Default::default();
        Ok(Search {
            scenario,
            runs,
            table,
            warnings,
            recovery_rows,
            cost,
            recording_seconds: 0.0,
            changed,
            printed_signatures,
        })
    }

    /// The result so far.
    pub fn table(&self) -> Table {
        let mut warnings = self.warnings.paragraphs();
        warnings.extend(self.table.warnings.iter().cloned());
        let runs = self.runs.count.load(Ordering::Relaxed);
        let mut table = Table { warnings, runs, ..self.table.clone() };
        let limits = &self.runs.options.limits;
        let reason = if limits.may_start() { "a sweep ended before this table" } else { limits.reason() };
        if table.checks.is_empty() {
            table.checks = Checks::none_made(&self.runs.plan, reason);
            table.obstacle = Some(Obstacle::new(Conclusion::Incomplete, reason, Vec::new()));
        }
        table.conclude(reason);
        table
    }

    /// Records the steps, and tries the cells of this shard.
    pub fn first_round(&mut self, pool: &mut Pool, journal: &mut Journal) -> Result<(), CliError> {
        self.round(pool, journal, Search::try_recorded_steps)
    }

    /// Tries each step that no run without faults has.
    pub fn second_round(&mut self, pool: &mut Pool, journal: &mut Journal) -> Result<(), CliError> {
        self.round(pool, journal, Search::try_recovery_steps)
    }

    /// Runs a round with a cache of its own. If that is rejected, the round begins again.
    fn round(
        &mut self,
        pool: &mut Pool,
        journal: &mut Journal,
        run: fn(&mut Self, &mut Executor<'_>, &mut Journal) -> Result<(), CliError>,
    ) -> Result<(), CliError> {
        let (options, before) =
            (self.runs.options, (self.table.clone(), self.warnings.clone(), self.recovery_rows.clone()));
        Checkpoints::scope(options.uses_checkpoints, |checkpoints| {
            (self.table, self.warnings, self.recovery_rows) = before.clone();
            let result = run(self, &mut Executor { pool, checkpoints }, journal);
            journal.end_round(options.out, checkpoints.is_some_and(Checkpoints::must_repeat)).and(result)
        })
    }

    fn try_recovery_steps(&mut self, executor: &mut Executor<'_>, journal: &mut Journal) -> Result<(), CliError> {
        let (rows, mut trials) = (std::mem::take(&mut self.recovery_rows), Vec::new());
        for (row, recovery) in &rows {
            let (index, bases) = (self.table.rows.len(), std::slice::from_ref(recovery));
            let is_wanted = |it: &Failure| {
                self.runs.options.filter.has_failure(*it) && *it != Failure::Rebalance && !it.is_once_for_each_peer()
            };
            trials
                .extend(Failure::ALL.into_iter().filter(is_wanted).filter_map(|it| Trials::new(index, row, it, bases)));
            let mut row = row.clone();
            crate::unrefusable::mark(&mut row, bases, &self.runs.options.filter);
            self.table.rows.push(row);
        }
        self.fill(executor, journal, Stage::Recoveries, &trials).map(drop)
    }

    /// Fills the cells of these trials, and returns the result of each that was tried.
    pub(super) fn fill(
        &mut self,
        executor: &mut Executor<'_>,
        journal: &mut Journal,
        stage: Stage,
        trials: &[Trials<'_>],
    ) -> Result<Vec<Option<CellResult>>, CliError> {
        let started = Instant::now();
        let results = self.resume_or_run(executor, journal, stage, trials)?;
        for (trials, result) in trials.iter().zip(&results) {
            let mut cell = result.as_ref().map_or(Cell::NOT_TRIED, |it| it.cell.clone());
            cell.apply(&trials.name, &self.runs.accepted, &self.runs.plan.expect.allow);
            let has_new_failure = cell.has_new_failure();
            self.table.rows[trials.row].cells.insert(trials.failure, cell);
            let Some(result) = result else { continue };
            self.table.checks.extend(result.checks.iter().filter(|_| has_new_failure).cloned());
            self.table.files.extend(result.files.clone());
            self.warnings.merge(&result.warnings);
        }
        self.table.wall_seconds += started.elapsed().as_secs_f64();
        Ok(results)
    }
}
