//! Compares the sequence of leaders of each partition in the two runs.

use std::collections::{BTreeMap, BTreeSet};

use scenario::Plan;
use sim::Outcome;
use trace::{Event, EventKind, Partition};

use crate::compare::Row;

/// One row for each partition of a user topic.
pub fn leader_rows(plan: &Plan, ours: &Outcome, theirs: &Outcome) -> Vec<Row> {
    let mut rows = Vec::new();
    for topic in plan.topics.iter().filter(|topic| !topic.is_internal()) {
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
