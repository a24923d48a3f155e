//! Errors, with their positions and their advice.

use odradek_scenario::{Options, Scenario};
use plan::System;

use super::{fault, parse};
use crate::support::summarize;

/// Asserts that there is one error, and that it contains `part`.
#[track_caller]
fn assert_refused(extra: &str, set: &[&str], part: &str) {
    let error = parse(extra, set).err().unwrap_or_else(|| panic!("accepted: {extra} {set:?}"));
    let found = summarize(&error.diagnostics);
    assert!(matches!(found.as_slice(), [only] if only.contains(part)), "{found:#?}");
}

#[test]
fn a_key_of_another_broker_is_answered_with_its_equivalent() {
    for (set, part) in [
        ("cluster.zookeepers=3", "is for Kafka: leave it out: the brokers share one store"),
        ("cluster.version=6", "is for RabbitMQ: leave it out"),
        ("cluster.config.net_ticktime=5", "is for RabbitMQ: write `lockAcquireSleepInterval`"),
        ("queue.mail.type=quorum", "is for RabbitMQ: leave it out"),
        ("topic.orders.partitions=3", "is for Kafka: leave it out"),
        ("producer.shop.confirms=true", "is for RabbitMQ"),
        ("producer.shop.routing_key=a", "write `headers`, and a `selector`"),
        ("consumer.mailer.group=g", "is for Kafka: leave it out: all consumers of a queue share"),
        ("expect.sometimes=['alarm']", "write `flow-control`"),
        ("expect.violation=['raft']", "write `one-primary`"),
    ] {
        assert_refused("", &[set], part);
    }
    assert_refused("[[exchange]]\nname = 'e'\n", &[], "write a [[topic]]");
}

#[test]
fn a_name_from_jms_or_activemq_xml_is_answered_with_the_name_in_a_scenario() {
    for (set, part) in [
        ("producer.shop.timeToLive=5000", "write `expiration`"),
        ("producer.shop.delivery_mode=2", "write persistent = true or false"),
        ("queue.mail.dlq=dead", "go to ActiveMQ.DLQ"),
        ("cluster.config.memoryLimit='1MB'", "write `memoryUsage.limit`"),
        ("expect.sometimes=['failover']", "write `leader-changed`"),
        ("expect.never=['failover']", "write `leader-changed`"),
    ] {
        assert_refused("", &[set], part);
    }
}

#[test]
fn a_name_of_activemq_in_another_scenario_is_attributed_to_activemq() {
    let names = [
        "consumer.0.selector=a",
        "consumer.0.max_redeliveries=1",
        "cluster.config.maxPageSize=1",
        "fault.crash-1.node=store",
        "expect.violation=['one-primary']",
    ];
    let services = [
        (
            System::Kafka,
            "cluster = { brokers = 1, zookeepers = 1 }\ntopic = [{ name = 't', replication = 1 }]",
            "topics",
        ),
        (System::RabbitMq, "cluster = { system = 'rabbitmq', brokers = 1 }\nqueue = [{ name = 't' }]", "queues"),
    ];
    for (system, cluster, key) in services {
        let crash = fault("kind = 'crash'; node = 'broker-1'");
        let text = format!(
            "schema = 1\nname = 'n'\nintent = 'i'\n{cluster}\n[[consumer]]\nname = 'c'\n{key} = ['t']\n{crash}"
        );
        for set in names {
            let options = Options { set: vec![set.replace(".0.", ".c.")], ..Options::default() };
            let error = Scenario::parse("f.toml", &text, &options).expect_err(set).to_string();
            assert!(error.contains("is for ActiveMQ: write system = \"activemq\""), "{system}: {error}");
        }
    }
}

#[test]
fn a_key_that_the_client_lacks_is_refused() {
    assert_refused("", &["producer.shop.transacted=true"], "this client has no transactions");
    assert_refused(
        "",
        &["consumer.mailer.client=openwire", "consumer.mailer.ack=auto"],
        "acknowledges every message itself",
    );
    assert_refused("", &["consumer.mailer.client=mqtt"], "expected one of: amqp, jms, openwire, stomp");
}

