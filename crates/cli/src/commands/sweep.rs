//! `odradek sweep` and `odradek merge`: run many seeds and summarize their results.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::{Instant, SystemTime};

use scenario::Scenario;
use sorted::Set;
use state::one_line;

use super::program;
use crate::Status;
use crate::arguments::{Merge, Sweep};
use crate::error::CliError;
use crate::programs::files::{self, CurrentHashes, Hashes};
use crate::progress::SweepProgress;
use crate::sweep::coverage::Coverage;
use crate::sweep::extent;
use crate::sweep::items::Items;
use crate::sweep::line::{RESULTS, Results};
use crate::sweep::pool::{PoolOptions, run_items};
use crate::sweep::{Aggregate, Key, Line, Summary, junit, ledger, markdown};
use crate::{directory, input, output};

/// Runs the seeds that have no stored result yet, and prints the summary.
pub fn sweep(arguments: &Sweep) -> Result<Status, CliError> {
    // All input is checked before anything runs.
    ledger::read(&arguments.ledger)?;
    let mut scenarios: Vec<(&Path, Scenario)> = Vec::new();
    for path in &arguments.scenarios {
        for scenario in input::variants(path, &arguments.changes, &arguments.variants)? {
            if scenario.is_plan() {
                let message = format!("error: {} is a plan: it has one seed; use `odradek replay`", path.display());
                return Err(CliError::input(message));
            }
            scenarios.push((path, scenario));
        }
    }
    let (shard_index, shard_count) = arguments.shard.unwrap_or((0, 1));
    let items = Items {
        scenarios: &scenarios,
        seeds: arguments.seeds.clone(),
        shard: (shard_index as u64, shard_count as u64),
        changes: &arguments.changes,
    };
    let extent = items.extent()?;
    // A test of a program may run only sweeps, and would pass silently if no flow checked its work.
    let plans: Vec<_> = scenarios.iter().map(|(_, scenario)| scenario.resolve(0, None)).collect::<Result<_, _>>()?;
    input::warn(plans.iter().filter(|plan| !plan.programs.is_empty()));
    let out = arguments.out.clone().unwrap_or_else(|| Path::new("runs").join("sweep"));
    arguments.junit.as_deref().map(output::check).transpose()?;
    let (mut results, mut aggregate) = resume(&out.join(RESULTS), &items)?;
    // Opening the results may have created the same file that --junit names.
    arguments.junit.as_deref().map(output::refuse_input).transpose()?;
    let finished_keys = aggregate.seen().clone();
    let mut progress = SweepProgress::new(items.len());
    let options = PoolOptions {
        jobs: crate::worker_pool::size(arguments.jobs),
        timeout: arguments.timeout,
        deadline: arguments.budget.map(|budget| Instant::now() + budget),
        fail_fast: arguments.fail_fast,
        out: &out,
        extent: &extent,
        sources: &items.sources(),
    };
    let mut stdout = output::stdout();
    let mut failed = 0;
    run_items(&items, &options, &finished_keys, &mut |done| {
        if let Some(line) = done {
            results.append(&line)?;
            if arguments.json {
                stdout.write_all(directory::record_line(&line.record, line.measures)?.as_bytes())?;
            }
            failed += u64::from(line.signature().is_some());
            aggregate.add(&line);
        }
        progress.step(failed);
        Ok(())
    })?;
    progress.finish();
    let why_no_runs = match items.len() {
        0 => format!(
            "all runs: shard {shard_index}/{shard_count} is empty, because the sweep has only {}; use fewer shards",
            items.total_runs()
        ),
        total => format!("all {total} runs: the budget ended before the first one began; raise --budget"),
    };
    let report = Report {
        // A scenario that is named twice runs once.
        total: items.len().min(extent::runs([&extent])),
        missing: aggregate.seen().is_empty().then_some(why_no_runs).into_iter().collect(),
        shard: arguments.shard.is_some(),
        json: arguments.json,
        junit: arguments.junit.as_deref(),
        ledger: &arguments.ledger,
    };
    report.publish(&mut stdout, &aggregate)
}

