//! Turns the roles and the files of one broker's replicas into events.
//!
//! A new replica is reported only when its broker's metadata lists it, because a name does not tell a topic from a deleted
//! one. From then on, each change is reported in the step that makes it.

use std::path::PathBuf;

use judge::ScannedReplica;
use sorted::Map;
use trace::{EventKind, Partition, broker_name};
use wire::batch::BatchHeader;

use super::lines::ReplicaRole;
use super::log_files::{Change, LogFiles, inode};
use super::observed::{NodeEvents, ObservedState};
use super::transactions;

/// The file that a broker writes at the end of a clean shutdown.
const CLEAN_SHUTDOWN_MARKER: &str = ".kafka_cleanshutdown";

/// The replicas on one broker's disk, across its processes.
pub struct Replicas {
    broker: i32,
    /// The log directories, each with its inode number once it exists.
    directories: Vec<(PathBuf, Option<u64>)>,
    replicas: Map<Partition, Replica>,
    /// The last role that the process has logged for each partition, reported or not.
    roles: Map<Partition, ReplicaRole>,
    is_clean_start: bool,
}

#[derive(Default)]
pub struct Replica {
    topic_id: u128,
    /// The path and the inode number of the replica's folder.
    folder: Option<(PathBuf, u64)>,
    /// Whether the broker has deleted the folder. A power loss or a new disk does not count.
    is_removed: bool,
    /// The reported role; `None` until the process has loaded the log.
    pub role: Option<ReplicaRole>,
    pub log: LogFiles,
    high_watermark: i64,
}

impl Replicas {
    pub fn new(broker: i32) -> Replicas {
        Replicas { broker, directories: Vec::new(), replicas: Map::new(), roles: Map::new(), is_clean_start: false }
    }

    /// The replica, if the process has loaded it.
    pub fn loaded(&mut self, partition: Partition) -> Option<&mut Replica> {
        self.replicas.get_mut(&partition).filter(|replica| replica.role.is_some())
    }

    /// The partitions of users' topics that the broker leads, with records above the known high watermark. Sorted.
    pub fn led_with_uncommitted_records(&self) -> Vec<Partition> {
        let is_behind = |it: &Replica| it.role.is_some_and(ReplicaRole::is_leader) && it.high_watermark < it.log.end;
        let led = self.replicas.iter().filter(|(it, replica)| is_behind(replica) && !state::is_internal(it.topic));
        led.map(|(partition, _)| *partition).collect()
    }

    /// Begins a new process with these log directories.
    pub fn on_started(&mut self, directories: Vec<PathBuf>) {
        self.is_clean_start = directories.iter().all(|path| path.join(CLEAN_SHUTDOWN_MARKER).exists());
        self.directories = directories.iter().map(|path| (path.clone(), inode(path))).collect();
        self.roles.clear();
        for (partition, replica) in self.replicas.iter_mut() {
            replica.folder = find_folder(&self.directories, *partition).filter(|_| !replica.is_removed);
            (replica.role, replica.high_watermark) = (None, 0);
            replica.log.close();
        }
    }

    /// Handles a step that has changed the files with the `modified` inode numbers, and has logged `roles`.
    pub fn on_step(
        &mut self,
        modified: &[u64],
        roles: &[(Partition, ReplicaRole)],
        observed: &mut ObservedState,
    ) -> NodeEvents {
        let is_modified = |inode: Option<u64>| inode.is_some_and(|inode| modified.contains(&inode));
        let mut events = NodeEvents::new();
        if self.directories.iter().any(|(_, inode)| is_modified(*inode)) {
            self.detect_removals(&mut events);
            self.report_deletions(observed, &mut events);
        }
        for &(partition, role) in roles {
            self.roles.insert(partition, role);
            let replica = self.replicas.get(&partition);
            if replica.is_some_and(|it| !it.is_removed && !observed.is_deleted(it.topic_id)) {
                self.report_role(partition, false, observed, &mut events);
            }
        }
        let mut changes = Vec::new();
        for (partition, replica) in self.replicas.iter_mut().filter(|(_, replica)| replica.role.is_some()) {
            let folder = replica.folder.as_ref().filter(|(_, inode)| modified.contains(inode));
            if folder.is_some() || is_modified(replica.log.active_inode()) {
                let mut end = replica.log.end;
                for change in replica.log.update(folder.map(|(path, _)| path.as_path())) {
                    changes.extend(replica.events_of(*partition, change, &mut end));
                }
            }
        }
        events.extend(transactions::in_causal_order(changes).into_iter().map(|kind| (broker_name(self.broker), kind)));
        events
    }

