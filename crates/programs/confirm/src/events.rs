//! Extracts from the trace of the simulated run what the real run must repeat.

use sorted::{Map, Set};
use trace::{Event, EventKind, Name, Phase, StopReason};

/// The events before the first fault could fire.
pub fn warmup(events: &[Event]) -> &[Event] {
    events.split(|event| event.kind == EventKind::PhaseBegan { phase: Phase::Chaos }).next().unwrap_or_default()
}

/// The time at which each node first started, in nanoseconds.
pub fn first_starts(events: &[Event]) -> Map<Name, u64> {
    let starts = events.iter().filter(|event| event.kind == EventKind::NodeStarted { incarnation: 0 });
    starts.map(|event| (event.node, event.at)).collect()
}

/// The nodes and incarnations that exited by themselves, as a broker does at the end of a shutdown.
pub fn clean_exits(events: &[Event]) -> Set<(Name, u32)> {
    let (mut incarnations, mut exits) = (Map::new(), Set::new());
    for event in events {
        match event.kind {
            EventKind::NodeStarted { incarnation } => _ = incarnations.insert(event.node, incarnation),
            EventKind::NodeStopped { reason: StopReason::Exit } => {
                exits.extend(incarnations.get(&event.node).map(|incarnation| (event.node, *incarnation)));
            }
            _ => {}
        }
    }
    exits
}
