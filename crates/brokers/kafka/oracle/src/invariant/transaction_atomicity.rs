//! `transaction-atomicity` (O11): checks that a transaction ends in the same way everywhere.
//!
//! - Markers match the coordinator's decision, and none ends records written after that decision.
//! - Each record is committed or aborted as its producer saw it.
//! - If the producer got no result, the transaction is committed entirely or not at all.
//!
//! Sources: KIP-98, KIP-890; KAFKA-17754 (a delayed EndTxn decides the next transaction), KAFKA-10080 (a completion
//! written twice).
//! Kafka still has `torn/late-end-txn` with transactions version 1, and up to 4.1 `marker/undecided/repeated`: a marker
//! that arrives after its retry ends the producer's next transaction (KAFKA-19446).
//! Legal: a repeated marker that ends nothing; appends by a deposed leader; records that are no longer in the log; a
//! marker that is still on its way when the run ends, since EndTxn is answered before the markers are written; a
//! marker that `late-update-metadata` keeps from its partition, which `liveness` reports.
//! Not checked: the records of a program that has several transactions open at once, or that got no result.

use judge::{Findings, Traffic, ViolationDraft};
use sorted::Set;
use trace::{EventId, EventKind, Name, Partition, TransactionState};

use crate::fold::TransactionStatus;
use crate::judge::{EventContext, FinalContext, Oracle};
use crate::late_end_txn;
use crate::records::{Outcome, Record};
use crate::sparse::Table;

/// The time that the markers may take after the response to EndTxn, in nanoseconds.
const MARKER_DELAY: u64 = 1_000_000_000;

/// A finished transaction as its producer saw it.
struct ProducerTransaction {
    producer: Name,
    /// The sequence number of the first record, and the one after the last.
    records: (u64, u64),
    /// `None` if the producer got no result, or stopped before it did.
    committed: Option<bool>,
    /// Whether the producer got another producer id before the result, as it does when its transactional id has expired.
    has_new_id: bool,
    event: EventId,
    at: u64,
}

#[derive(Default)]
pub(crate) struct TransactionAtomicity {
    /// The sequence numbers in each client's open transaction; `None` while it has no records.
    open: Table<Name, Option<(u64, u64)>>,
    finished: Vec<ProducerTransaction>,
    /// Each client's producer id, and the clients whose id has changed within their open transaction.
    producer_ids: Table<Name, i64>,
    with_new_id: Set<Name>,
    /// The `transactional.id` of each program's last transaction.
    last_ids: Table<Name, Name>,
    /// The programs that had two transactions open. Events do not say to which of them a record belongs.
    interleaving: Set<Name>,
    /// The partition, producer id, producer epoch and outcome of the markers so far.
    markers: Set<(Partition, i64, i16, bool)>,
    /// The partitions and offsets of the repeated markers that ended records.
    repeated_markers: Set<(Partition, i64)>,
}

