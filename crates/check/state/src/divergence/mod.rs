//! Finds where two traces diverge: the first event that differs, and the first difference in their stories.
//!
//! There are three comparisons:
//!
//! - *Exact*: events are paired by id and must have the same time, node, cause and fields. Two runs of one plan by one
//!   build must match to the end. A ring trace is compared with the same part of the other trace, ignoring record
//!   texts, which rings do not keep.
//! - *By node and fields*, at any time. This shows whether an event that is missing at the divergence occurs later.
//! - *By story*: faults, processes, controllers, leaders, ISRs and violations are compared per subject, without times,
//!   ids and frames. So `orders/0` does not differ merely because `orders/1` was elected first.

mod kafka;
mod queue;

use sorted::Map;
use trace::{Event, EventKind};

use crate::describe::{by_id, describe_in_common_words};

/// One of the two traces at the point of divergence.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Side<'a> {
    /// This trace's first differing event, or `None` if the trace has ended.
    pub event: Option<&'a Event>,
    /// The first event with the same node and fields in the rest of the other trace.
    pub elsewhere: Option<&'a Event>,
}

/// The first point at which two traces differ.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Divergence<'a> {
    /// The number of equal events before the divergence.
    pub common: usize,
    /// The last equal event.
    pub last_common: Option<&'a Event>,
    /// The continuation of the first trace.
    pub left: Side<'a>,
    /// The continuation of the second trace.
    pub right: Side<'a>,
}

/// Finds the first exact difference between two traces, from the first id that both contain. `None` if there is none.
pub fn divergence<'a>(left: &'a [Event], right: &'a [Event]) -> Option<Divergence<'a>> {
    let (left, right) = overlap(left, right);
    let common = left.iter().zip(right).take_while(|(left, right)| is_same(left, right)).count();
    if common == left.len() && common == right.len() {
        return None;
    }
    let side = |own: &'a [Event], other: &'a [Event]| {
        let event = own.get(common);
        let rest = || other[common..].iter();
        let elsewhere =
            event.and_then(|event| rest().find(|it| it.node == event.node && is_same_kind(&it.kind, &event.kind)));
        Side { event, elsewhere }
    };
    let last_common = common.checked_sub(1).map(|last| &left[last]);
    Some(Divergence { common, last_common, left: side(left, right), right: side(right, left) })
}

/// Whether two events are equal in everything that both traces keep.
fn is_same(left: &Event, right: &Event) -> bool {
    (left.id, left.at, left.node, left.cause) == (right.id, right.at, right.node, right.cause)
        && is_same_kind(&left.kind, &right.kind)
}

/// Compares two event kinds. A record's text counts only if both have one.
fn is_same_kind(left: &EventKind, right: &EventKind) -> bool {
    match (left, right) {
        (
            EventKind::RecordSent { partition, sequence, key, text },
            EventKind::RecordSent { partition: other_partition, sequence: other_sequence, key: other_key, text: other },
        ) => {
            (partition, sequence, key) == (other_partition, other_sequence, other_key)
                && (text.0.is_none() || other.0.is_none() || text == other)
        }
        _ => left == right,
    }
}

/// Trims both traces to start at the same id, since a ring trace lacks the earliest events.
fn overlap<'a>(left: &'a [Event], right: &'a [Event]) -> (&'a [Event], &'a [Event]) {
    let (Some(first), Some(other)) = (left.first(), right.first()) else { return (left, right) };
    let from = first.id.max(other.id);
    let trim = |events: &'a [Event]| &events[events.partition_point(|event| event.id < from)..];
    (trim(left), trim(right))
}

/// The first difference between the stories of two traces.
#[derive(Clone, Debug, PartialEq)]
pub struct StoryDivergence<'a> {
    /// The subject that differs: a partition, a node, `controller`, `faults` or `violations`.
    pub subject: String,
    /// The first trace's differing event about the subject, or `None` if it has no more.
    pub left: Option<&'a Event>,
    /// The second trace's differing event about the subject, or `None` if it has no more.
    pub right: Option<&'a Event>,
}

