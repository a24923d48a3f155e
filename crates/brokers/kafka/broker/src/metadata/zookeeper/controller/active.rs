//! Handles events on the active controller: reads ZooKeeper, decides, stores the result and sends it to the brokers.

use std::rc::Rc;
use std::time::Duration;

use futures_util::future::join_all;
use sorted::{Map, Set};
use trace::{EventId, Name, Partition};
use wire::kafka::ErrorCode;

use super::channels::ControllerChannelManager;
use super::event::AlteredIsr;
use super::requests::RequestBatch;
use super::store::{ControllerStore, ResignReason, WriteResult};
use crate::Flaw;
use crate::metadata::controller_context::{ControllerContext, ElectionTrigger, Topic};
use crate::metadata::election::{self, LeaderAndIsr, RequestedIsr};
use crate::metadata::reassignment::Placement;
use crate::metadata::zookeeper::shared::ZooKeeper;
use crate::metadata::zookeeper::znodes::{self, Content, IsrChangeNotification};

/// The state that exists only while this broker is the controller.
pub(super) struct ActiveController {
    pub(super) zookeeper: Rc<ZooKeeper>,
    pub(super) store: ControllerStore,
    pub(super) context: ControllerContext,
    channels: ControllerChannelManager,
}

impl ActiveController {
    /// A newly elected controller that has loaded nothing yet.
    pub(super) fn new(zookeeper: &Rc<ZooKeeper>, epoch: i32, epoch_version: i32) -> ActiveController {
        ActiveController {
            store: ControllerStore::new(zookeeper.clone(), epoch_version),
            context: ControllerContext { epoch, ..ControllerContext::default() },
            channels: ControllerChannelManager::new(zookeeper.clone()),
            zookeeper: zookeeper.clone(),
        }
    }

    /// The controller epoch.
    pub(super) fn epoch(&self) -> i32 {
        self.context.epoch
    }

    /// Loads the state from ZooKeeper, runs the elections that are due, and sends the result to all brokers.
    pub(super) async fn on_failover(&mut self, cause: EventId) -> Result<(), ResignReason> {
        // Pending ISR notifications can be deleted unread, because all partition states are read below.
        let (old_notifications, _) = self.store.children(cause, znodes::ISR_CHANGES).await?;
        self.context.brokers = self.store.brokers(cause).await?;
        for (id, live) in &self.context.brokers {
            self.channels.add(*id, live);
        }
        let mut first = RequestBatch::default();
        first.add_update_metadata(&self.context, []);
        self.send(first, cause);
        let (topics, _) = self.store.children(cause, znodes::TOPICS).await?;
        self.load_topics(&topics, cause).await?;
        self.emit_untraced(cause);
        let mut batch = RequestBatch::default();
        // As in Kafka, a new controller first removes dead brokers, leaders included, from the ISRs, and then elects in
        // the next leader epoch.
        self.remove_dead_members(&mut batch, cause).await?;
        self.reconcile(&mut batch, cause).await?;
        for partition in self.context.leadership.keys() {
            batch.add_leader_and_isr(&self.context, *partition, false);
        }
        self.complete_reassignments(&mut batch, cause).await?;
        self.send(batch, cause);
        for name in old_notifications {
            self.store.delete(cause, &format!("{}/{name}", znodes::ISR_CHANGES)).await?;
        }
        // A broker with only one log directory exits when it fails, and sends no notification.
        if self.zookeeper.applier.partitions.directories.has_multiple() {
            self.on_directories_failed(cause).await?;
        }
        self.on_deletions_changed(cause).await
    }

    pub(super) fn send(&self, batch: RequestBatch, cause: EventId) {
        for (broker, request) in batch.build(&self.context, self.zookeeper.local.id) {
            self.channels.send(broker, request, cause);
        }
    }

