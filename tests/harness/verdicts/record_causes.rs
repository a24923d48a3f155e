//! Checks that the stated cause of a record's fate on Kafka comes from the events of that record.

use ::outcome::Verdict;
use scenario::Scenario;
use sim::Outcome;

use super::{assert_verdict, outcome};
use crate::support::run;

/// Asserts that the run states a cause, and that each has all `parts`.
#[track_caller]
fn assert_causes(outcome: &Outcome, parts: &[&str]) {
    let causes: Vec<&String> = outcome.record.fates.iter().flat_map(|row| &row.causes).collect();
    let is_right = causes.iter().all(|cause| parts.iter().all(|part| cause.contains(part)));
    assert!(!causes.is_empty() && is_right, "{causes:#?}\n{}", outcome.record.reason);
}

#[track_caller]
fn assert_only_signature(outcome: &Outcome, signature: &str) {
    let all = &outcome.record.violations;
    assert!(!all.is_empty() && all.iter().all(|it| it.signature == signature), "{all:#?}");
}

#[test]
#[ignore = "slow"]
fn auto_commit_loses_the_record_in_progress_with_librdkafka_and_not_with_java() {
    let librdkafka = outcome("killed-during-a-slow-record", "", &[]);
    assert_only_signature(&librdkafka, "unprocessed/committed/auto-commit");
    assert_causes(&librdkafka, &["1 committed and never processed", "enable.auto.commit"]);
    let java = outcome("killed-during-a-slow-record", "", &["consumer.mailer.client='java'"]);
    assert_verdict(&java, Verdict::Pass, &["none lost"]);
}

#[test]
#[ignore = "slow"]
fn repeats_after_fencing_name_the_instance_id_and_not_idempotence() {
    let scenario = Scenario::parse(
        "fenced",
        include_str!("../../cases/verdicts/members-fence-each-other.toml"),
        &Default::default(),
    );
    let plan = scenario.and_then(|it| it.resolve(7, None)).expect("the case is valid");
    assert_causes(&run(&plan), &["processed again", "group.instance.id"]);
}

#[test]
#[ignore = "slow"]
fn record_that_waits_in_a_retry_topic_at_the_end_fails_the_run_with_its_delay() {
    let case = "retry-topic-with-a-long-delay";
    for fails in ["consumer.mailer.fails=[5]", "consumer.mailer.fails=[5, 50, 51, 90]"] {
        let waiting = outcome(case, "", &[fails]);
        assert_verdict(&waiting, Verdict::Fail, &["record 5 failed", "next attempt in retry", "600s"]);
        assert_only_signature(&waiting, "unseen/retry-delay");
    }
    assert_verdict(&outcome(case, "", &["expect.allow=['unseen/retry-delay']"]), Verdict::Pass, &["1 still unread"]);
}

#[test]
#[ignore = "slow"]
fn repeats_name_the_event_that_took_the_partition_away() {
    let set = [
        "consumer.mailer.count=2",
        "consumer.mailer.process='400ms'",
        "producer.shop.keys=1",
        "consumer.mailer.config.session.timeout.ms='6s'",
        "consumer.mailer.config.max.poll.records=2",
    ];
    let slow = "[[fault]]\nat = '2s'\nkind = 'slow-consumer'\nconsumer = 'mailer'\nprocess = '4s'\nfor = '1s'";
    let slow =
        outcome("one-topic", slow, &[&set[..], &["consumer.mailer.config.max.poll.interval.ms='3500ms'"]].concat());
    assert_causes(&slow, &["processed again", "exceeded max.poll.interval.ms"]);
    let timer = [
        "consumer.mailer.commit='auto'",
        "consumer.mailer.config.auto.commit.interval.ms='1m'",
        "consumer.mailer.process='1ms'",
    ];
    for (fault, cause) in
        [("'kill-client'\ndown = '1s'", "was killed"), ("'pause'\nfor = '8s'", "exceeded session.timeout.ms")]
    {
        let fault = format!("[[fault]]\nat = '2s'\nnode = 'mailer'\nkind = {fault}");
        assert_causes(&outcome("one-topic", &fault, &[&set[2..], &timer].concat()), &["processed again", cause]);
    }
}

#[test]
fn repeat_in_a_share_group_names_the_expired_lock() {
    let set = [
        "consumer=[{ name = 'mailer', share_group = 'g', topics = ['mail'] }]",
        "group=[{ name = 'g', config = { share.auto.offset.reset = 'earliest', \
         share.record.lock.duration.ms = '15s' } }]",
        "cluster.config.share.coordinator.state.topic.replication.factor=1",
        "cluster.config.share.coordinator.state.topic.min.isr=1",
        "cluster.config.share.coordinator.state.topic.num.partitions=1",
    ];
    let slow = "[[fault]]\nat = '8s'\nkind = 'slow-consumer'\nconsumer = 'mailer'\nprocess = '16s'\nfor = '1s'";
    assert_causes(&outcome("one-topic", slow, &set), &["processed again", "share.record.lock.duration.ms"]);
}

#[test]
#[ignore = "slow"]
fn records_with_old_timestamps_are_lost_by_retention_unless_the_broker_sets_the_time() {
    let old = "producer.shop.timestamp_age='10d'";
    for lost in [outcome("producer-clock-ten-days-back", "", &[]), outcome("one-topic", "", &[old])] {
        assert_verdict(&lost, Verdict::Fail, &["its timestamp", "CreateTime", "retention.ms=7d"]);
        assert_only_signature(&lost, "lost-write/acked-all/by-retention");
    }
    let appended = outcome("one-topic", "", &[old, "topic.mail.config.message.timestamp.type='LogAppendTime'"]);
    assert_verdict(&appended, Verdict::Pass, &["none lost"]);
}

#[test]
#[ignore = "slow"]
fn deleted_records_name_the_one_retention_limit_that_acted() {
    let down = "[[fault]]\nat = '2s'\nkind = 'kill-client'\nnode = 'mailer'\ndown = '27s'";
    for (limits, cause) in [
        ("retention.ms = '1h', retention.bytes = 500", "their partition exceeded retention.bytes=500 before"),
        ("retention.ms = '5s', retention.bytes = '1GB'", ": retention.ms=5s was over"),
    ] {
        let config = format!("topic.mail.config={{ segment.ms = '2s', {limits} }}");
        let set = [&config, "phases.chaos='30s'", "consumer.mailer.config.session.timeout.ms='6s'"];
        assert_causes(&outcome("one-topic", down, &set), &["deleted unread", cause]);
    }
}
