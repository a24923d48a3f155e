//! Decides whether a job's report stands, or the job is repeated without its checkpoints or with all of settle.

use std::time::Instant;

use sim::Conclusion;
use sim::cache::CacheUsage;
use sim::retries::{Attempt, Retry};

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

    pub fn decide(&mut self, mut result: Result<Report, CliError>) -> Result<Attempt<Report>, CliError> {
        let finished = result.as_ref().ok().filter(|report| report.error.is_none());
        let fingerprint = finished.map(|report| report.record.fingerprint.clone());
        match self.job.checkpoints {
            Some(checkpoints) if self.cache.is_some() => {
                match checkpoints.decide(
                    finished,
                    self.usage.take(),
                    self.job.repeats_failure || self.job.full_settle_trace.is_some(),
                ) {
                    _ if interrupt::is_requested() => return Err(CliError::broken("error: interrupted")),
                    Decision::Confirmed => {}
                    Decision::Unconfirmed => result = result.map(|report| Report { rests_on_cache: true, ..report }),
                    Decision::Repeat => {
                        self.cached = Some(fingerprint);
                        return Ok(Attempt::Continue(Retry::ConfirmCheckpoints));
                    }
                }
            }
            Some(checkpoints) if result.is_ok() => {
                self.cached.take().into_iter().for_each(|cached| checkpoints.confirm(cached, fingerprint.clone()))
            }
            _ => {}
        }
        let report = result?;
        // A run that broke, or whose programs never worked, would do so again.
        let may_lack_time =
            report.record.conclusion() != Conclusion::Pass && report.error.is_none() && !report.fails_at_start();
        let repeats = may_lack_time && self.job.full_settle_trace.is_some();
        Ok(if repeats { Attempt::Continue(Retry::FullSettle) } else { Attempt::Break(report) })
    }
}
