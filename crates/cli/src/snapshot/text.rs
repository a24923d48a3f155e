//! Derives the text of a snapshot from a run's digest, so that it changes only when the behaviour does.
//!
//! The lines about oracles are left out, since they change with the release. So is everything about programs that
//! depends on their machine or runtime. The waits of services are added, since a timeout often changes nothing else.

use scenario::Plan;
use sim::{Activity, ServiceRow, Verdict};
use state::{describe_program_warning, printable};

use crate::worker::Report;

/// The beginnings of the lines about oracles, from the last one of a digest backwards.
const ORACLE_LINES: [&[&str]; 2] = [&["not applicable: "], &["proved   ", "vacuous  "]];
/// The warnings of programs that name a path, or that depend on the runtime.
const MACHINE_WARNINGS: [&str; 4] = ["writes-outside", "old-temporary-file", "unknown-call", "output-omitted"];
/// The heading of the changes in the warmup, which a digest has only if there are any.
const WARMUP_HEADING: &str = "before any fault";
/// The labels of the counts in the line about a topic.
const COUNTS: [&str; 3] = [" lost ", ", duplicated ", ", out of order "];

/// Returns the text of a run's snapshot.
pub fn render(plan: &Plan, report: &Report) -> String {
    let (last_line, verdict) = match report.record.verdict {
        Verdict::Pass => ("PASS", "PASS"),
        // A reason has times, offsets and paths.
        Verdict::Fail => (report.record.reason.as_str(), "FAIL"),
        Verdict::Error => (report.record.reason.as_str(), "ERROR"),
    };
    let digest = report.digest.trim_end();
    let digest = digest.strip_suffix(last_line.trim_end()).unwrap_or(digest);
    let mut lines: Vec<String> = digest.lines().map(str::to_owned).collect();
    for beginnings in ORACLE_LINES {
        lines.pop_if(|line| beginnings.iter().any(|beginning| line.starts_with(beginning)));
    }
    if !plan.programs.is_empty() {
        lines = without_machine_details(lines);
    }
    lines.extend(report.services.iter().filter_map(service_line));
    lines.push(verdict.to_owned());
    printable(&lines.join("\n"))
}

fn without_machine_details(mut lines: Vec<String>) -> Vec<String> {
    let is_change = |line: &String| line.starts_with("   ");
    let is_machine_warning = |line: &str| {
        let is_of = |problem: &&str| line.contains(&describe_program_warning(problem, "")) || line.ends_with(problem);
        MACHINE_WARNINGS.iter().any(is_of)
    };
    lines.retain(|line| !(is_change(line) && is_machine_warning(line)));
    if lines.get(1).is_some_and(|line| line == WARMUP_HEADING) && !lines.get(2).is_some_and(is_change) {
        lines.remove(1);
    }
    let has_counts = |line: &str| COUNTS.iter().all(|label| line.contains(label));
    lines.into_iter().map(|line| if has_counts(&line) { without_counts(line) } else { line }).collect()
}

/// Replaces the counts of a topic by `none` or `some`. The batches of a program depend on its threads and libraries.
fn without_counts(line: String) -> String {
    COUNTS.iter().fold(line, |line, label| {
        let Some((before, count)) = line.split_once(label) else { return line };
        let after = count.trim_start_matches(|it: char| it.is_ascii_digit());
        match &count[..count.len() - after.len()] {
            "" => line,
            "0" => format!("{before}{label}none{after}"),
            _ => format!("{before}{label}some{after}"),
        }
    })
}

/// Describes what a built-in service noticed. The waits of a program are unknown.
fn service_line(row: &ServiceRow) -> Option<String> {
    let (verb, problem) = match row.activity {
        Activity::Produces { failed, .. } => ("writes", (failed > 0).then_some(", some failed")),
        Activity::Consumes { missed, .. } => ("reads", (missed > 0).then_some(", some missed")),
        _ => return None,
    };
    let (service, topic, wait) = (&row.service, &row.topic, wait_range(row.longest_wait_ns));
    Some(format!("{service} {verb} {topic}: longest wait {wait}{}", problem.unwrap_or_default()))
}

/// Rounds a wait to the range between two powers of two. So a wait that doubles always shows, and jitter seldom does.
fn wait_range(ns: u64) -> String {
    match (ns / 1_000_000_000).checked_ilog2() {
        None => "under 1 s".to_owned(),
        Some(power) => format!("{} to {} s", 1_u64 << power, 2_u64 << power),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_are_rounded_to_powers_of_two() {
        let ranges = [999, 1_000, 4_700, 10_700].map(|ms| wait_range(ms * 1_000_000));
        assert_eq!(ranges, ["under 1 s", "1 to 2 s", "4 to 8 s", "8 to 16 s"]);
    }

    #[test]
    fn paths_and_counts_of_programs_are_left_out() {
        let lines = [
            "title",
            WARMUP_HEADING,
            &format!("   a-0 {}", describe_program_warning("writes-outside", "/var/log/a")),
            "   ... and more warnings of the kind unknown-call",
            "#1 pause a-0",
            "   a-0 was refused a connection to db:5432",
            "t        lost 0, duplicated 10, out of order 3        blocked  never",
        ]
        .map(str::to_owned);
        let counts = "t        lost none, duplicated some, out of order some        blocked  never";
        assert_eq!(without_machine_details(lines.to_vec()), ["title", &lines[4], &lines[5], counts]);
    }
}
