//! Indexes the sends and polls of user services, and the lag of their readers.

use std::collections::{BTreeMap, BTreeSet};

use figures::kafka::Lag;
use plan::Plan;
use state::ClusterState;
use trace::{Event, EventKind, Name, NodeName, Partition, Phase};

/// The interval between samples of a reader's lag, in ns of simulated time.
const LAG_SAMPLE_NANOS: u64 = 250_000_000;

/// A consumer group, or a consumer without a group.
#[derive(Debug)]
pub struct Reader {
    /// The service whose nodes read.
    pub service: Name,
    /// Samples of the time (ns) and the lag, as [`Model::total_lag`](super::Model::total_lag) gives it.
    pub lag: Vec<(u64, i64)>,
    /// The same for each partition, from its first lag on.
    pub(crate) partition_lags: BTreeMap<Partition, Vec<(u64, i64)>>,
    /// The partitions in which it has had a position.
    partitions: BTreeSet<Partition>,
}

impl Reader {
    fn new(service: Name) -> Reader {
        Reader { service, lag: Vec::new(), partition_lags: BTreeMap::new(), partitions: BTreeSet::new() }
    }
}

/// The event indexes of a service's sends and polls, in order.
#[derive(Default, Debug)]
pub struct Work {
    /// The `RecordSent` or `MessagePublished` events.
    pub sent: Vec<u32>,
    /// The `RecordPolled` or `MessageReceived` events.
    pub got: Vec<u32>,
}

/// The activity of all user services.
#[derive(Default)]
pub struct Services {
    /// Keyed by group, or by client if it has no group.
    pub readers: BTreeMap<Name, Reader>,
    /// Keyed by service name.
    pub work: BTreeMap<Name, Work>,
    /// The service of each group whose members are programs. Their polls are invisible, so only a commit shows such a reader.
    program_groups: BTreeMap<Name, Name>,
    next_sample: u64,
    /// Whether the services have stopped. Only the auditor reads from then on.
    stopped: bool,
}

/// The service that a node belongs to: `mail-service` for `mail-service-2`. `None` for cluster nodes and for the
/// simulator's own clients.
pub fn service_of(node: Name) -> Option<Name> {
    let node = NodeName::of(node);
    let service = node.group();
    let is_cluster_node = matches!(service, NodeName::BROKER | NodeName::ZOOKEEPER | NodeName::CONTROLLER);
    (!is_cluster_node && node.index().is_some()).then(|| Name::new(service))
}

impl Services {
    pub(super) fn new(plan: Option<&Plan>) -> Services {
        let programs = plan.iter().flat_map(|plan| plan.consumers.iter().filter(|it| it.program.is_some()));
        let groups = programs.filter_map(|it| Some((Name::new(it.group.as_ref()?), Name::new(&it.name))));
        Services { program_groups: groups.collect(), ..Services::default() }
    }

    /// Indexes an event. `state` must already include it.
    pub fn push(&mut self, index: usize, event: &Event, state: &ClusterState) {
        if self.stopped {
            return;
        }
        match &event.kind {
            EventKind::RecordSent { .. } | EventKind::MessagePublished { .. } => {
                self.work_of(event.node).into_iter().for_each(|work| work.sent.push(index as u32));
            }
            EventKind::MessageReceived { .. } => {
                self.work_of(event.node).into_iter().for_each(|work| work.got.push(index as u32));
            }
            EventKind::PositionReset { partition, .. } => self.add_partition(event.node, *partition, state),
            EventKind::RecordPolled { partition, .. } | EventKind::ShareRecordReceived { partition, .. } => {
                self.work_of(event.node).into_iter().for_each(|work| work.got.push(index as u32));
                self.add_partition(event.node, *partition, state);
            }
            EventKind::OffsetCommitted { group, .. } => {
                if let Some(service) = self.program_groups.get(group) {
                    self.readers.entry(*group).or_insert_with(|| Reader::new(*service));
                }
            }
            EventKind::PhaseBegan { phase: Phase::Verify } => self.stopped = true,
            _ => {}
        }
    }

    fn work_of(&mut self, node: Name) -> Option<&mut Work> {
        Some(self.work.entry(service_of(node)?).or_default())
    }

    /// Adds a partition to the reader that a node belongs to.
    fn add_partition(&mut self, node: Name, partition: Partition, state: &ClusterState) {
        let Some(service) = service_of(node) else { return };
        let group = state.clients.get(&node).and_then(|client| client.membership.group);
        self.readers.entry(group.unwrap_or(node)).or_insert_with(|| Reader::new(service)).partitions.insert(partition);
    }

    /// Samples the lag of all readers if a sample is due.
    pub(super) fn sample_lag(&mut self, state: &ClusterState, lag: &Lag) {
        if self.stopped || state.at < self.next_sample {
            return;
        }
        self.next_sample = state.at.saturating_add(LAG_SAMPLE_NANOS);
        for (name, reader) in &mut self.readers {
            let sample = |samples: &mut Vec<(u64, i64)>, lag: Option<i64>| {
                let changed = lag.filter(|lag| samples.last().is_none_or(|(_, last)| last != lag));
                samples.extend(changed.map(|lag| (state.at, lag)));
            };
            sample(&mut reader.lag, lag.total(state, *name));
            // The positions of a program are invisible, so its commits tell its partitions.
            let committed = state.groups.get(name).filter(|_| reader.partitions.is_empty());
            for partition in reader.partitions.iter().chain(committed.iter().flat_map(|it| it.committed.keys())) {
                let lag = lag.in_partition(state, *name, *partition);
                if lag > Some(0) || reader.partition_lags.contains_key(partition) {
                    sample(reader.partition_lags.entry(*partition).or_default(), lag);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn user_nodes_belong_to_a_service_and_cluster_nodes_do_not() {
        assert_eq!(service_of(Name::new("mail-service-12")), Some(Name::new("mail-service")));
        for node in ["broker-1", "zk-2", "controller-3", "auditor", "world"] {
            assert_eq!(service_of(Name::new(node)), None);
        }
    }
}
