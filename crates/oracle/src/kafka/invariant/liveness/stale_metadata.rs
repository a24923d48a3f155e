//! Part of `liveness`: proves that a client cannot learn the leaders of a live core.
//!
//! A client asks only the brokers of its last Metadata response (KIP-899), and prefers one to which it is connected. If
//! those brokers stay down or cut off, or if that one is a deposed leader which does not know it, the client never
//! reaches the core.

use trace::{EventKind, Name};

use crate::Context;
use crate::judge::EventContext;
use crate::sparse::Table;

/// The broker of each client's last Metadata response since settle began.
#[derive(Default)]
pub(in crate::kafka::invariant) struct MetadataSources(Table<Name, Name>);

impl MetadataSources {
    pub fn observe(&mut self, ctx: &EventContext) {
        if let EventKind::FrameDelivered(info) = &ctx.event.kind
            && info.response
            && info.api.as_str() == "Metadata"
            && ctx.world.settle_at.is_some()
        {
            self.0.insert(ctx.event.node, info.peer);
        }
    }

    /// The proof that `client` has no metadata from the core; `None` if it has, or if everything is healed.
    pub fn prove_stale(&self, context: &Context, client: Name) -> Option<String> {
        let core = context.core.as_ref()?;
        match self.0.get(&client) {
            None => Some(format!("{client} cannot learn the leaders: no broker that it knows responds")),
            Some(broker) if core.contains(broker) => None,
            Some(broker) => {
                Some(format!("{client} cannot learn the leaders: it asks only {broker}, which is not in the core"))
            }
        }
    }
}
