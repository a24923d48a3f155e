//! Indexes the activity of user services, and when their producers waited for acknowledgements and their readers for
//! records.

use std::collections::BTreeMap;

use figures::kafka::Lag;
use plan::Plan;
use state::{ClusterState, OUTAGE_THRESHOLD_NS};
use trace::{Event, EventKind, Name, NodeName, Partition, Phase};

use super::Transactions;

/// The interval between samples of a reader's lag, in ns of simulated time.
const LAG_SAMPLE_NANOS: u64 = 250_000_000;

/// The reason for a wait.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Awaited {
    /// A producer had records for the partition, and none was acknowledged.
    Acknowledgement,
    /// Records were sent to the partition, and its reader received none.
    Records,
    /// A publisher had messages for the queue, and none was confirmed.
    Confirm,
    /// Messages were ready in the queue or on their way to it, and its consumers had none to work on.
    Messages,
    /// A producer had messages for a queue of ActiveMQ, and the broker accepted none.
    Acceptance,
}

/// A period of more than a second in which a service waited on a partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Wait {
    /// The partition that the service waited on. A queue is partition 0 of its name.
    pub partition: Partition,
    /// Whether the service waited for acknowledgements or for records.
    pub awaited: Awaited,
    /// The start, in ns.
    pub from: u64,
    /// The end in ns, or the end of the trace if the wait never ended.
    pub to: u64,
}

impl Wait {
    /// The duration, in ns.
    pub fn lasted(&self) -> u64 {
        self.to.saturating_sub(self.from)
    }
}

/// A reader's progress in one partition.
#[derive(Clone, Copy, Default, Debug)]
struct ReadProgress {
    /// The time (ns) since which records have been pending without a poll returning any.
    since: Option<u64>,
    /// The offset after the last record polled.
    position: i64,
}

/// A consumer group, or a consumer without a group.
#[derive(Debug)]
pub struct Reader {
    /// The service whose nodes read.
    pub service: Name,
    /// Samples of the time (ns) and the lag, as [`Model::total_lag`](super::Model::total_lag) gives it.
    pub lag: Vec<(u64, i64)>,
    /// The same for each partition, from its first lag on.
    pub(crate) partition_lags: BTreeMap<Partition, Vec<(u64, i64)>>,
    /// The finished waits.
    waits: Vec<Wait>,
    partitions: BTreeMap<Partition, ReadProgress>,
}

impl Reader {
    fn new(service: Name) -> Reader {
        Reader {
            service,
            lag: Vec::new(),
            partition_lags: BTreeMap::new(),
            waits: Vec::new(),
            partitions: BTreeMap::new(),
        }
    }

    /// All waits, including those still open at the end of the trace. An open wait counts only if there are records to
    /// read.
    fn waits(&self, last: &ClusterState, transactions: &Transactions) -> Vec<Wait> {
        let open = self.partitions.iter();
        let open = open.filter(|(partition, progress)| has_unread_records(last, transactions, **partition, progress));
        let open = open.filter_map(|(partition, progress)| noticeable_wait(*partition, progress.since?, last.at));
        self.waits.iter().copied().chain(open).collect()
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

/// The activity and waits of all user services.
#[derive(Default)]
pub struct Services {
    /// Keyed by group, or by client if it has no group.
    pub readers: BTreeMap<Name, Reader>,
    /// Keyed by service name.
    pub work: BTreeMap<Name, Work>,
    /// The finished waits for acknowledgements, by service.
    ack_waits: BTreeMap<Name, Vec<Wait>>,
    /// The service of each group whose members are programs. Their polls are invisible, so only a commit shows such a reader.
    program_groups: BTreeMap<Name, Name>,
    next_sample: u64,
    /// Whether the services have stopped. Only the auditor reads from then on.
    stopped: bool,
}

/// A producer's outages just before an event that may end them, as partition, start and end.
pub struct Outages(Vec<(Partition, u64, u64)>);

/// The service that a node belongs to: `mail-service` for `mail-service-2`. `None` for cluster nodes and for the
/// simulator's own clients.
pub fn service_of(node: Name) -> Option<Name> {
    let node = NodeName::of(node);
    let service = node.group();
    let is_cluster_node = matches!(service, NodeName::BROKER | NodeName::ZOOKEEPER | NodeName::CONTROLLER);
    (!is_cluster_node && node.index().is_some()).then(|| Name::new(service))
}

fn noticeable_wait(partition: Partition, from: u64, to: u64) -> Option<Wait> {
    let wait = Wait { partition, awaited: Awaited::Records, from, to };
    (wait.lasted() > OUTAGE_THRESHOLD_NS).then_some(wait)
}

/// Whether the leader has a record past the reader's position, not counting markers and aborted records.
fn has_unread_records(
    state: &ClusterState,
    transactions: &Transactions,
    partition: Partition,
    progress: &ReadProgress,
) -> bool {
    let leader = state.partitions.get(&partition).and_then(|state| state.leading_replica());
    leader.is_some_and(|leader| leader.log_end > transactions.next_record(partition, progress.position))
}

/// The reader that a node belongs to, created on first use.
fn reader<'a>(readers: &'a mut BTreeMap<Name, Reader>, node: Name, state: &ClusterState) -> Option<&'a mut Reader> {
    let service = service_of(node)?;
    let group = state.clients.get(&node).and_then(|client| client.membership.group);
    Some(readers.entry(group.unwrap_or(node)).or_insert_with(|| Reader::new(service)))
}

