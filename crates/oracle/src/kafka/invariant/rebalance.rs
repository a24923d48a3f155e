//! Part of liveness: a rebalance ends. A coordinator waits for its members' SyncGroup no longer than for their JoinGroup, which is the
//! longest `max.poll.interval.ms` among them; then it goes on without those who did not ask (KAFKA-12890). Until it does, a group
//! whose leader is missing has no assignment, and what another missing member owns is read by nobody.

use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, GroupState, Name};

use crate::Context;
use crate::finding::{Charge, Findings};

/// What a coordinator may need beyond the bound to notice, ns: its timers look twice a second, and a record must be stored.
const SLACK: u64 = 5_000_000_000;

/// Groups whose members were told a generation, until the next rebalance begins.
#[derive(Default)]
pub(super) struct Rebalances(Map<Name, Generation>);

struct Generation {
    coordinator: Name,
    since: u64,
    event: EventId,
    /// Whether the leader has brought the assignment.
    assigned: bool,
    /// Who has asked for its assignment, or came later and need not.
    synced: Set<Name>,
}

impl Rebalances {
    pub fn observe(&mut self, event: &Event, context: &Context, findings: &mut Findings) {
        match &event.kind {
            EventKind::GroupStateChanged { group, state, .. } => self.changes(*group, *state, event, context, findings),
            EventKind::MemberSynced { group, member } => self.is_heard(*group, *member, event, context, findings),
            EventKind::MemberLeft { group, member, reason, .. } if reason.as_str() != "replaced" => {
                self.is_heard(*group, *member, event, context, findings);
            }
            EventKind::MemberJoined { group, member, .. } => {
                if let Some(generation) = self.0.get_mut(group) {
                    generation.synced.insert(*member);
                }
            }
            // Its clock stood still, or it is none any more.
            EventKind::NodeStopped { .. } | EventKind::NodePaused | EventKind::CoordinatorUnloaded { .. } => {
                self.0.retain(|_, generation| generation.coordinator != event.node);
            }
            _ => {}
        }
    }

    /// The run is over.
    pub fn conclude(&mut self, end: &Event, context: &Context, findings: &mut Findings) {
        for (group, generation) in std::mem::take(&mut self.0) {
            generation.ends_waiting(group, end, context, findings);
        }
    }

    fn changes(&mut self, group: Name, state: GroupState, event: &Event, context: &Context, findings: &mut Findings) {
        match (state, self.0.get_mut(&group)) {
            (GroupState::Stable, Some(generation)) => {
                generation.ends_waiting(group, event, context, findings);
                generation.assigned = true;
            }
            (_, Some(generation)) => {
                generation.ends_waiting(group, event, context, findings);
                self.0.remove(&group);
            }
            (_, None) => {}
        }
        if state == GroupState::CompletingRebalance {
            let (coordinator, since, synced) = (event.node, event.at, Set::new());
            self.0.insert(group, Generation { coordinator, since, event: event.id, assigned: false, synced });
        }
    }

    /// A member asks for its assignment, or is out.
    fn is_heard(&mut self, group: Name, member: Name, event: &Event, context: &Context, findings: &mut Findings) {
        let known = self.0.get_mut(&group);
        let Some(generation) = known.filter(|generation| generation.coordinator == event.node) else { return };
        // While nobody has an assignment, the group itself is judged.
        if !generation.synced.insert(member) || !generation.assigned {
            return;
        }
        let of_whom = format!("{member} was kept in group {group} although it did not ask for its assignment");
        generation.judge(group, "member-unsynced", &of_whom, event, context, findings);
    }
}

impl Generation {
    fn ends_waiting(&self, group: Name, event: &Event, context: &Context, findings: &mut Findings) {
        if !self.assigned {
            let of_whom = format!("group {group} waited for its members to ask for their assignment");
            self.judge(group, "rebalance-stuck", &of_whom, event, context, findings);
        }
    }

    fn judge(
        &self,
        group: Name,
        detail: &str,
        of_whom: &str,
        event: &Event,
        context: &Context,
        findings: &mut Findings,
    ) {
        let members = context.clients.values().filter(|facts| facts.group == Some(group));
        let bound = members.map(|facts| facts.max_poll_interval_ns).max().unwrap_or(0);
        findings.fact();
        let took = event.at.saturating_sub(self.since);
        if bound > 0 && took > bound.saturating_add(SLACK) {
            let (took, bound) = (took as f64 / 1e9, bound as f64 / 1e9);
            let summary = format!("{of_whom} for {took:.1} s; max.poll.interval.ms is {bound:.1} s");
            findings.raise(Charge::at(event, None, detail, summary).proven_by([self.event]));
        }
    }
}
