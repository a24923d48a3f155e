//! Moves the focus in a trace of Kafka.

use trace::EventKind;

use super::Navigation;
use super::command::Command;
use super::focus::{Focus, partition_and_offset};
use crate::layout::{diverged, first_lost};
use crate::model::{Model, ViolationItem};

pub(crate) const NAVIGATION: Navigation = Navigation {
    first_event: |_| 0,
    select: |_, name| Ok(Command::Node(name)),
    moment_of_violation: |_, event| event,
    on_evidence,
};

/// Selects the offset at which the logs diverge, or the lost record.
fn on_evidence(focus: Focus, model: &Model, item: &ViolationItem) -> Focus {
    let Some(partition) = item.subject.partition().or(focus.partition) else { return focus };
    let events = proof(model, item).filter(|kind| kind.partition() == Some(partition));
    let offset_of = |kind| partition_and_offset(kind).1;
    let acknowledged = events.clone().find(|kind| matches!(kind, EventKind::RecordAcked { .. })).and_then(offset_of);
    let offsets: Vec<i64> = events.filter_map(offset_of).collect();
    let state = model.state_at(focus.event);
    // An event may name the last offset of a range or the first one after it.
    let is_named = |(from, to): &(i64, i64)| offsets.is_empty() || offsets.iter().any(|it| (from..=to).contains(&it));
    let offset = (acknowledged.filter(|_| item.oracle.as_str() == "lost-write"))
        .or_else(|| diverged(model, &state, partition).into_iter().find(is_named).map(|(from, _)| from))
        .or(offsets.first().copied())
        .or_else(|| first_lost(model, &state, focus.event, partition))
        .or(focus.offset);
    Focus { partition: Some(partition), offset, ..focus }
}

/// The event that committed a violation, and then its evidence.
fn proof<'a>(model: &'a Model, item: &ViolationItem) -> impl Iterator<Item = &'a EventKind> + Clone {
    let evidence = match &model.events()[item.index].kind {
        EventKind::Violation { evidence, .. } => &evidence[..],
        _ => &[],
    };
    let indexes = item.commits.into_iter().chain(evidence.iter().filter_map(|id| model.index_of(*id)));
    indexes.map(|index| &model.events()[index].kind)
}
