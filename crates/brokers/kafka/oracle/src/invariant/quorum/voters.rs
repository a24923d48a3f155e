//! Part of `quorum` (O22): checks the rules that each voter must follow, on which Raft's safety argument rests.
//!
//! - A voter grants one vote per epoch, also across restarts, and only to a candidate whose log is up to date.
//! - A leader has the votes of a majority. Epochs do not go back, and flushed records survive a restart.
//! - A voter without a leader, such as a candidate, neither appends nor truncates.
//! - Only the leader advances the high watermark, and only to a record of its epoch that a majority has flushed.
//! - A leader resigns when a majority no longer fetches from it (check-quorum).
//!
//! Sources: Raft, sections 5.2 and 5.4; KIP-595; KAFKA-15489.
//! Legal: a restart forgets an epoch in which the voter has neither voted nor led. A voter with a new disk starts anew.
//! Not checked: pre-votes; check-quorum while the other voters run and stay in the leader's epoch.

use judge::{Findings, ViolationDraft};
use plan::FaultType;
use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, FaultTarget, Name, QuorumRole};

use super::log::MetadataLogs;
use crate::judge::EventContext;

/// The epoch of a log's last record and its end offset. The greater log is more up to date.
type LogEnd = (i32, i64);

#[derive(Default)]
struct Voter {
    id: i32,
    is_running: bool,
    /// Whether the last change of role left the voter without a leader.
    has_no_leader: bool,
    epoch: i32,
    /// The time at which the voter last started, stopped or changed its epoch.
    changed_at: u64,
    /// The highest epoch in which the voter has voted, which must be on its disk.
    promised: (i32, EventId),
    /// The chosen candidate by epoch.
    votes: Map<i32, (i32, EventId)>,
    /// `None` if the events do not show the last record.
    end: Option<LogEnd>,
    /// The lowest `end` in this epoch. A vote is recorded only once it is on disk, and the log may grow meanwhile.
    lowest_end: Option<LogEnd>,
    flushed: i64,
    /// The log end offset at startup. As in Kafka, a leader counts these records although they may be only in the page
    /// cache. Their loss is still a violation (scenarios/hazards/unflushed-voter.toml).
    loaded_end: i64,
}

/// One voter's election in one epoch.
#[derive(Default)]
struct Candidacy {
    /// The highest log end that the candidate may have sent; `None` if that is unknown.
    end: Option<LogEnd>,
    granted_by: Set<Name>,
}

#[derive(Default)]
pub(super) struct Voters {
    voters: Map<Name, Voter>,
    /// The number of voters; 0 in traces without `VoterLoaded`.
    size: usize,
    check_quorum_timeout_ns: u64,
    /// By epoch and candidate id.
    candidacies: Map<(i32, i32), Candidacy>,
    /// The targets of the active faults that delay timers or frames, by fault id.
    delaying_faults: Map<Name, FaultTarget>,
    last_fault_change_at: u64,
    /// The last epoch whose leader was reported for not resigning.
    reported_epoch: i32,
}

impl Voters {
    /// Whether the events of all voters are known. A process that serves only some nodes does not see them all.
    pub fn are_all_known(&self) -> bool {
        self.size > 0 && self.voters.len() == self.size
    }

    /// Forgets the promises of a voter whose disk was replaced.
    pub fn forget(&mut self, node: Name) {
        if let Some(voter) = self.voters.get_mut(&node) {
            *voter = Voter { id: voter.id, ..Voter::default() };
        }
    }

    /// Checks an event against the logs before it.
    pub fn observe(&mut self, ctx: &EventContext, logs: &MetadataLogs, findings: &mut Findings) {
        let event = ctx.event;
        match &event.kind {
            EventKind::VoterLoaded { .. } => self.on_loaded(event, findings),
            EventKind::FaultBegan { fault, kind, target } => {
                self.last_fault_change_at = event.at;
                if FaultType::parse(kind.as_str()).is_some_and(delays_timers_or_frames) {
                    self.delaying_faults.insert(*fault, *target);
                }
            }
            EventKind::FaultEnded { fault } => {
                self.last_fault_change_at = event.at;
                self.delaying_faults.remove(fault);
            }
            _ if !self.voters.contains_key(&event.node) => {}
            EventKind::QuorumRoleChanged { role, epoch } => self.on_role_changed(event, *role, *epoch, findings),
            EventKind::VoteGranted { candidate, epoch } => {
                self.check_candidate_log(event, *candidate, *epoch, findings);
                self.record_vote(event, *candidate, *epoch, findings);
            }
            EventKind::MetadataAppended { offset, records, epoch, .. } => {
                self.check_has_leader(event, findings);
                self.set_end(event.node, Some((*epoch, offset + i64::from(*records))));
                // Real sockets have no phases, and their timers no bounds.
                if ctx.world.phase.is_some() && logs.leader_of(*epoch) == Some(event.node) {
                    self.check_resignation(event, *epoch, findings);
                }
            }
            EventKind::MetadataTruncated { to } => {
                self.check_has_leader(event, findings);
                self.cut(event.node, *to, logs.epoch_before(event.node, *to));
            }
            EventKind::MetadataSnapshotLoaded { to } => self.cut(event.node, *to, logs.committed_epoch_before(*to)),
            EventKind::MetadataFlushed { to } => self.voter(event.node).flushed = *to,
            EventKind::NodeStopped { .. } => {
                let voter = self.voter(event.node);
                (voter.is_running, voter.changed_at) = (false, event.at);
            }
            _ => {}
        }
    }

