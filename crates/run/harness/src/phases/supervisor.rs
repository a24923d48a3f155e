//! Restarts services that exited on a fatal error, and programs that exited, as an init system would.

use plan::{Consumer, Plan};
use trace::{EventId, Name};

use crate::component::Components;
use crate::context::RunContext;
use crate::topology::nodes_of;

/// Ensures that the old process has exited before the restart.
const MIN_RESTART_DELAY_NS: u64 = 1_000_000;

/// Starts the supervisor if the run has services that can be restarted.
pub(crate) fn start(run: &RunContext, components: &Components) {
    let RunContext { world, plan, user_services, .. } = run;
    let has_restartable_consumer = plan.consumers.iter().any(|consumer| consumer.restart.is_some());
    let has_transactions = plan.producers.iter().any(|producer| producer.transactions.is_some());
    let has_user_code = plan.has_processes() || !user_services.services.is_empty();
    if has_restartable_consumer || has_transactions || has_user_code {
        world.spawn(supervise(run.clone(), components.clone()));
    }
}

async fn supervise(run: RunContext, components: Components) {
    loop {
        run.state.node_failed.notified().await;
        for node in run.state.failed_nodes.take() {
            let is_user_service = run.user_services.services.keys().any(|it| belongs_to(&run.plan, node, it));
            if let Some(after) = restart_delay_ns(&run.plan, node, is_user_service) {
                run.world.spawn(restart(run.clone(), components.clone(), node, after, is_user_service));
            }
        }
    }
}

async fn restart(run: RunContext, components: Components, node: Name, after_ns: u64, is_user_service: bool) {
    let RunContext { world, plan, state, .. } = &run;
    world.sleep(after_ns.max(MIN_RESTART_DELAY_NS)).await;
    // A user's producer does not read `stop_producing`.
    let is_stopped_producer = is_user_service
        && state.stop_producing.get()
        && plan.producers.iter().any(|producer| belongs_to(plan, node, &producer.name));
    let is_done = is_stopped_producer || state.services_stopped.get() || components.node_control().is_done(&run, node);
    // A fault may have started the node already.
    if !world.is_up(node) && !is_done {
        world.start(node, EventId::ROOT);
    }
}

fn belongs_to(plan: &Plan, node: Name, service: &str) -> bool {
    nodes_of(plan, service).contains(&node)
}

/// The delay before a node is restarted, or `None` if it stays down.
fn restart_delay_ns(plan: &Plan, node: Name, is_user_service: bool) -> Option<u64> {
    if let Some(program) = plan.all_programs().find(|program| belongs_to(plan, node, &program.service)) {
        return Some(program.restart.nanos());
    }
    match plan.consumers.iter().find(|consumer| belongs_to(plan, node, &consumer.name)) {
        Some(consumer) => Some(consumer.restart.or(is_user_service.then_some(Consumer::RESTART))?.nanos()),
        None => Some(Consumer::RESTART.nanos()),
    }
}
