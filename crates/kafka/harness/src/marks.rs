//! Detects marks, the named rare states that a sweep should reach.

use std::cmp::Ordering;

use sorted::Map;
use state::ClusterState;
use trace::{Event, EventId, EventKind, Name, QuorumRole, ShareOutcome, ZabRole};

use crate::queue::marks::QueueMarks;

/// The marks that a run has reached.
#[derive(Default)]
pub struct Marks {
    /// For each mark, its count and the first event that reached it.
    reached: Map<&'static str, (u64, EventId)>,
    controller: Option<Name>,
    ensemble_leader: Option<Name>,
    queues: QueueMarks,
}

impl Marks {
    /// Counts the marks that `event` reaches. `before` is the cluster state before that event.
    pub fn observe(&mut self, event: &Event, before: &ClusterState) {
        let mark = match &event.kind {
            EventKind::LeadershipDecided { unclean: true, .. } => Some("unclean-election"),
            EventKind::LeadershipDecided { partition, leader, leader_epoch, isr, .. } => {
                let old = before.partitions.get(partition);
                if let Some(mark) = old.and_then(|old| isr_mark(old.isr.len(), isr.len())) {
                    self.reach(mark, event.id);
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
                    self.reach("lock-expired", event.id);
                }
                state::gives_up(&event.kind).then_some("delivery-limit")
            }
            EventKind::Mark { mark } => Some(mark.as_str()),
            EventKind::LogLoaded { clean: false, log_end, .. } if *log_end > 0 => Some("recovered-unclean"),
            trace::queue_events!() => self.queues.observe(event, before),
            _ => None,
        };
        if let Some(mark) = mark {
            self.reach(mark, event.id);
        }
    }

    fn reach(&mut self, mark: &'static str, event: EventId) {
        self.reached.entry(mark).or_insert((0, event)).0 += 1;
    }

    pub fn has(&self, mark: &str) -> bool {
        self.reached.contains_key(mark)
    }

    /// The number of times each mark was reached.
    pub fn counts(&self) -> Map<&'static str, u64> {
        self.reached.iter().map(|(mark, (count, _))| (*mark, *count)).collect()
    }
}

fn isr_mark(before: usize, after: usize) -> Option<&'static str> {
    match after.cmp(&before) {
        Ordering::Less => Some("isr-shrunk"),
        Ordering::Greater => Some("isr-expanded"),
        Ordering::Equal => None,
    }
}

/// The first event that reached `mark` in a full trace.
pub fn first_mark(events: &[Event], mark: &str) -> Option<EventId> {
    let (mut state, mut marks) = (ClusterState::default(), Marks::default());
    events.iter().find_map(|event| {
        marks.observe(event, &state);
        state.apply(event);
        marks.reached.get(mark).map(|(_, first)| *first)
    })
}
