//! The plans of valid scenarios, their routes, and the catalogue.

use std::collections::BTreeMap;

use ::plan::{ActiveMqClient, ClusterView, Core, DEAD_LETTER_QUEUE, Plan, RedeliveryPolicy, Source, System};
use odradek_scenario::{Scenario, explain};

use super::{fault, parse, plan};
use crate::support::assert_round_trips;

fn route<'p>(plan: &'p Plan, topic: &str, shelf: &str) -> Vec<&'p str> {
    plan.queueing().route(topic, "", &BTreeMap::from([("shelf".into(), shelf.into())])).into_iter().collect()
}

#[test]
fn the_defaults_are_amqp_clients_persistent_messages_and_durable_subscriptions() {
    let plan = plan("", &[]);
    let queueing = plan.queueing();
    assert_eq!(plan.nodes(), ["broker-1", "broker-2", "store-1", "shop-0", "till-0", "mailer-0", "audit-0"]);
    let queues: Vec<&str> = queueing.queues.iter().map(|queue| queue.name.as_str()).collect();
    assert_eq!(queues, ["mail", "audit-0:orders", DEAD_LETTER_QUEUE]);
    assert!(plan.producers.iter().flat_map(|it| &it.publisher).all(|it| it.persistent && it.confirms));
    assert!(plan.activemq_clients().all(|(_, client)| client == ActiveMqClient::Amqp));
    assert!(queueing.subscriptions["audit-0:orders"].durable);
    assert_eq!(odradek_scenario::warnings(&plan), []);
    assert_round_trips(&plan);
}

#[test]
fn only_activemq_has_the_oracle_one_primary() {
    let oracles = plan("", &[]).oracles();
    assert!(oracles.contains(&"one-primary") && !oracles.contains(&"raft"), "{oracles:?}");
    assert!(System::RabbitMq.catalogue().oracles.iter().all(|oracle| oracle.slug != "one-primary"));
}

#[test]
fn a_jms_consumer_has_the_prefetch_and_the_redelivery_policy_of_the_java_client() {
    let prefetches = |extra: &str| {
        let plan = plan("", &["consumer.mailer.client=jms", "consumer.audit.client=jms", extra]);
        assert_eq!(plan.consumers[0].receiver.as_ref().unwrap().redelivery, RedeliveryPolicy::default());
        assert_round_trips(&plan);
        plan.consumers.iter().flat_map(|it| &it.subscriber).map(|it| it.prefetch).collect::<Vec<_>>()
    };
    assert_eq!(prefetches("consumer.audit.durable=true"), [1_000, 100]);
    assert_eq!(prefetches("consumer.audit.durable=false"), [1_000, 32_767]);
    let unlimited = plan("", &["consumer.mailer.client=jms", "consumer.mailer.max_redeliveries=-1"]);
    assert_eq!(unlimited.consumers[0].receiver.as_ref().unwrap().redelivery.max_redeliveries, None);
    assert_round_trips(&unlimited);
}

#[test]
fn each_node_has_its_own_subscription_even_if_a_fault_adds_it() {
    let add = fault("kind = 'add-member'; consumer = 'audit'");
    let plan = plan(&add, &["consumer.audit.count=2", "expect.never=['depth(audit-2:orders) > 9']"]);
    assert_eq!(route(&plan, "orders", "s0"), ["audit-0:orders", "audit-1:orders", "audit-2:orders"]);
    let added: Vec<bool> = plan.queueing().subscriptions.values().map(|it| it.is_added).collect();
    assert_eq!(added, [false, false, true]);
    assert_eq!(plan.sources_of("audit", 1), [Source { queue: "audit-1:orders", topic: Some("orders") }]);
    assert_eq!(plan.sources_of("mailer", 0), [Source { queue: "mail", topic: None }]);
    assert_round_trips(&plan);
}

#[test]
fn a_selector_filters_a_subscription_and_leaves_the_route_to_a_queue() {
    let plan = plan("", &["consumer.audit.selector=\"shelf IN ('s1', 's2')\"", "consumer.mailer.selector=\"a = 'b'\""]);
    assert_eq!((route(&plan, "orders", "s1").len(), route(&plan, "orders", "s3").len()), (1, 0));
    assert!(plan.queues_of(&plan.producers[0]).contains("mail"));
    assert!(
        !plan.consumers[0]
            .receiver
            .as_ref()
            .unwrap()
            .selects(&plan.producers[0].publisher.as_ref().unwrap().headers_for(0))
    );
    assert_round_trips(&plan);
}

#[test]
fn a_virtual_topic_copies_only_to_its_own_consumer_queues() {
    let queues = ["Consumer.A.VirtualTopic.V", "Consumer.A.VirtualTopic.W", "Consumer.A.orders"];
    let queues = queues.map(|name| format!("[[queue]]\nname = '{name}'\n")).concat();
    let plan = plan(&format!("[[topic]]\nname = 'VirtualTopic.V'\n{queues}"), &[]);
    assert_eq!(route(&plan, "VirtualTopic.V", ""), ["Consumer.A.VirtualTopic.V"]);
    assert_eq!(route(&plan, "orders", ""), ["audit-0:orders"]);
    assert_round_trips(&plan);
}

#[test]
fn the_dead_letter_queue_can_be_read_and_may_be_declared() {
    let reader = "[[consumer]]\nname = 'replay'\nqueues = ['ActiveMQ.DLQ']\n";
    let implicit = plan(reader, &["expect.never=['depth(ActiveMQ.DLQ) > 0', 'dead-letters(mail) > 0']"]);
    assert_eq!(odradek_scenario::warnings(&implicit), []);
    assert_eq!(plan(&format!("{reader}[[queue]]\nname = 'ActiveMQ.DLQ'\n"), &[]).queueing(), implicit.queueing());
}

