//! Fast leader election: members exchange votes until a quorum agrees on the member with the most recent history.
//!
//! A vote names a candidate and its history. A member adopts the best vote it receives, and round numbers separate the
//! votes of different elections. A member that already follows or leads replies with its own vote, so that a late
//! member joins the current leader instead of forcing a new election.

use sorted::{Map, Set};
use trace::EventId;

use crate::Nanos;
use crate::types::Zxid;

/// How long a member waits for a better vote once a quorum agrees.
pub const FINALIZE_WAIT: Nanos = 200_000_000;
const MIN_RESEND_INTERVAL: Nanos = 200_000_000;
const MAX_RESEND_INTERVAL: Nanos = 1_600_000_000;

/// A vote for a candidate. Votes are ordered by epoch, then zxid, then id, and the greatest wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Vote {
    /// The candidate's current epoch.
    pub epoch: u32,
    /// The last zxid in the candidate's log.
    pub zxid: Zxid,
    /// The candidate's id.
    pub leader: u32,
}

/// The role of a notification's sender, as in ZooKeeper's `QuorumPeer.ServerState`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ServerState {
    /// The sender is taking part in an election.
    Looking,
    /// The sender follows the leader that its vote names.
    Following,
    /// The sender is the leader.
    Leading,
}

/// The election message, which carries a member's current vote.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Notification {
    /// The sender's id.
    pub from: u32,
    /// The sender's role.
    pub standing: ServerState,
    /// The sender's election round (ZooKeeper's `electionEpoch`).
    pub round: u64,
    /// The sender's current vote.
    pub vote: Vote,
}

/// The action that the caller must take after an input.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// No action is needed.
    Nothing,
    /// Send this member's vote to all other members.
    Broadcast,
    /// Send this member's vote to the member with the given id.
    Reply(u32),
    /// The election is over, with the given leader and deciding event. Broadcast the vote too, because other members
    /// may need it to reach a quorum.
    Decided(u32, EventId),
}

/// One member's election state. The last vote is kept while the member follows or leads.
pub struct Election {
    me: u32,
    members: Set<u32>,
    round: u64,
    /// This member's vote for itself, with which each round starts.
    initial_vote: Vote,
    vote: Vote,
    votes: Map<u32, Vote>,
    out_of_election: Map<u32, Notification>,
    finalize_at: Option<Nanos>,
    resend_at: Nanos,
    resend_interval: Nanos,
    cause: EventId,
}

impl Election {
    /// Creates the state of member `me`, before its first election.
    pub fn new(me: u32, members: Set<u32>) -> Election {
        assert!(members.contains(&me), "a member is one of the members");
        let vote = Vote { epoch: 0, zxid: Zxid::ZERO, leader: me };
        Election {
            me,
            members,
            round: 0,
            initial_vote: vote,
            vote,
            votes: Map::new(),
            out_of_election: Map::new(),
            finalize_at: None,
            resend_at: 0,
            resend_interval: MIN_RESEND_INTERVAL,
            cause: EventId::ROOT,
        }
    }

    fn is_quorum(&self, count: usize) -> bool {
        count > self.members.len() / 2
    }

    /// Starts a new round, in which this member votes for itself.
    pub fn start(&mut self, now: Nanos, cause: EventId, epoch: u32, zxid: Zxid) -> Outcome {
        self.round += 1;
        self.initial_vote = Vote { epoch, zxid, leader: self.me };
        self.vote = self.initial_vote;
        self.votes = Map::from([(self.me, self.vote)]);
        self.out_of_election.clear();
        self.finalize_at = None;
        self.resend_interval = MIN_RESEND_INTERVAL;
        self.resend_at = now + self.resend_interval;
        self.cause = cause;
        match self.check_quorum(now) {
            Outcome::Nothing => Outcome::Broadcast,
            decided => decided,
        }
    }

    /// The message that carries this member's current vote.
    pub fn notification(&self, standing: ServerState) -> Notification {
        Notification { from: self.me, standing, round: self.round, vote: self.vote }
    }

