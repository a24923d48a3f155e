//! What the controller does while this broker is it: it reads what is stored, lets the image decide, stores that and sends it.

use std::rc::Rc;
use std::time::Duration;

use sorted::{Map, Set};
use trace::{EventId, EventKind, Name, Partition};
use wire::kafka::ErrorCode;

use super::channels::Channels;
use super::event::AlteredIsr;
use super::requests::Batch;
use super::store::{Lost, Store, Write};
use crate::Flaw;
use crate::metadata::election::{self, LeaderAndIsr, WantedIsr};
use crate::metadata::image::{Image, Occasion, Topic};
use crate::metadata::reassignment::Placement;
use crate::metadata::zookeeper::shared::ZooKeeper;
use crate::metadata::zookeeper::znodes::{self, Content, IsrChangeNotification};
use crate::util::{broker_list, join_all};

/// The controller, while this broker is it.
pub(super) struct Active {
    pub(super) zookeeper: Rc<ZooKeeper>,
    pub(super) store: Store,
    pub(super) image: Image,
    channels: Channels,
}

impl Active {
    /// Takes over: nothing is loaded yet.
    pub(super) fn new(zookeeper: &Rc<ZooKeeper>, epoch: i32, epoch_version: i32) -> Active {
        Active {
            store: Store::new(zookeeper.clone(), epoch_version),
            image: Image { epoch, ..Image::default() },
            channels: Channels::new(zookeeper.clone()),
            zookeeper: zookeeper.clone(),
        }
    }

    /// The controller epoch.
    pub(super) fn epoch(&self) -> i32 {
        self.image.epoch
    }

    /// Loads what is stored, brings it up to date, and sends it to all brokers.
    pub(super) async fn take_over(&mut self, cause: EventId) -> Result<(), Lost> {
        // What old notifications say is read with the states.
        let (old, _) = self.store.children(cause, znodes::ISR_CHANGES).await?;
        self.image.brokers = self.store.brokers(cause).await?;
        for (id, live) in &self.image.brokers {
            self.channels.add(*id, live);
        }
        let mut first = Batch::default();
        first.metadata(&self.image, []);
        self.send(first, cause);
        let (topics, _) = self.store.children(cause, znodes::TOPICS).await?;
        self.load_topics(&topics, cause).await?;
        let mut batch = Batch::default();
        // As in Kafka, a new controller first takes the dead out of the ISRs, their leaderships too, and elects with the next epoch.
        self.remove_dead_members(&mut batch, cause).await?;
        self.settle(&mut batch, cause).await?;
        for partition in self.image.leadership.keys() {
            batch.leadership(&self.image, *partition, false);
        }
        self.end_moves(&mut batch, cause).await?;
        self.send(batch, cause);
        for name in old {
            self.store.delete(cause, &format!("{}/{name}", znodes::ISR_CHANGES)).await?;
        }
        // The others have no second directory to go on with.
        if self.zookeeper.applier.partitions.directories.has_multiple() {
            self.directories_failed(cause).await?;
        }
        self.deletions_changed(cause).await
    }

    pub(super) fn send(&self, batch: Batch, cause: EventId) {
        for (broker, request) in batch.build(&self.image, self.zookeeper.local.id) {
            self.channels.send(broker, request, cause);
        }
    }

    /// Learns topics' assignments, settings and stored leaderships.
    async fn load_topics(&mut self, topics: &[String], cause: EventId) -> Result<(), Lost> {
        let reads = join_all(topics.iter().map(|topic| self.store.assignment(cause, topic))).await;
        let mut partitions = Vec::new();
        for (name, read) in topics.iter().zip(reads) {
            let Some(assignment) = read? else { continue };
            self.zookeeper.load_topic_settings(name, cause).await;
            let unclean = self.zookeeper.view.topic_settings(name).unclean_leader_election_enable;
            let name = Name::new(name);
            partitions.extend(assignment.partitions.keys().map(|index| Partition { topic: name, index: *index }));
            let topic = Topic { id: assignment.topic_id, placements: assignment.placements(), unclean };
            self.image.topics.insert(name, topic);
        }
        self.refresh(&partitions, cause).await
    }

