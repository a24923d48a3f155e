//! The follower's side of Zab: registers with the leader, synchronizes its log, then appends, acknowledges and delivers
//! proposals.

use trace::{EventId, ZabRole};

use super::{Config, Effect, Entry, LinkId, Message, State, Zab};
use crate::Nanos;
use crate::types::Zxid;

/// How long a follower retries while the leader is unreachable or does not yet know that it was elected.
const CONNECT_TIMEOUT: Nanos = 5_000_000_000;
const CONNECT_BACKOFF: Nanos = 200_000_000;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Phase {
    /// A connection attempt is in progress.
    Connecting,
    /// Backing off until this time.
    Waiting(Nanos),
    /// `FollowerInfo` was sent.
    Discovery,
    /// `AckEpoch` was sent.
    Synchronization,
    /// `NewLeader` was acknowledged, so all entries received before it are durable.
    Synchronized,
    /// The epoch is established.
    Broadcast,
}

pub(super) struct Follower {
    leader: u32,
    pub(super) link: Option<LinkId>,
    attempt: u64,
    phase: Phase,
    epoch: u32,
    started: Nanos,
    last_heard: Nanos,
    /// The last event of the link or connection attempt, used as the cause of a timeout.
    cause: EventId,
    acked: Zxid,
}

impl Follower {
    fn timeout_at(&self, config: &Config) -> Nanos {
        match self.phase {
            Phase::Connecting | Phase::Waiting(_) => self.started + CONNECT_TIMEOUT,
            Phase::Discovery | Phase::Synchronization | Phase::Synchronized => {
                self.started + config.tick * Nanos::from(config.init_limit)
            }
            Phase::Broadcast => self.last_heard + config.tick * Nanos::from(config.sync_limit),
        }
    }

    pub(super) fn on_sent(&mut self, link: LinkId, event: EventId) {
        if self.link == Some(link) {
            self.cause = self.cause.max(event);
        }
    }

    pub(super) fn deadline(&self, config: &Config) -> Nanos {
        let limit = self.timeout_at(config);
        if let Phase::Waiting(at) = self.phase { at.min(limit) } else { limit }
    }
}

impl Zab {
    pub(super) fn become_follower(&mut self, now: Nanos, cause: EventId, leader: u32) {
        self.attempts += 1;
        self.state = State::Following(Follower {
            leader,
            link: None,
            attempt: self.attempts,
            phase: Phase::Connecting,
            epoch: 0,
            started: now,
            last_heard: now,
            cause,
            acked: Zxid::ZERO,
        });
        self.push_effect(cause, Effect::Connect(leader, self.attempts));
    }

    fn follower(&mut self) -> &mut Follower {
        match &mut self.state {
            State::Following(follower) => follower,
            State::Looking | State::Leading(_) => panic!("only called while following"),
        }
    }

    /// Handles a successful connection to the leader by sending `FollowerInfo`.
    pub fn on_connected(&mut self, now: Nanos, cause: EventId, attempt: u64, link: LinkId) {
        let (member, accepted_epoch) = (self.config.me, self.accepted_epoch);
        match &mut self.state {
            State::Following(follower) if follower.attempt == attempt && follower.phase == Phase::Connecting => {
                follower.link = Some(link);
                follower.phase = Phase::Discovery;
                follower.last_heard = now;
                self.push_effect(cause, Effect::Send(link, Message::FollowerInfo { member, accepted_epoch }));
            }
            _ => self.push_effect(cause, Effect::Close(link)),
        }
    }

    /// Handles a failed connection to the leader by scheduling a retry.
    pub fn on_connect_failed(&mut self, now: Nanos, cause: EventId, attempt: u64) {
        if let State::Following(follower) = &mut self.state
            && follower.attempt == attempt
            && follower.phase == Phase::Connecting
        {
            follower.phase = Phase::Waiting(now + CONNECT_BACKOFF);
            follower.cause = cause;
        }
    }

    pub(super) fn on_leader_link_closed(&mut self, now: Nanos, cause: EventId) {
        let follower = self.follower();
        follower.link = None;
        // A leader that does not yet know that it was elected closes the link, so retry soon.
        if follower.phase == Phase::Discovery && now < follower.started + CONNECT_TIMEOUT {
            follower.phase = Phase::Waiting(now + CONNECT_BACKOFF);
            follower.cause = cause;
        } else {
            self.become_looking(now, cause);
        }
    }

