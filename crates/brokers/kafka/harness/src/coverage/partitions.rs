//! Abstracts the state of each partition: its leader, its ISR, a move, and the epochs of its replicas.

use harness::coverage::{Process, Processes, Reached, Subject};
use sorted::Map;
use trace::{BrokerList, Event, EventKind, Name, Partition, broker_name};

/// All partitions of a cluster.
pub struct Partitions {
    /// `min.insync.replicas` by topic.
    min_isr: Map<Name, i32>,
    states: Map<Partition, PartitionState>,
}

#[derive(Default)]
struct PartitionState {
    min_isr: usize,
    replication: usize,
    leader: Option<Name>,
    leader_epoch: i32,
    isr: BrokerList,
    /// Whether the partition has eligible leader replicas (KIP-966), and last known ones.
    elr: (bool, bool),
    /// The value of `elr` that the next `LeadershipDecided` stores.
    next_elr: (bool, bool),
    is_moving: bool,
    /// The log end at which the last leader began.
    epoch_start: i64,
    /// The number of leaders in a row that began at `epoch_start`, less the first.
    epochs_without_write: u64,
    /// Whether a replica has removed records in this leader epoch.
    was_truncated: bool,
    /// The leader epoch that each running replica knows, and whether the replica leads in it.
    replicas: Map<Name, (i32, bool)>,
}

impl Partitions {
    pub fn new(min_isr: Map<Name, i32>) -> Partitions {
        Partitions { min_isr, states: Map::new() }
    }

    pub fn on_process_change(&mut self, node: Name, processes: &Processes, reached: &mut Reached) {
        for (partition, state) in self.states.iter_mut() {
            let has_lost_replica = processes.get(node) == Process::Down && state.replicas.remove(&node).is_some();
            if has_lost_replica || state.leader == Some(node) {
                reached.enter(Subject::Partition(*partition), &state.abstract_state(processes));
            }
        }
    }

    pub fn observe(&mut self, event: &Event, processes: &Processes, reached: &mut Reached) {
        let Some(partition) = event.kind.partition() else { return };
        if let EventKind::PartitionCreated { replicas, .. } = event.kind {
            let min_isr = self.min_isr.get(&partition.topic).map_or(1, |min_isr| (*min_isr).max(1) as usize);
            let replication = replicas.len();
            self.states
                .insert(partition, PartitionState { min_isr, replication, epoch_start: -1, ..Default::default() });
        }
        let Some(state) = self.states.get_mut(&partition) else { return };
        if state.apply(event) {
            reached.enter(Subject::Partition(partition), &state.abstract_state(processes));
        }
    }
}

impl PartitionState {
    /// Applies an event of the partition, and returns whether its kind can change the abstract state.
    fn apply(&mut self, event: &Event) -> bool {
        match event.kind {
            EventKind::ReplicasPlaced { replicas, adding, removing, .. } => {
                self.replication = replicas.len();
                self.is_moving = !adding.is_empty() || !removing.is_empty();
            }
            EventKind::LeadershipDecided { leader, leader_epoch, isr, .. } => {
                self.was_truncated &= leader_epoch == self.leader_epoch;
                (self.leader, self.leader_epoch) = ((leader >= 0).then(|| broker_name(leader)), leader_epoch);
                (self.isr, self.elr) = (isr, std::mem::take(&mut self.next_elr));
            }
            EventKind::EligibleReplicasStored { eligible, last_known, .. } => {
                self.next_elr = (!eligible.is_empty(), !last_known.is_empty());
            }
            EventKind::IsrChanged { isr, leader_epoch, .. } if leader_epoch == self.leader_epoch => self.isr = isr,
            EventKind::BecameLeader { leader_epoch, log_end, .. } => {
                if self.replicas.insert(event.node, (leader_epoch, true)) != Some((leader_epoch, true)) {
                    let is_idle = std::mem::replace(&mut self.epoch_start, log_end) == log_end;
                    self.epochs_without_write = if is_idle { self.epochs_without_write + 1 } else { 0 };
                }
            }
            EventKind::BecameFollower { leader_epoch, .. } => {
                self.replicas.insert(event.node, (leader_epoch, false));
            }
            EventKind::ReplicaStopped { .. } => _ = self.replicas.remove(&event.node),
            EventKind::Truncated { to, from, .. } if to < from => self.was_truncated = true,
            _ => return false,
        }
        true
    }

    fn abstract_state(&self, processes: &Processes) -> [u64; 7] {
        let size = self.isr.len();
        let isr = [size > 0, size >= self.min_isr, size >= self.replication];
        // Every replica is one epoch behind for a moment, so only a deposed leader or a missed epoch is a state.
        let has_deposed_leader = |(node, (_, leads)): (&Name, &(i32, bool))| *leads && self.leader != Some(*node);
        let has_missed_epoch = |(epoch, _): &(i32, bool)| self.leader_epoch.saturating_sub(*epoch) >= 2;
        [
            processes.of_holder(self.leader),
            isr.into_iter().map(u64::from).sum(),
            u64::from(self.elr.0) + 2 * u64::from(self.elr.1),
            self.is_moving.into(),
            self.epochs_without_write.min(2),
            self.was_truncated.into(),
            u64::from(self.replicas.iter().any(has_deposed_leader))
                + 2 * u64::from(self.replicas.values().any(has_missed_epoch)),
        ]
    }
}
