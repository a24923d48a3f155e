//! `raft` (Q4): checks the safety of every Raft group.
//!
//! - `two-leaders`: election safety.
//! - `leader-lacks-entry`: leader completeness.
//! - `different-entries`: state machine safety.
//!
//! [`RaftRules`] checks the rules behind these properties. The signature ends with `disk-lost` if a broker's disk was replaced,
//! since Raft assumes stable storage.
//!
//! Sources: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", figure 3.
//! Legal: a candidate that wins an old term late, with a log that lacks the entries of newer terms; entries that a member
//! applies again after a restart.
//! Not checked: entries that no member has applied; under `serve`, entries that are [`WINDOW`] behind the latest.

use judge::{Findings, ViolationDraft, Visibility};
use state::Table;
use trace::{Event, EventId, EventKind, Name, QuorumRole};

use super::raft_rules::RaftRules;
use crate::judge::QueueOracle;
use crate::ledger::Ledger;

/// The entries that are kept for each group of a cluster that runs without end. A member that is further behind usually
/// gets a snapshot.
const WINDOW: u64 = 16_384;

/// The first application of an entry.
#[derive(Clone, Copy)]
struct Applied {
    term: u64,
    hash: u64,
    node: Name,
    event: EventId,
}

#[derive(Default)]
pub struct Raft {
    /// By group and term.
    leaders: Table<(u64, u64), (Name, EventId)>,
    /// By group and index.
    entries: Table<(u64, u64), Applied>,
    rules: RaftRules,
}

impl QueueOracle for Raft {
    fn observe(&mut self, event: &Event, ledger: &Ledger, findings: &mut Findings) {
        let node = event.node;
        let raise = |findings: &mut Findings, kind: &str, summary: String, evidence: EventId| {
            let is_disk_lost = ledger.state.nodes.keys().any(|node| ledger.disk_replacement(*node).is_some());
            let kind = format!("{kind}{}", if is_disk_lost { "/disk-lost" } else { "" });
            findings.raise(ViolationDraft::at(event, None, kind, summary).with_evidence([evidence]));
        };
        let is_endless = ledger.context.visibility == Visibility::Brokers;
        let violations = findings.stats.violations + findings.stats.allowed;
        match event.kind {
            EventKind::QueueDeleted { queue, .. } if is_endless => {
                let deleted = ledger.state.queueing.queues.get(&queue).map(|it| it.index).filter(|group| *group != 0);
                self.leaders.retain(|(group, _), _| Some(*group) != deleted);
                self.entries.retain(|(group, _), _| Some(*group) != deleted);
            }
            EventKind::RaftApplied { name, group, index, term, hash } => {
                if is_endless {
                    if ledger.state.queueing.raft.get(&group).is_some_and(|it| index + WINDOW <= it.applied) {
                        return;
                    }
                    self.entries.swap_remove(&(group, index.saturating_sub(WINDOW)));
                }
                findings.count_check();
                let first =
                    *self.entries.entry((group, index)).or_insert(Applied { term, hash, node, event: event.id });
                if (first.term, first.hash) != (term, hash) {
                    let summary = format!(
                        "{name}: {node} applies an entry of term {term} at index {index}, where {} applied another of term {}",
                        first.node, first.term
                    );
                    raise(findings, "different-entries", summary, first.event);
                }
            }
            EventKind::RaftRoleChanged { name, group, role: QuorumRole::Leader, term, last_index, last_term } => {
                findings.count_check();
                let (first, elected) = *self.leaders.entry((group, term)).or_insert((node, event.id));
                if first != node {
                    raise(
                        findings,
                        "two-leaders",
                        format!("{name}: {first} and {node} both lead term {term}"),
                        elected,
                    );
                }
                let index =
                    ledger.state.queueing.raft.get(&group).filter(|it| it.term < term).map_or(0, |it| it.applied);
                if let Some(entry) =
                    self.entries.get(&(group, index)).filter(|it| last_index < index || last_term < it.term)
                {
                    let summary = format!(
                        "{name}: {node} leads term {term} with a log that ends at index {last_index} of term {last_term}, \
                         but {} applied index {index} of term {}",
                        entry.node, entry.term
                    );
                    raise(findings, "leader-lacks-entry", summary, entry.event);
                }
            }
            _ => {}
        }
        // An event that breaks a property breaks a rule too, and is reported once.
        let problem = if is_endless { None } else { self.rules.observe(event, ledger) };
        if let Some((kind, summary, evidence)) = problem
            && violations == findings.stats.violations + findings.stats.allowed
        {
            raise(findings, kind, summary, evidence);
        }
    }
}
