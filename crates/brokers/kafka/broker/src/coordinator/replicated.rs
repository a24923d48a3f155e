//! A map whose changes are records in one partition of an internal topic, like a shard of Kafka's
//! `CoordinatorRuntime`. A change is visible in memory once it is appended, and its result is returned once it is
//! replicated.

use std::cell::{Cell, Ref, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use sorted::Map;
use tokio::sync::Mutex;
use trace::{EventId, EventKind, Partition};
use wire::batch::BatchBuilder;
use wire::codec::Writer;
use wire::kafka::ErrorCode;

use super::internal_topic::await_replicas;
use crate::partitions::append::{AppendInfo, Entry};
use crate::partitions::replica::Replica;
use crate::partitions::table::Partitions;

/// The outputs of one change.
#[derive(Default, Debug)]
pub struct Change {
    /// Keys and values, written as one batch. `None` is a tombstone.
    pub records: Vec<(Bytes, Option<Bytes>)>,
    /// Events to emit once the records are appended.
    pub events: Vec<EventKind>,
    /// An event to emit once the records are replicated.
    pub replicated_event: Option<EventKind>,
}

/// The events that wait for replication, each with the last offset of its change. Changes that are replicated together
/// resume in any order, and this queue keeps their events in the order of the log.
#[derive(Default)]
struct PendingEvents(VecDeque<(i64, EventKind)>);

impl PendingEvents {
    /// Removes the oldest event, if its change ends at or before `offset`.
    fn pop_through(&mut self, offset: i64) -> Option<EventKind> {
        self.0.front().filter(|(last_offset, _)| *last_offset <= offset)?;
        self.0.pop_front().map(|(_, event)| event)
    }
}

/// Encodes a coordinator record's key or value. A key begins with the record's type, a value with its version.
pub fn encode(prefix: i16, fields: impl FnOnce(&mut Writer)) -> Bytes {
    let mut writer = Writer::with_capacity(64);
    writer.i16(prefix);
    fields(&mut writer);
    writer.bytes.into()
}

/// The state that a coordinator has loaded from one partition.
pub struct ReplicatedMap<K, V> {
    partitions: Rc<Partitions>,
    replica: Rc<Replica>,
    /// The time limit for the replication of a change.
    timeout: Duration,
    entries: RefCell<Map<K, V>>,
    /// Held from a change's computation to its append, so that the log has the order of the changes.
    append_lock: Mutex<()>,
    last_append: Cell<Option<AppendInfo>>,
    pending_events: RefCell<PendingEvents>,
    is_unloaded: Cell<bool>,
}

impl<K: Ord + Clone, V: Clone> ReplicatedMap<K, V> {
    pub fn new(partitions: Rc<Partitions>, replica: Rc<Replica>, timeout: Duration, entries: Map<K, V>) -> Self {
        ReplicatedMap {
            partitions,
            replica,
            timeout,
            entries: RefCell::new(entries),
            append_lock: Mutex::new(()),
            last_append: Cell::new(None),
            pending_events: RefCell::default(),
            is_unloaded: Cell::new(false),
        }
    }

    /// The entries, including changes that are not replicated yet.
    pub fn entries(&self) -> Ref<'_, Map<K, V>> {
        self.entries.borrow()
    }

    /// Whether an append is in progress, so that the log may have a change that the entries lack.
    pub fn is_appending(&self) -> bool {
        self.append_lock.try_lock().is_err()
    }

    /// The partition that stores the entries.
    pub fn partition(&self) -> Partition {
        self.replica.partition
    }

    /// The keys of all entries, including the one that an append in progress creates.
    pub async fn keys(&self) -> Vec<K> {
        let _guard = self.append_lock.lock().await;
        self.entries().keys().cloned().collect()
    }

    /// Drops the entries and fails all later changes, because this broker is no longer the coordinator.
    pub fn unload(&self) {
        self.is_unloaded.set(true);
        self.entries.take();
    }

    /// Runs `operation` on an entry, appends its records, and waits until they and all earlier ones are replicated.
    /// Advances `cause` to the last event.
    ///
    /// # Errors
    /// As [`ReplicatedMap::append`] and [`ReplicatedMap::replicate`].
    pub async fn update<T>(
        &self,
        key: &K,
        cause: &mut EventId,
        operation: impl FnOnce(&mut Option<V>, &mut Change) -> Result<T, ErrorCode>,
    ) -> Result<T, ErrorCode> {
        let result = self.append(key, cause, operation).await?;
        self.replicate(cause).await.map(|()| result)
    }

    /// Runs `operation` on an entry, and appends its records to the local log.
    ///
    /// # Errors
    /// The operation's error, `NOT_COORDINATOR` or `COORDINATOR_NOT_AVAILABLE`. The entry is then unchanged.
    pub async fn append<T>(
        &self,
        key: &K,
        cause: &mut EventId,
        operation: impl FnOnce(&mut Option<V>, &mut Change) -> Result<T, ErrorCode>,
    ) -> Result<T, ErrorCode> {
        let host = &self.partitions.local.host;
        let _guard = self.append_lock.lock().await;
        self.check_loaded()?;
        let (mut entry, mut change) = (self.entries().get(key).cloned(), Change::default());
        let result = operation(&mut entry, &mut change)?;
        if !change.records.is_empty() {
            let mut batch = BatchBuilder::default();
            for (key, value) in &change.records {
                batch.append(host.wall(), Some(key), value.as_deref(), &[]);
            }
            let batch = Entry::Coordinator(batch.build(0, -1), Some(self.replica.leader_epoch()));
            let written = self.partitions.append(&self.replica, batch, -1, *cause).await.map_err(coordinator_error)?;
            self.check_loaded()?;
            self.last_append.set(Some(written));
            *cause = written.event;
        }
        match entry {
            Some(entry) => self.entries.borrow_mut().insert(key.clone(), entry),
            None => self.entries.borrow_mut().remove(key),
        };
        for event in change.events {
            *cause = host.emit(*cause, event);
        }
        if let Some(event) = change.replicated_event {
            self.pending_events.borrow_mut().0.push_back((self.last_offset(), event));
        }
        Ok(result)
    }

    /// Waits until all appended changes are replicated, and emits the events that waited for that.
    ///
    /// # Errors
    /// `NOT_COORDINATOR`, or `COORDINATOR_NOT_AVAILABLE` after the timeout. The changes may still take effect.
    pub async fn replicate(&self, cause: &mut EventId) -> Result<(), ErrorCode> {
        let last_offset = self.last_offset();
        if let Some(last) = self.last_append.get().filter(|last| last.last_offset >= self.replica.high_watermark()) {
            let waiting = AppendInfo { event: *cause, ..last };
            let replicated = await_replicas(&self.partitions, &self.replica, waiting, self.timeout).await;
            *cause = replicated.map_err(coordinator_error)?;
        }
        self.check_loaded()?;
        let replicated = *cause;
        while let Some(event) = self.pending_events.borrow_mut().pop_through(last_offset) {
            *cause = self.partitions.local.host.emit(replicated, event);
        }
        Ok(())
    }

    /// The offset of the last record appended since the load, or -1.
    fn last_offset(&self) -> i64 {
        self.last_append.get().map_or(-1, |last| last.last_offset)
    }

    fn check_loaded(&self) -> Result<(), ErrorCode> {
        if self.is_unloaded.get() { Err(ErrorCode::NotCoordinator) } else { Ok(()) }
    }
}

/// Maps an append error to the error for the client, as Kafka's `CoordinatorOperationExceptionHelper` does.
fn coordinator_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::UnknownTopicOrPartition
        | ErrorCode::NotEnoughReplicas
        | ErrorCode::NotEnoughReplicasAfterAppend
        | ErrorCode::RequestTimedOut => ErrorCode::CoordinatorNotAvailable,
        ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge => ErrorCode::UnknownServerError,
        _ => ErrorCode::NotCoordinator,
    }
}

#[cfg(test)]
mod tests {
    use trace::Name;

    use super::*;

    #[test]
    fn a_change_that_resumes_first_emits_the_events_of_earlier_changes_before_its_own() {
        let (group, partition) = (Name::new("mail"), Partition::new("email", 0));
        let stored = |start_offset| EventKind::ShareStateStored { group, partition, start_offset, state_epoch: 1 };
        let mut pending = PendingEvents([(5, stored(32)), (6, stored(34)), (7, stored(35))].into());
        let popped = [6, 6, 6, 5, 7].map(|offset| pending.pop_through(offset));
        assert_eq!(popped, [Some(stored(32)), Some(stored(34)), None, None, Some(stored(35))]);
    }
}