    /// Reads stored leaderships again.
    pub(super) async fn refresh(&mut self, partitions: &[Partition], cause: EventId) -> Result<(), Lost> {
        let stored = self.store.leaderships(cause, partitions).await?;
        for (partition, stored) in partitions.iter().zip(stored) {
            if let Some((leadership, _)) = stored {
                self.remember(*partition, leadership)?;
            }
        }
        Ok(())
    }

    fn remember(&mut self, partition: Partition, stored: LeaderAndIsr) -> Result<(), Lost> {
        if stored.controller_epoch > self.image.epoch {
            return Err(Lost::Moved);
        }
        self.image.leadership.insert(partition, stored);
        Ok(())
    }

    /// Creates what is new, elects for what is offline, puts the dead out of ISRs; gathers who must be told.
    pub(super) async fn settle(&mut self, batch: &mut Batch, cause: EventId) -> Result<(), Lost> {
        self.create(batch, cause).await?;
        self.decide(Occasion::DeadLeaders, batch, cause).await?;
        self.remove_dead_members(batch, cause).await
    }

    async fn remove_dead_members(&mut self, batch: &mut Batch, cause: EventId) -> Result<(), Lost> {
        // One dead member at a time; an ISR has at most as many as there are replicas.
        for _ in 0..trace::BrokerList::CAPACITY {
            if self.image.concerned(Occasion::DeadMembers).is_empty() {
                break;
            }
            self.decide(Occasion::DeadMembers, batch, cause).await?;
        }
        Ok(())
    }

    async fn create(&mut self, batch: &mut Batch, cause: EventId) -> Result<(), Lost> {
        let mut first = Vec::new();
        for partition in self.image.new_partitions() {
            let Some(leadership) = self.image.initial(partition) else { continue };
            first.push((partition, leadership));
        }
        let store = &self.store;
        let writes = join_all(first.iter().map(|(partition, it)| store.create(cause, *partition, it))).await;
        for ((partition, leadership), write) in first.into_iter().zip(writes) {
            match write? {
                Write::Stored(version, stored) => {
                    let replicas = broker_list(self.image.replicas(partition));
                    let created =
                        self.zookeeper.local.host.emit(stored, EventKind::PartitionCreated { partition, replicas });
                    self.decided(partition, leadership, version, false, created);
                    batch.leadership(&self.image, partition, true);
                }
                Write::Conflict => self.refresh(&[partition], cause).await?,
            }
        }
        Ok(())
    }

    pub(super) fn decided(
        &mut self,
        partition: Partition,
        next: LeaderAndIsr,
        version: i32,
        unclean: bool,
        cause: EventId,
    ) {
        let decided = EventKind::LeadershipDecided {
            partition,
            leader: next.leader,
            leader_epoch: next.leader_epoch,
            isr: broker_list(&next.isr),
            partition_epoch: version,
            controller_epoch: next.controller_epoch,
            unclean,
        };
        self.zookeeper.local.host.emit(cause, decided);
        self.image.leadership.insert(partition, LeaderAndIsr { partition_epoch: version, ..next });
    }

    /// Decides for all partitions that an occasion concerns.
    async fn decide(&mut self, occasion: Occasion, batch: &mut Batch, cause: EventId) -> Result<(), Lost> {
        self.decide_for(self.image.concerned(occasion), occasion, batch, cause).await
    }

    /// Decides for partitions by what is stored *now* (leaders change ISRs meanwhile), stores, and gathers who must be
    /// told. After a conflict it decides again.
    pub(super) async fn decide_for(
        &mut self,
        partitions: Vec<Partition>,
        occasion: Occasion,
        batch: &mut Batch,
        cause: EventId,
    ) -> Result<(), Lost> {
        let mut undecided = partitions;
        while !undecided.is_empty() {
            self.refresh(&undecided, cause).await?;
            let decisions = self.image.step(occasion, &undecided);
            undecided.clear();
            if !decisions.is_empty() {
                // What was read may be overtaken before it is written.
                let host = &self.zookeeper.local.host;
                host.buggify_delay("broker/controller-writes-late", Duration::from_secs(1), cause).await;
            }
            let store = &self.store;
            let writes =
                join_all(decisions.iter().map(|(partition, it)| store.write(cause, *partition, &it.next))).await;
            for ((partition, decision), write) in decisions.into_iter().zip(writes) {
                match write? {
                    Write::Stored(version, stored) => {
                        self.decided(partition, decision.next, version, decision.unclean, stored);
                        batch.leadership(&self.image, partition, false);
                    }
                    Write::Conflict => undecided.push(partition),
                }
            }
        }
        Ok(())
    }

