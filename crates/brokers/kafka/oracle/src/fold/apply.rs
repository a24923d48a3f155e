//! Updates the folded cluster state from events.

use judge::Traffic;
use plan::FaultType;
use trace::{BrokerList, Event, EventId, EventKind, FaultTarget, Name, Partition, Phase, StopReason};

use super::{Decision, Loss, LossCause, Node, Replica, Role, Term, World, appended_batch, group};

impl World {
    /// Applies an event. `index` is the result of [`World::locate`] for it.
    #[inline]
    pub fn apply(&mut self, event: &Event, index: Option<usize>) {
        match Traffic::of(&event.kind) {
            // A node that sends a record exists.
            Some(Traffic::Sent) => _ = self.node_mut(event.node),
            Some(Traffic::Resolved | Traffic::Polled | Traffic::Processed) => {}
            _ => self.apply_to_cluster(event, index),
        }
    }

    fn apply_to_cluster(&mut self, event: &Event, index: Option<usize>) {
        let broker = self.node_mut(event.node).broker;
        if matches!(event.kind, EventKind::TransactionStored { .. } | EventKind::TransactionMarked { .. })
            && !self.is_of_former_coordinator(event)
        {
            let is_deposed = index.is_some_and(|index| self.is_deposed(index, event));
            self.transactions.observe(event, index, is_deposed);
        }
        match (index, broker) {
            (Some(index), broker) if self.apply_to_partition(event, index, broker) => {}
            (Some(index), Some(broker)) => self.apply_to_replica(event, index, broker),
            (Some(_), None) => {}
            (None, _) => self.apply_to_node(event),
        }
    }

    #[inline]
    pub(super) fn node_mut(&mut self, name: Name) -> &mut Node {
        match self.nodes.get_index_of(&name) {
            Some(index) => &mut self.nodes[index],
            None => self.add_node(name),
        }
    }

    #[cold]
    fn add_node(&mut self, name: Name) -> &mut Node {
        let broker = trace::broker_id(name);
        if let Some(id) = broker {
            self.brokers.insert(id, self.nodes.len());
        }
        self.nodes.entry(name).or_insert(Node {
            broker,
            alive: true,
            incarnation: 0,
            last_stop: None,
            crashed_with_logs: false,
            closed_logs: false,
            bad_disk: false,
            registered: true,
            broker_epoch: -1,
            in_session: true,
            session: 0,
            had_disk_error: false,
            registration: EventId::ROOT,
            has_moved_clock: false,
            moved: None,
            has_registered: false,
            is_superseded: false,
        })
    }

    fn apply_to_node(&mut self, event: &Event) {
        self.observe_causes(event);
        match &event.kind {
            EventKind::QuorumRoleChanged { .. } => self.is_kraft = true,
            EventKind::ReleaseStarted { .. } => self.is_original = true,
            EventKind::LogsClosed => self.node_mut(event.node).closed_logs = true,
            EventKind::PhaseBegan { phase } => {
                self.phase = Some(*phase);
                if *phase == Phase::Settle {
                    self.settle_at = Some(event.at);
                }
            }
            EventKind::NodeStarted { incarnation } => {
                let node = self.node_mut(event.node);
                node.alive = true;
                node.incarnation = *incarnation;
                (node.closed_logs, node.has_registered, node.is_superseded) = (false, false, false);
                node.registered = node.last_stop.is_none();
            }
            EventKind::NodeStopped { reason } => self.on_stopped(event.node, *reason),
            EventKind::UnsyncedLost { .. } => self.lose_power(event.node),
            EventKind::BrokerRegistered { broker_epoch, session } => {
                let node = self.node_mut(event.node);
                (node.registered, node.broker_epoch, node.session) = (true, *broker_epoch, *session);
                (node.in_session, node.has_registered, node.is_superseded) = (true, true, false);
                node.registration = event.id;
            }
            EventKind::RegistrationStored { broker, broker_epoch, .. } => {
                let node = self.node_mut(trace::broker_name(*broker));
                node.is_superseded = node.has_registered && *broker_epoch > node.broker_epoch;
            }
            EventKind::SessionEnded { session, .. } => {
                for node in self.nodes.values_mut().filter(|node| node.session == *session && *session != 0) {
                    (node.registered, node.in_session) = (false, false);
                }
            }
            EventKind::FaultEnded { .. } => self.faults.observe(event),
            EventKind::FaultBegan { kind, target, .. } => {
                self.faults.observe(event);
                self.on_fault(event.id, *kind, *target);
            }
            EventKind::CoordinatorLoaded { partition, .. } => self.reload_groups(*partition, event.node),
            EventKind::ZnodeChanged { .. } | EventKind::TopicDeleted { .. } | EventKind::TopicIdDeleted { .. } => {
                self.deletions.observe(event);
            }
            EventKind::TopicIdApplied { topic, topic_id } => _ = self.topic_ids.insert((event.node, *topic), *topic_id),
            EventKind::BrokerFenced { broker, .. } => self.set_fenced(*broker, true),
            EventKind::BrokerUnfenced { broker, .. } => self.set_fenced(*broker, false),
            _ => group::apply(&mut self.groups, event),
        }
    }

