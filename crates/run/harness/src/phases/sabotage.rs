//! Defects that tests add to a run, to prove that its verdict reports them. A test puts their names into `Plan::buggify`.
//! No scenario can, since they are in no catalogue.

use std::time::Duration;

pub use host::DROP_RECORDS;

use crate::context::RunContext;
use crate::topology::nodes_of;

/// Built-in consumers never finish the first record that they begin near the end of chaos.
pub const HANG_CONSUMERS: &str = "sabotage/hang-consumers";
/// Built-in producers stop sending near the end of chaos.
pub const SILENCE_PRODUCERS: &str = "sabotage/silence-producers";
/// The messages that wait in queues near the end of chaos no longer have the bodies that their producers recorded.
pub const CHANGE_BODIES: &str = "sabotage/change-bodies";

/// The time before settle at which the services' defects begin, in nanoseconds.
const LEAD_NS: u64 = 1_000_000_000;
/// A processing time that is longer than any run.
const HANG_TIME: Duration = Duration::from_secs(365 * 86_400);

/// Waits until the plan's defects of services are due, and starts them. Returns at once if it has none.
pub(crate) async fn start_when_due(RunContext { world, plan, state, .. }: &RunContext) {
    let has = |name: &str| plan.buggify.iter().any(|it| it == name);
    let hangs = has(HANG_CONSUMERS);
    let is_silent = has(SILENCE_PRODUCERS);
    let changes_bodies = has(CHANGE_BODIES);
    if !hangs && !is_silent && !changes_bodies {
        return;
    }
    world.sleep_until(plan.phases.settle_starts().nanos().saturating_sub(LEAD_NS)).await;
    state.stop_producing.set(is_silent);
    if changes_bodies {
        state.body_hashes.borrow_mut().values_mut().for_each(|hash| *hash = !*hash);
    }
    let nodes = plan.consumers.iter().filter(|_| hangs).flat_map(|it| nodes_of(plan, &it.name));
    state.processing_times.borrow_mut().extend(nodes.map(|node| (node, HANG_TIME)));
}
