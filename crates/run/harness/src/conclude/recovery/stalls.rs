//! Finds a program that stands still while a broker is down, although the other brokers have taken over and serve it.

use std::ops::Range;

use flows::{Stamp, Timeline, workers};
use judge::Finding;
use plan::{Flow, FlowEnd, Plan, Program};

use super::{SECOND, finding, is_allowed, seconds};
use crate::judge::served_readers::{ServedPeriod, ServedReaders};

/// The longest permitted standstill, in nanoseconds. The usual request, session and transaction timeouts are at most this long.
const MAX_STALL_NS: u64 = 60 * SECOND;

/// The first stall of a program that reads the flow's inputs. A flow with `within` has stated its own limit.
pub fn find_stall(served: &ServedReaders, plan: &Plan, flow: &Flow, timeline: &Timeline) -> Option<Finding> {
    let (FlowEnd::Messages(from), None) = (&flow.from, flow.within) else { return None };
    let (workers, standstills) = (workers(plan, flow), standstills(timeline));
    let stall = |periods: &[ServedPeriod]| periods.iter().find_map(|it| Some((it.fault, stall_in(it, &standstills)?)));
    let readers = || {
        served
            .periods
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
            let (start, end) = (seconds(times.start), seconds(times.end));
            let headline = format!("{service}{others} finished no input of {from} from {start} to {end}");
            let detail = format!(
                "A broker was down, but the others had taken over and could serve it. If that delay is acceptable, set `within` in \
                 the flow {}",
                flow.name()
            );
            Some(finding(Program::SLUG, signature, headline, Stamp { event: fault, at: times.end }).with_detail(&detail))
        })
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
    use trace::EventId;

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
