//! `odradek check`: verifies determinism. The same plan must give the same fingerprint in two processes.

use std::io::Write;
use std::path::Path;

use runner::error::CliError;
use runner::{Job, Status, Worker, programs, shell_quote};
use trace::Mode;

use super::replay::run_traced;
use super::run::run_timeout;
use super::{diff, several};
use crate::arguments::Check;
use crate::input::originals;
use crate::{input, output};

/// Checks a scenario, or each one of a folder.
pub fn check(arguments: &Check) -> Result<Status, CliError> {
    several::for_each_file(&arguments.scenario, "are deterministic", &|path| check_file(arguments, path))
}

/// Runs every seed in two processes, one with a full trace and one without a trace.
fn check_file(arguments: &Check, path: &Path) -> Result<Status, CliError> {
    let mut out = output::stdout();
    let mut status = Status::Good;
    let mut equal = 0_u64;
    let variants = input::variants(path, &arguments.changes, &arguments.variants)?;
    let plan_seeds = variants[0].seed.map(|seed| seed..seed + 1);
    let seeds = arguments.seeds.clone().or(plan_seeds).unwrap_or(1..4);
    for variant in variants.iter().filter(|it| it.original().is_selected()) {
        originals::prepare(&input::resolve(variant, Some(seeds.start), None)?)?;
    }
    let (mut traced, mut untraced) = (Worker::default(), Worker::default());
    let cases = seeds.flat_map(|seed| variants.iter().map(move |variant| (seed, variant)));
    let file = path.display().to_string();
    let mut total = 0_u64;
    for (seed, scenario) in cases {
        total += 1;
        let plan = input::resolve(scenario, Some(seed), None)?;
        let again = format!("odradek check {} --seeds {seed}..{}", shell_quote(&file), seed + 1);
        let job = Job { again, ..Job::new(&plan, run_timeout(&plan)) };
        let name = scenario.variant().map(|variant| format!("{variant}, ")).unwrap_or_default();
        let label = format!("{}, {name}seed {seed}", plan.name);
        // Run both processes concurrently.
        let (left, right) = std::thread::scope(|scope| {
            // Show the progress of the traced run, which is the slower one.
            let left = scope.spawn(|| traced.run_with_display(&Job { trace: Mode::Full, ..job.clone() }, label));
            let right = untraced.run(&job);
            (left.join().expect("the thread only waits for a process"), right)
        });
        let (left, right) = (left?.finished()?, right?.finished()?);
        let warnings = left.programs.map(|programs| programs.summary.warnings.paragraphs());
        let (left, right) = (left.outcome.record, right.outcome.record);
        if warnings.is_some() && programs::fails_at_start(&left) {
            let (reason, subject) = (state::one_line(&left.reason), programs::subject(&plan));
            writeln!(out, "{name}seed {seed}: {reason}\n{subject} does not work yet, so there is nothing to compare")?;
            return Ok(left.verdict.into());
        }
        if left.fingerprint == right.fingerprint && left.verdict == right.verdict {
            equal += 1;
            writeln!(out, "{name}seed {seed}: {} (verdict {:?})", left.fingerprint, left.verdict)?;
            continue;
        }
        status = Status::Failed;
        writeln!(out, "{name}seed {seed}: NOT DETERMINISTIC: {} and {}", left.fingerprint, right.fingerprint)?;
        print_first_difference(&mut out, &job)?;
        if let Some(warnings) = warnings {
            writeln!(out, "\n{}", programs::causes_of_difference(&plan))?;
            warnings.iter().try_for_each(|warning| writeln!(out, "warning: {}", state::one_line(warning)))?;
        }
    }
    let unit = if variants.len() > 1 { "runs" } else { "seeds" };
    writeln!(out, "{equal} of {total} {unit} have one fingerprint")?;
    Ok(status)
}

/// Repeats the job twice with full traces and prints the first difference.
fn print_first_difference(out: &mut impl Write, job: &Job<'_>) -> Result<(), CliError> {
    let (first, second) = (run_traced(job)?.1, run_traced(job)?.1);
    diff::print_difference(out, ("first", &first), ("second", &second))
}
