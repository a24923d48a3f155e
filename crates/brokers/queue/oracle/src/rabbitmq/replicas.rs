//! The part of `preconditions` that checks the members of Raft groups.
//!
//! - `raft-commit/not-flushed`: an entry is applied only once a majority has flushed it (Raft, section 5.3).
//! - `raft-state/differs`: all members have the same state after an entry, also after a restart or a snapshot.

use judge::Findings;
use sorted::Map;
use state::Table;
use trace::{Event, EventId, EventKind, Name};

use super::raft_rules::member_count;
use crate::broker::Problem;
use crate::ledger::Ledger;

#[derive(Default)]
struct Group {
    /// The term and index of the most up-to-date entry that each member has flushed.
    flushed: Map<Name, (u64, u64)>,
    /// The first hash of the state after each index, with its member and event.
    hashes: Table<u64, (u64, Name, EventId)>,
    /// The last index that any member has applied.
    applied: u64,
}

#[derive(Default)]
pub(crate) struct Replicas(Map<u64, Group>);

impl Replicas {
    pub fn observe(&mut self, event: &Event, ledger: &Ledger, findings: &mut Findings) -> Option<Problem> {
        let node = event.node;
        match event.kind {
            EventKind::RaftFlushed { group, index, term, .. } => {
                let group = self.0.entry(group).or_default();
                let flushed = group.flushed.entry(node).or_default();
                *flushed = (term, index).max(*flushed);
                None
            }
            EventKind::RaftApplied { name, group, index, term, .. } => {
                let members = member_count(ledger, name, group)?;
                let group = self.0.get_mut(&group).filter(|group| index > group.applied)?;
                group.applied = index;
                findings.count_check();
                let copies = group.flushed.values().filter(|flushed| **flushed >= (term, index)).count();
                let summary = || {
                    format!("{name}: {node} applies index {index}, which {copies} of {members} members have flushed")
                };
                (2 * copies <= members).then(|| ("raft-commit/not-flushed", summary(), EventId::ROOT))
            }
            EventKind::RaftStateHashed { name, group, index, hash } => {
                member_count(ledger, name, group)?;
                findings.count_check();
                let hashes = &mut self.0.entry(group).or_default().hashes;
                let (first, member, evidence) = *hashes.entry(index).or_insert((hash, node, event.id));
                let summary =
                    || format!("{name}: after index {index}, the state of {node} differs from that of {member}");
                (first != hash).then(|| ("raft-state/differs", summary(), evidence))
            }
            _ => None,
        }
    }
}
