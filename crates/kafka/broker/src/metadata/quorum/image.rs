//! The cluster that the metadata log describes, up to some offset.

use host::Address;
use sorted::{Map, Set};
use trace::{Name, Partition};
use uuid::Uuid;
use wire::metadata::{LOST, MetadataRecord, PartitionChange, RegisterBroker, UNASSIGNED};

use crate::metadata::quotas::{self, Entity, Quotas};
use crate::metadata::reassignment::Placement;
use crate::metadata::store::{Own, Owner};

/// Stands for no leader.
pub const NO_LEADER: i32 = -1;

/// A broker's registration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Registration {
    /// The process that registered.
    pub incarnation: Uuid,
    /// Its broker epoch.
    pub epoch: i64,
    /// Where it is reached.
    pub address: Address,
    /// Its rack.
    pub rack: Option<String>,
    /// Whether it may lead nothing and be in no ISR.
    pub fenced: bool,
    /// Whether it has begun a controlled shutdown.
    pub stopping: bool,
}

/// A partition as it is stored.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Stored {
    /// Its replicas.
    pub placement: Placement,
    /// The in-sync replicas. Empty once a partition has lost its last one.
    pub isr: Vec<i32>,
    /// Replicas outside the ISR that have all that is committed (KIP-966).
    pub eligible: Vec<i32>,
    /// The last leader of a partition that no one may lead.
    pub last_known: Vec<i32>,
    /// Its leader, or -1.
    pub leader: i32,
    /// Its leader epoch.
    pub leader_epoch: i32,
    /// How often it was changed.
    pub partition_epoch: i32,
    /// Whether the leader was elected from outside the ISR, and no other replica has joined it since.
    pub recovering: bool,
    /// Brokers that have their replica in a log directory that has failed.
    pub lost: Vec<i32>,
}

impl Stored {
    /// The partition after a change.
    pub fn changed(&self, change: &PartitionChange) -> Stored {
        let mut next = self.clone();
        next.partition_epoch += 1;
        if let Some(leader) = change.leader {
            next.leader = leader;
            next.leader_epoch += 1;
        }
        let take = |from: &Option<Vec<i32>>, into: &mut Vec<i32>| {
            if let Some(ids) = from {
                into.clone_from(ids);
            }
        };
        take(&change.replicas, &mut next.placement.replicas);
        take(&change.adding, &mut next.placement.adding);
        take(&change.removing, &mut next.placement.removing);
        take(&change.isr, &mut next.isr);
        take(&change.eligible, &mut next.eligible);
        take(&change.last_known, &mut next.last_known);
        next.recovering = change.recovering.unwrap_or(next.recovering);
        match &change.directories {
            Some(directories) => next.lost = lost(&next.placement.replicas, directories),
            None => next.lost.retain(|id| next.placement.replicas.contains(id)),
        }
        next
    }

    /// The directory of each replica as the log has it, once these brokers have lost theirs.
    pub fn directories(&self, lost: &[i32]) -> Vec<Uuid> {
        let directory = |id: &i32| if lost.contains(id) { LOST } else { UNASSIGNED };
        self.placement.replicas.iter().map(directory).collect()
    }
}

fn lost(replicas: &[i32], directories: &[Uuid]) -> Vec<i32> {
    replicas.iter().zip(directories).filter(|(_, directory)| **directory == LOST).map(|(id, _)| *id).collect()
}

/// A topic.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Topic {
    /// Its name.
    pub name: Name,
    /// Its partitions.
    pub partitions: Map<i32, Stored>,
}

/// The cluster at an offset of the metadata log.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Image {
    /// Registered brokers, fenced ones too.
    pub brokers: Map<i32, Registration>,
    /// All topics.
    pub topics: Map<Uuid, Topic>,
    /// Their ids.
    pub ids: Map<String, Uuid>,
    /// The settings that topics and brokers have of their own, by Kafka's code for the kind of their owner and its name.
    pub settings: Map<(i8, String), Own>,
    /// What clients may send and fetch.
    pub quotas: Quotas,
    /// The first producer id that no one has.
    pub next_producer_id: i64,
}

