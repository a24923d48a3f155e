//! Dead letters: headers, cycles and the at-least-once mode.

use amqp::v091::{AMQPValue, Properties};
use odradek_rabbitmq_queue::{Command, Declaration, Effect, Kind, Message, QueueName, Version};
use trace::Settlement::Reject;

use crate::support::*;

/// Enqueues a message in a new queue, rejects it unless it has expired after a second, and returns the dead letter.
fn pass_through(kind: Kind, name: &str, arguments: Arguments<'_>, message: Message, version: Version) -> Message {
    let declaration = Declaration { name: QueueName::new("/", name), ..declaration(kind, arguments) };
    let mut driver = Driver::declare(&declaration, version);
    driver.send(message);
    driver.wait(1000);
    driver.get(1, false);
    driver.settle(1, &[1], Reject);
    driver.dead_letters().remove(0)
}

fn death(count: i64, reason: &str, queue: &str, exchange: &str, keys: &[&str], more: Arguments<'_>) -> AMQPValue {
    let fields = [
        ("count", AMQPValue::LongLongInt(count)),
        ("reason", text(reason)),
        ("queue", text(queue)),
        ("exchange", text(exchange)),
        ("routing-keys", texts(keys)),
        ("time", AMQPValue::Timestamp(START / 1000 + u64::from(reason == "rejected"))),
    ];
    AMQPValue::FieldTable(table(&[&fields, more].concat()))
}

fn array(values: &[AMQPValue]) -> AMQPValue {
    AMQPValue::FieldArray(values.to_vec().into())
}

#[test]
fn dead_letter_has_death_headers_and_no_expiration() {
    for kind in BOTH {
        let arguments = [dlx(), ("x-dead-letter-routing-key", text("dead"))];
        let letter = pass_through(kind, "Q", &arguments, expiring(1, "200"), Version::V4_2);
        let headers = table(&[
            ("x-death", array(&[death(1, "expired", "Q", "", &["Q"], &[("original-expiration", text("200"))])])),
            ("x-first-death-exchange", text("")),
            ("x-first-death-queue", text("Q")),
            ("x-first-death-reason", text("expired")),
            ("x-last-death-exchange", text("")),
            ("x-last-death-queue", text("Q")),
            ("x-last-death-reason", text("expired")),
        ]);
        assert_eq!(letter.properties(), Properties { headers: Some(headers), ..Properties::default() });
        assert_eq!((letter.exchange(), letter.routing_key(), letter.expiration()), ("dlx", "dead", None));
        assert_eq!(letter.id(), message(1).id());
    }
}

#[test]
fn queue_that_expires_into_itself_is_a_cycle() {
    for kind in BOTH {
        let letter = pass_through(kind, "Q", &[dlx()], expiring(1, "200"), Version::V4_2);
        assert!(letter.is_cycle("Q") && !letter.is_cycle("other"));
    }
}

#[test]
fn retry_loop_of_reject_and_expiry_goes_on_and_both_counts_rise() {
    for kind in BOTH {
        let mut letter = message(1);
        for _ in 0..3 {
            letter = pass_through(kind, "work", &[dlx()], letter, Version::V4_2);
            assert!(!letter.is_cycle("wait"));
            letter = pass_through(kind, "wait", &[dlx(), ("x-message-ttl", int(100))], letter, Version::V4_2);
            assert!(!letter.is_cycle("work"));
        }
        let deaths = [death(3, "expired", "wait", "dlx", &["Q"], &[]), death(3, "rejected", "work", "", &["Q"], &[])];
        assert_eq!(header(&letter, "x-death"), Some(array(&deaths)));
        assert_eq!(header(&letter, "x-first-death-queue"), Some(text("work")));
        assert_eq!(header(&letter, "x-last-death-queue"), Some(text("wait")));
    }
}

#[test]
fn republished_x_death_is_counted_on_only_in_3_10() {
    for (version, count) in [(Version::V3_10, 2), (Version::V4_2, 1)] {
        let first = pass_through(Kind::Classic, "Q", &[dlx()], message(1), version);
        let second = pass_through(Kind::Classic, "Q", &[dlx()], message_with(1, first.properties()), version);
        assert_eq!(header(&second, "x-death"), Some(array(&[death(count, "rejected", "Q", "", &["Q"], &[])])));
        assert_eq!(header(&second, "x-last-death-queue").is_some(), version == Version::V4_2);
    }
}

#[test]
fn bcc_routes_a_message_but_appears_in_no_header() {
    let headers = Some(table(&[("CC", texts(&["cc"])), ("BCC", texts(&["bcc"]))]));
    let message = message_with(1, Properties { headers, ..Properties::default() });
    assert_eq!(message.properties().headers, Some(table(&[("CC", texts(&["cc"]))])));
    let letter = pass_through(Kind::Classic, "Q", &[dlx()], message, Version::V4_2);
    assert_eq!(letter.routing_keys(), ["Q", "cc", "bcc"]);
    assert_eq!(header(&letter, "x-death"), Some(array(&[death(1, "rejected", "Q", "", &["Q", "cc"], &[])])));
}

fn reject_four(overflow: &str) -> Driver {
    let strategy = ("x-dead-letter-strategy", text("at-least-once"));
    let mut driver =
        Driver::new(Kind::Quorum, &[dlx(), strategy, ("x-overflow", text(overflow)), ("x-max-length", int(3))]);
    driver.consume(1, 0);
    driver.publish(1..=4);
    driver.settle(1, &[1, 2, 3, 4], Reject);
    driver
}

#[test]
fn held_dead_letters_count_towards_max_length_until_they_are_released() {
    let mut driver = reject_four("reject-publish");
    driver.publish(5..=9);
    assert_eq!((driver.queue.counts().ready, driver.queue.counts().dead_letters, driver.nacked), (0, 4, 5));
    driver.apply(Command::ReleaseDeadLetters { entries: vec![1, 2, 2, 77] });
    driver.publish(10..=10);
    assert_eq!((driver.queue.counts().dead_letters, driver.nacked), (2, 5));
}

#[test]
fn new_leader_sends_held_dead_letters_again() {
    let driver = reject_four("reject-publish");
    let is_held = |effect: &&Effect| matches!(effect, Effect::DeadLetter { held: Some(_), .. });
    let first: Vec<_> = driver.effects.iter().filter(is_held).collect();
    assert_eq!(first.len(), 4);
    assert_eq!(driver.queue.leader_effects().iter().filter(is_held).collect::<Vec<_>>(), first);
}

#[test]
fn at_least_once_with_drop_head_falls_back_to_at_most_once() {
    let driver = reject_four("drop-head");
    assert_eq!((driver.dead().as_str(), driver.queue.counts().dead_letters), ("1 2 3 4", 0));
}
