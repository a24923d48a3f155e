//! ISR changes that leaders ask the controller for (KIP-497). A leader that cannot reach it keeps its ISR, and writes with acks=all
//! wait as long as that lasts.

use std::time::Duration;

use host::Address;
use tokio::sync::mpsc;
use wire::kafka::Response;

use super::shared::ZooKeeper;
use crate::config::milliseconds;
use crate::partitions::alter_partition;
use crate::partitions::proposal::Proposal;
use crate::rpc::Rpc;

/// It names replicas by their ids alone: a controller with ZooKeeper checks no more, also where leaders could say more (KIP-903).
const VERSION: i16 = 2;

/// Before a request is sent again.
const RETRY: Duration = Duration::from_millis(50);

/// Asks for one set of changes after the other, each until it is answered.
pub(super) async fn ask_controller(zookeeper: &ZooKeeper, mut proposals: mpsc::UnboundedReceiver<Proposal>) {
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
                let answer = rpc.call_at_version(cause, &request.into(), VERSION, timeout).await;
                if let Ok(answer) = answer
                    && let Response::AlterPartition(response) = answer.response
                    && response.error_code == 0
                {
                    waiting = alter_partition::handle_response(
                        &zookeeper.applier.partitions,
                        waiting,
                        &response,
                        answer.cause,
                    );
                }
            }
            if waiting.is_empty() {
                break;
            }
            local.host.sleep(RETRY).await;
        }
    }
}
