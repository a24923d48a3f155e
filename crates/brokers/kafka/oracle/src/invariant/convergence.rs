//! Part of `liveness`: checks that a group with the consumer protocol (KIP-848) reaches its target assignment after
//! healing.
//!
//! A member advances with each heartbeat, so a group that is not stable must keep changing. Only a member that must
//! revoke partitions, or a classic one, needs its application to poll first.
//! Legal: a group that waits for the session of a stopped member to end, or for a fault that is never healed.

use judge::{Context, Findings, ViolationDraft};
use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, GroupState, Name};

use crate::fold::World;

/// The longest time until a running member's next heartbeat arrives, in nanoseconds: `request.timeout.ms` for one that
/// was lost, and twice the longest interval that brokers allow by default.
const HEARTBEAT_BOUND: u64 = 60_000_000_000;

/// The steps in which a member finishes an earlier revocation, revokes, and takes the new epoch. Beyond these it needs one
/// for each member that releases partitions to it, and further steps are no progress.
const OWN_STEPS: usize = 3;

#[derive(Default)]
pub(super) struct Convergence {
    /// The coordinator and the time of each group's last change.
    changed: Map<Name, (Name, u64)>,
    /// The number of steps that each member of a group has taken since the group's state or epoch changed.
    steps: Map<Name, Map<Name, usize>>,
    /// The members that have sent SyncGroup.
    classic_members: Set<Name>,
    /// The last event at which each node stopped or its client failed.
    stopped: Map<Name, EventId>,
}

impl Convergence {
    pub fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::GroupStateChanged { group, .. } => {
                self.changed.insert(*group, (event.node, event.at));
                self.steps.remove(group);
            }
            EventKind::MemberReconciled { group, member, .. } => {
                let steps = self.steps.entry(*group).or_default();
                *steps.entry(*member).or_default() += 1;
                if steps[member] <= OWN_STEPS + steps.len() {
                    self.changed.insert(*group, (event.node, event.at));
                }
            }
            EventKind::MemberSynced { member, .. } => _ = self.classic_members.insert(*member),
            EventKind::NodeStopped { .. } | EventKind::ClientFailed { .. } => {
                self.stopped.insert(event.node, event.id);
            }
            _ => {}
        }
    }

    /// Checks the groups when the clients stop.
    pub fn conclude(&self, world: &World, context: &Context, end: &Event, findings: &mut Findings) {
        let Some(settle_at) = world.settle_at.filter(|_| context.core.is_none()) else { return };
        for (name, (coordinator, changed_at)) in &self.changed {
            let Some(group) = world.groups.get(name) else { continue };
            let (Some(view), Some(members)) = (group.view(*coordinator), group.member_epochs(*coordinator)) else {
                continue;
            };
            findings.count_check();
            let is_running = |id: Name| {
                group.members.get(&id).is_some_and(|it| self.stopped.get(&it.client).is_none_or(|at| *at < it.joined))
            };
            let is_converging = matches!(view.state, GroupState::Assigning | GroupState::Reconciling);
            if !is_converging || !members.iter().all(|(id, it)| it.epoch >= 0 && is_running(id)) {
                continue;
            }
            let needs_poll = members.iter().any(|(id, it)| it.is_revoking || self.classic_members.contains(&id));
            let specs = context.clients.values().filter(|spec| needs_poll && spec.group == Some(*name));
            let bound = HEARTBEAT_BOUND.saturating_add(specs.map(|spec| spec.max_poll_interval_ns).max().unwrap_or(0));
            let elapsed = end.at.saturating_sub(settle_at.max(*changed_at));
            if elapsed > bound {
                let summary = format!(
                    "group {name} has not reached its target assignment in epoch {}, and came no closer for {:.1} s",
                    view.generation,
                    elapsed as f64 / 1e9
                );
                let draft = ViolationDraft::at(end, None, "reconciliation-stuck", summary).about(*name);
                findings.raise(draft.with_evidence([view.event]));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use trace::GroupState;

    use crate::testing::TestRun;

    fn is_stuck(revoking: &[i32], is_killed: bool, seconds: u64) -> bool {
        let mut run = TestRun::with_consumer_group("liveness");
        run.reconcile("a", 1, &[], revoking).group_state(GroupState::Reconciling, 2);
        if is_killed {
            run.kill_client("mail-service-0");
        }
        let findings = run.settle().wait(seconds).verify().findings();
        findings.iter().any(|finding| finding.signature == "liveness/reconciliation-stuck")
    }

    #[test]
    fn group_that_stays_reconciling_after_settle_is_reported() {
        assert!(is_stuck(&[], false, 65));
        assert!(!is_stuck(&[], false, 55));
        assert!(!is_stuck(&[], true, 65), "the coordinator waits for the session of a stopped member");
    }

    #[test]
    fn endless_steps_of_a_member_do_not_restart_the_deadline() {
        let mut run = TestRun::with_consumer_group("liveness");
        run.reconcile("a", 1, &[], &[]).group_state(GroupState::Reconciling, 2).settle();
        let findings = (0..20).fold(&mut run, |run, _| run.wait(5).reconcile("a", 1, &[], &[])).verify().findings();
        assert!(findings.iter().any(|finding| finding.signature == "liveness/reconciliation-stuck"));
    }

    #[test]
    fn revocation_may_also_take_the_poll_interval() {
        assert!(!is_stuck(&[0], false, 65));
        assert!(is_stuck(&[0], false, 75));
    }
}
