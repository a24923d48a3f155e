//! Finds the time at which a failure became likely. Prefixes of a failing run are replayed, each with several tails
//! (continuations with new random choices). The share of tails that fail the same way forms a curve over time, which
//! jumps near the cause.
//!
//! There are two curves. The one with the plan's later faults shows how much was chance. The one without them shows
//! which fault made the failure possible.

mod plot;

use plan::keys::Section;
use plan::{Duration, Plan, Reseed, System};
use serde::Serialize;
use state::describe;
use trace::{Event, EventKind};

pub use plot::text;

/// Returns the plan reseeded at `at`, which counts from the start of chaos. `faults` keeps the later faults.
pub fn with_tail(plan: &Plan, at: Duration, seed: u64, faults: bool) -> Plan {
    let mut tail = plan.clone();
    tail.reseeds.retain(|reseed| reseed.at < at);
    tail.reseeds.push(Reseed { at, seed, faults, ..Reseed::blank() });
    tail
}

/// Returns up to `count` evenly spaced instants from 0 to just before `end`, in whole milliseconds.
pub fn instants(end: Duration, count: u64) -> Vec<Duration> {
    evenly_spaced(0, end.millis().saturating_sub(1), count)
}

fn evenly_spaced(from: u64, to: u64, count: u64) -> Vec<Duration> {
    let steps = count.saturating_sub(1).max(1);
    let mut instants: Vec<u64> = (0..count).map(|step| from + (to - from) * step / steps).collect();
    instants.dedup();
    instants.into_iter().map(Duration::from_millis).collect()
}

/// Returns up to `count` instants strictly inside a jump.
pub fn refine(jump: &Jump, chaos_starts: u64, count: u64) -> Vec<Duration> {
    let millis = |ns: u64| (ns - chaos_starts) / 1_000_000;
    let (from, to) = (millis(jump.from_ns), millis(jump.to_ns));
    let inner = evenly_spaced(from, to, count + 2);
    inner.into_iter().filter(|it| it.millis() > from && it.millis() < to).collect()
}

/// The probability of the failure when the run is reseeded at one instant.
#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub struct Point {
    /// Nanoseconds since the start of the run.
    pub at_ns: u64,
    /// The share of tails that fail when later faults begin as planned.
    pub with_later_faults: f64,
    /// The share of tails that fail when no further fault begins.
    pub without_later_faults: f64,
}

/// The change of a curve between two adjacent points.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Jump {
    /// `with_later_faults` or `without_later_faults`.
    pub curve: &'static str,
    /// The earlier instant, in nanoseconds since the start of the run.
    pub from_ns: u64,
    /// The later instant.
    pub to_ns: u64,
    /// The share of failing tails at `from_ns`.
    pub before: f64,
    /// The share of failing tails at `to_ns`.
    pub after: f64,
    /// Faults that began or ended in between, by id in the plan.
    pub faults: Vec<String>,
    /// Notable events in between, by id in the trace.
    pub events: Vec<u64>,
}

