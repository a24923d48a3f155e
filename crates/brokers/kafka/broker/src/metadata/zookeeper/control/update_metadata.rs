//! UpdateMetadata: updates the cache from which this broker serves Metadata requests.

use host::Address;
use sorted::Set;
use trace::Partition;
use wire::control::{UpdateMetadataRequest, UpdateMetadataResponse};
use wire::kafka::Api;

use super::admit;
use crate::metadata::LEADER_DURING_DELETE;
use crate::metadata::cache::{MetadataCache, Node, PartitionView};
use crate::metadata::zookeeper::shared::ZooKeeper;
use crate::request::Context;

/// Applies the request unless it is stale.
pub async fn handle(
    zookeeper: &ZooKeeper,
    context: Context,
    request: &UpdateMetadataRequest,
) -> UpdateMetadataResponse {
    let admitted =
        admit(zookeeper, context, Api::UpdateMetadata.key(), request.controller_epoch, request.broker_epoch).await;
    match admitted {
        Err(error) => UpdateMetadataResponse { error_code: error.code() },
        Ok(event) => {
            let deleted_partitions = update(&mut zookeeper.view.cache_mut(), request);
            zookeeper.applier.on_partitions_deleted(deleted_partitions, event);
            zookeeper.view.notify_changed(event);
            UpdateMetadataResponse { error_code: 0 }
        }
    }
}

/// Updates the cache. Returns the partitions removed because their topic is being deleted.
fn update(cache: &mut MetadataCache, request: &UpdateMetadataRequest) -> Set<Partition> {
    let alive = request.live_brokers.iter().filter_map(|broker| {
        let endpoint = broker.endpoints.first()?;
        let port = u16::try_from(endpoint.port).ok()?;
        let address = Address::new(endpoint.host.as_str(), port);
        Some((broker.id, Node { address, rack: broker.rack.as_ref().map(|rack| rack.to_string()) }))
    });
    cache.set_brokers(Some(request.controller_id).filter(|id| *id >= 0), alive);
    let mut deleted_partitions = Set::new();
    for topic in &request.topic_states {
        let name = topic.topic_name.as_str();
        for state in &topic.partition_states {
            if state.leader == LEADER_DURING_DELETE {
                deleted_partitions.insert(Partition::new(name, state.partition_index));
                cache.remove(name, state.partition_index);
                continue;
            }
            let view = PartitionView {
                leader: state.leader,
                leader_epoch: state.leader_epoch,
                isr: state.isr.clone(),
                replicas: state.replicas.clone(),
                offline: state.offline_replicas.clone(),
                eligible: Vec::new(),
                last_known: Vec::new(),
            };
            cache.set_partition(name, topic.topic_id, state.partition_index, view);
        }
    }
    deleted_partitions
}

#[cfg(test)]
mod tests {
    use super::*;
    use trace::Name;
    use uuid::Uuid;
    use wire::control::{
        UpdateMetadataBroker, UpdateMetadataEndpoint, UpdateMetadataPartitionState, UpdateMetadataTopicState,
    };
    use wire::kafka::{StrBytes, TopicName};

    fn request(live: &[i32], leader: i32) -> UpdateMetadataRequest {
        let endpoint =
            UpdateMetadataEndpoint { port: 9092, host: StrBytes::from_static_str("b"), ..Default::default() };
        UpdateMetadataRequest {
            controller_id: 2,
            live_brokers: live
                .iter()
                .map(|id| UpdateMetadataBroker { id: *id, endpoints: vec![endpoint.clone()], rack: None })
                .collect(),
            topic_states: vec![UpdateMetadataTopicState {
                topic_name: TopicName(StrBytes::from_static_str("orders")),
                topic_id: Uuid::from_u128(5),
                partition_states: vec![UpdateMetadataPartitionState { leader, isr: vec![1], ..Default::default() }],
            }],
            ..Default::default()
        }
    }

    #[test]
    fn a_later_request_replaces_brokers_and_leaders() {
        let mut cache = MetadataCache::default();
        assert_eq!(update(&mut cache, &request(&[1, 2], 1)), Set::new());
        assert_eq!((cache.controller(), cache.is_alive(1)), (Some(2), true));
        assert_eq!(cache.partition("orders", 0).unwrap().leader, 1);
        update(&mut cache, &request(&[2], -1));
        assert_eq!((cache.is_alive(1), cache.partition("orders", 0).unwrap().leader), (false, -1));
        assert!(cache.address(1).is_some(), "a dead broker's address is kept");
        assert_eq!(cache.topic_by_id(Uuid::from_u128(5)).unwrap().name, Name::new("orders"));
    }

    #[test]
    fn a_topic_being_deleted_disappears() {
        let mut cache = MetadataCache::default();
        update(&mut cache, &request(&[1], 1));
        let deleted_partitions = update(&mut cache, &request(&[1], LEADER_DURING_DELETE));
        assert_eq!(deleted_partitions, Set::from([Partition::new("orders", 0)]));
        assert!(cache.topic("orders").is_none());
    }
}
