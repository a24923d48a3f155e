//! Assigns each harmful cell to its causes.
//!
//! One cause can hide another: no record is lost while none is written. The failures that did harm are therefore run
//! again after all fixes, and the harm that remains is searched in a further pass. The other failures are run again
//! too, with one seed, because a fix can bring new harm, whose remedy then becomes a part of that fix.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::attempt::{Baseline, Case};
use super::candidate::Candidate;
use super::causes::{Causes, common_limit};
use super::experiment::Outcome;
use super::runs::Runs;
use super::search::search;
use super::table;
use crate::subject::{Improve, RowSpec, Simulate};
use crate::{Cell, Effect, Error, Failure};

const MAX_PASSES: usize = 4;
/// The greatest number of rows with which each cell gets a proof of its own.
const MAX_PROVED_ROWS: usize = 4;

/// Finds the causes of the harm in `table`, which has the outcomes of each row.
pub(super) fn diagnose<C: Simulate + Improve + Clone>(
    runs: &mut Runs<'_>,
    cluster: &C,
    rows: &[RowSpec],
    mut table: Vec<Vec<Outcome>>,
) -> Result<Causes<C>, Error> {
    let mut baseline = Baseline { original: cluster, rows, fixes: Vec::new() };
    let mut causes = Causes::new();
    let mut settled = BTreeSet::new();
    let mut others = Vec::new();
    for pass in 1..=MAX_PASSES {
        let Pass { mut fixes, to_repeat } = explain(runs, &baseline, table, &mut causes, &mut settled)?;
        // Known causes are fixed first, since they may explain the harm of the other failures too.
        if fixes.is_empty() {
            fixes = follow_up(runs, &baseline, others, &mut causes, &settled)?;
        }
        if fixes.is_empty() || pass == MAX_PASSES {
            break;
        }
        baseline.fixes.extend(fixes);
        let (fixed, label) = (baseline.cluster_after(&[]), baseline.label(&[]));
        let (repeated, rest): (Vec<_>, Vec<_>) = Failure::ALL.into_iter().partition(|it| to_repeat.contains(it));
        table = table::fill(runs, &fixed, rows, repeated, &label, runs.budget)?;
        others = rest;
    }
    Ok(causes)
}

/// Runs `failures` after the fixes so far, and returns the remedies for harm that is neither known nor a limit.
fn follow_up<C: Simulate + Improve + Clone>(
    runs: &mut Runs<'_>,
    baseline: &Baseline<'_, C>,
    failures: Vec<Failure>,
    causes: &mut Causes<C>,
    settled: &BTreeSet<(usize, Failure, Effect)>,
) -> Result<Vec<Rc<Candidate<C>>>, Error> {
    let fixed = baseline.cluster_after(&[]);
    let table = table::fill(runs, &fixed, baseline.rows, failures, &baseline.label(&[]), 0)?;
    let is_new_harm = |Case { row, before }: &Case| {
        let Cell { failure, effect, .. } = before.cell;
        let limit = fixed.limit(failure, &before.observation).or_else(|| common_limit(before));
        effect >= Effect::Stops && limit.is_none() && !settled.contains(&(*row, failure, effect))
    };
    let rows = table.into_iter().enumerate();
    let cells = rows.flat_map(|(row, outcomes)| outcomes.into_iter().map(move |before| Case { row, before }));
    let cases: Vec<Case> = cells.filter(is_new_harm).collect();
    let mut fixes: Vec<Rc<Candidate<C>>> = Vec::new();
    for (case, proof) in cases.iter().zip(search(runs, baseline, &cases)?) {
        let remedies = proof.map(|proof| proof.remedies).unwrap_or_default();
        // An optional remedy makes the harm a limit.
        if remedies.iter().any(|remedy| remedy.is_optional) {
            continue;
        }
        causes.add_side_effect(case.row, &case.before.cell, &remedies, &baseline.fixes);
        add_new(&mut fixes, &remedies);
    }
    Ok(fixes)
}

fn add_new<'a, C: 'a>(fixes: &mut Vec<Rc<Candidate<C>>>, remedies: impl IntoIterator<Item = &'a Rc<Candidate<C>>>) {
    for remedy in remedies {
        if fixes.iter().all(|known| known.id != remedy.id) {
            fixes.push(remedy.clone());
        }
    }
}

/// The result of one pass.
struct Pass<C> {
    /// The fixes to apply before the next pass.
    fixes: Vec<Rc<Candidate<C>>>,
    /// The failures whose harm may have hidden other harm.
    to_repeat: BTreeSet<Failure>,
}

