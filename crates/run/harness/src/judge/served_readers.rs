//! Records the periods in which a broker was down, and the others served the programs.
//!
//! Only crashes and shutdowns count, since they close connections at once. After a silent failure or the end of a group's member, a
//! correct client waits for timeouts that the scenario does not know.

use std::ops::Range;

use plan::FaultType;
use sorted::Map;
use state::FaultState;
use trace::{EventId, Name};

use super::View;
use crate::topology::{nodes_of, service_of};

const SAMPLE_INTERVAL_NS: u64 = 1_000_000_000;

/// The periods in which a broker was down, and programs could read and write all the same. Times are in nanoseconds.
#[derive(Default)]
pub struct ServedReaders {
    sampled_at: u64,
    /// By topic or queue, and by service.
    pub periods: Map<(Name, &'static str), Vec<ServedPeriod>>,
}

pub struct ServedPeriod {
    pub times: Range<u64>,
    /// The beginning of the outage.
    pub fault: EventId,
    /// The end of the last other fault, or the last start of a program. A standstill that began before may be its effect.
    pub disturbed_at: u64,
}

impl ServedReaders {
    /// Looks at the state, at most once a second.
    pub fn sample(&mut self, view: &View<'_>) {
        if view.now < self.sampled_at + SAMPLE_INTERVAL_NS {
            return;
        }
        let previous = std::mem::replace(&mut self.sampled_at, view.now);
        let Some((fault, disturbed_at)) = find_sole_outage(view) else { return };
        for (source, node) in view.folds().flat_map(|fold| fold.served_readers(view)) {
            let periods = self.periods.entry((source, service_of(node))).or_default();
            match periods
                .last_mut()
                .filter(|it| it.times.end >= previous && (it.fault, it.disturbed_at) == (fault, disturbed_at))
            {
                Some(period) => period.times.end = view.now,
                None => periods.push(ServedPeriod { times: view.now..view.now, fault, disturbed_at }),
            }
        }
    }
}

/// The `fault` and `disturbed_at` of a [`ServedPeriod`], if a broker is down and nothing else is wrong.
fn find_sole_outage(View { plan, state, .. }: &View<'_>) -> Option<(EventId, u64)> {
    let is_outage = |fault: &&FaultState| {
        matches!(fault.fault_type, Some(FaultType::Crash | FaultType::Shutdown))
            && fault.target.nodes().all(|node| trace::broker_id(node).is_some())
            && fault.ended.is_none()
    };
    let outage = state.faults.values().filter(is_outage).map(|fault| fault.event).max()?;
    let ends = state.faults.values().filter(|fault| !is_outage(fault)).map(|fault| fault.ended);
    let nodes = plan.all_programs().flat_map(|program| nodes_of(plan, &program.service));
    let starts = nodes.filter_map(|node| state.nodes.get(&node)).map(|it| it.up.then_some(it.started_at));
    Some((outage, ends.chain(starts).try_fold(0, |latest: u64, at| Some(latest.max(at?)))?))
}