    fn voter(&mut self, node: Name) -> &mut Voter {
        self.voters.entry(node).or_default()
    }

    fn majority(&self) -> usize {
        self.size / 2 + 1
    }

    fn on_loaded(&mut self, event: &Event, findings: &mut Findings) {
        let EventKind::VoterLoaded { id, voters, epoch, last_epoch, log_end, snapshot_end, fetch_timeout_ms } =
            event.kind
        else {
            return;
        };
        self.size = voters as usize;
        // Kafka's check-quorum timeout is 1.5 times the fetch timeout.
        self.check_quorum_timeout_ns = self.check_quorum_timeout_ns.max(u64::from(fetch_timeout_ms) * 1_500_000);
        let (voter, node) = (self.voter(event.node), event.node);
        let (promised, proof) = voter.promised;
        if epoch < promised {
            let summary = format!("{node} starts in metadata epoch {epoch}, though it has voted in epoch {promised}");
            findings.raise(ViolationDraft::at(event, None, "epoch-back", summary).with_evidence([proof]));
        }
        // A log that ends with its snapshot may have been replaced by the leader's snapshot just before the stop.
        if log_end < voter.flushed && (log_end != snapshot_end || snapshot_end == 0) {
            let summary = format!("the metadata log of {node} ends at {log_end}, and was flushed to {}", voter.flushed);
            findings.raise(ViolationDraft::at(event, None, "flushed-lost", summary));
        }
        (voter.id, voter.epoch, voter.changed_at) = (id, epoch, event.at);
        (voter.is_running, voter.has_no_leader) = (true, false);
        (voter.end, voter.lowest_end) = (Some((last_epoch, log_end)), Some((last_epoch, log_end)));
        (voter.flushed, voter.loaded_end) = (voter.flushed.min(log_end), log_end);
    }

    fn on_role_changed(&mut self, event: &Event, role: QuorumRole, epoch: i32, findings: &mut Findings) {
        let (voter, node) = (self.voter(event.node), event.node);
        if epoch < voter.epoch {
            let summary = format!("{node} goes back from metadata epoch {} to {epoch}", voter.epoch);
            findings.raise(ViolationDraft::at(event, None, "epoch-back", summary));
        }
        if epoch != voter.epoch {
            (voter.epoch, voter.lowest_end, voter.changed_at) = (epoch, voter.end, event.at);
        }
        voter.has_no_leader = matches!(role, QuorumRole::Unattached | QuorumRole::Candidate | QuorumRole::Resigned);
        let (id, end) = (voter.id, voter.end);
        if role == QuorumRole::Candidate {
            // A candidate that stops before its vote is on disk may stand in the same epoch again.
            let candidacy = self.candidacies.entry((epoch, id)).or_insert(Candidacy { end, ..Candidacy::default() });
            candidacy.end = candidacy.end.zip(end).map(|(before, now)| before.max(now));
        }
        // A candidate's own vote binds only once another voter may have seen it, which its election proves.
        if role == QuorumRole::Leader && self.size > 1 {
            self.record_vote(event, id, epoch, findings);
            let (votes, size) = (self.candidacies[&(epoch, id)].granted_by.len(), self.size);
            if votes < self.majority() && self.are_all_known() {
                let summary = format!("{node} leads metadata epoch {epoch} with {votes} of {size} votes");
                findings.raise(ViolationDraft::at(event, None, "vote/no-majority", summary));
            }
        }
    }

    fn record_vote(&mut self, event: &Event, candidate: i32, epoch: i32, findings: &mut Findings) {
        findings.count_check();
        self.candidacies.entry((epoch, candidate)).or_default().granted_by.insert(event.node);
        let voter = self.voter(event.node);
        voter.promised = voter.promised.max((epoch, event.id));
        let (first, proof) = *voter.votes.entry(epoch).or_insert((candidate, event.id));
        if first != candidate {
            let summary =
                format!("{} votes for node {candidate} in metadata epoch {epoch}, after node {first}", event.node);
            findings.raise(ViolationDraft::at(event, None, "vote/twice", summary).with_evidence([proof]));
        }
    }

