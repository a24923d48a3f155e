//! Checks that the key `client` gives a built-in service the behaviour of that library.

use outcome::Verdict;
use sim::Outcome;

use crate::support::{read_file, resolve_text, run};

/// Runs the scenario in this file of the repository, with `set` applied.
fn outcome(path: &str, set: &[&str]) -> Outcome {
    run(&resolve_text(&read_file(path), set, 1))
}

fn violates(outcome: &Outcome, oracle: &str) -> bool {
    outcome.record.violations.iter().any(|violation| violation.oracle == oracle)
}

#[test]
#[ignore = "slow"]
fn with_kafka_4_a_late_end_of_transaction_tears_only_the_transactions_of_version_1_clients() {
    for (library, is_torn) in [("librdkafka", true), ("java-3", true), ("java-4", false)] {
        let client = format!("producer.shop.client='{library}'");
        let set = ["cluster.config.inter.broker.protocol.version='4.0'", client.as_str()];
        let outcome = outcome("scenarios/hazards/late-end-of-transaction.toml", &set);
        assert_eq!(violates(&outcome, "transaction-atomicity"), is_torn, "{library}: {}", outcome.record.reason);
    }
}

#[test]
#[ignore = "slow"]
fn librdkafkas_consumer_reads_no_aborted_records_by_default() {
    let set = ["consumer.accounting.client='librdkafka'", "expect.violation=[]"];
    let outcome = outcome("scenarios/hazards/read-uncommitted.toml", &set);
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
}

#[test]
#[ignore = "slow"]
fn a_lost_sequence_ends_librdkafkas_producer_and_the_verdict_names_the_error() {
    let outcome = outcome("tests/cases/lost-sequence.toml", &["producer.shop.client='librdkafka'"]);
    let reason = &outcome.record.reason;
    assert!(reason.contains("shop-0 gave up: OUT_OF_ORDER_SEQUENCE_NUMBER"), "{reason}");
    assert!(!violates(&outcome, "liveness"), "{reason}");
}

#[test]
#[ignore = "slow"]
fn javas_producer_continues_after_a_lost_sequence() {
    let outcome = outcome("tests/cases/lost-sequence.toml", &["producer.shop.client='java-4'"]);
    assert!(!outcome.record.reason.contains("gave up"), "{}", outcome.record.reason);
}

#[test]
#[ignore = "slow"]
fn slow_records_within_the_poll_interval_cause_no_redelivery_with_librdkafka() {
    // librdkafka refuses a session timeout above the poll interval.
    let session = "consumer.mail-service.config.session.timeout.ms='10s'";
    let set = ["consumer.mail-service.client='librdkafka'", session, "expect.violation=[]"];
    let outcome = outcome("scenarios/hazards/slow-poll.toml", &set);
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
}

#[test]
#[ignore = "slow"]
fn librdkafkas_producer_works_with_a_delivery_timeout_below_the_request_timeout() {
    let set = ["producer.p.client='librdkafka'", "producer.p.config.delivery.timeout.ms='20s'", "fault=[]"];
    let outcome = outcome("tests/cases/verdicts/base.toml", &set);
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
}
