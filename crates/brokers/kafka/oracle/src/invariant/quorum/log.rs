//! Part of `quorum` (O22): checks that all replicas of the metadata log agree on its committed records.
//!
//! - Each epoch has one leader, and a new leader has all records that were committed in earlier epochs.
//! - Every replica commits the same records at the same offsets, in order, and keeps them.
//! - A snapshot has exactly the metadata of the committed records before its end.
//!
//! Sources: Raft's Election Safety, Leader Completeness and State Machine Safety; KIP-595, KIP-630.
//! Legal: a deposed leader that keeps appending records that are never committed, and a candidate that counts its
//! votes only after a later epoch has begun. A voter that loses its disk forgets
//! votes and records, which Raft forbids. Until a majority commits in a later epoch, the replicas may then diverge.

use judge::{Findings, ViolationDraft};
use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, Name, QuorumRole, broker_id};

/// A batch of the log, without its offset.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Batch {
    records: u32,
    epoch: i32,
    crc: u32,
}

impl Batch {
    /// The batch's epoch, if it begins at `offset` and ends at `end`.
    fn epoch_if_ends_at(&self, offset: i64, end: i64) -> Option<i32> {
        (offset + i64::from(self.records) == end).then_some(self.epoch)
    }
}

/// A replica's metadata log, and the offset up to which its current process has applied it.
#[derive(Default)]
struct MetadataReplica {
    batches: Map<i64, Batch>,
    committed: i64,
}

#[derive(Default)]
pub(super) struct MetadataLogs {
    leaders: Map<i32, (Name, EventId)>,
    replicas: Map<Name, MetadataReplica>,
    /// The batches that any replica has committed, each with the first event that committed it.
    committed: Map<i64, (Batch, EventId)>,
    /// By epoch, the highest offset below which a replica in that epoch has committed.
    committed_in_epoch: Map<i32, i64>,
    /// The highest offset below which any replica has committed.
    pub high_watermark: i64,
    /// The hash of the metadata at each offset at which a replica took a snapshot.
    snapshots: Map<i64, (u64, EventId)>,
    highest_epoch: i32,
    /// The voters that have lost their disks, until a majority commits in an epoch after `forgotten_epoch`.
    forgetful: Set<Name>,
    /// The highest epoch in which one of them may have voted or acknowledged records.
    forgotten_epoch: i32,
    /// Whether the loss of a voter's disk has made the replicas disagree. There is no single log afterwards.
    pub has_diverged: bool,
}

impl MetadataLogs {
    pub fn leader_of(&self, epoch: i32) -> Option<Name> {
        self.leaders.get(&epoch).map(|(leader, _)| *leader)
    }

    /// The highest epoch that has had a leader.
    pub fn newest_leader_epoch(&self) -> i32 {
        self.leaders.keys().next_back().copied().unwrap_or(0)
    }

    /// The epoch of the node's batch that ends at `end`.
    pub fn epoch_before(&self, node: Name, end: i64) -> Option<i32> {
        let (offset, batch) = self.replicas.get(&node)?.batches.range(..end).next_back()?;
        batch.epoch_if_ends_at(*offset, end)
    }

    /// The epoch of the committed batch that ends at `end`.
    pub fn committed_epoch_before(&self, end: i64) -> Option<i32> {
        let (offset, (batch, _)) = self.committed.range(..end).next_back().filter(|_| !self.has_diverged)?;
        batch.epoch_if_ends_at(*offset, end)
    }

    /// Whether the quorum may still rely on records that this voter has lost with its disk.
    pub fn has_forgotten(&self, voter: Name) -> bool {
        self.forgetful.contains(&voter)
    }

    /// Empties the log of a node whose disk was replaced.
    pub fn forget(&mut self, node: Name, is_voter: bool) {
        self.replicas.remove(&node);
        if is_voter {
            self.forgetful.insert(node);
            self.forgotten_epoch = self.highest_epoch;
        }
    }

    pub fn observe(&mut self, event: &Event, findings: &mut Findings) {
        match event.kind {
            EventKind::NodeStarted { .. } => {
                if let Some(replica) = self.replicas.get_mut(&event.node) {
                    replica.committed = 0;
                }
            }
            EventKind::VoterLoaded { epoch, log_end, snapshot_end, .. } => {
                self.highest_epoch = self.highest_epoch.max(epoch);
                self.high_watermark = self.high_watermark.max(snapshot_end);
                if log_end == snapshot_end {
                    self.load_snapshot(event.node, snapshot_end);
                }
                self.replica(event.node).batches.split_off(&log_end);
            }
            EventKind::QuorumRoleChanged { role, epoch } => {
                self.highest_epoch = self.highest_epoch.max(epoch);
                if role == QuorumRole::Leader {
                    self.on_elected(event, epoch, findings);
                }
            }
            EventKind::MetadataAppended { offset, records, epoch, crc } => {
                let replica = self.replica(event.node);
                replica.batches.split_off(&offset);
                replica.batches.insert(offset, Batch { records, epoch, crc });
            }
            EventKind::MetadataSnapshotLoaded { to } => self.load_snapshot(event.node, to),
            EventKind::MetadataSnapshotTaken { .. } => self.on_snapshot_taken(event, findings),
            EventKind::MetadataTruncated { to } => {
                let replica = self.replica(event.node);
                replica.batches.split_off(&to);
                if to < replica.committed {
                    let summary = format!(
                        "{} cut its metadata log to {to}, though it had applied it up to {}",
                        event.node, replica.committed
                    );
                    self.raise(ViolationDraft::at(event, None, "committed-cut", summary), findings);
                }
            }
            EventKind::MetadataCommitted { to, epoch } => self.on_committed(event, to, epoch, findings),
            _ => {}
        }
    }

