//! Code shared by the topic APIs: replica placement, validation and auto-creation.

use std::collections::BTreeMap;
use std::rc::Rc;

use sorted::Map;
use trace::EventId;
use wire::kafka::ErrorCode;

use crate::config::definitions::{Catalogue, catalogue};
use crate::local::LocalNode;
use crate::metadata::cache::Node;
use crate::metadata::placement;
use crate::metadata::store::{ConfigOverrides, MetadataStore, NewTopic, ReplicaAssignment, StoreError};
use crate::metadata::view::MetadataView;
use crate::request::ApiError;
use crate::util::{OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC};

/// The parts of a broker or controller that the topic APIs need.
pub struct Topics {
    pub local: Rc<LocalNode>,
    /// The node's copy of the cluster metadata.
    pub view: Rc<MetadataView>,
    pub store: Rc<dyn MetadataStore>,
}

/// How many partitions one request may create. This is KRaft's limit, and keeps a single request from exhausting the
/// memory.
pub const MAX_PARTITIONS_PER_REQUEST: usize = 10_000;

/// Checks a partition count against the number that the request may still create.
///
/// # Errors
/// `POLICY_VIOLATION` if `partitions` exceeds `remaining_partitions`.
pub fn check_partition_limit(partitions: usize, remaining_partitions: usize) -> Result<(), ApiError> {
    if partitions > remaining_partitions {
        let message = format!("a request creates at most {MAX_PARTITIONS_PER_REQUEST} partitions");
        return Err(ApiError::new(ErrorCode::PolicyViolation, message));
    }
    Ok(())
}

impl Topics {
    /// Assigns a new topic's replicas to live brokers.
    ///
    /// # Errors
    /// If there are too few brokers, only some have a rack, or the partition count is not positive.
    pub fn place(&self, partitions: i64, replication: i64) -> Result<ReplicaAssignment, ApiError> {
        let count = usize::try_from(partitions).ok().filter(|count| *count > 0);
        let Some(count) = count else {
            return Err(ApiError::new(ErrorCode::InvalidPartitions, format!("{partitions} partitions")));
        };
        let factor = usize::try_from(replication).unwrap_or(0);
        let cache = self.view.cache();
        // Fenced brokers get replicas only if there are too few unfenced ones.
        let fenced = if cache.alive().len() < factor { Some(cache.fenced()) } else { None };
        let nodes: Map<i32, &Node> =
            cache.alive().iter().chain(fenced.into_iter().flatten()).map(|(id, node)| (*id, node)).collect();
        let brokers: Vec<i32> = nodes.keys().copied().collect();
        let racks: Map<i32, &str> = nodes.iter().filter_map(|(id, node)| Some((*id, node.rack.as_deref()?))).collect();
        let (start, shift) = self.local.draw_placement(brokers.len());
        let placed = match racks.len() {
            0 => placement::assign_replicas(&brokers, count, factor, start, shift),
            with_rack if with_rack == brokers.len() => {
                placement::assign_replicas_rack_aware(&racks, count, factor, start, shift)
            }
            _ => {
                let message = "some brokers have a broker.rack and others have none";
                return Err(ApiError::new(ErrorCode::UnknownServerError, message));
            }
        };
        let placed = placed.map_err(|_| self.too_few_brokers(factor, brokers.len()))?;
        Ok(placed.into_iter().enumerate().map(|(index, replicas)| (index as i32, replicas)).collect())
    }

