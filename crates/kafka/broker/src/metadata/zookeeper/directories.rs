//! Word to the controller that a log directory has failed (KIP-112). It asks which replicas are gone by ordering the leaderships again.

use std::rc::Rc;
use std::time::Duration;

use zookeeper::CreateMode;

use super::shared::ZooKeeper;
use super::znodes::{self, Content, LogDirEvent};

/// Before the word is sent again.
const RETRY: Duration = Duration::from_millis(100);

/// Gives up what was in a directory that fails, and sends word of it.
pub async fn run_directory_notifier(zookeeper: Rc<ZooKeeper>) {
    let path = format!("{}/log_dir_event_", znodes::LOG_DIR_EVENTS);
    loop {
        zookeeper.applier.partitions.directories.changed.notified().await;
        let Some((_, cause)) = zookeeper.applier.stop_offline_replicas().pop() else { continue };
        let event = LogDirEvent { version: 1, broker: zookeeper.local.id, event: 1 };
        // Sent twice does no harm: a lost answer is answered by another try.
        let create = || zookeeper.client.create(cause, &path, event.encode(), CreateMode::PersistentSequential);
        while create().await.is_err() {
            zookeeper.local.host.sleep(RETRY).await;
        }
    }
}
