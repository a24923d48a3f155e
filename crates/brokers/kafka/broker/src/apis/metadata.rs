//! Metadata: lists brokers, topics and leaders as last received from the controller, and auto-creates missing topics.

use std::collections::BTreeSet;

use uuid::Uuid;
use wire::kafka::messages::metadata_request::MetadataRequestTopic;
use wire::kafka::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use wire::kafka::messages::{MetadataRequest, MetadataResponse};
use wire::kafka::{BrokerId, ErrorCode, StrBytes};

use super::topics::Topics;
use crate::metadata::cache::{MetadataCache, PartitionView, TopicView};
use crate::request::Context;
use crate::util::{AclResource, is_internal, is_legal_topic, topic_name};

/// Responds from the metadata cache.
pub async fn handle(topics: &Topics, context: Context, request: &MetadataRequest) -> MetadataResponse {
    let mut described = Vec::new();
    for requested in requested_topics(topics, context, request) {
        described.push(topic(topics, context, request, requested).await);
    }
    let cache = topics.view.cache();
    let brokers = cache.alive().iter().map(|(id, node)| {
        MetadataResponseBroker::default()
            .with_node_id(BrokerId(*id))
            .with_host(StrBytes::from_static_str(node.address.host.as_str()))
            .with_port(i32::from(node.address.port))
            .with_rack(node.rack.clone().map(StrBytes::from_string))
    });
    let response = MetadataResponse::default()
        .with_brokers(brokers.collect())
        .with_cluster_id(topics.view.cluster_id().map(StrBytes::from_string))
        .with_controller_id(BrokerId(cache.controller().unwrap_or(-1)))
        .with_topics(described);
    if request.include_cluster_authorized_operations {
        return response.with_cluster_authorized_operations(AclResource::Cluster.authorized_operations());
    }
    response
}

/// A topic requested by name or by id.
enum TopicRef {
    Name(String),
    Id(Uuid),
}

fn requested_topics(topics: &Topics, context: Context, request: &MetadataRequest) -> Vec<TopicRef> {
    // Version 0 has no null list; an empty list means all topics.
    let listed_topics = request.topics.as_ref().filter(|topics| context.version > 0 || !topics.is_empty());
    let Some(topics) = listed_topics else {
        return topics.view.cache().topics().keys().cloned().map(TopicRef::Name).collect();
    };
    let to_topic_ref = |topic: &MetadataRequestTopic| match &topic.name {
        Some(name) => TopicRef::Name(name.to_string()),
        None => TopicRef::Id(topic.topic_id),
    };
    // A topic that is listed many times is described once.
    let mut seen = BTreeSet::new();
    topics.iter().filter(|topic| seen.insert((&topic.name, topic.topic_id))).map(to_topic_ref).collect()
}

async fn topic(
    topics: &Topics,
    context: Context,
    request: &MetadataRequest,
    requested: TopicRef,
) -> MetadataResponseTopic {
    let name = {
        let cache = topics.view.cache();
        let found = match &requested {
            TopicRef::Name(name) => cache.topic(name),
            TopicRef::Id(id) => cache.topic_by_id(*id),
        };
        if let Some(view) = found {
            return known_topic_response(context, request, &cache, view);
        }
        match requested {
            TopicRef::Name(name) => name,
            TopicRef::Id(id) => return error_response(ErrorCode::UnknownTopicId).with_topic_id(id),
        }
    };
    let response = |error| error_response(error).with_name(Some(topic_name(&name)));
    if !is_legal_topic(&name) {
        return response(ErrorCode::InvalidTopic);
    }
    let allows_creation = context.version < 4 || request.allow_auto_topic_creation;
    if !allows_creation || !topics.local.settings.auto_create_topics_enable {
        return response(ErrorCode::UnknownTopicOrPartition);
    }
    response(match topics.auto_create(&name, context.cause).await {
        // Kafka's broker forwards the creation to the KRaft controller, and does not wait for the result.
        ErrorCode::LeaderNotAvailable if topics.store.has_quorum() => ErrorCode::UnknownTopicOrPartition,
        error => error,
    })
}

fn error_response(error: ErrorCode) -> MetadataResponseTopic {
    MetadataResponseTopic::default().with_error_code(error.code())
}

fn known_topic_response(
    context: Context,
    request: &MetadataRequest,
    cache: &MetadataCache,
    view: &TopicView,
) -> MetadataResponseTopic {
    let partitions = view.partitions.iter().map(|(index, it)| partition(context, cache, *index, it)).collect();
    let topic = MetadataResponseTopic::default()
        .with_name(Some(topic_name(view.name.as_str())))
        .with_topic_id(view.id)
        .with_is_internal(is_internal(view.name.as_str()))
        .with_partitions(partitions);
    if request.include_topic_authorized_operations {
        return topic.with_topic_authorized_operations(AclResource::Topic.authorized_operations());
    }
    topic
}

fn partition(context: Context, cache: &MetadataCache, index: i32, view: &PartitionView) -> MetadataResponsePartition {
    let ids = |ids: &[i32]| ids.iter().map(|id| BrokerId(*id)).collect::<Vec<_>>();
    let has_leader = cache.is_alive(view.leader);
    let error = if has_leader { ErrorCode::None } else { ErrorCode::LeaderNotAvailable };
    let response = MetadataResponsePartition::default()
        .with_error_code(error.code())
        .with_partition_index(index)
        .with_leader_id(BrokerId(if has_leader { view.leader } else { -1 }))
        .with_replica_nodes(ids(&view.replicas))
        .with_isr_nodes(ids(&view.isr))
        .with_offline_replicas(ids(&view.offline));
    if context.version >= 7 { response.with_leader_epoch(view.leader_epoch) } else { response }
}
