//! Starts the real cluster before the run's clock starts, and brings it to the state that the simulated one reaches at
//! once.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use original::kafka::connection::{DEBUGGING_REPLICA_ID, LATEST_TIMESTAMP, Requests, text, topic_name};
use original::kafka::version;
use trace::{Name, Partition};
use wire::kafka::messages::create_topics_request::{CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig};
use wire::kafka::messages::{CreateTopicsRequest, MetadataResponse};
use wire::kafka::{BrokerId, Response};

use super::connection::Connection;
use super::launcher::Launcher;
use super::properties::Role;
use super::release::Kafka;
use crate::error::ConfirmError;
use crate::machines::Machines;
use crate::machines::network::Network;
use crate::plan::RealPlan;
use crate::plan::kafka::InternalTopic;
use crate::startup::Startup;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// Formats the directories, starts all processes, waits until they serve, and creates the internal topics.
///
/// # Errors
/// If a process ends, or a step takes too long.
pub fn start(
    real: &RealPlan,
    kafka: &Kafka,
    data: &Path,
    progress: &dyn Fn(&str),
) -> Result<(Machines, Network), ConfirmError> {
    let plan = &real.plan;
    let names = |roles: &[Role]| roles.iter().map(|role| role.name()).collect::<Vec<_>>();
    let roles = Role::all(plan);
    let (all, is_kraft) = (names(&roles), plan.quorum().controllers > 0);
    let network = Network::new(&all)?;
    let launcher = Arc::new(Launcher::new(kafka.clone(), plan, data, &network.hosts())?);
    let machines = Machines::new(launcher.clone(), data, real.fsync_shim.clone(), &network);
    let startup = Startup::new(&machines, real, &kafka.version, progress);
    if is_kraft {
        let options = version::format_options(plan, kafka);
        all.iter().try_for_each(|name| machines.spawn(name, launcher.format_command(name, &options)))?;
        startup.wait("formatting", &all, |name| Ok(machines.has_ended(name)))?;
        if let Some(failed) = all.iter().find(|name| !machines.has_succeeded(name)) {
            return Err(machines.not_started(failed));
        }
    }
    // With ZooKeeper the first broker starts alone, so that it becomes the controller, as in the simulation.
    let stage = |role: &Role| match role {
        Role::ZooKeeper(_) | Role::Controller(_) => 0,
        Role::Broker(1) if !is_kraft => 1,
        Role::Broker(_) => 2,
    };
    for group in roles.chunk_by(|a, b| stage(a) == stage(b)).map(names) {
        group.iter().try_for_each(|name| machines.start(name))?;
        startup.wait_for_running("starting", &group, |name| machines.is_listening(name))?;
    }
    prepare_brokers(&startup, &machines, real)?;
    startup.finish(&all)?;
    Ok((machines, network))
}

/// Waits until each broker knows all brokers and has its replicas of the internal topics.
fn prepare_brokers(startup: &Startup<'_>, machines: &Machines, real: &RealPlan) -> Result<(), ConfirmError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let brokers = real.plan.group("brokers").unwrap_or_default();
    let connect = async |name: &str| Connection::open(machines.socket(name)?, REQUEST_TIMEOUT).await;
    let metadata = |name: &str| runtime.block_on(async { connect(name).await?.metadata().await });
    let knows_all_brokers = |it: MetadataResponse| it.brokers.len() == brokers.len() && it.controller_id.0 > 0;
    startup.wait_for_running("registering", &brokers, |name| metadata(name).is_some_and(knows_all_brokers))?;
    for topic in &real.internal_topics {
        let is_served = |name: &str| {
            let Some(metadata) = metadata(name) else { return false };
            if metadata.topics.iter().all(|it| it.name != Some(topic_name(topic.name))) {
                let controller = trace::broker_name(metadata.controller_id.0);
                // The next poll shows whether it worked.
                runtime.block_on(async { create(connect(controller.as_str()).await?, topic).await });
                return false;
            }
            runtime.block_on(async { has_logs(connect(name).await?, name, topic).await }) == Some(true)
        };
        startup.wait_for_running(&format!("creating {} on", topic.name), &brokers, is_served)?;
    }
    Ok(())
}

/// Whether a broker has created all its logs of the topic. Its metadata lists the topic long before that.
async fn has_logs(mut connection: Connection, broker: &str, topic: &InternalTopic) -> Option<bool> {
    let id = trace::broker_id(Name::new(broker))? as u32;
    let local_partitions = topic.assignment.iter().zip(0..).filter(|(replicas, _)| replicas.contains(&id));
    let local_partitions: Vec<Partition> =
        local_partitions.map(|(_, index)| Partition::new(topic.name, index)).collect();
    let response = connection.list_offsets(DEBUGGING_REPLICA_ID, &local_partitions, LATEST_TIMESTAMP).await?;
    Some(response.topics.iter().flat_map(|topic| &topic.partitions).all(|partition| partition.error_code == 0))
}

async fn create(mut controller: Connection, topic: &InternalTopic) -> Option<Response> {
    let assignments = topic.assignment.iter().zip(0..).map(|(replicas, index)| {
        let replicas = replicas.iter().map(|id| BrokerId(*id as i32)).collect();
        CreatableReplicaAssignment::default().with_partition_index(index).with_broker_ids(replicas)
    });
    let configs = topic.configs.iter();
    let configs = configs
        .map(|(name, value)| CreatableTopicConfig::default().with_name(text(name)).with_value(Some(text(value))));
    let creatable = CreatableTopic::default()
        .with_name(topic_name(topic.name))
        .with_num_partitions(-1)
        .with_replication_factor(-1)
        .with_assignments(assignments.collect())
        .with_configs(configs.collect());
    let timeout_ms = REQUEST_TIMEOUT.as_millis() as i32;
    controller.call(5, CreateTopicsRequest::default().with_topics(vec![creatable]).with_timeout_ms(timeout_ms)).await
}
