//! Tracks the roles and the progress of the members of a Raft group.

use sorted::Map;
use trace::{EventId, Name, QuorumRole};

/// A member is in sync if it has applied the entries that are at least this old. Under load it is always a little behind.
const MAX_LAG_NS: u64 = 1_000_000_000;

/// The Raft group of a quorum queue or of the metadata store.
#[derive(Clone, Debug)]
pub struct RaftGroup {
    /// The queue's name, or the name of the metadata store.
    pub name: Name,
    /// The running members.
    pub members: Map<Name, RaftMember>,
    /// The highest term that had a leader.
    pub term: u64,
    /// The highest index that any member has applied.
    pub applied: u64,
    /// Two samples of `applied` with their times, at least [`MAX_LAG_NS`] apart, the older first.
    samples: [(u64, u64); 2],
    applied_at: u64,
}

/// One member of a Raft group.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RaftMember {
    /// The member's role.
    pub role: QuorumRole,
    /// The member's current term.
    pub term: u64,
    /// The index of the last entry that the member has applied since it started.
    pub applied: u64,
    /// The last `RaftRoleChanged`.
    pub event: EventId,
}

impl RaftGroup {
    pub(crate) fn new(name: Name) -> RaftGroup {
        RaftGroup { name, members: Map::new(), term: 0, applied: 0, samples: [(0, 0); 2], applied_at: 0 }
    }

    /// The leader of the highest term, if it still runs and leads.
    pub fn leader(&self) -> Option<Name> {
        let leads = |member: &RaftMember| member.role == QuorumRole::Leader && member.term == self.term;
        self.members.iter().find(|(_, member)| leads(member)).map(|(node, _)| *node)
    }

    /// Whether the member runs, and is at most about a second behind at `now`.
    pub fn is_in_sync(&self, node: Name, now: u64) -> bool {
        let is_old = |at: u64| now.saturating_sub(at) >= MAX_LAG_NS;
        let samples = self.samples.into_iter().chain([(self.applied_at, self.applied)]);
        let due = samples.filter(|(at, _)| is_old(*at)).map(|(_, index)| index).max().unwrap_or(0);
        self.members.get(&node).is_some_and(|member| member.applied >= due)
    }

    pub(super) fn set_role(&mut self, node: Name, role: QuorumRole, term: u64, event: EventId) {
        let member = self.member(node);
        *member = RaftMember { role, term, event, ..*member };
        if role == QuorumRole::Leader {
            self.term = self.term.max(term);
        }
    }

    pub(super) fn set_applied(&mut self, node: Name, index: u64, at: u64) {
        self.member(node).applied = index;
        if index > self.applied {
            if at.saturating_sub(self.samples[1].0) >= MAX_LAG_NS {
                self.samples = [self.samples[1], (self.applied_at, self.applied)];
            }
            (self.applied, self.applied_at) = (index, at);
        }
    }

    fn member(&mut self, node: Name) -> &mut RaftMember {
        let new = RaftMember { role: QuorumRole::Follower, term: 0, applied: 0, event: EventId::ROOT };
        self.members.entry(node).or_insert(new)
    }
}
