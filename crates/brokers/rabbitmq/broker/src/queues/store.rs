//! Writes the file of a durable classic queue, and recovers the queue from it.
//!
//! Records wait in memory until a confirm is due, the queue is idle or the buffer is full. RabbitMQ 4 confirms after
//! the write, without an fsync, so a confirmed message survives a kill but not always a power loss.

use std::io;
use std::rc::Rc;
use std::time::Duration;

use flaws::rabbitmq::Flaw;
use host::{Disk, File, History, Host, Open, StateIndex, Time};
use rabbitmq_queue::{ChannelId, Queue, Record, Reply, StoredQueue};

use super::classic::{ClassicQueue, ClassicQueues};
use super::idle_timeout::next_idle_timeout;
use super::mirroring::send_receipt;
use super::respond;
use super::store_history::StoreHistory;
use crate::cluster::{Response, wait_for_disk_space};
use crate::config::Version;
use crate::context::{Context, QueueId};
use crate::fatal::FatalError;
use crate::handle::Handle;
use crate::metadata::QueueInfo;
use crate::timers::Timer;

const DIRECTORY: &str = "queues";
/// The buffer is written at this many records, the size of a segment of RabbitMQ's queue index.
const MAX_BUFFERED_RECORDS: usize = 4096;
const MAX_BUFFERED_BYTES: usize = 16 << 20;
/// The age at which Linux writes a dirty page to the device.
const WRITEBACK_DELAY: Duration = Duration::from_secs(30);

fn path(queue: QueueId) -> String {
    format!("{DIRECTORY}/{queue}.qs")
}

pub(super) struct Store {
    queue: QueueId,
    /// `None` until the first write creates it.
    file: Option<File>,
    buffer: Vec<u8>,
    buffered_records: usize,
    last_activity: Time,
    /// The time without activity after which the buffer is written.
    idle_timeout: Duration,
    /// The publishers' sequence numbers to confirm after the next write.
    confirms: Vec<(ChannelId, u64)>,
    /// Whether the buffer must be written, and whether a task is writing.
    is_due: bool,
    is_writing: bool,
    needs_sync: bool,
    /// Whether the next write must replace the file.
    needs_rewrite: bool,
    /// The last entry that was recovered after a crash, for the flaw `recovered-journal-not-written`.
    last_crash_entry: Option<u64>,
    history: Option<StoreHistory>,
}

/// One write to the file.
struct Batch {
    /// The file to append to; `None` if `bytes` replace the file.
    file: Option<File>,
    bytes: Vec<u8>,
    needs_sync: bool,
    confirms: Vec<(ChannelId, u64)>,
    /// The file's history, and its state after this write.
    state: Option<(History, StateIndex)>,
}

/// Records that a queue may have no file, and returns the file's history.
fn record_no_file(disk: &Disk, path: &str) -> Option<StoreHistory> {
    let mut history = StoreHistory::open(disk, path)?;
    history.replace(&[]);
    Some(history)
}

fn delete_file(disk: &Disk, path: &str) -> io::Result<()> {
    record_no_file(disk, path);
    disk.delete(path)
}

impl Store {
    /// The store of a queue without a file.
    pub fn new(ctx: &Context, queue: QueueId) -> Store {
        Store::with_history(queue, record_no_file(&ctx.host.disk(), &path(queue)))
    }

    fn with_history(queue: QueueId, history: Option<StoreHistory>) -> Store {
        Store {
            history,
            queue,
            file: None,
            buffer: Vec::new(),
            buffered_records: 0,
            last_activity: Time::ZERO,
            idle_timeout: Duration::ZERO,
            confirms: Vec::new(),
            is_due: false,
            is_writing: false,
            needs_sync: false,
            needs_rewrite: false,
            last_crash_entry: None,
        }
    }

