//! Fills the table and searches for fixes, for any kind of broker.
//!
//! [`table`] simulates the failures, and [`diagnosis`] finds the causes of their harm on a model of the cluster.
//! [`consolidation`] makes the fixes agree. [`editing`] applies them to the files' text, and [`proof`] runs the table of
//! the edited files.

mod attempt;
mod candidate;
mod causes;
mod comparison;
mod consolidation;
mod diagnosis;
mod editing;
mod experiment;
mod findings;
mod ineffective;
mod proof;
mod runs;
mod search;
mod table;

use deployment::{Deployment, Sources};

use self::experiment::Outcome;
use self::proof::Prover;
use self::runs::Runs;
use crate::subject::{Describe, RowSpec, Simulate, Subject};
use crate::{Assessment, ChangeOptions, Error, Failure, PatchScope, Row, Runner};

/// The number of events in all runs after which a scenario gets only the seeds that it must have. A million events take
/// about four seconds of CPU time.
const BUDGET: u64 = 8_000_000;
/// The budget of a table with more than [`FEW_ROWS`] rows, whose runs have more events.
const LARGE_BUDGET: u64 = 16_000_000;
const FEW_ROWS: usize = 12;

/// The engine for a [`Subject`] of any type.
pub(crate) trait Assess: Describe {
    /// Assesses the cluster of a deployment. With its `files`, the fixes are also applied to them and simulated together.
    fn assess(
        &self,
        deployment: &Deployment,
        files: Option<(&Sources<'_>, &ChangeOptions)>,
        runner: &mut dyn Runner,
    ) -> Result<Assessment, Error>;
}

impl<C: Subject> Assess for C {
    fn assess(
        &self,
        deployment: &Deployment,
        files: Option<(&Sources<'_>, &ChangeOptions)>,
        runner: &mut dyn Runner,
    ) -> Result<Assessment, Error> {
        assess(deployment, self, files, runner)
    }
}

fn assess<C: Subject>(
    deployment: &Deployment,
    cluster: &C,
    files: Option<(&Sources<'_>, &ChangeOptions)>,
    runner: &mut dyn Runner,
) -> Result<Assessment, Error> {
    let mut runs = Runs::new(runner);
    let (rows, outcomes) = whole_table(&mut runs, cluster, "")?;
    let table = table_rows(&rows, &outcomes);
    let causes = diagnosis::diagnose(&mut runs, cluster, &rows, outcomes)?;
    let steps = causes.steps();
    let side_effects = causes.side_effects();
    let (mut findings, mut limits) = findings::write(causes);
    let steps = consolidation::consolidate(cluster, &rows, steps, &mut findings, &mut limits);
    findings::add_side_effects(&mut findings, side_effects);

    let (mut changes, mut patch) = (None, None);
    if let Some((sources, options)) = files {
        let (steps, accepted) = (&steps[..], &options.accepted);
        let prover = Prover { sources, cluster, rows: &rows, table: &table, steps, accepted };
        let (all, in_place) = (prover.all(&mut runs, &findings)?, prover.in_place(&mut runs, &mut findings)?);
        patch = options.patch.map(|scope| if scope == PatchScope::NewCluster { all.clone() } else { in_place });
        changes = (!steps.is_empty()).then_some(all);
    }

    findings.extend(ineffective::findings(&deployment.ineffective));
    let unjudged = runs.unjudged.iter().map(|error| format!("A run could not be judged, and is left out: {error}."));
    Ok(Assessment {
        files: deployment.files.clone(),
        cluster: cluster.summary(),
        understood: cluster.statements(),
        assumed: cluster.assumed(),
        warnings: crate::warnings(deployment),
        skipped: deployment.skipped.clone(),
        simplifications: cluster.simplifications().into_iter().chain(unjudged).collect(),
        table,
        findings,
        limits,
        changes,
        patch,
        runs: runs.count(),
        unjudged: runs.unjudged.len(),
    })
}

/// Simulates all failures with a new budget, so that the same files give the same table whatever ran before.
fn whole_table(
    runs: &mut Runs<'_>,
    cluster: &impl Simulate,
    label: &str,
) -> Result<(Vec<RowSpec>, Vec<Vec<Outcome>>), Error> {
    let rows = cluster.rows();
    let budget = if rows.len() > FEW_ROWS { LARGE_BUDGET } else { BUDGET };
    runs.restart_budget(budget);
    let outcomes = table::fill(runs, cluster, &rows, Failure::ALL, label, budget / 2)?;
    Ok((rows, outcomes))
}

fn table_rows(rows: &[RowSpec], outcomes: &[Vec<Outcome>]) -> Vec<Row> {
    let table_row = |(row, outcomes): (&RowSpec, &Vec<Outcome>)| {
        let cells = outcomes.iter().map(|outcome| outcome.cell.clone()).collect();
        Row { topics: row.topics.clone(), clients: row.clients.clone(), cells }
    };
    rows.iter().zip(outcomes).map(table_row).collect()
}
