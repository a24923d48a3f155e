//! Applies the fixes to the text of the user's files. After each one the files are read again, so that the next is
//! proposed for what they really say, and a fix whose edits miss its cause is left out.

use std::collections::BTreeSet;

use deployment::{Edit, Sources};

use super::candidate::Step;
use crate::subject::{Remedy, RowSpec, Subject};
use crate::{AppliedFix, Finding, LeftOutFix, LeftOutReason, PatchScope, Rollout};

/// The user's files with the fixes so far.
pub(super) struct Editor<'a, C> {
    pub sources: Sources<'a>,
    /// The cluster that `sources` describe.
    pub cluster: C,
    pub applied: Vec<AppliedFix>,
    pub left_out: Vec<LeftOutFix>,
    pub accepted: &'a BTreeSet<String>,
    pub scope: PatchScope,
}

type Refusal = (LeftOutReason, String);

impl<C: Subject> Editor<'_, C> {
    /// Applies the steps that the options allow. `rows` are those of the files without edits.
    pub fn apply_all<'s>(&mut self, steps: impl Iterator<Item = &'s Step<C>>, findings: &[Finding], rows: &[RowSpec])
    where
        C: 's,
    {
        for step in steps {
            let finding = findings.iter().find(|it| it.id == step.finding).expect("a step has a finding");
            if self.left_out.iter().any(|fix| fix.id == finding.id) {
                continue;
            }
            let id = finding.id.clone();
            match (self.apply(step, finding, rows), self.applied.iter_mut().find(|fix| fix.id == id)) {
                (Ok(changes), Some(earlier)) => earlier.changes.extend(changes),
                (Ok(changes), None) => self.applied.push(AppliedFix { id, changes }),
                (Err((reason, detail)), _) => self.left_out.push(LeftOutFix { id, reason, detail }),
            }
        }
    }

    /// Returns the summaries of the changes.
    fn apply(&mut self, step: &Step<C>, finding: &Finding, rows: &[RowSpec]) -> Result<Vec<String>, Refusal> {
        let fix = finding.fix.as_ref().expect("the finding of a step has a fix");
        if finding.is_accepted_by(|id| self.accepted.contains(id)) {
            return Err((LeftOutReason::Accepted, "the finding is accepted".to_owned()));
        }
        self.check_rollout(&fix.rollout)?;
        let missing = |ids: &[String]| self.left_out.iter().find(|other| ids.contains(&other.id)).cloned();
        let dependent = |other: LeftOutFix| (LeftOutReason::Dependent, format!("it needs the change of {}", other.id));
        if let Some(other) = missing(step.replaced_by.as_slice()).filter(|it| it.reason != LeftOutReason::Accepted) {
            return Err(dependent(other));
        }
        let needed = missing(&fix.together_with);
        let mut summaries = Vec::new();
        for row in &step.rows {
            let Some(row) = self.without_accepted(&rows[*row], &step.candidate) else { continue };
            let Some(remedy) = step.candidate.propose_again(&self.cluster, &row) else { continue };
            self.check_rollout(&remedy.rollout)?;
            // Topics can share a line, or the brokers' default.
            if let Some(id) = remedy.member_ids.iter().find(|id| self.accepted.contains(*id)) {
                return Err((LeftOutReason::ByHand, format!("the edit would also change the accepted {id}")));
            }
            let (sources, cluster) = self.edit(&remedy).map_err(|detail| (LeftOutReason::ByHand, detail))?;
            if step.candidate.propose_again(&cluster, &row).is_some() {
                return Err((LeftOutReason::ByHand, "the files have no place for a part of the change".to_owned()));
            }
            (self.sources, self.cluster) = (sources, cluster);
            summaries.extend(remedy.changes.into_iter().map(|change| change.summary));
        }
        needed.filter(|_| summaries.is_empty()).map_or(Ok(summaries), |other| Err(dependent(other)))
    }

    fn check_rollout(&self, rollout: &Rollout) -> Result<(), Refusal> {
        let detail = match (self.scope, rollout) {
            (PatchScope::NewCluster, _) | (_, Rollout::InPlace) => return Ok(()),
            (_, Rollout::Procedure { .. }) => "a running cluster needs a procedure",
            (_, Rollout::NewCluster { .. }) => "the change is for a new cluster only",
        };
        Err((LeftOutReason::NotInPlace, detail.to_owned()))
    }

    /// The row without the topics for which a remedy's finding is accepted; `None` if none remains.
    fn without_accepted(&self, row: &RowSpec, remedy: &Remedy<C>) -> Option<RowSpec> {
        let id = |topic: &String| format!("{}/{}", remedy.rule, topic.replace(char::is_whitespace, "_"));
        let topics: Vec<String> = row.topics.iter().filter(|it| !self.accepted.contains(&id(it))).cloned().collect();
        (!topics.is_empty()).then(|| RowSpec { topics, ..row.clone() })
    }
}

impl<'a, C: Subject> Editor<'a, C> {
    /// The files after a remedy's edits, with their cluster. The error says why a person has to make them.
    fn edit(&self, remedy: &Remedy<C>) -> Result<(Sources<'a>, C), String> {
        let edits: Vec<Edit> = remedy.changes.iter().flat_map(|change| change.edits.iter().cloned()).collect();
        if edits.is_empty() {
            return Err("no file has a place for the change".to_owned());
        }
        // Earlier edits have moved the lines, so only the file is named.
        if let Some(edit) = edits.iter().find(|edit| edit.operations.is_empty()) {
            return Err(format!("the edit of {} has to be made by hand", edit.location.file));
        }
        let failed = |error: deployment::Message| format!("{} cannot be edited: {}", error.location.file, error.text);
        let sources = self.sources.apply(&edits).map_err(failed)?;
        let cluster = C::extract(sources.read().map_err(failed)?.cluster);
        Ok((sources, cluster.ok_or("the edited files describe another kind of broker")?))
    }
}
