//! Reduces the digest of a run with programs to the lines that hold on another machine.
//!
//! Another runtime or library makes other system calls, which changes the order of all tasks. An election may then take
//! a second round, and a change may fall below the next fault. So the faults and the programs' own events are listed
//! apart, without the cluster's changes, and without counts.

use std::collections::BTreeSet;

use state::describe_program_warning;

/// The ratio of the ends of a range of waits, which is wide enough for a second round of an election.
pub const WAIT_FACTOR: u64 = 4;

/// The warnings of programs that name a path, or that depend on the runtime.
const MACHINE_WARNINGS: [&str; 5] =
    ["writes-outside", "old-temporary-file", "unknown-call", "unseeded-random", "output-omitted"];
/// The beginnings of the headings that are no fault.
const PHASE_HEADINGS: [&str; 3] = ["before any fault", "settle: ", "checks at the end"];
/// The beginnings of the durations at the end of the lines about topics and groups.
const DURATIONS: [&str; 2] = ["        blocked  ", "        a partition without owner: "];
/// The labels of the counts in the line about a topic.
const COUNTS: [&str; 3] = [" lost ", ", duplicated ", ", out of order "];

/// Returns the title, the faults, the events of the programs of `services`, the violations, and the closing lines.
pub fn stable_lines(digest: &[String], services: &[&str]) -> Vec<String> {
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
    let is_of_program = subject.rsplit_once('-').is_some_and(|(service, _)| services.contains(&service));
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
