//! Sample requests and responses of the KRaft APIs.

use odradek_wire::kafka::messages::*;
use odradek_wire::kafka::{Api, Request, Response};
use uuid::Uuid;

use super::samples::text;
use super::transaction_samples;

const DIRECTORY: Uuid = Uuid::from_u128(7);

fn log() -> TopicName {
    TopicName(text("__cluster_metadata"))
}

pub fn request(api: Api, version: i16) -> Request {
    match api {
        Api::Vote => {
            use vote_request::*;
            let partition = PartitionData::default()
                .with_replica_epoch(5)
                .with_replica_id(BrokerId(3001))
                .with_replica_directory_id(DIRECTORY)
                .with_voter_directory_id(DIRECTORY)
                .with_last_offset_epoch(4)
                .with_last_offset(900)
                .with_pre_vote(true);
            let topic = TopicData::default().with_topic_name(log()).with_partitions(vec![partition]);
            VoteRequest::default()
                .with_cluster_id(Some(text("cluster")))
                .with_voter_id(BrokerId(3002))
                .with_topics(vec![topic])
                .into()
        }
        Api::BeginQuorumEpoch => {
            use begin_quorum_epoch_request::*;
            let partition = PartitionData::default()
                .with_voter_directory_id(DIRECTORY)
                .with_leader_id(BrokerId(3001))
                .with_leader_epoch(5);
            let topic = TopicData::default().with_topic_name(log()).with_partitions(vec![partition]);
            let endpoint =
                LeaderEndpoint::default().with_name(text("CONTROLLER")).with_host(text("controller-1")).with_port(9093);
            BeginQuorumEpochRequest::default()
                .with_cluster_id(Some(text("cluster")))
                .with_voter_id(BrokerId(3002))
                .with_topics(vec![topic])
                .with_leader_endpoints(vec![endpoint])
                .into()
        }
        Api::EndQuorumEpoch => {
            use end_quorum_epoch_request::*;
            let candidate =
                ReplicaInfo::default().with_candidate_id(BrokerId(3002)).with_candidate_directory_id(DIRECTORY);
            let partition = PartitionData::default()
                .with_leader_id(BrokerId(3001))
                .with_leader_epoch(5)
                .with_preferred_candidates(vec![candidate]);
            let topic = TopicData::default().with_topic_name(log()).with_partitions(vec![partition]);
            EndQuorumEpochRequest::default().with_cluster_id(Some(text("cluster"))).with_topics(vec![topic]).into()
        }
        Api::DescribeQuorum => {
            use describe_quorum_request::*;
            let topic = TopicData::default().with_topic_name(log()).with_partitions(vec![PartitionData::default()]);
            DescribeQuorumRequest::default().with_topics(vec![topic]).into()
        }
        Api::DescribeTopicPartitions => {
            use describe_topic_partitions_request::*;
            let cursor = Cursor::default().with_topic_name(log()).with_partition_index(7);
            DescribeTopicPartitionsRequest::default()
                .with_topics(vec![TopicRequest::default().with_name(log())])
                .with_response_partition_limit(100)
                .with_cursor(Some(cursor))
                .into()
        }
        Api::FetchSnapshot => {
            use fetch_snapshot_request::*;
            let partition = PartitionSnapshot::default()
                .with_current_leader_epoch(5)
                .with_snapshot_id(SnapshotId::default().with_end_offset(900).with_epoch(4))
                .with_position(4096);
            let topic = TopicSnapshot::default().with_name(log()).with_partitions(vec![partition]);
            FetchSnapshotRequest::default().with_replica_id(BrokerId(1)).with_topics(vec![topic]).into()
        }
        Api::BrokerRegistration => {
            use broker_registration_request::*;
            let listener = Listener::default().with_name(text("PLAINTEXT")).with_host(text("broker-1")).with_port(9092);
            let feature = Feature::default()
                .with_name(text("metadata.version"))
                .with_min_supported_version(7)
                .with_max_supported_version(25);
            BrokerRegistrationRequest::default()
                .with_broker_id(BrokerId(1))
                .with_cluster_id(text("cluster"))
                .with_incarnation_id(DIRECTORY)
                .with_listeners(vec![listener])
                .with_features(vec![feature])
                .with_rack(Some(text("a")))
                .with_log_dirs(vec![DIRECTORY])
                .with_previous_broker_epoch(12)
                .into()
        }
        Api::BrokerHeartbeat => BrokerHeartbeatRequest::default()
            .with_broker_id(BrokerId(1))
            .with_broker_epoch(12)
            .with_current_metadata_offset(900)
            .with_want_shut_down(true)
            .with_offline_log_dirs(vec![DIRECTORY])
            .into(),
        Api::AllocateProducerIds => {
            AllocateProducerIdsRequest::default().with_broker_id(BrokerId(1)).with_broker_epoch(12).into()
        }
        Api::AssignReplicasToDirs => {
            use assign_replicas_to_dirs_request::*;
            let partition = PartitionData::default().with_partition_index(2);
            let topic = TopicData::default().with_topic_id(DIRECTORY).with_partitions(vec![partition]);
            let directory = DirectoryData::default().with_id(DIRECTORY).with_topics(vec![topic]);
            AssignReplicasToDirsRequest::default()
                .with_broker_id(BrokerId(1))
                .with_broker_epoch(12)
                .with_directories(vec![directory])
                .into()
        }
        other => transaction_samples::request(other, version),
    }
}

