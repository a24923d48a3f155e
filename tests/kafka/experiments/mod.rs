//! Repeats experiments made on Apache Kafka 3.6.1 (KRaft: 4.3.2) with its Java client. The simulation must have the
//! same outcome, within the times measured there. Each case under tests/cases/as-kafka describes what the real cluster
//! did.

use plan::Plan;
use sim::Outcome;

use crate::support::{read_file, resolve_text, run_traced};

mod by_source;
mod clients;
mod consumer_protocol;
mod faults;
mod kraft;
mod share_groups;

fn plan(name: &str, set: &[&str], seed: u64) -> Plan {
    resolve_text(&read_file(&format!("tests/cases/as-kafka/{name}.toml")), set, seed)
}

fn run_with_seed(name: &str, set: &[&str], seed: u64) -> Outcome {
    run_traced(&plan(name, set, seed))
}

fn outcome(name: &str, set: &[&str]) -> Outcome {
    run_with_seed(name, set, 1)
}

#[track_caller]
fn assert_blocked(outcome: &Outcome, topic: &str, seconds: std::ops::RangeInclusive<f64>) {
    let blocked = outcome.record.blocked_seconds[topic];
    assert!(seconds.contains(&blocked), "{topic} was blocked for {blocked} s, not {seconds:?}");
}

/// Returns the time in seconds of the first story line that contains `text`. Panics if there is none.
#[track_caller]
fn story_time(outcome: &Outcome, text: &str) -> f64 {
    let story = outcome.digest().render(true);
    let line = story.lines().find(|line| line.contains(text)).unwrap_or_else(|| panic!("no {text:?} in\n{story}"));
    line.trim_start().split('s').next().and_then(|time| time.parse().ok()).unwrap_or_else(|| panic!("{line}"))
}
