//! Kafka's znodes: their paths, and their contents as Kafka writes them (kafka.zk.ZkData).

use std::collections::BTreeMap;

use bytes::Bytes;
use host::Address;
use serde::{Deserialize, Serialize};
use sorted::Map;
use trace::Partition;
use uuid::Uuid;

use crate::metadata::reassignment::Placement;
use crate::metadata::store::ConfigResource;

/// The ephemeral znode that the controller holds.
pub const CONTROLLER: &str = "/controller";
/// `/controller_epoch`: the controller epoch, in decimal.
pub const CONTROLLER_EPOCH: &str = "/controller_epoch";
/// `/brokers/ids`: the registrations.
pub const BROKER_IDS: &str = "/brokers/ids";
/// `/brokers/topics`: topics and their partitions' states.
pub const TOPICS: &str = "/brokers/topics";
/// Leaders notify the controller of ISR changes here.
pub const ISR_CHANGES: &str = "/isr_change_notification";
/// Brokers notify the controller of failed log directories here.
pub const LOG_DIR_EVENTS: &str = "/log_dir_event_notification";
/// `/admin/delete_topics`: topics to be deleted.
pub const DELETE_TOPICS: &str = "/admin/delete_topics";
/// The parent of the topics' dynamic settings.
pub const TOPIC_CONFIGS: &str = "/config/topics";
/// The parent of the brokers' dynamic settings.
pub const BROKER_CONFIGS: &str = "/config/brokers";
/// Brokers notify each other of changed settings and quotas here.
pub const CONFIG_CHANGES: &str = "/config/changes";
/// The name of the cluster-wide default under [`BROKER_CONFIGS`].
pub const ALL_BROKERS: &str = "<default>";
/// `/latest_producer_id_block`: the last block of producer ids handed to a broker.
pub const PRODUCER_IDS: &str = "/latest_producer_id_block";
pub const CLUSTER_ID: &str = "/cluster/id";

/// Nodes that every broker creates at start if they are missing, parents first.
pub const PERSISTENT: &[&str] = &[
    "/brokers",
    BROKER_IDS,
    TOPICS,
    "/brokers/seqid",
    "/admin",
    DELETE_TOPICS,
    "/config",
    TOPIC_CONFIGS,
    CONFIG_CHANGES,
    BROKER_CONFIGS,
    ISR_CHANGES,
    LOG_DIR_EVENTS,
    "/cluster",
];

/// `/brokers/ids/N`.
pub fn broker(id: i32) -> String {
    format!("{BROKER_IDS}/{id}")
}

/// `/brokers/topics/T`.
pub fn topic(topic: &str) -> String {
    format!("{TOPICS}/{topic}")
}

/// `/brokers/topics/T/partitions`.
pub fn partitions(topic: &str) -> String {
    format!("{TOPICS}/{topic}/partitions")
}

/// `/brokers/topics/T/partitions/P`.
pub fn partition(partition: Partition) -> String {
    format!("{TOPICS}/{}/partitions/{}", partition.topic, partition.index)
}

/// `/brokers/topics/T/partitions/P/state`.
pub fn state(partition: Partition) -> String {
    format!("{TOPICS}/{}/partitions/{}/state", partition.topic, partition.index)
}

/// `/config/topics/T`.
pub fn topic_config(topic: &str) -> String {
    format!("{TOPIC_CONFIGS}/{topic}")
}

/// The path of a resource's dynamic settings: `/config/topics/T` or `/config/brokers/N`.
pub fn config(owner: ConfigResource<'_>) -> String {
    match owner {
        ConfigResource::Topic(topic) => topic_config(topic),
        ConfigResource::AllBrokers => format!("{BROKER_CONFIGS}/{ALL_BROKERS}"),
        ConfigResource::Broker(id) => format!("{BROKER_CONFIGS}/{id}"),
        ConfigResource::Group(_) => unreachable!("only KRaft clusters accept the settings of groups"),
    }
}

/// `/admin/delete_topics/T`.
pub fn delete_topic(topic: &str) -> String {
    format!("{DELETE_TOPICS}/{topic}")
}

/// The content of a znode.
pub trait Content: Serialize + for<'a> Deserialize<'a> {
    /// Encodes as JSON, as Kafka does.
    fn encode(&self) -> Bytes {
        serde_json::to_vec(self).expect("plain data serializes to JSON").into()
    }

