//! Holds the figures of each run of a sweep, for its tables and its plot over the seeds.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use figures::table::{Figure, Figures, Series, Table, Unit};
use outcome::Conclusion;
use results::page::runs_of_sweep;
use results::sweep::{Line, Tables};

use crate::run::RunOptions;

/// One run of a sweep.
pub(crate) struct Point {
    pub seed: u64,
    pub has_passed: bool,
    pub values: BTreeMap<Figure, f64>,
    /// The run's folder, if that has a trace.
    pub stored: Option<PathBuf>,
    /// The options that repeat the run, unless it needs others than the app has.
    pub options: Option<RunOptions>,
    /// The arguments of `odradek run` that repeat it.
    pub arguments: String,
}

pub(crate) struct Sweep {
    pub tables: Vec<Table>,
    /// The runs of each scenario or variant, by seed.
    pub runs: Vec<(String, Vec<Point>)>,
    /// The figures that are above zero in any run, the most harmful first.
    pub figures: Vec<Figure>,
}

impl Sweep {
    /// `locate` finds the folder of a stored run if that has a trace.
    pub fn new(folder: &Path, lines: &[Line], locate: impl Fn(&Path) -> Option<PathBuf>) -> Sweep {
        let (mut tables, mut runs) = (Tables::default(), BTreeMap::<String, Vec<Point>>::new());
        for (line, stored) in runs_of_sweep(folder, lines) {
            tables.order_as(&line.extent);
            tables.add(line);
            let has_passed = line.record.conclusion() == Conclusion::Pass;
            runs.entry(line.name()).or_default().push(Point {
                seed: line.seed(),
                has_passed,
                values: values_of(line),
                // The folder of a seed that passes can only be that of an earlier sweep.
                stored: stored.filter(|_| !has_passed).and_then(|stored| locate(&stored)),
                options: RunOptions::of_arguments(&line.run_arguments()),
                arguments: line.run_arguments(),
            });
        }
        let values = runs.values().flatten().flat_map(|point| &point.values);
        let shown = values.filter(|(figure, value)| **value > 0.0 && figure.metric.unit() != Unit::Runs);
        let figures = BTreeSet::from_iter(shown.map(|(figure, _)| figure)).into_iter().cloned().collect();
        Sweep { tables: tables.finish(), runs: runs.into_iter().collect(), figures }
    }
}

/// The figures of one run, as its table has them.
fn values_of(line: &Line) -> BTreeMap<Figure, f64> {
    let mut series = Series::default();
    series.add(&Figures::of_variant(&line.record, line.measures.as_ref()), "");
    let cells = Table::new(&[(String::new(), &series)]).rows.into_iter().flat_map(|row| row.cells);
    cells.map(|cell| (cell.figure, cell.spread.worst)).collect()
}
