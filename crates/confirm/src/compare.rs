//! What the services met in both runs, side by side.

use std::collections::{BTreeMap, BTreeSet};

use scenario::Plan;
use sim::{Outcome, ViolationRecord};

use crate::kafka::leaders::leader_rows;
use crate::kafka::observable;
use crate::kafka::outage::startup_seconds;

/// Records may differ by so many, or by half: a run catches those that are on their way.
const FEW_RECORDS: f64 = 20.0;
/// Times may differ by so many seconds, or by a third.
const SHORT: f64 = 4.0;

/// One thing that both runs measured.
#[derive(Clone, PartialEq, Debug)]
pub struct Row {
    /// What.
    pub what: String,
    /// In the simulation.
    pub ours: String,
    /// On Kafka.
    pub theirs: String,
    /// Whether that is the same, as far as two runs can be.
    pub agrees: bool,
}

/// All that is worth a row: what is zero in both is not.
pub fn compare(plan: &Plan, ours: &Outcome, theirs: &Outcome) -> Vec<Row> {
    let mut rows = leader_rows(plan, ours, theirs);
    let (a, b) = (&ours.record, &theirs.record);
    for topic in a.blocked_seconds.keys().chain(b.blocked_seconds.keys()).collect::<BTreeSet<_>>() {
        let seconds = |all: &BTreeMap<String, f64>| all.get(topic).copied().unwrap_or(0.0);
        let startup = startup_seconds(&theirs.events, topic) - startup_seconds(&ours.events, topic);
        rows.push(outage(topic, seconds(&a.blocked_seconds), seconds(&b.blocked_seconds), startup));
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
            let agrees = near(ours as f64, theirs as f64, FEW_RECORDS, 0.5) && !is_one_sided;
            rows.push(Row { what: what.to_owned(), ours: ours.to_string(), theirs: theirs.to_string(), agrees });
        }
    }
    rows.extend(errors(ours, theirs));
    rows.extend(violations(plan, ours, theirs));
    rows
}

const ACKED: &str = "records acknowledged";
const LOST: &str = "acknowledged and lost";
const UNREADABLE: &str = "acknowledged and unreadable";

/// A topic's longest outage, in seconds. The real one may be longer by `startup`, the extra time for which it waited for a broker to start.
fn outage(topic: &str, ours: f64, theirs: f64, startup: f64) -> Row {
    let excess = startup.min(theirs - ours).max(0.0);
    let agrees = near(ours, theirs - excess, SHORT, 1.0 / 3.0);
    let detail = if excess >= 1.0 { format!(" ({startup:.1} s to start a JVM)") } else { String::new() };
    Row {
        what: format!("{topic}: longest outage"),
        agrees,
        ours: format!("{ours:.1} s"),
        theirs: format!("{theirs:.1} s{detail}"),
    }
}

/// A row for each violation of the real run, and for each of the simulated run that the real one could have had.
fn violations(plan: &Plan, ours: &Outcome, theirs: &Outcome) -> Vec<Row> {
    let checked = ours.record.violations.iter().filter(|violation| observable::is_checked(plan, violation));
    let ours: BTreeSet<String> = checked.map(violation_name).collect();
    let theirs: BTreeSet<String> = theirs.record.violations.iter().map(violation_name).collect();
    let row = |name: &String| {
        let shown = |all: &BTreeSet<String>| if all.contains(name) { "yes" } else { "no" }.to_owned();
        let (ours, theirs) = (shown(&ours), shown(&theirs));
        Row { what: format!("violation of {name}"), agrees: ours == theirs, ours, theirs }
    };
    ours.union(&theirs).map(row).collect()
}

/// The oracle, or the scenario's own condition. An oracle's signature also names the cause, which is not known on real Kafka.
pub fn violation_name(violation: &ViolationRecord) -> String {
    match violation.oracle.as_str() {
        "never" | "eventually" => violation.signature.replacen('/', " ", 1),
        oracle => oracle.to_owned(),
    }
}

/// The error that most failed writes ended with: a few may meet another one, by the moment at which their time is up.
fn errors(ours: &Outcome, theirs: &Outcome) -> Option<Row> {
    let main = |outcome: &Outcome| {
        let all = outcome.record.errors.values().flat_map(|it| &it.failed);
        all.max_by_key(|(_, count)| **count).map_or_else(String::new, |(name, _)| name.clone())
    };
    let (ours, theirs) = (main(ours), main(theirs));
    // Where one side has none there are few, or the row above says so.
    let agrees = ours == theirs || ours.is_empty() || theirs.is_empty();
    let is_news = !(ours.is_empty() && theirs.is_empty());
    is_news.then(|| Row { what: "error of most failed writes".to_owned(), agrees, ours, theirs })
}

/// Whether two figures differ by so little, or by so small a share of the greater one.
fn near(a: f64, b: f64, little: f64, share: f64) -> bool {
    let difference = (a - b).abs();
    difference <= little || difference <= a.max(b) * share
}

#[cfg(test)]
mod tests {
    use super::{near, outage};

    #[test]
    fn a_real_outage_may_be_longer_by_the_start_of_a_jvm_and_no_more() {
        let explained = outage("orders", 9.6, 18.5, 8.0);
        assert_eq!((explained.agrees, explained.theirs.as_str()), (true, "18.5 s (8.0 s to start a JVM)"));
        for (ours, theirs, startup) in [(9.6, 18.5, 0.0), (9.6, 40.0, 8.0), (18.5, 9.6, 8.0)] {
            assert!(!outage("orders", ours, theirs, startup).agrees, "{ours} {theirs} {startup}");
        }
    }

    #[test]
    fn what_two_runs_catch_on_its_way_may_differ_and_an_outage_that_is_missing_may_not() {
        assert!(near(507.0, 541.0, 20.0, 0.5) && near(0.0, 5.0, 20.0, 0.5));
        assert!(near(10.3, 15.3, 4.0, 1.0 / 3.0));
        assert!(!near(0.0, 250.0, 20.0, 0.5) && !near(0.0, 9.0, 4.0, 1.0 / 3.0));
    }
}
