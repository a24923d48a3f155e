//! `exactly-once` (O16): checks that each input record committed by a processor's group has exactly one committed
//! output record, and that uncommitted input records have none.
//!
//! Sources: KIP-98, KIP-129, KIP-447; KAFKA-8587 (a previous owner commits after the next one has started).
//! Kafka still has `late-end-txn` with transactions version 1 (KAFKA-17754).
//! Legal: several outputs if the processor is not transactional (at least once); offsets that its start or a reset
//! skipped; no output for a record that the processor gave up on.
//! Not checked: the content of the output; topics that cannot be read to the end; commits during the final read.

use judge::{ClientSpec, Findings, ViolationDraft};
use sorted::{Map, Set};
use trace::{Name, Partition};

use crate::fold::TransactionStatus;
use crate::judge::{FinalContext, Oracle};
use crate::late_end_txn;
use crate::lineage::RecordId;
use crate::records::Outcome;
use crate::sparse::Table;

#[derive(Default)]
pub(crate) struct ExactlyOnce;

/// The copies of one input record, counted by their position relative to the group's committed offset.
#[derive(Clone, Copy, Default)]
struct Input {
    /// Copies below the committed offset.
    committed_copies: u32,
    /// Copies committed during the verify phase, whose output the final read may have missed.
    late_copies: u32,
    /// Copies that are not committed.
    uncommitted_copies: u32,
    /// The offset of the last copy.
    offset: i64,
}

impl Oracle for ExactlyOnce {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        let mut groups: Map<Name, &ClientSpec> = Map::new();
        for spec in ctx.context.clients.values().filter(|spec| spec.output.is_some()) {
            groups.extend(spec.group.filter(|it| !ctx.context.is_program_reader(*it)).map(|group| (group, spec)));
        }
        for (group, spec) in groups {
            let Some(outputs) = count_outputs(ctx, group, spec) else { continue };
            for read in ctx.end.reads.iter().filter(|read| spec.topics.contains(&read.partition.topic)) {
                if read.error.is_none() && !ctx.world.was_ever_deleted(read.partition) {
                    check(ctx, read, (group, spec), &outputs, findings);
                }
            }
        }
    }
}

/// The number of committed output records that a group derived from one input record.
#[derive(Clone, Copy, Default)]
struct Outputs {
    all: u32,
    /// Excludes outputs acknowledged during the verify phase, whose transaction may end after the run.
    before_verify: u32,
}

/// Counts the group's outputs for each input record. `None` if the output topic is unreadable, was deleted, or may
/// expire.
fn count_outputs(ctx: &FinalContext, group: Name, spec: &ClientSpec) -> Option<Table<RecordId, Outputs>> {
    let mut outputs: Table<RecordId, Outputs> = Table::default();
    for read in ctx.end.reads.iter().filter(|read| Some(read.partition.topic) == spec.output) {
        if read.error.is_some()
            || ctx.world.was_ever_deleted(read.partition)
            || ctx.context.may_expire(read.partition.topic)
        {
            return None;
        }
        for (offset, producer, sequence) in &read.records {
            let is_committed = !matches!(
                ctx.world.eventual_transaction_status(read.partition, *offset),
                Some(TransactionStatus::Aborted | TransactionStatus::Open)
            );
            if is_committed
                && ctx.records.group_of(*producer) == Some(group)
                && let Some(parent) = ctx.records.lineage.parent((*producer, *sequence))
            {
                let record = ctx.records.record(*producer, *sequence);
                let outputs = outputs.entry(parent).or_default();
                outputs.all += 1;
                outputs.before_verify += u32::from(record.is_none_or(|record| record.outcome != Outcome::AckedLate));
            }
        }
    }
    Some(outputs)
}

/// Whether the group's last commit may have no event: a coordinator that loads a transaction's marker reports none, and
/// `late-update-metadata` can keep the marker from the group's coordinator.
fn may_have_unreported_commit(ctx: &FinalContext, group: Name, partition: Partition) -> bool {
    let Some(commit) = ctx.records.staged_commit(group, partition) else { return false };
    let outcome = ctx.world.offsets_partition(group).and_then(|it| ctx.world.misrouted_outcome(commit.producer_id, it));
    commit.is_loaded || outcome == Some(TransactionStatus::Committed)
}

fn count_inputs(
    ctx: &FinalContext,
    read: &judge::FreshRead,
    (group, spec): (Name, &ClientSpec),
) -> Table<RecordId, Input> {
    let reader = ctx.records.readers.iter().position(|reader| reader.name == group);
    let index = ctx.records.partitions.get_index_of(&read.partition);
    let committed = ctx.records.committed(group, read.partition).map_or((0, 0), |it| (it.offset, it.final_offset));
    let has_unreported_commit = may_have_unreported_commit(ctx, group, read.partition);
    let mut inputs: Table<RecordId, Input> = Table::default();
    for (offset, producer, sequence) in &read.records {
        let hidden = spec.read_committed
            && ctx.world.transaction_status(read.partition, *offset) == Some(TransactionStatus::Aborted);
        let skipped = reader
            .zip(index)
            .is_some_and(|(reader, index)| ctx.records.skipped(reader, index as u32, *offset, None).is_some());
        if hidden || skipped {
            continue;
        }
        let input = inputs.entry((*producer, *sequence)).or_default();
        input.offset = *offset;
        match *offset {
            offset if offset < committed.0 => input.committed_copies += 1,
            offset if offset < committed.1 || has_unreported_commit => input.late_copies += 1,
            _ => input.uncommitted_copies += 1,
        }
    }
    inputs
}

