//! Appends commands, pushes them to the followers, commits them, and transfers the leadership.

use bytes::Bytes;

use super::election::Timeout;
use super::{Member, NotLeader, Now, PeerStatus, Role};
use crate::{Body, Entry, MemberId, Position, Record};

/// A batch ends with the entry that reaches this size in bytes.
const BATCH_BYTES: usize = 1 << 20;
/// No further batch is sent to a follower that has not acknowledged the entries of this many full ones. Ra's
/// `max_pipeline_count` is 4096 entries.
const PIPELINE_BATCHES: u64 = 32;

/// The leader's view of one follower.
#[derive(Debug, Default)]
pub(super) struct Progress {
    /// The last index that was sent, or that the follower is assumed to have.
    sent_index: u64,
    /// The entries after this index and up to `sent_index` are in flight.
    pipeline_start: u64,
    /// The last index that the follower has fsynced.
    match_index: u64,
    sent_commit_index: u64,
    /// The commit index in the follower's latest response; `None` while a probe is unanswered.
    reported_commit_index: Option<u64>,
    round: u64,
}

/// A transfer of the leadership that is in progress.
#[derive(Debug)]
pub(super) struct Transfer {
    peer: usize,
    timeout_now_sent: bool,
}

impl Member {
    /// Appends a command. The command takes effect if an entry with the returned term and index is applied.
    pub fn propose(&mut self, command: Bytes) -> Result<Position, NotLeader> {
        if self.leader != Some(self.config.id) {
            return Err(NotLeader { leader: self.leader });
        }
        self.append(Some(command));
        Ok(self.log().last())
    }

    /// Starts to hand the leadership to the reachable follower with the longest log, and returns that follower.
    ///
    /// Returns `None` if this member does not lead or no follower is up. The member refuses commands during the
    /// transfer, and accepts them again if it still leads after a short election timeout.
    pub fn transfer_leadership(&mut self, now: Now) -> Option<MemberId> {
        let reachable = (0..self.peers.len()).filter(|peer| self.peers[*peer].status == PeerStatus::Up);
        let peer = reachable.max_by_key(|peer| self.peers[*peer].progress.match_index);
        let peer = peer.filter(|_| self.role == Role::Leader)?;
        self.transfer = Some(Transfer { peer, timeout_now_sent: false });
        self.set_leader(None);
        self.schedule_election(Timeout::Short, now);
        self.continue_transfer();
        Some(self.peers[peer].id)
    }

    fn continue_transfer(&mut self) {
        if let Some(Transfer { peer, timeout_now_sent: false }) = self.transfer
            && self.peers[peer].progress.match_index == self.log().last().index
        {
            self.transfer = Some(Transfer { peer, timeout_now_sent: true });
            self.send(self.peers[peer].id, Body::TimeoutNow);
        }
    }

    pub(super) fn abort_transfer(&mut self) {
        self.transfer = None;
        self.cancel_election();
        self.set_leader(Some(self.config.id));
    }

    pub(super) fn become_leader(&mut self) {
        let last_index = self.log().last().index;
        for peer in &mut self.peers {
            peer.progress = Progress { sent_index: last_index, pipeline_start: last_index, ..Progress::default() };
        }
        self.cancel_election();
        self.set_role(Role::Leader);
        self.set_leader(Some(self.config.id));
        // Entries of earlier terms commit only together with one of this term (Raft, section 5.4.2).
        self.append(None);
    }

    fn append(&mut self, command: Option<Bytes>) {
        let entry = Entry { term: self.term(), command };
        self.write(Record::Entry { index: self.log().last().index + 1, entry });
    }

    /// Sends each follower the entries and the commit index that it was not sent yet.
    pub(super) fn replicate(&mut self) {
        for peer in 0..self.peers.len() {
            while self.can_send_entries(&self.peers[peer].progress) {
                self.send_next_batch(peer);
            }
            if self.peers[peer].progress.sent_commit_index < self.commit_index {
                self.send_entries(peer, Vec::new(), false);
            }
        }
    }