    /// Loads topics' assignments, settings and partition states.
    async fn load_topics(&mut self, topics: &[String], cause: EventId) -> Result<(), ResignReason> {
        let reads = join_all(topics.iter().map(|topic| self.store.assignment(cause, topic))).await;
        let mut partitions = Vec::new();
        for (name, read) in topics.iter().zip(reads) {
            let Some(assignment) = read? else { continue };
            self.zookeeper.load_topic_settings(name, cause).await;
            let unclean = self.zookeeper.view.topic_settings(name).unclean_leader_election_enable;
            let name = Name::new(name);
            partitions.extend(assignment.partitions.keys().map(|index| Partition { topic: name, index: *index }));
            let topic = Topic { id: assignment.topic_id, placements: assignment.placements(), unclean };
            self.context.topics.insert(name, topic);
        }
        self.refresh(&partitions, cause).await
    }

    /// Rereads the partitions' states from ZooKeeper.
    pub(super) async fn refresh(&mut self, partitions: &[Partition], cause: EventId) -> Result<(), ResignReason> {
        let stored = self.store.leaderships(cause, partitions).await?;
        for (partition, stored) in partitions.iter().zip(stored) {
            if let Some((leadership, _)) = stored {
                self.cache_state(*partition, leadership)?;
            }
        }
        Ok(())
    }

    fn cache_state(&mut self, partition: Partition, stored: LeaderAndIsr) -> Result<(), ResignReason> {
        if stored.controller_epoch > self.context.epoch {
            return Err(ResignReason::ControllerMoved);
        }
        self.context.leadership.insert(partition, stored);
        Ok(())
    }

    /// Initializes new partitions, elects leaders for offline ones and removes dead brokers from ISRs. Adds the
    /// requests to `batch`.
    pub(super) async fn reconcile(&mut self, batch: &mut RequestBatch, cause: EventId) -> Result<(), ResignReason> {
        self.initialize_new_partitions(batch, cause).await?;
        self.decide(ElectionTrigger::OfflineLeaders, batch, cause).await?;
        self.remove_dead_members(batch, cause).await
    }

    async fn remove_dead_members(&mut self, batch: &mut RequestBatch, cause: EventId) -> Result<(), ResignReason> {
        // Each round removes one member per ISR, so the maximum replica count bounds the rounds.
        for _ in 0..trace::BrokerList::CAPACITY {
            if self.context.affected_partitions(ElectionTrigger::OfflineIsrMembers).is_empty() {
                break;
            }
            self.decide(ElectionTrigger::OfflineIsrMembers, batch, cause).await?;
        }
        Ok(())
    }

    async fn initialize_new_partitions(
        &mut self,
        batch: &mut RequestBatch,
        cause: EventId,
    ) -> Result<(), ResignReason> {
        let mut first = Vec::new();
        for partition in self.context.new_partitions() {
            let Some(leadership) = self.context.initial_leader_and_isr(partition) else { continue };
            first.push((partition, leadership));
        }
        let store = &self.store;
        let writes = join_all(first.iter().map(|(partition, it)| store.create(cause, *partition, it))).await;
        for ((partition, leadership), write) in first.into_iter().zip(writes) {
            match write? {
                WriteResult::Stored(version, stored) => {
                    let created = self.emit_created(partition, stored);
                    self.record_decision(partition, leadership, version, false, created);
                    batch.add_leader_and_isr(&self.context, partition, true);
                }
                WriteResult::Conflict => self.refresh(&[partition], cause).await?,
            }
        }
        Ok(())
    }

    pub(super) fn record_decision(
        &mut self,
        partition: Partition,
        next: LeaderAndIsr,
        version: i32,
        unclean: bool,
        cause: EventId,
    ) {
        let stored = LeaderAndIsr { partition_epoch: version, ..next };
        self.emit_decision(partition, &stored, unclean, cause);
        self.context.leadership.insert(partition, stored);
    }

    /// Decides for all partitions that `trigger` affects.
    async fn decide(
        &mut self,
        trigger: ElectionTrigger,
        batch: &mut RequestBatch,
        cause: EventId,
    ) -> Result<(), ResignReason> {
        self.decide_for(self.context.affected_partitions(trigger), trigger, batch, cause).await
    }

