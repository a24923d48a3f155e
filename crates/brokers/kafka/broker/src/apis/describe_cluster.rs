//! DescribeCluster: lists the live brokers and the controller (KIP-700).

use wire::kafka::messages::describe_cluster_response::DescribeClusterBroker;
use wire::kafka::messages::{DescribeClusterRequest, DescribeClusterResponse};
use wire::kafka::{BrokerId, ErrorCode, StrBytes};

use super::topics::Topics;
use crate::request::Context;
use crate::util::AclResource;

/// The endpoint types that a request can select.
const BROKERS: i8 = 1;
const CONTROLLERS: i8 = 2;

/// Responds from the metadata cache.
pub fn handle(topics: &Topics, context: Context, request: &DescribeClusterRequest) -> DescribeClusterResponse {
    let refused = |error: ErrorCode, message: &'static str| {
        let message = Some(StrBytes::from_static_str(message));
        DescribeClusterResponse::default().with_error_code(error.code()).with_error_message(message)
    };
    match request.endpoint_type {
        _ if context.version == 0 => {}
        BROKERS => {}
        CONTROLLERS => return refused(ErrorCode::MismatchedEndpointType, "this is a broker, not a controller"),
        _ => return refused(ErrorCode::UnsupportedEndpointType, "no such type of endpoint"),
    }
    let cache = topics.view.cache();
    let brokers = cache.alive().iter().map(|(id, node)| {
        DescribeClusterBroker::default()
            .with_broker_id(BrokerId(*id))
            .with_host(StrBytes::from_static_str(node.address.host.as_str()))
            .with_port(i32::from(node.address.port))
            .with_rack(node.rack.clone().map(StrBytes::from_string))
    });
    let described = DescribeClusterResponse::default()
        .with_cluster_id(StrBytes::from_string(topics.view.cluster_id().unwrap_or_default()))
        .with_controller_id(BrokerId(cache.controller().unwrap_or(-1)))
        .with_brokers(brokers.collect());
    if request.include_cluster_authorized_operations {
        return described.with_cluster_authorized_operations(AclResource::Cluster.authorized_operations());
    }
    described
}
