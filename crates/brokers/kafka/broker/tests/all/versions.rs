//! Tests that every advertised version of every API gets a response. A response with a field that its version lacks
//! cannot be encoded; the server then closes the connection, which fails these tests.

use wire::kafka::legacy;
use wire::kafka::messages::alter_configs_request as alter;
use wire::kafka::messages::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use wire::kafka::messages::create_partitions_request::CreatePartitionsTopic;
use wire::kafka::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use wire::kafka::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use wire::kafka::messages::delete_topics_request::DeleteTopicState;
use wire::kafka::messages::describe_configs_request::DescribeConfigsResource;
use wire::kafka::messages::elect_leaders_request::TopicPartitions;
use wire::kafka::messages::fetch_request::{FetchPartition, FetchTopic};
use wire::kafka::messages::incremental_alter_configs_request as incremental;
use wire::kafka::messages::join_group_request::JoinGroupRequestProtocol;
use wire::kafka::messages::leave_group_request::MemberIdentity;
use wire::kafka::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::kafka::messages::metadata_request::MetadataRequestTopic;
use wire::kafka::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use wire::kafka::messages::offset_delete_request::{OffsetDeleteRequestPartition, OffsetDeleteRequestTopic};
use wire::kafka::messages::offset_fetch_request::{
    OffsetFetchRequestGroup, OffsetFetchRequestTopic, OffsetFetchRequestTopics,
};
use wire::kafka::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use wire::kafka::messages::produce_request::{PartitionProduceData, TopicProduceData};
use wire::kafka::messages::*;
use wire::kafka::{Api, ErrorCode, Request, Response, versions};

use crate::samples;
use crate::support::*;

const SETTINGS: &[(&str, &str)] = &[
    ("offsets.topic.num.partitions", "1"),
    ("offsets.topic.replication.factor", "1"),
    ("group.initial.rebalance.delay.ms", "0"),
];

const KRAFT_SETTINGS: &[(&str, &str)] = &[
    ("inter.broker.protocol.version", "4.1"),
    ("offsets.topic.num.partitions", "1"),
    ("offsets.topic.replication.factor", "1"),
    ("share.coordinator.state.topic.num.partitions", "1"),
    ("share.coordinator.state.topic.replication.factor", "1"),
    ("share.coordinator.state.topic.min.isr", "1"),
];

#[test]
fn every_request_with_every_field_set_gets_a_response_at_every_version() {
    simulate(70, async |world| {
        let mut cluster = start_with_topic_and_coordinator(world).await;
        // Control requests come last, because the broker would apply the leaders in them.
        let (control, client_apis): (Vec<_>, Vec<_>) =
            samples::all_versions().partition(|(api, _)| matches!(api.key(), 4..=7));
        // Only KRaft controllers handle these. A broker closes the connection, as in Kafka.
        let is_controller_api = |api: Api| matches!(api.key(), 52..=55 | 59 | 62 | 63 | 67 | 73);
        for (api, version) in client_apis.into_iter().chain(control).filter(|(api, _)| !is_controller_api(*api)) {
            if needs_kraft(api) {
                assert_eq!(cluster.call(1, version, samples::request(api, version)).await, None, "{api:?}");
            } else {
                cluster.assert_responds(version, samples::request(api, version)).await;
            }
        }
    });
}

/// Whether the API belongs to the consumer protocol or to share groups.
fn needs_kraft(api: Api) -> bool {
    matches!(api.key(), 68 | 69 | 76..=92)
}

#[test]
fn with_kraft_the_requests_of_consumer_groups_and_share_groups_get_a_response_at_every_version() {
    simulate(74, async |world| {
        let mut cluster = Cluster::start_with_controller(world, 1, KRAFT_SETTINGS, broker::Flaws::NONE).await;
        cluster.create_topic(4, 1, &[]).await;
        cluster.await_coordinator().await;
        for (api, version) in samples::all_versions().filter(|(api, _)| needs_kraft(*api)) {
            cluster.assert_responds(version, samples::request(api, version)).await;
        }
    });
}

