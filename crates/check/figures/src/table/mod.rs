//! Builds the table of figures, which has a row for each configuration: a scenario, a variant, a value of `--vary` or a side of a review.
//!
//! Few seeds meet the failure that a weaker setting permits, while most show that it waits less. So each row is also compared with the strongest
//! guarantees among the rows.

mod layout;
mod metric;
mod run;
mod spread;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ::outcome::guarantees::Guarantees;
use plan::System;
use serde::Serialize;

pub use self::layout::{Layout, MergedRow};
pub use self::metric::{Figure, Measure, Metric, Unit};
pub use self::run::Figures;
use self::run::Severity;
pub(crate) use self::spread::Samples;
pub use self::spread::Spread;
use crate::text::first_and_more;

/// The runs of one configuration so far. The order in which they arrive does not matter.
#[derive(Clone, Debug, Default)]
pub struct Series {
    runs: u64,
    samples: BTreeMap<Figure, Samples>,
    /// The most harmful run, with its seed and the arguments that repeat it.
    worst: Option<(Severity, Reverse<(u64, String)>)>,
    /// The weakest guarantees of any run, since a seed may draw settings. Only those on one kind of broker are compared.
    guarantees: Option<(Option<System>, Guarantees)>,
}

impl Series {
    /// Adds a run. `again` has the arguments of `odradek` that repeat it, or is empty.
    pub fn add(&mut self, figures: &Figures, again: &str) {
        self.runs += 1;
        for (figure, value) in &figures.values {
            self.samples.entry(figure.clone()).or_default().add(figures.seed, *value);
        }
        self.worst = self.worst.take().max(Some((figures.severity(), Reverse((figures.seed, again.to_owned())))));
    }

    /// Adds the guarantees of a run.
    pub fn add_guarantees(&mut self, system: Option<System>, of_run: &Guarantees) {
        match &mut self.guarantees {
            Some((_, weakest)) => weakest.keep_weaker(of_run),
            None => self.guarantees = Some((system, of_run.clone())),
        }
    }
}

/// The figures of some configurations.
#[derive(Clone, PartialEq, Debug, Default, Serialize)]
pub struct Table {
    /// The scenario whose configurations the rows are. `None` if the rows are scenarios, or the sides of a review.
    pub scenario: Option<String>,
    /// The path of `--vary`.
    pub varied: Option<String>,
    /// The configurations, in the order in which they were given.
    pub rows: Vec<Row>,
}

/// The figures of one configuration.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Row {
    /// The scenario, the variant, the value or the side.
    pub name: String,
    /// The number of runs.
    pub runs: u64,
    /// The figures that any run has, the most harmful first.
    pub cells: Vec<Cell>,
    /// The guarantees in which another row is stronger. `None` if the guarantees were not compared.
    pub weaker: Option<Vec<Weakness>>,
    /// The seed of the most harmful run.
    pub worst_seed: u64,
    /// The arguments of `odradek` that repeat that run.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub again: String,
    #[serde(skip)]
    severity: Severity,
}

/// One figure of one configuration.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Cell {
    /// The figure.
    #[serde(flatten)]
    pub figure: Figure,
    /// The unit of its values.
    pub unit: Unit,
    /// The figure's values.
    #[serde(flatten)]
    pub spread: Spread,
}

/// A guarantee that is stronger in another row.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Weakness {
    /// For example `min.insync.replicas`.
    pub aspect: &'static str,
    /// The value in this row.
    pub value: String,
    /// The strongest value of any row.
    pub strongest: String,
    /// The topics, queues, clients or checks that have this value.
    pub subjects: Vec<String>,
    /// The consequence of the weaker value.
    pub risk: &'static str,
    /// Whether the scenario checks less in this row. The system itself is then no weaker.
    pub is_of_check: bool,
}

impl Weakness {
    /// For example `acks=1 instead of all (shop writes orders)`.
    fn describe(&self) -> String {
        let Weakness { aspect, value, strongest, subjects, .. } = self;
        format!("{aspect}={value} instead of {strongest} ({})", first_and_more(subjects))
    }
}

impl Table {
    /// A table with a row for each name whose series has a run.
    pub fn new(series: &[(String, &Series)]) -> Table {
        let row = |(name, own): &(String, &Series)| {
            let (severity, Reverse((worst_seed, again))) = own.worst.clone()?;
            let cell = |(figure, samples): (&Figure, &Samples)| {
                Some(Cell { figure: figure.clone(), unit: figure.metric.unit(), spread: samples.spread()? })
            };
            let cells = own.samples.iter().filter_map(cell).collect();
            let weaker = weaknesses(own, series);
            Some(Row { name: name.clone(), runs: own.runs, cells, weaker, worst_seed, again, severity })
        };
        Table { scenario: None, varied: None, rows: series.iter().filter_map(row).collect() }
    }

    /// The row with the most harmful run. Of several, the first.
    pub fn worst_row(&self) -> Option<&Row> {
        self.rows.iter().rev().max_by_key(|row| &row.severity)
    }
}

impl Row {
    /// The guarantees of the system in which another row is stronger.
    fn weaknesses(&self) -> impl Iterator<Item = &Weakness> {
        self.weaker.iter().flatten().filter(|weakness| !weakness.is_of_check)
    }

    fn checks_less(&self) -> bool {
        self.weaker.iter().flatten().any(|weakness| weakness.is_of_check)
    }

    /// The values of a figure, if any run has it.
    pub fn spread(&self, figure: &Figure) -> Option<Spread> {
        self.cells.iter().find(|cell| cell.figure == *figure).map(|cell| cell.spread)
    }
}

/// Compares a series with the strongest guarantees on its kind of broker. Subjects with equal values share an entry.
fn weaknesses(own: &Series, all: &[(String, &Series)]) -> Option<Vec<Weakness>> {
    let (system, guarantees) = own.guarantees.as_ref()?;
    let mut strongest = guarantees.clone();
    for (other_system, other) in all.iter().filter_map(|(_, series)| series.guarantees.as_ref()) {
        if other_system == system {
            strongest.keep_stronger(other);
        }
    }
    let mut subjects = BTreeMap::<_, Vec<String>>::new();
    for change in strongest.changes(guarantees).into_iter().filter(|change| change.strength.is_lt()) {
        subjects
            .entry((change.aspect, change.is_of_check(), change.values, change.risk))
            .or_default()
            .push(change.subject);
    }
    let weaknesses = subjects.into_iter().map(|((aspect, is_of_check, [strongest, value], risk), mut subjects)| {
        sorted::sort(&mut subjects);
        Weakness { aspect, value, strongest, subjects, risk, is_of_check }
    });
    Some(weaknesses.collect())
}
