//! Handles changes to topics, settings and quotas, and allocates producer ids.

use uuid::Uuid;
use wire::kafka::ErrorCode;
use wire::metadata::{MetadataRecord, Partition, PartitionChange};

use super::{ControllerState, Records};
use crate::Flaw;
use crate::metadata::quorum::image::{config_record, quota_record};
use crate::metadata::quotas::{Changes, Entity};
use crate::metadata::store::{ConfigOverrides, ConfigResource, NewTopic, ReplicaAssignment};
use crate::request::ApiError;

/// The number of producer ids in one block.
const BLOCK_SIZE: i64 = 1_000;
/// `metadata.version` of Kafka 4.3.
const METADATA_VERSION: i16 = 30;
/// The setting on which the ELR depends.
const MIN_ISR: &str = "min.insync.replicas";

/// Checks that all brokers still share one `min.insync.replicas` when `before` changes to `overrides`.
///
/// # Errors
/// `INVALID_CONFIG`, with Kafka's message.
pub fn validate_min_isr_change(
    owner: ConfigResource<'_>,
    before: &ConfigOverrides,
    overrides: &ConfigOverrides,
) -> Result<(), ApiError> {
    let reason = match owner {
        ConfigResource::Broker(_) if overrides.get(MIN_ISR) != before.get(MIN_ISR) => {
            "Broker-level min.insync.replicas cannot be altered while ELR is enabled."
        }
        ConfigResource::AllBrokers if before.contains_key(MIN_ISR) && !overrides.contains_key(MIN_ISR) => {
            "Cluster-level min.insync.replicas cannot be removed while ELR is enabled."
        }
        _ => return Ok(()),
    };
    Err(ApiError::new(ErrorCode::InvalidConfig, reason))
}

impl ControllerState {
    /// Creates a topic. Replicas on fenced brokers start outside the ISR and do not lead.
    ///
    /// # Errors
    /// `TOPIC_ALREADY_EXISTS`; `INVALID_REPLICA_ASSIGNMENT` if a partition has no live replica.
    pub fn create_topic(&mut self, topic: &NewTopic) -> Result<Records, ErrorCode> {
        if self.image.ids.contains_key(&topic.name) {
            return Err(ErrorCode::TopicAlreadyExists);
        }
        let partitions = self.new_partitions(topic.id, &topic.partitions)?;
        let mut records = Records::new();
        self.append(&mut records, MetadataRecord::Topic { name: topic.name.clone(), id: topic.id });
        for (name, value) in &topic.settings {
            let record = config_record(&ConfigResource::Topic(&topic.name).key(), name, Some(value.clone()));
            self.append(&mut records, record);
        }
        partitions.into_iter().for_each(|partition| self.append(&mut records, partition));
        Ok(records)
    }

    fn new_partitions(&self, topic: Uuid, assigned: &ReplicaAssignment) -> Result<Records, ErrorCode> {
        let partition = |(index, replicas): (&i32, &Vec<i32>)| {
            let is_in_sync = |id: &i32| self.image.is_active(*id) || self.flaws.is_on(Flaw::CreatedWithFenced);
            let isr: Vec<i32> = replicas.iter().copied().filter(is_in_sync).collect();
            let leader = *isr.first().ok_or(ErrorCode::InvalidReplicaAssignment)?;
            let replicas = replicas.clone();
            let partition = Partition { index: *index, topic, replicas, isr, leader, ..Partition::default() };
            Ok(MetadataRecord::Partition(partition))
        };
        assigned.iter().map(partition).collect()
    }

    /// Adds partitions to a topic.
    ///
    /// # Errors
    /// `UNKNOWN_TOPIC_OR_PARTITION`; `INVALID_PARTITIONS` if the new indexes do not follow the existing ones.
    pub fn add_partitions(&mut self, topic: &str, added: &ReplicaAssignment) -> Result<Records, ErrorCode> {
        let id = *self.image.ids.get(topic).ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let next = self.image.topics.get(&id).map_or(0, |topic| topic.partitions.len() as i32);
        if !added.keys().copied().eq(next..next + added.len() as i32) {
            return Err(ErrorCode::InvalidPartitions);
        }
        let partitions = self.new_partitions(id, added)?;
        let mut records = Records::new();
        partitions.into_iter().for_each(|partition| self.append(&mut records, partition));
        Ok(records)
    }

