//! Maintains the ledger, which records when each distinct failure was first and last seen over all sweeps. It has one
//! JSON line per signature.
//!
//! A line lists the runs that it counted (16 digits of each run's key), so that a sweep that is resumed, reported again
//! or merged counts nothing twice. The ledger is updated when a sweep finishes; a killed sweep is recorded by the
//! command that resumes it.

use std::path::Path;
use std::time::SystemTime;

use results::sweep::Line;
use runner::error::CliError;
use runner::files::lines::json_line;
use runner::files::{input, output};
use serde::{Deserialize, Serialize};
use sorted::{Map, Set};

/// The ledger of a sweep without `--ledger`.
pub const DEFAULT_PATH: &str = "runs/ledger.jsonl";

pub const LEDGER: output::Kind = output::Kind("a ledger", |file| read(file).is_ok());

/// A run that showed a failure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sighting {
    /// The day of the report, in UTC: `2026-03-01`.
    pub date: String,
    /// The commit of the build.
    pub commit: String,
    /// `SCENARIO`, or `SCENARIO/VARIANT`.
    pub scenario: String,
    pub seed: u64,
}

/// The run that shows a failure in the least wall time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Fastest {
    /// `SCENARIO`, or `SCENARIO/VARIANT`.
    pub scenario: String,
    pub seed: u64,
    /// The run's wall time.
    pub seconds: f64,
    /// The command that repeats the run.
    pub again: String,
}

/// A distinct failure.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    /// The oracle, the kind of evidence and the protocol step.
    pub signature: String,
    /// The number of runs with this signature, over all sweeps.
    pub count: u64,
    pub first: Sighting,
    pub last: Sighting,
    pub fastest: Fastest,
    /// The shortened keys of the runs that were counted.
    pub runs: Set<String>,
}

/// The data that the ledger needs about a run that did not pass.
#[derive(Clone, Debug)]
pub struct FailedRun {
    signature: String,
    /// The first 16 digits of the run's key.
    run: String,
    commit: String,
    /// `SCENARIO`, or `SCENARIO/VARIANT`.
    name: String,
    seed: u64,
    seconds: f64,
    again: String,
}

impl FailedRun {
    /// Returns `None` if the line's run passed.
    pub fn of(line: &Line) -> Option<FailedRun> {
        Some(FailedRun {
            signature: line.signature()?,
            run: line.key.to_string().chars().take(16).collect(),
            commit: line.commit.clone(),
            name: line.name(),
            seed: line.record.seed,
            seconds: line.record.wall_seconds,
            again: line.record.again.clone(),
        })
    }
}

/// The entries, by signature, of a sweep's failures that other sweeps had already recorded, as they were before the
/// update.
pub type KnownFailures = Map<String, Entry>;

/// Reads all entries of a ledger. A missing file is an empty ledger.
pub fn read(path: &Path) -> Result<Map<String, Entry>, CliError> {
    input::protect(path);
    if !path.exists() {
        return Ok(Map::new());
    }
    let text = encoding::decode(&input::bytes(path, plan::limits::LEDGER_BYTES)?);
    let text = text.map_err(|reason| CliError::invalid(path, reason))?;
    let mut entries = Map::new();
    for (number, line) in text.lines().enumerate() {
        let entry: Entry = serde_json::from_str(line).map_err(|error| {
            let file_and_line = format!("{}:{}", path.display(), number + 1);
            CliError::input(format!(
                "error: {file_and_line}: not a ledger entry: {error}; name another file with --ledger"
            ))
        })?;
        entries.insert(entry.signature.clone(), entry);
    }
    Ok(entries)
}

/// Records the failures of a sweep, and returns those already known from other sweeps.
pub fn update(path: &Path, failing: &[FailedRun], now: SystemTime) -> Result<KnownFailures, CliError> {
    if failing.is_empty() {
        return Ok(KnownFailures::new());
    }
    let mut known = KnownFailures::new();
    output::update(path, LEDGER, || {
        let mut entries = read(path)?;
        known = record_failures(&mut entries, failing, &date(now));
        entries.values().map(json_line).collect()
    })?;
    Ok(known)
}

/// The signatures of a recorded sweep that other sweeps have had too. `None` if the ledger lacks one of its failures.
pub fn known(path: &Path, failing: &[FailedRun]) -> Result<Option<Set<String>>, CliError> {
    let mut entries = read(path)?;
    if !failing.iter().all(|it| entries.get(&it.signature).is_some_and(|entry| entry.runs.contains(&it.run))) {
        return Ok(None);
    }
    Ok(Some(record_failures(&mut entries, failing, "").keys().cloned().collect()))
}

