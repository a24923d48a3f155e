//! `one-holder`: checks that a share group gives out only records that are available.
//!
//! - `two-consumers`: another acquisition by the same leader has not ended.
//! - `not-in-queue`: the record was accepted, rejected or given up, and that was stored.
//! - `after-acknowledgement`: a client receives a record twice after the group has confirmed its acceptance or rejection.
//!   This check needs only the clients' events.
//!
//! Sources: KIP-932, "In-flight records".
//! Legal: a new leader gives out records that its predecessor had acquired, or had given up at an expiry without storing that; a
//! deposed leader gives out any record; a client receives one copy that it had fetched before the acknowledgement; anything after an
//! unclean election in `__share_group_state`.
//! Not checked: two clients that work on a record at once, which any expired lock causes; a topic after its deletion.

use judge::{Findings, ViolationDraft};
use sorted::{Map, Set};
use trace::{EventId, EventKind, Name, Partition};

use super::SharePartition;
use super::ledger::is_final;
use crate::judge::{EventContext, Oracle};

/// A group, a partition and an offset.
type RecordKey = (Name, Partition, i64);

#[derive(Default)]
pub(crate) struct OneHolder {
    /// The first successful acceptance or rejection of each record.
    acknowledged: Map<RecordKey, EventId>,
    /// The clients that have received a record since then.
    late_receipts: Set<(RecordKey, Name)>,
}

impl Oracle for OneHolder {
    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let is_checked = |state: &&SharePartition| !state.may_have_lost_state;
        let state_of = |group, partition: Partition| {
            ctx.records.shares.get(group, partition).filter(|_| !ctx.world.was_deleted(partition.topic))
        };
        match ctx.event.kind {
            EventKind::ShareRecordsAcquired { group, partition, first, last, client, .. } => {
                let Some(state) = state_of(group, partition) else { return };
                findings.count_checks((first..=last).count());
                let mut problems = (first..=last).filter_map(|it| Some((it, problem(state, ctx.event.node, it)?)));
                if let Some((offset, (kind, text, evidence))) = problems.next() {
                    let summary =
                        format!("{partition}: share group {group} gives offset {offset} to {client}, although {text}");
                    findings
                        .raise(ViolationDraft::at(ctx.event, Some(partition), kind, summary).with_evidence([evidence]));
                }
            }
            EventKind::ShareAcknowledged { group, partition, first, last, outcome, error }
                if is_final(outcome) && error.as_str().is_empty() =>
            {
                for offset in first..=last {
                    self.acknowledged.entry((group, partition, offset)).or_insert(ctx.event.id);
                }
            }
            EventKind::ShareRecordReceived { group, partition, offset, .. } => {
                findings.count_check();
                let (key, client) = ((group, partition, offset), ctx.event.node);
                if let Some(acknowledged) = self.acknowledged.get(&key)
                    && state_of(group, partition).filter(is_checked).is_some()
                    && !self.late_receipts.insert((key, client))
                {
                    let summary = format!(
                        "{partition}: {client} keeps receiving offset {offset}, although share group {group} has confirmed its acknowledgement"
                    );
                    let draft = ViolationDraft::at(ctx.event, Some(partition), "after-acknowledgement", summary);
                    findings.raise(draft.with_evidence([*acknowledged]));
                }
            }
            _ => {}
        }
    }
}

/// The signature, description and evidence if `broker` must not give out the offset.
fn problem(state: &SharePartition, broker: Name, offset: i64) -> Option<(&'static str, String, EventId)> {
    let load = state.loads.get(&broker)?;
    if let Some(acquisition) = load.unfinished.get(&offset)
        && let Some(holder) = acquisition.holder
    {
        return Some(("two-consumers", format!("{holder} still holds it"), acquisition.event));
    }
    let finish = state.history(offset).finish.filter(|it| it.outcome != trace::ShareOutcome::Gap)?;
    let is_own = finish.leader_epoch == load.leader_epoch && finish.event > load.event;
    let is_inherited = finish.is_stored() && finish.leader_epoch <= load.leader_epoch && !state.may_have_lost_state;
    (is_own || is_inherited).then(|| ("not-in-queue", "the group has finished it".to_owned(), finish.event))
}
