//! Accepts a leader's entries and snapshots, and reports them once they are fsynced.

use super::{Member, Now, Output, Role};
use crate::{Body, Entry, MemberId, Position, Record, Snapshot};

impl Member {
    /// Recognises the leader of the current term.
    pub(super) fn follow(&mut self, leader: MemberId, now: Now) {
        if self.role != Role::Follower {
            self.become_follower(now);
        }
        self.cancel_election();
        self.set_leader(Some(leader));
    }

    /// Returns false if the entries do not continue this log.
    ///
    /// Committed entries are neither compared nor replaced. They differ from the leader's only if a majority lost data.
    pub(super) fn append_entries(&mut self, previous: Position, entries: Vec<Entry>, leader_commit: u64) -> bool {
        if self.config.commits_unmatched_entries {
            self.commit(leader_commit.min(self.log().last().index));
        }
        if previous.index > self.commit_index && !self.log().contains(previous) {
            return false;
        }
        self.match_index = self.match_index.max(previous.index + entries.len() as u64);
        for (entry, index) in entries.into_iter().zip(previous.index + 1..) {
            if index <= self.commit_index || self.log().contains(Position { term: entry.term, index }) {
                continue;
            }
            if index <= self.log().last().index {
                self.writes.discard_after(index - 1);
            }
            self.write(Record::Entry { index, entry });
        }
        self.commit(leader_commit.min(self.match_index).min(self.log().last().index));
        true
    }

    pub(super) fn reject_entries(&mut self, leader: MemberId, previous: Position, round: u64) {
        let last_index = self.log().last().index;
        let resend_after = if previous.index > last_index { last_index } else { self.commit_index };
        self.send(leader, Body::Rejected { round, resend_after });
    }

    pub(super) fn install_snapshot(&mut self, snapshot: Snapshot) {
        let index = snapshot.last.index;
        self.match_index = self.match_index.max(index);
        if index <= self.commit_index || self.log().contains(snapshot.last) {
            return self.commit(index);
        }
        self.writes.discard_after(self.commit_index);
        (self.commit_index, self.applied_bytes) = (index, 0);
        self.write(Record::Snapshot(snapshot.clone()));
        self.outputs.push_back(Output::Restore(snapshot));
    }

    /// Sends the fsynced part of the matching log to the leader, if it has grown or the leader requires a response.
    pub(super) fn report_progress(&mut self, is_required: bool) {
        let Some(leader) = self.leader else { return };
        let match_index = self.match_index.min(self.writes.durable_index);
        if is_required || match_index > self.reported_index {
            self.reported_index = match_index;
            self.send(leader, Body::Appended { match_index, commit_index: self.commit_index });
        }
    }
}
