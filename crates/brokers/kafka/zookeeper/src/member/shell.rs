//! A member's event loop, which connects `Zab` and `Server` to the network and the disk. One task owns all state and
//! handles inputs one at a time. The other tasks only wait for frames, the disk or connections.

use std::io;
use std::time::Duration;

use host::{Address, Connection, Frame, FrameReceiver, Host};
use rand::RngExt;
use sorted::Map;
use tokio::sync::mpsc;
use trace::{EventId, EventKind, Name};

use super::MemberConfig;
use super::four_letter_words::{self, Mode};
use super::leader_sessions::{LeaderSessions, PendingSync};
use super::vote_sender::VoteSender;
use crate::outbox::Outbox;
use crate::server::{self, Server};
use crate::storage::{FsyncJob, Storage};
use crate::tree::{Applied, Tree};
use crate::txn::{Action, Origin, Txn};
use crate::types::{Zxid, fnv};
use crate::zab::{self, Entry, Message, Zab};
use crate::{Nanos, framing};

/// The timeout of one attempt to connect to the elected leader.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// A timer this late means that the process was paused. The reader tasks then get `CATCH_UP_DELAY` to deliver pending
/// frames.
const PAUSE_THRESHOLD: Nanos = 100_000_000;
const CATCH_UP_DELAY: Duration = Duration::from_millis(5);

/// The maximum backlog of replies for one client.
const MAX_QUEUED_BYTES: usize = 32 << 20;

/// A snapshot is taken after this many transaction bytes, regardless of `snap_count`. This bounds memory, which holds
/// all transactions since the second-to-last snapshot.
const SNAPSHOT_BYTES: usize = 64 << 20;

/// A port this member listens on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Port {
    Election,
    Quorum,
    Client,
}

/// A message to the event loop from the member's other tasks.
pub(super) enum Input {
    Accepted(Port, Connection),
    Frame(Port, u64, Frame),
    /// A connection was closed, with the event that closed it.
    Closed(Port, u64, EventId),
    /// The result of a numbered attempt to connect to the leader.
    Connected(u64, EventId, Option<Connection>),
    /// An fsync of the log completed. The event is the last append that it covers.
    Synced(FsyncJob, EventId),
    /// A snapshot up to this zxid is durable.
    SnapshotWritten(Zxid),
    /// A write or fsync failed.
    DiskFailed(EventId),
}

/// A member's whole state.
pub(super) struct Member {
    host: Host,
    config: MemberConfig,
    mailbox: mpsc::UnboundedSender<Input>,
    zab: Zab,
    server: Server,
    storage: Storage,
    leader_sessions: Option<LeaderSessions>,
    vote_senders: Map<u32, VoteSender>,
    /// All open connections, on any port, by connection id.
    outboxes: Map<u64, Outbox>,
    next_connection: u64,
    fsync_queue: mpsc::UnboundedSender<(FsyncJob, EventId)>,
    last_append: EventId,
    last_delivered: EventId,
    txns_since_snapshot: u32,
    bytes_since_snapshot: usize,
    /// The zxid of the last durable snapshot. The log before it stays in memory until the next snapshot, for followers
    /// that are slightly behind.
    snapshot: Zxid,
    session_ids: host::Entropy,
}

impl Member {
    /// Recovers the member's state from disk.
    pub(super) async fn open(
        host: Host,
        config: MemberConfig,
        mailbox: mpsc::UnboundedSender<Input>,
    ) -> io::Result<Member> {
        let (storage, persisted, tree) = Storage::open(host.disk(), &config.data_dir).await?;
        let cause = host.started();
        let snapshot = tree.last_zxid();
        host.emit(cause, EventKind::ZabSynchronized { zxid: snapshot.0 });
        let tick = Duration::from_millis(u64::from(config.tick_time_ms)).as_nanos() as Nanos;
        let members = config.members.keys().copied().collect();
        let (init_limit, sync_limit) = (config.init_limit, config.sync_limit);
        let zab_config = zab::Config { me: config.id, members, tick, init_limit, sync_limit };
        let limits = config.session_timeout_limits();
        let first_tag = host.entropy("zookeeper-tags").random();
        let others = config.members.iter().filter(|(id, _)| **id != config.id);
        let vote_senders = others
            .map(|(id, node)| (*id, VoteSender::new(&host, Address { host: *node, port: config.election_port })))
            .collect();
        let (fsync_queue, queue) = mpsc::unbounded_channel();
        host.spawn("fsync", sync_log(queue, mailbox.clone()));
        Ok(Member {
            zab: Zab::new(zab_config, persisted, host.now().as_nanos(), cause),
            server: Server::new(config.id, limits, tree, first_tag),
            storage,
            leader_sessions: None,
            vote_senders,
            outboxes: Map::new(),
            next_connection: 1,
            fsync_queue,
            last_append: cause,
            last_delivered: cause,
            txns_since_snapshot: 0,
            bytes_since_snapshot: 0,
            snapshot,
            session_ids: host.entropy("zookeeper-sessions"),
            host,
            config,
            mailbox,
        })
    }