/// Opens the results file and aggregates the stored results of these items, except those of programs that may have changed.
fn resume(path: &Path, items: &Items<'_>) -> Result<(Results, Aggregate), CliError> {
    // The file may also hold results of other sweeps. Without a file, skip computing the keys.
    let keys: Set<Key> = match path.exists() {
        true => items.iter().map(|item| item.key()).collect::<Result<_, _>>()?,
        false => Set::new(),
    };
    let mut aggregate = Aggregate::default();
    let (mut current, mut outdated) = (CurrentHashes::default(), BTreeMap::new());
    let results = Results::open(path, |line| {
        if !keys.contains(&line.key) {
            return;
        }
        let Some(programs) = &line.programs else { return aggregate.add(&line) };
        match current.changed(&programs.files) {
            changed if changed.is_empty() && !programs.files.is_empty() => aggregate.add(&line),
            changed => drop(outdated.insert(line.key, changed)),
        }
    })?;
    outdated.retain(|key, _| !aggregate.seen().contains(key));
    let changed: Vec<String> = outdated.into_values().flatten().collect::<BTreeSet<_>>().into_iter().collect();
    if !changed.is_empty() {
        errln!(
            "note: the program has changed, so its earlier results are not used: {}",
            one_line(&files::list(&changed))
        );
    }
    Ok((results, aggregate))
}

/// Merges the results of several sweeps or shards.
pub fn merge(arguments: &Merge) -> Result<Status, CliError> {
    ledger::read(&arguments.ledger)?;
    let file = |path: &PathBuf| if path.is_dir() { path.join(RESULTS) } else { path.clone() };
    let files: Vec<PathBuf> = arguments.results.iter().map(file).collect();
    files.iter().for_each(|file| input::file::protect(file));
    arguments.junit.as_deref().map(output::check).transpose()?;
    let (mut aggregate, mut coverage) = (Aggregate::default(), Coverage::default());
    // A shard whose job died left no file. The reports name it, and still show what the other shards found.
    let (present, absent): (Vec<_>, Vec<_>) = files.iter().partition(|file| file.try_exists().unwrap_or(true));
    // A sweep repeats the runs of a program that has changed, so the last result of each counts.
    let mut with_programs = BTreeMap::new();
    for file in present {
        coverage.begin_file(file.display().to_string());
        crate::lines::read(file, |line: Line| {
            coverage.add(&line);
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
    if missing.is_empty() {
        coverage.warnings().iter().for_each(|warning| errln!("warning: {warning}"));
    }
    let report = Report {
        total: coverage.total(),
        missing,
        shard: false,
        json: arguments.json,
        junit: arguments.junit.as_deref(),
        ledger: &arguments.ledger,
    };
    let status = report.publish(&mut output::stdout(), &aggregate)?;
    Ok(if absent.is_empty() { status } else { status.max(Status::BadInput) })
}

/// Describes the runs that are missing because the results are of several versions of a program, if they are.
fn mixed_versions(lines: &BTreeMap<Key, Line>) -> Option<String> {
    let (mut first, mut differing) = (Hashes::new(), BTreeSet::new());
    for (path, hash) in lines.values().flat_map(|line| &line.programs).flat_map(|programs| &programs.files) {
        if first.entry(path.clone()).or_insert_with(|| hash.clone()) != hash {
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
    missing: Vec<String>,
    shard: bool,
    json: bool,
    junit: Option<&'a Path>,
    ledger: &'a Path,
}

impl Report<'_> {
    fn publish(&self, stdout: &mut impl Write, aggregate: &Aggregate) -> Result<Status, CliError> {
        let mut summary = Summary { missing: self.missing.clone(), ..aggregate.summary(self.total) };
        if self.shard {
            // A shard cannot tell whether another one reached a mark; `merge` can.
            summary.unreached_marks.clear();
        }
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
            junit::write(path, aggregate, &summary)?;
        }
        Ok(summary.status())
    }
}