/// What a record is about.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Subject {
    /// This broker.
    Broker(i32),
    /// This partition of this topic.
    Partition(Uuid, Partition),
    /// A topic that is gone, with these partitions.
    Gone(Uuid, Set<Partition>),
    /// The settings of the owner of this kind and name.
    Settings(i8, String),
    /// What clients may send and fetch.
    Quotas,
    /// Nothing that a broker acts on.
    Nothing,
}

impl Image {
    /// Whether the broker may lead and join ISRs.
    pub fn is_active(&self, broker: i32) -> bool {
        self.brokers.get(&broker).is_some_and(|it| !it.fenced && !it.stopping)
    }

    /// A topic's partition.
    pub fn partition(&self, topic: Uuid, index: i32) -> Option<&Stored> {
        self.topics.get(&topic)?.partitions.get(&index)
    }

    /// The partition that a record changes, as it is before.
    pub fn concerned(&self, record: &MetadataRecord) -> Option<&Stored> {
        match record {
            MetadataRecord::PartitionChange(change) => self.partition(change.topic, change.index),
            _ => None,
        }
    }

    /// The settings that a topic or brokers have of their own.
    pub fn own_settings(&self, of: Owner<'_>) -> Own {
        self.settings.get(&of.resource()).cloned().unwrap_or_default()
    }

