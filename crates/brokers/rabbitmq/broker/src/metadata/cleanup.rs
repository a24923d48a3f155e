//! Removes the records of queues that have ended by themselves or with their node.

use std::rc::Rc;
use std::time::Duration;

use flaws::rabbitmq::Flaw;
use rabbitmq_metadata::Command;
use rabbitmq_queue::{DeleteReason, Kind};

use super::{DeletionReason, QueueInfo};
use crate::context::{Context, NodeId};
use crate::handle::Handle;
use crate::node::Node;

/// With the flaw `cleanup-deletes-new-queue`, the time by which the slowest node's cleanup lags behind the first.
const CLEANUP_LAG: Duration = Duration::from_secs(2);

pub fn deletion_reason(reason: DeleteReason) -> DeletionReason {
    match reason {
        DeleteReason::AutoDelete => DeletionReason::AutoDelete,
        DeleteReason::Expired => DeletionReason::Expired,
    }
}

/// Removes a queue from the metadata, however long that takes.
pub fn delete_in_background(ctx: &Context, queue: Rc<QueueInfo>, reason: DeletionReason) {
    let command = Command::DeleteQueue { id: queue.id, reason };
    ctx.spawn("delete-queue", |handle| async move { handle.change_eventually(command).await });
}

impl Node {
    /// Deletes transient queues of a node whose connection has ended, which only flawed releases do. RabbitMQ 4.2 waits
    /// until the node starts again.
    pub fn delete_queues_of_lost_node(&mut self, node: NodeId) {
        let by_name = self.ctx.has_flaw(Flaw::CleanupDeletesNewQueue);
        let exclusive = self.ctx.has_flaw(Flaw::ExclusiveQueueDeletedInPartition);
        let is_lost = |queue: &&Rc<QueueInfo>| {
            let is_transient = queue.kind == Kind::Classic && !queue.declaration.durable && queue.home() == node;
            is_transient && (by_name || (exclusive && queue.owner.is_some()))
        };
        if (by_name || exclusive) && !self.is_cut_off() {
            for queue in self.metadata.queues().filter(is_lost).cloned() {
                self.ctx.spawn("queue-cleanup", move |handle| clean_up(handle, queue, by_name));
            }
        }
    }
}

async fn clean_up(handle: Handle, queue: Rc<QueueInfo>, by_name: bool) {
    let delete = |id| handle.change(Command::DeleteQueue { id, reason: DeletionReason::NodeDown });
    delete(queue.id).await;
    if by_name {
        handle.host.sleep(CLEANUP_LAG).await;
        let name = &queue.declaration.name;
        if let Some(id) = handle.with(|node| node.metadata.queue_by_name(&name.vhost, &name.name).map(|queue| queue.id))
        {
            delete(id).await;
        }
    }
}
