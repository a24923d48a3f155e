//! Handshakes, addresses, credit and outcomes.

use amqp_client::v10::{Attach, ReceiverSettleMode, Role, SenderSettleMode, attach_request};
use odradek_rabbitmq_broker::Version;
use rabbitmq_client::AMQPValue;

use super::*;
use crate::support::{Setup, call, classic, delete, numbers, on_one_node, quorum, text, with};

#[test]
fn the_handshake_has_rabbitmqs_limits_and_checks_the_password_and_the_virtual_host() {
    on_one_node(async |cluster| {
        let peer = open(cluster, 1).await.peer_open();
        assert_eq!((peer.max_frame_size.0, peer.channel_max.0, peer.idle_time_out), (131_072, 63, Some(30_000)));
        let login =
            |password: &str| Config { credentials: Some(("guest".into(), password.into())), ..Config::default() };
        assert!(try_open(cluster, 1, Config { hostname: Some("vhost:/".into()), ..login("guest") }).await.is_ok());
        assert_eq!(try_open(cluster, 1, login("wrong")).await.err().unwrap().to_string(), "the login was refused");
        cluster.sleep(5.0).await;
        assert_eq!(cluster.events(|kind| kind.name() == "AmqpError").len(), 1);
        let error =
            match try_open(cluster, 1, Config { hostname: Some("vhost:missing".into()), ..Config::default() }).await {
                Ok(connection) => connection.closed().await,
                Err(error) => error,
            };
        assert_eq!(error.condition().unwrap(), "amqp:unauthorized-access");
    });
}

#[test]
fn version_3_refuses_the_protocol_header() {
    Setup { nodes: 1, version: Version::V3_10, ..Setup::default() }.run(async |cluster| {
        assert!(try_open(cluster, 1, Config::default()).await.is_err());
    });
}

#[test]
fn a_refused_attach_costs_only_its_link_and_is_recorded() {
    on_one_node(async |cluster| {
        let connection = open(cluster, 1).await;
        let from = |source| attach_request("in", Role::Receiver, Some(source), None);
        let to = |address| attach_request("out", Role::Sender, None, Some(target(address)));
        let cases = [
            (to("/queues/missing"), "not-found", "no queue 'missing' in vhost '/'"),
            (to("/exchanges/missing/k"), "not-found", "no exchange 'missing' in vhost '/'"),
            (to("/queues/%zz"), "invalid-field", "bad_address_string"),
            (to(&"q".repeat(256)), "invalid-field", "at most 255 bytes"),
            (to("/management"), "not-implemented", "management links"),
            (from(source("/queues/missing")), "not-found", "no queue 'missing' in vhost '/'"),
            (
                from(source("/exchanges/amq.direct/k")),
                "invalid-field",
                "{unknown_destination,\"/exchanges/amq.direct/k\"}",
            ),
            (from(Source { dynamic: true, ..Source::default() }), "not-implemented", "Dynamic source"),
            (Attach { rcv_settle_mode: ReceiverSettleMode::Second, ..from(source("q")) }, "not-implemented", "second"),
        ];
        for (attach, condition, description) in cases.clone() {
            let error = match attach.role {
                Role::Sender => connection.attach_sender(attach, ROOT).await.err().unwrap(),
                Role::Receiver => connection.attach_receiver(attach, ROOT).await.err().unwrap(),
            };
            assert_eq!(error.condition().unwrap(), format!("amqp:{condition}"));
            assert!(error.is_link_error() && error.to_string().contains(description), "{error}");
        }
        let recorded = cluster.events(|kind| kind.name() == "AmqpError");
        assert_eq!(recorded.iter().filter(|event| event.node == trace::broker_name(1)).count(), cases.len());
        assert_eq!(cluster.events(|kind| format!("{kind:?}").contains("declare the queue first")).len(), 1);
    });
}

#[test]
fn a_message_is_accepted_if_stored_released_if_unroutable_and_rejected_if_refused() {
    on_one_node(async |cluster| {
        let limit = [("x-max-length", AMQPValue::LongInt(1)), ("x-overflow", text("reject-publish"))];
        cluster.declare(1, "one place", with(classic(), limit)).await;
        let full = sender(cluster, 1, "/queues/one%20place").await;
        assert_eq!(
            [send(cluster, &full, numbered(1)).await, send(cluster, &full, numbered(2)).await],
            ["accepted", "rejected"]
        );
        assert_eq!(
            send(cluster, &sender(cluster, 1, "/exchanges/amq.direct/unbound").await, numbered(3)).await,
            "released"
        );
        assert_accepted(cluster, &sender(cluster, 1, "bare").await, 4..=4).await;
        let anonymous = open(cluster, 1).await.sender("out", Target::default(), ROOT).await.unwrap();
        for (to, outcome) in [("/queues/bare", "accepted"), ("/queues/missing", "released"), ("bare", "rejected")] {
            let mut message = numbered(5);
            message.properties.to = Some(to.into());
            assert_eq!(send(cluster, &anonymous, message).await, outcome);
        }
        assert_eq!(cluster.drain(1, "bare").await, [4, 5]);
    });
}

