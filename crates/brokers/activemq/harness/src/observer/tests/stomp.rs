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
            .send(frame("BEGIN transaction:t"))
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

#[test]
fn a_settlement_without_the_headers_of_its_version_settles_nothing() {
    for (version, settlement) in [
        ("1.1", r"ACK message-id:ID\cone"),
        ("1.1", r"NACK message-id:ID\cone"),
        ("1.1", r"ACK id:a subscription:0 message-id:ID\cone"),
        ("1.2", "ACK message-id:a"),
    ] {
        assert_eq!(holding(version, "ack:client").send(frame(settlement)).take()[3..], [""; 0], "{settlement}");
    }
    let mut connection = holding("1.0", "ack:client-individual");
    connection.receive(frame("MESSAGE subscription:0 destination:/queue/orders message-id:three|x")).take();
    assert_eq!(connection.send(frame("NACK message-id:three")).take(), [""; 0]);
    assert_eq!(connection.send(frame("ACK message-id:three")).take().len(), 1);
}

#[test]
fn a_transaction_that_is_not_open_has_no_effect() {
    for before in
        [&[][..], &["BEGIN transaction:t", "COMMIT transaction:t"], &["BEGIN transaction:t", "ABORT transaction:t"]]
    {
        let mut connection = holding("1.2", "ack:client");
        let work = ["SEND destination:mail transaction:t|three", "ACK id:a transaction:t", "COMMIT transaction:t"];
        for text in before.iter().chain(&work) {
            connection.send(frame(text));
        }
        assert_eq!(connection.send(frame("NACK id:a")).take()[3..], ["reject one"]);
    }
}

#[test]
fn an_error_in_response_to_a_settlement_withdraws_it() {
    let mut connection = holding("1.2", "ack:client");
    connection.send(frame("ACK id:a receipt:r")).receive(frame("ERROR receipt-id:r"));
    assert_eq!(connection.send(frame("NACK id:a")).take()[3..], ["ack one", "requeue one", "reject one"]);
}

#[test]
fn responses_with_one_receipt_id_belong_to_its_requests_in_order() {
    for other in ["BEGIN transaction:u", "COMMIT transaction:t", "ABORT transaction:t", "ACK id:a", "UNSUBSCRIBE id:0"]
    {
        let mut connection = holding("1.2", "ack:client");
        connection.send(frame("BEGIN transaction:t")).send(frame(&format!("{other} receipt:r")));
        connection
            .send(frame("SEND destination:mail receipt:r|one"))
            .send(frame("SEND destination:mail receipt:r|two"));
        connection.take();
        let responses = ["RECEIPT receipt-id:r", "ERROR receipt-id:r", "RECEIPT receipt-id:r"];
        let observed = responses.map(|response| connection.receive(frame(response)).take().join(", "));
        assert_eq!(observed, ["", "nacked one", "confirmed two"], "{other}");
    }
}

#[test]
fn in_a_list_of_topics_and_queues_only_a_delivery_from_a_queue_needs_an_acknowledgement() {
    for list in ["/topic/a,/queue/b", "/queue/b,/topic/a", "/topic/a,b,/topic/c"] {
        let mut connection = connected("1.2");
        connection.send(frame(&format!("SUBSCRIBE id:0 destination:{list} ack:client-individual")));
        assert_eq!(connection.take(), ["subscribed to b", "subscribed to s:0"]);
        connection.receive(frame("MESSAGE subscription:0 destination:/queue/b ack:a|one"));
        connection.receive(frame("MESSAGE subscription:0 destination:/topic/a ack:b|two"));
        assert_eq!(connection.take(), ["received one from b", "received two from s:0", "ack two"]);
        assert_eq!(connection.send(frame("ACK id:a")).take(), ["ack one"]);
    }
}

#[test]
fn a_second_settlement_is_a_protocol_error_unless_the_first_may_have_had_no_effect() {
    let has_error = |mode, frames: &[&str]| {
        let mut connection = holding("1.2", mode);
        for text in frames {
            if text.starts_with("RECEIPT") {
                connection.receive(frame(text))
            } else {
                connection.send(frame(text))
            };
        }
        connection.steps.iter().any(|step| step.protocol_error.is_some())
    };
    let individual = "ack:client-individual";
    assert!(has_error(individual, &["ACK id:a", "ACK id:a"]));
    assert!(has_error(individual, &["ACK id:a receipt:r", "RECEIPT receipt-id:r", "NACK id:a"]));
    assert!(!has_error(individual, &["ACK id:a receipt:r", "ACK id:a"]));
    assert!(!has_error(
        individual,
        &["BEGIN transaction:t", "ACK id:a transaction:t", "ABORT transaction:t", "ACK id:a"]
    ));
    assert!(!has_error(individual, &["ACK id:old", "ACK id:old"]));
    assert!(!has_error("ack:client", &["ACK id:b", "ACK id:a"]));
    assert!(!has_error("ack:auto", &["ACK id:a"]));
}
