//! The key `client`: each library's defaults, its warnings, and its round trip through a plan.

use odradek_scenario::Scenario;
use plan::{ClientLibrary, Config, Plan, ScenarioError};

const BASE: &str = r#"schema = 1
name = "t"
intent = "t"
cluster = { brokers = 3, controllers = 3 }
topic = [{ name = "a" }, { name = "b" }]
phases = { warmup = "5s", chaos = "5s", settle = "5s" }
"#;
const PRODUCER: &str = "[[producer]]\nname = 'p'\ntopic = 'a'\nrate = '1/s'\n";
const CONSUMER: &str = "[[consumer]]\nname = 'c'\ngroup = 'g'\ntopics = ['a']\n";
const PROCESSOR: &str = "[[processor]]\nname = 'x'\ngroup = 'h'\nfrom = ['a']\nto = 'b'\nexactly_once = true\n";

fn try_plan(services: &[&str], keys: &str) -> Result<Plan, ScenarioError> {
    let tables: Vec<String> = services.iter().map(|table| format!("{table}{keys}\n")).collect();
    let scenario = Scenario::parse("t.toml", &format!("{BASE}{}", tables.concat()), &Default::default())?;
    Ok(scenario.resolve(1, None).expect("1 is a seed"))
}

fn plan(services: &[&str], keys: &str) -> Plan {
    try_plan(services, keys).unwrap_or_else(|error| panic!("{error}"))
}

fn assert_settings(config: &Config, expected: &str) {
    for (name, value) in expected.split_whitespace().filter_map(|pair| pair.split_once('=')) {
        assert_eq!(config.value(name).to_string(), value, "{name}");
    }
}

/// Asserts that one warning contains `expected`, and that it points to a line.
fn assert_warns(plan: &Plan, expected: &str) {
    let warnings = odradek_scenario::warnings(plan);
    assert!(warnings.iter().any(|it| it.message.contains(expected) && it.line > 0), "{expected}: {warnings:?}");
}

#[test]
fn every_library_survives_the_round_trip_through_a_plan() {
    for library in ClientLibrary::ALL {
        let written = plan(&[PRODUCER, CONSUMER, PROCESSOR], &format!("client = '{}'", library.name())).to_toml();
        let read = odradek_scenario::parse_plan("p", &written).unwrap_or_else(|error| panic!("{error}"));
        let output = read.consumers[1].output.as_ref().expect("a processor");
        let configs = [&read.producers[0].config, &read.consumers[0].config, &read.consumers[1].config, &output.config];
        assert_eq!(configs.map(Config::library), [library; 4]);
        assert_eq!(read.to_toml(), written);
    }
}

#[test]
fn the_default_library_leaves_no_trace_in_a_plan() {
    let services = [PRODUCER, CONSUMER, PROCESSOR];
    let written = plan(&services, "").to_toml();
    assert!(!written.contains("client ="), "{written}");
    assert_eq!(plan(&services, "client = 'java'").to_toml(), written);
}

#[test]
fn librdkafkas_consumer_reads_committed_records_unless_configured() {
    let expected = "isolation.level=read_committed allow.auto.create.topics=false check.crcs=false";
    assert_settings(&plan(&[CONSUMER], "client = 'librdkafka'").consumers[0].config, expected);
    let configured = plan(&[CONSUMER], "client = 'librdkafka'\nconfig.isolation.level = 'read_uncommitted'");
    assert_settings(&configured.consumers[0].config, "isolation.level=read_uncommitted");
}

#[test]
fn librdkafkas_transactions_imply_idempotence_and_limit_the_timeouts() {
    let plan = plan(&[PRODUCER], "client = 'librdkafka'\ntransaction = 5\nconfig.transaction.timeout.ms = '10s'");
    let expected = "enable.idempotence=true max.in.flight.requests.per.connection=5 delivery.timeout.ms=10000 \
                    request.timeout.ms=9900";
    assert_settings(&plan.producers[0].config, expected);
}

#[test]
fn a_name_of_librdkafka_or_a_misspelled_library_gets_the_right_hint() {
    for (keys, hint) in [
        ("config.message.timeout.ms = 5", "`delivery.timeout.ms`"),
        ("config.queue.buffering.max.ms = 5", "`linger.ms`"),
        ("client = 'java4'", "did you mean `java-4`?"),
    ] {
        let error = try_plan(&[PRODUCER], keys).expect_err("an unknown name").to_string();
        assert!(error.contains(hint), "{error}");
    }
}

#[test]
fn javas_versions_differ_in_linger_and_recovery() {
    let config = |library: &str| plan(&[PRODUCER], &format!("client = '{library}'")).producers[0].config.clone();
    assert_settings(&config("java-3"), "linger.ms=0 metadata.recovery.strategy=none");
    assert_settings(&config("java-4"), "linger.ms=5 metadata.recovery.strategy=rebootstrap");
}

#[test]
fn six_requests_in_flight_disable_idempotence_in_java_3_and_are_an_error_in_java_4() {
    let six = "config.max.in.flight.requests.per.connection = 6";
    assert!(!plan(&[PRODUCER], &format!("client = 'java-3'\n{six}")).producers[0].idempotent());
    let error = try_plan(&[PRODUCER], &format!("client = 'java-4'\n{six}")).expect_err("a conflict");
    assert!(error.to_string().contains("Java 4.x is idempotent by default"), "{error}");
    plan(&[PRODUCER], &format!("client = 'java-4'\n{six}\nconfig.enable.idempotence = false"));
}

#[test]
fn a_setting_that_librdkafka_lacks_or_refuses_gives_a_warning_by_name() {
    for (service, keys, expected) in [
        (PRODUCER, "config.max.block.ms = 5", "librdkafka has no `max.block.ms`"),
        (PROCESSOR, "producer.delivery.timeout.ms = '2m'", "librdkafka refuses `delivery.timeout.ms`"),
        (CONSUMER, "config.max.poll.records = 5", "librdkafka has no `max.poll.records`"),
        (CONSUMER, "config.max.poll.interval.ms = '10s'", "librdkafka refuses `max.poll.interval.ms`"),
        (CONSUMER, "config.partition.assignment.strategy = 'sticky'", "with the assignor `sticky`"),
        (CONSUMER, "config.partition.assignment.strategy = 'range,cooperative-sticky'", "cooperative and eager"),
    ] {
        assert_warns(&plan(&[service], &format!("client = 'librdkafka'\n{keys}")), expected);
        assert!(
            odradek_scenario::warnings(&plan(&[service], keys)).iter().all(|it| !it.message.contains("librdkafka"))
        );
    }
}

#[test]
fn librdkafkas_poll_interval_is_compared_with_the_time_for_one_record() {
    let slow = |process: &str| plan(&[CONSUMER], &format!("client = 'librdkafka'\nprocess = '{process}'"));
    assert!(odradek_scenario::warnings(&slow("1s")).iter().all(|it| !it.message.contains("max.poll.interval.ms")));
    assert_warns(&slow("301s"), "one record takes `c`");
}
