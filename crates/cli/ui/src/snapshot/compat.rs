//! Reads the lines of a snapshot from the text of a digest, for [`check`](super::check), which earlier releases export.
//! The caller of `check` has only an `Outcome`. `odradek test` renders the same lines from the typed story.

use std::collections::BTreeSet;

use runner::Report;
use scenario::Plan;
use sim::Verdict;
use state::describe_program_warning;

use super::programs::{MACHINE_WARNINGS, is_node_of, reduced_services};

/// The beginnings of the lines about oracles, from the last one of a digest backwards.
const ORACLE_LINES: [&[&str]; 3] = [&[runner::warnings::UNCHECKED], &["not applicable: "], &["proved   ", "vacuous  "]];
/// The beginnings of the headings that are no fault.
const PHASE_HEADINGS: [&str; 3] = ["before any fault", "settle: ", "checks at the end"];
/// The beginnings of the durations at the end of the lines about topics and groups.
const DURATIONS: [&str; 2] = ["        blocked  ", "        a partition without owner: "];
/// The labels of the counts in the line about a topic.
const COUNTS: [&str; 3] = [" lost ", ", duplicated ", ", out of order "];

/// Returns the lines that a snapshot takes from the digest.
pub fn digest_lines(plan: &Plan, report: &Report) -> Vec<String> {
    let last_line = if report.record.verdict == Verdict::Pass { "PASS" } else { &report.record.reason };
    let digest = report.digest.trim_end();
    let digest = digest.strip_suffix(last_line.trim_end()).unwrap_or(digest);
    let mut lines: Vec<String> = digest.lines().map(str::to_owned).collect();
    for beginnings in ORACLE_LINES {
        lines.pop_if(|line| beginnings.iter().any(|beginning| line.starts_with(beginning)));
    }
    match reduced_services(plan) {
        Some(services) => stable_lines(&lines, &services),
        None => lines,
    }
}

/// Returns the title, the faults, the events of the programs of `services`, the violations, and the closing lines.
fn stable_lines(digest: &[String], services: &[&str]) -> Vec<String> {
    let Some((title, rest)) = digest.split_first() else { return Vec::new() };
    let (mut lines, mut events, mut closing) = (vec![title.clone()], BTreeSet::new(), Vec::new());
    for line in rest {
        if let Some(change) = line.strip_prefix("   ") {
            events.extend(is_stable_event(change, services).then(|| change.to_owned()));
        } else if line.starts_with('#') {
            // The roles of a fault's target are in parentheses.
            let fault = line.split_once(" (").map_or(line.as_str(), |(fault, _)| fault);
            lines.extend((!fault.ends_with(" healed")).then(|| fault.to_owned()));
        } else if !PHASE_HEADINGS.iter().any(|heading| line.starts_with(heading)) {
            let end = DURATIONS.iter().find_map(|label| line.rfind(label)).unwrap_or(line.len());
            closing.push(without_counts(&line[..end]));
        }
    }
    lines.into_iter().chain(events).chain(closing).collect()
}

fn is_stable_event(change: &str, services: &[&str]) -> bool {
    let (subject, event) = change.split_once(' ').unwrap_or_default();
    let is_of_program = is_node_of(subject, services);
    let is_of_machine = MACHINE_WARNINGS.iter().any(|it| event.starts_with(&describe_program_warning(it, "")));
    (is_of_program && !is_of_machine) || ["VIOLATION", "FAILURE"].contains(&subject)
}

/// Replaces the counts of a topic by `none` or `some`.
fn without_counts(line: &str) -> String {
    COUNTS.iter().fold(line.to_owned(), |line, label| {
        let Some((before, count)) = line.split_once(label) else { return line };
        let after = count.trim_start_matches(|it: char| it.is_ascii_digit());
        match &count[..count.len() - after.len()] {
            "" => line,
            "0" => format!("{before}{label}none{after}"),
            _ => format!("{before}{label}some{after}"),
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_counts_durations_and_the_changes_of_the_cluster_are_left_out() {
        let digest = [
            "title",
            "before any fault",
            &format!("   a-0 {}", describe_program_warning("writes-outside", "/var/log/a")),
            "#1 crash broker-1 (controller, leads t/0)",
            "   controller 1 -> another, epoch 1 -> 3",
            "   a-0 ended with exit status 1",
            "#1 healed",
            "   a-0 ended with exit status 1",
            "settle: everything healed and restarted",
            "checks at the end",
            "   VIOLATION flow",
            "t        lost 0, duplicated 10, out of order 3        blocked  never",
        ];
        let expected = [
            "title",
            "#1 crash broker-1",
            "VIOLATION flow",
            "a-0 ended with exit status 1",
            "t        lost none, duplicated some, out of order some",
        ];
        assert_eq!(stable_lines(&digest.map(str::to_owned), &["a"]), expected);
    }
}
