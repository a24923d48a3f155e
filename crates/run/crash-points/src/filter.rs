//! Selects the cells that `--quick`, `--service`, `--step` and `--failure` name, the checks that `--check` names, or those that have
//! failed before.

use std::collections::BTreeSet;

use results::crash_points::{Failure, InputCheck, Row, Table};

/// The options that limit a table. An empty list selects everything, except that checks alone select no cell.
#[derive(Clone, Default, Debug)]
pub struct Filter {
    pub service: Vec<String>,
    pub step: Vec<String>,
    pub failure: Vec<Failure>,
    /// The checks without faults that are selected by name.
    pub check: Vec<InputCheck>,
    /// Whether only the likeliest of the selected cells are tried.
    pub is_quick: bool,
    /// With `--failed`: the tables of the earlier sweep.
    pub earlier: Vec<Table>,
}

impl Filter {
    /// Selects the cells that have failed in these tables.
    pub fn of_failed_cells(earlier: Vec<Table>) -> Filter {
        let all_failed = || earlier.iter().flat_map(Table::cells).filter(|(.., cell)| cell.failed.is_some());
        let check: BTreeSet<InputCheck> = all_failed().filter_map(|(row, ..)| InputCheck::of_row(row)).collect();
        let failed = || all_failed().filter(|(row, ..)| InputCheck::of_row(row).is_none());
        let service: BTreeSet<String> = failed().map(|(row, ..)| row.service.clone()).collect();
        // The runs with a restart and with a second instance are made for `late`.
        let failure: BTreeSet<Failure> =
            failed().map(|(row, it, _)| if row.is_whole_run { Failure::Late } else { it }).collect();
        Filter {
            service: Vec::from_iter(service),
            failure: Vec::from_iter(failure),
            check: Vec::from_iter(check),
            earlier,
            ..Filter::default()
        }
    }

    pub fn has_cell(&self, row: &Row, failure: Failure) -> bool {
        // A recovery, a restart or a second instance that failed is tried only with the ordinary cells of its service.
        let is_meant = |(earlier, it, _): (&Row, Failure, _)| {
            earlier.is_same(row) && it == failure
                || earlier.service == row.service && (earlier.is_whole_run || earlier.after.is_some())
        };
        let cells = self.earlier.iter().flat_map(Table::cells);
        let mut failed = cells.filter(|(row, _, cell)| cell.failed.is_some() && InputCheck::of_row(row).is_none());
        self.has_failure(failure) && (self.earlier.is_empty() || failed.any(is_meant))
    }

    /// The names of a table's earlier findings that the first round can show again. An accepted one may have cells that a partial table lacks.
    pub fn earlier_findings(&self, table: &Table) -> Vec<String> {
        let earlier = self.earlier.iter().filter(|it| (&it.scenario, it.seed) == (&table.scenario, table.seed));
        let findings = earlier.flat_map(|table| {
            let is_whole = |name: &String| table.filter.is_empty() || table.accepted.iter().all(|it| it.name != *name);
            table.findings.iter().filter(move |it| table.member(it.places[0]).row.after.is_none() && is_whole(&it.name))
        });
        findings.map(|it| it.name.clone()).collect()
    }

    pub fn has_service(&self, service: &str) -> bool {
        self.service.is_empty() || self.service.iter().any(|it| it == service)
    }

    pub fn has_row(&self, row: &Row) -> bool {
        self.has_service(&row.service)
            && (self.step.is_empty() || self.step.iter().any(|text| contains(row, text)))
            && Failure::ALL.into_iter().any(|failure| self.has_cell(row, failure))
    }

    pub fn has_failure(&self, failure: Failure) -> bool {
        (self.failure.is_empty() && self.check.is_empty()) || self.failure.contains(&failure)
    }

    /// `--failure late` includes the checks too, as it did before they had names.
    pub fn has_check(&self, check: InputCheck) -> bool {
        self.check.contains(&check)
            || (self.earlier.is_empty() && self.step.is_empty() && self.has_failure(Failure::Late))
    }

    /// The first value of `--step` that none of the rows has.
    pub fn unknown_step(&self, rows: &[Row]) -> Option<&String> {
        self.step.iter().find(|text| !rows.iter().any(|row| self.has_service(&row.service) && contains(row, text)))
    }

    /// The options as on a command line. Empty if there are none.
    pub fn describe(&self) -> String {
        if !self.earlier.is_empty() {
            return "--failed".to_owned();
        }
        let failures: Vec<String> = self.failure.iter().map(|it| it.slug()).collect();
        let checks: Vec<String> = self.check.iter().map(|it| it.slug().to_owned()).collect();
        let options = [("service", &self.service), ("step", &self.step), ("failure", &failures), ("check", &checks)];
        let words = options
            .iter()
            .flat_map(|(name, values)| values.iter().map(move |it| format!("--{name} {}", runner::shell_quote(it))));
        self.is_quick.then(|| "--quick".to_owned()).into_iter().chain(words).collect::<Vec<_>>().join(" ")
    }
}

fn contains(row: &Row, text: &str) -> bool {
    row.name().to_lowercase().contains(&text.to_lowercase())
}
