//! Checks who may commit in a group with the consumer protocol (KIP-848).
//!
//! A member commits with its epoch. An older epoch is accepted only for the partitions that the member has had since
//! that epoch (KIP-1251). A commit without an epoch needs an empty group.

use judge::{Findings, ViolationDraft};
use sorted::Set;
use trace::{EventId, EventKind, GroupState, Name, Partition};

use crate::fold::MemberEpochs;
use crate::judge::EventContext;
use crate::sparse::Table;

/// The time by which the event of a replicated change may follow that of a later commit, in nanoseconds.
const REPORT_TOLERANCE: u64 = 500_000_000;

#[derive(Default)]
pub(super) struct EpochFencing {
    /// Each member's last commit with an older epoch, by coordinator and member id.
    stale: Table<(Name, Name), StaleCommit>,
    outside: Vec<OutsideCommit>,
}

struct StaleCommit {
    epoch: i32,
    /// The end of the coordinator's log when it validated the commit. Earlier records belong to earlier commits.
    log_end: i64,
    permitted: Set<Partition>,
    /// The member's epoch at that time, and the event that set it.
    current: (i32, EventId),
}

/// A commit without an epoch, validated while the group had members. The last member's removal may have been waiting
/// for replication, and is then reported together with the commit.
struct OutsideCommit {
    group: Name,
    coordinator: Name,
    log_end: i64,
    checked: EventId,
    accepted_at: Option<u64>,
}

impl EpochFencing {
    /// Checks an `OffsetCommitChecked` event. `log_end` is the end of the coordinator's log.
    pub fn check_committer(
        &mut self,
        ctx: &EventContext,
        (group, member, epoch): (Name, Name, i32),
        members: &MemberEpochs,
        log_end: i64,
        findings: &mut Findings,
    ) {
        let event = ctx.event;
        findings.count_check();
        if epoch < 0 {
            if members.iter().next().is_some() {
                let (coordinator, checked) = (event.node, event.id);
                self.outside.push(OutsideCommit { group, coordinator, log_end, checked, accepted_at: None });
            }
            return;
        }
        let taken = format!("group {group}: {} took a commit of {member} in epoch {epoch}", event.node);
        let Some(known) = members.get(member) else {
            let left = ctx.world.groups.get(&group).and_then(|group| group.members.get(&member)?.left);
            let draft = ViolationDraft::at(event, None, "not-a-member", format!("{taken}, and it is no member"));
            return findings.raise(draft.with_evidence(left.map(|left| left.event)));
        };
        if epoch > known.epoch {
            let summary = format!("{taken}, and its epoch is {}", known.epoch);
            findings.raise(ViolationDraft::at(event, None, "stale-epoch", summary).with_evidence([known.event]));
        } else if epoch < known.epoch {
            let permitted = known.partitions.iter().filter(|(_, since)| **since <= epoch).map(|(it, _)| *it).collect();
            let commit = StaleCommit { epoch, log_end, permitted, current: (known.epoch, known.event) };
            self.stale.insert((event.node, member), commit);
        }
    }

    /// Completes the checks of validated commits with the events that follow them.
    pub fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let event = ctx.event;
        for commit in
            self.outside.extract_if(.., |it| it.accepted_at.is_some_and(|at| at + REPORT_TOLERANCE < event.at))
        {
            let summary = format!(
                "group {}: {} took a commit without a member epoch, and the group has members",
                commit.group, commit.coordinator
            );
            findings.raise(ViolationDraft::at(event, None, "from-outside", summary).with_evidence([commit.checked]));
        }
        match &event.kind {
            EventKind::GroupStateChanged { group, state: GroupState::Empty | GroupState::Dead, .. } => {
                self.outside.retain(|it| it.group != *group);
            }
            EventKind::CoordinatorUnloaded { .. } | EventKind::NodeStopped { .. } | EventKind::NodePaused => {
                self.outside.retain(|it| it.coordinator != event.node);
                self.stale.retain(|(coordinator, _), _| *coordinator != event.node);
            }
            EventKind::OffsetCommitted { group, generation: ..0, at, .. } => {
                let is_this = |it: &&mut OutsideCommit| (it.group, it.coordinator) == (*group, event.node);
                let earlier = self.outside.iter_mut().filter(is_this).filter(|it| it.log_end <= *at);
                earlier.for_each(|it| it.accepted_at = Some(event.at));
            }
            EventKind::OffsetCommitted { group, partition, member, generation, at, .. } => {
                if let Some(commit) = self.stale.get(&(event.node, *member))
                    && (commit.epoch == *generation && commit.log_end <= *at)
                    && !commit.permitted.contains(partition)
                    && !ctx.world.was_ever_deleted(*partition)
                {
                    let summary = format!(
                        "{partition}: group {group}: {} took a commit of {member} in epoch {generation}, and the member \
                         is in epoch {} and has not had the partition since then",
                        event.node, commit.current.0
                    );
                    let draft = ViolationDraft::at(event, Some(*partition), "stale-epoch", summary);
                    findings.raise(draft.with_evidence([commit.current.1]));
                }
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use trace::GroupState;

    use crate::testing::TestRun;

    /// Member `a` has partition 0 since epoch 1.
    fn new_run() -> TestRun {
        TestRun::with_consumer_group("group-offsets")
    }

    #[test]
    fn commit_with_the_member_epoch_passes_whatever_the_group_epoch() {
        new_run().group_state(GroupState::Reconciling, 5).commit_offset("a", 1, 0).assert_passes();
        new_run().commit_offset("a", 2, 0).assert_violations(&["stale-epoch"]);
    }

    #[test]
    fn commit_with_an_older_epoch_passes_only_for_a_partition_that_the_member_has_kept() {
        new_run().reconcile("a", 3, &[0, 1], &[]).commit_offset("a", 1, 0).assert_passes();
        new_run().reconcile("a", 2, &[1], &[]).commit_offset("a", 1, 0).assert_violations(&["stale-epoch"]);
        let mut regained = new_run();
        regained.reconcile("a", 2, &[], &[]).reconcile("a", 3, &[0], &[]);
        regained.commit_offset("a", 1, 0).assert_violations(&["stale-epoch"]);
    }

    #[test]
    fn commit_of_a_fenced_member_is_reported() {
        new_run().leave_group("a", "session-timeout").commit_offset("a", 1, 0).assert_violations(&["not-a-member"]);
    }

    #[test]
    fn commit_without_an_epoch_is_reported_unless_the_last_member_was_leaving() {
        new_run()
            .commit_offset("", -1, 0)
            .wait(1)
            .group_state(GroupState::Stable, 1)
            .assert_violations(&["from-outside"]);
        let mut leaving = new_run();
        leaving.commit_offset("a", -1, 0).leave_group("a", "left").group_state(GroupState::Empty, 2);
        leaving.wait(1).group_state(GroupState::Stable, 3).assert_passes();
    }
}
