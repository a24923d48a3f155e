//! A broker's way to the active controller, which may change.

use std::rc::Rc;
use std::time::Duration;

use host::Address;
use tokio::sync::Mutex;
use trace::EventId;
use wire::kafka::{ErrorCode, Request, Response};

use super::journal::Journal;
use crate::rpc::{Rpc, RpcResponse};

/// Before a request that no active controller answered is sent again.
const RETRY: Duration = Duration::from_millis(100);

/// A connection to the active controller, for one purpose.
pub struct Way {
    journal: Rc<Journal>,
    client_id: String,
    connection: Mutex<Option<(Address, Rpc)>>,
}

impl Way {
    /// Not connected yet.
    pub fn new(journal: Rc<Journal>, purpose: &str) -> Way {
        let client_id = format!("{}-{purpose}", journal.id);
        Way { journal, client_id, connection: Mutex::default() }
    }

    /// Sends a request until the active controller answers, each time for `timeout` at most; none after `patience`.
    pub async fn ask(
        &self,
        cause: EventId,
        request: &Request,
        version: i16,
        timeout: Duration,
        patience: Duration,
    ) -> Option<RpcResponse> {
        let host = &self.journal.host;
        let deadline = host.now() + patience;
        let mut connection = self.connection.lock().await;
        let mut cause = cause;
        while host.now() < deadline {
            let left: Duration = deadline - host.now();
            if let Some(address) = self.controller() {
                let mut rpc = match connection.take() {
                    Some((known, rpc)) if known == address => rpc,
                    _ => Rpc::new(host.clone(), self.client_id.clone(), address),
                };
                match rpc.call_at_version(cause, request, version, timeout.min(left)).await {
                    Ok(answer) if !is_refused(&answer.response) => {
                        *connection = Some((address, rpc));
                        return Some(answer);
                    }
                    Ok(answer) => cause = answer.cause,
                    Err(failure) => cause = failure.cause,
                }
            }
            let pause = RETRY.min(deadline - host.now());
            let _ = host.timeout(pause, self.journal.changed()).await;
        }
        None
    }

    fn controller(&self) -> Option<Address> {
        self.journal.ask(quorum::Replica::leader).and_then(|leader| self.journal.voters.get(&leader).copied())
    }
}

/// Whether the node that answered is not the active controller.
fn is_refused(response: &Response) -> bool {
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
