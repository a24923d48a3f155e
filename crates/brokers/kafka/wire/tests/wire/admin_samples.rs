//! Sample requests and responses of the admin APIs.

use odradek_wire::kafka::messages::*;
use odradek_wire::kafka::{Api, Request, Response};

use super::quorum_samples;
use super::samples::{When, text, topic};

const TOPIC: i8 = 2;

pub fn request(api: Api, version: i16) -> Request {
    match api {
        Api::DescribeConfigs => {
            let resource = describe_configs_request::DescribeConfigsResource::default()
                .with_resource_type(TOPIC)
                .with_resource_name(text("orders"))
                .with_configuration_keys(Some(vec![text("retention.ms")]));
            DescribeConfigsRequest::default()
                .with_resources(vec![resource])
                .with_include_synonyms(true)
                .when(version >= 3, |request| request.with_include_documentation(true))
                .into()
        }
        Api::AlterConfigs => {
            use alter_configs_request::*;
            let config = AlterableConfig::default().with_name(text("retention.ms")).with_value(Some(text("86400000")));
            let resource = AlterConfigsResource::default()
                .with_resource_type(TOPIC)
                .with_resource_name(text("orders"))
                .with_configs(vec![config]);
            AlterConfigsRequest::default().with_resources(vec![resource]).with_validate_only(true).into()
        }
        Api::IncrementalAlterConfigs => {
            use incremental_alter_configs_request::*;
            let config =
                AlterableConfig::default().with_name(text("retention.ms")).with_config_operation(1).with_value(None);
            let resource = AlterConfigsResource::default()
                .with_resource_type(TOPIC)
                .with_resource_name(text("orders"))
                .with_configs(vec![config]);
            IncrementalAlterConfigsRequest::default().with_resources(vec![resource]).with_validate_only(true).into()
        }
        Api::DescribeLogDirs => {
            let requested = describe_log_dirs_request::DescribableLogDirTopic::default()
                .with_topic(topic())
                .with_partitions(vec![3]);
            DescribeLogDirsRequest::default().with_topics(Some(vec![requested])).into()
        }
        Api::CreatePartitions => {
            use create_partitions_request::*;
            let assignment = CreatePartitionsAssignment::default().with_broker_ids(vec![BrokerId(1), BrokerId(2)]);
            let grown = CreatePartitionsTopic::default()
                .with_name(topic())
                .with_count(4)
                .with_assignments(Some(vec![assignment]));
            CreatePartitionsRequest::default()
                .with_topics(vec![grown])
                .with_timeout_ms(30_000)
                .with_validate_only(true)
                .into()
        }
        Api::ElectLeaders => {
            let requested =
                elect_leaders_request::TopicPartitions::default().with_topic(topic()).with_partitions(vec![3]);
            ElectLeadersRequest::default()
                .when(version >= 1, |request| request.with_election_type(1))
                .with_topic_partitions(Some(vec![requested]))
                .with_timeout_ms(30_000)
                .into()
        }
        Api::DeleteRecords => {
            use delete_records_request::*;
            let requested = DeleteRecordsPartition::default().with_partition_index(3).with_offset(40);
            let requested = DeleteRecordsTopic::default().with_name(topic()).with_partitions(vec![requested]);
            DeleteRecordsRequest::default().with_topics(vec![requested]).with_timeout_ms(30_000).into()
        }
        Api::AlterPartitionReassignments => {
            use alter_partition_reassignments_request::*;
            let moved = ReassignablePartition::default()
                .with_partition_index(3)
                .with_replicas(Some(vec![BrokerId(2), BrokerId(1)]));
            let moved = ReassignableTopic::default().with_name(topic()).with_partitions(vec![moved]);
            AlterPartitionReassignmentsRequest::default().with_timeout_ms(30_000).with_topics(vec![moved]).into()
        }
        Api::ListPartitionReassignments => {
            let requested = list_partition_reassignments_request::ListPartitionReassignmentsTopics::default()
                .with_name(topic())
                .with_partition_indexes(vec![3]);
            ListPartitionReassignmentsRequest::default()
                .with_timeout_ms(30_000)
                .with_topics(Some(vec![requested]))
                .into()
        }
        Api::DescribeClientQuotas => {
            let component = describe_client_quotas_request::ComponentData::default()
                .with_entity_type(text("client-id"))
                .with_match_type(0)
                .with_match(Some(text("billing")));
            DescribeClientQuotasRequest::default().with_components(vec![component]).with_strict(true).into()
        }
        Api::AlterClientQuotas => {
            use alter_client_quotas_request::*;
            let entity = EntityData::default().with_entity_type(text("user")).with_entity_name(None);
            let changed = OpData::default().with_key(text("producer_byte_rate")).with_value(2.5).with_remove(true);
            let entry = EntryData::default().with_entity(vec![entity]).with_ops(vec![changed]);
            AlterClientQuotasRequest::default().with_entries(vec![entry]).with_validate_only(true).into()
        }
        Api::DescribeUserScramCredentials => {
            let user = describe_user_scram_credentials_request::UserName::default().with_name(text("alice"));
            DescribeUserScramCredentialsRequest::default().with_users(Some(vec![user])).into()
        }
        Api::SaslHandshake => SaslHandshakeRequest::default().with_mechanism(text("PLAIN")).into(),
        Api::SaslAuthenticate => SaslAuthenticateRequest::default().with_auth_bytes("\0alice\0secret".into()).into(),
        Api::DescribeCluster => DescribeClusterRequest::default()
            .with_include_cluster_authorized_operations(true)
            .when(version >= 1, |request| request.with_endpoint_type(2))
            .when(version >= 2, |request| request.with_include_fenced_brokers(true))
            .into(),
        other => quorum_samples::request(other, version),
    }
}

