//! Checks that work must get done: each message that was due to a consumer is processed, or a rule disposed of it.

use ::outcome::Verdict;
use sim::Outcome;

use super::{assert_verdict, outcome};

const ACTIVEMQ: &str = "cluster.system='activemq'";
const QUEUE_SYSTEMS: [&str; 2] = ["cluster.system='rabbitmq'", ACTIVEMQ];
const KILL: &str = "fault = [{ at = '3s', kind = 'kill-client', node = 'mailer-0', down = '1s' }]";

/// Asserts that the run fails, with exactly these signatures.
#[track_caller]
fn assert_fails_with(outcome: &Outcome, signatures: &[&str]) {
    assert_verdict(outcome, Verdict::Fail, &[]);
    let found: Vec<&str> = outcome.record.violations.iter().map(|it| it.signature.as_str()).collect();
    assert_eq!(found, signatures, "{}", outcome.record.reason);
}

/// Asserts that the verdict is `PASS: COUNT FATE`, without `none lost`.
#[track_caller]
fn assert_pass_leads_with(outcome: &Outcome, fate: &str) {
    let reason = &outcome.record.reason;
    let lead = reason.strip_prefix("PASS: ").and_then(|rest| rest.split_once(' '));
    assert!(lead.is_some_and(|(_, rest)| rest.starts_with(fate) && !rest.contains("none lost")), "{reason}");
}

/// Asserts that the case fails with the signature, and passes with this fate once the signature is allowed.
#[track_caller]
fn assert_needs_allowance(case: &str, more: &str, set: &[&str], (signature, fate): (&str, &str)) {
    assert_fails_with(&outcome(case, more, set), &[signature]);
    assert_pass_leads_with(&outcome(case, &format!("{more}\nexpect.allow = ['{signature}']"), set), fate);
}

fn longest_wait_seconds(outcome: &Outcome) -> u64 {
    let row = outcome.services.iter().find(|row| row.service == "mailer").expect("the consumer has a row");
    (row.longest_wait_ns + 500_000_000) / 1_000_000_000
}

#[test]
#[ignore = "slow"]
fn a_consumer_that_is_stuck_fails_whatever_its_prefetch() {
    let stuck = outcome("stuck-behind-prefetch", "", &[]);
    assert_verdict(&stuck, Verdict::Fail, &["mailer is stuck on shop-0's message 5"]);
    assert!(longest_wait_seconds(&stuck) > 100, "an unprocessed message waits until the end");
    let limited = outcome("stuck-behind-prefetch", "", &["consumer.mailer.prefetch=10"]);
    assert_fails_with(&limited, &["liveness/poison-record", "unseen/left-in-queue"]);
}

#[test]
#[ignore = "slow"]
fn messages_in_the_buffer_of_a_slow_consumer_are_unfinished_on_every_broker() {
    let (slow, unfinished) = ("consumer.mailer.process='2s'", ("unseen/unfinished", "still unread"));
    for system in QUEUE_SYSTEMS {
        assert_needs_allowance("work-queue", "", &[system, slow, "consumer.mailer.prefetch=1000"], unfinished);
    }
    // The first batch takes until the producer has stopped, and the second has all other records.
    assert_needs_allowance("work-topic", "", &["consumer.mailer.process='1500ms'"], unfinished);
}

#[test]
fn a_backlog_that_ends_with_its_consumers_connection_is_unfinished() {
    let slow = ["consumer.mailer.process='2s'", "consumer.mailer.prefetch=10"];
    let queue = ["queue.mail.type='classic'", "queue.mail.auto_delete=true", "queue.mail.owner='mailer'"];
    assert_fails_with(&outcome("work-queue", "", &[&slow[..], &queue].concat()), &["unseen/unfinished"]);
    let topic = [
        ACTIVEMQ,
        "producer=[{ name = 'shop', topic = 'news', rate = '5/s' }]",
        "consumer=[{ name = 'mailer', topics = ['news'], durable = false, prefetch = 1000, process = '2s' }]",
    ];
    assert_fails_with(&outcome("work-queue", "topic = [{ name = 'news' }]", &topic), &["unseen/unfinished"]);
}

#[test]
#[ignore = "slow"]
fn a_consumer_that_crashes_on_a_message_fails_whether_or_not_it_restarts() {
    for set in [&[][..], &["consumer.mailer.fails_for='ever'"]] {
        assert_verdict(&outcome("queue-crash-loop", "", set), Verdict::Fail, &["crash loop", "shop-0's message 5"]);
    }
    assert_fails_with(
        &outcome("queue-crash-loop", "", &["consumer.mailer.restart='never'"]),
        &["unseen/consumer-down"],
    );
}

#[test]
fn a_crash_loop_is_named_although_the_delivery_limit_drops_each_of_its_messages() {
    let consumer =
        "consumer=[{ name = 'mailer', queues = ['mail'], fails = '100%', on_failure = 'crash', prefetch = 1 }]";
    let looping = outcome("work-queue", "", &[consumer, "queue.mail.arguments={ x-delivery-limit = 0 }"]);
    assert_verdict(&looping, Verdict::Fail, &["mailer is in a crash loop"]);
}

