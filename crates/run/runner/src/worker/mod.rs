//! Runs plans in worker processes, so that a hung run can be killed, an abort becomes a verdict, and leaked memory is
//! freed.
//!
//! The protocol is JSON Lines. A worker reads a `Request` for one attempt, and writes `Reply::Reached` periodically. It ends
//! with `Reply::Again`, or else with `Reply::Used` if it had a cache, and then the result.

mod error;
mod pass;
mod process;

use std::io::{BufRead, BufReader, Write};
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::OnceLock;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

use processes::BaseCheckout;
use rustix::process::{Pid, Signal, kill_process};
use serde::{Deserialize, Serialize};
use sim::retries::{Attempt, Retry, in_force, repeat};
use trace::Mode;
use tracer::CacheUsage;

pub use self::error::WorkerError;
use self::pass::Pass;
pub use self::process::serve;
use crate::checkpoints::CacheFolder;
use crate::error::CliError;
use crate::progress::RunProgress;
use crate::report::error_record;
use crate::{Job, Report, interrupt};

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
    /// The reasons that the worker has given for the same plan just before.
    #[serde(default)]
    retries: Vec<Retry>,
    #[serde(default)]
    inspection: Option<stacks::Inspection>,
    #[serde(default)]
    harmless_faults: Vec<String>,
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
    pub fn of(progress: &harness::progress::Progress) -> Reached {
        Reached { time: progress.reached(), starting: progress.starting() }
    }
}

#[derive(Serialize, Deserialize)]
enum Reply {
    Reached(Reached),
    Used(CacheUsage),
    Again(Retry),
    Done(Box<Report>),
    Broke(WorkerError),
}

/// Runs one job at a time. Its process starts with the first job, and is replaced after it has died or hung.
#[derive(Default)]
pub struct Worker {
    process: Option<Process>,
}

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
        let (mut pass, mut total_cpu_seconds) = (Pass::first(job)?, 0.0);
        let (report, retries) = repeat(|retries| {
            if let Some(retry) = retries.last().filter(|retry| !retry.is_of_simulation()) {
                pass.follow(retry)?;
            }
            match self.attempt(&mut pass, &in_force(retries), on_progress) {
                Ok(Attempt::Continue(retry)) => Ok(Attempt::Continue(retry)),
                Ok(Attempt::Break(report)) => {
                    total_cpu_seconds += report.total_cpu_seconds;
                    pass.finish(Ok(report))
                }
                Err(error) => pass.finish(Err(error)),
            }
        })?;
        Ok(Report { outcome: sim::Outcome { retries, ..report.outcome }, total_cpu_seconds, ..report })
    }

    /// Like [`Worker::run`], and shows the run's progress on standard error after `label`.
    pub fn run_with_display(&mut self, job: &Job<'_>, label: String) -> Result<Report, CliError> {
        let mut progress = RunProgress::new(label, job.plan);
        let report = self.run_with_progress(job, &mut |reached| progress.reached(reached));
        progress.finish();
        report
    }

    /// Has the process simulate the plan once.
    fn attempt(
        &mut self,
        pass: &mut Pass<'_>,
        retries: &[Retry],
        on_progress: &mut dyn FnMut(Reached),
    ) -> Result<Attempt<Report>, CliError> {
        let mut process = self.process.take().map_or_else(Process::start, Ok)?;
        let mut report = match process.run(pass, retries, on_progress) {
            // The signal may have reached the run's programs, so its result does not count.
            _ if interrupt::is_requested() => return Err(CliError::broken("error: interrupted")),
            Ok(Attempt::Continue(retry)) => {
                self.process = Some(process);
                return Ok(Attempt::Continue(retry));
            }
            Ok(Attempt::Break(report)) => *report,
            Err(WorkerError::Program(message)) => return Err(CliError::input(format!("error: {message}"))),
            Err(error) => Report {
                error: Some(error.clone()),
                ..Report::of_record(pass.job.plan, error_record(&pass.job, &error))
            },
        };
        self.process = Some(process).filter(|process| report.error.is_none() && process.runs < MAX_RUNS_PER_PROCESS);
        report.outcome.warnings.extend(pass.job.warning.clone());
        Ok(Attempt::Break(report))
    }
}

/// The file that describes the command's [`BaseCheckout`].
static BASE_CHECKOUT: OnceLock<PathBuf> = OnceLock::new();

/// Describes a checkout in `file` for the workers that start from now on. A command has at most one.
pub fn announce_base(base: &BaseCheckout, file: &std::path::Path) -> Result<(), CliError> {
    base.write(file).map_err(|error| CliError::file(file, "write", &error))?;
    BASE_CHECKOUT.set(file.to_owned()).expect("a command has one base");
    Ok(())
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
            .envs(BASE_CHECKOUT.get().map(|file| (BaseCheckout::VARIABLE, file)))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(|error| CliError::broken(format!("error: cannot start a worker process: {error}")))?;
        let input = child.stdin.take().expect("stdin is piped");
        let output = child.stdout.take().expect("stdout is piped");
        let (sender, replies) = channel();
        thread::spawn(move || {
            BufReader::new(output).lines().map_while(Result::ok).try_for_each(|line| sender.send(line))
        });
        Ok(Process { child, input, replies, runs: 0 })
    }

    fn run(&mut self, pass: &mut Pass<'_>, retries: &[Retry], on_progress: &mut dyn FnMut(Reached)) -> JobResult {
        self.runs += 1;
        let Job { plan, trace, trace_file, variant, is_measured, has_coverage, again, timeout, .. } = pass.job.clone();
        let (variant, cache) = (variant.map(str::to_owned), pass.cache.clone());
        let plan = if pass.has_full_settle { plan.with_full_settle().to_toml() } else { plan.to_toml() };
        let request = Request {
            plan,
            trace,
            trace_file,
            variant,
            is_measured,
            has_coverage,
            again,
            cache,
            retries: [&pass.job.retries, retries].concat(),
            inspection: pass.job.inspection.clone(),
            harmless_faults: pass.job.harmless_faults.clone(),
        };
        let line = serde_json::to_string(&request).map_err(|error| WorkerError::Runner(error.to_string()))? + "\n";
        let sent = self.input.write_all(line.as_bytes()).map_err(|_| RecvTimeoutError::Disconnected);
        match sent.and_then(|()| {
            wait_for_result(&self.replies, timeout.saturating_sub(pass.began.elapsed()), &mut pass.usage, on_progress)
        }) {
            Ok(result) => result,
            Err(RecvTimeoutError::Timeout) => Err(WorkerError::Hung(timeout)),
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

type JobResult = Result<Attempt<Box<Report>>, WorkerError>;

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
            Ok(Reply::Done(report)) => return Ok(Ok(Attempt::Break(report))),
            Ok(Reply::Again(retry)) => return Ok(Ok(Attempt::Continue(retry))),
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
