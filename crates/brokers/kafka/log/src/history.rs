//! Gives the log's states to [`host::History`], which compares them with those after a recovery or a truncation.

use host::StoreState;

use crate::{EpochCache, ProducerStates};

/// The open transactions, and the epoch and sequence numbers of each producer's last batch, in a log that ends at `end`.
///
/// Expiration, compaction and retention remove producers at times that a replay does not repeat. So the offsets of their last
/// batches are a part of the position.
pub(crate) fn state_at(end: i64, epochs: &EpochCache, producers: &ProducerStates) -> StoreState {
    let last_batches = || producers.iter().filter_map(|(id, state)| Some((id, state.epoch, state.batches().last()?)));
    let offsets = StoreState::hash_all(last_batches().map(|(id, _, batch)| (id, batch.last_offset)));
    let sequences = last_batches().map(|(id, epoch, batch)| (id, epoch, batch.first_sequence, batch.last_sequence));
    let (open_transactions, _) = producers.transactions.parts();
    StoreState::at((end, epochs.epoch_of(end - 1), offsets), (StoreState::hash_all(sequences), open_transactions))
}
