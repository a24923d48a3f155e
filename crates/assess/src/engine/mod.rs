//! Fills the table and searches for fixes, for any kind of broker.

mod attempt;
mod diagnosis;
mod experiment;
mod findings;
mod ineffective;
mod runs;
mod search;
mod side_effects;
mod table;

use deployment::Deployment;

use self::experiment::Outcome;
use self::runs::Runs;
use crate::subject::{Describe, Improve, RowSpec, Simulate};
use crate::{Assessment, Error, Failure, Row, Runner};

/// The number of events in all runs after which a scenario gets only the seeds that it must have. A million events take
/// about four seconds of CPU time.
const BUDGET: u64 = 8_000_000;
/// The budget of a table with more than [`FEW_ROWS`] rows, whose runs have more events.
const LARGE_BUDGET: u64 = 16_000_000;
const FEW_ROWS: usize = 12;

pub(crate) fn assess<C: Describe + Simulate + Improve + Clone>(
    deployment: &Deployment,
    cluster: &C,
    runner: &mut dyn Runner,
) -> Result<Assessment, Error> {
    let rows = cluster.rows();
    let budget = if rows.len() > FEW_ROWS { LARGE_BUDGET } else { BUDGET };
    let mut runs = Runs::new(runner, budget);
    let outcomes = table::fill(&mut runs, cluster, &rows, Failure::ALL, "", budget / 2)?;
    let table: Vec<Row> = rows.iter().zip(&outcomes).map(|(row, outcomes)| table_row(row, outcomes)).collect();
    let mut causes = diagnosis::diagnose(&mut runs, cluster, &rows, outcomes)?;
    side_effects::check(&mut runs, cluster, &rows, &table, &mut causes)?;
    let (mut findings, limits) = causes.into_findings();
    findings.extend(ineffective::findings(&deployment.ineffective));
    let unjudged = runs.unjudged.iter().map(|error| format!("A run could not be judged, and is left out: {error}."));
    Ok(Assessment {
        files: deployment.files.clone(),
        cluster: cluster.summary(),
        understood: cluster.statements(),
        warnings: deployment.warnings.clone(),
        skipped: deployment.skipped.clone(),
        simplifications: cluster.simplifications().into_iter().chain(unjudged).collect(),
        table,
        findings,
        limits,
        runs: runs.count(),
    })
}

fn table_row(row: &RowSpec, outcomes: &[Outcome]) -> Row {
    let cells = outcomes.iter().map(|outcome| outcome.cell.clone()).collect();
    Row { topics: row.topics.clone(), clients: row.clients.clone(), cells }
}