impl Services {
    pub(super) fn new(plan: Option<&Plan>) -> Services {
        let programs = plan.iter().flat_map(|plan| plan.consumers.iter().filter(|it| it.program.is_some()));
        let groups = programs.filter_map(|it| Some((Name::new(it.group.as_ref()?), Name::new(&it.name))));
        Services { program_groups: groups.collect(), ..Services::default() }
    }

    /// Collects the outages that `event` may end, from the state before it.
    pub fn outages(event: &Event, before: &ClusterState) -> Outages {
        let partition_filter = match &event.kind {
            EventKind::RecordSent { partition, .. } | EventKind::RecordAcked { partition, .. } => Some(*partition),
            EventKind::ProducerFull { .. } | EventKind::NodeStopped { .. } => None,
            _ => return Outages(Vec::new()),
        };
        let partitions = before.clients.get(&event.node).into_iter().flat_map(|client| &client.partitions);
        let partitions = partitions
            .filter(|(partition, _)| partition_filter.is_none_or(|partition_filter| partition_filter == **partition));
        let outage = |(partition, client_partition): (&Partition, &state::ClientPartition)| {
            client_partition.blocked.outage(event.at).map(|(from, to)| (*partition, from, to))
        };
        Outages(partitions.filter_map(outage).collect())
    }

    /// Indexes an event. `state` and `transactions` must already include it.
    pub fn push(
        &mut self,
        (index, event): (usize, &Event),
        outages: Outages,
        state: &ClusterState,
        transactions: &Transactions,
    ) {
        for (partition, from, to) in outages.0 {
            let client = state.clients.get(&event.node).and_then(|client| client.partitions.get(&partition));
            let is_ongoing = client
                .and_then(|client_partition| client_partition.blocked.outage(event.at))
                .is_some_and(|(since, _)| since == from);
            if let Some(service) = service_of(event.node).filter(|_| !is_ongoing) {
                let wait = Wait { partition, awaited: Awaited::Acknowledgement, from, to };
                self.ack_waits.entry(service).or_default().push(wait);
            }
        }
        if self.stopped {
            return;
        }
        match &event.kind {
            EventKind::RecordSent { partition, .. } => {
                if let Some(service) = service_of(event.node) {
                    self.work.entry(service).or_default().sent.push(index as u32);
                }
                for progress in self.readers.values_mut().filter_map(|reader| reader.partitions.get_mut(partition)) {
                    progress.since.get_or_insert(event.at);
                }
            }
            EventKind::MessagePublished { .. } | EventKind::MessageReceived { .. } => {
                if let Some(work) = service_of(event.node).map(|service| self.work.entry(service).or_default()) {
                    let is_sent = matches!(event.kind, EventKind::MessagePublished { .. });
                    if is_sent { &mut work.sent } else { &mut work.got }.push(index as u32);
                }
            }
            // Readers no longer wait for aborted records.
            EventKind::TransactionMarked { partition, committed: false, .. } => {
                for progress in self.readers.values_mut().filter_map(|reader| reader.partitions.get_mut(partition)) {
                    progress.since =
                        progress.since.filter(|_| has_unread_records(state, transactions, *partition, progress));
                }
            }
            EventKind::PositionReset { partition, to, .. } => {
                self.move_position(event, *partition, *to, (state, transactions));
            }
            EventKind::RecordPolled { partition, offset, .. }
            | EventKind::ShareRecordReceived { partition, offset, .. } => {
                if let Some(service) = service_of(event.node) {
                    self.work.entry(service).or_default().got.push(index as u32);
                }
                self.move_position(event, *partition, offset.saturating_add(1), (state, transactions));
            }
            EventKind::OffsetCommitted { group, .. } => {
                if let Some(service) = self.program_groups.get(group) {
                    self.readers.entry(*group).or_insert_with(|| Reader::new(*service));
                }
            }
            EventKind::PhaseBegan { phase: Phase::Verify } => self.stop(state, transactions),
            _ => {}
        }
    }