    /// Handles a notification that arrives while this member is looking.
    pub fn receive(&mut self, now: Nanos, cause: EventId, notification: Notification) -> Outcome {
        if !self.members.contains(&notification.from) || !self.members.contains(&notification.vote.leader) {
            return Outcome::Nothing;
        }
        match notification.standing {
            ServerState::Looking => self.handle_looking_notification(now, cause, notification),
            ServerState::Following | ServerState::Leading => {
                self.handle_out_of_election_notification(cause, notification)
            }
        }
    }

    fn handle_looking_notification(&mut self, now: Nanos, cause: EventId, notification: Notification) -> Outcome {
        if notification.round < self.round {
            return Outcome::Reply(notification.from);
        }
        let mut changed = false;
        if notification.round > self.round {
            self.round = notification.round;
            self.votes.clear();
            self.vote = self.initial_vote;
            self.finalize_at = None;
            changed = true;
        }
        if notification.vote > self.vote {
            self.vote = notification.vote;
            self.finalize_at = None;
            changed = true;
        }
        self.votes.insert(self.me, self.vote);
        self.votes.insert(notification.from, notification.vote);
        self.cause = cause;
        match self.check_quorum(now) {
            Outcome::Nothing if changed => Outcome::Broadcast,
            outcome => outcome,
        }
    }

    /// Decides at once if the vote is unanimous. With only a quorum, starts the [`FINALIZE_WAIT`] timer.
    fn check_quorum(&mut self, now: Nanos) -> Outcome {
        let matching_votes = self.votes.values().filter(|vote| **vote == self.vote).count();
        if matching_votes == self.members.len() {
            return Outcome::Decided(self.vote.leader, self.cause);
        }
        self.finalize_at =
            if self.is_quorum(matching_votes) { Some(self.finalize_at.unwrap_or(now + FINALIZE_WAIT)) } else { None };
        Outcome::Nothing
    }

    fn handle_out_of_election_notification(&mut self, cause: EventId, notification: Notification) -> Outcome {
        let leader = notification.vote.leader;
        self.out_of_election.insert(notification.from, notification);
        // The leader itself must confirm, or this member could follow a leader that has already stepped down.
        let confirmed = if leader == self.me {
            notification.round == self.round
        } else {
            self.out_of_election.get(&leader).is_some_and(|stored| stored.standing == ServerState::Leading)
        };
        let mut same_round: Set<u32> =
            self.votes.iter().filter(|(_, vote)| vote.leader == leader).map(|(from, _)| *from).collect();
        // Ignore rounds here: a leader and a follower that joined it late may report different ones.
        let votes_for_leader = |stored: &&Notification| stored.vote.leader == leader;
        let supporters: Set<u32> =
            self.out_of_election.values().filter(votes_for_leader).map(|stored| stored.from).collect();
        same_round.extend(&supporters);
        let has_quorum =
            self.is_quorum(supporters.len()) || (notification.round == self.round && self.is_quorum(same_round.len()));
        if !confirmed || !has_quorum {
            return Outcome::Nothing;
        }
        self.round = notification.round;
        self.vote = notification.vote;
        Outcome::Decided(leader, cause)
    }

    /// The time at which [`Election::tick`] must next be called.
    pub fn deadline(&self) -> Nanos {
        self.finalize_at.map_or(self.resend_at, |at| at.min(self.resend_at))
    }

    /// Handles the finalize and resend timers while looking.
    pub fn tick(&mut self, now: Nanos) -> Outcome {
        if self.finalize_at.is_some_and(|at| at <= now) {
            return Outcome::Decided(self.vote.leader, self.cause);
        }
        if self.resend_at > now {
            return Outcome::Nothing;
        }
        self.resend_interval = (self.resend_interval * 2).min(MAX_RESEND_INTERVAL);
        self.resend_at = now + self.resend_interval;
        Outcome::Broadcast
    }

