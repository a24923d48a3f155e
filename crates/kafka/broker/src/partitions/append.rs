//! Appends on the leader, and the flushes that they wait for.

use std::rc::Rc;

use bytes::Bytes;
use host::Host;
use log::{Appended, AppendedBatch};
use trace::{EventId, EventKind, Partition};
use wire::batch::{BatchHeader, EndTransactionMarker, MarkerKind};
use wire::kafka::ErrorCode;

use super::replica::{Replica, Role};
use super::table::Partitions;
use crate::Flaw;

/// What a produce request's batch became on the leader.
#[derive(Clone, Copy, Debug)]
pub struct Written {
    /// Offset of its first record.
    pub base_offset: i64,
    /// Offset of its last record.
    pub last_offset: i64,
    /// The leader epoch.
    pub leader_epoch: i32,
    /// The first epoch of the leadership it was appended in.
    pub since: i32,
    /// Log start offset.
    pub log_start: i64,
    /// The leader's clock that stamped it, in ms; -1 if the producer's did.
    pub stamped_at: i64,
    /// Its `Appended` or `Deduplicated` event.
    pub event: EventId,
}

/// What is appended on a leader.
#[derive(Clone, Debug)]
pub enum Entry {
    /// A client's batch. Only clients number their batches.
    Produced(Bytes),
    /// A batch of a coordinator on this broker, and the leader epoch in which it was decided, if that matters: another coordinator may
    /// have decided otherwise since.
    Own(Bytes, Option<i32>),
    /// The marker that ends the transaction of a producer, given by id and epoch.
    Marker((i64, i16), EndTransactionMarker),
}

impl Entry {
    fn size(&self) -> usize {
        match self {
            Entry::Produced(batch) | Entry::Own(batch, _) => batch.len(),
            Entry::Marker(..) => MARKER_SIZE,
        }
    }
}

/// The producer of a batch that belongs to a transaction.
pub fn transactional_producer(batch: &[u8]) -> Option<(i64, i16)> {
    let header = BatchHeader::parse(batch).ok().filter(BatchHeader::is_transactional)?;
    Some((header.producer_id, header.producer_epoch))
}

/// The size of a batch with a transaction marker.
const MARKER_SIZE: usize = 78;

impl Partitions {
    /// Appends on the leader, flushes if that is due, and lets the high watermark follow.
    ///
    /// # Errors
    /// `NOT_LEADER_OR_FOLLOWER`, `NOT_ENOUGH_REPLICAS` (acks=all and an ISR below min.insync.replicas: nothing was
    /// appended), or what the log says.
    pub async fn append(
        &self,
        replica: &Rc<Replica>,
        entry: Entry,
        acks: i16,
        cause: EventId,
    ) -> Result<Written, ErrorCode> {
        let busy = self.local.threads.occupy().await;
        let written = {
            // In the order in which they came, also after a stall of the disk: a group's commits were decided in that order.
            let _turn = replica.appending.lock().await;
            self.local.host.disk().admit(entry.size()).await;
            if self.write_topic_id(replica).await.is_err() {
                self.disk_failed(replica, cause);
                return Err(ErrorCode::KafkaStorageError);
            }
            self.append_now(replica, entry, acks, cause)?
        };
        self.count_appended(replica, written.event).await?;
        drop(busy);
        if self.canary.is_due()
            && let Some(moved) = replica.advance_alone(&self.local.host, written.event)
        {
            self.produced.changed(replica.partition, moved);
        }
        let event = self.advance(replica, written.event).unwrap_or(written.event);
        self.replicated.changed(replica.partition, event);
        Ok(written)
    }

    /// Whether this leader asks a producer's coordinator before it takes the first batch of a transaction (KIP-890).
    pub fn asks_coordinators(&self) -> bool {
        self.local.settings.transaction_partition_verification_enable && !self.local.flaws.has(Flaw::HangingTxn)
    }

