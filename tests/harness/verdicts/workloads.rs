//! Checks bursts, records without a key, and the warnings about the order of a key and about shared groups.

use outcome::{Verdict, Warning};
use sim::{Outcome, RunRequest};

use super::{assert_verdict, plan, try_plan};

/// A case and its overrides for each kind of broker.
const SYSTEMS: [(&str, &[&str]); 3] = [
    ("one-topic", &[]),
    ("one-queue", &[]),
    ("one-queue", &["cluster.system='activemq'", "consumer.mailer.client='amqp'"]),
];

fn run((case, system): (&str, &[&str]), more: &str, set: &[&str]) -> Outcome {
    let plan = plan(case, more, &[system, set].concat());
    assert_eq!(scenario::parse_plan("plan.toml", &plan.to_toml()).expect("the plan parses"), plan);
    sim::run(&plan, RunRequest::default()).expect("the run ends")
}

#[track_caller]
fn assert_warning(warnings: &[Warning], signature: &str, parts: &[&str]) {
    let is_match = |it: &Warning| it.signature == signature && parts.iter().all(|part| it.message.contains(part));
    assert!(warnings.iter().any(is_match), "{warnings:#?}");
}

#[test]
#[ignore = "slow"]
fn burst_adds_its_records_once_on_every_broker_even_if_the_producer_restarts() {
    let kill = "[[fault]]\nat = '8s'\nkind = 'kill-client'\nnode = 'shop'\ndown = '1s'";
    for system in SYSTEMS {
        let bursts = "producer.shop.bursts=[{ at = '8500ms', count = 100 }, { at = '2s', count = 200 }]";
        let outcome = run(system, kill, &[bursts]);
        let warnings = outcome.warnings.clone();
        assert_verdict(&outcome, Verdict::Pass, &["none lost"]);
        // The rate adds at most 50.
        assert!((330..=350).contains(&outcome.record.records.acked), "{}", outcome.record.reason);
        assert_eq!(warnings, []);
    }
}

#[test]
fn burst_after_producers_stop_makes_the_run_incomplete() {
    let outcome = run(SYSTEMS[1], "", &["producer.shop.bursts=[{ at = '1h', count = 10 }]"]);
    assert_verdict(&outcome, Verdict::Fail, &["INCOMPLETE", "0 of the 10"]);
}

#[test]
#[ignore = "slow"]
fn burst_that_a_blocking_producer_cannot_finish_counts_against_its_rate() {
    let set = ["producer.shop.client='jms'", "producer.shop.bursts=[{ at = '18s', count = 20000 }]"];
    assert_warning(&run(SYSTEMS[2], "", &set).warnings, "rate-not-reached/shop", &["and its bursts"]);
}

#[test]
#[ignore = "slow"]
fn records_without_a_key_pass_unless_the_topic_is_compacted() {
    for client in ["producer.shop.client='java'", "producer.shop.client='librdkafka'"] {
        let set = [client, "producer.shop.keys=0", "topic.mail.config.cleanup.policy='compact'"];
        assert_verdict(&run(SYSTEMS[0], "", &set[..2]), Verdict::Pass, &["none lost"]);
        let refused = run(SYSTEMS[0], "", &set);
        let warnings = refused.warnings.clone();
        assert_verdict(&refused, Verdict::Fail, &["INVALID_RECORD", "no key", "cleanup.policy=compact"]);
        assert_warning(&warnings, "missing-key/mail", &["no key"]);
    }
}

#[test]
fn invalid_workloads_are_refused() {
    for (case, set, error) in [
        ("one-topic", &["producer.shop.keys=0", "producer.shop.template='{key}'"][..], "`{key}` needs a key"),
        ("one-topic", &["producer.shop.keys=0", "producer.shop.tombstones='5%'"], "`tombstones` needs a key"),
        ("one-topic", &["producer.shop.timestamp_age='4000d'"], "at most 3650d"),
        ("one-queue", &["producer.shop.keys=0"], "at least 1"),
        ("one-queue", &["producer.shop.bursts=[{ count = 0 }]"], "from 1 to"),
        ("one-queue", &["producer.shop.bursts=[{ count = 1, after = '1s' }]"], "after"),
        ("one-queue", &["producer.shop.bursts=[{ count = 100000 }]", "producer.shop.value='4MiB'"], "limit"),
    ] {
        let found = try_plan(case, "", set).expect_err(error).to_string();
        assert!(found.contains(error), "{found}");
    }
}

#[test]
#[ignore = "slow"]
fn java_and_librdkafka_get_a_warning_unless_they_have_one_partitioner() {
    let second = "[[producer]]\nname = 'app'\ntopic = 'mail'\nrate = '2/s'\nclient = 'librdkafka'\n";
    let warnings = run(SYSTEMS[0], second, &[]).warnings;
    assert_warning(&warnings, "split-keys/mail", &["shop-0", "app-0", "partitioner=consistent_random"]);
    let grown = format!("{second}[[fault]]\nat = '2s'\nkind = 'add-partitions'\ntopic = 'mail'\npartitions = 5");
    let same = ["producer.app.config.partitioner='murmur2_random'", "producer.app.config.metadata.max.age.ms='1s'"];
    assert_eq!(run(SYSTEMS[0], &grown, &same).warnings, []);
}

#[test]
#[ignore = "slow"]
fn retry_that_reorders_a_key_gets_a_warning_and_fails_if_the_scenario_names_the_order() {
    for (system, kind) in SYSTEMS.into_iter().zip(["topic", "queue", "queue"]) {
        let retry = format!("consumer.mailer.retry_{kind}s=[{{ {kind} = 'retry', delay = '3s' }}]");
        let failing = ["producer.shop.keys=1", "consumer.mailer.fails=[15]", "consumer.mailer.fails_for='1s'"];
        let run = |set: &[&str]| run(system, "", &[&failing, set].concat());
        let tolerated = run(&[&retry]);
        let warnings = tolerated.warnings.clone();
        assert_verdict(&tolerated, Verdict::Pass, &[]);
        assert_warning(&warnings, "retry-order/mail", &[" 15 after ", "waited in retry"]);
        let ordered = "expect.always=['default', 'out-of-order']";
        assert_verdict(&run(&[&retry, ordered]), Verdict::Fail, &["out-of-order", "waited in retry"]);
        let in_place = [&retry, ordered, "consumer.mailer.retries=1", "consumer.mailer.backoff='2s'"];
        assert_verdict(&run(&in_place), Verdict::Pass, &[]);
    }
}

#[test]
#[ignore = "slow"]
fn services_that_share_a_group_or_a_queue_get_a_warning() {
    let case = ("two-services-in-one-group", &[][..]);
    assert_warning(
        &run(case, "", &[]).warnings,
        "shared-group/app",
        &["billing and shipping", "only a part of orders"],
    );
    assert_eq!(run(case, "", &["consumer.billing.group='billing'"]).warnings, []);
    let warnings = run(SYSTEMS[1], "[[consumer]]\nname = 'audit'\nqueues = ['mail']", &[]).warnings;
    assert_warning(&warnings, "shared-queue/mail", &["mailer and audit"]);
}