#[test]
fn typical_client_requests_get_a_response_at_every_version() {
    simulate(71, async |world| {
        let mut cluster = start_with_topic_and_coordinator(world).await;
        for range in versions::table() {
            for version in range.versions() {
                for request in sample_requests(&mut cluster, range.api, version).await {
                    cluster.assert_responds(version, request).await;
                }
            }
        }
    });
}

#[test]
fn the_versions_that_kafka_4_removed_are_advertised_and_served_only_by_older_clusters() {
    for (release, has_controller) in [("2.6", false), ("3.9", true), ("4.0", true)] {
        simulate(75, async move |world| {
            let settings = vec![("inter.broker.protocol.version", release)].leak();
            let mut cluster = match has_controller {
                true => Cluster::start_with_controller(world, 1, settings, broker::Flaws::NONE).await,
                false => Cluster::start(world, 1, settings).await,
            };
            cluster.create_topic(4, 1, &[]).await;
            let response = cluster.assert_responds(0, samples::request(Api::ApiVersions, 0)).await;
            let Response::ApiVersions(advertised) = response else { panic!("{response:?}") };
            for range in advertised.api_keys {
                let api = Api::from_key(range.api_key).unwrap();
                for version in (0..).take_while(|version| legacy::is_supported(api, *version)) {
                    assert_eq!(range.min_version == 0, release != "4.0", "{api:?} in {release}");
                    let is_refused = release == "4.0" || has_controller && legacy::needs_zookeeper(api, version);
                    let response = cluster.call(1, version, samples::request(api, api.range().served_minimum)).await;
                    assert_eq!(response.is_none(), is_refused, "{api:?} {version} in {release}");
                }
            }
        });
    }
}

#[test]
fn later_versions_fetch_topics_by_their_ids() {
    simulate(73, async |world| {
        let cluster = start_with_topic_and_coordinator(world).await;
        let known = cluster.metadata(1, &[TOPIC]).await.unwrap().topics[0].topic_id;
        for version in 13..=Api::Fetch.range().maximum {
            for (id, error) in [(known, ErrorCode::None), (uuid::Uuid::from_u128(7), ErrorCode::UnknownTopicId)] {
                let mut request = fetch(version, TOPIC, 0);
                request.topics[0].topic_id = id;
                let Some(Response::Fetch(response)) = cluster.call(1, version, request).await else {
                    panic!("no response");
                };
                let partition = &response.responses[0].partitions[0];
                assert_eq!((response.responses[0].topic_id, partition.error_code), (id, error.code()), "{version}");
                assert_eq!(!partition.records.clone().unwrap_or_default().is_empty(), id == known, "{version}");
            }
        }
    });
}

#[test]
fn a_groups_lifecycle_works_at_every_version() {
    simulate(72, async |world| {
        let mut cluster = start_with_topic_and_coordinator(world).await;
        for version in Api::JoinGroup.range().versions() {
            assert_group_lifecycle(&mut cluster, version).await;
        }
    });
}

/// Starts one broker with four partitions of `orders`, some records and a group coordinator.
async fn start_with_topic_and_coordinator(world: host::sim::World) -> Cluster {
    let mut cluster = Cluster::start(world, 1, SETTINGS).await;
    cluster.create_topic(4, 1, &[]).await;
    cluster.produce(1, -1, &["a", "b"]).await.unwrap();
    cluster.await_coordinator().await;
    cluster
}

impl Cluster {
    async fn await_coordinator(&mut self) {
        self.wait_until("a coordinator", async |cluster| {
            let request = FindCoordinatorRequest::default().with_coordinator_keys(vec![text("mail")]);
            match cluster.call(1, 4, request).await {
                Some(Response::FindCoordinator(response)) => response.coordinators[0].error_code == 0,
                _ => false,
            }
        })
        .await;
    }

    async fn assert_responds(&mut self, version: i16, request: impl Into<Request>) -> Response {
        let request = request.into();
        let description = format!("{:?} version {version}: {request:?}", request.api());
        let reply = self.call(1, version, request).await;
        reply.unwrap_or_else(|| panic!("no response to {description}"))
    }
}

