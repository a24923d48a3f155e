//! Cases for the admin client, and for the callbacks that all clients have.

use std::sync::{Arc, Mutex};

use rdkafka::admin::{
    AdminClient, AdminOptions, AlterConfig, NewPartitions, NewTopic, ResourceSpecifier, TopicReplication,
};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::{CommitMode, Consumer, DefaultConsumerContext};
use rdkafka::error::KafkaError;
use rdkafka::producer::FutureProducer;
use rdkafka::{ClientContext, Offset, Statistics};

use super::support::*;
use crate::observe;

fn admin() -> AdminClient<DefaultClientContext> {
    config(&[]).create().unwrap()
}

pub async fn admin_topics() {
    let (admin, options) = (admin(), AdminOptions::new());
    let topic = |name, replicas| [NewTopic::new(name, 1, TopicReplication::Fixed(replicas))];
    let only_validate = AdminOptions::new().validate_only(true);
    observe_result("validate", admin.create_topics(&topic("new", 1), &only_validate).await);
    observe_result("create", admin.create_topics(&topic("new", 1), &options).await);
    observe_result("create again", admin.create_topics(&topic("new", 1), &options).await);
    observe_result("too many replicas", admin.create_topics(&topic("other", 3), &options).await);
    observe_result("grow", admin.create_partitions(&[NewPartitions::new("new", 2).assign(&[&[1]])], &options).await);
    observe_result("grow again", admin.create_partitions(&[NewPartitions::new("new", 2)], &options).await);
    let specifier = [ResourceSpecifier::Topic("new")];
    let change = [AlterConfig::new(ResourceSpecifier::Topic("new")).set("retention.ms", "60000")];
    observe_result("alter", admin.alter_configs(&change, &options).await);
    sleep_ms(500).await;
    let described = admin.describe_configs(&specifier, &options).await.unwrap().remove(0).unwrap();
    observe(format!("{:?}", described.get("retention.ms")));
    observe_result("delete", admin.delete_topics(&["new"], &options).await);
    observe_result("delete again", admin.delete_topics(&["new"], &options).await);
    let unknown_broker = AdminOptions::new().broker_id(7).request_timeout(Some(ms(500)));
    observe_result("unknown broker", admin.delete_topics(&["new"], &unknown_broker).await);
}

pub async fn admin_groups_and_records() {
    let (admin, options) = (admin(), AdminOptions::new());
    fill("orders", 0..3);
    let consumer = member("orders", &[("enable.auto.commit", "false")], DefaultConsumerContext);
    receive_for(&consumer, 1500).await;
    consumer.commit_consumer_state(CommitMode::Sync).unwrap();
    for group in admin.inner().fetch_group_list(Some("app"), TIMEOUT).unwrap().groups() {
        observe(format!(
            "{} is {} with {} and {} member",
            group.name(),
            group.state(),
            group.protocol(),
            group.members().len()
        ));
    }
    observe_result("delete with a member", admin.delete_groups(&["app"], &options).await);
    drop(consumer);
    sleep_ms(500).await;
    observe_result("delete", admin.delete_groups(&["app"], &options).await);
    for offset in [2, 9] {
        let deleted = admin.delete_records(&offsets("orders", Offset::Offset(offset)), &options).await;
        let result = deleted.and_then(|list| list.elements()[0].error().map(|()| list.elements()[0].offset()));
        observe_result(&format!("delete records before {offset}"), result);
    }
}

#[derive(Clone, Default)]
struct CollectCallbacks(Arc<Mutex<Vec<String>>>);

impl ClientContext for CollectCallbacks {
    fn stats(&self, statistics: Statistics) {
        self.0.lock().unwrap().push(format!("statistics of a {}", statistics.client_type));
    }

    fn error(&self, error: KafkaError, _: &str) {
        self.0.lock().unwrap().push(describe(&error));
    }
}

pub async fn client_callbacks() {
    let callbacks = CollectCallbacks::default();
    let create = |settings| -> FutureProducer<_> { config(settings).create_with_context(callbacks.clone()).unwrap() };
    let with_statistics = create(&[("statistics.interval.ms", "1000")]);
    sleep_ms(2500).await;
    drop(with_statistics);
    let _without_broker = create(&[("bootstrap.servers", "broker-1:9999")]);
    sleep_ms(3000).await;
    let mut seen = callbacks.0.lock().unwrap().clone();
    seen.sort();
    // The backoff between connection attempts has a jitter, so librdkafka makes three or four, depending on the seed.
    let failures = seen.extract_if(.., |callback| callback.ends_with("BrokerTransportFailure")).count();
    observe(format!("{seen:?}"));
    observe(format!("~{failures} transport failures"));
}
