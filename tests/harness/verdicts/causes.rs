//! Checks that the verdict quotes the error and the setting when a client or a broker gives up.

use ::outcome::Verdict;

use super::{assert_verdict, outcome};

#[test]
#[ignore = "slow"]
fn a_transaction_timeout_above_the_brokers_limit_is_named_even_if_another_producer_works() {
    let timeout = "transaction = 5\nconfig = { transaction.timeout.ms = '20m' }\n";
    let second = format!("[[producer]]\nname = 'q'\ntopic = 't'\nrate = '1/s'\nvalue = '1B'\n{timeout}");
    let parts =
        ["q-0 gave up: INVALID_TRANSACTION_TIMEOUT", "transaction.timeout.ms=1200s", "transaction.max.timeout.ms=900s"];
    assert_verdict(&outcome("base", &second, &[]), Verdict::Fail, &parts);
    assert_verdict(&outcome("all-aborted", &second, &["producer.p.aborts='0%'"]), Verdict::Fail, &parts);
}

#[test]
fn transactions_on_one_broker_name_the_replication_factor_of_their_log() {
    let outcome = outcome("all-aborted", "", &["cluster.brokers=1", "topic.t.replication=1"]);
    assert_verdict(&outcome, Verdict::Fail, &["transaction.state.log.replication.factor=3"]);
}

#[test]
#[ignore = "slow"]
fn a_consumer_without_an_offset_names_auto_offset_reset() {
    for group in ["", "group = 'g'\n"] {
        let consumer =
            format!("[[consumer]]\nname = 'c'\n{group}topics = ['t']\nconfig = {{ auto.offset.reset = 'none' }}\n");
        let parts = ["c-0 cannot read t/0: NO_OFFSET_FOR_PARTITION", "auto.offset.reset=none"];
        assert_verdict(&outcome("base", &consumer, &[]), Verdict::Fail, &parts);
    }
}

#[test]
#[ignore = "slow"]
fn a_consumer_that_is_stuck_at_a_corrupt_batch_names_the_checksum() {
    let parts = ["reader-0 cannot read orders/0 at offset", "CORRUPT_MESSAGE", "checksum"];
    assert_verdict(&outcome("corrupt-record", "", &[]), Verdict::Fail, &parts);
}

#[test]
#[ignore = "slow"]
fn a_session_timeout_that_the_coordinator_refuses_names_its_bounds() {
    let consumer = "[[consumer]]\nname = 'c'\ngroup = 'g'\ntopics = ['t']\n\
                    config = { session.timeout.ms = '2s', heartbeat.interval.ms = '500ms' }\n";
    let parts = ["c-0 gave up: INVALID_SESSION_TIMEOUT", "group.min.session.timeout.ms=6s"];
    assert_verdict(&outcome("base", consumer, &[]), Verdict::Fail, &parts);
}

#[test]
#[ignore = "slow"]
fn a_topic_that_rejects_every_write_names_the_error_and_its_limit() {
    let outcome = outcome("base", "", &["topic.t.config={ max.message.bytes = 100 }"]);
    assert_verdict(&outcome, Verdict::Fail, &["MESSAGE_TOO_LARGE", "max.message.bytes=100"]);
}

#[test]
#[ignore = "slow"]
fn racks_on_only_some_brokers_are_named_when_topics_cannot_be_created() {
    let outcome = outcome("base", "[[cluster.broker]]\nid = 2\nrack = 'b'\n", &[]);
    assert_verdict(&outcome, Verdict::Error, &["not all brokers have rack information", "broker.rack"]);
}
