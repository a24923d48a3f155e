//! `odradek sweep` and `odradek merge`: run many seeds and summarize their results.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use runner::resume::{self, Freshness};
use runner::{Checkpoints, Limits, interrupt};
use scenario::Scenario;
use sorted::Set;

use super::program;
use crate::Status;
use crate::arguments::{Changes, LONG_TIMEOUT, Merge, Sweep};
use crate::error::CliError;
use crate::programs::files::{self, Hashes};
use crate::progress::SweepProgress;
use crate::sweep::coverage::Coverage;
use crate::sweep::items::Items;
use crate::sweep::line::{RESULTS, Results};
use crate::sweep::runs::{Finished, SweepOptions, run_items, shares_warmup};
use crate::sweep::states::LowestSeeds;
use crate::sweep::versions::Versions;
use crate::sweep::{Aggregate, Extent, Key, Line, Summary, corpus, extent, guided, junit, ledger, markdown};
use crate::{directory, input, originals, output};

/// Runs the seeds that have no stored result yet, and prints the summary.
pub fn sweep(arguments: &Sweep) -> Result<Status, CliError> {
    // All input is checked before anything runs.
    if arguments.seeds.is_none() && arguments.budget.is_none() {
        return Err(CliError::input("error: --guided needs --seeds or --budget, such as --budget 10m"));
    }
    ledger::read(&arguments.ledger)?;
    let files = input::scenario_files(&arguments.scenarios)?;
    let Loaded { scenarios, invalid } = load(arguments, &files)?;
    // A cache is empty before its first use, so a corpus need not exist.
    let corpus = arguments.corpus.as_deref();
    let entries = corpus.filter(|folder| folder.exists()).map(corpus::read).transpose()?.unwrap_or_default();
    let (shard_index, shard_count) = arguments.shard.unwrap_or((0, 1));
    let items = Items {
        scenarios: &scenarios,
        seeds: arguments.seeds.clone().unwrap_or_else(|| guided::default_seeds(&entries)),
        shard: (shard_index as u64, shard_count as u64),
        changes: &arguments.changes,
    };
    let extent = items.extent()?;
    // A test of a program may run only sweeps, and would pass silently if no flow checked its work.
    let plans: Vec<_> = scenarios.iter().map(|(_, scenario)| scenario.resolve(0, None)).collect::<Result<_, _>>()?;
    input::warn(plans.iter().filter(|plan| plan.has_processes()));
    let out = arguments.out.clone().unwrap_or_else(|| Path::new("runs").join("sweep"));
    arguments.junit.as_deref().map(|path| output::check(path, output::Kind::Junit)).transpose()?;
    let invalid_files: Vec<String> = invalid.iter().map(|file| file.display().to_string()).collect();
    let limits = Limits::new(arguments.budget, arguments.fail_fast);
    let uses_checkpoints = !arguments.no_checkpoints && plans.iter().any(|plan| shares_warmup(plan, arguments.guided));
    let mut printed = Set::new();
    let status = Checkpoints::scope(uses_checkpoints, |checkpoints| {
        let options = SweepOptions {
            jobs: originals::jobs(arguments.jobs, &plans),
            timeout: originals::timeout(arguments.timeout, LONG_TIMEOUT, &plans),
            limits: &limits,
            checkpoints,
            is_guided: arguments.guided,
            allows_incomplete: arguments.allow_incomplete,
            out: &out,
            extent: &extent,
            sources: &items.sources(),
        };
        run_and_report(arguments, &items, &options, (&entries, &invalid_files), &mut printed)
    })?;
    Ok(if invalid.is_empty() { status } else { status.max(Status::BadInput) })
}

