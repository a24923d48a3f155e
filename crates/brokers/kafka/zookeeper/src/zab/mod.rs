//! Zab, the atomic broadcast protocol: a leader and a quorum of followers agree on one total order of transactions.
//!
//! The order must survive crashes and changes of leader. A zxid, which is the leader's epoch and a counter, gives each
//! transaction its position. The protocol is ZooKeeper's Zab 1.0, after "Zab: High-performance broadcast for
//! primary-backup systems" (Junqueira, Reed, Serafini, 2011). `Zab` does no I/O. It returns `Effect`s, and
//! `member/shell.rs` executes them in order, so an effect that writes durably precedes the messages that follow it.
//!
//! # States and phases
//!
//! A member is `Looking` until the election (`election.rs`) names a leader, and then `Leading` (`leader.rs`) or
//! `Following` (`follower.rs`). A quorum is a majority of the members, and the leader counts towards it.
//!
//! - In discovery, followers send their accepted epoch in `FollowerInfo`. Once a quorum has done so,
//!   `maybe_propose_epoch` sends a higher epoch in `LeaderInfo`. Each follower stores it, and responds with its current
//!   epoch and last zxid in `AckEpoch` (`handle_leader_info`).
//! - In synchronization, `synchronize` sends each follower `Diff`, `Trunc` or `Snap` (`History::sync_mode`), the
//!   missing entries, and `NewLeader`. Once a quorum has acknowledged that, `maybe_establish_epoch` commits the
//!   leader's whole log and sends `UpToDate`. A follower that arrives later takes the same steps on its own.
//! - In broadcast, `propose` appends a transaction and sends it to the followers, which acknowledge it after an fsync
//!   (`maybe_send_ack`). `advance_commit` delivers the entries that are durable on a quorum, and sends `Commit`.
//!
//! A member returns to the election (`become_looking`) if the first two phases exceed `init_limit`, if it loses its
//! leader (`tick_follower`, `on_leader_link_closed`), or if it leads and has lost its quorum (`tick_leader`).
//!
//! # Invariants
//!
//! 1. An epoch has at most one established leader. A member stores an accepted epoch before it responds and never
//!    accepts a lower one (`handle_leader_info`). In discovery, only its first acceptance counts (`handle_ack_epoch`).
//! 2. An established leader has every committed transaction. In discovery, `handle_ack_epoch` returns to the election
//!    if a follower that it would count has a greater pair of current epoch and last zxid.
//! 3. A member's current epoch never claims a history that its disk lacks. `handle_new_leader` and
//!    `maybe_begin_synchronization` flush the log before they call `enter_epoch`.
//! 4. Two logs that contain the same zxid agree on all earlier entries. `History` gives the reason.
//! 5. A transaction is delivered only when it is durable on a quorum (`maybe_establish_epoch`, `advance_commit`), and
//!    in zxid order (`deliver_up_to`). A follower's `truncate` asserts that it removes nothing delivered.
//! 6. A member serves clients only in an established epoch, after it has delivered the committed entries that it was
//!    synchronized with (`start_serving`).
//!
//! `model.rs` checks under random faults that each epoch has one leader, and that all members deliver one sequence.
//!
//! # Differences
//!
//! - In the paper, a new leader adopts the most recent history of its quorum. Here, as in ZooKeeper, the election
//!   chooses the member that has it, and discovery only verifies that choice.
//! - Unlike in ZooKeeper, a member's tree holds only committed transactions. Entries that are merely logged are
//!   delivered when the epoch is established. So truncating a log never rolls back the tree or invalidates a snapshot.
//! - `Ack` and `Commit` cover all entries up to their zxid. ZooKeeper sends one for each proposal.
//! - A follower that is behind the history in memory gets a snapshot. ZooKeeper can also send entries from its disk.
//! - The members are fixed, and there are no observers. The crate's README describes how transactions differ.

mod follower;
mod history;
mod leader;
mod message;
#[cfg(test)]
mod model;

use bytes::Bytes;
use sorted::Set;
use trace::{EventId, ZabRole};

use crate::Nanos;
use crate::election::{Election, Notification, Outcome, ServerState};
use crate::types::Zxid;

