//! Decides whether another run has the same harm. Another incident of the same kind does not count.

use std::ops::Range;

use outcome::{RunRecord, ViolationRecord};
use plan::Plan;
use state::story::{Story, Wait};

/// The time by which the same violation may move, in nanoseconds.
const MAX_SHIFT_NS: u64 = 3_000_000_000;

/// The harm of a run that further runs look for.
#[derive(Clone, Debug)]
pub enum Harm {
    /// The violations of one signature at about one time.
    Violation {
        /// The signature.
        signature: String,
        /// The time in nanoseconds. `None` if only the checks after the faults found it, which does not date it.
        at: Option<u64>,
        /// The number of records.
        size: u64,
    },
    /// A wait that violates nothing.
    Wait(Wait),
}

impl Harm {
    /// The incident to which one of the record's violations belongs.
    pub fn of_violation(plan: &Plan, record: &RunRecord, violation: &ViolationRecord) -> Harm {
        let at = violation.at_ns.filter(|at| *at < plan.phases.settle_starts().nanos());
        let signature = violation.signature.clone();
        Harm::Violation { size: size_of(record, &signature, at), signature, at }
    }

    /// Whether a run has at least half of the violation's records, or three quarters of the wait.
    pub fn is_in(&self, record: &RunRecord, story: &Story) -> bool {
        match self {
            Harm::Violation { signature, at, size } => 2 * size_of(record, signature, *at) >= *size,
            Harm::Wait(wait) => story.all_waits().any(|other| 4 * wait.overlap(other) >= 3 * (wait.end() - wait.at)),
        }
    }

    /// The time of the harm in nanoseconds, if it is known.
    pub(crate) fn period(&self) -> Option<Range<u64>> {
        match self {
            Harm::Violation { at, .. } => at.map(|at| at..at),
            Harm::Wait(wait) => Some(wait.at..wait.end()),
        }
    }
}

fn size_of(record: &RunRecord, signature: &str, at: Option<u64>) -> u64 {
    let is_near = |violation: &ViolationRecord| match (at, violation.at_ns) {
        (Some(at), Some(other)) => at.abs_diff(other) <= MAX_SHIFT_NS,
        _ => true,
    };
    let same = record.violations.iter().filter(|it| it.signature == signature && is_near(it));
    same.map(|violation| violation.count.unwrap_or(1).max(1)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    fn loss(second: u64, count: u64) -> RunRecord {
        let (at_ns, count) = (Some(second * SECOND), Some(count));
        let violation = ViolationRecord { signature: "lost-write/x".into(), at_ns, count, ..Default::default() };
        RunRecord { violations: vec![violation], ..RunRecord::default() }
    }

    #[test]
    fn a_loss_at_another_time_or_of_under_half_the_records_is_another_harm() {
        let harm = Harm::Violation { signature: "lost-write/x".into(), at: Some(20 * SECOND), size: 10 };
        let is_in = |record: RunRecord| harm.is_in(&record, &Story::default());
        assert_eq!(
            [loss(23, 5), loss(24, 10), loss(20, 4), RunRecord::default()].map(is_in),
            [true, false, false, false]
        );
    }

    #[test]
    fn a_wait_is_the_same_if_the_same_client_waits_for_three_quarters_of_it() {
        let wait = |client: &str, second: u64| Wait {
            client: client.into(),
            at: second * SECOND,
            seconds: 20,
            ..Wait::default()
        };
        let harm = Harm::Wait(wait("shop", 10));
        let is_in = |other: Wait| harm.is_in(&RunRecord::default(), &Story { waits: vec![other], ..Story::default() });
        assert_eq!([wait("shop", 15), wait("shop", 16), wait("billing", 10)].map(is_in), [true, false, false]);
    }
}
