//! Writes a log with vector clocks for ShiViz (<https://bestchai.bitbucket.io/shiviz/>).
//!
//! ShiViz reads its parser from the file's first line and the delimiter of executions from the second, which is empty
//! here. Clocks count only the exported events, so a window of a trace is a valid log too.

use std::collections::BTreeMap;

use plan::System;
use serde_json::{Map, Value};
use state::{describe, one_line};
use trace::{Event, EventId, Name};

/// The regular expression that parses the log, written as its first line.
pub const REGEX: &str = r"(?<host>\S*) (?<clock>{.*})\n(?<event>.*)";

/// Renders the events with their vector clocks.
pub fn log(system: System, events: &[Event]) -> String {
    let mut text = format!("{REGEX}\n\n");
    let mut clocks: BTreeMap<Name, BTreeMap<Name, u64>> = BTreeMap::new();
    // The vector clock at each event so far. An event on another node merges the clock of its cause.
    let mut at_event: BTreeMap<EventId, (Name, BTreeMap<Name, u64>)> = BTreeMap::new();
    for event in events {
        let cause_clock =
            at_event.get(&event.cause).filter(|(node, _)| *node != event.node).map(|(_, clock)| clock.clone());
        let clock = clocks.entry(event.node).or_default();
        *clock.entry(event.node).or_default() += 1;
        for (node, count) in cause_clock.into_iter().flatten().filter(|(node, _)| *node != event.node) {
            let known = clock.entry(node).or_default();
            *known = (*known).max(count);
        }
        let numbers: Map<String, Value> =
            clock.iter().map(|(node, count)| (node.to_string(), (*count).into())).collect();
        let description = describe(system, &event.kind);
        let (node, description) = (one_line(event.node.as_str()), one_line(&description));
        text += &format!("{node} {}\n{:.6}s {description}\n", Value::Object(numbers), event.at as f64 / 1e9);
        at_event.insert(event.id, (event.node, clock.clone()));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::examples::events;

    /// Parses the host, clock and text of each event, as [`REGEX`] would.
    fn parse(text: &str) -> Vec<(String, BTreeMap<String, u64>, String)> {
        let lines: Vec<&str> = text.lines().collect();
        assert_eq!((lines[0], lines[1]), (REGEX, ""));
        let pairs = lines[2..].chunks(2).map(|pair| {
            let (host, clock) = pair[0].split_once(' ').expect("a host and a clock");
            (host.to_owned(), serde_json::from_str(clock).expect("a clock is JSON"), pair[1].to_owned())
        });
        pairs.collect()
    }

    #[test]
    fn vector_clocks_count_local_events_and_merge_the_clocks_of_causes() {
        let parsed = parse(&log(System::Kafka, &events()));
        assert_eq!(parsed.len(), events().len());
        let mut local_counts: BTreeMap<String, u64> = BTreeMap::new();
        for (host, clock, _) in &parsed {
            let count = local_counts.entry(host.clone()).or_default();
            *count += 1;
            assert_eq!(clock[host], *count, "a host's own clock goes up by one");
        }
        assert_eq!(
            parsed[2].1,
            BTreeMap::from([("broker-2".into(), 2), ("shop-0".into(), 1)]),
            "a frame carries the clock"
        );
        assert_eq!(parsed[4].1["broker-2"], 2, "and its answer carries it back");
        assert!(parsed[3].2.contains("a <-> \"b\", c"));
    }

    #[test]
    fn a_multi_line_message_is_written_on_one_line() {
        let mut events = events();
        events[0].kind = trace::EventKind::NodePanicked { message: Name::new("first\nsecond") };
        assert_eq!(parse(&log(System::Kafka, &events)).len(), events.len());
    }
}
