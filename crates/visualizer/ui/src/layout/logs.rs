//! Lays out the logs of a partition's replicas, side by side on one offset scale.

use std::collections::BTreeMap;

use state::{BatchState, ClusterState, PartitionState, ReplicaRole, ReplicaState};
use trace::{BrokerList, EventKind, Name, Partition, broker_name};

use super::{Detail, format_time};
use crate::model::{Joined, Model, text_of};

/// The limit on epoch runs, ghosts and diverged ranges in a row. More could not be distinguished on screen.
const MAX_RUNS: usize = 2_000;
/// How long a removal counts as fresh, in ns.
const FRESH_NANOS: u64 = 1_000_000_000;

/// The visible part of a partition's logs.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct LogView {
    /// The topic and partition number.
    pub partition: Partition,
    /// The offset at the left edge.
    pub first: f64,
    /// The width of one offset, in points.
    pub cell: f32,
    /// The total width, in points.
    pub width: f32,
    /// Whether removals older than a second are shown too.
    pub graveyard: bool,
}

impl LogView {
    /// Shows the ends of the logs, with cells wide enough for text.
    pub fn tail(state: &ClusterState, partition: Partition, width: f32) -> LogView {
        let end = end_of(state, partition);
        let cell = 56.0;
        let shown = f64::from(width / cell);
        LogView { partition, first: (end as f64 + 1.0 - shown).max(0.0), cell, width, graveyard: false }
    }

    /// Shows the whole logs.
    pub fn fit(state: &ClusterState, partition: Partition, width: f32) -> LogView {
        let start = state.partitions.get(&partition).into_iter().flat_map(|state| state.replicas.values());
        let first = start.map(|replica| replica.log_start).min().unwrap_or(0).max(0);
        let length = end_of(state, partition).saturating_sub(first).saturating_add(1).max(1);
        let cell = (width / length as f32).min(56.0);
        LogView { partition, first: first as f64, cell, width, graveyard: false }
    }

    /// The left edge of an offset's cell.
    pub fn x(&self, offset: i64) -> f32 {
        ((offset as f64 - self.first) * f64::from(self.cell)) as f32
    }

    /// The offset at `x`.
    pub fn offset_at(&self, x: f32) -> i64 {
        (self.first + f64::from(x / self.cell.max(1e-6))).floor() as i64
    }

    fn shown(&self) -> (i64, i64) {
        (self.offset_at(0.0).max(0), self.offset_at(self.width).saturating_add(1).max(0))
    }

    /// The x and width of the visible part of `from..to`.
    fn clip(&self, from: i64, to: i64) -> Option<(f32, f32)> {
        let (begin, end) = (self.x(from).max(0.0), self.x(to).min(self.width));
        (end > begin).then_some((begin, end - begin))
    }
}

fn end_of(state: &ClusterState, partition: Partition) -> i64 {
    let replicas = state.partitions.get(&partition).into_iter().flat_map(|state| state.replicas.values());
    replicas.map(|replica| replica.log_end).max().unwrap_or(0)
}

/// A replica's status in its partition.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Standing {
    /// The leader according to the stored metadata.
    Leader,
    /// In the stored ISR.
    InSync,
    /// Not in the stored ISR.
    OutOfSync,
    /// The broker is down, or the replica was stopped.
    Offline,
}

impl Standing {
    /// The display name.
    pub fn name(self) -> &'static str {
        match self {
            Standing::Leader => "leader",
            Standing::InSync => "in sync",
            Standing::OutOfSync => "out of sync",
            Standing::Offline => "offline",
        }
    }
}

