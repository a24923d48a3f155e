//! Runs one member of a Raft group without I/O. The node passes in messages, timeouts, completed fsyncs and the status
//! of peers, and carries out the outputs in order. Sections refer to the extended Raft paper (Ongaro and Ousterhout).
//!
//! # Algorithm
//!
//! A follower whose election timer expires requests pre-votes in its current term (`become_prospective`). With a
//! majority it raises the term and requests votes (`become_candidate`). With a majority of those it appends a noop and
//! leads (`count_votes`, `become_leader`). A message of a later term makes any member a follower (`on_message`).
//!
//! The leader appends commands (`propose`), and pushes batches to each follower without waiting for responses or for
//! its own fsync (`replicate`). A follower accepts a batch that continues its log, replaces conflicting entries
//! (`append_entries`), and reports how far its log matches (`report_progress`). After a rejection the leader resends
//! from the follower's last index or commit index (`reject_entries`, `on_rejected`). Entries that the leader has
//! compacted are sent as a snapshot (`send_next_batch`, `install_snapshot`). The leader commits
//! (`advance_commit_index`), and followers learn the commit index from its next AppendEntries.
//!
//! # Invariants
//!
//! 1. A member votes for at most one candidate in a term (`on_vote_request`). Until its term and vote are fsynced, it
//!    sends nothing (`send`) and does not become the leader (`count_votes`). So a term has at most one leader.
//! 2. A leader only appends to its log, and a follower checks the position before each batch (`append_entries`). So two
//!    logs that have an entry with the same index and term are equal up to that entry (section 5.3).
//! 3. A member counts towards a majority only with entries that it has fsynced (`report_progress`, `on_written`). The
//!    fsync of a replaced entry does not count for its replacement (`discard_after`).
//! 4. A leader commits by counting replicas only for an entry of its own term (`advance_commit_index`), and a member
//!    votes only for a log that is at least as up to date as its own (`on_vote_request`). So a leader has all entries
//!    that were committed in earlier terms (section 5.4).
//! 5. A follower commits only entries that are known to match the leader's (`append_entries`). So no two members apply
//!    different entries at one index.
//! 6. The commit index of a running member never falls, and each applied entry follows the previous entry or snapshot
//!    (`commit`, `install_snapshot`). The index is not stored, so a restarted member applies the entries after its
//!    snapshot again.
//! 7. A snapshot includes only committed entries (`compact`).
//!
//! The conclusions of 1, 2, 4 and 5 assume that no member loses fsynced data, and that the flaw `raft-log-divergence`,
//! which commits before the logs are compared, is off. A follower neither compares nor replaces its committed entries,
//! so it goes on running if they differ from the leader's, and 6 holds even then.
//!
//! # Differences from the paper
//!
//! - As in Ra, an idle leader sends no heartbeats. At each tick it probes only the followers that are not known to be
//!   current (`probe_stale_followers`).
//! - So a follower has no periodic timeout, and each AppendEntries or snapshot from the leader cancels its timer
//!   (`follow`). The timer starts when the node reports the leader as suspected, down or stopped (`on_leader_status`),
//!   and when the member starts, learns of a later term or refuses a pre-vote.
//! - The paper has no pre-votes. As in Ra, a follower grants one even while its leader is alive, and the leader objects
//!   by probing all followers (`on_pre_vote_request`).
//! - A leader can hand its role to a follower, which then skips the pre-vote (`transfer_leadership`).
//! - A rejection can lower a follower's match index, so that a follower with an empty disk catches up (`on_rejected`).
//!
//! # Differences from Ra
//!
//! - The members of a group are fixed, a snapshot is one message, and entries stay in memory until they are compacted.
//! - A member with an empty log starts an election after 5 to 6 s without a leader; in Ra it waits indefinitely.
//! - A transfer of the leadership waits until the successor has fsynced the whole log (`continue_transfer`).

mod election;
mod follower;
mod leader;
mod storage;
mod types;

use std::collections::VecDeque;

use host::Time;