    fn append_now(&self, replica: &Replica, entry: Entry, acks: i16, cause: EventId) -> Result<Written, ErrorCode> {
        let mut state = replica.change();
        let Role::Leader(leader) = &state.role else { return Err(ErrorCode::NotLeaderOrFollower) };
        if self.is_closing() {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        if acks == -1 && leader.isr().len() < replica.isr_for_acks(leader) {
            return Err(ErrorCode::NotEnoughReplicas);
        }
        let (leader_epoch, since) = (leader.epoch(), leader.since());
        let now = self.local.host.wall();
        let stamped_at = if replica.settings.borrow().stamps_at_append() { now } else { -1 };
        if let Entry::Produced(batch) | Entry::Own(batch, _) = &entry
            && let Some(producer) = transactional_producer(batch)
            && !state.log.has_open_transaction(producer)
            && replica.verified.borrow_mut().remove(&producer.0).is_none()
            && self.asks_coordinators()
        {
            // No coordinator was asked, or the transaction has ended since.
            return Err(ErrorCode::InvalidTxnState);
        }
        let appended = match entry {
            Entry::Produced(batch) => state.log.append_as_leader(batch, leader_epoch, now),
            Entry::Own(_, Some(decided_in)) if decided_in != leader_epoch => {
                return Err(ErrorCode::NotLeaderOrFollower);
            }
            Entry::Own(batch, _) => state.log.append_as_coordinator(batch, leader_epoch, now).map(Appended::New),
            Entry::Marker(producer, marker) => {
                let (id, epoch) = producer;
                if !self.local.flaws.has(Flaw::VerifyThenAppendRace) {
                    replica.verified.borrow_mut().retain(|verified, ended_by| *verified != id || epoch < *ended_by);
                }
                state.log.append_marker(producer, marker, leader_epoch, now).map(Appended::New)
            }
        };
        let appended = appended.map_err(|error| {
            let code = error.code();
            if code == ErrorCode::KafkaStorageError {
                self.disk_failed(replica, cause);
            }
            code
        })?;
        let event = match appended {
            Appended::New(batch) => {
                let event = replica.emit_appended(&self.local.host, &batch, true, cause);
                // This event comes before any reader can get the marker.
                batch
                    .marker
                    .map_or(event, |marker| self.local.host.emit(event, marked(replica.partition, &batch, marker)))
            }
            Appended::Duplicate { base_offset, producer_id, producer_epoch, sequence, .. } => {
                let partition = replica.partition;
                let known = EventKind::Deduplicated { partition, base_offset, producer_id, producer_epoch, sequence };
                self.local.host.emit(cause, known)
            }
        };
        let (base_offset, last_offset) = (appended.base_offset(), appended.last_offset());
        let log_start = state.log.start_offset();
        Ok(Written { base_offset, last_offset, leader_epoch, since, log_start, stamped_at, event })
    }

    /// Lets what was appended count: at once, or after the flush that is due (`log.flush.interval.messages`). Until then
    /// no one may replicate or acknowledge it.
    ///
    /// # Errors
    /// `KAFKA_STORAGE_ERROR` if the flush failed.
    pub async fn count_appended(&self, replica: &Rc<Replica>, cause: EventId) -> Result<(), ErrorCode> {
        loop {
            let flush = {
                let (now, mut state) = (self.local.host.wall(), replica.change());
                if !state.log.interval_is_over(now) {
                    state.counted_end = state.log.end_offset();
                    drop(state);
                    self.flush_in_background(replica, cause);
                    return Ok(());
                }
                (!state.flushing).then(|| {
                    state.flushing = true;
                    state.log.begin_flush()
                })
            };
            match flush {
                Some(flush) => self.finish_flush(replica, flush, cause).await?,
                None => replica.flushed.notified().await,
            }
        }
    }

    /// Flushes all of a replica's log.
    ///
    /// # Errors
    /// `KAFKA_STORAGE_ERROR` if the flush failed.
    pub async fn flush(&self, replica: &Rc<Replica>, cause: EventId) -> Result<(), ErrorCode> {
        let flush = loop {
            {
                let mut state = replica.work();
                if !state.flushing {
                    state.flushing = true;
                    break state.log.begin_flush();
                }
            }
            replica.flushed.notified().await;
        };
        self.finish_flush(replica, flush, cause).await
    }

    /// Flushes segments that were rolled, and the directory, if that is due; no one waits for it, as in Kafka. A flush that is under way
    /// already looks again at its end.
    fn flush_in_background(&self, replica: &Rc<Replica>, cause: EventId) {
        let Some(mut flush) = begin_due_flush(&self.local.host, replica) else { return };
        let (host, replica, directories) = (self.local.host.clone(), replica.clone(), self.directories.clone());
        self.local.host.spawn("log-flush", async move {
            loop {
                match run_flush(&host, &replica, flush, cause).await {
                    Ok(()) => {}
                    Err(ErrorCode::KafkaStorageError) => return directories.fail(replica.directory, cause),
                    Err(_) => return,
                }
                let Some(next) = begin_due_flush(&host, &replica) else { return };
                flush = next;
            }
        });
    }

    async fn finish_flush(&self, replica: &Rc<Replica>, flush: log::Flush, cause: EventId) -> Result<(), ErrorCode> {
        let flushed = run_flush(&self.local.host, replica, flush, cause).await;
        match flushed {
            Ok(()) => self.flush_in_background(replica, cause),
            Err(ErrorCode::KafkaStorageError) => self.disk_failed(replica, cause),
            Err(_) => {}
        }
        flushed
    }
}

fn marked(partition: Partition, batch: &AppendedBatch, marker: EndTransactionMarker) -> EventKind {
    let AppendedBatch { base_offset: offset, producer_id, producer_epoch, .. } = *batch;
    let committed = marker.kind == MarkerKind::Commit;
    EventKind::TransactionMarked { partition, offset, producer_id, producer_epoch, committed }
}

fn begin_due_flush(host: &Host, replica: &Replica) -> Option<log::Flush> {
    let mut state = replica.work();
    if state.flushing {
        return None;
    }
    let flush = state.log.begin_due_flush(host.wall())?;
    state.flushing = true;
    Some(flush)
}

/// Flushes a log; `NOT_LEADER_OR_FOLLOWER` if its files went meanwhile, which no fsync can find then.
async fn run_flush(host: &Host, replica: &Replica, flush: log::Flush, cause: EventId) -> Result<(), ErrorCode> {
    let result = flush.run().await;
    {
        let mut state = replica.change();
        state.flushing = false;
        // Where files are gone, another log may have been begun in their place, and what was synced may be its directory.
        if let Ok(flushed) = result
            && !replica.deleted.get()
        {
            // None if the log was truncated meanwhile, or others flushed as far.
            if let Some(to) = state.log.flushed(flushed, host.wall()) {
                host.emit(cause, EventKind::Flushed { partition: replica.partition, to });
                state.counted_end = state.counted_end.max(to);
            }
            replica.flushed.notify_waiters();
            return Ok(());
        }
    }
    replica.flushed.notify_waiters();
    Err(if replica.deleted.get() { ErrorCode::NotLeaderOrFollower } else { ErrorCode::KafkaStorageError })
}
