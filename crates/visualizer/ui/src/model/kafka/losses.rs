//! Finds the acknowledged records that a partition's leader lacks, and the election at which each was lost.

use state::{PartitionState, ReplicaState};
use trace::{EventKind, Partition};

use crate::model::{Channel, Joined, Loss, Model};

/// Whether the replica has the record of this leader epoch at this offset.
pub(crate) fn has_record(replica: &ReplicaState, offset: i64, epoch: i32) -> bool {
    replica.batch_at(offset).is_some_and(|batch| batch.leader_epoch == epoch)
}

pub(super) fn losses(model: &Model) -> Vec<Loss> {
    let partitions = model.last_state().partitions.iter().filter(|(_, stored)| !stored.deleted);
    partitions.flat_map(|(partition, stored)| of_partition(model, *partition, stored)).collect()
}

fn of_partition(model: &Model, partition: Partition, stored: &PartitionState) -> Vec<Loss> {
    let Some(leader) = stored.leading_replica() else { return Vec::new() };
    let records = model.records().range(partition, leader.log_start.max(leader.cleaned), i64::MAX);
    let missing = records.filter(|(offset, epoch, _)| *epoch >= 0 && !has_record(leader, *offset, *epoch));
    let loss = |(offset, epoch, joined): (i64, i32, Joined)| {
        let acked = model.at(joined.acked? as usize);
        Some(Loss {
            channel: Channel::Partition(partition),
            record: model.records().id(model, joined),
            offset: Some(offset),
            // A deposed leader may go on acknowledging records.
            at: election_without(model, partition, offset, epoch).map(|elected| elected.max(acked)),
        })
    };
    missing.filter_map(loss).collect()
}

/// The time (ns) at which a later leader first began with a log that ends before the record.
fn election_without(model: &Model, partition: Partition, offset: i64, epoch: i32) -> Option<u64> {
    let later = model.history().leaders.get(&partition)?.iter().filter(|span| span.epoch > epoch);
    let mut elections = later.map(|span| &model.events()[span.from]);
    let election = elections.find(|it| matches!(it.kind, EventKind::BecameLeader { log_end, .. } if log_end <= offset));
    Some(election?.at)
}