fn check(
    ctx: &FinalContext,
    read: &judge::FreshRead,
    (group, spec): (Name, &ClientSpec),
    outputs: &Table<RecordId, Outputs>,
    findings: &mut Findings,
) {
    let late_ended = late_ended_inputs(ctx, group);
    let mut violations: Map<(&str, bool), (u64, RecordId, Input, u32)> = Map::new();
    for (id, input) in count_inputs(ctx, read, (group, spec)) {
        findings.count_check();
        let (committed_copies, max_outputs) = (input.committed_copies, input.committed_copies + input.late_copies);
        let outputs = outputs.get(&id).copied().unwrap_or_default();
        let kind = match (max_outputs, input.uncommitted_copies) {
            _ if outputs.all < committed_copies && ctx.records.failures.abandoned(group, id).is_none() => "lost",
            _ if outputs.before_verify <= max_outputs || !spec.transactional => continue,
            (0, 1..) => "offset-not-committed",
            _ => "twice",
        };
        violations.entry((kind, late_ended.contains(&id))).or_insert((0, id, input, outputs.all)).0 += 1;
    }
    for (kind, (times, id, input, count)) in violations {
        let draft = draft_violation(ctx, read.partition, (group, spec), kind, (times, id, input, count));
        findings.raise(draft);
    }
}

/// The input records that the group processed in a transaction that a late EndTxn affected.
fn late_ended_inputs(ctx: &FinalContext, group: Name) -> Set<RecordId> {
    let (records, late) = (ctx.records, &ctx.records.late_end_txns);
    let members = late.producers().filter(|producer| records.group_of(*producer) == Some(group));
    let outputs =
        members.filter_map(|member| Some((member, records.senders.get(&member)?))).flat_map(|(member, it)| {
            let affected = it.records.iter().filter(move |(_, record)| late.affects(member, record.sent));
            affected.map(move |(sequence, _)| (member, sequence))
        });
    outputs.filter_map(|output| records.lineage.parent(output)).collect()
}

fn draft_violation(
    ctx: &FinalContext,
    partition: Partition,
    (group, spec): (Name, &ClientSpec),
    (kind, is_late_ended): (&str, bool),
    (times, (producer, sequence), input, count): (u64, RecordId, Input, u32),
) -> ViolationDraft {
    let topic = spec.output.map_or("its topic", |topic| topic.as_str());
    let more = if times > 1 { format!(" (and {} more like it)", times - 1) } else { String::new() };
    let record_text = format!("{producer}'s record {sequence} at offset {}{more}", input.offset);
    let summary = match kind {
        "lost" => {
            format!("{partition}: group {group} committed {record_text}, and nothing that it made of it is in {topic}")
        }
        "twice" => {
            format!(
                "{partition}: of {record_text} group {group} has written {count} records to {topic}, all of which count"
            )
        }
        _ => format!(
            "{partition}: what group {group} made of {record_text} counts in {topic}, and the offset is not committed"
        ),
    };
    let (kind, summary) =
        if is_late_ended { (late_end_txn::SIGNATURE, summary + late_end_txn::EXPLANATION) } else { (kind, summary) };
    let record = ctx.records.record(producer, sequence);
    let evidence = record.into_iter().flat_map(|record| [record.sent, record.resolved]);
    ViolationDraft::at_end(ctx.end, Some(partition), kind, summary).with_evidence(evidence).with_count(times)
}

#[cfg(test)]
mod tests {
    use crate::testing::{CONSUMER, TestRun};

    #[test]
    fn committed_input_without_an_output_is_lost() {
        TestRun::with_processor(true).write_output(0, 0).commit_offset("a", 1, 1).assert_passes();
        TestRun::with_processor(true).commit_offset("a", 1, 1).assert_violations(&["lost"]);
        TestRun::with_processor(false).commit_offset("a", 1, 1).assert_violations(&["lost"]);
    }

    #[test]
    fn two_outputs_for_one_input_are_reported_only_with_transactions() {
        TestRun::with_processor(true)
            .write_output(0, 0)
            .write_output(0, 1)
            .commit_offset("a", 1, 1)
            .assert_violations(&["twice"]);
        TestRun::with_processor(false).write_output(0, 0).write_output(0, 1).commit_offset("a", 1, 1).assert_passes();
    }

    #[test]
    fn second_output_after_a_late_end_txn_has_its_own_signature() {
        let mut run = TestRun::with_processor(true);
        run.add_to_transaction(&[]).initialize_producer(CONSUMER).begin_transaction_as(CONSUMER);
        let request = run.send_end_txn(CONSUMER);
        run.begin_transaction_as(CONSUMER).write_output(0, 0).deliver_end_txn(request);
        run.begin_transaction_as(CONSUMER).write_output(0, 1).commit_offset("a", 1, 1);
        run.assert_violations(&["late-end-txn"]);
    }

    #[test]
    fn output_for_an_uncommitted_input_is_reported() {
        TestRun::with_processor(true).write_output(0, 0).assert_violations(&["offset-not-committed"]);
        TestRun::with_processor(true).assert_passes();
    }

    #[test]
    fn processing_during_the_final_read_is_neither_lost_nor_duplicated() {
        TestRun::with_processor(true).verify().commit_offset("a", 1, 1).assert_passes();
        TestRun::with_processor(true).verify().write_output(0, 0).assert_passes();
        TestRun::with_processor(true).verify().write_output(0, 0).commit_offset("a", 1, 1).assert_passes();
        TestRun::with_processor(true).commit_offset("a", 1, 1).verify().assert_violations(&["lost"]);
    }
}
