//! Draws the faults of `outages = "long"`: an outage beyond the plan's timeouts, further faults on the nodes that must
//! take over, and operators who act meanwhile.

use plan::events::Role;
use plan::random::Stream;
use plan::{Duration, Fault, FaultType, Selector, Trigger};

use super::causes::{outlast, surely_beyond};
use super::drawer::{Drawer, Slot, role_of, share_limit};

/// The kinds that make a node unavailable, and that every cluster tolerates whatever its settings are.
const OUTAGES: [FaultType; 5] =
    [FaultType::Crash, FaultType::Pause, FaultType::Shutdown, FaultType::Isolate, FaultType::Partition];
/// The outages that `max_down` does not limit.
const CUTS: [FaultType; 2] = [FaultType::Isolate, FaultType::Partition];

impl Drawer<'_> {
    /// Draws a long outage for one draw in four, unless the last one still lasts.
    pub(super) fn long_outage(&mut self, slot: Slot<'_>, kind: &str) -> Option<Vec<Fault>> {
        let mut stream = slot.stream("outage");
        if !self.chaos.long_outages || slot.at < self.outage_ends || !stream.one_in(4) {
            return None;
        }
        let timeouts = self.timeouts_ms(slot, surely_beyond);
        let longest = *timeouts.last()?;
        // A recovery takes several timeouts in a row, so an outage may last up to the end of chaos.
        let lasts_ms = match stream.one_in(2) {
            true => stream.between(surely_beyond(longest), slot.remaining_ms()),
            false => outlast(*stream.pick(&timeouts), &mut stream).min(slot.remaining_ms()),
        };
        let nodes = self.generator.related_nodes(slot.plan, &mut stream);
        let mut faults = match nodes.first() {
            None => {
                let mut fault = self.fault(slot.plan, slot.id, kind, Trigger::At(slot.at))?;
                fault.kind.set_lasts(Duration::from_millis(lasts_ms));
                vec![fault]
            }
            Some(node) if stream.one_in(4) => self.repeated_failovers(slot, node, lasts_ms, &mut stream),
            Some(_) => self.overlapping_outages(slot, kind, &nodes, lasts_ms, &mut stream)?,
        };
        if faults.is_empty() {
            return None;
        }
        faults.extend(self.generator.operator_actions(slot.plan, slot.id, slot.at, Duration::from_millis(lasts_ms)));
        self.outage_ends = slot.at.plus(Duration::from_millis(lasts_ms));
        Some(faults)
    }

    /// The plan's distinct timeouts in ascending order, without those for which the time `needed` exceeds the rest of chaos.
    pub(super) fn timeouts_ms(&self, slot: Slot<'_>, needed: fn(u64) -> u64) -> Vec<u64> {
        let mut timeouts: Vec<u64> = self.generator.timeouts(slot.plan).into_iter().map(Duration::millis).collect();
        timeouts.retain(|timeout| *timeout > 0 && needed(*timeout) < slot.remaining_ms());
        timeouts.sort_unstable();
        timeouts.dedup();
        timeouts
    }

    /// Takes the first node out for `lasts_ms`, and meanwhile some of the others.
    fn overlapping_outages(
        &mut self,
        slot: Slot<'_>,
        kind: &str,
        nodes: &[Selector],
        lasts_ms: u64,
        stream: &mut Stream,
    ) -> Option<Vec<Fault>> {
        let plan = slot.plan;
        // The drawn kind adds the outages that the seed's settings permit, such as a power loss or a stalled disk.
        let drawn = FaultType::parse(kind).filter(|kind| *kind != FaultType::ResetConnections);
        let first = drawn.and_then(|kind| self.fault_on(slot, kind, &nodes[0], lasts_ms));
        let mut faults = vec![first.or_else(|| self.outage(slot, &nodes[0], &[], lasts_ms, stream))?];
        let mut offset_ms = 0;
        let count = if stream.one_in(2) { nodes.len() } else { stream.between(1, nodes.len() as u64) as usize };
        for index in 1..count {
            let (node, failover_ms) = (&nodes[index], self.generator.failover_time(plan, &nodes[index - 1]).millis());
            // The fault comes right after the last failover, or at any time of the outage.
            offset_ms += match stream.one_in(2) {
                true => failover_ms + stream.log_uniform(1, failover_ms / 2 + 2_000),
                false => stream.below(lasts_ms - offset_ms),
            };
            if offset_ms >= lasts_ms {
                break;
            }
            // The fault ends soon after its own failover, or before or after the first one ends.
            let own_ms = match stream.one_in(2) {
                true => outlast(self.generator.failover_time(plan, node).millis(), stream),
                false => stream.between(1, 2 * (lasts_ms - offset_ms)),
            };
            let missing: Vec<Role> = nodes[..index].iter().map(|earlier| role_of(plan, earlier)).collect();
            let (id, at) = (&format!("{}-inner-{index}", slot.id), slot.at.plus(Duration::from_millis(offset_ms)));
            faults.extend(self.outage(Slot { plan, id, at }, node, &missing, own_ms, stream));
        }
        Some(faults)
    }

    /// Takes out a node, and then each of its successors soon after it has taken over.
    fn repeated_failovers(
        &mut self,
        slot: Slot<'_>,
        node: &Selector,
        lasts_ms: u64,
        stream: &mut Stream,
    ) -> Vec<Fault> {
        const MAX_FAILOVERS: usize = 6;
        let (plan, failover_ms) = (slot.plan, self.generator.failover_time(slot.plan, node).millis());
        let (mut faults, mut offset_ms) = (Vec::new(), 0);
        for index in 0..MAX_FAILOVERS {
            let own_ms = outlast(failover_ms, stream);
            // The predecessor may not have recovered yet.
            let missing = vec![role_of(plan, node); index.min(1)];
            let id = &if index == 0 { slot.id.to_owned() } else { format!("{}-again-{index}", slot.id) };
            let at = slot.at.plus(Duration::from_millis(offset_ms));
            faults.extend(self.outage(Slot { plan, id, at }, node, &missing, own_ms, stream));
            offset_ms += stream.between(failover_ms + 1, own_ms + 2_000);
            if offset_ms >= lasts_ms {
                break;
            }
        }
        faults
    }

    /// Makes a node unavailable. Only its links are cut if the `missing` nodes exhaust `max_down`.
    fn outage(
        &mut self,
        slot: Slot<'_>,
        node: &Selector,
        missing: &[Role],
        lasts_ms: u64,
        stream: &mut Stream,
    ) -> Option<Fault> {
        let (plan, role) = (slot.plan, role_of(slot.plan, node));
        let down = missing.iter().filter(|other| share_limit(plan, **other, role)).count();
        let is_at_limit = self.limit(plan, role).is_some_and(|limit| down >= limit as usize);
        let kind = self.pick_allowed(plan, if is_at_limit { &CUTS } else { &OUTAGES }, stream)?;
        self.fault_on(slot, kind, node, lasts_ms)
    }
}
