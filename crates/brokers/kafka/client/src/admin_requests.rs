//! Sends an admin request once and returns the response as it is, as librdkafka's admin client does.

use std::time::Duration;

use host::Address;
use thiserror::Error;
use trace::{EventId, Name};
use wire::kafka::messages::FindCoordinatorRequest;
use wire::kafka::{ErrorCode, Request, Response, StrBytes};

use crate::admin::Admin;
use crate::network::{Failure, FailureReason, Reply, timeout_at};

/// The recipient of a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Recipient {
    /// The broker that the metadata names as the controller.
    Controller,
    /// The broker with this id.
    Broker(i32),
    /// The coordinator of this group.
    Coordinator(Name),
}

/// The reason why [`Admin::call_once`] got no response.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum RequestError {
    /// The recipient was not reached, or did not respond, in time.
    #[error("the request timed out")]
    TimedOut,
    /// The connection closed before the response arrived. The request may have taken effect.
    #[error("the connection closed before the response arrived")]
    Disconnected,
    /// The broker supports no version of the request that the client does.
    #[error("the broker does not support the request")]
    Unsupported,
}

impl Admin {
    /// Waits for a connection to `recipient`, sends `request` once and returns the response.
    ///
    /// # Errors
    /// If no response arrives within `timeout`.
    pub async fn call_once(
        &self,
        cause: EventId,
        recipient: Recipient,
        request: &Request,
        timeout: Duration,
    ) -> Result<Response, RequestError> {
        let call = async {
            let mut failures = 0;
            loop {
                if let Some(node) = self.find_node(cause, recipient).await {
                    match self.network.call(node, cause, request).await {
                        Ok(Reply { response, .. }) => return response.ok_or(RequestError::Disconnected),
                        Err(Failure { reason: FailureReason::NotConnected, .. }) => {}
                        Err(Failure { reason: FailureReason::TimedOut, .. }) => return Err(RequestError::TimedOut),
                        Err(Failure { reason: FailureReason::UnsupportedVersion, .. }) => {
                            return Err(RequestError::Unsupported);
                        }
                        Err(_) => return Err(RequestError::Disconnected),
                    }
                }
                failures += 1;
                self.network.request_refresh(cause);
                self.back_off(failures).await;
            }
        };
        let host = self.network.host();
        timeout_at(host, host.now() + timeout, call).await.unwrap_or(Err(RequestError::TimedOut))
    }

    async fn find_node(&self, cause: EventId, recipient: Recipient) -> Option<i32> {
        let network = &self.network;
        network.wait_for(|| network.with_metadata(|metadata| metadata.brokers().next())).await;
        let group = match recipient {
            Recipient::Controller => return network.with_metadata(|metadata| metadata.controller()),
            Recipient::Broker(id) => return Some(id),
            Recipient::Coordinator(group) => StrBytes::from_static_str(group.as_str()),
        };
        let request = FindCoordinatorRequest::default().with_key_type(0).with_coordinator_keys(vec![group]).into();
        let reply = network.call(network.least_loaded()?, cause, &request).await.ok()?;
        let Response::FindCoordinator(response) = reply.response? else { return None };
        let found = response.coordinators.iter().find(|found| ErrorCode::from_code(found.error_code).is_none())?;
        let address = Address::new(found.host.as_str(), u16::try_from(found.port).ok()?);
        Some(network.with_metadata(|metadata| metadata.set_coordinator(found.node_id.0, address)))
    }
}
