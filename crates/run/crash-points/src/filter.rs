//! Selects the cells that `--service`, `--step` and `--failure` name.

use results::crash_points::{Failure, Row};

/// The options that limit a table. An empty list selects everything.
#[derive(Clone, Default, Debug)]
pub struct Filter {
    pub service: Vec<String>,
    pub step: Vec<String>,
    pub failure: Vec<Failure>,
}

impl Filter {
    pub fn has_service(&self, service: &str) -> bool {
        self.service.is_empty() || self.service.iter().any(|it| it == service)
    }

    pub fn has_row(&self, row: &Row) -> bool {
        self.has_service(&row.service) && (self.step.is_empty() || self.step.iter().any(|text| contains(row, text)))
    }

    pub fn has_failure(&self, failure: Failure) -> bool {
        self.failure.is_empty() || self.failure.contains(&failure)
    }

    /// The first value of `--step` that none of the rows has.
    pub fn unknown_step(&self, rows: &[Row]) -> Option<&String> {
        self.step.iter().find(|text| !rows.iter().any(|row| self.has_service(&row.service) && contains(row, text)))
    }

    /// The options as on a command line. Empty if there are none.
    pub fn describe(&self) -> String {
        let failures: Vec<String> = self.failure.iter().map(|it| it.slug()).collect();
        let options = [("service", &self.service), ("step", &self.step), ("failure", &failures)];
        let words = options
            .iter()
            .flat_map(|(name, values)| values.iter().map(move |it| format!("--{name} {}", runner::shell_quote(it))));
        words.collect::<Vec<_>>().join(" ")
    }
}

fn contains(row: &Row, text: &str) -> bool {
    row.name().to_lowercase().contains(&text.to_lowercase())
}
