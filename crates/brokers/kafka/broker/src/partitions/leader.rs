//! The state of a leader replica: its followers' progress, the ISR and the high watermark. `isr.rs` explains the
//! algorithm and its invariants.

use std::rc::Rc;
use std::time::Duration;

use host::Time;
use sorted::Map;

use super::assignment::Assignment;
use super::idle::IdlePartitions;
use crate::{Flaw, Flaws};

/// A follower's replication progress, as its leader sees it.
#[derive(Clone, Debug)]
pub struct Progress {
    /// The offset of the follower's last fetch; -1 until it has fetched from this leader.
    pub log_end: i64,
    /// The log start offset in the follower's last fetch.
    pub log_start: i64,
    /// The broker epoch in the follower's last fetch; -1 if it had none.
    broker_epoch: i64,
    /// The last time at which the follower is known to have been at the leader's log end.
    last_caught_up_time: Option<Time>,
    /// The leader's log end at the last fetch. If the next fetch has reached it, the follower was caught up at the last
    /// one.
    leader_end_at_last_fetch: i64,
    last_fetch_time: Option<Time>,
    /// Set while the follower skips this partition as idle. Each of its fetches then counts as caught up.
    idle_partitions: Option<Rc<IdlePartitions>>,
}

impl Progress {
    const UNKNOWN: i64 = -1;

    fn new(in_sync: bool, now: Time) -> Progress {
        let last_caught_up_time = in_sync.then_some(now);
        Progress {
            log_end: Self::UNKNOWN,
            log_start: 0,
            broker_epoch: -1,
            last_caught_up_time,
            leader_end_at_last_fetch: Self::UNKNOWN,
            last_fetch_time: None,
            idle_partitions: None,
        }
    }

    fn last_caught_up_time(&self) -> Option<Time> {
        self.last_caught_up_time.max(self.idle_partitions.as_ref().map(|idle| idle.last_fetch.get()))
    }

    fn is_caught_up(&self, leader_end: i64, now: Time, lag_max: Duration) -> bool {
        self.log_end == leader_end || self.last_caught_up_time().is_some_and(|then| now - then <= lag_max)
    }
}

/// An ISR change that a leader proposes. It is stored only if the partition epoch (the znode's version) still matches.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct IsrChange {
    /// The proposed ISR.
    pub isr: Vec<i32>,
    /// The broker epoch of each member of `isr`; -1 where unknown.
    pub epochs: Vec<i64>,
    pub leader_epoch: i32,
    /// The epoch of the controller that elected the leader, which is written back to the znode.
    pub controller_epoch: i32,
    /// The partition epoch that the leader knows.
    pub partition_epoch: i32,
}

/// The status of an acks=all produce request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Acknowledgement {
    /// The high watermark has not passed the records yet.
    Waiting,
    Replicated,
    /// The records are below the high watermark, but the ISR has become too small.
    NotEnoughReplicas,
}

/// The state of a leading replica.
#[derive(Clone, Debug)]
pub struct Leader {
    local: i32,
    controller_epoch: i32,
    epoch: i32,
    epoch_start: i64,
    first_epoch: i32,
    partition_epoch: i32,
    replicas: Vec<i32>,
    isr: Vec<i32>,
    pending: Option<IsrChange>,
    followers: Map<i32, Progress>,
}

impl Leader {
    /// Makes broker `local` the leader, with a log that ends at `log_end`. `before` is its state if it was already the
    /// leader: a re-elected leader keeps its followers' offsets.
    pub fn new(local: i32, assignment: &Assignment, log_end: i64, now: Time, before: Option<Leader>) -> Leader {
        let first_epoch = before.as_ref().map_or(assignment.leader_epoch, |before| before.first_epoch);
        let known = before.map(|before| before.followers).unwrap_or_default();
        let follower = |id: &i32| {
            let mut progress = Progress::new(assignment.isr.contains(id), now);
            if let Some(known) = known.get(id) {
                // Keep the offsets but not the caught-up time. Otherwise the high watermark would wait for a follower
                // that has just shut down and is not in this epoch's ISR.
                progress.log_end = known.log_end;
                progress.broker_epoch = known.broker_epoch;
                progress.leader_end_at_last_fetch = log_end;
                progress.last_fetch_time = progress.last_caught_up_time.and(Some(now));
            }
            (*id, progress)
        };
        Leader {
            local,
            controller_epoch: assignment.controller_epoch,
            epoch: assignment.leader_epoch,
            epoch_start: log_end,
            first_epoch,
            partition_epoch: assignment.partition_epoch,
            replicas: assignment.replicas.clone(),
            isr: assignment.isr.clone(),
            pending: None,
            followers: assignment.replicas.iter().filter(|id| **id != local).map(follower).collect(),
        }
    }

