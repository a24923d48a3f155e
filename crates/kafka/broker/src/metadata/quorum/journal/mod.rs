//! One replica of the metadata log: the log on the node's disk, and its part in the quorum. [`compaction`] keeps it short.

mod compaction;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::pending;
use std::io;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use host::{Address, Entropy, Host, Notify};
use log::{AppendedBatch, Log, LogConfig};
use quorum::{ElectionState, OffsetAndEpoch, Replica, ReplicaContext, Role, Timing};
use tokio::sync::Mutex;
use trace::{EventId, EventKind, QuorumRole};

use self::compaction::{Kept, begin_after};
use super::snapshot::{self, Snapshot};
use super::stored;
use crate::config::{Settings, milliseconds};
use crate::fatal::FatalError;
use crate::{Flaw, Flaws};

/// The log's topic.
pub const TOPIC: &str = "__cluster_metadata";
/// Where the log is, relative to the node's root (`metadata.log.dir`).
const DIRECTORY: &str = "metadata/__cluster_metadata-0";

/// A replica of the metadata log.
pub struct Journal {
    /// The node.
    pub host: Host,
    /// Its id in the quorum.
    pub id: i32,
    /// Where each voter is reached.
    pub voters: BTreeMap<i32, Address>,
    /// Its settings.
    pub settings: Rc<Settings>,
    log: RefCell<Log>,
    replica: RefCell<Replica>,
    stored: Cell<ElectionState>,
    storing: Mutex<()>,
    /// Held by who appends to the log.
    appending: Mutex<()>,
    committed: Cell<i64>,
    committed_at_start: i64,
    /// Up to where the log is as the process found it at its start.
    found: Cell<i64>,
    /// The last event that is behind what happened here.
    cause: Cell<EventId>,
    news: Notify,
    entropy: RefCell<Entropy>,
    kept: Kept,
}

impl Journal {
    /// The replica `id` with what its disk holds.
    ///
    /// # Errors
    /// Of the disk.
    pub async fn open(
        host: Host,
        id: i32,
        voters: BTreeMap<i32, Address>,
        settings: Rc<Settings>,
        flaws: Flaws,
    ) -> io::Result<Journal> {
        let disk = host.disk();
        disk.create_dir_all(DIRECTORY)?;
        disk.sync_dir("").await?;
        let log = Log::open(&disk, DIRECTORY, LogConfig::default(), false, 0, 0, host.wall());
        let mut log = log.map_err(io::Error::other)?;
        let snapshot = snapshot::newest(&disk, DIRECTORY)?;
        let committed = snapshot.as_ref().map_or(0, |snapshot| snapshot.end.offset);
        if log.start_offset() > committed {
            return Err(io::Error::other("the metadata log lacks its beginning, and no snapshot has it"));
        }
        // Nothing follows the snapshot of a leader that was taken over, or the process ended before the log was emptied for it.
        if let Some(Snapshot { end, .. }) = &snapshot
            && !continues(&log, *end)
        {
            begin_after(&mut log, *end).map_err(io::Error::other)?;
        }
        log.set_high_watermark(committed);
        let known = stored::read(&disk);
        let timing = Timing { fetch: milliseconds(settings.controller_quorum_fetch_timeout_ms) };
        let entropy = RefCell::new(host.entropy("quorum"));
        let kept = Kept { snapshot: RefCell::new(snapshot), grown: Cell::new(0), at: Cell::new(host.now()) };
        let now = moment(&host, &settings, &entropy, end_of(&log, &kept));
        let flaws = quorum::Flaws {
            isolated_leader_stays: flaws.has(Flaw::IsolatedControllerStays),
            lone_voter_resigns: flaws.has(Flaw::LoneControllerResigns),
        };
        let replica = Replica::new(id, voters.keys().copied().collect(), timing, known, now).with_flaws(flaws);
        Ok(Journal {
            id,
            voters,
            found: Cell::new(log.end_offset()),
            log: RefCell::new(log),
            replica: RefCell::new(replica),
            stored: Cell::new(known),
            storing: Mutex::new(()),
            appending: Mutex::new(()),
            committed: Cell::new(committed),
            committed_at_start: committed,
            cause: Cell::new(host.started()),
            news: Notify::new(),
            entropy,
            kept,
            settings,
            host,
        })
    }

    /// The last event that is behind what happened here.
    pub fn cause(&self) -> EventId {
        self.cause.get()
    }

    /// The leader has sent this: a later doubt means that nothing came after it.
    pub fn heard(&self, cause: EventId) {
        self.cause.set(cause);
    }

    /// Lets those look again who wait for something: a deadline may have moved.
    pub fn stir(&self) {
        self.news.notify_waiters();
    }

    /// Waits until epoch, role, log or commitment change.
    pub async fn changed(&self) {
        self.news.notified().await;
    }

