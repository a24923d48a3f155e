//! `odradek replay`: repeats a recorded run and compares the results.

use std::io::Write;
use std::path::Path;

use outcome::RunRecord;
use runner::directory::TRACE;
use runner::error::CliError;
use runner::{Job, Status, Worker, build, directory, programs, shell_quote};

use super::diff;
use super::run::run_timeout;
use crate::arguments::{Changes, Replay};
use crate::brokers::{cluster_system, verdict_line};
use crate::input::originals;
use crate::{input, output};

/// Runs a run directory or a plan again.
pub fn replay(arguments: &Replay) -> Result<Status, CliError> {
    let what = arguments.what.as_path();
    let directory = what.is_dir().then_some(what);
    let path = input::plan_file(what);
    let mut plan = input::plan_with(&path, &Changes { set: arguments.set.clone(), ..Changes::default() })?;
    if let Some(command) = directory::test_command(output::folder_of(&path), plan.seed) {
        return Err(CliError::input(format!(
            "error: {} is from a Rust test, and cannot be replayed without the services that are compiled into it\n\
             help: in that test's package, run `{}`",
            what.display(),
            state::one_line(&command)
        )));
    }
    let recorded = directory.map(directory::read_verdict).transpose()?.flatten();
    originals::prepare(&plan)?;
    let changed_images = crate::input::containers::resolve(&mut plan, true)?;
    let folder = temp_folder()?;
    let new_trace = folder.path().join(TRACE);
    let job = Job {
        variant: recorded.as_ref().and_then(|recorded| recorded.record.variant.as_deref()),
        again: format!("odradek replay {}", shell_quote(&what.display().to_string())),
        ..Job::new(&plan, run_timeout(&plan)).traced(new_trace.clone())
    };
    let mut out = output::stdout();
    let changes = changed_images.or(programs::files::describe_changes(&plan));
    if let Some(changes) = &changes {
        writeln!(out, "{}", state::one_line(changes))?;
    }
    let report = Worker::default().run_with_display(&job, format!("{} seed {}", plan.name, plan.seed));
    let Some(recorded) = recorded else {
        let report = report?.finished()?;
        crate::screens::result::screen(&report, false).print()?;
        writeln!(out, "fingerprint {}; there is no recorded run to compare with", report.outcome.record.fingerprint)?;
        return Ok(report.outcome.record.verdict.into());
    };
    // A hang or an abort may be the recorded result, so compare it too.
    let replayed = report?.outcome.record;
    // Verdicts of older builds lack the commit, but their traces have it.
    let commit_from_trace = || Some(input::partial_trace(&what.join(TRACE)).ok()?.0.commit);
    let commit = recorded.commit.clone().or_else(commit_from_trace).unwrap_or_else(|| "unknown".to_owned());
    if commit != build::commit() {
        writeln!(out, "recorded by another build: commit {commit}, this is {}", build::commit())?;
    }
    let other_release = originals::describe_other_release(&recorded.record, &replayed);
    other_release.iter().try_for_each(|line| writeln!(out, "{}", state::one_line(line)))?;
    let changes = changes.or(other_release);
    let status = compare_verdicts(&mut out, cluster_system(&plan), &recorded.record, &replayed)?;
    if compare_fingerprints(&mut out, &recorded.record.fingerprint, &replayed.fingerprint)? && changes.is_none() {
        compare_traces(&mut out, &what.join(TRACE), &new_trace)?;
        if plan.has_processes() {
            writeln!(out, "\n{}", programs::causes_of_difference(&plan))?;
        }
    }
    Ok(status)
}

/// Compares the verdicts.
fn compare_verdicts(
    out: &mut impl Write,
    system: Option<plan::System>,
    recorded: &RunRecord,
    replayed: &RunRecord,
) -> Result<Status, CliError> {
    if recorded.verdict == replayed.verdict && signatures(recorded) == signatures(replayed) {
        writeln!(out, "same verdict: {}", verdict_line(replayed, system))?;
        return Ok(Status::Good);
    }
    writeln!(out, "recorded: {}\nnow:      {}", recorded.reason, replayed.reason)?;
    writeln!(out, "recorded signatures: {:?}\nnow:                 {:?}", signatures(recorded), signatures(replayed))?;
    Ok(Status::Failed.max(replayed.verdict.into()))
}

