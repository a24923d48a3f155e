//! Draws the faults of `follow_ups`: a node recovers from an outage, and its peers then restart one by one. So the node
//! becomes a leader, a coordinator or the primary with the state that its recovery has left.

use plan::random::Stream;
use plan::{Duration, Fault, FaultType, Plan, Selector};

use super::drawer::{Drawer, Slot};
use super::weights::Weights;

/// The kinds after which a node reads its files or catches up with its peers.
const OUTAGES: [FaultType; 5] =
    [FaultType::Crash, FaultType::Shutdown, FaultType::PowerLoss, FaultType::Pause, FaultType::Isolate];
const RESTARTS: [FaultType; 2] = [FaultType::Shutdown, FaultType::Crash];
const ID: &str = "follow-up";

impl Drawer<'_> {
    /// Draws the outage and the restarts, in the share of seeds that `follow_ups` gives. `kinds` are the seed's kinds of fault.
    pub(super) fn follow_up(&mut self, plan: &Plan, kinds: &Weights) -> Vec<Fault> {
        let mut stream = Stream::new(plan.seed, "chaos/follow-up");
        if stream.below(1_000_000) >= u64::from(self.chaos.follow_ups.0) {
            return Vec::new();
        }
        self.outage_and_restarts(plan, kinds, &mut stream).unwrap_or_default()
    }

    fn outage_and_restarts(&mut self, plan: &Plan, kinds: &Weights, stream: &mut Stream) -> Option<Vec<Fault>> {
        let metadata_nodes = plan.group(plan.quorum().nodes().group);
        let group = metadata_nodes.filter(|nodes| nodes.len() > 1 && stream.one_in(3));
        let mut nodes = group.or_else(|| plan.group("brokers")).filter(|nodes| !nodes.is_empty())?;
        let first = stream.below(nodes.len() as u64) as usize;
        nodes.rotate_left(first);
        let mut nodes = nodes.into_iter().map(Selector::Node);

        // A power loss keeps a good copy only with the settings that the seed's own kinds have brought.
        let mut outages = OUTAGES.to_vec();
        outages.retain(|kind| *kind != FaultType::PowerLoss || kinds.contains_key(kind.name()));
        let kind = self.pick_allowed(plan, &outages, stream)?;
        // The second half of chaos is left for the restarts.
        let quarter_ms = (plan.phases.chaos.millis() / 4).max(1);
        let (at, lasts_ms) = (Duration::from_millis(stream.below(quarter_ms)), stream.between(1, quarter_ms));
        let mut faults = vec![self.fault_on(Slot { plan, id: ID, at }, kind, &nodes.next()?, lasts_ms)?];

        let mut at = at.plus(Duration::from_millis(lasts_ms));
        for (peer, number) in nodes.zip(1..) {
            at = at.plus(stream.duration(500, 5_000));
            let kind = self.pick_allowed(plan, &RESTARTS, stream);
            let Some(kind) = kind.filter(|_| at < plan.phases.chaos) else { break };
            let (id, down) = (&format!("{ID}-{number}"), stream.duration(2_000, 10_000));
            faults.extend(self.fault_on(Slot { plan, id, at }, kind, &peer, down.millis()));
            at = at.plus(down);
        }
        Some(faults)
    }
}
