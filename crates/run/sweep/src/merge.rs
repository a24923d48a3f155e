//! Joins the stored results of several sweeps or shards.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use results::Key;
use results::page::Merged;
use results::sweep::Line;
use runner::error::CliError;
use runner::programs::files::{self, Hashes};

use crate::coverage::Coverage;
use crate::versions::{LatestVersions, Versions};
use crate::{Aggregate, Swept};

/// Reads the files that are `present`. The result names each that is `absent`, as that of a shard whose job died.
pub fn merge(present: &[&PathBuf], absent: &[&PathBuf]) -> Result<Swept, CliError> {
    let (mut aggregate, mut coverage) = (Aggregate::default(), Coverage::default());
    // A sweep repeats the runs of a program that has changed, so the last result of each counts.
    let (mut with_programs, mut withdrawn) = (BTreeMap::new(), BTreeSet::new());
    let mut versions = Versions::default();
    for file in present {
        coverage.begin_file(file.display().to_string());
        let latest = read_latest_versions(file)?;
        runner::files::lines::read(file, |mut line: Line| {
            if !latest.includes(&line) {
                return Ok(());
            }
            latest.update_extent(&mut line);
            if line.is_withdrawn {
                withdrawn.insert(line.key);
                with_programs.remove(&line.key);
                return Ok(());
            }
            coverage.add(&line);
            versions.add(&line);
            aggregate.tables.order_as(&line.extent);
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
        missing = coverage.unexplained();
    }
    Ok(Swept { aggregate, total: coverage.total(), missing, warnings: versions.warnings(), reused: 0 })
}

/// Concludes one folder's results for its page. Those of a single shard are judged as its sweep has judged them.
pub fn merge_for_page(file: &PathBuf, lines: &[Line], ledger: &Path) -> Result<Merged, CliError> {
    let mut swept = merge(&[file], &[])?;
    let shards: BTreeSet<(u64, u64)> = lines.iter().filter_map(|line| Some(line.position?.shard)).collect();
    let is_shard = shards.len() == 1 && shards.iter().all(|(_, count)| *count > 1);
    if is_shard && lines.last().is_some_and(|last| has_ended(last, &swept)) {
        swept.missing.clear();
    }
    // A page is worth having without the ledger.
    let known = crate::ledger::known(ledger, swept.aggregate.failing()).ok().flatten();
    Ok(Merged { summary: swept.summary(is_shard), known, runs: swept.aggregate.seen().clone() })
}

/// Whether a shard has run all its seeds, or has been stopped by a limit.
fn has_ended(last: &Line, swept: &Swept) -> bool {
    let (index, count) = last.position.map_or((0, 1), |position| position.shard);
    last.is_stopping == Some(true)
        || swept.aggregate.seen().len() as u64 >= last.total.saturating_sub(index).div_ceil(count)
}

/// A stream cannot be read twice, so all its versions count.
fn read_latest_versions(file: &Path) -> Result<LatestVersions, CliError> {
    let mut latest = LatestVersions::default();
    if file.is_file() && !runner::files::input::is_standard_input(file) {
        runner::files::lines::read(file, |line: Line| {
            latest.add(&line);
            Ok(())
        })?;
    }
    Ok(latest)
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