pub fn response(api: Api, version: i16) -> Response {
    match api {
        Api::DescribeConfigs => describe_configs_response(version).into(),
        Api::AlterConfigs => {
            let altered = alter_configs_response::AlterConfigsResourceResponse::default()
                .with_error_code(40)
                .with_error_message(Some(text("no number")))
                .with_resource_type(TOPIC)
                .with_resource_name(text("orders"));
            AlterConfigsResponse::default().with_throttle_time_ms(5).with_responses(vec![altered]).into()
        }
        Api::IncrementalAlterConfigs => {
            let altered = incremental_alter_configs_response::AlterConfigsResourceResponse::default()
                .with_error_code(40)
                .with_error_message(Some(text("no number")))
                .with_resource_type(TOPIC)
                .with_resource_name(text("orders"));
            IncrementalAlterConfigsResponse::default().with_throttle_time_ms(5).with_responses(vec![altered]).into()
        }
        Api::DescribeLogDirs => describe_log_dirs_response(version).into(),
        Api::CreatePartitions => {
            let grown = create_partitions_response::CreatePartitionsTopicResult::default()
                .with_name(topic())
                .with_error_code(37)
                .with_error_message(Some(text("it has more")));
            CreatePartitionsResponse::default().with_throttle_time_ms(5).with_results(vec![grown]).into()
        }
        Api::ElectLeaders => {
            let elected = elect_leaders_response::PartitionResult::default()
                .with_partition_id(3)
                .with_error_code(84)
                .with_error_message(Some(text("it leads")));
            let elected = elect_leaders_response::ReplicaElectionResult::default()
                .with_topic(topic())
                .with_partition_result(vec![elected]);
            ElectLeadersResponse::default()
                .with_throttle_time_ms(5)
                .when(version >= 1, |response| response.with_error_code(41))
                .with_replica_election_results(vec![elected])
                .into()
        }
        Api::DeleteRecords => {
            use delete_records_response::*;
            let deleted = DeleteRecordsPartitionResult::default()
                .with_partition_index(3)
                .with_low_watermark(-1)
                .with_error_code(7);
            let deleted = DeleteRecordsTopicResult::default().with_name(topic()).with_partitions(vec![deleted]);
            DeleteRecordsResponse::default().with_throttle_time_ms(5).with_topics(vec![deleted]).into()
        }
        Api::AlterPartitionReassignments => {
            use alter_partition_reassignments_response::*;
            let moved = ReassignablePartitionResponse::default()
                .with_partition_index(3)
                .with_error_code(39)
                .with_error_message(Some(text("no such broker")));
            let moved = ReassignableTopicResponse::default().with_name(topic()).with_partitions(vec![moved]);
            AlterPartitionReassignmentsResponse::default()
                .with_throttle_time_ms(5)
                .with_error_code(41)
                .with_error_message(Some(text("elsewhere")))
                .with_responses(vec![moved])
                .into()
        }
        Api::ListPartitionReassignments => {
            use list_partition_reassignments_response::*;
            let moved = OngoingPartitionReassignment::default()
                .with_partition_index(3)
                .with_replicas(vec![BrokerId(2), BrokerId(1)])
                .with_adding_replicas(vec![BrokerId(2)])
                .with_removing_replicas(vec![BrokerId(1)]);
            let moved = OngoingTopicReassignment::default().with_name(topic()).with_partitions(vec![moved]);
            ListPartitionReassignmentsResponse::default()
                .with_throttle_time_ms(5)
                .with_error_code(41)
                .with_error_message(Some(text("elsewhere")))
                .with_topics(vec![moved])
                .into()
        }
        Api::DescribeClientQuotas => {
            use describe_client_quotas_response::*;
            let entity = EntityData::default().with_entity_type(text("user")).with_entity_name(None);
            let value = ValueData::default().with_key(text("producer_byte_rate")).with_value(2.5);
            let entry = EntryData::default().with_entity(vec![entity]).with_values(vec![value]);
            DescribeClientQuotasResponse::default()
                .with_throttle_time_ms(5)
                .with_error_code(42)
                .with_error_message(Some(text("no such type")))
                .with_entries(Some(vec![entry]))
                .into()
        }
        Api::AlterClientQuotas => {
            use alter_client_quotas_response::*;
            let entity = EntityData::default().with_entity_type(text("user")).with_entity_name(None);
            let entry = EntryData::default()
                .with_error_code(42)
                .with_error_message(Some(text("no such quota")))
                .with_entity(vec![entity]);
            AlterClientQuotasResponse::default().with_throttle_time_ms(5).with_entries(vec![entry]).into()
        }
        Api::DescribeUserScramCredentials => {
            use describe_user_scram_credentials_response::*;
            let info = CredentialInfo::default().with_mechanism(1).with_iterations(4_096);
            let result = DescribeUserScramCredentialsResult::default()
                .with_user(text("alice"))
                .with_error_code(91)
                .with_error_message(Some(text("unknown")))
                .with_credential_infos(vec![info]);
            DescribeUserScramCredentialsResponse::default()
                .with_throttle_time_ms(5)
                .with_error_code(31)
                .with_error_message(Some(text("no")))
                .with_results(vec![result])
                .into()
        }
        Api::SaslHandshake => {
            SaslHandshakeResponse::default().with_error_code(33).with_mechanisms(vec![text("PLAIN")]).into()
        }
        Api::SaslAuthenticate => SaslAuthenticateResponse::default()
            .with_error_code(58)
            .with_error_message(Some(text("no")))
            .with_auth_bytes("v=".into())
            .when(version >= 1, |response| response.with_session_lifetime_ms(5))
            .into(),
        Api::DescribeCluster => {
            let broker = describe_cluster_response::DescribeClusterBroker::default()
                .with_broker_id(BrokerId(2))
                .with_host(text("localhost"))
                .with_port(9092)
                .with_rack(Some(text("a")))
                .when(version >= 2, |broker| broker.with_is_fenced(true));
            DescribeClusterResponse::default()
                .with_throttle_time_ms(5)
                .with_error_code(114)
                .with_error_message(Some(text("brokers only")))
                .with_cluster_id(text("cluster"))
                .with_controller_id(BrokerId(1))
                .with_brokers(vec![broker])
                .with_cluster_authorized_operations(0x1f00)
                .when(version >= 1, |response| response.with_endpoint_type(2))
                .into()
        }
        other => quorum_samples::response(other, version),
    }
}

