//! Detects Kafka's marks.

use std::cmp::Ordering;

use harness::judge::Marks;
use state::ClusterState;
use trace::{Event, EventKind, Name, QuorumRole, ShareOutcome, ZabRole};

/// The state that the detection needs.
#[derive(Default)]
pub struct MarkDetector {
    controller: Option<Name>,
    ensemble_leader: Option<Name>,
}

impl MarkDetector {
    /// Counts the marks that `event` reaches. `before` is the cluster state before that event.
    pub fn observe(&mut self, event: &Event, before: &ClusterState, marks: &mut Marks) {
        let mark = match &event.kind {
            EventKind::LeadershipDecided { unclean: true, .. } => Some("unclean-election"),
            EventKind::LeadershipDecided { partition, leader, leader_epoch, isr, .. } => {
                let old = before.partitions.get(partition);
                if let Some(mark) = old.and_then(|old| isr_mark(old.isr.len(), isr.len())) {
                    marks.reach(mark, event.id);
                }
                let moved = *leader_epoch > 0 && *leader >= 0 && old.is_some_and(|old| old.leader != Some(*leader));
                moved.then_some("leader-changed")
            }
            EventKind::IsrChanged { partition, isr, .. } => {
                before.partitions.get(partition).and_then(|old| isr_mark(old.isr.len(), isr.len()))
            }
            EventKind::GroupStateChanged { group, generation, .. } => {
                let known = before.groups.get(group).map_or(0, |group| group.generation);
                (*generation > known && *generation > 1).then_some("rebalanced")
            }
            EventKind::Truncated { to, from, .. } if to < from => Some("log-truncated"),
            EventKind::ControllerElected { .. } => {
                let changed = self.controller.replace(event.node).is_some_and(|old| old != event.node);
                changed.then_some("controller-changed")
            }
            EventKind::ZabRoleChanged { role: ZabRole::Leading, .. }
            | EventKind::QuorumRoleChanged { role: QuorumRole::Leader, .. } => {
                let changed = self.ensemble_leader.replace(event.node).is_some_and(|old| old != event.node);
                changed.then_some("zk-leader-changed")
            }
            EventKind::SessionEnded { expired: true, .. } | EventKind::BrokerFenced { .. } => Some("session-expired"),
            EventKind::RecordFailed { .. } | EventKind::RecordUnknown { .. } => Some("send-failed"),
            EventKind::Deduplicated { .. } => Some("retried"),
            EventKind::ShareRecordReceived { delivery_count: 2.., .. } => Some("redelivered"),
            EventKind::ShareRecordsSettled { outcome, .. } => {
                if *outcome == ShareOutcome::LockExpired {
                    marks.reach("lock-expired", event.id);
                }
                state::gives_up(&event.kind).then_some("delivery-limit")
            }
            EventKind::LogLoaded { clean: false, log_end, .. } if *log_end > 0 => Some("recovered-unclean"),
            _ => None,
        };
        if let Some(mark) = mark {
            marks.reach(mark, event.id);
        }
    }
}

fn isr_mark(before: usize, after: usize) -> Option<&'static str> {
    match after.cmp(&before) {
        Ordering::Less => Some("isr-shrunk"),
        Ordering::Greater => Some("isr-expanded"),
        Ordering::Equal => None,
    }
}
