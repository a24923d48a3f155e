//! Writes JUnit XML with a suite per scenario or variant and a case per distinct failure, so that CI lists each failure
//! once.
//!
//! GitLab and Jenkins match cases by name from run to run, so names contain no counts or seeds. Jenkins and most GitHub
//! actions show a failure's message and body, but GitLab shows only the body, so the body repeats everything. Every
//! case has a time, which all of them add up.

use std::path::Path;
use std::time::Duration;

use outcome::{CheckKind, CheckRecord};
use quick_junit::{Report, TestCase, TestCaseStatus, TestSuite};
use results::explanation::Explanation;
use results::sweep::Summary;
use runner::error::CliError;
use runner::junit;
use state::one_line;
use sweep::{Aggregate, Counts};

use crate::output;

pub const JUNIT: output::Kind = output::Kind("a JUnit report", |file| {
    let start = output::start_of(file);
    start.starts_with("<?xml")
        && ["sweep", "test"].iter().any(|it| start.contains(&format!("<testsuites name=\"odradek {it}\"")))
});

/// Writes the report of a sweep.
pub fn write(path: &Path, aggregate: &Aggregate, summary: &Summary, allows_incomplete: bool) -> Result<(), CliError> {
    let mut report = Report::new("odradek sweep");
    for (name, counts) in aggregate.by_name() {
        report.add_test_suite(suite(&one_line(name), counts, allows_incomplete));
    }
    let mut suite = TestSuite::new("the sweep");
    suite.set_time(Duration::ZERO);
    // The failing runs have the cases of all other checks.
    let is_of_sweep =
        |check: &&CheckRecord| check.kind == CheckKind::Sweep || check.kind == CheckKind::Sometimes && check.required;
    for check in summary.checks.iter().filter(is_of_sweep) {
        let status = junit::status(check.conclusion(), allows_incomplete, &check.reason, &check.name(), &check.reason);
        let mut case = TestCase::new(one_line(&check.name()), status);
        case.set_classname("the sweep").set_time(Duration::ZERO);
        suite.add_test_case(case);
    }
    if !summary.warnings.is_empty() {
        let warnings: String = summary.warnings.iter().map(|it| format!("warning: {}\n", one_line(it))).collect();
        suite.set_system_err(warnings);
    }
    report.add_test_suite(suite);
    write_report(path, &report)
}

/// Writes a report to a file.
pub fn write_report(path: &Path, report: &Report) -> Result<(), CliError> {
    let xml = report.to_string().map_err(|error| CliError::broken(format!("error: JUnit: {error}")))?;
    output::write(path, JUNIT, &xml)
}

fn suite(name: &str, counts: &Counts, allows_incomplete: bool) -> TestSuite {
    let mut suite = TestSuite::new(name);
    suite.set_time(counts.wall).add_properties(junit::properties(&counts.checks));
    let mut passed = TestCase::new("seeds that pass", TestCaseStatus::success());
    passed.set_classname(name).set_time(counts.passed_wall);
    passed.set_system_out(format!("{} of {} seeds pass", counts.passed, counts.runs));
    suite.add_test_case(passed);
    for (failure, wall) in counts.signatures() {
        let occurrences = format!("{} of {} seeds, first seed {}", failure.count, counts.runs, failure.first_seed);
        let body = crate::screens::sweep::failure(failure, &occurrences, "odradek", true).render(false);
        let message = failure.explanation.as_ref().map_or(failure.summary.clone(), Explanation::headline);
        let status = junit::status(failure.conclusion, allows_incomplete, &message, &failure.signature, &body);
        let mut case = TestCase::new(one_line(&failure.signature), status);
        case.set_classname(name).set_time(wall);
        suite.add_test_case(case);
    }
    suite
}
