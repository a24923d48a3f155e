//! The grammar of the consumer protocol and of share groups.

use odradek_scenario::Scenario;
use plan::{CommitOffset, Plan, Selector};

use crate::support::{assert_round_trips, overrides};

const PLAN: &str = r#"
schema = 1
name = "groups"
intent = "Every kind of group."
seed = 1
cluster = { brokers = 3, controllers = 1, config = { group.share.delivery.count.limit = 3 } }
topic = [{ name = "orders" }, { name = "orders-eu" }, { name = "refunds" }]
producer = [{ name = "shop", topic = "orders", rate = "1/s", tombstones = "10%" }]
consumer = [
    { name = "modern", group = "g", regex = "orders|refunds", commit_offset = "last-record", config = { group.protocol = "consumer" } },
    { name = "worker", share_group = "jobs", topics = ["orders"], renew_every = "10s" },
    { name = "classic", group = "h", topics = ["orders"] },
]
group = [{ name = "jobs", config = { share.record.lock.duration.ms = "15s" } }]
fault = [{ at = "1s", kind = "crash", node = "share-coordinator(jobs, orders/0)" }]
"#;

/// Parses a plan with changes, and asserts that it reads back as it is written.
pub fn parse(text: &str, set: &[&str]) -> Result<Plan, String> {
    let plan = Scenario::parse("plan.toml", text, &overrides(set))
        .and_then(|it| it.resolve(it.seed.expect("a plan"), it.schedule_seed))
        .map_err(|error| error.to_string())?;
    assert_round_trips(&plan);
    Ok(plan)
}

#[test]
fn a_plan_keeps_the_options_and_settings_of_its_groups() {
    let plan = parse(PLAN, &[]).unwrap();
    assert_eq!(plan.consumers[0].topics, ["orders", "refunds"], "a regular expression matches whole names");
    assert_eq!(plan.consumer("modern").unwrap().commit_offset, CommitOffset::LastRecord);
    assert_eq!(
        (plan.consumer("worker").unwrap().share_group(), plan.consumer("modern").unwrap().share_group()),
        (Some("jobs"), None)
    );
    assert_eq!(plan.consumers[1].config.text("share.acknowledgement.mode").as_deref(), Some("explicit"));
    let config = plan.group_config("jobs");
    assert_eq!(
        (config.integer("share.record.lock.duration.ms"), config.integer("share.delivery.count.limit")),
        (15_000, 3)
    );
    assert_eq!(*plan.faults[0].kind.selectors().0, Selector::ShareCoordinator("jobs".into(), "orders".into(), 0));
}

#[test]
fn librdkafka_has_no_default_assignor_with_the_consumer_protocol() {
    let plan = parse(PLAN, &["consumer.modern.client=librdkafka"]).unwrap();
    assert!(!plan.consumers[0].config.gives("partition.assignment.strategy"));
    assert!(odradek_scenario::warnings(&plan).iter().all(|warning| !warning.message.contains("librdkafka refuses")));
}

#[test]
fn settings_that_real_clients_or_brokers_refuse_are_errors() {
    for (set, expected) in [
        ("cluster.zookeepers=1", "the consumer protocol needs a cluster with controllers"),
        (
            "cluster.config.inter.broker.protocol.version=4.0",
            "a share group needs a cluster with controllers, of Kafka 4.1",
        ),
        (
            "cluster.config.group.consumer.session.timeout.ms=10s",
            "write group.consumer.min.session.timeout.ms = \"10s\"",
        ),
        ("group.jobs.config.share.record.lock.duration.ms=2s", "is 2s, and brokers accept 15s to "),
        ("group.jobs.name=job", "unknown group `job`"),
        ("consumer.modern.config.session.timeout.ms=10s", "session.timeout.ms cannot be set with group.protocol"),
        ("consumer.modern.config.group.protocol=classic", "`regex` requires the consumer protocol"),
        ("consumer.modern.regex=\"a)(b\"", "the regular expression is invalid"),
        ("consumer.modern.regex=order", "no topic matches `order`"),
        ("consumer.modern.commit=auto", "the service does not commit offsets itself"),
        ("consumer.classic.config.group.remote.assignor=range", "cannot be set with the classic protocol"),
        ("consumer.classic.group=jobs", "`jobs` is both a consumer group and a share group"),
        ("consumer.classic.renew_every=1s", "`renew_every` requires `share_group`"),
        ("consumer.classic.count=0", "`count` must be from 1"),
        ("consumer.worker.config.auto.offset.reset=earliest", "write share.auto.offset.reset"),
        ("consumer.worker.config.share.acknowledgement.mode=implicit", "implicit acknowledgement accepts every record"),
        ("consumer.worker.commit=before-processing", "a share consumer acknowledges after processing"),
        ("consumer.worker.client=librdkafka", "only Java's share consumer is simulated"),
        ("expect.never=[\"ready(g) > 0\"]", "unknown share group `g`"),
    ] {
        let error = parse(PLAN, &[set]).expect_err(set);
        assert!(error.contains(expected), "{set}: {error}");
    }
}

#[test]
fn a_group_setting_of_another_protocol_gets_a_warning() {
    let plan = parse(PLAN, &["group.jobs.config.consumer.session.timeout.ms=50s"]).unwrap();
    let expected = "`consumer.session.timeout.ms` has no effect in a share group";
    assert!(
        odradek_scenario::warnings(&plan).iter().any(|warning| warning.message.ends_with(expected)),
        "{:?}",
        odradek_scenario::warnings(&plan)
    );
}