/// Sample requests of an API, some that succeed and some that fail.
async fn sample_requests(cluster: &mut Cluster, api: Api, version: i16) -> Vec<Request> {
    match api {
        Api::Produce => vec![produce(TOPIC, 1).into(), produce(TOPIC, -1).into(), produce("missing", 1).into()],
        Api::Fetch => {
            vec![fetch(version, TOPIC, 0).into(), fetch(version, TOPIC, 99).into(), fetch(version, "no", 0).into()]
        }
        Api::ListOffsets => [-1, -2, -3, -9, 0, i64::MAX].map(|timestamp| list_offsets(timestamp).into()).into(),
        Api::Metadata => metadata(cluster, version).await,
        Api::FindCoordinator => find_coordinator(version),
        Api::OffsetForLeaderEpoch => [TOPIC, "missing"].map(|topic| offset_for_leader_epoch(topic).into()).into(),
        Api::InitProducerId => [None, Some(""), Some("billing")]
            .map(|id| {
                InitProducerIdRequest::default().with_transactional_id(id.map(|id| TransactionalId(text(id)))).into()
            })
            .into(),
        Api::CreateTopics => create_topics(version),
        Api::DeleteTopics => delete_topics(cluster, version).await,
        Api::CreatePartitions => ["missing", TOPIC]
            .map(|name| {
                let count = 5 + i32::from(version);
                let topic = CreatePartitionsTopic::default()
                    .with_name(topic_name(name))
                    .with_count(count)
                    .with_assignments(None);
                CreatePartitionsRequest::default().with_topics(vec![topic]).with_timeout_ms(10_000).into()
            })
            .into(),
        Api::ElectLeaders => [None, Some(TOPIC), Some("missing")]
            .map(|name| {
                let requested = name.map(|name| {
                    vec![TopicPartitions::default().with_topic(topic_name(name)).with_partitions(vec![0, 99])]
                });
                ElectLeadersRequest::default().with_topic_partitions(requested).with_timeout_ms(10_000).into()
            })
            .into(),
        Api::AlterPartitionReassignments => {
            [(TOPIC, Some(vec![1])), (TOPIC, Some(vec![9])), (TOPIC, None), ("no", None)]
                .map(|(name, replicas): (&str, Option<Vec<i32>>)| {
                    let replicas = replicas.map(|ids| ids.into_iter().map(BrokerId).collect());
                    let reassignment = ReassignablePartition::default().with_replicas(replicas);
                    let reassignment =
                        ReassignableTopic::default().with_name(topic_name(name)).with_partitions(vec![reassignment]);
                    AlterPartitionReassignmentsRequest::default().with_topics(vec![reassignment]).into()
                })
                .into()
        }
        Api::DeleteRecords => [(TOPIC, 0), (TOPIC, 99), ("missing", 0)]
            .map(|(name, offset)| {
                let requested = DeleteRecordsPartition::default().with_offset(offset);
                let requested =
                    DeleteRecordsTopic::default().with_name(topic_name(name)).with_partitions(vec![requested]);
                DeleteRecordsRequest::default().with_topics(vec![requested]).with_timeout_ms(10_000).into()
            })
            .into(),
        Api::ListPartitionReassignments => vec![ListPartitionReassignmentsRequest::default().with_topics(None).into()],
        Api::DescribeConfigs => describe_configs(),
        Api::AlterConfigs => [("2", TOPIC), ("2", "missing"), ("4", "1"), ("9", "")]
            .map(|(kind, name)| {
                let config = alter::AlterableConfig::default()
                    .with_name(text("retention.ms"))
                    .with_value(Some(text("86400000")));
                let resource = alter::AlterConfigsResource::default()
                    .with_resource_type(kind.parse().unwrap())
                    .with_resource_name(text(name))
                    .with_configs(vec![config]);
                AlterConfigsRequest::default().with_resources(vec![resource]).into()
            })
            .into(),
        Api::IncrementalAlterConfigs => [("retention.ms", "86400000"), ("retention.ms", "soon"), ("no.such", "1")]
            .map(|(name, value)| {
                let config =
                    incremental::AlterableConfig::default().with_name(text(name)).with_value(Some(text(value)));
                let resource = incremental::AlterConfigsResource::default()
                    .with_resource_type(2)
                    .with_resource_name(text(TOPIC))
                    .with_configs(vec![config]);
                IncrementalAlterConfigsRequest::default().with_resources(vec![resource]).into()
            })
            .into(),
        Api::DescribeLogDirs => vec![DescribeLogDirsRequest::default().with_topics(None).into()],
        Api::DescribeCluster => vec![DescribeClusterRequest::default().into()],
        Api::ApiVersions => vec![ApiVersionsRequest::default().into()],
        // Another test covers the group APIs, and the samples cover the control requests.
        _ => Vec::new(),
    }
}

