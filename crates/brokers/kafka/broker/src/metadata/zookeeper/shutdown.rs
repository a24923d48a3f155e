//! Runs a broker's controlled shutdown, which moves its leaderships to other brokers before it exits.

use std::time::Duration;

use trace::EventId;
use wire::control::ControlledShutdownRequest;
use wire::kafka::Response;

use super::shared::ZooKeeper;
use crate::config::milliseconds;
use crate::rpc::Rpc;

/// How long an exiting broker waits for ZooKeeper to close its session.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

impl ZooKeeper {
    /// Sends ControlledShutdown until no leadership is left, at most `controlled.shutdown.max.retries` times.
    pub async fn controlled_shutdown(&self, cause: EventId) {
        let local = &self.local;
        let request = ControlledShutdownRequest { broker_id: local.id, broker_epoch: self.broker_epoch.get() }.into();
        for _ in 0..local.settings.controlled_shutdown_max_retries {
            let controller = self.view.cache().controller_address();
            if let Some(address) = controller {
                let mut rpc = Rpc::new(local.host.clone(), format!("broker-{}", local.id), address);
                let timeout = milliseconds(local.settings.controller_socket_timeout_ms);
                if let Ok(reply) = rpc.call(cause, &request, timeout).await
                    && let Response::ControlledShutdown(response) = reply.response
                    && response.error_code == 0
                    && response.remaining_partitions.is_empty()
                {
                    return;
                }
            }
            local.host.sleep(milliseconds(local.settings.controlled_shutdown_retry_backoff_ms)).await;
        }
    }

    /// Closes the session, which deletes the registration at once.
    pub async fn close_session(&self) {
        self.client.close();
        // Without a response, the session and the registration expire later.
        let _ = self.local.host.timeout(CLOSE_TIMEOUT, self.client.ended()).await;
    }
}