use self::election::Timeout;
use self::leader::{Progress, Transfer};
use self::storage::Writes;
pub use self::types::{Config, NotLeader, Now, Output, PeerStatus, Role};
use crate::{Body, DurableState, Log, MemberId, Message};

/// Another member of the group.
#[derive(Debug)]
struct Peer {
    id: MemberId,
    status: PeerStatus,
    /// Whether the peer granted its vote in this member's current election or pre-vote round.
    granted_vote: bool,
    /// Valid while this member leads.
    progress: Progress,
}

/// One member of a Raft group.
///
/// After one or more inputs, call [`Member::next_output`] until it returns `None`, and call [`Member::on_timer`] at
/// [`Member::deadline`]. Proposals between two such rounds share their messages.
#[derive(Debug)]
pub struct Member {
    config: Config,
    /// Includes the changes that are not fsynced yet.
    state: DurableState,
    writes: Writes,
    peers: Vec<Peer>,
    role: Role,
    leader: Option<MemberId>,
    /// Entries are applied as soon as they are committed, so this is also the last applied index.
    commit_index: u64,
    /// The bytes of the commands that were applied since the last snapshot.
    applied_bytes: usize,
    /// The last index up to which this log is known to equal that of the current term's leader.
    match_index: u64,
    /// The highest match index that was reported to the current term's leader.
    reported_index: u64,
    transfer: Option<Transfer>,
    /// The start of the next election; at a leader, the time at which it gives up a transfer.
    election_deadline: Time,
    next_tick: Time,
    outputs: VecDeque<Output>,
}

impl Member {
    /// Creates a follower from its fsynced state, and assumes that all peers are up.
    ///
    /// # Panics
    /// If `config.members` does not contain `config.id`.
    pub fn new(config: Config, state: DurableState, now: Now) -> Member {
        assert!(config.members.contains(&config.id), "a member belongs to its group");
        let peer = |&id| Peer { id, status: PeerStatus::Up, granted_vote: false, progress: Progress::default() };
        let mut member = Member {
            peers: config.members.iter().filter(|id| **id != config.id).map(peer).collect(),
            writes: Writes::new(state.log.last().index),
            role: Role::Follower,
            leader: None,
            commit_index: state.log.base().index,
            applied_bytes: 0,
            match_index: 0,
            reported_index: 0,
            transfer: None,
            election_deadline: Time::NEVER,
            next_tick: now.time + config.tick_interval,
            outputs: state.log.snapshot().cloned().map(Output::Restore).into_iter().collect(),
            config,
            state,
        };
        // A new member leaves time for `start_election` on the member that was chosen as the first leader.
        member.schedule_election(if member.log().last().index == 0 { Timeout::Long } else { Timeout::Short }, now);
        member.set_role(Role::Follower);
        member
    }

    /// The member's settings.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// The current role.
    pub fn role(&self) -> Role {
        self.role
    }

    /// The current term.
    pub fn term(&self) -> u64 {
        self.state.term
    }

    /// The member that accepts commands, as far as this member knows.
    pub fn leader(&self) -> Option<MemberId> {
        self.leader
    }

    /// The highest index that this member knows to be committed.
    pub fn commit_index(&self) -> u64 {
        self.commit_index
    }

    /// The log, including entries that are not fsynced yet.
    pub fn log(&self) -> &Log {
        &self.state.log
    }

    /// The time of the next call of [`Member::on_timer`]. Any input may change it.
    pub fn deadline(&self) -> Time {
        self.election_deadline.min(self.next_tick)
    }

    /// Takes the next action. Inputs are allowed between two calls.
    pub fn next_output(&mut self) -> Option<Output> {
        if self.outputs.is_empty() && self.role == Role::Leader {
            self.replicate();
        }
        self.outputs.pop_front()
    }