    /// Rereads the partitions' states, because leaders also change ISRs, then decides, stores and adds the requests to
    /// `batch`. Retries after a conflict.
    pub(super) async fn decide_for(
        &mut self,
        partitions: Vec<Partition>,
        trigger: ElectionTrigger,
        batch: &mut RequestBatch,
        cause: EventId,
    ) -> Result<(), ResignReason> {
        let mut undecided = partitions;
        while !undecided.is_empty() {
            self.refresh(&undecided, cause).await?;
            let decisions = self.context.decide(trigger, &undecided);
            undecided.clear();
            if !decisions.is_empty() {
                // The state may change between the read and the write.
                let host = &self.zookeeper.local.host;
                host.buggify_delay("broker/controller-writes-late", Duration::from_secs(1), cause).await;
            }
            let store = &self.store;
            let writes =
                join_all(decisions.iter().map(|(partition, it)| store.write(cause, *partition, &it.next))).await;
            for ((partition, decision), write) in decisions.into_iter().zip(writes) {
                match write? {
                    WriteResult::Stored(version, stored) => {
                        self.record_decision(partition, decision.next, version, decision.unclean, stored);
                        batch.add_leader_and_isr(&self.context, partition, false);
                    }
                    WriteResult::Conflict => undecided.push(partition),
                }
            }
        }
        Ok(())
    }

    pub(super) async fn on_brokers_changed(&mut self, cause: EventId) -> Result<(), ResignReason> {
        let found = self.store.brokers(cause).await?;
        let changes = self.context.broker_changes(&found);
        let mut batch = RequestBatch::default();
        // A bounced broker is handled as a failure followed by a startup.
        let removed: Set<i32> = changes.left.iter().chain(&changes.bounced).copied().collect();
        let started: Set<i32> = changes.joined.iter().chain(&changes.bounced).copied().collect();
        if !removed.is_empty() {
            for id in &removed {
                self.context.brokers.remove(id);
                self.context.stopping.remove(id);
                self.context.lost.retain(|(broker, _)| broker != id);
                self.channels.remove(*id);
            }
            batch.add_update_metadata(&self.context, []);
            if !self.zookeeper.local.settings.uses_alter_partition() {
                // A leader reports a change of its ISR only seconds later. Kafka's `removeReplicasFromIsr` reads the stored one too.
                let was_on_removed = |it: &Partition| self.context.replicas(*it).iter().any(|id| removed.contains(id));
                let partitions: Vec<Partition> =
                    self.context.leadership.keys().copied().filter(was_on_removed).collect();
                self.refresh(&partitions, cause).await?;
            }
            self.reconcile(&mut batch, cause).await?;
        }
        for id in &started {
            let live = found[id].clone();
            self.channels.add(*id, &live);
            self.context.brokers.insert(*id, live);
        }
        if !started.is_empty() {
            if !self.zookeeper.local.flaws.is_on(Flaw::OfflineNotElectedOnReturn) {
                self.reconcile(&mut batch, cause).await?;
            }
            batch.add_update_metadata(&self.context, []);
            for id in &started {
                self.add_startup_requests(*id, &mut batch);
            }
        }
        self.send(batch, cause);
        Ok(())
    }

    /// Sends a newly started broker all metadata, its partitions' states and its pending deletions.
    fn add_startup_requests(&self, id: i32, batch: &mut RequestBatch) {
        batch.add_update_metadata_for(id, self.context.leadership.keys().copied());
        for partition in self.context.leadership.keys() {
            if self.context.replicas(*partition).contains(&id) && !self.context.deleting.contains(&partition.topic) {
                batch.add_leader_and_isr_for(id, *partition);
            }
        }
        for partition in self.context.pending_deletions_on(id) {
            batch.add_stop_replica(id, partition, true);
        }
    }

