//! Defines the messages between the members of a group, and their encoding.

use crate::codec::{DecodeError, Reader, Writer};
use crate::{Entry, Position, Snapshot};

/// A message between two members. The transport adds the group and the sender.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Message {
    /// The sender's current term.
    pub term: u64,
    /// The request or response.
    pub body: Body,
}

/// The content of a [`Message`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Body {
    /// Requests a vote.
    RequestVote {
        /// Whether this is a pre-vote, which raises no term and binds no voter.
        pre_vote: bool,
        /// The end of the sender's log.
        last: Position,
    },
    /// Responds to [`Body::RequestVote`].
    Vote {
        /// The request's flag.
        pre_vote: bool,
        /// Whether the sender votes for the receiver.
        granted: bool,
    },
    /// Replicates entries and the commit index.
    AppendEntries {
        /// The position before the first of `entries`.
        previous: Position,
        /// Consecutive entries; possibly none.
        entries: Vec<Entry>,
        /// The leader's commit index.
        commit_index: u64,
        /// The number of rejections by this follower that the leader has acted on in its term.
        round: u64,
        /// Whether the follower must respond even if it has no progress to report.
        probe: bool,
    },
    /// Replaces entries that the leader has compacted.
    InstallSnapshot(Snapshot),
    /// Reports a follower's progress.
    Appended {
        /// The last index up to which the follower's log is fsynced and equals the leader's.
        match_index: u64,
        /// The follower's commit index.
        commit_index: u64,
    },
    /// Rejects a [`Body::AppendEntries`] whose `previous` is not in the follower's log, or any request of an old term.
    Rejected {
        /// The request's round. The leader acts only on the first rejection of a round.
        round: u64,
        /// The index after which the leader should resend.
        resend_after: u64,
    },
    /// Makes the receiver start an election at once, to transfer the leadership.
    TimeoutNow,
}

impl Message {
    /// Appends the message to `writer`.
    pub fn encode<'w>(&self, writer: &'w mut Writer) -> &'w mut Writer {
        writer.u64(self.term);
        match &self.body {
            Body::RequestVote { pre_vote, last } => last.encode(writer.u8(0).bool(*pre_vote)),
            Body::Vote { pre_vote, granted } => writer.u8(1).bool(*pre_vote).bool(*granted),
            Body::AppendEntries { previous, entries, commit_index, round, probe } => {
                previous.encode(writer.u8(2)).list(entries.iter(), |writer, entry| entry.encode(writer));
                writer.u64(*commit_index).u64(*round).bool(*probe)
            }
            Body::InstallSnapshot(snapshot) => snapshot.encode(writer.u8(3)),
            Body::Appended { match_index, commit_index } => writer.u8(4).u64(*match_index).u64(*commit_index),
            Body::Rejected { round, resend_after } => writer.u8(5).u64(*round).u64(*resend_after),
            Body::TimeoutNow => writer.u8(6),
        }
    }

    /// Reads one message.
    pub fn decode(reader: &mut Reader) -> Result<Message, DecodeError> {
        let term = reader.counter()?;
        let body = match reader.u8()? {
            0 => Body::RequestVote { pre_vote: reader.bool()?, last: Position::decode(reader)? },
            1 => Body::Vote { pre_vote: reader.bool()?, granted: reader.bool()? },
            2 => Body::AppendEntries {
                previous: Position::decode(reader)?,
                entries: reader.list(Entry::decode)?,
                commit_index: reader.counter()?,
                round: reader.counter()?,
                probe: reader.bool()?,
            },
            3 => Body::InstallSnapshot(Snapshot::decode(reader)?),
            4 => Body::Appended { match_index: reader.counter()?, commit_index: reader.counter()? },
            5 => Body::Rejected { round: reader.counter()?, resend_after: reader.counter()? },
            6 => Body::TimeoutNow,
            _ => return Err(DecodeError::Invalid("type of a Raft message")),
        };
        Ok(Message { term, body })
    }
}
