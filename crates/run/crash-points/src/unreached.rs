//! Reports the places that no run without faults has used, since no cell tests the code behind them.

use outcome::{CheckKind, CheckRecord};
use plan::Plan;
use plan::write::string_array;
use results::crash_points::Table;

use crate::runs::Run;

/// Lists each place as not tried. One that `expect.unreached` lacks makes the table incomplete, if the scenario has that key.
pub fn add(table: &mut Table, plan: &Plan, runs: &[Run]) {
    let mut places = runs[0].report.outcome.unreached.clone();
    places.retain(|place| runs.iter().all(|run| run.report.outcome.unreached.contains(place)));
    table.not_tried.extend(places.iter().map(|place| place.describe()));
    let Some(listed) = &plan.expect.unreached else { return };
    places.retain(|place| !listed.contains(&place.label));
    if places.is_empty() {
        return;
    }
    let labels: Vec<String> = places.iter().map(|place| place.label.clone()).collect();
    let reason = format!(
        "no input reached {}. Learn a sample that gets there, or add {} to `expect.unreached`",
        labels.join(", "),
        string_array(&labels).trim_matches(['[', ']'])
    );
    table.checks.add(CheckRecord::held(CheckKind::Sweep, "every subscription and output").not_checked(reason));
}
