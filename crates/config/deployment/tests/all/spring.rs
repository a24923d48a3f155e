//! Tests of Spring Boot's files.

use odradek_deployment::kafka::Client;
use odradek_deployment::{Deployment, Message, Options, Origin};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::support::{kafka, read, try_read};

const CASE: &str = include_str!("../../../../../tests/cases/assess/spring-application.yml");

fn with_profile(text: &str, profile: &str) -> Result<Deployment, Message> {
    try_read(&[("application.yml", text)], &[], &Options { profiles: vec![profile.into()], ..Options::default() })
}

fn producer(deployment: &Deployment) -> &Client {
    &kafka(deployment).producers[0]
}

fn consumer(deployment: &Deployment) -> &Client {
    &kafka(deployment).consumers[0]
}

fn assert_settings(client: &Client, expected: &[(&str, &str)]) {
    for (name, value) in expected {
        assert_eq!(client.settings.value(name), Some(*value), "{name}");
    }
}

fn assert_edit(client: &Client, name: &str, value: &str, expected: (usize, &str)) {
    let edit = client.settings.edit(name, value).unwrap();
    assert_eq!((edit.location.line, edit.text.as_str()), expected);
}

fn assert_mentions(messages: &[Message], text: &str) {
    assert!(messages.iter().any(|message| message.to_string().contains(text)), "{text} is not in {messages:#?}");
}

#[test]
fn the_default_profile_gives_the_first_document() {
    let deployment = read(&[("application.yml", CASE)]);
    let (producer, consumer) = (producer(&deployment), consumer(&deployment));
    let timeout = ("request.timeout.ms", "10000");
    assert_settings(producer, &[("acks", "all"), ("batch.size", "32768"), ("delivery.timeout.ms", "30000"), timeout]);
    assert_settings(consumer, &[("auto.offset.reset", "earliest"), ("max.poll.interval.ms", "60000"), timeout]);
    assert_settings(consumer, &[("enable.auto.commit", "false"), ("group.id", "ledger")]);
    assert_eq!(consumer.members.as_ref().unwrap().value, 3);
    assert_eq!((&producer.topics, consumer.topics.len()), (&vec!["postings".to_owned()], 0));
    assert_eq!((producer.settings.value("linger.ms"), deployment.ineffective.len()), (None, 1));
    assert_mentions(&deployment.ineffective, "spring.kafka.producer.properties.linger.ms");
    assert_mentions(&deployment.skipped, "profiles: dev; not active: prod, staging");
    assert_mentions(&deployment.warnings, "after 10 failed attempts");
    assert_edit(producer, "acks", "1", (8, "acks: 1"));
    assert_edit(producer, "delivery.timeout.ms", "9", (12, "\"[delivery.timeout.ms]\": 9"));
    assert_edit(producer, "linger.ms", "5", (11, "linger.ms: 5"));
}

#[test]
fn auto_commit_with_a_manual_ack_mode_is_reported_and_simulated() {
    for profile in ["prod", "staging"] {
        let deployment = with_profile(CASE, profile).unwrap();
        assert_settings(producer(&deployment), &[("acks", "1"), ("retries", "0")]);
        let expected =
            [("auto.offset.reset", "latest"), ("enable.auto.commit", "true"), ("auto.commit.interval.ms", "2000")];
        assert_settings(consumer(&deployment), &expected);
        assert_mentions(&deployment.ineffective, "application.yml:23: Spring refuses to start");
    }
    assert_mentions(&with_profile(CASE, "prdo").unwrap().warnings, "not active: prod, staging");
}

#[test]
fn profile_expressions_and_groups_select_documents() {
    let acks = |condition: &str| {
        let text = format!(
            "spring.profiles.group.live: [eu, prod]\nspring.kafka.producer.acks: 0\n---\n\
             {condition}\nspring.kafka.producer.acks: 1"
        );
        with_profile(&text, "live").map(|it| producer(&it).settings.value("acks") == Some("1"))
    };
    let expressions = [("'prod & eu'", true), ("'!prod'", false), ("[us, eu]", true), ("'(us | eu) & !live'", false)];
    for (expression, expected) in expressions {
        assert_eq!(acks(&format!("spring.config.activate.on-profile: {expression}")), Ok(expected), "{expression}");
    }
    assert_eq!(acks("spring.profiles: us"), Ok(false));
    assert_eq!(acks("spring.profiles: a & b | c").unwrap_err().location.line, 4);
}

