//! The queues that run on this node.

mod acceptance;
mod classic;
mod dead_letters;
mod entry;
mod idle_timeout;
mod memory;
mod mirror_message;
mod mirroring;
mod quorum;
mod quorum_member;
mod store;
mod store_history;
mod synchronisation;

use rabbitmq_queue::ChannelId;

pub use self::classic::ClassicQueues;
pub use self::dead_letters::DeadLetterWorkers;
pub use self::mirror_message::MirrorMessage;
pub use self::quorum::QuorumQueues;
pub use self::store::{close_stores, recover_stores};
use crate::cluster::{PeerMessage, Response};
use crate::context::{Context, QueueId};

/// Sends a queue's message to a channel on any node.
pub fn respond(ctx: &mut Context, queue: QueueId, channel: ChannelId, response: Response) {
    ctx.send(channel.node, PeerMessage::Response { queue, channel: channel.id, response });
}
