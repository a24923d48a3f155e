//! Finds the shards of a merge that are missing or were interrupted. A shard that ran out of `--budget` is neither.

use std::collections::BTreeSet;

use results::Key;
use results::sweep::{Extent, Line, extent};
use sorted::{Map, Set};
use state::one_line;

/// The maximum number of missing shards listed for one sweep.
const MAX_LISTED_SHARDS: usize = 16;

/// The sweeps and shards that some result files cover.
#[derive(Default)]
pub struct Coverage {
    /// The name of each file, and whether it holds a run.
    files: Vec<(String, bool)>,
    sweeps: Map<Extent, Sweep>,
    /// Scenario and seed of each run that records its position.
    runs: BTreeSet<(Key, u64)>,
    /// The largest number of runs among sweeps that record no extent.
    largest_without_extent: u64,
    /// The scenario files that a sweep left out because of an error.
    invalid_files: Set<String>,
    /// The scenario files that have a run.
    swept_files: Set<String>,
}

/// The results of one sweep.
#[derive(Default)]
struct Sweep {
    scenarios: Set<String>,
    /// The shards that have runs, by the number of shards, each with [`Line::is_stopping`] of its last run.
    shards: Map<u64, Map<u64, Option<bool>>>,
    /// The runs that record no position, with their seeds, by the index of their file.
    without_position: Map<usize, BTreeSet<(u64, Key)>>,
}

/// The runs of one sweep, divided into `count` shards.
struct ShardRuns {
    total: u64,
    count: u64,
    /// The number of runs that have a result, by shard.
    covered: Map<u64, u64>,
}

impl ShardRuns {
    fn lacking(&self, shard: u64) -> u64 {
        let runs = self.total.saturating_sub(shard).div_ceil(self.count);
        runs.saturating_sub(self.covered.get(&shard).copied().unwrap_or(0))
    }
}

impl Coverage {
    /// Begins the next file.
    pub fn begin_file(&mut self, name: String) {
        self.files.push((name, false));
    }

    /// Adds a run of the current file.
    pub fn add(&mut self, line: &Line) {
        let file = self.files.len() - 1;
        self.files[file].1 = true;
        self.invalid_files.extend(line.invalid_files.iter().cloned());
        self.swept_files.insert(line.file.clone());
        if line.extent == Extent::default() {
            self.largest_without_extent = self.largest_without_extent.max(line.total);
            return;
        }
        let sweep = self.sweeps.entry(line.extent.clone()).or_default();
        sweep.scenarios.insert(line.record.scenario.clone());
        let Some(position) = line.position else {
            sweep.without_position.entry(file).or_default().insert((line.record.seed, line.key));
            return;
        };
        sweep.shards.entry(position.shard.1).or_default().insert(position.shard.0, line.is_stopping);
        self.runs.extend(line.extent.scenarios.get(position.scenario).map(|scenario| (*scenario, line.seed())));
    }

    /// Counts the runs that the sweeps have when they are complete.
    pub fn total(&self) -> u64 {
        extent::runs(self.sweeps.keys()).saturating_add(self.largest_without_extent)
    }

    /// Returns a message for each file without runs, each sweep that lacks a shard, and each invalid scenario.
    pub fn missing(&self) -> Vec<String> {
        let mut missing = Vec::new();
        // With more shards than runs, some files must be empty.
        if self.total() == 0 || self.files.len() as u64 <= self.total() {
            let empty = self.files.iter().filter(|(_, has_runs)| !has_runs);
            missing.extend(empty.map(|(name, _)| format!("all runs of {name}: the file holds none")));
        }
        for (extent, sweep) in &self.sweeps {
            let shards =
                sweep.shards.iter().filter_map(|(count, present)| self.missing_shards(extent, *count, present));
            let missing_runs = sweep.missing_runs(extent).filter(|_| sweep.has_only_finished_shards(extent));
            let runs = missing_runs.map(|runs| format!("a shard with {runs}"));
            missing.extend(shards.chain(runs).map(|what| format!("{what} of {}", sweep.describe(extent))));
            let interrupted = self.incomplete_shards(extent, sweep, Some(false)).into_iter();
            missing.extend(interrupted.map(|runs| format!("{runs}: it was killed or still runs; repeat its command")));
        }
        // A missing shard explains the scenarios that it would have run.
        let is_explained = !missing.is_empty();
        for (extent, sweep) in
            self.sweeps.iter().filter(|(_, sweep)| !is_explained && sweep.without_position.is_empty())
        {
            let has_no_run = |key: &&Key| self.runs.range((**key, 0)..=(**key, u64::MAX)).next().is_none();
            let (count, sweep) = (extent.scenarios.iter().filter(has_no_run).count(), sweep.describe(extent));
            missing.extend(
                (count > 0).then(|| format!("all runs of {count} of the scenarios of {sweep}: it ended before them")),
            );
        }
        let invalid = self.invalid_files.iter().filter(|file| !self.swept_files.contains(*file));
        let help = "correct it and sweep again, or remove it and sweep into a new folder";
        missing.extend(invalid.map(|file| format!("the runs of {}, which is invalid: {help}", one_line(file))));
        missing
    }