    /// In a KRaft cluster a broker counts as registered while it is not fenced.
    fn set_fenced(&mut self, broker: i32, fenced: bool) {
        let node = self.node_mut(trace::broker_name(broker));
        (node.registered, node.in_session) = (!fenced, !fenced);
    }

    fn reload_groups(&mut self, partition: Partition, broker: Name) {
        let is_stored_there = |name: &Name| self.offsets_partition(*name) == Some(partition);
        let names: Vec<Name> = self.groups.keys().copied().filter(is_stored_there).collect();
        names.iter().for_each(|name| self.groups[name].reload(broker));
    }

    fn on_stopped(&mut self, name: Name, reason: StopReason) {
        let node = self.node_mut(name);
        node.alive = false;
        node.registered = false;
        node.last_stop = Some(reason);
        if self.replicas_on(name).any(|replica| replica.loaded) {
            let node = self.node_mut(name);
            node.crashed_with_logs = matches!(reason, StopReason::Crash | StopReason::Panic) && !node.closed_logs;
        }
        for replica in self.replicas_on(name) {
            replica.loaded = false;
            replica.role = Role::None;
        }
        if reason == StopReason::PowerLoss {
            self.lose_power(name);
        }
    }

    fn lose_power(&mut self, name: Name) {
        self.replicas_on(name).for_each(|replica| replica.power_lost = true);
    }

    fn replicas_on(&mut self, name: Name) -> impl Iterator<Item = &mut Replica> {
        let broker = self.node_mut(name).broker;
        let all = self.partitions.iter_mut().flat_map(|partition| &mut partition.replicas);
        all.filter(move |replica| Some(replica.broker) == broker)
    }

    fn on_fault(&mut self, event: EventId, kind: Name, target: FaultTarget) {
        let Some(fault_type) = FaultType::parse(kind.as_str()) else { return };
        self.has_faults = true;
        for name in target.nodes() {
            // A producer's state expires by its own timestamps and by a broker's clock.
            let is_metadata_node = matches!(trace::NodeName::of(name).group(), "zk" | "controller");
            self.has_wrong_clock |= fault_type == FaultType::Clock && !is_metadata_node;
            match fault_type {
                FaultType::ReplaceDisk => self.wipe(event, name),
                FaultType::DiskError | FaultType::LogDirError => self.node_mut(name).had_disk_error = true,
                FaultType::Clock if self.node(name).is_some() => self.node_mut(name).has_moved_clock = true,
                FaultType::NewAddress => self.node_mut(name).moved = Some(event),
                _ if fault_type.destroys_data() => self.node_mut(name).bad_disk = true,
                _ => {}
            }
        }
    }

