//! Loads a partition's transactions when this broker becomes its leader, and unloads them when it resigns.

use std::rc::Rc;

use sorted::Map;
use trace::EventId;
use wire::batch::{Batch, Record, records};
use wire::codec::Malformed;

use super::completion::{run_completion, run_expirations, run_timeouts};
use super::coordinator::{Entry, Shard, TransactionCoordinator, stored_event};
use super::records::decode_key;
use super::transaction::Transaction;
use crate::coordinator::history::ShardHistory;
use crate::coordinator::internal_topic;
use crate::partitions::replica::Replica;

/// Starts loading a partition of `__transaction_state` that this broker now leads.
pub fn on_election(coordinator: &Rc<TransactionCoordinator>, replica: &Rc<Replica>, cause: EventId) {
    let (index, leader_epoch) = (replica.partition.index, replica.leader_epoch());
    if coordinator.never_resigns.get()
        && let Some(kept) = coordinator.shards.borrow_mut().get_mut(&index)
    {
        kept.loaded = false;
        return;
    }
    let load = coordinator.last_load_id.get() + 1;
    // Starts the timers only when the broker first becomes a coordinator.
    if load == 1 {
        coordinator.local.host.spawn("transaction-timeouts", run_timeouts(coordinator.clone()));
        coordinator.local.host.spawn("transaction-expirations", run_expirations(coordinator.clone()));
    }
    coordinator.last_load_id.set(load);
    let empty = Shard { leader_epoch, load, loaded: false, entries: Map::new(), has_failed_write: false };
    coordinator.shards.borrow_mut().insert(index, empty);
    coordinator.local.host.spawn("transaction-load", run_load(coordinator.clone(), replica.clone(), load, cause));
}

/// Unloads a partition of `__transaction_state` that this broker no longer leads.
pub fn on_resignation(coordinator: &TransactionCoordinator, index: i32) {
    if coordinator.never_resigns.get() {
        return;
    }
    coordinator.shards.borrow_mut().remove(&index);
}

async fn run_load(coordinator: Rc<TransactionCoordinator>, replica: Rc<Replica>, load: u64, cause: EventId) {
    let index = replica.partition.index;
    let mut transactions = Map::new();
    let is_current = || coordinator.coordinator_epoch(index, load).is_some();
    let max_bytes =
        usize::try_from(coordinator.local.settings.transaction_state_log_load_buffer_size).unwrap_or(usize::MAX);
    if !internal_topic::read(&coordinator.partitions, &replica, max_bytes, cause, is_current, |batch| {
        replay_batch(&mut transactions, &batch)
    })
    .await
    {
        return;
    }
    let open = transactions.iter().filter(|(_, it)| it.is_open());
    let open: Vec<(String, Transaction)> = open.map(|(id, it)| (id.clone(), it.clone())).collect();
    if let Some(shard) = coordinator.shards.borrow_mut().get_mut(&index) {
        let entry = |(id, current)| (id, Entry { current: Some(current), write_in_progress: false });
        (shard.entries, shard.loaded) = (transactions.into_iter().map(entry).collect(), true);
        if let Some(history) = ShardHistory::at_log_end(&coordinator.partitions, replica.partition) {
            history.check_load((), shard.hash_transactions());
        }
    }
    for (id, transaction) in open {
        // The previous coordinator may have died before it traced this state or sent all markers.
        let event = coordinator.local.host.emit(cause, stored_event(&id, &transaction));
        if transaction.phase.prepared_result().is_some() {
            let task = run_completion(coordinator.clone(), (index, load), id, transaction, event);
            coordinator.local.host.spawn("transaction-ending", task);
        }
    }
}

/// Replays a batch. Skips unreadable records, as Kafka does.
fn replay_batch(transactions: &mut Map<String, Transaction>, batch: &Batch) {
    if batch.header.is_control() {
        return;
    }
    for record in records(&batch.bytes).unwrap_or_default() {
        let _ = apply(transactions, record);
    }
}

fn apply(transactions: &mut Map<String, Transaction>, record: Record) -> Result<(), Malformed> {
    let Some(id) = record.key.map(decode_key).transpose()?.flatten() else { return Ok(()) };
    match record.value {
        Some(value) => transactions.insert(id, Transaction::decode(value)?),
        None => transactions.remove(&id),
    };
    Ok(())
}
