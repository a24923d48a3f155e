//! One replica of the quorum: its epoch, its vote and its role, and what each input makes of them.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::epoch_election::Tally;
use crate::leader_state::Leadership;
use crate::{End, Flaws, Timing};

/// The circumstances in which something reaches a replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Now {
    /// The time, by a clock that only this replica reads.
    pub time: Duration,
    /// Where its log ends.
    pub end: End,
    /// How long an election that begins now may take: drawn at random, so that two candidates seldom stand together again and again.
    pub patience: Duration,
}

/// What a replica must have on its disk before it answers: it may vote once in an epoch.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Stored {
    /// The latest epoch that it knows.
    pub epoch: i32,
    /// For whom it voted in that epoch.
    pub voted: Option<i32>,
    /// Who leads that epoch, if it knows.
    pub leader: Option<i32>,
}

/// A candidate asks for a vote.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Ballot {
    /// Who asks.
    pub candidate: i32,
    /// For which epoch. Who only asks whether it would be elected names the epoch that it is in.
    pub epoch: i32,
    /// Where its log ends.
    pub end: End,
    /// Whether it only asks (KIP-996).
    pub pre: bool,
}

/// What a replica says to a ballot, and what it knows itself.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Answer {
    /// Whether the vote is granted.
    pub granted: bool,
    /// The epoch of the replica that answers.
    pub epoch: i32,
    /// The leader of that epoch, if it is known.
    pub leader: Option<i32>,
}

/// What a replica does.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Role {
    /// It knows of no leader in its epoch.
    Unattached {
        /// When it wants to stand for election.
        until: Duration,
    },
    /// It fetches from this leader.
    Follower {
        /// The leader.
        leader: i32,
        /// When it doubts the leader, unless that answers before.
        until: Duration,
        /// Whether the leader has answered in this epoch.
        has_fetched: bool,
    },
    /// It asks whether it would be elected.
    Prospective {
        /// What the others said.
        tally: Tally,
        /// When it stops to ask.
        until: Duration,
        /// The leader that it doubts.
        leader: Option<i32>,
    },
    /// It stands for election.
    Candidate {
        /// What the others said.
        tally: Tally,
        /// When it begins again.
        until: Duration,
    },
    /// It leads.
    Leader(Leadership),
    /// It led, and does not any more.
    Resigned {
        /// When it takes part in the next epoch.
        until: Duration,
    },
}

/// Two replicas were named as the leader of one epoch. Only a voter that lost its disk, and with it its vote, makes that possible.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LeaderConflict {
    /// The epoch.
    pub epoch: i32,
    /// The leader that this replica knew.
    pub known: i32,
    /// The leader that a request or a response named.
    pub named: i32,
}

/// A replica of the metadata log: a voter, or an observer that only follows.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Replica {
    id: i32,
    voters: BTreeSet<i32>,
    timing: Timing,
    flaws: Flaws,
    epoch: i32,
    voted: Option<i32>,
    role: Role,
    /// The preferred successors of its last resignation.
    successors: Vec<i32>,
    conflict: Option<LeaderConflict>,
}

impl Replica {
    /// The replica `id` as it starts, with what it stored before. A leader that comes back does not lead any more: it does not know what
    /// it had promised.
    pub fn new(id: i32, voters: BTreeSet<i32>, timing: Timing, stored: Stored, now: Now) -> Replica {
        let epoch = stored.epoch.max(now.end.epoch);
        let stored = if epoch == stored.epoch { stored } else { Stored { epoch, ..Stored::default() } };
        let until = now.time + now.patience;
        let role = match stored.leader {
            Some(leader) if leader == id => Role::Resigned { until },
            Some(leader) => Role::Follower { leader, until: now.time + timing.fetch, has_fetched: false },
            None => Role::Unattached { until },
        };
        let mut replica = Replica {
            id,
            voters,
            timing,
            flaws: Flaws::default(),
            epoch,
            voted: stored.voted,
            role,
            successors: Vec::new(),
            conflict: None,
        };
        if replica.is_voter() && replica.voters.len() == 1 {
            replica.stand(now);
        }
        replica
    }

    /// Gives it flaws that Kafka once had.
    #[must_use]
    pub fn with_flaws(mut self, flaws: Flaws) -> Replica {
        self.flaws = flaws;
        self
    }