    /// Handles the timeouts that have expired. An early call does nothing.
    pub fn on_timer(&mut self, now: Now) {
        if now.time >= self.election_deadline {
            self.on_election_timeout(now);
        }
        if now.time >= self.next_tick {
            self.next_tick = now.time + self.config.tick_interval;
            self.probe_stale_followers();
            // A late message of a failed leader cancels the election, and the failure is not reported twice.
            if self.peers.iter().any(|peer| Some(peer.id) == self.leader && peer.status != PeerStatus::Up) {
                self.schedule_election(Timeout::Long, now);
            }
        }
    }

    /// Handles a change of a peer's status. Nodes outside the group are ignored.
    pub fn on_peer_status(&mut self, id: MemberId, status: PeerStatus, now: Now) {
        let Some(peer) = self.peer_index(id) else { return };
        let previous = std::mem::replace(&mut self.peers[peer].status, status);
        if self.role == Role::Leader && status == PeerStatus::Up {
            self.probe(peer);
        } else if self.leader == Some(id) {
            self.on_leader_status(previous, status, now);
        }
    }

    /// Handles a message. Senders outside the group are ignored.
    pub fn on_message(&mut self, from: MemberId, message: Message, now: Now) {
        let Some(peer) = self.peer_index(from) else { return };
        if message.term < self.term() {
            return self.reject_old_term(from, &message.body);
        }
        if message.term > self.term() {
            self.enter_term(message.term, None);
            self.become_follower(now);
        }
        match message.body {
            Body::RequestVote { pre_vote: true, last } => self.on_pre_vote_request(from, last, now),
            Body::RequestVote { pre_vote: false, last } => self.on_vote_request(from, last),
            Body::Vote { pre_vote, granted: true } => self.on_vote_granted(peer, pre_vote, now),
            Body::AppendEntries { previous, entries, commit_index, round, probe } => {
                self.follow(from, now);
                if self.append_entries(previous, entries, commit_index) {
                    self.report_progress(probe);
                } else {
                    self.reject_entries(from, previous, round);
                }
            }
            Body::InstallSnapshot(snapshot) => {
                self.follow(from, now);
                self.install_snapshot(snapshot);
                self.report_progress(true);
            }
            Body::Appended { match_index, commit_index } => self.on_appended(peer, match_index, commit_index),
            Body::Rejected { round, resend_after } => self.on_rejected(peer, round, resend_after),
            Body::TimeoutNow => self.become_candidate(now),
            Body::Vote { granted: false, .. } => {}
        }
    }

    /// Responds to a request of an earlier term, so that its sender learns the current one.
    fn reject_old_term(&mut self, to: MemberId, request: &Body) {
        match *request {
            Body::RequestVote { pre_vote, .. } => self.send(to, Body::Vote { pre_vote, granted: false }),
            // The sender may lead the current term by now. No leader reaches this round, so it will not resend.
            Body::AppendEntries { .. } | Body::InstallSnapshot(_) => {
                self.send(to, Body::Rejected { round: u64::MAX >> 1, resend_after: 0 });
            }
            Body::Vote { .. } | Body::Appended { .. } | Body::Rejected { .. } | Body::TimeoutNow => {}
        }
    }

    fn peer_index(&self, id: MemberId) -> Option<usize> {
        self.peers.iter().position(|peer| peer.id == id)
    }

    fn majority(&self) -> usize {
        let members = self.peers.len() + 1;
        members / 2 + 1
    }

    fn set_role(&mut self, role: Role) {
        self.role = role;
        self.transfer = None;
        self.outputs.push_back(Output::RoleChanged { role, term: self.term(), last: self.log().last() });
    }

    fn set_leader(&mut self, leader: Option<MemberId>) {
        if std::mem::replace(&mut self.leader, leader) != leader {
            self.outputs.push_back(Output::LeaderChanged(leader));
        }
    }

    /// Raises the commit index to `index`, and applies the entries up to there.
    fn commit(&mut self, index: u64) {
        while self.commit_index < index {
            self.commit_index += 1;
            let entry = self.log().entry(self.commit_index).expect("a committed entry is in the log").clone();
            self.applied_bytes += entry.size();
            self.outputs.push_back(Output::Apply { index: self.commit_index, entry });
        }
    }
}
