//! Notifies the controller of a failed log directory (KIP-112). The controller then resends LeaderAndIsr to find the
//! offline replicas.

use std::rc::Rc;
use std::time::Duration;

use zookeeper::CreateMode;

use super::shared::ZooKeeper;
use super::znodes::{self, Content, LogDirEvent};

/// The pause before the notification is retried.
const RETRY_BACKOFF: Duration = Duration::from_millis(100);

/// Stops the replicas in failed log directories, and creates a notification znode.
pub async fn run_directory_notifier(zookeeper: Rc<ZooKeeper>) {
    let path = format!("{}/log_dir_event_", znodes::LOG_DIR_EVENTS);
    loop {
        zookeeper.applier.partitions.directories.changed.notified().await;
        let Some((_, cause)) = zookeeper.applier.stop_offline_replicas().pop() else { continue };
        let event = LogDirEvent { version: 1, broker: zookeeper.local.id, event: 1 };
        // Retrying after a lost response is safe, because a duplicate notification is harmless.
        let create = || zookeeper.client.create(cause, &path, event.encode(), CreateMode::PersistentSequential);
        while create().await.is_err() {
            zookeeper.local.host.sleep(RETRY_BACKOFF).await;
        }
    }
}
