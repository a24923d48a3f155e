//! Runs the seeds of a sweep that have no stored result, and stores theirs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use results::sweep::{Extent, Line, RESULTS, UNLIMITED_SEEDS, extent};
use runner::error::CliError;
use runner::files::lines::JsonLines;
use runner::progress::SweepProgress;
use runner::resume::{self, Freshness};
use runner::{Checkpoints, Limits, interrupt};

use crate::runs::{Finished, run_items};
use crate::states::LowestSeeds;
use crate::versions::LatestVersions;
use crate::{Aggregate, Items, SweepOptions, Swept, guided};

/// Lines are appended as runs finish, so they survive if the sweep is killed.
type Results = JsonLines<Line>;

/// A sweep whose folder is open, with the stored results that still hold.
pub struct Session<'a> {
    items: &'a Items<'a>,
    options: &'a SweepOptions<'a>,
    freshness: Freshness,
    results: Results,
    aggregate: Aggregate,
}

impl<'a> Session<'a> {
    /// Passes each stored result that is reused to `on_reused`, once.
    pub fn open(
        items: &'a Items<'a>,
        options: &'a SweepOptions<'a>,
        on_reused: &mut dyn FnMut(&Line),
    ) -> Result<Session<'a>, CliError> {
        let (mut freshness, path) = (Freshness::open(options.out)?, options.out.join(RESULTS));
        let (results, aggregate) = match options.is_guided {
            // Stored results lack the times of states, so a guided sweep continues from its corpus instead.
            true => (Results::open(&path, drop)?, Aggregate::default()),
            false => resume(&path, items, options.extent, options.invalid_files, &mut freshness, on_reused)?,
        };
        Ok(Session { items, options, freshness, results, aggregate })
    }

    /// Runs the other items, and passes on each line when it is stored. `None` if the checkpoints were rejected.
    pub fn run(self, on_line: &mut dyn FnMut(&Line) -> Result<(), CliError>) -> Result<Option<Swept>, CliError> {
        let Session { items, options, mut freshness, mut results, mut aggregate } = self;
        let SweepOptions { extent, invalid_files, .. } = *options;
        let finished_keys = aggregate.seen().clone();
        let mut lowest_seeds = LowestSeeds::default();
        let mut last_line: Option<Line> = None;
        let mut unconfirmed = Vec::new();
        let mut store = |Finished { mut line, installed, coverage, rests_on_cache }| -> Result<(), CliError> {
            let scenario = line.position.map_or(0, |position| position.scenario);
            line.states = Some(lowest_seeds.add(scenario, line.seed(), &coverage));
            // Runs are not stored in the order in which they end.
            line.is_stopping = line.is_stopping.max(last_line.as_ref().and_then(|last| last.is_stopping));
            line.invalid_files = invalid_files.to_vec();
            line.installed = installed.map(|files| freshness.add(files)).transpose()?;
            results.append(&line)?;
            unconfirmed.extend(rests_on_cache.then(|| Line { is_withdrawn: true, ..line.clone() }));
            on_line(&line)?;
            aggregate.add(&line);
            last_line = Some(line);
            Ok(())
        };
        interrupt::defer();
        let ended = if options.is_guided {
            guided::run_items(items, options, &mut store)
        } else {
            let (mut progress, mut failed) = (SweepProgress::new(items.shard_runs()), 0);
            let ended = run_items(items, options, &finished_keys, &mut |done| {
                failed += u64::from(done.as_ref().is_some_and(|done| done.line.signature().is_some()));
                done.map(&mut store).transpose()?;
                progress.step(failed);
                Ok(())
            });
            progress.finish();
            ended
        };
        if options.checkpoints.is_some_and(Checkpoints::must_repeat) {
            unconfirmed.iter().try_for_each(|line| results.append(line))?;
            return Ok(None);
        }
        ended?;
        aggregate.tables.order_as(extent);
        // A scenario that is named twice runs once.
        let total = items.shard_runs().min(extent::runs([extent]));
        // If the budget ended between two runs, no line says so yet, and a merge would take the sweep for a killed one.
        let is_cut_short = (aggregate.seen().len() as u64) < total && options.limits.is_reached();
        if let Some(last) = last_line.filter(|last| is_cut_short && last.is_stopping == Some(false)) {
            results.append(&Line { is_stopping: Some(true), ..last })?;
        }
        let invalid_runs = invalid_files.iter().map(|file| format!("the runs of {file}, which is invalid"));
        let missing = missing_runs(items, &aggregate, options.limits).into_iter().chain(invalid_runs).collect();
        Ok(Some(Swept { aggregate, total, missing, warnings: Vec::new(), reused: finished_keys.len() as u64 }))
    }
}

