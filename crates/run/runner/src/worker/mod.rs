//! Runs plans in worker processes, so that a hung run can be killed, an abort becomes a verdict, and leaked memory is
//! freed.
//!
//! The protocol is JSON Lines. A worker reads a `Request`, writes `Reply::Reached` periodically, then
//! `Reply::Used` if it had a cache, and then one final `Reply`.

mod error;
mod process;

use std::io::{BufRead, BufReader, Write};
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use serde::{Deserialize, Serialize};
use sim::cache::CacheUsage;
use trace::Mode;

pub use self::error::WorkerError;
pub use self::process::serve;
use crate::checkpoints::{CacheFolder, Decision};
use crate::error::CliError;
use crate::report::error_record;
use crate::{Checkpoints, Job, Report, interrupt};

/// A worker is replaced after this many runs, which frees interned names and the memory that its allocator keeps.
const MAX_RUNS_PER_PROCESS: u32 = 200;
/// The time between SIGTERM and SIGKILL, in which a worker removes the temporary folders of its run.
const GRACE: Duration = Duration::from_secs(5);
/// The time between two reports of a run's progress.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);

/// The fields of a [`Job`] that the process needs, with the plan as TOML.
#[derive(Serialize, Deserialize)]
struct Request {
    plan: String,
    learning: Option<plan::Learning>,
    trace: Mode,
    trace_file: Option<PathBuf>,
    variant: Option<String>,
    #[serde(default)]
    is_measured: bool,
    #[serde(default)]
    has_coverage: bool,
    again: String,
    #[serde(default)]
    cache: Option<CacheFolder>,
}

/// The progress of a run.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Reached {
    /// The time since the start of the run, on its own clock.
    pub time: Duration,
    /// The node whose program is starting.
    pub starting: Option<String>,
}

impl Reached {
    /// Reads the progress of a run in this process.
    pub fn of(progress: &sim::Progress) -> Reached {
        Reached { time: progress.reached(), starting: progress.starting() }
    }
}

#[derive(Serialize, Deserialize)]
enum Reply {
    Reached(Reached),
    Used(CacheUsage),
    Done(Box<Report>),
    Broke(WorkerError),
}

/// Runs one job at a time. Its process starts with the first job, and is replaced after it has died or hung.
#[derive(Default)]
pub struct Worker(Option<Process>);

impl Worker {
    /// Runs a job. A run that hangs or aborts gets a report with the verdict `ERROR`.
    ///
    /// # Errors
    /// If every further job would fail in the same way, or the command was interrupted.
    pub fn run(&mut self, job: &Job<'_>) -> Result<Report, CliError> {
        self.run_with_progress(job, &mut |_| ())
    }

    /// Like [`Worker::run`], and periodically passes the run's progress to `on_progress`.
    pub fn run_with_progress(
        &mut self,
        job: &Job<'_>,
        on_progress: &mut dyn FnMut(Reached),
    ) -> Result<Report, CliError> {
        let Some((checkpoints, folder)) = job.checkpoints.and_then(|it| Some((it, it.folder_for(job.plan)?))) else {
            // The scope of the cache repeats all work, so the rest of this attempt is not needed.
            return match job.checkpoints.is_some_and(Checkpoints::must_repeat) {
                true => Err(CliError::broken("error: the checkpoints were rejected")),
                false => self.run_once(job, None, &mut None, on_progress),
            };
        };
        let mut usage = None;
        let result = self.run_once(job, Some(folder), &mut usage, on_progress);
        let finished = result.as_ref().ok().filter(|report| report.error.is_none());
        match checkpoints.decide(finished, usage, job.repeats_failure) {
            _ if interrupt::is_requested() => Err(CliError::broken("error: interrupted")),
            Decision::Confirmed => result,
            Decision::Unconfirmed => result.map(|report| Report { rests_on_cache: true, ..report }),
            Decision::Repeat => self.confirm(job, finished.map(|it| &*it.record.fingerprint), on_progress),
        }
    }

    /// Runs a job from the start, and rejects its cache unless that has given the same result. `cached` is `None` for a run without one.
    pub(crate) fn confirm(
        &mut self,
        job: &Job<'_>,
        cached: Option<&str>,
        on_progress: &mut dyn FnMut(Reached),
    ) -> Result<Report, CliError> {
        let report = self.run_once(job, None, &mut None, on_progress)?;
        if cached != report.error.is_none().then_some(&report.record.fingerprint) {
            job.checkpoints.inspect(|it| it.reject("a run with them differs from the same run from the start"));
        }
        Ok(report)
    }

    fn run_once(
        &mut self,
        job: &Job<'_>,
        cache: Option<CacheFolder>,
        usage: &mut Option<CacheUsage>,
        on_progress: &mut dyn FnMut(Reached),
    ) -> Result<Report, CliError> {
        let mut process = self.0.take().map_or_else(Process::start, Ok)?;
        let mut report = match process.run(job, cache, usage, on_progress) {
            // The signal may have reached the run's programs, so its result does not count.
            _ if interrupt::is_requested() => return Err(CliError::broken("error: interrupted")),
            Ok(report) => *report,
            Err(WorkerError::Program(message)) => return Err(CliError::input(format!("error: {message}"))),
            Err(error) => Report { error: Some(error.clone()), ..Report::new(job.plan, error_record(job, &error)) },
        };
        self.0 = Some(process).filter(|process| report.error.is_none() && process.runs < MAX_RUNS_PER_PROCESS);
        report.warnings.extend(job.warning.clone());
        Ok(report)
    }
}

