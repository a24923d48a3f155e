//! Tests of Spring's clients of RabbitMQ, of the topics and queues that binders create, and of edits.

use odradek_deployment::rabbitmq::QueueType;
use odradek_deployment::{Deployment, Edit, Options, Sourced};

use crate::editing::apply;
use crate::support::{kafka, rabbitmq, read, try_read};

const YAML: &str = "application.yml";
const PROPERTIES: &str = "application.properties";
const DEFINITIONS: (&str, &str) = (
    "definitions.json",
    r#"{"rabbit_version": "4.1.0", "queues": [{"name": "jobs", "vhost": "/", "durable": true, "auto_delete": false,
    "arguments": {"x-queue-type": "quorum", "x-delivery-limit": -1}}]}"#,
);
const UNSAFE: &str = "\
spring:
  rabbitmq:
    host: bus
    publisher-confirm-type: none
    listener:
      simple:
        acknowledge-mode: none
";
const BINDER: &str = "\
spring.cloud.stream:
  bindings.orders-out-0.destination: orders
  kafka.binder: { replication-factor: 1, required-acks: all }
";

pub fn edit_of<T>(value: &Sourced<T>, new: &str) -> Edit {
    value.site.as_ref().unwrap().edit("", new)
}

#[track_caller]
fn assert_producer_edit(file: (&str, &str), name: &str, value: &str, after: &str) {
    let edits = |it: &Deployment| vec![kafka(it).producers[0].settings.edit(name, value).unwrap()];
    let (texts, deployment) = apply(&[file], &[], edits);
    assert_eq!(texts, [after]);
    assert_eq!(kafka(&deployment).producers[0].settings.value(name), Some(value));
}

#[test]
fn clients_without_confirms_and_acknowledgements_are_read_and_edited() {
    let (texts, deployment) = apply(&[(YAML, UNSAFE), DEFINITIONS], &[], |deployment| {
        let (publisher, consumer) = (&rabbitmq(deployment).publishers[0], &rabbitmq(deployment).consumers[0]);
        assert!(!publisher.confirms.value && publisher.persistent.value && consumer.auto_ack.value);
        assert_eq!((consumer.prefetch.value, consumer.requeues.value), (250, true));
        vec![edit_of(&publisher.confirms, ""), edit_of(&consumer.auto_ack, ""), edit_of(&consumer.prefetch, "10")]
    });
    let expected = UNSAFE.replace("type: none", "type: correlated").replace("none\n", "auto\n        prefetch: 10\n");
    assert_eq!(texts, [expected]);
    assert!(rabbitmq(&deployment).publishers[0].confirms.value && !rabbitmq(&deployment).consumers[0].auto_ack.value);
}

#[test]
fn a_listener_with_retries_does_not_requeue_and_only_its_own_type_counts() {
    let text = "spring.rabbitmq.listener.type=direct\nspring.rabbitmq.listener.direct.retry.enabled=true\n\
                spring.rabbitmq.listener.simple.acknowledge-mode=none\nspring.rabbitmq.listener.prefetch=1\n";
    let (texts, deployment) = apply(&[(PROPERTIES, text)], &[], |deployment| {
        let consumer = &rabbitmq(deployment).consumers[0];
        assert!(!consumer.requeues.value && !consumer.auto_ack.value && rabbitmq(deployment).publishers.is_empty());
        assert!(deployment.warnings.iter().any(|it| it.location.line == 4));
        assert!(deployment.warnings.iter().any(|it| it.location.line == 3));
        vec![edit_of(&consumer.requeues, "")]
    });
    assert_eq!(texts, [text.replace("true", "false")]);
    assert!(rabbitmq(&deployment).consumers[0].requeues.value);
}

