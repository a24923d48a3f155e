//! The plans of valid scenarios, and the catalogue.

use std::collections::BTreeMap;

use ::plan::{Ack, ClusterView, Config, Core, Duration, Failures, QueueType, Reaction, System, Value};
use odradek_scenario::{Options, QUEUE_ARGUMENTS, Scenario, explain};

use super::{MAIL, fault, parse, plan};
use crate::support::assert_round_trips;

#[test]
fn the_defaults_are_a_quorum_queue_confirms_and_acks_after_processing() {
    let plan = plan("", &[]);
    let (queue, queueing) = (&plan.queueing().queues[0], plan.queueing());
    assert_eq!(
        (queueing.version.as_str(), queue.queue_type, queue.durable, queue.leader),
        ("4.2", QueueType::Quorum, true, 1)
    );
    let (shop, mailer) =
        (plan.producers[0].publisher.as_ref().unwrap(), plan.consumers[0].subscriber.as_ref().unwrap());
    assert!(shop.confirms && shop.persistent && shop.mandatory && plan.producers[0].resends);
    assert_eq!(
        (mailer.prefetch, mailer.ack, &plan.consumers[0].failures.fails),
        (10, Ack::AfterProcessing, &Failures::Never)
    );
    assert_eq!(
        (&plan.consumers[0].failures.on_failure, plan.consumers[0].restart),
        (&Reaction::Requeue, Some(Duration::from_secs(1)))
    );
    assert_eq!(plan.nodes(), ["broker-1", "broker-2", "broker-3", "shop-0", "mailer-0"]);
    assert!(plan.oracles().contains(&"one-holder") && !plan.oracles().contains(&"isr-safety"));
    assert_eq!(odradek_scenario::warnings(&plan), []);
    assert_round_trips(&plan);
}

#[test]
fn the_example_of_every_key_is_accepted_and_round_trips() {
    let direct = "[[producer]]\nname = 'till'\nqueue = 'mail'\nrate = '1/s'\n\
                  [[binding]]\nexchange = 'amq.headers'\nto_exchange = 'orders'\n\
                  [[queue]]\nname = 'mail.dlq'\n";
    let own_tables = ["cluster", "queue", "exchange", "binding", "producer", "consumer"];
    for key in System::RabbitMq.keys().filter(|key| own_tables.contains(&key.table)) {
        // These examples need a file or another key. content.rs and definitions.rs have their round trips.
        if matches!(key.name, "from" | "definitions" | "samples" | "format" | "schema") {
            continue;
        }
        let element = match (key.table, key.name) {
            ("cluster", _) => "",
            ("queue", _) => "mail.",
            ("exchange", _) => "orders.",
            ("binding", "to_exchange" | "headers") => "1.",
            ("binding", _) => "0.",
            ("producer", "queue") => "till.",
            ("producer", _) => "shop.",
            _ => "mailer.",
        };
        let example = format!("{}.{element}{}={}", key.table, key.name, key.example);
        let mut set = vec!["queue.mail.type=classic", "consumer.mailer.fails=[1]", &example];
        set.extend((key.name == "exclusive").then_some("queue.mail.owner=mailer"));
        assert_round_trips(&plan(direct, &set));
    }
}

#[test]
fn the_example_of_every_argument_is_accepted_by_its_queue_types() {
    for argument in QUEUE_ARGUMENTS {
        for queue_type in argument.queue_types.iter().filter(|it| **it != QueueType::Mirrored) {
            let example = format!("queue.mail.arguments.{}={}", argument.name, argument.example);
            let queue_type = format!("queue.mail.type={}", queue_type.name());
            let plan = plan("", &["queue.mail.arguments.x-dead-letter-exchange=''", &queue_type, &example]);
            assert!(plan.queueing().queues[0].arguments.contains_key(argument.name));
            assert_round_trips(&plan);
        }
    }
}