/// A worker process and the thread that reads its replies.
struct Process {
    child: Child,
    input: ChildStdin,
    replies: Receiver<String>,
    runs: u32,
}

impl Process {
    /// Spawns `odradek worker`.
    fn start() -> Result<Process, CliError> {
        let mut child = Command::new(crate::build::executable()?)
            .arg("worker")
            // The next run needs about as much memory as the last one. Returning it to the operating system in between
            // costs up to 10 % of a run.
            .env("MIMALLOC_PURGE_DELAY", "-1")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(|error| CliError::broken(format!("error: cannot start a worker process: {error}")))?;
        let input = child.stdin.take().expect("stdin is piped");
        let output = child.stdout.take().expect("stdout is piped");
        let (sender, replies) = channel();
        thread::spawn(move || {
            for line in BufReader::new(output).lines().map_while(Result::ok) {
                if sender.send(line).is_err() {
                    return;
                }
            }
        });
        Ok(Process { child, input, replies, runs: 0 })
    }

    fn run(
        &mut self,
        job: &Job<'_>,
        cache: Option<CacheFolder>,
        usage: &mut Option<CacheUsage>,
        on_progress: &mut dyn FnMut(Reached),
    ) -> JobResult {
        self.runs += 1;
        let Job { plan, trace, trace_file, variant, is_measured, has_coverage, again, .. } = job.clone();
        let (plan, learning, variant) = (plan.to_toml(), plan.learning, variant.map(str::to_owned));
        let request = Request { plan, learning, trace, trace_file, variant, is_measured, has_coverage, again, cache };
        let line = serde_json::to_string(&request).map_err(|error| WorkerError::Runner(error.to_string()))? + "\n";
        let sent = self.input.write_all(line.as_bytes()).map_err(|_| RecvTimeoutError::Disconnected);
        match sent.and_then(|()| wait_for_result(&self.replies, job.timeout, usage, on_progress)) {
            Ok(result) => result,
            Err(RecvTimeoutError::Timeout) => Err(WorkerError::Hung(job.timeout)),
            Err(RecvTimeoutError::Disconnected) => {
                let status = self.child.wait().map_err(|error| WorkerError::Died(error.to_string(), None))?;
                // Ctrl-C reaches the whole process group, and may reach this process last.
                if status.signal().is_some_and(|signal| interrupt::SIGNALS.contains(&signal)) {
                    thread::sleep(PROGRESS_INTERVAL);
                }
                Err(WorkerError::Died(status.to_string(), status.signal()))
            }
        }
    }
}

type JobResult = Result<Box<Report>, WorkerError>;

/// Waits for a job's final reply, and passes progress replies to `on_progress`.
fn wait_for_result(
    replies: &Receiver<String>,
    timeout: Duration,
    usage: &mut Option<CacheUsage>,
    on_progress: &mut dyn FnMut(Reached),
) -> Result<JobResult, RecvTimeoutError> {
    let started = Instant::now();
    loop {
        let reply = replies.recv_timeout(timeout.saturating_sub(started.elapsed()))?;
        match serde_json::from_str(&reply) {
            Ok(Reply::Reached(_)) if interrupt::is_requested() => return Err(RecvTimeoutError::Timeout),
            Ok(Reply::Reached(reached)) => on_progress(reached),
            Ok(Reply::Used(used)) => *usage = Some(used),
            Ok(Reply::Done(report)) => return Ok(Ok(report)),
            Ok(Reply::Broke(error)) => return Ok(Err(error)),
            Err(error) => return Ok(Err(WorkerError::Runner(format!("cannot parse the worker's reply: {error}")))),
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The id of a process that has been awaited may belong to another.
        if matches!(self.child.try_wait(), Ok(None)) && kill_process(Pid::from_child(&self.child), Signal::TERM).is_ok()
        {
            let started = Instant::now();
            while self.replies.recv_timeout(GRACE.saturating_sub(started.elapsed())).is_ok() {}
        }
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_replies_are_forwarded_until_the_final_reply() {
        let (sender, replies) = channel();
        let reached = |seconds| Reply::Reached(Reached { time: Duration::from_secs_f64(seconds), starting: None });
        let seconds = |seconds: f64| serde_json::to_string(&reached(seconds)).unwrap();
        let error_reply = serde_json::to_string(&Reply::Broke(WorkerError::Runner("runner failed".into()))).unwrap();
        [seconds(0.5), seconds(63.0), error_reply, seconds(1.0)]
            .into_iter()
            .for_each(|line| sender.send(line).unwrap());
        let mut seen = Vec::new();
        let last =
            wait_for_result(&replies, Duration::from_secs(60), &mut None, &mut |it| seen.push(it.time.as_secs_f64()));
        assert_eq!(last.unwrap().unwrap_err().to_string(), "runner failed");
        assert_eq!(seen, [0.5, 63.0]);
    }
}
