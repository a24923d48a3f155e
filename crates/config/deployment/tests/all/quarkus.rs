//! Tests of the files of Quarkus.

use odradek_deployment::rabbitmq::QueueType;
use odradek_deployment::{Deployment, Options};

use crate::editing::apply;
use crate::spring_messaging::edit_of;
use crate::support::{kafka, rabbitmq, read, try_read};

const PROPERTIES: &str = "application.properties";
const CHANNELS: &str = "\
quarkus.application.name=shop
kafka.max-poll-records=7
mp.messaging.incoming.orders.connector=smallrye-kafka
mp.messaging.incoming.orders.value.deserializer=shop.Orders
mp.messaging.incoming.orders.concurrency=2
%prod.mp.messaging.outgoing.\"paid.v1\".topic=${TOPIC:payments}
%dev,test.mp.messaging.incoming.orders.auto.offset.reset=earliest
";
const YAML: &str = "\
mp:
  messaging:
    incoming:
      orders:
        connector: smallrye-kafka
\"%prod\":
  kafka:
    fetch:
      min:
        bytes: 5
";

#[test]
fn channels_of_kafka_have_smallryes_defaults() {
    let deployment = read(&[(PROPERTIES, CHANNELS)]);
    let (producer, consumer) = (&kafka(&deployment).producers[0], &kafka(&deployment).consumers[0]);
    assert_eq!(
        (&*producer.name, &*producer.topics[0], producer.settings.value("acks")),
        ("shop-paid.v1", "payments", Some("1"))
    );
    let names = ["group.id", "enable.auto.commit", "max.poll.records", "auto.offset.reset"];
    assert_eq!(names.map(|name| consumer.settings.value(name)), [Some("shop"), Some("false"), Some("7"), None]);
    assert_eq!((&*consumer.topics[0], consumer.members.as_ref().unwrap().value), ("orders", 2));
    assert_eq!((deployment.files[0].format, &*deployment.warnings), ("Quarkus configuration", &[][..]));
}

#[test]
fn a_profile_selects_its_keys_and_its_file() {
    let options = Options { profiles: vec!["test".into()], ..Options::default() };
    let others = [("application-test.properties", "kafka.max.poll.records=9")];
    let deployment = try_read(&[(PROPERTIES, CHANNELS)], &others, &options).unwrap();
    let settings = &kafka(&deployment).consumers[0].settings;
    assert_eq!(
        (settings.value("auto.offset.reset"), settings.value("max.poll.records")),
        (Some("earliest"), Some("9"))
    );
    assert!(kafka(&deployment).producers.is_empty());
}

#[test]
fn keys_without_effect_and_strategies_that_are_not_simulated_are_reported() {
    let attribute = |text: &str| read(&[(PROPERTIES, &format!("{CHANNELS}mp.messaging.incoming.orders.{text}"))]);
    assert_eq!(attribute("auto-offset-reset=earliest").ineffective[0].location.line, 8);
    for text in ["commit-strategy=ignore", "failure-strategy=ignore", "group.id=${quarkus.uuid}"] {
        assert_eq!(attribute(text).warnings[0].location.line, 8, "{text}");
    }
    let other = "mp.messaging.incoming.a.connector=smallrye-mqtt";
    assert!(try_read(&[(PROPERTIES, other)], &[], &Options::default()).unwrap_err().text.contains("connectors"));
}

#[test]
fn an_absent_key_gets_the_profile_of_its_channel_or_nested_maps() {
    let (texts, deployment) =
        apply(&[(PROPERTIES, CHANNELS)], &[], |it| vec![kafka(it).producers[0].settings.edit("acks", "all").unwrap()]);
    assert_eq!(texts, [CHANNELS.replace("%dev", "%prod.mp.messaging.outgoing.\"paid.v1\".acks=all\n%dev")]);
    assert_eq!(kafka(&deployment).producers[0].settings.value("acks"), Some("all"));

    let edits = |it: &Deployment| vec![kafka(it).consumers[0].settings.edit("auto.offset.reset", "earliest").unwrap()];
    let (texts, deployment) = apply(&[("application.yaml", YAML)], &[], edits);
    assert_eq!(texts, [YAML.replace("\"%", "        auto:\n          offset:\n            reset: earliest\n\"%")]);
    let settings = &kafka(&deployment).consumers[0].settings;
    assert_eq!((settings.value("auto.offset.reset"), settings.value("fetch.min.bytes")), (Some("earliest"), Some("5")));
}

#[test]
fn turning_auto_commit_off_replaces_a_strategy_that_never_commits() {
    let text = "mp.messaging.incoming.a.enable.auto.commit=true\nmp.messaging.incoming.a.commit-strategy=ignore\n";
    let edits = |it: &Deployment| vec![kafka(it).consumers[0].settings.edit("enable.auto.commit", "false").unwrap()];
    assert_eq!(
        apply(&[(PROPERTIES, text)], &[], edits).0,
        [text.replace("true", "false").replace("ignore", "throttled")]
    );
}

#[test]
fn channels_of_rabbitmq_declare_their_queues_and_are_edited() {
    let text = "mp.messaging.incoming.jobs.queue.name=work\nmp.messaging.outgoing.done.connector=smallrye-rabbitmq\n";
    let (_, deployment) = apply(&[(PROPERTIES, text)], &[], |deployment| {
        let (mut cluster, labels) = (rabbitmq(deployment).clone(), ["work".to_owned()]);
        let (publisher, consumer) = (&cluster.publishers[0], &cluster.consumers[0]);
        assert!(!publisher.confirms.value && !publisher.persistent.value && !consumer.requeues.value);
        assert_eq!((consumer.prefetch.value, consumer.auto_ack.value), (0, false));
        let clients = vec![edit_of(&publisher.confirms, ""), edit_of(&consumer.requeues, "")];
        [clients, cluster.make_quorum(&labels).edits, cluster.add_dead_letter_queues(&labels).edits].concat()
    });
    let cluster = rabbitmq(&deployment);
    assert!(cluster.publishers[0].confirms.value && cluster.consumers[0].requeues.value);
    assert_eq!((cluster.queues[0].kind.value, cluster.queues[0].dead_letter_queue), (QueueType::Quorum, Some(1)));
}

#[test]
fn properties_are_utf_8_only_in_an_application_of_quarkus() {
    let (channel, own_key) = ("mp.messaging.outgoing.a.topic=café\n", "topic=café\n");
    let files = std::collections::BTreeMap::from([
        ("quarkus/application.properties".into(), channel.to_owned()),
        ("yaml/application.yaml".into(), "quarkus:\n  http: {port: 80}\n".to_owned()),
        ("spring/application.properties".into(), "spring.kafka.producer.acks=1\n".to_owned()),
    ]);
    for (path, text, is_utf_8) in [
        ("quarkus/application.properties", channel, true),
        ("quarkus/application-prod.properties", own_key, true),
        ("yaml/application-prod.properties", own_key, true),
        ("microprofile-config.properties", channel, true),
        ("quarkus/producer.properties", own_key, false),
        ("spring/application.properties", "spring.kafka.template.default-topic=café\n", false),
        ("spring/application-prod.properties", own_key, false),
    ] {
        let charset = odradek_deployment::charset_of(path.as_ref(), text.as_bytes(), &files);
        let decoded = charset.decode(text.as_bytes()).unwrap();
        assert!(decoded.ends_with(if is_utf_8 { "café\n" } else { "cafÃ©\n" }), "{path}: {decoded}");
    }
}