pub use history::{Entry, History, SyncMode};
pub use message::{Message, describe};

use follower::Follower;
use leader::Leader;

/// The id of a connection between a follower and its leader. Each side assigns its own ids and never reuses them.
pub type LinkId = u64;

/// A member's Zab settings. Times are nanoseconds.
#[derive(Clone, Debug)]
pub struct Config {
    /// This member's id.
    pub me: u32,
    /// The ids of all members, including this one.
    pub members: Set<u32>,
    /// The unit of the two limits. The leader pings every half tick.
    pub tick: Nanos,
    /// The timeout for discovery and synchronization, in ticks.
    pub init_limit: u32,
    /// How long a leader or follower may be silent, in ticks.
    pub sync_limit: u32,
}

/// The state that a member recovers from disk at startup.
#[derive(Clone, Debug, Default)]
pub struct PersistentState {
    /// The highest epoch accepted from a prospective leader (`acceptedEpoch`).
    pub accepted_epoch: u32,
    /// The epoch of the last leader that the member synchronized with (`currentEpoch`).
    pub current_epoch: u32,
    /// The fsynced log entries after the snapshot.
    pub history: History,
}

/// An action for the shell. Each effect must complete before the next one starts.
#[derive(Clone, PartialEq, Debug)]
pub enum Effect {
    /// Send this member's vote to another member, replacing any older vote that is still unsent.
    Notify(u32, Notification),
    /// Connect to the leader, then call `on_connected` or `on_connect_failed` with this attempt's number.
    Connect(u32, u64),
    /// Send a message.
    Send(LinkId, Message),
    /// Send the state after the last delivered transaction, as `Message::Snap`.
    SendSnapshot(LinkId),
    /// Close a link; no `on_closed` is expected.
    Close(LinkId),
    /// Make the accepted epoch durable.
    AcceptEpoch(u32),
    /// Make the current epoch durable.
    EnterEpoch(u32),
    /// Append to the log, and call `on_synced` once the entry is durable.
    Append(Entry),
    /// Fsync all appended entries now.
    Flush,
    /// Durably remove the log entries after this zxid.
    Truncate(Zxid),
    /// Durably replace the log and the state with this snapshot.
    InstallSnapshot(Zxid, Bytes),
    /// Apply a committed transaction.
    Deliver(Entry),
    /// Report a role change, with the established epoch or, while looking, the last accepted one.
    Role(ZabRole, u32),
    /// Report that the leader proposed this zxid.
    Proposed(Zxid),
    /// Start serving clients.
    Serve,
    /// Disconnect all clients.
    StopServing,
    /// A message for the layer above, from a serving follower.
    FromFollower(LinkId, u32, Message),
    /// A message for the layer above, from the leader.
    FromLeader(Message),
}

enum State {
    Looking,
    Following(Follower),
    Leading(Leader),
}

/// One member's Zab state machine. Does no I/O: inputs are method calls, and outputs are [`Effect`]s.
pub struct Zab {
    config: Config,
    accepted_epoch: u32,
    current_epoch: u32,
    history: History,
    /// The last transaction delivered.
    delivered: Zxid,
    /// The last zxid that is durable in the local log.
    synced: Zxid,
    election: Election,
    state: State,
    serving: bool,
    attempts: u64,
    effects: Vec<(EventId, Effect)>,
}

impl Zab {
    /// Creates a member from its recovered state and starts an election.
    pub fn new(config: Config, persisted: PersistentState, now: Nanos, cause: EventId) -> Zab {
        let election = Election::new(config.me, config.members.clone());
        let (delivered, synced) = (persisted.history.base(), persisted.history.last());
        let mut zab = Zab {
            config,
            accepted_epoch: persisted.accepted_epoch,
            current_epoch: persisted.current_epoch,
            history: persisted.history,
            delivered,
            synced,
            election,
            state: State::Looking,
            serving: false,
            attempts: 0,
            effects: Vec::new(),
        };
        zab.become_looking(now, cause);
        zab
    }

    /// Takes the pending effects, each with its cause.
    pub fn take_effects(&mut self) -> Vec<(EventId, Effect)> {
        std::mem::take(&mut self.effects)
    }