#[test]
fn the_example_of_every_key_is_accepted_and_round_trips() {
    let own_tables = ["cluster", "queue", "topic", "producer", "consumer"];
    for key in System::ActiveMq.keys().filter(|key| own_tables.contains(&key.table)) {
        // These examples need a file or another key. content.rs has their round trips.
        if matches!(key.name, "from" | "samples" | "format" | "schema") {
            continue;
        }
        let element = match (key.table, key.name) {
            ("cluster", _) => "",
            ("queue", _) => "mail.",
            ("topic", _) => "orders.",
            ("producer", "topic") => "till.",
            ("producer", _) => "shop.",
            (_, "topics" | "durable") => "audit.",
            _ => "mailer.",
        };
        let example = format!("{}.{element}{}={}", key.table, key.name, key.example);
        let copies = "[[queue]]\nname = 'mail.retry'\n[[queue]]\nname = 'mail.dlq'\n";
        let clients: &[&str] = match key.name {
            "transacted" => &["producer.shop.client=openwire", "consumer.mailer.client=openwire"],
            _ => &["consumer.mailer.client=jms", "consumer.mailer.fails=[1]"],
        };
        assert_round_trips(&plan(copies, &[clients, &[example.as_str()]].concat()));
    }
}

#[test]
fn the_example_of_every_function_and_every_mark_round_trips() {
    let catalogue = System::ActiveMq.catalogue();
    let cut = fault("id = 'cut'; kind = 'partition'; from = 'primary'; to = 'store'");
    for text in catalogue.functions.iter().map(|it| it.example).chain(catalogue.marks.iter().map(|it| it.slug)) {
        assert_round_trips(&plan(
            &cut,
            &[&format!("expect.never=['{text}']"), "network.card=1Gbit/s", "disk.size=1GB", "disk.bandwidth=1Gbit/s"],
        ));
    }
}

/// Three brokers, of which the second is the primary.
struct Cluster(Plan);

impl ClusterView for Cluster {
    fn nodes(&self, group: &str) -> Vec<String> {
        self.0.group(group).unwrap_or_default()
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
    fn primary(&self) -> Option<String> {
        Some("broker-2".into())
    }
}

#[test]
fn selectors_resolve_to_the_primary_its_standbys_and_the_store() {
    let view = Cluster(plan("", &["cluster.brokers=3"]));
    let resolve = |text| {
        odradek_scenario::parse_selector(System::ActiveMq, text).unwrap().resolve(&view, &mut |_| 0, &[]).join(" ")
    };
    let found = ["primary", "standby", "all(standby)", "store"].map(resolve);
    assert_eq!(found, ["broker-2", "broker-3", "broker-1 broker-3", "store-1"]);
}

#[test]
fn a_live_core_has_the_store_and_a_broker() {
    let plan = plan("", &["phases.settle={ for = '60s', core = 'random' }"]);
    assert!(
        matches!(&plan.phases.core, Core::Nodes(nodes) if nodes.len() == 2 && nodes[1] == "store-1"),
        "{:?}",
        plan.phases.core
    );
    assert_round_trips(&plan);
    for core in ["['broker-1', 'broker-2']", "['store-1']"] {
        assert!(parse("", &[&format!("phases.settle={{ for = '60s', core = {core} }}")]).is_err(), "{core}");
    }
}

#[test]
fn no_two_systems_have_a_setting_of_the_same_name() {
    let names = |system: System| system.catalogue().settings.iter().copied().flatten().map(|it| it.name);
    let others: Vec<&str> = names(System::Kafka).chain(names(System::RabbitMq)).collect();
    assert!(names(System::ActiveMq).all(|name| !others.contains(&name)));
}

#[test]
fn the_template_has_no_warnings() {
    let text = odradek_scenario::template(System::ActiveMq, "mine");
    let scenario = Scenario::parse("new.toml", &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
    assert_eq!(
        (scenario.name(), odradek_scenario::warnings(&scenario.resolve(1, None).unwrap())),
        ("mine", Vec::new())
    );
}

#[test]
fn explain_adds_the_meanings_for_activemq_under_a_heading() {
    for (word, part) in [
        ("topic", "VirtualTopic.X"),
        ("selector", "a key of [[consumer]]"),
        ("store", "store: a selector"),
        ("pause", "keeps the lock"),
        ("bit-rot", "Not available"),
        ("lockAcquireSleepInterval", "Default: 10000"),
        ("lost-lock-not-checked", "flaw 201"),
        ("one-primary", "an oracle"),
        ("unprocessed", "an oracle"),
    ] {
        let text = explain(word).unwrap_or_default();
        let (_, own) = text.split_once("With system = \"activemq\":").unwrap_or_else(|| panic!("{word}: {text}"));
        assert!(own.contains(part), "{word}: {text}");
    }
}

#[test]
fn the_catalogue_has_no_word_of_another_broker() {
    let text = explain("activemq").expect("a system is a word").to_lowercase();
    let words: Vec<&str> = text.split(|it: char| !it.is_alphabetic()).collect();
    for word in ["quorum", "exchange", "raft", "confirm", "confirms", "confirmed", "nack", "partitions", "kafka"] {
        assert!(!words.contains(&word), "{word}");
    }
}
