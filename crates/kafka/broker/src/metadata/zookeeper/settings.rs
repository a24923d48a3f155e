//! Settings of topics and brokers that change while brokers run: read and written in ZooKeeper, applied to replicas, made known.
//!
//! Kafka's brokers watch `/config/changes`, where whoever alters settings leaves a note. Ours keep no such watch, which every
//! simulated cluster would pay for with frames at each start: a broker applies what it reads when it is asked to describe
//! a topic's settings, and the broker that altered them asks all others to, until each has answered or is gone.

use std::rc::Rc;
use std::time::Duration;

use trace::{EventId, Name};
use wire::kafka::messages::DescribeConfigsRequest;
use wire::kafka::messages::describe_configs_request::DescribeConfigsResource;
use wire::kafka::{ErrorCode, Request, StrBytes};
use zookeeper::{CreateMode, ZkError};

use super::controller::event::Event;
use super::shared::ZooKeeper;
use super::znodes::{self, Content, TopicConfig};
use crate::config::definitions::catalogue;
use crate::config::milliseconds;
use crate::local::LocalNode;
use crate::metadata::store::{Edit, Own, Owner};
use crate::metadata::view::View;
use crate::request::ApiError;
use crate::rpc::Rpc;
use crate::util::check_topic_name;

/// Reads the settings of a topic or of brokers, and applies them if they are not what is known.
///
/// # Errors
/// If there is no such topic, or ZooKeeper does not answer.
pub async fn read(zookeeper: &ZooKeeper, of: Owner<'_>, cause: EventId) -> Result<Own, ApiError> {
    check(zookeeper, of)?;
    let (own, _, cause) = stored(zookeeper, &znodes::config(of), cause).await?;
    apply(zookeeper, of, &own, cause);
    Ok(own)
}

/// Changes such settings by `edit`, unless they only are to be checked; applies them here and tells the others.
///
/// # Errors
/// If there is no such topic, `edit` refuses, the settings are invalid, or ZooKeeper does not answer.
pub async fn change(
    zookeeper: &ZooKeeper,
    of: Owner<'_>,
    edit: Edit<'_>,
    only_check: bool,
    cause: EventId,
) -> Result<EventId, ApiError> {
    check(zookeeper, of)?;
    let path = znodes::config(of);
    loop {
        let (mut own, version, cause) = stored(zookeeper, &path, cause).await?;
        edit(&mut own)?;
        of.check(&own, &zookeeper.view.settings(), catalogue(false))
            .map_err(|refused| in_zookeepers_words(of, refused))?;
        if only_check {
            return Ok(cause);
        }
        if let Some(cause) = write(zookeeper, &path, &own, version, cause).await? {
            apply(zookeeper, of, &own, cause);
            announce_settings(zookeeper, of, cause);
            return Ok(cause);
        }
    }
}

/// Writes settings where [`stored`] found this version of them, or none. Returns none if another writer was faster: then the change starts
/// again from what is stored now.
pub(super) async fn write(
    zookeeper: &ZooKeeper,
    path: &str,
    own: &Own,
    version: Option<i32>,
    cause: EventId,
) -> Result<Option<EventId>, ApiError> {
    let data = TopicConfig { version: 1, config: own.clone() }.encode();
    let written = match version {
        Some(version) => zookeeper.client.set_data(cause, path, data, version).await.map(|it| it.cause),
        None => zookeeper.client.create(cause, path, data, CreateMode::Persistent).await.map(|it| it.cause),
    };
    match written {
        Ok(cause) => Ok(Some(cause)),
        Err(ZkError::BadVersion | ZkError::NodeExists | ZkError::NoNode) => Ok(None),
        Err(error) => Err(unreachable_zookeeper(error)),
    }
}

