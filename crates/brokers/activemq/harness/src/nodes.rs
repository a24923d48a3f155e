//! Registers and starts the store, the brokers and the services.

use std::rc::Rc;

use activemq_broker::{Config, ConfigError, Flaws, OPENWIRE_PORT, STOMP_PORT};
use activemq_store::{STORE_NODE, STORE_PORT, StoreConfig};
use harness::context::{RunContext, SharedState};
use harness::judge::Judge;
use host::{Address, Host, LocalBoxFuture};
use plan::Plan;
use queue_harness::nodes::{Role, supervise};
use trace::{BrokerList, EventId, Name, broker_name};

use super::auditor::audit;
use super::consumer::consume;
use super::native;
use super::producer::produce;
use super::setup::create_destinations;

/// The time that the store has to open its port, and the interval at which the start of the primary is checked, in nanoseconds.
const BOOT_STEP_NS: u64 = 50_000_000;

/// Registers the store and the brokers without starting them. A setting that a broker refuses becomes the run's setup error.
pub fn add_cluster(RunContext { world, plan, state, shutdowns, .. }: &RunContext) {
    world.add_node(STORE_NODE, |host| activemq_store::run_store(host, StoreConfig::default()));
    for id in 1..=plan.machines().brokers {
        let (name, shutdowns, config) = (broker_name(id as i32), shutdowns.clone(), config(plan, id));
        if let Err(error) = &config {
            state.setup_error.replace(Some(format!("{name}: {error}")));
        }
        world.add_node(name, move |host| match config.clone() {
            Ok(config) => activemq_broker::run_broker(host, config, shutdowns.clone().wait_for_request(name)),
            Err(_) => Box::pin(async move { host.exit(host.started()) }),
        });
    }
}

const STORE_LIMIT: &str = "storeUsage.limit";

fn config(plan: &Plan, id: u32) -> Result<Config, ConfigError> {
    let mut config =
        Config::new(BrokerList::new(1..=plan.machines().brokers as i32), Address::new(STORE_NODE, STORE_PORT));
    config.flaws = flaws(plan);
    (config.openwire_port, config.stomp_port) = (Some(OPENWIRE_PORT), Some(STOMP_PORT));
    plan.users.iter().for_each(|user| config.add_user(&user.name, &user.password));
    plan.machines().broker_settings(id).iter().try_for_each(|(key, value)| config.set(key, value))?;
    // ActiveMQ lowers a limit that is above the free space of its disk (`BrokerService.checkUsageLimit`). That space is
    // taken to be 95% of the disk, so that the journal has room for acknowledgements.
    if let Some(size) = plan.disk.size {
        let limit = plan.machines().broker_config(id).integer(STORE_LIMIT).unsigned_abs().min(size.0 / 100 * 95);
        config.set(STORE_LIMIT, &limit.to_string())?;
    }
    Ok(config)
}

pub fn flaws(plan: &Plan) -> Flaws {
    Flaws::parse(plan.machines().flaws.iter().map(String::as_str))
        .unwrap_or_else(|error| panic!("unknown flaw in a validated scenario: {error}"))
}

/// Runs one process of a service, the setup node or the auditor.
pub fn run_role(host: Host, plan: Rc<Plan>, state: SharedState, role: Role) -> LocalBoxFuture<()> {
    Box::pin(async move {
        match role {
            Role::Producer(index, instance) => {
                let node = (&plan.producers[index], instance);
                if node.0.activemq_client.is_native() {
                    Box::pin(native::produce(host, &plan, node, &state)).await
                } else {
                    produce(host, &plan, node, &state).await
                }
            }
            Role::Consumer(index, instance, stop) => {
                let node = (&plan.consumers[index], instance);
                if node.0.activemq_client.is_native() {
                    Box::pin(native::consume(host, &plan, node, &state, stop)).await
                } else {
                    consume(host, &plan, node, &state, stop).await
                }
            }
            Role::Setup => create_destinations(host, &plan, &state).await,
            Role::Auditor => audit(host, &plan).await,
        }
    })
}

/// Sleeps for one step, but not beyond the warm-up, at whose end all nodes run.
async fn pause(RunContext { world, plan, .. }: &RunContext) {
    world.sleep_until(plan.phases.chaos_starts().nanos().min(world.now_ns() + BOOT_STEP_NS)).await;
}

/// Starts the store and broker-1.
pub async fn start_primary(run: &RunContext, cause: EventId) {
    run.world.start(STORE_NODE, cause);
    pause(run).await;
    run.world.start(broker_name(1), cause);
}

/// Starts the other brokers once broker-1 has served the setup node, so that broker-1 is the first primary under every schedule.
pub async fn start_standbys(run: &RunContext, judge: &Judge, cause: EventId) {
    let RunContext { world, plan, state, .. } = run;
    let brokers = (1..=plan.machines().brokers as i32).map(broker_name);
    while state.topics_ready.get().is_none() && world.now_ns() < plan.phases.chaos_starts().nanos() {
        pause(run).await;
    }
    for standby in brokers.clone().skip(1) {
        world.start(standby, cause);
    }
    brokers.chain([Name::new(STORE_NODE)]).for_each(|node| supervise(run, judge, node));
}