    fn now(&self) -> Nanos {
        self.host.now().as_nanos()
    }

    /// Handles inputs and timers until the disk fails.
    pub(super) async fn run(mut self, mut inputs: mpsc::UnboundedReceiver<Input>) -> io::Result<()> {
        loop {
            self.run_effects().await?;
            while let Ok(input) = inputs.try_recv() {
                self.handle_input(input)?;
                self.run_effects().await?;
                if self.now() >= self.deadline() {
                    break;
                }
            }
            let now = self.now();
            let deadline = self.deadline();
            if now >= deadline {
                // Handle queued inputs before the timer: after a pause, the waiting frames show which peers are still
                // alive.
                if now > deadline.saturating_add(PAUSE_THRESHOLD) {
                    self.host.sleep(CATCH_UP_DELAY).await;
                }
                while let Ok(input) = inputs.try_recv() {
                    self.handle_input(input)?;
                    self.run_effects().await?;
                }
                self.tick();
                continue;
            }
            let next_input = inputs.recv();
            if let Ok(input) = self.host.timeout(Duration::from_nanos(deadline - now), next_input).await {
                self.handle_input(input.expect("the member holds a sender itself"))?;
            }
        }
    }

    fn deadline(&self) -> Nanos {
        let sessions = self.leader_sessions.as_ref().and_then(|leader_sessions| leader_sessions.tracker.deadline());
        self.zab.deadline().min(sessions.unwrap_or(Nanos::MAX))
    }

    fn tick(&mut self) {
        let now = self.now();
        if now >= self.zab.deadline() {
            // If a peer times out, the cause is the last frame sent to it.
            for (link, outbox) in &self.outboxes {
                self.zab.on_sent(*link, outbox.last_sent());
            }
            self.zab.tick(now);
        }
        let Some(leader_sessions) = &mut self.leader_sessions else { return };
        for (session, cause) in leader_sessions.tracker.expire(now) {
            let origin = Origin { member: 0, tag: 0 };
            let action = Action::CloseSession { expired: true };
            let txn = Txn { time: self.host.wall(), session, origin, action };
            self.zab.propose(now, cause, txn.encode());
        }
    }

    fn handle_input(&mut self, input: Input) -> io::Result<()> {
        let now = self.now();
        match input {
            Input::Accepted(port, connection) => self.accept(port, connection),
            Input::Frame(port, id, frame) => self.handle_frame(port, id, frame),
            Input::Closed(port, id, cause) => {
                if self.outboxes.remove(&id).is_some() {
                    match port {
                        Port::Election => {}
                        Port::Quorum => self.zab.on_closed(now, cause, id),
                        Port::Client => self.server.on_closed(id),
                    }
                }
            }
            Input::Connected(attempt, cause, Some(connection)) => {
                let id = self.open_connection(Port::Quorum, connection);
                self.zab.on_connected(now, cause, attempt, id);
            }
            Input::Connected(attempt, cause, None) => self.zab.on_connect_failed(now, cause, attempt),
            Input::Synced(job, cause) => {
                if job.generation == self.storage.generation() {
                    self.storage.on_synced(&job);
                    self.trace_flush(cause, job.last);
                    self.zab.on_synced(now, cause, job.last);
                }
            }
            Input::SnapshotWritten(zxid) => {
                self.storage.on_snapshot_written(zxid)?;
                // A snapshot from the leader may have replaced the log in the meantime.
                if self.zab.history().contains(self.snapshot) {
                    self.zab.trim(self.snapshot);
                }
                self.snapshot = self.snapshot.max(zxid);
            }
            Input::DiskFailed(cause) => {
                self.host.exit(cause);
                return Err(io::Error::other("the disk failed"));
            }
        }
        Ok(())
    }

