//! Finds the pending recoveries of a partition: of its leader, its ISR, its high watermark and its reassignment.

use std::ops::Range;

use plan::OFFSETS_TOPIC;
use trace::{BrokerList, Name};

use super::control::Standing;
use super::health::{Condition, latest};
use super::{Goal, Kind, Recovery, View};
use crate::fold::{Decision, LossCause, PartitionFold, Replica, Role};

/// A leader that acts in the newest epoch, and that can change its ISR.
pub(super) struct WorkingLeader<'a> {
    pub replica: &'a Replica,
    pub decision: &'a Decision,
    /// The time from which the leader must have the metadata.
    pub ready: u64,
}

impl View<'_> {
    pub(super) fn name(&self, broker: i32) -> Name {
        self.world.broker_name(broker).unwrap_or_else(|| trace::broker_name(broker))
    }

    /// The time from which a broker with all its log directories must have the metadata.
    pub(super) fn ready_at(&self, broker: i32) -> Option<u64> {
        match self.control.brokers.get(&broker)? {
            Standing::Connected(ready) if self.health.has_all_directories(self.name(broker)) => Some(*ready),
            _ => None,
        }
    }

    pub(super) fn working_leader<'a>(&self, fold: &'a PartitionFold) -> Option<WorkingLeader<'a>> {
        let decision = fold.decided.as_ref()?;
        let is_acting = |replica: &&Replica| replica.role.is_leader() && replica.role.epoch() == decision.epoch;
        let replica = fold.replica(decision.leader).filter(is_acting)?;
        Some(WorkingLeader { replica, decision, ready: self.ready_at(decision.leader)? })
    }

    /// The time from which a follower must fetch from its leader.
    fn fetches_at(&self, follower: i32, leader: &WorkingLeader) -> Option<u64> {
        let linked = self.health.link(self.name(follower), self.name(leader.replica.broker)).working_since()?;
        Some(self.ready_at(follower)?.max(leader.ready).max(linked) + self.spec.fetch_retry_ns)
    }

    /// The time from which appended records must be committed, and the time that a commit may take.
    pub(super) fn commits_at(&self, fold: &PartitionFold, leader: &WorkingLeader) -> Option<(u64, u64)> {
        let isr = leader.decision.isr;
        if isr.len() < usize::try_from(*self.spec.max_min_insync.get(&fold.partition.topic)?).ok()? {
            return None;
        }
        let fetching = latest(isr.iter().map(|member| self.fetches_at(member, leader)))?;
        // The high watermark also waits for a follower outside the ISR that has caught up lately.
        let takes = if isr.len() < fold.assigned.len() { self.spec.isr_shrink_ns } else { 0 };
        Some((fetching.max(leader.ready + self.spec.control_retry_ns), takes))
    }

    /// Whether the partition exists. A deleted replica that is still assigned shows a deletion or a reassignment whose
    /// controller died before it could report it.
    pub(super) fn exists(&self, fold: &PartitionFold) -> bool {
        let was_deleted = |replica: &Replica| {
            replica.deleted && replica.losses.last().is_some_and(|loss| loss.cause == LossCause::Truncation)
        };
        !self.world.is_deleted(fold.partition) && !fold.replicas.iter().any(was_deleted)
    }

    pub(super) fn check_partition(&self, fold: &PartitionFold, out: &mut Vec<Recovery>) {
        let first = out.len();
        match self.working_leader(fold) {
            Some(leader) => {
                let followers = fold.assigned.iter().filter(|id| *id != leader.replica.broker);
                followers.for_each(|follower| self.check_follower(fold, &leader, follower, out));
                out.extend(self.check_high_watermark(fold, &leader));
                out.extend(self.check_reassignment(fold, &leader));
                out.extend(self.check_group_coordinator(fold, &leader));
            }
            None => out.extend(self.check_election(fold)),
        }
        for recovery in &mut out[first..] {
            recovery.subject.partition = Some(fold.partition);
            if let Some(decision) = &fold.decided {
                // Another follower that leaves and joins the ISR again and again must not restart a follower's deadline.
                let is_of_follower = matches!(recovery.subject.kind, Kind::DeadFollower | Kind::LaggingFollower);
                let follower = recovery.subject.name.filter(|_| is_of_follower).and_then(trace::broker_id);
                let changed = follower.and_then(|follower| self.metadata.follower_changed(fold, follower));
                (recovery.version, recovery.evidence) = (changed.unwrap_or(decision.event).0, decision.event);
            }
        }
    }

    /// Checks a partition without a working leader.
    fn check_election(&self, fold: &PartitionFold) -> Option<Recovery> {
        let (leader, isr) = fold.decided.map_or((-1, BrokerList::default()), |it| (it.leader, it.isr));
        if leader < 0 {
            // With every replica back, KRaft elects at least the last known leader.
            let all = latest(fold.assigned.iter().map(|id| self.ready_at(id))).filter(|_| !fold.assigned.is_empty());
            let ready = self.candidate_ready_at(fold, isr, leader).into_iter().chain(all).min()?;
            return Some(Recovery::new(Kind::NoLeader, ready));
        }
        let recovery = match self.ready_at(leader) {
            Some(ready) => Recovery::new(Kind::LeaderUnaware, ready),
            None => {
                let (kind, noticed) = self.failure_of(fold, leader, Kind::DeadLeader)?;
                Recovery::new(kind, noticed.max(self.candidate_ready_at(fold, isr, leader)?))
            }
        };
        Some(recovery.of_node(self.name(leader)))
    }

    /// The earliest time from which a member of the ISR or ELR can replace `leader`.
    fn candidate_ready_at(&self, fold: &PartitionFold, isr: BrokerList, leader: i32) -> Option<u64> {
        let eligible = self.metadata.eligible_replicas(fold, self.control.elected);
        let eligible = eligible.filter(|_| isr.iter().all(|member| member == leader));
        let candidates = isr.iter().chain(eligible).filter(|id| *id != leader && fold.assigned.contains(*id));
        candidates.filter_map(|id| self.ready_at(id)).min()
    }

    /// The failure of a replica, and the time by which the controller must know of it. `if_absent` is the kind for an
    /// absent broker.
    fn failure_of(&self, fold: &PartitionFold, broker: i32, if_absent: Kind) -> Option<(Kind, u64)> {
        match *self.control.brokers.get(&broker)? {
            Standing::Absent(expired) => Some((if_absent, expired)),
            Standing::Connected(ready) => {
                let is_offline = fold.replica(broker).is_some_and(|replica| replica.role == Role::None)
                    && self.health.has_failed_directory(self.name(broker));
                is_offline.then_some((Kind::FailedDirectory, ready + self.spec.control_retry_ns))
            }
        }
    }

    fn check_follower(&self, fold: &PartitionFold, leader: &WorkingLeader, follower: i32, out: &mut Vec<Recovery>) {
        let (replica, is_in_sync) = (fold.replica(follower), leader.decision.isr.contains(follower));
        let mut add = |recovery: Option<Recovery>| out.extend(recovery.map(|it| it.of_node(self.name(follower))));
        if is_in_sync {
            add(self.check_failed_follower(fold, leader, follower));
            add(self.check_lag(leader, replica));
        }
        if self.metadata.reassignment(fold).is_some_and(|it| it.removing.contains(follower)) {
            return;
        }
        match replica.filter(|replica| replica.role.epoch() >= leader.decision.epoch) {
            None => add(self.ready_at(follower).map(|it| Recovery::new(Kind::FollowerUnaware, it.max(leader.ready)))),
            Some(replica) if !is_in_sync => add(self.check_rejoin(fold, leader, replica)),
            Some(_) => {}
        }
    }

    fn check_failed_follower(&self, fold: &PartitionFold, leader: &WorkingLeader, follower: i32) -> Option<Recovery> {
        let (kind, noticed) = self.failure_of(fold, follower, Kind::DeadFollower)?;
        // With ZooKeeper, a leader may put a broker without a session back into the ISR. Only lag then removes it.
        let may_be_back = !self.context.kraft
            && !self.world.broker(follower).is_some_and(|node| node.in_session)
            && self.metadata.left_at(follower) < Some(leader.decision.event);
        (!may_be_back).then(|| Recovery::new(kind, noticed.max(leader.ready)))
    }

    /// Checks an ISR member that does not reach an earlier end of the leader's log, for whatever reason.
    fn check_lag(&self, leader: &WorkingLeader, follower: Option<&Replica>) -> Option<Recovery> {
        // The leader knows only the follower's last fetch, which may precede a loss of its records.
        let end = follower.map_or(0, |it| it.losses.iter().map(|loss| loss.from).fold(it.log.end, i64::max));
        let ready = leader.ready + self.spec.control_retry_ns;
        let goal = Some(Goal { offset: leader.replica.log.end, takes: 0 });
        (end < leader.replica.log.end).then(|| {
            Recovery::new(Kind::LaggingFollower, ready).taking(self.spec.isr_shrink_ns).with_progress(end, goal)
        })
    }

    /// Checks a follower outside the ISR, which must catch up and then join.
    fn check_rejoin(&self, fold: &PartitionFold, leader: &WorkingLeader, follower: &Replica) -> Option<Recovery> {
        if self.metadata.is_throttled(fold.partition.topic) {
            return None;
        }
        let ready = self.fetches_at(follower.broker, leader)?.max(leader.ready + self.spec.control_retry_ns);
        let required = fold.newest_term().map_or(0, |term| term.start).max(leader.replica.hw);
        let recovery = Recovery::new(Kind::FollowerLeftOut, ready);
        if follower.log.end >= required {
            return Some(recovery.with_progress(-1, None));
        }
        let goal = self.fetch_goal(leader, follower.log.end..required, self.world.timing.replica_round);
        Some(recovery.with_progress(follower.log.end, goal))
    }

    /// The goal of fetching these offsets, if a fetch takes `round`. A response has at least one batch (KIP-74).
    pub(super) fn fetch_goal(&self, leader: &WorkingLeader, offsets: Range<i64>, round: Option<u64>) -> Option<Goal> {
        let batches = leader.replica.log.range(offsets.start, offsets.end).len() as u64;
        Some(Goal { offset: offsets.end, takes: round?.saturating_mul(batches * self.used_partitions) })
    }

    fn check_high_watermark(&self, fold: &PartitionFold, leader: &WorkingLeader) -> Option<Recovery> {
        if leader.replica.hw >= leader.replica.log.end {
            return None;
        }
        let (ready, takes) = self.commits_at(fold, leader)?;
        let recovery = Recovery::new(Kind::StalledReplication, ready).of_node(self.name(leader.replica.broker));
        // A follower that is too slow for this must leave the ISR.
        let goal = Goal { offset: leader.replica.log.end, takes: self.spec.isr_shrink_ns };
        Some(recovery.taking(takes).with_progress(leader.replica.hw, Some(goal)))
    }

    fn check_reassignment(&self, fold: &PartitionFold, leader: &WorkingLeader) -> Option<Recovery> {
        let (reassignment, isr) = (self.metadata.reassignment(fold)?, leader.decision.isr);
        // An earlier controller may have completed the reassignment without reporting it.
        if reassignment.event < self.control.elected && !reassignment.removing.iter().any(|id| isr.contains(id)) {
            return None;
        }
        let targets = fold.assigned.iter().filter(|id| !reassignment.removing.contains(*id));
        let ready = latest(targets.map(|id| self.ready_at(id).filter(|_| isr.contains(id))))?;
        let recovery = Recovery::new(Kind::UnfinishedReassignment, ready.max(self.control.since));
        Some(recovery.taking(self.spec.isr_notification_ns))
    }

    fn check_group_coordinator(&self, fold: &PartitionFold, leader: &WorkingLeader) -> Option<Recovery> {
        if fold.partition.topic.as_str() != OFFSETS_TOPIC {
            return None;
        }
        let broker = self.name(leader.replica.broker);
        (!self.metadata.has_loaded(broker, fold.partition))
            .then(|| Recovery::new(Kind::NoCoordinator, leader.ready).of_node(broker))
    }

    /// The time since which a client and its link to a broker work.
    pub(super) fn reaches_since(&self, client: Name, broker: i32) -> Option<u64> {
        let link = self.health.link(client, self.name(broker));
        latest([self.health.node(client), link].map(Condition::working_since))
    }
}
