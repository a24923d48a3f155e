//! The semantics of quantities, selectors, settings, records and catalogues.

use std::collections::BTreeSet;

use odradek_scenario as scenario;
use odradek_scenario::{Scenario, explain, template};
use plan::{ClusterView, Config, Distribution, Duration, Plan, Rate, Scope, Selector, Size, Value};

use crate::ORDERS;

#[test]
fn quantities_parse_and_print_exactly() {
    let nanos = |text: &str| Duration::parse(text).expect("a duration").nanos();
    assert_eq!(nanos("10s"), 10_000_000_000);
    assert_eq!(nanos("1.5ms"), 1_500_000);
    assert_eq!(nanos("2m"), nanos("120s"));
    assert_eq!(nanos("1h"), nanos("60m"));
    assert_eq!(nanos("0.3us"), 300);
    assert!(
        Duration::parse("0.3ns").is_err() && Duration::parse("1000000h1").is_err() && Duration::parse("-1s").is_err()
    );
    assert_eq!(Size::parse("1KiB"), Ok(Size(1024)));
    assert_eq!(Size::parse("1kB"), Ok(Size(1000)));
    assert_eq!((Size::parse("1KB"), Size::parse("1mib")), (Ok(Size(1000)), Ok(Size(1 << 20))), "in any letter case");
    assert_eq!(Rate::parse("200/s").expect("a rate").interval().millis(), 5);
    assert_eq!(Rate::parse("10/m").expect("a rate").interval().millis(), 6_000);
    assert!(Rate::parse("0/s").is_err());
    assert_eq!(Distribution::parse("exp(2s)"), Ok(Distribution::Exponential(Duration::from_secs(2))));
    assert_eq!([1_500_000, 90_000_000_000, 0].map(|n| Duration::from_nanos(n).to_string()), ["1500us", "90s", "0s"]);
}

/// Three brokers; broker-2 leads t/0, with 3 and 1 as followers.
struct View;

impl ClusterView for View {
    fn nodes(&self, group: &str) -> Vec<String> {
        match group {
            "brokers" => names(&["broker-1", "broker-2", "broker-3"]),
            "zookeepers" => names(&["zk-1", "zk-2", "zk-3", "zk-4"]),
            _ => Vec::new(),
        }
    }
    fn leader(&self, topic: &str, partition: u32) -> Option<String> {
        (topic == "t" && partition == 0).then(|| "broker-2".into())
    }
    fn followers(&self, topic: &str, partition: u32) -> Vec<String> {
        self.leader(topic, partition).map(|_| names(&["broker-3", "broker-1"])).unwrap_or_default()
    }
    fn controller(&self) -> Option<String> {
        Some("broker-3".into())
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
}

fn names(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| name.to_string()).collect()
}

/// Resolves with a draw that always returns 0, which drops the first candidates.
fn assert_resolves(text: &str, from: &[&str], expected: &[&str]) {
    let selector = odradek_scenario::parse_selector(plan::System::Kafka, text).expect("a selector");
    let found = selector.resolve(&View, &mut |_: usize| 0, &names(from));
    assert_eq!(found, names(expected), "{text}");
    assert_eq!(
        odradek_scenario::parse_selector(plan::System::Kafka, &selector.to_string()),
        Ok(selector),
        "{text} round-trips through its text"
    );
}

