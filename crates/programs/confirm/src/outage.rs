//! Measures how broker restarts affect a run. A real broker takes seconds to start, more on a busy machine, while a simulated
//! one starts at once.

use sorted::{Map, Set};
use trace::{Event, EventKind, Name, Phase, broker_id};

/// The beginning and the end of an outage, in nanoseconds.
pub type Interval = (u64, u64);

/// The maximum delay, relative to a producer, with which the observer sees that a broker is serving, in nanoseconds.
const OBSERVER_DELAY: u64 = 2_000_000_000;

/// The longest broker startup during an outage, in seconds. A startup begins with the broker's process, or when a standby gets the
/// lock of a shared store. It lasts until the broker's first event that `is_serving` accepts.
pub fn startup_seconds(events: &[Event], outage: Option<Interval>, is_serving: fn(&EventKind) -> bool) -> f64 {
    let Some((from, to)) = outage else { return 0.0 };
    let (mut starting, mut longest) = (Map::new(), 0);
    for event in events.iter().filter(|event| (from..=to + OBSERVER_DELAY).contains(&event.at)) {
        match event.kind {
            EventKind::NodeStarted { .. } => _ = starting.insert(event.node, event.at),
            EventKind::StoreLockChanged { holder, held: true, .. } if !starting.contains_key(&holder) => {
                starting.insert(holder, event.at);
            }
            ref kind if is_serving(kind) => {
                let started = starting.remove(&event.node).unwrap_or(to);
                longest = longest.max(event.at.min(to).saturating_sub(started));
            }
            _ => {}
        }
    }
    longest as f64 / 1e9
}

/// A broker that was still restarting when the next fault began, the next broker stopped, or the verify phase began.
pub fn late_broker(events: &[Event], is_serving: fn(&EventKind) -> bool) -> Option<Name> {
    let mut starting = Set::new();
    for event in events {
        let is_broker = || broker_id(event.node).is_some();
        let is_next_step = match event.kind {
            EventKind::NodeStarted { incarnation: 1.. } if is_broker() => {
                starting.insert(event.node);
                false
            }
            ref kind if is_serving(kind) => {
                starting.remove(&event.node);
                false
            }
            EventKind::NodeStopped { .. } => is_broker(),
            EventKind::FaultBegan { .. } | EventKind::PhaseBegan { phase: Phase::Verify } => true,
            _ => false,
        };
        if is_next_step && !starting.is_empty() {
            return starting.iter().next().copied();
        }
    }
    None
}