    pub(super) async fn on_topics_changed(&mut self, cause: EventId) -> Result<(), ResignReason> {
        let (found, cause) = self.store.children(cause, znodes::TOPICS).await?;
        let removed: Vec<Name> =
            self.context.topics.keys().copied().filter(|topic| !found.iter().any(|it| it == topic.as_str())).collect();
        for topic in removed {
            self.context.remove_topic(topic);
        }
        let new: Vec<String> =
            found.into_iter().filter(|topic| !self.context.topics.contains_key(&Name::new(topic))).collect();
        self.load_topics(&new, cause).await?;
        let mut batch = RequestBatch::default();
        self.initialize_new_partitions(&mut batch, cause).await?;
        self.send(batch, cause);
        Ok(())
    }

    pub(super) async fn on_isrs_changed(&mut self, cause: EventId) -> Result<(), ResignReason> {
        let (names, cause) = self.store.children(cause, znodes::ISR_CHANGES).await?;
        let paths: Vec<String> = names.iter().map(|name| format!("{}/{name}", znodes::ISR_CHANGES)).collect();
        let mut partitions = Set::new();
        for read in join_all(paths.iter().map(|path| self.store.get(cause, path))).await {
            let Some(notification) = read?.and_then(|(data, _, _)| IsrChangeNotification::decode(&data)) else {
                continue;
            };
            for it in notification.partitions {
                partitions.insert(Partition { topic: Name::new(&it.topic), index: it.partition });
            }
        }
        let known: Vec<Partition> =
            partitions.into_iter().filter(|partition| !self.context.replicas(*partition).is_empty()).collect();
        self.refresh(&known, cause).await?;
        let mut batch = RequestBatch::default();
        batch.add_update_metadata(&self.context, known);
        self.complete_reassignments(&mut batch, cause).await?;
        self.send(batch, cause);
        for path in paths {
            self.store.delete(cause, &path).await?;
        }
        Ok(())
    }

    /// Stores a topic's new partitions and elects their leaders. Kafka's controller learns of them through a watch on
    /// the topic's znode. This one writes the znode itself, so it needs no watch per topic and has no other writer.
    pub(super) async fn add_partitions(
        &mut self,
        topic: Name,
        added: Map<i32, Vec<i32>>,
        cause: EventId,
    ) -> Result<Result<EventId, ErrorCode>, ResignReason> {
        let known = self.context.topics.get(&topic).filter(|_| !self.context.deleting.contains(&topic));
        let Some(known) = known else { return Ok(Err(ErrorCode::UnknownTopicOrPartition)) };
        let next = known.placements.len() as i32;
        if !added.keys().copied().eq(next..next + added.len() as i32) {
            return Ok(Err(ErrorCode::InvalidPartitions));
        }
        let Some(stored) = self.store.add_partitions(cause, topic.as_str(), &added).await? else {
            return Ok(Err(ErrorCode::UnknownTopicOrPartition));
        };
        if let Some(known) = self.context.topics.get_mut(&topic) {
            known.placements.extend(added.into_iter().map(|(index, replicas)| (index, Placement::new(replicas))));
        }
        let mut batch = RequestBatch::default();
        self.initialize_new_partitions(&mut batch, stored).await?;
        self.send(batch, stored);
        Ok(Ok(stored))
    }

    /// Elects leaders for a topic's offline partitions if unclean elections were just enabled.
    pub(super) async fn on_settings_changed(&mut self, topic: Name, cause: EventId) -> Result<(), ResignReason> {
        let unclean = self.zookeeper.view.topic_settings(topic.as_str()).unclean_leader_election_enable;
        let Some(known) = self.context.topics.get_mut(&topic) else { return Ok(()) };
        let newly_enabled = unclean && !known.unclean;
        known.unclean = unclean;
        if !newly_enabled {
            return Ok(());
        }
        let mut offline = self.context.affected_partitions(ElectionTrigger::OfflineLeaders);
        offline.retain(|partition| partition.topic == topic);
        let mut batch = RequestBatch::default();
        self.decide_for(offline, ElectionTrigger::OfflineLeaders, &mut batch, cause).await?;
        self.send(batch, cause);
        Ok(())
    }

