//! Names the metrics that depend on the version of Kafka, on its mode or on the client library.

use deployment::kafka::{Client, Cluster};
use plan::ClientLibrary;

use crate::kafka::effective::{has_zookeeper, is_at_least};

pub(super) const UNDER_REPLICATED: &str = "kafka.server:type=ReplicaManager,name=UnderReplicatedPartitions above 0";

pub(super) fn few_brokers(cluster: &Cluster) -> &'static str {
    match is_at_least(cluster, [3, 1]) {
        true => "kafka.controller:type=KafkaController,name=ActiveBrokerCount below 3",
        false => "kafka.server:type=KafkaServer,name=BrokerState is 3 (running) on fewer than three brokers",
    }
}

pub(super) fn at_min_isr(cluster: &Cluster) -> &'static str {
    match is_at_least(cluster, [2, 3]) {
        true => "kafka.server:type=ReplicaManager,name=AtMinIsrPartitionCount above 0 while all brokers run",
        false => "kafka.server:type=ReplicaManager,name=UnderMinIsrPartitionCount above 0 while one broker is down",
    }
}

pub(super) fn unclean_elections(cluster: &Cluster) -> String {
    match has_zookeeper(cluster) || is_at_least(cluster, [3, 9]) {
        true => "kafka.controller:type=ControllerStats,name=UncleanLeaderElectionsPerSec above 0".to_owned(),
        false => format!("{UNDER_REPLICATED}; KRaft counts unclean elections only from Kafka 3.9"),
    }
}

/// The groups of the consumer protocol (KIP-848) are counted separately.
pub(super) fn empty_groups(consumer: &Client) -> &'static str {
    match consumer.settings.value("group.protocol") {
        Some("consumer") => {
            "kafka.server:type=group-coordinator-metrics,state=empty consumer-group-count above 0 for hours"
        }
        _ => "kafka.coordinator.group:type=GroupMetadataManager,name=NumGroupsEmpty above 0 for hours",
    }
}

/// The metric of a client. librdkafka has statistics and errors instead of Java's metrics.
pub(super) fn of_client(client: &Client, java: &str, librdkafka: &str) -> String {
    if client.library.value == ClientLibrary::Librdkafka { librdkafka } else { java }.to_owned()
}
