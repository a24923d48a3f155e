//! `last-stable-offset` (O12): checks that a `read_committed` consumer is served nothing at or after the first record
//! of an open transaction, and that a coordinator will end every transaction that is open in a partition. A leader
//! must ask the coordinator before it opens one.
//!
//! Sources: KIP-98; KIP-890 and KAFKA-14402 (a late write opens a hanging transaction), Redpanda 3036 (an inclusive
//! end). Kafka 4 still has `unmarked/forgotten`: a new coordinator responds based on its whole log, whose end other
//! replicas may lack.
//! Legal: everything after an unclean election, or from a deposed leader.
//! Not checked: whether the last stable offset advances as far as it could (`liveness` checks consumer lag); markers
//! that are not replicated yet.

use judge::{Findings, Traffic, ViolationDraft};
use sorted::{Map, Set};
use trace::{EventId, EventKind, Name, Partition, TransactionState};

use crate::fold::World;
use crate::judge::{EventContext, FinalContext, Oracle};
use crate::sparse::Table;

/// The open transactions in a partition's log, by producer id: the offset and event of the first record.
type OpenTransactions = Map<i64, (i64, EventId)>;

/// The signature for a partition that the coordinator lost from a transaction.
const FORGOTTEN_SIGNATURE: &str = "unmarked/forgotten";

/// The partitions of a producer's transaction.
#[derive(Default)]
struct TransactionPartitions {
    /// Every partition that a coordinator ever added to the transaction.
    added: Set<Partition>,
    /// The transaction's partitions at PrepareCommit or PrepareAbort; `None` before that.
    decided: Option<Set<Partition>>,
}

#[derive(Default)]
pub(crate) struct LastStableOffset {
    open: Table<usize, OpenTransactions>,
    transaction_partitions: Map<i64, TransactionPartitions>,
    /// Partitions, each with a producer id, that a coordinator had added to a transaction and no longer had when it
    /// ended. The producer's next marker in the partition ends that transaction too.
    forgotten: Set<(Partition, i64)>,
    /// The verifications that no batch has used yet, by leader, partition and producer id.
    verified: Set<(Name, Partition, i64)>,
}

