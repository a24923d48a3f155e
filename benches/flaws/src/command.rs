//! Runs the bench that the arguments select, and writes its table.

use std::io::{self, Write};
use std::ops::Range;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use clap::ValueEnum;
use plan::{Flaw, SEED_LIMIT, System};
use runner::error::CliError;
use runner::files::lines::json_line;
use runner::{Status, shell_quote};

use crate::arguments::{Arguments, SearchKind};
use crate::bench::Bench;
use crate::compare::CompareOptions;
use crate::parts::{BenchOptions, run_benches};
use crate::score::Score;
use crate::table::BenchInfo;
use crate::{compare, table};
use runner::files::output;

const PAGE: output::Kind = output::Kind("a table of flaws", |file| {
    output::start_of(file).trim_start_matches("# Flaw bench\n\nWritten by ").starts_with("`flaw-bench ")
});

const ROWS: output::Kind =
    output::Kind("a table of flaws", |file| output::start_of(file).starts_with("{\"type\":\"searches\""));

/// Runs the bench. Exits with 1 if a directed scenario misses its flaw or fails without it.
pub fn run(arguments: &Arguments) -> Result<Status, CliError> {
    let out = &arguments.out;
    if let Some(budget) = arguments.cpu {
        return compare_searches(arguments, budget, out);
    }
    // All input is checked before anything runs.
    let flaws = select_flaws(&arguments.names, &[System::Kafka])?;
    let benches =
        flaws.into_iter().map(|(_, flaw)| Bench::read(flaw, &arguments.scenarios)).collect::<Result<Vec<_>, _>>()?;
    let seeds = arguments.first_seed..SEED_LIMIT.min(arguments.first_seed + arguments.seeds);
    let ranges = split(&seeds, arguments.ranges)?;
    let reasons = match &arguments.reasons {
        Some(path) => table::reasons(path)?,
        None => Some(Path::new("benches/flaws/reasons.toml"))
            .filter(|path| path.exists())
            .map_or(Ok(Default::default()), table::reasons)?,
    };
    arguments.markdown.as_deref().map(|path| output::check(path, PAGE)).transpose()?;
    let scores = run_benches(&benches, &BenchOptions { ranges: &ranges, arguments, out })?;
    let text =
        if arguments.json { scores.iter().map(json_line).collect::<Result<_, _>>()? } else { table::text(&scores) };
    io::stdout().write_all(text.as_bytes())?;
    // Write the file last, so that the scores are printed even if this fails.
    if let Some(path) = &arguments.markdown {
        let info = BenchInfo {
            command: &command(arguments),
            commit: &commit(),
            seeds: &format!("{}..{}", seeds.start, seeds.end),
            ranges: arguments.ranges,
            scenarios: benches.iter().map(|bench| bench.chaos.len()).max().unwrap_or(0),
        };
        let page = table::markdown(&scores, &reasons, &info);
        output::write(path, PAGE, &page)?;
    }
    Ok(if scores.iter().all(Score::directed_passes) { Status::Good } else { Status::Failed })
}

/// Compares the searches at equal CPU time. Prints the table, and writes it to `out` as Markdown and as JSON Lines.
fn compare_searches(arguments: &Arguments, budget: Duration, out: &Path) -> Result<Status, CliError> {
    if budget.is_zero() {
        return Err(CliError::input("error: --cpu must be more than 0s"));
    }
    let flaws = select_flaws(&arguments.names, System::ALL)?;
    let is_selected = |search: &SearchKind| arguments.search.is_empty() || arguments.search.contains(search);
    let searches: Vec<_> = SearchKind::value_variants().iter().copied().filter(is_selected).collect();
    let (page_path, rows_path) = (arguments.markdown.clone().unwrap_or(out.join("table.md")), out.join("table.jsonl"));
    output::check(&page_path, PAGE)?;
    output::check(&rows_path, ROWS)?;
    let rows = compare::compare(&flaws, &CompareOptions { searches: &searches, budget, arguments, out })?;
    let json: String = rows.iter().map(json_line).collect::<Result<_, _>>()?;
    let text = if arguments.json { json.clone() } else { compare::table::text(&rows, &searches) };
    io::stdout().write_all(text.as_bytes())?;
    let page = compare::table::markdown(&rows, &searches, &command(arguments), &commit());
    output::write(&rows_path, ROWS, &json)?;
    output::write(&page_path, PAGE, &page)?;
    Ok(Status::Good)
}

