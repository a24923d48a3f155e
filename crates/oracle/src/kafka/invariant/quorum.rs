//! `quorum` (O22): checks KRaft's metadata log.
//!
//! - Each epoch has one leader, and a new leader has all committed records.
//! - Every replica commits the same records at the same offsets, in order, and keeps them.
//! - The controller relies on no fenced broker (see `fenced`).
//!
//! Sources: Raft's Election Safety, Leader Completeness and State Machine Safety; KIP-595.
//! Legal: a deposed leader that keeps appending records that are never committed. A replica that loses its disk breaks
//! Raft's assumptions; after that, only exits caused by Kafka's own checks of the log are reported.
//! Not checked: how brokers apply the records (see `one-leader-per-epoch` and `isr-safety`).

use scenario::FaultType;
use sorted::Map;
use trace::{Event, EventId, EventKind, Name, QuorumRole, broker_id};

use super::fenced::FencedBrokers;
use crate::finding::{Findings, ViolationDraft};
use crate::judge::{EventContext, Oracle};

/// A batch of the log, without its offset.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Batch {
    records: u32,
    epoch: i32,
    crc: u32,
}

/// A replica's metadata log, and the offset up to which its current process has applied it.
#[derive(Default)]
struct MetadataReplica {
    batches: Map<i64, Batch>,
    committed: i64,
}

#[derive(Default)]
pub(crate) struct Quorum {
    leaders: Map<i32, (Name, EventId)>,
    replicas: Map<Name, MetadataReplica>,
    /// The batches that any replica has committed, each with the first event that committed it.
    committed: Map<i64, (Batch, EventId)>,
    /// Whether a fault destroyed synced data, which a voter must keep.
    data_destroyed: bool,
    fenced: FencedBrokers,
}

impl Oracle for Quorum {
    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let event = ctx.event;
        if !self.data_destroyed {
            self.fenced.observe(ctx, findings);
        }
        match &event.kind {
            EventKind::FaultBegan { kind, .. } => {
                self.data_destroyed |= FaultType::parse(kind.as_str()).is_some_and(FaultType::destroys_data);
            }
            EventKind::FatalError { error, message }
                if matches!(error.as_str(), "metadata-lost" | "inconsistent-leader") =>
            {
                let summary = format!("{} exited with {error}: {message}", event.node);
                findings.raise(ViolationDraft::at(event, None, error.as_str(), summary));
            }
            EventKind::NodeStarted { .. } => {
                if let Some(replica) = self.replicas.get_mut(&event.node) {
                    replica.committed = 0;
                }
            }
            EventKind::QuorumRoleChanged { role: QuorumRole::Leader, epoch } if !self.data_destroyed => {
                self.on_elected(event, *epoch, findings);
            }
            EventKind::MetadataAppended { offset, records, epoch, crc } => {
                let replica = self.replicas.entry(event.node).or_default();
                replica.batches.split_off(offset);
                replica.batches.insert(*offset, Batch { records: *records, epoch: *epoch, crc: *crc });
            }
            EventKind::MetadataSnapshotLoaded { to } => {
                let replica = self.replicas.entry(event.node).or_default();
                let before = self.committed.range(..to).map(|(offset, (batch, _))| (*offset, *batch));
                replica.batches = before.collect();
            }
            EventKind::MetadataTruncated { to } => {
                let replica = self.replicas.entry(event.node).or_default();
                replica.batches.split_off(to);
                if *to < replica.committed && !self.data_destroyed {
                    let summary = format!(
                        "{} cut its metadata log to {to}, though it had applied it up to {}",
                        event.node, replica.committed
                    );
                    findings.raise(ViolationDraft::at(event, None, "committed-cut", summary));
                }
            }
            EventKind::MetadataCommitted { to, .. } if !self.data_destroyed => self.on_committed(event, *to, findings),
            _ => {}
        }
    }
}

