//! Part of `liveness`: checks that rebalances complete.
//!
//! A coordinator waits for SyncGroup no longer than for JoinGroup, which is the members' longest
//! `max.poll.interval.ms`. It then evicts the members that sent none (KAFKA-12890). Until then, a group whose leader is
//! missing has no assignment, and the partitions of another missing member are not read.

use judge::{Context, Findings, ViolationDraft};
use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, GroupState, Name};

/// The time that a coordinator may need beyond the timeout, in nanoseconds: its timers run twice a second, and it must
/// store a record.
const TIMEOUT_TOLERANCE: u64 = 5_000_000_000;

/// Each group's current generation, from the JoinGroup responses until the next rebalance begins.
#[derive(Default)]
pub(super) struct Rebalances(Map<Name, Generation>);

struct Generation {
    coordinator: Name,
    since: u64,
    event: EventId,
    /// Whether the group leader has sent the assignment.
    assigned: bool,
    /// Members that have sent SyncGroup, or joined later and need not.
    synced: Set<Name>,
}

impl Rebalances {
    pub fn observe(&mut self, event: &Event, context: &Context, findings: &mut Findings) {
        match &event.kind {
            EventKind::GroupStateChanged { group, state, .. } => {
                self.on_state_changed(*group, *state, event, context, findings)
            }
            EventKind::MemberSynced { group, member } => {
                self.on_synced_or_left(*group, *member, event, context, findings)
            }
            EventKind::MemberLeft { group, member, reason, .. } if reason.as_str() != "replaced" => {
                self.on_synced_or_left(*group, *member, event, context, findings);
            }
            EventKind::MemberJoined { group, member, .. } => {
                if let Some(generation) = self.0.get_mut(group) {
                    generation.synced.insert(*member);
                }
            }
            // Only a classic group has generations.
            EventKind::GroupTypeChanged { group, .. } => _ = self.0.remove(group),
            // The coordinator's timers are paused, or it is no longer the coordinator.
            EventKind::NodeStopped { .. } | EventKind::NodePaused | EventKind::CoordinatorUnloaded { .. } => {
                self.0.retain(|_, generation| generation.coordinator != event.node);
            }
            _ => {}
        }
    }

    /// Checks the rebalances that are still pending at the end of the run.
    pub fn conclude(&mut self, end: &Event, context: &Context, findings: &mut Findings) {
        for (group, generation) in std::mem::take(&mut self.0) {
            generation.check_assignment_wait(group, end, context, findings);
        }
    }

    fn on_state_changed(
        &mut self,
        group: Name,
        state: GroupState,
        event: &Event,
        context: &Context,
        findings: &mut Findings,
    ) {
        match (state, self.0.get_mut(&group)) {
            (GroupState::Stable, Some(generation)) => {
                generation.check_assignment_wait(group, event, context, findings);
                generation.assigned = true;
            }
            (_, Some(generation)) => {
                generation.check_assignment_wait(group, event, context, findings);
                self.0.remove(&group);
            }
            (_, None) => {}
        }
        if state == GroupState::CompletingRebalance {
            let (coordinator, since, synced) = (event.node, event.at, Set::new());
            self.0.insert(group, Generation { coordinator, since, event: event.id, assigned: false, synced });
        }
    }

    /// Handles a member's SyncGroup or its removal from the group.
    fn on_synced_or_left(
        &mut self,
        group: Name,
        member: Name,
        event: &Event,
        context: &Context,
        findings: &mut Findings,
    ) {
        let known = self.0.get_mut(&group);
        let Some(generation) = known.filter(|generation| generation.coordinator == event.node) else { return };
        // Before the assignment arrives, `rebalance-stuck` covers the whole group.
        if !generation.synced.insert(member) || !generation.assigned {
            return;
        }
        let description = format!("{member} was kept in group {group} although it did not ask for its assignment");
        generation.check_duration(group, "member-unsynced", &description, event, context, findings);
    }
}

impl Generation {
    fn check_assignment_wait(&self, group: Name, event: &Event, context: &Context, findings: &mut Findings) {
        if !self.assigned {
            let description = format!("group {group} waited for its members to ask for their assignment");
            self.check_duration(group, "rebalance-stuck", &description, event, context, findings);
        }
    }

    fn check_duration(
        &self,
        group: Name,
        detail: &str,
        description: &str,
        event: &Event,
        context: &Context,
        findings: &mut Findings,
    ) {
        let members = context.clients.values().filter(|spec| spec.group == Some(group));
        let bound = members.map(|spec| spec.max_poll_interval_ns).max().unwrap_or(0);
        findings.count_check();
        let elapsed = event.at.saturating_sub(self.since);
        if bound > 0 && elapsed > bound.saturating_add(TIMEOUT_TOLERANCE) {
            let (elapsed, bound) = (elapsed as f64 / 1e9, bound as f64 / 1e9);
            let summary = format!("{description} for {elapsed:.1} s; max.poll.interval.ms is {bound:.1} s");
            findings.raise(ViolationDraft::at(event, None, detail, summary).with_evidence([self.event]));
        }
    }
}