fn record_failures(entries: &mut Map<String, Entry>, failing: &[FailedRun], date: &str) -> KnownFailures {
    let sweep_runs: Set<String> = failing.iter().map(|it| it.run.clone()).collect();
    // Only runs of other sweeps make a failure known, so reporting a sweep twice leaves its failures new.
    let from_other_sweeps = entries.iter().filter(|(_, entry)| !entry.runs.is_subset(&sweep_runs));
    let before: KnownFailures =
        from_other_sweeps.map(|(signature, entry)| (signature.clone(), entry.clone())).collect();
    let mut failing: Vec<&FailedRun> = failing.iter().collect();
    failing.sort_by_key(|it| (&it.name, it.seed, &it.run));
    let mut known = KnownFailures::new();
    for FailedRun { signature, run, commit, name, seed, seconds, again } in failing {
        if let Some(entry) = before.get(signature) {
            known.insert(signature.clone(), entry.clone());
        }
        let sighting = Sighting { date: date.into(), commit: commit.clone(), scenario: name.clone(), seed: *seed };
        let fastest = Fastest { scenario: name.clone(), seed: *seed, seconds: *seconds, again: again.clone() };
        let entry = entries.entry(signature.clone()).or_insert_with(|| Entry {
            signature: signature.clone(),
            count: 0,
            first: sighting.clone(),
            last: sighting.clone(),
            fastest: fastest.clone(),
            runs: Set::new(),
        });
        if entry.runs.insert(run.clone()) {
            entry.count += 1;
            entry.last = sighting;
            if fastest.seconds < entry.fastest.seconds {
                entry.fastest = fastest;
            }
        }
    }
    known
}

/// Returns `new`, or says since when a failure is known.
pub fn age(known: &KnownFailures, signature: &str) -> String {
    match known.get(signature) {
        None => "new".into(),
        Some(Entry { first, last, count, .. }) => format!(
            "known since {} ({} seed {}, commit {}), last seen {}, {count} runs before",
            first.date, first.scenario, first.seed, first.commit, last.date
        ),
    }
}

/// Formats the UTC date.
fn date(now: SystemTime) -> String {
    chrono::DateTime::<chrono::Utc>::from(now).date_naive().to_string()
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;

    fn hung(run: &str, seed: u64, seconds: f64) -> FailedRun {
        FailedRun {
            signature: "broken/hung".into(),
            run: run.into(),
            commit: "abc".into(),
            name: "s".into(),
            seed,
            seconds,
            again: format!("odradek run s.toml --seed {seed}"),
        }
    }

    #[test]
    fn timestamps_are_formatted_as_utc_dates() {
        let day = |days: u64| date(UNIX_EPOCH + Duration::from_secs(days * 86_400 + 86_399));
        assert_eq!(day(0), "1970-01-01");
        assert_eq!(day(11_016), "2000-02-29");
        assert_eq!(day(20_513), "2026-03-01");
    }

    #[test]
    fn a_run_is_counted_once_however_often_it_is_reported() {
        let mut entries = Map::new();
        let lines = [hung("1", 7, 9.0), hung("2", 5, 3.0)];
        assert!(record_failures(&mut entries, &lines[..1], "2026-01-01").is_empty(), "nothing was known");
        assert!(
            record_failures(&mut entries, &lines, "2026-01-02").is_empty(),
            "a resumed sweep's failures are still new"
        );
        assert!(record_failures(&mut entries, &lines, "2026-01-03").is_empty(), "reported again");
        let entry = &entries["broken/hung"];
        assert_eq!((entry.count, entry.first.seed, entry.last.seed, entry.fastest.seed), (2, 7, 5, 5));
        assert_eq!((entry.first.date.as_str(), entry.last.date.as_str()), ("2026-01-01", "2026-01-02"));
    }

    #[test]
    fn a_failure_from_an_earlier_sweep_is_reported_as_known() {
        let mut entries = Map::new();
        record_failures(&mut entries, &[hung("1", 7, 9.0)], "2026-01-01");
        let known = record_failures(&mut entries, &[hung("3", 8, 10.0)], "2026-02-01");
        assert_eq!(
            age(&known, "broken/hung"),
            "known since 2026-01-01 (s seed 7, commit abc), last seen 2026-01-01, 1 runs before"
        );
        assert_eq!(age(&known, "lost-write"), "new");
        assert_eq!((entries["broken/hung"].count, entries["broken/hung"].fastest.seed), (2, 7));
    }
}
