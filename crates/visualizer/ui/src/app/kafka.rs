//! Moves the focus in a trace of Kafka.

use trace::Partition;

use super::Navigation;
use super::command::Command;
use super::focus::Focus;
use crate::layout::{diverged, first_lost};
use crate::model::{Model, ViolationItem};

pub(crate) const NAVIGATION: Navigation =
    Navigation { first_event: |_| 0, select: |_, name| Ok(Command::Node(name)), on_evidence };

/// Selects the offset at which the logs diverge, or the lost record.
fn on_evidence(focus: Focus, model: &Model, item: &ViolationItem) -> Focus {
    let summary = &item.summary;
    let Some(partition) = partition_in(summary).or(focus.partition) else { return focus };
    let summary_offset = offset_in(summary);
    if item.oracle.as_str() == "lost-write" && summary_offset.is_some() {
        // The summary names the lost record's offset.
        return Focus { partition: Some(partition), offset: summary_offset, ..focus };
    }
    let state = model.state_at(focus.event);
    let ranges = diverged(model, &state, partition);
    // A summary may name the last offset of a range or the first one after it.
    let range = match summary_offset {
        Some(summary_offset) => ranges.iter().find(|(from, to)| (*from..=*to).contains(&summary_offset)),
        None => ranges.first(),
    };
    let lost = || first_lost(model, &state, focus.event, partition);
    let offset = range.map(|(from, _)| *from).or(summary_offset).or_else(lost).or(focus.offset);
    Focus { partition: Some(partition), offset, ..focus }
}

/// Parses the partition at the start of a violation's summary: `orders/0: ...`.
fn partition_in(summary: &str) -> Option<Partition> {
    let (topic, index) = summary.split_once(": ")?.0.rsplit_once('/')?;
    Some(Partition::new(topic, index.parse().ok()?))
}

/// Parses the first offset in a violation's summary: `... at offset 141 of ...`.
fn offset_in(summary: &str) -> Option<i64> {
    let after = summary.split_once("offset ")?.1;
    let digits: String = after.chars().take_while(char::is_ascii_digit).collect();
    digits.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partition_and_offset_are_parsed_from_a_violation_summary() {
        let summary = "orders/0: broker-3 leads epoch 2 without 1 committed record, the first at offset 141 of epoch 0";
        assert_eq!(partition_in(summary), Some(Partition::new("orders", 0)));
        assert_eq!(offset_in(summary), Some(141));
        assert_eq!(partition_in("nothing here"), None);
    }
}
