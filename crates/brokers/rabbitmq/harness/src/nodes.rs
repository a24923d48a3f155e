//! Registers, starts and restarts the nodes of a RabbitMQ cluster and its services.

use std::rc::Rc;

use harness::context::{RunContext, SharedState};
use host::{Address, Host, LocalBoxFuture};
use plan::{Plan, QueueType};
use queue_harness::nodes::Role;
use rabbitmq_broker::{
    Config, ConfigError, DISTRIBUTION_PORT, Flaws, MANAGEMENT_PORT, Ports, StartOptions, User, Version,
    check_definitions,
};
use trace::broker_name;

use super::auditor::audit;
use super::consumer::consume;
use super::producer::produce;
use super::setup::declare_all;

/// Registers the brokers without starting them. A setting that a broker refuses becomes the run's setup error.
pub fn add_cluster(RunContext { world, plan, state, shutdowns, .. }: &RunContext) {
    for id in 1..=plan.machines().brokers {
        let (name, shutdowns) = (broker_name(id as i32), shutdowns.clone());
        let config = config(plan, id).map_err(|error| error.to_string());
        let config = config.and_then(|config| Ok((start_options(plan, &config)?, config)));
        if let Err(error) = &config {
            state.setup_error.replace(Some(format!("{name}: {error}")));
        }
        world.add_node(name, move |host| match config.clone() {
            Ok((options, config)) => {
                rabbitmq_broker::run_broker(host, config, options, shutdowns.clone().wait_for_request(name))
            }
            Err(_) => Box::pin(async move { host.exit(host.started()) }),
        });
    }
}

fn config(plan: &Plan, id: u32) -> Result<Config, ConfigError> {
    let peers = (1..=plan.machines().brokers as i32).map(|id| (id, Address::new(broker_name(id), DISTRIBUTION_PORT)));
    let version = if plan.queueing().is_rabbitmq_3() { Version::V3_10 } else { Version::V4_2 };
    let mut config = Config::new(id as i32, peers.collect(), version);
    config.is_default_vhost_root = true;
    config.flaws = Flaws::parse(plan.machines().flaws.iter().map(String::as_str))
        .unwrap_or_else(|error| panic!("unknown flaw in a validated scenario: {error}"));
    plan.machines().broker_settings(id).iter().try_for_each(|(key, value)| config.set(key, value))?;
    let queues = plan.declared_topology().queues;
    let mirrored = queues.iter().filter(|queue| queue.queue_type == QueueType::Mirrored);
    let patterns: Vec<_> = mirrored.map(|queue| format!("^{}$", queue.name.replace('.', "\\."))).collect();
    if !patterns.is_empty() {
        config.set("ha_policy.pattern", &patterns.join("|"))?;
    }
    Ok(config)
}

fn start_options(plan: &Plan, config: &Config) -> Result<StartOptions, String> {
    let mut options = StartOptions {
        management_port: Some(MANAGEMENT_PORT),
        advertised: plan.machines().tls.then_some(Ports::new(5671, 15671, true)),
        ..StartOptions::default()
    };
    if !plan.users.is_empty() {
        let users = plan.users.iter().map(|user| User::administrator(&user.name, &user.password)).collect();
        let given: Vec<&str> = plan.machines().config.given().map(|(key, _)| key).collect();
        options.replace_default_user(users, &config.settings, &given);
    }
    if !plan.definitions().is_empty() {
        let checked = check_definitions(&plan.definitions().content, config, &options);
        checked.map_err(|reason| format!("cannot import the definitions: {reason}"))?;
        options.definitions = Some(plan.definitions().for_brokers().into());
    }
    Ok(options)
}

/// Runs one process of a service, the setup node or the auditor.
pub fn run_role(host: Host, plan: Rc<Plan>, state: SharedState, role: Role) -> LocalBoxFuture<()> {
    Box::pin(async move {
        match role {
            Role::Producer(index, instance) => produce(host, &plan, (&plan.producers[index], instance), &state).await,
            Role::Consumer(index, instance, stop) => {
                consume(host, &plan, (&plan.consumers[index], instance), &state, stop).await
            }
            Role::Setup => declare_all(host, &plan, &state).await,
            Role::Auditor => audit(host, &plan).await,
        }
    })
}