impl Oracle for TransactionAtomicity {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Sent
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let event = ctx.event;
        match &event.kind {
            EventKind::TransactionBegan { id } => {
                if ctx.context.programs.contains(&event.node)
                    && self.last_ids.insert(event.node, *id).is_some_and(|last| last != *id)
                    && self.open.contains_key(&event.node)
                {
                    self.interleaving.insert(event.node);
                }
                self.end(ctx, None);
                self.open.insert(event.node, None);
            }
            EventKind::RecordSent { sequence, .. } => {
                if let Some(records) = self.open.get_mut(&event.node) {
                    let first = records.map_or(*sequence, |(first, _)| first);
                    *records = Some((first, sequence + 1));
                }
            }
            EventKind::ProducerInitialized { producer_id, .. } => {
                let former = self.producer_ids.insert(event.node, *producer_id);
                self.with_new_id.extend(former.filter(|former| former != producer_id).map(|_| event.node));
            }
            EventKind::TransactionEnded { committed, .. } => self.end(ctx, Some(*committed)),
            EventKind::NodeStopped { .. } => self.end(ctx, None),
            &EventKind::TransactionMarked { partition, offset, producer_id, producer_epoch, committed }
                if ctx.partition_index.is_some_and(|index| !ctx.world.is_deposed(index, event)) =>
            {
                let is_repeated = !self.markers.insert((partition, producer_id, producer_epoch, committed));
                if check_marker(ctx, is_repeated, findings) {
                    self.repeated_markers.insert((partition, offset));
                }
            }
            _ => {}
        }
    }

    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        let stored = locate_records(ctx);
        for transaction in &self.finished {
            // A program may have a second producer without transactions, whose failures prove nothing.
            let is_unknown = transaction.committed.is_none() && ctx.context.programs.contains(&transaction.producer);
            if is_unknown || self.interleaving.contains(&transaction.producer) {
                continue;
            }
            findings.count_check();
            let Some(committed) = transaction.committed else {
                check_without_result(ctx, &stored, transaction, findings);
                continue;
            };
            let expected_status = if committed { TransactionStatus::Committed } else { TransactionStatus::Aborted };
            let may_be_open = ctx.end.now.saturating_sub(transaction.at) < MARKER_DELAY;
            let mut mismatched = (transaction.records.0..transaction.records.1).filter_map(|sequence| {
                let (partition, offset) = *stored.get(&(transaction.producer, sequence))?;
                let status = ctx.world.eventual_transaction_status(partition, offset)?;
                let is_pending = may_be_open && status == TransactionStatus::Open;
                (status != expected_status && !is_pending).then_some((sequence, partition, offset))
            });
            let Some((first, partition, offset)) = mismatched.next() else { continue };
            // The marker's own violation covers the records that it ended.
            let marker = ctx.world.marker_of(partition, offset).map(|marker| (partition, marker));
            if marker.is_some_and(|marker| self.repeated_markers.contains(&marker)) {
                continue;
            }
            let count = mismatched.count() as u64 + 1;
            let outcome_text = if committed { "committed" } else { "aborted" };
            let summary = format!(
                "{partition}: {} was told that its transaction with the records {} to {} is {outcome_text}, and {count} of them are not, the first \
                 one record {first} at offset {offset}",
                transaction.producer,
                transaction.records.0,
                transaction.records.1 - 1,
            );
            findings.raise(draft_torn(ctx, transaction, (partition, first), outcome_text, summary).with_count(count));
        }
    }
}

impl TransactionAtomicity {
    /// Closes the open transaction of the event's producer.
    fn end(&mut self, ctx: &EventContext, committed: Option<bool>) {
        let event = ctx.event;
        let has_new_id = self.with_new_id.remove(&event.node);
        if let Some(Some(records)) = self.open.swap_remove(&event.node) {
            self.finished.push(ProducerTransaction {
                producer: event.node,
                records,
                committed,
                has_new_id,
                event: event.id,
                at: event.at,
            });
        }
    }
}

/// Checks a transaction without a result. A producer commits only after all records are acknowledged, so a committed
/// record next to an unacknowledged one means a commit that it did not request.
fn check_without_result(
    ctx: &FinalContext,
    stored: &RecordLocations,
    transaction: &ProducerTransaction,
    findings: &mut Findings,
) {
    let numbers = || transaction.records.0..transaction.records.1;
    let record_of = |sequence| ctx.records.record(transaction.producer, sequence);
    let is_acked = |record: &Record| matches!(record.outcome, Outcome::Acked | Outcome::AckedLate);
    let Some(missing) = numbers().find(|it| record_of(*it).is_some_and(|record| !is_acked(record))) else {
        return;
    };
    let mut committed = numbers().filter_map(|sequence| {
        let (partition, offset) = *stored.get(&(transaction.producer, sequence))?;
        (ctx.world.transaction_status(partition, offset) == Some(TransactionStatus::Committed))
            .then_some((sequence, partition, offset))
    });
    let Some((first, partition, offset)) = committed.next() else { return };
    let count = committed.count() as u64 + 1;
    let summary = format!(
        "{partition}: half a transaction of {} is committed: {count} of its records {} to {}, the first one record {first} at offset \
         {offset}, although record {missing} was never acknowledged",
        transaction.producer,
        transaction.records.0,
        transaction.records.1 - 1,
    );
    findings.raise(draft_torn(ctx, transaction, (partition, missing), "half", summary).with_count(count));
}

