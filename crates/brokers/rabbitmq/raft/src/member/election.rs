//! Elects a leader. A follower has no periodic timeout: an election starts when the leader is reported or unknown.

use std::time::Duration;

use host::Time;

use super::{Member, Now, PeerStatus, Role};
use crate::{Body, MemberId, Position, Record};

/// Ra's randomised election timeouts, with its broadcast time of 100 ms.
#[derive(Clone, Copy)]
pub(super) enum Timeout {
    /// Up to 0.1 s.
    Shortest,
    /// 0.1 to 0.6 s.
    Short,
    /// 5 to 6 s: longer than the failure detector's poll interval, so that the next poll can withdraw a suspicion.
    Long,
}

impl Timeout {
    fn draw(self, random: u64, poll_interval: Duration) -> Duration {
        let (minimum, spread_ms) = match self {
            Timeout::Shortest => (Duration::ZERO, 100),
            Timeout::Short => (Duration::from_millis(100), 500),
            Timeout::Long => (poll_interval, 1000),
        };
        minimum + Duration::from_millis(1 + random % spread_ms)
    }
}

impl Member {
    /// Starts a pre-vote round now, unless this member is a candidate or the leader.
    ///
    /// The creator of a group calls this on the member that should lead first. If the other members do not exist yet, a
    /// further call repeats the requests; otherwise the next round starts after 5 to 6 s.
    pub fn start_election(&mut self, now: Now) {
        if matches!(self.role, Role::Follower | Role::Prospective) {
            self.become_prospective(now);
        }
    }

    /// Starts the election timer, unless it already expires sooner.
    pub(super) fn schedule_election(&mut self, timeout: Timeout, now: Now) {
        self.election_deadline =
            self.election_deadline.min(now.time + timeout.draw(now.random, self.config.poll_interval));
    }

    pub(super) fn cancel_election(&mut self) {
        self.election_deadline = Time::NEVER;
    }

    pub(super) fn on_election_timeout(&mut self, now: Now) {
        match self.role {
            Role::Follower | Role::Prospective => self.become_prospective(now),
            Role::Candidate => self.become_candidate(now),
            Role::Leader => self.abort_transfer(),
        }
    }

    pub(super) fn on_leader_status(&mut self, previous: PeerStatus, status: PeerStatus, now: Now) {
        match status {
            PeerStatus::Up if previous == PeerStatus::Suspected => self.cancel_election(),
            PeerStatus::Up => {}
            PeerStatus::Suspected => self.schedule_election(Timeout::Long, now),
            PeerStatus::Down | PeerStatus::Stopped => {
                self.set_leader(None);
                self.schedule_election(
                    if status == PeerStatus::Down { Timeout::Short } else { Timeout::Shortest },
                    now,
                );
            }
        }
    }

    pub(super) fn enter_term(&mut self, term: u64, voted_for: Option<MemberId>) {
        self.write(Record::Vote { term, voted_for });
        (self.match_index, self.reported_index) = (0, 0);
    }

    pub(super) fn become_follower(&mut self, now: Now) {
        if self.role != Role::Follower {
            self.cancel_election();
        }
        self.schedule_election(Timeout::Long, now);
        self.set_role(Role::Follower);
        self.set_leader(None);
    }

    fn become_prospective(&mut self, now: Now) {
        if self.role != Role::Prospective {
            self.set_role(Role::Prospective);
        }
        self.request_votes(Timeout::Long, now);
    }

    pub(super) fn become_candidate(&mut self, now: Now) {
        self.enter_term(self.term() + 1, Some(self.config.id));
        self.set_role(Role::Candidate);
        self.request_votes(Timeout::Short, now);
    }

    fn request_votes(&mut self, timeout: Timeout, now: Now) {
        self.set_leader(None);
        self.cancel_election();
        self.schedule_election(timeout, now);
        let request = Body::RequestVote { pre_vote: self.role == Role::Prospective, last: self.log().last() };
        for peer in 0..self.peers.len() {
            self.peers[peer].granted_vote = false;
            self.send(self.peers[peer].id, request.clone());
        }
        self.count_votes(now);
    }

    /// As in Ra, a follower grants a pre-vote even while its leader is alive, and only the leader objects.
    pub(super) fn on_pre_vote_request(&mut self, from: MemberId, last: Position, now: Now) {
        if self.role == Role::Leader {
            return (0..self.peers.len()).for_each(|peer| self.probe(peer));
        }
        let granted = last >= self.log().last();
        if !granted {
            // The sender cannot win, so this member runs unless it hears from a leader.
            self.schedule_election(Timeout::Long, now);
        }
        self.send(from, Body::Vote { pre_vote: true, granted });
    }

    pub(super) fn on_vote_request(&mut self, from: MemberId, last: Position) {
        let granted = last >= self.log().last() && self.state.voted_for.is_none_or(|candidate| candidate == from);
        if granted && self.state.voted_for.is_none() {
            self.write(Record::Vote { term: self.term(), voted_for: Some(from) });
        }
        self.send(from, Body::Vote { pre_vote: false, granted });
    }

    pub(super) fn on_vote_granted(&mut self, peer: usize, pre_vote: bool, now: Now) {
        if self.role == if pre_vote { Role::Prospective } else { Role::Candidate } {
            self.peers[peer].granted_vote = true;
            self.count_votes(now);
        }
    }

    pub(super) fn count_votes(&mut self, now: Now) {
        if 1 + self.peers.iter().filter(|peer| peer.granted_vote).count() < self.majority() {
            return;
        }
        if self.role == Role::Prospective {
            self.become_candidate(now);
        } else if self.writes.is_vote_durable() {
            self.become_leader();
        }
    }
}