    /// The reassignments that are under way.
    pub fn moves(&self) -> impl Iterator<Item = (Partition, Placement)> + '_ {
        self.topics.values().flat_map(|topic| {
            let moving = topic.partitions.iter().filter(|(_, stored)| stored.placement.is_moving());
            moving.map(|(index, stored)| (Partition { topic: topic.name, index: *index }, stored.placement.clone()))
        })
    }

    /// All partitions with their topics' ids.
    pub fn partitions(&self) -> impl Iterator<Item = (Uuid, i32, &Stored)> {
        self.topics.iter().flat_map(|(id, topic)| {
            let id = *id;
            topic.partitions.iter().map(move |(index, stored)| (id, *index, stored))
        })
    }

    /// Takes a record in, and says what it is about.
    pub fn apply(&mut self, record: &MetadataRecord) -> Subject {
        match record {
            MetadataRecord::RegisterBroker(it) => self.register(it),
            MetadataRecord::BrokerRegistrationChange { broker, broker_epoch, fenced, stopping } => {
                let known = self.brokers.get_mut(broker).filter(|known| known.epoch == *broker_epoch);
                if let Some(known) = known {
                    known.fenced = fenced.unwrap_or(known.fenced);
                    known.stopping |= stopping;
                }
                Subject::Broker(*broker)
            }
            MetadataRecord::Topic { name, id } => {
                self.ids.insert(name.clone(), *id);
                self.topics.insert(*id, Topic { name: Name::new(name), partitions: Map::new() });
                Subject::Nothing
            }
            MetadataRecord::Partition(it) => {
                let (replicas, adding, removing) = (it.replicas.clone(), it.adding.clone(), it.removing.clone());
                let stored = Stored {
                    lost: lost(&it.replicas, &it.directories),
                    placement: Placement { replicas, adding, removing },
                    isr: it.isr.clone(),
                    leader: it.leader,
                    leader_epoch: it.leader_epoch,
                    partition_epoch: it.partition_epoch,
                    recovering: it.recovering,
                    eligible: it.eligible.clone(),
                    last_known: it.last_known.clone(),
                };
                let Some(topic) = self.topics.get_mut(&it.topic) else { return Subject::Nothing };
                topic.partitions.insert(it.index, stored);
                Subject::Partition(it.topic, Partition { topic: topic.name, index: it.index })
            }
            MetadataRecord::PartitionChange(change) => {
                let Some(topic) = self.topics.get_mut(&change.topic) else { return Subject::Nothing };
                let Some(stored) = topic.partitions.get_mut(&change.index) else { return Subject::Nothing };
                *stored = stored.changed(change);
                Subject::Partition(change.topic, Partition { topic: topic.name, index: change.index })
            }
            MetadataRecord::RemoveTopic { id } => {
                let Some(topic) = self.topics.remove(id) else { return Subject::Nothing };
                self.ids.remove(topic.name.as_str());
                self.settings.remove(&Owner::Topic(topic.name.as_str()).resource());
                let partition = |index: &i32| Partition { topic: topic.name, index: *index };
                Subject::Gone(*id, topic.partitions.keys().map(partition).collect())
            }
            MetadataRecord::Config { resource_type, resource_name, name, value } => {
                let own = self.settings.entry((*resource_type, resource_name.clone())).or_default();
                match value {
                    Some(value) => drop(own.insert(name.clone(), value.clone())),
                    None => drop(own.remove(name)),
                }
                Subject::Settings(*resource_type, resource_name.clone())
            }
            MetadataRecord::ClientQuota { entity, name, value } => {
                let entity: Entity = entity.iter().cloned().collect();
                let limits = self.quotas.entry(entity.clone()).or_default();
                quotas::change(limits, &[(name.clone(), *value)]);
                if limits.is_empty() {
                    self.quotas.remove(&entity);
                }
                Subject::Quotas
            }
            MetadataRecord::ProducerIds { next, .. } => {
                self.next_producer_id = *next;
                Subject::Nothing
            }
            _ => Subject::Nothing,
        }
    }

    fn register(&mut self, it: &RegisterBroker) -> Subject {
        let registration = Registration {
            incarnation: it.incarnation,
            epoch: it.broker_epoch,
            address: Address::new(it.host.as_str(), it.port),
            rack: it.rack.clone(),
            fenced: it.fenced,
            stopping: it.stopping,
        };
        self.brokers.insert(it.broker, registration);
        Subject::Broker(it.broker)
    }

    /// Records that make this cluster of an empty one.
    pub fn records(&self) -> Vec<MetadataRecord> {
        let broker = |(id, it): (&i32, &Registration)| {
            MetadataRecord::RegisterBroker(RegisterBroker {
                broker: *id,
                incarnation: it.incarnation,
                broker_epoch: it.epoch,
                host: it.address.host.to_string(),
                port: it.address.port,
                rack: it.rack.clone(),
                fenced: it.fenced,
                stopping: it.stopping,
            })
        };
        let topic = |(id, topic): (&Uuid, &Topic)| MetadataRecord::Topic { name: topic.name.to_string(), id: *id };
        let partition = |(topic, index, it): (Uuid, i32, &Stored)| {
            MetadataRecord::Partition(wire::metadata::Partition {
                index,
                topic,
                replicas: it.placement.replicas.clone(),
                isr: it.isr.clone(),
                removing: it.placement.removing.clone(),
                adding: it.placement.adding.clone(),
                leader: it.leader,
                leader_epoch: it.leader_epoch,
                partition_epoch: it.partition_epoch,
                recovering: it.recovering,
                eligible: it.eligible.clone(),
                last_known: it.last_known.clone(),
                directories: if it.lost.is_empty() { Vec::new() } else { it.directories(&it.lost) },
            })
        };
        let settings = self
            .settings
            .iter()
            .flat_map(|(owner, own)| own.iter().map(|(name, value)| setting(owner, name, Some(value.clone()))));
        let quotas = self
            .quotas
            .iter()
            .flat_map(|(entity, limits)| limits.iter().map(|(name, value)| quota(entity, name, Some(*value))));
        let ids = MetadataRecord::ProducerIds { broker: -1, broker_epoch: -1, next: self.next_producer_id };
        let (brokers, topics) = (self.brokers.iter().map(broker), self.topics.iter().map(topic));
        brokers
            .chain(topics)
            .chain(self.partitions().map(partition))
            .chain(settings)
            .chain(quotas)
            .chain([ids])
            .collect()
    }

    /// Records that make `other` of this cluster.
    pub fn becoming(&self, other: &Image) -> Vec<MetadataRecord> {
        let gone = self.topics.keys().filter(|id| !other.topics.contains_key(id));
        let gone = gone.map(|id| MetadataRecord::RemoveTopic { id: *id });
        let unset = self.settings.iter().flat_map(|(owner, own)| {
            let kept = |name: &str| other.settings.get(owner).is_some_and(|own| own.contains_key(name));
            own.keys().filter(move |name| !kept(name)).map(|name| setting(owner, name, None))
        });
        let lifted = self.quotas.iter().flat_map(|(entity, limits)| {
            let kept = |name: &str| other.quotas.get(entity).is_some_and(|limits| limits.contains_key(name));
            limits.keys().filter(move |name| !kept(name)).map(|name| quota(entity, name, None))
        });
        gone.chain(unset).chain(lifted).chain(other.records()).collect()
    }
}

