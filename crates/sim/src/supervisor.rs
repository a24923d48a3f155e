//! Restarts services that exited on a fatal error, and programs that exited, as an init system would.

use std::rc::Rc;

use host::World;
use scenario::Plan;
use trace::{EventId, Name};

use crate::run_state::SharedState;

/// Ensures that the old process has exited before the restart.
const MIN_RESTART_DELAY_NS: u64 = 1_000_000;

/// Starts the supervisor if the plan has services that can be restarted.
pub fn start(world: &World, plan: &Rc<Plan>, state: &SharedState) {
    let has_restartable_consumer = plan.consumers.iter().any(|consumer| consumer.restart.is_some());
    let has_transactions = plan.producers.iter().any(|producer| producer.transactions.is_some());
    if has_restartable_consumer || has_transactions || !plan.programs.is_empty() {
        world.spawn(supervise(world.clone(), plan.clone(), state.clone()));
    }
}

async fn supervise(world: World, plan: Rc<Plan>, state: SharedState) {
    loop {
        state.node_failed.notified().await;
        for node in state.failed_nodes.take() {
            if let Some(after) = restart_delay_ns(&plan, node) {
                let (task_world, state) = (world.clone(), state.clone());
                world.spawn(async move {
                    task_world.sleep(after.max(MIN_RESTART_DELAY_NS)).await;
                    // A fault may have started the node already.
                    if !task_world.is_up(node) && !state.services_stopped.get() && !state.programs.is_done(node, &state)
                    {
                        task_world.start(node, EventId::ROOT);
                    }
                });
            }
        }
    }
}

/// The delay before a node is restarted, or `None` if it stays down.
fn restart_delay_ns(plan: &Plan, node: Name) -> Option<u64> {
    let belongs_to = |service: &str| plan.group(service).unwrap_or_default().iter().any(|name| name == node.as_str());
    if let Some(program) = plan.programs.iter().find(|program| belongs_to(&program.service)) {
        return Some(program.restart.nanos());
    }
    match plan.consumers.iter().find(|consumer| belongs_to(&consumer.name)) {
        Some(consumer) => Some(consumer.restart?.nanos()),
        None => Some(scenario::Consumer::RESTART.nanos()),
    }
}
