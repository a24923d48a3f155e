//! Consumers that are AMQP 1.0 links.

use odradek_rabbitmq_queue::{Command, Kind, LinkCredit, Message, Modification, Queue, Reply};

use crate::support::*;

fn attached(kind: Kind) -> Driver {
    let mut driver = Driver::new(kind, &[]);
    driver.apply(Command::Attach { subscription: subscription(1, 0) });
    driver
}

fn flow(limit: u64, drain: bool) -> Command {
    Command::Flow { consumer: 1, credit: LinkCredit { request: 7, limit, drain } }
}

#[test]
fn a_repeated_flow_grants_nothing_more_and_a_drain_drops_the_rest() {
    for kind in BOTH {
        let mut driver = attached(kind);
        driver.publish(1..=3);
        assert_eq!(driver.received(1), "");
        driver.apply(flow(2, false));
        assert_eq!(driver.apply(flow(2, false)), [Reply::LinkState { request: 7, last_sequence: 2, available: 1 }]);
        driver.apply(flow(10, true));
        driver.publish(4..=4);
        assert_eq!(driver.received(1), "1 2 3");
    }
}

#[test]
fn a_node_that_is_back_learns_which_credit_its_lost_deliveries_have_used() {
    let mut driver = attached(Kind::Quorum);
    driver.publish(1..=1);
    driver.apply(flow(1, false));
    driver.apply(Command::NodeDown { node: 1 });
    let replies = driver.apply(Command::NodeUp { node: 1 });
    assert_eq!(replies.last(), Some(&Reply::LinkState { request: 0, last_sequence: 1, available: 1 }));
}

#[test]
fn a_snapshot_keeps_credit_sections_annotations_and_failed_deliveries() {
    let mut driver = attached(Kind::Quorum);
    driver.send(message(1).with_sections("sections".into(), 7));
    driver.apply(flow(1, false));
    let annotations = table(&[("x-note", text("later"))]);
    let modification = Modification { delivery_failed: true, undeliverable_here: false, annotations };
    let modify = Command::Modify { channel: channel(1), consumer: 1, sequence: 1, modification };
    driver.apply(Command::decode(modify.encode()).unwrap());
    let mut restored = Driver::of(Queue::decode(driver.queue.encode()).unwrap());
    assert_eq!(restored.queue, driver.queue);
    restored.apply(flow(2, false));
    let message = &restored.deliveries(1)[0].message;
    assert_eq!((message.sections(), message.failed_deliveries()), (Some(&"sections".into()), 1));
    assert_eq!(header(message, "x-note"), Some(text("later")));
}

#[test]
fn a_message_without_a_failed_delivery_has_the_encoding_of_existing_files() {
    let stored = b"\0\0\0\0\0\0\0\x01\0\0\0\x01Q\0\0\0\x01\0\0\0\0\x03\x10\0\x02\0\0\0\x011";
    let mut driver = Driver::new(Kind::Quorum, &[]);
    driver.send(Message::decode(stored[..].into()).unwrap());
    assert_eq!(driver.get(2, true).unwrap().message.encode(), stored[..]);
}