    fn can_send_entries(&self, progress: &Progress) -> bool {
        progress.sent_index < self.log().last().index
            && progress.sent_index - progress.pipeline_start < PIPELINE_BATCHES * self.config.batch_entries
    }

    fn send_next_batch(&mut self, peer: usize) {
        let progress = &mut self.peers[peer].progress;
        let log = &self.state.log;
        if let Some(snapshot) = log.snapshot().filter(|snapshot| snapshot.last.index > progress.sent_index).cloned() {
            progress.sent_index = snapshot.last.index;
            return self.send(self.peers[peer].id, Body::InstallSnapshot(snapshot));
        }
        let (mut entries, mut bytes) = (Vec::new(), 0);
        while let Some(entry) = log.entry(progress.sent_index + 1 + entries.len() as u64)
            && (entries.len() as u64) < self.config.batch_entries
            && bytes < BATCH_BYTES
        {
            bytes += entry.size();
            entries.push(entry.clone());
        }
        self.send_entries(peer, entries, false);
    }

    fn send_entries(&mut self, peer: usize, entries: Vec<Entry>, probe: bool) {
        let progress = &mut self.peers[peer].progress;
        // A follower with a full pipeline may be behind the snapshot. Such a follower is sent no entries.
        let previous = self.state.log.position(progress.sent_index).unwrap_or(self.state.log.base());
        progress.sent_index += entries.len() as u64;
        progress.sent_commit_index = self.commit_index;
        let (commit_index, round) = (self.commit_index, progress.round);
        self.send(self.peers[peer].id, Body::AppendEntries { previous, entries, commit_index, round, probe });
    }

    /// Requests a response. A follower that has missed entries rejects the probe, and the leader then resends them.
    pub(super) fn probe(&mut self, peer: usize) {
        self.peers[peer].progress.reported_commit_index = None;
        self.send_entries(peer, Vec::new(), true);
    }

    /// Probes the followers that are not known to be current. As in Ra, an idle group sends nothing.
    pub(super) fn probe_stale_followers(&mut self) {
        for peer in 0..self.peers.len() {
            let progress = &self.peers[peer].progress;
            let is_stale = progress.match_index < self.log().last().index
                || progress.reported_commit_index < Some(self.commit_index);
            if self.role == Role::Leader && is_stale {
                self.probe(peer);
            }
        }
    }

    pub(super) fn on_appended(&mut self, peer: usize, match_index: u64, commit_index: u64) {
        if self.role != Role::Leader || match_index > self.log().last().index {
            return;
        }
        let progress = &mut self.peers[peer].progress;
        progress.match_index = progress.match_index.max(match_index);
        progress.pipeline_start = progress.pipeline_start.max(match_index);
        progress.sent_index = progress.sent_index.max(match_index);
        progress.reported_commit_index = Some(commit_index);
        self.advance_commit_index();
        self.continue_transfer();
    }

    pub(super) fn on_rejected(&mut self, peer: usize, round: u64, resend_after: u64) {
        let resend_after = resend_after.min(self.log().last().index);
        let progress = &mut self.peers[peer].progress;
        if self.role == Role::Leader && round == progress.round {
            *progress = Progress {
                sent_index: resend_after,
                pipeline_start: resend_after,
                // The match index falls if the follower has lost its disk.
                match_index: progress.match_index.min(resend_after),
                round: round + 1,
                ..Progress::default()
            };
        }
    }

    /// Commits the highest entry of this term that a majority has fsynced.
    pub(super) fn advance_commit_index(&mut self) {
        let indexes = || self.peers.iter().map(|peer| peer.progress.match_index).chain([self.writes.durable_index]);
        let is_on_majority = |index: &u64| indexes().filter(|other| other >= index).count() >= self.majority();
        if let Some(index) = indexes().filter(is_on_majority).max()
            && self.log().contains(Position { term: self.term(), index })
        {
            self.commit(index);
        }
    }
}
