//! Builds the cluster's state by replaying metadata records, like Kafka's `MetadataImage`.

use host::Address;
use sorted::{Map, Set};
use trace::{Name, Partition};
use uuid::Uuid;
use wire::metadata::{LOST, MetadataRecord, PartitionChange, RegisterBroker, UNASSIGNED};

use crate::metadata::quotas::{self, Entity, Quotas};
use crate::metadata::reassignment::Placement;
use crate::metadata::store::{ConfigOverrides, ConfigResource};

/// The leader id of a partition without a leader.
pub const NO_LEADER: i32 = -1;

/// A broker's registration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BrokerRegistration {
    /// Identifies the process that registered.
    pub incarnation: Uuid,
    pub epoch: i64,
    pub address: Address,
    pub rack: Option<String>,
    /// A fenced broker may neither lead nor be in an ISR.
    pub fenced: bool,
    /// Whether the broker is in controlled shutdown.
    pub stopping: bool,
}

/// A partition's state in the metadata log.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct PartitionRegistration {
    pub placement: Placement,
    /// The in-sync replicas. With ELR the list can become empty.
    pub isr: Vec<i32>,
    /// Eligible leader replicas: outside the ISR, but with all committed records (KIP-966).
    pub eligible: Vec<i32>,
    /// The last leader, once the ISR has become empty.
    pub last_known: Vec<i32>,
    /// The leader's broker id, or -1.
    pub leader: i32,
    pub leader_epoch: i32,
    /// Increases with every change.
    pub partition_epoch: i32,
    /// Whether the leader was elected from outside the ISR, and no other replica has joined it since.
    pub recovering: bool,
    /// Brokers whose replica is in a failed log directory.
    pub lost: Vec<i32>,
}

impl PartitionRegistration {
    /// The partition after a change.
    pub fn merge(&self, change: &PartitionChange) -> PartitionRegistration {
        let mut next = self.clone();
        next.partition_epoch += 1;
        if let Some(leader) = change.leader {
            next.leader = leader;
            next.leader_epoch += 1;
        }
        let apply_if_set = |from: &Option<Vec<i32>>, into: &mut Vec<i32>| {
            if let Some(ids) = from {
                into.clone_from(ids);
            }
        };
        apply_if_set(&change.replicas, &mut next.placement.replicas);
        apply_if_set(&change.adding, &mut next.placement.adding);
        apply_if_set(&change.removing, &mut next.placement.removing);
        apply_if_set(&change.isr, &mut next.isr);
        apply_if_set(&change.eligible, &mut next.eligible);
        apply_if_set(&change.last_known, &mut next.last_known);
        next.recovering = change.recovering.unwrap_or(next.recovering);
        match &change.directories {
            Some(directories) => next.lost = lost_replicas(&next.placement.replicas, directories),
            None => next.lost.retain(|id| next.placement.replicas.contains(id)),
        }
        next
    }

    /// The directory id of each replica as records carry it: `LOST` for the brokers in `lost`, otherwise `UNASSIGNED`.
    pub fn directories(&self, lost: &[i32]) -> Vec<Uuid> {
        let directory = |id: &i32| if lost.contains(id) { LOST } else { UNASSIGNED };
        self.placement.replicas.iter().map(directory).collect()
    }
}

fn lost_replicas(replicas: &[i32], directories: &[Uuid]) -> Vec<i32> {
    replicas.iter().zip(directories).filter(|(_, directory)| **directory == LOST).map(|(id, _)| *id).collect()
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TopicImage {
    pub name: Name,
    pub partitions: Map<i32, PartitionRegistration>,
}

/// The cluster at an offset of the metadata log.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct MetadataImage {
    /// Registered brokers, fenced ones too.
    pub brokers: Map<i32, BrokerRegistration>,
    pub topics: Map<Uuid, TopicImage>,
    /// Topic ids by name.
    pub ids: Map<String, Uuid>,
    /// Dynamic settings by resource type and name.
    pub settings: Map<(i8, String), ConfigOverrides>,
    pub quotas: Quotas,
    /// The first unallocated producer id.
    pub next_producer_id: i64,
}

/// The part of the image that a record changed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Delta {
    Broker(i32),
    /// A partition, with its topic's id.
    Partition(Uuid, Partition),
    /// A deleted topic's id and partitions.
    TopicRemoved(Uuid, Set<Partition>),
    /// The settings of the resource with this type and name.
    Settings(i8, String),
    Quotas,
    /// Nothing that a broker acts on.
    Nothing,
}

