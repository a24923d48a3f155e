//! Runs plans in worker processes, so that a hung run can be killed, an abort becomes a verdict, and leaked memory is
//! freed.
//!
//! The protocol is JSON Lines. A worker reads a [`Job`], writes [`Reply::Reached`] periodically, and then one final
//! [`Reply`].

use std::io::{self, BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel, sync_channel};
use std::thread;
use std::time::{Duration, Instant};

use scenario::Plan;
use serde::{Deserialize, Serialize};
use sim::{Outcome, Progress, RunOptions, RunRecord, ServiceRow};
use trace::{EventKind, Mode, TraceWriter, lines_of};

use crate::failure::Failure;
use crate::output::OutputFile;
use crate::{Status, story};

/// The commit this program was built from.
pub const COMMIT: &str = env!("ODRADEK_COMMIT");

/// A worker is replaced after this many runs, which frees interned names and the memory that its allocator keeps.
const RECYCLE: u32 = 200;
/// How often a worker reports a run's progress.
const TELL: Duration = Duration::from_millis(250);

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
    /// The command that repeats the run.
    pub again: String,
}

/// The result of a run, without its events.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Report {
    /// The verdict and the counts, as in `verdict.json`.
    pub record: RunRecord,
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
    /// The number of violations in the trace. A ring trace may have dropped the earliest.
    pub traced_violations: usize,
}

impl Report {
    pub fn of(outcome: &Outcome) -> Report {
        let violations = outcome.events.iter().filter(|event| matches!(event.kind, EventKind::Violation { .. }));
        Report {
            record: outcome.record.clone(),
            title: outcome.digest.title.clone(),
            story: story::entries(&outcome.digest),
            services: outcome.services.clone(),
            digest: outcome.digest.render(false),
            tables: outcome.tables.clone(),
            traced_violations: violations.count(),
        }
    }
}

#[derive(Serialize, Deserialize)]
enum Reply {
    /// Progress: the simulated time that the run has reached.
    Reached(Duration),
    Done(Box<Report>),
    Broke(Broken),
}

/// Implements `odradek worker`: runs the jobs on standard input until it is closed.
pub fn serve() -> Result<Status, Failure> {
    for line in io::stdin().lock().lines() {
        let line = line.map_err(|error| Failure::input(format!("error: cannot read a job: {error}")))?;
        let job: Job = serde_json::from_str(&line)
            .map_err(|error| Failure::input(format!("error: standard input: not a job: {error}")))?;
        say(&match perform(&job) {
            Ok(report) => Reply::Done(Box::new(report)),
            Err(how) => Reply::Broke(how),
        })?;
    }
    Ok(Status::Good)
}

/// Writes a reply as one line, in a single write.
fn say(reply: &Reply) -> io::Result<()> {
    let mut line = serde_json::to_vec(reply)?;
    line.push(b'\n');
    let mut out = io::stdout().lock();
    out.write_all(&line)?;
    out.flush()
}

/// Calls `run` while a second thread passes the progress to `on_progress` periodically. That thread is outside the
/// simulation, so its clock is real.
fn telling<T>(progress: &Progress, every: Duration, tell: impl Fn(Duration) + Send, run: impl FnOnce() -> T) -> T {
    let (running, ended) = channel::<()>();
    thread::scope(|scope| {
        scope.spawn(move || {
            while let Err(RecvTimeoutError::Timeout) = ended.recv_timeout(every) {
                tell(progress.reached());
            }
        });
        let result = run();
        drop(running);
        result
    })
}

fn perform(job: &Job) -> Result<Report, Broken> {
    let plan = Plan::parse("plan.toml", &job.plan).map_err(|error| Broken::Runner(error.to_string()))?;
    let address_space = rustix::process::getrlimit(rustix::process::Resource::As).current;
    if let Some(message) = address_space.and_then(|limit| plan.exceeds_memory(limit, job.trace == Mode::Full)) {
        return Err(Broken::TooLarge(message));
    }
    let progress = Progress::default();
    let options = RunOptions {
        trace: job.trace,
        variant: job.variant.clone(),
        again: job.again.clone(),
        progress: progress.clone(),
    };
    let began = Instant::now();
    // Ignore write errors here: the final reply detects a closed pipe.
    let tell = |reached| drop(say(&Reply::Reached(reached)));
    let outcome = telling(&progress, TELL, tell, || sim::run_plan(&plan, &options));
    let mut outcome = outcome.map_err(|error| Broken::Runner(error.to_string()))?;
    outcome.record.wall_seconds = began.elapsed().as_secs_f64();
    if let Some(path) = &job.trace_file {
        write_trace(path, &plan, &outcome)
            .map_err(|error| Broken::Runner(format!("cannot write {}: {error}", path.display())))?;
    }
    Ok(Report::of(&outcome))
}

