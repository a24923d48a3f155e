//! `producer-fencing` (O13): checks that nothing of an older producer epoch is appended to a partition after a record
//! or marker of a newer one. Also reports two producers that fence each other in turn because they share a
//! `transactional.id`, and checks the coordinators that give out the epochs (see `transaction_states`).
//!
//! Sources: KIP-98, KAFKA-9144 (fencing lost with the producer state), KAFKA-6119.
//! Legal: any append after the newer epoch's batch was truncated, or deleted by retention (KIP-360), and once the
//! producer may have expired.
//! Not checked: partitions that a producer's next epoch never reached.

use judge::{Findings, Traffic, ViolationDraft};
use trace::{EventId, EventKind, Name};

use super::transaction_states::TransactionStates;
use crate::fold::{BatchLookup, appended_batch};
use crate::judge::{EventContext, Oracle};
use crate::sparse::Table;

#[derive(Default)]
pub(crate) struct ProducerFencing {
    /// By partition index and producer id: the newest epoch, with the offset and event of its first batch.
    newest: Table<(usize, i64), (i16, i64, EventId)>,
    /// By `transactional.id`: the node that began the last transaction, the other node before it, and the event of the
    /// takeover.
    id_owners: Table<Name, (Name, Option<Name>, EventId)>,
    states: TransactionStates,
}

impl ProducerFencing {
    /// Checks for a shared `transactional.id`. A new process may take over from an old one, but if the old one takes
    /// the id back, both are in use.
    fn check_shared_id(&mut self, ctx: &EventContext, id: Name, findings: &mut Findings) {
        findings.count_check();
        let (node, event) = (ctx.event.node, ctx.event.id);
        match self.id_owners.get(&id).copied() {
            Some((last, ..)) if last == node => {}
            Some((last, before, proof)) => {
                if before == Some(node) {
                    let summary = format!(
                        "{node} and {last} have the same transactional.id, `{id}`: each aborts what the other has begun"
                    );
                    findings.raise(ViolationDraft::at(ctx.event, None, "shared-id", summary).with_evidence([proof]));
                }
                self.id_owners.insert(id, (node, Some(last), event));
            }
            None => drop(self.id_owners.insert(id, (node, None, event))),
        }
    }
}

impl Oracle for ProducerFencing {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Appended
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        // An original's states are reported when they are appended, and an election may still undo them.
        if !ctx.world.is_original {
            self.states.observe(ctx, findings);
        }
        // A program may have one id for each input partition, which moves between its nodes with the partition.
        if let EventKind::TransactionBegan { id } = &ctx.event.kind
            && !ctx.context.programs.contains(&ctx.event.node)
        {
            self.check_shared_id(ctx, *id, findings);
        }
        let EventKind::Appended { leading: true, partition, .. } = &ctx.event.kind else { return };
        let (Some(index), Some(batch)) = (ctx.partition_index, appended_batch(&ctx.event.kind)) else { return };
        if batch.producer_id < 0 {
            return;
        }
        findings.count_check();
        let key = (index, batch.producer_id);
        let known = self.newest.get(&key).copied().filter(|(epoch, offset, _)| {
            let log = ctx.world.replica(index, ctx.event.node).map(|replica| &replica.log);
            let found_batch = log.map(|log| log.at(*offset));
            matches!(found_batch, Some(BatchLookup::Batch(it)) if (it.producer_id, it.producer_epoch) == (batch.producer_id, *epoch))
        });
        match known {
            Some((epoch, _, event))
                if batch.producer_epoch < epoch && !may_have_expired(ctx, index, batch.producer_id) =>
            {
                let summary = format!(
                    "{partition}: {} appended something of producer id {} in epoch {}, after epoch {epoch} had begun there",
                    ctx.event.node, batch.producer_id, batch.producer_epoch
                );
                let draft = ViolationDraft::at(ctx.event, Some(*partition), "older-epoch", summary);
                findings.raise(draft.with_evidence([event]));
            }
            Some((epoch, ..)) if batch.producer_epoch == epoch => {}
            _ => drop(self.newest.insert(key, (batch.producer_epoch, batch.base, ctx.event.id))),
        }
    }
}

