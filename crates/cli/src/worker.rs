//! Runs plans in worker processes, so that a hung run can be killed, an abort becomes a verdict, and leaked memory is
//! freed.
//!
//! The protocol is JSON Lines. A worker reads a [`Job`], writes [`Reply::Reached`] periodically, and then one final
//! [`Reply`].

use std::io::{self, BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use scenario::{Plan, Scenario, System};
use serde::{Deserialize, Serialize};
use sim::{
    Coverage, DetailedOutcome, Extras, Measures, Outcome, Progress, RunError, RunOptions, RunRecord, RunWarning,
    ServiceRow,
};
use trace::Mode;

use crate::error::CliError;
use crate::output::folder_of;
use crate::profile::{cluster_system, stored_name};
use crate::programs::{self, ProgramReport};
use crate::trace_spool::{SpoolWriter, discarding_sink};
use crate::{Status, cpu, story};

/// The commit this program was built from.
pub const COMMIT: &str = env!("ODRADEK_COMMIT");

/// A worker is replaced after this many runs, which frees interned names and the memory that its allocator keeps.
const MAX_RUNS_PER_PROCESS: u32 = 200;
/// How often a worker reports a run's progress.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);

/// A plan to run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Job {
    /// The plan as TOML.
    pub plan: String,
    /// How much of the trace to keep.
    pub trace: Mode,
    /// The file to write the trace to.
    pub trace_file: Option<PathBuf>,
    /// The variant's name.
    pub variant: Option<String>,
    /// Whether the report should have [`Report::measures`].
    #[serde(default)]
    pub is_measured: bool,
    /// Whether the report should have [`Report::coverage`].
    #[serde(default)]
    pub has_coverage: bool,
    /// The command that repeats the run.
    pub again: String,
}

/// Whether runs of this scenario are measured: it is a named variant, and others of its file run on other systems.
pub fn is_measured(scenario: &Scenario) -> bool {
    scenario.variant().is_some() && scenario.compares_systems()
}

/// The result of a run, without its events.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Report {
    /// The verdict and the counts, as in `verdict.json`.
    pub record: RunRecord,
    /// The facts that limit the meaning of the verdict.
    pub warnings: Vec<RunWarning>,
    /// The scenario, the seed and the cluster in one line.
    pub title: String,
    /// The story, with times.
    pub story: Vec<story::Entry>,
    /// The record counts of each service.
    pub services: Vec<ServiceRow>,
    /// The digest, without times.
    pub digest: String,
    /// The detailed tables.
    pub tables: String,
    /// The number of violations in the trace file. A ring trace may have dropped the earliest.
    pub traced_violations: usize,
    /// The figures for a comparison with other systems, if the job asked for them.
    pub measures: Option<Measures>,
    /// The result of [`stored_name`].
    pub system: String,
    /// Whether a producer publishes to a queue broker without confirms.
    pub lacks_confirms: bool,
    /// The output, warnings and files of the programs, if the plan has any.
    pub programs: Option<ProgramReport>,
    /// The abstract states and transitions of the run, if the job asked for them.
    pub coverage: Option<Coverage>,
    /// The flaws whose switch the run has read, if the job asked for coverage.
    pub consulted_flaws: Vec<String>,
    /// The CPU time that the worker spent on the job, without that of the plan's programs.
    pub cpu_seconds: f64,
}

impl Report {
    /// The kind of broker that the run was on. `None` if it had no cluster.
    pub fn system(&self) -> Option<System> {
        System::parse(&self.system)
    }

    pub fn of(plan: &Plan, outcome: &Outcome) -> Report {
        Report {
            record: outcome.record.clone(),
            warnings: Vec::new(),
            title: outcome.digest.title.clone(),
            story: story::entries(&outcome.digest),
            services: outcome.services.clone(),
            digest: outcome.digest.render(false),
            tables: outcome.tables.clone(),
            traced_violations: 0,
            measures: None,
            system: stored_name(cluster_system(plan)).into(),
            lacks_confirms: plan.queueing.publishers.iter().any(|publisher| !publisher.confirms),
            programs: None,
            coverage: None,
            consulted_flaws: Vec::new(),
            cpu_seconds: 0.0,
        }
    }
}

