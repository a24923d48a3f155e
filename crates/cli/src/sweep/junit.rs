//! Writes JUnit XML with a suite per scenario or variant and a case per distinct failure, so that CI lists each failure
//! once.
//!
//! GitLab and Jenkins match cases by name from run to run, so names contain no counts or seeds. Jenkins and most GitHub
//! actions show a failure's message and body, but GitLab shows only the body, so the body repeats everything. Every
//! case has a time, which all of them add up.

use std::path::Path;
use std::time::Duration;

use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};
use state::{one_line, printable};

use super::aggregate::Counts;
use super::{Aggregate, Summary};
use crate::error::CliError;
use crate::output;

/// Writes the report of a sweep.
pub fn write(path: &Path, aggregate: &Aggregate, summary: &Summary) -> Result<(), CliError> {
    let mut report = Report::new("odradek sweep");
    for (name, counts) in aggregate.by_name() {
        report.add_test_suite(suite(&one_line(name), counts));
    }
    let mut suite = TestSuite::new("the sweep");
    suite.set_time(Duration::ZERO);
    let check = |name: &str, problems: &[String]| {
        let mut case = TestCase::new(name, TestCaseStatus::success());
        if !problems.is_empty() {
            case.status = failed_status(NonSuccessKind::Failure, &problems.join("; "), name, &problems.join("\n"));
        }
        case.set_classname("the sweep").set_time(Duration::ZERO);
        case
    };
    suite.add_test_case(check("no runs are missing", &summary.missing));
    suite.add_test_case(check("the same seed gives the same run", &summary.mismatches));
    let unreached: &[String] = if summary.is_complete() { &summary.unreached_marks } else { &[] };
    suite.add_test_case(check("every mark is reached", unreached));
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
    output::write(path, output::Kind::Junit, &xml)
}

/// Returns the status of a failed case, with its texts escaped.
pub fn failed_status(kind: NonSuccessKind, message: &str, failure_type: &str, body: &str) -> TestCaseStatus {
    let mut status = TestCaseStatus::non_success(kind);
    status.set_message(one_line(message)).set_type(one_line(failure_type)).set_description(printable(body));
    status
}

fn suite(name: &str, counts: &Counts) -> TestSuite {
    let mut suite = TestSuite::new(name);
    suite.set_time(counts.wall);
    let mut passed = TestCase::new("seeds that pass", TestCaseStatus::success());
    passed.set_classname(name).set_time(counts.passed_wall);
    passed.set_system_out(format!("{} of {} seeds pass", counts.passed, counts.runs));
    suite.add_test_case(passed);
    for (failure, wall) in counts.signatures() {
        let kind = match failure.signature.starts_with("broken/") {
            true => NonSuccessKind::Error,
            false => NonSuccessKind::Failure,
        };
        let output: String = failure.output_lines().map(|line| format!("{}\n", one_line(line))).collect();
        let body = format!(
            "{}\n{} of {} seeds; first {}, fastest {}\n{output}again: odradek {}",
            one_line(&failure.summary),
            failure.count,
            counts.runs,
            failure.first_seed,
            failure.fastest_seed,
            one_line(&failure.again)
        );
        let status = failed_status(kind, &failure.summary, &failure.signature, &body);
        let mut case = TestCase::new(one_line(&failure.signature), status);
        case.set_classname(name).set_time(wall);
        suite.add_test_case(case);
    }
    suite
}
