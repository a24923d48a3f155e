//! Starts and stops the services of a run on a queue broker.

use std::time::Duration;

use harness::context::{RunContext, RunState, SETUP_POLL_INTERVAL};
use harness::judge::Judge;
use harness::topology::nodes_of;
use host::Host;
use plan::{Plan, Producer};
use program_harness::was_declared;
use trace::EventId;

/// The delay between a broken connection and the attempt on the next broker.
pub const RECONNECT_DELAY: Duration = Duration::from_millis(300);
/// The delay before a channel, link or subscription that the broker has ended is replaced.
pub const REOPEN_DELAY: Duration = Duration::from_secs(1);
/// The time for the TCP and AMQP handshakes together, unless a service imitates a client with other timeouts.
pub const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// The time that a producer waits for consumers to declare their queues.
const OWNER_TIMEOUT: Duration = Duration::from_secs(5);
/// The time that consumers have to finish their work before the final read, in nanoseconds.
const STOP_TIMEOUT_NS: u64 = 30_000_000_000;

/// Waits until each queue with an owner has been declared once, so that a run does not begin with unroutable messages.
pub async fn wait_for_owned_queues(host: &Host, plan: &Plan, state: &RunState) {
    let deadline = host.now() + OWNER_TIMEOUT;
    let is_added_later = |queue: &str| plan.queueing().subscriptions.get(queue).is_some_and(|it| it.is_added);
    let owned = plan.queueing().queues.iter().filter(|queue| queue.owner.is_some() && !is_added_later(&queue.name));
    while host.now() < deadline && owned.clone().any(|queue| !state.created_topics.borrow().contains(&queue.name)) {
        host.sleep(SETUP_POLL_INTERVAL).await;
    }
}

/// Waits until a program has declared the producer's queue, if the scenario leaves that to one.
pub async fn wait_for_undeclared_queue(host: &Host, plan: &Plan, state: &RunState, producer: &Producer) {
    let is_direct = producer.publisher.as_ref().is_some_and(|it| it.exchange.is_empty());
    while is_direct
        && plan.undeclared.contains(&producer.topic)
        && !state.created_topics.borrow().contains(&producer.topic)
    {
        host.sleep(SETUP_POLL_INTERVAL).await;
    }
}

/// Notes each queue that the scenario leaves to programs, as soon as one has declared it.
pub(crate) async fn watch_undeclared_queues(run: RunContext, judge: Judge) {
    let mut waiting = run.plan.undeclared.clone();
    while !waiting.is_empty() {
        run.world.sleep(SETUP_POLL_INTERVAL.as_nanos() as u64).await;
        let declared = waiting.extract_if(.., |name| judge.view(|view| was_declared(view.state, name)));
        run.state.created_topics.borrow_mut().extend(declared);
    }
}

/// Kills the producers and shuts the consumers down. A killed consumer would lose what it got without acknowledgements.
pub(crate) async fn stop_services(run: &RunContext, cause: EventId) {
    let RunContext { world, plan, state, shutdowns, .. } = run;
    state.services_stopped.set(true);
    let nodes = nodes_of(plan, "clients");
    for node in &nodes {
        if !shutdowns.request(*node, cause) {
            world.kill(*node, cause);
        }
    }
    run.wait_until_down(&nodes, STOP_TIMEOUT_NS).await;
    for node in nodes {
        world.kill(node, cause);
    }
}