/// Runs the items that have no stored result. `printed` has the JSON lines of an attempt whose checkpoints were rejected.
fn run_and_report(
    arguments: &Sweep,
    items: &Items<'_>,
    options: &SweepOptions<'_>,
    (entries, invalid_files): (&[corpus::Entry], &[String]),
    printed: &mut Set<(Key, String)>,
) -> Result<Status, CliError> {
    let SweepOptions { out, extent, .. } = *options;
    let mut freshness = Freshness::open(out)?;
    let (mut results, mut aggregate) = match arguments.guided {
        // Stored results lack the times of states, so a guided sweep continues from its corpus instead.
        true => (Results::open(&out.join(RESULTS), drop)?, Aggregate::default()),
        false => resume(&out.join(RESULTS), items, extent, invalid_files, &mut freshness)?,
    };
    // Opening the results may have created the same file that --junit names.
    arguments.junit.as_deref().map(output::refuse_input).transpose()?;
    let finished_keys = aggregate.seen().clone();
    let mut stdout = output::stdout();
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
        if arguments.json && (line.programs.is_none() || printed.insert((line.key, line.record.fingerprint.clone()))) {
            stdout.write_all(directory::record_line(&line.record, line.measures, &line.warnings)?.as_bytes())?;
        }
        aggregate.add(&line);
        last_line = Some(line);
        Ok(())
    };
    interrupt::defer();
    let ended = if arguments.guided {
        guided::run_items(items, options, (arguments.corpus.as_deref(), entries.to_vec()), &mut store)
    } else {
        let (mut progress, mut failed) = (SweepProgress::new(items.len()), 0);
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
        return Ok(Status::Broken);
    }
    ended?;
    // A scenario that is named twice runs once.
    let total = items.len().min(extent::runs([extent]));
    // If the budget ended between two runs, no line says so yet, and a merge would take the sweep for a killed one.
    let is_cut_short = (aggregate.seen().len() as u64) < total && options.limits.is_reached();
    if let Some(last) = last_line.filter(|last| is_cut_short && last.is_stopping == Some(false)) {
        results.append(&Line { is_stopping: Some(true), ..last })?;
    }
    let invalid_runs = invalid_files.iter().map(|file| format!("the runs of {file}, which is invalid"));
    let report = Report {
        total,
        warnings: Vec::new(),
        missing: missing_runs(arguments, items, &aggregate, options.limits).into_iter().chain(invalid_runs).collect(),
        reused: finished_keys.len() as u64,
        shard: arguments.shard.is_some(),
        allows_incomplete: arguments.allow_incomplete,
        json: arguments.json,
        junit: arguments.junit.as_deref(),
        ledger: &arguments.ledger,
    };
    report.publish(&mut stdout, &aggregate)
}

