//! A broker that stops on request: its leaderships go to others first (controlled shutdown).

use std::time::Duration;

use trace::EventId;
use wire::control::ControlledShutdownRequest;
use wire::kafka::Response;

use super::shared::ZooKeeper;
use crate::config::milliseconds;
use crate::rpc::Rpc;

/// How long a broker that ends waits for the ensemble to close its session.
const FAREWELL: Duration = Duration::from_secs(2);

impl ZooKeeper {
    /// Asks the controller to move leaderships elsewhere, a few times.
    pub async fn hand_over(&self, cause: EventId) {
        let local = &self.local;
        let request = ControlledShutdownRequest { broker_id: local.id, broker_epoch: self.broker_epoch.get() }.into();
        for _ in 0..local.settings.controlled_shutdown_max_retries {
            let controller = self.view.cache().controller_address();
            if let Some(address) = controller {
                let mut rpc = Rpc::new(local.host.clone(), format!("broker-{}", local.id), address);
                let timeout = milliseconds(local.settings.controller_socket_timeout_ms);
                if let Ok(answer) = rpc.call(cause, &request, timeout).await
                    && let Response::ControlledShutdown(response) = answer.response
                    && response.error_code == 0
                    && response.remaining_partitions.is_empty()
                {
                    return;
                }
            }
            local.host.sleep(milliseconds(local.settings.controlled_shutdown_retry_backoff_ms)).await;
        }
    }

    /// Closes the session, so that the registration goes at once.
    pub async fn leave(&self) {
        self.client.close();
        // Without an answer the session expires by itself, and so does the registration.
        let _ = self.local.host.timeout(FAREWELL, self.client.ended()).await;
    }
}
