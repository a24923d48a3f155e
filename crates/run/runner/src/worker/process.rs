//! Runs the requests inside a worker process.

use std::io::{self, BufRead, Write};
use std::path::Path;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use harness::options::Extras;
use harness::progress::Progress;
use signal_hook::consts::SIGTERM;
use signal_hook::iterator::Signals;
use signal_hook::low_level::emulate_default_handler;
use sim::retries::{Attempt, add_loops, attempt};
use sim::{References, RunError, RunRequest};
use tracer::Cache;

use super::{PROGRESS_INTERVAL, Reached, Reply, Request, WorkerError};
use crate::checkpoints::CacheFolder;
use crate::error::CliError;
use crate::files::output::folder_of;
use crate::programs::{self, ProgramReport};
use crate::trace_spool::{SpoolWriter, discarding_sink};
use crate::{Report, Status, cpu, interrupt};

/// The beginning of the first attempt at a plan. A report covers all its attempts.
struct Start {
    instant: Instant,
    time: SystemTime,
    cpu_seconds: f64,
    children_seconds: f64,
    progress: Progress,
}

impl Start {
    fn now() -> Start {
        Start {
            instant: Instant::now(),
            time: SystemTime::now(),
            cpu_seconds: cpu::process_seconds(),
            children_seconds: cpu::children_seconds(),
            progress: Progress::default(),
        }
    }
}

/// Implements `odradek worker`: runs the jobs on standard input until it is closed.
pub fn serve() -> Result<Status, CliError> {
    let mut signals = Signals::new(interrupt::SIGNALS)?;
    thread::Builder::new().spawn(move || signals.forever().for_each(end_with))?;
    // A cache keeps the tapes that it has read.
    let mut open: Option<(CacheFolder, Cache)> = None;
    let mut start = Start::now();
    let references = References::default();
    for line in io::stdin().lock().lines() {
        let line = line.map_err(|error| CliError::input(format!("error: cannot read a job: {error}")))?;
        let job: Request = serde_json::from_str(&line)
            .map_err(|error| CliError::input(format!("error: standard input: not a job: {error}")))?;
        let cache = job.cache.as_ref().map(|folder| {
            open.take_if(|(known, _)| known != folder);
            &open.get_or_insert_with(|| (folder.clone(), Cache::new(&folder.path, folder.max_bytes))).1
        });
        if job.retries.is_empty() {
            start = Start::now();
        }
        let reply = match run_job(&job, cache, &references, &start) {
            Ok(Attempt::Continue(retry)) => {
                write_reply(&Reply::Again(retry))?;
                continue;
            }
            Ok(Attempt::Break(report)) => Reply::Done(Box::new(report)),
            Err(error) => Reply::Broke(error),
        };
        cache.iter().try_for_each(|cache| write_reply(&Reply::Used(cache.take_usage())))?;
        write_reply(&reply)?;
    }
    Ok(Status::Good)
}

/// Removes the temporary folders of the current run, and ends this process with a signal.
fn end_with(signal: i32) {
    // The run fails without its folders, and must not report that as its result.
    let _replies = io::stdout().lock();
    processes::remove_folders_and_exit(|| emulate_default_handler(signal).expect("the signal is known"));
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
    on_progress: impl Fn(Reached) + Send,
    run: impl FnOnce() -> T,
) -> T {
    let (running, ended) = channel::<()>();
    thread::scope(|scope| {
        scope.spawn(move || {
            while let Err(RecvTimeoutError::Timeout) = ended.recv_timeout(interval) {
                on_progress(Reached::of(progress));
            }
        });
        let result = run();
        drop(running);
        result
    })
}

fn run_job(
    job: &Request,
    cache: Option<&Cache>,
    references: &References,
    start: &Start,
) -> Result<Attempt<Report>, WorkerError> {
    let Start { instant: started, time: start_time, cpu_seconds: cpu_before, children_seconds, ref progress } = *start;
    let mut plan =
        scenario::parse_plan("plan.toml", &job.plan).map_err(|error| WorkerError::Runner(error.to_string()))?;
    if let Some(message) = crate::memory::refusal(&plan) {
        return Err(WorkerError::TooLarge(message));
    }
    let start_writer = |path| Ok((path, SpoolWriter::start(folder_of(path), &plan).map_err(write_error(path))?));
    let writer = job.trace_file.as_deref().map(start_writer).transpose()?;
    let sink = writer.as_ref().map_or_else(discarding_sink, |(_, writer)| writer.sink());
    // A closed pipe means that the parent is gone. The run's programs end with this process.
    let on_progress = |reached| write_reply(&Reply::Reached(reached)).unwrap_or_else(|_| end_with(SIGTERM));
    let request = RunRequest {
        trace: job.trace,
        sink: Some(sink),
        variant: job.variant.clone(),
        again: job.again.clone(),
        progress: progress.clone(),
        extras: Extras {
            measures: job.is_measured,
            coverage: job.has_coverage,
            harmless_faults: job.harmless_faults.clone(),
        },
        cache: cache.cloned(),
        inspection: job.inspection.clone(),
        references: references.clone(),
        ..RunRequest::default()
    };
    let result = with_progress(progress, PROGRESS_INTERVAL, on_progress, || attempt(&plan, &request, &job.retries));
    // The spool is complete when its last sink is gone.
    drop(request);
    let wall_seconds = started.elapsed().as_secs_f64();
    let spool = writer.map(|(path, writer)| (path, writer.finish()));
    let attempt = result.map_err(|error| match error {
        RunError::Program(message) => WorkerError::Program(message),
        other => WorkerError::Runner(other.to_string()),
    })?;
    let mut outcome = match attempt {
        Attempt::Continue(retry) => return Ok(Attempt::Continue(retry)),
        Attempt::Break(outcome) => outcome,
    };
    outcome.record.wall_seconds = wall_seconds;
    programs::files::record(&mut plan, &outcome.programs, start_time);
    add_loops(&mut plan, &job.retries);
    let mut traced_violations = 0;
    if let Some((path, spool)) = spool {
        let spool = spool.map_err(write_error(path))?;
        spool.copy_to(path, &plan, &outcome).map_err(write_error(path))?;
        traced_violations = spool.violations;
        if crate::report::needs_events(&plan, &outcome) {
            outcome.events = spool.read_for_steps().map_err(write_error(path))?;
        }
    }
    if !job.has_coverage {
        outcome.consulted_flaws.clear();
    }
    let report = Report::new(&plan, outcome);
    let cpu_seconds = cpu::process_seconds() - cpu_before;
    let mut report = Report {
        traced_violations,
        programs: ProgramReport::of(&plan, &report.outcome.record, &report.outcome.programs, start_time),
        warmup_seconds: progress.warmup_ended().map_or(0.0, |ended| ended.duration_since(started).as_secs_f64()),
        cpu_seconds,
        total_cpu_seconds: cpu_seconds + cpu::children_seconds() - children_seconds,
        ..report
    };
    report.hide_secrets(&plan.masker());
    Ok(Attempt::Break(report))
}

fn write_error(path: &Path) -> impl Fn(io::Error) -> WorkerError {
    move |error| WorkerError::Runner(format!("cannot write {}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_is_reported_during_a_run_and_stops_after_it() {
        let (sender, receiver) = channel();
        let on_progress = move |reached| sender.send(reached).expect("the receiver is open");
        let progress = Progress::default();
        let first = with_progress(&progress, Duration::from_millis(1), on_progress, || receiver.recv());
        assert_eq!(first, Ok(Reached::default()));
        assert!(receiver.iter().all(|reached| reached == Reached::default()), "the progress thread has exited");
    }
}
