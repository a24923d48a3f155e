//! `preconditions` (O26): checks at a successful response that its preconditions hold, where no other oracle does. A
//! broken rule is thus reported without the further fault that would turn it into a loss. The crate's README lists the
//! preconditions of all responses.
//!
//! - `produce/not-committed`: with acks=all, the leader's high watermark covers the batch.
//! - `end-txn/not-prepared`: the coordinator has stored the decision to commit (KIP-98).
//! - `sync-group/not-as-assigned`: a member takes only partitions that the generation's assignment gives it.
//! - The modules `shares`, `zab` and `producers`, and `judge::StorageRules`, have the others.
//!
//! Legal: a response of a former leader, which waited for another partition of its request; an empty transaction, which
//! needs no request.
//! Not checked: an assignment that its coordinator stored and did not report; the transactions of programs.

mod producers;
mod shares;
#[cfg(test)]
mod tests;
mod zab;

use judge::{Findings, Traffic, ViolationDraft};
use sorted::{Map, Set};
use trace::{EventId, EventKind, Name, Partition, TransactionState};

use crate::judge::{EventContext, Oracle};

/// A client's open transaction.
struct Transaction {
    began: EventId,
    has_records: bool,
}

#[derive(Default)]
pub(crate) struct Preconditions {
    /// By client.
    transactions: Map<Name, Transaction>,
    /// The last PrepareCommit of each transactional id.
    prepared: Map<Name, EventId>,
    /// By member id and generation. A generation that is lost with the log may be assigned again.
    assigned: Map<(Name, i32), Set<Partition>>,
    acquisitions: shares::Acquisitions,
    flushes: zab::Flushes,
    storage: judge::StorageRules,
}

impl Oracle for Preconditions {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        matches!(traffic, Traffic::ProduceAcked | Traffic::Sent)
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        check_produce(ctx, findings);
        self.check_end_txn(ctx, findings);
        self.check_sync_group(ctx, findings);
        self.acquisitions.observe(ctx.event, findings);
        self.flushes.observe(ctx.event, findings);
        self.storage.observe(ctx.event, findings);
        producers::check(ctx, findings);
    }
}

fn check_produce(ctx: &EventContext, findings: &mut Findings) {
    let event = ctx.event;
    let EventKind::ProduceAcked { partition, base_offset, records, leader_epoch, acks: -1 } = event.kind else {
        return;
    };
    let replica = ctx.partition_index.and_then(|index| ctx.world.replica(index, event.node));
    let Some(leader) = replica.filter(|it| it.role.is_leader() && it.role.epoch() == leader_epoch) else { return };
    findings.count_check();
    let end = base_offset + i64::from(records);
    if leader.hw < end {
        let summary = format!(
            "{partition}: {} acknowledges offset {} with acks=all, and its high watermark is {}",
            event.node,
            end - 1,
            leader.hw
        );
        findings.raise(ViolationDraft::at(event, Some(partition), "produce/not-committed", summary));
    }
}

impl Preconditions {
    fn check_end_txn(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let event = ctx.event;
        match event.kind {
            EventKind::TransactionBegan { .. } if !ctx.context.programs.contains(&event.node) => {
                self.transactions.insert(event.node, Transaction { began: event.id, has_records: false });
            }
            // A record without a partition was refused, and has not joined the transaction.
            EventKind::RecordSent { partition, .. } if partition.index >= 0 => {
                self.transactions.get_mut(&event.node).into_iter().for_each(|open| open.has_records = true);
            }
            EventKind::TransactionStored { id, state: TransactionState::PrepareCommit, .. } => {
                self.prepared.insert(id, event.id);
            }
            EventKind::TransactionEnded { id, committed } => {
                let ended = self.transactions.remove(&event.node);
                let Some(Transaction { began, .. }) = ended.filter(|it| committed && it.has_records) else { return };
                findings.count_check();
                if self.prepared.get(&id).is_none_or(|prepared| *prepared < began) {
                    let summary =
                        format!("{} is told that `{id}` is committed, and no coordinator has stored that", event.node);
                    findings
                        .raise(ViolationDraft::at(event, None, "end-txn/not-prepared", summary).with_evidence([began]));
                }
            }
            _ => {}
        }
    }

    fn check_sync_group(&mut self, ctx: &EventContext, findings: &mut Findings) {
        match &ctx.event.kind {
            EventKind::MemberAssigned { member, generation, partitions, .. } => {
                self.assigned.entry((*member, *generation)).or_default().extend(partitions.iter().copied());
            }
            // With the consumer protocol, an assignment grows within one epoch.
            EventKind::GroupTypeChanged { .. } => self.assigned.clear(),
            EventKind::PartitionsAssigned { group, member, generation, partitions } => {
                let Some(assigned) = self.assigned.get(&(*member, *generation)) else { return };
                findings.count_check();
                if let Some(partition) = partitions.iter().find(|it| !assigned.contains(it)) {
                    let summary =
                        format!("{group}: {member} takes {partition}, which generation {generation} does not give it");
                    findings.raise(ViolationDraft::at(
                        ctx.event,
                        Some(*partition),
                        "sync-group/not-as-assigned",
                        summary,
                    ));
                }
            }
            _ => {}
        }
    }
}