#[derive(Serialize, Deserialize)]
enum Reply {
    /// Progress: the simulated time that the run has reached.
    Reached(Duration),
    Done(Box<Report>),
    Broke(WorkerError),
}

/// Implements `odradek worker`: runs the jobs on standard input until it is closed.
pub fn serve() -> Result<Status, CliError> {
    for line in io::stdin().lock().lines() {
        let line = line.map_err(|error| CliError::input(format!("error: cannot read a job: {error}")))?;
        let job: Job = serde_json::from_str(&line)
            .map_err(|error| CliError::input(format!("error: standard input: not a job: {error}")))?;
        write_reply(&match run_job(&job) {
            Ok(report) => Reply::Done(Box::new(report)),
            Err(error) => Reply::Broke(error),
        })?;
    }
    Ok(Status::Good)
}

/// Writes a reply as one line, in a single write.
fn write_reply(reply: &Reply) -> io::Result<()> {
    let mut line = serde_json::to_vec(reply)?;
    line.push(b'\n');
    let mut out = io::stdout().lock();
    out.write_all(&line)?;
    out.flush()
}

/// Calls `run` while a second thread passes the progress to `on_progress` periodically. That thread is outside the
/// simulation, so its clock is real.
fn with_progress<T>(
    progress: &Progress,
    interval: Duration,
    on_progress: impl Fn(Duration) + Send,
    run: impl FnOnce() -> T,
) -> T {
    let (running, ended) = channel::<()>();
    thread::scope(|scope| {
        scope.spawn(move || {
            while let Err(RecvTimeoutError::Timeout) = ended.recv_timeout(interval) {
                on_progress(progress.reached());
            }
        });
        let result = run();
        drop(running);
        result
    })
}

fn run_job(job: &Job) -> Result<Report, WorkerError> {
    let cpu_before = cpu::process_seconds();
    let mut plan = Plan::parse("plan.toml", &job.plan).map_err(|error| WorkerError::Runner(error.to_string()))?;
    if let Some(message) = crate::memory::refusal(&plan) {
        return Err(WorkerError::TooLarge(message));
    }
    let progress = Progress::default();
    let options = RunOptions {
        trace: job.trace,
        variant: job.variant.clone(),
        again: job.again.clone(),
        progress: progress.clone(),
    };
    let start_writer = |path| Ok((path, SpoolWriter::start(folder_of(path), &plan).map_err(write_error(path))?));
    let writer = job.trace_file.as_deref().map(start_writer).transpose()?;
    let sink = writer.as_ref().map_or_else(discarding_sink, |(_, writer)| writer.sink());
    let (started, start_time) = (Instant::now(), SystemTime::now());
    // A closed pipe means that the parent is gone. The run's programs end with this process.
    let on_progress =
        |reached| write_reply(&Reply::Reached(reached)).unwrap_or_else(|_| std::process::exit(Status::Broken as i32));
    let extras = Extras { measures: job.is_measured, coverage: job.has_coverage };
    let run = || sim::run_plan_streamed(&plan, &options, extras, Some(sink));
    let result = with_progress(&progress, PROGRESS_INTERVAL, on_progress, run);
    let wall_seconds = started.elapsed().as_secs_f64();
    let spool = writer.map(|(path, writer)| (path, writer.finish()));
    let DetailedOutcome { mut outcome, measures, programs: log, coverage, consulted_flaws, warnings, .. } = result
        .map_err(|error| match error {
            RunError::Program(message) => WorkerError::Program(message),
            other => WorkerError::Runner(other.to_string()),
        })?;
    outcome.record.wall_seconds = wall_seconds;
    programs::files::record(&mut plan, &log, start_time);
    let mut traced_violations = 0;
    if let Some((path, spool)) = spool {
        let spool = spool.map_err(write_error(path))?;
        spool.copy_to(path, &plan, &outcome).map_err(write_error(path))?;
        traced_violations = spool.violations;
    }
    let programs = ProgramReport::of(&plan, &outcome.record, &log);
    let consulted_flaws = consulted_flaws.into_iter().filter(|_| job.has_coverage).map(str::to_owned).collect();
    let report = Report { measures, programs, coverage, consulted_flaws, warnings, ..Report::of(&plan, &outcome) };
    let report = Report { lacks_confirms: report.lacks_confirms || log.lacks_confirms, ..report };
    Ok(Report { traced_violations, cpu_seconds: cpu::process_seconds() - cpu_before, ..report })
}

