//! How a broker becomes the coordinator of a partition's transactions, by reading it from its start to its end, and how it ceases to be.

use std::rc::Rc;

use sorted::Map;
use trace::EventId;
use wire::batch::{Batch, Record, records};
use wire::codec::Malformed;

use super::ending::{run_ending, run_expirations, run_timeouts};
use super::records::decode_key;
use super::table::{Entry, Shard, Transactions, stored};
use super::transaction::Transaction;
use crate::coordinator::internal_topic;
use crate::partitions::replica::Replica;

/// The broker leads a partition of `__transaction_state` from here on.
pub fn elected(all: &Rc<Transactions>, replica: &Rc<Replica>, cause: EventId) {
    let (index, leader_epoch) = (replica.partition.index, replica.leader_epoch());
    if all.clings.get()
        && let Some(kept) = all.shards.borrow_mut().get_mut(&index)
    {
        kept.loaded = false;
        return;
    }
    let load = all.loads.get() + 1;
    // A broker that coordinates nothing needs no timers.
    if load == 1 {
        all.local.host.spawn("transaction-timeouts", run_timeouts(all.clone()));
        all.local.host.spawn("transaction-expirations", run_expirations(all.clone()));
    }
    all.loads.set(load);
    let empty = Shard { leader_epoch, load, loaded: false, entries: Map::new() };
    all.shards.borrow_mut().insert(index, empty);
    all.local.host.spawn("transaction-load", run_load(all.clone(), replica.clone(), load, cause));
}

/// The broker leads a partition of `__transaction_state` no more.
pub fn resigned(all: &Transactions, index: i32) {
    if all.clings.get() {
        return;
    }
    all.shards.borrow_mut().remove(&index);
}

async fn run_load(all: Rc<Transactions>, replica: Rc<Replica>, load: u64, cause: EventId) {
    let index = replica.partition.index;
    let mut found = Map::new();
    let is_awaited = || all.epoch(index, load).is_some();
    let most = usize::try_from(all.local.settings.transaction_state_log_load_buffer_size).unwrap_or(usize::MAX);
    if !internal_topic::read(&all.partitions, &replica, most, cause, is_awaited, |batch| take(&mut found, &batch)).await
    {
        return;
    }
    let open = found.iter().filter(|(_, it)| it.is_open());
    let open: Vec<(String, Transaction)> = open.map(|(id, it)| (id.clone(), it.clone())).collect();
    if let Some(shard) = all.shards.borrow_mut().get_mut(&index) {
        let entry = |(id, now)| (id, Entry { now: Some(now), busy: false });
        (shard.entries, shard.loaded) = (found.into_iter().map(entry).collect(), true);
    }
    for (id, transaction) in open {
        // The former coordinator may have died before it could say what it stored, or had told every partition how its transaction ends.
        let event = all.local.host.emit(cause, stored(&id, &transaction));
        if transaction.phase.ending().is_some() {
            let ending = run_ending(all.clone(), (index, load), id, transaction, event);
            all.local.host.spawn("transaction-ending", ending);
        }
    }
}

/// Takes in a batch. A record that cannot be read is left out, as Kafka does.
fn take(found: &mut Map<String, Transaction>, batch: &Batch) {
    if batch.header.is_control() {
        return;
    }
    for record in records(&batch.bytes).unwrap_or_default() {
        let _ = apply(found, record);
    }
}

fn apply(found: &mut Map<String, Transaction>, record: Record) -> Result<(), Malformed> {
    let Some(id) = record.key.map(decode_key).transpose()?.flatten() else { return Ok(()) };
    match record.value {
        Some(value) => found.insert(id, Transaction::decode(value)?),
        None => found.remove(&id),
    };
    Ok(())
}