    pub fn append(&mut self, ctx: &mut Context, record: &Record) {
        record.append_to(&mut self.buffer);
        if let Some(history) = &mut self.history {
            history.append(record);
        }
        self.buffered_records += 1;
        self.end_idle_time(ctx);
        ctx.ensure_timer(Timer::StoreIdle(self.queue), self.idle_timeout);
        if self.buffered_records >= MAX_BUFFERED_RECORDS || self.buffer.len() >= MAX_BUFFERED_BYTES {
            self.write(ctx);
        }
    }

    /// In RabbitMQ 4, a request delays the write of the buffer even if it changes nothing.
    pub fn on_request(&mut self, ctx: &mut Context) {
        if ctx.config.version != Version::V3_10 {
            self.end_idle_time(ctx);
        }
    }

    fn end_idle_time(&mut self, ctx: &mut Context) {
        let idle_time = ctx.now - self.last_activity;
        self.idle_timeout = next_idle_timeout(ctx.config.version, self.idle_timeout, idle_time, &mut ctx.timing);
        self.last_activity = ctx.now;
    }

    pub fn confirm_after_write(&mut self, ctx: &mut Context, channel: ChannelId, sequence: u64) {
        self.confirms.push((channel, sequence));
        self.needs_sync |= ctx.config.version == Version::V3_10;
        self.write(ctx);
    }

    /// Replaces the file, because the queue's state no longer follows from its records.
    pub fn rewrite(&mut self, ctx: &mut Context) {
        self.needs_rewrite = true;
        self.write(ctx);
    }

    fn write(&mut self, ctx: &mut Context) {
        self.is_due = true;
        if !std::mem::replace(&mut self.is_writing, true) {
            let queue = self.queue;
            ctx.spawn("queue-store", move |handle| write_batches(handle, queue));
        }
    }

    /// Deletes the file. One that remains is deleted at the next start.
    pub fn delete(self, ctx: &Context) {
        let _ = delete_file(&ctx.host.disk(), &path(self.queue));
    }
}

impl ClassicQueue {
    fn take_batch(&mut self, ctx: &Context) -> Option<Batch> {
        let store = self.store.as_mut()?;
        store.is_writing = std::mem::take(&mut store.is_due);
        if !store.is_writing {
            return None;
        }
        let appended = std::mem::take(&mut store.buffer);
        store.buffered_records = 0;
        let (needs_sync, confirms) = (std::mem::take(&mut store.needs_sync), std::mem::take(&mut store.confirms));
        let is_rewrite = std::mem::take(&mut store.needs_rewrite);
        let file = if is_rewrite { None } else { store.file.clone() };
        let file = file.filter(|file| !self.needs_compaction(ctx.thresholds.min_compaction_bytes, file.len()));
        let bytes = if file.is_some() { appended } else { self.compacted() };
        if file.is_none() {
            self.on_compacted(bytes.len());
        }
        Some(Batch { file, bytes, needs_sync, confirms, state: self.written_state(is_rewrite) })
    }

    /// The state that the next write gives the file. Only a rewrite does not follow from the appended records.
    fn written_state(&mut self, is_rewrite: bool) -> Option<(History, StateIndex)> {
        self.store.as_ref()?.history.as_ref()?;
        let rewritten = is_rewrite.then(|| self.with_stored_queue(Queue::records));
        let states = self.store.as_mut()?.history.as_mut()?;
        if let Some(records) = rewritten {
            states.replace(&records);
        }
        Some((states.history.clone(), states.history.latest()))
    }

    /// The content of the file after a clean shutdown.
    fn final_file(&self, ctx: &Context) -> Vec<u8> {
        let lost = self.store.as_ref().and_then(|store| store.last_crash_entry);
        let mut file = match lost.filter(|_| ctx.has_flaw(Flaw::RecoveredJournalNotWritten)) {
            None => self.compacted(),
            Some(last_lost) => {
                let mut file = Queue::new(self.queue.name().clone(), self.queue.config().clone(), 0).compacted();
                let is_kept =
                    |record: &Record| !matches!(record, Record::Published { entry, .. } if *entry <= last_lost);
                self.queue.records().into_iter().filter(is_kept).for_each(|record| record.append_to(&mut file));
                file
            }
        };
        Record::Stopped.append_to(&mut file);
        file
    }
}