/// Finds the earliest difference between the stories of two traces. `None` if the stories are equal.
pub fn story_divergence<'a>(left: &'a [Event], right: &'a [Event]) -> Option<StoryDivergence<'a>> {
    let (left, right) = overlap(left, right);
    let (mut left, mut right) = (story(left), story(right));
    let mut subjects: Vec<String> = left.keys().chain(right.keys()).cloned().collect();
    sorted::sort(&mut subjects);
    subjects.dedup();
    let first = |subject: String| {
        let (left, right) = (left.remove(&subject).unwrap_or_default(), right.remove(&subject).unwrap_or_default());
        let common_count = left.iter().zip(&right).take_while(|(left, right)| left.0 == right.0).count();
        let next = |own: &[(String, &'a Event)]| own.get(common_count).map(|(_, event)| *event);
        let (left, right) = (next(&left), next(&right));
        (left.is_some() || right.is_some()).then_some(StoryDivergence { subject, left, right })
    };
    let earliest_time = |it: &StoryDivergence<'_>| it.left.into_iter().chain(it.right).map(|event| event.at).min();
    subjects.into_iter().filter_map(first).min_by_key(earliest_time)
}

/// Groups the story's events by subject, each with the text to compare.
fn story(events: &[Event]) -> Map<String, Vec<(String, &Event)>> {
    let mut story: Map<String, Vec<(String, &Event)>> = Map::new();
    for event in events {
        let described = |subject: String| Some((subject, describe_in_common_words(&event.kind, &by_id)));
        let entry = match &event.kind {
            EventKind::FaultBegan { .. } | EventKind::FaultEnded { .. } | EventKind::FaultWithoutEffect { .. } => {
                described("faults".into())
            }
            // Only the oracle is compared: the summary has offsets and counts, which vary between otherwise equal runs.
            EventKind::Violation { oracle, .. } => Some(("violations".into(), oracle.to_string())),
            EventKind::NodeStarted { .. }
            | EventKind::NodeStopped { .. }
            | EventKind::NodePaused
            | EventKind::NodeResumed
            | EventKind::NodePanicked { .. } => described(event.node.to_string()),
            trace::queue_events!() => queue::story_entry(event),
            _ => kafka::story_entry(event),
        };
        if let Some((subject, text)) = entry {
            story.entry(subject).or_default().push((text, event));
        }
    }
    story
}

#[cfg(test)]
mod tests {
    use super::*;
    use trace::{EventId, Name, Partition, RecordText, Text};

    fn trace(events: &[(u64, &str, EventKind)]) -> Vec<Event> {
        let numbered = events.iter().enumerate();
        numbered
            .map(|(i, (at, node, kind))| Event {
                id: EventId(i as u64 + 1),
                at: *at,
                node: Name::new(node),
                cause: EventId::ROOT,
                kind: kind.clone(),
            })
            .collect()
    }

    fn began(fault: &str) -> EventKind {
        EventKind::FaultBegan {
            fault: Name::new(fault),
            kind: Name::new("crash"),
            target: trace::FaultTarget::node(Name::new("broker-1")),
        }
    }

    #[test]
    fn equal_traces_do_not_diverge() {
        let events = trace(&[(1, "zk-1", EventKind::NodePaused), (2, "zk-1", EventKind::NodeResumed)]);
        assert!(divergence(&events, &events).is_none() && story_divergence(&events, &events).is_none());
    }

    #[test]
    fn the_first_differing_event_is_reported_with_its_later_match() {
        let left =
            trace(&[(1, "zk-1", EventKind::NodePaused), (2, "world", began("a")), (3, "world", EventKind::RunEnded)]);
        let right =
            trace(&[(1, "zk-1", EventKind::NodePaused), (3, "zk-2", EventKind::NodePaused), (4, "world", began("a"))]);
        let found = divergence(&left, &right).expect("they differ");
        assert_eq!((found.common, found.last_common), (1, Some(&left[0])));
        assert_eq!(found.left, Side { event: Some(&left[1]), elsewhere: Some(&right[2]) });
        assert_eq!(found.right, Side { event: Some(&right[1]), elsewhere: None });
    }

    #[test]
    fn a_trace_that_ends_early_diverges_at_its_end() {
        let long = trace(&[(1, "zk-1", EventKind::NodePaused), (2, "zk-1", EventKind::NodeResumed)]);
        let found = divergence(&long[..1], &long).expect("they differ");
        assert_eq!((found.left.event, found.right.event), (None, Some(&long[1])));
    }

    #[test]
    fn a_ring_is_compared_with_the_same_part_of_a_full_trace() {
        let full = trace(&[(1, "zk-1", EventKind::NodePaused), (2, "zk-1", EventKind::NodeResumed)]);
        assert!(divergence(&full[1..], &full).is_none() && divergence(&full, &full[1..]).is_none());
        let mut other = full.clone();
        other[1].at = 3;
        assert_eq!(divergence(&full[1..], &other).expect("a time differs").common, 0);
    }

    #[test]
    fn record_text_is_compared_only_if_both_traces_have_it() {
        let sent = |sequence, text: Option<&str>| {
            let text = text.map(|value| RecordText { key: "k".into(), value: value.into(), timestamp: 0 });
            let partition = Partition::new("orders", 0);
            let kind = EventKind::RecordSent { partition, sequence, key: 7, text: Text(text.map(Box::new)) };
            trace(&[(1, "shop-0", kind)])
        };
        let full = sent(1, Some("one"));
        assert!(divergence(&sent(1, None), &full).is_none() && divergence(&full, &sent(1, None)).is_none());
        assert!(divergence(&sent(2, None), &full).is_some(), "the sequence numbers differ");
        assert!(divergence(&sent(1, Some("two")), &full).is_some(), "both have a text, and the texts differ");
    }

    #[test]
    fn the_story_ignores_times_and_the_order_of_unrelated_subjects() {
        let left =
            trace(&[(1, "zk-1", EventKind::NodePaused), (2, "zk-2", EventKind::NodePaused), (3, "world", began("a"))]);
        let right =
            trace(&[(5, "zk-2", EventKind::NodePaused), (6, "zk-1", EventKind::NodePaused), (7, "world", began("b"))]);
        assert_eq!(divergence(&left, &right).expect("times differ").common, 0);
        let found = story_divergence(&left, &right).expect("the faults differ");
        assert_eq!((found.subject.as_str(), found.left, found.right), ("faults", Some(&left[2]), Some(&right[2])));
        assert!(story_divergence(&left[..2], &right[..2]).is_none());
    }
}
