//! Tests of the admin APIs: describing the cluster, creating topics and partitions, and changing settings at runtime.

use wire::kafka::messages::create_partitions_request::{CreatePartitionsAssignment, CreatePartitionsTopic};
use wire::kafka::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use wire::kafka::messages::describe_configs_request::DescribeConfigsResource;
use wire::kafka::messages::describe_configs_response::DescribeConfigsResourceResult;
use wire::kafka::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use wire::kafka::messages::produce_request::{PartitionProduceData, TopicProduceData};
use wire::kafka::messages::*;
use wire::kafka::{ErrorCode, Response};

use crate::support::*;

impl Cluster {
    async fn controller(&self) -> i32 {
        self.metadata(1, &[]).await.expect("broker 1 responds").controller_id.0
    }

    async fn create_partitions(&self, at: i32, count: i32, assignments: Option<Vec<Vec<i32>>>) -> ErrorCode {
        let assignments = assignments.map(|all| {
            let to_assignment = |ids: Vec<i32>| {
                CreatePartitionsAssignment::default().with_broker_ids(ids.into_iter().map(BrokerId).collect())
            };
            all.into_iter().map(to_assignment).collect()
        });
        let topic = CreatePartitionsTopic::default()
            .with_name(topic_name(TOPIC))
            .with_count(count)
            .with_assignments(assignments);
        let request = CreatePartitionsRequest::default().with_topics(vec![topic]).with_timeout_ms(20_000);
        match self.call(at, 3, request).await {
            Some(Response::CreatePartitions(response)) => ErrorCode::from_code(response.results[0].error_code),
            other => panic!("{other:?}"),
        }
    }

    /// The leaders of all partitions of the topic, according to broker `at`.
    async fn leaders(&self, at: i32) -> Vec<i32> {
        let mut metadata = self.metadata(at, &[TOPIC]).await.expect("the broker responds");
        let mut partitions = metadata.topics.remove(0).partitions;
        partitions.sort_by_key(|it| it.partition_index);
        partitions.iter().map(|it| it.leader_id.0).collect()
    }

    async fn produce_to(&self, at: i32, index: i32) -> ErrorCode {
        let partition = PartitionProduceData::default().with_index(index).with_records(Some(batch(&["x"])));
        let topic = TopicProduceData::default().with_name(topic_name(TOPIC)).with_partition_data(vec![partition]);
        let request = ProduceRequest::default().with_acks(-1).with_timeout_ms(10_000).with_topic_data(vec![topic]);
        match self.call(at, 9, request).await {
            Some(Response::Produce(response)) => {
                ErrorCode::from_code(response.responses[0].partition_responses[0].error_code)
            }
            other => panic!("{other:?}"),
        }
    }

    async fn describe_configs(
        &self,
        at: i32,
        kind: i8,
        name: &str,
    ) -> Result<Vec<DescribeConfigsResourceResult>, ErrorCode> {
        let resource = DescribeConfigsResource::default()
            .with_resource_type(kind)
            .with_resource_name(text(name))
            .with_configuration_keys(None);
        let request = DescribeConfigsRequest::default().with_resources(vec![resource]);
        match self.call(at, 4, request).await {
            Some(Response::DescribeConfigs(mut response)) => {
                let result = response.results.remove(0);
                match ErrorCode::from_code(result.error_code) {
                    ErrorCode::None => Ok(result.configs),
                    error => Err(error),
                }
            }
            other => panic!("{other:?}"),
        }
    }

    /// A topic's setting and its source.
    async fn topic_config(&self, at: i32, name: &str) -> (String, i8) {
        let all = self.describe_configs(at, 2, TOPIC).await.expect("DescribeConfigs succeeds");
        let found = all.into_iter().find(|it| it.name.as_str() == name).expect("there is such a setting");
        (found.value.expect("the setting has a value").to_string(), found.config_source)
    }

