//! O22: an epoch of KRaft's metadata log has one leader, a new leader has all that is committed, and every replica commits the same
//! records at the same offsets, in order, and keeps them. Its leader decides as `fenced.rs` says.
//!
//! From: Raft's Election Safety, Leader Completeness and State Machine Safety; KIP-595.
//! Legal: a deposed leader that goes on writing what is never committed. A replica that lost its disk has broken its promises: from then
//! on only the exits are reported that Kafka's own checks of the log cause.
//! Not checked: what brokers make of the records (one-leader-per-epoch and isr-safety see that).

use scenario::FaultType;
use sorted::Map;
use trace::{Event, EventId, EventKind, Name, QuorumRole, broker_id};

use super::fenced::Fenced;
use crate::finding::{Charge, Findings};
use crate::judge::{Moment, Oracle};

/// A batch of the log, without its offset.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Batch {
    records: u32,
    epoch: i32,
    crc: u32,
}

/// A replica's log, and up to where it has applied it since its process started.
#[derive(Default)]
struct Copy {
    batches: Map<i64, Batch>,
    committed: i64,
}

#[derive(Default)]
pub(crate) struct Quorum {
    leaders: Map<i32, (Name, EventId)>,
    copies: Map<Name, Copy>,
    /// What any replica has committed, each with the event that first said so.
    committed: Map<i64, (Batch, EventId)>,
    /// Whether a voter lost what it had promised to keep.
    broken: bool,
    fenced: Fenced,
}

impl Oracle for Quorum {
    fn observe(&mut self, moment: &Moment, findings: &mut Findings) {
        let event = moment.event;
        if !self.broken {
            self.fenced.observe(moment, findings);
        }
        match &event.kind {
            EventKind::FaultBegan { kind, .. } => {
                self.broken |= FaultType::parse(kind.as_str()).is_some_and(FaultType::destroys_data);
            }
            EventKind::FatalError { error, message }
                if matches!(error.as_str(), "metadata-lost" | "inconsistent-leader") =>
            {
                let summary = format!("{} exited with {error}: {message}", event.node);
                findings.raise(Charge::at(event, None, error.as_str(), summary));
            }
            EventKind::NodeStarted { .. } => {
                if let Some(copy) = self.copies.get_mut(&event.node) {
                    copy.committed = 0;
                }
            }
            EventKind::QuorumRoleChanged { role: QuorumRole::Leader, epoch } if !self.broken => {
                self.elected(event, *epoch, findings);
            }
            EventKind::MetadataAppended { offset, records, epoch, crc } => {
                let copy = self.copies.entry(event.node).or_default();
                copy.batches.split_off(offset);
                copy.batches.insert(*offset, Batch { records: *records, epoch: *epoch, crc: *crc });
            }
            EventKind::MetadataSnapshotLoaded { to } => {
                let copy = self.copies.entry(event.node).or_default();
                let before = self.committed.range(..to).map(|(offset, (batch, _))| (*offset, *batch));
                copy.batches = before.collect();
            }
            EventKind::MetadataTruncated { to } => {
                let copy = self.copies.entry(event.node).or_default();
                copy.batches.split_off(to);
                if *to < copy.committed && !self.broken {
                    let summary = format!(
                        "{} cut its metadata log to {to}, though it had applied it up to {}",
                        event.node, copy.committed
                    );
                    findings.raise(Charge::at(event, None, "committed-cut", summary));
                }
            }
            EventKind::MetadataCommitted { to, .. } if !self.broken => self.committed(event, *to, findings),
            _ => {}
        }
    }
}

impl Quorum {
    fn elected(&mut self, event: &Event, epoch: i32, findings: &mut Findings) {
        findings.fact();
        let (leader, first) = *self.leaders.entry(epoch).or_insert((event.node, event.id));
        if leader != event.node {
            let summary = format!("{} leads metadata epoch {epoch}, as {leader} did before", event.node);
            findings.raise(Charge::at(event, None, "two-leaders", summary).proven_by([first]));
        }
        let copy = self.copies.entry(event.node).or_default();
        let missing = self.committed.iter().find(|(offset, (batch, _))| copy.batches.get(offset) != Some(batch));
        if let Some((offset, (_, proof))) = missing {
            let summary = format!(
                "{} leads metadata epoch {epoch} without the record at {offset}, which is committed",
                event.node
            );
            findings.raise(Charge::at(event, None, "leader-lacks-committed", summary).proven_by([*proof]));
        }
    }

    fn committed(&mut self, event: &Event, to: i64, findings: &mut Findings) {
        findings.fact();
        let copy = self.copies.entry(event.node).or_default();
        if to < copy.committed {
            let summary = format!("{} takes back what it applied: {to} after {}", event.node, copy.committed);
            findings.raise(Charge::at(event, None, "commitment-back", summary));
        }
        let new = copy.batches.range(copy.committed..to.max(copy.committed));
        for (offset, batch) in new {
            let (known, proof) = self.committed.entry(*offset).or_insert((*batch, event.id));
            if known != batch {
                let who = if broker_id(event.node).is_some() { "applies" } else { "commits" };
                let summary = format!(
                    "{} {who} another record at {offset} of the metadata log than was committed there",
                    event.node
                );
                findings.raise(Charge::at(event, None, "committed-differently", summary).proven_by([*proof]));
            }
        }
        copy.committed = to.max(copy.committed);
    }
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::Story;

    /// The first controller leads epoch 1, and two of three have its first record.
    fn story() -> Story {
        let mut story = Story::of("quorum");
        story.kraft().quorum_leads(1, 1).appends(1, 0, 1, 7).appends(2, 0, 1, 7).commits_metadata(1, 1);
        story
    }

    #[test]
    fn an_epoch_has_one_leader() {
        story().quorum_leads(2, 2).quiet();
        story().quorum_leads(2, 1).fires(&["two-leaders"]);
    }

    #[test]
    fn a_new_leader_has_all_that_is_committed() {
        story().quorum_leads(3, 2).fires(&["leader-lacks-committed"]);
        story().appends(3, 0, 2, 8).quorum_leads(3, 3).fires(&["leader-lacks-committed"]);
    }

    #[test]
    fn a_snapshot_stands_for_what_is_committed_before_it() {
        story().loads_snapshot(3, 1).quorum_leads(3, 2).quiet();
        story().loads_snapshot(3, 0).quorum_leads(3, 2).fires(&["leader-lacks-committed"]);
    }

    #[test]
    fn every_replica_commits_the_same_records() {
        story().commits_metadata(2, 1).quiet();
        story().appends(3, 0, 2, 8).commits_metadata(3, 1).fires(&["committed-differently"]);
    }

    #[test]
    fn an_exit_is_a_violation_if_the_metadata_log_contradicts_itself() {
        story().exits_with(1, "metadata-lost").fires(&["metadata-lost"]);
        story().exits_with(1, "inconsistent-leader").fires(&["inconsistent-leader"]);
        story().exits_with(1, "metadata-log-dir-failed").quiet();
    }

    #[test]
    fn only_what_is_not_committed_may_be_cut() {
        story().appends(1, 1, 1, 9).cuts_metadata(1, 1).quiet();
        story().cuts_metadata(1, 0).fires(&["committed-cut"]);
        story().commits_metadata(1, 0).fires(&["commitment-back"]);
    }
}
