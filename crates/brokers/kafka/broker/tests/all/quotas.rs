//! Tests of client quotas (KIP-13, KIP-546).

use std::time::Duration;

use wire::kafka::messages::alter_client_quotas_request::{EntityData, EntryData, OpData};
use wire::kafka::messages::produce_request::{PartitionProduceData, TopicProduceData};
use wire::kafka::messages::*;
use wire::kafka::{ErrorCode, Response};

use crate::support::*;

/// Sets or removes the default client quota `name`, in bytes per second.
pub async fn set_quota(cluster: &Cluster, to: i32, name: &'static str, rate: Option<f64>) -> ErrorCode {
    let entity = EntityData::default().with_entity_type(text("client-id")).with_entity_name(None);
    let operation = OpData::default().with_key(text(name)).with_value(rate.unwrap_or(0.0)).with_remove(rate.is_none());
    let entry = EntryData::default().with_entity(vec![entity]).with_ops(vec![operation]);
    let request = AlterClientQuotasRequest::default().with_entries(vec![entry]);
    let Some(Response::AlterClientQuotas(response)) = cluster.call(to, 1, request).await else { panic!("no response") };
    ErrorCode::from_code(response.entries[0].error_code)
}

async fn describe_quotas(cluster: &Cluster, to: i32) -> Vec<(String, f64)> {
    let Some(Response::DescribeClientQuotas(response)) =
        cluster.call(to, 1, DescribeClientQuotasRequest::default()).await
    else {
        panic!("no response");
    };
    let all = response.entries.expect("quotas").into_iter().flat_map(|entry| entry.values);
    all.map(|value| (value.key.to_string(), value.value)).collect()
}

/// Produces a record of `bytes` bytes. Returns the throttle time.
pub async fn produce(cluster: &Cluster, to: i32, bytes: usize) -> Duration {
    let records = batch(&[&"x".repeat(bytes)]);
    let partition = PartitionProduceData::default().with_index(0).with_records(Some(records));
    let topic = TopicProduceData::default().with_name(topic_name(TOPIC)).with_partition_data(vec![partition]);
    let request = ProduceRequest::default().with_acks(1).with_timeout_ms(1_000).with_topic_data(vec![topic]);
    let Some(Response::Produce(response)) = cluster.call(to, 9, request).await else { panic!("no response") };
    assert_eq!(response.responses[0].partition_responses[0].error_code, 0);
    Duration::from_millis(response.throttle_time_ms as u64)
}

#[test]
fn a_quota_holds_on_every_broker_and_after_a_restart() {
    simulate(120, async |world| {
        let mut cluster = Cluster::start(world, 3, &[("zookeeper.session.timeout.ms", "6000")]).await;
        cluster.create_topic(1, 3, &[]).await;
        let (leader, _) = cluster.await_partition(1, None, &[1, 2, 3]).await;
        let other = other_brokers(leader)[0];
        assert_eq!(produce(&cluster, leader, 20_000).await, Duration::ZERO);
        assert_eq!(set_quota(&cluster, other, "speed", Some(1.0)).await, ErrorCode::InvalidRequest);
        assert_eq!(set_quota(&cluster, other, "producer_byte_rate", Some(1_000.0)).await, ErrorCode::None);
        let quota = [("producer_byte_rate".to_owned(), 1_000.0)];
        cluster
            .wait_until("the leader knows the quota", async |cluster| describe_quotas(cluster, leader).await == quota)
            .await;
        assert!((10..12).contains(&produce(&cluster, leader, 20_000).await.as_secs()), "20 s at this rate, less 10 s");
        cluster.world.kill(name(leader), ROOT);
        cluster.await_partition(other, Some(other), &other_brokers(leader)).await;
        cluster.world.start(name(leader), ROOT);
        cluster.await_partition(other, Some(other), &[1, 2, 3]).await;
        assert_eq!(describe_quotas(&cluster, leader).await, quota);
        assert_eq!(set_quota(&cluster, leader, "producer_byte_rate", None).await, ErrorCode::None);
        cluster
            .wait_until("the quota is removed", async |cluster| describe_quotas(cluster, other).await.is_empty())
            .await;
        assert_eq!(produce(&cluster, other, 90_000).await, Duration::ZERO);
    });
}

#[test]
fn a_consumer_over_its_quota_gets_no_records_until_its_rate_drops() {
    simulate(121, async |world| {
        let mut cluster = Cluster::start(world, 1, &[]).await;
        cluster.create_topic(1, 1, &[]).await;
        for _ in 0..3 {
            produce(&cluster, 1, 6_000).await;
        }
        assert_eq!(set_quota(&cluster, 1, "consumer_byte_rate", Some(1_000.0)).await, ErrorCode::None);
        let fetch = async |cluster: &Cluster| {
            let Some(Response::Fetch(response)) = cluster.call(1, 12, fetch_request(0, 100)).await else {
                panic!("no response");
            };
            let records = response.responses.first().map_or(0, |it| it.partitions[0].records.as_ref().unwrap().len());
            (records, response.throttle_time_ms)
        };
        let (records, throttle_ms) = fetch(&cluster).await;
        assert!(
            (6_000..10_000).contains(&records) && throttle_ms == 0,
            "at most ten seconds of quota: {records}, {throttle_ms} ms"
        );
        let (records, throttle_ms) = fetch(&cluster).await;
        assert!(records == 0 && throttle_ms > 1_000, "{records}, {throttle_ms} ms");
        cluster.world.sleep(15 * SECOND).await;
        assert!(fetch(&cluster).await.0 > 6_000);
    });
}
