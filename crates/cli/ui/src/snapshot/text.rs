//! Derives the text of a snapshot from a run's digest, so that it changes only when the behaviour does.
//!
//! The lines about oracles are left out, since they change with the release. So is everything about programs that
//! depends on their machine or runtime. The waits of services are added, since a timeout often changes nothing else.

use outcome::{Activity, ServiceRow};
use plan::Plan;
use runner::Report;
use state::printable;
use state::story::{ClosingLine, Story};

use super::programs;

/// The ratio of the ends of a range of waits. A wait that doubles always shows, and jitter seldom does.
const WAIT_FACTOR: u64 = 2;

/// Returns the text of a run's snapshot.
pub fn render(plan: &Plan, report: &Report) -> String {
    let mut lines = digest_lines(plan, &report.outcome.story);
    let wait_factor = if plan.has_processes() { programs::WAIT_FACTOR } else { WAIT_FACTOR };
    lines.extend(report.outcome.services.iter().filter_map(|row| service_line(row, wait_factor)));
    lines.extend(report.outcome.record.callers.iter().map(|(name, caller)| {
        format!("{name} calls: longest wait {}", wait_range((caller.longest_wait_seconds * 1e9) as u64, wait_factor))
    }));
    lines.extend(report.outcome.record.flows.iter().map(super::flows::line));
    lines.extend(report.outcome.record.flows.iter().filter_map(super::flows::output_line));
    lines.extend(missing_checks(&report.outcome.record.checks));
    lines.extend(super::guarantees::lines(plan, report));
    lines.push(report.outcome.record.conclusion().label().to_owned());
    printable(&lines.join("\n"))
}

/// Returns the lines that a snapshot takes from the digest.
fn digest_lines(plan: &Plan, story: &Story) -> Vec<String> {
    // A run that broke has no story.
    if story.title.is_empty() {
        return Vec::new();
    }
    if let Some(services) = programs::reduced_services(plan) {
        return programs::stable_lines(story, &services);
    }
    let mut story = story.clone();
    // The reason of a verdict has times, offsets and paths.
    story.closing.retain(|line| !matches!(line, ClosingLine::Coverage(_) | ClosingLine::Verdict(_)));
    story.to_digest().render(false).lines().map(str::to_owned).collect()
}

/// Names the required checks that were not made.
pub fn missing_checks(checks: &outcome::Checks) -> impl Iterator<Item = String> {
    checks.missing().map(|check| format!("not checked: {}", check.name()))
}

/// Describes what a built-in service noticed. The waits of a program are unknown.
fn service_line(row: &ServiceRow, wait_factor: u64) -> Option<String> {
    let (verb, problem) = match row.activity {
        Activity::Produces { failed, .. } => ("writes", (failed > 0).then_some(", some failed")),
        Activity::Consumes { missed, .. } => ("reads", (missed > 0).then_some(", some missed")),
        _ => return None,
    };
    let (service, topic, wait) = (&row.service, &row.topic, wait_range(row.longest_wait_ns, wait_factor));
    Some(format!("{service} {verb} {topic}: longest wait {wait}{}", problem.unwrap_or_default()))
}

/// Rounds a wait to the range between two powers of `factor`.
fn wait_range(ns: u64, factor: u64) -> String {
    match (ns / 1_000_000_000).checked_ilog(factor) {
        None => "under 1 s".to_owned(),
        Some(power) => format!("{} to {} s", factor.pow(power), factor.pow(power + 1)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_are_rounded_to_powers_of_the_factor() {
        let ranges = |factor| [999, 1_000, 4_700, 10_700].map(|ms| wait_range(ms * 1_000_000, factor));
        assert_eq!(ranges(2), ["under 1 s", "1 to 2 s", "4 to 8 s", "8 to 16 s"]);
        assert_eq!(ranges(4), ["under 1 s", "1 to 4 s", "4 to 16 s", "4 to 16 s"]);
    }
}
