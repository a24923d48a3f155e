//! Part of `liveness`: remembers until when each partition provably could not recover with a live core.
//!
//! Such a state can end late in settle, for example by a preferred election. The partition must then work, but a client
//! is excused if it had no time left to use it.

use judge::Context;
use trace::{Name, Partition};

use super::min_insync;
use crate::fold::World;
use crate::invariant::exemption::prove_unrecoverable;
use crate::invariant::timing::ClientTiming;
use crate::sparse::Table;

/// The interval between two searches for proofs, in nanoseconds.
const CHECK_INTERVAL: u64 = 1_000_000_000;

#[derive(Default)]
pub(in crate::invariant) struct Obstacles {
    /// The time and the text of each partition's last proof.
    proofs: Table<Partition, (u64, String)>,
    pub next_check: u64,
}

impl Obstacles {
    /// Takes the state just before `now`.
    pub fn check(&mut self, world: &World, context: &Context, controller: Option<Name>, now: u64) {
        let Some(core) = &context.core else { return };
        self.next_check = now.saturating_add(CHECK_INTERVAL);
        for (_, fold) in world.current() {
            let proof = prove_unrecoverable((world, context.kraft), core, controller, min_insync(context, fold), fold);
            self.proofs.extend(proof.map(|proof| (fold.partition, (now, proof))));
        }
    }

    /// A partition that the client needs and could not use before `end`, with the proof.
    pub fn prove_unusable(
        &self,
        (client, timing): (Name, Option<&ClientTiming>),
        end: u64,
        is_needed: impl Fn(Partition) -> bool,
    ) -> Option<(Partition, String)> {
        let earliest = end.saturating_sub(timing.map_or(0, |it| it.failover)).saturating_sub(CHECK_INTERVAL);
        let (partition, (at, proof)) = self.proofs.iter().find(|(it, (at, _))| *at >= earliest && is_needed(**it))?;
        Some((*partition, format!("{client} cannot use {partition} until {} s: {proof}", at / 1_000_000_000)))
    }
}