#[test]
fn an_application_of_two_brokers_has_only_the_errors_and_remarks_of_the_assessed_one() {
    let text = "spring.kafka.producer.linger-ms=1\nspring.rabbitmq.listener.simple.prefetch=${PREFETCH}\n";
    let topic = ("orders.properties", "retention.ms=1000\nmin.insync.replicas=2\n");
    for inputs in [&[(PROPERTIES, text), topic][..], &[(PROPERTIES, &text.replace("${PREFETCH}", "1"))]] {
        assert_eq!(kafka(&read(inputs)).producers.len(), 1);
    }
    let error = try_read(&[(PROPERTIES, text), DEFINITIONS], &[], &Options::default()).unwrap_err();
    assert_eq!(error.help.as_deref(), Some("pass --var PREFETCH=VALUE"));
    assert_eq!(read(&[(PROPERTIES, &text.replace("${PREFETCH}", "1")), DEFINITIONS]).ineffective, []);
}

#[test]
fn keys_of_jms_get_a_warning() {
    let deployment = read(&[(PROPERTIES, "spring.jms.listener.acknowledge-mode=auto"), DEFINITIONS]);
    assert!(deployment.warnings[0].text.contains("JMS clients are not read"));
}

#[test]
fn the_kafka_binder_creates_a_topic_unless_another_file_declares_it() {
    let shape = |inputs: &[(&str, &str)]| {
        let topic = kafka(&read(inputs)).topics[0].clone();
        (topic.partitions.value, topic.replication.value, topic.settings.value("retention.ms").map(String::from))
    };
    assert_eq!(shape(&[("binder.yml", BINDER)]), (1, 1, None));
    let own = format!(
        "{BINDER}  bindings.orders-out-0.producer.partition-count: 4\n  \
         kafka.bindings.orders-out-0.producer.topic: {{ replication-factor: 2, properties.retention.ms: 5 }}"
    );
    assert_eq!(shape(&[(YAML, &own)]), (4, 2, Some("5".into())));
    assert_eq!(shape(&[(YAML, &format!("{own}\n  kafka.binder.auto-create-topics: false"))]), (1, 3, None));
    let declared = "resource \"kafka_topic\" \"t\" {\n name = \"orders\"\n partitions = 6\n replication_factor = 3\n}";
    assert_eq!(shape(&[(YAML, &own), ("main.tf", declared)]), (6, 3, None));
    assert_eq!(shape(&[(YAML, "spring.cloud.stream.kafka.binder.replication-factor: 1")]).1, 1);
}

#[test]
fn more_replicas_are_written_into_each_application_that_creates_the_topic() {
    let reader = BINDER.replace("-out-", "-in-");
    let inputs = [("a/application.yml", BINDER), ("b/application.yml", &reader)];
    let (texts, deployment) = apply(&inputs, &[], |it| vec![edit_of(&kafka(it).topics[0].replication, "3")]);
    assert_eq!(texts, inputs.map(|(_, text)| text.replace("factor: 1", "factor: 3")));
    assert_eq!(kafka(&deployment).topics[0].replication.value, 3);
}

const RABBIT_BINDER: &str = "\
spring.cloud.stream.bindings.pay-in-0.destination=orders
spring.cloud.stream.bindings.pay-in-0.group=pay
spring.cloud.stream.rabbit.bindings.pay-in-0.consumer.ttl=60000
spring.cloud.stream.rabbit.bindings.pay-in-0.consumer.lazy=true
spring.cloud.stream.bindings.log-in-0.destination=orders
spring.cloud.stream.bindings.pay-out-0.destination=payments
";

#[test]
fn the_rabbit_binder_declares_a_queue_for_each_group() {
    let deployment = read(&[(PROPERTIES, RABBIT_BINDER)]);
    let cluster = rabbitmq(&deployment);
    let queues: Vec<_> =
        cluster.queues.iter().map(|it| (&*it.name, it.durable.value, it.number("x-message-ttl"))).collect();
    assert_eq!(queues, [("orders.anonymous", false, None), ("orders.pay", true, Some(60000))]);
    let consumer = &cluster.consumers[1];
    assert_eq!((&*consumer.queues[0], consumer.prefetch.value, consumer.requeues.value), ("orders.pay", 1, false));
    assert!(!cluster.publishers[0].confirms.value);
}

