//! Draws the faults of `at_writes`, which kill a node between one of its durable steps and the next, as crash points do for programs.

use plan::events::EventForm;
use plan::random::Stream;
use plan::{Condition, Duration, Fault, FaultType, Plan, Selector, Trigger};

use super::drawer::{Drawer, Slot};
use super::weights::Weights;

/// The kinds of event, of all systems, at which a node writes to its disk or acts on what it has written.
const DURABLE_STEPS: &str = "
    vote quorum-election metadata-append metadata-flush metadata-truncation snapshot snapshot-load znode-change become-leader
    become-follower append replication produce-ack truncation isr-change log-recovery log-cleaning logs-closed coordinator-load
    rebalance-end offset-commit transaction-init transaction-ongoing transaction-offsets prepare-commit prepare-abort
    complete-commit complete-abort marker share-state
    enqueue remove dead-letter apply candidate leader recover declare delete store-write takeover";
/// The number of steps that are hit in a seed, each in its own part of chaos.
const DRAWS: u64 = 4;
/// The longest delay after the event. A few syncs fit into it.
const MAX_DELAY_MS: u64 = 40;

impl Drawer<'_> {
    /// Draws the faults, in the share of seeds that `at_writes` gives. `kinds` are the seed's kinds of fault.
    pub(super) fn faults_at_writes(&mut self, plan: &Plan, kinds: &Weights) -> Vec<Fault> {
        let mut stream = Stream::new(plan.seed, "chaos/at-writes");
        // An original is polled, so the instant of an event is unknown.
        if stream.below(1_000_000) >= u64::from(self.chaos.at_writes.0) || plan.original.is_selected() {
            return Vec::new();
        }
        // A power loss keeps a good copy only with the settings that the seed's own kinds have brought.
        let kind =
            if kinds.contains_key(FaultType::PowerLoss.name()) { FaultType::PowerLoss } else { FaultType::Crash };
        let part_ms = (plan.phases.chaos.millis() / (DRAWS + 1)).max(1);
        let draw = |number| {
            let at = Duration::from_millis(number * part_ms + stream.below(part_ms));
            self.fault_at_write(Slot { plan, id: &format!("at-write-{}", number + 1), at }, kind)
        };
        (0..DRAWS).filter_map(draw).flatten().collect()
    }

    fn fault_at_write(&mut self, slot: Slot<'_>, kind: FaultType) -> Option<Vec<Fault>> {
        let (plan, mut stream) = (slot.plan, slot.stream("write"));
        // A client with the selector's name hides it.
        let emitter =
            Some(Selector::emitter()).filter(|it| self.allows(plan, kind) && plan.group(&it.to_string()).is_none())?;
        let is_durable = |event: &EventForm| DURABLE_STEPS.split_whitespace().any(|name| name == event.name);
        let (event, provocation) = self.draw_event(slot, is_durable, &mut stream)?;
        let nth = stream.between(1, (event.count)(plan));
        let condition = Condition::events_at_least(plan.system(), event.name, slot.at, nth as i64);
        let after = if stream.one_in(3) { Duration::ZERO } else { stream.duration(1, MAX_DELAY_MS) };
        let drawn = self.fault(plan, slot.id, kind.name(), Trigger::When { condition, after })?;
        let mut fault = self.aim(plan, drawn, emitter, event.emitter)?;
        // A node that is back soon takes part again with what its disk has kept.
        fault.kind.set_lasts(stream.duration(100, 3_000));
        Some(provocation.fault.into_iter().chain([fault]).collect())
    }
}
