//! Writes tables of crash points as JUnit XML, with a suite for each table and a case for each cell.

use std::path::Path;
use std::time::Duration;

use outcome::Conclusion;
use quick_junit::{Report, TestCase, TestCaseStatus, TestSuite};
use results::crash_points::{Outcome, Table};
use results::page::Page;
use runner::error::CliError;
use runner::junit;
use state::one_line;

use super::text::screen;
use crate::output::Screen;
use crate::screens::finding;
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
    let body = screen(table, "odradek", &[], false).render(false);
    let whole = junit::status(table.checks.conclusion(), allows_incomplete, &table.verdict_line(), Table::TYPE, &body);
    let mut suite = TestSuite::new(&name);
    suite.add_properties(junit::properties(&table.checks));
    suite.set_time(Duration::from_secs_f64(table.wall_seconds)).add_test_case(case("all crash points", whole));
    let entries = Page::of_table(table).entries;
    for (row, failure, cell) in table.cells() {
        let of_cell = table.findings.iter().zip(&entries).filter(|(it, _)| it.cells.contains(&row.cell_name(failure)));
        let status = match cell.trials().find(|trial| trial.is_new()) {
            Some(trial) => {
                let conclusion = if cell.outcome == Outcome::Error { Conclusion::Error } else { Conclusion::Fail };
                let mut findings = Screen::default();
                for (_, entry) in of_cell.filter(|(finding, _)| finding.accepted.is_none()) {
                    finding::add(&mut findings, entry, "odradek", false);
                }
                let body = format!("{}evidence: {}\n", findings.render(false), one_line(&trial.summary));
                let worst = trial.violations.iter().find(|violation| violation.signature == trial.signature);
                let message = worst.map_or(trial.summary.clone(), |violation| violation.explain().headline());
                junit::status(conclusion, allows_incomplete, &message, &trial.signature, &body)
            }
            None if cell.is_inexact() => {
                let names: Vec<&str> = of_cell.map(|(it, _)| it.name.as_str()).collect();
                let message = format!("not accepted with its behaviours: {}", names.join(", "));
                junit::status(Conclusion::Incomplete, allows_incomplete, &message, "", &message)
            }
            None if cell.failed.is_some() => {
                let names: Vec<&str> = of_cell.map(|(it, _)| it.name.as_str()).collect();
                let mut status = TestCaseStatus::skipped();
                status.set_message(one_line(&format!("known: {}", names.join(", "))));
                status
            }
            None if cell.was_tried() => TestCaseStatus::success(),
            None => TestCaseStatus::skipped(),
        };
        suite.add_test_case(case(&row.describe(failure), status));
    }
    suite
}
