//! Fills the table of rows by failures.

use super::experiment::{Experiment, FEW_SEEDS, MANY_SEEDS, Outcome, Series, sample};
use super::runs::Runs;
use crate::subject::{RowSpec, Simulate};
use crate::{Error, Failure};

/// Returns the outcomes of each row, in the order of [`Failure::ALL`]. Further seeds run only within `budget` events.
pub(super) fn fill(
    runs: &mut Runs<'_>,
    cluster: &impl Simulate,
    rows: &[RowSpec],
    budget: u64,
) -> Result<Vec<Vec<Outcome>>, Error> {
    let experiments = Failure::ALL.into_iter().map(|failure| Experiment::new(runs, cluster, failure, rows, ""));
    let mut experiments = experiments.collect::<Result<Vec<_>, _>>()?;
    let rounds: [(&str, fn(&Series) -> u32); 3] = [
        ("failures", |_| 1),
        ("failures, second seed", |_| FEW_SEEDS),
        ("failures that depend on chance", |series| if series.is_uncertain() { MANY_SEEDS } else { 0 }),
    ];
    for (stage, seeds) in rounds {
        let all = experiments.iter_mut().flat_map(|experiment| &mut experiment.series);
        let wanted = all.map(|series| {
            let seeds = seeds(series);
            (series, seeds)
        });
        sample(runs, stage, wanted, budget)?;
    }
    if let Some(error) = experiments.iter().find_map(Experiment::error) {
        return Err(error.clone());
    }
    let outcomes = |row| experiments.iter().filter_map(|experiment| experiment.outcome(row)).collect();
    Ok((0..rows.len()).map(outcomes).collect())
}
