//! Compares the leaders of partitions, the outages of topics and the counts of records in the two runs.

use std::collections::{BTreeMap, BTreeSet};

use plan::Plan;
use sim::Outcome;
use trace::{Event, EventKind, Partition};

use super::outage::startup_seconds;
use crate::row::{Row, count_row, outage_row, outages, strict_count_row};

/// The rows that are specific to Kafka.
pub fn rows(plan: &Plan, ours: &Outcome, theirs: &Outcome) -> Vec<Row> {
    let mut rows = leader_rows(plan, ours, theirs);
    for (topic, simulated, real) in outages(ours, theirs) {
        let startup = startup_seconds(&theirs.events, topic) - startup_seconds(&ours.events, topic);
        rows.push(outage_row(format!("{topic}: longest outage"), simulated, real, startup, "a JVM"));
    }
    let (a, b) = (&ours.record.records, &theirs.record.records);
    let counts = [
        strict_count_row("records acknowledged", a.acked, b.acked),
        strict_count_row("acknowledged and lost", a.lost, b.lost),
        strict_count_row("acknowledged and unreadable", a.unreadable, b.unreadable),
        count_row("records delivered", a.delivered, b.delivered),
        count_row("stored more than once", a.duplicated, b.duplicated),
        count_row("stored out of order", a.out_of_order, b.out_of_order),
        count_row("failed", a.failed, b.failed),
        count_row("of unknown outcome", a.unknown, b.unknown),
    ];
    rows.extend(counts.into_iter().flatten());
    rows.extend(super::group_rows::rows(plan, ours, theirs));
    rows
}

/// One row for each partition of a user topic.
fn leader_rows(plan: &Plan, ours: &Outcome, theirs: &Outcome) -> Vec<Row> {
    let mut rows = Vec::new();
    for topic in plan.topics().iter().filter(|topic| !topic.is_internal()) {
        let leaders_of = |outcome: &Outcome| leaders(&outcome.events, &topic.name);
        let (ours, theirs) = (leaders_of(ours), leaders_of(theirs));
        for partition in ours.keys().chain(theirs.keys()).collect::<BTreeSet<_>>() {
            let format_cell = |all: &BTreeMap<Partition, Vec<i32>>| {
                let ids = all.get(partition).into_iter().flatten().map(i32::to_string);
                ids.collect::<Vec<_>>().join(", ")
            };
            let (ours, theirs) = (format_cell(&ours), format_cell(&theirs));
            rows.push(Row { what: format!("leaders of {partition}"), agrees: ours == theirs, ours, theirs });
        }
    }
    rows
}

/// The successive leaders of each partition of a topic.
fn leaders(events: &[Event], topic: &str) -> BTreeMap<Partition, Vec<i32>> {
    let mut all: BTreeMap<Partition, Vec<i32>> = BTreeMap::new();
    for event in events {
        if let EventKind::LeadershipDecided { partition, leader, .. } = &event.kind
            && partition.topic.as_str() == topic
            && *leader > 0
        {
            let sequence = all.entry(*partition).or_default();
            if sequence.last() != Some(leader) {
                sequence.push(*leader);
            }
        }
    }
    all
}
