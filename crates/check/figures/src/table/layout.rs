//! Chooses the columns, the rows and the sentences of a table, for the terminal and the page alike.

use std::collections::BTreeSet;

use super::{Figure, Measure, Row, Spread, Table, Unit, Weakness};
use crate::text::counted;

/// The ratio of two medians from which a figure that is only context gets a column.
const SHOWN_RATIO: f64 = 1.25;

/// A table as it is shown.
#[derive(Debug)]
pub struct Layout<'a> {
    /// For example `zone by request.timeout.ms: median / worst of 10 runs each`. Empty for single runs without a title.
    pub caption: String,
    /// The figures that get a column, the most harmful first.
    pub columns: Vec<Figure>,
    /// The rows. Neighbours that look the same are one.
    pub rows: Vec<MergedRow<'a>>,
    /// A sentence for each aspect that is weaker in some rows, with those rows and the risk.
    pub weaker: Vec<String>,
    /// The harms that no run had, and the limits of the table.
    pub notes: Vec<String>,
}

/// One or more rows that look the same.
#[derive(Debug)]
pub struct MergedRow<'a> {
    /// The names of all of them.
    pub name: String,
    /// The first of them.
    pub row: &'a Row,
    /// Whether another row has a stronger guarantee.
    pub is_weaker: bool,
    /// The values in each column.
    pub spreads: Vec<Option<Spread>>,
}

impl Table {
    /// Arranges the table. Without `is_verbose`, context gets a column only if the rows differ in it.
    pub fn layout(&self, is_verbose: bool) -> Layout<'_> {
        let all: BTreeSet<&Figure> = self.rows.iter().flat_map(|row| &row.cells).map(|cell| &cell.figure).collect();
        let (mut columns, mut zeros) = (Vec::new(), Vec::new());
        for figure in all {
            let spreads: Vec<Spread> = self.rows.iter().filter_map(|row| row.spread(figure)).collect();
            let is_zero = figure.metric.is_zero_exact() && spreads.iter().all(|spread| spread.worst == 0.0);
            let is_context = figure.metric.measure() == Measure::Context;
            if is_context && (is_zero || !(is_verbose || has_different_medians(&spreads))) {
                continue;
            }
            if !is_zero {
                columns.push(figure.clone());
            } else if spreads.len() == self.rows.len() && figure.metric.unit() != Unit::Runs {
                zeros.push(figure.name());
            }
        }
        let rows = self.merge_rows(&columns);
        Layout { caption: self.caption(), columns, rows, weaker: self.describe_weaker(), notes: self.notes(&zeros) }
    }

    fn merge_rows(&self, columns: &[Figure]) -> Vec<MergedRow<'_>> {
        let texts = |row: &Row| -> Vec<Option<String>> {
            columns.iter().map(|figure| Some(row.spread(figure)?.text(figure.metric))).collect()
        };
        let is_equal =
            |one: &Row, next: &Row| one.runs == next.runs && one.weaker == next.weaker && texts(one) == texts(next);
        let mut merged = Vec::new();
        for rows in self.rows.chunk_by(is_equal) {
            let row = &rows[0];
            merged.push(MergedRow {
                name: join_names(rows),
                row,
                is_weaker: row.weaknesses().next().is_some(),
                spreads: columns.iter().map(|figure| row.spread(figure)).collect(),
            });
        }
        merged
    }

    fn caption(&self) -> String {
        let counts: BTreeSet<u64> = self.rows.iter().map(|row| row.runs).collect();
        let each = if self.rows.len() > 1 { " each" } else { "" };
        let runs = match (counts.first(), counts.last()) {
            (Some(least), Some(most)) if least < most => Some(format!("median / worst of {least} to {most} runs each")),
            (_, Some(runs @ 2..)) => Some(format!("median / worst of {}{each}", counted(*runs, "run"))),
            _ => None,
        };
        let title = match (&self.scenario, &self.varied) {
            (Some(scenario), Some(path)) => Some(format!("{scenario} by {path}")),
            (scenario, _) => scenario.clone(),
        };
        title.into_iter().chain(runs).collect::<Vec<_>>().join(": ")
    }

    fn describe_weaker(&self) -> Vec<String> {
        let mut distinct: Vec<&Weakness> = Vec::new();
        for weakness in self.rows.iter().flat_map(Row::weaknesses) {
            if !distinct.contains(&weakness) {
                distinct.push(weakness);
            }
        }
        sorted::sort_by_key(&mut distinct, |weakness| weakness.aspect);
        let mut sentences = Vec::new();
        for same_aspect in distinct.chunk_by(|one, next| one.aspect == next.aspect) {
            let describe = |weakness: &&Weakness| {
                let rows = self.rows.iter().filter(|row| row.weaknesses().any(|it| it == *weakness));
                format!("{}: {}", join_names(rows), weakness.describe())
            };
            let values: Vec<String> = same_aspect.iter().map(describe).collect();
            sentences.push(format!("{}, so {}", values.join("; "), same_aspect[0].risk));
        }
        sentences
    }

    fn notes(&self, zeros: &[String]) -> Vec<String> {
        let mut notes = Vec::new();
        if !zeros.is_empty() {
            notes.push(format!("0 in every run: {}", zeros.join(", ")));
        }
        let checks_less = join_names(self.rows.iter().filter(|row| row.checks_less()));
        if !checks_less.is_empty() {
            notes.push(format!(
                "{checks_less}: a pass means less, since another row has a check that is missing or looser here"
            ));
        }
        let is_partial = |row: &&Row| row.cells.iter().any(|cell| cell.spread.runs < row.runs);
        let partial = join_names(self.rows.iter().filter(is_partial));
        if !partial.is_empty() {
            notes.push(format!("{partial}: a run that lacks a figure, such as one that broke, does not count in it"));
        }
        let unknown = join_names(self.rows.iter().filter(|row| row.weaker.is_none()));
        if !unknown.is_empty() && self.rows.len() > 1 && self.scenario.is_some() {
            notes.push(format!("{unknown}: the results have no guarantees, so those are not compared"));
        }
        notes
    }
}

fn has_different_medians(spreads: &[Spread]) -> bool {
    spreads.iter().any(|one| spreads.iter().any(|other| one.median > SHOWN_RATIO * other.median))
}

fn join_names<'a>(rows: impl IntoIterator<Item = &'a Row>) -> String {
    rows.into_iter().map(|row| row.name.as_str()).collect::<Vec<_>>().join(", ")
}