    /// Decodes JSON. `None` if the bytes are malformed.
    fn decode(bytes: &[u8]) -> Option<Self> {
        serde_json::from_slice(bytes).ok()
    }
}

/// `/controller`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Controller {
    /// Always 1.
    pub version: i32,
    /// The controller's broker id.
    pub brokerid: i32,
    /// The time of the election in ms since 1970, by the broker's clock.
    pub timestamp: String,
}

/// `/brokers/ids/N`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Registration {
    /// Always 5.
    pub version: i32,
    pub host: String,
    pub port: u16,
    /// `LISTENER://HOST:PORT`.
    pub endpoints: Vec<String>,
    /// Listener to security protocol.
    pub listener_security_protocol_map: BTreeMap<String, String>,
    /// The time of the registration in ms since 1970, by the broker's clock.
    pub timestamp: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rack: Option<String>,
    /// -1: no JMX.
    pub jmx_port: i32,
}

impl Registration {
    pub fn new(address: Address, rack: Option<String>, wall_ms: i64) -> Registration {
        Registration {
            version: 5,
            host: address.host.to_string(),
            port: address.port,
            endpoints: vec![format!("PLAINTEXT://{address}")],
            listener_security_protocol_map: BTreeMap::from([("PLAINTEXT".to_owned(), "PLAINTEXT".to_owned())]),
            timestamp: wall_ms.to_string(),
            rack,
            jmx_port: -1,
        }
    }

    pub fn address(&self) -> Address {
        Address::new(self.host.as_str(), self.port)
    }
}

/// `/brokers/topics/T`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TopicAssignment {
    /// Always 3.
    pub version: i32,
    /// The topic id in Kafka's base64.
    #[serde(with = "topic_id")]
    pub topic_id: Uuid,
    /// Replicas of each partition, preferred leader first.
    pub partitions: Map<i32, Vec<i32>>,
    /// Replicas being added.
    #[serde(default)]
    pub adding_replicas: Map<i32, Vec<i32>>,
    /// Replicas being removed.
    #[serde(default)]
    pub removing_replicas: Map<i32, Vec<i32>>,
}

impl TopicAssignment {
    /// Each partition's replicas, with its reassignment in progress.
    pub fn placements(self) -> Map<i32, Placement> {
        let TopicAssignment { partitions, mut adding_replicas, mut removing_replicas, .. } = self;
        let placement = |(index, replicas)| {
            let adding = adding_replicas.remove(&index).unwrap_or_default();
            let removing = removing_replicas.remove(&index).unwrap_or_default();
            (index, Placement { replicas, adding, removing })
        };
        partitions.into_iter().map(placement).collect()
    }

    /// Replaces one partition's replicas and reassignment.
    pub fn set_placement(&mut self, index: i32, placement: &Placement) {
        let set = |map: &mut Map<i32, Vec<i32>>, ids: &[i32]| match ids {
            [] => drop(map.remove(&index)),
            ids => drop(map.insert(index, ids.to_vec())),
        };
        set(&mut self.partitions, &placement.replicas);
        set(&mut self.adding_replicas, &placement.adding);
        set(&mut self.removing_replicas, &placement.removing);
    }
}

/// `/brokers/topics/T/partitions/P/state`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PartitionState {
    /// The epoch of the controller that elected the leader.
    pub controller_epoch: i32,
    /// The leader's broker id, or -1.
    pub leader: i32,
    /// Always 1.
    pub version: i32,
    pub leader_epoch: i32,
    /// The in-sync replicas.
    pub isr: Vec<i32>,
}

/// `/isr_change_notification/isr_change_*`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct IsrChangeNotification {
    /// Always 1.
    pub version: i32,
    /// The partitions whose ISR changed.
    pub partitions: Vec<TopicPartition>,
}

/// `/log_dir_event_notification/log_dir_event_*`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LogDirEvent {
    /// Always 1.
    pub version: i32,
    /// The broker whose directory failed.
    pub broker: i32,
    /// Always 1, for a failure.
    pub event: i32,
}

/// `/config/changes/config_change_*`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ConfigChange {
    /// Always 2.
    pub version: i32,
    /// The path of the changed znode below `/config`, such as `topics/orders`.
    pub entity_path: String,
}