#[test]
fn an_invalid_message_selector_is_reported_at_its_line_with_the_character() {
    let error = parse("selector = \"shelf = = 1\"\n", &[]).expect_err("the selector is invalid").to_string();
    assert!(error.contains("f.toml:32:") && error.contains("invalid selector at character 9"), "{error}");
    assert_refused("selector = \"JMSPriority > 4\"\n", &[], "cannot use `JMSPriority`");
    assert!(parse("selector = \"shelf = 'JMS' OR shelf = 'it''s JMS'\"\n", &[]).is_ok());
}

#[test]
fn a_queue_in_the_place_of_a_topic_and_the_reverse_name_the_right_key() {
    assert_refused("", &["producer.shop.queue=orders"], "is a topic, not a queue [write `topic` instead");
    assert_refused("", &["producer.till.topic=mail"], "is a queue, not a topic [write `queue` instead");
    assert_refused("", &["consumer.mailer.queues=['orders']"], "write `topics` instead");
    assert_refused("", &["consumer.audit.topics=['mail']"], "write `queues` instead");
    assert_refused("", &["consumer.mailer.topics=['orders']"], "mutually exclusive");
    assert_refused("", &["expect.never=['depth(orders) > 0']"], "its subscriptions are named NODE:orders");
    assert_refused("[[consumer]]\nname = 'thief'\nqueues = ['audit-0:orders']\n", &[], "is a subscription");
}

#[test]
fn an_option_that_the_client_does_not_have_is_refused() {
    let jms = "consumer.mailer.client=jms";
    assert_refused("", &["consumer.mailer.max_redeliveries=3"], "requires client = \"jms\"");
    assert_refused("", &["consumer.mailer.durable=false"], "`durable` requires `topics`");
    assert_refused("", &[jms, "consumer.mailer.ack=auto"], "AUTO_ACKNOWLEDGE");
    assert_refused("", &[jms, "consumer.mailer.on_failure=reject"], "max_redeliveries = 0");
}

#[test]
fn names_and_numbers_beyond_the_limits_are_refused() {
    for (set, part) in [
        ("consumer.mailer.prefetch=0", "from 1 to 65535"),
        ("producer.shop.expiration=0", "means no expiry"),
        ("producer.shop.expiration='50d'", "at most 4233600s"),
        ("producer.shop.headers.JMSXGroupID=a", "is reserved"),
        ("cluster.config.brokerName=''", "1 to 128 bytes"),
        ("cluster.config.cleanupInterval=99", "at least 100"),
        ("cluster.config.journalMaxFileLength='2GiB'", "at most 1073741824"),
        ("consumer.mailer.name=store", "reserved word"),
    ] {
        assert_refused("", &[set], part);
    }
    let second = "[[consumer]]\nname = 'more'\ncount = 1000\ntopics = ['orders']\n";
    assert_refused(second, &[], "more than 1000 subscriptions");
    assert_refused("[[topic]]\nname = 'orders.>'\n", &[], "wildcards");
    assert_refused("[[topic]]\nname = 'ActiveMQ.Advisory.Queue'\n", &[], "advisory topics");
    assert_refused("[[topic]]\nname = 'mail'\n", &[], "is the name of a queue too");
}

#[test]
fn a_fault_on_something_that_activemq_lacks_names_an_alternative() {
    for (keys, part) in [
        ("kind = 'crash'; node = 'follower(mail)'", "write `standby`"),
        ("kind = 'crash'; node = 'metadata-leader'", "write `primary` or `store`"),
        ("kind = 'crash'; node = 'master'", "write `primary`, `standby` or `store`"),
        ("kind = 'crash'; node = 'store-2'", "there is only `store-1`"),
        ("kind = 'crash'; node = 'leader(mail/0)'", "[write `mail`]"),
        ("kind = 'replace-disk'; node = 'store'", "write `power-loss` on `store`"),
        ("kind = 'hold'; api = 'basic.ack'; from = 'shop'; to = 'primary'; until = '9s'", "write `disposition`"),
        ("kind = 'hold'; api = 'transfer'; from = 'primary'; to = 'shop'; until = '9s'", "must be clients"),
    ] {
        assert_refused(&fault(keys), &[], part);
    }
}
