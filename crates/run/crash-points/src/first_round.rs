//! Tries each failure at each recorded step. The likeliest cells come first, and a recording is made only when cells need it.

use outcome::Conclusion;
use results::crash_points::{Cell, Failure, InputCheck, Obstacle, Outcome};
use runner::error::CliError;

use crate::base_run::{BaseRun, row_of};
use crate::base_runs::BaseRuns;
use crate::explore::{Executor, Search};
use crate::fill::Stage;
use crate::journal::{Journal, Recovery};
use crate::libraries;
use crate::runs::Trials;
use crate::selection::{self, Candidate};

impl Search<'_> {
    pub(super) fn try_recorded_steps(
        &mut self,
        executor: &mut Executor<'_>,
        journal: &mut Journal,
    ) -> Result<(), CliError> {
        let Some(mut base_runs) = self.record(executor)? else { return Ok(()) };
        let changed = base_runs.files.iter().filter(|(_, files)| journal.has_changed(files));
        (self.cost, self.changed) = (base_runs.cost, changed.map(|(service, _)| service.clone()).collect());
        let options = self.runs.options;
        if options.filter.is_quick {
            return self.fill_quick_table(executor, journal, &base_runs);
        }
        if let Some(advice) = self.cost.advice(&self.runs.plan).filter(|_| options.is_verbose) {
            errln!("{advice}");
        }
        // Shards divide the list of all cells, and `--step` may name a step that only a restart has.
        let (shard, shards) = options.shard;
        if shards == 1 && options.filter.step.is_empty() {
            let mut cells = self.add_rows(&base_runs);
            cells.retain(|cell| !cell.failure.uses_second_instance());
            let likeliest = selection::take_likeliest(&mut cells, candidate);
            self.try_with_guided(executor, journal, &base_runs, (Stage::Likeliest, &likeliest), cells)?;
        }
        if self.has_ended_early() {
            return Ok(());
        }
        for check in InputCheck::ALL {
            self.try_inputs(executor, &base_runs, check)?;
        }
        self.record_restarts_and_second_instances(executor, &mut base_runs)?;

        let cells = self.add_rows(&base_runs);
        let count = cells.len();
        let own: Vec<Trials> = cells.into_iter().skip(shard).step_by(shards).collect();
        self.table.left_to_other_shards = count - own.len();
        self.try_cells(executor, journal, &base_runs, Stage::Others, &own)?;
        if self.table.filter.is_empty() && self.table.count(Outcome::NotTried) == self.table.left_to_other_shards {
            libraries::store(options.out, &self.table, &self.runs.plan, &base_runs.installed)?;
        }
        Ok(())
    }

    fn fill_quick_table(
        &mut self,
        executor: &mut Executor<'_>,
        journal: &mut Journal,
        base_runs: &BaseRuns,
    ) -> Result<(), CliError> {
        let mut cells = self.add_rows(base_runs);
        // A quick table adds no second instance, and without one these failures seldom find anything.
        cells.sort_by_key(|cell| cell.failure.uses_second_instance());
        let mut chosen = selection::take_likeliest(&mut cells, candidate);
        // Only an outage shows what a service does if a peer refuses its connection.
        chosen.extend(cells.extract_if(.., |cell| cell.failure == Failure::PeerDown && cell.is_first_for_peer));
        let left_out = self.try_with_guided(executor, journal, base_runs, (Stage::Quick, &chosen), cells)?;
        self.table.left_out = left_out.len();
        for cell in left_out {
            self.table.rows[cell.row].cells.remove(&cell.failure);
        }
        if self.table.obstacle.is_none() && !self.has_ended_early() {
            self.try_inputs(executor, base_runs, InputCheck::OddInputs)?;
        }
        let warning = libraries::describe_changes(self.runs.options.out, &self.table)?;
        self.table.warnings.extend(warning);
        Ok(())
    }

    /// Whether a limit has ended a table that cannot pass any more, so that further recordings would change nothing.
    fn has_ended_early(&self) -> bool {
        let cannot_pass = |cell: &Cell| cell.outcome == Outcome::NotTried || cell.has_new_failure();
        !self.runs.options.limits.may_start() && self.table.cells().any(|(.., cell)| cannot_pass(cell))
    }

    /// Tries the first cells, and then those of `cells` that their results suggest. Returns the rest of `cells`.
    fn try_with_guided<'r>(
        &mut self,
        executor: &mut Executor<'_>,
        journal: &mut Journal,
        base_runs: &BaseRuns,
        (stage, first): (Stage, &[Trials<'_>]),
        mut cells: Vec<Trials<'r>>,
    ) -> Result<Vec<Trials<'r>>, CliError> {
        let with_new_work = self.try_cells(executor, journal, base_runs, stage, first)?;
        let guided = selection::take_guided(&mut cells, candidate, &with_new_work);
        self.try_cells(executor, journal, base_runs, Stage::Guided, &guided)?;
        Ok(cells)
    }

    /// Fills cells, and notes the steps that only their recoveries have. Returns the cells that have led the application to such a step.
    fn try_cells<'c>(
        &mut self,
        executor: &mut Executor<'_>,
        journal: &mut Journal,
        base_runs: &BaseRuns,
        stage: Stage,
        cells: &'c [Trials<'_>],
    ) -> Result<Vec<Candidate<'c>>, CliError> {
        let mut with_new_work = Vec::new();
        for (cell, result) in cells.iter().zip(self.fill(executor, journal, stage, cells)?) {
            let Some(result) = result else { continue };
            if result.has_new_work() {
                with_new_work.push(candidate(cell));
            }
            let earlier = self.table.rows[cell.row].describe(cell.failure);
            for Recovery { trial, steps, flows, .. } in result.recoveries {
                let Some(trial) = cell.plans.get(trial) else { continue };
                let recovery = BaseRun { plan: trial.plan.clone(), load: trial.base.load, steps, flows };
                self.add_recovery_rows(base_runs, &recovery, &earlier);
            }
        }
        Ok(with_new_work)
    }

    /// Adds the rows of the second round. `earlier` describes the failure that has led to the recovery.
    fn add_recovery_rows(&mut self, base_runs: &BaseRuns, recovery: &BaseRun, earlier: &str) {
        for (kind, position) in recovery.rows() {
            let label = format!("{}: {}", kind.service, kind.name);
            let is_known = base_runs.as_written.iter().any(|it| it.kind(&kind.service, &kind.name).is_some());
            let row = row_of(kind, position, Some(earlier.to_owned()));
            if !is_known && self.runs.options.filter.has_row(&row) && !self.table.recovery_steps.contains(&label) {
                self.table.recovery_steps.push(label);
                self.recovery_rows.push((row, recovery.clone()));
            }
        }
    }

    /// Gives the table the rows of the recordings so far, and keeps its results. Returns the cells that have none, the likeliest first.
    fn add_rows<'r>(&mut self, base_runs: &'r BaseRuns) -> Vec<Trials<'r>> {
        let (filter, mut rows) = (&self.runs.options.filter, base_runs.rows());
        if let Some(text) = filter.unknown_step(&rows) {
            let names = rows.drain(..).map(|row| format!("{}: {}", row.service, row.name()));
            let details = std::iter::once("The steps are:".to_owned()).chain(names).collect();
            self.table.obstacle =
                Some(Obstacle::new(Conclusion::Incomplete, &format!("no step contains `{text}`"), details));
        }
        rows.retain(|row| filter.has_row(row));
        let mut cells = base_runs.cells(&rows, filter);
        for mut earlier in std::mem::take(&mut self.table.rows) {
            earlier.cells.retain(|_, cell| cell.outcome != Outcome::NotTried);
            match rows.iter_mut().find(|row| row.is_same(&earlier)) {
                Some(row) => row.cells = earlier.cells,
                None => rows.push(earlier),
            }
        }
        cells.retain(|cell| !rows[cell.row].cells.contains_key(&cell.failure));
        for cell in &cells {
            rows[cell.row].cells.insert(cell.failure, Cell::NOT_TRIED);
        }
        for row in &mut rows {
            crate::unrefusable::mark(row, &base_runs.as_written, filter);
        }
        self.table.rows = rows;
        cells
    }
}

fn candidate<'c>(cell: &'c Trials<'_>) -> Candidate<'c> {
    Candidate { service: &cell.service, failure: cell.failure }
}
