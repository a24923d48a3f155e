//! Lays out the contents of one replica's row: cells, epoch runs and removed offsets.

use state::ReplicaState;
use trace::{EventKind, Name, Partition};

use super::{LogView, LostCell, MAX_RUNS, ReplicaRow};
use crate::layout::{Detail, format_time};
use crate::model::{Joined, Model, text_of};

/// How long a removal counts as fresh, in ns.
const FRESH_NANOS: u64 = 1_000_000_000;
/// The number of records whose keys decide the width of a cell.
const KEY_SAMPLES: usize = 256;

/// An offset of a replica's log.
#[derive(Clone, PartialEq, Debug)]
pub struct Cell {
    /// The offset in the partition.
    pub offset: i64,
    /// Left edge, in points.
    pub x: f32,
    /// The leader epoch of the batch.
    pub epoch: i32,
    /// The CRC of the batch.
    pub crc: u32,
    /// Whether this is the batch's first offset.
    pub batch_first: bool,
    /// Whether the record differs from the reference log.
    pub diverged: bool,
    /// Whether the record was acknowledged and is missing from the leader's log.
    pub lost: bool,
    /// Whether the offset is below the replica's high watermark.
    pub committed: bool,
    /// Whether the record's transaction was aborted.
    pub aborted: bool,
    /// For a transaction marker, whether it commits. `None` for a data record.
    pub marker: Option<bool>,
    /// The record's contents, if the trace has them.
    pub text: Option<CellText>,
}

/// A record's contents and origin, for display.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CellText {
    /// The record's key.
    pub key: String,
    /// The record's value.
    pub value: String,
    /// The CreateTime, in ms.
    pub timestamp: i64,
    /// The client that sent the record.
    pub producer: Name,
    /// The client's own number for the record.
    pub sequence: u64,
    /// The index of the `RecordSent` event.
    pub sent: usize,
    /// The index of the `RecordAcked` event, if that has happened.
    pub acked: Option<usize>,
}

impl Cell {
    /// The label for screen readers.
    pub fn label(&self, node: Name) -> String {
        let mut label = format!("{node} offset {} epoch {}", self.offset, self.epoch);
        if let Some(text) = &self.text {
            label.push_str(&format!(": {} = {}", text.key, text.value));
        }
        if let Some(word) = self.end_of_transaction() {
            label.push_str(&format!(": a transaction ends here: {word}"));
        }
        label + &self.flaws()
    }

    /// `commit` or `abort` if the cell is a transaction marker.
    pub fn end_of_transaction(&self) -> Option<&'static str> {
        self.marker.map(|committed| if committed { "commit" } else { "abort" })
    }

    /// Lists the cell's problems as a suffix for a label, such as `, diverged`.
    pub fn flaws(&self) -> String {
        let problems = [
            (self.diverged, ", diverged"),
            (self.lost, ", acknowledged but lost"),
            (self.aborted, ", its transaction was aborted"),
        ];
        problems.into_iter().filter(|(applies, _)| *applies).map(|(_, word)| word).collect()
    }
}

/// Adjacent offsets of one leader epoch.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct EpochRun {
    /// The first offset.
    pub from: i64,
    /// The offset after the last.
    pub to: i64,
    /// The leader epoch of the batches.
    pub epoch: i32,
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points.
    pub width: f32,
}

/// Offsets that a replica removed.
#[derive(Clone, PartialEq, Debug)]
pub struct Ghost {
    /// The first offset.
    pub from: i64,
    /// The offset after the last.
    pub to: i64,
    /// The leader epoch of the first batch removed.
    pub epoch: i32,
    /// The time of the removal, in ns.
    pub at: u64,
    /// The index of the event that removed the offsets.
    pub index: usize,
    /// Whether the removal happened within the last second.
    pub fresh: bool,
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points.
    pub width: f32,
    /// The tooltip.
    pub label: String,
}

impl Model {
    /// The broker that led a partition in an epoch, if the trace names it.
    pub(crate) fn leader_of_epoch(&self, partition: Partition, epoch: i32) -> Option<i32> {
        self.history().leaders.get(&partition)?.iter().rfind(|span| span.epoch == epoch).map(|span| span.broker)
    }

    /// The longest key among the first records of a partition.
    pub(crate) fn long_key(&self, partition: Partition) -> Option<&str> {
        let records = self.records().range(partition, 0, i64::MAX).take(KEY_SAMPLES);
        let texts = records.filter_map(|(_, _, joined)| text_of(self.events().get(joined.sent? as usize)?));
        texts.map(|text| text.key.as_str()).max_by_key(|key| key.len())
    }
}

