//! The message and help of errors.

use odradek_scenario::{Options, Scenario};
use plan::System;

use super::{MAIL, fault, parse};
use crate::support::summarize;

/// Asserts that there is one error, and that it contains `part`.
#[track_caller]
fn assert_error(extra: &str, set: &[&str], part: &str) {
    let found = summarize(&parse(extra, set).expect_err(part).diagnostics);
    assert!(matches!(found.as_slice(), [only] if only.contains(part)), "{part}\n{found:#?}");
}

#[test]
fn kafkas_key_is_shown_in_its_line_with_the_key_to_use() {
    let error = Scenario::parse("f.toml", &MAIL.replace("queues =", "topics ="), &Options::default()).unwrap_err();
    let expected = "f.toml:33:1: unknown key `topics` in [[consumer]]\n33 | topics = [\"mail\"]\n   | ^^^^^^\n\
                    help: `topics` is for Kafka: write `queues`";
    assert_eq!(error.to_string(), expected);
}

#[test]
fn kafkas_names_are_errors_that_name_the_equivalent() {
    assert_error("[[topic]]\nname = 'mail'", &[], "`topic` is for Kafka: write [[queue]]");
    assert_error("[[producer]]\nname = 'till'\ntopic = 'mail'\nrate = '1/s'", &[], "write `queue`, or `exchange`");
    for (set, part) in [
        ("cluster.zookeepers=3", "`zookeepers` is for Kafka: leave it out"),
        ("cluster.config.min.insync.replicas=2", "a quorum queue always needs a majority"),
        ("cluster.config.log.dirs=a", "`odradek explain rabbitmq` lists"),
        ("cluster.flaws=['canary']", "`canary` is for Kafka"),
        ("queue.mail.partitions=3", "a queue has no partitions"),
        ("queue.mail.arguments.retention.ms=5", "write `x-message-ttl`"),
        ("producer.shop.config.acks=all", "`acks` is for Kafka: write confirms = true or false"),
        ("consumer.mailer.group=mail", "all consumers of a queue share its messages"),
        ("consumer.mailer.commit=auto", "write `ack`"),
        ("expect.never=['lag(mailer) > 0']", "write `depth(QUEUE)`"),
        ("expect.never=['blocked(mail/0) > 1s']", "a queue has no partitions: write `mail`"),
        ("expect.sometimes=['isr-shrunk']", "`isr-shrunk` is for Kafka"),
        ("expect.violation=['isr-safety']", "`isr-safety` is for Kafka"),
        ("chaos.max_down.zookeepers=1", "write `brokers`"),
        ("chaos.unrestricted=true", "only for Kafka"),
        ("chaos.buggify=true", "only Kafka has buggify marks"),
        ("chaos.weights.bit-rot=1", "the fault `bit-rot` is not available with RabbitMQ"),
    ] {
        assert_error("", &[set], part);
    }
    for (node, part) in [
        ("leader(mail/0)", "a queue has no partitions: write `mail`"),
        ("controller", "`metadata-leader`"),
        ("zk-1", "`metadata-leader`"),
        ("zookeepers", "write `brokers`"),
        ("group-coordinator(mail)", "write `leader(QUEUE)`"),
    ] {
        assert_error(&fault(&format!("kind = 'crash'; node = '{node}'")), &[], part);
    }
}

#[test]
fn rabbitmqs_names_in_a_kafka_scenario_say_to_set_the_system() {
    for set in [
        "queue=[{ name = 'mail' }]",
        "producer.order-service.confirms=true",
        "consumer.mail-service.prefetch=1",
        "cluster.config.net_ticktime=5",
        "cluster.flaws=['publish-not-resent']",
        "fault.cut.node=metadata-leader",
        "fault.cut.when=depth(orders) > 0",
        "expect.sometimes=['dead-lettered']",
        "expect.violation=['single-active-consumer']",
    ] {
        let options = Options { set: vec![set.into()], ..Options::default() };
        let error = Scenario::parse("f.toml", &odradek_scenario::template(System::Kafka, "t"), &options)
            .expect_err(set)
            .to_string();
        assert!(error.ends_with("is for RabbitMQ: write system = \"rabbitmq\" in [cluster]"), "{error}");
    }
}

