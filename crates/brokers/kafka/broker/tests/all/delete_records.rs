//! Tests of DeleteRecords (KIP-107).

use wire::kafka::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use wire::kafka::messages::*;
use wire::kafka::{ErrorCode, Response};

use crate::support::*;

const EARLIEST: i64 = -2;
const SHORT_TIMEOUTS: &[(&str, &str)] =
    &[("zookeeper.session.timeout.ms", "6000"), ("replica.lag.time.max.ms", "5000")];

/// Deletes the records below `offset`. Returns the low watermark.
async fn delete_records(cluster: &Cluster, to: i32, offset: i64) -> Result<i64, ErrorCode> {
    let requested = DeleteRecordsPartition::default().with_offset(offset);
    let requested = DeleteRecordsTopic::default().with_name(topic_name(TOPIC)).with_partitions(vec![requested]);
    let request = DeleteRecordsRequest::default().with_topics(vec![requested]).with_timeout_ms(10_000);
    let Some(Response::DeleteRecords(response)) = cluster.call(to, 2, request).await else { panic!("no response") };
    let partition = &response.topics[0].partitions[0];
    match ErrorCode::from_code(partition.error_code) {
        ErrorCode::None => Ok(partition.low_watermark),
        error => Err(error),
    }
}

#[test]
fn deleted_records_are_gone_on_every_replica_and_after_a_restart() {
    simulate(110, async |world| {
        let mut cluster = Cluster::start(world, 3, SHORT_TIMEOUTS).await;
        cluster.create_topic(1, 3, &[]).await;
        let (leader, _) = cluster.await_partition(1, None, &[1, 2, 3]).await;
        assert_eq!(cluster.produce(leader, -1, &["a", "b", "c", "d"]).await, Ok(0));
        assert_eq!(delete_records(&cluster, leader, 5).await, Err(ErrorCode::OffsetOutOfRange));
        assert_eq!(delete_records(&cluster, other_brokers(leader)[0], 2).await, Err(ErrorCode::NotLeaderOrFollower));
        assert_eq!(delete_records(&cluster, leader, 2).await, Ok(2), "inside a batch");
        assert_eq!(delete_records(&cluster, leader, 1).await, Ok(2), "the log start never moves back");
        assert_eq!(cluster.list_offset(leader, EARLIEST, 5).await, Ok(2));
        assert_eq!(cluster.fetch(leader, 1).await, Err(ErrorCode::OffsetOutOfRange));
        // Wait for the log start checkpoint.
        cluster.world.sleep(61 * SECOND).await;
        cluster.world.kill(name(leader), ROOT);
        let (next, _) = cluster.await_partition(other_brokers(leader)[0], None, &other_brokers(leader)).await;
        assert_eq!(cluster.list_offset(next, EARLIEST, 5).await, Ok(2), "the new leader has the same log start");
        cluster.world.start(name(leader), ROOT);
        cluster.await_partition(next, Some(next), &[1, 2, 3]).await;
        assert_eq!(delete_records(&cluster, next, -1).await, Ok(4), "-1 means the high watermark");
        assert_eq!(cluster.produce(next, -1, &["e"]).await, Ok(4));
    });
}

#[test]
fn a_new_replica_copies_a_log_that_starts_inside_a_batch() {
    simulate(111, async |world| {
        let mut cluster = Cluster::start(world, 3, SHORT_TIMEOUTS).await;
        cluster.create_topic(1, 3, &[]).await;
        let (leader, _) = cluster.await_partition(1, None, &[1, 2, 3]).await;
        assert_eq!(cluster.produce(leader, -1, &["a", "b", "c", "d"]).await, Ok(0));
        assert_eq!(delete_records(&cluster, leader, 3).await, Ok(3));
        let [wiped_broker, observer] = other_brokers(leader);
        cluster.world.kill(name(wiped_broker), ROOT);
        cluster.world.replace_disk(name(wiped_broker));
        cluster.await_partition(leader, Some(leader), &sorted([leader, observer])).await;
        cluster.world.start(name(wiped_broker), ROOT);
        cluster.await_partition(leader, Some(leader), &[1, 2, 3]).await;
        assert_eq!(cluster.produce(leader, -1, &["e"]).await, Ok(4));
        cluster.world.kill(name(observer), ROOT);
        cluster.await_partition(leader, Some(leader), &sorted([leader, wiped_broker])).await;
        cluster.world.kill(name(leader), ROOT);
        cluster.await_partition(wiped_broker, Some(wiped_broker), &[wiped_broker]).await;
        assert_eq!(cluster.list_offset(wiped_broker, EARLIEST, 5).await, Ok(3));
        let (records, _) = cluster.fetch(wiped_broker, 3).await.expect("the broker leads");
        assert_eq!(records.last(), Some(&(4, "e".to_owned())));
    });
}

#[test]
fn a_compacted_topic_rejects_delete_records() {
    simulate(112, async |world| {
        let mut cluster = Cluster::start(world, 1, &[]).await;
        cluster.create_topic(1, 1, &[("cleanup.policy", "compact")]).await;
        assert_eq!(delete_records(&cluster, 1, 0).await, Err(ErrorCode::PolicyViolation));
    });
}

fn sorted(mut ids: [i32; 2]) -> [i32; 2] {
    ids.sort_unstable();
    ids
}

/// The size in bytes of the partition's log on a broker.
async fn log_size(cluster: &Cluster, broker: i32) -> i64 {
    let request = DescribeLogDirsRequest::default().with_topics(None);
    let Some(Response::DescribeLogDirs(response)) = cluster.call(broker, 2, request).await else {
        panic!("no response")
    };
    let mut topics = response.results.iter().flat_map(|directory| &directory.topics);
    topics.find(|topic| topic.name.as_str() == TOPIC).expect("the broker has a replica").partitions[0].partition_size
}

#[test]
fn the_last_segment_stays_until_it_expires_even_if_all_its_records_are_deleted() {
    simulate(113, async |world| {
        let mut cluster = Cluster::start(world, 3, &[("log.retention.check.interval.ms", "10000")]).await;
        cluster.create_topic(1, 3, &[("retention.ms", "120000")]).await;
        let (leader, _) = cluster.await_partition(1, None, &[1, 2, 3]).await;
        assert_eq!(cluster.produce(leader, -1, &["a", "b"]).await, Ok(0));
        assert_eq!(delete_records(&cluster, leader, -1).await, Ok(2));
        cluster.world.sleep(60 * SECOND).await;
        for broker in [1, 2, 3] {
            assert!(log_size(&cluster, broker).await > 0, "broker-{broker}");
        }
        cluster.world.sleep(120 * SECOND).await;
        for broker in [1, 2, 3] {
            assert_eq!(log_size(&cluster, broker).await, 0, "broker-{broker}");
        }
        assert_eq!(cluster.produce(leader, -1, &["c"]).await, Ok(2));
    });
}