#[test]
fn a_profiles_file_is_found_beside_the_input_and_overrides_it() {
    let base = "spring.profiles.active=prod\nspring.kafka.producer.acks=${app.acks}\napp.acks=all\n\
                #---\nspring.config.activate.on-profile=test\nspring.kafka.producer.acks=0";
    let others = [("a/application-prod.yml", "app:\n  acks: ${ACKS:1}")];
    let deployment = try_read(&[("a/application.properties", base)], &others, &Options::default()).unwrap();
    assert_settings(producer(&deployment), &[("acks", "1")]);
    assert_edit(producer(&deployment), "acks", "all", (2, "acks: ${ACKS:all}"));
    assert_edit(producer(&deployment), "linger.ms", "5", (2, "spring.kafka.producer.properties.linger.ms=5"));
    assert!(kafka(&deployment).consumers.is_empty());
}

#[test]
fn files_in_different_folders_are_different_applications() {
    let deployment = read(&[
        ("orders/src/main/resources/application.yml", "spring.kafka.bootstrap-servers: a"),
        ("mail/application.yml", "spring.kafka.consumer.group-id: b"),
    ]);
    let names = |clients: &[Client]| clients.iter().map(|it| it.name.clone()).collect::<Vec<_>>().join(" ");
    assert_eq!(names(&kafka(&deployment).producers), "orders");
    assert_eq!(names(&kafka(&deployment).consumers), "mail orders");
}

#[test]
fn an_unresolved_placeholder_is_an_error_only_where_it_matters() {
    let text = "v: @project.version@\nspring.kafka:\n  properties.sasl.jaas.config: ${SECRET}\n  producer.acks: @acks@";
    let error = try_read(&[("application.yml", text)], &[], &Options::default()).unwrap_err();
    assert_eq!((error.location.line, error.help.as_deref()), (4, Some("pass --var acks=VALUE")));
    let options = Options { variables: [("acks".into(), "1".into())].into(), ..Options::default() };
    assert_settings(producer(&try_read(&[("application.yml", text)], &[], &options).unwrap()), &[("acks", "1")]);
    let cycle = with_profile("a: ${a}${a}\nspring.kafka.producer.acks: ${a}", "x").unwrap_err();
    assert!(cycle.text.contains("limit"), "{cycle}");
}

#[test]
fn a_binding_of_spring_cloud_stream_has_the_binders_defaults() {
    let text = "
spring.cloud.stream:
  kafka.binder.configuration.max.poll.records: 7
  kafka.bindings.pay-in-0.consumer.configuration.max.poll.records: 9
  kafka.default.producer.batch-timeout: 30
  bindings:
    pay-in-0: {destination: orders, group: pay, consumer.concurrency: 2}
    pay-out-0.destination: payments
    mail-out-0.binder: rabbit";
    let deployment = read(&[("application.yml", text)]);
    let (producer, consumer) = (producer(&deployment), consumer(&deployment));
    assert_eq!(producer.settings.get("acks").unwrap().origin, Origin::Default("Spring Cloud Stream".into()));
    assert_eq!((kafka(&deployment).producers.len(), &*producer.topics[0]), (1, "payments"));
    assert_settings(producer, &[("acks", "1"), ("linger.ms", "30")]);
    assert_settings(consumer, &[("max.poll.records", "9"), ("auto.offset.reset", "earliest"), ("group.id", "pay")]);
    assert_eq!((&deployment.ineffective, consumer.members.as_ref().unwrap().value), (&Vec::new(), 2));
}

#[test]
fn settings_under_the_applications_own_prefix_are_refused_with_the_reason() {
    let error = with_profile("kafka-producer-config:\n  acks: all", "x").unwrap_err();
    assert!(error.text.contains("only the application's code binds them"), "{error}");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_placeholder_or_profile_expression_is_read_without_a_panic(
        value in r"(\$\{|\}|:|a|é|@|\{){0,12}",
        expression in "[aé!&|(), ]{0,12}",
    ) {
        let text = format!("a: '{value}'\nspring.kafka.producer.acks: '{value}'\n---\nspring.profiles: '{expression}'");
        let _ = with_profile(&text, "a");
    }
}
