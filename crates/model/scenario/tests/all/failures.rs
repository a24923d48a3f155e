//! The grammar of records that a consumer cannot process.

use plan::{Duration, Reaction};

use crate::groups::parse;

const KAFKA: &str = r#"
schema = 1
name = "failures"
intent = "A record fails."
seed = 1
cluster = { brokers = 3, zookeepers = 1 }
topic = [{ name = "mail" }, { name = "retry" }, { name = "dead" }]
consumer = [{ name = "c", group = "g", topics = ["mail"], fails = [17] }, { name = "d", topics = ["mail"] }]
"#;

fn queues(system: &str) -> String {
    let head = KAFKA.split("cluster").next().unwrap_or_default();
    format!(
        r#"{head}cluster = {{ system = "{system}", brokers = 1 }}
           queue = [{{ name = "mail" }}, {{ name = "retry" }}, {{ name = "dead" }}]
           consumer = [{{ name = "c", queues = ["mail"], fails = [17] }}]"#
    )
}

#[test]
fn by_default_a_kafka_consumer_crashes_and_restarts_and_a_queue_consumer_requeues() {
    let kafka = parse(KAFKA, &[]).unwrap();
    assert_eq!(kafka.consumers[0].failures.on_failure, Reaction::Crash);
    assert_eq!(kafka.consumers[0].restart, Some(Duration::from_secs(1)));
    let rabbitmq = parse(&queues("rabbitmq"), &[]).unwrap();
    assert_eq!(rabbitmq.consumers[0].failures.on_failure, Reaction::Requeue);
    assert!(!rabbitmq.consumers[0].failures.has_own_handling());
}

#[test]
fn every_system_reads_the_preset_the_retry_stages_and_dead_letters() {
    for (text, kind) in [(KAFKA.to_owned(), "topic"), (queues("rabbitmq"), "queue"), (queues("activemq"), "queue")] {
        let spring = parse(&text, &["consumer.c.on_failure=spring"]).unwrap().consumers.remove(0).failures;
        assert_eq!((spring.retries, spring.backoff, spring.on_failure), (9, Duration::ZERO, Reaction::Skip));
        let stages = format!("consumer.c.retry_{kind}s=[{{ {kind} = \"retry\", delay = \"10s\" }}]");
        let set = [&stages, "consumer.c.dead_letter=dead", "consumer.c.fails_for=ever"];
        let policy = parse(&text, &set).unwrap().consumers.remove(0).failures;
        assert_eq!(policy.destinations().collect::<Vec<_>>(), ["retry", "dead"]);
        assert_eq!(policy.fails_for, Some(Duration::NEVER));
    }
}

#[test]
fn a_policy_that_cannot_work_is_an_error() {
    for (set, expected) in [
        (&["consumer.d.retries=2"][..], "`retries` requires `fails`"),
        (&["consumer.c.on_failure=dead-letter"], "requires `dead_letter`"),
        (&["consumer.c.on_failure=requeue"], "only a member of a share group can requeue a record"),
        (&["consumer.c.dead_letter=mail"], "the service already uses `mail`"),
        (&["consumer.c.dead_letter=deed"], "unknown topic `deed`"),
        (&["consumer.c.retry_topics=[{ topic = \"retry\" }]"], "`delay` is missing"),
        (&["consumer.c.on_failure=retry", "consumer.c.backoff=0s"], "`backoff` must be at least 1ms"),
    ] {
        let error = parse(KAFKA, set).expect_err(expected);
        assert!(error.contains(expected), "{set:?}: {error}");
    }
}
