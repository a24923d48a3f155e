//! Lays out the logs of a partition's replicas, side by side on one offset scale.

mod cells;
mod divergence;
mod view;

use std::collections::BTreeMap;

use state::{ClusterState, PartitionState, ReplicaRole, ReplicaState};
use trace::{BrokerList, Name, Partition, broker_name};

pub use self::cells::{Cell, CellText, EpochRun, Ghost};
pub use self::divergence::{LostCell, diverged, first_lost};
pub use self::view::LogView;

use self::cells::fill_row;
use self::divergence::{differences, lost_cells, merge_ranges, reference};
use self::view::max_log_end;
use crate::layout::Detail;
use crate::model::wording::node::condition;
use crate::model::{Model, Severity};

/// The limit on epoch runs, ghosts and diverged ranges in a row. More could not be distinguished on screen.
const MAX_RUNS: usize = 2_000;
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

impl ReplicaLogs {
    /// The rows in an order that a failover does not change.
    pub(crate) fn rows_by_broker(&self) -> Vec<&ReplicaRow> {
        let mut rows: Vec<&ReplicaRow> = self.rows.iter().collect();
        rows.sort_by_key(|row| row.broker);
        rows
    }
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
    /// The visible offset ranges that the replica has truncated, drawn struck through below the row.
    pub ghosts: Vec<Ghost>,
}

impl ReplicaRow {
    /// Describes the replica's role and its problems, such as `leader, cut off`, with the severity of the worst.
    pub(crate) fn role(&self, model: &Model, state: &ClusterState) -> (String, Severity) {
        let node = Some(condition(model, state, self.node)).filter(|(_, severity)| *severity > Severity::Normal);
        let standing = match self.standing {
            Standing::Offline if node.is_some() => None,
            Standing::InSync | Standing::OutOfSync if self.believes_leader => Some(("also leads", Severity::Error)),
            Standing::Leader | Standing::InSync => Some((self.standing.name(), Severity::Normal)),
            Standing::OutOfSync | Standing::Offline => Some((self.standing.name(), Severity::Warning)),
        };
        let differs = (!self.diverged.is_empty()).then_some(("\u{2260} log differs", Severity::Error));
        let node = node.as_ref().map(|(text, severity)| (text.as_str(), *severity));
        let (texts, severities): (Vec<_>, Vec<_>) = [standing, node, differs].into_iter().flatten().unzip();
        (texts.join(", "), severities.into_iter().max().unwrap_or(Severity::Normal))
    }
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
    /// The lag of the consumer's group, or its own if it has no group. See [`Model::lag`].
    pub lag: i64,
}

/// Lays out the replicas of a partition. `state` is the state after the event `index`.
pub fn replica_logs(model: &Model, state: &ClusterState, index: usize, view: &LogView) -> ReplicaLogs {
    let (first, last) = view.visible_offsets();
    let empty = PartitionState::default();
    let partition = state.partitions.get(&view.partition).unwrap_or(&empty);
    let is_running = |broker: i32| state.nodes.get(&broker_name(broker)).is_none_or(|node| node.up);
    let believed_leaders =
        partition.replicas.iter().filter(|(id, replica)| replica.role == ReplicaRole::Leader && is_running(**id));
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
            let mut row = empty_row(partition, broker, replica, is_running(broker));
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
        end: max_log_end(state, view.partition),
        leader: partition.leader,
        leader_epoch: partition.leader_epoch,
        isr: partition.isr,
        believed_leaders: believed_leaders.map(|(id, _)| *id).collect(),
        full_hw: partition.leading_replica().map(|leader| leader.high_watermark),
        first_open: model.transactions().first_open(view.partition, index),
        rows,
        lost,
        consumers: consumers(model, state, view),
    }
}

/// The assigned brokers, then others that hold a replica.
fn brokers(partition: &PartitionState) -> impl Iterator<Item = i32> {
    let others = partition.replicas.keys().copied().filter(|id| !partition.assignment.contains(*id));
    partition.assignment.iter().chain(others)
}

fn empty_row(partition: &PartitionState, broker: i32, replica: &ReplicaState, is_running: bool) -> ReplicaRow {
    let standing = match () {
        () if !is_running || (replica.role == ReplicaRole::Offline && partition.replicas.contains_key(&broker)) => {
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
        believes_leader: is_running && replica.role == ReplicaRole::Leader,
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

fn consumers(model: &Model, state: &ClusterState, view: &LogView) -> Vec<ConsumerFlag> {
    let mut flags: BTreeMap<Name, ConsumerFlag> = BTreeMap::new();
    for (client, client_state) in &state.clients {
        let Some(client_partition) = client_state.partitions.get(&view.partition) else { continue };
        let is_up = state.nodes.get(client).is_none_or(|node| node.up);
        let is_reading = client_state.membership.group.is_none()
            || (is_up && client_state.membership.owned.contains(&view.partition));
        if (client_partition.polled == 0 && client_partition.position.is_none()) || !is_reading {
            continue;
        }
        if trace::NodeName::of(*client).is_runner() {
            continue;
        }
        let flag = ConsumerFlag {
            client: *client,
            position: client_partition.position,
            processed_to: client_partition.processed_to,
            lag: model.lag(state, *client, view.partition).unwrap_or(0),
        };
        flags.insert(*client, flag);
    }
    flags.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_consumer_has_the_lag_of_its_group_and_a_cell_the_leader_of_its_epoch() {
        let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/mail/trace.jsonl.zst");
        let model = crate::model::load(&path).wait().unwrap().model;
        let partition = Partition::new("email", 0);
        let mut lags = Vec::new();
        for index in (model.index_at(17_000_000_000)..model.index_at(19_000_000_000)).step_by(5) {
            let state = model.state_at(index);
            let logs = replica_logs(&model, &state, index, &LogView::tail(&state, partition, 100.0));
            assert_eq!(logs.consumers[0].lag, model.health(&state, partition).unwrap().readers[0].lag);
            lags.push(logs.consumers[0].lag);
        }
        assert!(lags.iter().any(|lag| *lag > 0));
        assert_eq!([0, 1, 99].map(|epoch| model.leader_of_epoch(partition, epoch)), [Some(2), Some(3), None]);
    }
}