    fn check_candidate_log(&self, event: &Event, candidate: i32, epoch: i32, findings: &mut Findings) {
        let own = Some(&self.voters[&event.node]).filter(|voter| voter.epoch == epoch).and_then(|it| it.lowest_end);
        let other = self.candidacies.get(&(epoch, candidate)).and_then(|candidacy| candidacy.end);
        if let Some((own, other)) = own.zip(other).filter(|(own, other)| other < own) {
            let summary = format!(
                "{} votes for node {candidate}, whose metadata log ends at {} in epoch {}; its own ends at {} in epoch {}",
                event.node, other.1, other.0, own.1, own.0
            );
            findings.raise(ViolationDraft::at(event, None, "vote/stale-log", summary));
        }
    }

    fn check_has_leader(&self, event: &Event, findings: &mut Findings) {
        let (voter, node) = (&self.voters[&event.node], event.node);
        if voter.has_no_leader {
            let summary = format!("{node} changes its metadata log, though it has no leader in epoch {}", voter.epoch);
            findings.raise(ViolationDraft::at(event, None, "write-without-leader", summary));
        }
    }

    fn set_end(&mut self, node: Name, end: Option<LogEnd>) {
        let voter = self.voter(node);
        (voter.end, voter.lowest_end) = (end, voter.lowest_end.min(end));
    }

    fn cut(&mut self, node: Name, to: i64, last_epoch: Option<i32>) {
        let voter = self.voter(node);
        (voter.flushed, voter.loaded_end) = (voter.flushed.min(to), voter.loaded_end.min(to));
        self.set_end(node, last_epoch.map(|epoch| (epoch, to)));
    }

    /// Checks the first event that commits the records below `to`.
    pub fn check_commit(&self, event: &Event, (to, epoch): (i64, i32), logs: &MetadataLogs, findings: &mut Findings) {
        let node = event.node;
        let Some(last_epoch) = logs.epoch_before(node, to).filter(|_| self.are_all_known()) else { return };
        let has_record = |(name, voter): &(&Name, &Voter)| {
            let is_durable = voter.flushed.max(voter.loaded_end) >= to;
            // The leader may still count a voter's records after their disk was replaced.
            (is_durable && logs.epoch_before(**name, to) == Some(last_epoch)) || logs.has_forgotten(**name)
        };
        let holders = self.voters.iter().filter(has_record).count();
        let (kind, detail) = if self.size > 1 && logs.leader_of(epoch) != Some(node) {
            ("commit/not-leader", "before any leader did".to_owned())
        } else if holders < self.majority() {
            ("commit/no-majority", format!("which {holders} of {} voters have flushed", self.size))
        } else if last_epoch != epoch {
            ("commit/former-epoch", format!("whose last record is of epoch {last_epoch}"))
        } else {
            return;
        };
        let summary = format!("{node}, in epoch {epoch}, commits the metadata log up to {to}, {detail}");
        findings.raise(ViolationDraft::at(event, None, kind, summary));
    }

    /// Checks a leader that appends. A voter that is down or in a later epoch sends no fetch that counts.
    fn check_resignation(&mut self, event: &Event, epoch: i32, findings: &mut Findings) {
        // A fetch that was in flight may restart the timer once.
        let limit = 2 * self.check_quorum_timeout_ns + 1_000_000_000;
        let is_long_ago = |at: u64| event.at.saturating_sub(at) > limit;
        let is_away = |voter: &&Voter| (!voter.is_running || voter.epoch > epoch) && is_long_ago(voter.changed_at);
        let away = self.voters.values().filter(is_away).count();
        let is_delayed = |target: &FaultTarget| target.contains(event.node);
        if self.size.saturating_sub(away) < self.majority()
            && self.reported_epoch != epoch
            && is_long_ago(self.last_fault_change_at)
            && !self.delaying_faults.values().any(is_delayed)
        {
            self.reported_epoch = epoch;
            let summary = format!(
                "{} still leads metadata epoch {epoch}, though {away} of {} voters have been down or in a later epoch \
                 for more than {} ms",
                event.node,
                self.size,
                limit / 1_000_000
            );
            findings.raise(ViolationDraft::at(event, None, "check-quorum", summary));
        }
    }
}

fn delays_timers_or_frames(fault: FaultType) -> bool {
    use FaultType as F;
    let delays_timers = matches!(fault, F::Pause | F::SlowDisk | F::StallDisk | F::Clock);
    delays_timers || matches!(fault, F::Hold | F::SlowLink | F::LossyLink | F::Flap | F::Swizzle)
}
