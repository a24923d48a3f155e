//! Part of `liveness`: proves that a client cannot learn the leaders of a live core.
//!
//! A client asks only the brokers of its last Metadata response (KIP-899), and prefers one to which it is connected. If
//! those brokers stay down or cut off, or if that one is a deposed leader which does not know it, the client never
//! reaches the core.

use judge::Context;
use trace::{EventKind, Name};

use crate::fold::World;
use crate::invariant::exemption::must_work;
use crate::judge::EventContext;
use crate::sparse::Table;

/// The broker of each client's last Metadata response since settle began; `None` if the client has only failed to get one.
#[derive(Default)]
pub(in crate::invariant) struct MetadataSources(Table<Name, Option<Name>>);

impl MetadataSources {
    pub fn observe(&mut self, ctx: &EventContext) {
        match &ctx.event.kind {
            _ if ctx.world.settle_at.is_none() => {}
            EventKind::FrameDelivered(info) if info.response && info.api.as_str() == "Metadata" => {
                self.0.insert(ctx.event.node, Some(info.peer));
            }
            EventKind::ConnectFailed { .. } | EventKind::RequestTimedOut { .. } => {
                _ = self.0.entry(ctx.event.node).or_default()
            }
            _ => {}
        }
    }

    /// The proof that `client` has no metadata from the core; `None` if it has, if it never tried to get any, or if
    /// everything is healed.
    pub fn prove_stale(&self, world: &World, context: &Context, client: Name) -> Option<String> {
        let core = context.core.as_ref()?;
        match self.0.get(&client)? {
            None if world.broker_names().all(|broker| must_work(world, core, broker)) => None,
            None => Some(format!("{client} cannot learn the leaders: no broker that it knows responds")),
            Some(broker) if must_work(world, core, *broker) => None,
            Some(broker) => {
                Some(format!("{client} cannot learn the leaders: it asks only {broker}, which is not in the core"))
            }
        }
    }
}