/// Whether the leader may have forgotten the producer. One with an open transaction does not expire.
fn may_have_expired(ctx: &EventContext, index: usize, producer_id: i64) -> bool {
    let batches = ctx.world.replica(index, ctx.event.node).map_or(&[][..], |replica| replica.log.batches());
    let last = batches.iter().rfind(|batch| batch.producer_id == producer_id);
    let has_open_transaction =
        ctx.world.transactions.get(producer_id).is_some() && last.is_some_and(|batch| !batch.is_control());
    let partition = &ctx.world.partitions[index];
    !has_open_transaction && ctx.world.may_have_expired(ctx.context, partition, last.into_iter(), ctx.event.at)
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        TestRun::with_transactions("producer-fencing")
    }

    #[test]
    fn append_with_an_older_producer_epoch_is_reported() {
        new_run().produce_as(1, 1, 9, 0, 0).produce_as(1, 1, 9, 1, 0).produce_as(1, 1, 9, 1, 1).assert_passes();
        new_run().produce_as(1, 1, 9, 1, 0).produce_as(1, 1, 9, 0, 5).assert_violations(&["older-epoch"]);
        new_run().produce_as(1, 1, 9, 1, 0).produce_as(1, 1, 8, 0, 0).assert_passes();
    }

    #[test]
    fn older_producer_epoch_is_reported_until_the_producer_may_have_expired() {
        let append_after = |seconds| {
            let mut run = new_run();
            run.set_producer_id_expiration(10).produce_as(1, 1, 9, 1, 0).wait(seconds).produce_as(1, 1, 9, 0, 5);
            run
        };
        append_after(5).assert_violations(&["older-epoch"]);
        append_after(10).assert_passes();
    }

    #[test]
    fn older_epoch_of_a_busy_producer_is_reported_however_long_the_run_has_lasted() {
        let mut run = new_run();
        run.set_producer_id_expiration(10).produce_as(1, 1, 9, 1, 0).wait(60).produce_as(1, 1, 9, 1, 1).wait(5);
        run.produce_as(1, 1, 9, 0, 5).assert_violations(&["older-epoch"]);
    }

    #[test]
    fn producer_whose_last_batch_has_an_old_timestamp_may_expire_at_once() {
        let mut run = new_run();
        run.set_producer_id_expiration(10).produce_as(1, 1, 9, 1, 0).age_last_batch(1, 10_000);
        run.produce_as(1, 1, 9, 0, 5).assert_passes();
    }

    #[test]
    fn producer_does_not_expire_before_the_marker_of_its_transaction() {
        let open_transaction = || {
            let mut run = new_run();
            run.set_producer_id_expiration(10).add_to_transaction(&[0]).produce_as(1, 1, 9, 1, 0);
            run
        };
        open_transaction().wait(20).produce_as(1, 1, 9, 0, 5).assert_violations(&["older-epoch"]);
        open_transaction().produce_as(1, 1, 9, 1, -1).wait(20).produce_as(1, 1, 9, 0, 5).assert_passes();
    }

    #[test]
    fn producers_that_alternate_under_one_transactional_id_are_reported() {
        let begin_on = |run: &mut TestRun, node: &str| {
            run.begin_transaction_as(node);
        };
        let mut run = new_run();
        ["shop-0", "shop-1", "shop-1"].into_iter().for_each(|node| begin_on(&mut run, node));
        run.assert_passes();
        begin_on(&mut run, "shop-0");
        run.assert_violations(&["shared-id"]);
    }

    #[test]
    fn newer_epoch_fences_by_a_marker_too_but_not_once_it_is_lost() {
        new_run()
            .produce_as(1, 1, 9, 0, 0)
            .produce_as(1, 1, 9, 1, -1)
            .produce_as(1, 1, 9, 0, 1)
            .assert_violations(&["older-epoch"]);
        let mut run = new_run();
        run.produce_as(1, 1, 9, 0, 0).replicate(1, 2).produce_as(1, 1, 9, 1, 0).crash(1).elect(2, &[2]);
        run.produce_as(2, 1, 9, 0, 1).assert_passes();
    }
}