    fn accept(&mut self, port: Port, connection: Connection) {
        let buggify_refusal = || self.host.buggify("zookeeper/client-refused", connection.receiver.last_event());
        if port == Port::Client && (!self.zab.is_serving() || buggify_refusal()) {
            return;
        }
        let peer = connection.peer;
        let id = self.open_connection(port, connection);
        if port == Port::Client {
            self.server.on_accepted(id, peer);
        }
    }

    fn open_connection(&mut self, port: Port, connection: Connection) -> u64 {
        let id = self.next_connection;
        self.next_connection += 1;
        let Connection { sender, receiver, .. } = connection;
        self.outboxes.insert(id, Outbox::new(&self.host, sender, receiver.last_event()));
        self.host.spawn("reader", read_frames(port, id, receiver, self.mailbox.clone()));
        id
    }

    fn handle_frame(&mut self, port: Port, id: u64, Frame { bytes, cause }: Frame) {
        if !self.outboxes.contains_key(&id) {
            return;
        }
        let now = self.now();
        if port == Port::Client {
            // The member's id in the top byte keeps the session ids of different members distinct.
            let random: u64 = self.session_ids.random();
            let new_session = u64::from(self.config.id) << 56 | random >> 8;
            return self.server.on_frame(cause, id, bytes, new_session);
        }
        match Message::decode(bytes) {
            Ok(Message::Notification(vote)) if port == Port::Election => self.zab.on_notification(now, cause, vote),
            Ok(message) if port == Port::Quorum => self.zab.on_message(now, cause, id, message),
            Ok(_) | Err(_) => {
                self.outboxes.remove(&id);
                self.zab.on_closed(now, cause, id);
            }
        }
    }

    /// Executes the effects of `Zab` and `Server` until none are left.
    async fn run_effects(&mut self) -> io::Result<()> {
        loop {
            let zab_effects = self.zab.take_effects();
            let server_effects = self.server.take_effects();
            if zab_effects.is_empty() && server_effects.is_empty() {
                break;
            }
            for (cause, effect) in zab_effects {
                let result = self.run_zab_effect(cause, effect).await;
                if result.is_err() {
                    // Exit, as ZooKeeper does: a transaction that cannot be logged must not be acknowledged.
                    self.host.exit(cause);
                    return result;
                }
            }
            self.complete_syncs();
            for (cause, effect) in server_effects {
                self.run_server_effect(cause, effect);
            }
        }
        self.touch_local_sessions();
        if let Some(job) = self.storage.take_fsync_job() {
            let _ = self.fsync_queue.send((job, self.last_append));
        }
        Ok(())
    }