    fn replica(&mut self, node: Name) -> &mut MetadataReplica {
        self.replicas.entry(node).or_default()
    }

    /// Reports a disagreement between replicas, unless the loss of a voter's disk explains it.
    fn raise(&mut self, draft: ViolationDraft, findings: &mut Findings) {
        self.has_diverged |= !self.forgetful.is_empty();
        if !self.has_diverged {
            findings.raise(draft);
        }
    }

    fn load_snapshot(&mut self, node: Name, end: i64) {
        let before = self.committed.range(..end).map(|(offset, (batch, _))| (*offset, *batch)).collect();
        self.replica(node).batches = before;
    }

    fn on_elected(&mut self, event: &Event, epoch: i32, findings: &mut Findings) {
        findings.count_check();
        let node = event.node;
        let (leader, first) = self.leaders.insert(epoch, (node, event.id)).unwrap_or((node, event.id));
        if leader != node {
            let summary = format!("{node} leads metadata epoch {epoch}, as {leader} did before");
            self.raise(ViolationDraft::at(event, None, "two-leaders", summary).with_evidence([first]), findings);
        }
        let replica = self.replicas.entry(node).or_default();
        let end = self.committed_in_epoch.range(..=epoch).map(|(_, end)| *end).max().unwrap_or(0);
        let missing =
            self.committed.range(..end).find(|(offset, (batch, _))| replica.batches.get(offset) != Some(batch));
        if let Some((offset, (_, proof))) = missing {
            let summary =
                format!("{node} leads metadata epoch {epoch} without the record at {offset}, which is committed");
            let draft = ViolationDraft::at(event, None, "leader-lacks-committed", summary).with_evidence([*proof]);
            self.raise(draft, findings);
        }
    }

    fn on_committed(&mut self, event: &Event, to: i64, epoch: i32, findings: &mut Findings) {
        findings.count_check();
        let (node, replica) = (event.node, self.replicas.entry(event.node).or_default());
        if to < replica.committed {
            let summary = format!("{node} takes back what it applied: {to} after {}", replica.committed);
            findings.raise(ViolationDraft::at(event, None, "commitment-back", summary));
        }
        let mut drafts = Vec::new();
        for (offset, batch) in replica.batches.range(replica.committed..to.max(replica.committed)) {
            let (known, proof) = self.committed.entry(*offset).or_insert((*batch, event.id));
            if known != batch {
                let verb = if broker_id(node).is_some() { "applies" } else { "commits" };
                let summary =
                    format!("{node} {verb} another record at {offset} of the metadata log than was committed there");
                drafts.push(ViolationDraft::at(event, None, "committed-differently", summary).with_evidence([*proof]));
            }
        }
        replica.committed = to.max(replica.committed);
        drafts.into_iter().for_each(|draft| self.raise(draft, findings));
        if to > self.high_watermark && epoch > self.forgotten_epoch && !self.has_diverged {
            self.forgetful.clear();
        }
        let end = self.committed_in_epoch.entry(epoch).or_default();
        *end = to.max(*end);
        self.high_watermark = self.high_watermark.max(to);
    }

    fn on_snapshot_taken(&mut self, event: &Event, findings: &mut Findings) {
        let EventKind::MetadataSnapshotTaken { to, epoch, applied, decoded } = event.kind else { return };
        findings.count_check();
        let draft = |kind: &str, detail: &str| {
            let summary = format!("the snapshot that {} takes of the metadata log up to {to} {detail}", event.node);
            ViolationDraft::at(event, None, kind, summary)
        };
        if decoded != applied {
            findings.raise(draft("snapshot/incomplete", "does not decode to the metadata that was applied"));
        }
        if to > self.replica(event.node).committed {
            findings.raise(draft("snapshot/uncommitted", "covers records that are not committed"));
        }
        if let Some(last_epoch) = self.committed_epoch_before(to).filter(|last_epoch| *last_epoch != epoch) {
            let detail = format!("has epoch {epoch}, and its last record epoch {last_epoch}");
            self.raise(draft("snapshot/wrong-epoch", &detail), findings);
        }
        let (known, proof) = *self.snapshots.entry(to).or_insert((applied, event.id));
        if known != applied {
            let differs = draft("snapshot/differs", "has other metadata than another replica's at that offset");
            self.raise(differs.with_evidence([proof]), findings);
        }
    }
}