/// Prints how the fingerprints compare. Returns true if both exist and differ; a run that hung or aborted has none.
fn compare_fingerprints(out: &mut impl Write, recorded: &str, replayed: &str) -> Result<bool, CliError> {
    match (recorded, replayed) {
        ("", "") => writeln!(out, "neither run has a fingerprint")?,
        ("", replayed) => writeln!(out, "no fingerprint was recorded to compare with {replayed}")?,
        (recorded, "") => writeln!(out, "this run has no fingerprint to compare with the recorded {recorded}")?,
        (recorded, replayed) if recorded == replayed => writeln!(out, "same fingerprint: {replayed}")?,
        (recorded, replayed) => {
            writeln!(out, "fingerprints differ: recorded {recorded}, now {replayed}")?;
            return Ok(true);
        }
    }
    Ok(false)
}

/// Prints the first difference between the traces, if a trace was recorded.
fn compare_traces(out: &mut impl Write, recorded: &Path, replayed: &Path) -> Result<(), CliError> {
    if !recorded.exists() {
        return Ok(());
    }
    let (_, old) = input::partial_trace(recorded)?;
    let (_, new) = input::trace(replayed)?;
    diff::print_difference(out, ("recorded", &old), ("now", &new))
}

fn signatures(record: &RunRecord) -> Vec<&str> {
    let mut signatures: Vec<&str> = record.violations.iter().map(|it| it.signature.as_str()).collect();
    signatures.sort_unstable();
    signatures.dedup();
    signatures
}

/// Runs a job with a full trace in a new worker, and returns its record and its events.
pub fn run_traced(job: &Job<'_>) -> Result<(RunRecord, Vec<trace::Event>), CliError> {
    let folder = temp_folder()?;
    let file = folder.path().join(TRACE);
    let report = Worker::default().run(&job.traced(file.clone()))?.finished()?;
    Ok((report.outcome.record, input::trace(&file)?.1))
}

/// Creates a temporary folder that is removed on drop.
pub fn temp_folder() -> Result<tempfile::TempDir, CliError> {
    let folder = tempfile::Builder::new().prefix("odradek-").tempdir();
    folder.map_err(|error| CliError::file(&std::env::temp_dir(), "create a folder in", &error))
}

#[cfg(test)]
mod tests {
    use outcome::Verdict;

    use super::*;
    use crate::input::examples::hung;

    fn compare(recorded: &RunRecord, replayed: &RunRecord) -> (Status, String) {
        let mut out = Vec::new();
        let status = compare_verdicts(&mut out, None, recorded, replayed).expect("writing to a Vec cannot fail");
        compare_fingerprints(&mut out, &recorded.fingerprint, &replayed.fingerprint)
            .expect("writing to a Vec cannot fail");
        (status, String::from_utf8(out).expect("the output is UTF-8"))
    }

    #[test]
    fn a_run_that_hangs_again_has_the_same_verdict() {
        let (status, output) = compare(&hung(), &hung());
        assert!(status == Status::Good && output.contains("same verdict"), "{output}");
        assert!(output.ends_with("neither run has a fingerprint\n"), "{output}");
    }

    #[test]
    fn a_hung_run_and_a_passing_run_have_different_verdicts() {
        let passing = RunRecord {
            verdict: Verdict::Pass,
            reason: "PASS".into(),
            violations: Vec::new(),
            fingerprint: "1325".into(),
            ..hung()
        };
        let (status, output) = compare(&hung(), &passing);
        assert!(
            status == Status::Failed && output.ends_with("no fingerprint was recorded to compare with 1325\n"),
            "{output}"
        );
        assert_eq!(compare(&passing, &hung()).0, Status::Broken);
    }
}