fn produce(topic: &str, acks: i16) -> ProduceRequest {
    let partition = PartitionProduceData::default().with_index(0).with_records(Some(batch(&["c"])));
    let topic = TopicProduceData::default().with_name(topic_name(topic)).with_partition_data(vec![partition]);
    ProduceRequest::default().with_acks(acks).with_timeout_ms(1_000).with_topic_data(vec![topic])
}

fn fetch(version: i16, topic: &str, from: i64) -> FetchRequest {
    let partition = FetchPartition::default().with_fetch_offset(from).with_partition_max_bytes(1 << 20);
    let requested = FetchTopic::default().with_partitions(vec![partition]);
    let requested = if version < 13 {
        requested.with_topic(topic_name(topic))
    } else {
        requested.with_topic_id(uuid::Uuid::from_u128(7))
    };
    let request = FetchRequest::default().with_replica_id(BrokerId(-1)).with_min_bytes(1).with_max_bytes(1 << 20);
    let request = request.with_topics(vec![requested]);
    // Request a fetch session.
    if version >= 7 { request.with_session_id(0).with_session_epoch(0) } else { request }
}

fn list_offsets(timestamp: i64) -> ListOffsetsRequest {
    let partition = ListOffsetsPartition::default().with_timestamp(timestamp);
    let topic = ListOffsetsTopic::default().with_name(topic_name(TOPIC)).with_partitions(vec![partition]);
    ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(vec![topic])
}

async fn metadata(cluster: &mut Cluster, version: i16) -> Vec<Request> {
    let build = |topics: Option<Vec<MetadataRequestTopic>>| MetadataRequest::default().with_topics(topics);
    let named = |name: &str| MetadataRequestTopic::default().with_name(Some(topic_name(name)));
    let created = format!("created-{version}");
    let mut requests = vec![
        build(Some(Vec::new())),
        build(Some(vec![named(TOPIC), named(&created), named("a/b")])),
        // The previous request has auto-created the topic.
        build(Some(vec![named(&created)])),
    ];
    if version >= 1 {
        requests.push(build(None));
    }
    if version >= 4 {
        requests.push(build(Some(vec![named("missing")])).with_allow_auto_topic_creation(false));
    }
    if version >= 10 {
        let id = cluster.metadata(1, &[TOPIC]).await.unwrap().topics[0].topic_id;
        let by_id = |id| MetadataRequestTopic::default().with_name(None).with_topic_id(id);
        requests.push(build(Some(vec![by_id(id)])));
        // Before version 12 a response cannot have a null topic name.
        if version >= 12 {
            requests.push(build(Some(vec![by_id(uuid::Uuid::from_u128(7))])));
        }
    }
    requests.into_iter().map(Request::from).collect()
}

fn find_coordinator(version: i16) -> Vec<Request> {
    let key_types = if version >= 1 { 0..=2 } else { 0..=0 };
    key_types
        .map(|kind| {
            let request = FindCoordinatorRequest::default().with_key_type(kind);
            let keys = || vec![text("mail"), text("billing")];
            if version >= 4 { request.with_coordinator_keys(keys()) } else { request.with_key(text("mail")) }.into()
        })
        .collect()
}

fn offset_for_leader_epoch(topic: &str) -> OffsetForLeaderEpochRequest {
    let partition = OffsetForLeaderPartition::default().with_partition(0).with_leader_epoch(0);
    let topic = OffsetForLeaderTopic::default().with_topic(topic_name(topic)).with_partitions(vec![partition]);
    OffsetForLeaderEpochRequest::default().with_topics(vec![topic])
}

