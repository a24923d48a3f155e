//! Tests ShareFetch and ShareAcknowledge with the share coordinator, over connections that stay open.

use broker::{Flaw, Flaws};
use host::Connection;
use host::sim::World;
use uuid::Uuid;
use wire::kafka::messages::initialize_share_group_state_request::{InitializeStateData, PartitionData};
use wire::kafka::messages::share_fetch_request::{AcknowledgementBatch, FetchPartition, FetchTopic};
use wire::kafka::messages::*;
use wire::kafka::share::{self, AcknowledgeType};
use wire::kafka::{Api, ErrorCode, RequestHeader, Response, decode_response, encode_request};

use crate::support::*;

const GROUP: &str = "jobs";
const SETTINGS: &[(&str, &str)] = &[
    ("inter.broker.protocol.version", "4.3"),
    ("share.coordinator.state.topic.num.partitions", "1"),
    ("share.coordinator.state.topic.replication.factor", "1"),
    ("share.coordinator.state.topic.min.isr", "1"),
];

/// The first offset, the last offset and the delivery count of each acquired range.
type Acquired = Vec<(i64, i64, i16)>;

/// A member's share session.
struct Member {
    id: &'static str,
    topic_id: Uuid,
    epoch: i32,
    max_bytes: i32,
    connection: Connection,
}

impl Member {
    async fn connect(cluster: &Cluster, broker: i32, id: &'static str) -> Member {
        let connection = cluster.client.connect(address(broker), broker::kafka_framing(), ROOT).await.unwrap();
        Member { id, topic_id: topic_id(cluster, broker).await, epoch: 0, max_bytes: 50 << 20, connection }
    }

    /// Acknowledges, then waits up to 5 s for records. Returns them and the acknowledgement's error.
    async fn fetch(&mut self, acknowledged: &[(i64, i64, AcknowledgeType)]) -> (Acquired, ErrorCode) {
        let batches = acknowledged.iter().map(|(first, last, kind)| {
            let batch = AcknowledgementBatch::default().with_first_offset(*first).with_last_offset(*last);
            batch.with_acknowledge_types(vec![*kind as i8])
        });
        let partition = FetchPartition::default().with_acknowledgement_batches(batches.collect());
        let request = ShareFetchRequest::default()
            .with_group_id(Some(GroupId(text(GROUP))))
            .with_member_id(Some(text(self.id)))
            .with_share_session_epoch(self.epoch)
            .with_max_wait_ms(5_000)
            .with_max_records(500)
            .with_batch_size(500)
            .with_max_bytes(self.max_bytes)
            .with_topics(vec![FetchTopic::default().with_topic_id(self.topic_id).with_partitions(vec![partition])]);
        self.epoch += 1;
        let header = RequestHeader::new(Api::ShareFetch, 2, 1, None);
        let frame = encode_request(&header, &share::ShareFetchRequest::from(request).into()).unwrap().join();
        self.connection.sender.send(ROOT, frame).await.unwrap();
        let frame = self.connection.receiver.next().await.unwrap();
        let Ok((_, Response::ShareFetch(response))) = decode_response(header.api_key, 2, frame.bytes) else {
            panic!("no ShareFetch response")
        };
        let data = response.base.responses.first().map(|topic| topic.partitions[0].clone()).unwrap_or_default();
        assert_eq!((response.base.error_code, data.error_code), (0, 0));
        assert_eq!(data.records.unwrap_or_default().is_empty(), data.acquired_records.is_empty());
        let acquired = data.acquired_records.iter().map(|it| (it.first_offset, it.last_offset, it.delivery_count));
        (acquired.collect(), ErrorCode::from_code(data.acknowledge_error_code))
    }
}

async fn topic_id(cluster: &Cluster, broker: i32) -> Uuid {
    cluster.metadata(broker, &[TOPIC]).await.unwrap().topics[0].topic_id
}

/// Starts two brokers. Broker 1 is the share coordinator, and broker 2 leads four records that the group has not read.
async fn start(world: World, flaws: Flaws) -> Cluster {
    let mut cluster = Cluster::start_with_controller(world, 2, SETTINGS, flaws).await;
    let state_topic = create_topics_request::CreatableTopic::default()
        .with_name(topic_name("__share_group_state"))
        .with_num_partitions(-1)
        .with_replication_factor(-1)
        .with_assignments(vec![
            create_topics_request::CreatableReplicaAssignment::default().with_broker_ids(vec![BrokerId(1)]),
        ]);
    cluster.call(1, 7, CreateTopicsRequest::default().with_topics(vec![state_topic]).with_timeout_ms(10_000)).await;
    cluster.create_topic_on(&[2]).await;
    cluster.await_partition(2, Some(2), &[2]).await;
    cluster.produce(2, -1, &["a", "b", "c", "d"]).await.unwrap();
    let topic = InitializeStateData::default().with_topic_id(topic_id(&cluster, 2).await);
    let topic = topic.with_partitions(vec![PartitionData::default().with_state_epoch(1).with_start_offset(0)]);
    let request = InitializeShareGroupStateRequest::default().with_group_id(text(GROUP)).with_topics(vec![topic]);
    let is_stored = async |cluster: &mut Cluster| match cluster.call(1, 0, request.clone()).await {
        Some(Response::InitializeShareGroupState(response)) => response.results[0].partitions[0].error_code == 0,
        _ => false,
    };
    cluster.wait_until("the share state is initialized", is_stored).await;
    cluster
}