    /// Returns a message for each incomplete sweep whose results do not show why it is incomplete.
    pub fn unexplained(&self) -> Vec<String> {
        let of_sweep = |(extent, sweep): (&Extent, &Sweep)| {
            Some(format!("{} of {}", sweep.missing_runs(extent)?, sweep.describe(extent)))
        };
        let shards = self.sweeps.iter().flat_map(|(extent, sweep)| self.incomplete_shards(extent, sweep, None));
        let reason = "its results are from an older release, and do not record whether a budget ended it";
        self.sweeps.iter().filter_map(of_sweep).chain(shards).map(|runs| format!("{runs}: {reason}")).collect()
    }

    /// Describes the runs that no sweep covers, for each shard whose last run has this [`Line::is_stopping`].
    fn incomplete_shards(&self, extent: &Extent, sweep: &Sweep, is_stopping: Option<bool>) -> Vec<String> {
        let mut found = Vec::new();
        for (count, shards) in &sweep.shards {
            let Some(runs) = self.shard_runs(extent, *count) else { continue };
            for (shard, _) in shards.iter().filter(|(shard, last)| **last == is_stopping && runs.lacking(**shard) > 0) {
                let (lacking, sweep) = (runs.lacking(*shard), sweep.describe(extent));
                let part = if *count > 1 { format!("shard {shard}/{count} of ") } else { String::new() };
                found.push(format!("{lacking} of the runs of {part}{sweep}"));
            }
        }
        found
    }

    /// Counts the runs that any sweep covers, for each of `count` shards. `None` if the figures are invalid.
    fn shard_runs(&self, extent: &Extent, count: u64) -> Option<ShardRuns> {
        let (from, to) = extent.seeds;
        let width = extent.scenarios.len() as u64;
        let total = to.checked_sub(from)?.checked_mul(width).filter(|_| count > 0)?;
        let mut covered: Map<u64, u64> = Map::new();
        for (index, scenario) in (0..).zip(&extent.scenarios) {
            for (_, seed) in self.runs.range((*scenario, from)..(*scenario, to)) {
                *covered.entry(((seed - from) * width + index) % count).or_default() += 1;
            }
        }
        Some(ShardRuns { total, count, covered })
    }

    /// Names the shards, of `count`, that have no run and whose runs other sweeps do not cover either.
    fn missing_shards(&self, extent: &Extent, count: u64, present: &Map<u64, Option<bool>>) -> Option<String> {
        let runs = self.shard_runs(extent, count)?;
        let mut missing =
            (0..count.min(runs.total)).filter(|shard| !present.contains_key(shard) && runs.lacking(*shard) > 0);
        let named: Vec<String> =
            missing.by_ref().take(MAX_LISTED_SHARDS).map(|shard| format!("{shard}/{count}")).collect();
        let more = if missing.next().is_some() { " and more" } else { "" };
        match named.as_slice() {
            [] => None,
            [one] => Some(format!("shard {one}")),
            several => Some(format!("shards {}{more}", several.join(", "))),
        }
    }
}

impl Sweep {
    fn describe(&self, extent: &Extent) -> String {
        let scenarios: Vec<&str> = self.scenarios.iter().map(String::as_str).collect();
        format!("the sweep of {} with seeds {}..{}", scenarios.join(", "), extent.seeds.0, extent.seeds.1)
    }

    /// Describes how many runs a sweep without positions lacks, if any.
    fn missing_runs(&self, extent: &Extent) -> Option<String> {
        let runs: BTreeSet<_> = self.without_position.values().flatten().collect();
        let (found, total) = (runs.len() as u64, extent::runs([extent]));
        (found > 0 && found < total).then(|| format!("{} of the {total} runs", total - found))
    }