    /// Updates a reader's position. A poll ends the current wait, and a new one starts at once if more records are
    /// pending.
    fn move_position(
        &mut self,
        event: &Event,
        partition: Partition,
        position: i64,
        (state, transactions): (&ClusterState, &Transactions),
    ) {
        let Some(reader) = reader(&mut self.readers, event.node, state) else { return };
        let is_shared = matches!(event.kind, EventKind::ShareRecordReceived { .. });
        let polled = is_shared || matches!(event.kind, EventKind::RecordPolled { .. });
        let progress = reader.partitions.entry(partition).or_default();
        // A share group gets a released record again after later ones.
        progress.position = if is_shared { progress.position.max(position) } else { position };
        let since = if polled { progress.since.take() } else { None };
        if has_unread_records(state, transactions, partition, progress) {
            progress.since.get_or_insert(event.at);
        }
        reader.waits.extend(since.and_then(|from| noticeable_wait(partition, from, event.at)));
    }

    fn stop(&mut self, state: &ClusterState, transactions: &Transactions) {
        self.stopped = true;
        for reader in self.readers.values_mut() {
            reader.waits = reader.waits(state, transactions);
            reader.partitions.clear();
        }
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
            for partition in reader.partitions.keys().chain(committed.iter().flat_map(|it| it.committed.keys())) {
                let lag = lag.in_partition(state, *name, *partition);
                if lag > Some(0) || reader.partition_lags.contains_key(partition) {
                    sample(reader.partition_lags.entry(*partition).or_default(), lag);
                }
            }
        }
    }

    /// The waits of a service, sorted by start. `last` and `transactions` are the state at the end of the trace.
    pub(super) fn waits(&self, service: Name, last: &ClusterState, transactions: &Transactions) -> Vec<Wait> {
        let mut waits = self.ack_waits.get(&service).cloned().unwrap_or_default();
        let clients = last.clients.iter().filter(|(node, _)| service_of(**node) == Some(service));
        let open = clients.flat_map(|(_, client)| &client.partitions).filter_map(|(partition, client_partition)| {
            let (from, to) = client_partition.blocked.outage(last.at)?;
            Some(Wait { partition: *partition, awaited: Awaited::Acknowledgement, from, to })
        });
        waits.extend(open);
        let readers = self.readers.values().filter(|reader| reader.service == service);
        waits.extend(readers.flat_map(|reader| reader.waits(last, transactions)));
        waits.sort_by_key(|wait| (wait.from, wait.partition));
        waits
    }
}

#[cfg(test)]
mod tests {
    use trace::BrokerList;

    use super::*;
    use crate::model::Model;
    use crate::model::tests::{TraceBuilder, orders};

    const SECOND: u64 = 1_000_000_000;

    fn sent(sequence: u64) -> EventKind {
        EventKind::RecordSent { partition: orders(), sequence, key: 0, text: trace::Text(None) }
    }

    fn polled(offset: i64) -> EventKind {
        let (partition, sequence, producer) = (orders(), offset as u64, Name::new("shop-0"));
        EventKind::RecordPolled { partition, offset, sequence, producer, leader_epoch: 0, key: 0 }
    }