/// A curve's name, and the getter for its value at a point.
type Curve = (&'static str, fn(&Point) -> f64);

/// Returns the largest rise of each curve, if it is at least 0.1.
pub fn jumps(points: &[Point]) -> Vec<Jump> {
    let curves: [Curve; 2] = [
        ("without_later_faults", |point| point.without_later_faults),
        ("with_later_faults", |point| point.with_later_faults),
    ];
    let largest = |(curve, value): &Curve| {
        let steps = points.windows(2).map(|pair| Jump {
            curve,
            from_ns: pair[0].at_ns,
            to_ns: pair[1].at_ns,
            before: value(&pair[0]),
            after: value(&pair[1]),
            faults: Vec::new(),
            events: Vec::new(),
        });
        // Prefer the first of equal rises; `max_by` would return the last.
        let rise = |jump: &Jump| jump.after - jump.before;
        steps
            .reduce(|best, next| if rise(&next) > rise(&best) { next } else { best })
            .filter(|best| rise(best) >= 0.0999)
    };
    curves.iter().filter_map(largest).collect()
}

impl Jump {
    /// Collects the jump's events and faults. `from_ns` is included, because a fault at that time begins after the
    /// reseeding.
    pub fn find_events(&mut self, events: &[Event]) {
        let is_in_jump = |event: &&Event| (self.from_ns..self.to_ns).contains(&event.at) && is_notable(&event.kind);
        for event in events.iter().filter(is_in_jump) {
            self.events.push(event.id.0);
            if let EventKind::FaultBegan { fault, .. } | EventKind::FaultEnded { fault } = &event.kind {
                let fault = fault.to_string();
                if !self.faults.contains(&fault) {
                    self.faults.push(fault);
                }
            }
        }
    }
}

/// Whether an event is worth listing as a possible cause of a jump.
fn is_notable(kind: &EventKind) -> bool {
    matches!(
        kind,
        EventKind::FaultBegan { .. }
            | EventKind::FaultEnded { .. }
            | EventKind::NodeStarted { .. }
            | EventKind::NodeStopped { .. }
            | EventKind::NodePaused
            | EventKind::NodeResumed
            | EventKind::UnsyncedLost { .. }
            | EventKind::SessionEnded { expired: true, .. }
            | EventKind::ControllerElected { .. }
            | EventKind::LeadershipDecided { .. }
            | EventKind::IsrChanged { .. }
            | EventKind::BecameLeader { .. }
            | EventKind::Truncated { .. }
            | EventKind::StoreLockChanged { .. }
            | EventKind::PrimaryChanged { .. }
            | EventKind::Violation { .. }
    )
}

/// The result of `odradek likelihood`, and its `--json` output.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Likelihood {
    /// Always `likelihood`.
    #[serde(rename = "type")]
    pub kind: &'static str,
    /// Version of this object.
    pub schema: u32,
    /// The scenario's name.
    pub scenario: String,
    pub seed: u64,
    /// The failure's signature.
    pub signature: String,
    /// The time of the failure, in nanoseconds since the start of the run.
    pub failed_at_ns: u64,
    /// The number of tails per instant and curve.
    pub tails: u64,
    /// The points of both curves, in time order.
    pub points: Vec<Point>,
    /// The largest rise of each curve.
    pub jumps: Vec<Jump>,
}

/// Formats an event on one line, with its time and node.
fn format_event(system: System, event: &Event) -> String {
    format!("{:>9.3}s  {:<16} {}", event.at as f64 / 1e9, event.node.to_string(), describe(system, &event.kind))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn points(values: &[(u64, f64, f64)]) -> Vec<Point> {
        let point = |&(second, with_later_faults, without_later_faults): &(u64, f64, f64)| Point {
            at_ns: second * 1_000_000_000,
            with_later_faults,
            without_later_faults,
        };
        values.iter().map(point).collect()
    }

    #[test]
    fn jumps_are_the_largest_rise_of_each_curve() {
        let found = jumps(&points(&[(10, 0.5, 0.0), (12, 0.5, 0.1), (14, 0.5, 0.9), (16, 1.0, 1.0)]));
        let brief: Vec<_> = found.iter().map(|it| (it.curve, it.from_ns / 1_000_000_000, it.after)).collect();
        assert_eq!(brief, [("without_later_faults", 12, 0.9), ("with_later_faults", 14, 1.0)]);
        assert!(jumps(&points(&[(10, 1.0, 1.0), (12, 1.0, 1.0)])).is_empty(), "certain from the start");
        assert!(jumps(&points(&[(10, 1.0, 0.3)])).is_empty());
    }

    #[test]
    fn instants_end_before_the_failure_and_never_repeat() {
        let millis = |instants: Vec<Duration>| instants.iter().map(|it| it.millis()).collect::<Vec<_>>();
        assert_eq!(millis(instants(Duration::from_millis(10_001), 3)), [0, 5_000, 10_000]);
        assert_eq!(millis(instants(Duration::from_millis(2), 20)), [0, 1]);
        assert_eq!(millis(instants(Duration::from_millis(500), 1)), [0]);
        let jump = &jumps(&points(&[(10, 0.0, 0.0), (12, 0.0, 1.0)]))[0];
        assert_eq!(millis(refine(jump, 8_000_000_000, 3)), [2_500, 3_000, 3_500]);
    }
}
