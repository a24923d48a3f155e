//! Repeats runs, to check that they are deterministic and to save them with a trace.

use crate::directory::{Draft, Location};
use crate::error::CliError;
use crate::{Job, Report, Worker};

impl Worker {
    /// Runs the job of `report` again, and sets [`Report::same`].
    pub fn recheck(&mut self, job: &Job<'_>, report: &mut Report) -> Result<(), CliError> {
        if report.rests_on_cache {
            let cached = std::mem::replace(report, self.run(&job.uncached())?).outcome.record.fingerprint;
            let from_start = report.error.is_none().then(|| report.outcome.record.fingerprint.clone());
            job.checkpoints.inspect(|checkpoints| checkpoints.confirm(Some(cached), from_start));
        }
        let again = self.run(&Job { has_coverage: false, ..job.uncached() })?;
        report.same = Some(again.outcome.record.fingerprint == report.outcome.record.fingerprint);
        Ok(())
    }

    /// Saves a run that had no trace. With `adds_trace`, repeats it with one unless it broke, and sets [`Report::same`].
    pub fn keep(
        &mut self,
        job: &Job<'_>,
        report: &mut Report,
        location: &Location,
        adds_trace: bool,
    ) -> Result<(), CliError> {
        let draft = Draft::for_plan(&location.directory, &job.plan.to_toml())?;
        let traced =
            (adds_trace && report.error.is_none()).then(|| self.run(&job.traced(draft.trace()))).transpose()?;
        let mut traced = traced.filter(|traced| traced.error.is_none());
        if let Some(traced) = &mut traced {
            if let Some((explanation, of_trace)) = report.explanation.as_mut().zip(traced.explanation.take()) {
                explanation.adopt_steps(of_trace);
            }
            traced.explanation.clone_from(&report.explanation);
            report.same = Some(traced.outcome.record.fingerprint == report.outcome.record.fingerprint);
            report.traced_violations = traced.traced_violations;
        }
        draft.save(job.plan, traced.as_ref().unwrap_or(report), location).map(drop)
    }
}
