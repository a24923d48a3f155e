//! Draws the faults of `holds = "all"`, evenly over the APIs that a plan uses, and the faults that change the cluster
//! before a held frame arrives.

use plan::events::{FRAME_HELD, Role};
use plan::random::Stream;
use plan::{Condition, Duration, Fault, FaultKind, FaultType, Selector, Trigger, Until};

use super::causes::{Provocation, REACTION_MS, outlast};
use super::drawer::{Drawer, Slot, role_of, share_limit};
use super::generator::{Side, UsedApi};

/// The longest time for which a hold of a periodic request waits for a later frame than the first.
const MAX_WAIT_MS: u64 = 3_000;

impl Drawer<'_> {
    /// Draws a hold, and the fault that causes its request if it needs one. Returns `None` for other kinds, and without
    /// `holds = "all"`.
    pub(super) fn hold_of_any_api(&mut self, slot: Slot<'_>, kind: &str) -> Option<Vec<Fault>> {
        if !self.chaos.holds_all_apis || kind != FaultType::Hold.name() {
            return None;
        }
        let mut stream = slot.stream("hold");
        let (UsedApi { api, from, to, side, period, .. }, provocation) = self.draw_api(slot, &mut stream)?;
        let (nth, wait_ms) = if provocation.fault.is_some() {
            // Only a failover makes several nodes send the request.
            (if provocation.missing.is_some() && stream.one_in(3) { 2 } else { 1 }, provocation.reaction_ms)
        } else {
            let nth = stream.between(1, (MAX_WAIT_MS / period.millis().max(1)).clamp(1, 8));
            (nth as u32, nth * period.millis())
        };
        let response = side == Side::Response || (side == Side::Both && stream.one_in(2));
        let sender = role_of(slot.plan, if response { &to } else { &from });
        let inner = stream.one_in(2).then(|| self.fault_during_hold(slot, sender, provocation.missing, &mut stream));
        let (inner, delay_ms) = inner.flatten().unzip();
        let delay_ms = delay_ms.unwrap_or_else(|| self.draw_delay(slot, &mut stream));
        // A hold ends at a time that counts from its start, and not from its frame.
        let until = Until::Elapsed(Duration::from_millis(wait_ms + delay_ms));
        let kind = FaultKind::Hold { api: api.to_owned(), from, to, nth, until, response };
        let hold = Fault {
            id: slot.id.to_owned(),
            trigger: Trigger::At(slot.at),
            step: None,
            kind,
            upgrade_to: None,
            optional: true,
            max_down: None,
        };
        // Simultaneous faults fire in the plan's order, so the hold is in place before its cause.
        Some([hold].into_iter().chain(provocation.fault).chain(inner).collect())
    }

    /// Draws a fault that fires when a frame is held, so that the frame is out of date when it arrives: its sender or another
    /// node restarts or is replaced. Returns it with the time until the cluster has reacted. `missing` is the role of the node
    /// that the frame's own cause has taken out.
    fn fault_during_hold(
        &mut self,
        slot: Slot<'_>,
        sender: Role,
        missing: Option<Role>,
        stream: &mut Stream,
    ) -> Option<(Fault, u64)> {
        let plan = slot.plan;
        let related = self.generator.related_nodes(plan, stream);
        // A client with the selector's name hides it.
        let has_emitter = plan.group(&Selector::emitter().to_string()).is_none();
        let (node, role) = if has_emitter && (related.is_empty() || stream.one_in(2)) {
            (Selector::emitter(), sender)
        } else {
            let node = (!related.is_empty()).then(|| stream.pick(&related))?;
            (node.clone(), role_of(plan, node))
        };
        let timeout_ms = match role {
            Role::Client | Role::Program => self.draw_delay(slot, stream) / 2,
            _ => self.generator.failover_time(plan, &node).millis(),
        };
        // `max_down` would postpone the fault beyond the frame's arrival. An isolation is not limited.
        let would_wait = missing.is_some_and(|it| share_limit(plan, it, role)) && self.limit(plan, role) == Some(1);
        let kinds = [FaultType::Isolate, FaultType::Pause, FaultType::Crash, FaultType::Crash, FaultType::Shutdown];
        let kind = self.pick_allowed(plan, if would_wait { &kinds[..1] } else { &kinds }, stream)?;
        let is_restart = matches!(kind, FaultType::Crash | FaultType::Shutdown) && !stream.one_in(3);
        let lasts_ms = if is_restart { stream.log_uniform(100, REACTION_MS) } else { outlast(timeout_ms, stream) };
        let after = if stream.one_in(2) { Duration::ZERO } else { stream.duration(1, REACTION_MS) };
        let condition = Condition::events_at_least(plan.system(), FRAME_HELD, slot.at, 1);
        let fault = self.fault(plan, &format!("{}-inner", slot.id), kind.name(), Trigger::When { condition, after })?;
        let mut fault = self.aim(plan, fault, node, role)?;
        fault.kind.set_lasts(Duration::from_millis(lasts_ms));
        // A node that was killed may have to wait until the session of its last process has expired.
        let session_ms = if is_restart && stream.one_in(2) { timeout_ms } else { 0 };
        Some((fault, after.millis() + lasts_ms + session_ms + stream.log_uniform(100, 2 * REACTION_MS)))
    }

    /// Draws evenly among the APIs. One that goes to several groups, as Fetch to brokers and to controllers, counts for each.
    fn draw_api(&mut self, slot: Slot<'_>, stream: &mut Stream) -> Option<(UsedApi, Provocation)> {
        let mut apis = self.generator.used_apis(slot.plan, stream);
        while !apis.is_empty() {
            let is_same = |a: &UsedApi, b: &UsedApi| a.api == b.api && a.to == b.to;
            let is_first = |index: &usize| !apis[..*index].iter().any(|earlier| is_same(earlier, &apis[*index]));
            let distinct: Vec<usize> = (0..apis.len()).filter(is_first).collect();
            let drawn = &apis[*stream.pick(&distinct)];
            let senders: Vec<usize> = (0..apis.len()).filter(|index| is_same(drawn, &apis[*index])).collect();
            let api = apis.remove(*stream.pick(&senders));
            if let Some(provocation) = self.provoke(slot, api.cause, stream) {
                return Some((api, provocation));
            }
        }
        None
    }

    /// Draws the time for which a frame is held: from half to three times one of the plan's timeouts. A request that is held
    /// beyond its timeout arrives after its retry.
    fn draw_delay(&self, slot: Slot<'_>, stream: &mut Stream) -> u64 {
        match self.timeouts_ms(slot, |timeout_ms| timeout_ms).as_slice() {
            [] => stream.log_uniform(200, slot.remaining_ms().max(200)),
            timeouts => {
                let timeout_ms = *stream.pick(timeouts);
                stream.log_uniform(timeout_ms / 2, timeout_ms * 3)
            }
        }
    }
}
