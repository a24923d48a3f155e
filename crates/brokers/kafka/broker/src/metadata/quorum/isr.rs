//! Sends leaders' ISR changes to the active controller. While there is none, ISRs stay as they are and acks=all writes
//! wait.

use std::rc::Rc;
use std::time::Duration;

use tokio::sync::mpsc;
use wire::kafka::{Api, Response};

use super::controller_channel::ControllerChannel;
use super::kraft_broker::KRaftBroker;
use crate::config::milliseconds;
use crate::partitions::alter_partition;
use crate::partitions::proposal::Proposal;
use crate::util::FOREVER;

/// The pause before AlterPartition is retried.
const RETRY_BACKOFF: Duration = Duration::from_millis(50);

/// Sends the pending changes in one AlterPartition request at a time, and retries until each has a result.
pub async fn run_isr_writer(broker: Rc<KRaftBroker>, mut proposals: mpsc::UnboundedReceiver<Proposal>) {
    let (local, channel) = (&broker.local, ControllerChannel::new(broker.metadata_log.clone(), "alter-partition"));
    while let Some(first) = proposals.recv().await {
        local.host.buggify_delay("broker/isr-stored-late", Duration::from_secs(1), first.event).await;
        let mut waiting = vec![first];
        loop {
            while let Ok(next) = proposals.try_recv() {
                waiting.push(next);
            }
            waiting.retain(|it| it.replica.is_isr_change_pending(&it.change));
            let Some(cause) = waiting.iter().map(|it| it.event).max() else { break };
            let version = Api::AlterPartition.range().maximum;
            let request = alter_partition::build_request(local.id, local.epoch.get(), &waiting, version).into();
            let timeout = milliseconds(local.settings.controller_socket_timeout_ms);
            let reply = channel.send(cause, &request, version, timeout, FOREVER).await;
            if let Some(reply) = reply
                && let Response::AlterPartition(response) = reply.response
                && response.error_code == 0
            {
                waiting = alter_partition::handle_response(&broker.applier.partitions, waiting, &response, reply.cause);
            }
            if waiting.is_empty() {
                break;
            }
            local.host.sleep(RETRY_BACKOFF).await;
        }
    }
}
