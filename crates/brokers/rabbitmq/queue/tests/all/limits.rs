//! Time to live, length limits, and queues that delete themselves.

use odradek_rabbitmq_queue::{Command, Declaration, Kind, Publisher, Reply, Version};
use trace::Settlement::Requeue;

use crate::support::*;

#[test]
fn message_is_dead_lettered_when_the_queues_ttl_ends() {
    for kind in BOTH {
        let mut driver = Driver::new(kind, &[dlx(), ("x-message-ttl", int(1000))]);
        driver.send(expiring(1, "5000"));
        driver.wait(999);
        assert_eq!(driver.dead(), "");
        driver.wait(1);
        assert_eq!(driver.dead(), "1");
    }
}

#[test]
fn messages_expire_only_at_the_head() {
    for kind in BOTH {
        let mut driver = Driver::new(kind, &[dlx()]);
        driver.send(expiring(1, "60000"));
        driver.send(expiring(2, "200"));
        driver.wait(1000);
        assert_eq!((driver.queue.counts().ready, driver.dead().as_str()), (2, ""));
        assert_eq!((driver.drain(), driver.dead()), ("1".into(), "2".into()));
    }
}

#[test]
fn unacked_message_expires_only_when_it_is_given_back() {
    for kind in BOTH {
        let mut driver = Driver::new(kind, &[dlx(), ("x-message-ttl", int(500))]);
        driver.consume(1, 1);
        driver.publish(1..=1);
        driver.wait(1000);
        assert_eq!(driver.dead(), "");
        driver.settle(1, &[1], Requeue);
        assert_eq!((driver.received(1), driver.dead()), ("1".into(), "1".into()));
    }
}

#[test]
fn ttl_zero_delivers_only_to_a_ready_consumer() {
    for kind in BOTH {
        let mut driver = Driver::new(kind, &[("x-message-ttl", int(0))]);
        driver.publish(1..=1);
        driver.wait(1);
        driver.consume(1, 0);
        driver.publish(2..=2);
        assert_eq!(driver.received(1), "2");
    }
}

#[test]
fn x_expires_deletes_without_dead_letters_and_a_quorum_queue_only_at_its_tick() {
    for kind in BOTH {
        let mut driver = Driver::new(kind, &[dlx(), ("x-expires", int(1000))]);
        driver.publish(1..=1);
        driver.wait(2500);
        assert_eq!(driver.is_deleted(), kind == Kind::Classic);
        driver.wait(4500);
        assert_eq!((driver.is_deleted(), driver.dead().as_str()), (true, ""));
    }
}

#[test]
fn consumer_get_and_declare_postpone_x_expires() {
    let mut driver = Driver::new(Kind::Classic, &[("x-expires", int(1000))]);
    driver.consume(1, 0);
    driver.wait(5000);
    driver.cancel(1);
    driver.wait(999);
    driver.get(2, true);
    driver.wait(999);
    driver.apply(Command::Declare { channel: PUBLISHER });
    driver.wait(999);
    assert!(!driver.is_deleted());
    driver.wait(1);
    assert!(driver.is_deleted());
}

#[test]
fn auto_delete_queue_goes_with_its_last_consumer_but_not_after_a_get() {
    let mut driver =
        Driver::declare(&Declaration { auto_delete: true, ..declaration(Kind::Classic, &[]) }, Version::V4_2);
    driver.publish(1..=1);
    driver.get(3, false);
    driver.close(3);
    driver.consume(1, 0);
    driver.consume(2, 0);
    driver.cancel(1);
    assert!(!driver.is_deleted());
    driver.close(2);
    assert!(driver.is_deleted());
}

fn limited(kind: Kind, overflow: &str) -> Driver {
    Driver::new(kind, &[dlx(), ("x-max-length", int(5)), ("x-overflow", text(overflow))])
}

