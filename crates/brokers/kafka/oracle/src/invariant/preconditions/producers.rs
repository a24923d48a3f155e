//! `producer-state/differs`: after a change of role or a truncation, a replica knows the producers that a replay of its
//! log gives. `recovery/differs` cannot decide that, since it does not know which producers may have expired.
//!
//! Legal: a forgotten producer or batch, once the producer may have expired.
//! Not checked: batches below the log start or in the compacted part; a log whose content is unknown after a power loss.

use judge::{Findings, ViolationDraft};
use sorted::Map;
use trace::EventKind;

use crate::fold::Batch;
use crate::judge::EventContext;

/// A producer's epoch, and the offset of its last record in that epoch or -1.
type ProducerState = (i16, i64);

pub(super) fn check(ctx: &EventContext, findings: &mut Findings) {
    let event = ctx.event;
    let (EventKind::ProducersListed { partition, producers }, Some(index)) = (&event.kind, ctx.partition_index) else {
        return;
    };
    let Some(log) = ctx.world.replica(index, event.node).map(|it| &it.log).filter(|log| log.is_known()) else {
        return;
    };
    findings.count_check();
    let start = log.start.max(ctx.world.partitions[index].cleaned);
    // The cleaner of another replica may have stopped within a batch that only this one has.
    let replayed = replay(log.batches().iter().filter(|batch| batch.end() > start));
    let listed: Map<i64, ProducerState> = producers.iter().map(|(id, epoch, last)| (*id, (*epoch, *last))).collect();
    // The producer's state is judged by its batches from `offset` on, or by its last one.
    let may_have_expired = |id: i64, offset: i64| {
        let own = log.batches().iter().filter(|batch| batch.producer_id == id);
        let since = own.clone().filter(|batch| batch.end() > offset).chain(own.clone().next_back());
        ctx.world.has_wrong_clock
            || ctx.world.may_have_expired(ctx.context, &ctx.world.partitions[index], since, event.at)
    };
    let agrees = |id: &&i64| match (listed.get(id), replayed.get(id)) {
        (Some((epoch, last)), Some((replayed_epoch, replayed_last))) => {
            let is_unknown =
                (*last < start && *replayed_last == -1) || (*last == -1 && may_have_expired(**id, *replayed_last));
            epoch == replayed_epoch && (last == replayed_last || is_unknown)
        }
        (Some((_, last)), None) => *last < start,
        (None, _) => may_have_expired(**id, i64::MAX),
    };
    if let Some(id) = listed.keys().chain(replayed.keys()).find(|id| !agrees(id)) {
        let summary = format!(
            "{partition}: {} has {} for producer id {id}, and its log has {}",
            event.node,
            describe(listed.get(id)),
            describe(replayed.get(id))
        );
        findings.raise(ViolationDraft::at(event, Some(*partition), "producer-state/differs", summary));
    }
}

/// The state of each producer after these batches.
fn replay<'a>(batches: impl Iterator<Item = &'a Batch>) -> Map<i64, ProducerState> {
    let mut states: Map<i64, ProducerState> = Map::new();
    for batch in batches.filter(|batch| batch.producer_id >= 0) {
        let before = states.get(&batch.producer_id).filter(|(epoch, _)| *epoch == batch.producer_epoch);
        let last = if batch.is_control() { before.map_or(-1, |(_, last)| *last) } else { batch.end() - 1 };
        states.insert(batch.producer_id, (batch.producer_epoch, last));
    }
    states
}

fn describe(state: Option<&ProducerState>) -> String {
    match state {
        None => "nothing".to_owned(),
        Some((epoch, -1)) => format!("epoch {epoch} without a record"),
        Some((epoch, last)) => format!("epoch {epoch} up to offset {last}"),
    }
}