    async fn run_zab_effect(&mut self, cause: EventId, effect: zab::Effect) -> io::Result<()> {
        match effect {
            zab::Effect::Notify(to, vote) => self.vote_senders[&to].send(cause, vote),
            zab::Effect::Connect(leader, attempt) => self.connect(leader, attempt, cause),
            zab::Effect::Send(link, message) => self.send(link, cause, &message),
            zab::Effect::SendSnapshot(link) => {
                let tree = self.server.tree();
                let message = Message::Snap { zxid: tree.last_zxid(), state: tree.encode() }.encode();
                if message.len() >= framing::MAX_QUORUM_FRAME_SIZE {
                    // The tree does not fit into a frame. Close the link, because the following messages depend on the
                    // snapshot.
                    self.outboxes.remove(&link);
                    self.zab.on_closed(self.now(), cause, link);
                } else if let Some(outbox) = self.outboxes.get(&link) {
                    outbox.send(cause, message);
                }
            }
            zab::Effect::Close(link) => drop(self.outboxes.remove(&link)),
            zab::Effect::AcceptEpoch(epoch) => self.storage.accept_epoch(epoch).await?,
            zab::Effect::EnterEpoch(epoch) => self.storage.enter_epoch(epoch).await?,
            zab::Effect::Append(entry) => {
                self.storage.append(&entry)?;
                self.last_append = cause;
            }
            zab::Effect::Flush => {
                self.storage.flush().await?;
                self.trace_flush(cause, self.storage.last());
            }
            zab::Effect::Truncate(zxid) => self.storage.truncate(zxid).await?,
            zab::Effect::InstallSnapshot(zxid, state) => self.install_snapshot(cause, zxid, state).await?,
            zab::Effect::Deliver(entry) => self.deliver(cause, &entry)?,
            zab::Effect::Role(role, epoch) => drop(self.host.emit(cause, EventKind::ZabRoleChanged { role, epoch })),
            zab::Effect::Proposed(zxid) => drop(self.host.emit(cause, EventKind::ZabProposed { zxid: zxid.0 })),
            zab::Effect::Serve => {
                let (now, tick) = (self.now(), Nanos::from(self.config.tick_time_ms) * 1_000_000);
                let is_leader = self.zab.is_leading();
                self.leader_sessions = is_leader.then(|| LeaderSessions::new(tick, self.server.tree(), now, cause));
            }
            zab::Effect::StopServing => {
                self.leader_sessions = None;
                self.server.stop_serving(cause);
            }
            zab::Effect::FromFollower(link, member, message) => {
                self.handle_follower_message(cause, link, member, message)
            }
            zab::Effect::FromLeader(message) => self.handle_leader_message(cause, message),
        }
        Ok(())
    }

    fn trace_flush(&self, cause: EventId, last: Zxid) {
        if self.host.traces_preconditions() {
            self.host.emit(cause, EventKind::ZabFlushed { zxid: last.0, members: self.config.members.len() as u32 });
        }
    }

    fn send(&self, link: u64, cause: EventId, message: &Message) {
        if let Some(outbox) = self.outboxes.get(&link) {
            outbox.send(cause, message.encode());
        }
    }

    fn connect(&self, leader: u32, attempt: u64, cause: EventId) {
        let to = Address { host: self.config.members[&leader], port: self.config.quorum_port };
        let (host, mailbox) = (self.host.clone(), self.mailbox.clone());
        self.host.spawn("connect", async move {
            let connected = host.timeout(CONNECT_TIMEOUT, host.connect(to, framing::quorum(), cause)).await;
            let _ = mailbox.send(Input::Connected(attempt, cause, connected.ok().and_then(Result::ok)));
        });
    }

    async fn install_snapshot(&mut self, cause: EventId, zxid: Zxid, state: bytes::Bytes) -> io::Result<()> {
        let tree = Tree::decode(state.clone()).expect("a leader sends whole trees");
        assert!(tree.last_zxid() == zxid, "a snapshot says what it holds");
        self.storage.install(zxid, &state).await?;
        self.server.replace_tree(tree);
        self.snapshot = zxid;
        (self.txns_since_snapshot, self.bytes_since_snapshot) = (0, 0);
        self.host.emit(cause, EventKind::ZabSynchronized { zxid: zxid.0 });
        Ok(())
    }

    fn deliver(&mut self, cause: EventId, entry: &Entry) -> io::Result<()> {
        let (digest, tree) = (fnv(entry.zxid.0, &entry.payload), self.server.tree().digest());
        let cause = self.host.emit(cause, EventKind::ZabDelivered { zxid: entry.zxid.0, digest, tree });
        self.last_delivered = cause;
        let txn = Txn::decode(entry.payload.clone()).expect("leaders propose whole transactions");
        let stale_tree =
            self.config.flaws.snapshot_ahead_of_its_tree.then(|| self.server.tree().clone().with_last_zxid(entry.zxid));
        let applied = self.server.deliver(cause, entry.zxid, &txn);
        if self.zab.is_leading() {
            self.emit_changes(cause, entry.zxid, &txn, &applied);
        }
        let now = self.now();
        if let Some(leader_sessions) = &mut self.leader_sessions {
            leader_sessions.on_delivered(&txn, &applied, now, cause);
        }
        self.txns_since_snapshot += 1;
        self.bytes_since_snapshot += entry.payload.len();
        let snapshot_early = self.host.buggify("zookeeper/snapshot-early", cause);
        if snapshot_early
            || self.txns_since_snapshot >= self.config.snap_count
            || self.bytes_since_snapshot >= SNAPSHOT_BYTES
        {
            (self.txns_since_snapshot, self.bytes_since_snapshot) = (0, 0);
            self.start_snapshot(cause, stale_tree.as_ref())?;
        }
        Ok(())
    }