    pub fn epoch(&self) -> i32 {
        self.epoch
    }

    /// The log end offset when this epoch began.
    pub fn epoch_start(&self) -> i64 {
        self.epoch_start
    }

    /// The first epoch of this uninterrupted leadership. Nothing appended since then has been truncated here.
    pub fn first_epoch(&self) -> i32 {
        self.first_epoch
    }

    /// The stored ISR, as far as this leader knows.
    pub fn isr(&self) -> &[i32] {
        &self.isr
    }

    /// All replicas, preferred leader first.
    pub fn replicas(&self) -> &[i32] {
        &self.replicas
    }

    /// A follower's progress; `None` if the broker is not a replica.
    pub fn follower(&self, id: i32) -> Option<&Progress> {
        self.followers.get(&id)
    }

    /// Whether a broker is in the ISR or in the pending change. A pending change may or may not have taken effect, so
    /// both added and removed members count (`maximalIsr` in Kafka, AsyncIsr.tla).
    fn is_in_maximal_isr(&self, id: i32) -> bool {
        self.isr.contains(&id) || self.pending.as_ref().is_some_and(|change| change.isr.contains(&id))
    }

    /// Records a follower's log start offset; each replica applies retention by itself. Returns whether it changed.
    pub fn update_follower_log_start(&mut self, follower: i32, log_start: i64) -> bool {
        let Some(progress) = self.followers.get_mut(&follower) else { return false };
        std::mem::replace(&mut progress.log_start, log_start) != log_start
    }

    /// The lowest log start among this leader and its live followers. Records below it are deleted on all of
    /// them (KIP-107).
    pub fn low_watermark(&self, leader_log_start: i64, alive: impl Fn(i32) -> bool) -> i64 {
        let live = self.followers.iter().filter(|(id, _)| alive(**id));
        live.map(|(_, progress)| progress.log_start).fold(leader_log_start, i64::min)
    }

    /// Records the broker epoch from a follower's fetch; -1 if it has none.
    pub fn update_follower_broker_epoch(&mut self, follower: i32, broker_epoch: i64) {
        if let Some(progress) = self.followers.get_mut(&follower) {
            progress.broker_epoch = broker_epoch;
        }
    }

    /// Records a follower's fetch at `offset`, which shows that it has all earlier records. Returns whether its log end
    /// moved, or `None` if it is not a replica.
    pub fn on_follower_fetch(&mut self, follower: i32, offset: i64, leader_end: i64, now: Time) -> Option<bool> {
        let progress = self.followers.get_mut(&follower)?;
        if offset >= leader_end {
            progress.last_caught_up_time = progress.last_caught_up_time.max(Some(now));
        } else if offset >= progress.leader_end_at_last_fetch {
            progress.last_caught_up_time = progress.last_caught_up_time.max(progress.last_fetch_time);
        }
        let moved = progress.log_end != offset;
        progress.log_end = offset;
        progress.leader_end_at_last_fetch = leader_end;
        progress.last_fetch_time = Some(now);
        Some(moved)
    }

    /// Records that a caught-up follower skips this partition until it changes. `idle` has the time of its last fetch.
    pub fn mark_idle_for_follower(&mut self, follower: i32, idle: Rc<IdlePartitions>) {
        if let Some(progress) = self.followers.get_mut(&follower) {
            progress.idle_partitions = Some(idle);
        }
    }

    /// Records that a follower fetches this partition, so that its fetches of other partitions no longer count for it.
    /// Returns false if the broker is not a replica.
    pub fn mark_active_for_follower(&mut self, follower: i32) -> bool {
        let Some(progress) = self.followers.get_mut(&follower) else { return false };
        if let Some(idle) = progress.idle_partitions.take() {
            progress.last_fetch_time = Some(idle.last_fetch.get());
            progress.last_caught_up_time = progress.last_caught_up_time.max(progress.last_fetch_time);
        }
        true
    }

