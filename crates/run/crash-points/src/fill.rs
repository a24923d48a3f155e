//! Gets the results of a round's cells: from the journal, or else from the workers.

use std::sync::Mutex;

use results::Key;
use runner::error::CliError;
use runner::progress::BatchProgress;
use runner::{Worker, resume};

use crate::cost::Estimate;
use crate::explore::{Executor, Search};
use crate::journal::{CellResult, Journal};
use crate::runs::{Shortcuts, Trials};
use crate::schedule::{OpenCell, Schedule};

/// The cells that run together.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// The likeliest cells, and those that take each peer down once.
    Quick,
    /// The cells that a whole table tries before it makes its other recordings.
    Likeliest,
    /// See [`selection::take_guided`](crate::selection::take_guided).
    Guided,
    Others,
    Recoveries,
}

impl Stage {
    fn title(self) -> &'static str {
        match self {
            Stage::Quick | Stage::Likeliest => "the likeliest faults",
            Stage::Guided => "faults that lead to new steps",
            Stage::Others => "faults at each step",
            Stage::Recoveries => "faults during a recovery",
        }
    }
}

impl Search<'_> {
    /// Returns the result of each cell that is stored, or that the limits let start.
    pub(super) fn resume_or_run(
        &mut self,
        executor: &mut Executor<'_>,
        journal: &mut Journal,
        stage: Stage,
        trials: &[Trials<'_>],
    ) -> Result<Vec<Option<CellResult>>, CliError> {
        let keys: Vec<_> = trials.iter().map(|it| it.key(self.runs.variant, &self.table.fingerprint)).collect();
        let mut results = self.resume(journal, &keys, trials);
        let open = trials.iter().enumerate().filter(|(index, _)| results[*index].is_none());
        let mut open: Vec<_> =
            open.map(|(index, it)| OpenCell { index, service: &it.service, failure: it.failure }).collect();
        self.table.reused += (trials.len() - open.len()) as u64;

        let Search { runs, table, cost, recording_seconds, changed, printed_signatures, .. } = self;
        let (runs, table, cost, changed, Executor { pool, checkpoints }) =
            (&*runs, &*table, &*cost, &*changed, executor);
        let cost_of = |cell: &OpenCell| cost.of_cell(&trials[cell.index], checkpoints.is_some());
        let mut estimate = Estimate::new(open.iter().map(cost_of).sum());
        if runs.options.is_verbose && runs.options.limits.may_start() && !open.is_empty() && stage != Stage::Guided {
            let count = open.iter().map(|cell| trials[cell.index].plans.len()).sum();
            let sentence = match stage {
                Stage::Quick => estimate.describe_quick_table(open.len(), *recording_seconds, *cost, &runs.plan),
                Stage::Likeliest => estimate.describe(open.len(), count, "they are the likeliest"),
                _ => estimate.describe(open.len(), count, "the likeliest come first"),
            };
            errln!("{}: {sentence}", table.scenario);
        }
        let mut progress = BatchProgress::new("crash points");
        progress.start(&format!("{}: {}", table.scenario, stage.title()), open.len() as u64);
        // The second pass has the cells that the first one has put off, and no limit but `--timeout`.
        for cost in [Some(*cost), None] {
            let shortcuts = Shortcuts { checkpoints: *checkpoints, cost };
            let schedule = Mutex::new(Schedule::new(std::mem::take(&mut open), changed));
            let schedule = || schedule.lock().expect("the lock is not poisoned");
            let run = |worker: &mut Worker, _| {
                let cell = schedule().pop().expect("the pool makes one call for each cell");
                let result = runs.run_cell(worker, &trials[cell.index], keys[cell.index], shortcuts)?;
                result.iter().filter(|it| it.cell.has_new_failure()).for_each(|_| schedule().on_failure(&cell));
                Ok((cell, result))
            };
            let count = schedule().len();
            let ended = pool.for_each(count, &runs.options.limits, run, |_, (cell, result)| {
                let title = table.rows[trials[cell.index].row].describe(cell.failure);
                let print = |line: String| runs.options.is_verbose.then(|| progress.print(&line));
                let Some(result) = result else {
                    print(format!("put off to the end, since it takes many times its estimate: {title}"));
                    open.push(cell);
                    return Ok(());
                };
                let new = result.cell.trials().find(|trial| trial.is_new());
                if let Some(trial) = new.filter(|it| printed_signatures.insert(it.signature.clone())) {
                    print(format!(
                        "found: {} {title}; the run is in {}",
                        result.cell.label(),
                        trial.directory.display()
                    ));
                }
                if let Some(corrected) = estimate.correct(cost_of(&cell), result.cpu_seconds) {
                    print(format!("{}: {corrected}", table.scenario));
                }
                progress.step();
                journal.add(results[cell.index].insert(result))
            });
            ended.inspect_err(|_| progress.finish())?;
        }
        progress.finish();
        Ok(results)
    }

    /// Takes the stored results that are still valid.
    fn resume(&self, journal: &mut Journal, keys: &[Key], trials: &[Trials<'_>]) -> Vec<Option<CellResult>> {
        let (limits, mut changed) = (&self.runs.options.limits, Vec::new());
        let reuse = |(key, trials): (&Key, &Trials<'_>)| {
            let mut result = journal.take(*key).map_err(|files| changed.extend(files)).ok()?;
            for trial in result.cell.trials_mut() {
                trial.apply(&trials.name, &self.runs.accepted, &self.runs.plan.expect.allow);
            }
            if result.cell.has_new_failure() {
                limits.on_failure();
            } else if result.lacks_escalation {
                return None;
            }
            (!result.is_partial || result.cell.has_new_failure() && limits.is_reached()).then_some(result)
        };
        let results = keys.iter().zip(trials).map(reuse).collect();
        resume::note_changes(changed);
        results
    }
}