    pub(super) async fn brokers_changed(&mut self, cause: EventId) -> Result<(), Lost> {
        let found = self.store.brokers(cause).await?;
        let changes = self.image.changes(&found);
        let mut batch = Batch::default();
        // A broker that is registered again died in between: first that, then the return.
        let gone: Set<i32> = changes.left.iter().chain(&changes.bounced).copied().collect();
        let come: Set<i32> = changes.joined.iter().chain(&changes.bounced).copied().collect();
        if !gone.is_empty() {
            for id in &gone {
                self.image.brokers.remove(id);
                self.image.stopping.remove(id);
                self.image.lost.retain(|(broker, _)| broker != id);
                self.channels.remove(*id);
            }
            batch.metadata(&self.image, []);
            self.settle(&mut batch, cause).await?;
        }
        for id in &come {
            let live = found[id].clone();
            self.channels.add(*id, &live);
            self.image.brokers.insert(*id, live);
        }
        if !come.is_empty() {
            if !self.zookeeper.local.flaws.has(Flaw::OfflineNotElectedOnReturn) {
                self.settle(&mut batch, cause).await?;
            }
            batch.metadata(&self.image, []);
            for id in &come {
                self.introduce(*id, &mut batch);
            }
        }
        self.send(batch, cause);
        Ok(())
    }

    /// Tells a broker that has come all it needs to know.
    fn introduce(&self, id: i32, batch: &mut Batch) {
        batch.metadata_to(id, self.image.leadership.keys().copied());
        for partition in self.image.leadership.keys() {
            if self.image.replicas(*partition).contains(&id) && !self.image.deleting.contains(&partition.topic) {
                batch.leadership_to(id, *partition);
            }
        }
        for partition in self.image.undeleted_on(id) {
            batch.stop(id, partition, true);
        }
    }

    pub(super) async fn topics_changed(&mut self, cause: EventId) -> Result<(), Lost> {
        let (found, cause) = self.store.children(cause, znodes::TOPICS).await?;
        let gone: Vec<Name> =
            self.image.topics.keys().copied().filter(|topic| !found.iter().any(|it| it == topic.as_str())).collect();
        for topic in gone {
            self.image.forget(topic);
        }
        let new: Vec<String> =
            found.into_iter().filter(|topic| !self.image.topics.contains_key(&Name::new(topic))).collect();
        self.load_topics(&new, cause).await?;
        let mut batch = Batch::default();
        self.create(&mut batch, cause).await?;
        self.send(batch, cause);
        Ok(())
    }

    pub(super) async fn isrs_changed(&mut self, cause: EventId) -> Result<(), Lost> {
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
            partitions.into_iter().filter(|partition| !self.image.replicas(*partition).is_empty()).collect();
        self.refresh(&known, cause).await?;
        let mut batch = Batch::default();
        batch.metadata(&self.image, known);
        self.end_moves(&mut batch, cause).await?;
        self.send(batch, cause);
        for path in paths {
            self.store.delete(cause, &path).await?;
        }
        Ok(())
    }

    /// Stores a topic's new partitions and elects their leaders. Kafka's controller hears of them from a watch on the
    /// topic's node; ours writes it itself, so that no other writer and no watch on every topic is needed.
    pub(super) async fn add_partitions(
        &mut self,
        topic: Name,
        added: Map<i32, Vec<i32>>,
        cause: EventId,
    ) -> Result<Result<EventId, ErrorCode>, Lost> {
        let known = self.image.topics.get(&topic).filter(|_| !self.image.deleting.contains(&topic));
        let Some(known) = known else { return Ok(Err(ErrorCode::UnknownTopicOrPartition)) };
        let next = known.placements.len() as i32;
        if !added.keys().copied().eq(next..next + added.len() as i32) {
            return Ok(Err(ErrorCode::InvalidPartitions));
        }
        let Some(stored) = self.store.add_partitions(cause, topic.as_str(), &added).await? else {
            return Ok(Err(ErrorCode::UnknownTopicOrPartition));
        };
        if let Some(known) = self.image.topics.get_mut(&topic) {
            known.placements.extend(added.into_iter().map(|(index, replicas)| (index, Placement::new(replicas))));
        }
        let mut batch = Batch::default();
        self.create(&mut batch, stored).await?;
        self.send(batch, stored);
        Ok(Ok(stored))
    }

