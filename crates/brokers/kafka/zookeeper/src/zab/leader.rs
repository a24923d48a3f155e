//! The leader's side of Zab, from its election until it steps down.

use bytes::Bytes;
use sorted::{Map, Set};
use trace::{EventId, ZabRole};

use super::{Effect, Entry, LinkId, Message, State, SyncMode, Zab};
use crate::Nanos;
use crate::types::Zxid;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Phase {
    /// Waiting for `FollowerInfo` and then `AckEpoch` from a quorum.
    Discovery,
    /// Waiting for a quorum to acknowledge `NewLeader`.
    Synchronization,
    /// The epoch is established.
    Broadcast,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum LearnerProgress {
    /// The follower has sent `FollowerInfo`.
    Registered,
    /// The follower has accepted the epoch.
    Accepted,
    /// The follower receives the log, and all proposals from now on.
    Synchronizing,
    /// The follower has acknowledged `NewLeader`, so its acks count towards a quorum.
    Synchronized,
    /// The follower was sent `UpToDate` and serves clients.
    Serving,
}

/// The leader's state for one follower (ZooKeeper's `LearnerHandler`).
struct Learner {
    member: u32,
    accepted_epoch: u32,
    progress: LearnerProgress,
    /// The last zxid in the follower's log before synchronization.
    last: Zxid,
    acked: Zxid,
    /// The time since which the leader has been waiting for an ack, if it is waiting.
    ack_pending_since: Option<Nanos>,
    connected_at: Nanos,
    last_heard: Nanos,
    /// The last event of the link, used as the cause of a timeout.
    cause: EventId,
}

pub(super) struct Leader {
    phase: Phase,
    /// The new epoch, or 0 until a quorum has sent `FollowerInfo`.
    epoch: u32,
    started: Nanos,
    pub(super) next_tick: Nanos,
    half_ticks: u64,
    learners: Map<LinkId, Learner>,
    /// Members that accepted the epoch, also over links that have broken since.
    accepted: Set<u32>,
    /// The last event that concerned discovery or a lost follower.
    cause: EventId,
}

impl Leader {
    pub(super) fn links(&self) -> Vec<LinkId> {
        self.learners.keys().copied().collect()
    }

    pub(super) fn remove(&mut self, cause: EventId, link: LinkId) {
        if self.learners.remove(&link).is_some() {
            self.cause = cause;
        }
    }

    pub(super) fn on_sent(&mut self, link: LinkId, event: EventId) {
        if let Some(learner) = self.learners.get_mut(&link) {
            learner.cause = learner.cause.max(event);
        }
    }

    fn links_where(&self, condition: impl Fn(&Learner) -> bool) -> Vec<LinkId> {
        self.learners.iter().filter(|(_, learner)| condition(learner)).map(|(link, _)| *link).collect()
    }
}

impl Zab {
    pub(super) fn become_leader(&mut self, now: Nanos, cause: EventId) {
        self.state = State::Leading(Leader {
            phase: Phase::Discovery,
            epoch: 0,
            started: now,
            next_tick: now + self.config.tick / 2,
            half_ticks: 0,
            learners: Map::new(),
            accepted: Set::new(),
            cause,
        });
        self.maybe_propose_epoch(now, cause);
    }

    fn leader(&mut self) -> &mut Leader {
        match &mut self.state {
            State::Leading(leader) => leader,
            State::Looking | State::Following(_) => panic!("only called while leading"),
        }
    }

    pub(super) fn handle_message_as_leader(&mut self, now: Nanos, cause: EventId, link: LinkId, message: Message) {
        if let Message::FollowerInfo { member, accepted_epoch } = message {
            return self.handle_follower_info(now, cause, link, member, accepted_epoch);
        }
        let Some(learner) = self.leader().learners.get_mut(&link) else {
            return self.push_effect(cause, Effect::Close(link));
        };
        learner.last_heard = now;
        learner.cause = cause;
        let (member, progress) = (learner.member, learner.progress);
        match (progress, message) {
            (LearnerProgress::Registered, Message::AckEpoch { current_epoch, last }) => {
                learner.progress = LearnerProgress::Accepted;
                learner.last = last;
                self.handle_ack_epoch(now, cause, link, current_epoch);
            }
            (LearnerProgress::Synchronizing, Message::Ack { zxid }) => {
                learner.progress = LearnerProgress::Synchronized;
                learner.acked = zxid;
                learner.ack_pending_since = None;
                self.handle_new_leader_ack(now, cause, link);
            }
            (LearnerProgress::Synchronized | LearnerProgress::Serving, Message::Ack { zxid }) => {
                learner.acked = learner.acked.max(zxid);
                let last = self.history.last();
                let learner = self.leader().learners.get_mut(&link).expect("looked up above");
                learner.ack_pending_since = (learner.acked < last).then_some(now);
                self.advance_commit(now, cause);
            }
            (LearnerProgress::Serving, message @ (Message::Ping { .. } | Message::Request { .. })) => {
                self.push_effect(cause, Effect::FromFollower(link, member, message));
            }
            (LearnerProgress::Serving, message @ (Message::Revalidate { .. } | Message::Sync { .. })) => {
                self.push_effect(cause, Effect::FromFollower(link, member, message));
            }
            (_, Message::Ping { .. }) => {}
            // The follower violated the protocol.
            _ => self.drop_learner(cause, link),
        }
    }

    fn drop_learner(&mut self, cause: EventId, link: LinkId) {
        self.leader().remove(cause, link);
        self.push_effect(cause, Effect::Close(link));
    }

    fn handle_follower_info(&mut self, now: Nanos, cause: EventId, link: LinkId, member: u32, accepted: u32) {
        if member == self.config.me || !self.config.members.contains(&member) {
            return self.push_effect(cause, Effect::Close(link));
        }
        let epoch = self.leader().epoch;
        if epoch != 0 && accepted > epoch {
            // The follower accepted a higher epoch in a failed discovery and cannot go back. It can only rejoin in a
            // new epoch.
            return self.become_looking(now, cause);
        }
        for old in self.leader().links_where(|learner| learner.member == member) {
            self.drop_learner(cause, old);
        }
        let learner = Learner {
            member,
            accepted_epoch: accepted,
            progress: LearnerProgress::Registered,
            last: Zxid::ZERO,
            acked: Zxid::ZERO,
            ack_pending_since: None,
            connected_at: now,
            last_heard: now,
            cause,
        };
        let leader = self.leader();
        leader.cause = cause;
        leader.learners.insert(link, learner);
        if epoch != 0 {
            self.push_effect(cause, Effect::Send(link, Message::LeaderInfo { epoch }));
        } else {
            self.maybe_propose_epoch(now, cause);
        }
    }

    /// Discovery, step 1: once a quorum has registered, proposes an epoch higher than any that it has accepted.
    fn maybe_propose_epoch(&mut self, now: Nanos, cause: EventId) {
        let (quorum, own_epoch, me) = (self.quorum(), self.accepted_epoch, self.config.me);
        let leader = self.leader();
        if leader.learners.len() + 1 < quorum {
            return;
        }
        let highest = leader.learners.values().map(|learner| learner.accepted_epoch).max().unwrap_or(0).max(own_epoch);
        let epoch = highest + 1;
        leader.epoch = epoch;
        leader.accepted.insert(me);
        let links = leader.links();
        // Persist first: this member must never accept the same epoch from another leader.
        self.accepted_epoch = epoch;
        self.push_effect(cause, Effect::AcceptEpoch(epoch));
        for link in links {
            self.push_effect(cause, Effect::Send(link, Message::LeaderInfo { epoch }));
        }
        self.maybe_begin_synchronization(now, cause);
    }

    fn handle_ack_epoch(&mut self, now: Nanos, cause: EventId, link: LinkId, current_epoch: Option<u32>) {
        if self.leader().phase != Phase::Discovery {
            return self.synchronize(now, cause, link);
        }
        let Some(current_epoch) = current_epoch else { return };
        let learner = &self.leader().learners[&link];
        let (member, last) = (learner.member, learner.last);
        if (current_epoch, last) > (self.current_epoch, self.history.last()) {
            // The follower has a more recent history, whose extra entries may be committed.
            return self.become_looking(now, cause);
        }
        self.leader().cause = cause;
        self.leader().accepted.insert(member);
        self.maybe_begin_synchronization(now, cause);
    }

    /// Discovery, step 2: starts synchronization once a quorum has accepted the epoch and none of it has a more recent
    /// history.
    fn maybe_begin_synchronization(&mut self, now: Nanos, cause: EventId) {
        let quorum = self.quorum();
        let leader = self.leader();
        if leader.accepted.len() < quorum {
            return;
        }
        leader.phase = Phase::Synchronization;
        let epoch = leader.epoch;
        self.flush(cause);
        self.enter_epoch(cause, epoch);
        for link in self.leader().links_where(|learner| learner.progress == LearnerProgress::Accepted) {
            self.synchronize(now, cause, link);
        }
        self.maybe_establish_epoch(now, cause);
    }

    fn synchronize(&mut self, now: Nanos, cause: EventId, link: LinkId) {
        let epoch = self.leader().epoch;
        let learner = self.leader().learners.get_mut(&link).expect("only called for learners");
        learner.progress = LearnerProgress::Synchronizing;
        learner.ack_pending_since = Some(now);
        let from = learner.last;
        let start = match self.history.sync_mode(from) {
            SyncMode::Diff => {
                self.push_effect(cause, Effect::Send(link, Message::Diff));
                from
            }
            SyncMode::Trunc(to) => {
                self.push_effect(cause, Effect::Send(link, Message::Trunc { to }));
                to
            }
            SyncMode::Snap => {
                self.push_effect(cause, Effect::SendSnapshot(link));
                self.delivered
            }
        };
        let entries: Vec<Entry> = self.history.after(start).cloned().collect();
        for Entry { zxid, payload } in entries {
            self.push_effect(cause, Effect::Send(link, Message::Proposal { zxid, payload }));
        }
        self.push_effect(cause, Effect::Send(link, Message::NewLeader { epoch }));
    }

    fn handle_new_leader_ack(&mut self, now: Nanos, cause: EventId, link: LinkId) {
        match self.leader().phase {
            Phase::Discovery => panic!("nobody is synchronized before the epoch is accepted"),
            Phase::Synchronization => self.maybe_establish_epoch(now, cause),
            Phase::Broadcast => {
                self.send_up_to_date(cause, link);
                self.advance_commit(now, cause);
            }
        }
    }

    /// Once a quorum has the leader's log, commits all of it and starts the broadcast phase.
    fn maybe_establish_epoch(&mut self, now: Nanos, cause: EventId) {
        let (quorum, half_tick) = (self.quorum(), self.config.tick / 2);
        let leader = self.leader();
        let synchronized = leader.links_where(|learner| learner.progress == LearnerProgress::Synchronized);
        if synchronized.len() + 1 < quorum {
            return;
        }
        leader.phase = Phase::Broadcast;
        leader.next_tick = now + half_tick;
        let epoch = leader.epoch;
        self.start_serving(cause, ZabRole::Leading, epoch, self.history.last());
        for link in synchronized {
            self.send_up_to_date(cause, link);
        }
    }

    fn send_up_to_date(&mut self, cause: EventId, link: LinkId) {
        let committed = self.delivered;
        self.leader().learners.get_mut(&link).expect("only called for learners").progress = LearnerProgress::Serving;
        self.push_effect(cause, Effect::Send(link, Message::UpToDate { committed }));
    }

    /// Proposes a transaction. Returns `None` if this member does not lead an established epoch.
    pub fn propose(&mut self, now: Nanos, cause: EventId, payload: Bytes) -> Option<Zxid> {
        let last = self.history.last();
        let State::Leading(leader) = &mut self.state else { return None };
        if leader.phase != Phase::Broadcast {
            return None;
        }
        let counter = if last.epoch() == leader.epoch { last.counter() } else { 0 };
        let Some(counter) = counter.checked_add(1) else {
            // The zxid counter has overflowed. An election starts a new epoch, which resets it.
            self.become_looking(now, cause);
            return None;
        };
        let zxid = Zxid::new(leader.epoch, counter);
        let receives_proposals = |learner: &Learner| learner.progress >= LearnerProgress::Synchronizing;
        let links = leader.links_where(receives_proposals);
        for learner in leader.learners.values_mut().filter(|learner| receives_proposals(learner)) {
            learner.ack_pending_since.get_or_insert(now);
        }
        self.push_effect(cause, Effect::Proposed(zxid));
        self.append(cause, Entry { zxid, payload: payload.clone() });
        for link in links {
            self.push_effect(cause, Effect::Send(link, Message::Proposal { zxid, payload: payload.clone() }));
        }
        Some(zxid)
    }

    /// The last transaction proposed or inherited.
    pub fn last_proposed(&self) -> Zxid {
        self.history.last()
    }

    /// Commits the entries that are durable on a quorum. The leader's own log counts as one ack.
    pub(super) fn advance_commit(&mut self, _now: Nanos, cause: EventId) {
        let (quorum, synced, delivered) = (self.quorum(), self.synced, self.delivered);
        let leader = self.leader();
        if leader.phase != Phase::Broadcast {
            return;
        }
        let synchronized = leader.learners.values().filter(|learner| learner.progress >= LearnerProgress::Synchronized);
        let mut acked: Vec<Zxid> = synchronized.map(|learner| learner.acked).chain([synced]).collect();
        acked.sort_unstable_by(|a, b| b.cmp(a));
        let Some(commit) = acked.get(quorum - 1).copied().filter(|commit| *commit > delivered) else { return };
        let links = leader.links_where(|learner| learner.progress == LearnerProgress::Serving);
        self.deliver_up_to(cause, commit);
        for link in links {
            self.push_effect(cause, Effect::Send(link, Message::Commit { zxid: commit }));
        }
    }

    pub(super) fn tick_leader(&mut self, now: Nanos) {
        if now < self.leader().next_tick {
            return;
        }
        let (half_tick, quorum) = (self.config.tick / 2, self.quorum());
        let init_timeout = self.config.tick * Nanos::from(self.config.init_limit);
        let sync_timeout = self.config.tick * Nanos::from(self.config.sync_limit);
        let leader = self.leader();
        leader.next_tick = now + half_tick;
        leader.half_ticks += 1;
        let full_tick = leader.half_ticks.is_multiple_of(2);
        let timed_out = leader.links_where(|learner| {
            let serving = learner.progress == LearnerProgress::Serving;
            let has_elapsed = |since: Nanos, limit: Nanos| now.saturating_sub(since) >= limit;
            let ack_overdue = learner.ack_pending_since.is_some_and(|since| has_elapsed(since, sync_timeout));
            if serving {
                has_elapsed(learner.last_heard, sync_timeout) || ack_overdue
            } else {
                has_elapsed(learner.connected_at, init_timeout)
            }
        });
        for link in timed_out {
            let cause = self.leader().learners[&link].cause;
            self.drop_learner(cause, link);
        }
        let leader = self.leader();
        let cause = leader.cause;
        let serving = leader.links_where(|learner| learner.progress == LearnerProgress::Serving).len() + 1;
        let must_step_down = match leader.phase {
            Phase::Broadcast => full_tick && serving < quorum,
            Phase::Discovery | Phase::Synchronization => now.saturating_sub(leader.started) >= init_timeout,
        };
        if must_step_down {
            return self.become_looking(now, cause);
        }
        let ping_targets: Vec<(LinkId, EventId)> = leader
            .learners
            .iter()
            .filter(|(_, learner)| learner.progress >= LearnerProgress::Synchronizing)
            .map(|(link, learner)| (*link, learner.cause))
            .collect();
        for (link, cause) in ping_targets {
            self.push_effect(cause, Effect::Send(link, Message::Ping { sessions: Vec::new() }));
        }
    }
}
