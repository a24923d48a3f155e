//! Derives the text of a snapshot from a run's digest, so that it changes only when the behaviour does.
//!
//! The lines about oracles are left out, since they change with the release. So is everything about programs that
//! depends on their machine or runtime. The waits of services are added, since a timeout often changes nothing else.

use plan::Plan;
use runner::Report;
use state::printable;
use state::story::{ClosingLine, Story};

use super::{programs, waits};

/// Returns the text of a run's snapshot. It keeps each range of a wait in the `stored` text that still holds.
pub fn render(plan: &Plan, report: &Report, stored: &str) -> String {
    let mut lines = digest_lines(plan, &report.outcome.story);
    lines.extend(waits::lines(plan, &report.outcome, stored));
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
