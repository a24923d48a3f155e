//! Finds an input that had its usual row, until a later delivery of the same input changed that row.

use super::effects::{Effect, Source, Usual};
use crate::evidence::{AFTERMATH, Evidence, Write};
use crate::item::Stamp;

/// The write with which a later delivery has changed the row of a finished input.
#[derive(Clone)]
pub struct Overwrite {
    pub service: &'static str,
    /// The name of the step.
    pub step: String,
    /// The step's index in the log.
    pub index: usize,
    pub stamp: Stamp,
    /// The last of the usual writes.
    pub finished: Stamp,
}

/// `effects` are those of an input whose row is not the usual one at the end of the run.
pub fn find<'a>(run: &Evidence<'_>, id: &[u8], effects: &[Effect<'a>], usual: &Usual<'a>) -> Option<Overwrite> {
    let is_read = |write: &Write<'_>| write.table.is_some_and(|table| run.targets.iter().any(|it| it.reads(table)));
    let all = effects.iter().filter_map(|effect| match &effect.source {
        Source::Write(write) if is_read(write) => Some((effect, write)),
        _ => None,
    });
    let writes: Vec<(&Effect<'a>, &Write<'a>)> = all.collect();
    let &(last_effect, last) = writes.last()?;
    let table = last.table?;
    for start in run.starts_of_repeats(id, last.service) {
        let (before, after) = writes.split_at(writes.partition_point(|(_, write)| write.index < start));
        let Some(&(finishing_effect, finishing)) = before.last() else { continue };
        let earlier: Vec<&Effect<'a>> = before.iter().map(|(effect, _)| *effect).collect();
        let was_finished = earlier.iter().all(|effect| usual.has(effect)) && usual.is_complete(table, &earlier);
        if after.is_empty() || !was_finished || !has_lasted(run, finishing) || last_effect.is_like(finishing_effect) {
            continue;
        }
        let (_, change) = after.iter().find(|(effect, _)| !usual.has(effect)).unwrap_or(&after[0]);
        return Some(Overwrite {
            service: change.service,
            step: change.name.to_string(),
            index: change.index,
            stamp: change.stamp,
            finished: finishing.stamp,
        });
    }
    None
}

/// Whether no fault can have kept a write from its server, or have made the server forget it.
fn has_lasted(run: &Evidence<'_>, write: &Write<'_>) -> bool {
    let Some((server, _)) = write.table else { return false };
    let mut changes = run.activity.changes.iter().filter(|change| change.node == server && change.is_end());
    let has_stopped = changes.any(|change| write.stamp < change.stamp && change.stamp < run.verify);
    let times = write.stamp.at..=write.stamp.at + AFTERMATH;
    let is_disturbed = run.faults.iter().any(|fault| fault.overlaps(&times) && fault.target.contains(server));
    !has_stopped && (write.has_succeeded || !is_disturbed)
}