    /// Reports the new replicas that the broker's latest metadata lists.
    pub fn on_metadata(&mut self, observed: &mut ObservedState) -> NodeEvents {
        let mut events = NodeEvents::new();
        self.report_deletions(observed, &mut events);
        for (partition, topic_id) in observed.replicas_listed_by(self.broker) {
            let is_taken = |it: &Replica| it.folder.is_some() || (it.topic_id == topic_id && !it.is_removed);
            if self.replicas.get(&partition).is_some_and(is_taken) || !self.roles.contains_key(&partition) {
                continue;
            }
            if self.replicas.insert(partition, Replica { topic_id, ..Replica::default() }).is_some() {
                events.push((broker_name(self.broker), EventKind::ReplicaStopped { partition, deleted: true }));
            }
            self.directories.iter_mut().for_each(|(path, number)| *number = number.or_else(|| inode(path)));
            self.report_role(partition, true, observed, &mut events);
        }
        events
    }

    /// Stops the replicas whose folders the broker has renamed for deletion.
    fn detect_removals(&mut self, events: &mut NodeEvents) {
        for (&partition, replica) in self.replicas.iter_mut() {
            let Some((path, _)) = replica.folder.as_ref().filter(|(path, number)| inode(path) != Some(*number)) else {
                continue;
            };
            // A replica may move to another log directory.
            replica.folder = find_folder(&self.directories, partition).filter(|(found, _)| found != path);
            replica.is_removed = replica.folder.is_none();
            if replica.is_removed {
                self.roles.remove(&partition);
                let stopped = replica.role.take().map(|_| EventKind::ReplicaStopped { partition, deleted: false });
                events.extend(stopped.map(|kind| (broker_name(self.broker), kind)));
            }
        }
    }

    /// Reports a log as deleted once the metadata shows the reason. The folds take any other deletion for its topic's.
    fn report_deletions(&mut self, observed: &ObservedState, events: &mut NodeEvents) {
        let broker = self.broker;
        self.replicas.retain(|&partition, replica| {
            let is_deleted = replica.folder.is_none()
                && (observed.is_deleted(replica.topic_id) || observed.is_moved_off(partition, broker));
            let deleted = is_deleted.then_some(EventKind::ReplicaStopped { partition, deleted: true });
            events.extend(deleted.map(|kind| (broker_name(broker), kind)));
            !is_deleted
        });
    }

    /// Reports the logged role, after the batches of earlier epochs and before the others.
    fn report_role(
        &mut self,
        partition: Partition,
        is_new: bool,
        observed: &mut ObservedState,
        events: &mut NodeEvents,
    ) {
        let (role, broker) = (self.roles[&partition], self.broker);
        let replica = self.replicas.get_mut(&partition).expect("the caller has found the replica");
        replica.folder = replica.folder.take().or_else(|| find_folder(&self.directories, partition));
        let mut end = replica.log.end;
        let mut changes = replica.log.update(replica.folder.as_ref().map(|(path, _)| path.as_path()));
        let mut own = Vec::new();
        if replica.role.is_none() && !is_new {
            if let Some(&Change::Truncated(to)) = changes.first() {
                end = to;
                changes.remove(0);
            }
            let (log_start, clean) = (replica.log.start.min(end), self.is_clean_start);
            own.push(EventKind::LogLoaded { partition, log_start, log_end: end, high_watermark: 0, clean });
        }
        let is_in_epoch = |change: &Change| match change {
            Change::Appended(batch) => batch.header.partition_leader_epoch >= role.epoch(),
            // A new log is empty until its replica follows a leader.
            Change::Truncated(_) => is_new && !role.is_leader(),
            _ => false,
        };
        let later = changes.split_off(changes.iter().position(is_in_epoch).unwrap_or(changes.len()));
        changes.into_iter().for_each(|change| own.extend(replica.events_of(partition, change, &mut end)));
        own.push(match role {
            ReplicaRole::Leader { epoch, isr } => {
                events.extend(observed.on_election(partition, broker, epoch, isr));
                let partition_epoch = observed.partition_epoch(partition);
                EventKind::BecameLeader { partition, leader_epoch: epoch, log_end: end, isr, partition_epoch }
            }
            ReplicaRole::Follower { epoch, leader } => {
                let leader = leader.or_else(|| observed.leader(partition)).unwrap_or(-1);
                EventKind::BecameFollower { partition, leader_epoch: epoch, leader, log_end: end }
            }
        });
        replica.role = Some(role);
        later.into_iter().for_each(|change| own.extend(replica.events_of(partition, change, &mut end)));
        events.extend(own.into_iter().map(|kind| (broker_name(broker), kind)));
    }

    /// Scans the logs that the process has loaded.
    pub fn scan(&self) -> impl Iterator<Item = ScannedReplica> {
        self.replicas.iter().filter(|(_, replica)| replica.role.is_some()).map(|(&partition, replica)| {
            let (batches, problems) = replica.log.scan();
            ScannedReplica { node: broker_name(self.broker), partition, batches, problems }
        })
    }
}

