//! Tests with one broker and one ZooKeeper server.

use trace::EventKind;
use wire::kafka::messages::{ApiVersionsRequest, InitProducerIdRequest};
use wire::kafka::{ErrorCode, Response};

use crate::support::*;

#[test]
fn a_topic_is_created_written_and_read() {
    simulate(1, async |world| {
        let mut cluster = Cluster::start(world, 1, &[]).await;
        cluster.create_topic(1, 1, &[]).await;
        assert_eq!(cluster.partition(1).await, Some((1, 0, vec![1])));
        assert_eq!(cluster.produce(1, -1, &["a", "b"]).await, Ok(0));
        assert_eq!(cluster.produce(1, 1, &["c"]).await, Ok(2));
        let (values, high_watermark) = cluster.fetch(1, 1).await.unwrap();
        assert_eq!(high_watermark, 3);
        assert_eq!(values, [(0, "a"), (1, "b"), (2, "c")].map(|(offset, value)| (offset, value.to_owned())));
        assert_eq!(cluster.fetch(1, 4).await, Err(ErrorCode::OffsetOutOfRange));
        assert_eq!(cluster.list_offset(1, -1, 7).await, Ok(3));
        assert_eq!(cluster.list_offset(1, -2, 1).await, Ok(0));
        let event_kinds = cluster.event_kinds("broker-1");
        for expected in
            ["BrokerRegistered", "ControllerElected", "PartitionCreated", "LeadershipDecided", "BecameLeader"]
        {
            assert!(event_kinds.iter().any(|kind| format!("{kind:?}").starts_with(expected)), "{expected}");
        }
        let acked = event_kinds.iter().filter(|kind| matches!(kind, EventKind::ProduceAcked { .. })).count();
        let served = event_kinds.iter().filter(|kind| matches!(kind, EventKind::Served { .. })).count();
        assert_eq!((acked, served), (2, 2));
    });
}

#[test]
fn an_incremental_fetch_returns_only_changed_partitions() {
    simulate(9, async |world| {
        let mut cluster = Cluster::start(world, 1, &[]).await;
        cluster.create_topic(1, 1, &[]).await;
        let fetch = async |id, epoch, with_partitions: bool| {
            let mut request = fetch_request(0, 0).with_session_id(id).with_session_epoch(epoch);
            request.topics.retain(|_| with_partitions);
            let Some(Response::Fetch(response)) = cluster.call(1, 11, request).await else { panic!("no response") };
            let counts = response.responses.iter().flat_map(|topic| &topic.partitions);
            let counts: Vec<_> = counts.map(|it| values(it.records.clone().unwrap_or_default()).len()).collect();
            (ErrorCode::from_code(response.error_code), response.session_id, counts)
        };
        let (error, id, counts) = fetch(0, 0, true).await;
        assert_eq!((error, counts), (ErrorCode::None, vec![0]));
        assert!(id > 0, "a full fetch opens a session");
        assert_eq!(fetch(id, 1, false).await, (ErrorCode::None, id, Vec::new()));
        cluster.produce(1, -1, &["a", "b"]).await.unwrap();
        assert_eq!(fetch(id, 2, false).await, (ErrorCode::None, id, vec![2]));
        assert_eq!(fetch(id, 9, false).await, (ErrorCode::InvalidFetchSessionEpoch, 0, Vec::new()));
        assert_eq!(fetch(id, -1, true).await, (ErrorCode::None, 0, vec![2]), "epoch -1 closes the session");
        assert_eq!(fetch(id, 3, false).await, (ErrorCode::FetchSessionIdNotFound, 0, Vec::new()));
    });
}