/// Looks up the named flaws. Without names, returns all implemented flaws of `systems` in catalogue order.
fn select_flaws(names: &[String], systems: &[System]) -> Result<Vec<(System, &'static Flaw)>, CliError> {
    let all = || System::ALL.iter().flat_map(|system| system.catalogue().flaws.iter().map(|flaw| (*system, flaw)));
    if names.is_empty() {
        return Ok(all().filter(|(system, flaw)| flaw.implemented && systems.contains(system)).collect());
    }
    let find = |name: &String| match all().find(|(_, flaw)| flaw.name == name) {
        Some((_, flaw)) if !flaw.implemented => {
            Err(CliError::input(format!("error: flaw `{name}` is in the catalogue but not implemented yet")))
        }
        Some((system, _)) if !systems.contains(&system) => Err(CliError::input(format!(
            "error: flaw `{name}` is not one of Kafka's, and the bench measures only those\nhelp: with --cpu it measures all"
        ))),
        Some(found) => Ok(found),
        None => Err(CliError::input(format!("error: unknown flaw `{name}`\nhelp: `odradek flaws` lists all"))),
    };
    names.iter().map(find).collect()
}

/// Splits the seeds into `count` ranges whose lengths differ by at most one.
fn split(seeds: &Range<u64>, count: usize) -> Result<Vec<Range<u64>>, CliError> {
    let (all, parts) = (seeds.end - seeds.start, count as u64);
    if parts == 0 || parts > all {
        let message = format!("error: --ranges {count}: {all} seeds can be split into 1 to {all} ranges");
        return Err(CliError::input(message));
    }
    let at = |part: u64| seeds.start + all * part / parts;
    Ok((0..parts).map(|part| at(part)..at(part + 1)).collect())
}

fn command(arguments: &Arguments) -> String {
    let mut args = vec!["flaw-bench".to_owned()];
    args.extend(arguments.names.iter().map(|name| shell_quote(name)));
    args.push(format!("--first-seed {}", arguments.first_seed));
    if let Some(budget) = arguments.cpu {
        args.push(format!("--cpu {}s", budget.as_secs_f64()));
        args.extend(arguments.search.iter().map(|search| format!("--search {}", search.name())));
    } else {
        args.push(format!("--seeds {}", arguments.seeds));
        args.push(format!("--ranges {}", arguments.ranges));
    }
    args.join(" ")
}

/// The commit of the clone in which the bench runs.
fn commit() -> String {
    match Command::new("git").args(["rev-parse", "--short=12", "HEAD"]).output() {
        Ok(output) if output.status.success() => String::from_utf8_lossy(&output.stdout).trim().to_owned(),
        _ => "unknown".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_disjoint_and_cover_all_seeds() {
        assert_eq!(split(&(0..1000), 5).unwrap(), [0..200, 200..400, 400..600, 600..800, 800..1000]);
        assert_eq!(split(&(3..10), 3).unwrap(), [3..5, 5..7, 7..10]);
        assert!(split(&(0..3), 0).is_err() && split(&(0..3), 4).is_err());
    }

    #[test]
    fn unknown_and_unimplemented_flaws_are_rejected() {
        assert!(select_flaws(&[], &[System::Kafka]).unwrap().iter().any(|(_, flaw)| flaw.name == "canary"));
        for invalid in ["no-such", "torn-hw-read", "no-producer-audit"] {
            assert!(select_flaws(&[invalid.to_owned()], &[System::Kafka]).is_err(), "{invalid}");
        }
    }
}
