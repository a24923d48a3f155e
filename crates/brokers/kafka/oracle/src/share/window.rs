//! `share-window`: checks both ends of the offsets that a share group has in flight in a partition.
//!
//! - `start-went-back`: the stored start offset decreases.
//! - `start-passed-unfinished`: the stored start offset passes a record that is held, available again, or reached no member.
//! - `too-wide`: a leader gives out a new batch `share.partition.max.record.locks` or more offsets after an unfinished record.
//!
//! Sources: KIP-932, "In-flight records"; Kafka 4.3.2.
//! Legal: a reset of the offsets, which raises the state epoch; an unclean election in `__share_group_state`; passing markers, aborted
//! and deleted records, and records that a member got from an earlier leader, whose last write may have been stored without a response; a batch that begins
//! within the limit and ends beyond it.
//! Not checked: the limit in a compacted topic, or of a group that the scenario does not declare; a topic after its deletion.

use judge::{Findings, ShareGroupSpec, ViolationDraft};
use trace::{EventKind, Name, Partition};

use super::SharePartition;
use crate::fold::{Batch, BatchLookup, TransactionStatus};
use crate::judge::{EventContext, Oracle};

#[derive(Default)]
pub(crate) struct ShareWindow;

impl Oracle for ShareWindow {
    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let state_of = |group, partition: Partition| {
            ctx.records.shares.get(group, partition).filter(|_| !ctx.world.was_deleted(partition.topic))
        };
        match ctx.event.kind {
            EventKind::ShareStateStored { group, partition, start_offset, state_epoch } => {
                let is_comparable = |it: &&SharePartition| it.state_epoch == state_epoch && !it.may_have_lost_state;
                if let Some(state) = state_of(group, partition).filter(is_comparable).filter(|_| !may_be_deposed(ctx)) {
                    check_start(ctx, (group, partition), state, start_offset, findings);
                }
            }
            EventKind::ShareRecordsAcquired { group, partition, last, .. } => {
                if let Some(state) = state_of(group, partition) {
                    check_width(ctx, (group, partition), state, last, findings);
                }
            }
            _ => {}
        }
    }
}

/// Whether the share coordinator still leads a partition that has a newer leader. It then completes old writes.
fn may_be_deposed(ctx: &EventContext) -> bool {
    let is_leading = |index| ctx.world.replica(index, ctx.event.node).is_some_and(|replica| replica.role.is_leader());
    let mut folds = ctx.world.current().filter(|(_, fold)| fold.partition.topic.as_str() == "__share_group_state");
    folds.any(|(index, _)| is_leading(index) && ctx.world.is_deposed(index, ctx.event))
}

fn check_start(
    ctx: &EventContext,
    (group, partition): (Name, Partition),
    state: &SharePartition,
    start: i64,
    findings: &mut Findings,
) {
    let Some((previous, stored)) = state.stored_start else { return };
    findings.count_check();
    // A program reports no receipts.
    let reports_receipts = |spec: &&ShareGroupSpec| !spec.members.iter().any(|it| ctx.context.programs.contains(it));
    let limit = ctx.context.share_groups.get(&group).filter(reports_receipts).map_or(1, |spec| spec.delivery_limit);
    let is_unfinished = |offset: &i64| {
        let history = state.history(*offset);
        let is_in_flight = state.newest_load().is_some_and(|load| load.unfinished.contains_key(offset));
        let is_undelivered = history.received.is_none() && history.max_count < limit;
        history.finish.is_none() && (is_in_flight || (is_undelivered && has_record(ctx, partition, *offset)))
    };
    let (kind, problem) = if start < previous {
        ("start-went-back", String::new())
    } else if let Some(offset) = (previous.max(ctx.records.log_start(partition))..start).find(is_unfinished) {
        ("start-passed-unfinished", format!(", although offset {offset} is not finished"))
    } else {
        return;
    };
    let summary =
        format!("{partition}: the start offset of share group {group} moves from {previous} to {start}{problem}");
    findings.raise(ViolationDraft::at(ctx.event, Some(partition), kind, summary).with_evidence([stored]));
}

fn check_width(
    ctx: &EventContext,
    (group, partition): (Name, Partition),
    state: &SharePartition,
    last: i64,
    findings: &mut Findings,
) {
    let Some((spec, load)) = ctx.context.share_groups.get(&group).zip(state.loads.get(&ctx.event.node)) else { return };
    findings.count_check();
    let Some((oldest, acquisition)) = load.unfinished.range(ctx.records.log_start(partition)..).next() else { return };
    let Some(batch) = batch_at(ctx, partition, last).filter(|_| !is_compacted(ctx, partition)) else { return };
    let limit = spec.max_record_locks;
    if state.history(last).max_count == 0 && batch.base - oldest >= limit {
        let summary = format!(
            "{partition}: share group {group} gives out offset {last} while offset {oldest} is not finished, and \
             share.partition.max.record.locks is {limit}"
        );
        findings.raise(
            ViolationDraft::at(ctx.event, Some(partition), "too-wide", summary).with_evidence([acquisition.event]),
        );
    }
}

fn is_compacted(ctx: &EventContext, partition: Partition) -> bool {
    ctx.context.topics.get(&partition.topic).is_none_or(|topic| topic.compacted)
}

/// The batch at this offset in the leader's log.
fn batch_at<'a>(ctx: &EventContext<'a>, partition: Partition, offset: i64) -> Option<&'a Batch> {
    let BatchLookup::Batch(batch) = ctx.world.partition(partition)?.leader()?.log.at(offset) else { return None };
    Some(batch)
}

/// Whether the offset certainly has a record that every share group must deliver.
fn has_record(ctx: &EventContext, partition: Partition, offset: i64) -> bool {
    !is_compacted(ctx, partition)
        && batch_at(ctx, partition, offset).is_some_and(|batch| !batch.is_control())
        && ctx.world.transaction_status(partition, offset) != Some(TransactionStatus::Aborted)
}
