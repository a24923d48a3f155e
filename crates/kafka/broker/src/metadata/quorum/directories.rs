//! Word to the active controller which replicas were in log directories that have failed, and which are back (KIP-858).
//!
//! Kafka names a failed directory in its heartbeat, and the controller knows what was in there. Here a broker names the replicas.

use std::rc::Rc;

use uuid::Uuid;
use wire::kafka::Response;

use super::member::Member;
use super::way::Way;
use super::whereabouts::request;
use crate::config::milliseconds;

/// Gives up what was in a directory that fails, and names to the controller what is lost and what was found.
pub async fn run_directory_reports(member: Rc<Member>) {
    let (local, way) = (&member.local, Way::new(member.journal.clone(), "directories"));
    let directories = &member.applier.partitions.directories;
    let (pause, timeout) = (
        milliseconds(local.settings.broker_heartbeat_interval_ms),
        milliseconds(local.settings.controller_socket_timeout_ms),
    );
    let mut cause = local.started;
    loop {
        for (replica, failure) in member.applier.stop_offline_replicas() {
            let partition = (replica.topic_id.get(), replica.partition.index);
            member.whereabouts.borrow_mut().insert(partition, true);
            cause = failure;
        }
        let told = member.whereabouts.borrow().clone();
        if told.is_empty() || local.epoch.get() < 0 {
            let wait = directories.changed.notified();
            // Its registration may come without another word.
            let _ = local.host.timeout(pause, wait).await;
            continue;
        }
        let answer = way.ask(cause, &request(local.id, local.epoch.get(), &told), 0, timeout, timeout).await;
        if let Some(answer) = answer
            && let Response::AssignReplicasToDirs(response) = answer.response
            && response.error_code == 0
        {
            member.whereabouts.borrow_mut().retain(|partition, lost| told.get(partition) != Some(lost));
        } else {
            local.host.sleep(pause).await;
        }
    }
}

impl Member {
    /// A replica is lost, or is back, while the metadata log says otherwise.
    pub(super) fn correct_whereabouts(&self, topic: Uuid, index: i32, lost: bool) {
        self.whereabouts.borrow_mut().insert((topic, index), lost);
        self.applier.partitions.directories.changed.notify_one();
    }
}