impl Quorum {
    fn on_elected(&mut self, event: &Event, epoch: i32, findings: &mut Findings) {
        findings.count_check();
        let (leader, first) = *self.leaders.entry(epoch).or_insert((event.node, event.id));
        if leader != event.node {
            let summary = format!("{} leads metadata epoch {epoch}, as {leader} did before", event.node);
            findings.raise(ViolationDraft::at(event, None, "two-leaders", summary).with_evidence([first]));
        }
        let replica = self.replicas.entry(event.node).or_default();
        let missing = self.committed.iter().find(|(offset, (batch, _))| replica.batches.get(offset) != Some(batch));
        if let Some((offset, (_, proof))) = missing {
            let summary = format!(
                "{} leads metadata epoch {epoch} without the record at {offset}, which is committed",
                event.node
            );
            findings.raise(ViolationDraft::at(event, None, "leader-lacks-committed", summary).with_evidence([*proof]));
        }
    }

    fn on_committed(&mut self, event: &Event, to: i64, findings: &mut Findings) {
        findings.count_check();
        let replica = self.replicas.entry(event.node).or_default();
        if to < replica.committed {
            let summary = format!("{} takes back what it applied: {to} after {}", event.node, replica.committed);
            findings.raise(ViolationDraft::at(event, None, "commitment-back", summary));
        }
        let new = replica.batches.range(replica.committed..to.max(replica.committed));
        for (offset, batch) in new {
            let (known, proof) = self.committed.entry(*offset).or_insert((*batch, event.id));
            if known != batch {
                let verb = if broker_id(event.node).is_some() { "applies" } else { "commits" };
                let summary = format!(
                    "{} {verb} another record at {offset} of the metadata log than was committed there",
                    event.node
                );
                findings
                    .raise(ViolationDraft::at(event, None, "committed-differently", summary).with_evidence([*proof]));
            }
        }
        replica.committed = to.max(replica.committed);
    }
}

#[cfg(test)]
mod tests {
    use crate::kafka::testing::TestRun;

    /// The first controller leads epoch 1, and two of three have its first record.
    fn new_run() -> TestRun {
        let mut run = TestRun::new("quorum");
        run.kraft()
            .become_quorum_leader(1, 1)
            .append_metadata(1, 0, 1, 7)
            .append_metadata(2, 0, 1, 7)
            .commit_metadata(1, 1);
        run
    }

    #[test]
    fn two_leaders_in_one_epoch_are_reported() {
        new_run().become_quorum_leader(2, 2).assert_passes();
        new_run().become_quorum_leader(2, 1).assert_violations(&["two-leaders"]);
    }

    #[test]
    fn new_leader_without_a_committed_record_is_reported() {
        new_run().become_quorum_leader(3, 2).assert_violations(&["leader-lacks-committed"]);
        new_run().append_metadata(3, 0, 2, 8).become_quorum_leader(3, 3).assert_violations(&["leader-lacks-committed"]);
    }

    #[test]
    fn snapshot_covers_the_committed_records_before_its_offset() {
        new_run().load_snapshot(3, 1).become_quorum_leader(3, 2).assert_passes();
        new_run().load_snapshot(3, 0).become_quorum_leader(3, 2).assert_violations(&["leader-lacks-committed"]);
    }

    #[test]
    fn committing_a_different_record_is_reported() {
        new_run().commit_metadata(2, 1).assert_passes();
        new_run().append_metadata(3, 0, 2, 8).commit_metadata(3, 1).assert_violations(&["committed-differently"]);
    }

    #[test]
    fn an_exit_is_a_violation_if_the_metadata_log_contradicts_itself() {
        new_run().exit_with(1, "metadata-lost").assert_violations(&["metadata-lost"]);
        new_run().exit_with(1, "inconsistent-leader").assert_violations(&["inconsistent-leader"]);
        new_run().exit_with(1, "metadata-log-dir-failed").assert_passes();
    }

    #[test]
    fn truncating_or_uncommitting_a_committed_record_is_reported() {
        new_run().append_metadata(1, 1, 1, 9).truncate_metadata(1, 1).assert_passes();
        new_run().truncate_metadata(1, 0).assert_violations(&["committed-cut"]);
        new_run().commit_metadata(1, 0).assert_violations(&["commitment-back"]);
    }
}