/// A broker that keeps its metadata in ZooKeeper names the topic first if a value of its settings is wrong.
fn in_zookeepers_words(of: Owner<'_>, refused: ApiError) -> ApiError {
    let Owner::Topic(topic) = of else { return refused };
    if !refused.message.starts_with("Invalid value") {
        return refused;
    }
    let resource = format!("ConfigResource(type=TOPIC, name='{topic}')");
    ApiError { message: format!("Invalid config value for resource {resource}: {}", refused.message), ..refused }
}

fn check(zookeeper: &ZooKeeper, of: Owner<'_>) -> Result<(), ApiError> {
    match of {
        Owner::Topic(topic) => {
            check_topic_name(topic)?;
            // Kafka's controller gives no text here.
            let is_known = zookeeper.view.cache().topic(topic).is_some();
            if is_known { Ok(()) } else { Err(ErrorCode::UnknownTopicOrPartition.into()) }
        }
        _ => Ok(()),
    }
}

/// Settings as they are stored, and the version of their node if there is one.
pub(super) async fn stored(
    zookeeper: &ZooKeeper,
    path: &str,
    cause: EventId,
) -> Result<(Own, Option<i32>, EventId), ApiError> {
    match zookeeper.client.get_data(cause, path, false).await {
        Ok(reply) => {
            let (data, stat) = reply.value;
            let own = TopicConfig::decode(&data).map(|it| it.config).unwrap_or_default();
            Ok((own, Some(stat.version), reply.cause))
        }
        Err(ZkError::NoNode) => Ok((Own::new(), None, cause)),
        Err(error) => Err(unreachable_zookeeper(error)),
    }
}

pub(super) fn unreachable_zookeeper(error: ZkError) -> ApiError {
    ApiError::new(ErrorCode::UnknownServerError, format!("ZooKeeper: {error:?}"))
}

/// Uses these settings from now on.
fn apply(zookeeper: &ZooKeeper, of: Owner<'_>, own: &Own, cause: EventId) {
    let Owner::Topic(topic) = of else { return zookeeper.applier.apply_broker_settings(of, own.clone(), cause) };
    zookeeper.view.set_own_settings(topic, own.clone());
    if zookeeper.applier.apply_topic_settings(topic, zookeeper.view.parse(own), cause) {
        zookeeper.queue(Event::SettingsChanged { topic: Name::new(topic), cause });
    }
}

/// Asks every other broker to look at what was changed. What concerns one broker is changed by that broker.
fn announce_settings(zookeeper: &ZooKeeper, of: Owner<'_>, cause: EventId) {
    if let Owner::Broker(_) = of {
        return;
    }
    let (kind, name) = of.resource();
    let resource = DescribeConfigsResource::default()
        .with_resource_type(kind)
        .with_resource_name(StrBytes::from_string(name))
        .with_configuration_keys(Some(Vec::new()));
    announce(zookeeper, DescribeConfigsRequest::default().with_resources(vec![resource]).into(), cause);
}

/// Asks every other broker to describe what was changed, and so to look at it.
pub(super) fn announce(zookeeper: &ZooKeeper, request: Request, cause: EventId) {
    let request = Rc::new(request);
    let (local, view) = (&zookeeper.local, &zookeeper.view);
    let others: Vec<i32> = view.cache().alive().keys().copied().filter(|id| *id != local.id).collect();
    for id in others {
        local.host.spawn("config-announcer", send(local.clone(), view.clone(), id, request.clone(), cause));
    }
}

/// Asks one broker, until it answers or is gone: a broker that starts again reads all settings by itself.
async fn send(local: Rc<LocalNode>, view: Rc<View>, id: i32, request: Rc<Request>, cause: EventId) {
    const RETRY: Duration = Duration::from_millis(500);
    let timeout = milliseconds(local.settings.controller_socket_timeout_ms);
    loop {
        let address = view.cache().alive().get(&id).map(|node| node.address);
        let Some(address) = address else { return };
        let mut rpc = Rpc::new(local.host.clone(), format!("broker-{}", local.id), address);
        if rpc.call(cause, &request, timeout).await.is_ok() {
            return;
        }
        local.host.sleep(RETRY).await;
    }
}