impl ClassicQueues {
    fn store(&mut self, queue: QueueId) -> Option<&mut Store> {
        self.0.get_mut(&queue)?.store.as_mut()
    }

    pub fn on_store_idle(&mut self, ctx: &mut Context, queue: QueueId) {
        let Some(store) = self.store(queue).filter(|store| !store.buffer.is_empty() && !ctx.is_stopping) else {
            return;
        };
        match store.last_activity + store.idle_timeout {
            idle_at if idle_at > ctx.now => ctx.timers.set(Timer::StoreIdle(queue), idle_at, ctx.cause),
            _ => store.write(ctx),
        }
    }

    fn on_written(&mut self, ctx: &mut Context, queue: QueueId, file: File, confirms: Vec<(ChannelId, u64)>) {
        match self.store(queue) {
            Some(store) => store.file = Some(file),
            None => Store::new(ctx, queue).delete(ctx),
        }
        for (channel, sequence) in confirms {
            match channel.id {
                // No channel has this id: the write is a mirrored queue's, and its master waits for the receipt.
                0 => send_receipt(ctx, queue, channel.node, sequence),
                _ => {
                    if let Some(classic) = self.0.get_mut(&queue) {
                        classic.record_acceptance(ctx, channel, sequence);
                    }
                    respond(ctx, queue, channel, Response::Reply(Reply::Confirm { sequence }));
                }
            }
        }
    }
}

async fn write_batches(handle: Handle, queue: QueueId) {
    while let Some(batch) = handle.with(|node| node.classic.0.get_mut(&queue)?.take_batch(&node.ctx)) {
        let written = match &batch.file {
            Some(file) => append(&handle.host, file, &batch).await.map(|()| file.clone()),
            None => replace(&handle.host, queue, &batch.bytes).await,
        };
        if let (Ok(_), Some((history, state))) = (&written, &batch.state) {
            let is_synced = batch.needs_sync || batch.file.is_none();
            if is_synced { history.mark_durable(*state) } else { history.mark_written(*state) }
        }
        match written {
            Ok(file) => handle.with(|node| node.classic.on_written(&mut node.ctx, queue, file, batch.confirms)),
            Err(error) => {
                return FatalError::file(&handle.host, &path(queue), error).exit(&handle.host, handle.cause.get());
            }
        }
    }
    // A shutdown waits for the last write.
    handle.with(|node| node.ctx.is_stopping.then(|| node.ctx.notify_changed()));
}

async fn append(host: &Host, file: &File, batch: &Batch) -> io::Result<()> {
    host.disk().admit(batch.bytes.len()).await;
    wait_for_disk_space(host).await;
    file.append(&batch.bytes)?;
    if batch.needs_sync { file.sync().await } else { Ok(()) }
}

async fn replace(host: &Host, queue: QueueId, content: &[u8]) -> io::Result<File> {
    let disk = host.disk();
    disk.admit(content.len()).await;
    wait_for_disk_space(host).await;
    disk.write_atomically(&path(queue), content).await?;
    open(host, queue)
}

fn open(host: &Host, queue: QueueId) -> io::Result<File> {
    let file = host.disk().open(&path(queue), Open::Existing)?;
    file.write_back_after(WRITEBACK_DELAY);
    Ok(file)
}