    /// Handles AlterPartition: stores each requested ISR that is based on the partition's current state.
    pub(super) async fn alter_isrs(
        &mut self,
        broker: i32,
        broker_epoch: i64,
        requested: &[RequestedIsr],
        cause: EventId,
    ) -> Result<Result<Vec<AlteredIsr>, ErrorCode>, ResignReason> {
        if self.context.brokers.get(&broker).is_none_or(|live| live.epoch != broker_epoch) {
            return Ok(Err(ErrorCode::StaleBrokerEpoch));
        }
        let (mut results, mut changed) = (Vec::new(), Vec::new());
        for requested in requested {
            let Some(partition) = self.context.find_partition(requested.topic, requested.index) else {
                results.push(Err(ErrorCode::UnknownTopicId));
                continue;
            };
            let current = self.context.leadership[&partition].clone();
            results.push(match election::alter_isr(broker, requested, &current, |id| self.context.is_live(id)) {
                Err(error) => Err(error),
                Ok(None) => Ok(current),
                Ok(Some(next)) => match self.store.write(cause, partition, &next).await? {
                    WriteResult::Stored(version, _) => {
                        let next = LeaderAndIsr { partition_epoch: version, ..next };
                        self.context.leadership.insert(partition, next.clone());
                        changed.push(partition);
                        Ok(next)
                    }
                    WriteResult::Conflict => {
                        self.refresh(&[partition], cause).await?;
                        Err(ErrorCode::InvalidUpdateVersion)
                    }
                },
            });
        }
        let mut batch = RequestBatch::default();
        if !changed.is_empty() {
            batch.add_update_metadata(&self.context, changed);
            self.complete_reassignments(&mut batch, cause).await?;
        }
        self.send(batch, cause);
        Ok(Ok(results))
    }

    pub(super) async fn rebalance(&mut self, cause: EventId) -> Result<(), ResignReason> {
        let trigger = ElectionTrigger::Imbalance(self.zookeeper.local.settings.leader_imbalance_per_broker_percentage);
        let mut batch = RequestBatch::default();
        self.decide(trigger, &mut batch, cause).await?;
        self.send(batch, cause);
        Ok(())
    }

    /// Moves leaderships off a broker that is shutting down. Returns the partitions for which no other leader was
    /// found.
    pub(super) async fn controlled_shutdown(
        &mut self,
        broker: i32,
        broker_epoch: i64,
        cause: EventId,
    ) -> Result<Result<Vec<Partition>, ErrorCode>, ResignReason> {
        match self.context.brokers.get(&broker) {
            None => return Ok(Err(ErrorCode::BrokerNotAvailable)),
            Some(live) if broker_epoch < live.epoch => return Ok(Err(ErrorCode::StaleBrokerEpoch)),
            Some(_) => {}
        }
        self.context.stopping.insert(broker);
        let partitions = self.context.affected_partitions(ElectionTrigger::ControlledShutdown(broker));
        // Stops the followers before removing them from the ISR. Otherwise their next fetch would add them back, and
        // they would stay in the ISR after the shutdown.
        let mut stop_replica_batch = RequestBatch::default();
        for partition in partitions.iter().filter(|it| !self.context.is_leader(broker, **it)) {
            stop_replica_batch.add_stop_replica(broker, *partition, false);
        }
        self.send(stop_replica_batch, cause);
        let mut batch = RequestBatch::default();
        self.decide_for(partitions.clone(), ElectionTrigger::ControlledShutdown(broker), &mut batch, cause).await?;
        self.send(batch, cause);
        Ok(Ok(partitions.into_iter().filter(|it| self.context.is_leader(broker, *it)).collect()))
    }
}
