//! Events on lines of their own, and why one of them happened.

use std::fmt::Write;

use sorted::Set;
use trace::{Event, EventId, EventKind, Phase};

use crate::{Causes, describe, kafka, one_line};

/// An event on one line.
pub fn line(event: &Event) -> String {
    let seconds = event.at as f64 / 1e9;
    let line = format!(
        "{:>8} {seconds:>12.6}s {:<18} {} (because of {})",
        event.id,
        event.node,
        describe(&event.kind),
        event.cause
    );
    one_line(&line).into_owned()
}

/// Why an event happened: the causal chain, the effect first, down to the fault behind it. None if the events do not hold it.
pub fn explained(events: &[Event], of: EventId) -> Option<String> {
    let causes = Causes::new(events);
    let (chain, suspect) = causes.explain(of);
    if chain.is_empty() {
        return None;
    }
    let mut out = told(events, &chain);
    if let Some(fault) = suspect {
        out += &format!("the last fault before it:\n{}\n", line(fault));
    }
    for (proof, fault) in causes.also(of) {
        out += &format!("and what else proves it:\n{}\n{}\n", line(proof), line(fault));
    }
    Some(out)
}

/// A chain: what says something in full, runs of mere transport as one line, nothing before the chaos began.
fn told(events: &[Event], chain: &[&Event]) -> String {
    let began = |event: &&Event| matches!(event.kind, EventKind::PhaseBegan { phase: Phase::Chaos });
    let chaos = events.iter().find(began).map_or(0, |event| event.at);
    let (told, before): (Vec<&Event>, Vec<&Event>) = chain.iter().partition(|event| event.at >= chaos);
    let told = if told.is_empty() { chain.to_vec() } else { told };
    let (mut out, mut folded) = (String::new(), Vec::new());
    for (place, event) in told.iter().enumerate() {
        if place > 0 && is_transport(&event.kind) {
            folded.push(*event);
            continue;
        }
        out += &fold(&mut folded);
        out += &format!("{}\n", line(event));
    }
    out += &fold(&mut folded);
    if !before.is_empty() && before.len() < chain.len() {
        let _ = writeln!(out, "{:>8} {} more steps, before the chaos began", "...", before.len());
    }
    out
}

/// Steps that only carry something on.
fn is_transport(kind: &EventKind) -> bool {
    matches!(kind, EventKind::FrameSent(_) | EventKind::FrameDelivered(_)) || kafka::is_transport(kind)
}

fn fold(folded: &mut Vec<&Event>) -> String {
    let text = match folded.as_slice() {
        [] => String::new(),
        [one] => format!("{}\n", line(one)),
        [first, .., last] => {
            let nodes: Set<&str> = folded.iter().map(|event| event.node.as_str()).collect();
            let nodes = nodes.into_iter().collect::<Vec<_>>().join(", ");
            let (from, to) = (last.at as f64 / 1e9, first.at as f64 / 1e9);
            format!("{:>8} {} frames between {nodes}, {from:.6}s to {to:.6}s\n", "...", folded.len())
        }
    };
    folded.clear();
    text
}