    /// Where the log ends.
    pub fn end(&self) -> OffsetAndEpoch {
        end_of(&self.log.borrow(), &self.kept)
    }

    /// All before this offset is committed, as far as this replica knows.
    pub fn committed(&self) -> i64 {
        self.committed.get()
    }

    /// Whether the high watermark has advanced beyond the snapshot that the process started with.
    pub fn has_committed_since_start(&self) -> bool {
        self.committed.get() > self.committed_at_start
    }

    /// Whether the record at this offset was there when the process started.
    pub fn was_found(&self, offset: i64) -> bool {
        offset < self.found.get()
    }

    /// Asks the replica.
    pub fn ask<T>(&self, question: impl FnOnce(&Replica) -> T) -> T {
        question(&self.replica.borrow())
    }

    /// Whether this replica leads this epoch.
    pub fn leads(&self, epoch: i32) -> bool {
        self.ask(|replica| replica.is_leader() && replica.epoch() == epoch)
    }

    /// Where the leader is reached, if it is known and not this replica.
    pub fn leader(&self) -> Option<(i32, Address)> {
        let leader = self.ask(Replica::leader).filter(|leader| *leader != self.id)?;
        Some((leader, *self.voters.get(&leader)?))
    }

    /// Puts something to the replica, because of `cause`; what it answers may be sent only after [`Journal::settle`].
    pub fn tell<T>(&self, cause: EventId, input: impl FnOnce(&mut Replica, ReplicaContext) -> T) -> T {
        let now = moment(&self.host, &self.settings, &self.entropy, self.end());
        let mut replica = self.replica.borrow_mut();
        let before = (role(replica.role()), replica.epoch());
        let result = input(&mut replica, now);
        let (role, epoch) = (role(replica.role()), replica.epoch());
        if let Some(conflict) = replica.conflict() {
            FatalError::InconsistentLeader(conflict).exit(&self.host, cause);
        }
        drop(replica);
        if (role, epoch) != before {
            self.cause.set(self.host.emit(cause, EventKind::QuorumRoleChanged { role, epoch }));
            self.news.notify_waiters();
        }
        result
    }

    /// Waits until the disk has the epoch and the vote of this replica: it may vote once in an epoch.
    pub async fn settle(&self) {
        let _one_at_a_time = self.storing.lock().await;
        loop {
            let wanted = self.ask(Replica::election_state);
            if wanted == self.stored.get() || !self.ask(Replica::is_voter) {
                return;
            }
            if stored::write(&self.host.disk(), wanted).await.is_err() {
                return self.halt().await;
            }
            self.stored.set(wanted);
        }
    }

    async fn halt(&self) {
        FatalError::MetadataLogDirFailed.exit(&self.host, self.cause.get());
        pending().await
    }

    /// Ends the process if the leader wants committed records replaced from `offset` on. Only a voter that lost its disk can help to
    /// elect such a leader. After a restart the high watermark is that of the last snapshot, so the node usually truncates and goes on.
    async fn exit_if_committed(&self, offset: i64, cause: EventId) {
        let high_watermark = self.committed.get();
        if offset < high_watermark {
            FatalError::MetadataLost { offset, high_watermark }.exit(&self.host, cause);
            pending().await
        }
    }

    /// Appends batches as the leader of `epoch`; they count once they are on the disk. False if it leads that epoch no more.
    pub async fn write(&self, batches: Vec<Bytes>, epoch: i32, cause: EventId) -> bool {
        let _one_at_a_time = self.appending.lock().await;
        if !self.leads(epoch) {
            return false;
        }
        for batch in batches {
            let appended = self.log.borrow_mut().append_as_coordinator(batch, epoch, self.host.wall());
            match appended {
                Ok(batch) => self.emit_appended(&batch, cause),
                Err(_) => {
                    self.halt().await;
                    return false;
                }
            }
        }
        self.news.notify_waiters();
        self.flush().await;
        let end = self.end().offset;
        self.reached(self.id, end, cause);
        self.leads(epoch)
    }

    /// A replica's log reaches up to `end`: perhaps more is committed by that.
    pub fn reached(&self, replica: i32, end: i64, cause: EventId) {
        if self.tell(cause, |own, now| own.update_end_offset(replica, end, now.time)) {
            let committed = self.ask(Replica::high_watermark).expect("something was just committed");
            self.commit(committed, cause);
        }
    }

