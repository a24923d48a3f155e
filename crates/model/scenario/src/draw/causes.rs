//! Draws the fault that makes a cluster emit an event or send a request that it would not otherwise.

use plan::events::{Cause, Role};
use plan::random::Stream;
use plan::{Fault, FaultKind, FaultType, Selector, Trigger};

use super::drawer::{Drawer, Slot, role_of};

/// The time that a cluster gets to react to a change that it has noticed.
pub(super) const REACTION_MS: u64 = 2_000;

/// The means by which a [`Cause`] is brought about.
#[derive(Default)]
pub(super) struct Provocation {
    /// `None` if the traffic suffices.
    pub(super) fault: Option<Fault>,
    /// The time after which the cluster has reacted to the fault, and to its end.
    pub(super) reaction_ms: u64,
    /// The role of the node that is missing while the others react.
    pub(super) missing: Option<Role>,
}

impl Drawer<'_> {
    /// Returns `None` if `weights` permit no suitable fault, or if chaos would end before the cluster has reacted.
    pub(super) fn provoke(&mut self, slot: Slot<'_>, cause: Cause, stream: &mut Stream) -> Option<Provocation> {
        let (plan, id) = (slot.plan, &format!("{}-cause", slot.id));
        let own_slot = Slot { id, ..slot };
        let provocation = match cause {
            Cause::Traffic => Provocation::default(),
            Cause::AnyOf(causes) => {
                let first = stream.below(causes.len() as u64) as usize;
                let mut rotated = causes.iter().cycle().skip(first).take(causes.len());
                return rotated.find_map(|cause| self.provoke(slot, *cause, stream));
            }
            Cause::Fault(kind) => {
                let kind = self.pick_allowed(plan, &[kind], stream)?;
                let fault = self.fault(plan, id, kind.name(), Trigger::At(slot.at))?;
                Provocation { fault: Some(fault), reaction_ms: 2 * REACTION_MS, missing: None }
            }
            Cause::Failover(draw_node) | Cause::Split(draw_node) => {
                let (node, timeout) = draw_node(plan, stream);
                // `max_down` never postpones an isolation.
                let kinds = [FaultType::Isolate, FaultType::Isolate, FaultType::Pause, FaultType::Crash];
                let is_split = matches!(cause, Cause::Split(_));
                let kind = self.pick_allowed(plan, if is_split { &kinds[..1] } else { &kinds }, stream)?;
                let lasts_ms = outlast(timeout.millis(), stream);
                let mut fault = self.fault_on(own_slot, kind, &node, lasts_ms)?;
                if let FaultKind::Isolate { except, .. } = &mut fault.kind {
                    *except = is_split.then(|| Selector::Group("clients".into()));
                }
                let missing = Some(role_of(plan, &node));
                Provocation { fault: Some(fault), reaction_ms: lasts_ms + REACTION_MS, missing }
            }
            Cause::Restart(draw_node) | Cause::Shutdown(draw_node) => {
                let (node, timeout) = draw_node(plan, stream);
                let (kind, down_ms) = match cause {
                    // A process that has not finished its shutdown after `down` is killed.
                    Cause::Shutdown(_) => (FaultType::Shutdown, timeout.millis() + stream.between(1, REACTION_MS)),
                    _ => (FaultType::Crash, stream.log_uniform(100, REACTION_MS)),
                };
                let is_client = role_of(plan, &node) == Role::Client;
                let kind = self.pick_allowed(plan, &[if is_client { FaultType::KillClient } else { kind }], stream)?;
                let fault = Some(self.fault_on(own_slot, kind, &node, down_ms)?);
                // A node that was killed may have to wait until the session of its last process has expired.
                let session_ms = if kind == FaultType::Crash { timeout.millis() } else { 0 };
                Provocation { fault, reaction_ms: down_ms + session_ms + REACTION_MS, missing: None }
            }
        };
        (provocation.reaction_ms < slot.remaining_ms()).then_some(provocation)
    }
}

/// The shortest duration that surely outlasts a timeout. Timeouts are checked periodically, so one may expire half its length late.
pub(super) fn surely_beyond(timeout_ms: u64) -> u64 {
    timeout_ms + timeout_ms / 2 + 1_000
}

/// Draws a duration that surely outlasts a timeout.
pub(super) fn outlast(timeout_ms: u64, stream: &mut Stream) -> u64 {
    surely_beyond(timeout_ms) + stream.below(timeout_ms / 2 + 1_000)
}