#[test]
fn a_closed_connection_frees_records_at_once_and_a_silent_member_when_its_lock_expires() {
    simulate(80, async |world| {
        let cluster = start(world, Flaws::NONE).await;
        let (mut a, mut b) = (Member::connect(&cluster, 2, "a").await, Member::connect(&cluster, 2, "b").await);
        assert_eq!(a.fetch(&[]).await.0, [(0, 3, 1)]);
        assert_eq!(b.fetch(&[]).await.0, []);
        drop(a);
        assert_eq!(b.fetch(&[]).await.0, [(0, 3, 2)]);

        let mut c = Member::connect(&cluster, 2, "c").await;
        cluster.world.sleep(22 * SECOND).await;
        assert_eq!(c.fetch(&[]).await.0, []);
        assert_eq!(c.fetch(&[]).await.0, [(0, 3, 3)]);
        let accept = [(0, 3, AcknowledgeType::Accept)];
        assert_eq!(b.fetch(&accept).await, (vec![], ErrorCode::InvalidRecordState));
        assert_eq!(c.fetch(&accept).await, (vec![], ErrorCode::None));
        assert_eq!(b.fetch(&accept).await, (vec![], ErrorCode::None));
    });
}

#[test]
fn a_fetch_acquires_as_many_batches_as_its_max_bytes_allow() {
    for (max_bytes, last_offset) in [(50 << 20, 13), (2_000_000, 6), (1, 3)] {
        simulate(83, async move |world| {
            let cluster = start(world, Flaws::NONE).await;
            for _ in 0..10 {
                cluster.produce(2, -1, &[&"x".repeat(600_000)]).await.unwrap();
            }
            let mut member = Member { max_bytes, ..Member::connect(&cluster, 2, "a").await };
            assert_eq!(member.fetch(&[]).await.0, [(0, last_offset, 1)]);
        });
    }
}

#[test]
fn a_restarted_leader_delivers_all_unfinished_records_unless_it_skips_gaps() {
    for (flaws, expected) in [
        (Flaws::NONE, vec![(0, 0, 1), (2, 2, 2), (3, 3, 1)]),
        (Flaws::NONE.with(Flaw::ShareGapsSkipped), vec![(2, 2, 2), (3, 3, 1)]),
    ] {
        simulate(81, async move |world| {
            let mut cluster = start(world, flaws).await;
            let mut a = Member::connect(&cluster, 2, "a").await;
            a.fetch(&[]).await;
            let acknowledged = [(1, 1, AcknowledgeType::Accept), (2, 2, AcknowledgeType::Release)];
            assert_eq!(a.fetch(&acknowledged).await, (vec![(2, 2, 2)], ErrorCode::None));
            cluster.world.start(name(2), cluster.world.kill(name(2), ROOT));
            cluster.wait_until("broker 2 leads again", async |cluster| cluster.fetch(2, 0).await.is_ok()).await;
            assert_eq!(Member::connect(&cluster, 2, "b").await.fetch(&[]).await.0, expected);
        });
    }
}

#[test]
fn records_whose_acknowledgement_is_not_stored_come_again_unless_their_lock_is_lost() {
    for (flaws, expected) in [(Flaws::NONE, vec![(0, 3, 2)]), (Flaws::NONE.with(Flaw::ShareLockLostInRollback), vec![])]
    {
        simulate(82, async move |world| {
            let cluster = start(world, flaws).await;
            let mut a = Member::connect(&cluster, 2, "a").await;
            a.fetch(&[]).await;
            cluster.world.sleep(29 * SECOND).await;
            cluster.world.kill(name(1), ROOT);
            let (mut acquired, error) = a.fetch(&[(0, 3, AcknowledgeType::Accept)]).await;
            assert_ne!(error, ErrorCode::None);
            acquired.extend(a.fetch(&[]).await.0);
            assert_eq!(acquired, expected);
        });
    }
}
