//! Prefetch, round robin, priorities, and exclusive and single active consumers.

use amqp::v091::{AMQPValue, Properties};
use odradek_rabbitmq_queue::{Command, Counts, Kind, Refusal, Reply, Subscription, Version};
use trace::Settlement::{Ack, Requeue};

use crate::support::*;

#[test]
fn two_consumers_with_prefetch_three_alternate_and_get_ignores_prefetch() {
    for kind in BOTH {
        let mut driver = Driver::new(kind, &[]);
        driver.consume(1, 3);
        driver.consume(2, 3);
        driver.publish(1..=9);
        assert_eq!([driver.received(1), driver.received(2)], ["1 3 5", "2 4 6"]);
        let counts = Counts { ready: 3, unacked: 6, dead_letters: 0, consumers: 2 };
        assert_eq!(driver.apply(Command::Declare { channel: PUBLISHER }), [Reply::DeclareOk { counts }]);
        driver.settle(2, &[1], Ack);
        assert_eq!([driver.received(2), driver.drain()], ["2 4 6 7", "8 9"]);
    }
}

#[test]
fn without_prefetch_a_classic_queue_sends_all_and_a_quorum_queue_2000() {
    for (kind, sent) in [(Kind::Classic, 3000), (Kind::Quorum, 2000)] {
        let mut driver = Driver::new(kind, &[]);
        driver.publish(1..=3000);
        driver.consume(1, 0);
        assert_eq!(driver.deliveries(1).len(), sent);
    }
}

#[test]
fn auto_ack_ignores_prefetch_and_only_a_classic_queue_settles_at_once() {
    for (kind, unacked) in [(Kind::Classic, 0), (Kind::Quorum, 3)] {
        let mut driver = Driver::new(kind, &[]);
        driver.subscribe(Subscription { auto_ack: true, ..subscription(1, 1) });
        driver.publish(1..=3);
        assert_eq!((driver.received(1).as_str(), driver.queue.counts().unacked), ("1 2 3", unacked));
        assert_eq!(driver.deliveries(1)[0].settled, kind == Kind::Classic);
    }
}

#[test]
fn consumer_of_lower_priority_gets_only_what_the_higher_one_cannot_take() {
    for kind in BOTH {
        let mut driver = Driver::new(kind, &[]);
        driver.consume(1, 0);
        driver.subscribe(Subscription { priority: 5, ..subscription(2, 2) });
        driver.publish(1..=4);
        assert_eq!([driver.received(1), driver.received(2)], ["3 4", "1 2"]);
    }
}

#[test]
fn limited_channel_gets_messages_only_against_credit() {
    let mut driver = Driver::new(Kind::Classic, &[]);
    driver.apply(Command::LimitChannel { channel: channel(1), limited: true });
    driver.consume(1, 0);
    assert_eq!(driver.enqueue(1, message(1)), [Reply::CreditWanted]);
    assert_eq!(driver.enqueue(2, message(2)), []);
    let replies = driver.apply(Command::Credit { channel: channel(1), count: 1 });
    assert_eq!(replies[1..], [Reply::CreditUsed { granted: 1, used: 1 }, Reply::CreditWanted]);
    let replies = driver.apply(Command::Credit { channel: channel(1), count: 5 });
    assert_eq!(replies[1..], [Reply::CreditUsed { granted: 5, used: 1 }]);
    driver.publish(3..=4);
    assert_eq!(driver.received(1), "1 2");
    driver.apply(Command::LimitChannel { channel: channel(1), limited: false });
    assert_eq!(driver.received(1), "1 2 3 4");
}

#[test]
fn exclusive_consumer_of_a_classic_queue_must_be_the_only_one() {
    let exclusive = |consumer| Subscription { exclusive: true, ..subscription(consumer, 0) };
    let refused = |consumer| [Reply::Refused { consumer, refusal: Refusal::ExclusiveUse }];
    let mut driver = Driver::new(Kind::Classic, &[]);
    driver.subscribe(exclusive(1));
    assert_eq!(driver.subscribe(subscription(2, 0)), refused(2));
    driver.cancel(1);
    driver.consume(3, 0);
    assert_eq!(driver.subscribe(exclusive(4)), refused(4));
    assert_eq!(single_active(Kind::Classic).subscribe(exclusive(5)), refused(5));
}

