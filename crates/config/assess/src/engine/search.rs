//! Searches for the fewest remedies after which a harmful cell is better.

use std::rc::Rc;

use super::attempt::{Attempt, Baseline, Case};
use super::candidate::Candidate;
use super::experiment::Outcome;
use super::runs::Runs;
use crate::subject::{Improve, Observation, Simulate};
use crate::{Cell, Error};

/// The greatest number of remedies that are tried for one cell.
const MAX_REMEDIES: usize = 6;

/// Remedies that are all needed, and the outcome after them.
pub(super) struct Proof<C> {
    pub remedies: Vec<Rc<Candidate<C>>>,
    /// For each remedy, the cell that it fixes if an earlier one uncovered that harm on the other side of the topic,
    /// such as skipped records behind lost ones. The case's own cell is no evidence for such a remedy.
    pub uncovered: Vec<Option<Cell>>,
    pub after: Outcome,
}

/// The search for one case.
struct Search<'a, C> {
    case: &'a Case,
    remedies: Vec<Rc<Candidate<C>>>,
    /// The outcome for which each remedy was proposed, and then the latest one.
    outcomes: Vec<Outcome>,
    /// The outcome after `remedies`, once it is better.
    after: Option<Outcome>,
}

/// Returns a proof for each case that has one. All cases advance together, so that they share batches and runs.
pub(super) fn search<C: Simulate + Improve + Clone>(
    runs: &mut Runs<'_>,
    baseline: &Baseline<'_, C>,
    cases: &[Case],
) -> Result<Vec<Option<Proof<C>>>, Error> {
    let mut searches: Vec<Search<'_, C>> = cases.iter().map(Search::new).collect();
    // Causes overlap, so one remedy after another is added until the cell is better.
    for _ in 0..MAX_REMEDIES {
        let next = searches.iter_mut().filter_map(|search| Some((search.with_next_remedy(baseline)?, search)));
        let (attempts, open): (Vec<_>, Vec<_>) = next.unzip();
        let outcomes = baseline.simulate(runs, &attempts)?;
        for ((search, attempt), outcome) in open.into_iter().zip(attempts).zip(outcomes) {
            search.remedies = attempt.remedies;
            search.outcomes.push(outcome.as_ref().unwrap_or(&search.case.before).clone());
            search.after = outcome.filter(|after| search.case.is_improved_by(after));
        }
    }
    // Then each remedy is removed again, unless the cell needs it.
    for position in (0..MAX_REMEDIES).rev() {
        let fewer = searches.iter_mut().filter_map(|search| Some((search.without(position, baseline)?, search)));
        let (attempts, open): (Vec<_>, Vec<_>) = fewer.unzip();
        let outcomes = baseline.simulate(runs, &attempts)?;
        for ((search, attempt), outcome) in open.into_iter().zip(attempts).zip(outcomes) {
            if let Some(after) = outcome.filter(|after| search.case.is_improved_by(after)) {
                search.remedies = attempt.remedies;
                search.outcomes.remove(position);
                search.after = Some(after);
            }
        }
    }
    Ok(searches.into_iter().map(Search::into_proof).collect())
}

impl<'a, C: Simulate + Improve + Clone> Search<'a, C> {
    fn new(case: &'a Case) -> Self {
        Search { case, remedies: Vec::new(), outcomes: vec![case.before.clone()], after: None }
    }

    fn into_proof(self) -> Option<Proof<C>> {
        let uncovered = |(position, outcome): (usize, Outcome)| {
            (position > 0 && outcome.observation.side != self.case.before.observation.side).then_some(outcome.cell)
        };
        let uncovered = self.outcomes.into_iter().take(self.remedies.len()).enumerate().map(uncovered).collect();
        Some(Proof { after: self.after?, remedies: self.remedies, uncovered })
    }

    /// The attempt with one more remedy, unless the cell is better already or no remedy is left.
    fn with_next_remedy(&self, baseline: &Baseline<'_, C>) -> Option<Attempt<'a, C>> {
        if self.after.is_some() {
            return None;
        }
        let proposed = self.proposals(baseline, &self.remedies, &self.outcomes.last()?.observation);
        let untried = proposed.into_iter().filter(|new| self.remedies.iter().all(|old| old.id != new.id));
        // A cause in the user's files comes before a change that a well-configured cluster lacks too.
        let next = untried.min_by_key(|remedy| remedy.is_optional)?;
        Some(Attempt { case: self.case, remedies: self.remedies.iter().cloned().chain([Rc::new(next)]).collect() })
    }

    /// The attempt without one remedy of a proof. There is none for the last remedy, since the others were tried without
    /// it, nor if a later remedy is only proposed after this one.
    fn without(&self, position: usize, baseline: &Baseline<'_, C>) -> Option<Attempt<'a, C>> {
        if self.after.is_none() || position + 1 >= self.remedies.len() {
            return None;
        }
        let mut remedies = self.remedies[..position].to_vec();
        for (later, outcome) in self.remedies.iter().zip(&self.outcomes).skip(position + 1) {
            let proposed = self.proposals(baseline, &remedies, &outcome.observation);
            remedies.push(Rc::new(proposed.into_iter().find(|remedy| remedy.id == later.id)?));
        }
        Some(Attempt { case: self.case, remedies })
    }

    fn proposals(
        &self,
        baseline: &Baseline<'_, C>,
        applied: &[Rc<Candidate<C>>],
        seen: &Observation,
    ) -> Vec<Candidate<C>> {
        let failure = self.case.before.cell.failure;
        let remedies = baseline.cluster_after(applied).remedies(&baseline.rows[self.case.row], failure, seen);
        remedies.into_iter().map(|remedy| Candidate { remedy, failure, observation: seen.clone() }).collect()
    }
}