#[test]
fn messages_are_due_to_nobody_after_the_scenario_removes_their_consumer() {
    let removal = "fault = [{ at = '3s', kind = 'remove-member', consumer = 'mailer' }]";
    assert_pass_leads_with(&outcome("work-queue", removal, &[]), "still unread");
}

#[test]
#[ignore = "slow"]
fn a_retry_delay_that_outlasts_the_run_fails_on_queue_brokers_and_is_named() {
    for system in QUEUE_SYSTEMS {
        let set =
            [system, "consumer.mailer.fails=[5]", "consumer.mailer.retry_queues=[{ queue = 'retry', delay = '10m' }]"];
        let waiting = outcome("work-queue", "", &set);
        assert_fails_with(&waiting, &["unseen/retry-delay"]);
        assert_verdict(&waiting, Verdict::Fail, &["shop-0's message 5", "in retry", "delay"]);
    }
}

#[test]
#[ignore = "slow"]
fn acknowledging_early_fails_when_a_kill_loses_work() {
    let slow = "consumer.mailer.process='230ms'";
    for (system, ack) in QUEUE_SYSTEMS.into_iter().zip(["auto", "before-processing"]) {
        let (mode, signature) = (format!("consumer.mailer.ack='{ack}'"), format!("unprocessed/{ack}"));
        assert_needs_allowance("work-queue", KILL, &[system, slow, &mode], (&signature, "acknowledged and never"));
    }
    let early = ("unprocessed/committed/before-processing", "committed and never");
    assert_needs_allowance("work-topic", KILL, &[slow, "consumer.mailer.commit='before-processing'"], early);
}

#[test]
#[ignore = "slow"]
fn a_rejected_message_fails_unless_a_dead_letter_queue_keeps_it() {
    let rejects = ["consumer.mailer.fails='100%'", "consumer.mailer.on_failure='reject'"];
    assert_needs_allowance("work-queue", "", &rejects, ("unprocessed/rejected", "dropped"));
    assert_pass_leads_with(&outcome("work-queue", "", &[ACTIVEMQ, rejects[0], rejects[1]]), "dead-lettered");
    let sharing =
        "consumer=[{ name = 'mailer', topics = ['mail'], share_group = 'g', fails = [5], on_failure = 'reject' }]";
    let group = "group = [{ name = 'g', config.share.auto.offset.reset = 'earliest' }]";
    assert_needs_allowance("work-topic", group, &[sharing], ("unprocessed/rejected", "rejected"));
}

#[test]
fn a_consumers_dead_letter_counts_once_in_the_verdict() {
    let set = [
        "consumer.mailer.fails=[5]",
        "consumer.mailer.on_failure='dead-letter'",
        "consumer.mailer.dead_letter='retry'",
    ];
    assert_verdict(&outcome("work-queue", "", &set), Verdict::Pass, &["PASS: 1 dead-lettered; "]);
}

#[test]
#[ignore = "slow"]
fn a_selector_that_matches_no_message_fails() {
    let set = [ACTIVEMQ, "producer.shop.headers={ region = 'us' }", "consumer.mailer.selector=\"region = 'eu'\""];
    assert_needs_allowance("work-queue", "", &set, ("unseen/unselected", "still unread"));
}

#[test]
fn messages_that_a_stated_rule_drops_lead_the_verdict_and_name_the_setting() {
    let expired = outcome("work-queue", KILL, &["queue.mail.arguments={ x-message-ttl = 300 }"]);
    assert_pass_leads_with(&expired, "dropped");
    assert!(expired.tables().contains("their time to live passed (x-message-ttl=300)"), "{}", expired.tables());
}

#[test]
#[ignore = "slow"]
fn a_wait_ends_when_processing_begins() {
    assert_eq!(longest_wait_seconds(&outcome("wait-in-prefetch-buffer", "", &[])), 30);
    // The consumer falls behind by 100 ms with each of about 120 records, after 3 s for the group's first rebalance.
    let behind = outcome("work-topic", "", &["consumer.mailer.process='300ms'"]);
    assert!((14..=16).contains(&longest_wait_seconds(&behind)), "{:?}", behind.services);
}

#[test]
#[ignore = "slow"]
fn copies_in_the_healthy_queue_of_a_fanout_are_attributed_to_resends() {
    let Outcome { record, services, .. } = outcome("copies-after-nack", "", &[]);
    let causes = &record.fates.iter().find(|row| row.topic == "b").expect("b has fates").causes;
    assert!(causes.len() == 1 && causes[0].contains("the publisher sent them again after a nack"), "{causes:?}");
    let duplicates: Vec<u64> = services.iter().filter(|row| row.topic == "b").map(|row| row.duplicates).collect();
    assert!(duplicates[0] > 0 && duplicates[0] == duplicates[1], "{services:?}");
}
