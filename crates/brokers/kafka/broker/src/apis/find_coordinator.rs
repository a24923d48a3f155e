//! FindCoordinator: finds the coordinator of a group, a transactional id or a share partition, which is the leader of
//! its partition of `__consumer_offsets`, `__transaction_state` or `__share_group_state`.

use trace::{EventId, Partition};
use wire::kafka::messages::find_coordinator_response::Coordinator;
use wire::kafka::messages::{FindCoordinatorRequest, FindCoordinatorResponse};
use wire::kafka::versions::FIND_COORDINATOR_MIN_SHARE_VERSION;
use wire::kafka::{BrokerId, ErrorCode, StrBytes};

use super::topics::Topics;
use crate::coordinator::share_state::coordinator::state_partition;
use crate::coordinator::share_state::persister::SHARE_KEY_TYPE;
use crate::coordinator::transactions::TransactionCoordinator;
use crate::request::Context;

/// The key type of a group id.
const GROUP: i8 = 0;
/// The key type of a transactional id.
const TRANSACTION: i8 = 1;

/// Looks up each key. The first request for a key type creates its internal topic.
pub async fn handle(
    topics: &Topics,
    transactions: &TransactionCoordinator,
    context: Context,
    request: &FindCoordinatorRequest,
) -> FindCoordinatorResponse {
    if context.version < 4 {
        let found = find(topics, transactions, request.key_type, &request.key, context).await;
        return FindCoordinatorResponse::default()
            .with_error_code(found.error_code)
            .with_node_id(found.node_id)
            .with_host(found.host)
            .with_port(found.port);
    }
    let mut coordinators = Vec::new();
    for key in &request.coordinator_keys {
        coordinators.push(find(topics, transactions, request.key_type, key, context).await);
    }
    FindCoordinatorResponse::default().with_coordinators(coordinators)
}

async fn find(
    topics: &Topics,
    transactions: &TransactionCoordinator,
    key_type: i8,
    key: &StrBytes,
    context: Context,
) -> Coordinator {
    let has_share_groups = topics.store.has_quorum() && topics.local.settings.has_share_groups();
    let found = Coordinator::default().with_key(key.clone());
    let partition = match key_type {
        GROUP => transactions.groups.partition_for(key),
        TRANSACTION => transactions.partition_for(key),
        SHARE_KEY_TYPE if has_share_groups && context.version >= FIND_COORDINATOR_MIN_SHARE_VERSION => {
            state_partition(&topics.view, key)
        }
        _ => return found.with_error_code(ErrorCode::InvalidRequest.code()).with_node_id(BrokerId(-1)).with_port(-1),
    };
    match coordinator(topics, partition, context.cause).await {
        Some((id, address)) => found
            .with_node_id(BrokerId(id))
            .with_host(StrBytes::from_static_str(address.host.as_str()))
            .with_port(i32::from(address.port)),
        None => {
            let error = ErrorCode::CoordinatorNotAvailable.code();
            found.with_error_code(error).with_node_id(BrokerId(-1)).with_port(-1)
        }
    }
}

async fn coordinator(topics: &Topics, partition: Partition, cause: EventId) -> Option<(i32, host::Address)> {
    let topic = partition.topic.as_str();
    if topics.view.cache().topic(topic).is_none() {
        topics.auto_create(topic, cause).await;
    }
    let metadata = topics.view.cache();
    let leader = metadata.partition(topic, partition.index)?.leader;
    Some((leader, metadata.alive().get(&leader)?.address))
}
