//! Tests of the consumer protocol (KIP-848) with raw requests: replication, loading, compaction and deletion.

use broker::Flaws;
use host::sim::World;
use trace::EventKind;
use wire::kafka::consumer_protocol::encode_subscription;
use wire::kafka::messages::join_group_request::JoinGroupRequestProtocol;
use wire::kafka::messages::*;
use wire::kafka::{ErrorCode, Response};

use crate::support::*;

const THREE_BROKERS: &[(&str, &str)] =
    &[("inter.broker.protocol.version", "4.3"), ("offsets.topic.num.partitions", "1"), ("min.insync.replicas", "2")];

const SINGLE_BROKER: &[(&str, &str)] = &[
    ("inter.broker.protocol.version", "4.3"),
    ("offsets.topic.num.partitions", "1"),
    ("offsets.topic.replication.factor", "1"),
    ("offsets.topic.segment.bytes", "1000"),
    ("log.cleaner.backoff.ms", "1000"),
    ("group.consumer.assignment.interval.ms", "0"),
];

/// A member epoch and the assigned partitions of the topic.
type Assigned = (i32, Vec<i32>);

fn group_id() -> GroupId {
    GroupId(text("mail"))
}

/// A full heartbeat of a member that owns nothing.
fn heartbeat(member: &str, epoch: i32) -> ConsumerGroupHeartbeatRequest {
    ConsumerGroupHeartbeatRequest::default()
        .with_group_id(group_id())
        .with_member_id(text(member))
        .with_member_epoch(epoch)
        .with_rebalance_timeout_ms(60_000)
        .with_subscribed_topic_names(Some(vec![topic_name(TOPIC)]))
        .with_topic_partitions(Some(Vec::new()))
}

async fn send(cluster: &Cluster, at: i32, request: ConsumerGroupHeartbeatRequest) -> Result<Assigned, ErrorCode> {
    let Some(Response::ConsumerGroupHeartbeat(response)) = cluster.call(at, 1, request).await else {
        return Err(ErrorCode::NetworkException);
    };
    let topics = response.assignment.into_iter().flat_map(|it| it.topic_partitions);
    match ErrorCode::from_code(response.error_code) {
        ErrorCode::None => Ok((response.member_epoch, topics.flat_map(|it| it.partitions).collect())),
        error => Err(error),
    }
}

/// The group's state, epoch and number of members.
async fn describe(cluster: &Cluster, at: i32) -> Result<String, ErrorCode> {
    let request = ConsumerGroupDescribeRequest::default().with_group_ids(vec![group_id()]);
    let Some(Response::ConsumerGroupDescribe(response)) = cluster.call(at, 1, request).await else {
        return Err(ErrorCode::NetworkException);
    };
    let group = &response.groups[0];
    match ErrorCode::from_code(group.error_code) {
        ErrorCode::None => Ok(format!("{} {} {}", group.group_state.as_str(), group.group_epoch, group.members.len())),
        error => Err(error),
    }
}

async fn group_types(cluster: &Cluster, at: i32) -> Vec<String> {
    let Some(Response::ListGroups(response)) = cluster.call(at, 5, ListGroupsRequest::default()).await else {
        panic!("no response to ListGroups")
    };
    response.groups.iter().map(|it| it.group_type.to_string()).collect()
}

/// Waits until the coordinator that broker `at` names has loaded, and returns its id.
async fn await_coordinator(cluster: &mut Cluster, at: i32) -> i32 {
    let mut id = 0;
    let has_loaded = async |cluster: &mut Cluster| {
        let request = FindCoordinatorRequest::default().with_coordinator_keys(vec![group_id().0]);
        let Some(Response::FindCoordinator(response)) = cluster.call(at, 4, request).await else { return false };
        id = response.coordinators[0].node_id.0;
        id > 0 && matches!(describe(cluster, id).await, Ok(_) | Err(ErrorCode::GroupIdNotFound))
    };
    cluster.wait_until("a coordinator", has_loaded).await;
    id
}

/// Starts a cluster in which the member `a` owns both partitions in epoch 2. Also returns the coordinator.
async fn start(world: World, brokers: i16) -> (Cluster, i32) {
    let settings = if brokers == 1 { SINGLE_BROKER } else { THREE_BROKERS };
    let mut cluster = Cluster::start_with_controller(world, brokers.into(), settings, Flaws::NONE).await;
    cluster.create_topic(2, brokers, &[]).await;
    let coordinator = await_coordinator(&mut cluster, 1).await;
    assert_eq!(send(&cluster, coordinator, heartbeat("a", 0)).await, Ok((2, vec![0, 1])));
    (cluster, coordinator)
}

async fn restart(cluster: &Cluster) {
    cluster.world.kill(name(1), ROOT);
    cluster.world.start(name(1), ROOT);
    cluster.world.sleep(20 * SECOND).await;
}

#[test]
fn a_change_of_coordinator_changes_no_epoch() {
    simulate(1, async |world| {
        let (mut cluster, first) = start(world, 3).await;
        cluster.world.kill(name(first), ROOT);
        cluster.world.sleep(12 * SECOND).await;
        let second = await_coordinator(&mut cluster, other_brokers(first)[0]).await;
        assert_eq!(send(&cluster, second, heartbeat("a", 2)).await, Ok((2, vec![0, 1])));
        assert_eq!(group_types(&cluster, second).await, ["consumer"]);
        cluster.world.sleep(46 * SECOND).await;
        assert_eq!(describe(&cluster, second).await.as_deref(), Ok("Empty 3 0"));
    });
}

