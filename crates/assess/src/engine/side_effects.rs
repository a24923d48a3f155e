//! Checks that a fix does not make the crash of one broker worse, as `min.insync.replicas=2` does with two replicas.

use super::attempt::Baseline;
use super::experiment::{Experiment, sample};
use super::findings::Causes;
use super::runs::Runs;
use crate::subject::{RowSpec, Simulate};
use crate::{Effect, Error, Failure, Row};

/// Runs the crash after each fix of a finding, within the budget, and notes the harm that `table` does not have.
pub(super) fn check<C: Simulate + Clone>(
    runs: &mut Runs<'_>,
    cluster: &C,
    rows: &[RowSpec],
    table: &[Row],
    causes: &mut Causes<C>,
) -> Result<(), Error> {
    if runs.events() >= runs.budget {
        return Ok(());
    }
    let baseline = Baseline { original: cluster, rows, fixes: Vec::new() };
    let mut experiments = Vec::new();
    let mut checked = Vec::new();
    for cause in causes.iter_mut() {
        let Some((row, remedies)) = cause.best_proof() else { continue };
        let crash = table[row].cells.iter().find(|cell| cell.failure == Failure::Crash);
        if crash.is_none_or(|cell| cell.effect >= Effect::Stops) || remedies.iter().any(|it| it.is_optional) {
            continue;
        }
        let (fixed, label) = (baseline.cluster_after(remedies), baseline.label(remedies));
        if let Ok(experiment) = Experiment::new(runs, &fixed, Failure::Crash, &rows[row..=row], &label) {
            experiments.push(experiment);
            checked.push(cause);
        }
    }
    let all = experiments.iter_mut().flat_map(|experiment| &mut experiment.series);
    sample(runs, "side effects of fixes", all.map(|series| (series, 1)), runs.budget)?;
    for (cause, experiment) in checked.into_iter().zip(experiments) {
        cause.side_effect = experiment.outcome(0).map(|it| it.cell).filter(|cell| cell.effect >= Effect::Stops);
    }
    Ok(())
}