#[test]
fn a_declaration_that_the_broker_refuses_is_an_error() {
    for (set, part) in [
        ("queue.mail.type=mirrored", "RabbitMQ 4 has no mirrored queues"),
        ("queue.mail.type=stream", "expected one of: quorum, classic, mirrored"),
        ("queue.mail.durable=false", "a quorum queue cannot be transient"),
        ("queue.mail.auto_delete=true", "a quorum queue cannot be auto-delete"),
        ("queue.mail.retry.name=amq.mine", "the prefix `amq.` is reserved"),
        ("queue.mail.retry.name=mail", "duplicate queue `mail`"),
        ("queue.mail.leader=4", "unknown broker 4: ids are 1 to 3"),
        ("queue.mail.arguments.x-max-priority=5", "a quorum queue does not accept `x-max-priority`"),
        ("queue.mail.retry.arguments.x-delivery-limit=5", "a classic queue does not accept"),
        ("queue.mail.retry.arguments.x-max-priority=256", "must be at most 255"),
        ("queue.mail.arguments.x-expires=0", "must be at least 1"),
        ("queue.mail.arguments.x-mesage-ttl=5", "did you mean `x-message-ttl`?"),
        ("queue.mail.arguments.x-queue-type=quorum", "write `type` beside `arguments`"),
        ("queue.mail.arguments.x-dead-letter-routing-key=a", "requires `x-dead-letter-exchange`"),
        ("queue.mail.x-message-ttl=5", "write arguments = { x-message-ttl = ... }"),
        ("exchange.orders.alternate=order", "unknown exchange `order` [did you mean `orders`?]"),
        ("binding.0.to_exchange=amq.topic", "`queue` and `to_exchange` are mutually exclusive"),
        ("binding.0.headers.region=eu", "a topic exchange ignores `headers`"),
        ("cluster.version=3.13", "unknown version `3.13` [write \"4.2\" or \"3.10\"]"),
        ("cluster.config.heartbeat=1500ms", "must be a whole number of seconds"),
        ("cluster.config.frame_max=4096", "must be at least 8192"),
    ] {
        assert_error("", &[set], part);
    }
    assert_error("", &["cluster.version=3.10", "queue.mail.arguments.x-consumer-timeout=5s"], "3.10 does not have");
}

#[test]
fn invalid_options_of_services_are_errors() {
    let long_key = format!("producer.shop.routing_key={}{{k}}", "a".repeat(250));
    for (set, part) in [
        ("producer.shop.queue=mail", "`queue` and `exchange` are mutually exclusive"),
        ("producer.shop.routing_key=order.{n}", "unknown placeholder `{n}`"),
        (&long_key, "at most 255 bytes"),
        ("producer.shop.priority=256", "from 0 to 255"),
        ("producer.shop.expiration=1us", "a multiple of 1ms"),
        ("producer.shop.brokers=[1, 1]", "duplicate broker 1"),
        ("producer.shop.brokers=[]", "the list of brokers is empty"),
        ("consumer.mailer.queues=['orders']", "unknown queue `orders` [that is an exchange]"),
        ("consumer.mailer.prefetch=65536", "from 0 to 65535"),
        ("consumer.mailer.heartbeat=9223372036854775807", "at most 65535s"),
        ("consumer.mailer.fails=17", "expected a share such as \"5%\", or a list of message numbers"),
        ("consumer.mailer.on_failure=nack", "expected one of: requeue, reject, crash"),
        ("expect.never=['acked(mailer) > 0']", "unknown queue or producer `mailer`"),
    ] {
        assert_error("", &[set], part);
    }
}

#[test]
fn an_exclusive_queue_needs_exactly_one_node_that_owns_and_consumes_it() {
    let (classic, exclusive, owner) =
        ("queue.mail.type=classic", "queue.mail.exclusive=true", "queue.mail.owner=mailer");
    assert_error("", &[classic, exclusive], "an exclusive queue needs an `owner`");
    assert_error("", &[exclusive, owner], "a quorum queue cannot be exclusive");
    assert_error("", &["queue.mail.owner=shop"], "unknown consumer `shop`");
    assert_error("", &["queue.mail.retry.owner=mailer"], "`mailer` does not consume from `mail.retry`");
    assert_error("", &[owner, "queue.mail.leader=2"], "`owner` and `leader` are mutually exclusive");
    assert_error(&fault("kind = 'add-member'; consumer = 'mailer'"), &[classic, exclusive, owner], "2 nodes consume");
}

#[test]
fn faults_that_cannot_work_are_errors() {
    for kind in ["reassign", "delete-topic", "new-address", "log-dir-error", "bit-rot", "replace-disk"] {
        assert_error(&fault(&format!("kind = '{kind}'")), &[], &format!("`{kind}` is not available with RabbitMQ ["));
    }
    assert_error(&fault("kind = 'crash'; node = 'metadata-leader'"), &["cluster.version=3.10"], "has no leader");
    for (keys, part) in [
        ("api = 'Produce'; from = 'shop'; to = 'brokers'", "write `basic.publish`"),
        (
            "api = 'basic.deliver'; from = 'mailer'; to = 'brokers'",
            "only brokers send basic.deliver [add response = true]",
        ),
        ("api = 'basic.deliver'; from = 'leader(mail)'; to = 'mailer'", "`from` of a `hold` must be clients"),
        ("api = 'basic.publish'; from = 'shop'; to = 'brokers'; response = true", "only clients send basic.publish"),
    ] {
        assert_error(&fault(&format!("kind = 'hold'; until = '5s'; {keys}")), &[], part);
    }
}

#[test]
fn too_many_queues_and_too_many_bytes_are_errors() {
    let queues: String = (0..999).map(|number| format!("[[queue]]\nname = 'q{number}'\n")).collect();
    assert_error(&queues, &[], "there are 1001 queues, and the limit is 1000");
    assert_error("", &["producer.shop.rate=1000000/s", "producer.shop.value=1MiB"], "the limit for a run is 256GiB");
}