/// Writes the events that the run kept to a trace file.
pub fn write_trace(path: &Path, plan: &Plan, outcome: &Outcome) -> io::Result<()> {
    let header = outcome.trace_header(plan, COMMIT);
    let compressed = path.extension().is_some_and(|extension| extension == "zst");
    let mut writer = TraceWriter::new(OutputFile::create(path)?, &header, compressed)?;
    // One thread serializes the events, the other compresses them.
    thread::scope(|scope| {
        let (made, lines) = sync_channel(2);
        scope.spawn(move || outcome.events.chunks(1 << 14).try_for_each(|some| made.send(lines_of(some))));
        lines.into_iter().try_for_each(|some| writer.lines(&some))
    })?;
    writer.finish()?.commit()
}

/// The reason why a worker returned no report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Broken {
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
    #[error("{0} (`ulimit -v`)\nhelp: lower `rate` or `value`, shorten [phases], or raise the limit")]
    TooLarge(String),
}

impl Broken {
    /// Returns the signature by which sweeps group this error.
    pub fn signature(&self) -> &'static str {
        match self {
            Broken::Hung(_) => "broken/hung",
            Broken::Died(how) if how.contains("signal: 9") => "broken/killed-or-out-of-memory",
            Broken::Died(how) if how.contains("signal: 6") => "broken/aborted",
            Broken::Died(how) if how.contains("signal: 11") => "broken/stack-overflow",
            Broken::Died(_) => "broken/died",
            Broken::Runner(_) => "broken/runner",
            Broken::TooLarge(_) => "broken/too-large",
        }
    }

    /// Converts this into the error of a command that needed a verdict.
    pub fn failure(&self, job: &Job) -> Failure {
        match self {
            Broken::TooLarge(_) => Failure::input(format!("error: {self}")),
            _ => Failure::broken(format!("error: {self}\nagain: {}", job.again)),
        }
    }

    /// Returns the run's wall time in seconds, or 0 if it is unknown.
    pub fn seconds(&self) -> f64 {
        match self {
            Broken::Hung(limit) => limit.as_secs_f64(),
            _ => 0.0,
        }
    }
}