    fn push_effect(&mut self, cause: EventId, effect: Effect) {
        self.effects.push((cause, effect));
    }

    fn quorum(&self) -> usize {
        self.config.members.len() / 2 + 1
    }

    /// Whether clients are served.
    pub fn is_serving(&self) -> bool {
        self.serving
    }

    /// Whether this member is the leader, which delivers each transaction before any other member.
    pub fn is_leading(&self) -> bool {
        matches!(self.state, State::Leading(_))
    }

    /// The link to the leader, if this member is a follower that serves clients.
    pub fn leader_link(&self) -> Option<LinkId> {
        match &self.state {
            State::Following(follower) if self.serving => follower.link,
            _ => None,
        }
    }

    /// The link to the leader, even before this follower serves clients.
    pub fn any_leader_link(&self) -> Option<LinkId> {
        if let State::Following(follower) = &self.state { follower.link } else { None }
    }

    /// The last transaction delivered.
    pub fn delivered(&self) -> Zxid {
        self.delivered
    }

    /// The log in memory.
    pub fn history(&self) -> &History {
        &self.history
    }

    /// Drops the entries up to `zxid` from memory, once a durable snapshot covers them.
    pub fn trim(&mut self, zxid: Zxid) {
        assert!(zxid <= self.delivered, "snapshots hold committed transactions");
        if zxid > self.history.base() {
            self.history.trim(zxid);
        }
    }

    /// The time at which [`Zab::tick`] must next be called.
    pub fn deadline(&self) -> Nanos {
        match &self.state {
            State::Looking => self.election.deadline(),
            State::Following(follower) => follower.deadline(&self.config),
            State::Leading(leader) => leader.next_tick,
        }
    }

    /// Handles the timers of the current role.
    pub fn tick(&mut self, now: Nanos) {
        match &self.state {
            State::Looking => {
                let outcome = self.election.tick(now);
                self.handle_election_outcome(now, self.election.cause(), outcome);
            }
            State::Following(_) => self.tick_follower(now),
            State::Leading(_) => self.tick_leader(now),
        }
    }

    /// Stops leading or following, and starts an election.
    fn become_looking(&mut self, now: Nanos, cause: EventId) {
        let links = match std::mem::replace(&mut self.state, State::Looking) {
            State::Looking => Vec::new(),
            State::Following(follower) => follower.link.into_iter().collect(),
            State::Leading(leader) => leader.links(),
        };
        for link in links {
            self.push_effect(cause, Effect::Close(link));
        }
        if std::mem::replace(&mut self.serving, false) {
            self.push_effect(cause, Effect::StopServing);
        }
        self.push_effect(cause, Effect::Role(ZabRole::Looking, self.accepted_epoch));
        let outcome = self.election.start(now, cause, self.current_epoch, self.history.last());
        self.handle_election_outcome(now, cause, outcome);
    }

    /// Delivers the entries up to `committed` and starts serving clients, once the epoch is established.
    fn start_serving(&mut self, cause: EventId, role: ZabRole, epoch: u32, committed: Zxid) {
        assert!(!self.serving, "a role begins once");
        self.serving = true;
        self.push_effect(cause, Effect::Role(role, epoch));
        self.deliver_up_to(cause, committed);
        self.push_effect(cause, Effect::Serve);
    }

    fn server_state(&self) -> ServerState {
        match &self.state {
            State::Looking => ServerState::Looking,
            State::Following(_) => ServerState::Following,
            State::Leading(_) => ServerState::Leading,
        }
    }

    fn broadcast_vote(&mut self, cause: EventId) {
        let notification = self.election.notification(self.server_state());
        let others: Vec<u32> = self.config.members.iter().copied().filter(|id| *id != self.config.me).collect();
        for other in others {
            self.push_effect(cause, Effect::Notify(other, notification));
        }
    }

