//! Part of `liveness`: proves that a partition may stay unassigned in a group whose members are all alive. Only such a
//! proof excuses that group's lag.
//!
//! A cooperative rebalance moves a partition in two steps (KIP-429): the owner revokes it and rejoins, and the next
//! generation assigns it to the new owner. A static member that restarts between the steps returns to the generation
//! that left the partition unassigned. It has nothing to revoke, and its return triggers no rebalance (KIP-345), so the
//! partition is unread until the next one. KIP-814 fixes the similar case of a returning group leader, but not this
//! one.
//!
//! The group leader also triggers a rebalance when a topic gets partitions. A static leader that restarts before it
//! does so assumes that the assignment was based on the current metadata (`ConsumerCoordinator.onLeaderElected` with
//! `skipAssignment`). Before KIP-814 it does not know that it leads, and misses all later partitions too. A partition
//! that was added is then reported under a signature of its own, because the group never reads it.

use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, GroupState, Name, Partition, Phase};

/// The last generation of each group.
#[derive(Default)]
pub(super) struct UnassignedPartitions {
    groups: Map<Name, Generation>,
    /// The event that last created each partition during chaos or later.
    added: Map<Partition, EventId>,
    has_chaos_begun: bool,
}

#[derive(Default)]
struct Generation {
    owned: Set<Partition>,
    /// The event at which all members had joined.
    begun: Option<EventId>,
    /// Every member id that the group's leader has had.
    leaders: Set<Name>,
    /// The old ids of static members that rejoined under a new one, with the event of the replacement.
    replaced: Map<Name, EventId>,
    /// The new ids of those members, with the same event.
    successors: Map<Name, EventId>,
    /// The replacement whose new member has not been reported yet.
    pending_replacement: Option<EventId>,
    /// Each partition's last owner, in this generation or an earlier one.
    last_owner: Map<Partition, Name>,
}

impl UnassignedPartitions {
    pub fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::PhaseBegan { phase: Phase::Chaos } => self.has_chaos_begun = true,
            EventKind::PartitionCreated { partition, .. } if self.has_chaos_begun => {
                self.added.insert(*partition, event.id);
            }
            EventKind::GroupStateChanged { group, state: GroupState::CompletingRebalance, .. } => {
                let known = self.groups.entry(*group).or_default();
                let last_owner = std::mem::take(&mut known.last_owner);
                *known = Generation { last_owner, begun: Some(event.id), ..Generation::default() };
            }
            // With the consumer protocol the coordinator assigns every partition.
            EventKind::GroupTypeChanged { group, .. } => _ = self.groups.remove(group),
            EventKind::GroupJoined { group, member, leads: true, .. } => {
                self.groups.entry(*group).or_default().leaders.insert(*member);
            }
            EventKind::MemberAssigned { group, member, partitions, .. } => {
                let known = self.groups.entry(*group).or_default();
                known.owned.extend(partitions.iter().copied());
                known.last_owner.extend(partitions.iter().map(|partition| (*partition, *member)));
            }
            EventKind::MemberLeft { group, member, reason, .. } if reason.as_str() == "replaced" => {
                let known = self.groups.entry(*group).or_default();
                known.replaced.insert(*member, event.id);
                known.pending_replacement = Some(event.id);
            }
            EventKind::MemberJoined { group, member, .. } => {
                let known = self.groups.entry(*group).or_default();
                known.successors.extend(known.pending_replacement.take().map(|replacement| (*member, replacement)));
            }
            _ => {}
        }
    }

    /// The proof that no member of `group` can read `partition`; `None` if one should. `created` is the event that
    /// recreated the partition, if any.
    pub fn prove_unassigned(&self, group: Name, partition: Partition, created: Option<EventId>) -> Option<String> {
        let Generation { owned, begun, leaders, replaced, last_owner, .. } = self.groups.get(&group)?;
        if owned.contains(&partition) {
            return None;
        }
        if last_owner.get(&partition).is_some_and(|owner| replaced.contains_key(owner)) {
            let reason = "its former one, a static member, was restarted before it could give it up";
            return Some(format!("{partition} has no owner in group {group}: {reason}"));
        }
        let is_new = created.is_some() && created > *begun;
        let missed = is_new && leaders.iter().any(|leader| replaced.get(leader) > created.as_ref());
        let reason =
            "its topic was created again, and the group's leader, a static member, was restarted before it noticed";
        missed.then(|| format!("{partition} has no owner in group {group}: {reason}"))
    }

    /// Whether the partition was added during the run, and a restart of the group's static leader has hidden it.
    pub fn is_missed_by_static_leader(&self, group: Name, partition: Partition) -> bool {
        let Some((generation, added)) = self.groups.get(&group).zip(self.added.get(&partition)) else { return false };
        let mut replacements = generation.leaders.iter().map(|leader| generation.replaced.get(leader));
        let is_leader_unaware = !generation.leaders.is_empty() && replacements.clone().all(|event| event.is_some());
        // A coordinator that loads an older generation may have a leader whose first id is unknown here.
        let has_returned = generation.leaders.iter().any(|leader| generation.successors.get(leader) > Some(added));
        !generation.owned.contains(&partition)
            && (is_leader_unaware || has_returned || replacements.any(|event| event > Some(added)))
    }
}

