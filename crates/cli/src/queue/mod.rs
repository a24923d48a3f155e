//! Prints the parts of plans, states and results that only queue brokers have.

mod plan;
mod state;

pub use self::plan::print_topology;
pub use self::state::{print_queues, retain_node};

/// Whether these events are from a run on a queue broker.
pub fn has_queues(events: &[trace::Event]) -> bool {
    events.iter().any(|event| matches!(event.kind, trace::queue_events!()))
}