fn write_error(path: &Path) -> impl Fn(io::Error) -> WorkerError {
    move |error| WorkerError::Runner(format!("cannot write {}: {error}", path.display()))
}

/// The reason why a worker returned no report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum WorkerError {
    /// The run exceeded this timeout.
    #[error("the run did not end within {:.1} s of wall time", .0.as_secs_f64())]
    Hung(Duration),
    /// The process died, for example from an abort, a stack overflow or lack of memory.
    #[error("the worker process ended: {0}")]
    Died(String),
    /// The runner itself failed.
    #[error("{0}")]
    Runner(String),
    /// The run was not started, because it needs more memory than the process's limit allows.
    #[error("{0}")]
    TooLarge(String),
    /// A program of the plan cannot be started, whatever the seed.
    #[error("{0}")]
    Program(String),
}

impl WorkerError {
    /// Returns the signature by which sweeps group this error.
    pub fn signature(&self) -> &'static str {
        match self {
            WorkerError::Hung(_) => "broken/hung",
            WorkerError::Died(status) if status.contains("signal: 9") => "broken/killed-or-out-of-memory",
            WorkerError::Died(status) if status.contains("signal: 6") => "broken/aborted",
            WorkerError::Died(status) if status.contains("signal: 11") => "broken/stack-overflow",
            WorkerError::Died(_) => "broken/died",
            WorkerError::Runner(_) => "broken/runner",
            WorkerError::TooLarge(_) => "broken/too-large",
            WorkerError::Program(_) => "broken/program",
        }
    }

    /// Converts this into the error of a command that needed a verdict.
    pub fn to_cli_error(&self, job: &Job) -> CliError {
        match self {
            WorkerError::TooLarge(_) | WorkerError::Program(_) => CliError::input(format!("error: {self}")),
            _ => CliError::broken(format!("error: {self}\nagain: {}", job.again)),
        }
    }

    /// Keeps an error that can be the result of a run, and turns one that every further run would repeat into the command's error.
    pub fn unless_fatal(self) -> Result<WorkerError, CliError> {
        match self {
            WorkerError::Program(message) => Err(CliError::input(format!("error: {message}"))),
            other => Ok(other),
        }
    }

    /// Returns the run's wall time in seconds, or 0 if it is unknown.
    pub fn seconds(&self) -> f64 {
        match self {
            WorkerError::Hung(timeout) => timeout.as_secs_f64(),
            _ => 0.0,
        }
    }
}

/// Returns a path to the running executable that stays valid if a build replaces its file.
fn current_executable() -> Result<PathBuf, CliError> {
    let running = Path::new("/proc/self/exe");
    if running.exists() {
        return Ok(running.to_owned());
    }
    std::env::current_exe().map_err(|error| CliError::broken(format!("error: {error}")))
}

/// A worker process and the thread that reads its replies.
pub struct Worker {
    child: Child,
    input: ChildStdin,
    replies: Receiver<String>,
    runs: u32,
}

impl Worker {
    /// Spawns `odradek worker`.
    pub fn start() -> Result<Worker, CliError> {
        let mut child = Command::new(current_executable()?)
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
        Ok(Worker { child, input, replies, runs: 0 })
    }

    /// Runs one job for at most `timeout` of wall time. A worker that died or hung is replaced by a new process.
    pub fn run(&mut self, job: &Job, timeout: Duration) -> Result<Report, CliError> {
        self.run_with_progress(job, timeout, &mut |_| ())
    }

    /// Like [`Worker::run`], and periodically passes the run's simulated time to `on_progress`.
    pub fn run_with_progress(
        &mut self,
        job: &Job,
        timeout: Duration,
        on_progress: &mut dyn FnMut(Duration),
    ) -> Result<Report, CliError> {
        self.try_run_with_progress(job, timeout, on_progress).map_err(|error| error.to_cli_error(job))
    }

    /// Like [`Worker::run`], but returns the [`WorkerError`] itself.
    pub fn try_run(&mut self, job: &Job, timeout: Duration) -> Result<Report, WorkerError> {
        self.try_run_with_progress(job, timeout, &mut |_| ())
    }

