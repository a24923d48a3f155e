//! Topics, settings, quotas, and producer ids.

use uuid::Uuid;
use wire::kafka::ErrorCode;
use wire::metadata::{MetadataRecord, Partition, PartitionChange};

use super::{Decisions, Records};
use crate::Flaw;
use crate::metadata::quorum::image::{quota, setting};
use crate::metadata::quotas::{Changes, Entity};
use crate::metadata::store::{Assigned, NewTopic, Own, Owner};
use crate::request::ApiError;

/// How many producer ids a broker gets at once.
const BLOCK: i64 = 1_000;
/// `metadata.version` of Kafka 4.3.
const METADATA_VERSION: i16 = 30;
/// The setting by which eligible replicas are found.
const MIN_ISR: &str = "min.insync.replicas";

/// Whether all brokers still agree on `min.insync.replicas` once `before` has become `own`.
///
/// # Errors
/// `INVALID_CONFIG`, in Kafka's words.
pub fn keeps_min_isr(of: Owner<'_>, before: &Own, own: &Own) -> Result<(), ApiError> {
    let why = match of {
        Owner::Broker(_) if own.get(MIN_ISR) != before.get(MIN_ISR) => {
            "Broker-level min.insync.replicas cannot be altered while ELR is enabled."
        }
        Owner::Brokers if before.contains_key(MIN_ISR) && !own.contains_key(MIN_ISR) => {
            "Cluster-level min.insync.replicas cannot be removed while ELR is enabled."
        }
        _ => return Ok(()),
    };
    Err(ApiError::new(ErrorCode::InvalidConfig, why))
}

impl Decisions {
    /// Creates a topic. Replicas on brokers that are fenced are not in sync, and do not lead.
    ///
    /// # Errors
    /// `TOPIC_ALREADY_EXISTS`; `INVALID_REPLICA_ASSIGNMENT` if a partition has no live replica.
    pub fn create_topic(&mut self, topic: &NewTopic) -> Result<Records, ErrorCode> {
        if self.image.ids.contains_key(&topic.name) {
            return Err(ErrorCode::TopicAlreadyExists);
        }
        let partitions = self.new_partitions(topic.id, &topic.partitions)?;
        let mut records = Records::new();
        self.put(&mut records, MetadataRecord::Topic { name: topic.name.clone(), id: topic.id });
        for (name, value) in &topic.settings {
            let record = setting(&Owner::Topic(&topic.name).resource(), name, Some(value.clone()));
            self.put(&mut records, record);
        }
        partitions.into_iter().for_each(|partition| self.put(&mut records, partition));
        Ok(records)
    }

    fn new_partitions(&self, topic: Uuid, assigned: &Assigned) -> Result<Records, ErrorCode> {
        let partition = |(index, replicas): (&i32, &Vec<i32>)| {
            let is_in_sync = |id: &i32| self.image.is_active(*id) || self.flaws.has(Flaw::CreatedWithFenced);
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
    /// `UNKNOWN_TOPIC_OR_PARTITION`; `INVALID_PARTITIONS` if they do not continue those that there are.
    pub fn add_partitions(&mut self, topic: &str, added: &Assigned) -> Result<Records, ErrorCode> {
        let id = *self.image.ids.get(topic).ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let next = self.image.topics.get(&id).map_or(0, |topic| topic.partitions.len() as i32);
        if !added.keys().copied().eq(next..next + added.len() as i32) {
            return Err(ErrorCode::InvalidPartitions);
        }
        let partitions = self.new_partitions(id, added)?;
        let mut records = Records::new();
        partitions.into_iter().for_each(|partition| self.put(&mut records, partition));
        Ok(records)
    }

    /// Deletes a topic.
    ///
    /// # Errors
    /// `UNKNOWN_TOPIC_OR_PARTITION`.
    pub fn delete_topic(&mut self, topic: &str) -> Result<Records, ErrorCode> {
        let id = *self.image.ids.get(topic).ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let mut records = Records::new();
        self.put(&mut records, MetadataRecord::RemoveTopic { id });
        Ok(records)
    }

    /// The first records of a new log. With eligible leader replicas `min.insync.replicas` is the same for all brokers, since the controller
    /// finds by it who is eligible (KIP-966).
    pub fn begin(&mut self) -> Records {
        let needed = Own::from([(MIN_ISR.to_owned(), self.settings.min_insync_replicas.to_string())]);
        let version = MetadataRecord::FeatureLevel { name: "metadata.version".into(), level: METADATA_VERSION };
        let mut records = vec![version];
        if self.settings.has_eligible_leader_replicas() {
            records.extend(self.configure(Owner::Brokers, &needed));
        }
        records
    }

    /// Gives a topic or brokers these settings of their own.
    pub fn configure(&mut self, of: Owner<'_>, own: &Own) -> Records {
        let (before, owner) = (self.image.own_settings(of), of.resource());
        let mut records = Records::new();
        for (name, value) in own.iter().filter(|(name, value)| before.get(*name) != Some(value)) {
            self.put(&mut records, setting(&owner, name, Some(value.clone())));
        }
        for name in before.keys().filter(|name| !own.contains_key(*name)) {
            self.put(&mut records, setting(&owner, name, None));
        }
        if own.get(MIN_ISR) != before.get(MIN_ISR) {
            let topics: Vec<String> = match of {
                Owner::Topic(topic) => vec![topic.to_owned()],
                _ => self.image.ids.keys().cloned().collect(),
            };
            topics.iter().for_each(|topic| self.forget_eligible(topic, &mut records));
        }
        records
    }

    /// Changes what these clients may send and fetch.
    pub fn limit(&mut self, of: &Entity, changes: &Changes) -> Records {
        let before = self.image.quotas.get(of).cloned().unwrap_or_default();
        let mut records = Records::new();
        for (name, value) in changes.iter().filter(|(name, value)| before.get(name) != value.as_ref()) {
            self.put(&mut records, quota(of, name, *value));
        }
        records
    }

    /// Who is eligible without being in sync is so by the number of replicas that a write needs.
    fn forget_eligible(&mut self, topic: &str, records: &mut Records) {
        let Some(id) = self.image.ids.get(topic).copied() else { return };
        let known = self.image.topics.get(&id).map(|topic| topic.partitions.clone()).unwrap_or_default();
        for (index, stored) in known.iter().filter(|(_, it)| !it.eligible.is_empty() || !it.last_known.is_empty()) {
            let change = PartitionChange {
                index: *index,
                topic: id,
                eligible: (!stored.eligible.is_empty()).then(Vec::new),
                last_known: (!stored.last_known.is_empty()).then(Vec::new),
                ..PartitionChange::default()
            };
            self.put(records, MetadataRecord::PartitionChange(change));
        }
    }

    /// Gives a broker producer ids; returns the first.
    pub fn take_producer_ids(&mut self, broker: i32, broker_epoch: i64) -> (Records, i64) {
        let first = self.image.next_producer_id;
        let mut records = Records::new();
        self.put(&mut records, MetadataRecord::ProducerIds { broker, broker_epoch, next: first + BLOCK });
        (records, first)
    }
}