    /// The new high watermark, if it advances: the lowest log end among the maximal ISR and the live, caught-up
    /// followers that are about to join. Without the latter it could stay ahead of them forever. It does not advance
    /// while the ISR is smaller than `min_isr` (KAFKA-15583). `leader_end` is the leader's visible log end.
    pub fn high_watermark(
        &self,
        leader_end: i64,
        current: i64,
        min_isr: usize,
        (now, lag_max): (Time, Duration),
        alive: impl Fn(i32) -> bool,
        flaws: Flaws,
    ) -> Option<i64> {
        if self.isr.len() < min_isr && !flaws.is_on(Flaw::HwAdvancesUnderMinIsr) {
            return None;
        }
        let optimistic = flaws.is_on(Flaw::OptimisticIsrHw) && self.pending.is_some();
        let limits_high_watermark = |id: i32, progress: &Progress| match optimistic {
            true => self.isr.contains(&id),
            false => self.is_in_maximal_isr(id) || (progress.is_caught_up(leader_end, now, lag_max) && alive(id)),
        };
        let ends = self
            .followers
            .iter()
            .filter(|(id, progress)| limits_high_watermark(**id, progress))
            .map(|(_, it)| it.log_end);
        let lowest = ends.fold(leader_end, i64::min);
        (lowest > current).then_some(lowest)
    }

    /// Proposes to add `follower` to the ISR if it has reached the high watermark *and* the start of this epoch. A new
    /// leader's high watermark can be behind the committed records (KAFKA-7128).
    pub fn maybe_expand_isr(
        &mut self,
        follower: i32,
        high_watermark: i64,
        alive: impl Fn(i32) -> bool,
        flaws: Flaws,
    ) -> Option<IsrChange> {
        let progress = self.followers.get(&follower)?;
        let epoch_start = if flaws.is_on(Flaw::IsrJoinBeforeEpochStart) { 0 } else { self.epoch_start };
        let in_sync = progress.log_end >= high_watermark && progress.log_end >= epoch_start;
        if self.pending.is_some() || self.isr.contains(&follower) || !in_sync || !alive(follower) {
            return None;
        }
        let mut isr = self.isr.clone();
        isr.push(follower);
        Some(self.propose(isr))
    }

    /// Proposes to remove the followers that have not caught up within `lag_max`. Returns the change and their ids.
    pub fn maybe_shrink_isr(&mut self, leader_end: i64, now: Time, lag_max: Duration) -> Option<(IsrChange, Vec<i32>)> {
        let is_lagging = |id: &i32| self.followers.get(id).is_some_and(|it| !it.is_caught_up(leader_end, now, lag_max));
        let (lagging, isr): (Vec<i32>, Vec<i32>) = self.isr.iter().partition(|id| is_lagging(id));
        if self.pending.is_some() || lagging.is_empty() {
            return None;
        }
        Some((self.propose(isr), lagging))
    }

    fn propose(&mut self, isr: Vec<i32>) -> IsrChange {
        assert!(self.pending.is_none(), "one ISR change at a time");
        assert!(isr.contains(&self.local), "a leader is in its own ISR");
        let epoch = |id: &i32| self.followers.get(id).map_or(-1, |follower| follower.broker_epoch);
        let change = IsrChange {
            epochs: isr.iter().map(epoch).collect(),
            isr,
            leader_epoch: self.epoch,
            controller_epoch: self.controller_epoch,
            partition_epoch: self.partition_epoch,
        };
        self.pending = Some(change.clone());
        change
    }

    /// Drops a change that was rejected for a transient reason. Returns false if it is no longer pending.
    pub fn withdraw(&mut self, change: &IsrChange) -> bool {
        let is_pending = self.is_pending(change);
        if is_pending {
            self.pending = None;
        }
        is_pending
    }

    /// Applies a change that was stored as `partition_epoch`. Returns false if it is no longer pending. A change
    /// rejected for a conflicting write stays pending until the next LeaderAndIsr brings the new state.
    pub fn on_isr_stored(&mut self, change: &IsrChange, partition_epoch: i32) -> bool {
        if self.pending.as_ref() != Some(change) {
            return false;
        }
        self.isr.clone_from(&change.isr);
        self.partition_epoch = partition_epoch;
        self.pending = None;
        true
    }

