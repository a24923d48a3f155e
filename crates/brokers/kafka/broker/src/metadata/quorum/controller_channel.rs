//! Sends a broker's requests to the active controller and follows failovers, like Kafka's
//! `NodeToControllerChannelManager`.

use std::rc::Rc;
use std::time::Duration;

use host::Address;
use tokio::sync::Mutex;
use trace::EventId;
use wire::kafka::{ErrorCode, Request, Response};

use super::metadata_log::MetadataLog;
use crate::rpc::{Rpc, RpcResponse};

/// The pause before a request that reached no active controller is retried.
const RETRY_BACKOFF: Duration = Duration::from_millis(100);

/// A connection to the active controller, for one purpose.
pub struct ControllerChannel {
    metadata_log: Rc<MetadataLog>,
    client_id: String,
    connection: Mutex<Option<(Address, Rpc)>>,
}

impl ControllerChannel {
    pub fn new(metadata_log: Rc<MetadataLog>, purpose: &str) -> ControllerChannel {
        let client_id = format!("{}-{purpose}", metadata_log.id);
        ControllerChannel { metadata_log, client_id, connection: Mutex::default() }
    }

    /// Sends a request until the active controller responds. Each attempt may take `timeout`. Returns `None` after
    /// `retry_timeout`.
    pub async fn send(
        &self,
        cause: EventId,
        request: &Request,
        version: i16,
        timeout: Duration,
        retry_timeout: Duration,
    ) -> Option<RpcResponse> {
        let host = &self.metadata_log.host;
        let deadline = host.now() + retry_timeout;
        let mut connection = self.connection.lock().await;
        let mut cause = cause;
        while host.now() < deadline {
            let remaining: Duration = deadline - host.now();
            if let Some(address) = self.controller() {
                let mut rpc = match connection.take() {
                    Some((known, rpc)) if known == address => rpc,
                    _ => Rpc::new(host.clone(), self.client_id.clone(), address),
                };
                match rpc.call_at_version(cause, request, version, timeout.min(remaining)).await {
                    Ok(reply) if !is_not_controller(&reply.response) => {
                        *connection = Some((address, rpc));
                        return Some(reply);
                    }
                    Ok(reply) => cause = reply.cause,
                    Err(failure) => cause = failure.cause,
                }
            }
            let pause = RETRY_BACKOFF.min(deadline - host.now());
            let _ = host.timeout(pause, self.metadata_log.changed()).await;
        }
        None
    }

    fn controller(&self) -> Option<Address> {
        self.metadata_log
            .with_replica(quorum::Replica::leader)
            .and_then(|leader| self.metadata_log.voters.get(&leader).copied())
    }
}

/// Whether the response has the error `NOT_CONTROLLER`.
fn is_not_controller(response: &Response) -> bool {
    let code = match response {
        Response::BrokerRegistration(response) => response.error_code,
        Response::BrokerHeartbeat(response) => response.error_code,
        Response::AlterPartition(response) => response.error_code,
        Response::AllocateProducerIds(response) => response.error_code,
        Response::AssignReplicasToDirs(response) => response.error_code,
        _ => 0,
    };
    code == ErrorCode::NotController.code()
}
