//! Fills the table of rows by failures.

use super::experiment::{Experiment, FEW_SEEDS, MANY_SEEDS, Outcome, Series, sample};
use super::runs::Runs;
use crate::subject::{RowSpec, Simulate};
use crate::{Error, Failure};

/// Returns the outcomes of each row, in the order of `failures`. `label` ends the names of the scenarios. Further
/// seeds run only within `budget` events.
pub(super) fn fill(
    runs: &mut Runs<'_>,
    cluster: &impl Simulate,
    rows: &[RowSpec],
    failures: impl IntoIterator<Item = Failure>,
    label: &str,
    budget: u64,
) -> Result<Vec<Vec<Outcome>>, Error> {
    let experiments = failures.into_iter().map(|failure| Experiment::new(runs, cluster, failure, rows, label));
    let mut experiments = experiments.collect::<Result<Vec<_>, _>>()?;
    let stage = if label.is_empty() { "failures" } else { "failures after the fixes" };
    // The budget goes first to the scenarios that are known to depend on chance.
    let if_uncertain = |series: &Series| if series.is_uncertain() { MANY_SEEDS } else { 0 };
    let rounds: [fn(&Series) -> u32; 4] = [|_| 1, if_uncertain, |_| FEW_SEEDS, if_uncertain];
    for seeds in rounds {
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
    for error in experiments.iter().flat_map(Experiment::unjudged) {
        if !runs.unjudged.contains(error) {
            runs.unjudged.push(error.clone());
        }
    }
    let outcomes = |row| experiments.iter().filter_map(|experiment| experiment.outcome(row)).collect();
    Ok((0..rows.len()).map(outcomes).collect())
}
