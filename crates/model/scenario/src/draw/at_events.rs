//! Draws the faults of `at_events`, which fire right after the n-th event of a drawn kind.

use plan::events::{EventForm, Role};
use plan::random::Stream;
use plan::{Condition, Duration, Fault, FaultType, Plan, Selector, Trigger};

use super::causes::Provocation;
use super::drawer::{Drawer, Slot, share_limit};
use super::generator::takes_machine_down;

/// The longest delay after the event. Within it the event's messages reach the peers, but no timeout expires.
const MAX_DELAY_MS: u64 = 200;

impl Drawer<'_> {
    /// Draws a fault at an event, after the fault that causes the event if it needs one. Returns `None` for the draws that
    /// `at_events` leaves at fixed times.
    pub(super) fn fault_at_event(&mut self, slot: Slot<'_>, kind: &str) -> Option<Vec<Fault>> {
        let (plan, mut stream) = (slot.plan, slot.stream("event"));
        // An original is polled, so the instant of an event is unknown.
        if plan.original.is_selected() || stream.below(1_000_000) >= u64::from(self.chaos.at_events.0) {
            return None;
        }
        let (event, provocation) = self.draw_event(slot, |_| true, &mut stream)?;
        let nth = stream.between(1, (event.count)(plan));
        let condition = Condition::events_at_least(plan.system(), event.name, slot.at, nth as i64);
        let after = if stream.one_in(3) { stream.duration(1, MAX_DELAY_MS) } else { Duration::ZERO };
        let drawn = self.fault(plan, slot.id, kind, Trigger::When { condition, after })?;
        let on_emitter =
            if stream.one_in(5) { None } else { self.aim_at_emitter(plan, &drawn, event.emitter, &provocation) };
        let fault = on_emitter.or_else(|| self.generator.aim_at_programs(self.chaos, plan, drawn))?;
        Some(provocation.fault.into_iter().chain([fault]).collect())
    }

    /// Draws evenly among the wanted kinds of event that the plan can have in the rest of chaos.
    pub(super) fn draw_event(
        &mut self,
        slot: Slot<'_>,
        is_wanted: fn(&EventForm) -> bool,
        stream: &mut Stream,
    ) -> Option<(&'static EventForm, Provocation)> {
        let can_occur = |event: &&EventForm| {
            is_wanted(event) && self.generator.has_role(event.emitter) && (event.count)(slot.plan) > 0
        };
        let mut events: Vec<&EventForm> = slot.plan.system().events().filter(can_occur).collect();
        while !events.is_empty() {
            let event = events.swap_remove(stream.below(events.len() as u64) as usize);
            if let Some(provocation) = self.provoke(slot, event.cause, stream) {
                return Some((event, provocation));
            }
        }
        None
    }

    fn aim_at_emitter(&mut self, plan: &Plan, drawn: &Fault, role: Role, provocation: &Provocation) -> Option<Fault> {
        let emitter = Selector::emitter();
        // A client with the selector's name hides it.
        if plan.group(&emitter.to_string()).is_some() {
            return None;
        }
        let fault = self.aim(plan, drawn.clone(), emitter.clone(), role)?;
        // With one node missing already, `max_down` would postpone the fault beyond its event. An isolation is not limited.
        let is_one_missing = provocation.missing.is_some_and(|missing| share_limit(plan, missing, role));
        let would_wait = is_one_missing && fault.max_down == Some(1) && takes_machine_down(&fault.kind);
        if !(would_wait && self.allows(plan, FaultType::Isolate)) {
            return Some(fault);
        }
        let isolation = self.fault(plan, &fault.id, FaultType::Isolate.name(), fault.trigger)?;
        self.aim(plan, isolation, emitter, role)
    }
}