impl Oracle for LastStableOffset {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        matches!(traffic, Traffic::Appended | Traffic::Served)
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        if let EventKind::TransactionStored { producer_id, state, partitions, .. } = &ctx.event.kind
            && !ctx.world.is_of_former_coordinator(ctx.event)
        {
            use TransactionState as S;
            let transaction_partitions = self.transaction_partitions.entry(*producer_id).or_default();
            match state {
                S::Ongoing => transaction_partitions.added.extend(partitions),
                S::PrepareCommit | S::PrepareAbort => {
                    transaction_partitions.decided = Some(partitions.iter().copied().collect())
                }
                S::CompleteCommit | S::CompleteAbort => {
                    if let Some(TransactionPartitions { added, decided: Some(decided) }) =
                        self.transaction_partitions.remove(producer_id)
                    {
                        let lost = added.difference(&decided).map(|partition| (*partition, *producer_id));
                        self.forgotten.extend(lost);
                    }
                    self.check_completion(ctx, *producer_id, findings);
                }
                S::Empty => {}
            }
        }
        if let EventKind::TransactionVerified { partition, producer_id } = ctx.event.kind {
            self.verified.insert((ctx.event.node, partition, producer_id));
        }
        let Some(index) = ctx.partition_index else { return };
        if ctx.world.is_deposed(index, ctx.event) {
            return;
        }
        match &ctx.event.kind {
            EventKind::Appended { leading: true, base_offset, producer_id, sequence, .. } if *producer_id >= 0 => {
                let is_transactional = ctx.world.transactions.get(*producer_id).is_some();
                let open = self.open.entry(index).or_default();
                if *sequence < 0 {
                    open.remove(producer_id);
                    self.forgotten.remove(&(ctx.world.partitions[index].partition, *producer_id));
                } else if is_transactional && !open.contains_key(producer_id) {
                    open.insert(*producer_id, (*base_offset, ctx.event.id));
                    findings.count_check();
                    let partition = ctx.world.partitions[index].partition;
                    if !is_known_to_coordinator(ctx.world, partition, *producer_id) {
                        raise_hanging(ctx, partition, (*producer_id, *base_offset), findings);
                    }
                    let leader = ctx.event.node;
                    if !self.verified.remove(&(leader, partition, *producer_id)) && ctx.context.verifies_transactions {
                        let summary = format!(
                            "{partition}: {leader} opens a transaction of producer id {producer_id} without asking its coordinator"
                        );
                        findings.raise(ViolationDraft::at(ctx.event, Some(partition), "unverified", summary));
                    }
                }
            }
            EventKind::BecameLeader { .. } => self.rebuild_open(ctx, index),
            EventKind::Served { partition, base_offset, records, client, .. } => {
                let reads_committed = ctx.context.clients.get(client).is_some_and(|spec| spec.read_committed);
                let fold = &ctx.world.partitions[index];
                if !reads_committed || fold.unclean.is_some() {
                    return;
                }
                findings.count_check();
                let end = base_offset.saturating_add(i64::from(*records));
                let open = self.open.get(&index).into_iter().flat_map(|open| open.values());
                if let Some((first, event)) = open.min().filter(|(first, _)| end > *first) {
                    let summary = format!(
                        "{partition}: {client}, which reads committed records, was served offsets {base_offset} to {}, and a transaction \
                         is open from offset {first} on",
                        end - 1
                    );
                    let draft = ViolationDraft::at(ctx.event, Some(*partition), "served-undecided", summary);
                    findings.raise(draft.with_evidence([*event]));
                }
            }
            _ => {}
        }
    }

    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        for (index, open) in &self.open {
            let fold = &ctx.world.partitions[*index];
            if !ctx.world.is_current(*index) || ctx.world.is_deleted(fold.partition) {
                continue;
            }
            for (producer_id, (first, event)) in open {
                findings.count_check();
                if !is_known_to_coordinator(ctx.world, fold.partition, *producer_id) {
                    let summary = describe_hanging(fold.partition, *producer_id, *first);
                    let is_forgotten = self.forgotten.contains(&(fold.partition, *producer_id));
                    let signature = if is_forgotten { FORGOTTEN_SIGNATURE } else { "hanging/to-the-end" };
                    let draft = ViolationDraft::at_end(ctx.end, Some(fold.partition), signature, summary);
                    findings.raise(draft.with_evidence([*event]));
                }
            }
        }
    }
}

impl LastStableOffset {
    /// Checks that every partition of a completed transaction has its marker.
    fn check_completion(&self, ctx: &EventContext, producer_id: i64, findings: &mut Findings) {
        findings.count_check();
        for (index, open) in &self.open {
            let fold = &ctx.world.partitions[*index];
            // During a leader change, neither leader's log is authoritative.
            let has_current_leader =
                fold.leader().map(|leader| leader.role.epoch()) == fold.newest_term().map(|term| term.epoch);
            if let Some((first, event)) = open.get(&producer_id)
                && has_current_leader
                && ctx.world.is_current(*index)
                && !ctx.world.is_deleted(fold.partition)
            {
                let is_forgotten = self.forgotten.contains(&(fold.partition, producer_id));
                let (signature, reason) = match is_forgotten {
                    true => (FORGOTTEN_SIGNATURE, ": its coordinator has lost the entry for this partition"),
                    false => ("unmarked", ""),
                };
                let summary = format!(
                    "{}: the transaction of producer id {producer_id} that began at offset {first} counts as ended, and the partition has \
                     no marker that says so{reason}",
                    fold.partition
                );
                let draft = ViolationDraft::at(ctx.event, Some(fold.partition), signature, summary);
                findings.raise(draft.with_evidence([*event]));
            }
        }
    }

    /// Rebuilds the open transactions from a new leader's log.
    fn rebuild_open(&mut self, ctx: &EventContext, index: usize) {
        let mut open = OpenTransactions::new();
        let replica = ctx.world.replica(index, ctx.event.node);
        for batch in
            replica.into_iter().flat_map(|replica| replica.log.batches()).filter(|batch| batch.producer_id >= 0)
        {
            if batch.is_control() {
                open.remove(&batch.producer_id);
            } else if ctx.world.transactions.get(batch.producer_id).is_some() {
                open.entry(batch.producer_id).or_insert((batch.base, ctx.event.id));
            }
        }
        self.open.insert(index, open);
    }
}

