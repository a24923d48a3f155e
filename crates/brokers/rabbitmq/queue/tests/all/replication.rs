//! Repeated and lost commands, and unreachable nodes.

use odradek_rabbitmq_queue::{Command, Effect, Kind, Reply};
use trace::Settlement::{Ack, Requeue};

use crate::support::*;

#[test]
fn resent_message_is_confirmed_but_enqueued_once_and_one_after_a_gap_is_ignored() {
    let mut driver = Driver::new(Kind::Quorum, &[]);
    assert_eq!(driver.enqueue(1, message(1)), [Reply::Confirm { sequence: 1 }]);
    assert_eq!(driver.enqueue(3, message(3)), [Reply::OutOfSequence { expected: 2 }]);
    for number in 1..=3 {
        assert_eq!(driver.enqueue(number.into(), message(number)), [Reply::Confirm { sequence: number.into() }]);
    }
    assert_eq!(driver.drain(), "1 2 3");
}

#[test]
fn repeated_consume_settle_and_get_change_nothing() {
    let mut driver = Driver::new(Kind::Quorum, &[]);
    driver.publish(1..=5);
    for _ in 0..2 {
        driver.consume(1, 1);
        driver.settle(1, &[1], Requeue);
        driver.settle(1, &[2], Ack);
        assert_eq!(describe(driver.get(2, false).as_slice()), "3");
    }
    assert_eq!([driver.received(1), driver.drain()], ["1 1r 2", "4 5"]);
}

#[test]
fn checked_out_returns_the_unsettled_deliveries_with_their_sequence_numbers() {
    let mut driver = Driver::new(Kind::Quorum, &[]);
    driver.consume(1, 0);
    driver.publish(1..=3);
    driver.settle(1, &[1], Ack);
    let sent = driver.deliveries(1);
    assert_eq!(sent.iter().map(|delivery| delivery.sequence).collect::<Vec<_>>(), [1, 2, 3]);
    assert_eq!(driver.queue.checked_out(channel(1), 1), sent[1..]);
}

#[test]
fn consumer_on_an_unreachable_node_loses_its_messages_and_resumes_when_the_node_is_back() {
    let mut driver = Driver::new(Kind::Quorum, &[]);
    driver.consume(1, 2);
    driver.publish(1..=4);
    driver.apply(Command::NodeDown { node: 1 });
    assert_eq!(driver.queue.counts(), odradek_rabbitmq_queue::Counts { ready: 4, ..Default::default() });
    driver.consume(2, 1);
    assert_eq!(driver.apply(Command::NodeUp { node: 1 })[0], Reply::Resend);
    driver.settle(1, &[1, 2], Ack);
    assert_eq!([driver.received(1), driver.received(2), driver.drain()], ["1 2 2r 3", "1r", "4"]);
}

#[test]
fn classic_queue_forgets_the_consumers_of_an_unreachable_node() {
    let mut driver = Driver::new(Kind::Classic, &[]);
    driver.consume(1, 2);
    driver.publish(1..=3);
    driver.apply(Command::NodeDown { node: 1 });
    driver.apply(Command::NodeUp { node: 1 });
    assert_eq!([driver.received(1), driver.drain()], ["1 2", "1r 2r 3"]);
    assert!(driver.queue.channels().is_empty());
}

#[test]
fn new_leader_sets_the_timer_and_sends_resend_to_every_channel() {
    let mut driver = Driver::new(Kind::Quorum, &[("x-message-ttl", int(50))]);
    driver.consume(1, 1);
    driver.publish(1..=2);
    let expected = [
        Effect::Timer(Some(START + 50)),
        Effect::Reply { channel: channel(1), reply: Reply::Resend },
        Effect::Reply { channel: PUBLISHER, reply: Reply::Full { full: false } },
        Effect::Reply { channel: PUBLISHER, reply: Reply::Resend },
    ];
    assert_eq!(driver.queue.leader_effects(), expected);
}