/// Adds the harmful cells of a table to `causes`. `settled` has the harm that needs no further search, because it is a
/// limit or has no known fix.
fn explain<C: Simulate + Improve + Clone>(
    runs: &mut Runs<'_>,
    baseline: &Baseline<'_, C>,
    table: Vec<Vec<Outcome>>,
    causes: &mut Causes<C>,
    settled: &mut BTreeSet<(usize, Failure, Effect)>,
) -> Result<Pass<C>, Error> {
    let limit = |outcome: &Outcome| baseline.original.limit(outcome.cell.failure, &outcome.observation);
    let mut cases = Vec::new();
    // For each row that is harmed without a failure, the cells that show no more than that harm.
    let mut hidden: Vec<Vec<Cell>> = vec![Vec::new(); table.len()];
    let mut to_repeat = BTreeSet::new();
    for (row, outcomes) in table.into_iter().enumerate() {
        let without_failure = outcomes.iter().find(|it| it.cell.failure == Failure::None).map(|it| it.cell.effect);
        for before in outcomes.into_iter().filter(|outcome| outcome.cell.effect > Effect::Fine) {
            let Cell { failure, effect, .. } = before.cell;
            if settled.contains(&(row, failure, effect)) {
                continue;
            }
            if effect == Effect::Waits {
                cases.push(Case { row, before });
            } else if failure != Failure::None && Some(effect) <= without_failure {
                to_repeat.insert(failure);
                hidden[row].push(before.cell);
            } else if effect == Effect::Stops && !failure.is_single() {
                to_repeat.insert(failure);
                settled.insert((row, failure, effect));
                causes.add_unfixed(row, &before, limit(&before), &[]);
            } else {
                cases.push(Case { row, before });
            }
        }
    }
    let (cases, duplicates) = split_duplicates(baseline, cases);
    let proofs = search(runs, baseline, &cases)?;
    // The fixes of harm without a failure are applied alone, so that later findings rest on no others.
    let is_without_failure =
        |case: &Case| case.before.cell.failure == Failure::None && case.before.cell.effect > Effect::Waits;
    let fixes_normal_operation = cases.iter().zip(&proofs).any(|(case, it)| is_without_failure(case) && it.is_some());
    let mut fixes: Vec<Rc<Candidate<C>>> = Vec::new();
    for (Case { row, before }, proof) in cases.iter().zip(&proofs) {
        let Cell { failure, effect, .. } = before.cell;
        let hidden = if failure == Failure::None { hidden[*row].as_slice() } else { &[] };
        let Some(proof) = proof else {
            settled.insert((*row, failure, effect));
            if effect > Effect::Waits {
                causes.add_unfixed(*row, before, limit(before), hidden);
            }
            continue;
        };
        causes.add_fixed(*row, &before.cell, proof, &baseline.fixes, hidden);
        if fixes_normal_operation && failure != Failure::None {
            to_repeat.insert(failure);
            continue;
        }
        // An optional remedy is applied only if nothing works without it.
        let lasting: Vec<_> = proof.remedies.iter().filter(|it| !it.is_optional || failure == Failure::None).collect();
        if lasting.len() < proof.remedies.len() {
            settled.insert((*row, failure, effect));
        } else if proof.after.cell.effect > Effect::Twice || failure == Failure::None {
            to_repeat.insert(failure);
        }
        add_new(&mut fixes, lasting);
    }
    for (original, Case { row, before }) in duplicates {
        let Cell { failure, effect, .. } = before.cell;
        match &proofs[original] {
            Some(proof) => causes.add_duplicate(row, &before.cell, proof),
            None if effect > Effect::Waits => causes.add_unfixed(row, &before, limit(&before), &[]),
            None => {}
        }
        if settled.contains(&(cases[original].row, failure, effect)) {
            settled.insert((row, failure, effect));
        }
    }
    Ok(Pass { fixes, to_repeat })
}

/// Returns the cases to search, and each other case with the index of one that has the same failure, effect and
/// remedies. The cost of a run grows with its rows, so in a large table one row proves a fix for its duplicates.
fn split_duplicates<C: Simulate + Improve + Clone>(
    baseline: &Baseline<'_, C>,
    cases: Vec<Case>,
) -> (Vec<Case>, Vec<(usize, Case)>) {
    if baseline.rows.len() <= MAX_PROVED_ROWS {
        return (cases, Vec::new());
    }
    let cluster = baseline.cluster_after(&[]);
    let (mut originals, mut duplicates, mut indexes) = (Vec::new(), Vec::new(), BTreeMap::new());
    for case in cases {
        let Cell { failure, effect, .. } = case.before.cell;
        let remedies = cluster.remedies(&baseline.rows[case.row], failure, &case.before.observation);
        let ids: Vec<String> = remedies.into_iter().map(|remedy| remedy.id).collect();
        let index = *indexes.entry((failure, effect, ids)).or_insert(originals.len());
        // Harm without a failure explains other cells of its row, and so needs a proof of its own.
        if index == originals.len() || failure == Failure::None {
            originals.push(case);
        } else {
            duplicates.push((index, case));
        }
    }
    (originals, duplicates)
}
