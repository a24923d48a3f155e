//! `unseen`: reports an acknowledged record that is readable at the end and that a reader of its topic never polled. A
//! reader is a group, or a consumer without one. `unfinished` adds the records that were polled and never processed.
//!
//! Sources: Jepsen's Kafka workload.
//! Legal: readers that stay down; offsets skipped by a declared start or reset (`PositionReset`); partitions that
//! provably have no owner in the reader's group; records that compaction removed, since the final read does not return
//! them.
//! Not checked: deleted topics; records that the reader passed over (see `never-read` and `unprocessed`).

use judge::{Findings, ViolationDraft};
use trace::Partition;

use crate::final_read::{PartitionRead, ReadRecord};
use crate::judge::{FinalContext, Oracle};
use crate::records::{Outcome, Position, Reader};
use crate::share;

#[derive(Default)]
pub(crate) struct Unseen;

impl Oracle for Unseen {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        super::unfinished::check(ctx, findings);
        for read in ctx.reads.iter().filter(|read| read.is_complete) {
            if ctx.world.is_deleted(read.partition) {
                continue;
            }
            for (reader_index, reader) in ctx.records.readers.iter().enumerate() {
                if reader.alive
                    && !ctx.context.is_program_reader(reader.name)
                    && !ctx.records.awaits_retry(reader.name, read.partition)
                    && should_read(ctx, reader, read.partition)
                {
                    check(ctx, read, (reader_index, reader), findings);
                }
            }
        }
        super::retry_delay::check(ctx, findings);
    }
}

/// Whether `reader` should have read `partition`.
fn should_read(ctx: &FinalContext, reader: &Reader, partition: Partition) -> bool {
    if ctx.exemptions.iter().any(|exemption| exemption.partition == partition && exemption.group == Some(reader.name)) {
        return false;
    }
    let is_subscribed_member = |(name, spec): (&trace::Name, &judge::ClientSpec)| {
        spec.group.unwrap_or(*name) == reader.name && spec.topics.contains(&partition.topic)
    };
    ctx.context.clients.iter().any(is_subscribed_member)
        || ctx.context.share_groups.get(&reader.name).is_some_and(|spec| spec.topics.contains(&partition.topic))
}

fn check(ctx: &FinalContext, read: &PartitionRead, (reader_index, reader): (usize, &Reader), findings: &mut Findings) {
    if read.stats.matches_acks && read.stats.is_polled_by(reader_index) {
        return findings.count_checks(read.stats.count(|_| true));
    }
    let mut unseen = 0;
    let (mut first, mut last_offset) = (None, 0);
    let partition = ctx.records.partitions.get_index_of(&read.partition);
    let since = ctx.world.partition(read.partition).and_then(|fold| fold.recreated);
    let is_skipped = |offset| {
        partition.is_some_and(|partition_index| {
            ctx.records.skipped(reader_index, partition_index as u32, offset, since).is_some()
        })
    };
    for ReadRecord { offset, producer, sequence, record, .. } in read.records() {
        let Some(record) = record.filter(|record| record.outcome == Outcome::Acked) else { continue };
        findings.count_check();
        if !ctx.records.read_state(record, reader_index).polled
            && !is_skipped(*offset)
            && share::fates::must_receive(ctx, reader.name, read.partition, *offset)
        {
            unseen += 1;
            last_offset = *offset;
            first.get_or_insert((*offset, *producer, *sequence, record));
        }
    }
    if let Some((offset, producer, sequence, record)) = first {
        let summary = format!(
            "{}: {} never polled {producer}'s record {sequence} at offset {offset}, nor {} more",
            read.partition,
            reader.name,
            unseen - 1
        );
        // Consumers identify a topic by name, so a member that keeps its position may miss the first records of a
        // recreated topic.
        let is_passed = |((client, index), position): (&(trace::Name, u32), &Position)| {
            let is_own = ctx.records.group_of(*client).unwrap_or(*client) == reader.name;
            is_own && Some(*index as usize) == partition && position.next > last_offset
        };
        let kind = if since.is_some() && ctx.records.positions.iter().any(is_passed) {
            "acked/topic-created-again"
        } else {
            "acked"
        };
        let draft = ViolationDraft::at_end(ctx.end, Some(read.partition), kind, summary).about(reader.name);
        findings.raise(draft.with_evidence([record.sent, record.resolved]).with_count(unseen));
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        TestRun::new("unseen")
    }

    #[test]
    fn only_acknowledged_records_must_be_polled() {
        new_run().sent(0).acked(0, 0).sent(1).outcome_unknown(1).polled(0, 0).read(&[(0, 0), (1, 1)]).assert_passes();
    }

    #[test]
    fn an_acknowledged_record_that_was_never_polled_is_unseen() {
        let mut run = new_run();
        run.sent(0).acked(0, 0).sent(1).acked(1, 1).polled(0, 0).read(&[(0, 0), (1, 1)]).assert_violations(&["acked"]);
    }

    #[test]
    fn recreated_topic_must_be_read_from_its_start() {
        let recreated = || {
            let mut run = new_run();
            run.sent(0).commit(1).acked(0, 0).polled(0, 0).reset(0, 1).recreate();
            run.sent(1).commit(1).acked(1, 0).sent(2).commit(1).acked(2, 1);
            run
        };
        recreated().polled(0, 1).polled(1, 2).read(&[(0, 1), (1, 2)]).assert_passes();
        recreated().polled(1, 2).read(&[(0, 1), (1, 2)]).assert_violations(&["acked/topic-created-again"]);
    }

    #[test]
    fn reader_that_started_later_or_is_down_need_not_poll_a_record() {
        let mut late = new_run();
        late.sent(0).acked(0, 0).sent(1).acked(1, 1).reset(-1, 1).polled(1, 1).read(&[(0, 0), (1, 1)]).assert_passes();
        let mut down = new_run();
        down.sent(0).acked(0, 0).polled(0, 0).sent(1).acked(1, 1).kill_client("mail-service-0");
        down.read(&[(0, 0), (1, 1)]).assert_vacuous();
    }
}
