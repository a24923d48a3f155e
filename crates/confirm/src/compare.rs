//! Compares the services' results in the two runs, with one row per measurement.

use std::collections::{BTreeMap, BTreeSet};

use scenario::Plan;
use sim::{Outcome, ViolationRecord};

use crate::kafka::leaders::leader_rows;
use crate::kafka::observable;
use crate::kafka::outage::startup_seconds;

/// Record counts may differ by this much or by half, since two runs never have the same records in flight.
const RECORD_TOLERANCE: f64 = 20.0;
/// Durations may differ by this much or by a third.
const TIME_TOLERANCE_SECONDS: f64 = 4.0;

/// One measurement of both runs.
#[derive(Clone, PartialEq, Debug)]
pub struct Row {
    /// The name of the measurement, such as `records acknowledged`.
    pub what: String,
    /// The value in the simulation.
    pub ours: String,
    /// The value on real Kafka.
    pub theirs: String,
    /// Whether the values are equal within the tolerance between two runs.
    pub agrees: bool,
}

/// Compares the simulated run (`ours`) with the real one (`theirs`). Omits counts that are zero in both.
pub fn compare(plan: &Plan, ours: &Outcome, theirs: &Outcome) -> Vec<Row> {
    let mut rows = leader_rows(plan, ours, theirs);
    let (a, b) = (&ours.record, &theirs.record);
    for topic in a.blocked_seconds.keys().chain(b.blocked_seconds.keys()).collect::<BTreeSet<_>>() {
        let seconds = |all: &BTreeMap<String, f64>| all.get(topic).copied().unwrap_or(0.0);
        let startup = startup_seconds(&theirs.events, topic) - startup_seconds(&ours.events, topic);
        rows.push(outage_row(topic, seconds(&a.blocked_seconds), seconds(&b.blocked_seconds), startup));
    }
    for (what, ours, theirs) in [
        (ACKED, a.records.acked, b.records.acked),
        (LOST, a.records.lost, b.records.lost),
        (UNREADABLE, a.records.unreadable, b.records.unreadable),
        ("records delivered", a.records.delivered, b.records.delivered),
        ("stored more than once", a.records.duplicated, b.records.duplicated),
        ("stored out of order", a.records.out_of_order, b.records.out_of_order),
        ("failed", a.records.failed, b.records.failed),
        ("of unknown outcome", a.records.unknown, b.records.unknown),
    ] {
        if ours + theirs > 0 {
            let is_one_sided = [ACKED, LOST, UNREADABLE].contains(&what) && (ours > 0) != (theirs > 0);
            let agrees = is_close(ours as f64, theirs as f64, RECORD_TOLERANCE, 0.5) && !is_one_sided;
            rows.push(Row { what: what.to_owned(), ours: ours.to_string(), theirs: theirs.to_string(), agrees });
        }
    }
    rows.extend(error_row(ours, theirs));
    rows.extend(violation_rows(plan, ours, theirs));
    rows
}

const ACKED: &str = "records acknowledged";
const LOST: &str = "acknowledged and lost";
const UNREADABLE: &str = "acknowledged and unreadable";

/// Compares a topic's longest outage, in seconds. The real one may be longer by `startup`, the extra time spent waiting
/// for a broker to start.
fn outage_row(topic: &str, ours: f64, theirs: f64, startup: f64) -> Row {
    let excess = startup.min(theirs - ours).max(0.0);
    let agrees = is_close(ours, theirs - excess, TIME_TOLERANCE_SECONDS, 1.0 / 3.0);
    let detail = if excess >= 1.0 { format!(" ({startup:.1} s to start a JVM)") } else { String::new() };
    Row {
        what: format!("{topic}: longest outage"),
        agrees,
        ours: format!("{ours:.1} s"),
        theirs: format!("{theirs:.1} s{detail}"),
    }
}

/// A row for each violation of the real run, and for each of the simulated run that the real one could have had.
fn violation_rows(plan: &Plan, ours: &Outcome, theirs: &Outcome) -> Vec<Row> {
    let checked = ours.record.violations.iter().filter(|violation| observable::is_checked(plan, violation));
    let ours: BTreeSet<String> = checked.map(violation_name).collect();
    let theirs: BTreeSet<String> = theirs.record.violations.iter().map(violation_name).collect();
    let row = |name: &String| {
        let format_cell = |all: &BTreeSet<String>| if all.contains(name) { "yes" } else { "no" }.to_owned();
        let (ours, theirs) = (format_cell(&ours), format_cell(&theirs));
        Row { what: format!("violation of {name}"), agrees: ours == theirs, ours, theirs }
    };
    ours.union(&theirs).map(row).collect()
}

/// Names a violation by its oracle, or by the scenario's condition. An oracle's full signature includes the cause,
/// which is unknown on real Kafka.
pub fn violation_name(violation: &ViolationRecord) -> String {
    match violation.oracle.as_str() {
        "never" | "eventually" => violation.signature.replacen('/', " ", 1),
        oracle => oracle.to_owned(),
    }
}

/// Compares the most frequent error of failed writes. A few writes may get another error, depending on when they time
/// out.
fn error_row(ours: &Outcome, theirs: &Outcome) -> Option<Row> {
    let most_frequent = |outcome: &Outcome| {
        let all = outcome.record.errors.values().flat_map(|it| &it.failed);
        all.max_by_key(|(_, count)| **count).map_or_else(String::new, |(name, _)| name.clone())
    };
    let (ours, theirs) = (most_frequent(ours), most_frequent(theirs));
    // If one run has no failures, either the other has few or the `failed` row already differs.
    let agrees = ours == theirs || ours.is_empty() || theirs.is_empty();
    let has_errors = !(ours.is_empty() && theirs.is_empty());
    has_errors.then(|| Row { what: "error of most failed writes".to_owned(), agrees, ours, theirs })
}

/// Whether two numbers differ by at most `absolute`, or by at most `relative` times the larger one.
fn is_close(a: f64, b: f64, absolute: f64, relative: f64) -> bool {
    let difference = (a - b).abs();
    difference <= absolute || difference <= a.max(b) * relative
}

#[cfg(test)]
mod tests {
    use super::{is_close, outage_row};

    #[test]
    fn a_real_outage_may_be_longer_by_the_start_of_a_jvm_and_no_more() {
        let explained = outage_row("orders", 9.6, 18.5, 8.0);
        assert_eq!((explained.agrees, explained.theirs.as_str()), (true, "18.5 s (8.0 s to start a JVM)"));
        for (ours, theirs, startup) in [(9.6, 18.5, 0.0), (9.6, 40.0, 8.0), (18.5, 9.6, 8.0)] {
            assert!(!outage_row("orders", ours, theirs, startup).agrees, "{ours} {theirs} {startup}");
        }
    }

    #[test]
    fn tolerances_accept_in_flight_records_but_not_a_missing_outage() {
        assert!(is_close(507.0, 541.0, 20.0, 0.5) && is_close(0.0, 5.0, 20.0, 0.5));
        assert!(is_close(10.3, 15.3, 4.0, 1.0 / 3.0));
        assert!(!is_close(0.0, 250.0, 20.0, 0.5) && !is_close(0.0, 9.0, 4.0, 1.0 / 3.0));
    }
}