#[test]
fn times_and_sizes_become_numbers_in_the_brokers_units() {
    let arguments =
        "queue.mail.retry.arguments={ x-message-ttl = '5s', x-expires = 7000, x-max-length-bytes = '1KiB' }";
    let config = "cluster.config={ net_ticktime = '2m', consumer_timeout = '3s', heartbeat = 5 }";
    let plan = plan("", &[arguments, config, "cluster.broker=[{ id = 2, config = { heartbeat = '9s' } }]"]);
    let numbers =
        ["x-message-ttl", "x-expires", "x-max-length-bytes"].map(|name| plan.queueing().queues[1].integer(name));
    assert_eq!(numbers, [Some(5_000), Some(7_000), Some(1_024)]);
    let settings = |id| plan.machines().broker_settings(id).into_iter().map(|(name, value)| format!("{name}={value}"));
    assert!(settings(1).eq(["consumer_timeout=3000", "heartbeat=5", "net_ticktime=120"]));
    assert!(settings(2).eq(["consumer_timeout=3000", "heartbeat=9", "net_ticktime=120"]));
    assert_round_trips(&plan);
}

#[test]
fn a_variant_selects_version_3_without_quotes() {
    let text =
        format!("{MAIL}[[variant]]\nname = 'old'\nset = {{ cluster.version = 3.10, queue.mail.type = 'mirrored' }}");
    let options = Options { variant: Some("old".into()), ..Options::default() };
    let plan = Scenario::parse("f.toml", &text, &options).unwrap().resolve(1, None).unwrap();
    assert!(plan.queueing().is_rabbitmq_3());
    assert_eq!(plan.queueing().queues[0].queue_type, QueueType::Mirrored);
    assert_round_trips(&plan);
}

#[test]
fn clients_start_at_successive_brokers_unless_they_list_them() {
    let spread = plan("", &["consumer.mailer.count=3"]);
    assert_eq!(spread.broker_order("shop", 0), [1, 2, 3]);
    assert_eq!([0, 1, 2].map(|index| spread.broker_order("mailer", index)), [[2, 3, 1], [3, 1, 2], [1, 2, 3]]);
    assert_eq!(plan("", &["consumer.mailer.brokers=[3, 1]"]).broker_order("mailer", 0), [3, 1]);
}

#[test]
fn messages_are_routed_through_bindings_alternates_and_cycles() {
    let routes = "[[binding]]\nexchange = 'orders'\nto_exchange = 'amq.headers'\nrouting_key = '#.eu'\n\
                  [[binding]]\nexchange = 'amq.headers'\nto_exchange = 'orders'\n\
                  [[binding]]\nexchange = 'amq.headers'\nqueue = 'mail.retry'\nheaders = { x-match = 'any', a = '1', b = '2' }\n\
                  [[binding]]\nexchange = 'amq.fanout'\nqueue = 'mail.retry'\n";
    let plan = plan(routes, &["exchange.orders.alternate=amq.fanout"]);
    let route = |key, b: &str| {
        let headers = BTreeMap::from([("b".to_owned(), b.to_owned())]);
        plan.queueing().route("orders", key, &headers).into_iter().collect::<Vec<_>>()
    };
    assert_eq!(route("order.eu", "2"), ["mail", "mail.retry"]);
    assert_eq!(route("order.eu", "3"), ["mail"]);
    assert_eq!(route("refund.us", "3"), ["mail.retry"]);
    assert!(route("refund.eu", "3").is_empty(), "a binding matched, so the alternate is not used");
}

struct Queues;

impl ClusterView for Queues {
    fn nodes(&self, _: &str) -> Vec<String> {
        Vec::new()
    }
    fn leader(&self, _: &str, _: u32) -> Option<String> {
        None
    }
    fn followers(&self, _: &str, _: u32) -> Vec<String> {
        Vec::new()
    }
    fn controller(&self) -> Option<String> {
        None
    }
    fn zk_leader(&self) -> Option<String> {
        None
    }
    fn group_coordinator(&self, _: &str) -> Option<String> {
        None
    }
    fn transaction_coordinator(&self, _: &str) -> Option<String> {
        None
    }
    fn queue_leader(&self, queue: &str) -> Option<String> {
        (queue == "mail.retry").then(|| "broker-1".into())
    }
    fn queue_followers(&self, _: &str) -> Vec<String> {
        vec!["broker-2".into(), "broker-3".into()]
    }
    fn metadata_leader(&self) -> Option<String> {
        Some("broker-2".into())
    }
}

