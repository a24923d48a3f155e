//! Registers and starts the nodes beside the cluster, and restarts the cluster's nodes.

use std::rc::Rc;

use host::{Host, LocalBoxFuture};
use scenario::Plan;
use trace::{EventId, Name};

use super::audit::AUDITOR;
use crate::judge::Judge;
use crate::run_state::{RunContext, SharedState};

/// The name of the node that creates the queues.
const SETUP: &str = "setup";
/// The interval at which the supervisor looks for nodes that exited, in nanoseconds.
const SUPERVISOR_INTERVAL_NS: u64 = 100_000_000;

/// The job of a node beside the cluster. A service is given by its index in the plan and the number of its node.
pub enum Role {
    Producer(usize, u32),
    /// The future yields the request to shut down.
    Consumer(usize, u32, LocalBoxFuture<EventId>),
    Setup,
    Auditor,
}

/// Runs one process of a node beside the cluster.
pub type Program = fn(Host, Rc<Plan>, SharedState, Role) -> LocalBoxFuture<()>;

/// Registers the services, the setup node and the auditor without starting them. Their order is part of the fingerprint.
pub fn add_services(run: &RunContext, program: Program) {
    let add_node = |node: Name, role: Box<dyn Fn() -> Role>| {
        let (plan, state) = (run.plan.clone(), run.state.clone());
        run.world.add_node(node, move |host| program(host, plan.clone(), state.clone(), role()));
    };
    let nodes_of =
        |service: &str| run.plan.group(service).unwrap_or_default().into_iter().map(|node| Name::new(&node)).zip(0..);
    for (index, producer) in
        run.plan.producers.iter().enumerate().filter(|(_, it)| run.plan.program(&it.name).is_none())
    {
        for (node, instance) in nodes_of(&producer.name) {
            add_node(node, Box::new(move || Role::Producer(index, instance)));
        }
    }
    for (index, consumer) in
        run.plan.consumers.iter().enumerate().filter(|(_, it)| run.plan.program(&it.name).is_none())
    {
        for (node, instance) in nodes_of(&consumer.name) {
            let shutdowns = run.shutdowns.clone();
            let role = move || Role::Consumer(index, instance, Box::pin(shutdowns.clone().wait_for_request(node)));
            add_node(node, Box::new(role));
        }
    }
    add_node(Name::new(SETUP), Box::new(|| Role::Setup));
    add_node(Name::new(AUDITOR), Box::new(|| Role::Auditor));
}

/// Starts the services and the setup node, which retries until the cluster serves it.
pub fn start_services(RunContext { world, plan, state, .. }: &RunContext, cause: EventId) {
    for node in plan.clients().flat_map(|(client, _)| plan.first_nodes(client)) {
        world.start(&node, cause);
    }
    if state.setup_error.borrow().is_none() {
        world.start(SETUP, cause);
    }
}

/// Restarts a node of the cluster whenever it has exited on a fatal error, as an init system would, if the plan has `restart`.
pub fn supervise(run: &RunContext, judge: &Judge, node: Name) {
    let (world, judge) = (run.world.clone(), judge.clone());
    let Some(delay) = run.plan.cluster.restart else { return };
    run.world.spawn(async move {
        let fatal_error = || (!world.is_up(node)).then(|| judge.view(|view| view.history.fatal_error(node))).flatten();
        loop {
            world.sleep(SUPERVISOR_INTERVAL_NS).await;
            if let Some(error) = fatal_error() {
                world.sleep(delay.nanos()).await;
                // The end of a fault may have started the node already.
                if fatal_error() == Some(error) {
                    world.start(node, error);
                }
            }
        }
    });
}
