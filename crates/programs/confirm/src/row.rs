//! Compares one measurement of the two runs, within a tolerance.

use std::collections::{BTreeMap, BTreeSet};

use sim::Outcome;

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
    /// The value on the real broker.
    pub theirs: String,
    /// Whether the values are equal within the tolerance between two runs.
    pub agrees: bool,
}

/// The longest outage of each topic or queue that either run has written to, in seconds.
pub fn outages<'a>(ours: &'a Outcome, theirs: &'a Outcome) -> Vec<(&'a str, f64, f64)> {
    let (a, b) = (&ours.record.blocked_seconds, &theirs.record.blocked_seconds);
    let seconds = |all: &BTreeMap<String, f64>, name: &str| all.get(name).copied().unwrap_or(0.0);
    let names: BTreeSet<&str> = a.keys().chain(b.keys()).map(String::as_str).collect();
    names.into_iter().map(|name| (name, seconds(a, name), seconds(b, name))).collect()
}

/// Compares the length of an outage, in seconds. The real one may be longer by `startup`, the extra time spent waiting for `process`
/// to start.
pub fn outage_row(what: String, ours: f64, theirs: f64, startup: f64, process: &str) -> Row {
    let excess = startup.min(theirs - ours).max(0.0);
    let detail = if excess >= 1.0 { format!(" ({startup:.1} s to start {process})") } else { String::new() };
    Row {
        what,
        agrees: is_same_duration(ours, theirs - excess),
        ours: format!("{ours:.1} s"),
        theirs: format!("{theirs:.1} s{detail}"),
    }
}

/// Whether two durations in seconds are equal within the tolerance.
pub fn is_same_duration(a: f64, b: f64) -> bool {
    is_close(a, b, TIME_TOLERANCE_SECONDS, 1.0 / 3.0)
}

/// Compares a count that a few records in flight can raise above zero. `None` if both are zero.
pub fn count_row(what: &str, ours: u64, theirs: u64) -> Option<Row> {
    let agrees = is_close(ours as f64, theirs as f64, RECORD_TOLERANCE, 0.5);
    (ours + theirs > 0).then(|| Row {
        what: what.to_owned(),
        ours: ours.to_string(),
        theirs: theirs.to_string(),
        agrees,
    })
}

/// Like [`count_row`], but a count of zero agrees with no other.
pub fn strict_count_row(what: &str, ours: u64, theirs: u64) -> Option<Row> {
    count_row(what, ours, theirs).map(|row| Row { agrees: row.agrees && ours > 0 && theirs > 0, ..row })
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
        let explained = outage_row(String::new(), 9.6, 18.5, 8.0, "a JVM");
        assert_eq!((explained.agrees, explained.theirs.as_str()), (true, "18.5 s (8.0 s to start a JVM)"));
        for (ours, theirs, startup) in [(9.6, 18.5, 0.0), (9.6, 40.0, 8.0), (18.5, 9.6, 8.0)] {
            assert!(!outage_row(String::new(), ours, theirs, startup, "a JVM").agrees, "{ours} {theirs} {startup}");
        }
    }

    #[test]
    fn tolerances_accept_in_flight_records_but_not_a_missing_outage() {
        assert!(is_close(507.0, 541.0, 20.0, 0.5) && is_close(0.0, 5.0, 20.0, 0.5));
        assert!(is_close(10.3, 15.3, 4.0, 1.0 / 3.0));
        assert!(!is_close(0.0, 250.0, 20.0, 0.5) && !is_close(0.0, 9.0, 4.0, 1.0 / 3.0));
    }
}
