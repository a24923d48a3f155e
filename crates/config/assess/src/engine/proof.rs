//! Proves a set of fixes: edits the files, reads them again, and runs the whole table on the result.

use std::collections::BTreeSet;

use deployment::Sources;

use super::candidate::Step;
use super::editing::Editor;
use super::runs::Runs;
use super::{comparison, table_rows, whole_table};
use crate::subject::{RowSpec, Subject};
use crate::{ChangeSet, Difference, Effect, Error, Finding, PatchScope, Rollout, Row};

/// The files without edits, with their cluster and its table.
pub(super) struct Prover<'a, C> {
    pub sources: &'a Sources<'a>,
    pub cluster: &'a C,
    pub rows: &'a [RowSpec],
    pub table: &'a [Row],
    pub steps: &'a [Step<C>],
    pub accepted: &'a BTreeSet<String>,
}

impl<C: Subject> Prover<'_, C> {
    /// Proves all fixes.
    pub fn all(&self, runs: &mut Runs<'_>, findings: &[Finding]) -> Result<ChangeSet, Error> {
        self.prove(runs, findings, PatchScope::NewCluster, None)
    }

    /// Proves the fixes that are safe in place. A fix that brings a loss or a stop without the others is not: it is left
    /// out, and its finding gets a procedure.
    pub fn in_place(&self, runs: &mut Runs<'_>, findings: &mut [Finding]) -> Result<ChangeSet, Error> {
        loop {
            let changes = self.prove(runs, findings, PatchScope::RunningCluster, None)?;
            let Some(harm) = harm(&changes) else { return Ok(changes) };
            let (id, harm) = self.find_cause(runs, findings, &changes)?.unwrap_or_else(|| {
                (changes.applied.last().expect("only an edit changes the table").id.clone(), harm.clone())
            });
            let fix = findings.iter_mut().find(|it| it.id == id).and_then(|it| it.fix.as_mut());
            let Difference { topics, after, .. } = harm;
            let first = format!(
                "Complete the other findings' changes first, or accept this cost: without them, the change gives {} the \
                 effect \"{after}\" in the failure \"{}\" ({}).",
                topics[0],
                after.failure.label(),
                after.run.scenario
            );
            fix.expect("an applied fix has a finding").rollout =
                Rollout::Procedure { steps: vec![first, "Deploy this change.".to_owned()] };
        }
    }

    /// The first of the applied fixes that brings harm by itself, with that harm.
    fn find_cause(
        &self,
        runs: &mut Runs<'_>,
        findings: &[Finding],
        changes: &ChangeSet,
    ) -> Result<Option<(String, Difference)>, Error> {
        for fix in &changes.applied {
            let alone = self.prove(runs, findings, PatchScope::RunningCluster, Some(&fix.id))?;
            if let Some(harm) = harm(&alone) {
                return Ok(Some((fix.id.clone(), harm.clone())));
            }
        }
        Ok(None)
    }

    /// Proves the fixes of `scope`, or among them `only` that of one finding.
    fn prove(
        &self,
        runs: &mut Runs<'_>,
        findings: &[Finding],
        scope: PatchScope,
        only: Option<&str>,
    ) -> Result<ChangeSet, Error> {
        let (sources, cluster, accepted) = (self.sources.clone(), self.cluster.clone(), self.accepted);
        let mut editor = Editor { sources, cluster, applied: vec![], left_out: vec![], accepted, scope };
        editor.apply_all(
            self.steps.iter().filter(|step| only.is_none_or(|id| step.finding == id)),
            findings,
            self.rows,
        );
        let Editor { sources, cluster, applied, left_out, .. } = editor;
        let label = if scope == PatchScope::NewCluster { "after-changes" } else { "after-patch" };
        let (rows, outcomes) = whole_table(runs, &cluster, label)?;
        let table = table_rows(&rows, &outcomes);
        let is_limit = |row: usize, failure| {
            let outcome = outcomes[row].iter().find(|it| it.cell.failure == failure);
            outcome.is_some_and(|it| cluster.limit(failure, &it.observation).is_some())
        };
        let differences = comparison::differences(self.table, &table, is_limit);
        Ok(ChangeSet { applied, left_out, table, differences, files: sources.edited_files().cloned().collect() })
    }
}

/// The worst loss or stop that a set of fixes brings in a single failure.
fn harm(changes: &ChangeSet) -> Option<&Difference> {
    let is_harm =
        |it: &&Difference| it.is_side_effect && it.after.effect >= Effect::Stops && it.after.failure.is_single();
    changes.differences.iter().filter(is_harm).rev().max_by_key(|it| it.after.effect)
}