    /// The event that started the round, or delivered the last counted vote.
    pub fn cause(&self) -> EventId {
        self.cause
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn looking_election(members: u32) -> Election {
        let mut election = Election::new(1, (1..=members).collect());
        election.start(0, EventId::ROOT, 3, Zxid::new(3, 5));
        election
    }

    fn notification_from(from: u32, standing: ServerState, round: u64, vote: (u32, Zxid, u32)) -> Notification {
        Notification { from, standing, round, vote: Vote { epoch: vote.0, zxid: vote.1, leader: vote.2 } }
    }

    const OWN_VOTE: (u32, Zxid, u32) = (3, Zxid(3 << 32 | 5), 1);

    #[test]
    fn a_single_member_decides_at_once() {
        let mut election = Election::new(1, [1].into());
        assert_eq!(election.start(0, EventId::ROOT, 0, Zxid::ZERO), Outcome::Decided(1, EventId::ROOT));
    }

    #[test]
    fn votes_are_ordered_by_epoch_then_zxid_then_id() {
        let vote = |epoch, zxid, leader| Vote { epoch, zxid, leader };
        assert!(vote(2, Zxid::new(1, 1), 1) > vote(1, Zxid::new(1, 9), 3));
        assert!(vote(2, Zxid::new(1, 9), 1) > vote(2, Zxid::new(1, 1), 3));
        assert!(vote(2, Zxid::new(1, 1), 3) > vote(2, Zxid::new(1, 1), 1));
    }

    #[test]
    fn a_better_vote_is_adopted_and_a_quorum_decides_after_finalize_wait() {
        let mut election = looking_election(3);
        let better = (3, Zxid::new(3, 6), 2);
        assert_eq!(
            election.receive(10, EventId(1), notification_from(2, ServerState::Looking, 1, better)),
            Outcome::Broadcast
        );
        assert_eq!(election.tick(10 + FINALIZE_WAIT - 1), Outcome::Broadcast, "not yet decided");
        assert_eq!(election.tick(10 + FINALIZE_WAIT), Outcome::Decided(2, EventId(1)));
    }

    #[test]
    fn a_unanimous_vote_decides_without_finalize_wait() {
        let mut election = looking_election(3);
        election.receive(0, EventId(1), notification_from(2, ServerState::Looking, 1, OWN_VOTE));
        assert_eq!(
            election.receive(0, EventId(2), notification_from(3, ServerState::Looking, 1, OWN_VOTE)),
            Outcome::Decided(1, EventId(2))
        );
    }

    #[test]
    fn a_vote_from_an_older_round_gets_a_reply_and_is_not_counted() {
        let mut election = looking_election(3);
        election.start(0, EventId::ROOT, 3, Zxid::new(3, 5));
        assert_eq!(
            election.receive(0, EventId(1), notification_from(2, ServerState::Looking, 1, OWN_VOTE)),
            Outcome::Reply(2)
        );
        assert_eq!(election.tick(FINALIZE_WAIT + 1), Outcome::Broadcast, "no quorum");
    }

    #[test]
    fn a_worse_vote_from_a_newer_round_updates_only_the_round() {
        let mut election = looking_election(3);
        let worse = (2, Zxid::new(2, 1), 2);
        assert_eq!(
            election.receive(0, EventId(1), notification_from(2, ServerState::Looking, 4, worse)),
            Outcome::Broadcast
        );
        let sent = election.notification(ServerState::Looking);
        assert_eq!((sent.round, sent.vote.leader), (4, 1));
    }

    #[test]
    fn a_late_member_joins_a_leader_that_a_quorum_confirms() {
        let mut election = looking_election(3);
        let vote = (2, Zxid::new(2, 1), 2);
        assert_eq!(
            election.receive(0, EventId(1), notification_from(3, ServerState::Following, 9, vote)),
            Outcome::Nothing
        );
        assert_eq!(
            election.receive(0, EventId(2), notification_from(2, ServerState::Leading, 9, vote)),
            Outcome::Decided(2, EventId(2))
        );
    }

    #[test]
    fn a_late_member_joins_when_leader_and_follower_report_different_rounds() {
        let mut election = looking_election(3);
        let vote = (3, Zxid::new(3, 5), 2);
        election.receive(0, EventId(1), notification_from(2, ServerState::Leading, 1, vote));
        let joined = election.receive(0, EventId(2), notification_from(3, ServerState::Following, 2, vote));
        assert_eq!(joined, Outcome::Decided(2, EventId(2)));
    }

    #[test]
    fn a_leader_is_not_joined_until_it_confirms_that_it_leads() {
        let mut election = looking_election(5);
        let vote = (2, Zxid::new(2, 1), 2);
        for from in [3, 4, 5] {
            assert_eq!(
                election.receive(0, EventId(1), notification_from(from, ServerState::Following, 9, vote)),
                Outcome::Nothing
            );
        }
    }
}