    /// Records a transaction's changes in the trace. Called on the leader, which always delivers a transaction first.
    fn emit_changes(&self, cause: EventId, zxid: Zxid, txn: &Txn, applied: &Applied) {
        if applied.result.is_err() {
            return;
        }
        let (session, zxid) = (txn.session, zxid.0);
        for change in &applied.changes {
            let path = Name::bounded(&change.path);
            let (change, version, owner) = (change.kind, change.version, change.owner);
            self.host.emit(cause, EventKind::ZnodeChanged { path, change, version, owner, zxid });
        }
        match txn.action {
            Action::CreateSession { timeout_ms } => {
                self.host.emit(cause, EventKind::SessionOpened { session, timeout: timeout_ms, zxid });
            }
            Action::CloseSession { expired } => {
                self.host.emit(cause, EventKind::SessionEnded { session, expired, zxid });
            }
            Action::One(..) | Action::Multi(..) | Action::Fail(_) => {}
        }
    }

    /// Writes a snapshot of the current tree in the background. With the flaw enabled, writes `stale_tree` instead.
    fn start_snapshot(&mut self, cause: EventId, stale_tree: Option<&Tree>) -> io::Result<()> {
        let tree = stale_tree.unwrap_or(self.server.tree());
        let zxid = tree.last_zxid();
        let (path, bytes) = self.storage.begin_snapshot(tree)?;
        let (disk, mailbox) = (self.host.disk(), self.mailbox.clone());
        self.host.spawn("snapshot", async move {
            let written = disk.write_atomically(&path, &bytes).await;
            let _ = mailbox.send(if written.is_ok() { Input::SnapshotWritten(zxid) } else { Input::DiskFailed(cause) });
        });
        Ok(())
    }

    fn run_server_effect(&mut self, cause: EventId, effect: server::Effect) {
        match effect {
            server::Effect::Send(connection, frame) => {
                let Some(outbox) = self.outboxes.get(&connection) else { return };
                if outbox.queued_bytes() < MAX_QUEUED_BYTES {
                    return outbox.send(cause, frame);
                }
                // The client sends requests but does not read the replies. Disconnect it; its session remains until it
                // expires.
                self.server.on_closed(connection);
                self.outboxes.remove(&connection).expect("just found").close_discarding_queue();
            }
            server::Effect::Close(connection) => drop(self.outboxes.remove(&connection)),
            server::Effect::Submit { tag, session, action } => match self.zab.leader_link() {
                Some(link) => self.send(link, cause, &Message::Request { tag, session, action }),
                None => self.propose(cause, Origin { member: self.config.id, tag }, session, action),
            },
            server::Effect::Revalidate { tag, session } => match self.zab.leader_link() {
                Some(link) => self.send(link, cause, &Message::Revalidate { tag, session, timeout_ms: 0 }),
                None => {
                    if let Some(timeout_ms) = self.revalidate(cause, session, self.config.id) {
                        self.server.on_revalidated(cause, tag, timeout_ms);
                    }
                }
            },
            server::Effect::Sync { tag } => match self.zab.leader_link() {
                Some(link) => self.send(link, cause, &Message::Sync { tag }),
                None => self.handle_sync(PendingSync { link: None, tag, cause }),
            },
            server::Effect::FourLetterWord(connection, word) => {
                let response = four_letter_words::respond(word, &self.server, &self.config, self.mode());
                if let Some(outbox) = self.outboxes.get(&connection) {
                    outbox.send(cause, response.into());
                }
            }
        }
    }

    fn mode(&self) -> Mode {
        match self.zab.is_leading() {
            true if self.config.members.len() == 1 => Mode::Standalone,
            true => Mode::Leader,
            false => Mode::Follower,
        }
    }