fn create_topics(version: i16) -> Vec<Request> {
    let topic = |name: &str| {
        CreatableTopic::default().with_name(topic_name(name)).with_num_partitions(1).with_replication_factor(1)
    };
    let build =
        |topics: Vec<CreatableTopic>| CreateTopicsRequest::default().with_topics(topics).with_timeout_ms(10_000);
    let bad = CreatableTopicConfig::default().with_name(text("no.such")).with_value(Some(text("1")));
    vec![
        build(vec![topic(&format!("made-{version}"))]).into(),
        build(vec![topic(TOPIC), topic("a/b"), topic("bad").with_configs(vec![bad])]).into(),
        build(vec![topic("checked").with_replication_factor(9), topic("twice"), topic("twice")]).into(),
        build(vec![topic("checked")]).with_validate_only(true).into(),
    ]
}

async fn delete_topics(cluster: &mut Cluster, version: i16) -> Vec<Request> {
    for name in [format!("gone-{version}"), format!("gone-by-id-{version}")] {
        let topic = CreatableTopic::default().with_name(topic_name(&name)).with_num_partitions(1);
        let topic = topic.with_replication_factor(1);
        cluster
            .assert_responds(7, CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(10_000))
            .await;
    }
    let build = || DeleteTopicsRequest::default().with_timeout_ms(10_000);
    if version < 6 {
        let names = [&format!("gone-{version}"), "missing"].map(topic_name).to_vec();
        return vec![build().with_topic_names(names).into()];
    }
    let by_id = cluster.metadata(1, &[&format!("gone-by-id-{version}")]).await.unwrap().topics[0].topic_id;
    let state = DeleteTopicState::default;
    let topics = vec![
        state().with_name(Some(topic_name(&format!("gone-{version}")))),
        state().with_name(None).with_topic_id(by_id),
        state().with_name(None).with_topic_id(uuid::Uuid::from_u128(7)),
    ];
    vec![build().with_topics(topics).into()]
}

fn describe_configs() -> Vec<Request> {
    [(2, TOPIC), (2, "missing"), (2, "a/b"), (4, "1"), (4, "2"), (4, ""), (8, "1")]
        .map(|(kind, name)| {
            let resource = DescribeConfigsResource::default()
                .with_resource_type(kind)
                .with_resource_name(text(name))
                .with_configuration_keys(None);
            DescribeConfigsRequest::default().with_resources(vec![resource]).with_include_synonyms(true).into()
        })
        .into()
}

/// Takes a group of one member through join, commit, describe, leave and deletion, at `version` or the nearest
/// supported one.
async fn assert_group_lifecycle(cluster: &mut Cluster, version: i16) {
    let group = GroupId(text(&format!("group-{version}")));
    let version_for = |api: Api| version.clamp(api.range().served_minimum, api.range().maximum);
    let (member, generation) = join(cluster, version, &group).await;
    let sync = SyncGroupRequest::default()
        .with_group_id(group.clone())
        .with_generation_id(generation)
        .with_member_id(member.clone());
    let with_protocol = |sync: SyncGroupRequest| {
        sync.with_protocol_type(Some(text("consumer"))).with_protocol_name(Some(text("range")))
    };
    let sync = if version_for(Api::SyncGroup) >= 5 { with_protocol(sync) } else { sync };
    let Response::SyncGroup(synced) = cluster.assert_responds(version_for(Api::SyncGroup), sync).await else {
        panic!("not synced")
    };
    assert_eq!(synced.error_code, 0);
    let heartbeat = HeartbeatRequest::default()
        .with_group_id(group.clone())
        .with_generation_id(generation)
        .with_member_id(member.clone());
    cluster.assert_responds(version_for(Api::Heartbeat), heartbeat).await;
    let partition = OffsetCommitRequestPartition::default().with_committed_offset(1);
    let topic = OffsetCommitRequestTopic::default().with_name(topic_name(TOPIC)).with_partitions(vec![partition]);
    let commit = OffsetCommitRequest::default()
        .with_group_id(group.clone())
        .with_generation_id_or_member_epoch(generation)
        .with_member_id(member.clone())
        .with_topics(vec![topic]);
    let Response::OffsetCommit(committed) = cluster.assert_responds(version_for(Api::OffsetCommit), commit).await
    else {
        panic!("not committed")
    };
    assert_eq!(committed.topics[0].partitions[0].error_code, 0);
    assert_group_queries_respond(cluster, version, &group).await;
    let leave = LeaveGroupRequest::default().with_group_id(group.clone());
    let leave = if version_for(Api::LeaveGroup) >= 3 {
        leave.with_members(vec![MemberIdentity::default().with_member_id(member)])
    } else {
        leave.with_member_id(member)
    };
    cluster.assert_responds(version_for(Api::LeaveGroup), leave).await;
    let partition = OffsetDeleteRequestPartition::default();
    let topic = OffsetDeleteRequestTopic::default().with_name(topic_name(TOPIC)).with_partitions(vec![partition]);
    let delete_offsets = OffsetDeleteRequest::default().with_group_id(group.clone()).with_topics(vec![topic]);
    cluster.assert_responds(version_for(Api::OffsetDelete), delete_offsets).await;
    let delete = DeleteGroupsRequest::default().with_groups_names(vec![group, GroupId(text("nobody"))]);
    cluster.assert_responds(version_for(Api::DeleteGroups), delete).await;
}