pub fn response(api: Api, version: i16) -> Response {
    match api {
        Api::Vote => {
            use vote_response::*;
            let partition =
                PartitionData::default().with_leader_id(BrokerId(3001)).with_leader_epoch(5).with_vote_granted(true);
            let topic = TopicData::default().with_topic_name(log()).with_partitions(vec![partition]);
            VoteResponse::default().with_topics(vec![topic]).into()
        }
        Api::BeginQuorumEpoch => {
            use begin_quorum_epoch_response::*;
            let partition =
                PartitionData::default().with_error_code(74).with_leader_id(BrokerId(3001)).with_leader_epoch(5);
            let topic = TopicData::default().with_topic_name(log()).with_partitions(vec![partition]);
            BeginQuorumEpochResponse::default().with_topics(vec![topic]).into()
        }
        Api::EndQuorumEpoch => {
            use end_quorum_epoch_response::*;
            let partition = PartitionData::default().with_leader_id(BrokerId(3001)).with_leader_epoch(5);
            let topic = TopicData::default().with_topic_name(log()).with_partitions(vec![partition]);
            EndQuorumEpochResponse::default().with_topics(vec![topic]).into()
        }
        Api::DescribeQuorum => {
            use describe_quorum_response::*;
            let voter = ReplicaState::default().with_replica_id(BrokerId(3001)).with_log_end_offset(900);
            let observer = ReplicaState::default().with_replica_id(BrokerId(1)).with_log_end_offset(899);
            let partition = PartitionData::default()
                .with_leader_id(BrokerId(3001))
                .with_leader_epoch(5)
                .with_high_watermark(900)
                .with_current_voters(vec![voter])
                .with_observers(vec![observer]);
            let topic = TopicData::default().with_topic_name(log()).with_partitions(vec![partition]);
            DescribeQuorumResponse::default().with_topics(vec![topic]).into()
        }
        Api::DescribeTopicPartitions => {
            use describe_topic_partitions_response::*;
            let ids = |ids: &[i32]| ids.iter().map(|id| BrokerId(*id)).collect::<Vec<_>>();
            let partition = DescribeTopicPartitionsResponsePartition::default()
                .with_error_code(5)
                .with_partition_index(3)
                .with_leader_id(BrokerId(1))
                .with_leader_epoch(4)
                .with_replica_nodes(ids(&[1, 2, 3]))
                .with_isr_nodes(ids(&[1]))
                .with_eligible_leader_replicas(Some(ids(&[2])))
                .with_last_known_elr(Some(ids(&[3])))
                .with_offline_replicas(ids(&[2, 3]));
            let topic = DescribeTopicPartitionsResponseTopic::default()
                .with_error_code(3)
                .with_name(Some(log()))
                .with_topic_id(DIRECTORY)
                .with_is_internal(true)
                .with_partitions(vec![partition])
                .with_topic_authorized_operations(9);
            let cursor = Cursor::default().with_topic_name(log()).with_partition_index(7);
            DescribeTopicPartitionsResponse::default()
                .with_throttle_time_ms(5)
                .with_topics(vec![topic])
                .with_next_cursor(Some(cursor))
                .into()
        }
        Api::FetchSnapshot => {
            use fetch_snapshot_response::*;
            let partition = PartitionSnapshot::default()
                .with_snapshot_id(SnapshotId::default().with_end_offset(900).with_epoch(4))
                .with_size(5000)
                .with_position(4096)
                .with_unaligned_records(vec![1, 2, 3].into());
            let topic = TopicSnapshot::default().with_name(log()).with_partitions(vec![partition]);
            FetchSnapshotResponse::default().with_topics(vec![topic]).into()
        }
        Api::BrokerRegistration => {
            BrokerRegistrationResponse::default().with_error_code(101).with_broker_epoch(12).into()
        }
        Api::BrokerHeartbeat => {
            BrokerHeartbeatResponse::default().with_is_caught_up(true).with_should_shut_down(true).into()
        }
        Api::AllocateProducerIds => AllocateProducerIdsResponse::default()
            .with_producer_id_start(ProducerId(1000))
            .with_producer_id_len(1000)
            .into(),
        Api::AssignReplicasToDirs => AssignReplicasToDirsResponse::default().with_error_code(77).into(),
        other => transaction_samples::response(other, version),
    }
}
