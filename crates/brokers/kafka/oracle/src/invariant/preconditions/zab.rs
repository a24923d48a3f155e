//! Checks the flushes of the ensemble's members.
//!
//! - `zab-commit/not-flushed`: a leader commits its proposal only once a majority has flushed it.
//! - `recovery/incomplete`: a member that starts again has every transaction that it had flushed.
//!
//! Legal: a member whose disk is new, or that was stopped while a new leader may have truncated its log.
//! Not checked: the transactions of earlier epochs, which a new leader commits with its whole history.

use judge::{Findings, ViolationDraft};
use plan::FaultType;
use sorted::Map;
use trace::{Event, EventId, EventKind, Name, ZabRole};

#[derive(Default)]
pub(super) struct Flushes {
    /// The highest zxid that each member has flushed.
    flushed: Map<Name, u64>,
    members: u32,
    /// The latest flush of each member since its last change of role, with its event.
    latest: Map<Name, (u64, EventId)>,
    /// The epoch of each member that leads.
    leaders: Map<Name, u32>,
}

impl Flushes {
    fn check_recovery(&mut self, event: &Event, findings: &mut Findings) {
        match event.kind {
            EventKind::ZabFlushed { zxid, .. } => _ = self.latest.insert(event.node, (zxid, event.id)),
            EventKind::ZabRoleChanged { .. } => _ = self.latest.remove(&event.node),
            EventKind::FaultBegan { kind, target, .. }
                if FaultType::parse(kind.as_str()).is_some_and(FaultType::destroys_data) =>
            {
                target.nodes().for_each(|node| _ = self.latest.remove(&node));
            }
            EventKind::ZabRecovered { zxid } => {
                let Some((flushed, evidence)) = self.latest.remove(&event.node) else { return };
                findings.count_check();
                if zxid < flushed {
                    let summary =
                        format!("{} recovers its log up to zxid {zxid:#x}, and had flushed {flushed:#x}", event.node);
                    findings.raise(
                        ViolationDraft::at(event, None, "recovery/incomplete", summary).with_evidence([evidence]),
                    );
                }
            }
            _ => {}
        }
    }

    pub fn observe(&mut self, event: &Event, findings: &mut Findings) {
        self.check_recovery(event, findings);
        match event.kind {
            EventKind::ZabFlushed { zxid, members } => {
                let flushed = self.flushed.entry(event.node).or_default();
                (*flushed, self.members) = (zxid.max(*flushed), members);
            }
            EventKind::ZabRoleChanged { role: ZabRole::Leading, epoch } => _ = self.leaders.insert(event.node, epoch),
            EventKind::ZabRoleChanged { .. } | EventKind::NodeStopped { .. } => _ = self.leaders.remove(&event.node),
            // The upper half of a zxid is its epoch.
            EventKind::ZabDelivered { zxid, .. } if self.leaders.get(&event.node) == Some(&((zxid >> 32) as u32)) => {
                findings.count_check();
                let copies = self.flushed.values().filter(|flushed| **flushed >= zxid).count() as u32;
                if 2 * copies <= self.members {
                    let summary = format!(
                        "{} commits zxid {zxid:#x}, which {copies} of {} members have flushed",
                        event.node, self.members
                    );
                    findings.raise(ViolationDraft::at(event, None, "zab-commit/not-flushed", summary));
                }
            }
            _ => {}
        }
    }
}