/// The layout of a partition's replica logs.
#[derive(Clone, PartialEq, Debug)]
pub struct ReplicaLogs {
    /// The topic and partition number.
    pub partition: Partition,
    /// The level of detail that fits into a cell.
    pub detail: Detail,
    /// The first offset in view.
    pub first: i64,
    /// The offset after the last one in view.
    pub last: i64,
    /// The largest log end offset.
    pub end: i64,
    /// The leader according to the stored metadata.
    pub leader: Option<i32>,
    /// The stored leader epoch.
    pub leader_epoch: i32,
    /// The stored ISR.
    pub isr: BrokerList,
    /// The running brokers that believe they lead. More than one is a split brain.
    pub believed_leaders: Vec<i32>,
    /// The leader's high watermark, in view or not.
    pub full_hw: Option<i64>,
    /// The first offset of the oldest open transaction. `read_committed` consumers cannot read from there on.
    pub first_open: Option<i64>,
    /// Leader first, then in sync, out of sync, offline.
    pub rows: Vec<ReplicaRow>,
    /// Visible acknowledged records that are missing from the leader's log.
    pub lost: Vec<LostCell>,
    /// The consumers of the partition.
    pub consumers: Vec<ConsumerFlag>,
}

/// One replica's row.
#[derive(Clone, PartialEq, Debug)]
pub struct ReplicaRow {
    /// The broker id.
    pub broker: i32,
    /// The broker's node name.
    pub node: Name,
    /// Whether the replica is the leader, in sync, out of sync or offline.
    pub standing: Standing,
    /// Whether the replica is the preferred leader, the first in the assignment.
    pub preferred: bool,
    /// Whether the broker is running and believes it leads.
    pub believes_leader: bool,
    /// The highest leader epoch that the replica knows.
    pub leader_epoch: i32,
    /// Log start offset.
    pub log_start: i64,
    /// Log end offset.
    pub log_end: i64,
    /// The replica's own high watermark.
    pub high_watermark: i64,
    /// All offsets below this one are fsynced.
    pub recovery_point: i64,
    /// The offset ranges that differ from the reference log (the leader's, or else the newest one), in order.
    pub diverged: Vec<(i64, i64)>,
    /// The cells in view, with [`Detail::Text`] only.
    pub cells: Vec<Cell>,
    /// The visible ranges with one leader epoch each.
    pub runs: Vec<EpochRun>,
    /// The visible ranges that the replica has removed.
    pub ghosts: Vec<Ghost>,
}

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
        problems.into_iter().filter(|(holds, _)| *holds).map(|(_, word)| word).collect()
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

/// An acknowledged record that is missing from the leader's log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LostCell {
    /// The acknowledged offset.
    pub offset: i64,
    /// The leader epoch of the acknowledgement.
    pub epoch: i32,
    /// The index of the `RecordSent` event, if the trace has it.
    pub sent: Option<usize>,
    /// The index of the `RecordAcked` event.
    pub acked: usize,
    /// The brokers that still have the record.
    pub on: Vec<i32>,
}

/// A consumer's position in the log.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct ConsumerFlag {
    /// The consumer's node.
    pub client: Name,
    /// The next offset to poll.
    pub position: Option<i64>,
    /// The offset after the last processed record.
    pub processed_to: i64,
    /// The number of unprocessed records below the leader's high watermark.
    pub lag: i64,
}

/// Lays out the replicas of a partition. `state` is the state after the event `index`.
pub fn replica_logs(model: &Model, state: &ClusterState, index: usize, view: &LogView) -> ReplicaLogs {
    let (first, last) = view.shown();
    let empty = PartitionState::default();
    let partition = state.partitions.get(&view.partition).unwrap_or(&empty);
    let runs = |broker: i32| state.nodes.get(&broker_name(broker)).is_none_or(|node| node.up);
    let believed = partition.replicas.iter().filter(|(id, replica)| replica.role == ReplicaRole::Leader && runs(**id));
    let reference = reference(partition);
    let none = BTreeMap::new();
    let disagreements = model.history().disagreements.get(&view.partition).unwrap_or(&none);
    // If cells are narrower than a marker, check only one offset per marker.
    let step = if view.cell >= 3.0 { 1 } else { ((3.0 / view.cell.max(1e-9)) as i64).max(1) };
    let lost = lost_cells(model, partition, index, view.partition, step, (first, last));
    let mut rows: Vec<ReplicaRow> = brokers(partition)
        .map(|broker| {
            let none = ReplicaState::default();
            let replica = partition.replicas.get(&broker).unwrap_or(&none);
            let mut row = empty_row(partition, broker, replica, runs(broker));
            if let Some(reference) = reference {
                row.diverged = merge_ranges(differences(disagreements, reference, replica));
            }
            fill_row(&mut row, model, replica, index, view, &lost);
            row
        })
        .collect();
    rows.sort_by_key(|row| (row.standing, row.broker));
    ReplicaLogs {
        partition: view.partition,
        detail: Detail::of(view.cell),
        first,
        last,
        end: end_of(state, view.partition),
        leader: partition.leader,
        leader_epoch: partition.leader_epoch,
        isr: partition.isr,
        believed_leaders: believed.map(|(id, _)| *id).collect(),
        full_hw: partition.leading_replica().map(|leader| leader.high_watermark),
        first_open: model.transactions().first_open(view.partition, index),
        rows,
        lost,
        consumers: consumers(state, partition, view),
    }
}

