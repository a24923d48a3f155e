//! Fills the table and searches for fixes, for any kind of broker.

mod experiment;
mod runs;
mod table;

use deployment::Deployment;

use self::experiment::Outcome;
use self::runs::Runs;
use crate::subject::{Describe, Improve, RowSpec, Simulate};
use crate::{Assessment, Error, Row, Runner};

/// The number of events after which the table gets no further seeds.
const TABLE_BUDGET: u64 = 20_000_000;

pub(crate) fn assess<C: Describe + Simulate + Improve + Clone>(
    deployment: &Deployment,
    cluster: &C,
    runner: &mut dyn Runner,
) -> Result<Assessment, Error> {
    let mut runs = Runs::new(runner);
    let rows = cluster.rows();
    let outcomes = table::fill(&mut runs, cluster, &rows, TABLE_BUDGET)?;
    let row = |(RowSpec { topics, clients, .. }, outcomes): (RowSpec, Vec<Outcome>)| Row {
        topics,
        clients,
        cells: outcomes.into_iter().map(|outcome| outcome.cell).collect(),
    };
    Ok(Assessment {
        files: deployment.files.clone(),
        cluster: cluster.summary(),
        understood: cluster.statements(),
        warnings: deployment.warnings.clone(),
        skipped: deployment.skipped.clone(),
        simplifications: cluster.simplifications(),
        table: rows.into_iter().zip(outcomes).map(row).collect(),
        findings: Vec::new(),
        limits: Vec::new(),
        runs: runs.count(),
    })
}