    /// A topic that allows unclean elections now may get the leaders it lacks.
    pub(super) async fn settings_changed(&mut self, topic: Name, cause: EventId) -> Result<(), Lost> {
        let unclean = self.zookeeper.view.topic_settings(topic.as_str()).unclean_leader_election_enable;
        let Some(known) = self.image.topics.get_mut(&topic) else { return Ok(()) };
        let newly = unclean && !known.unclean;
        known.unclean = unclean;
        if !newly {
            return Ok(());
        }
        let mut offline = self.image.concerned(Occasion::DeadLeaders);
        offline.retain(|partition| partition.topic == topic);
        let mut batch = Batch::default();
        self.decide_for(offline, Occasion::DeadLeaders, &mut batch, cause).await?;
        self.send(batch, cause);
        Ok(())
    }

    /// Stores the ISRs that a leader wants, as far as it knows the state that they replace.
    pub(super) async fn alter_isrs(
        &mut self,
        broker: i32,
        broker_epoch: i64,
        wanted: &[WantedIsr],
        cause: EventId,
    ) -> Result<Result<Vec<AlteredIsr>, ErrorCode>, Lost> {
        if self.image.brokers.get(&broker).is_none_or(|live| live.epoch != broker_epoch) {
            return Ok(Err(ErrorCode::StaleBrokerEpoch));
        }
        let (mut answers, mut changed) = (Vec::new(), Vec::new());
        for wanted in wanted {
            let Some(partition) = self.image.find(wanted.topic, wanted.index) else {
                answers.push(Err(ErrorCode::UnknownTopicId));
                continue;
            };
            let current = self.image.leadership[&partition].clone();
            answers.push(match election::altered(broker, wanted, &current, |id| self.image.live(id)) {
                Err(error) => Err(error),
                Ok(None) => Ok(current),
                Ok(Some(next)) => match self.store.write(cause, partition, &next).await? {
                    Write::Stored(version, _) => {
                        let next = LeaderAndIsr { partition_epoch: version, ..next };
                        self.image.leadership.insert(partition, next.clone());
                        changed.push(partition);
                        Ok(next)
                    }
                    Write::Conflict => {
                        self.refresh(&[partition], cause).await?;
                        Err(ErrorCode::InvalidUpdateVersion)
                    }
                },
            });
        }
        let mut batch = Batch::default();
        if !changed.is_empty() {
            batch.metadata(&self.image, changed);
            self.end_moves(&mut batch, cause).await?;
        }
        self.send(batch, cause);
        Ok(Ok(answers))
    }

    pub(super) async fn rebalance(&mut self, cause: EventId) -> Result<(), Lost> {
        let drift = Occasion::Drift(self.zookeeper.local.settings.leader_imbalance_per_broker_percentage);
        let mut batch = Batch::default();
        self.decide(drift, &mut batch, cause).await?;
        self.send(batch, cause);
        Ok(())
    }

    /// Moves leaderships off a broker about to stop. Returns those it keeps for want of an heir.
    pub(super) async fn relieve(
        &mut self,
        broker: i32,
        broker_epoch: i64,
        cause: EventId,
    ) -> Result<Result<Vec<Partition>, ErrorCode>, Lost> {
        match self.image.brokers.get(&broker) {
            None => return Ok(Err(ErrorCode::BrokerNotAvailable)),
            Some(live) if broker_epoch < live.epoch => return Ok(Err(ErrorCode::StaleBrokerEpoch)),
            Some(_) => {}
        }
        self.image.stopping.insert(broker);
        let partitions = self.image.concerned(Occasion::Stopping(broker));
        // It stops to follow before it leaves the ISR: else its next fetch would bring it back in, and there it would stay after its end.
        let mut stops = Batch::default();
        for partition in partitions.iter().filter(|it| !self.image.leads(broker, **it)) {
            stops.stop(broker, *partition, false);
        }
        self.send(stops, cause);
        let mut batch = Batch::default();
        self.decide_for(partitions.clone(), Occasion::Stopping(broker), &mut batch, cause).await?;
        self.send(batch, cause);
        Ok(Ok(partitions.into_iter().filter(|it| self.image.leads(broker, *it)).collect()))
    }
}
