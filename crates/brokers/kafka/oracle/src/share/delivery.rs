//! `delivery`: checks the deliveries of a share group and their counts.
//!
//! - `unsent`: a client receives a record that its producer never sent.
//! - `over-limit`: a delivery count exceeds `share.delivery.count.limit`.
//! - `miscounted`: a delivery count is not one more than the leader's previous one, or contradicts the stored state.
//! - `given-up-early`: a release or an expiry finishes a record before the limit.
//!
//! Sources: KIP-932, "In-flight records"; Kafka 4.3.2.
//! Legal: a new leader repeats a count, because acquisitions are not stored, so a record may be delivered more often than the limit
//! says; a released record that retention has deleted is finished at any count.
//! Not checked: the limit of a group that the scenario does not declare.

use judge::{Findings, ViolationDraft};
use trace::{Event, EventKind, Name, Partition, ShareOutcome};

use super::SharePartition;
use crate::judge::{EventContext, Oracle};

#[derive(Default)]
pub(crate) struct Delivery;

impl Oracle for Delivery {
    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        match ctx.event.kind {
            EventKind::ShareRecordReceived { group, partition, offset, sequence, producer, delivery_count } => {
                check_limit(ctx, (group, partition, offset), delivery_count, findings);
                if ctx.records.has_client(producer) && ctx.records.record(producer, sequence).is_none() {
                    let text = format!("is {producer}'s record {sequence}, which was never sent");
                    findings.raise(draft(ctx.event, (group, partition, offset), "unsent", &text));
                }
            }
            EventKind::ShareRecordsAcquired { group, partition, first, last, delivery_count, .. } => {
                check_limit(ctx, (group, partition, first), delivery_count, findings);
                let state = ctx.records.shares.get(group, partition);
                let Some(state) = state.filter(|_| !ctx.world.was_deleted(partition.topic)) else { return };
                let is_wrong = |offset: &i64| !is_count_possible(state, ctx.event.node, *offset, delivery_count);
                if let Some(offset) = (first..=last).find(is_wrong) {
                    let highest = state.history(offset).max_count;
                    let text = format!("has the delivery count {delivery_count}, after counts up to {highest}");
                    findings.raise(draft(ctx.event, (group, partition, offset), "miscounted", &text));
                }
            }
            EventKind::ShareRecordsSettled {
                group,
                partition,
                first,
                last,
                outcome: ShareOutcome::Released | ShareOutcome::LockExpired | ShareOutcome::SessionClosed,
                is_finished: true,
                ..
            } => {
                let load = ctx.records.shares.get(group, partition).and_then(|it| it.loads.get(&ctx.event.node));
                let Some((load, limit)) = load.zip(limit_of(ctx, group)) else { return };
                findings.count_check();
                let log_start = ctx.records.log_start(partition);
                let mut held = load.unfinished.range(first..=last);
                if let Some((offset, last)) = held.find(|(offset, it)| it.count < limit && **offset >= log_start) {
                    let text = format!("is given up after {} of {limit} deliveries", last.count);
                    let draft = draft(ctx.event, (group, partition, *offset), "given-up-early", &text);
                    findings.raise(draft.with_evidence([last.event]));
                }
            }
            _ => {}
        }
    }
}

fn limit_of(ctx: &EventContext, group: Name) -> Option<u16> {
    ctx.context.share_groups.get(&group).map(|spec| spec.delivery_limit)
}

fn check_limit(ctx: &EventContext, record: (Name, Partition, i64), count: u16, findings: &mut Findings) {
    findings.count_check();
    if let Some(limit) = limit_of(ctx, record.0).filter(|limit| count > *limit) {
        let text = format!("has the delivery count {count}, and share.delivery.count.limit is {limit}");
        findings.raise(draft(ctx.event, record, "over-limit", &text));
    }
}

/// Whether `broker` may give out the offset with this delivery count.
fn is_count_possible(state: &SharePartition, broker: Name, offset: i64, count: u16) -> bool {
    let Some(load) = state.loads.get(&broker) else { return true };
    if let Some(previous) = load.unfinished.get(&offset) {
        return count == previous.count.saturating_add(1);
    }
    let history = state.history(offset);
    let is_deposed = state.newest_load().is_some_and(|newest| newest.leader_epoch > load.leader_epoch);
    let stored = if is_deposed || state.may_have_lost_state { 0 } else { history.stored_count };
    // A cluster that opens an existing data folder has counts that no event reported.
    count > stored && (history.max_count == 0 || count <= history.max_count.saturating_add(1))
}

fn draft(event: &Event, (group, partition, offset): (Name, Partition, i64), kind: &str, text: &str) -> ViolationDraft {
    ViolationDraft::at(
        event,
        Some(partition),
        kind,
        format!("{partition}: in share group {group}, offset {offset} {text}"),
    )
}
