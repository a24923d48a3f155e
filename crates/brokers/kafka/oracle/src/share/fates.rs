//! Decides the fate of a record that a share group did not process, and reports the fates that are violations.

use judge::{Fate, FateRow, Findings, ShareGroupSpec, ViolationDraft};
use plan::OracleId;
use trace::{EventId, Name, Partition, ShareOutcome};

use super::{Release, SharePartition};
use crate::fold::World;
use crate::judge::FinalContext;

/// The fate of an offset at which the group will deliver nothing more, with the deciding event and its time. `None` if the record is
/// processed or still to come. The brokers' events decide; without them, the clients' do.
pub(crate) fn final_fate(state: &SharePartition, spec: &ShareGroupSpec, offset: i64) -> Option<(Fate, (EventId, u64))> {
    let history = state.history(offset);
    if history.is_processed || offset < 0 {
        return None;
    }
    let of_outcome = |outcome| match outcome {
        ShareOutcome::Accepted => Some(Fate::AckedOnly),
        ShareOutcome::Rejected => Some(Fate::Rejected),
        ShareOutcome::Released | ShareOutcome::LockExpired | ShareOutcome::SessionClosed => {
            (history.max_count >= spec.delivery_limit).then_some(Fate::GivenUp)
        }
        ShareOutcome::Gap => None,
    };
    if let Some(finish) = history.finish {
        return Some((of_outcome(finish.outcome)?, (finish.event, finish.at)));
    }
    if state.newest_load().is_some_and(|load| load.unfinished.contains_key(&offset)) {
        return None;
    }
    if let Some(fate) = of_outcome(history.acknowledgement.unwrap_or(ShareOutcome::Released)) {
        return Some((fate, history.received.unwrap_or_default()));
    }
    let (origin, event, at) = state.origin.or_else(|| first_receipt(state, spec))?;
    (offset < origin).then_some((Fate::SentBeforeStart, (event, at)))
}

/// The fate of a readable record without a [`final_fate`], if the stored start offset has passed it. A member that failed on the record
/// may have rejected it, and died before the response.
pub(crate) fn passed_fate(state: &SharePartition, offset: i64) -> Option<Fate> {
    let history = state.history(offset);
    let is_passed = !history.is_processed && state.stored_start.is_some_and(|(start, _)| offset < start);
    is_passed.then_some(if history.has_open_failure { Fate::Rejected } else { Fate::Skipped })
}

/// The lowest offset that a client received, at which a group began unless it starts at the earliest offset.
fn first_receipt(state: &SharePartition, spec: &ShareGroupSpec) -> Option<(i64, EventId, u64)> {
    let (offset, (event, at)) = state.offsets.iter().find_map(|(offset, it)| Some((*offset, it.received?)))?;
    (spec.offset_reset.as_str() != "earliest").then_some((offset, event, at))
}

/// Whether the group has no work left at this offset.
pub(crate) fn is_done(state: &SharePartition, spec: &ShareGroupSpec, offset: i64) -> bool {
    let history = state.history(offset);
    history.is_processed || history.finish.is_some() || final_fate(state, spec, offset).is_some()
}

/// A member of the group whose process runs.
pub(crate) fn live_member(world: &World, spec: &ShareGroupSpec) -> Option<Name> {
    spec.members.iter().copied().find(|name| world.node(*name).is_none_or(|node| node.alive))
}

/// Part of `unprocessed`: reports records that a share group gave up or passed over, or that a member accepted without processing them.
pub(crate) fn check_unprocessed(ctx: &FinalContext, findings: &mut Findings) {
    let is_share_group = |row: &&FateRow| ctx.context.share_groups.contains_key(&row.reader);
    for row in ctx.fates.iter().filter(is_share_group) {
        findings.count_checks(row.acked as usize);
        for cause in &row.causes {
            let kind = match cause.fate {
                Fate::GivenUp => "delivery-limit",
                Fate::AckedOnly => "accepted",
                Fate::Rejected => "rejected",
                Fate::Skipped if !ctx.reported.contains(&OracleId::Unseen) => "passed-over",
                _ => continue,
            };
            let draft = ViolationDraft::at_end(ctx.end, None, kind, format!("{}: {}", row.topic, cause.line()));
            let draft = draft.caused_by(cause.event.0, cause.event.1).with_evidence([cause.first]);
            findings.raise(draft.with_count(cause.count));
        }
    }
}

/// The explanation of a fate that only a share group has, or that it has for another reason than a consumer group.
pub(crate) fn explain(group: Name, spec: &ShareGroupSpec, fate: Fate) -> Option<String> {
    Some(match fate {
        Fate::GivenUp => format!("share group {group} reached share.delivery.count.limit={}", spec.delivery_limit),
        Fate::Skipped => format!("the start offset of share group {group} passed them"),
        Fate::Rejected => format!("a member of share group {group} failed on them"),
        Fate::AckedOnly => format!("a member of share group {group} accepted them without success"),
        Fate::SentBeforeStart => format!("share group {group} starts at share.auto.offset.reset={}", spec.offset_reset),
        _ => return None,
    })
}

/// The explanation of records that were processed again.
pub(crate) fn explain_release(group: Name, release: Release) -> String {
    let event = match release {
        Release::ByMember => "a member released them",
        Release::LockExpired => "their lock expired (share.record.lock.duration.ms)",
        Release::SessionClosed => "the share session of their member ended",
        Release::Reloaded => "a leader loaded their partition again",
    };
    format!("share group {group} had not stored their acceptance when {event}")
}

/// Whether the group must have received the record at this offset, for `unseen`.
pub(crate) fn must_receive(ctx: &FinalContext, group: Name, partition: Partition, offset: i64) -> bool {
    let Some(spec) = ctx.context.share_groups.get(&group) else { return true };
    ctx.records.shares.get(group, partition).is_none_or(|state| final_fate(state, spec, offset).is_none())
}