/// A setting of this owner has this value, or none of its own.
pub fn setting((kind, owner): &(i8, String), name: &str, value: Option<String>) -> MetadataRecord {
    MetadataRecord::Config { resource_type: *kind, resource_name: owner.clone(), name: name.to_owned(), value }
}

/// A quota of this entity has this value, or none.
pub fn quota(entity: &Entity, name: &str, value: Option<f64>) -> MetadataRecord {
    let entity = entity.iter().map(|(kind, name)| (kind.clone(), name.clone())).collect();
    MetadataRecord::ClientQuota { entity, name: name.to_owned(), value }
}

#[cfg(test)]
mod tests {
    use quorum::OffsetAndEpoch;
    use wire::metadata::Partition as Record;

    use super::*;
    use crate::metadata::quorum::snapshot::Snapshot;

    fn cluster(topic: u128, name: &str) -> Image {
        let (id, replicas) = (Uuid::from_u128(topic), vec![1, 2, 3]);
        let broker = RegisterBroker {
            broker: 1,
            incarnation: id,
            broker_epoch: 7,
            host: "broker-1".into(),
            port: 9092,
            rack: Some("a".into()),
            fenced: false,
            stopping: true,
        };
        let partition = Record { index: 0, topic: id, replicas, isr: vec![1], leader: 1, ..Record::default() };
        let partition = Record { eligible: vec![2], last_known: vec![1], recovering: true, ..partition };
        let partition = Record { removing: vec![3], adding: vec![2], ..partition };
        let partition = Record { directories: vec![UNASSIGNED, LOST, UNASSIGNED], ..partition };
        let records = [
            MetadataRecord::RegisterBroker(broker),
            MetadataRecord::Topic { name: name.into(), id },
            MetadataRecord::Partition(partition),
            setting(&Owner::Topic(name).resource(), "retention.ms", Some("5".into())),
            quota(&Entity::from([("user".into(), Some(name.into()))]), "producer_byte_rate", Some(1_024.0)),
            MetadataRecord::ProducerIds { broker: 1, broker_epoch: 7, next: 3_000 },
        ];
        let mut image = Image::default();
        records.iter().for_each(|record| drop(image.apply(record)));
        image
    }

    #[test]
    fn a_snapshot_holds_the_whole_cluster_and_a_damaged_one_nothing() {
        let image = cluster(5, "orders");
        let snapshot = Snapshot::of(&image, OffsetAndEpoch { epoch: 3, offset: 90 }, 1_000);
        assert_eq!(snapshot.image().as_ref(), Some(&image));
        for damaged in [snapshot.bytes.len() - 1, 200] {
            let mut bytes = snapshot.bytes.to_vec();
            bytes[damaged] ^= 1;
            assert_eq!(Snapshot { bytes: bytes.into(), ..snapshot.clone() }.image(), None, "byte {damaged}");
        }
        let cut = snapshot.bytes.slice(..snapshot.bytes.len() - 70);
        assert_eq!(Snapshot { bytes: cut, ..snapshot }.image(), None);
    }

    #[test]
    fn a_replica_that_is_behind_becomes_what_the_snapshot_says() {
        let (mut old, new) = (cluster(5, "orders"), cluster(6, "invoices"));
        for record in old.becoming(&new) {
            old.apply(&record);
        }
        old.settings.retain(|_, own| !own.is_empty());
        assert_eq!(old, new);
    }
}
