//! Tests the oracles of what consumers see.

use super::*;

/// Message 0 is stored twice, because its publisher lost the first confirm.
fn resent() -> TestRun {
    let mut run = TestRun::new();
    run.publish(0)
        .enqueue(0)
        .fail(0, PublishFailure::ConnectionLost, true)
        .consume(0, false)
        .store(0)
        .consume(0, false);
    run
}

#[test]
fn a_delivery_needs_a_publish_and_a_route() {
    TestRun::new().enqueue(0).deliver(0, false).drain(&[]).assert_fires("delivery/unsent");
    TestRun::new()
        .publish(0)
        .fail(0, PublishFailure::Returned, false)
        .drain(&[("mail", 0)])
        .assert_fires("delivery/unsent");
    TestRun::new().store(0).drain(&[("dead", 0)]).assert_fires("delivery/misrouted");
    TestRun::new()
        .publish(0)
        .enqueue(0)
        .fail(0, PublishFailure::Nacked, false)
        .consume(0, false)
        .assert_passes("delivery");
}

#[test]
fn a_repeated_delivery_is_marked_unless_the_message_was_resent() {
    TestRun::new().store(0).deliver(0, false).requeue(0).deliver(0, false).assert_fires("delivery/unmarked");
    TestRun::new().store(0).consume(0, false).receive("mailer-0", 0, true).assert_fires("delivery/unassigned");
    let mut lost_ack = TestRun::new();
    lost_ack
        .store(0)
        .deliver(0, false)
        .settle(0, Settlement::Ack)
        .requeue(0)
        .consume(0, true)
        .assert_passes("delivery");
    resent().assert_passes("delivery").hide_brokers().assert_passes("delivery");
}

#[test]
fn a_second_copy_is_legal_only_after_a_second_attempt() {
    TestRun::new().store(0).enqueue(0).assert_fires("duplicate/not-resent");
    resent().assert_passes("duplicate").request("duplicate").assert_fires("duplicate/resent");
    resent().hide_brokers().request("duplicate").assert_fires("duplicate/resent");
}

#[test]
fn processing_twice_is_a_violation_only_on_request() {
    assert_eq!(resent().judge(&["redelivery"]).0.report(), []);
    resent().request("redelivery").assert_fires("redelivery/processed-again");
    let mut run = TestRun::new();
    run.store(0).deliver(0, false).requeue(0).consume(0, true).request("redelivery").assert_passes("redelivery");
}

#[test]
fn an_acknowledgement_without_processing_is_a_violation_in_every_mode() {
    TestRun::new().store(0).consume(0, false).assert_passes("unprocessed");
    TestRun::new().store(0).deliver(0, false).settle(0, Settlement::Ack).assert_fires("unprocessed/after-processing");
    let mut run = TestRun::with("", "", "ack = \"before-processing\"");
    run.store(0).deliver(0, false).settle(0, Settlement::Ack).crash("mailer-0").drain(&[]);
    let (judge, findings) = run.judge(&["unprocessed"]);
    assert_eq!((findings.len(), judge.fates()[0].counts[&judge::Fate::AckedOnly]), (1, 1));
    run.assert_fires("unprocessed/before-processing");
}

#[test]
fn an_undelivered_message_is_a_violation_whether_or_not_its_consumer_runs() {
    TestRun::new().store(0).drain(&[("mail", 0)]).assert_fires("unseen/left-in-queue");
    TestRun::new().store(0).consume(0, false).drain(&[]).assert_passes("unseen");
    TestRun::new().store(0).crash("mailer-0").drain(&[("mail", 0)]).assert_fires("unseen/consumer-down");
}

#[test]
fn first_deliveries_keep_their_order_unless_a_message_was_resent() {
    TestRun::new().store(0).store(1).consume(1, false).consume(0, false).assert_fires("out-of-order/first-delivery");
    TestRun::new().store(0).store(1).consume(1, false).consume(0, true).assert_passes("out-of-order");
    let mut run = TestRun::new();
    run.publish(0).fail(0, PublishFailure::Nacked, true).store(1).store(0).consume(1, false).consume(0, false);
    run.assert_passes("out-of-order").request("out-of-order").assert_fires("out-of-order/resent");
}
