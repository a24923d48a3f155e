//! Decides where a follower truncates its log to make it a prefix of the leader's.

use crate::{Flaw, Flaws};

/// The first step of a new follower.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FirstStep {
    /// Request this epoch's end offset from the leader (KIP-101).
    RequestEpochEnd(i32),
    /// Truncate to this offset, then fetch.
    TruncateTo(i64),
}

/// Chooses a follower's first step from its log's latest epoch and its high watermark.
pub fn start_following(latest_epoch: Option<i32>, high_watermark: i64, flaws: Flaws) -> FirstStep {
    if flaws.is_on(Flaw::HwTruncationLoss) {
        return FirstStep::TruncateTo(high_watermark);
    }
    // A log without an epoch has no records, because every batch carries its epoch.
    latest_epoch.map_or(FirstStep::TruncateTo(high_watermark), FirstStep::RequestEpochEnd)
}

/// The truncation that an OffsetForLeaderEpoch response calls for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Truncation {
    /// Truncate to this offset, if the log is longer.
    pub to: i64,
    /// Whether the log then agrees with the leader's. If not, the follower repeats the request with its new latest
    /// epoch (KIP-279).
    pub complete: bool,
}

/// Computes a follower's truncation from the leader's response: the largest epoch up to the requested one, and its end
/// offset. `local_epoch_end` does that lookup in the follower's log. (-1, -1) means undefined.
pub fn truncation(
    (response_epoch, response_end): (i32, i64),
    log_end: i64,
    high_watermark: i64,
    local_epoch_end: impl Fn(i32) -> (i32, i64),
) -> Truncation {
    if response_end < 0 {
        return Truncation { to: high_watermark.min(log_end), complete: true };
    }
    if response_epoch < 0 {
        // Before KIP-279 the response has only an end offset.
        return Truncation { to: response_end.min(log_end), complete: true };
    }
    match local_epoch_end(response_epoch) {
        (_, end) if end < 0 => Truncation { to: response_end.min(log_end), complete: true },
        (epoch, end) if epoch == response_epoch => {
            Truncation { to: response_end.min(end).min(log_end), complete: true }
        }
        (_, end) => Truncation { to: end.min(log_end), complete: false },
    }
}

/// Whether a log that ends at the leader's log start holds records that can no longer be checked: records of an older
/// epoch, above the follower's high watermark, in a range that the leader has deleted. Kafka only advances the
/// follower's log start.
pub fn has_unverifiable_records(
    is_of_current_epoch: bool,
    high_watermark: i64,
    log_end: i64,
    leader_log_start: i64,
) -> bool {
    !is_of_current_epoch && high_watermark < leader_log_start && log_end == leader_log_start
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A log as (epoch, start offset) pairs and its end offset.
    #[derive(Clone)]
    struct Epochs(Vec<(i32, i64)>, i64);

    impl Epochs {
        fn end_of(&self, epoch: i32) -> (i32, i64) {
            if self.0.last().is_none_or(|(latest, _)| epoch > *latest) {
                return (-1, -1);
            }
            let end = self.0.iter().find(|(other, _)| *other > epoch).map_or(self.1, |(_, start)| *start);
            let floor = self.0.iter().rev().find(|(other, _)| *other <= epoch).map_or(epoch, |(floor, _)| *floor);
            (floor, end)
        }

        fn truncate(&mut self, to: i64) {
            self.1 = self.1.min(to);
            self.0.retain(|(_, start)| *start < to);
        }
    }

    /// Truncates until complete. Returns the log end and the number of requests.
    fn follow(mut follower: Epochs, leader: &Epochs, with_epoch: bool) -> (i64, usize) {
        for requests in 1.. {
            let Some((latest, _)) = follower.0.last().copied() else { return (follower.1, requests - 1) };
            let (epoch, end) = leader.end_of(latest);
            let response = (if with_epoch { epoch } else { -1 }, end);
            let own = follower.clone();
            let step = truncation(response, own.1, 0, |epoch| own.end_of(epoch));
            follower.truncate(step.to);
            if step.complete {
                return (follower.1, requests);
            }
        }
        unreachable!("the loop returns")
    }

    #[test]
    fn a_follower_truncates_to_where_its_last_epoch_ends_at_the_leader() {
        let leader = Epochs(vec![(0, 0), (2, 20), (4, 30)], 35);
        // (follower, log end afterwards, requests)
        let cases = [
            (Epochs(vec![(0, 0)], 15), 15, 1), // shorter than the leader: nothing to truncate
            (Epochs(vec![(0, 0)], 25), 20, 1), // wrote more in epoch 0 than survived
            (Epochs(vec![(0, 0), (2, 20)], 28), 28, 1), // same epoch
            (Epochs(vec![(0, 0), (1, 18)], 25), 18, 1), // epoch 1 is unknown to the leader, 0 is known to both
            (Epochs(vec![(0, 0), (1, 18), (3, 22)], 25), 18, 2), // KIP-279: iterate until both know the epoch
            (Epochs(vec![], 0), 0, 0),
        ];
        for (follower, end, requests) in cases {
            assert_eq!(follow(follower.clone(), &leader, true), (end, requests), "{:?}", follower.0);
        }
    }

    #[test]
    fn without_an_epoch_in_the_response_a_follower_keeps_diverging_records() {
        // KIP-279's scenario: B led epoch 2 alone from offset 10, C leads epoch 3 from 12 on without B's records.
        let leader = Epochs(vec![(1, 0), (3, 12)], 15);
        let follower = Epochs(vec![(1, 0), (2, 10)], 12);
        assert_eq!(follow(follower.clone(), &leader, true), (10, 1));
        assert_eq!(follow(follower, &leader, false), (12, 1), "offsets 10 and 11 diverge");
    }

    #[test]
    fn an_undefined_epoch_end_truncates_to_the_high_watermark() {
        assert_eq!(truncation((-1, -1), 20, 13, |_| (-1, -1)), Truncation { to: 13, complete: true });
    }

    #[test]
    fn records_below_the_leaders_log_start_are_unverifiable_unless_committed_or_of_this_epoch() {
        assert!(has_unverifiable_records(false, 5, 30, 30));
        assert!(!has_unverifiable_records(false, 30, 30, 30), "below the follower's high watermark");
        assert!(!has_unverifiable_records(true, 5, 30, 30), "of the current epoch, with a lagging high watermark");
        assert!(!has_unverifiable_records(false, 5, 40, 30), "the epochs show where the logs diverge");
    }

    #[test]
    fn only_the_flaw_truncates_to_the_high_watermark_despite_an_epoch() {
        assert_eq!(start_following(Some(4), 13, Flaws::NONE), FirstStep::RequestEpochEnd(4));
        assert_eq!(start_following(None, 0, Flaws::NONE), FirstStep::TruncateTo(0));
        assert_eq!(start_following(Some(4), 13, Flaws::NONE.with(Flaw::HwTruncationLoss)), FirstStep::TruncateTo(13));
    }
}