#[test]
fn selectors_resolve_to_the_nodes_they_name() {
    assert_resolves("broker-1", &[], &["broker-1"]);
    assert_resolves("leader(t/0)", &[], &["broker-2"]);
    assert_resolves("leader(t/1)", &[], &[]);
    assert_resolves("follower(t/0)", &[], &["broker-1"]);
    assert_resolves("all(follower(t/0))", &[], &["broker-3", "broker-1"]);
    assert_resolves("other(brokers)", &["broker-2"], &["broker-1", "broker-3"]);
    assert_resolves("any(other(brokers))", &["broker-3"], &["broker-2"]);
    assert_resolves("minority(zookeepers)", &[], &["zk-4"]);
    assert_resolves("majority(zookeepers)", &[], &["zk-2", "zk-3", "zk-4"]);
    assert_resolves("minority(brokers)", &[], &["broker-3"]);
    assert_resolves("majority(zk-leader)", &[], &[]);
    assert_resolves(" controller ", &[], &["broker-3"]);
    let both = Selector::List(vec![Selector::Controller, Selector::Group("brokers".into())]);
    let found = both.resolve(&View, &mut |_: usize| 0, &[]);
    assert_eq!(found, names(&["broker-3", "broker-1", "broker-2"]), "a list has no duplicates");
}

#[test]
fn any_reaches_every_candidate() {
    let selector = odradek_scenario::parse_selector(plan::System::Kafka, "any(brokers)").expect("a selector");
    let mut reached = BTreeSet::new();
    for first in 0..3 {
        for second in 0..2 {
            let mut draws = vec![second, first];
            reached.extend(selector.resolve(&View, &mut |bound: usize| draws.pop().expect("two draws") % bound, &[]));
        }
    }
    assert_eq!(reached.len(), 3);
}

#[test]
fn settings_that_are_not_given_have_kafkas_defaults() {
    let cluster = Config::new(Scope::Cluster);
    assert_eq!(cluster.duration("replica.lag.time.max.ms"), Duration::from_secs(30));
    assert_eq!(cluster.duration("zookeeper.session.timeout.ms"), Duration::from_secs(18));
    assert_eq!(cluster.duration("log.flush.interval.ms"), Duration::NEVER);
    assert_eq!(cluster.integer("default.replication.factor"), 1);
    assert_eq!(cluster.integer("tickTime"), 3000);
    assert_eq!(Config::new(Scope::Producer).text("acks").as_deref(), Some("all"));
    assert_eq!(Config::new(Scope::Consumer).text("auto.offset.reset").as_deref(), Some("latest"));
    assert_eq!(Config::new(Scope::Producer).text("transactional.id"), None);
}

#[test]
fn each_spelling_of_a_cleanup_policy_and_a_flush_interval_of_zero_are_accepted() {
    let config = |policy: &str| {
        let text = format!(
            "schema = 1\nname = 'a'\nintent = 'b'\ncluster = {{ brokers = 3, controllers = 1, config.log.flush.interval.ms = 0 }}
            topic = [{{ name = 't', config = {{ cleanup.policy = '{policy}', flush.ms = 0 }} }}]"
        );
        scenario::Scenario::parse("a.toml", &text, &Default::default())
            .map(|it| it.resolve(1, None).unwrap().topics()[0].config.clone())
    };
    for policy in ["delete,compact", "compact, delete", "delete,compact,delete"] {
        let config = config(policy).unwrap();
        assert_eq!(config.text("cleanup.policy").as_deref(), Some("compact,delete"));
        assert_eq!(config.duration("flush.ms"), Duration::ZERO);
    }
    assert!(config("delete,keep").is_err());
}

#[test]
fn every_default_is_valid_and_a_name_that_continues_another_is_written_in_quotes() {
    let all: Vec<_> = plan::kafka::all_settings().collect();
    for setting in &all {
        match setting.default.value() {
            Value::Unset => {}
            value => Config::new(setting.scope).set(setting.name, value), // panics if it does not fit
        }
        let clash = all.iter().find(|other| {
            other.scope == setting.scope
                && other.name.strip_prefix(setting.name).is_some_and(|rest| rest.starts_with('.'))
        });
        if let Some(longer) = clash {
            let mut config = Config::new(setting.scope);
            config.set(setting.name, setting.default.value());
            assert_eq!(config.toml_key(longer.name), format!("\"{}\"", longer.name));
        }
        let same = all.iter().filter(|other| other.scope == setting.scope && other.name == setting.name).count();
        assert_eq!(same, 1, "{} occurs once", setting.name);
        assert!(setting.meaning.ends_with('.'), "{} is explained", setting.name);
    }
}