fn describe_configs_response(version: i16) -> DescribeConfigsResponse {
    use describe_configs_response::*;
    let synonym = DescribeConfigsSynonym::default()
        .with_name(text("log.retention.ms"))
        .with_value(Some(text("1000")))
        .with_source(4);
    let config = DescribeConfigsResourceResult::default()
        .with_name(text("retention.ms"))
        .with_value(Some(text("86400000")))
        .with_read_only(true)
        .with_config_source(1)
        .with_is_sensitive(true)
        .with_synonyms(vec![synonym])
        .when(version >= 3, |config| config.with_config_type(5).with_documentation(Some(text("how long"))));
    let described = DescribeConfigsResult::default()
        .with_error_code(3)
        .with_error_message(Some(text("unknown")))
        .with_resource_type(TOPIC)
        .with_resource_name(text("orders"))
        .with_configs(vec![config]);
    DescribeConfigsResponse::default().with_throttle_time_ms(5).with_results(vec![described])
}

fn describe_log_dirs_response(version: i16) -> DescribeLogDirsResponse {
    use describe_log_dirs_response::*;
    let partition = DescribeLogDirsPartition::default()
        .with_partition_index(3)
        .with_partition_size(4_096)
        .with_offset_lag(7)
        .with_is_future_key(true);
    let topics = vec![DescribeLogDirsTopic::default().with_name(topic()).with_partitions(vec![partition])];
    let directory = DescribeLogDirsResult::default()
        .with_error_code(56)
        .with_log_dir(text("/data"))
        .with_topics(topics)
        .when(version >= 4, |it| it.with_total_bytes(1 << 40).with_usable_bytes(1 << 39));
    DescribeLogDirsResponse::default()
        .with_throttle_time_ms(5)
        .with_results(vec![directory])
        .when(version >= 3, |response| response.with_error_code(31))
}