    /// The setting definitions of this cluster's Kafka release.
    pub fn catalogue(&self) -> &'static Catalogue {
        catalogue(self.store.has_quorum())
    }

    /// Kafka's error for a replication factor above the number of brokers.
    pub fn too_few_brokers(&self, factor: usize, brokers: usize) -> ApiError {
        let message = match self.store.has_quorum() {
            false => format!("Replication factor: {factor} larger than available brokers: {brokers}."),
            true => format!(
                "Unable to replicate the partition {factor} time(s): The target replication factor of {factor} cannot be reached \
                 because only {brokers} broker(s) are registered or some brokers have all their log directories \
                 cordoned."
            ),
        };
        ApiError::new(ErrorCode::InvalidReplicationFactor, message)
    }

    /// Checks that no other topic's name differs only in dots and underscores, which would give both the same metric
    /// names.
    ///
    /// # Errors
    /// `INVALID_TOPIC_EXCEPTION` on a collision.
    pub fn check_collisions(&self, name: &str) -> Result<(), ApiError> {
        let metric_name = |name: &str| name.replace('.', "_");
        let cache = self.view.cache();
        let others = cache.topics().values().map(|topic| topic.name.as_str());
        let others: Vec<&str> =
            others.filter(|other| *other != name && metric_name(other) == metric_name(name)).collect();
        let message = match others.first() {
            None => return Ok(()),
            Some(first) if self.store.has_quorum() => format!("Topic '{name}' collides with existing topic: {first}"),
            Some(_) => format!("Topic '{name}' collides with existing topics: {}", others.join(", ")),
        };
        Err(ApiError::new(ErrorCode::InvalidTopic, message))
    }

    /// Whether at least `partitions` partitions of the topic have a leader in the metadata cache.
    pub fn has_leaders(&self, topic: &str, partitions: usize) -> bool {
        let cache = self.view.cache();
        let with_leader = cache.topic(topic).map(|view| view.partitions.values().filter(|it| it.leader >= 0).count());
        with_leader.is_some_and(|with_leader| with_leader >= partitions)
    }

    /// Auto-creates a topic with the broker's defaults. Returns the error code for the client, which then retries.
    pub async fn auto_create(&self, name: &str, cause: EventId) -> ErrorCode {
        match name {
            OFFSETS_TOPIC => return self.create_offsets_topic(cause).await,
            TRANSACTIONS_TOPIC => return self.create_transactions_topic(cause).await,
            SHARE_STATE_TOPIC => return self.create_share_state_topic(cause).await,
            _ => {}
        }
        let settings = &self.local.settings;
        let (partitions, replication) = (settings.num_partitions, settings.default_replication_factor);
        self.create_internally(name, partitions, replication, BTreeMap::new(), cause).await
    }

    /// Creates `__consumer_offsets`. If that fails, usually because too few brokers are alive, the client retries.
    pub async fn create_offsets_topic(&self, cause: EventId) -> ErrorCode {
        let settings = &self.local.settings;
        let segment_bytes = settings.offsets_topic_segment_bytes.to_string();
        let overrides = [("cleanup.policy", "compact".to_owned()), ("segment.bytes", segment_bytes)];
        let overrides: ConfigOverrides = overrides.map(|(name, value)| (name.to_owned(), value)).into();
        let (partitions, replication) =
            (settings.offsets_topic_num_partitions, settings.offsets_topic_replication_factor);
        self.create_internally(OFFSETS_TOPIC, partitions, replication, overrides, cause).await
    }

    /// Creates `__transaction_state`.
    pub async fn create_transactions_topic(&self, cause: EventId) -> ErrorCode {
        let settings = &self.local.settings;
        let overrides = [
            ("cleanup.policy", "compact".to_owned()),
            ("compression.type", "uncompressed".to_owned()),
            ("segment.bytes", settings.transaction_state_log_segment_bytes.to_string()),
            ("min.insync.replicas", settings.transaction_state_log_min_isr.to_string()),
            ("unclean.leader.election.enable", "false".to_owned()),
        ];
        let overrides: ConfigOverrides = overrides.map(|(name, value)| (name.to_owned(), value)).into();
        let (partitions, replication) =
            (settings.transaction_state_log_num_partitions, settings.transaction_state_log_replication_factor);
        self.create_internally(TRANSACTIONS_TOPIC, partitions, replication, overrides, cause).await
    }

    /// Creates `__share_group_state`. The topic is not compacted, because an update record holds only a part of the state.
    async fn create_share_state_topic(&self, cause: EventId) -> ErrorCode {
        let settings = &self.local.settings;
        let overrides = [
            ("cleanup.policy", "delete".to_owned()),
            ("compression.type", "producer".to_owned()),
            ("segment.bytes", settings.share_coordinator_state_topic_segment_bytes.to_string()),
            ("min.insync.replicas", settings.share_coordinator_state_topic_min_isr.to_string()),
            ("retention.ms", "-1".to_owned()),
        ];
        let overrides: ConfigOverrides = overrides.map(|(name, value)| (name.to_owned(), value)).into();
        let partitions = settings.share_coordinator_state_topic_num_partitions;
        let replication = settings.share_coordinator_state_topic_replication_factor;
        self.create_internally(SHARE_STATE_TOPIC, partitions, replication, overrides, cause).await
    }

    /// Creates a topic without a CreateTopics request. Returns `LEADER_NOT_AVAILABLE` while the creation is in
    /// progress.
    async fn create_internally(
        &self,
        name: &str,
        partitions: i64,
        replication: i64,
        settings: ConfigOverrides,
        cause: EventId,
    ) -> ErrorCode {
        if self.check_collisions(name).is_err() {
            return ErrorCode::InvalidTopic;
        }
        let Ok(partitions) = self.place(partitions, replication) else {
            return ErrorCode::InvalidReplicationFactor;
        };
        match self.store.has_topic(name, cause).await {
            Ok(false) => {}
            Ok(true) => return ErrorCode::LeaderNotAvailable,
            Err(_) => return ErrorCode::UnknownTopicOrPartition,
        }
        let id = self.local.new_id("topic-ids");
        match self.store.create_topic(NewTopic { name: name.to_owned(), id, partitions, settings }, cause).await {
            Ok(_) | Err(StoreError::Exists) => ErrorCode::LeaderNotAvailable,
            Err(StoreError::Failed(_)) => ErrorCode::UnknownTopicOrPartition,
        }
    }
}