    /// Like [`Worker::run_with_progress`], but returns the [`WorkerError`] itself.
    pub fn try_run_with_progress(
        &mut self,
        job: &Job,
        timeout: Duration,
        on_progress: &mut dyn FnMut(Duration),
    ) -> Result<Report, WorkerError> {
        let restart = |worker: &mut Worker| match Worker::start() {
            Ok(fresh) => {
                *worker = fresh;
                Ok(())
            }
            Err(error) => Err(WorkerError::Runner(error.to_string())),
        };
        if self.runs >= MAX_RUNS_PER_PROCESS {
            restart(self)?;
        }
        self.runs += 1;
        let mut line = serde_json::to_string(job).map_err(|error| WorkerError::Runner(error.to_string()))?;
        line.push('\n');
        let sent = self.input.write_all(line.as_bytes()).and_then(|()| self.input.flush());
        let reply = match sent {
            Ok(()) => wait_for_result(&self.replies, timeout, on_progress),
            Err(_) => Err(RecvTimeoutError::Disconnected),
        };
        match reply {
            Ok(last) => last.map(|report| *report),
            Err(RecvTimeoutError::Timeout) => {
                restart(self)?;
                Err(WorkerError::Hung(timeout))
            }
            Err(RecvTimeoutError::Disconnected) => {
                let exit_status = self.child.wait().map_or_else(|error| error.to_string(), |status| status.to_string());
                restart(self)?;
                Err(WorkerError::Died(exit_status))
            }
        }
    }
}

type JobResult = Result<Box<Report>, WorkerError>;

/// Waits for a job's final reply, and passes progress replies to `on_progress`.
fn wait_for_result(
    replies: &Receiver<String>,
    timeout: Duration,
    on_progress: &mut dyn FnMut(Duration),
) -> Result<JobResult, RecvTimeoutError> {
    let started = Instant::now();
    loop {
        let reply = replies.recv_timeout(timeout.saturating_sub(started.elapsed()))?;
        match serde_json::from_str(&reply) {
            Ok(Reply::Reached(simulated)) => on_progress(simulated),
            Ok(Reply::Done(report)) => return Ok(Ok(report)),
            Ok(Reply::Broke(error)) => return Ok(Err(error)),
            Err(error) => return Ok(Err(WorkerError::Runner(format!("cannot parse the worker's reply: {error}")))),
        }
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        // A worker has no state to save, and a hung one would ignore a graceful shutdown.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_signature_of_a_dead_worker_depends_on_the_signal() {
        let died = |status: &str| WorkerError::Died(status.into()).signature();
        assert_eq!(died("signal: 6 (SIGABRT) (core dumped)"), "broken/aborted");
        assert_eq!(died("signal: 9 (SIGKILL)"), "broken/killed-or-out-of-memory");
        assert_eq!(died("signal: 11 (SIGSEGV)"), "broken/stack-overflow");
        assert_eq!(died("exit status: 1"), "broken/died");
        assert_eq!(WorkerError::Hung(Duration::from_secs(2)).seconds(), 2.0);
    }
    #[test]
    fn progress_replies_are_forwarded_until_the_final_reply() {
        let (sender, replies) = channel();
        let seconds = |seconds: f64| serde_json::to_string(&Reply::Reached(Duration::from_secs_f64(seconds))).unwrap();
        let error_reply = serde_json::to_string(&Reply::Broke(WorkerError::Runner("runner failed".into()))).unwrap();
        [seconds(0.5), seconds(63.0), error_reply, seconds(1.0)]
            .into_iter()
            .for_each(|line| sender.send(line).unwrap());
        let mut seen = Vec::new();
        let last = wait_for_result(&replies, Duration::from_secs(60), &mut |reached| seen.push(reached.as_secs_f64()));
        assert_eq!(last.unwrap().unwrap_err().to_string(), "runner failed");
        assert_eq!(seen, [0.5, 63.0]);
    }

    #[test]
    fn progress_is_reported_during_a_run_and_stops_after_it() {
        let (sender, receiver) = channel();
        let on_progress = move |reached| sender.send(reached).expect("the receiver is open");
        let progress = Progress::default();
        let first = with_progress(&progress, Duration::from_millis(1), on_progress, || receiver.recv());
        assert_eq!(first, Ok(Duration::ZERO));
        assert!(receiver.iter().all(|reached| reached == Duration::ZERO), "the progress thread has exited");
    }
}
