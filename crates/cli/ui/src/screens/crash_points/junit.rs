//! Writes tables of crash points as JUnit XML, with a suite for each table and a case for each cell.

use std::path::Path;
use std::time::Duration;

use quick_junit::{Report, TestCase, TestCaseStatus, TestSuite};
use results::crash_points::{Outcome, Table};
use runner::error::CliError;
use runner::junit;
use sim::Conclusion;
use state::one_line;

use super::text::{commands, screen, verdict_line};
use crate::screens::junit::write_report;

pub fn write(path: &Path, tables: &[Table], allows_incomplete: bool) -> Result<(), CliError> {
    let mut report = Report::new("odradek sweep");
    report.add_test_suites(tables.iter().map(|table| suite(table, allows_incomplete)));
    write_report(path, &report)
}

fn suite(table: &Table, allows_incomplete: bool) -> TestSuite {
    let name = one_line(&format!("{}, seed {}", table.scenario, table.seed)).into_owned();
    let case = |title: &str, status| {
        let mut case = TestCase::new(one_line(title), status);
        case.set_classname(&name).set_time(Duration::ZERO);
        case
    };
    let body = screen(table, "odradek").render(false);
    let whole = junit::status(table.checks.conclusion(), allows_incomplete, &verdict_line(table), Table::TYPE, &body);
    let mut suite = TestSuite::new(&name);
    suite.add_properties(junit::properties(&table.checks));
    suite.set_time(Duration::from_secs_f64(table.wall_seconds)).add_test_case(case("all crash points", whole));
    for (row, failure, cell) in table.cells() {
        let status = match &cell.failed {
            Some(trial) => {
                let conclusion = if cell.outcome == Outcome::Error { Conclusion::Error } else { Conclusion::Fail };
                let body = format!("{}\n{}", one_line(&trial.summary), commands(trial, "odradek").join("\n"));
                junit::status(conclusion, allows_incomplete, &trial.summary, &trial.signature, &body)
            }
            None if cell.was_tried() => TestCaseStatus::success(),
            None => TestCaseStatus::skipped(),
        };
        suite.add_test_case(case(&row.describe(failure), status));
    }
    suite
}
