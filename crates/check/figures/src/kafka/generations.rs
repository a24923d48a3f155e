//! Counts the generations of consumer groups in a trace that has no verdict.

use judge::{ClusterJudge, Context};
use kafka_oracle::KafkaJudge;
use sorted::Map;
use trace::{Event, EventKind, Name};

/// The number of generations of each group, as the verdict counts them. Only the events of a group's state and type are needed.
pub fn count_generations<'a>(events: impl IntoIterator<Item = &'a Event>) -> Map<Name, u64> {
    let mut tally = KafkaJudge::new(Context::default(), &[]).take_tally();
    let changes = events
        .into_iter()
        .filter(|event| matches!(event.kind, EventKind::GroupStateChanged { .. } | EventKind::GroupTypeChanged { .. }));
    changes.for_each(|event| tally.observe(event));
    tally.summary().groups.iter().map(|row| (row.group, row.generations)).collect()
}
