//! Compares what the members of consumer groups (KIP-848) and share groups received in the two runs.

use plan::Plan;
use sim::Outcome;
use sorted::{Map, Set};
use trace::{Event, EventKind, GroupType, Name, Partition};

use super::groups::{group_of, group_types};
use crate::events::warmup;
use crate::row::{Row, count_row, outage_row, strict_count_row};

/// The rows of each group that uses the consumer protocol or is a share group.
pub fn rows(plan: &Plan, ours: &Outcome, theirs: &Outcome) -> Vec<Row> {
    let mut rows = Vec::new();
    for (group, _) in group_types(plan).into_iter().filter(|(_, group_type)| *group_type != GroupType::Classic) {
        let (a, b) = (measure(plan, group, &ours.events), measure(plan, group, &theirs.events));
        rows.push(outage_row(
            format!("{group}: longest pause of a partition"),
            a.longest_pause,
            b.longest_pause,
            0.0,
            "",
        ));
        let counts = [
            strict_count_row(&format!("{group}: records processed"), a.processed, b.processed),
            count_row(&format!("{group}: processed again"), a.reprocessed, b.reprocessed),
        ];
        rows.extend(counts.into_iter().flatten());
        // The delivery limit is exact for a record that always fails. Other counts depend on the records in flight.
        let exact = [
            ("failed and never processed", a.failed, b.failed),
            ("most deliveries of such a record", a.most_deliveries, b.most_deliveries),
        ];
        for (what, ours, theirs) in exact.into_iter().filter(|(_, ours, theirs)| ours + theirs > 0) {
            let (what, agrees) = (format!("{group}: {what}"), ours == theirs);
            rows.push(Row { what, ours: ours.to_string(), theirs: theirs.to_string(), agrees });
        }
    }
    rows
}

#[derive(PartialEq, Debug, Default)]
struct GroupMeasures {
    /// The longest time between two deliveries from one partition that ends after the warm-up, in seconds.
    longest_pause: f64,
    processed: u64,
    reprocessed: u64,
    /// The number of a share group's records on which every attempt failed, and the highest delivery count among them.
    failed: u64,
    most_deliveries: u64,
}

fn measure(plan: &Plan, group: Name, events: &[Event]) -> GroupMeasures {
    let services = plan.consumers.iter().filter(|it| group_of(it).is_some_and(|(id, _)| id == group));
    let members: Set<Name> =
        services.flat_map(|it| plan.group(&it.name).unwrap_or_default()).map(|it| Name::new(&it)).collect();
    let warmup_end = warmup(events).last().map_or(0, |event| event.at);
    let mut measures = GroupMeasures::default();
    let mut last_delivery: Map<Partition, u64> = Map::new();
    let mut delivery_counts: Map<(Partition, i64), u16> = Map::new();
    let (mut processed, mut failed) = (Set::new(), Set::new());
    for event in events.iter().filter(|event| members.contains(&event.node)) {
        match event.kind {
            EventKind::RecordPolled { partition, .. } | EventKind::ShareRecordReceived { partition, .. } => {
                if let Some(last) = last_delivery.insert(partition, event.at) {
                    let pause = event.at.saturating_sub(last.max(warmup_end));
                    measures.longest_pause = measures.longest_pause.max(pause as f64 / 1e9);
                }
                if let EventKind::ShareRecordReceived { offset, delivery_count, .. } = event.kind {
                    let highest = delivery_counts.entry((partition, offset)).or_default();
                    *highest = delivery_count.max(*highest);
                }
            }
            EventKind::ShareRecordProcessed { partition, offset, succeeded: false, .. } => {
                _ = failed.insert((partition, offset))
            }
            EventKind::RecordProcessed { partition, offset, .. }
            | EventKind::ShareRecordProcessed { partition, offset, .. } => {
                measures.reprocessed += u64::from(!processed.insert((partition, offset)));
            }
            _ => {}
        }
    }
    measures.processed = processed.len() as u64;
    for record in failed.iter().filter(|record| !processed.contains(*record)) {
        measures.failed += 1;
        measures.most_deliveries =
            measures.most_deliveries.max(delivery_counts.get(record).copied().unwrap_or(0).into());
    }
    measures
}
