//! Checks the preconditions of a share group's acknowledgement (KIP-932).
//!
//! - `share-acknowledge/not-held`: this leader has given the record to the acknowledging member.
//! - `share-acknowledge/not-stored`: the share coordinator has stored a state of the partition since then.

use judge::{Findings, ViolationDraft};
use trace::{Event, EventId, EventKind, Name, Partition, ShareOutcome};

use crate::sparse::Table;

#[derive(Default)]
pub(super) struct Acquisitions {
    /// The member and the event of each acquisition, by leader, group, partition and offset.
    held: Table<(Name, Name, Partition, i64), (Name, EventId)>,
    /// The last `ShareStateStored`, by group and partition.
    stored: Table<(Name, Partition), EventId>,
}

impl Acquisitions {
    pub fn observe(&mut self, event: &Event, findings: &mut Findings) {
        match event.kind {
            EventKind::ShareRecordsAcquired { group, partition, first, last, member, .. } => {
                let keys = (first..=last).map(|offset| (event.node, group, partition, offset));
                self.held.extend(keys.map(|key| (key, (member, event.id))));
            }
            EventKind::ShareStateStored { group, partition, .. } => {
                _ = self.stored.insert((group, partition), event.id)
            }
            EventKind::ShareRecordsSettled { group, partition, first, last, member, outcome, .. } => {
                let is_acknowledgement =
                    matches!(outcome, ShareOutcome::Accepted | ShareOutcome::Rejected | ShareOutcome::Released);
                let stored = self.stored.get(&(group, partition)).copied().unwrap_or(EventId::ROOT);
                for offset in first..=last {
                    let held = self.held.swap_remove(&(event.node, group, partition, offset));
                    if !is_acknowledgement {
                        continue;
                    }
                    findings.count_check();
                    let (kind, problem) = match held.filter(|(holder, _)| *holder == member) {
                        None => ("share-acknowledge/not-held", "which does not hold it"),
                        Some((_, acquired)) if stored < acquired => {
                            ("share-acknowledge/not-stored", "before it is stored")
                        }
                        Some(_) => continue,
                    };
                    let summary = format!(
                        "{partition}: share group {group} completes an acknowledgement of offset {offset} by {member}, {problem}"
                    );
                    let draft = ViolationDraft::at(event, Some(partition), kind, summary);
                    findings.raise(draft.with_evidence(held.map(|(_, acquired)| acquired)));
                }
            }
            _ => {}
        }
    }
}
