//! The negotiation, logins, inactivity, refusals and malformed frames.

use odradek_activemq_broker::{AMQP_PORT, STOMP_PORT, amqp_framing, stomp_framing};

use super::*;
use crate::support::{Setup, on_pair};

#[test]
fn the_broker_offers_the_loose_encoding_and_drops_a_version_that_it_does_not_serve() {
    on_pair(async |cluster| {
        let mut jms = Jms::open(cluster, 1, "a").await;
        jms.post(Kind::WireFormatInfo(WireFormatInfo { version: 9, ..WireFormatInfo::default() })).await;
        let [Kind::WireFormatInfo(offer), Kind::BrokerInfo(_)] = &jms.read().await[..] else { panic!() };
        assert_eq!(*offer, WireFormatInfo::loose(30_000, 10_000));
        assert!(jms.await_close().await.0 < 6.0);
        assert!(log(cluster)[0].starts_with("the client speaks OpenWire 9, and Odradek serves versions 10 to 12"));
    });
}

#[test]
fn no_request_is_served_before_the_login_or_after_a_wrong_password() {
    Setup { users: &[("app", "right-secret")], ..Setup::default() }.run(async |cluster| {
        let as_app = |jms: &Jms, password: &str| {
            let (user_name, password) = (Some("app".into()), Some(Password(password.into())));
            Kind::ConnectionInfo(ConnectionInfo { user_name, password, ..jms.login() })
        };
        let mut early = Jms::negotiate(cluster, 1, "a").await;
        assert!(early.send(early.text("q", 1)).await.unwrap_err().starts_with("java.lang.IllegalStateException"));

        let mut wrong = Jms::negotiate(cluster, 1, "b").await;
        let refused = Err("java.lang.SecurityException: User name [app] or password is invalid.".into());
        assert_eq!(wrong.call(as_app(&wrong, "wrong-secret")).await, refused);
        assert_eq!(wrong.call(as_app(&wrong, "right-secret")).await, refused);
        assert_eq!(wrong.send(wrong.text("q", 1)).await, refused);
        assert!((1.9..8.0).contains(&wrong.await_close().await.0));

        let mut right = Jms::negotiate(cluster, 1, "c").await;
        right.call(as_app(&right, "right-secret")).await.unwrap();
        right.inbox.clear();
        assert_eq!(right.consume(1, "q", 10).await, []);
        assert_eq!(log(cluster).len(), 2);
        assert!(!format!("{:?}", cluster.events(|_| true)).contains("secret"));
    });
}

#[test]
fn a_client_id_is_refused_twice_unless_the_same_connection_returns() {
    on_pair(async |cluster| {
        let mut first = Jms::connect(cluster, 1, "a").await;
        first.put("q", [1]).await;
        assert_eq!(counts(&first.consume(1, "q", 10).await), [(1, 0)]);

        let mut other = Jms::negotiate(cluster, 1, "b").await;
        let error =
            other.call(Kind::ConnectionInfo(ConnectionInfo { client_id: Some("a".into()), ..other.login() })).await;
        assert!(error.unwrap_err().starts_with("jakarta.jms.InvalidClientIDException: Broker: localhost - Client: a"));

        let mut again = Jms::connect(cluster, 1, "a").await;
        assert_eq!(counts(&again.consume(1, "q", 10).await), [(1, 1)]);
        assert!(first.await_close().await.0 < 6.0);
    });
}

#[test]
fn a_silent_client_gets_keep_alives_and_is_dropped_after_its_initial_delay_and_two_periods() {
    on_pair(async |cluster| {
        let is_timeout = |it: &EventKind| matches!(it, EventKind::LimitReached { .. });
        let (mut silent, mut alive) = (Jms::open(cluster, 1, "a").await, Jms::open(cluster, 1, "b").await);
        let mut unchecked = Jms::connect(cluster, 1, "c").await;
        silent.post(Kind::WireFormatInfo(WireFormatInfo::loose(3000, 8000))).await;
        alive.post(Kind::WireFormatInfo(WireFormatInfo::loose(3000, 8000))).await;
        let start = cluster.now();
        for _ in 0..100 {
            cluster.sleep(1.0).await;
            alive.post(Kind::KeepAliveInfo).await;
        }
        let [timeout] = &cluster.events(is_timeout)[..] else { panic!() };
        assert!((14.0..14.1).contains(&(timeout.at as f64 / 1e9 - start)));
        assert_eq!(silent.await_close().await.1, 5);
        assert_eq!(unchecked.read().await, []);
        unchecked.put("q", [1]).await;
    });
}