#[test]
fn settings_fall_back_from_topic_to_broker_and_from_broker_to_cluster() {
    let plan = plan(|text| {
        text.replace(
            "replica.lag.time.max.ms",
            "tickTime = 2000, log.retention.ms = \"1h\", min.insync.replicas = 1, replica.lag.time.max.ms",
        )
        .replace("[[topic]]", "[[cluster.broker]]\nid = 2\nconfig = { log.retention.ms = \"2h\" }\n[[topic]]")
    });
    let topic = plan.topics()[0].effective_config(plan.machines());
    assert_eq!(topic.duration("retention.ms"), Duration::from_secs(3600));
    assert_eq!(topic.integer("min.insync.replicas"), 2, "the topic's own comes first");
    assert_eq!(plan.machines().broker_config(1).duration("log.retention.ms"), Duration::from_secs(3600));
    assert_eq!(plan.machines().broker_config(2).duration("log.retention.ms"), Duration::from_secs(7200));
    let given: Vec<String> = plan.machines().broker_config(2).given().map(|(name, _)| name.to_string()).collect();
    assert!(!given.contains(&"tickTime".to_string()), "a broker has no settings of the ensemble: {given:?}");
}

/// The plan of `ORDERS` for seed 1, after a change to its text.
fn plan(change: impl Fn(String) -> String) -> Plan {
    let text = change(ORDERS.to_owned());
    let scenario =
        Scenario::parse("t.toml", &text, &Default::default()).unwrap_or_else(|error| panic!("{error}\n{text}"));
    scenario.resolve(1, None).expect("1 is a seed")
}

#[test]
fn a_plan_lists_brokers_then_controllers_then_clients() {
    let plan = plan(|text| text.replace("keys   = 16", "count = 2"));
    let nodes = "broker-1 broker-2 broker-3 controller-1 controller-2 controller-3 order-service-0 order-service-1 mail-service-0";
    assert_eq!(plan.nodes(), names(&nodes.split(' ').collect::<Vec<_>>()));
    assert_eq!(plan.group("mail-service"), Some(names(&["mail-service-0"])));
    assert_eq!(plan.group("nobody"), None);
}

#[test]
fn the_schedule_seed_follows_the_seed_unless_it_is_given() {
    let scenario = Scenario::parse("t.toml", &template(plan::System::Kafka, "t"), &Default::default())
        .expect("the scenario is valid");
    let schedule_seed_of = |seed, schedule| scenario.resolve(seed, schedule).expect("small seeds").schedule_seed;
    assert_eq!(schedule_seed_of(1, None), schedule_seed_of(1, None));
    assert_ne!(schedule_seed_of(1, None), schedule_seed_of(2, None));
    assert!(schedule_seed_of(1, None) < plan::SEED_LIMIT);
    assert_eq!(schedule_seed_of(1, Some(9)), 9);
}

