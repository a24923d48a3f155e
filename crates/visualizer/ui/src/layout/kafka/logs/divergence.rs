//! Finds the offsets at which replicas differ from their leader, and the acknowledged records that the leader lacks.

use std::collections::BTreeMap;

use state::{BatchState, ClusterState, PartitionState, ReplicaRole, ReplicaState};
use trace::Partition;

use super::MAX_RUNS;
use crate::model::Model;
use crate::model::kafka::losses::has_record;

/// An acknowledged record that is missing from the leader's log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LostCell {
    /// The acknowledged offset.
    pub offset: i64,
    /// The leader epoch of the acknowledgement.
    pub epoch: i32,
    /// The index of the `RecordSent` event, if the trace has it.
    pub sent: Option<usize>,
    /// The index of the `RecordAcked` event.
    pub acked: usize,
    /// The brokers that still have the record.
    pub on: Vec<i32>,
}

/// Returns the offset ranges in which any replica of a partition differs from its leader, sorted by start.
pub fn diverged(model: &Model, state: &ClusterState, partition: Partition) -> Vec<(i64, i64)> {
    let none = BTreeMap::new();
    let disagreements = model.history().disagreements.get(&partition).unwrap_or(&none);
    let Some(partition) = state.partitions.get(&partition) else { return Vec::new() };
    let Some(reference) = reference(partition) else { return Vec::new() };
    let replicas = partition.replicas.values();
    let mut all: Vec<(i64, i64)> =
        replicas.flat_map(|replica| merge_ranges(differences(disagreements, reference, replica))).collect();
    all.sort_unstable();
    merge_ranges(all.into_iter())
}

/// The log to compare the others with: the stored leader's, or else the newest one.
pub(super) fn reference(partition: &PartitionState) -> Option<&ReplicaState> {
    let newest = || partition.replicas.values().max_by_key(|replica| (replica.leader_epoch, replica.log_end));
    partition.leading_replica().or_else(newest)
}

/// The offset ranges in which a log differs from the reference, in order. Batches of an older epoch past the
/// reference's end also count, because they will be truncated.
pub(super) fn differences<'a>(
    disagreements: &'a BTreeMap<i64, i64>,
    reference: &'a ReplicaState,
    replica: &'a ReplicaState,
) -> impl Iterator<Item = (i64, i64)> + 'a {
    // Below this offset, a replica that copied a compacted log has only the remains of its batches.
    let cleaned = reference.cleaned.max(replica.cleaned);
    let differs = move |batch: &&BatchState| {
        (cleaned..reference.log_end).contains(&batch.base_offset)
            && reference.batch_at(batch.base_offset).is_some_and(|held| !held.is_same(batch))
    };
    let within = disagreements.iter().flat_map(|(from, to)| replica.batches.range(*from, *to));
    let past_end =
        replica.batches.range(reference.log_end, i64::MAX).find(|batch| batch.base_offset >= reference.log_end);
    let is_stale =
        |batch: &&BatchState| reference.role == ReplicaRole::Leader && batch.leader_epoch < reference.leader_epoch;
    let within = within.filter(differs).map(|batch| (batch.base_offset, batch.end()));
    within.chain(past_end.filter(is_stale).map(|batch| (batch.base_offset, replica.log_end)))
}

/// Merges adjacent or overlapping ranges, and keeps at most [`MAX_RUNS`].
pub(super) fn merge_ranges(ranges: impl Iterator<Item = (i64, i64)>) -> Vec<(i64, i64)> {
    let mut merged: Vec<(i64, i64)> = Vec::new();
    for (from, to) in ranges {
        let count = merged.len();
        match merged.last_mut() {
            Some(last) if from <= last.1 => last.1 = last.1.max(to),
            _ if count == MAX_RUNS => break,
            _ => merged.push((from, to)),
        }
    }
    merged
}

/// Returns the first acknowledged offset of a partition that is missing from its leader's log.
pub fn first_lost(model: &Model, state: &ClusterState, index: usize, partition: Partition) -> Option<i64> {
    let replicas = state.partitions.get(&partition)?;
    let lost = lost_cells(model, replicas, index, partition, 1, (0, i64::MAX));
    lost.first().map(|lost| lost.offset)
}

/// Finds the acknowledged records in `first..last` that are missing from the stored leader's log. Checks one in `step`
/// offsets, because denser markers would not fit.
pub(super) fn lost_cells(
    model: &Model,
    partition: &PartitionState,
    index: usize,
    topic_partition: Partition,
    step: i64,
    (first, last): (i64, i64),
) -> Vec<LostCell> {
    let Some(leader) = partition.leading_replica() else { return Vec::new() };
    let mut found = Vec::new();
    let mut next = first.max(leader.log_start);
    while let Some((offset, _, _)) = model.records().range(topic_partition, next, last).next() {
        for (_, epoch, joined) in model.records().range(topic_partition, offset, offset.saturating_add(1)) {
            let acked = joined.acked.map(|acked| acked as usize).filter(|acked| *acked <= index);
            let (Some(acked), true) = (acked, epoch >= 0) else { continue };
            if has_record(leader, offset, epoch) || epoch > leader.leader_epoch {
                continue;
            }
            let on = partition.replicas.iter().filter(|(_, replica)| has_record(replica, offset, epoch));
            let on = on.map(|(id, _)| *id).collect();
            found.push(LostCell { offset, epoch, sent: joined.sent.map(|sent| sent as usize), acked, on });
        }
        next = offset.saturating_add(step);
    }
    found
}
