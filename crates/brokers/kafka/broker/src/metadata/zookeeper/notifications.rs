//! Notifies the other brokers of changed settings and quotas.
//!
//! Kafka's brokers watch `/config/changes`. These brokers do not, because the watch would add frames to the start of
//! every simulated cluster. Instead a broker applies the values that it reads for a describe request, and the broker
//! that changed them sends such a request to all others.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use trace::EventId;
use wire::kafka::{ErrorCode, Request, Response};

use super::shared::ZooKeeper;
use crate::config::milliseconds;
use crate::local::LocalNode;
use crate::metadata::cache::MetadataCache;
use crate::metadata::view::MetadataView;
use crate::rpc::Rpc;

/// Sends a describe request to all other brokers, which makes them reload from ZooKeeper.
pub(super) fn broadcast(zookeeper: &ZooKeeper, request: Request, cause: EventId) {
    let request = Rc::new(request);
    let (local, view) = (&zookeeper.local, &zookeeper.view);
    let brokers = known_brokers(&view.cache());
    for id in brokers.into_iter().filter(|id| *id != local.id) {
        local.host.spawn("config-announcer", send(local.clone(), view.clone(), id, request.clone(), cause));
    }
}

/// The brokers that are registered or have a replica. A broker whose session has expired can return without a restart,
/// and then reads no settings.
fn known_brokers(cache: &MetadataCache) -> BTreeSet<i32> {
    let partitions = cache.topics().values().flat_map(|topic| topic.partitions.values());
    partitions.flat_map(|partition| &partition.replicas).chain(cache.alive().keys()).copied().collect()
}

/// Retries until the broker has reloaded the values.
async fn send(local: Rc<LocalNode>, view: Rc<MetadataView>, id: i32, request: Rc<Request>, cause: EventId) {
    const RETRY_BACKOFF: Duration = Duration::from_millis(500);
    let timeout = milliseconds(local.settings.controller_socket_timeout_ms);
    loop {
        let address = view.cache().alive().get(&id).map(|node| node.address);
        if let Some(address) = address {
            let mut rpc = Rpc::new(local.host.clone(), format!("broker-{}", local.id), address);
            let reply = rpc.call(cause, &request, timeout).await;
            if reply.is_ok_and(|reply| is_final(&reply.response, &view.cache())) {
                return;
            }
        }
        local.host.sleep(RETRY_BACKOFF).await;
    }
}

/// Whether the response shows that the broker has read the values, or that their topic is deleted.
fn is_final(response: &Response, cache: &MetadataCache) -> bool {
    match response {
        Response::DescribeConfigs(response) => {
            response.results.iter().all(|it| match ErrorCode::from_code(it.error_code) {
                ErrorCode::UnknownTopicOrPartition => cache.topic(&it.resource_name).is_none(),
                error => error == ErrorCode::None,
            })
        }
        Response::DescribeClientQuotas(response) => response.error_code == ErrorCode::None.code(),
        _ => unreachable!("a response is decoded by the API of its request"),
    }
}
