//! Part of `unseen`: finds the unfinished records that a reader's lag does not show.
//!
//! - A built-in consumer or a Rust service has polled a partition to its end, and has not processed those records.
//! - A program has committed nothing, or none of its processes runs.

use judge::{Fate, FateRow, Findings, Hindrance, Unfinished, is_due};
use trace::Partition;

use crate::final_read::{PartitionRead, ReadRecord};
use crate::invariant::liveness::stuck::stuck_partitions;
use crate::judge::FinalContext;
use crate::programs::Reading;
use crate::records::{Outcome, Record};

pub(super) fn check(ctx: &FinalContext, findings: &mut Findings) {
    let readings = ctx.records.programs.readings(ctx.context);
    let has_backlog = |row: &&FateRow| [Fate::Unread, Fate::Uncommitted].iter().any(|it| row.counts.contains_key(it));
    for row in ctx.fates.iter().filter(has_backlog) {
        let program = readings.iter().find(|it| (it.topic, it.reader) == (row.topic, row.reader));
        let is_excused =
            |of: Partition| ctx.exemptions.iter().any(|it| (it.partition, it.group) == (of, Some(row.reader)));
        for read in ctx.reads.iter().filter(|read| read.partition.topic == row.topic && !is_excused(read.partition)) {
            match program {
                Some(reading) => check_program(ctx, read, reading, findings),
                None => check_polled(ctx, read, row, findings),
            }
        }
    }
}

fn check_polled(ctx: &FinalContext, read: &PartitionRead, row: &FateRow, findings: &mut Findings) {
    let records = ctx.records;
    let Some(reader) = records.readers.iter().position(|it| it.name == row.reader && it.alive) else { return };
    // `liveness` reports the readers that are stuck, and every unfinished record of a share group.
    if ctx.context.share_groups.contains_key(&row.reader)
        || stuck_partitions(ctx.world, records, ctx.context).any(|(stuck, ..)| stuck == row.reader)
    {
        return;
    }
    let since = ctx.world.partition(read.partition).and_then(|fold| fold.recreated);
    let last = read.records().iter().rfind(|it| it.record.is_some_and(|record| record.outcome == Outcome::Acked));
    // `unprocessed` reports the records below the committed offset.
    let committed = records.committed(row.reader, read.partition).map_or(0, |it| it.offset);
    report(ctx, read, findings, &|found, record| {
        let state = records.read_state(record, reader);
        let is_held = (state.polled && !state.processed && found.offset >= committed)
            && records.max_position(reader, record.partition, since) > last.map(|it| it.offset)
            && records.skipped(reader, record.partition, found.offset, since).is_none()
            && records.failures.abandoned(row.reader, (found.producer, found.sequence)).is_none();
        is_held.then_some(Hindrance::Unprocessed(row.reader))
    });
}

fn check_program(ctx: &FinalContext, read: &PartitionRead, reading: &Reading, findings: &mut Findings) {
    let (partition, clients) = (read.partition, &reading.clients);
    let is_declared = |node| ctx.context.clients.get(node).is_some_and(|spec| spec.topics.contains(&reading.topic));
    let Some(&member) = clients.iter().find(|node| is_declared(*node)) else { return };
    let is_running = clients.iter().any(|node| ctx.records.programs.is_running(*node));
    // `liveness` judges a running program by its commits. A run in which it fetched nothing is vacuous.
    if (is_running && reading.group.is_some()) || !reading.has_fetched() {
        return;
    }
    let committed = reading.group.and_then(|group| ctx.records.committed(group, partition));
    let position = committed.map_or_else(|| reading.start(partition), |it| it.final_offset);
    // A program may commit for the first time when it closes.
    let position =
        ctx.records.committed(reading.reader, partition).map_or(position, |it| it.final_offset.max(position));
    report(ctx, read, findings, &|found, _| match reading.was_sent(partition, found.offset) {
        _ if found.offset < position => None,
        _ if !is_running => Some(Hindrance::ConsumerDown(member)),
        false => Some(Hindrance::Undelivered),
        true => reading.is_declared_group.then_some(Hindrance::Unacknowledged(member)),
    });
}

/// Raises one violation for all due records of the partition that have a hindrance.
fn report(
    ctx: &FinalContext,
    read: &PartitionRead,
    findings: &mut Findings,
    hindrance: &dyn Fn(&ReadRecord, &Record) -> Option<Hindrance>,
) {
    let end = ctx.records.verify_at.unwrap_or(ctx.end.now);
    let mut all = read.records().iter().filter_map(|found| {
        let record = found.record.filter(|it| it.outcome == Outcome::Acked && is_due(it.resolved_at, end))?;
        Some((found, Unfinished { hindrance: hindrance(found, record)?, evidence: record.sent }))
    });
    let Some((ReadRecord { producer, sequence, offset, .. }, first)) = all.next() else { return };
    let record = format!("{}: {producer}'s record {sequence} at offset {offset}", read.partition);
    let mut draft = first.draft(ctx.end, Some(read.partition), &record).with_count(1 + all.count() as u64);
    if draft.count > 1 {
        draft.summary += &format!(" ({} records in all)", draft.count);
    }
    findings.count_checks(read.records().len());
    findings.raise(draft);
}
