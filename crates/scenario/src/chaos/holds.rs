//! Draws the faults of `holds = "all"`, evenly over the APIs that a plan uses.

use super::causes::Provocation;
use super::drawer::{Drawer, Slot};
use crate::events::Cause;
use crate::random::Stream;
use crate::{Duration, Fault, FaultKind, FaultType, Selector, Trigger, Until};

/// The longest time for which a hold of a periodic request waits for a later frame than the first.
const MAX_WAIT_MS: u64 = 3_000;

/// An API with its senders and receivers in one plan.
pub(crate) struct UsedApi {
    pub(crate) api: &'static str,
    /// The senders of the request.
    pub(crate) from: Selector,
    /// The receivers of the request.
    pub(crate) to: Selector,
    pub(crate) side: Side,
    pub(crate) cause: Cause,
    /// The time between two requests, if the traffic causes them.
    pub(crate) period: Duration,
}

/// The frames of an API that may be held.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Side {
    Request,
    Response,
    Both,
}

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
        // A hold ends at a time that counts from its start, and not from its frame.
        let until = Until::Elapsed(Duration::from_millis(wait_ms + self.draw_delay(slot, &mut stream)));
        let response = side == Side::Response || (side == Side::Both && stream.one_in(2));
        let kind = FaultKind::Hold { api: api.to_owned(), from, to, nth, until, response };
        let hold =
            Fault { id: slot.id.to_owned(), trigger: Trigger::At(slot.at), kind, optional: true, max_down: None };
        // Simultaneous faults fire in the plan's order, so the hold is in place before its cause.
        Some([hold].into_iter().chain(provocation.fault).collect())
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