/// Starts the given durable queues from their files, and deletes all other files.
pub async fn recover_stores(handle: &Handle, queues: &[Rc<QueueInfo>]) -> Result<(), FatalError> {
    let (host, disk) = (&handle.host, handle.host.disk());
    let failed = |error| FatalError::file(host, DIRECTORY, error);
    wait_for_disk_space(host).await;
    disk.create_dir_all(DIRECTORY).map_err(failed)?;
    disk.sync_dir("").await.map_err(failed)?;
    let needed: sorted::Set<_> = queues.iter().map(|info| path(info.id)).collect();
    let files = disk.list(DIRECTORY).map_err(failed)?.into_iter().map(|entry| format!("{DIRECTORY}/{}", entry.name));
    for file in files.filter(|file| !needed.contains(file)) {
        delete_file(&disk, &file).map_err(failed)?;
    }
    for info in queues {
        let path = path(info.id);
        recover(handle, info.clone()).await.map_err(|error| FatalError::file(host, &path, error))?;
    }
    Ok(())
}

async fn recover(handle: &Handle, info: Rc<QueueInfo>) -> io::Result<()> {
    let (disk, path) = (handle.host.disk(), path(info.id));
    let content = if disk.exists(&path) { disk.read(&path)? } else { Vec::new() };
    let mut clean_end = Vec::new();
    Record::Stopped.append_to(&mut clean_end);
    let has_crashed = !content.ends_with(&clean_end);
    let stored = StoredQueue::read(content.into()).map_err(io::Error::other)?;
    let (name, is_intact) = (info.declaration.name.clone(), stored.discarded_bytes() == 0);
    let queue = handle.with(|node| Queue::recover(name, info.config(&node.ctx), stored, node.ctx.wall()));
    let records = queue.records();
    let mut history = StoreHistory::open(&disk, &path);
    if let Some(history) = &mut history {
        history.check_recovery(&records);
    }
    let unsynced = if is_intact { reopen_unsynced(handle, info.id, &records[0]).await? } else { None };
    let file = match unsynced {
        Some(file) => file,
        None => replace(&handle.host, info.id, &queue.compacted()).await?,
    };
    let entries = records.into_iter().filter_map(|record| match record {
        Record::Published { entry, .. } if has_crashed => Some(entry),
        _ => None,
    });
    let store = Store { file: Some(file), last_crash_entry: entries.max(), ..Store::with_history(info.id, history) };
    handle.with(|node| {
        node.ctx.emit(queue.recovered_event());
        node.classic.start(&mut node.ctx, info, queue, Some(store));
    });
    Ok(())
}

/// Appends `started` to a file whose writeback is not yet due, and returns that file. RabbitMQ 4 does not sync at recovery,
/// so a power loss can still take the messages from before a crash.
async fn reopen_unsynced(handle: &Handle, queue: QueueId, started: &Record) -> io::Result<Option<File>> {
    let (disk, path) = (handle.host.disk(), path(queue));
    if handle.with(|node| node.ctx.config.version == Version::V3_10) || !disk.exists(&path) {
        return Ok(None);
    }
    wait_for_disk_space(&handle.host).await;
    let file = open(&handle.host, queue)?;
    if file.dirty_time().is_none() {
        return Ok(None);
    }
    let mut bytes = Vec::new();
    started.append_to(&mut bytes);
    file.append(&bytes)?;
    Ok(Some(file))
}

/// Stops all classic queues, and writes and syncs their files.
pub async fn close_stores(handle: &Handle) -> Result<(), FatalError> {
    handle.with(|node| {
        node.classic.stop(&node.ctx);
        node.leave_partition();
    });
    let is_idle = |queue: &ClassicQueue| queue.store.as_ref().is_none_or(|store| !store.is_writing);
    handle.wait_until(|node| node.classic.0.values().all(is_idle)).await;
    let files: Vec<_> = handle.with(|node| {
        let durable = node.classic.0.values_mut().filter(|queue| queue.store.is_some());
        let final_write =
            |queue: &mut ClassicQueue| (queue.info.id, queue.final_file(&node.ctx), queue.written_state(false));
        durable.map(final_write).collect()
    });
    for (queue, content, state) in files {
        let written = replace(&handle.host, queue, &content).await;
        written.map_err(|error| FatalError::file(&handle.host, &path(queue), error))?;
        if let Some((history, state)) = state {
            history.mark_durable(state);
        }
    }
    Ok(())
}
