use super::*;
use crate::observer::stomp::Stomp;

/// A frame from its command, its headers and its body, which `|` separates.
fn frame(text: &str) -> Bytes {
    let (head, body) = text.split_once('|').unwrap_or((text, ""));
    format!("{}\n\n{body}\0", head.replace(' ', "\n")).into()
}

fn connected(version: &str) -> Observed {
    let mut connection = Observed::new(|| Box::new(Stomp::new()), Rc::default());
    connection.send(frame(&format!("CONNECT accept-version:{version}"))).receive(frame("CONNECTED session:s"));
    connection
}

/// A connection that has got `one` from a producer of AMQP, and `two` from one of STOMP.
fn holding(version: &str, headers: &str) -> Observed {
    let mut connection = connected(version);
    connection.send(frame(&format!("SUBSCRIBE id:0 destination:/queue/orders {headers}")));
    connection.receive(frame(r"MESSAGE subscription:0 destination:/queue/orders ack:a message-id:ID\cone|x"));
    connection
        .receive(frame(r"MESSAGE subscription:0 destination:/queue/orders ack:b message-id:ID\cb\c1\c-1\c1\c1|two"));
    connection
}

#[test]
fn a_send_is_confirmed_only_by_a_receipt() {
    let mut connection = connected("1.2");
    connection
        .send(frame("SEND destination:/queue/mail|one"))
        .send(frame("SEND destination:/topic/news receipt:r|two"));
    let observed = connection.receive(frame("RECEIPT receipt-id:r")).take();
    assert_eq!(observed, ["published one to /mail", "unconfirmed one", "published two to news/", "confirmed two"]);
    let steps = ["SEND to mail (without confirms)", "SEND to topic://news", "response to SEND to topic://news [1]"];
    assert_eq!(connection.describe_steps(), steps);
}

#[test]
fn the_mode_of_a_subscription_decides_what_is_acknowledged() {
    let settled = |version, mode, ack| holding(version, mode).send(frame(ack)).take()[3..].to_vec();
    assert_eq!(settled("1.2", "ack:client", "ACK id:b"), ["ack one", "ack two"]);
    assert_eq!(settled("1.2", "ack:client-individual", "ACK id:b"), ["ack two"]);
    assert_eq!(settled("1.2", "ack:client", "NACK id:b"), ["reject two"]);
    assert_eq!(settled("1.0,1.1", "ack:client", r"ACK subscription:0 message-id:ID\cone"), ["ack one"]);
    let automatic =
        ["subscribed to orders", "received one from orders", "ack one", "received two from orders", "ack two"];
    assert_eq!(holding("1.2", "ack:auto").take(), automatic);
}

#[test]
fn a_transaction_takes_effect_at_its_commit_and_not_after_an_abort() {
    let ended = |end| {
        let mut connection = holding("1.2", "ack:client");
        connection
            .send(frame("SEND destination:mail transaction:t|three"))
            .send(frame("ACK id:a transaction:t"))
            .take();
        connection.send(frame(end)).receive(frame("RECEIPT receipt-id:r")).take()
    };
    assert_eq!(ended("COMMIT transaction:t receipt:r"), ["published three to /mail", "ack one", "confirmed three"]);
    assert_eq!(ended("COMMIT transaction:t"), ["published three to /mail", "ack one", "unconfirmed three"]);
    assert_eq!(ended("ABORT transaction:t receipt:r"), [""; 0]);
}

#[test]
fn a_browser_consumes_nothing() {
    assert_eq!(holding("1.2", "browser:true").close().take(), [""; 0]);
}

#[test]
fn a_subscription_is_named_after_its_client_and_a_list_after_its_queues() {
    let mut connection = connected("1.2");
    connection
        .send(frame("SUBSCRIBE id:0 destination:/topic/news"))
        .send(frame("SUBSCRIBE id:1 destination:/queue/a,/queue/b"));
    let observed = connection.send(frame("UNSUBSCRIBE id:0")).take();
    assert_eq!(observed, ["subscribed to s:0", "subscribed to a", "subscribed to b", "s:0 closed"]);
}

#[test]
fn damaged_frames_never_panic_and_the_next_message_is_read() {
    let frames = ["SUBSCRIBE id:0 destination:/queue/a", "MESSAGE subscription:0 destination:a ack:a|x", "ACK id:a"];
    let mut connection = holding("1.2", "ack:client");
    let observed = connection.damage(&frames.map(frame)).send(frame("SEND destination:mail|one")).take();
    assert_eq!(observed.last().unwrap(), "unconfirmed one");
}

#[test]
fn a_delivery_from_a_topic_needs_an_acknowledgement_only_in_a_durable_subscription() {
    let observed = |headers| {
        let mut connection = connected("1.2");
        connection.send(frame(&format!("SUBSCRIBE id:0 destination:/topic/news ack:client {headers}"))).take();
        let at_arrival = connection.receive(frame("MESSAGE subscription:0 destination:/topic/news ack:a|one")).take();
        [at_arrival.join(", "), connection.send(frame("ACK id:a")).take().join(", ")]
    };
    assert_eq!(observed("selector:a"), ["received one from s:0, ack one", ""]);
    assert_eq!(observed("activemq.subscriptionName:d"), ["received one from s:d", "ack one"]);
}