fn single_active(kind: Kind) -> Driver {
    Driver::new(kind, &[("x-single-active-consumer", AMQPValue::Boolean(true))])
}

fn two_consumers(kind: Kind, second_priority: i64) -> Driver {
    let mut driver = single_active(kind);
    driver.consume(1, 3);
    driver.subscribe(Subscription { priority: second_priority, ..subscription(2, 3) });
    driver.publish(1..=8);
    driver
}

#[test]
fn second_consumer_gets_the_messages_of_a_single_active_one_that_dies() {
    for kind in BOTH {
        let mut driver = two_consumers(kind, 0);
        assert_eq!([driver.received(1), driver.received(2)], ["1 2 3", ""]);
        driver.close(1);
        assert_eq!(driver.received(2), "1r 2r 3r");
    }
}

#[test]
fn second_consumer_starts_while_a_cancelled_single_active_one_still_holds_messages() {
    for kind in BOTH {
        let mut driver = two_consumers(kind, 0);
        driver.cancel(1);
        assert_eq!([driver.received(2), describe(&driver.queue.checked_out(channel(1), 1))], ["4 5 6", "1 2 3"]);
    }
}

#[test]
fn higher_priority_takes_over_from_an_idle_single_active_consumer_only_in_a_quorum_queue() {
    for (kind, expected) in [(Kind::Classic, ["1 2 3", ""]), (Kind::Quorum, ["", "1 2 3"])] {
        let driver = two_consumers(kind, 5);
        assert_eq!([driver.received(1), driver.received(2)], expected);
    }
}

#[test]
fn higher_priority_waits_until_the_single_active_consumer_has_settled() {
    let mut driver = two_consumers(Kind::Quorum, 0);
    driver.subscribe(Subscription { priority: 5, ..subscription(3, 2) });
    driver.settle(1, &[1, 2], Ack);
    assert_eq!([driver.received(1), driver.received(3)], ["1 2 3", ""]);
    driver.settle(1, &[3], Ack);
    assert_eq!(driver.received(3), "4 5");
}

#[test]
fn quorum_queue_with_a_single_active_consumer_refuses_get() {
    let replies = single_active(Kind::Quorum).apply(Command::Get { channel: channel(1), consumer: 1, auto_ack: true });
    assert_eq!(replies, [Reply::Refused { consumer: 1, refusal: Refusal::SingleActiveConsumer }]);
}

#[test]
fn priorities_are_strict_in_a_classic_queue_and_two_to_one_in_a_quorum_queue() {
    for (declaration, version, expected) in [
        (declaration(Kind::Classic, &[("x-max-priority", int(9))]), Version::V4_2, "8 7 6 5 1 2 3 4"),
        (declaration(Kind::Classic, &[("x-max-priority", int(6))]), Version::V4_2, "6 7 8 5 1 2 3 4"),
        (declaration(Kind::Classic, &[]), Version::V4_2, "1 2 3 4 5 6 7 8"),
        (declaration(Kind::Quorum, &[]), Version::V4_2, "5 6 1 7 8 2 3 4"),
        (declaration(Kind::Quorum, &[]), Version::V3_10, "1 2 3 4 5 6 7 8"),
    ] {
        let mut driver = Driver::declare(&declaration, version);
        for (number, priority) in (1..).zip([1, 1, 1, 1, 5, 6, 7, 8]) {
            driver.send(message_with(number, Properties { priority: Some(priority), ..Properties::default() }));
        }
        assert_eq!(driver.drain(), expected);
    }
}

/// Linear work for each command would take minutes here.
#[test]
fn queue_with_100_000_messages_requeues_them_one_by_one() {
    for kind in BOTH {
        let (mut queue, message) = (Driver::new(kind, &[]).queue, message(1));
        let channel = channel(1);
        for _ in 0..100_000 {
            queue.apply(START, Command::Enqueue { publisher: None, message: message.clone() });
        }
        for consumer in 1..=20_000 {
            queue.apply(START, Command::Get { channel, consumer, auto_ack: false });
        }
        for consumer in 1..=20_000 {
            queue.apply(START, Command::Settle { channel, consumer, sequences: vec![1], outcome: Requeue });
        }
        assert_eq!(queue.counts(), Counts { ready: 100_000, ..Counts::default() });
    }
}
