//! Formats events and their causal chains as text.

use std::fmt::Write;

use plan::System;
use sorted::Set;
use trace::{Event, EventId, EventKind, Phase};

use crate::causes::{Causes, kafka};
use crate::dialect::describe;
use crate::text::one_line;

/// Formats an event as one line with its id, time, node, description and cause.
pub fn format_event(system: System, event: &Event) -> String {
    let seconds = event.at as f64 / 1e9;
    let line = format!(
        "{:>8} {seconds:>12.6}s {:<18} {} (because of {})",
        event.id,
        event.node,
        describe(system, &event.kind),
        event.cause
    );
    one_line(&line).into_owned()
}

/// Formats an event's causal chain, the effect first. `None` if `events` does not contain the
/// event.
pub fn explain_event(system: System, events: &[Event], of: EventId) -> Option<String> {
    let chain = Causes::new(events).why(of);
    if chain.is_empty() {
        return None;
    }
    Some(format_chain(system, events, &chain))
}

/// Formats a chain. Collapses consecutive transport events into one line, and only counts the events before the chaos
/// phase.
fn format_chain(system: System, events: &[Event], chain: &[&Event]) -> String {
    let is_chaos_start = |event: &&Event| matches!(event.kind, EventKind::PhaseBegan { phase: Phase::Chaos });
    let chaos = events.iter().find(is_chaos_start).map_or(0, |event| event.at);
    let (shown, before): (Vec<&Event>, Vec<&Event>) = chain.iter().partition(|event| event.at >= chaos);
    let shown = if shown.is_empty() { chain.to_vec() } else { shown };
    let (mut out, mut transport) = (String::new(), Vec::new());
    for (index, event) in shown.iter().enumerate() {
        if index > 0 && is_transport(&event.kind) {
            transport.push(*event);
            continue;
        }
        out += &flush_transport(system, &mut transport);
        out += &format!("{}\n", format_event(system, event));
    }
    out += &flush_transport(system, &mut transport);
    if !before.is_empty() && before.len() < chain.len() {
        let _ = writeln!(out, "{:>8} {} more steps, before the chaos began", "...", before.len());
    }
    out
}

/// Whether an event only passes a message along.
fn is_transport(kind: &EventKind) -> bool {
    use EventKind as K;
    matches!(kind, K::FrameSent(_) | K::FrameDelivered(_) | K::RaftApplied { .. } | K::StoreWritten { .. })
        || kafka::is_transport(kind)
}

fn flush_transport(system: System, transport: &mut Vec<&Event>) -> String {
    let text = match transport.as_slice() {
        [] => String::new(),
        [one] => format!("{}\n", format_event(system, one)),
        [first, .., last] => {
            let nodes: Set<&str> = transport.iter().map(|event| event.node.as_str()).collect();
            let nodes = nodes.into_iter().collect::<Vec<_>>().join(", ");
            let (from, to) = (last.at as f64 / 1e9, first.at as f64 / 1e9);
            format!("{:>8} {} frames between {nodes}, {from:.6}s to {to:.6}s\n", "...", transport.len())
        }
    };
    transport.clear();
    text
}
