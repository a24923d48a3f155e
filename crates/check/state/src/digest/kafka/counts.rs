//! Counts the changes of the partitions of a large cluster.

use super::render::LeaderAndIsr;
use crate::digest::summary::{self, Counted};
use crate::digest::timeline::Step;

/// The change of one partition during a period.
pub(super) struct Change {
    /// `None` if the partition does not exist.
    old: Option<LeaderAndIsr>,
    new: Option<LeaderAndIsr>,
    was_absent: bool,
    smallest_isr: usize,
    /// The topic's `min.insync.replicas`, or 0 if that is unknown.
    min_isr: usize,
}

impl Change {
    /// `history` begins with the value before the period.
    pub fn of(history: &[Step<Option<LeaderAndIsr>>], min_isr: usize) -> Change {
        let sizes = history.iter().filter_map(|step| Some(step.value?.isr.len()));
        Change {
            old: history[0].value,
            new: history[history.len() - 1].value,
            was_absent: history.iter().any(|step| step.value.is_none()),
            smallest_isr: sizes.min().unwrap_or(0),
            min_isr,
        }
    }

    /// Whether the partition has existed throughout, and its old and its new leader meet a condition.
    fn leader(&self, condition: impl Fn(Option<i32>, Option<i32>) -> bool) -> bool {
        !self.was_absent && self.old.zip(self.new).is_some_and(|(old, new)| condition(old.leader, new.leader))
    }

    /// The same for the old and the new size of its ISR.
    fn isr(&self, condition: impl Fn(usize, usize) -> bool) -> bool {
        !self.was_absent && self.old.zip(self.new).is_some_and(|(old, new)| condition(old.isr.len(), new.isr.len()))
    }
}

const CHANGES: [Counted<Change>; 9] = [
    (|it| it.was_absent && it.new.is_some(), "partition is created", "partitions are created"),
    (|it| it.was_absent && it.old.is_some(), "partition is deleted", "partitions are deleted"),
    (|it| it.leader(|old, new| old.is_some() && new.is_some() && old != new), "leader moves", "leaders move"),
    (
        |it| it.leader(|old, new| old.is_some() && new.is_none()),
        "partition loses its leader",
        "partitions lose their leader",
    ),
    (|it| it.leader(|old, new| old.is_none() && new.is_some()), "partition gets a leader", "partitions get a leader"),
    (|it| it.isr(|old, _| it.smallest_isr < old), "ISR shrinks", "ISRs shrink"),
    (
        |it| it.isr(|old, _| it.smallest_isr < it.min_isr && it.min_isr <= old),
        "partition falls below min ISR",
        "partitions fall below min ISR",
    ),
    (|it| it.isr(|_, new| it.smallest_isr < new), "ISR grows", "ISRs grow"),
    (
        |it| it.isr(|_, new| it.smallest_isr < it.min_isr && it.min_isr <= new),
        "partition reaches min ISR again",
        "partitions reach min ISR again",
    ),
];

/// For example `167 leaders move; 500 ISRs shrink; 16 partitions fall below min ISR`. `None` if only epochs have changed.
pub(super) fn describe(changes: &[Change]) -> Option<String> {
    summary::count(changes, &CHANGES)
}

#[cfg(test)]
mod tests {
    use trace::BrokerList;

    use super::*;

    fn change(min_isr: usize, isrs: &[&[i32]]) -> Change {
        let stored = |isr: &&[i32]| {
            Some(LeaderAndIsr { leader: isr.first().copied(), epoch: 0, isr: BrokerList::new(isr.iter().copied()) })
        };
        Change::of(&Vec::from_iter(isrs.iter().map(|isr| Step { at: 0, value: stored(isr) })), min_isr)
    }

    #[test]
    fn a_partition_counts_as_below_min_isr_only_when_it_crosses_its_own_limit() {
        let changes =
            [change(2, &[&[1, 2, 3], &[2, 3]]), change(3, &[&[1, 2, 3], &[2, 3]]), change(3, &[&[1, 2], &[1]])];
        assert_eq!(describe(&changes).unwrap(), "2 leaders move; 3 ISRs shrink; 1 partition falls below min ISR");
    }

    #[test]
    fn an_isr_that_recovers_within_the_period_shows_both_changes() {
        assert_eq!(
            describe(&[change(2, &[&[1, 2], &[1], &[1, 2]])]).unwrap(),
            "1 ISR shrinks; 1 partition falls below min ISR; 1 ISR grows; 1 partition reaches min ISR again"
        );
        assert_eq!(describe(&[change(2, &[&[1, 2]])]), None);
    }
}