/// Describes the runs without which a sweep is incomplete. A budget may leave out seeds, but no scenario.
fn missing_runs(arguments: &Sweep, items: &Items<'_>, aggregate: &Aggregate, limits: &Limits) -> Vec<String> {
    let ((index, count), reason) = (items.shard, limits.reason());
    let has_runs = !aggregate.seen().is_empty();
    vec![match items.len() {
        0 => {
            let total = items.total_runs();
            format!("all runs: shard {index}/{count} is empty, because the sweep has only {total}; use fewer shards")
        }
        _ if !has_runs && arguments.seeds.is_none() => format!("all runs: {reason}"),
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

/// The scenarios of a sweep, and the files of its folders that have an error.
pub(super) struct Loaded<'a> {
    pub scenarios: Vec<(&'a Path, Scenario)>,
    pub invalid: Vec<&'a Path>,
}

/// Loads each chosen variant. A plan or an invalid file is an error if it is named, and is left out if it is in a folder.
pub(super) fn load<'a>(arguments: &Sweep, files: &'a [PathBuf]) -> Result<Loaded<'a>, CliError> {
    let (mut scenarios, mut invalid, mut plans) = (Vec::new(), Vec::new(), 0);
    for path in files {
        let is_named = arguments.scenarios.contains(path);
        // `--variant` and `--set` are not meant for a saved plan, and may not apply to it.
        if !is_named && input::scenario(path, &Changes::default(), None).is_ok_and(|it| it.is_plan()) {
            plans += 1;
            continue;
        }
        let variants = input::variants(path, &arguments.changes, &arguments.variants);
        match variants.and_then(|variants| prepare_originals(arguments, &variants).map(|()| variants)) {
            Ok(variants) if variants.iter().any(Scenario::is_plan) => {
                let message = format!("error: {} is a plan: it has one seed; use `odradek replay`", path.display());
                return Err(CliError::input(message));
            }
            Ok(variants) => scenarios.extend(variants.into_iter().map(|scenario| (path.as_path(), scenario))),
            Err(error) if is_named => return Err(error),
            Err(error) => {
                errln!("{error}");
                invalid.push(path.as_path());
            }
        }
    }
    if plans > 0 {
        errln!("note: saved plans have one seed, so `odradek test` runs them and a sweep skips them: {plans}");
    }
    if scenarios.is_empty() {
        return Err(CliError::input("error: there is no valid scenario to sweep"));
    }
    Ok(Loaded { scenarios, invalid })
}

/// Prepares the originals for the sweep's first seed.
fn prepare_originals(arguments: &Sweep, variants: &[Scenario]) -> Result<(), CliError> {
    for scenario in variants.iter().filter(|it| it.original().is_selected() && !it.is_plan()) {
        let plan = scenario.resolve(arguments.seeds.as_ref().map_or(1, |seeds| seeds.start), None)?;
        if arguments.guided {
            originals::refuse(&plan, "--guided needs the events from inside the brokers", "use --seeds alone")?;
        }
        originals::prepare(&if arguments.crash_points { crate::crash_points::without_faults(&plan) } else { plan })?;
    }
    Ok(())
}

/// Opens the results file and aggregates the stored results of these items, except those of programs that may have changed.
fn resume(
    path: &Path,
    items: &Items<'_>,
    extent: &Extent,
    invalid_files: &[String],
    freshness: &mut Freshness,
) -> Result<(Results, Aggregate), CliError> {
    // The file may also hold results of other sweeps. Without a file, skip computing the keys.
    let keys: Set<Key> = match path.exists() {
        true => items.iter().map(|item| item.key()).collect::<Result<_, _>>()?,
        false => Set::new(),
    };
    let mut aggregate = Aggregate::default();
    let (mut outdated, mut with_programs) = (BTreeMap::new(), BTreeMap::new());
    let mut last_line = None;
    let mut results = Results::open(path, |mut line| {
        if !keys.contains(&line.key) {
            return;
        }
        if !invalid_files.is_empty() {
            last_line = Some(line.clone());
        }
        if !items.includes_runs_before(&line, extent) {
            (line.states, line.guided) = (None, None);
        }
        let Some(programs) = &line.programs else { return aggregate.add(&line) };
        match freshness.check(&programs.files, line.installed) {
            _ if line.is_withdrawn => drop(with_programs.remove(&line.key)),
            Ok(()) => _ = with_programs.entry(line.key).or_insert(line),
            Err(changed) => drop(outdated.insert(line.key, changed)),
        }
    })?;
    with_programs.values().for_each(|line| aggregate.add(line));
    // The sweep may have nothing left to run, and a merge learns of invalid files only from a line.
    if let Some(last) = last_line.filter(|last| last.invalid_files != invalid_files) {
        results.append(&Line { invalid_files: invalid_files.to_vec(), ..last })?;
    }
    outdated.retain(|key, _| !aggregate.seen().contains(key));
    resume::note_changes(outdated.into_values().flatten());
    Ok((results, aggregate))
}

/// Merges the results of several sweeps or shards.
pub fn merge(arguments: &Merge) -> Result<Status, CliError> {
    ledger::read(&arguments.ledger)?;
    let file = |path: &PathBuf| if path.is_dir() { path.join(RESULTS) } else { path.clone() };
    let files: Vec<PathBuf> = arguments.results.iter().map(file).collect();
    files.iter().for_each(|file| input::file::protect(file));
    arguments.junit.as_deref().map(|path| output::check(path, output::Kind::Junit)).transpose()?;
    arguments.corpus.as_deref().map(corpus::create).transpose()?;
    let (mut aggregate, mut coverage) = (Aggregate::default(), Coverage::default());
    // A shard whose job died left no file. The reports name it, and still show what the other shards found.
    let (present, absent): (Vec<_>, Vec<_>) = files.iter().partition(|file| file.try_exists().unwrap_or(true));
    // A sweep repeats the runs of a program that has changed, so the last result of each counts.
    let (mut with_programs, mut withdrawn) = (BTreeMap::new(), BTreeSet::new());
    let mut versions = Versions::default();
    for file in &present {
        coverage.begin_file(file.display().to_string());
        crate::lines::read(file, |line: Line| {
            if line.is_withdrawn {
                withdrawn.insert(line.key);
                with_programs.remove(&line.key);
                return Ok(());
            }
            coverage.add(&line);
            versions.add(&line);
            match line.programs {
                Some(_) => drop(with_programs.insert(line.key, line)),
                None => aggregate.add(&line),
            }
            Ok(())
        })?;
    }
    with_programs.values().for_each(|line| aggregate.add(line));
    let mut missing: Vec<String> =
        absent.iter().map(|file| format!("{}: no such file or folder; check the path", file.display())).collect();
    missing.iter().for_each(|missing| errln!("error: cannot read {missing}"));
    missing.extend(coverage.missing());
    missing.extend(mixed_versions(&with_programs));
    withdrawn.retain(|key| !with_programs.contains_key(key));
    let count = Some(withdrawn.len()).filter(|count| *count > 0);
    missing.extend(count.map(|count| format!("runs whose checkpoints were rejected: {count}; repeat their sweep")));
    if missing.is_empty() {
        coverage.warnings().iter().for_each(|warning| errln!("warning: {warning}"));
    }
    let report = Report {
        total: coverage.total(),
        warnings: versions.warnings(),
        missing,
        reused: 0,
        shard: false,
        allows_incomplete: arguments.allow_incomplete,
        json: arguments.json,
        junit: arguments.junit.as_deref(),
        ledger: &arguments.ledger,
    };
    let status = report.publish(&mut output::stdout(), &aggregate)?;
    arguments.corpus.iter().try_for_each(|target| corpus::collect(&present, target))?;
    Ok(if absent.is_empty() { status } else { status.max(Status::BadInput) })
}

/// Describes the runs that are missing because the results are of several versions of a program, if they are.
fn mixed_versions(lines: &BTreeMap<Key, Line>) -> Option<String> {
    let (mut first, mut differing) = (Hashes::new(), BTreeSet::new());
    for (path, hash) in lines.values().flat_map(|line| &line.programs).flat_map(|programs| &programs.files) {
        if !files::is_listing(path) && first.entry(path.clone()).or_insert_with(|| hash.clone()) != hash {
            differing.insert(path.clone());
        }
    }
    let differing: Vec<String> = differing.into_iter().collect();
    let files = files::list(&differing);
    (!differing.is_empty())
        .then(|| format!("runs of one version: the results differ in {files}; sweep all seeds again"))
}

/// The options for reporting a sweep's results.
struct Report<'a> {
    total: u64,
    warnings: Vec<String>,
    missing: Vec<String>,
    reused: u64,
    shard: bool,
    allows_incomplete: bool,
    json: bool,
    junit: Option<&'a Path>,
    ledger: &'a Path,
}

impl Report<'_> {
    fn publish(&self, stdout: &mut impl Write, aggregate: &Aggregate) -> Result<Status, CliError> {
        let mut summary =
            Summary { missing: self.missing.clone(), reused: self.reused, ..aggregate.summary(self.total) };
        summary.warnings.extend_from_slice(&self.warnings);
        summary.conclude(self.shard);
        // Report the failures even if the ledger cannot be written.
        let known = ledger::update(self.ledger, aggregate.failing(), SystemTime::now()).unwrap_or_else(|error| {
            errln!("{error}\nwarning: the ledger was not updated");
            ledger::KnownFailures::new()
        });
        markdown::append(&summary, &program(), &known);
        if self.json {
            serde_json::to_writer(&mut *stdout, &summary).map_err(std::io::Error::from)?;
            stdout.write_all(b"\n")?;
        } else {
            stdout.write_all(summary.text(&program(), &known).as_bytes())?;
        }
        // Write the file last, so that the summary is printed even if this fails.
        if let Some(path) = self.junit {
            junit::write(path, aggregate, &summary, self.allows_incomplete)?;
        }
        Ok(Status::of(summary.checks.conclusion(), self.allows_incomplete))
    }
}