#[test]
fn offsets_are_found_by_time() {
    simulate(8, async |world| {
        let mut cluster = Cluster::start(world, 1, &[]).await;
        cluster.create_topic(1, 1, &[]).await;
        assert_eq!(cluster.list_offset(1, -3, 7).await, Ok(-1), "an empty log has no greatest timestamp");
        for time in [1_000, 3_000, 2_000] {
            let mut builder = wire::batch::BatchBuilder::default();
            builder.append(time, None, Some(b"first"), &[]);
            builder.append(time + 10, None, Some(b"second"), &[]);
            cluster.produce_batch(1, -1, builder.build(0, -1), 1_000).await.unwrap();
        }
        for (timestamp, found) in [(0, 0), (1_000, 0), (1_001, 1), (1_011, 2), (3_011, -1), (-3, 3)] {
            assert_eq!(cluster.list_offset(1, timestamp, 7).await, Ok(found), "{timestamp}");
        }
    });
}

#[test]
fn every_event_but_the_brokers_start_has_a_cause_before_it() {
    simulate(2, async |world| {
        let mut cluster = Cluster::start(world, 1, &[]).await;
        cluster.create_topic(1, 1, &[]).await;
        cluster.produce(1, -1, &["a"]).await.unwrap();
        cluster.collect();
        for event in cluster.events.iter().filter(|event| event.node == name(1)) {
            assert!(event.cause < event.id, "{event:?}");
            let has_no_cause = event.cause == ROOT;
            assert!(!has_no_cause || !is_decision(&event.kind), "{event:?}");
        }
    });
}

fn is_decision(kind: &EventKind) -> bool {
    use EventKind::*;
    matches!(
        kind,
        BrokerRegistered { .. }
            | ControllerElected { .. }
            | PartitionCreated { .. }
            | LeadershipDecided { .. }
            | ControlApplied { .. }
            | BecameLeader { .. }
            | Appended { .. }
            | HighWatermarkMoved { .. }
            | ProduceAcked { .. }
    )
}

#[test]
fn a_metadata_request_auto_creates_a_missing_topic() {
    simulate(3, async |world| {
        let mut cluster = Cluster::start(world, 1, &[("num.partitions", "3")]).await;
        let first = cluster.metadata(1, &[TOPIC]).await.unwrap();
        assert_eq!(first.topics[0].error_code, ErrorCode::LeaderNotAvailable.code());
        cluster.await_partition(1, Some(1), &[1]).await;
        assert_eq!(cluster.metadata(1, &[TOPIC]).await.unwrap().topics[0].partitions.len(), 3);
        let illegal = cluster.metadata(1, &["no/such"]).await.unwrap();
        assert_eq!(illegal.topics[0].error_code, ErrorCode::InvalidTopic.code());
    });
}

#[test]
fn records_and_high_watermark_survive_a_crash() {
    simulate(4, async |world| {
        let mut cluster = Cluster::start(world, 1, &[("zookeeper.session.timeout.ms", "6000")]).await;
        cluster.create_topic(1, 1, &[]).await;
        for value in ["a", "b", "c"] {
            cluster.produce(1, -1, &[value]).await.unwrap();
        }
        let crash = cluster.world.kill("broker-1", ROOT);
        cluster.world.sleep(SECOND).await;
        cluster.world.start("broker-1", crash);
        // The old registration lasts until its session expires. Then the broker leads again.
        cluster
            .wait_until("the partition is led again", async |cluster| {
                cluster.fetch(1, 0).await.is_ok_and(|(all, _)| all.len() == 3)
            })
            .await;
        let loaded = |kind: &EventKind| match kind {
            EventKind::LogLoaded { log_end, clean, .. } => Some((*log_end, *clean)),
            _ => None,
        };
        assert_eq!(cluster.event_kinds("broker-1").iter().find_map(loaded), Some((3, false)));
        assert_eq!(cluster.produce(1, -1, &["d"]).await, Ok(3));
    });
}