    /// Proposes a client's request. Does nothing if this member no longer leads, since its clients are being
    /// disconnected.
    fn propose(&mut self, cause: EventId, origin: Origin, session: u64, action: Action) {
        let (now, wall) = (self.now(), self.host.wall());
        let Some(leader_sessions) = &mut self.leader_sessions else { return };
        let txn = leader_sessions.build_txn(origin, session, action, wall);
        self.zab.propose(now, cause, txn.encode());
    }

    fn revalidate(&mut self, cause: EventId, session: u64, member: u32) -> Option<u32> {
        let now = self.now();
        let leader_sessions = self.leader_sessions.as_mut()?;
        Some(leader_sessions.revalidate(self.server.tree(), session, member, now, cause))
    }

    fn handle_sync(&mut self, pending: PendingSync) {
        let last = self.zab.last_proposed();
        if let Some(leader_sessions) = &mut self.leader_sessions {
            leader_sessions.add_sync(last, pending);
        }
        self.complete_syncs();
    }

    fn complete_syncs(&mut self) {
        let delivered = self.zab.delivered();
        let Some(leader_sessions) = &mut self.leader_sessions else { return };
        for PendingSync { link, tag, cause } in leader_sessions.take_completed_syncs(delivered) {
            let cause = cause.max(self.last_delivered);
            match link {
                Some(link) => self.send(link, cause, &Message::Sync { tag }),
                None => self.server.on_synced(cause, tag),
            }
        }
    }

    fn handle_follower_message(&mut self, cause: EventId, link: u64, member: u32, message: Message) {
        let now = self.now();
        match message {
            Message::Ping { sessions } => {
                let Some(leader_sessions) = &mut self.leader_sessions else { return };
                for session in sessions {
                    leader_sessions.tracker.touch(session, now, cause);
                }
            }
            Message::Request { tag, session, action } => self.propose(cause, Origin { member, tag }, session, action),
            Message::Revalidate { tag, session, .. } => {
                if let Some(timeout_ms) = self.revalidate(cause, session, member) {
                    self.send(link, cause, &Message::Revalidate { tag, session, timeout_ms });
                }
            }
            Message::Sync { tag } => self.handle_sync(PendingSync { link: Some(link), tag, cause }),
            _ => panic!("Zab passes on only what concerns clients"),
        }
    }

    fn handle_leader_message(&mut self, cause: EventId, message: Message) {
        match message {
            Message::Ping { .. } => {
                let sessions = self.server.take_touched().into_keys().collect();
                if let Some(link) = self.zab.any_leader_link() {
                    self.send(link, cause, &Message::Ping { sessions });
                }
            }
            Message::Revalidate { tag, timeout_ms, .. } => self.server.on_revalidated(cause, tag, timeout_ms),
            Message::Sync { tag } => self.server.on_synced(cause, tag),
            _ => panic!("Zab passes on only what concerns clients"),
        }
    }

    /// Touches the sessions of the leader's own clients directly. Followers report theirs in pings.
    fn touch_local_sessions(&mut self) {
        let now = self.now();
        let Some(leader_sessions) = &mut self.leader_sessions else { return };
        for (session, cause) in self.server.take_touched() {
            leader_sessions.tracker.touch(session, now, cause);
        }
    }
}

async fn read_frames(port: Port, id: u64, mut receiver: FrameReceiver, mailbox: mpsc::UnboundedSender<Input>) {
    while let Ok(frame) = receiver.next().await {
        if mailbox.send(Input::Frame(port, id, frame)).is_err() {
            return;
        }
    }
    let _ = mailbox.send(Input::Closed(port, id, receiver.last_event()));
}

/// Fsyncs the log with group commit: appends that arrive during one fsync are merged into the next.
async fn sync_log(mut queue: mpsc::UnboundedReceiver<(FsyncJob, EventId)>, mailbox: mpsc::UnboundedSender<Input>) {
    while let Some((mut job, mut cause)) = queue.recv().await {
        while let Ok((newer, newer_cause)) = queue.try_recv() {
            job.merge(newer);
            cause = newer_cause;
        }
        let input = if job.run().await.is_ok() { Input::Synced(job, cause) } else { Input::DiskFailed(cause) };
        if mailbox.send(input).is_err() {
            return;
        }
    }
}
