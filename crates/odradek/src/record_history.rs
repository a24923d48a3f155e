//! Shows what readers did with the record behind a fact. The chain of causes ends at the record's producer, and so
//! cannot explain an outcome that is missing.

use plan::System;
use trace::{Event, EventId, EventKind};

/// Renders each poll of the record whose acknowledgement caused `fact`, with that reader's next commit past the record
/// and its next stop. Returns `None` if no acknowledgement caused the fact.
pub fn render_record_history(system: System, events: &[Event], fact: EventId) -> Option<String> {
    let find = |id| events.iter().find(|event| event.id == id);
    let acknowledgement = find(find(fact)?.cause)?;
    let EventKind::RecordAcked { partition, offset, .. } = acknowledgement.kind else { return None };
    let is_poll = |event: &&Event| match event.kind {
        EventKind::RecordPolled { partition: polled, offset: at, .. } => (polled, at) == (partition, offset),
        _ => false,
    };
    let is_commit = |event: &&Event| match event.kind {
        EventKind::CommitAcked { partition: committed, offset: next, .. } => committed == partition && next > offset,
        _ => false,
    };
    let mut history = Vec::new();
    for poll in events.iter().filter(is_poll) {
        let later = || events.iter().filter(|event| event.id > poll.id && event.node == poll.node);
        let stop = later().find(|event| matches!(event.kind, EventKind::NodeStopped { .. }));
        let commit = later().take_while(|event| stop.is_none_or(|stop| event.id < stop.id)).find(is_commit);
        history.extend([Some(poll), commit, stop].into_iter().flatten());
    }
    history.sort_by_key(|event| event.id);
    history.dedup_by_key(|event| event.id);
    let lines: String = history.into_iter().map(|event| state::format_event(system, event) + "\n").collect();
    Some(match lines.is_empty() {
        true => format!("No service polled the record {partition}:{offset}.\n\n"),
        false => format!("The readers of the record {partition}:{offset}:\n{lines}\n"),
    })
}