    /// Its latest epoch.
    pub fn epoch(&self) -> i32 {
        self.epoch
    }

    /// What it does.
    pub fn role(&self) -> &Role {
        &self.role
    }

    /// Whether it has a vote.
    pub fn is_voter(&self) -> bool {
        self.voters.contains(&self.id)
    }

    /// The leader of its epoch, as far as it knows.
    pub fn leader(&self) -> Option<i32> {
        match &self.role {
            Role::Follower { leader, .. } => Some(*leader),
            Role::Prospective { leader, .. } => *leader,
            Role::Leader(_) => Some(self.id),
            Role::Unattached { .. } | Role::Candidate { .. } | Role::Resigned { .. } => None,
        }
    }

    /// Whether its leader has answered lately. Who follows one that has not asks any voter who leads now.
    pub fn trusts_its_leader(&self, now: Duration) -> bool {
        matches!(self.role, Role::Follower { until, .. } if now < until)
    }

    /// Whether it leads.
    pub fn leads(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }

    /// What must be on the disk before it answers.
    pub fn stored(&self) -> Stored {
        let leader = match &self.role {
            // Who comes back must know that it led, lest it votes for another in its own epoch.
            Role::Resigned { .. } => Some(self.id),
            _ => self.leader(),
        };
        Stored { epoch: self.epoch, voted: self.voted, leader }
    }

    /// When it does something by itself, if nothing reaches it before.
    pub fn wakes_at(&self) -> Option<Duration> {
        match &self.role {
            Role::Leader(leadership) => leadership.wakes_at(self.flaws),
            _ if !self.is_voter() => None,
            Role::Unattached { until }
            | Role::Follower { until, .. }
            | Role::Prospective { until, .. }
            | Role::Candidate { until, .. }
            | Role::Resigned { until } => Some(*until),
        }
    }

    /// Time has passed.
    pub fn tick(&mut self, now: Now) {
        if self.wakes_at().is_none_or(|at| now.time < at) {
            return;
        }
        match &self.role {
            Role::Unattached { .. } | Role::Follower { .. } | Role::Candidate { .. } => self.ask(now),
            Role::Prospective { .. } => self.rest(now),
            Role::Leader(leadership) if leadership.is_alone(now.time, self.flaws) => self.resign(now),
            Role::Leader(_) => {}
            Role::Resigned { .. } => self.attach(self.epoch + 1, None, now),
        }
    }

    // ---- elections

    /// What it asks the other voters now, and whom: those that have not answered yet.
    pub fn ballot(&self, end: End) -> Option<(Ballot, Vec<i32>)> {
        let (tally, pre) = match &self.role {
            Role::Prospective { tally, .. } => (tally, true),
            Role::Candidate { tally, .. } => (tally, false),
            _ => return None,
        };
        let ballot = Ballot { candidate: self.id, epoch: self.epoch, end, pre };
        Some((ballot, self.voters.iter().copied().filter(|voter| !tally.has_answered(*voter)).collect()))
    }

    /// A candidate asks for its vote.
    pub fn vote(&mut self, ballot: &Ballot, now: Now) -> Answer {
        if ballot.epoch > self.epoch {
            self.attach(ballot.epoch, None, now);
        }
        let eligible = ballot.epoch == self.epoch && ballot.end >= now.end && self.is_voter();
        let granted = eligible && if ballot.pre { self.would_vote() } else { self.may_vote(ballot.candidate) };
        if granted && !ballot.pre && self.voted.is_none() {
            self.voted = Some(ballot.candidate);
            self.role = Role::Unattached { until: now.time + now.patience };
        }
        Answer { granted, epoch: self.epoch, leader: self.leader() }
    }

    fn may_vote(&self, candidate: i32) -> bool {
        let free = matches!(self.role, Role::Unattached { .. } | Role::Prospective { leader: None, .. });
        free && self.voted.is_none_or(|voted| voted == candidate)
    }

    /// Whether it has no leader that works, as far as it knows.
    fn would_vote(&self) -> bool {
        !matches!(self.role, Role::Leader(_) | Role::Follower { has_fetched: true, .. })
    }

