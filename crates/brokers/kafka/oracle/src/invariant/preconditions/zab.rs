//! `zab-commit/not-flushed`: a leader of the ensemble commits its proposal only once a majority has flushed it.
//!
//! Not checked: the transactions of earlier epochs, which a new leader commits with its whole history.

use judge::{Findings, ViolationDraft};
use sorted::Map;
use trace::{Event, EventKind, Name, ZabRole};

#[derive(Default)]
pub(super) struct Flushes {
    /// The highest zxid that each member has flushed.
    flushed: Map<Name, u64>,
    members: u32,
    /// The epoch of each member that leads.
    leaders: Map<Name, u32>,
}

impl Flushes {
    pub fn observe(&mut self, event: &Event, findings: &mut Findings) {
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