/// A partition in a notification.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct TopicPartition {
    pub topic: String,
    pub partition: i32,
}

/// `/config/topics/T`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TopicConfig {
    /// Always 1.
    pub version: i32,
    /// The dynamic settings.
    pub config: BTreeMap<String, String>,
}

/// `/latest_producer_id_block`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProducerIdBlock {
    /// Always 1.
    pub version: i32,
    /// The broker that took the block.
    pub broker: i32,
    /// The first id, in decimal.
    pub block_start: String,
    /// The last id, in decimal.
    pub block_end: String,
}

/// `/cluster/id`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ClusterId {
    /// Always "1".
    pub version: String,
    /// The id in Kafka's base64.
    pub id: String,
}

impl Content for Controller {}
impl Content for Registration {}
impl Content for TopicAssignment {}
impl Content for PartitionState {}
impl Content for IsrChangeNotification {}
impl Content for LogDirEvent {}
impl Content for ConfigChange {}
impl Content for TopicConfig {}
impl Content for ProducerIdBlock {}
impl Content for ClusterId {}

const BASE64: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

/// An id as Kafka prints it: its 16 bytes in URL-safe base64 without padding, 22 characters.
pub fn id_to_text(id: Uuid) -> String {
    let number = u128::from_be_bytes(*id.as_bytes());
    let digit = |index: u32| {
        let shift = 122 - 6 * index as i32;
        let bits = if shift >= 0 { number >> shift } else { number << -shift };
        char::from(BASE64[(bits & 63) as usize])
    };
    (0..22).map(digit).collect()
}

/// Parses the output of [`id_to_text`].
pub fn id_from_text(text: &str) -> Option<Uuid> {
    if text.len() != 22 {
        return None;
    }
    let mut number = 0u128;
    for (index, byte) in text.bytes().enumerate() {
        let bits = BASE64.iter().position(|digit| *digit == byte)? as u128;
        let shift = 122 - 6 * index as i32;
        number |= if shift >= 0 { bits << shift } else { bits >> -shift };
    }
    Some(Uuid::from_bytes(number.to_be_bytes()))
}

mod topic_id {
    use serde::{Deserialize, Deserializer, Serializer};
    use uuid::Uuid;

    pub fn serialize<S: Serializer>(id: &Uuid, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&super::id_to_text(*id))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Uuid, D::Error> {
        let text = String::deserialize(deserializer)?;
        super::id_from_text(&text).ok_or_else(|| serde::de::Error::custom("not a topic id"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn znode_contents_match_kafkas_json() {
        let state = PartitionState { controller_epoch: 1, leader: 2, version: 1, leader_epoch: 0, isr: vec![2, 3] };
        let json = r#"{"controller_epoch":1,"leader":2,"version":1,"leader_epoch":0,"isr":[2,3]}"#;
        assert_eq!(state.encode(), json);
        assert_eq!(PartitionState::decode(json.as_bytes()), Some(state));
        assert_eq!(PartitionState::decode(b"{}"), None);
        // Written by a Kafka 3.9 broker.
        let topic = br#"{"removing_replicas":{},"partitions":{"0":[1,2]},"topic_id":"8KgcNG5nTYGzlMR9ZZr4XA","adding_replicas":{},"version":3}"#;
        let topic = TopicAssignment::decode(topic).unwrap();
        assert_eq!(topic.partitions[&0], [1, 2]);
        assert_eq!(TopicAssignment::decode(&topic.encode()), Some(topic));
    }

    #[test]
    fn topic_ids_round_trip_through_base64() {
        for number in [0, 1, u128::MAX, 0x0123_4567_89ab_cdef_0011_2233_4455_6677] {
            let id = Uuid::from_u128(number);
            assert_eq!(id_from_text(&id_to_text(id)), Some(id));
        }
        assert_eq!(id_to_text(Uuid::from_u128(0)), "AAAAAAAAAAAAAAAAAAAAAA");
        assert_eq!(id_to_text(Uuid::from_u128(1)), "AAAAAAAAAAAAAAAAAAAAAQ", "as java.util.Base64 pads bits");
        assert_eq!(id_from_text("short"), None);
        assert_eq!(id_from_text("!!!!!!!!!!!!!!!!!!!!!!"), None);
    }
}