/// The violation `torn/KIND`, with the record `sequence` as its evidence.
fn draft_torn(
    ctx: &FinalContext,
    transaction: &ProducerTransaction,
    (partition, sequence): (Partition, u64),
    kind: &str,
    summary: String,
) -> ViolationDraft {
    let record = ctx.records.record(transaction.producer, sequence);
    let is_late = record.is_some_and(|record| ctx.records.late_end_txns.affects(transaction.producer, record.sent));
    let (kind, summary) = match kind {
        _ if is_late => (late_end_txn::SIGNATURE, summary + late_end_txn::EXPLANATION),
        "aborted" if transaction.has_new_id => {
            ("aborted/id-expired", summary + "; its transactional id expired before it got a response")
        }
        _ => (kind, summary),
    };
    let evidence = record.into_iter().flat_map(|record| [record.sent, record.resolved]);
    ViolationDraft::at_end(ctx.end, Some(partition), format!("torn/{kind}"), summary)
        .caused_by(transaction.event, transaction.at)
        .with_evidence(evidence)
}

/// The partition and offset of records, by producer and sequence number.
type RecordLocations = Table<(Name, u64), (Partition, i64)>;

/// Locates the records of transactional producers in the final read.
fn locate_records(ctx: &FinalContext) -> RecordLocations {
    let is_transactional = |producer: &Name| ctx.context.clients.get(producer).is_some_and(|spec| spec.transactional);
    let reads = ctx.end.reads.iter().flat_map(|read| {
        let own = read.records.iter().filter(|(_, producer, _)| is_transactional(producer));
        own.map(|(offset, producer, sequence)| ((*producer, *sequence), (read.partition, *offset)))
    });
    reads.collect()
}

/// Checks that a marker that ends records matches the coordinator's decision. Returns whether it reported a repeated one.
fn check_marker(ctx: &EventContext, is_repeated: bool, findings: &mut Findings) -> bool {
    let EventKind::TransactionMarked { partition, offset, producer_id, committed, .. } = &ctx.event.kind else {
        return false;
    };
    findings.count_check();
    let Some(stored) = ctx.world.transactions.get(*producer_id) else { return false };
    let ends_records =
        ctx.partition_index.and_then(|index| ctx.world.replica(index, ctx.event.node)).is_some_and(|it| {
            let before = it.log.batches().iter().rev().skip_while(|batch| batch.base >= *offset);
            before.into_iter().find(|batch| batch.producer_id == *producer_id).is_some_and(|last| !last.is_control())
        });
    use TransactionState as S;
    let decided = match stored.state {
        S::PrepareCommit | S::CompleteCommit => Some(true),
        S::PrepareAbort | S::CompleteAbort => Some(false),
        S::Empty | S::Ongoing => None,
    };
    if ends_records && decided != Some(*committed) {
        let outcome_text = if *committed { "committed" } else { "aborted" };
        let (kind, suffix) = match decided {
            None if is_repeated => ("marker/undecided/repeated", "; it repeats the marker of an earlier transaction"),
            None => ("marker/undecided", ""),
            Some(_) => ("marker/otherwise", ""),
        };
        let summary = format!(
            "{partition}: the marker at offset {offset} says that the transaction of producer id {producer_id} is {outcome_text}, and its \
             coordinator has not decided so{suffix}"
        );
        findings.raise(ViolationDraft::at(ctx.event, Some(*partition), kind, summary).with_evidence([stored.event]));
    }
    ends_records && decided.is_none() && is_repeated
}

#[cfg(test)]
mod tests {
    use crate::testing::{PRODUCER, TestRun};

    fn new_run() -> TestRun {
        let mut run = TestRun::with_transactions("transaction-atomicity");
        run.begin_transaction()
            .add_to_transaction(&[0])
            .sent(0)
            .produce_in_transaction(1, 1)
            .replicate_all()
            .acked(0, 0);
        run
    }

    #[test]
    fn marker_that_matches_the_decision_and_the_producers_result_passes() {
        new_run().prepare_transaction(true).write_marker(true).end_transaction(true).read(&[(0, 0)]).assert_passes();
        new_run().prepare_transaction(false).write_marker(false).end_transaction(false).read(&[(0, 0)]).assert_passes();
    }

