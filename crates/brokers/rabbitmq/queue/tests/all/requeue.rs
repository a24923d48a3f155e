//! The order of requeued messages, and the delivery limit.

use amqp::v091::{AMQPValue, Properties};
use odradek_rabbitmq_queue::{Kind, Version};
use trace::Settlement::Requeue;

use crate::support::*;

/// The queue's order after a consumer that holds 1 to 4 of 8 messages nacks 2 and 1, nacks up to 3, recovers, or closes.
fn orders(kind: Kind, arguments: Arguments<'_>, version: Version) -> [String; 4] {
    let nacks: [&[&[u64]]; 4] = [&[&[2], &[1]], &[&[1, 2, 3]], &[&[1, 2, 3, 4]], &[]];
    nacks.map(|nacks| {
        let mut driver = Driver::declare(&declaration(kind, arguments), version);
        driver.publish(1..=8);
        driver.consume(1, 4);
        driver.cancel(1);
        nacks.iter().for_each(|sequences| driver.settle(1, sequences, Requeue));
        if nacks.is_empty() {
            driver.close(1);
        }
        driver.drain()
    })
}

const ALL_IN_FRONT: &str = "1r 2r 3r 4r 5 6 7 8";
const TO_THE_END: [&str; 4] = ["5 6 7 8 2r 1r", "5 6 7 8 1r 2r 3r", "5 6 7 8 1r 2r 3r 4r", ALL_IN_FRONT];

#[test]
fn classic_queue_requeues_to_the_original_position() {
    let expected = ["1r 2r 5 6 7 8", "1r 2r 3r 5 6 7 8", ALL_IN_FRONT, ALL_IN_FRONT];
    assert_eq!(orders(Kind::Classic, &[], Version::V4_2), expected);
}

#[test]
fn quorum_queue_requeues_to_the_front_in_the_order_of_the_nacks() {
    let expected = ["2r 1r 5 6 7 8", "1r 2r 3r 5 6 7 8", ALL_IN_FRONT, ALL_IN_FRONT];
    assert_eq!(orders(Kind::Quorum, &[], Version::V4_2), expected);
}

#[test]
fn quorum_queue_without_a_delivery_limit_requeues_nacks_to_the_end() {
    assert_eq!(orders(Kind::Quorum, &[("x-delivery-limit", int(-1))], Version::V4_2), TO_THE_END);
    assert_eq!(orders(Kind::Quorum, &[], Version::V3_10), TO_THE_END);
}

/// The number of deliveries of one message that is always given back, up to 40.
fn count_deliveries(driver: &mut Driver, by_closing: bool) -> usize {
    driver.publish(1..=1);
    let redeliver = || {
        driver.get(1, false)?;
        if by_closing {
            driver.close(1)
        } else {
            driver.settle(1, &[1], Requeue)
        }
        Some(())
    };
    std::iter::from_fn(redeliver).take(40).count()
}

#[test]
fn quorum_queue_delivers_limit_plus_one_times_and_then_dead_letters() {
    for by_closing in [false, true] {
        assert_eq!(count_deliveries(&mut Driver::new(Kind::Quorum, &[]), by_closing), 21);
        let mut driver = Driver::new(Kind::Quorum, &[("x-delivery-limit", int(2)), dlx()]);
        assert_eq!(count_deliveries(&mut driver, by_closing), 3);
        assert_eq!(header(&driver.dead_letters()[0], "x-first-death-reason"), Some(text("delivery_limit")));
    }
}

#[test]
fn queues_without_a_delivery_limit_still_deliver_the_fortieth_time() {
    let old = Driver::declare(&declaration(Kind::Quorum, &[]), Version::V3_10);
    for mut driver in
        [Driver::new(Kind::Classic, &[]), Driver::new(Kind::Quorum, &[("x-delivery-limit", int(-1))]), old]
    {
        assert_eq!(count_deliveries(&mut driver, false), 40);
    }
}

#[test]
fn delivery_count_header_appears_on_a_quorum_queues_second_delivery() {
    for (kind, second) in [(Kind::Classic, None), (Kind::Quorum, Some(AMQPValue::LongLongInt(1)))] {
        let mut driver = Driver::new(kind, &[]);
        driver.publish(1..=1);
        driver.consume(1, 1);
        driver.settle(1, &[1], Requeue);
        let deliveries = driver.deliveries(1);
        assert_eq!(&deliveries[0].content(), message(1).content());
        let headers = Properties::decode(&deliveries[1].content().properties).unwrap().headers;
        assert_eq!(headers, second.map(|count| table(&[("x-delivery-count", count)])));
    }
}

#[test]
fn consumer_that_goes_away_21_times_takes_its_whole_prefetch_with_it() {
    let mut driver = Driver::new(Kind::Quorum, &[]);
    driver.publish(1..=12);
    for consumer in 1..=21 {
        driver.consume(consumer, 10);
        driver.close(consumer);
    }
    assert_eq!((driver.drain(), driver.dead()), ("11 12".into(), String::new()));
}