    pub(super) fn tick_follower(&mut self, now: Nanos) {
        let config = self.config.clone();
        let attempt = self.attempts + 1;
        let follower = self.follower();
        let (leader, cause) = (follower.leader, follower.cause);
        if now >= follower.timeout_at(&config) {
            return self.become_looking(now, cause);
        }
        if let Phase::Waiting(at) = follower.phase
            && at <= now
        {
            follower.phase = Phase::Connecting;
            follower.attempt = attempt;
            self.attempts = attempt;
            self.push_effect(cause, Effect::Connect(leader, attempt));
        }
    }

    pub(super) fn handle_message_as_follower(&mut self, now: Nanos, cause: EventId, link: LinkId, message: Message) {
        let follower = self.follower();
        follower.last_heard = now;
        follower.cause = cause;
        let phase = follower.phase;
        match (phase, message) {
            (Phase::Discovery, Message::LeaderInfo { epoch }) => self.handle_leader_info(now, cause, link, epoch),
            (Phase::Synchronization, Message::Diff) => {}
            (Phase::Synchronization, Message::Trunc { to }) => self.truncate(cause, to),
            (Phase::Synchronization, Message::Snap { zxid, state }) => {
                self.history = super::History::new(zxid, []);
                (self.delivered, self.synced) = (zxid, zxid);
                self.push_effect(cause, Effect::InstallSnapshot(zxid, state));
            }
            (Phase::Synchronization, Message::NewLeader { epoch }) => self.handle_new_leader(now, cause, link, epoch),
            (Phase::Synchronization | Phase::Synchronized | Phase::Broadcast, Message::Proposal { zxid, payload }) => {
                self.append(cause, Entry { zxid, payload })
            }
            (Phase::Synchronized, Message::UpToDate { committed }) => {
                self.follower().phase = Phase::Broadcast;
                let epoch = self.follower().epoch;
                self.start_serving(cause, ZabRole::Following, epoch, committed);
            }
            (Phase::Broadcast, Message::Commit { zxid }) => self.deliver_up_to(cause, zxid),
            (_, message @ Message::Ping { .. }) => self.push_effect(cause, Effect::FromLeader(message)),
            (Phase::Broadcast, message @ (Message::Revalidate { .. } | Message::Sync { .. })) => {
                self.push_effect(cause, Effect::FromLeader(message));
            }
            // The leader violated the protocol.
            _ => self.become_looking(now, cause),
        }
    }

    fn handle_leader_info(&mut self, now: Nanos, cause: EventId, link: LinkId, epoch: u32) {
        if epoch < self.accepted_epoch {
            return self.become_looking(now, cause);
        }
        let is_new_epoch = epoch > self.accepted_epoch;
        if is_new_epoch {
            self.accepted_epoch = epoch;
            self.push_effect(cause, Effect::AcceptEpoch(epoch));
        }
        let follower = self.follower();
        follower.epoch = epoch;
        follower.phase = Phase::Synchronization;
        let message =
            Message::AckEpoch { current_epoch: is_new_epoch.then_some(self.current_epoch), last: self.history.last() };
        self.push_effect(cause, Effect::Send(link, message));
    }

    fn truncate(&mut self, cause: EventId, to: Zxid) {
        assert!(to >= self.delivered, "told to cut {to}, but {} is committed", self.delivered);
        self.history.truncate(to);
        self.synced = self.synced.min(to);
        self.push_effect(cause, Effect::Truncate(to));
    }

    fn handle_new_leader(&mut self, now: Nanos, cause: EventId, link: LinkId, epoch: u32) {
        if epoch != self.follower().epoch {
            return self.become_looking(now, cause);
        }
        // Persist the history before the epoch: a vote must not claim an epoch whose history the member lacks.
        self.flush(cause);
        self.enter_epoch(cause, epoch);
        let zxid = self.synced;
        let follower = self.follower();
        follower.phase = Phase::Synchronized;
        follower.acked = zxid;
        self.push_effect(cause, Effect::Send(link, Message::Ack { zxid }));
    }

    pub(super) fn maybe_send_ack(&mut self, cause: EventId) {
        let zxid = self.synced;
        let follower = self.follower();
        if !matches!(follower.phase, Phase::Synchronized | Phase::Broadcast) || zxid <= follower.acked {
            return;
        }
        follower.acked = zxid;
        let link = follower.link.expect("synchronized over a link");
        self.push_effect(cause, Effect::Send(link, Message::Ack { zxid }));
    }
}