    /// A voter has answered this ballot.
    pub fn answered(&mut self, voter: i32, ballot: &Ballot, answer: Answer, now: Now) {
        self.learn(answer.epoch, answer.leader, now);
        if ballot.epoch != self.epoch {
            return;
        }
        let voters = self.voters.len();
        match &mut self.role {
            Role::Prospective { tally, .. } if ballot.pre => {
                tally.count(voter, answer.granted);
                if tally.is_won(voters) {
                    self.stand(now);
                } else if tally.is_lost(voters) {
                    self.rest(now);
                }
            }
            Role::Candidate { tally, .. } if !ballot.pre => {
                tally.count(voter, answer.granted);
                if tally.is_won(voters) {
                    self.lead(now);
                }
            }
            _ => {}
        }
    }

    /// Asks whether it would be elected.
    fn ask(&mut self, now: Now) {
        let leader = self.leader();
        self.role = Role::Prospective { tally: Tally::of(self.id), until: now.time + now.patience, leader };
        if self.voters.len() == 1 {
            self.stand(now);
        }
    }

    /// It would not be elected: it waits, for the leader that it knew or for another.
    fn rest(&mut self, now: Now) {
        self.role = match self.leader() {
            Some(leader) => Role::Follower { leader, until: now.time + self.timing.fetch, has_fetched: false },
            None => Role::Unattached { until: now.time + now.patience },
        };
    }

    /// Stands for election in the next epoch.
    fn stand(&mut self, now: Now) {
        self.epoch += 1;
        self.voted = Some(self.id);
        self.role = Role::Candidate { tally: Tally::of(self.id), until: now.time + now.patience };
        if self.voters.len() == 1 {
            self.lead(now);
        }
    }

    fn lead(&mut self, now: Now) {
        let patience = self.timing.fetch + self.timing.fetch / 2;
        self.role = Role::Leader(Leadership::new(self.id, &self.voters, now.end.offset, now.time, patience));
    }

    /// It belongs to this epoch now.
    fn attach(&mut self, epoch: i32, leader: Option<i32>, now: Now) {
        assert!(epoch >= self.epoch, "an epoch never goes back: {epoch} after {}", self.epoch);
        if epoch > self.epoch {
            self.voted = None;
        }
        self.epoch = epoch;
        self.role = match leader {
            Some(leader) => Role::Follower { leader, until: now.time + self.timing.fetch, has_fetched: false },
            None => Role::Unattached { until: now.time + now.patience },
        };
    }

    /// Another replica says which epoch it is, and who leads it. Returns whether this replica knows of a later one.
    /// A second leader of the current epoch is not followed, and is reported by [`Replica::conflict`].
    pub fn learn(&mut self, epoch: i32, leader: Option<i32>, now: Now) -> bool {
        if epoch < self.epoch {
            return true;
        }
        // A leader that has resigned is still named by others.
        let leader = leader.filter(|leader| *leader != self.id);
        if epoch > self.epoch {
            self.attach(epoch, leader, now);
        } else if let Some(leader) = leader {
            match self.leader() {
                None => self.attach(epoch, Some(leader), now),
                Some(known) if known != leader => self.conflict = Some(LeaderConflict { epoch, known, named: leader }),
                Some(_) => {}
            }
        }
        false
    }

    /// The conflict that this replica has seen, if any. Kafka's process exits at one.
    pub fn conflict(&self) -> Option<LeaderConflict> {
        self.conflict
    }

    // ---- replication

    /// The leader has answered its fetch.
    pub fn fetched(&mut self, now: Duration) {
        if let Role::Follower { until, has_fetched, .. } = &mut self.role {
            (*until, *has_fetched) = (now + self.timing.fetch, true);
        }
    }

    /// A leader learns how far a replica's log reaches, its own included: that counts once it is on the disk. Returns whether more is
    /// committed now.
    pub fn reached(&mut self, replica: i32, end: i64, now: Duration) -> bool {
        let patience = self.timing.fetch + self.timing.fetch / 2;
        match &mut self.role {
            Role::Leader(leadership) => leadership.reached(replica, end, now, patience),
            _ => false,
        }
    }

    /// Up to where all is committed, as its leader knows; none if it does not lead, or nothing of its epoch is committed yet.
    pub fn committed(&self) -> Option<i64> {
        match &self.role {
            Role::Leader(leadership) => leadership.committed(),
            _ => None,
        }
    }