#[test]
fn a_record_depends_on_seed_client_and_number_only() {
    let plan = plan(|text| {
        text.replace("[[consumer]]", "[[producer]]\nname = \"mailer\"\ntopic = \"orders\"\nrate = \"1/s\"\nfields = { to = \"{key}@example.org\", n = \"a \\\"{n}\\\"\" }\n[[producer]]\nname = \"filler\"\ntopic = \"orders\"\nrate = \"1/s\"\nvalue = \"100B\"\n[[consumer]]")
    });
    let [orders, mailer, filler] = plan.producers.as_slice() else { panic!("three producers") };
    let record = orders.render(1, 0, 17);
    assert_eq!(record, orders.render(1, 0, 17));
    assert_eq!(record.identity, "order-service-0/17");
    assert_eq!(record.value, format!("order 17 of {}", record.key));
    let keys: BTreeSet<String> = (0..1000).map(|n| orders.render(1, 0, n).key).collect();
    assert_eq!(keys.len(), 16, "every key is used");
    let sequence = |seed, client| (0..20).map(|n| orders.render(seed, client, n).key).collect::<Vec<_>>();
    assert_ne!(sequence(1, 0), sequence(2, 0));
    assert_ne!(sequence(1, 0), sequence(1, 1));
    let mail = mailer.render(1, 0, 3);
    assert_eq!(mail.value, format!(r#"{{"to":"{}@example.org","n":"a \"3\""}}"#, mail.key));
    let filled = filler.render(1, 0, 5);
    assert_eq!(filled.value.len(), 100);
    assert!(filled.value.starts_with("filler-0/5 "), "{}", filled.value);
}

#[test]
fn conflicting_settings_disable_default_idempotence() {
    let idempotent = |config: &str| {
        let plan = plan(|text| text.replace("config = { acks = \"all\" }", &format!("config = {{ {config} }}")));
        plan.producers[0].idempotent()
    };
    assert!(idempotent("") && idempotent("acks = \"all\"") && idempotent("acks = -1"));
    assert!(!idempotent("acks = 1") && !idempotent("retries = 0") && !idempotent("enable.idempotence = false"));
    assert!(!idempotent("max.in.flight.requests.per.connection = 6"));
}

#[test]
fn flaws_have_all_numbers_unique_names_and_known_oracles() {
    let numbers: BTreeSet<u32> = plan::FLAWS.iter().map(|flaw| flaw.number).collect();
    assert_eq!(numbers, (0..=82).collect(), "0 is ours, the canary");
    let names: BTreeSet<&str> = plan::FLAWS.iter().map(|flaw| flaw.name).collect();
    assert_eq!(names.len(), plan::FLAWS.len(), "names are unique");
    for flaw in plan::FLAWS {
        for oracle in flaw.caught_by.split(", ") {
            let known = plan::ORACLES.iter().any(|entry| entry.number == oracle || entry.slug == oracle);
            assert!(known, "{} is caught by {oracle}", flaw.name);
        }
    }
}

#[test]
fn every_word_in_the_index_has_an_explanation() {
    let explained = |word: &str| explain(word).unwrap_or_else(|| panic!("{word} is not explained"));
    for line in scenario::explain_index().lines().filter(|line| line.starts_with("  ")) {
        for word in line.trim().split(", ") {
            assert!(explained(word).len() > 30, "{word} is explained");
        }
    }
    assert!(explained("conditions").contains("isr(orders/0) == 1"));
    assert!(explained("hold").contains("nth: a whole number from 1, optional."));
    assert!(explained("segment.index.bytes").contains("not supported yet"));
    assert!(explained("request.timeout.ms").matches("Default: 30000").count() == 3, "of brokers, producers, consumers");
    assert!(explained("O5").contains("high-watermark"));
    for (word, part) in [
        ("network", "latency = { p50 = \"1ms\", p99 = \"10ms\" }"),
        ("phases", "[phases]: a table of a scenario"),
        ("expect", "never = [\"blocked(orders) > 30s\", \"send-failed\"]"),
        ("rack", "a key of [[cluster.broker]]"),
        ("cluster", "zookeepers = 3"),
        ("topic", "a key of [[producer]]"),
        ("topic", "[[topic]]: a table"),
        ("gap", "rolling-restart  The time from when one node is up"),
        ("controllers", "instead of a ZooKeeper ensemble"),
        ("NOT_ENOUGH_REPLICAS", "smaller than min.insync.replicas"),
        ("conditions", "`and`, `or`, `not` and parentheses"),
    ] {
        assert!(explained(word).contains(part), "{word}: {}", explained(word));
    }
    assert_eq!(explain("nonsense"), None);
    assert_eq!(scenario::explain_nearest("power-los").as_deref(), Some("did you mean `power-loss`?"));
}

#[test]
#[ignore = "slow"]
fn every_documented_key_is_known_to_the_reader() {
    let fault = "[[fault]]\nid = \"it\"\nat = \"1s\"\nkind = \"crash\"\nnode = \"broker-1\"\n";
    let processor = "[[topic]]\nname = \"invoices\"\n[[processor]]\nname = \"billing\"\ngroup = \"billing\"\nfrom = [\"orders\"]\n\
                     to = \"invoices\"\n";
    let others = "[[variant]]\nname = \"v\"\n[[reseed]]\nat = \"1s\"\n[chaos]\n[[group]]\nname = \"mail\"\n\
                  [[service]]\nname = \"api\"\ncommand = [\"true\"]\n\
                  [[user]]\nname = \"billing\"\npassword = \"p\"\n\
                  [[server]]\nname = \"db\"\npreset = \"postgres\"\n\
                  [[secret]]\nname = \"TOKEN\"\nfile = \"f\"\n[[stub]]\nname = \"payments\"\nroutes = [{}]\n[[caller]]\nname = \"browser\"\n";
    let text = format!("{}{processor}{others}{fault}", template(plan::System::Kafka, "t"));
    for key in scenario::keys() {
        let element = match key.table {
            "topic" => "orders.",
            "producer" => "order-service.",
            "consumer" => "mail-service.",
            "processor" => "billing.",
            "group" => "mail.",
            "fault" => "it.",
            "server" => "db.",
            "stub" => "payments.",
            "user" => "billing.",
            "secret" => "TOKEN.",
            "caller" => "browser.",
            "service" => "api.",
            "note" | "reseed" | "expect.eventually" => "0.",
            "variant" => "v.",
            _ => "",
        };
        let path = match key.table {
            "" => key.name.to_owned(),
            // Nested tables are set as a whole.
            "cluster.broker" => "cluster.broker".to_owned(),
            "phases.settle" | "expect.flows" => key.table.to_owned(),
            "stub.routes" => "stub.payments.routes".to_owned(),
            "program" | "container" => format!("consumer.mail-service.{}", key.name),
            table => format!("{table}.{element}{}", key.name),
        };
        let value = match key.table {
            "cluster.broker" | "stub.routes" | "expect.flows" => format!("[{{ {} = {} }}]", key.name, key.example),
            "phases.settle" => format!("{{ {} = {} }}", key.name, key.example),
            _ => key.example.to_owned(),
        };
        let options =
            odradek_scenario::Options { set: vec![format!("{path}={value}")], ..odradek_scenario::Options::default() };
        if let Err(error) = Scenario::parse("t", &text, &options) {
            // Some keys exclude each other, or refer to names that the template lacks.
            let error = error.to_string();
            assert!(
                !error.contains("unknown key") && !error.contains("must be a table") && !error.contains("has no [["),
                "{error}"
            );
        }
    }
}

#[test]
fn every_fault_kind_parses_with_its_required_parameters() {
    for form in plan::FAULTS {
        let mut text = ORDERS.to_owned();
        text.push_str(&format!("\n[[fault]]\nat = \"1s\"\nkind = \"{}\"\n", form.name));
        for parameter in form.parameters.iter().filter(|parameter| parameter.required) {
            let value = match (parameter.takes, parameter.name) {
                (plan::Takes::Selector, "to") => "\"other(brokers)\"",
                (plan::Takes::Selector, _) => "\"broker-1\"",
                (plan::Takes::Latency, _) => "{ p50 = \"1ms\", p99 = \"2ms\" }",
                (plan::Takes::Api, _) => "\"Fetch\"",
                (plan::Takes::Until | plan::Takes::Duration, _) => "\"10s\"",
                (plan::Takes::Condition, _) => "\"in-sync()\"",
                (plan::Takes::Ratio, _) => "\"1%\"",
                (plan::Takes::Count, _) => "6",
                (plan::Takes::Counts, _) => "[1, 2]",
                (plan::Takes::Settings, _) => "{ min.insync.replicas = 1 }",
                (plan::Takes::Consumer, _) => "\"mail-service\"",
                (plan::Takes::Group, _) => "\"mail\"",
                (plan::Takes::Topic, _) => "\"orders\"",
                (_, "partition") => "\"orders/0\"",
                (_, _) => "\"orders\"",
            };
            text.push_str(&format!("{} = {value}\n", parameter.name));
        }
        if ["stall-connection", "error-response"].contains(&form.name) {
            text +=
                "step = { service = 'app', before = 'any request' }\n[[service]]\nname = 'app'\ncommand = ['true']\n";
        }
        if form.name == "add-broker" {
            text = text.replace("\"broker-1\"", "\"broker-4\"");
        }
        if form.name == "reset-offsets" {
            text += "to = 'earliest'\n";
        }
        if form.name == "lock-tables" {
            text += "[[server]]\nname = 'db'\npreset = 'postgres'\n";
        }
        let in_group = form.parameters.iter().any(|it| matches!(it.takes, plan::Takes::Consumer | plan::Takes::Group));
        if in_group {
            text = text.replace("name   = \"mail-service\"\n", "name   = \"mail-service\"\ngroup  = \"mail\"\n");
        }
        let options = odradek_scenario::Options {
            set: vec!["cluster.brokers=4".to_owned()],
            ..odradek_scenario::Options::default()
        };
        match Scenario::parse("t.toml", &text, &options) {
            Ok(scenario) => {
                let plan = scenario.resolve(0, None).expect("0 is a seed");
                assert_eq!(plan.faults.last().map(|fault| fault.kind.name()), Some(form.name));
            }
            Err(error) => {
                let messages: Vec<&str> =
                    error.diagnostics.iter().map(|diagnostic| diagnostic.message.as_str()).collect();
                assert_eq!(messages, [format!("fault kind `{}` is not supported yet", form.name)]);
            }
        }
    }
}

#[test]
fn the_default_oracles_are_the_implemented_ones() {
    let selected_oracles = |always: &str| plan(|text| text.replace("[\"default\"]", always)).expect.oracles();
    let implemented: Vec<&str> =
        plan::ORACLES.iter().filter(|oracle| oracle.implemented).map(|oracle| oracle.slug).collect();
    assert_eq!(selected_oracles("[\"default\"]"), implemented);
    assert_eq!(selected_oracles("[\"lost-write\", \"log-shape\"]"), ["log-shape", "lost-write"]);
    assert_eq!(selected_oracles("[\"default\", \"-liveness\"]").len(), implemented.len() - 1);
}

#[test]
fn a_plan_without_brokers_has_no_node_groups_no_oracles_and_no_cluster_table() {
    let text = r#"
        schema = 1
        name = "alone"
        intent = "A program runs."
        cluster = { brokers = 3, controllers = "combined" }
        topic = [{ name = "orders" }]
        producer = [{ name = "shop", topic = "orders", command = ["./shop"] }]
    "#;
    let mut plan =
        odradek_scenario::Scenario::parse("alone.toml", text, &Default::default()).unwrap().resolve(1, None).unwrap();
    assert_eq!(plan.node_groups().map(|group| group.name).collect::<Vec<_>>(), ["brokers", "controllers"]);
    assert_eq!(plan.nodes(), ["broker-1", "broker-2", "broker-3", "shop-0"]);

    plan.cluster = None;
    plan.producers[0].topic.clear();
    assert_eq!(plan.node_groups().count(), 0);
    assert_eq!(plan.nodes(), ["shop-0"]);
    assert!(plan.oracles().is_empty());
    let written = plan.to_toml();
    assert!(!written.contains("[cluster]") && !written.contains("topic"), "{written}");
}
