//! The part of `preconditions` that checks the members of Raft groups.
//!
//! - `raft-commit/not-flushed`: an entry is applied only once a majority has flushed it (Raft, section 5.3).
//! - `raft-state/differs`: all members have the same state after an entry, also after a restart or a snapshot.
//! - `recovery/incomplete`: a member that starts again has every entry that it had flushed, unless its disk is new or the leader
//!   of a later term may have truncated its log.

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
    /// The term of each member's latest role.
    terms: Map<Name, u64>,
    /// The term and index of each member's latest flush, if that entry is of its current term, with the event.
    certain: Map<Name, ((u64, u64), EventId)>,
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
                if group.terms.get(&node) == Some(&term) {
                    group.certain.insert(node, ((term, index), event.id));
                }
                None
            }
            EventKind::RaftRoleChanged { name, group, term, last_index, last_term, .. } => {
                member_count(ledger, name, group)?;
                let group = self.0.entry(group).or_default();
                group.terms.insert(node, term);
                let ((flushed_term, flushed_index), flush) = group.certain.remove(&node)?;
                let has_new_disk = |fault: &state::FaultState| {
                    fault.fault_type == Some(plan::FaultType::ReplaceDisk)
                        && fault.event > flush
                        && fault.target.contains(node)
                };
                if term > flushed_term || ledger.state.faults.values().any(has_new_disk) {
                    return None;
                }
                findings.count_check();
                if (last_term, last_index) >= (flushed_term, flushed_index) {
                    group.certain.insert(node, ((flushed_term, flushed_index), flush));
                    return None;
                }
                let summary =
                    format!("{name}: the log of {node} ends at index {last_index}, and it had flushed {flushed_index}");
                Some(("recovery/incomplete", summary, flush))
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