    /// The voters that a leader has to announce its epoch to now.
    pub fn announce(&mut self, now: Duration) -> Vec<i32> {
        match &mut self.role {
            Role::Leader(leadership) => leadership.announce(now, self.timing.fetch / 2),
            _ => Vec::new(),
        }
    }

    /// A voter has answered the announcement of `epoch`.
    pub fn acknowledged(&mut self, voter: i32, epoch: i32) {
        if let Role::Leader(leadership) = &mut self.role
            && epoch == self.epoch
        {
            leadership.attach(voter);
        }
    }

    /// Its leader has resigned: it may stand for election after `wait`.
    pub fn abandoned(&mut self, epoch: i32, wait: Duration, now: Now) {
        if epoch == self.epoch
            && let Role::Follower { until, .. } = &mut self.role
        {
            *until = now.time + wait;
        }
    }

    /// Gives up the leadership, if this replica leads.
    pub fn resign(&mut self, now: Now) {
        if let Role::Leader(leadership) = &self.role {
            self.successors = leadership.successors();
            self.role = Role::Resigned { until: now.time + now.patience };
        }
    }

    /// The preferred successors for EndQuorumEpoch, while this replica is resigned. A leader that was restarted prefers none.
    pub fn resignation(&self) -> Option<&[i32]> {
        matches!(self.role, Role::Resigned { .. }).then_some(&self.successors)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(milliseconds: u64, offset: i64) -> Now {
        let end = End { epoch: i32::from(offset > 0), offset };
        Now { time: Duration::from_millis(milliseconds), end, patience: Duration::from_millis(1_500) }
    }

    fn replica(id: i32, stored: Stored) -> Replica {
        let timing = Timing { fetch: Duration::from_millis(2_000) };
        Replica::new(id, BTreeSet::from([1, 2, 3]), timing, stored, at(0, 10))
    }

    fn follower(id: i32, has_fetched: bool) -> Replica {
        let mut replica = replica(id, Stored { epoch: 4, voted: None, leader: Some(3) });
        if has_fetched {
            replica.fetched(Duration::ZERO);
        }
        replica
    }

    /// Answers of `other` to what `asks` wants now.
    fn exchange(asks: &mut Replica, other: &mut Replica, now: Now) -> Answer {
        let (ballot, _) = asks.ballot(now.end).expect("it wants votes");
        let answer = other.vote(&ballot, now);
        asks.answered(other.id, &ballot, answer, now);
        answer
    }

    #[test]
    fn a_replica_whose_leader_is_silent_is_elected_by_another_that_hears_nothing_either() {
        let (mut one, mut two) = (follower(1, true), follower(2, true));
        one.tick(at(2_000, 10));
        assert!(!exchange(&mut one, &mut two, at(2_000, 10)).granted, "its leader has answered it");
        assert_eq!(one.epoch(), 4, "a replica that only asks disturbs nothing");
        two.tick(at(2_010, 10));
        assert!(exchange(&mut two, &mut one, at(2_010, 10)).granted);
        assert!(exchange(&mut two, &mut one, at(2_010, 10)).granted);
        assert!(two.leads());
        assert_eq!((two.epoch(), one.epoch(), one.stored().voted), (5, 5, Some(2)));
    }

    #[test]
    fn two_candidates_of_one_epoch_wait_out_their_patience_and_ask_again() {
        let (mut one, mut two) = (follower(1, true), follower(2, true));
        let now = at(2_000, 10);
        one.tick(now);
        two.tick(now);
        let (first, _) = one.ballot(now.end).unwrap();
        let (second, _) = two.ballot(now.end).unwrap();
        let (by_two, by_one) = (two.vote(&first, now), one.vote(&second, now));
        one.answered(2, &first, by_two, now);
        two.answered(1, &second, by_one, now);
        assert!(!exchange(&mut one, &mut two, now).granted && !exchange(&mut two, &mut one, now).granted);
        assert_eq!((one.epoch(), two.epoch()), (5, 5));
        one.tick(at(3_500, 10));
        assert!(exchange(&mut one, &mut two, at(3_500, 10)).granted);
        assert!(exchange(&mut one, &mut two, at(3_500, 10)).granted);
        assert!(one.leads() && one.epoch() == 6);
    }

    #[test]
    fn a_vote_goes_to_one_candidate_of_an_epoch_whose_log_is_not_behind() {
        let mut voter = replica(1, Stored { epoch: 4, voted: None, leader: None });
        let ballot = |candidate, epoch, offset| Ballot { candidate, epoch, end: End { epoch: 1, offset }, pre: false };
        assert!(!voter.vote(&ballot(2, 5, 9), at(1, 10)).granted, "its log is shorter");
        assert!(voter.vote(&ballot(3, 5, 10), at(1, 10)).granted);
        assert!(voter.vote(&ballot(3, 5, 10), at(1, 10)).granted, "the answer may have been lost");
        assert!(!voter.vote(&ballot(2, 5, 99), at(1, 10)).granted);
        let again = Replica::new(1, voter.voters.clone(), voter.timing, voter.stored(), at(0, 10));
        assert_eq!(again.stored().voted, Some(3), "a restart frees no vote");
        let refused = voter.vote(&ballot(2, 4, 99), at(1, 10));
        assert_eq!((refused.granted, refused.epoch), (false, 5));
    }

    #[test]
    fn a_leader_that_comes_back_leads_no_more_and_begins_the_next_epoch() {
        let mut back = replica(3, Stored { epoch: 4, voted: Some(3), leader: Some(3) });
        assert_eq!((back.leader(), back.epoch()), (None, 4));
        back.tick(at(1_500, 10));
        assert_eq!((back.role(), back.epoch()), (&Role::Unattached { until: Duration::from_millis(3_000) }, 5));
    }

    #[test]
    fn an_observer_follows_and_never_votes_or_stands() {
        let mut observer = replica(9, Stored::default());
        assert_eq!(observer.wakes_at(), None);
        observer.learn(7, Some(2), at(5, 0));
        assert_eq!((observer.leader(), observer.epoch()), (Some(2), 7));
        let ballot = Ballot { candidate: 1, epoch: 8, end: End { epoch: 7, offset: 99 }, pre: false };
        assert!(!observer.vote(&ballot, at(6, 0)).granted);
    }

    #[test]
    fn with_flaws_an_isolated_leader_stays_and_the_only_voter_resigns() {
        let timing = Timing { fetch: Duration::from_secs(2) };
        let lone = Replica::new(1, BTreeSet::from([1]), timing, Stored::default(), at(0, 0));
        let mut lone = lone.with_flaws(Flaws { lone_voter_resigns: true, ..Flaws::default() });
        lone.tick(at(3_000, 1));
        assert!(!lone.leads());
        let mut isolated = follower(1, true).with_flaws(Flaws { isolated_leader_stays: true, ..Flaws::default() });
        isolated.lead(at(0, 10));
        isolated.tick(at(60_000, 10));
        assert!(isolated.leads());
    }

    #[test]
    fn a_leader_that_resigns_prefers_the_voter_with_the_longest_log() {
        let mut leader = follower(1, true);
        leader.lead(at(0, 10));
        leader.reached(2, 8, Duration::ZERO);
        leader.reached(3, 10, Duration::ZERO);
        assert_eq!(leader.resignation(), None);
        leader.tick(at(3_000, 10));
        assert_eq!(leader.resignation(), Some(&[3, 2][..]));
    }

    #[test]
    fn a_second_leader_of_one_epoch_is_a_conflict() {
        let mut replica = follower(1, true);
        replica.learn(4, Some(3), at(1, 10));
        assert_eq!(replica.conflict(), None);
        replica.learn(4, Some(2), at(1, 10));
        assert_eq!(replica.conflict(), Some(LeaderConflict { epoch: 4, known: 3, named: 2 }));
    }

    #[test]
    fn the_only_voter_leads_at_once() {
        let timing = Timing { fetch: Duration::from_secs(2) };
        let mut alone = Replica::new(1, BTreeSet::from([1]), timing, Stored::default(), at(0, 0));
        assert!(alone.leads() && alone.epoch() == 1);
        assert!(alone.reached(1, 1, Duration::ZERO));
        assert_eq!(alone.committed(), Some(1));
    }
}