    /// Whether every file without positions looks like a finished shard: it skips runs, and reaches the last seeds.
    fn has_only_finished_shards(&self, extent: &Extent) -> bool {
        let (from, to) = extent.seeds;
        self.without_position.values().all(|runs| {
            let seeds: Vec<u64> = runs.iter().map(|(seed, _)| *seed).collect();
            let last = seeds.last().copied().unwrap_or(from);
            let before_last = seeds.iter().filter(|seed| **seed < last).count() as u64;
            let skips_runs = before_last < last.saturating_sub(from).saturating_mul(extent.scenarios.len() as u64);
            let step = seeds.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or(0).max(1);
            skips_runs && last.saturating_add(step) >= to
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::aggregate::tests::line;
    use results::sweep::Position;
    use runner::resume::key_of;

    /// A results file: the sweep's seeds, the shard, and the number of finished runs.
    type File = ((u64, u64), (u64, u64), usize);

    /// The coverage of sweeps of two scenarios.
    fn coverage(files: &[File], with_positions: bool) -> Coverage {
        let (mut coverage, base) = (Coverage::default(), line("s", 0, false));
        for &(seeds, shard, runs) in files {
            coverage.begin_file(format!("file-{}", shard.0));
            let extent = Extent { scenarios: vec![key_of("a", None), key_of("b", None)], seeds };
            for index in (shard.0..2 * (seeds.1 - seeds.0)).step_by(shard.1 as usize).take(runs) {
                let (seed, scenario) = (seeds.0 + index / 2, index as usize % 2);
                coverage.add(&Line {
                    key: key_of(&format!("{scenario} {seed}"), None),
                    extent: extent.clone(),
                    position: with_positions.then_some(Position { shard, scenario }),
                    is_stopping: with_positions.then_some(true),
                    record: outcome::RunRecord { seed, ..base.record.clone() },
                    ..base.clone()
                });
            }
        }
        coverage
    }

    #[test]
    fn a_shard_is_missing_unless_it_has_a_run_or_other_sweeps_cover_all_its_runs() {
        let missing = |files: &[File]| coverage(files, true).missing();
        let first = ((3, 9), (0, 3), 99);
        assert_eq!(missing(&[first]), ["shards 1/3, 2/3 of the sweep of s with seeds 3..9"]);
        assert_eq!(missing(&[first, ((3, 9), (2, 3), 1)]), ["shard 1/3 of the sweep of s with seeds 3..9"]);
        assert_eq!(missing(&[first, ((3, 9), (1, 3), 1), ((3, 9), (2, 3), 2)]), [""; 0], "budgets ended two");
        assert_eq!(missing(&[first, ((0, 20), (0, 1), 99)]), [""; 0], "a larger sweep covers them");
        assert_eq!(missing(&[first, ((3, 5), (0, 1), 99)]).len(), 1, "a smaller sweep does not");
        assert!(missing(&[((0, 1 << 50), (0, 1 << 40), 1)])[0].contains(" and more"));
    }

    #[test]
    fn a_file_without_runs_is_missing_unless_there_are_more_shards_than_runs() {
        let missing = |files: &[File]| coverage(files, true).missing();
        assert_eq!(missing(&[((0, 4), (0, 1), 0)]), ["all runs of file-0: the file holds none"]);
        assert_eq!(missing(&[((0, 4), (0, 1), 0), ((4, 8), (0, 1), 99)]).len(), 1);
        assert_eq!(missing(&[0, 1, 2].map(|shard| ((0, 1), (shard, 3), 99))), [""; 0]);
    }

    #[test]
    fn results_without_positions_report_a_missing_shard_if_provable_and_otherwise_the_number_of_runs() {
        let old = |files: &[File]| coverage(files, false);
        let shard = |index, runs| ((0, 9), (index, 3), runs);
        let missing_runs = old(&[shard(0, 99), shard(2, 99)]).missing();
        assert_eq!(missing_runs, ["a shard with 6 of the 18 runs of the sweep of s with seeds 0..9"]);
        let complete = old(&[shard(0, 99), shard(1, 99), shard(2, 99)]);
        assert!(complete.missing().is_empty() && complete.unexplained().is_empty());
        for ended in [old(&[shard(0, 99), shard(1, 2), shard(2, 99)]), old(&[((0, 9), (0, 1), 17)])] {
            assert_eq!((ended.missing().len(), ended.unexplained().len()), (0, 1));
        }
    }
}
