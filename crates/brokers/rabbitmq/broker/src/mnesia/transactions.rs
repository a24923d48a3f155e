//! Orders the changes of a partition, applies them, and waits until all members have them on disk.

use amqp::v091::Exception;
use rabbitmq_metadata::{Command, DeleteReason, Outcome};
use rabbitmq_raft::codec::Writer;

use super::Phase;
use super::message::{MnesiaMessage, Transaction};
use crate::context::NodeId;
use crate::fatal::FatalError;
use crate::handle::Handle;
use crate::node::Node;

impl MnesiaMessage {
    /// The request to order an entry of the `MetadataStore`.
    pub fn propose(entry: bytes::Bytes) -> MnesiaMessage {
        MnesiaMessage::Propose(Transaction::Entry(entry))
    }
}

impl Node {
    /// Returns a higher index than all applied ones. The time and the node in it keep the queues that the two sides of
    /// a partition declare from getting equal ids.
    pub(super) fn next_index(&self) -> u64 {
        ((self.metadata.applied >> 8) + 1).max(self.ctx.wall()) << 8 | u64::from(self.ctx.id as u8)
    }

    pub(super) fn propose_transaction(&mut self, transaction: Transaction) {
        if self.ctx.running.oldest() == Some(self.ctx.id) {
            self.mnesia.unordered.push_back(transaction);
            self.order_transactions();
        }
    }

    /// Commits the waiting transactions, if this node is the oldest and no member can still have an earlier one.
    pub(super) fn order_transactions(&mut self) {
        while self.mnesia.phase == Phase::Running
            && self.ctx.running.oldest() == Some(self.ctx.id)
            && self.mnesia.unflushed.is_empty()
        {
            let lost = self.metadata.queues().find(|queue| !queue.declaration.durable && self.ctx.is_down(queue));
            if let Some(id) = lost.map(|queue| queue.id) {
                self.commit_command(&Command::DeleteQueue { id, reason: DeleteReason::NodeDown });
                continue;
            }
            match self.mnesia.unordered.pop_front() {
                Some(Transaction::Join { node, incarnation, members })
                    if !self.ctx.running.nodes().eq(members.iter().copied())
                        || members.contains(&node)
                        || self.ctx.peers.incarnation(node) != Some(incarnation) => {}
                Some(transaction) => self.commit(self.next_index(), transaction),
                None => return,
            }
        }
    }

    /// Commits a command that no proposal waits for.
    pub(super) fn commit_command(&mut self, command: &Command) {
        let entry = command.encode(Writer::new().u64(0)).finish();
        self.commit(self.next_index(), Transaction::Entry(entry));
    }

    /// Forwards and applies a change, unless another member has forwarded it first.
    pub(super) fn commit(&mut self, index: u64, transaction: Transaction) {
        if index <= self.metadata.applied {
            return;
        }
        self.send_to_members(&MnesiaMessage::Commit { index, transaction: transaction.clone() });
        self.save_mnesia();
        match transaction {
            Transaction::Entry(entry) => {
                if let Err(error) = self.apply_metadata_entry(index, Some(entry)) {
                    return FatalError::undecodable("mnesia".into(), error).exit(&self.ctx.host, self.ctx.cause);
                }
            }
            Transaction::Join { node, incarnation, .. } => {
                self.metadata.applied = index;
                self.add_member(node, incarnation);
            }
        }
        self.ctx.notify_changed();
        self.handle_early_messages();
    }

    pub(super) fn on_saved(&mut self, node: NodeId, index: u64) {
        self.mnesia.saved.insert(node, index);
        self.ctx.notify_changed();
    }

    pub(super) fn on_flushed(&mut self, node: NodeId) {
        if let Some(position) = self.mnesia.unflushed.iter().position(|unflushed| *unflushed == node) {
            self.mnesia.unflushed.remove(position);
            self.order_transactions();
        }
    }

    fn is_saved_by_all(&self, index: u64) -> bool {
        self.ctx.running.nodes().all(|node| self.mnesia.saved.get(&node).is_some_and(|saved| *saved >= index))
    }
}

impl Handle {
    /// Changes the metadata, and waits without a limit for all nodes that count as running.
    pub async fn transact(&self, command: &Command) -> Option<Result<Outcome, Exception>> {
        let (_, applied) = self.with(|node| node.metadata.propose(&mut node.ctx, command));
        let (cause, result) = applied.await.ok()?;
        let index = self.on(cause, |node| node.metadata.applied);
        self.wait_until(|node| node.is_saved_by_all(index)).await;
        Some(result)
    }
}
