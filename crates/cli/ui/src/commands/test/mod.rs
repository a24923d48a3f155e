//! `odradek test`: runs every scenario and variant once, and compares each run with its snapshot.

mod against;
mod base;
mod case;
mod changed_lines;
mod crash_points;
mod git;
mod read_files;
mod reports;
mod result;
mod shared_code;
mod sources;
mod suite;
mod terminal;

use std::collections::BTreeMap;
use std::time::Instant;

use runner::error::CliError;
use runner::progress::SweepProgress;
use runner::{Limits, Pool, Status, Worker};

use self::base::Base;
use self::result::{Summary, TestResult};
use self::suite::{Case, Suite};
use self::terminal::Answer;
use crate::arguments::Test;
use crate::input::originals;
use crate::screens::junit::JUNIT;
use crate::{input, output};

/// Runs the tests, and reports them.
pub fn test(arguments: &Test) -> Result<Status, CliError> {
    let started = Instant::now();
    let Suite { cases, invalid: mut tests, orphans } = Suite::load(arguments)?;
    arguments.junit.as_deref().map(|path| output::check(path, JUNIT)).transpose()?;
    let base = arguments.against.as_deref().map(Base::open).transpose()?;
    input::warn(cases.iter().filter(|case| case.plan.has_processes()).map(|case| &case.plan));
    if !arguments.json {
        tests.iter().try_for_each(|test| terminal::line(test).print())?;
    }
    let (of_crash_points, cases): (Vec<Case>, Vec<Case>) = cases.into_iter().partition(|case| case.is_crash_points);
    tests.extend(run_cases(&cases, arguments)?);
    let mut tables = BTreeMap::new();
    for case in &of_crash_points {
        let jobs = originals::jobs(arguments.jobs, [&case.plan]);
        let result = crash_points::run_case(&mut Pool::new(Some(jobs)), case, arguments, &mut tables);
        if !arguments.json {
            terminal::line(&result).print()?;
        }
        tests.push(result);
    }
    let all: Vec<&Case> = cases.iter().chain(&of_crash_points).collect();
    let reviews = base.as_ref().map(|base| against::review(base, &all, &tables, arguments)).transpose()?;
    let (reviews, wall_seconds) = (reviews.unwrap_or_default(), started.elapsed().as_secs_f64());
    if !arguments.json {
        base.iter().try_for_each(|base| terminal::print_reviews(&reviews, &base.label))?;
        show_failures(&mut tests, arguments.review)?;
        changed_lines::annotate(&reviews, arguments.fail_if_worse)?;
    }
    let mut summary = Summary::of(&tests, orphans, wall_seconds);
    summary.add_reviews(&tests, &reviews, arguments);
    base.iter().for_each(|base| reports::append_reviews(&reviews, &base.label));
    reports::append_markdown(&tests, &summary);
    let of_tests = tests.iter().flat_map(|test| test.warnings.iter().map(move |it| format!("{}: {it}", test.name)));
    let unused = summary.orphans.iter().map(|path| format!("no test uses the snapshot {path}"));
    runner::progress::report_warnings(&Vec::from_iter(of_tests.chain(unused)), summary.conclusion);
    match arguments.json {
        true => reports::print_json(&tests, &reviews, &summary)?,
        false => terminal::summary(&tests, &summary).print()?,
    }
    // Write the file last, so that the summary is printed even if this fails.
    arguments.junit.as_deref().map(|path| reports::write_junit(path, &tests, &reviews, arguments)).transpose()?;
    Ok(summary.status)
}

/// Runs the tests in parallel, and prints a line as each one ends.
fn run_cases(cases: &[Case], arguments: &Test) -> Result<Vec<TestResult>, CliError> {
    let jobs = originals::jobs(arguments.jobs, cases.iter().map(|case| &case.plan));
    let (mut progress, mut failed, mut results) = (SweepProgress::new(cases.len() as u64), 0, BTreeMap::new());
    let run = |worker: &mut Worker, index: usize| Ok::<_, CliError>(case::run_case(worker, &cases[index], arguments));
    let ended = Pool::new(Some(jobs)).for_each(cases.len(), &Limits::default(), run, |index, result| {
        if !arguments.json {
            progress.suspend(|| terminal::line(&result).print())?;
        }
        failed += u64::from(!result.is_good());
        progress.step(failed);
        results.insert(index, result);
        Ok(())
    });
    progress.finish();
    ended.map(|()| results.into_values().collect())
}

/// Prints the details of the tests that do not pass. With `asks`, a question follows each pending snapshot.
fn show_failures(tests: &mut [TestResult], mut asks: bool) -> Result<(), CliError> {
    for test in tests.iter_mut().filter(|test| !test.is_good()) {
        terminal::details(test).print()?;
        if asks && test.pending.is_some() {
            let answer = terminal::ask(test)?;
            asks = answer != Answer::Quit;
            if answer == Answer::Yes {
                test.accept();
                if test.is_good() { terminal::line(test) } else { terminal::details(test) }.print()?;
            }
        }
    }
    Ok(())
}
