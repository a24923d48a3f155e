//! Creates a topic with the requests of an ordinary client.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use wire::kafka::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use wire::kafka::messages::metadata_request::MetadataRequestTopic;
use wire::kafka::messages::{CreateTopicsRequest, MetadataRequest};
use wire::kafka::{ErrorCode, Request, Response, StrBytes, TopicName};

use super::probe::connection::call;
use crate::control::api::TopicRequest;
use crate::{Layout, Node};

/// Shorter than the time for which the control API waits for a response.
const TIMEOUT: Duration = Duration::from_secs(20);
const RETRY_DELAY: Duration = Duration::from_millis(20);
/// The replication factor of a topic whose request has none, if there are that many brokers.
const DEFAULT_REPLICATION_FACTOR: u32 = 3;

/// Creates the topic unless it exists, and waits until all `brokers` know a leader for each of its partitions.
pub(super) fn create(layout: &Layout, topic: &TopicRequest, brokers: &[Node]) -> Result<(), String> {
    let name = TopicName(StrBytes::from_string(topic.name.clone()));
    let request = create_request(name.clone(), topic, layout.brokers());
    let sockets: Vec<SocketAddr> = brokers.iter().map(|broker| layout.client_socket(*broker)).collect();
    let deadline = Instant::now() + TIMEOUT;
    let mut is_created = false;
    // With ZooKeeper only the controller accepts the request, so the brokers take turns.
    for socket in sockets.iter().cycle().take_while(|_| Instant::now() < deadline) {
        is_created = is_created || try_create(*socket, &request)?;
        if is_created && sockets.iter().all(|socket| knows_leaders(*socket, &name)) {
            return Ok(());
        }
        std::thread::sleep(RETRY_DELAY);
    }
    Err(match (sockets.is_empty(), is_created) {
        (true, _) => "all brokers are down, paused or isolated".into(),
        (_, true) => format!("it exists, but not all brokers know its leaders after {} s", TIMEOUT.as_secs()),
        (_, false) => format!("no controller responded within {} s", TIMEOUT.as_secs()),
    })
}

fn create_request(name: TopicName, topic: &TopicRequest, brokers: u32) -> Request {
    let config = |(name, value): (&String, &String)| {
        CreatableTopicConfig::default()
            .with_name(StrBytes::from_string(name.clone()))
            .with_value(Some(StrBytes::from_string(value.clone())))
    };
    let creatable = CreatableTopic::default()
        .with_name(name)
        .with_num_partitions(topic.partitions.unwrap_or(1))
        .with_replication_factor(topic.replication_factor.unwrap_or(brokers.min(DEFAULT_REPLICATION_FACTOR) as i16))
        .with_configs(topic.config.iter().map(config).collect());
    CreateTopicsRequest::default().with_topics(vec![creatable]).with_timeout_ms(TIMEOUT.as_millis() as i32).into()
}

/// Returns false if the request should be repeated, and an error if the controller refused the topic.
fn try_create(socket: SocketAddr, request: &Request) -> Result<bool, String> {
    let Ok(Response::CreateTopics(response)) = call(socket, request) else { return Ok(false) };
    let Some(result) = response.topics.first() else { return Ok(false) };
    if result.error_code == 0 {
        return Ok(true);
    }
    match ErrorCode::from_code(result.error_code) {
        // An earlier attempt may have succeeded without a response.
        ErrorCode::TopicAlreadyExists => Ok(true),
        ErrorCode::NotController | ErrorCode::RequestTimedOut => Ok(false),
        error => Err(match &result.error_message {
            Some(message) if !message.is_empty() => format!("{}: {message}", error.name()),
            _ => error.name().to_string(),
        }),
    }
}

fn knows_leaders(socket: SocketAddr, name: &TopicName) -> bool {
    let topics = vec![MetadataRequestTopic::default().with_name(Some(name.clone()))];
    let request = MetadataRequest::default().with_topics(Some(topics)).with_allow_auto_topic_creation(false);
    let Ok(Response::Metadata(response)) = call(socket, &Request::Metadata(request)) else { return false };
    response.topics.first().is_some_and(|topic| {
        !topic.partitions.is_empty() && topic.partitions.iter().all(|partition| partition.leader_id.0 >= 0)
    })
}