fn raise_hanging(ctx: &EventContext, partition: Partition, (producer_id, first): (i64, i64), findings: &mut Findings) {
    let known = ctx.world.transactions.get(producer_id).map(|stored| stored.event);
    let draft =
        ViolationDraft::at(ctx.event, Some(partition), "hanging", describe_hanging(partition, producer_id, first));
    findings.raise(draft.with_evidence(known));
}

fn describe_hanging(partition: Partition, producer_id: i64, first: i64) -> String {
    format!(
        "{partition}: the record at offset {first} opens a transaction of producer id {producer_id} that its coordinator knows nothing of: \
         no one ends it, and who reads committed records stands still there"
    )
}

/// Whether a coordinator has the partition in the producer's open transaction, and so will write a marker to it.
fn is_known_to_coordinator(world: &World, partition: Partition, producer_id: i64) -> bool {
    use TransactionState as S;
    world.transactions.get(producer_id).is_some_and(|stored| {
        matches!(stored.state, S::Ongoing | S::PrepareCommit | S::PrepareAbort)
            && stored.partitions.contains(&partition)
    })
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        let mut run = TestRun::with_transactions("last-stable-offset");
        run.add_to_transaction(&[0]).produce_in_transaction(1, 1).replicate_all();
        run
    }

    #[test]
    fn serving_an_open_transaction_to_a_read_committed_consumer_is_reported() {
        new_run().serve(1, 0).assert_violations(&["served-undecided"]);
        new_run().produce(1, 1).replicate_all().serve(1, 1).assert_violations(&["served-undecided"]);
        new_run().prepare_transaction(true).write_marker(true).replicate_all().serve(1, 0).assert_passes();
    }

    #[test]
    fn transaction_unknown_to_its_coordinator_is_reported_as_hanging() {
        new_run().assert_passes();
        let mut late = new_run();
        late.prepare_transaction(false).write_marker(false).complete_transaction(false).produce_in_transaction(1, 1);
        late.assert_violations(&["hanging", "hanging/to-the-end"]);
    }

    #[test]
    fn transaction_opened_without_a_verification_is_reported() {
        let opened = |is_verified: bool| {
            let mut run = TestRun::with_transactions("last-stable-offset");
            run.require_verification().add_to_transaction(&[0]);
            if is_verified {
                run.verify_transaction(1);
            }
            run.produce_in_transaction(1, 1);
            run
        };
        opened(true).assert_passes();
        opened(false).assert_violations(&["unverified"]);
    }

    #[test]
    fn transaction_completed_without_a_marker_is_reported() {
        new_run().prepare_transaction(true).write_marker(true).complete_transaction(true).assert_passes();
        new_run()
            .prepare_transaction(true)
            .complete_transaction(true)
            .assert_violations(&["unmarked", "hanging/to-the-end"]);
    }

    #[test]
    fn partition_lost_by_the_coordinator_is_reported_as_forgotten_until_the_next_marker() {
        let with_forgotten_partition = || {
            let mut run = new_run();
            run.prepare_transaction_in(1, true).complete_transaction(true);
            run
        };
        with_forgotten_partition().assert_violations(&["unmarked/forgotten", "unmarked/forgotten"]);
        let mut elected = with_forgotten_partition();
        elected
            .elect(2, &[1, 2, 3])
            .become_follower(1)
            .become_leader(2)
            .add_to_transaction(&[1])
            .prepare_transaction_in(1, true)
            .complete_transaction(true);
        elected.assert_violations(&["unmarked/forgotten", "unmarked/forgotten", "unmarked/forgotten"]);
        let mut marked = with_forgotten_partition();
        marked.write_marker(true).produce_in_transaction(1, 1).prepare_transaction(true).complete_transaction(true);
        marked.assert_violations(&["unmarked/forgotten", "hanging", "unmarked", "hanging/to-the-end"]);
    }
}