pub(super) fn fill_row(
    row: &mut ReplicaRow,
    model: &Model,
    replica: &ReplicaState,
    index: usize,
    view: &LogView,
    lost: &[LostCell],
) {
    let (first, last) = view.visible_offsets();
    let diverged = |offset: i64| {
        let next = row.diverged.partition_point(|(_, to)| *to <= offset);
        row.diverged.get(next).is_some_and(|(from, _)| *from <= offset)
    };
    let mut runs: Vec<EpochRun> = Vec::new();
    for (from, to, epoch) in epochs(replica, first, last, view.cell) {
        if let Some((x, width)) = view.clip(from.max(replica.log_start), to)
            && runs.len() < MAX_RUNS
        {
            runs.push(EpochRun { from, to, epoch, x, width });
        }
    }
    if Detail::of(view.cell) == Detail::Text {
        for batch in replica.batches.range(first, last) {
            for offset in batch.base_offset.max(first).max(replica.log_start)..batch.end().min(last) {
                let joined = model.records().get(view.partition, offset, batch.leader_epoch);
                row.cells.push(Cell {
                    offset,
                    x: view.x(offset),
                    epoch: batch.leader_epoch,
                    crc: batch.crc,
                    batch_first: offset == batch.base_offset,
                    diverged: diverged(offset),
                    lost: lost.iter().any(|lost| lost.offset == offset && lost.epoch == batch.leader_epoch),
                    committed: offset < replica.high_watermark,
                    aborted: model.transactions().is_aborted(view.partition, offset, index),
                    // A replica that has diverged may hold a record where the leader has a marker.
                    marker: model.transactions().marker(view.partition, offset).filter(|_| joined.is_none()),
                    text: joined.and_then(|joined| cell_text(model, joined, index)),
                });
            }
        }
    }
    row.runs = runs;
    row.ghosts = ghosts(model, row.broker, index, view);
}

/// Splits `first..last` into ranges of one epoch. If cells are under 3 points wide and batches are many, samples one
/// offset per point, so that the cost depends on the panel's width and not on the log's size.
fn epochs(replica: &ReplicaState, first: i64, last: i64, cell: f32) -> Vec<(i64, i64, i32)> {
    let mut runs: Vec<(i64, i64, i32)> = Vec::new();
    let mut add = |from: i64, to: i64, epoch: i32| match runs.last_mut() {
        Some(run) if run.2 == epoch && run.1 >= from => run.1 = to,
        _ => runs.push((from, to, epoch)),
    };
    let visible = replica.batches.index_of(last).saturating_sub(replica.batches.index_of(first));
    if Detail::of(cell) != Detail::Density || visible < 4_096 {
        replica.batches.range(first, last).for_each(|batch| add(batch.base_offset, batch.end(), batch.leader_epoch));
        return runs;
    }
    let step = ((1.0 / cell.max(1e-9)) as i64).max(1);
    let end = last.min(replica.log_end);
    let mut offset = first;
    while offset < end {
        let next = offset.saturating_add(step).min(end);
        if let Some(batch) = replica.batch_at(offset) {
            add(offset, next, batch.leader_epoch);
        }
        offset = next;
    }
    runs
}

fn cell_text(model: &Model, joined: Joined, index: usize) -> Option<CellText> {
    let sent = joined.sent? as usize;
    let event = model.events().get(sent)?;
    let EventKind::RecordSent { sequence, .. } = &event.kind else { return None };
    let text = text_of(event)?;
    let acked = joined.acked.map(|acked| acked as usize).filter(|acked| *acked <= index);
    Some(CellText {
        key: text.key.clone(),
        value: text.value.clone(),
        timestamp: text.timestamp,
        producer: event.node,
        sequence: *sequence,
        sent,
        acked,
    })
}

fn ghosts(model: &Model, broker: i32, index: usize, view: &LogView) -> Vec<Ghost> {
    let removals = &model.history().removals;
    let past = &removals[..removals.partition_point(|removal| removal.index <= index)];
    let now = model.at(index);
    let mut ghosts = Vec::new();
    for removal in past.iter().rev().filter(|one| one.partition == view.partition && one.broker == broker) {
        let at = model.at(removal.index);
        let fresh = now.saturating_sub(at) <= FRESH_NANOS;
        if !fresh && !view.graveyard {
            break;
        }
        let (Some(first), Some(last)) = (removal.batches.first(), removal.batches.last()) else { continue };
        let (from, to) = (first.base_offset, last.end());
        if let Some((x, width)) = view.clip(from, to)
            && ghosts.len() < MAX_RUNS
        {
            let label =
                format!("broker-{broker} removed {from}..{to} (epoch {}) at {}", first.leader_epoch, format_time(at));
            ghosts.push(Ghost {
                from,
                to,
                epoch: first.leader_epoch,
                at,
                index: removal.index,
                fresh,
                x,
                width,
                label,
            });
        }
    }
    ghosts
}