#[test]
fn each_feature_that_is_not_served_is_refused_by_name_and_logged() {
    on_pair(async |cluster| {
        let mut jms = Jms::connect(cluster, 1, "a").await;
        let xa = Some(TransactionId::Xa(XaTransactionId::default()));
        let mut scheduled = jms.text("q", 1);
        scheduled.set_properties(&vec![("AMQ_SCHEDULED_DELAY".into(), Primitive::Long(5))]);
        let deletion = DestinationInfo {
            destination: Destination::parse("q"),
            operation: DestinationOperation::Remove,
            ..Default::default()
        };
        let requests = [
            ("XA transactions", Kind::TransactionInfo(TransactionInfo { transaction_id: xa, ..Default::default() })),
            (
                "XA transactions",
                Kind::TransactionInfo(TransactionInfo {
                    operation: TransactionOperation::Recover,
                    ..Default::default()
                }),
            ),
            ("scheduled delivery", Kind::Message(scheduled.into())),
            ("wildcards", Kind::ConsumerInfo(jms.consumer_info(1, "orders.>", 1))),
            ("advisory topics", Kind::ConsumerInfo(jms.consumer_info(1, "topic://ActiveMQ.Advisory.Queue", 1))),
            ("deletion of queues", Kind::DestinationInfo(deletion)),
            ("networks of brokers", Kind::BrokerInfo(BrokerInfo::default())),
        ];
        for (index, (feature, request)) in requests.into_iter().enumerate() {
            assert!(jms.call(request).await.unwrap_err().contains(feature), "{feature}");
            assert!(log(cluster)[index].contains(feature) && log(cluster)[index].contains("--original"));
        }
    });
}

#[test]
fn a_message_over_the_frame_size_gets_an_exception_and_the_connection_goes_on() {
    on_pair(async |cluster| {
        let mut jms = Jms::connect(cluster, 1, "a").await;
        let mut large = jms.text("q", 1);
        large.set_body(Body::Bytes(vec![0; 101 << 20].into()));
        assert!(jms.send(large).await.unwrap_err().ends_with("Frame size of 101 MB is larger than max allowed 100 MB"));
        jms.put("q", [2]).await;
        assert_eq!(counts(&jms.consume(1, "q", 10).await), [(2, 0)]);
        assert!(log(cluster)[0].contains("exceeds the limit of 104857600 bytes"));
    });
}

#[test]
fn the_largest_message_of_amqp_fits_the_frames_of_the_other_protocols_and_the_announced_size() {
    let offer = WireFormatInfo::loose(0, 0).properties;
    assert!(offer.contains(&("MaxFrameSize".into(), Primitive::Long(openwire_framing().maximum as i64))));
    for framing in [openwire_framing(), stomp_framing()] {
        assert!(framing.maximum as u64 >= 2 * amqp_client::v10::Config::default().max_message_size);
    }
}

#[test]
fn a_large_frame_before_the_login_ends_its_connection_in_each_protocol() {
    on_pair(async |cluster| {
        let body = vec![b'x'; 70_000];
        let openwire = [&70_000_u32.to_be_bytes()[..], &body].concat();
        let amqp = [&70_008_u32.to_be_bytes()[..], &[2, 1, 0, 0], &body].concat();
        let stomp = [&b"CONNECT\n\n"[..], &body, b"\0"].concat();
        for (port, framing, frame) in [
            (OPENWIRE_PORT, openwire_framing(), openwire),
            (AMQP_PORT, amqp_framing(), amqp),
            (STOMP_PORT, stomp_framing(), stomp),
        ] {
            let mut socket = cluster.client.connect(Address::new(broker_name(1), port), framing, ROOT).await.unwrap();
            socket.sender.send(ROOT, frame.into()).await.unwrap();
            while socket.receiver.next().await.is_ok() {}
        }
        assert_eq!(log(cluster), ["the client sent a frame of over 65536 bytes before a login"; 3]);
    });
}

#[test]
fn a_client_that_never_logs_in_is_dropped_only_if_there_are_users() {
    for users in [&[("app", "secret")][..], &[]] {
        Setup { users, ..Setup::default() }.run(async move |cluster| {
            let _idle = Jms::negotiate(cluster, 1, "a").await;
            cluster.sleep(299.0).await;
            assert_eq!(log(cluster), [""; 0]);
            cluster.sleep(2.0).await;
            assert_eq!(log(cluster).iter().filter(|it| it.contains("did not log in")).count(), users.len());
        });
    }
}

#[test]
fn mutated_frames_of_the_java_client_cost_only_their_connection() {
    on_pair(async |cluster| {
        let lines = include_str!("../../../../openwire/tests/data/frames.txt").lines();
        let bytes =
            |hex: &str| (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect();
        let frames: Vec<Vec<u8>> = lines.filter_map(|line| line.strip_prefix("client ")).map(bytes).collect();
        let mut state = 1_u64;
        let mut below = |bound: usize| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            (state >> 33) as usize % bound
        };
        for round in 0..200 {
            let jms = Jms::connect(cluster, 1, &format!("c{round}")).await;
            for _ in 0..40 {
                let mut frame = frames[below(frames.len())].clone();
                if below(4) == 0 {
                    let index = 4 + below(frame.len() - 4);
                    frame[index] = [0, 1, 0x7f, 0x80, 0xff][below(5)];
                }
                let _ = jms.socket.sender.send(ROOT, frame.into()).await;
            }
            cluster.sleep(0.2).await;
        }
        assert!(log(cluster).iter().any(|it| it.starts_with("the client sent an invalid OpenWire frame")));
        let mut jms = Jms::connect(cluster, 1, "last").await;
        jms.put("after", [1]).await;
        assert_eq!(counts(&jms.consume(1, "after", 10).await), [(1, 0)]);
        assert_eq!(cluster.primaries(), ["broker-1"]);
    });
}
