//! The task that finds a share group's coordinator and sends heartbeats to it.

use host::Address;
use wire::kafka::messages::FindCoordinatorRequest;
use wire::kafka::{ErrorCode, Request, Response, StrBytes};

use super::Shared;
use super::membership::HeartbeatResult;
use crate::network::{Failure, FailureReason, Reply};

impl Shared {
    pub(super) async fn run_heartbeats(&self) {
        let mut failures = 0;
        loop {
            let (poll_deadline, next_heartbeat) = {
                let membership = self.membership.borrow();
                (membership.poll_deadline, membership.next_heartbeat)
            };
            let now = self.host.now();
            match poll_deadline {
                None => self.joined.notified().await,
                Some(deadline) if deadline <= now => self.leave_group().await,
                Some(deadline) if now < next_heartbeat => self.host.sleep_until(deadline.min(next_heartbeat)).await,
                Some(_) => {
                    let result = self.send_heartbeat().await;
                    if result == HeartbeatResult::FindCoordinator {
                        self.coordinator.set(None);
                    }
                    failures = if result == HeartbeatResult::Continue { 0 } else { failures + 1 };
                    if failures > 0 {
                        self.host.sleep(self.retry_backoff(failures)).await;
                    }
                }
            }
        }
    }

    async fn send_heartbeat(&self) -> HeartbeatResult {
        let Some(node) = self.find_coordinator().await else { return HeartbeatResult::FindCoordinator };
        let request = self.membership.borrow_mut().heartbeat_request(&self.config);
        let reply = self.network.call(node, self.group_cause.get(), &request).await;
        let mut membership = self.membership.borrow_mut();
        let result = match reply {
            Ok(Reply { response: Some(Response::ShareGroupHeartbeat(response)), cause }) => {
                self.group_cause.set(cause);
                if response.assignment.is_some() {
                    self.observe(cause);
                }
                membership.on_heartbeat_response(&response, self.host.now())
            }
            Err(Failure { reason: FailureReason::UnsupportedVersion, .. }) => {
                membership.fail(ErrorCode::UnsupportedVersion);
                HeartbeatResult::Continue
            }
            _ => {
                membership.on_heartbeat_failure();
                HeartbeatResult::FindCoordinator
            }
        };
        self.wake.notify_one();
        self.progress.notify_waiters();
        result
    }

    /// Leaves the group. As in Java the request is sent once, and only if the coordinator is known.
    pub(super) async fn leave_group(&self) {
        let request = self.membership.borrow_mut().leave(&self.config);
        if let Some(node) = self.coordinator.get() {
            _ = self.network.call(node, self.group_cause.get(), &request).await;
        }
    }

    /// Returns the coordinator's node, after one attempt to find it if it is unknown.
    async fn find_coordinator(&self) -> Option<i32> {
        if self.coordinator.get().is_none() {
            let key = StrBytes::from_static_str(self.config.group.as_str());
            let request: Request = FindCoordinatorRequest::default().with_coordinator_keys(vec![key]).into();
            let reply = self.network.call(self.network.least_loaded()?, self.group_cause.get(), &request).await.ok()?;
            self.group_cause.set(reply.cause);
            let Response::FindCoordinator(response) = reply.response? else { return None };
            let found = response.coordinators.iter().find(|found| found.error_code == 0)?;
            let address = Address::new(found.host.as_str(), u16::try_from(found.port).ok()?);
            self.coordinator.set(Some(self.network.with_metadata(|it| it.set_coordinator(found.node_id.0, address))));
        }
        self.coordinator.get()
    }
}