    fn handle_election_outcome(&mut self, now: Nanos, cause: EventId, outcome: Outcome) {
        match outcome {
            Outcome::Nothing => {}
            Outcome::Broadcast => self.broadcast_vote(cause),
            Outcome::Reply(to) => {
                let notification = self.election.notification(self.server_state());
                self.push_effect(cause, Effect::Notify(to, notification));
            }
            Outcome::Decided(leader, deciding_event) if leader == self.config.me => {
                self.become_leader(now, deciding_event);
                self.broadcast_vote(deciding_event);
            }
            Outcome::Decided(leader, deciding_event) => {
                self.become_follower(now, deciding_event, leader);
                self.broadcast_vote(deciding_event);
            }
        }
    }

    /// Handles another member's vote.
    pub fn on_notification(&mut self, now: Nanos, cause: EventId, notification: Notification) {
        if matches!(self.state, State::Looking) {
            let outcome = self.election.receive(now, cause, notification);
            self.handle_election_outcome(now, cause, outcome);
        } else if notification.standing == ServerState::Looking {
            let is_member = self.config.members.contains(&notification.from);
            self.handle_election_outcome(
                now,
                cause,
                if is_member { Outcome::Reply(notification.from) } else { Outcome::Nothing },
            );
        }
    }

    /// Handles a message from a link. The first message from a follower is `FollowerInfo`.
    pub fn on_message(&mut self, now: Nanos, cause: EventId, link: LinkId, message: Message) {
        match &self.state {
            State::Leading(_) => self.handle_message_as_leader(now, cause, link, message),
            State::Following(follower) if follower.link == Some(link) => {
                self.handle_message_as_follower(now, cause, link, message);
            }
            // The peer mistakes this member for its leader, or the link is stale.
            State::Following(_) | State::Looking => self.push_effect(cause, Effect::Close(link)),
        }
    }

    /// Handles a link that broke or that the peer closed.
    pub fn on_closed(&mut self, now: Nanos, cause: EventId, link: LinkId) {
        match &mut self.state {
            State::Leading(leader) => leader.remove(cause, link),
            State::Following(follower) if follower.link == Some(link) => self.on_leader_link_closed(now, cause),
            State::Following(_) | State::Looking => {}
        }
    }

    /// Records the last event sent on a link, as the cause of a later timeout.
    pub fn on_sent(&mut self, link: LinkId, event: EventId) {
        match &mut self.state {
            State::Looking => {}
            State::Following(follower) => follower.on_sent(link, event),
            State::Leading(leader) => leader.on_sent(link, event),
        }
    }

    /// Handles a completed fsync up to `zxid`. The fsync must have begun after the last `Truncate` or
    /// `InstallSnapshot`.
    ///
    /// # Panics
    /// If the log ends before `zxid`.
    pub fn on_synced(&mut self, now: Nanos, cause: EventId, zxid: Zxid) {
        assert!(zxid <= self.history.last(), "{zxid} is durable, but the log ends at {}", self.history.last());
        self.synced = self.synced.max(zxid);
        match &self.state {
            State::Looking => {}
            State::Following(_) => self.maybe_send_ack(cause),
            State::Leading(_) => self.advance_commit(now, cause),
        }
    }

    fn append(&mut self, cause: EventId, entry: Entry) {
        self.history.push(entry.clone());
        self.push_effect(cause, Effect::Append(entry));
    }

    fn flush(&mut self, cause: EventId) {
        self.push_effect(cause, Effect::Flush);
        self.synced = self.history.last();
    }

    fn enter_epoch(&mut self, cause: EventId, epoch: u32) {
        assert!(epoch >= self.current_epoch, "epochs only grow: {epoch} after {}", self.current_epoch);
        if epoch != self.current_epoch {
            self.current_epoch = epoch;
            self.push_effect(cause, Effect::EnterEpoch(epoch));
        }
    }

    fn deliver_up_to(&mut self, cause: EventId, zxid: Zxid) {
        assert!(zxid <= self.history.last(), "{zxid} is committed, but the log ends at {}", self.history.last());
        let entries: Vec<Entry> =
            self.history.after(self.delivered).take_while(|entry| entry.zxid <= zxid).cloned().collect();
        for entry in entries {
            self.delivered = entry.zxid;
            self.push_effect(cause, Effect::Deliver(entry));
        }
    }
}
