//! ISR changes that leaders ask the active controller for. Without one they keep their ISRs, and writes with acks=all wait.

use std::rc::Rc;
use std::time::Duration;

use tokio::sync::mpsc;
use wire::kafka::{Api, Response};

use super::member::Member;
use super::way::Way;
use crate::config::milliseconds;
use crate::partitions::alter_partition;
use crate::partitions::proposal::Proposal;
use crate::util::FOREVER;

/// Before a change is asked for again.
const RETRY: Duration = Duration::from_millis(50);

/// Asks for one set of changes after the other, each until it is answered.
pub async fn run_isr_writer(member: Rc<Member>, mut proposals: mpsc::UnboundedReceiver<Proposal>) {
    let (local, way) = (&member.local, Way::new(member.journal.clone(), "alter-partition"));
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
            let answer = way.ask(cause, &request, version, timeout, FOREVER).await;
            if let Some(answer) = answer
                && let Response::AlterPartition(response) = answer.response
                && response.error_code == 0
            {
                waiting =
                    alter_partition::handle_response(&member.applier.partitions, waiting, &response, answer.cause);
            }
            if waiting.is_empty() {
                break;
            }
            local.host.sleep(RETRY).await;
        }
    }
}