async fn join(cluster: &mut Cluster, version: i16, group: &GroupId) -> (wire::kafka::StrBytes, i32) {
    let protocol = JoinGroupRequestProtocol::default().with_name(text("range"));
    let join = JoinGroupRequest::default()
        .with_group_id(group.clone())
        .with_session_timeout_ms(10_000)
        .with_protocol_type(text("consumer"))
        .with_protocols(vec![protocol]);
    let join = if version >= 1 { join.with_rebalance_timeout_ms(10_000) } else { join };
    let Response::JoinGroup(mut joined) = cluster.assert_responds(version, join.clone()).await else {
        panic!("not joined")
    };
    if version >= 4 {
        let again = join.with_member_id(joined.member_id.clone());
        let Response::JoinGroup(response) = cluster.assert_responds(version, again).await else { panic!("not joined") };
        joined = response;
    }
    assert_eq!((joined.error_code, joined.members.len()), (0, 1), "version {version}");
    (joined.member_id, joined.generation_id)
}

async fn assert_group_queries_respond(cluster: &mut Cluster, version: i16, group: &GroupId) {
    let unknown_group = || GroupId(text("nobody"));
    let version_for = |api: Api| version.clamp(api.range().served_minimum, api.range().maximum);
    if version_for(Api::OffsetFetch) >= 8 {
        let build =
            |group: GroupId, topics| OffsetFetchRequestGroup::default().with_group_id(group).with_topics(topics);
        let topic = OffsetFetchRequestTopics::default().with_name(topic_name(TOPIC)).with_partition_indexes(vec![0, 1]);
        let groups =
            vec![build(group.clone(), Some(vec![topic])), build(group.clone(), None), build(unknown_group(), None)];
        cluster.assert_responds(version_for(Api::OffsetFetch), OffsetFetchRequest::default().with_groups(groups)).await;
    } else {
        let topic = OffsetFetchRequestTopic::default().with_name(topic_name(TOPIC)).with_partition_indexes(vec![0, 1]);
        let request = OffsetFetchRequest::default().with_group_id(group.clone());
        cluster.assert_responds(version_for(Api::OffsetFetch), request.clone().with_topics(Some(vec![topic]))).await;
        if version_for(Api::OffsetFetch) >= 2 {
            cluster.assert_responds(version_for(Api::OffsetFetch), request.with_topics(None)).await;
        }
    }
    let describe = DescribeGroupsRequest::default().with_groups(vec![group.clone(), unknown_group()]);
    cluster.assert_responds(version_for(Api::DescribeGroups), describe).await;
    cluster.assert_responds(version_for(Api::ListGroups), ListGroupsRequest::default()).await;
}