/// The assigned brokers, then others that hold a replica.
fn brokers(partition: &PartitionState) -> impl Iterator<Item = i32> {
    let others = partition.replicas.keys().copied().filter(|id| !partition.assignment.contains(*id));
    partition.assignment.iter().chain(others)
}

fn empty_row(partition: &PartitionState, broker: i32, replica: &ReplicaState, runs: bool) -> ReplicaRow {
    let standing = match () {
        () if !runs || (replica.role == ReplicaRole::Offline && partition.replicas.contains_key(&broker)) => {
            Standing::Offline
        }
        () if partition.leader == Some(broker) => Standing::Leader,
        () if partition.isr.contains(broker) => Standing::InSync,
        () => Standing::OutOfSync,
    };
    ReplicaRow {
        broker,
        node: broker_name(broker),
        standing,
        preferred: partition.assignment.iter().next() == Some(broker),
        believes_leader: runs && replica.role == ReplicaRole::Leader,
        leader_epoch: replica.leader_epoch,
        log_start: replica.log_start,
        log_end: replica.log_end,
        high_watermark: replica.high_watermark,
        recovery_point: replica.recovery_point,
        diverged: Vec::new(),
        cells: Vec::new(),
        runs: Vec::new(),
        ghosts: Vec::new(),
    }
}

/// The offset ranges in which a log differs from the reference, in order. Batches of an older epoch past the
/// reference's end also count, because they will be truncated.
fn differences<'a>(
    disagreements: &'a BTreeMap<i64, i64>,
    reference: &'a ReplicaState,
    replica: &'a ReplicaState,
) -> impl Iterator<Item = (i64, i64)> + 'a {
    // Below this offset, a replica that copied a compacted log has only the remains of its batches.
    let cleaned = reference.cleaned.max(replica.cleaned);
    let differs = move |batch: &&BatchState| {
        (cleaned..reference.log_end).contains(&batch.base_offset)
            && reference.batch_at(batch.base_offset).is_some_and(|held| !held.is_same(batch))
    };
    let within = disagreements.iter().flat_map(|(from, to)| replica.batches.range(*from, *to));
    let past_end =
        replica.batches.range(reference.log_end, i64::MAX).find(|batch| batch.base_offset >= reference.log_end);
    let is_stale =
        |batch: &&BatchState| reference.role == ReplicaRole::Leader && batch.leader_epoch < reference.leader_epoch;
    let within = within.filter(differs).map(|batch| (batch.base_offset, batch.end()));
    within.chain(past_end.filter(is_stale).map(|batch| (batch.base_offset, replica.log_end)))
}

/// Merges adjacent or overlapping ranges, and keeps at most [`MAX_RUNS`].
fn merge_ranges(ranges: impl Iterator<Item = (i64, i64)>) -> Vec<(i64, i64)> {
    let mut joined: Vec<(i64, i64)> = Vec::new();
    for (from, to) in ranges {
        let count = joined.len();
        match joined.last_mut() {
            Some(last) if from <= last.1 => last.1 = last.1.max(to),
            _ if count == MAX_RUNS => break,
            _ => joined.push((from, to)),
        }
    }
    joined
}