    /// Deletes a topic.
    ///
    /// # Errors
    /// `UNKNOWN_TOPIC_OR_PARTITION`.
    pub fn delete_topic(&mut self, topic: &str) -> Result<Records, ErrorCode> {
        let id = *self.image.ids.get(topic).ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let mut records = Records::new();
        self.append(&mut records, MetadataRecord::RemoveTopic { id });
        Ok(records)
    }

    /// The first records of a new log. With ELR they set a cluster-wide `min.insync.replicas`, because the controller
    /// computes the ELR from it (KIP-966).
    pub fn bootstrap(&mut self) -> Records {
        let min_isr_override =
            ConfigOverrides::from([(MIN_ISR.to_owned(), self.settings.min_insync_replicas.to_string())]);
        let version = MetadataRecord::FeatureLevel { name: "metadata.version".into(), level: METADATA_VERSION };
        let mut records = vec![version];
        if self.settings.has_eligible_leader_replicas() {
            records.extend(self.alter_configs(ConfigResource::AllBrokers, &min_isr_override));
        }
        records
    }

    /// Replaces a resource's dynamic settings.
    pub fn alter_configs(&mut self, owner: ConfigResource<'_>, overrides: &ConfigOverrides) -> Records {
        let (before, key) = (self.image.overrides(owner), owner.key());
        let mut records = Records::new();
        for (name, value) in overrides.iter().filter(|(name, value)| before.get(*name) != Some(value)) {
            self.append(&mut records, config_record(&key, name, Some(value.clone())));
        }
        for name in before.keys().filter(|name| !overrides.contains_key(*name)) {
            self.append(&mut records, config_record(&key, name, None));
        }
        if overrides.get(MIN_ISR) != before.get(MIN_ISR) {
            let topics: Vec<String> = match owner {
                ConfigResource::Topic(topic) => vec![topic.to_owned()],
                _ => self.image.ids.keys().cloned().collect(),
            };
            topics.iter().for_each(|topic| self.clear_elr(topic, &mut records));
        }
        records
    }

    /// Changes an entity's quotas.
    pub fn alter_quotas(&mut self, entity: &Entity, changes: &Changes) -> Records {
        let before = self.image.quotas.get(entity).cloned().unwrap_or_default();
        let mut records = Records::new();
        for (name, value) in changes.iter().filter(|(name, value)| before.get(name) != value.as_ref()) {
            self.append(&mut records, quota_record(entity, name, *value));
        }
        records
    }

    /// Clears a topic's ELRs, which were computed from the previous `min.insync.replicas`.
    fn clear_elr(&mut self, topic: &str, records: &mut Records) {
        let Some(id) = self.image.ids.get(topic).copied() else { return };
        let known = self.image.topics.get(&id).map(|topic| topic.partitions.clone()).unwrap_or_default();
        for (index, state) in known.iter().filter(|(_, it)| !it.eligible.is_empty() || !it.last_known.is_empty()) {
            let change = PartitionChange {
                index: *index,
                topic: id,
                eligible: (!state.eligible.is_empty()).then(Vec::new),
                last_known: (!state.last_known.is_empty()).then(Vec::new),
                ..PartitionChange::default()
            };
            self.append(records, MetadataRecord::PartitionChange(change));
        }
    }

    /// Allocates a block of producer ids to a broker, and returns the first id.
    pub fn allocate_producer_ids(&mut self, broker: i32, broker_epoch: i64) -> (Records, i64) {
        let first = self.image.next_producer_id;
        let mut records = Records::new();
        self.append(&mut records, MetadataRecord::ProducerIds { broker, broker_epoch, next: first + BLOCK_SIZE });
        (records, first)
    }
}