impl MetadataImage {
    /// Whether the broker may lead and join ISRs.
    pub fn is_active(&self, broker: i32) -> bool {
        self.brokers.get(&broker).is_some_and(|it| !it.fenced && !it.stopping)
    }

    pub fn partition(&self, topic: Uuid, index: i32) -> Option<&PartitionRegistration> {
        self.topics.get(&topic)?.partitions.get(&index)
    }

    /// The current state of the partition that a `PartitionChange` record refers to.
    pub fn changed_partition(&self, record: &MetadataRecord) -> Option<&PartitionRegistration> {
        match record {
            MetadataRecord::PartitionChange(change) => self.partition(change.topic, change.index),
            _ => None,
        }
    }

    /// A resource's dynamic settings.
    pub fn overrides(&self, owner: ConfigResource<'_>) -> ConfigOverrides {
        self.settings.get(&owner.key()).cloned().unwrap_or_default()
    }

    /// The reassignments in progress.
    pub fn reassignments(&self) -> impl Iterator<Item = (Partition, Placement)> + '_ {
        self.topics.values().flat_map(|topic| {
            let moving = topic.partitions.iter().filter(|(_, state)| state.placement.is_reassigning());
            moving.map(|(index, state)| (Partition { topic: topic.name, index: *index }, state.placement.clone()))
        })
    }

    /// All partitions with their topics' ids.
    pub fn partitions(&self) -> impl Iterator<Item = (Uuid, i32, &PartitionRegistration)> {
        self.topics.iter().flat_map(|(id, topic)| {
            let id = *id;
            topic.partitions.iter().map(move |(index, state)| (id, *index, state))
        })
    }

    /// Replays a record and returns what it changed.
    pub fn apply(&mut self, record: &MetadataRecord) -> Delta {
        match record {
            MetadataRecord::RegisterBroker(it) => self.register(it),
            MetadataRecord::BrokerRegistrationChange { broker, broker_epoch, fenced, stopping } => {
                let known = self.brokers.get_mut(broker).filter(|known| known.epoch == *broker_epoch);
                if let Some(known) = known {
                    known.fenced = fenced.unwrap_or(known.fenced);
                    known.stopping |= stopping;
                }
                Delta::Broker(*broker)
            }
            MetadataRecord::Topic { name, id } => {
                self.ids.insert(name.clone(), *id);
                self.topics.insert(*id, TopicImage { name: Name::new(name), partitions: Map::new() });
                Delta::Nothing
            }
            MetadataRecord::Partition(it) => {
                let (replicas, adding, removing) = (it.replicas.clone(), it.adding.clone(), it.removing.clone());
                let state = PartitionRegistration {
                    lost: lost_replicas(&it.replicas, &it.directories),
                    placement: Placement { replicas, adding, removing },
                    isr: it.isr.clone(),
                    leader: it.leader,
                    leader_epoch: it.leader_epoch,
                    partition_epoch: it.partition_epoch,
                    recovering: it.recovering,
                    eligible: it.eligible.clone(),
                    last_known: it.last_known.clone(),
                };
                let Some(topic) = self.topics.get_mut(&it.topic) else { return Delta::Nothing };
                topic.partitions.insert(it.index, state);
                Delta::Partition(it.topic, Partition { topic: topic.name, index: it.index })
            }
            MetadataRecord::PartitionChange(change) => {
                let Some(topic) = self.topics.get_mut(&change.topic) else { return Delta::Nothing };
                let Some(state) = topic.partitions.get_mut(&change.index) else { return Delta::Nothing };
                *state = state.merge(change);
                Delta::Partition(change.topic, Partition { topic: topic.name, index: change.index })
            }
            MetadataRecord::RemoveTopic { id } => {
                let Some(topic) = self.topics.remove(id) else { return Delta::Nothing };
                self.ids.remove(topic.name.as_str());
                self.settings.remove(&ConfigResource::Topic(topic.name.as_str()).key());
                let partition = |index: &i32| Partition { topic: topic.name, index: *index };
                Delta::TopicRemoved(*id, topic.partitions.keys().map(partition).collect())
            }
            MetadataRecord::Config { resource_type, resource_name, name, value } => {
                let overrides = self.settings.entry((*resource_type, resource_name.clone())).or_default();
                match value {
                    Some(value) => drop(overrides.insert(name.clone(), value.clone())),
                    None => drop(overrides.remove(name)),
                }
                Delta::Settings(*resource_type, resource_name.clone())
            }
            MetadataRecord::ClientQuota { entity, name, value } => {
                let entity: Entity = entity.iter().cloned().collect();
                let limits = self.quotas.entry(entity.clone()).or_default();
                quotas::apply_changes(limits, &[(name.clone(), *value)]);
                if limits.is_empty() {
                    self.quotas.remove(&entity);
                }
                Delta::Quotas
            }
            MetadataRecord::ProducerIds { next, .. } => {
                self.next_producer_id = *next;
                Delta::Nothing
            }
            _ => Delta::Nothing,
        }
    }

    fn register(&mut self, it: &RegisterBroker) -> Delta {
        let registration = BrokerRegistration {
            incarnation: it.incarnation,
            epoch: it.broker_epoch,
            address: Address::new(it.host.as_str(), it.port),
            rack: it.rack.clone(),
            fenced: it.fenced,
            stopping: it.stopping,
        };
        self.brokers.insert(it.broker, registration);
        Delta::Broker(it.broker)
    }

    /// The records that rebuild this image from an empty one.
    pub fn records(&self) -> Vec<MetadataRecord> {
        let broker = |(id, it): (&i32, &BrokerRegistration)| {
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
        let topic = |(id, topic): (&Uuid, &TopicImage)| MetadataRecord::Topic { name: topic.name.to_string(), id: *id };
        let partition = |(topic, index, it): (Uuid, i32, &PartitionRegistration)| {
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
        let settings = self.settings.iter().flat_map(|(owner, overrides)| {
            overrides.iter().map(|(name, value)| config_record(owner, name, Some(value.clone())))
        });
        let quotas = self
            .quotas
            .iter()
            .flat_map(|(entity, limits)| limits.iter().map(|(name, value)| quota_record(entity, name, Some(*value))));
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

    /// The records that turn this image into `other`.
    pub fn records_to_reach(&self, other: &MetadataImage) -> Vec<MetadataRecord> {
        let removed_topics = self.topics.keys().filter(|id| !other.topics.contains_key(id));
        let removed_topics = removed_topics.map(|id| MetadataRecord::RemoveTopic { id: *id });
        let removed_settings = self.settings.iter().flat_map(|(owner, overrides)| {
            let is_kept = |name: &str| other.settings.get(owner).is_some_and(|overrides| overrides.contains_key(name));
            overrides.keys().filter(move |name| !is_kept(name)).map(|name| config_record(owner, name, None))
        });
        let removed_quotas = self.quotas.iter().flat_map(|(entity, limits)| {
            let is_kept = |name: &str| other.quotas.get(entity).is_some_and(|limits| limits.contains_key(name));
            limits.keys().filter(move |name| !is_kept(name)).map(|name| quota_record(entity, name, None))
        });
        removed_topics.chain(removed_settings).chain(removed_quotas).chain(other.records()).collect()
    }
}

/// A record that sets or, with `None`, removes a dynamic setting.
pub fn config_record((kind, owner): &(i8, String), name: &str, value: Option<String>) -> MetadataRecord {
    MetadataRecord::Config { resource_type: *kind, resource_name: owner.clone(), name: name.to_owned(), value }
}

/// A record that sets or, with `None`, removes a quota.
pub fn quota_record(entity: &Entity, name: &str, value: Option<f64>) -> MetadataRecord {
    let entity = entity.iter().map(|(kind, name)| (kind.clone(), name.clone())).collect();
    MetadataRecord::ClientQuota { entity, name: name.to_owned(), value }
}

#[cfg(test)]
mod tests {
    use quorum::OffsetAndEpoch;
    use wire::metadata::Partition as Record;

    use super::*;
    use crate::metadata::quorum::snapshot::Snapshot;

    fn cluster(topic: u128, name: &str) -> MetadataImage {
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
            config_record(&ConfigResource::Topic(name).key(), "retention.ms", Some("5".into())),
            quota_record(&Entity::from([("user".into(), Some(name.into()))]), "producer_byte_rate", Some(1_024.0)),
            MetadataRecord::ProducerIds { broker: 1, broker_epoch: 7, next: 3_000 },
        ];
        let mut image = MetadataImage::default();
        records.iter().for_each(|record| drop(image.apply(record)));
        image
    }

    #[test]
    fn a_snapshot_round_trips_and_a_corrupt_one_is_rejected() {
        let image = cluster(5, "orders");
        let snapshot = Snapshot::from_image(&image, OffsetAndEpoch { epoch: 3, offset: 90 }, 1_000);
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
    fn records_to_reach_turn_a_stale_image_into_the_target() {
        let (mut old, new) = (cluster(5, "orders"), cluster(6, "invoices"));
        for record in old.records_to_reach(&new) {
            old.apply(&record);
        }
        old.settings.retain(|_, overrides| !overrides.is_empty());
        assert_eq!(old, new);
    }
}