/// Describes the runs without which a sweep is incomplete. A budget may leave out seeds, but no scenario.
fn missing_runs(items: &Items<'_>, aggregate: &Aggregate, limits: &Limits) -> Vec<String> {
    let ((index, count), reason) = (items.shard, limits.reason());
    let has_runs = !aggregate.seen().is_empty();
    vec![match items.shard_runs() {
        0 => {
            let total = items.total_runs();
            format!("all runs: shard {index}/{count} is empty, because the sweep has only {total}; use fewer shards")
        }
        _ if !has_runs && items.seeds.end - items.seeds.start == UNLIMITED_SEEDS => format!("all runs: {reason}"),
        total if !has_runs => format!("all {total} runs: {reason}"),
        _ if interrupt::is_requested() => format!("the remaining runs: {reason}"),
        _ => {
            // A shard's runs return to the same scenarios after at most this many.
            let own: BTreeSet<usize> =
                items.iter().take(items.scenarios.len()).map(|it| it.position.scenario).collect();
            let names = items.names();
            let unstarted =
                own.into_iter().map(|index| &names[index]).filter(|name| !aggregate.by_name().contains_key(*name));
            // Without a limit, a name lacks runs only if another file has the same plans.
            return unstarted
                .filter(|_| limits.is_reached())
                .map(|name| format!("all runs of {name}: {reason}"))
                .collect();
        }
    }]
}

/// Opens the results file and aggregates the stored results of these items, except those of programs that may have changed.
fn resume(
    path: &Path,
    items: &Items<'_>,
    extent: &Extent,
    invalid_files: &[String],
    freshness: &mut Freshness,
    on_reused: &mut dyn FnMut(&Line),
) -> Result<(Results, Aggregate), CliError> {
    let mut aggregate = Aggregate::default();
    let mut reuse = |mut line: Line, scenario: usize| {
        // The stored line may come from another command with the same plan.
        let item = items.item(scenario, line.record.seed);
        line.record.again = item.again();
        line.command = Some(item.configuration.command.clone());
        if !aggregate.seen().contains(&line.key) {
            on_reused(&line);
        }
        aggregate.add(&line);
    };
    let (mut outdated, mut with_programs) = (BTreeMap::new(), BTreeMap::new());
    let mut last_line = None;
    let (mut versions, mut last_of_scenarios) = (LatestVersions::default(), BTreeMap::new());
    let mut results = Results::open(path, |mut line| {
        versions.add(&line);
        // The file may also hold results of other sweeps. A seed without a valid plan reports that when its turn comes.
        let Ok(Some(item)) = items.find(&line) else { return };
        if !line.is_withdrawn {
            let record = outcome::RunRecord { again: item.again(), ..line.record.clone() };
            last_of_scenarios.insert(
                item.position.scenario,
                Line { record, command: Some(item.configuration.command.clone()), ..line.clone() },
            );
        }
        if !invalid_files.is_empty() {
            last_line = Some(line.clone());
        }
        if !items.includes_runs_before(&line, extent) {
            (line.states, line.guided) = (None, None);
        }
        let Some(programs) = &line.programs else { return reuse(line, item.position.scenario) };
        match freshness.check(&programs.files, line.installed) {
            _ if line.is_withdrawn => drop(with_programs.remove(&line.key)),
            Ok(()) => _ = with_programs.entry(line.key).or_insert((line, item.position.scenario)),
            Err(changed) => drop(outdated.insert(line.key, changed)),
        }
    })?;
    with_programs.into_values().for_each(|(line, scenario)| reuse(line, scenario));
    // A file that was changed back has nothing left to run, and a merge takes the version of the last line for the current one.
    for last in last_of_scenarios.into_values().filter(|last| !versions.includes(last)) {
        results.append(&last)?;
    }
    // The sweep may have nothing left to run, and a merge learns of invalid files only from a line.
    if let Some(last) = last_line.filter(|last| last.invalid_files != invalid_files) {
        results.append(&Line { invalid_files: invalid_files.to_vec(), ..last })?;
    }
    outdated.retain(|key, _| !aggregate.seen().contains(key));
    resume::note_changes(outdated.into_values().flatten());
    Ok((results, aggregate))
}
