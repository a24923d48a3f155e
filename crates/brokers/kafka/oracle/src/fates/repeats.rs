//! Finds out why a reader processed a record again, from the offsets at which it did and the moves of its position.

use judge::Commits;
use trace::{Name, Partition};

use crate::judge::FinalContext;
use crate::moves::MoveReason;
use crate::read_spans::{ReadSpan, SpanEnd};
use crate::records::{Record, Repeat};
use crate::share::Release;

/// The cause of repeated work.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub(super) enum RepeatCause {
    /// The reader got the record at two offsets. The text says why.
    StoredTwice(&'static str),
    /// The partition moved, and the next owner began before the record.
    Handover(CommitState, Option<SpanEnd>),
    /// The position went back for another reason.
    Moved(MoveReason),
    /// A share group's leader made the record available again.
    Released(Release),
    Unknown,
}

/// The state of the record's commit when its partition moved.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub(super) enum CommitState {
    Missing,
    AwaitsTimer,
    Failed(Name),
    Stored,
}

/// The cause, and the consumer whose position went back.
pub(super) fn find(
    ctx: &FinalContext,
    reader: Name,
    producer: Name,
    record: &Record,
    repeat: &Repeat,
) -> (RepeatCause, Name) {
    let (partition, (first, offset)) = (repeat.partition, repeat.offsets);
    if first != offset {
        return (
            RepeatCause::StoredTwice(explain_copy(ctx, producer, record, partition, [first, offset])),
            repeat.consumer,
        );
    }
    if let Some(share) = ctx.records.shares.get(reader, partition) {
        let release = share.release_of_processed(offset, (repeat.consumer, repeat.event));
        return (release.map_or(RepeatCause::Unknown, RepeatCause::Released), repeat.consumer);
    }
    let since = ctx.world.partition(partition).and_then(|fold| fold.recreated).filter(|it| *it < repeat.event);
    let Some((earlier, later)) = ctx.records.spans.find_rewind((reader, partition), since, offset) else {
        return (RepeatCause::Unknown, repeat.consumer);
    };
    let cause = match later.moved {
        MoveReason::Committed | MoveReason::NothingCommitted => {
            RepeatCause::Handover(commit_state(ctx, earlier, later, offset), earlier.end)
        }
        moved => RepeatCause::Moved(moved),
    };
    (cause, later.consumer)
}

fn commit_state(ctx: &FinalContext, earlier: &ReadSpan, later: &ReadSpan, offset: i64) -> CommitState {
    let commits = ctx.context.clients.get(&earlier.consumer).map(|spec| spec.commits);
    match earlier.failed_commit {
        _ if later.committed > offset => CommitState::Stored,
        Some((attempted, error)) if attempted > offset => CommitState::Failed(error),
        _ if commits == Some(Commits::Automatically) => CommitState::AwaitsTimer,
        _ => CommitState::Missing,
    }
}

fn explain_copy(
    ctx: &FinalContext,
    producer: Name,
    record: &Record,
    partition: Partition,
    offsets: [i64; 2],
) -> &'static str {
    let ids = offsets.map(|offset| ctx.world.batch_at(partition, offset).map(|it| (it.producer_id, it.producer_epoch)));
    let retried_for = record.resolved_at.saturating_sub(record.sent_at);
    match ids {
        // A program's frames do not show whether the service or its library sent a record again.
        _ if record.is_resent && !ctx.context.programs.contains(&producer) => {
            "their service sent them again after an error (`resends`), and both attempts were stored"
        }
        _ if record.copies == 1 => "a retry had stored them at a second offset, and the log now has only one copy",
        [Some((..0, _)), Some((..0, _))] => "a retry had stored them twice, since enable.idempotence=false",
        [Some(first), Some(second)] if first != second => {
            "a retry had stored them twice, under a new producer id or epoch"
        }
        [Some(_), Some(_)] if (1..=retried_for).contains(&ctx.context.producer_id_expiration_ns) => {
            "a retry had stored them twice, and their attempts lasted longer than producer.id.expiration.ms"
        }
        _ if ctx.world.replication_start_of_writer(partition, offsets[1]) > Some(offsets[0]) => {
            "a retry had stored them twice, on a leader that began to replicate after the first copy had expired"
        }
        _ => "a retry had stored them twice, and no event says why the leader took both",
    }
}

/// Explains a [`RepeatCause::Handover`].
pub(super) fn explain_handover(reader: &str, commit: CommitState, end: Option<SpanEnd>) -> String {
    let moved = end.map_or("their partition moved".to_owned(), |end| format!("their consumer {}", end.describe()));
    match commit {
        CommitState::Missing => format!("{reader} had not committed them yet when {moved}"),
        CommitState::AwaitsTimer => {
            format!("{reader} commits by a timer (auto.commit.interval.ms), and had not yet when {moved}")
        }
        CommitState::Failed(error) => format!("{moved}, and the commit of {reader} failed with {error}"),
        CommitState::Stored => format!("{reader} had committed them, but its coordinator did not return that offset"),
    }
}