#[test]
fn an_idempotent_batch_sent_twice_is_stored_once() {
    simulate(5, async |world| {
        let mut cluster = Cluster::start(world, 1, &[]).await;
        cluster.create_topic(1, 1, &[]).await;
        let init_producer_id = || async {
            match cluster.call(1, 4, InitProducerIdRequest::default().with_transactional_id(None)).await {
                Some(Response::InitProducerId(response)) => response.producer_id.0,
                other => panic!("{other:?}"),
            }
        };
        let (first, second) = (init_producer_id().await, init_producer_id().await);
        assert_eq!((first, second), (0, 1));
        let mut builder = wire::batch::BatchBuilder::default();
        builder.producer(second, 0, 0).append(0, None, Some(b"once"), &[]);
        let batch = builder.build(0, -1);
        assert_eq!(cluster.produce_batch(1, -1, batch.clone(), 1_000).await, Ok(0));
        assert_eq!(cluster.produce_batch(1, -1, batch, 1_000).await, Ok(0));
        assert_eq!(cluster.fetch(1, 0).await.unwrap().1, 1);
    });
}

#[test]
fn a_fetch_waits_for_data_up_to_max_wait_ms() {
    simulate(6, async |world| {
        let mut cluster = Cluster::start(world, 1, &[]).await;
        cluster.create_topic(1, 1, &[]).await;
        let start_ns = cluster.world.now_ns();
        let Some(Response::Fetch(_)) = cluster.call(1, 11, fetch_request(0, 700)).await else { panic!("no response") };
        let waited = cluster.world.now_ns() - start_ns;
        assert!((700_000_000..800_000_000).contains(&waited), "{waited}");
        let fetch = cluster.call(1, 11, fetch_request(0, 5_000));
        let produce = async {
            cluster.world.sleep(SECOND).await;
            cluster.produce(1, 1, &["a"]).await.unwrap();
        };
        let start_ns = cluster.world.now_ns();
        let (fetched, _) = join(fetch, produce).await;
        let Some(Response::Fetch(response)) = fetched else { panic!("no response") };
        assert_eq!(response.responses[0].partitions[0].high_watermark, 1);
        assert!(cluster.world.now_ns() - start_ns < 2 * SECOND);
    });
}

#[test]
fn a_malformed_frame_closes_the_connection_and_leaves_the_broker_alive() {
    simulate(7, async |world| {
        let cluster = Cluster::start(world, 1, &[]).await;
        for frame in
            [vec![0, 0, 0, 8, 0, 1, 0, 11, 0, 0, 0, 1], vec![0, 0, 0, 8, 0, 99, 0, 0, 0, 0, 0, 1], vec![0, 0, 0, 1, 7]]
        {
            let mut connection = cluster.client.connect(address(1), broker::kafka_framing(), ROOT).await.unwrap();
            connection.sender.send(ROOT, frame.into()).await.unwrap();
            assert!(connection.receiver.next().await.is_err());
        }
        assert!(cluster.call(1, 3, ApiVersionsRequest::default()).await.is_some());
        assert!(cluster.world.is_up("broker-1"));
    });
}

#[test]
fn a_large_request_without_records_closes_its_connection_before_it_is_decoded() {
    simulate(19, async |world| {
        let cluster = Cluster::start(world, 1, &[]).await;
        let mut connection =
            cluster.client.connect(address(1), broker::kafka_framing(), ROOT).await.expect("the broker listens");
        // DescribeGroups version 0 with millions of empty group ids, which would take gigabytes to handle.
        let mut frame = vec![0; 9 << 20];
        let length = frame.len() as u32 - 4;
        frame[..4].copy_from_slice(&length.to_be_bytes());
        frame[5] = 15;
        let groups = (frame.len() as u32 - 18) / 2;
        (frame[12], frame[13]) = (0xff, 0xff); // no client id
        frame[14..18].copy_from_slice(&groups.to_be_bytes());
        connection.sender.send(ROOT, frame.into()).await.expect("the frame is sent");
        assert!(connection.receiver.next().await.is_err(), "there is no response");
        assert!(cluster.metadata(1, &[]).await.is_some(), "other connections are served");
    });
}