#[test]
fn a_queue_delivers_as_much_as_the_credit_allows_and_a_drain_gives_back_the_rest() {
    for arguments in [classic, quorum] {
        on_one_node(async move |cluster| {
            cluster.declare(1, "q", arguments()).await;
            let (sender, receiver) = (sender(cluster, 1, "/queues/q").await, receiver(cluster, 1, "/queues/q").await);
            assert_accepted(cluster, &sender, 1..=400).await;
            receiver.set_credit(ROOT, 1);
            assert_eq!(number_of(&take(cluster, &receiver).await), 1);
            cluster.sleep(1.0).await;
            assert_eq!(cluster.events(|kind| kind.name() == "MessageAssigned").len(), 1);
            assert_eq!(numbers_of(&drain(cluster, &receiver, 1000).await), numbers(2..=400));
            assert_accepted(cluster, &sender, 401..=401).await;
            assert_eq!(cluster.drain(1, "q").await, [401]);
        });
    }
}

#[test]
fn a_presettled_delivery_does_not_come_again() {
    for arguments in [classic, quorum] {
        on_one_node(async move |cluster| {
            cluster.declare(1, "q", arguments()).await;
            let connection = open(cluster, 1).await;
            let sender = connection.presettled_sender("out", target("/queues/q"), ROOT).await.unwrap();
            sender.send(ROOT, &Message::new(numbered(1))).await.unwrap();
            let attach = attach_request("in", Role::Receiver, Some(source("/queues/q")), None);
            let attach = Attach { snd_settle_mode: SenderSettleMode::Settled, ..attach };
            let receiver = connection.attach_receiver(attach, ROOT).await.unwrap();
            receiver.set_credit(ROOT, 1);
            assert!(take(cluster, &receiver).await.is_settled);
            receiver.close(ROOT).await.unwrap();
            assert_eq!(cluster.drain(1, "q").await, [0; 0]);
        });
    }
}

/// Gives one message the same outcome up to 30 times. Returns the number of deliveries, the last one's delivery-count,
/// and that of the dead letter.
async fn repeat_outcome(cluster: &Cluster, outcome: &str) -> (u32, u32, Option<u32>) {
    assert_accepted(cluster, &sender(cluster, 1, "/queues/q").await, 1..=1).await;
    let (mut link, mut deliveries, mut count) = (receiver(cluster, 1, "/queues/q").await, 0, 0);
    while deliveries < 30
        && let Some(delivery) = drain(cluster, &link, 1).await.pop()
    {
        assert_eq!(delivery.message.header().first_acquirer, deliveries == 0);
        (deliveries, count) = (deliveries + 1, delivery.message.header().delivery_count);
        match outcome {
            "released" => link.release(ROOT, delivery.id),
            "rejected" => link.reject(ROOT, delivery.id, None),
            "failed" | "undeliverable" => link.modify(ROOT, delivery.id, true, outcome == "undeliverable"),
            _ => {
                link.close(ROOT).await.unwrap();
                link = receiver(cluster, 1, "/queues/q").await;
            }
        }
    }
    let dead = drain(cluster, &receiver(cluster, 1, "/queues/dead").await, 1).await.pop();
    assert!(dead.iter().all(|it| annotation(it, "x-opt-deaths").is_some() && !it.message.header().first_acquirer));
    (deliveries, count, dead.map(|it| it.message.header().delivery_count))
}

#[test]
fn each_outcome_has_rabbitmqs_effect_on_the_delivery_count_and_on_dead_letters() {
    for (outcome, of_quorum, of_classic) in [
        ("released", (21, 0, Some(0)), (30, 0, None)),
        ("failed", (21, 20, Some(21)), (30, 0, None)),
        ("undeliverable", (1, 0, Some(1)), (1, 0, Some(0))),
        ("rejected", (1, 0, Some(1)), (1, 0, Some(0))),
        ("closed", (21, 20, Some(21)), (30, 0, None)),
    ] {
        for (arguments, expected) in [(quorum(), of_quorum), (classic(), of_classic)] {
            on_one_node(async move |cluster| {
                let dead_letters = [("x-dead-letter-exchange", text("")), ("x-dead-letter-routing-key", text("dead"))];
                cluster.declare(1, "q", with(arguments, dead_letters)).await;
                cluster.declare(1, "dead", classic()).await;
                assert_eq!(repeat_outcome(cluster, outcome).await, expected, "{outcome}");
            });
        }
    }
}

#[test]
fn deleting_a_queue_detaches_its_links() {
    for arguments in [classic, quorum] {
        on_one_node(async move |cluster| {
            cluster.declare(1, "q", arguments()).await;
            let (sender, receiver) = (sender(cluster, 1, "/queues/q").await, receiver(cluster, 1, "/queues/q").await);
            assert_accepted(cluster, &sender, 1..=1).await;
            call(&mut cluster.channel(1).await, delete("q", false, false)).await;
            let errors = async { [sender.next().await.unwrap_err(), receiver.next().await.unwrap_err()] };
            for error in cluster.assert_takes(0.0..=1.0, errors).await {
                assert_eq!(error.condition().unwrap(), "amqp:resource-deleted");
            }
            assert_eq!(cluster.events(|kind| kind.name() == "ConsumerRemoved").len(), 1);
        });
    }
}