#[cfg(test)]
mod tests {
    use trace::{EventKind, Partition, Phase};

    use crate::testing::TestRun;

    /// Static member `a-1` must revoke `email/0` for `b`, so it is unassigned. A second record is waiting there.
    fn unassigned() -> TestRun {
        let mut run = TestRun::with_group("liveness");
        run.sent(0).commit(1).acked(0, 0).served_offset("a", -1).start_by_reset("a", 0).polled(0, 0);
        run.join_group("a-1", "i").join_group("b", "").generation(2, &[("a-1", &[0]), ("b", &[])]);
        run.generation(3, &[("a-1", &[]), ("b", &[])]).sent(1).commit(1).acked(1, 1);
        run
    }

    /// The signatures that all oracles report if the final read returns `records`.
    fn signatures(run: &mut TestRun, records: &[(i64, u64)]) -> Vec<String> {
        let findings = run.settle().wait(31).verify().read(records).findings();
        findings.into_iter().map(|finding| finding.signature).collect()
    }

    #[test]
    fn a_partition_without_an_owner_is_excused_only_if_its_static_owner_was_restarted() {
        assert_eq!(signatures(&mut unassigned(), &[(0, 0), (1, 1)]), ["liveness/lag", "unseen/acked"]);
        assert!(
            signatures(unassigned().leave_group("a-1", "replaced").join_group("a-2", "i"), &[(0, 0), (1, 1)])
                .is_empty()
        );
    }

    #[test]
    fn recreated_topic_may_be_unassigned_if_the_static_group_leader_restarted_before_noticing() {
        let missed = |restarts: bool, first: bool| {
            let mut run = TestRun::with_group("liveness");
            run.join_group("a-1", "i").generation(2, &[("a-1", &[])]);
            run.leader_join_response("a-1", 2);
            if restarts && first {
                run.leave_group("a-1", "replaced").join_group("a-2", "i");
            }
            run.delete_topic().recreate().commit(1);
            if restarts && !first {
                run.leave_group("a-1", "replaced").join_group("a-2", "i");
            }
            run.settle().wait(31).verify();
            run
        };
        missed(true, false).assert_passes();
        missed(true, true).assert_violations(&["lag"]);
        missed(false, false).assert_violations(&["lag"]);
    }

    #[test]
    fn added_partition_that_a_restarted_static_leader_misses_has_its_own_signature() {
        let missed = |restarts: bool| {
            let mut run = TestRun::with_group("liveness");
            run.join_group("a-1", "i").generation(2, &[("a-1", &[])]).leader_join_response("a-1", 2);
            run.emit_on_broker(1, EventKind::PhaseBegan { phase: Phase::Chaos });
            let (partition, replicas) = (Partition::new("email", 0), trace::BrokerList::new([1, 2, 3]));
            run.emit_on_broker(1, EventKind::PartitionCreated { partition, replicas }).commit(1);
            if restarts {
                run.leave_group("a-1", "replaced").join_group("a-2", "i").leader_join_response("a-2", 2);
            }
            run.settle().wait(31).verify();
            run
        };
        missed(true).assert_violations(&["lag/static-leader-restarted"]);
        missed(false).assert_violations(&["lag"]);
    }

    #[test]
    fn lost_write_is_reported_even_if_the_partition_is_unassigned() {
        let signatures = signatures(unassigned().leave_group("a-1", "replaced").join_group("a-2", "i"), &[(0, 0)]);
        assert!(signatures.iter().any(|signature| signature.starts_with("lost-write/")), "{signatures:?}");
    }
}
