//! Writes `[expect]`, so that a scenario fails exactly if records are lost or a service stops.

use std::fmt::Write;

use super::Setup;
use super::layout::PARTITIONS;
use super::script::{Progress, Script};
use super::settings::quote_all;
use super::workload::Workload;

/// Anomalies that the judge counts as duplicates, or that do not concern delivery.
const HARMLESS: [&str; 5] = ["redelivery", "duplicate", "out-of-order", "nonmonotonic-poll", "aborted-read"];
/// Oracles of the brokers' state, which a node that loses its data can violate although every record is delivered.
const OF_LOST_DATA: [&str; 9] = [
    "committed-durability",
    "log-matching",
    "high-watermark",
    "isr-safety",
    "visibility",
    "list-offsets",
    "group-offsets",
    "ensemble",
    "quorum",
];
/// The longest time in seconds that the creation of the topics delays the producers.
const STARTUP: u64 = 10;

pub(super) fn expect_table(setup: &Setup<'_>, script: &Script) -> String {
    let mut allowed = HARMLESS.to_vec();
    allowed.extend(OF_LOST_DATA.iter().filter(|_| script.destroys_data));
    let mut text = format!("\n[expect]\nallow = {}\nnever = [\n", quote_all(&allowed));
    for condition in setup.workloads.iter().flat_map(|workload| stop_conditions(setup, workload, script)) {
        let _ = writeln!(text, "    \"{condition}\",");
    }
    text += "]\neventually = [\n";
    for workload in setup.workloads {
        let _ = writeln!(
            text,
            "    {{ that = \"lag({}) == 0\", within = \"{}s\" }},",
            workload.group(),
            setup.timing.settle()
        );
    }
    text + "]\n"
}

/// The conditions under which a workload has stopped. The judge tells them apart by their functions.
fn stop_conditions(setup: &Setup<'_>, workload: &Workload, script: &Script) -> Vec<String> {
    let (topic, group, rate, limit) = (&workload.name, workload.group(), workload.rate(), script.limit);
    let mut conditions = Vec::new();
    match (script.progress, &script.outage) {
        (Progress::Backlog(records), Some((quiet, _))) => {
            return vec![format!("done({quiet}) and lag({group}) >= {records} and delivered({topic}) > {records}")];
        }
        (Progress::CatchUp | Progress::Records, _) => {}
        _ => conditions.push(format!("lag({group}) > {}", rate * limit)),
    }
    conditions.push(format!("blocked({topic}) > {limit}s"));
    // A producer is no longer blocked at a moment when all its records have expired.
    conditions.push(format!("leaderless({topic}) > {limit}s"));
    // Nor is a producer that gives up each record quickly. The bound is half of one partition's records.
    let failed = rate * limit / (2 * PARTITIONS as u64);
    conditions.push(format!("failed({topic}) > {failed} and refused({topic}, NOT_ENOUGH_REPLICAS) > 0"));
    let Some((fault, end)) = script.outage.as_ref().filter(|_| script.progress != Progress::CatchUp) else {
        return conditions;
    };
    let sent = rate * (setup.timing.warmup() + end - setup.timing.producer_delay - STARTUP);
    if workload.clients.is_transactional {
        // A producer that waits for its coordinator has no pending record, and so is not blocked.
        conditions.push(format!("done({fault}) and acked({topic}) < {}", sent - rate * (limit - STARTUP)));
    }
    if matches!(script.progress, Progress::All | Progress::Records) {
        // The lag ends at the high watermark. This finds a partition whose high watermark stands still.
        conditions.push(format!("acked({topic}) > {sent} and delivered({topic}) < {}", sent - rate * limit / 6));
    }
    conditions
}
