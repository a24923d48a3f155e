//! Registers, starts and restarts the nodes of a RabbitMQ cluster and its services.

use std::rc::Rc;

use host::{Address, Host, LocalBoxFuture};
use rabbitmq_broker::{Config, ConfigError, DISTRIBUTION_PORT, Flaws, Version};
use scenario::{Plan, QueueType};
use trace::{EventId, Name, broker_name};

use super::auditor::{AUDITOR, audit};
use super::consumer::consume;
use super::producer::produce;
use super::setup::{SETUP, declare_all};
use crate::judge::Judge;
use crate::run_state::{RunContext, SharedState};

/// The interval at which the supervisor looks for brokers that exited, in nanoseconds.
const SUPERVISOR_INTERVAL_NS: u64 = 100_000_000;

/// Registers the brokers without starting them. A setting that a broker refuses becomes the run's setup error.
pub fn add_cluster(RunContext { world, plan, state, shutdowns, .. }: &RunContext) {
    for id in 1..=plan.cluster.brokers {
        let (name, shutdowns, config) = (broker_name(id as i32), shutdowns.clone(), config(plan, id));
        if let Err(error) = &config {
            state.setup_error.replace(Some(format!("{name}: {error}")));
        }
        world.add_node(name, move |host| match config.clone() {
            Ok(config) => rabbitmq_broker::run_broker_until(host, config, shutdowns.clone().wait_for_request(name)),
            Err(_) => Box::pin(async move { host.exit(host.started()) }),
        });
    }
}

fn config(plan: &Plan, id: u32) -> Result<Config, ConfigError> {
    let peers = (1..=plan.cluster.brokers as i32).map(|id| (id, Address::new(broker_name(id), DISTRIBUTION_PORT)));
    let version = if plan.queueing.is_rabbitmq_3() { Version::V3_10 } else { Version::V4_2 };
    let mut config = Config::new(id as i32, peers.collect(), version);
    config.flaws = Flaws::parse(plan.cluster.flaws.iter().map(String::as_str))
        .unwrap_or_else(|error| panic!("unknown flaw in a validated scenario: {error}"));
    plan.cluster.broker_settings(id).iter().try_for_each(|(key, value)| config.set(key, value))?;
    let mirrored = plan.queueing.queues.iter().filter(|queue| queue.queue_type == QueueType::Mirrored);
    let patterns: Vec<_> = mirrored.map(|queue| format!("^{}$", queue.name.replace('.', "\\."))).collect();
    if !patterns.is_empty() {
        config.set("ha_policy.pattern", &patterns.join("|"))?;
    }
    Ok(config)
}

/// Registers the services, the setup node and the auditor without starting them. Their order is part of the fingerprint.
pub fn add_services(run: &RunContext) {
    let nodes_of =
        |service: &str| run.plan.group(service).unwrap_or_default().into_iter().map(|node| Name::new(&node)).zip(0..);
    for (index, producer) in run.plan.producers.iter().enumerate() {
        for (node, instance) in nodes_of(&producer.name) {
            add_node(run, node, move |host, plan, state| {
                Box::pin(async move { produce(host, &plan, &plan.producers[index], instance, &state).await })
            });
        }
    }
    for (index, consumer) in run.plan.consumers.iter().enumerate() {
        for (node, instance) in nodes_of(&consumer.name) {
            let shutdowns = run.shutdowns.clone();
            add_node(run, node, move |host, plan, state| {
                let stop = shutdowns.clone().wait_for_request(node);
                Box::pin(async move { consume(host, &plan, (&plan.consumers[index], instance), &state, stop).await })
            });
        }
    }
    add_node(run, Name::new(SETUP), |host, plan, state| {
        Box::pin(async move { declare_all(host, &plan, &state).await })
    });
    add_node(run, Name::new(AUDITOR), |host, plan, _| Box::pin(async move { audit(host, &plan).await }));
}

fn add_node(run: &RunContext, node: Name, start: impl Fn(Host, Rc<Plan>, SharedState) -> LocalBoxFuture<()> + 'static) {
    let (plan, state) = (run.plan.clone(), run.state.clone());
    run.world.add_node(node, move |host| start(host, plan.clone(), state.clone()));
}

/// Starts all nodes but the auditor. The setup node retries until the brokers have formed their cluster.
pub fn boot(run: &RunContext, judge: &Judge, cause: EventId) {
    let RunContext { world, plan, state, .. } = run;
    let brokers = (1..=plan.cluster.brokers as i32).map(broker_name);
    for broker in brokers.clone() {
        world.start(broker, cause);
    }
    for node in plan.clients().flat_map(|(client, _)| plan.first_nodes(client)) {
        world.start(&node, cause);
    }
    if state.setup_error.borrow().is_none() {
        world.start(SETUP, cause);
    }
    if let Some(delay) = plan.cluster.restart {
        brokers.for_each(|broker| world.spawn(supervise(run.clone(), judge.clone(), broker, delay.nanos())));
    }
}

/// Restarts a broker whenever it has exited on a fatal error, as an init system would.
async fn supervise(RunContext { world, .. }: RunContext, judge: Judge, broker: Name, delay_ns: u64) {
    let fatal_error = || (!world.is_up(broker)).then(|| judge.view(|view| view.history.fatal_error(broker))).flatten();
    loop {
        world.sleep(SUPERVISOR_INTERVAL_NS).await;
        if let Some(error) = fatal_error() {
            world.sleep(delay_ns).await;
            // The end of a fault may have started the broker already.
            if fatal_error() == Some(error) {
                world.start(broker, error);
            }
        }
    }
}
