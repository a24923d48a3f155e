//! Builds the result table's rows for consumer groups, and names the counts of Kafka's clients.

use figures::text::counted;

use crate::layout::{Axis, CountsIn, GroupLanes, ResultRow, Thing, View, group_lanes, grouped};
use crate::model::Model;

pub(super) fn count_names(counts_in: CountsIn) -> [&'static str; 6] {
    match counts_in {
        CountsIn::Subject => ["sent", "acknowledged", "failed", "unknown outcome", "got", "processed"],
        CountsIn::Range => ["records sent", "acknowledged", "failed", "of unknown outcome", "polled", "processed"],
        CountsIn::Result => ["sent", "acknowledged", "failed", "of unknown outcome", "got", "processed"],
    }
}

/// One row for each group.
pub(super) fn rows(model: &Model) -> Vec<ResultRow> {
    let whole = View::whole(model, Axis::Time, 1.0);
    group_lanes(model, &whole).iter().map(|lanes| group_row(model, lanes)).collect()
}

fn group_row(model: &Model, lanes: &GroupLanes) -> ResultRow {
    let longest =
        lanes.partitions.iter().flat_map(|lane| lane.gaps.iter().map(|gap| (gap.lasted, lane.partition))).max();
    let waited = longest.map_or(String::new(), |(lasted, partition)| {
        format!("{partition} without an owner for {:.1} s", lasted as f64 / 1e9)
    });
    let done_twice = model.outcome().and_then(|outcome| outcome.done_twice(lanes.group.as_str()));
    let done_twice = done_twice.map_or(String::new(), |count| format!(", {} done twice", grouped(count)));
    let did = counted(model.generations(lanes.group), "generation") + &done_twice;
    ResultRow { thing: Thing::Group(lanes.group), name: format!("group {}", lanes.group), did, waited }
}