#[test]
fn selectors_resolve_to_the_members_of_a_queue() {
    for (text, nodes) in [
        ("leader(mail.retry)", "broker-1"),
        ("leader(mail)", ""),
        ("follower(mail)", "broker-3"),
        ("all(follower(mail))", "broker-2 broker-3"),
        ("metadata-leader", "broker-2"),
    ] {
        let selector = odradek_scenario::parse_selector(System::RabbitMq, text).unwrap();
        assert_eq!(selector.resolve(&Queues, &mut |_| 0, &[]).join(" "), nodes);
        assert_eq!(selector.to_string(), text);
    }
}

#[test]
fn the_example_of_every_function_and_every_mark_round_trips() {
    let catalogue = System::RabbitMq.catalogue();
    let cut = fault("id = 'cut'; kind = 'add-member'; consumer = 'mailer'");
    for text in catalogue.functions.iter().map(|it| it.example).chain(catalogue.marks.iter().map(|it| it.slug)) {
        let plan = plan(
            &cut,
            &[&format!("expect.never=['{text}']"), "network.card=1Gbit/s", "disk.size=1GB", "disk.bandwidth=1Gbit/s"],
        );
        assert_eq!(plan.expect.never, [odradek_scenario::parse_condition(System::RabbitMq, text).unwrap()]);
        assert_round_trips(&plan);
    }
}

#[test]
fn a_live_core_is_a_majority_of_the_brokers() {
    let plan = plan("", &["phases.settle={ for = '60s', core = 'random' }"]);
    assert!(matches!(&plan.phases.core, Core::Nodes(nodes) if nodes.len() == 2), "{:?}", plan.phases.core);
    assert_round_trips(&plan);
    assert!(parse("", &["phases.settle={ for = '60s', core = ['broker-1'] }"]).is_err());
}

#[test]
fn every_setting_has_a_valid_default_and_a_name_that_kafka_lacks() {
    for setting in System::RabbitMq.catalogue().settings.iter().copied().flatten() {
        assert!(::plan::kafka::all_settings().all(|other| other.name != setting.name), "{}", setting.name);
        if setting.default.value() != Value::Unset {
            Config::new(setting.scope).set(setting.name, setting.default.value()); // panics if it does not fit
        }
    }
}

#[test]
fn the_template_has_no_warnings() {
    let scenario =
        Scenario::parse("new.toml", &odradek_scenario::template(System::RabbitMq, "mine"), &Default::default())
            .unwrap_or_else(|error| panic!("{error}"));
    assert_eq!(
        (scenario.name(), odradek_scenario::warnings(&scenario.resolve(1, None).unwrap())),
        ("mine", Vec::new())
    );
}

#[test]
fn explain_adds_the_meanings_for_rabbitmq_under_a_heading() {
    for (word, part) in [
        ("queue", "[[queue]]: a table"),
        ("prefetch", "a key of [[consumer]]"),
        ("x-delivery-limit", "an argument of a queue (quorum)"),
        ("arguments", "x-overflow = "),
        ("leader", "leader(QUEUE): a selector"),
        ("depth", "depth(mail) == 0"),
        ("net_ticktime", "Takes seconds"),
        ("publish-not-resent", "flaw 101"),
        ("one-holder", "an oracle, Q1"),
        ("rabbitmq", "metadata-leader"),
    ] {
        let text = explain(word).unwrap_or_default();
        let (_, own) = text.split_once("With system = \"rabbitmq\":").unwrap_or_else(|| panic!("{word}: {text}"));
        assert!(own.contains(part), "{word}: {text}");
    }
    assert!(!explain("crash").unwrap().contains("rabbitmq"), "a shared meaning is printed once");
}