    /// Appends what the leader sent, and cuts before that what the leader does not have.
    pub async fn copy(&self, records: Bytes, diverging: Option<OffsetAndEpoch>, cause: EventId) {
        let _one_at_a_time = self.appending.lock().await;
        if let Some(theirs) = diverging {
            let own = self.log.borrow().epoch_end(theirs.epoch);
            let to = theirs.offset.min(own.end_offset);
            self.exit_if_committed(to, cause).await;
            if self.log.borrow_mut().truncate_to(to).is_err() {
                return self.halt().await;
            }
            self.found.set(self.found.get().min(to));
            self.host.emit(cause, EventKind::MetadataTruncated { to });
        }
        if records.is_empty() {
            return;
        }
        // What does not continue the log is asked for again.
        let appended = self.log.borrow_mut().append_as_follower(records);
        for batch in appended.unwrap_or_default() {
            self.emit_appended(&batch, cause);
        }
        if self.log.borrow().is_offline() {
            return self.halt().await;
        }
        self.flush().await;
    }

    async fn flush(&self) {
        let flush = self.log.borrow_mut().begin_flush();
        match flush.run().await {
            Ok(flushed) => {
                self.log.borrow_mut().finish_flush(flushed, self.host.wall());
            }
            Err(_) => self.halt().await,
        }
    }

    fn emit_appended(&self, batch: &AppendedBatch, cause: EventId) {
        self.kept.grown.set(self.kept.grown.get() + u64::from(batch.bytes));
        let records = u32::try_from(batch.last_offset - batch.base_offset + 1).unwrap_or(u32::MAX);
        let (offset, epoch, crc) = (batch.base_offset, batch.leader_epoch, batch.crc);
        self.host.emit(cause, EventKind::MetadataAppended { offset, records, epoch, crc });
    }

    /// All before `to` is committed, as far as the log reaches.
    pub fn commit(&self, to: i64, cause: EventId) {
        let to = to.min(self.end().offset);
        if to <= self.committed.get() {
            return;
        }
        self.committed.set(to);
        self.log.borrow_mut().set_high_watermark(to);
        let epoch = self.ask(Replica::epoch);
        self.cause.set(self.host.emit(cause, EventKind::MetadataCommitted { to, epoch }));
        self.news.notify_waiters();
    }

    /// Whole batches from an offset on, below `bound`.
    pub fn read(&self, from: i64, bound: i64) -> Bytes {
        const MOST: usize = 1 << 20;
        self.log.borrow().read(from, MOST, bound, true).map(|read| read.bytes).unwrap_or_default()
    }

    /// Where a follower's log leaves this one: the last epoch that they share, and where it ends here.
    pub fn diverges(&self, follower: OffsetAndEpoch) -> Option<OffsetAndEpoch> {
        // A new leader may be asked before it has written the first record of its epoch.
        let end = self.end();
        if follower.epoch > end.epoch {
            return Some(end);
        }
        let own = self.log.borrow().epoch_end(follower.epoch);
        let agrees = follower.offset == 0 || (own.epoch == follower.epoch && follower.offset <= own.end_offset);
        (!agrees).then_some(OffsetAndEpoch { epoch: own.epoch.max(0), offset: own.end_offset.max(0) })
    }
}

/// Whether a log reaches the end of a snapshot, and agrees with it on the epoch of the last record.
fn continues(log: &Log, snapshot: OffsetAndEpoch) -> bool {
    let agrees =
        log.start_offset() == snapshot.offset || log.epochs().epoch_of(snapshot.offset - 1) == Some(snapshot.epoch);
    agrees && log.end_offset() >= snapshot.offset && log.epochs().latest().is_some()
}

/// The end of a log by its last record: an election may have begun an epoch that has none.
fn end_of(log: &Log, kept: &Kept) -> OffsetAndEpoch {
    let offset = log.end_offset();
    let snapshot = kept.snapshot.borrow().as_ref().map(|snapshot| snapshot.end).filter(|end| end.offset == offset);
    let epoch = log.epochs().epoch_of(offset - 1).or(snapshot.map(|end| end.epoch));
    OffsetAndEpoch { epoch: epoch.unwrap_or(0), offset }
}

fn moment(host: &Host, settings: &Settings, entropy: &RefCell<Entropy>, end: OffsetAndEpoch) -> ReplicaContext {
    let timeout = u64::try_from(settings.controller_quorum_election_timeout_ms).unwrap_or(1).max(1);
    let patience = Duration::from_millis(timeout + entropy.borrow_mut().below(timeout));
    ReplicaContext { time: Duration::from_nanos(host.now().as_nanos()), end, patience }
}

fn role(role: &Role) -> QuorumRole {
    match role {
        Role::Unattached { .. } => QuorumRole::Unattached,
        Role::Follower { .. } => QuorumRole::Follower,
        Role::Prospective { .. } => QuorumRole::Prospective,
        Role::Candidate { .. } => QuorumRole::Candidate,
        Role::Leader(_) => QuorumRole::Leader,
        Role::Resigned { .. } => QuorumRole::Resigned,
    }
}