impl Replica {
    /// The events of a change of the log, which ends at `end` before it. Updates that.
    fn events_of(&mut self, partition: Partition, change: Change, end: &mut i64) -> Vec<EventKind> {
        match change {
            Change::Truncated(to) => {
                self.high_watermark = self.high_watermark.min(to);
                let from = std::mem::replace(end, to);
                let start_moved = (to > from).then_some(EventKind::LogStartMoved { partition, to });
                [EventKind::Truncated { partition, to, from }].into_iter().chain(start_moved).collect()
            }
            Change::Cleaned { upto, kept, removed } => vec![EventKind::LogCleaned { partition, upto, kept, removed }],
            Change::StartMoved(to) => vec![EventKind::LogStartMoved { partition, to }],
            Change::Appended(batch) => {
                let (header, leading) = (&batch.header, self.role.is_some_and(ReplicaRole::is_leader));
                *end = header.next_offset();
                let appended = EventKind::Appended {
                    partition,
                    base_offset: header.base_offset,
                    producer_id: header.producer_id,
                    records: offset_count(header),
                    leader_epoch: header.partition_leader_epoch,
                    crc: header.crc,
                    sequence: header.base_sequence,
                    producer_epoch: header.producer_epoch,
                    leading,
                };
                let of_transactions = if leading { transactions::events_of(partition, &batch) } else { Vec::new() };
                [appended].into_iter().chain(of_transactions).collect()
            }
        }
    }

    /// Handles a response which shows that the high watermark is at least `to`.
    pub fn on_high_watermark(&mut self, partition: Partition, to: i64) -> Option<EventKind> {
        let role = self.role.filter(|_| to > self.high_watermark)?;
        self.high_watermark = to;
        Some(EventKind::HighWatermarkMoved { partition, to, leader_epoch: role.epoch(), leading: role.is_leader() })
    }
}

/// The number of offsets that a batch covers.
pub fn offset_count(header: &BatchHeader) -> u32 {
    u32::try_from(i64::from(header.last_offset_delta) + 1).unwrap_or(0)
}

fn find_folder(directories: &[(PathBuf, Option<u64>)], partition: Partition) -> Option<(PathBuf, u64)> {
    let mut paths = directories.iter().map(|(path, _)| path.join(format!("{}-{}", partition.topic, partition.index)));
    paths.find_map(|path| inode(&path).map(|number| (path, number)))
}

#[cfg(all(test, unix))]
mod tests {
    use trace::BrokerList;

    use super::super::log_files::tests::write_segment;
    use super::super::observed::tests::metadata_response;
    use super::*;

    fn describe(events: NodeEvents) -> Vec<String> {
        let describe = |(_, kind)| match kind {
            EventKind::Appended { base_offset, leading, .. } => format!("append {base_offset} {leading}"),
            EventKind::BecameLeader { log_end, .. } => format!("lead at {log_end}"),
            EventKind::LogLoaded { log_end, .. } => format!("load {log_end}"),
            EventKind::LeadershipDecided { leader_epoch, .. } => format!("epoch {leader_epoch}"),
            EventKind::ReplicaStopped { deleted, .. } => format!("stop {deleted}"),
            other => format!("{other:?}"),
        };
        events.into_iter().map(describe).collect()
    }

    fn leader(epoch: i32) -> [(Partition, ReplicaRole); 1] {
        [(Partition::new("orders", 0), ReplicaRole::Leader { epoch, isr: BrokerList::new([1, 2, 3]) })]
    }

    /// Broker 1 leads `orders` in epoch 0, with two records.
    fn new_leader() -> (tempfile::TempDir, Replicas, ObservedState) {
        let (data, mut replicas) = (tempfile::tempdir().unwrap(), Replicas::new(1));
        let mut observed = ObservedState::new(true);
        replicas.on_started(vec![data.path().into()]);
        write_segment(&data.path().join("orders-0"), 0, &[(0, 0), (1, 0)]);
        assert_eq!(replicas.on_step(&[], &leader(0), &mut observed), []);
        observed.on_cluster_metadata(1, metadata_response(1, 0, &[1, 2, 3]));
        assert_eq!(describe(replicas.on_metadata(&mut observed)), ["lead at 0", "append 0 true", "append 1 true"]);
        (data, replicas, observed)
    }

    #[test]
    fn a_restarted_leader_reports_the_loss_of_its_end_before_its_role_and_its_appends() {
        let (data, mut replicas, mut observed) = new_leader();
        replicas.on_started(vec![data.path().into()]);
        write_segment(&data.path().join("orders-0"), 0, &[(0, 0), (1, 2)]);
        let events = replicas.on_step(&[], &leader(2), &mut observed);
        assert_eq!(describe(events), ["epoch 2", "load 1", "lead at 1", "append 1 true"]);
    }

    #[test]
    fn a_removed_folder_is_a_deletion_only_when_the_metadata_shows_why() {
        let (data, mut replicas, mut observed) = new_leader();
        std::fs::rename(data.path().join("orders-0"), data.path().join("orders-0.1-delete")).unwrap();
        assert_eq!(describe(replicas.on_step(&[inode(data.path()).unwrap()], &[], &mut observed)), ["stop false"]);
        assert_eq!(replicas.on_metadata(&mut observed), []);
        let mut moved = metadata_response(2, 1, &[2, 3]);
        moved.topics[0].partitions[0].replica_nodes.remove(0);
        observed.on_cluster_metadata(1, moved);
        assert_eq!(describe(replicas.on_metadata(&mut observed)), ["stop true"]);
    }
}