    pub async fn set_topic_config(&self, at: i32, name: &str, value: Option<&str>, validate_only: bool) -> ErrorCode {
        let config = AlterableConfig::default()
            .with_name(text(name))
            .with_config_operation(if value.is_some() { 0 } else { 1 })
            .with_value(value.map(text));
        let resource = AlterConfigsResource::default()
            .with_resource_type(2)
            .with_resource_name(text(TOPIC))
            .with_configs(vec![config]);
        let request =
            IncrementalAlterConfigsRequest::default().with_resources(vec![resource]).with_validate_only(validate_only);
        match self.call(at, 1, request).await {
            Some(Response::IncrementalAlterConfigs(response)) => ErrorCode::from_code(response.responses[0].error_code),
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn the_cluster_is_described_by_any_broker() {
    simulate(80, async |world| {
        let cluster = Cluster::start(world, 3, &[]).await;
        let controller = cluster.controller().await;
        for id in 1..=3 {
            let Some(Response::DescribeCluster(response)) =
                cluster.call(id, 1, DescribeClusterRequest::default()).await
            else {
                panic!("no response")
            };
            let ids: Vec<i32> = response.brokers.iter().map(|it| it.broker_id.0).collect();
            assert_eq!((ids, response.controller_id.0, response.cluster_id.len()), (vec![1, 2, 3], controller, 22));
        }
        let controllers = DescribeClusterRequest::default().with_endpoint_type(2);
        let Some(Response::DescribeCluster(refused)) = cluster.call(1, 1, controllers).await else {
            panic!("no response")
        };
        assert_eq!(refused.error_code, ErrorCode::MismatchedEndpointType.code());
    });
}

#[test]
fn a_topic_grows_and_its_new_partitions_can_be_written() {
    simulate(81, async |world| {
        let mut cluster = Cluster::start(world, 3, &[]).await;
        cluster.create_topic(2, 3, &[]).await;
        let controller = cluster.controller().await;
        assert_eq!(cluster.create_partitions(controller, 6, None).await, ErrorCode::None);
        let leaders = cluster.leaders(controller).await;
        assert_eq!(leaders.len(), 6);
        for id in 1..=3 {
            cluster
                .wait_until("every broker knows the new leaders", async |cluster| cluster.leaders(id).await == leaders)
                .await;
            assert!(leaders.contains(&id), "leaders are spread: {leaders:?}");
        }
        for (index, leader) in leaders.iter().enumerate() {
            assert_eq!(cluster.produce_to(*leader, index as i32).await, ErrorCode::None);
        }
        // The next controller must know the new partitions too.
        let killed = cluster.world.kill(name(controller), ROOT);
        let observer = other_brokers(controller)[0];
        cluster
            .wait_until("all partitions have another leader", async |cluster| {
                let leaders = cluster.leaders(observer).await;
                leaders.len() == 6 && leaders.iter().all(|id| *id > 0 && *id != controller)
            })
            .await;
        cluster.world.start(name(controller), killed);
    });
}

#[test]
fn create_partitions_rejects_invalid_requests_and_brokers_other_than_the_controller() {
    simulate(82, async |world| {
        let mut cluster = Cluster::start(world, 2, &[]).await;
        let controller = cluster.controller().await;
        assert_eq!(cluster.create_partitions(controller, 2, None).await, ErrorCode::UnknownTopicOrPartition);
        cluster.create_topic(2, 1, &[]).await;
        let other = 3 - controller;
        for (at, count, assignments, expected) in [
            (other, 3, None, ErrorCode::NotController),
            (controller, 2, None, ErrorCode::InvalidPartitions),
            (controller, -1, None, ErrorCode::InvalidPartitions),
            (controller, 1_000_000, None, ErrorCode::PolicyViolation),
            (controller, 4, Some(vec![vec![1]]), ErrorCode::InvalidReplicaAssignment),
            (controller, 3, Some(vec![vec![1, 2]]), ErrorCode::InvalidReplicaAssignment),
            (controller, 3, Some(vec![vec![9]]), ErrorCode::InvalidReplicaAssignment),
        ] {
            assert_eq!(
                cluster.create_partitions(at, count, assignments.clone()).await,
                expected,
                "{count} {assignments:?}"
            );
        }
        assert_eq!(cluster.leaders(controller).await.len(), 2);
        assert_eq!(cluster.create_partitions(controller, 3, Some(vec![vec![other]])).await, ErrorCode::None);
        assert_eq!(cluster.leaders(controller).await[2], other);
    });
}

#[test]
fn settings_are_described_with_their_sources() {
    simulate(83, async |world| {
        let mut cluster = Cluster::start(world, 1, &[("log.retention.hours", "2")]).await;
        cluster.create_topic(1, 1, &[("segment.bytes", "4096")]).await;
        assert_eq!(cluster.topic_config(1, "segment.bytes").await, ("4096".to_owned(), 1));
        // Kafka does not report a source of `log.retention.ms` that is set in other units.
        assert_eq!(cluster.topic_config(1, "retention.ms").await, ("7200000".to_owned(), 5));
        assert_eq!(cluster.topic_config(1, "cleanup.policy").await, ("delete".to_owned(), 5));
        let broker_configs = cluster.describe_configs(1, 4, "1").await.unwrap();
        let hours = broker_configs.iter().find(|it| it.name.as_str() == "log.retention.hours").unwrap();
        assert_eq!((hours.value.as_deref(), hours.config_source, hours.read_only), (Some("2"), 4, true));
        assert_eq!(cluster.describe_configs(1, 4, "2").await, Err(ErrorCode::InvalidRequest));
        assert_eq!(cluster.describe_configs(1, 2, "missing").await, Err(ErrorCode::UnknownTopicOrPartition));
    });
}

#[test]
fn a_changed_setting_takes_effect_on_every_broker_without_a_restart() {
    simulate(84, async |world| {
        let mut cluster = Cluster::start(world, 3, &[]).await;
        cluster.create_topic(3, 1, &[]).await;
        let leaders = cluster.leaders(1).await;
        assert_eq!(cluster.set_topic_config(1, "max.message.bytes", Some("no"), false).await, ErrorCode::InvalidConfig);
        assert_eq!(cluster.set_topic_config(1, "max.message.bytes", Some("10"), true).await, ErrorCode::None);
        for (index, leader) in leaders.iter().enumerate() {
            assert_eq!(
                cluster.produce_to(*leader, index as i32).await,
                ErrorCode::None,
                "validate_only changes nothing"
            );
        }
        assert_eq!(cluster.set_topic_config(2, "max.message.bytes", Some("10"), false).await, ErrorCode::None);
        for (index, leader) in leaders.iter().enumerate() {
            cluster
                .wait_until("the leader applies the new limit", async |cluster| {
                    cluster.produce_to(*leader, index as i32).await == ErrorCode::MessageTooLarge
                })
                .await;
        }
        assert_eq!(cluster.topic_config(3, "max.message.bytes").await, ("10".to_owned(), 1));
        assert_eq!(cluster.set_topic_config(3, "max.message.bytes", None, false).await, ErrorCode::None);
        for (index, leader) in leaders.iter().enumerate() {
            cluster
                .wait_until("the leader applies the default again", async |cluster| {
                    cluster.produce_to(*leader, index as i32).await == ErrorCode::None
                })
                .await;
        }
    });
}

#[test]
fn lowering_min_insync_replicas_allows_writes_again() {
    const SETTINGS: &[(&str, &str)] = &[("replica.lag.time.max.ms", "3000"), ("zookeeper.session.timeout.ms", "6000")];
    simulate(85, async |world| {
        let mut cluster = Cluster::start(world, 2, SETTINGS).await;
        cluster.create_topic_on(&[1, 2]).await;
        cluster.await_partition(1, Some(1), &[1, 2]).await;
        assert_eq!(cluster.set_topic_config(1, "min.insync.replicas", Some("2"), false).await, ErrorCode::None);
        cluster.world.kill("broker-2", ROOT);
        cluster.await_partition(1, Some(1), &[1]).await;
        assert_eq!(cluster.produce(1, -1, &["a"]).await, Err(ErrorCode::NotEnoughReplicas));
        assert_eq!(cluster.set_topic_config(1, "min.insync.replicas", Some("1"), false).await, ErrorCode::None);
        assert_eq!(cluster.produce(1, -1, &["a"]).await, Ok(0));
    });
}

#[test]
fn topic_already_exists_takes_precedence_over_other_errors() {
    simulate(87, async |world| {
        let mut cluster = Cluster::start(world, 1, &[]).await;
        cluster.create_topic(1, 1, &[]).await;
        let config = CreatableTopicConfig::default().with_name(text("no.such.setting")).with_value(Some(text("1")));
        let existing_topic = CreatableTopic::default().with_name(topic_name(TOPIC)).with_num_partitions(1);
        for topic in [
            existing_topic.clone().with_replication_factor(3),
            existing_topic.with_replication_factor(1).with_configs(vec![config]),
        ] {
            for validate_only in [false, true] {
                let request = CreateTopicsRequest::default().with_topics(vec![topic.clone()]).with_timeout_ms(10_000);
                let Some(Response::CreateTopics(response)) =
                    cluster.call(1, 7, request.with_validate_only(validate_only)).await
                else {
                    panic!("no response")
                };
                assert_eq!(ErrorCode::from_code(response.topics[0].error_code), ErrorCode::TopicAlreadyExists);
            }
        }
    });
}

#[test]
fn create_topics_returns_the_new_topics_settings() {
    simulate(88, async |world| {
        let cluster = Cluster::start(world, 1, &[]).await;
        let config = CreatableTopicConfig::default().with_name(text("retention.ms")).with_value(Some(text("1000")));
        let topic = CreatableTopic::default().with_name(topic_name(TOPIC)).with_num_partitions(1);
        let topic = topic.with_replication_factor(1).with_configs(vec![config]);
        let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(10_000);
        let Some(Response::CreateTopics(response)) = cluster.call(1, 7, request).await else { panic!("no response") };
        let settings = response.topics[0].configs.as_ref().expect("settings");
        let value_and_source = |name: &str| {
            let found = settings.iter().find(|it| it.name.as_str() == name).expect("a setting");
            (found.value.as_ref().expect("a value").to_string(), found.config_source)
        };
        assert_eq!(value_and_source("retention.ms"), ("1000".to_owned(), 1));
        assert_eq!(value_and_source("cleanup.policy"), ("delete".to_owned(), 5));
    });
}

#[test]
fn a_topic_listed_a_thousand_times_is_described_once() {
    simulate(89, async |world| {
        let mut cluster = Cluster::start(world, 1, &[]).await;
        cluster.create_topic(1, 1, &[]).await;
        let metadata = cluster.metadata(1, &[TOPIC; 1000]).await.expect("a response");
        assert_eq!(metadata.topics.len(), 1);
    });
}

#[test]
fn topics_beyond_a_requests_partition_limit_are_rejected() {
    simulate(86, async |world| {
        let cluster = Cluster::start(world, 1, &[]).await;
        let topic = |name: &str, partitions| {
            CreatableTopic::default()
                .with_name(topic_name(name))
                .with_num_partitions(partitions)
                .with_replication_factor(1)
        };
        let topics = vec![topic("a", 6_000), topic("b", 6_000), topic("c", i32::MAX), topic("d", 4_000)];
        let request =
            CreateTopicsRequest::default().with_topics(topics).with_validate_only(true).with_timeout_ms(10_000);
        let Some(Response::CreateTopics(response)) = cluster.call(1, 7, request).await else { panic!("no response") };
        let errors: Vec<_> = response.topics.iter().map(|it| ErrorCode::from_code(it.error_code)).collect();
        let (created, refused) = (ErrorCode::None, ErrorCode::PolicyViolation);
        assert_eq!(errors, [created, refused, refused, created]);
    });
}

#[test]
fn a_topic_name_that_differs_only_in_dots_and_underscores_is_rejected() {
    simulate(116, async |world| {
        let cluster = Cluster::start(world, 1, &[]).await;
        let mut errors = Vec::new();
        for name in ["a.b", "a_b", "a-b"] {
            let topic = CreatableTopic::default().with_name(topic_name(name)).with_num_partitions(1);
            let request = CreateTopicsRequest::default().with_topics(vec![topic.with_replication_factor(1)]);
            let reply = cluster.call(1, 7, request.with_timeout_ms(10_000)).await;
            let Some(Response::CreateTopics(response)) = reply else { panic!("no response") };
            errors.push(ErrorCode::from_code(response.topics[0].error_code));
        }
        assert_eq!(errors, [ErrorCode::None, ErrorCode::InvalidTopic, ErrorCode::None]);
    });
}
