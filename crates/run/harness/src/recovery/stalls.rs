//! Finds a program that stands still while a broker is down, although the other brokers have taken over and serve it.
//!
//! Only crashes and shutdowns count, since they close connections at once. After a silent failure or the end of a group's member, a
//! correct client waits for timeouts that the scenario does not know.

use std::ops::Range;

use flows::{Stamp, Timeline, workers};
use oracle::Finding;
use plan::{FaultType, Flow, FlowEnd, Plan, Program};
use sorted::Map;
use state::FaultState;
use trace::{EventId, Name};

use super::{SECOND, finding, is_allowed, seconds};
use crate::service_rows::service_of;
use crate::view::View;

/// The longest permitted standstill, in nanoseconds. The usual request, session and transaction timeouts are at most this long.
const MAX_STALL_NS: u64 = 60 * SECOND;

/// The periods in which a broker was down, and programs could read and write all the same. Times are in nanoseconds.
#[derive(Default)]
pub struct ServedReaders {
    sampled_at: u64,
    /// By topic or queue, and by service.
    periods: Map<(Name, &'static str), Vec<ServedPeriod>>,
}

struct ServedPeriod {
    times: Range<u64>,
    /// The beginning of the outage.
    fault: EventId,
    /// The end of the last other fault, or the last start of a program. A standstill that began before may be its effect.
    disturbed_at: u64,
}

impl ServedReaders {
    /// Looks at the state, at most once a second.
    pub fn sample(&mut self, view: &View<'_>) {
        if view.now < self.sampled_at + SECOND {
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

    /// The first stall of a program that reads the flow's inputs. A flow with `within` has stated its own limit.
    pub(super) fn find_stall(&self, plan: &Plan, flow: &Flow, timeline: &Timeline) -> Option<Finding> {
        let (FlowEnd::Messages(from), None) = (&flow.from, flow.within) else { return None };
        let (workers, standstills) = (workers(plan, flow), standstills(timeline));
        let stall =
            |periods: &[ServedPeriod]| periods.iter().find_map(|it| Some((it.fault, stall_in(it, &standstills)?)));
        let readers = || {
            self.periods
                .iter()
                .filter(|((source, service), _)| source.as_str() == from && plan.program(service).is_some())
        };
        // If the scenario does not say which reader does the flow's work, all must have been served.
        let is_any_reader = workers.is_empty() && readers().all(|(_, periods)| stall(periods).is_some());
        readers().find_map(|((_, service), periods)| {
            let signature = format!("{}/{service}", Program::STALLED);
            let is_worker = plan.lasting_programs().len() == 1 || workers.iter().any(|it| it.name == *service);
            if !(is_worker || is_any_reader) || is_allowed(plan, &signature) {
                return None;
            }
            let (fault, times) = stall(periods)?;
            let others = if is_worker { "" } else { ", or another service of the flow," };
            let summary = format!(
                "{service}{others} finished no input of {from} from {} to {}. A broker was down, but the others had taken over and could \
                 serve it. If that delay is acceptable, set `within` in the flow {}",
                seconds(times.start),
                seconds(times.end),
                flow.name()
            );
            Some(finding(Program::SLUG, signature, summary, Stamp { event: fault, at: times.end }))
        })
    }
}

/// The `fault` and `disturbed_at` of a [`ServedPeriod`], if a broker is down and nothing else is wrong.
fn find_sole_outage(View { plan, state, .. }: &View<'_>) -> Option<(EventId, u64)> {
    let is_outage = |fault: &&FaultState| {
        matches!(FaultType::parse(fault.kind.as_str()), Some(FaultType::Crash | FaultType::Shutdown))
            && fault.parsed_target().nodes().all(|node| trace::broker_id(node).is_some())
            && fault.ended.is_none()
    };
    let outage = state.faults.values().filter(is_outage).map(|fault| fault.event).max()?;
    let ends = state.faults.values().filter(|fault| !is_outage(fault)).map(|fault| fault.ended);
    let nodes = plan.all_programs().flat_map(|program| plan.group(&program.service).unwrap_or_default());
    let starts = nodes.filter_map(|node| state.nodes.get(&Name::new(&node))).map(|it| it.up.then_some(it.started_at));
    Some((outage, ends.chain(starts).try_fold(0, |latest: u64, at| Some(latest.max(at?)))?))
}

/// The periods in which an input waited and none was finished, in their order.
fn standstills(timeline: &Timeline) -> Vec<Range<u64>> {
    let waits = timeline.passages.iter().filter(|it| it.is_required).filter_map(|it| {
        let finished = it.output.map(|output| output.at).into_iter().chain(it.finished_at).min();
        Some(it.input?.at..finished?)
    });
    let mut waits: Vec<Range<u64>> = waits.collect();
    sorted::sort_by_key(&mut waits, |wait| wait.end);
    let mut oldest = u64::MAX;
    for index in (0..waits.len()).rev() {
        oldest = oldest.min(waits[index].start);
        waits[index].start = oldest.max(index.checked_sub(1).map_or(0, |previous| waits[previous].end));
    }
    waits
}

/// The part of a standstill within the period, if it is too long. A program that works in batches has similar standstills before the
/// period, or has not finished its first batch.
fn stall_in(period: &ServedPeriod, standstills: &[Range<u64>]) -> Option<Range<u64>> {
    let length = |times: &Range<u64>| times.end.saturating_sub(times.start);
    let usual = standstills.iter().filter(|it| it.end <= period.times.start).map(length).max()?;
    let unexplained = standstills.iter().filter(|it| it.start > period.disturbed_at);
    let mut parts = unexplained.map(|it| it.start.max(period.times.start)..it.end.min(period.times.end));
    parts.find(|part| length(part) > MAX_STALL_NS + usual)
}

#[cfg(test)]
mod tests {
    use flows::Passage;

    use super::*;

    /// Finds a stall among inputs that arrive each second, with a broker down from 200 s to 300 s. Times are in seconds.
    fn find(disturbed_at: u64, output_time: fn(u64) -> u64) -> Option<Range<u64>> {
        let stamp = |second| Some(Stamp { event: EventId(second), at: second * SECOND });
        let passage = |at| Passage {
            input: stamp(at),
            has_output: true,
            output: stamp(output_time(at)),
            finished_at: None,
            is_required: true,
        };
        let timeline = Timeline { passages: (1..400).map(passage).collect(), ..Timeline::default() };
        let period = ServedPeriod {
            times: 200 * SECOND..300 * SECOND,
            fault: EventId::ROOT,
            disturbed_at: disturbed_at * SECOND,
        };
        stall_in(&period, &standstills(&timeline)).map(|it| it.start / SECOND..it.end / SECOND)
    }

    #[test]
    fn waiting_for_the_return_of_a_broker_is_a_stall_unless_another_fault_came_between() {
        let output_time = |at| if (190..305).contains(&at) { 305 } else { at };
        assert_eq!((find(0, output_time), find(195, output_time)), (Some(200..300), None));
    }

    #[test]
    fn a_session_timeout_a_periodic_job_and_a_steady_lag_are_no_stalls() {
        assert_eq!(find(0, |at| if (190..250).contains(&at) { 250 } else { at }), None);
        assert_eq!(find(0, |at| at.next_multiple_of(95)), None);
        assert_eq!(find(0, |at| at.next_multiple_of(290)), None);
        assert_eq!(find(0, |at| at + 90), None);
    }
}