    fn waits(model: &Model, service: &str) -> Vec<(Awaited, u64, u64)> {
        let waits = model.waits(Name::new(service));
        waits.iter().map(|wait| (wait.awaited, wait.from / SECOND, wait.to / SECOND)).collect()
    }

    /// One event per second. A record is sent and read, and the next one then waits for five seconds.
    fn outage() -> TraceBuilder {
        let mut builder = TraceBuilder::new();
        builder.emit(
            "broker-1",
            0,
            EventKind::PartitionCreated { partition: orders(), replicas: BrokerList::new([1]) },
        );
        builder.decide(1, 0, &[1]);
        builder.emit("shop-0", 0, sent(0));
        builder.emit("shop-0", 0, EventKind::RecordAcked { partition: orders(), offset: 0, sequence: 0 });
        builder.emit("mail-0", 0, polled(0));
        builder.emit("shop-0", 0, sent(1));
        (0..4).for_each(|_| {
            builder.emit("broker-2", 0, EventKind::NodePaused);
        });
        builder
    }

    #[test]
    fn waits_last_from_the_send_until_the_acknowledgement_or_the_next_poll() {
        let mut builder = outage();
        builder.emit("shop-0", 0, EventKind::RecordAcked { partition: orders(), offset: 1, sequence: 1 });
        builder.emit("mail-0", 0, polled(1));
        let model = builder.model();
        assert_eq!(waits(&model, "shop"), [(Awaited::Acknowledgement, 6, 11)]);
        assert_eq!(waits(&model, "mail"), [(Awaited::Records, 6, 12)]);
    }

    #[test]
    fn an_open_wait_counts_only_if_the_leader_has_unread_records() {
        let model = outage().model();
        assert_eq!(waits(&model, "shop"), [(Awaited::Acknowledgement, 6, 10)]);
        assert_eq!(waits(&model, "mail"), [], "no broker has the record");
        let mut builder = outage();
        let partition = orders();
        builder.emit(
            "broker-1",
            0,
            EventKind::LogLoaded { partition, log_start: 0, log_end: 2, high_watermark: 1, clean: true },
        );
        assert_eq!(waits(&builder.model(), "mail"), [(Awaited::Records, 6, 11)]);
    }

    #[test]
    fn readers_do_not_wait_for_markers_or_aborted_records() {
        let partition = orders();
        let loaded =
            |log_end| EventKind::LogLoaded { partition, log_start: 0, log_end, high_watermark: log_end, clean: true };
        let ended = |offset, committed| EventKind::TransactionMarked {
            partition,
            offset,
            producer_id: 7,
            producer_epoch: 0,
            committed,
        };
        let mut committed = outage();
        committed.emit("broker-1", 0, ended(1, true));
        committed.emit("broker-1", 0, loaded(2));
        assert_eq!(waits(&committed.model(), "mail"), []);
        let aborted = |committed| {
            let mut builder = outage();
            let (id, state) = (Name::new("billing-0"), trace::TransactionState::Ongoing);
            let (partitions, producer_id, producer_epoch) = ([partition].as_slice().into(), 7, 0);
            let stored = EventKind::TransactionStored { id, producer_id, producer_epoch, state, partitions };
            builder.emit("broker-1", 0, stored);
            let batch = EventKind::Appended {
                partition,
                base_offset: 1,
                producer_id,
                records: 1,
                leader_epoch: 0,
                crc: 0,
                sequence: 0,
                producer_epoch,
                leading: true,
            };
            builder.emit("broker-1", 0, batch);
            builder.emit("broker-1", 0, ended(2, committed));
            builder.emit("broker-1", 0, loaded(3));
            waits(&builder.model(), "mail")
        };
        assert_eq!(aborted(false), []);
        assert_eq!(aborted(true).len(), 1);
    }

    #[test]
    fn user_nodes_belong_to_a_service_and_cluster_nodes_do_not() {
        assert_eq!(service_of(Name::new("mail-service-12")), Some(Name::new("mail-service")));
        for node in ["broker-1", "zk-2", "controller-3", "auditor", "world"] {
            assert_eq!(service_of(Name::new(node)), None);
        }
    }
}
