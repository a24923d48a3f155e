//! Cluster metadata, as returned by `fetch_metadata`.

use ::client::Description;

use super::types::RDKafkaRespErr;

/// The id and address of a broker.
#[derive(Clone, Debug)]
pub struct MetadataBroker {
    id: i32,
    host: String,
    port: i32,
}

impl MetadataBroker {
    /// Returns the broker's id.
    pub fn id(&self) -> i32 {
        self.id
    }

    /// Returns the broker's host name.
    pub fn host(&self) -> &str {
        &self.host
    }

    /// Returns the port on which the broker accepts clients.
    pub fn port(&self) -> i32 {
        self.port
    }
}

/// The leader and replicas of a partition.
#[derive(Clone, Debug)]
pub struct MetadataPartition {
    id: i32,
    leader: i32,
    replicas: Vec<i32>,
    isr: Vec<i32>,
}

impl MetadataPartition {
    /// Returns the partition's number.
    pub fn id(&self) -> i32 {
        self.id
    }

    /// Returns the leader's broker id, or -1 if there is no leader.
    pub fn leader(&self) -> i32 {
        self.leader
    }

    /// Returns `LeaderNotAvailable` if the partition has no leader.
    pub fn error(&self) -> Option<RDKafkaRespErr> {
        (self.leader < 0).then_some(RDKafkaRespErr::LeaderNotAvailable)
    }

    /// Returns the broker ids of all replicas.
    pub fn replicas(&self) -> &[i32] {
        &self.replicas
    }

    /// Returns the broker ids of the in-sync replicas.
    pub fn isr(&self) -> &[i32] {
        &self.isr
    }
}

/// The name and partitions of a topic.
#[derive(Clone, Debug)]
pub struct MetadataTopic {
    name: String,
    partitions: Vec<MetadataPartition>,
}

impl MetadataTopic {
    /// Returns the topic's name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the metadata of each partition.
    pub fn partitions(&self) -> &[MetadataPartition] {
        &self.partitions
    }

    /// Returns `UnknownTopicOrPartition` if the topic was not found.
    pub fn error(&self) -> Option<RDKafkaRespErr> {
        self.partitions.is_empty().then_some(RDKafkaRespErr::UnknownTopicOrPartition)
    }
}

/// The brokers and topics of a cluster.
#[derive(Clone, Debug)]
pub struct Metadata {
    brokers: Vec<MetadataBroker>,
    topics: Vec<MetadataTopic>,
}

impl Metadata {
    pub(super) fn new(description: &Description, topic_names: &[String]) -> Metadata {
        let broker = |(id, address): (&i32, &host::Address)| MetadataBroker {
            id: *id,
            host: address.host.to_string(),
            port: i32::from(address.port),
        };
        let topic = |name: &String| {
            let partitions = description.topics.iter().find(|(topic, _)| topic.as_str() == name).map(|(_, it)| it);
            let partition = |(id, it): (&i32, &::client::PartitionDescription)| MetadataPartition {
                id: *id,
                leader: it.leader.unwrap_or(-1),
                replicas: it.replicas.clone(),
                isr: it.isr.clone(),
            };
            let partitions = partitions.into_iter().flatten().map(partition).collect();
            MetadataTopic { name: name.clone(), partitions }
        };
        Metadata {
            brokers: description.brokers.iter().map(broker).collect(),
            topics: topic_names.iter().map(topic).collect(),
        }
    }

    /// Returns the id of the first broker in the list. In rdkafka, this is the broker that sent the metadata.
    pub fn orig_broker_id(&self) -> i32 {
        self.brokers.first().map_or(-1, MetadataBroker::id)
    }

    /// Returns the host name of the first broker in the list. In rdkafka, this is the broker that sent the metadata.
    pub fn orig_broker_name(&self) -> &str {
        self.brokers.first().map_or("", MetadataBroker::host)
    }

    /// Returns all brokers.
    pub fn brokers(&self) -> &[MetadataBroker] {
        &self.brokers
    }

    /// Returns the requested topics.
    pub fn topics(&self) -> &[MetadataTopic] {
        &self.topics
    }
}