#[test]
fn max_length_holds_nacks_and_dead_letters_according_to_the_overflow_mode() {
    for (kind, overflow, holds, nacked, dead) in [
        (Kind::Classic, "drop-head", "6 7 8 9 10", 0, "1 2 3 4 5"),
        (Kind::Quorum, "drop-head", "6 7 8 9 10", 0, "1 2 3 4 5"),
        (Kind::Classic, "reject-publish", "1 2 3 4 5", 5, ""),
        (Kind::Quorum, "reject-publish", "1 2 3 4 5 6", 4, ""),
        (Kind::Classic, "reject-publish-dlx", "1 2 3 4 5", 5, "6 7 8 9 10"),
        (Kind::Quorum, "reject-publish-dlx", "6 7 8 9 10", 0, "1 2 3 4 5"),
    ] {
        let mut driver = limited(kind, overflow);
        driver.publish(1..=10);
        assert_eq!(
            (driver.drain().as_str(), driver.nacked, driver.dead().as_str()),
            (holds, nacked, dead),
            "{kind:?} {overflow}"
        );
    }
}

#[test]
fn burst_that_is_under_way_overshoots_only_a_quorum_queues_limit() {
    for (kind, holds) in [(Kind::Classic, 5), (Kind::Quorum, 36)] {
        let mut driver = limited(kind, "reject-publish");
        (1..=36).for_each(|number| drop(driver.enqueue(number.into(), message(number))));
        assert_eq!(driver.queue.counts().ready, holds);
    }
}

#[test]
fn dead_letter_without_a_publisher_is_dropped_only_by_a_full_classic_queue() {
    for (kind, holds) in [(Kind::Classic, 5), (Kind::Quorum, 10)] {
        let mut driver = limited(kind, "reject-publish");
        (1..=10).for_each(|number| drop(driver.apply(Command::Enqueue { publisher: None, message: message(number) })));
        assert_eq!(driver.queue.counts().ready, holds);
    }
}

#[test]
fn full_quorum_queue_admits_publishers_again_at_80_percent() {
    let mut driver = limited(Kind::Quorum, "reject-publish");
    driver.publish(1..=6);
    driver.get(1, true);
    driver.publish(7..=7);
    driver.get(1, true);
    driver.publish(8..=8);
    assert_eq!(driver.drain(), "3 4 5 6 8");
}

#[test]
fn full_quorum_queue_nacks_a_new_channels_message_also_when_it_is_resent() {
    let mut driver = limited(Kind::Quorum, "reject-publish");
    driver.publish(1..=6);
    let enqueue =
        Command::Enqueue { publisher: Some(Publisher { channel: channel(1), sequence: 1 }), message: message(7) };
    assert_eq!(driver.apply(enqueue.clone()), [Reply::Nack { sequence: 1 }, Reply::Full { full: true }]);
    assert_eq!(driver.drain(), "1 2 3 4 5 6");
    assert_eq!(driver.apply(enqueue), [Reply::Nack { sequence: 1 }]);
}

#[test]
fn unacked_messages_do_not_count_towards_max_length() {
    for kind in BOTH {
        let mut driver = limited(kind, "drop-head");
        driver.consume(1, 5);
        driver.publish(1..=10);
        assert_eq!(driver.dead(), "");
        driver.close(1);
        assert_eq!(driver.dead(), "1 2 3 4 5");
    }
}

#[test]
fn max_length_bytes_counts_the_bodies() {
    for kind in BOTH {
        let mut driver = Driver::new(kind, &[("x-max-length-bytes", int(5))]);
        driver.publish(7..=11);
        assert_eq!(driver.drain(), "9 10 11");
    }
}

#[test]
fn new_policy_applies_its_limit_to_waiting_messages() {
    for kind in BOTH {
        let mut driver = Driver::new(kind, &[]);
        driver.publish(1..=5);
        let config = declaration(kind, &[]).config(&table(&[("max-length", int(2))]), Version::V4_2);
        driver.apply(Command::Configure { config: Box::new(config) });
        assert_eq!(driver.drain(), "4 5");
    }
}

#[test]
fn purge_removes_ready_messages_only_and_makes_no_dead_letters() {
    for kind in BOTH {
        let mut driver = Driver::new(kind, &[dlx()]);
        driver.consume(1, 2);
        driver.publish(1..=5);
        assert_eq!(driver.apply(Command::Purge { channel: PUBLISHER }), [Reply::PurgeOk { count: 3 }]);
        driver.close(1);
        assert_eq!((driver.drain().as_str(), driver.dead().as_str(), driver.queue.memory_bytes()), ("1r 2r", "", 0));
    }
}