/// Returns the offset ranges in which any replica of a partition differs from its leader, sorted by start.
pub fn diverged(model: &Model, state: &ClusterState, partition: Partition) -> Vec<(i64, i64)> {
    let none = BTreeMap::new();
    let disagreements = model.history().disagreements.get(&partition).unwrap_or(&none);
    let Some(partition) = state.partitions.get(&partition) else { return Vec::new() };
    let Some(reference) = reference(partition) else { return Vec::new() };
    let replicas = partition.replicas.values();
    let mut all: Vec<(i64, i64)> =
        replicas.flat_map(|replica| merge_ranges(differences(disagreements, reference, replica))).collect();
    all.sort_unstable();
    merge_ranges(all.into_iter())
}

/// The log to compare the others with: the stored leader's, or else the newest one.
fn reference(partition: &PartitionState) -> Option<&ReplicaState> {
    let newest = || partition.replicas.values().max_by_key(|replica| (replica.leader_epoch, replica.log_end));
    partition.leading_replica().or_else(newest)
}

fn fill_row(
    row: &mut ReplicaRow,
    model: &Model,
    replica: &ReplicaState,
    index: usize,
    view: &LogView,
    lost: &[LostCell],
) {
    let (first, last) = view.shown();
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
                    marker: model.transactions().marker(view.partition, offset),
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
    let visible = replica.batches.place_of(last).saturating_sub(replica.batches.place_of(first));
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

/// Finds the acknowledged records in `first..last` that are missing from the stored leader's log. Checks one in `step`
/// offsets, because denser markers would not fit.
fn lost_cells(
    model: &Model,
    partition: &PartitionState,
    index: usize,
    of: Partition,
    step: i64,
    (first, last): (i64, i64),
) -> Vec<LostCell> {
    let Some(leader) = partition.leading_replica() else { return Vec::new() };
    let holds = |replica: &ReplicaState, offset: i64, epoch: i32| {
        replica.batch_at(offset).is_some_and(|batch| batch.leader_epoch == epoch)
    };
    let mut found = Vec::new();
    let mut next = first.max(leader.log_start);
    while let Some((offset, _, _)) = model.records().range(of, next, last).next() {
        for (_, epoch, joined) in model.records().range(of, offset, offset.saturating_add(1)) {
            let acked = joined.acked.map(|acked| acked as usize).filter(|acked| *acked <= index);
            let (Some(acked), true) = (acked, epoch >= 0) else { continue };
            if holds(leader, offset, epoch) || epoch > leader.leader_epoch {
                continue;
            }
            let on = partition.replicas.iter().filter(|(_, replica)| holds(replica, offset, epoch));
            let on = on.map(|(id, _)| *id).collect();
            found.push(LostCell { offset, epoch, sent: joined.sent.map(|sent| sent as usize), acked, on });
        }
        next = offset.saturating_add(step);
    }
    found
}

/// Returns the first acknowledged offset of a partition that is missing from its leader's log.
pub fn first_lost(model: &Model, state: &ClusterState, index: usize, partition: Partition) -> Option<i64> {
    let replicas = state.partitions.get(&partition)?;
    let lost = lost_cells(model, replicas, index, partition, 1, (0, i64::MAX));
    lost.first().map(|lost| lost.offset)
}

fn consumers(state: &ClusterState, partition: &PartitionState, view: &LogView) -> Vec<ConsumerFlag> {
    let committed = partition.leading_replica().map_or(0, |leader| leader.high_watermark);
    let mut flags: BTreeMap<Name, ConsumerFlag> = BTreeMap::new();
    for (client, all) in &state.clients {
        let Some(own) = all.partitions.get(&view.partition) else { continue };
        let is_up = state.nodes.get(client).is_none_or(|node| node.up);
        let reads = all.membership.group.is_none() || (is_up && all.membership.owned.contains(&view.partition));
        if (own.polled == 0 && own.position.is_none()) || !reads {
            continue;
        }
        let flag = ConsumerFlag {
            client: *client,
            position: own.position,
            processed_to: own.processed_to,
            lag: committed.saturating_sub(own.processed_to).max(0),
        };
        flags.insert(*client, flag);
    }
    flags.into_values().collect()
}