    fn wipe(&mut self, event: EventId, name: Name) {
        let broker = self.node_mut(name).broker.filter(|_| !self.is_kraft);
        for fold in &mut self.partitions {
            fold.note_log_removal(broker, true, event);
            // The loss of the only member's disk needs no further explanation.
            let isr = fold.decided.map(|decided| decided.isr).filter(|isr| isr.len() > 1);
            fold.new_disks_in_isr.extend(broker.filter(|broker| isr.is_some_and(|isr| isr.contains(*broker))));
        }
        for replica in self.replicas_on(name) {
            let from = replica.log.end;
            replica.losses.push(Loss { event, to: 0, from, cause: LossCause::DiskReplaced });
            replica.log.wipe();
            replica.lost_data = true;
            replica.deleted = true;
        }
    }

    /// Applies an event that concerns the partition as a whole. Returns false for any other event.
    fn apply_to_partition(&mut self, event: &Event, index: usize, broker: Option<i32>) -> bool {
        if let EventKind::ReplicaStopped { deleted: true, .. } = event.kind {
            // A second log of this name may remain in a failed log directory.
            let is_only_log = !self.node_mut(event.node).had_disk_error;
            self.partitions[index].note_log_removal(broker, is_only_log, event.id);
        }
        match &event.kind {
            EventKind::PartitionCreated { replicas, .. } | EventKind::ReplicasPlaced { replicas, .. } => {
                self.partitions[index].assigned = *replicas;
            }
            // The partition was reassigned to other brokers, so this replica no longer matters.
            EventKind::ReplicaStopped { deleted: true, .. } if self.partitions[index].was_moved_off(broker) => {
                self.partitions[index].replicas.retain(|replica| Some(replica.broker) != broker);
            }
            EventKind::BatchTimestamped { base_offset, leader_epoch, age_ms, .. } => {
                self.partitions[index].note_timestamp(*base_offset, *leader_epoch, *age_ms, event.at);
            }
            EventKind::LogCleaned { upto, .. } => {
                let cleaned = &mut self.partitions[index].cleaned;
                *cleaned = (*cleaned).max(*upto);
            }
            EventKind::LeadershipDecided { leader, leader_epoch, isr, partition_epoch, unclean, .. } => {
                let decision = self.new_decision(event.id, *leader, *leader_epoch, *isr, *partition_epoch);
                self.store_decision(index, decision);
                if *unclean {
                    self.partitions[index].unclean.get_or_insert(event.id);
                }
            }
            EventKind::IsrChanged { isr, leader_epoch, partition_epoch, .. } => {
                let Some(broker) = broker else { return true };
                let decision = self.new_decision(event.id, broker, *leader_epoch, *isr, *partition_epoch);
                self.store_decision(index, decision);
                let leader = self.partitions[index].replicas.iter_mut().find(|replica| replica.broker == broker);
                if let Some(Role::Leader { epoch, isr: leader_isr, pending }) = leader.map(|replica| &mut replica.role)
                    && epoch == leader_epoch
                {
                    (*leader_isr, *pending) = (*isr, None);
                }
            }
            _ => return false,
        }
        true
    }

