//! Decides whether a job's report stands, or the job is repeated without its checkpoints or with all of settle.

use std::time::Instant;

use outcome::Conclusion;
use sim::retries::{Attempt, Retry};
use tracer::CacheUsage;

use crate::checkpoints::{CacheFolder, Decision};
use crate::error::CliError;
use crate::{Checkpoints, Job, Report, interrupt};

/// The attempts that lead to one report. They share a timeout and a cache.
pub(super) struct Pass<'a> {
    pub job: Job<'a>,
    pub began: Instant,
    pub cache: Option<CacheFolder>,
    /// The worker's use of the cache. `None` if the worker has died or hung.
    pub usage: Option<CacheUsage>,
    pub has_full_settle: bool,
    /// While a run with the cache is confirmed: its fingerprint, or `None` if it had no verdict.
    cached: Option<Option<String>>,
}

impl<'a> Pass<'a> {
    pub fn first(job: &Job<'a>) -> Result<Pass<'a>, CliError> {
        // The scope of the cache repeats all work, so the rest of it is not needed now.
        if job.checkpoints.is_some_and(Checkpoints::must_repeat) {
            return Err(CliError::superseded());
        }
        let cache = job.checkpoints.and_then(|checkpoints| checkpoints.folder_for(job.plan));
        Ok(Pass { job: job.clone(), began: Instant::now(), cache, usage: None, has_full_settle: false, cached: None })
    }

    /// Begins the pass that the reason asks for. It runs from the start.
    pub fn follow(&mut self, retry: &Retry) -> Result<(), CliError> {
        if let Some(trace_file) = self.job.full_settle_trace.filter(|_| *retry == Retry::FullSettle) {
            (self.job, self.has_full_settle) = (self.job.traced(trace_file()?), true);
        }
        (self.began, self.cache) = (Instant::now(), None);
        Ok(())
    }

    /// Ends the pass with its result, unless another must follow.
    pub fn finish(&mut self, result: Result<Report, CliError>) -> Result<Attempt<Report>, CliError> {
        if self.job.is_tentative && result.as_ref().is_ok_and(Report::has_timed_out) {
            return result.map(Attempt::Break);
        }
        let cache = self.consult_cache(result.as_ref().ok())?;
        let worked = result.as_ref().ok().filter(|report| report.error.is_none() && !report.fails_at_start());
        match decide(
            cache,
            worked.map(|report| report.outcome.record.conclusion()),
            self.job.full_settle_trace.is_some(),
        ) {
            Some(retry) => Ok(Attempt::Continue(retry)),
            None => Ok(Attempt::Break(Report { rests_on_cache: cache == Decision::Unconfirmed, ..result? })),
        }
    }

    /// Reports the pass to the job's checkpoints, and returns their decision. A pass from the start needs no confirmation.
    fn consult_cache(&mut self, report: Option<&Report>) -> Result<Decision, CliError> {
        let Some(checkpoints) = self.job.checkpoints else { return Ok(Decision::Confirmed) };
        let finished = report.filter(|report| report.error.is_none());
        let fingerprint = finished.map(|report| report.outcome.record.fingerprint.clone());
        if self.cache.is_none() {
            if let Some(cached) = self.cached.take().filter(|_| report.is_some()) {
                checkpoints.confirm(cached, fingerprint);
            }
            return Ok(Decision::Confirmed);
        }
        let repeats_failure = self.job.repeats_failure || self.job.full_settle_trace.is_some();
        let decision = checkpoints.decide(finished, self.usage.take(), repeats_failure);
        if interrupt::is_requested() {
            return Err(CliError::broken("error: interrupted"));
        }
        self.cached = (decision == Decision::Repeat).then_some(fingerprint);
        Ok(decision)
    }
}

/// Returns the reason for another pass, if any. `conclusion` is `None` for a run that broke or whose programs never worked,
/// since more time would not change that.
fn decide(cache: Decision, conclusion: Option<Conclusion>, can_extend_settle: bool) -> Option<Retry> {
    if cache == Decision::Repeat {
        return Some(Retry::ConfirmCheckpoints);
    }
    (can_extend_settle && conclusion.is_some_and(|it| it != Conclusion::Pass)).then_some(Retry::FullSettle)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_confirmation_comes_first_and_only_a_working_run_that_does_not_pass_gets_all_of_settle() {
        let (failed, passed) = (Some(Conclusion::Fail), Some(Conclusion::Pass));
        assert_eq!(decide(Decision::Repeat, failed, true), Some(Retry::ConfirmCheckpoints));
        assert_eq!(decide(Decision::Unconfirmed, failed, true), Some(Retry::FullSettle));
        assert_eq!(decide(Decision::Confirmed, failed, false), None);
        assert_eq!([passed, None].map(|it| decide(Decision::Confirmed, it, true)), [None, None]);
    }
}