#[test]
fn a_change_gets_no_response_and_no_event_until_it_is_replicated() {
    simulate(2, async |world| {
        let (mut cluster, coordinator) = start(world, 3).await;
        other_brokers(coordinator).into_iter().for_each(|id| _ = cluster.world.kill(name(id), ROOT));
        let joins = |cluster: &mut Cluster| {
            let events = cluster.event_kinds(name(coordinator));
            events.iter().filter(|it| matches!(it, EventKind::MemberJoined { .. })).count()
        };
        for request in [heartbeat("b", 0), heartbeat("b", 0), heartbeat("a", 2)] {
            assert_eq!(send(&cluster, coordinator, request).await, Err(ErrorCode::CoordinatorNotAvailable));
        }
        assert_eq!(joins(&mut cluster), 1);
        other_brokers(coordinator).into_iter().for_each(|id| _ = cluster.world.start(name(id), ROOT));
        cluster.world.sleep(15 * SECOND).await;
        assert_eq!(joins(&mut cluster), 2);
        assert_eq!(send(&cluster, coordinator, heartbeat("b", 0)).await, Ok((3, vec![1])));
    });
}

#[test]
fn a_change_that_is_too_large_for_the_log_is_undone() {
    simulate(3, async |world| {
        let (cluster, coordinator) = start(world, 3).await;
        let topics = (0..40).map(|index| topic_name(&format!("{index}{}", "x".repeat(30_000)))).collect();
        let request = heartbeat("b", 0).with_subscribed_topic_names(Some(topics));
        assert_eq!(send(&cluster, coordinator, request).await, Err(ErrorCode::UnknownServerError));
        assert_eq!(describe(&cluster, coordinator).await.as_deref(), Ok("Stable 2 1"));
    });
}

#[test]
fn a_deleted_group_stays_deleted_after_a_restart() {
    simulate(4, async |world| {
        let (cluster, _) = start(world, 1).await;
        let delete =
            async || match cluster.call(1, 2, DeleteGroupsRequest::default().with_groups_names(vec![group_id()])).await
            {
                Some(Response::DeleteGroups(response)) => ErrorCode::from_code(response.results[0].error_code),
                other => panic!("{other:?}"),
            };
        assert_eq!(delete().await, ErrorCode::NonEmptyGroup);
        assert_eq!(send(&cluster, 1, heartbeat("a", -1)).await, Ok((-1, vec![])));
        assert_eq!(delete().await, ErrorCode::None);
        restart(&cluster).await;
        assert_eq!(describe(&cluster, 1).await, Err(ErrorCode::GroupIdNotFound));
        assert!(group_types(&cluster, 1).await.is_empty());
    });
}

#[test]
fn a_downgrade_and_an_upgrade_each_survive_a_restart() {
    simulate(5, async |world| {
        let (cluster, _) = start(world, 1).await;
        let subscription = encode_subscription(&ConsumerProtocolSubscription::default().with_topics(vec![text(TOPIC)]));
        let protocol = JoinGroupRequestProtocol::default().with_name(text("range")).with_metadata(subscription);
        let join = JoinGroupRequest::default()
            .with_group_id(group_id())
            .with_group_instance_id(Some(text("old")))
            .with_session_timeout_ms(120_000)
            .with_rebalance_timeout_ms(120_000)
            .with_protocol_type(text("consumer"))
            .with_protocols(vec![protocol]);
        let Some(Response::JoinGroup(joined)) = cluster.call(1, 9, join).await else { panic!("no response") };
        assert_eq!((joined.error_code, joined.generation_id, joined.leader.as_str()), (0, 3, ""));
        send(&cluster, 1, heartbeat("a", -1)).await.unwrap();
        restart(&cluster).await;
        assert_eq!(group_types(&cluster, 1).await, ["classic"]);
        assert_eq!(send(&cluster, 1, heartbeat("b", 0)).await.map(|(epoch, _)| epoch), Ok(4));
        restart(&cluster).await;
        assert_eq!(describe(&cluster, 1).await.as_deref(), Ok("Reconciling 4 2"));
    });
}

#[test]
fn a_group_loads_from_a_compacted_log() {
    simulate(6, async |world| {
        let (mut cluster, _) = start(world, 1).await;
        for _ in 0..10 {
            send(&cluster, 1, heartbeat("b", 0)).await.unwrap();
            send(&cluster, 1, heartbeat("b", -1)).await.unwrap();
        }
        assert_eq!(send(&cluster, 1, heartbeat("a", 2)).await, Ok((22, vec![0, 1])));
        cluster.world.sleep(20 * SECOND).await;
        assert!(cluster.event_kinds(name(1)).iter().any(|it| matches!(it, EventKind::LogCleaned { removed: 1.., .. })));
        restart(&cluster).await;
        assert_eq!(describe(&cluster, 1).await.as_deref(), Ok("Stable 22 1"));
    });
}