#[test]
#[ignore = "slow"]
fn a_binding_with_too_many_destinations_is_refused() {
    let text = RABBIT_BINDER.replace("orders", &"a,".repeat(100_000));
    assert!(try_read(&[(PROPERTIES, &text)], &[], &Options::default()).unwrap_err().text.contains("limit"));
}

#[test]
fn a_bindings_queue_becomes_a_quorum_queue_with_dead_letters_through_its_own_keys() {
    let (texts, deployment) = apply(&[(PROPERTIES, RABBIT_BINDER)], &[], |deployment| {
        let (mut cluster, labels) = (rabbitmq(deployment).clone(), ["orders.pay".to_owned()]);
        let confirms = edit_of(&cluster.publishers[0].confirms, "");
        [cluster.make_quorum(&labels).edits, cluster.add_dead_letter_queues(&labels).edits, vec![confirms]].concat()
    });
    assert!(!texts[0].contains("lazy") && texts[0].contains("pay-in-0.consumer.auto-bind-dlq=true\n"), "{}", texts[0]);
    let cluster = rabbitmq(&deployment);
    let (queue, dead) = (&cluster.queues[1], &cluster.queues[cluster.queues[1].dead_letter_queue.unwrap()]);
    assert_eq!(
        (queue.kind.value, dead.kind.value, &*dead.name),
        (QueueType::Quorum, QueueType::Quorum, "orders.pay.dlq")
    );
    assert!(cluster.publishers[0].confirms.value);
}

#[test]
fn a_key_is_replaced_in_its_own_syntax() {
    for (file, before, after) in [
        (
            YAML,
            "v: @v@\nspring:\n  kafka.producer:\n    acks: 1 # fast\n",
            "v: @v@\nspring:\n  kafka.producer:\n    acks: all # fast\n",
        ),
        (YAML, "spring.kafka.producer.acks: '${ACKS:1}'\n", "spring.kafka.producer.acks: '${ACKS:all}'\n"),
        (PROPERTIES, "spring.kafka.producer.acks : 1\n", "spring.kafka.producer.acks : all\n"),
        (PROPERTIES, "a=1\nspring.kafka.producer.acks=${a}\n", "a=all\nspring.kafka.producer.acks=${a}\n"),
        (PROPERTIES, "a=1\nb=${a}\nspring.kafka.producer.acks=${a}\n", "a=1\nb=${a}\nspring.kafka.producer.acks=all\n"),
    ] {
        assert_producer_edit((file, before), "acks", "all", after);
    }
}

#[test]
fn an_absent_key_is_added_to_the_innermost_map_or_after_a_whole_property() {
    let yaml = "spring:\n  kafka:\n    producer:\n      acks: 1\n";
    assert_producer_edit((YAML, yaml), "linger.ms", "5", &format!("{yaml}      properties.linger.ms: 5\n"));
    let properties = "spring.kafka.producer.client-id=a\\\n  b\n";
    let edits = |it: &Deployment| vec![kafka(it).producers[0].settings.edit("linger.ms", "5").unwrap()];
    let (texts, deployment) = apply(&[(PROPERTIES, properties)], &[], edits);
    assert!(texts[0].starts_with(properties), "{}", texts[0]);
    assert_eq!(kafka(&deployment).producers[0].settings.value("linger.ms"), Some("5"));
}

#[test]
fn a_value_from_a_variable_or_a_shared_anchor_is_edited_by_hand() {
    let options = Options { variables: [("ACKS".into(), "1".into())].into(), ..Options::default() };
    for text in ["spring.kafka.producer.acks: ${ACKS:0}", "spring.kafka.producer.acks: &a 1\nb: *a"] {
        let deployment = try_read(&[(YAML, text)], &[], &options).unwrap();
        assert!(kafka(&deployment).producers[0].settings.edit("acks", "all").unwrap().operations.is_empty(), "{text}");
    }
}
