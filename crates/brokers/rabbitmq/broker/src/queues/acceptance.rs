//! Records when a classic queue becomes responsible for a message, for the verdict of a served cluster.

use std::collections::BTreeMap;

use rabbitmq_queue::{ChannelId, Command, Effect};
use trace::EventKind;

use super::classic::ClassicQueue;
use crate::context::Context;

/// The `MessageAccepted` of each message whose confirm waits for the disk or the mirrors, by its channel and sequence number.
pub(super) type PendingAcceptances = BTreeMap<(ChannelId, u64), EventKind>;

impl ClassicQueue {
    /// Applies a command to the queue, and returns its effects.
    pub(super) fn effects_of(&mut self, ctx: &Context, command: Command) -> Vec<Effect> {
        // An exclusive queue ends with its connection, so it promises nothing.
        if !ctx.host.traces_acceptance() || self.info.owner.is_some() {
            return self.queue.apply(ctx.wall(), command);
        }
        let (is_confirmed, is_persistent) = match &command {
            Command::Enqueue { publisher: None, message } if !message.is_dead_letter() => {
                (false, message.is_persistent())
            }
            Command::Enqueue { publisher: Some(_), message } | Command::Republish { message, .. } => {
                (true, message.is_persistent())
            }
            _ => return self.queue.apply(ctx.wall(), command),
        };
        let is_persistent = is_persistent && self.info.declaration.durable;
        let mut effects = self.queue.apply(ctx.wall(), command);
        let accepted = effects.iter().find_map(|effect| match *effect {
            Effect::Event(EventKind::MessageEnqueued { queue, entry, .. }) => {
                Some(EventKind::MessageAccepted { queue, entry, is_persistent, is_confirmed })
            }
            _ => None,
        });
        let Some(accepted) = accepted else { return effects };
        let delayed_confirm = effects.iter().find_map(|effect| match *effect {
            Effect::ConfirmAfterSync { channel, sequence } => Some((channel, sequence)),
            _ => None,
        });
        match delayed_confirm {
            Some(confirm) => _ = self.pending_acceptances.insert(confirm, accepted),
            None => effects.push(Effect::Event(accepted)),
        }
        effects
    }

    /// Call this with each confirm that has waited for the disk or the mirrors.
    pub(super) fn record_acceptance(&mut self, ctx: &Context, channel: ChannelId, sequence: u64) {
        if let Some(accepted) = self.pending_acceptances.remove(&(channel, sequence)) {
            ctx.emit(accepted);
        }
    }
}