    fn apply_to_replica(&mut self, event: &Event, index: usize, broker: i32) {
        match &event.kind {
            EventKind::LogLoaded { log_start, log_end, high_watermark, .. } => {
                self.load(event.id, index, broker, (*log_start, *log_end));
                let replica = self.partitions[index].replica_mut(broker);
                replica.hw = *high_watermark;
            }
            EventKind::BecameLeader { leader_epoch, log_end, isr, partition_epoch, .. } => {
                self.note_late_request(index, broker, *leader_epoch);
                self.ensure_loaded(event.id, index, broker, *log_end);
                self.become_leader(event, index, broker, (*leader_epoch, *isr));
                // If a controller dies before its write is confirmed, the decision first appears when a broker applies
                // it. The broker epochs of the ISR members are then unknown.
                let applied = Decision {
                    event: event.id,
                    leader: broker,
                    epoch: *leader_epoch,
                    isr: *isr,
                    partition_epoch: *partition_epoch,
                    members: [-1; BrokerList::CAPACITY],
                };
                self.store_decision(index, applied);
            }
            EventKind::BecameFollower { leader_epoch, log_end, .. } => {
                self.partitions[index].note_resignation(Some(broker), event.id);
                self.note_late_request(index, broker, *leader_epoch);
                self.ensure_loaded(event.id, index, broker, *log_end);
                let replica = self.partitions[index].replica_mut(broker);
                replica.hw_may_fall |= replica.role.epoch() != *leader_epoch;
                enter_epoch(replica, Role::Follower { epoch: *leader_epoch });
            }
            EventKind::Appended { base_offset, leading, .. } => {
                if *leading {
                    self.partitions[index].note_append_as_leader(broker, event.id);
                }
                self.ensure_loaded(event.id, index, broker, *base_offset);
                let batch = appended_batch(&event.kind).expect("the event is Appended");
                let replica = self.partitions[index].replica_mut(broker);
                replica.log.append(batch);
                replica.max_log_end = replica.max_log_end.max(replica.log.end);
            }
            EventKind::HighWatermarkMoved { to, leader_epoch, .. } => {
                let partition = &mut self.partitions[index];
                let catch_up_offset = partition.leader().map_or(*to, |leader| leader.hw.max(*to));
                let replica = partition.replica_mut(broker);
                (replica.hw, replica.hw_epoch, replica.hw_may_fall) = (*to, *leader_epoch, false);
                replica.lost_data &= replica.log.end < catch_up_offset;
            }
            EventKind::ReplicaStopped { .. } => {
                change_replica(self.partitions[index].replica_mut(broker), event.id, &event.kind);
            }
            // A late response to a leader whose replica was moved away must not recreate the replica.
            kind => {
                let replicas = &mut self.partitions[index].replicas;
                if let Some(replica) = replicas.iter_mut().find(|replica| replica.broker == broker) {
                    change_replica(replica, event.id, kind);
                }
            }
        }
    }

    fn new_decision(&self, event: EventId, leader: i32, epoch: i32, isr: BrokerList, partition_epoch: i32) -> Decision {
        let mut members = [-1; BrokerList::CAPACITY];
        for (slot, member) in members.iter_mut().zip(isr.iter()) {
            *slot = self.broker(member).map_or(-1, |node| node.broker_epoch);
        }
        Decision { event, leader, epoch, isr, partition_epoch, members }
    }

    /// Keeps the decision with the highest partition epoch (znode version). Writers may report their writes in any
    /// order.
    fn store_decision(&mut self, index: usize, decision: Decision) {
        let fold = &mut self.partitions[index];
        if fold.decided.is_none_or(|known| decision.partition_epoch > known.partition_epoch) {
            fold.decided = Some(decision);
            fold.new_disks_in_isr.retain(|broker| decision.isr.contains(*broker));
        }
    }

    /// Notes a role in `epoch` that is meant for a replica which no longer exists. ZooKeeper's controller resends a request
    /// on a new connection after a timeout, and the first copy may still arrive.
    fn note_late_request(&mut self, index: usize, broker: i32, epoch: i32) {
        let fold = &self.partitions[index];
        let Some(decided) = fold.decided.filter(|_| !self.is_kraft) else { return };
        let is_new = fold.replica(broker).is_none_or(|replica| replica.deleted);
        let is_for_removed =
            self.is_deleted(fold.partition) || (fold.was_moved_off(Some(broker)) && epoch < decided.epoch);
        let is_for_former_topic = fold.recreated.is_some() && epoch > decided.epoch;
        if (is_new && is_for_removed) || is_for_former_topic {
            self.partitions[index].late_replicas.push(broker);
        }
    }

    fn ensure_loaded(&mut self, event: EventId, index: usize, broker: i32, end: i64) {
        let replica = self.partitions[index].replica_mut(broker);
        if !replica.loaded {
            let start = replica.log.start.min(end);
            self.load(event, index, broker, (start, end));
        }
    }

