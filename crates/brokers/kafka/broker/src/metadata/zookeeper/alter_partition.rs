//! Sends leaders' ISR changes to the controller with AlterPartition (KIP-497). While the controller is unreachable,
//! ISRs stay as they are and acks=all writes wait.

use std::time::Duration;

use host::Address;
use tokio::sync::mpsc;
use wire::kafka::Response;

use super::shared::ZooKeeper;
use crate::config::milliseconds;
use crate::partitions::alter_partition;
use crate::partitions::proposal::Proposal;
use crate::rpc::Rpc;

/// Version 2 has no broker epochs for the ISR's members. A ZooKeeper controller ignores them even in later versions
/// (KIP-903).
const VERSION: i16 = 2;

/// The pause before AlterPartition is retried.
const RETRY_BACKOFF: Duration = Duration::from_millis(50);

/// Sends the pending changes in one request at a time, and retries until each has a result.
pub(super) async fn send_to_controller(zookeeper: &ZooKeeper, mut proposals: mpsc::UnboundedReceiver<Proposal>) {
    let local = &zookeeper.local;
    let mut connection: Option<(Address, Rpc)> = None;
    while let Some(first) = proposals.recv().await {
        local.host.buggify_delay("broker/isr-stored-late", Duration::from_secs(1), first.event).await;
        let mut waiting = vec![first];
        loop {
            while let Ok(next) = proposals.try_recv() {
                waiting.push(next);
            }
            waiting.retain(|it| it.replica.is_isr_change_pending(&it.change));
            let Some(cause) = waiting.iter().map(|it| it.event).max() else { break };
            let controller = zookeeper.view.cache().controller_address();
            if let Some(address) = controller {
                let (_, rpc) = match connection.take() {
                    Some(open) if open.0 == address => connection.insert(open),
                    _ => {
                        let client_id = format!("broker-{}-alter-partition", local.id);
                        connection.insert((address, Rpc::new(local.host.clone(), client_id, address)))
                    }
                };
                let timeout = milliseconds(local.settings.controller_socket_timeout_ms);
                let request = alter_partition::build_request(local.id, zookeeper.broker_epoch.get(), &waiting, VERSION);
                let reply = rpc.call_at_version(cause, &request.into(), VERSION, timeout).await;
                if let Ok(reply) = reply
                    && let Response::AlterPartition(response) = reply.response
                    && response.error_code == 0
                {
                    waiting = alter_partition::handle_response(
                        &zookeeper.applier.partitions,
                        waiting,
                        &response,
                        reply.cause,
                    );
                }
            }
            if waiting.is_empty() {
                break;
            }
            local.host.sleep(RETRY_BACKOFF).await;
        }
    }
}
