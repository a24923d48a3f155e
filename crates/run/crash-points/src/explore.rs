//! Fills the table of one scenario and seed: tries each failure at each step, and then at the steps of recoveries.

use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use results::crash_points::{Cell, Failure, Obstacle, Row, Table, name_of};
use runner::directory::source_of;
use runner::error::CliError;
use runner::warnings::AllWarnings;
use runner::{Checkpoints, Pool};
use scenario::{Plan, Scenario};
use sim::{Checks, Conclusion};

use crate::base_run::{BaseRun, row_of};
use crate::base_runs::BaseRuns;
use crate::cost::Cost;
use crate::journal::{Journal, Recovery};
use crate::runs::{Options, Runs, Trials};

/// The crash points of one scenario and seed.
pub struct Search<'a> {
    pub(super) scenario: &'a Scenario,
    pub(super) runs: Runs<'a>,
    pub(super) table: Table,
    pub(super) warnings: AllWarnings,
    /// The rows of the second round, each with the first trial that has shown its step.
    recovery_rows: Vec<(Row, BaseRun)>,
    pub(super) cost: Cost,
    /// The services whose files have changed since the latest stored cell.
    pub(super) changed: Vec<String>,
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
        table.earlier_findings = options.filter.earlier_findings(&table);
        let runs = Runs { options, file, plan, variant, count: AtomicU64::new(0), accepted };
        let (warnings, recovery_rows, cost, changed) = Default::default();
        Ok(Search { scenario, runs, table, warnings, recovery_rows, cost, changed })
    }

    /// The result so far.
    pub fn table(&self) -> Table {
        let mut warnings = self.warnings.paragraphs();
        warnings.extend(crate::accepted::warnings(&self.runs.accepted, &self.runs.plan.expect.allow));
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

    fn try_recorded_steps(&mut self, executor: &mut Executor<'_>, journal: &mut Journal) -> Result<(), CliError> {
        let started = Instant::now();
        let base_runs = self.record(executor)?;
        self.table.wall_seconds += started.elapsed().as_secs_f64();
        let Some(base_runs) = base_runs else { return Ok(()) };
        let of_whole_runs = std::mem::take(&mut self.table.rows);
        let (trials, (shard, shards)) = (self.add_rows(&base_runs), self.runs.options.shard);
        let trials: Vec<Trials> = trials.into_iter().skip(shard).step_by(shards).collect();
        self.table.left_to_other_shards = self.table.cells().count() - trials.len();
        self.table.rows.extend(of_whole_runs);
        let changed = base_runs.files.iter().filter(|(_, files)| journal.has_changed(files));
        (self.cost, self.changed) = (base_runs.cost, changed.map(|(service, _)| service.clone()).collect());
        if let Some(advice) = self.cost.advice(&self.runs.plan).filter(|_| self.runs.options.is_verbose) {
            errln!("{advice}");
        }
        for (earlier, recovery) in self.fill(executor, journal, "failures at each step", &trials)? {
            for (kind, position) in recovery.rows() {
                let label = format!("{}: {}", kind.service, kind.name);
                let is_known = base_runs.as_written.iter().any(|it| it.kind(&kind.service, &kind.name).is_some());
                let row = row_of(kind, position, Some(earlier.clone()));
                if !is_known && self.runs.options.filter.has_row(&row) && !self.table.recovery_steps.contains(&label) {
                    self.table.recovery_steps.push(label);
                    self.recovery_rows.push((row, recovery.clone()));
                }
            }
        }
        Ok(())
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
            self.table.rows.push(row.clone());
        }
        self.fill(executor, journal, "failures during a recovery", &trials).map(drop)
    }

    /// Adds the rows of the first round, and returns the trials of their cells.
    fn add_rows<'r>(&mut self, base_runs: &'r BaseRuns) -> Vec<Trials<'r>> {
        let (filter, rows) = (&self.runs.options.filter, &mut self.table.rows);
        *rows = base_runs.rows();
        if let Some(text) = filter.unknown_step(rows) {
            let names = rows.drain(..).map(|row| format!("{}: {}", row.service, row.name()));
            let details = std::iter::once("The steps are:".to_owned()).chain(names).collect();
            self.table.obstacle =
                Some(Obstacle::new(Conclusion::Incomplete, &format!("no step contains `{text}`"), details));
        }
        rows.retain(|row| filter.has_row(row));
        let trials = base_runs.cells(rows, filter);
        trials.iter().for_each(|it| _ = rows[it.row].cells.insert(it.failure, Cell::NOT_TRIED));
        trials
    }

    /// Fills the cells of these trials. Returns the trials that passed, each with its description.
    fn fill(
        &mut self,
        executor: &mut Executor<'_>,
        journal: &mut Journal,
        title: &str,
        trials: &[Trials<'_>],
    ) -> Result<Vec<(String, BaseRun)>, CliError> {
        let (started, mut passed) = (Instant::now(), Vec::new());
        for (trials, result) in trials.iter().zip(self.resume_or_run(executor, journal, title, trials)?) {
            let row = &mut self.table.rows[trials.row];
            let mut cell = result.as_ref().map_or(Cell::NOT_TRIED, |it| it.cell.clone());
            cell.apply(&trials.name, &self.runs.accepted);
            let has_new_failure = cell.has_new_failure();
            row.cells.insert(trials.failure, cell);
            let Some(result) = result else { continue };
            self.table.checks.extend(result.checks.iter().filter(|_| has_new_failure).cloned());
            self.table.files.extend(result.files);
            self.warnings.merge(&result.warnings);
            passed.extend(result.recoveries.into_iter().filter_map(|Recovery { trial, steps, flows, .. }| {
                let (plan, base) = trials.plans.get(trial)?;
                Some((row.describe(trials.failure), BaseRun { plan: plan.clone(), load: base.load, steps, flows }))
            }));
        }
        self.table.wall_seconds += started.elapsed().as_secs_f64();
        Ok(passed)
    }
}