/// Returns a path to the running executable that stays valid if a build replaces its file.
fn this_program() -> Result<PathBuf, Failure> {
    let running = Path::new("/proc/self/exe");
    if running.exists() {
        return Ok(running.to_owned());
    }
    std::env::current_exe().map_err(|error| Failure::broken(format!("error: {error}")))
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
    pub fn start() -> Result<Worker, Failure> {
        let mut child = Command::new(this_program()?)
            .arg("worker")
            // The next run needs about as much memory as the last one. Returning it to the operating system in between
            // costs up to 10 % of a run.
            .env("MIMALLOC_PURGE_DELAY", "-1")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(|error| Failure::broken(format!("error: cannot start a worker process: {error}")))?;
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
    pub fn run(&mut self, job: &Job, limit: Duration) -> Result<Report, Failure> {
        self.run_watched(job, limit, &mut |_| ())
    }

    /// Like [`Worker::run`], and periodically passes the run's simulated time to `on_progress`.
    pub fn run_watched(
        &mut self,
        job: &Job,
        limit: Duration,
        watch: &mut dyn FnMut(Duration),
    ) -> Result<Report, Failure> {
        self.attempt_watched(job, limit, watch).map_err(|how| how.failure(job))
    }

    /// Like [`Worker::run`], but returns the [`WorkerError`] itself.
    pub fn attempt(&mut self, job: &Job, limit: Duration) -> Result<Report, Broken> {
        self.attempt_watched(job, limit, &mut |_| ())
    }

    /// Like [`Worker::run_with_progress`], but returns the [`WorkerError`] itself.
    pub fn attempt_watched(
        &mut self,
        job: &Job,
        limit: Duration,
        watch: &mut dyn FnMut(Duration),
    ) -> Result<Report, Broken> {
        let restart = |worker: &mut Worker| match Worker::start() {
            Ok(fresh) => {
                *worker = fresh;
                Ok(())
            }
            Err(failure) => Err(Broken::Runner(failure.to_string())),
        };
        if self.runs >= RECYCLE {
            restart(self)?;
        }
        self.runs += 1;
        let mut line = serde_json::to_string(job).map_err(|error| Broken::Runner(error.to_string()))?;
        line.push('\n');
        let sent = self.input.write_all(line.as_bytes()).and_then(|()| self.input.flush());
        let reply = match sent {
            Ok(()) => last_reply(&self.replies, limit, watch),
            Err(_) => Err(RecvTimeoutError::Disconnected),
        };
        match reply {
            Ok(last) => last.map(|report| *report),
            Err(RecvTimeoutError::Timeout) => {
                restart(self)?;
                Err(Broken::Hung(limit))
            }
            Err(RecvTimeoutError::Disconnected) => {
                let ended = self.child.wait().map_or_else(|error| error.to_string(), |status| status.to_string());
                restart(self)?;
                Err(Broken::Died(ended))
            }
        }
    }
}

type Last = Result<Box<Report>, Broken>;

/// Waits for a job's final reply, and passes progress replies to `on_progress`.
fn last_reply(
    replies: &Receiver<String>,
    limit: Duration,
    watch: &mut dyn FnMut(Duration),
) -> Result<Last, RecvTimeoutError> {
    let began = Instant::now();
    loop {
        let reply = replies.recv_timeout(limit.saturating_sub(began.elapsed()))?;
        match serde_json::from_str(&reply) {
            Ok(Reply::Reached(simulated)) => watch(simulated),
            Ok(Reply::Done(report)) => return Ok(Ok(report)),
            Ok(Reply::Broke(how)) => return Ok(Err(how)),
            Err(error) => return Ok(Err(Broken::Runner(format!("cannot parse the worker's reply: {error}")))),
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
    fn a_dead_worker_is_filed_by_what_killed_it() {
        let died = |how: &str| Broken::Died(how.into()).signature();
        assert_eq!(died("signal: 6 (SIGABRT) (core dumped)"), "broken/aborted");
        assert_eq!(died("signal: 9 (SIGKILL)"), "broken/killed-or-out-of-memory");
        assert_eq!(died("signal: 11 (SIGSEGV)"), "broken/stack-overflow");
        assert_eq!(died("exit status: 1"), "broken/died");
        assert_eq!(Broken::Hung(Duration::from_secs(2)).seconds(), 2.0);
    }
    #[test]
    fn a_run_that_goes_on_is_watched_until_its_last_reply() {
        let (sender, replies) = channel();
        let seconds = |seconds: f64| serde_json::to_string(&Reply::Reached(Duration::from_secs_f64(seconds))).unwrap();
        let broke = serde_json::to_string(&Reply::Broke(Broken::Runner("it broke".into()))).unwrap();
        [seconds(0.5), seconds(63.0), broke, seconds(1.0)].into_iter().for_each(|line| sender.send(line).unwrap());
        let mut seen = Vec::new();
        let last = last_reply(&replies, Duration::from_secs(60), &mut |reached| seen.push(reached.as_secs_f64()));
        assert_eq!(last.unwrap().unwrap_err().to_string(), "it broke");
        assert_eq!(seen, [0.5, 63.0]);
    }

    #[test]
    fn progress_is_told_while_a_run_goes_on_and_never_after() {
        let (told, tells) = channel();
        let tell = move |reached| told.send(reached).expect("the test listens");
        let progress = Progress::default();
        let first = telling(&progress, Duration::from_millis(1), tell, || tells.recv());
        assert_eq!(first, Ok(Duration::ZERO));
        assert!(tells.iter().all(|reached| reached == Duration::ZERO), "the thread that tells has ended");
    }
}