    #[test]
    fn marker_without_a_matching_decision_is_reported() {
        new_run().write_marker(true).assert_violations(&["marker/undecided"]);
        new_run().prepare_transaction(false).write_marker(true).assert_violations(&["marker/otherwise"]);
        new_run().prepare_transaction(true).write_marker(true).write_marker(false).assert_passes();
    }

    #[test]
    fn marker_that_is_repeated_after_further_transactions_has_the_same_signature() {
        let mut run = new_run();
        run.prepare_transaction(false).write_marker(false).complete_transaction(false).add_to_transaction(&[0]);
        run.produce_in_transaction(1, 1).prepare_transaction(true).write_marker(true).complete_transaction(true);
        run.add_to_transaction(&[0]).produce_in_transaction(1, 1).write_marker(false);
        run.assert_violations(&["marker/undecided/repeated"]);
    }

    #[test]
    fn repeated_marker_that_ends_the_next_transaction_has_its_own_signature() {
        let mut run = new_run();
        run.prepare_transaction(true).write_marker(true).complete_transaction(true).add_to_transaction(&[0]);
        run.produce_in_transaction(1, 1).write_marker(true).assert_violations(&["marker/undecided/repeated"]);
    }

    #[test]
    fn partly_committed_transaction_is_reported() {
        new_run()
            .sent(1)
            .prepare_transaction(true)
            .write_marker(true)
            .exit_client(PRODUCER)
            .read(&[(0, 0)])
            .assert_violations(&["torn/half"]);
        new_run()
            .sent(1)
            .prepare_transaction(false)
            .write_marker(false)
            .exit_client(PRODUCER)
            .read(&[(0, 0)])
            .assert_passes();
        new_run().prepare_transaction(true).write_marker(true).exit_client(PRODUCER).read(&[(0, 0)]).assert_passes();
    }

    #[test]
    fn marker_may_be_missing_only_just_after_the_producers_result() {
        let ended_before = |seconds| {
            let mut run = new_run();
            run.prepare_transaction(true).end_transaction(true).wait(seconds).verify().read(&[(0, 0)]);
            run
        };
        ended_before(0).assert_passes();
        ended_before(2).assert_violations(&["torn/committed"]);
    }

    #[test]
    fn transaction_torn_by_a_late_end_txn_of_the_same_epoch_has_its_own_signature() {
        let torn_after = |between: fn(&mut TestRun) -> &mut TestRun| {
            let mut run = TestRun::with_transactions("transaction-atomicity");
            let request = run.initialize_producer(PRODUCER).begin_transaction().send_end_txn(PRODUCER);
            between(run.add_to_transaction(&[0]).end_transaction(true).begin_transaction()).deliver_end_txn(request);
            run.add_to_transaction(&[0]).sent(0).produce_in_transaction(1, 1).replicate_all().acked(0, 0);
            run.prepare_transaction(true).write_marker(true).end_transaction(false).read(&[(0, 0)]);
            run
        };
        torn_after(|run| run).assert_violations(&["torn/late-end-txn"]);
        // The coordinator must refuse a request of an earlier epoch.
        torn_after(|run| run.initialize_producer(PRODUCER).begin_transaction()).assert_violations(&["torn/aborted"]);
    }

    #[test]
    fn late_end_txn_does_not_explain_a_later_transaction() {
        let mut run = TestRun::with_transactions("transaction-atomicity");
        let request = run.initialize_producer(PRODUCER).begin_transaction().send_end_txn(PRODUCER);
        run.add_to_transaction(&[0]).begin_transaction().deliver_end_txn(request).begin_transaction();
        run.sent(0).produce_in_transaction(1, 1).replicate_all().acked(0, 0);
        run.prepare_transaction(true).write_marker(true).end_transaction(false).read(&[(0, 0)]);
        run.assert_violations(&["torn/aborted"]);
    }

    #[test]
    fn marker_that_contradicts_the_producers_result_is_reported() {
        new_run()
            .prepare_transaction(false)
            .write_marker(false)
            .end_transaction(true)
            .read(&[(0, 0)])
            .assert_violations(&["torn/committed"]);
        new_run()
            .prepare_transaction(true)
            .write_marker(true)
            .end_transaction(false)
            .read(&[(0, 0)])
            .assert_violations(&["torn/aborted"]);
    }
}