    fn load(&mut self, event: EventId, index: usize, broker: i32, (start, end): (i64, i64)) {
        // An original's log is compared with its files when it is loaded, so that all its content is known.
        let is_verified = self.is_original;
        let replica = self.partitions[index].replica_mut(broker);
        let before = replica.log.end;
        if end < before {
            let cause = if replica.power_lost { LossCause::PowerLoss } else { LossCause::Restart };
            replica.losses.push(Loss { event, to: end, from: before, cause });
            replica.lost_data = true;
        }
        replica.log.load(start, end, replica.power_lost && !replica.deleted && !is_verified);
        (replica.loaded, replica.opened_at) = (true, end);
        replica.power_lost = false;
        replica.deleted = false;
        replica.hw = replica.hw.min(end);
        replica.hw_epoch = -1;
        replica.hw_may_fall = true;
    }

    fn become_leader(&mut self, event: &Event, index: usize, broker: i32, (epoch, isr): (i32, BrokerList)) {
        let partition = &mut self.partitions[index];
        // Followers take the high watermark of a new leader, which may be lower than theirs.
        partition.replicas.iter_mut().for_each(|replica| replica.hw_may_fall |= replica.broker != broker);
        partition.note_leader(broker, event.id);
        let unclean = partition.unclean.is_some();
        let replica = partition.replica_mut(broker);
        let is_repeated = replica.role.is_leader() && replica.role.epoch() == epoch;
        enter_epoch(replica, Role::Leader { epoch, isr, pending: None });
        let start = replica.log.end;
        let last_loss = replica.losses.iter().rev().find(|loss| matches!(loss.cause, LossCause::PowerLoss));
        if let Some(loss) = last_loss.map(|loss| loss.event)
            && partition.terms.iter().any(|term| (term.epoch, term.broker) == (epoch, broker) && term.event < loss)
        {
            partition.rewritten.get_or_insert(event.id);
        }
        if !is_repeated {
            partition.terms.push(Term { epoch, broker, event: event.id, at: event.at, start, unclean });
        }
    }
}

fn enter_epoch(replica: &mut Replica, role: Role) {
    if role.epoch() != replica.max_log_end_epoch {
        (replica.max_log_end, replica.max_log_end_epoch) = (replica.log.end, role.epoch());
    }
    replica.role = role;
}

/// Applies an event that concerns one replica only.
fn change_replica(replica: &mut Replica, event: EventId, kind: &EventKind) {
    match kind {
        EventKind::Truncated { to, .. } => {
            let from = replica.log.end;
            replica.losses.push(Loss { event, to: *to, from, cause: LossCause::Truncation });
            replica.log.truncate(*to);
            // A log that begins again beyond its end has its high watermark there (Kafka's `truncateFullyAndStartAt`).
            replica.hw = if *to > from { *to } else { replica.hw.min(*to) };
            replica.hw_may_fall = true;
            replica.max_log_end = *to;
        }
        EventKind::LogStartMoved { to, .. } => replica.log.start = *to,
        EventKind::Flushed { to, .. } => replica.log.flush(*to),
        EventKind::IsrProposed { isr, leader_epoch, .. } => {
            if let Role::Leader { epoch, pending, .. } = &mut replica.role
                && epoch == leader_epoch
            {
                *pending = Some(*isr);
            }
        }
        EventKind::IsrRefused { .. } => {
            if let Role::Leader { pending, .. } = &mut replica.role {
                *pending = None;
            }
        }
        EventKind::ReplicaStopped { deleted, .. } => {
            replica.role = Role::None;
            if *deleted {
                let from = replica.log.end;
                replica.losses.push(Loss { event, to: 0, from, cause: LossCause::Truncation });
                *replica = Replica { losses: std::mem::take(&mut replica.losses), ..Replica::new(replica.broker) };
                replica.deleted = true;
            }
        }
        _ => {}
    }
}
