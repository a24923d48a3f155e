//! Tracks which of a member's writes are fsynced, holds back messages until its vote is, and compacts the log.

use std::collections::VecDeque;

use bytes::Bytes;

use super::{Member, Now, Output, Role};
use crate::{Body, MemberId, Message, Record, Snapshot};

/// A snapshot is due after this many bytes of commands, however few entries they are.
const SNAPSHOT_BYTES: usize = 32 << 20;

/// The progress of a member's writes.
#[derive(Debug, Default)]
pub(super) struct Writes {
    /// The sequence number of the latest write.
    issued: u64,
    /// The sequence number and the last log index of each write that is not fsynced yet.
    pending: VecDeque<(u64, u64)>,
    /// The sequence number of the latest term or vote, until that is fsynced.
    pending_vote: Option<u64>,
    /// The messages that wait for `pending_vote`.
    held: Vec<Output>,
    /// The last index up to which the log on disk equals the log in memory.
    pub durable_index: u64,
}

impl Writes {
    pub fn new(durable_index: u64) -> Writes {
        Writes { durable_index, ..Writes::default() }
    }

    pub fn is_vote_durable(&self) -> bool {
        self.pending_vote.is_none()
    }

    /// Stops counting earlier writes for the entries after `index`, which are being replaced.
    pub fn discard_after(&mut self, index: u64) {
        self.durable_index = self.durable_index.min(index);
        for (_, last_index) in &mut self.pending {
            *last_index = index.min(*last_index);
        }
    }
}

impl Member {
    /// Handles the fsync of all writes up to `sequence`.
    pub fn on_written(&mut self, sequence: u64, now: Now) {
        let writes = &mut self.writes;
        assert!(sequence <= writes.issued, "only a write of this member can be fsynced");
        while let Some((_, last_index)) = writes.pending.pop_front_if(|(pending, _)| *pending <= sequence) {
            writes.durable_index = last_index;
        }
        if writes.pending_vote.take_if(|pending| *pending <= sequence).is_some() {
            self.outputs.extend(writes.held.drain(..));
        }
        match self.role {
            Role::Follower => self.report_progress(false),
            Role::Prospective => {}
            Role::Candidate => self.count_votes(now),
            Role::Leader => self.advance_commit_index(),
        }
    }

    /// Returns whether [`Member::compact`] is due. The applied commands must outweigh the last snapshot, so that the
    /// cost of snapshots stays proportional to the traffic when the state is large.
    pub fn needs_snapshot(&self) -> bool {
        let entries = self.commit_index - self.log().base().index;
        let snapshot_bytes = self.log().snapshot().map_or(0, |snapshot| snapshot.data.len());
        (entries >= self.config.snapshot_interval || self.applied_bytes >= SNAPSHOT_BYTES)
            && self.applied_bytes >= snapshot_bytes
    }

    /// Replaces the entries up to `index` with `data`, the state after that entry. Does nothing if the current snapshot
    /// includes the entry.
    ///
    /// # Panics
    /// If the entry is not committed.
    pub fn compact(&mut self, index: u64, data: Bytes) {
        assert!(index <= self.commit_index, "a snapshot includes only committed entries");
        if index > self.log().base().index {
            let last = self.log().position(index).expect("a committed entry after the snapshot is in the log");
            self.applied_bytes = 0;
            self.write(Record::Snapshot(Snapshot { last, data }));
        }
    }

    /// Changes the state in memory, and requests the same change on disk.
    pub(super) fn write(&mut self, record: Record) {
        self.state.apply(record.clone()).expect("a member's record fits its log");
        let writes = &mut self.writes;
        writes.issued += 1;
        writes.pending.push_back((writes.issued, self.state.log.last().index));
        if matches!(record, Record::Vote { .. }) {
            writes.pending_vote = Some(writes.issued);
        }
        self.outputs.push_back(Output::Write { sequence: writes.issued, record });
    }

    /// Sends a message once the term and the vote are fsynced, because a restart must not take them back.
    pub(super) fn send(&mut self, to: MemberId, body: Body) {
        let output = Output::Send { to, message: Message { term: self.term(), body } };
        if self.writes.is_vote_durable() {
            self.outputs.push_back(output);
        } else {
            self.writes.held.push(output);
        }
    }
}