    /// Applies an ISR from the metadata if it is for this leader epoch and has a newer partition epoch, and drops any
    /// pending change. Returns whether it was applied.
    pub fn on_metadata_isr(&mut self, assignment: &Assignment, now: Time) -> bool {
        if assignment.leader_epoch != self.epoch || assignment.partition_epoch <= self.partition_epoch {
            return false;
        }
        // A reassignment may add replicas. Removing one begins a new leader epoch.
        for id in assignment.replicas.iter().filter(|id| !self.replicas.contains(id)) {
            self.followers.insert(*id, Progress::new(false, now));
        }
        self.replicas.clone_from(&assignment.replicas);
        self.isr.clone_from(&assignment.isr);
        self.partition_epoch = assignment.partition_epoch;
        self.pending = None;
        true
    }

    pub fn is_pending(&self, change: &IsrChange) -> bool {
        self.pending.as_ref() == Some(change)
    }

    /// The status of an acks=all request that needs the high watermark to reach `required`.
    pub fn acknowledgement(&self, required: i64, high_watermark: i64, min_isr: usize) -> Acknowledgement {
        match (high_watermark >= required, self.isr.len() >= min_isr) {
            (false, _) => Acknowledgement::Waiting,
            (true, true) => Acknowledgement::Replicated,
            (true, false) => Acknowledgement::NotEnoughReplicas,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LAG: Duration = Duration::from_secs(30);

    fn at(seconds: u64) -> Time {
        Time::from_millis(seconds * 1_000)
    }

    fn assignment(isr: &[i32], epoch: i32) -> Assignment {
        Assignment {
            controller_epoch: 1,
            leader: 1,
            leader_epoch: epoch,
            isr: isr.to_vec(),
            partition_epoch: 7,
            replicas: vec![1, 2, 3],
        }
    }

    fn leader(isr: &[i32], log_end: i64) -> Leader {
        Leader::new(1, &assignment(isr, 5), log_end, at(100), None)
    }

    fn hw(leader: &Leader, end: i64, current: i64, now: u64) -> Option<i64> {
        leader.high_watermark(end, current, 1, (at(now), LAG), |_| true, Flaws::NONE)
    }

    #[test]
    fn the_high_watermark_is_the_lowest_log_end_of_the_isr() {
        // (isr, fetches of 2 and 3, leader's log end, current, expected)
        type Case = (&'static [i32], i64, i64, i64, i64, Option<i64>);
        let cases: &[Case] = &[
            (&[1], -1, -1, 10, 4, Some(10)),
            (&[1, 2], 8, -1, 10, 4, Some(8)),
            (&[1, 2, 3], 8, 6, 10, 4, Some(6)),
            (&[1, 2, 3], 8, -1, 10, 4, None), // replica 3 has not fetched in this leadership
            (&[1, 2, 3], 8, 3, 10, 4, None),  // never backwards
            (&[1, 2, 3], 12, 11, 10, 4, Some(10)),
        ];
        for (isr, two, three, end, current, expected) in cases {
            let mut leader = leader(isr, 0);
            for (id, offset) in [(2, *two), (3, *three)] {
                if offset >= 0 {
                    leader.on_follower_fetch(id, offset, 20, at(100)).unwrap();
                }
            }
            assert_eq!(hw(&leader, *end, *current, 101), *expected, "{isr:?} {two} {three}");
        }
    }

    #[test]
    fn while_an_isr_change_is_pending_the_high_watermark_waits_for_the_maximal_isr() {
        let mut expanding = leader(&[1, 2], 10);
        expanding.on_follower_fetch(2, 10, 10, at(100));
        expanding.on_follower_fetch(3, 10, 10, at(100));
        let change = expanding.maybe_expand_isr(3, 10, |_| true, Flaws::NONE).expect("3 is in sync");
        assert_eq!([1, 2, 3, 4].map(|id| expanding.is_in_maximal_isr(id)), [true, true, true, false]);
        expanding.on_follower_fetch(2, 12, 12, at(200));
        assert_eq!(hw(&expanding, 12, 10, 200), None, "3 may be in the ISR already");
        assert!(expanding.on_isr_stored(&change, 8));
        assert_eq!((expanding.isr(), hw(&expanding, 12, 10, 200)), ([1, 2, 3].as_slice(), None));
        expanding.on_follower_fetch(3, 11, 12, at(200));
        assert_eq!(hw(&expanding, 12, 10, 200), Some(11));

        let mut shrinking = leader(&[1, 2, 3], 10);
        shrinking.on_follower_fetch(2, 12, 12, at(131));
        let (change, lagging) = shrinking.maybe_shrink_isr(12, at(131), LAG).expect("3 lags");
        assert_eq!((change.isr.as_slice(), lagging.as_slice()), ([1, 2].as_slice(), [3].as_slice()));
        assert_eq!(hw(&shrinking, 12, 10, 131), None, "3 may still be in the ISR");
        assert!(shrinking.on_isr_stored(&change, 8));
        assert_eq!(hw(&shrinking, 12, 10, 131), Some(12), "KAFKA-13091: free to move after the shrink");
    }

    #[test]
    fn the_high_watermark_waits_for_a_live_follower_about_to_join() {
        let mut leader = leader(&[1, 2], 10);
        leader.on_follower_fetch(2, 10, 10, at(100));
        leader.on_follower_fetch(3, 10, 10, at(100));
        leader.on_follower_fetch(2, 12, 12, at(101));
        assert_eq!(hw(&leader, 12, 9, 101), Some(10), "3 caught up a second ago");
        assert_eq!(hw(&leader, 12, 9, 131), Some(12), "that was too long ago");
        let dead = leader.high_watermark(12, 9, 1, (at(101), LAG), |id| id != 3, Flaws::NONE);
        assert_eq!(dead, Some(12), "a dead broker is not about to join");
    }

    #[test]
    fn the_high_watermark_does_not_advance_under_min_isr() {
        let leader = leader(&[1], 10);
        let moved = |min_isr, flaws| leader.high_watermark(10, 4, min_isr, (at(100), LAG), |_| true, flaws);
        assert_eq!(moved(2, Flaws::NONE), None);
        assert_eq!(moved(1, Flaws::NONE), Some(10));
        assert_eq!(moved(2, Flaws::NONE.with(Flaw::HwAdvancesUnderMinIsr)), Some(10));
    }

    #[test]
    fn only_the_flaw_moves_the_high_watermark_past_a_pending_isr_member() {
        let mut leader = leader(&[1, 2], 10);
        leader.on_follower_fetch(2, 10, 10, at(100));
        leader.on_follower_fetch(3, 10, 10, at(100));
        leader.maybe_expand_isr(3, 10, |_| true, Flaws::NONE).expect("3 is in sync");
        leader.on_follower_fetch(2, 12, 12, at(101));
        let moved = |flaws| leader.high_watermark(12, 10, 1, (at(101), LAG), |_| true, flaws);
        assert_eq!(moved(Flaws::NONE), None);
        assert_eq!(moved(Flaws::NONE.with(Flaw::OptimisticIsrHw)), Some(12));
    }

    #[test]
    fn a_follower_joins_the_isr_only_after_reaching_the_epoch_start() {
        // (follower's log end, leader's high watermark, alive, joins)
        let cases = [
            (20, 15, true, true),
            (19, 15, true, false), // KAFKA-7128: epoch 5 starts at 20
            (20, 21, true, false),
            (20, 15, false, false),
        ];
        for (end, high_watermark, alive, joins) in cases {
            let mut leader = leader(&[1, 2], 20);
            leader.on_follower_fetch(3, end, 25, at(100));
            let change = leader.maybe_expand_isr(3, high_watermark, |_| alive, Flaws::NONE);
            assert_eq!(change.map(|it| it.isr), joins.then(|| vec![1, 2, 3]), "{end} {high_watermark}");
        }
        let mut flawed = leader(&[1, 2], 20);
        flawed.on_follower_fetch(3, 19, 25, at(100));
        assert!(flawed.maybe_expand_isr(3, 15, |_| true, Flaws::NONE.with(Flaw::IsrJoinBeforeEpochStart)).is_some());
    }

    #[test]
    fn a_pending_isr_change_blocks_others_until_the_next_epoch() {
        let mut leader = leader(&[1], 10);
        leader.on_follower_fetch(2, 10, 10, at(100));
        leader.on_follower_fetch(3, 10, 10, at(100));
        let change = leader.maybe_expand_isr(2, 10, |_| true, Flaws::NONE).unwrap();
        assert_eq!(change.partition_epoch, 7);
        assert_eq!(leader.maybe_expand_isr(3, 10, |_| true, Flaws::NONE), None);
        assert_eq!(leader.maybe_shrink_isr(10, at(900), LAG), None);
        let next = Leader::new(1, &assignment(&[1, 3], 6), 10, at(101), Some(leader));
        assert!(!next.is_pending(&change) && next.isr() == [1, 3]);
        assert!(!next.clone().on_isr_stored(&change, 9), "a response from an earlier epoch changes nothing");
    }

    #[test]
    fn a_follower_leaves_the_isr_when_it_has_not_caught_up_within_the_lag_time() {
        // 2 fetches regularly but is always one record behind; 3 reaches the log end once and stops fetching.
        let mut leader = leader(&[1, 2, 3], 10);
        leader.on_follower_fetch(3, 10, 10, at(110));
        for second in 101..=140 {
            let end = 10 + (second as i64 - 100);
            leader.on_follower_fetch(2, end - 1, end, at(second));
        }
        assert_eq!(leader.maybe_shrink_isr(50, at(140), LAG), None);
        let (change, lagging) = leader.maybe_shrink_isr(50, at(141), LAG).expect("3 lags");
        assert_eq!(
            (change.isr, lagging),
            (vec![1, 2], vec![3]),
            "each fetch of 2 reached the log end of the previous one"
        );
    }

    #[test]
    fn a_follower_that_skips_an_idle_partition_stays_caught_up_while_it_fetches_others() {
        let mut leader = leader(&[1, 2], 10);
        leader.on_follower_fetch(2, 10, 10, at(100));
        let idle = Rc::new(IdlePartitions::default());
        leader.mark_idle_for_follower(2, idle.clone());
        idle.last_fetch.set(at(200));
        assert_eq!(leader.maybe_shrink_isr(11, at(230), LAG), None, "2 was caught up 30 s ago");
        // From here on, fetches of other partitions do not count for this one.
        assert!(leader.mark_active_for_follower(2));
        idle.last_fetch.set(at(300));
        assert!(leader.maybe_shrink_isr(11, at(231), LAG).is_some());
        assert!(!leader.mark_active_for_follower(7), "7 is not a replica");
    }

    #[test]
    fn a_follower_at_the_log_end_never_counts_as_lagging() {
        let mut leader = leader(&[1, 2], 10);
        leader.on_follower_fetch(2, 10, 10, at(100));
        assert_eq!(leader.maybe_shrink_isr(10, at(9_000), LAG), None);
    }

    #[test]
    fn a_reelected_leader_remembers_its_followers_and_a_new_one_does_not() {
        let mut first = leader(&[1, 2, 3], 10);
        first.on_follower_fetch(2, 10, 10, at(100));
        let reelected = Leader::new(1, &assignment(&[1, 2], 6), 10, at(200), Some(first));
        assert_eq!((reelected.follower(2).unwrap().log_end, reelected.first_epoch(), reelected.epoch()), (10, 5, 6));
        let new_leader = leader(&[1, 2], 10);
        assert_eq!((new_leader.follower(2).unwrap().log_end, new_leader.first_epoch()), (-1, 5));
    }

    #[test]
    fn the_high_watermark_does_not_wait_for_a_follower_outside_the_new_epochs_isr() {
        let mut first = leader(&[1, 2, 3], 10);
        first.on_follower_fetch(2, 10, 10, at(110));
        first.on_follower_fetch(3, 10, 10, at(110));
        let mut reelected = Leader::new(1, &assignment(&[1, 2], 6), 10, at(111), Some(first));
        reelected.on_follower_fetch(2, 12, 12, at(112));
        assert_eq!(hw(&reelected, 12, 10, 112), Some(12), "3 shut down, though its broker is still registered");
        reelected.on_follower_fetch(3, 12, 12, at(113));
        reelected.on_follower_fetch(2, 14, 14, at(113));
        assert_eq!(hw(&reelected, 14, 10, 113), Some(12), "3 has caught up in this epoch, so it is about to join");
    }

    #[test]
    fn an_acknowledgement_needs_the_high_watermark_and_enough_replicas() {
        let leader = leader(&[1, 2], 10);
        assert_eq!(leader.acknowledgement(5, 4, 2), Acknowledgement::Waiting);
        assert_eq!(leader.acknowledgement(5, 5, 2), Acknowledgement::Replicated);
        assert_eq!(leader.acknowledgement(5, 5, 3), Acknowledgement::NotEnoughReplicas);
    }
}
