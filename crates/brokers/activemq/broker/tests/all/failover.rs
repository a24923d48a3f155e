//! The faults that were measured on ActiveMQ 6.3.3. Each comes 4 s after the standby's try for the lock.

use std::time::Duration;

use amqp_client::Message;
use odradek_activemq_broker::{Flaw, Flaws};
use trace::EventKind;

use crate::load::Load;
use crate::support::*;

#[test]
fn after_a_kill_the_standby_opens_its_port_at_its_next_try_for_the_lock() {
    on_pair(async |cluster| {
        let load = Load::start(cluster, 0.1, None).await;
        assert!(cluster.open(2, named("")).await.is_err());
        cluster.world.kill("broker-1", ROOT);
        let repeated = load.assert_nothing_lost(cluster, 10.0).await;
        assert!(repeated.len() <= 1 && repeated.iter().all(|count| *count == 0), "{repeated:?}");
        load.assert_pause(5.7..=6.6);
        assert_eq!(cluster.primaries(), ["broker-1", "broker-2"]);
    });
}

#[test]
fn a_clean_stop_closes_busy_connections_with_a_decode_error() {
    on_pair(async |cluster| {
        let load = Load::start(cluster, 0.04, None).await;
        cluster.stop.notify_one();
        assert!(load.assert_nothing_lost(cluster, 10.0).await.iter().all(|count| *count == 0));
        load.assert_pause(5.7..=6.6);
        assert!(load.errors.borrow()[0].ends_with("amqp:decode-error: Could not process AMQP commands"));
        assert!(!cluster.world.is_up("broker-1"));
    });
}

#[test]
fn when_both_are_killed_the_first_to_start_serves_at_once() {
    Setup { start_delay: Duration::from_millis(4500), ..Setup::default() }.run(async |cluster| {
        let load = Load::start(cluster, 0.1, None).await;
        cluster.world.kill("broker-1", ROOT);
        cluster.world.kill("broker-2", ROOT);
        cluster.sleep(2.0).await;
        cluster.world.start("broker-2", ROOT);
        load.assert_nothing_lost(cluster, 8.0).await;
        load.assert_pause(6.5..=7.3);
    });
}

#[test]
fn a_frozen_primary_is_not_replaced_and_keeps_the_connections_of_clients_without_an_idle_timeout() {
    for (seconds, idle) in [(10.0, None), (70.0, None), (70.0, Some(10))] {
        on_pair(async move |cluster| {
            let load = Load::start(cluster, 0.2, idle).await;
            cluster.world.pause("broker-1", ROOT);
            cluster.sleep(seconds).await;
            cluster.world.resume("broker-1", ROOT);
            let repeated = load.assert_nothing_lost(cluster, 3.0).await;
            load.assert_pause(seconds..=seconds + 1.0);
            assert_eq!(load.errors.borrow().is_empty() && repeated.is_empty(), idle.is_none());
            assert_eq!(cluster.primaries(), ["broker-1"]);
        });
    }
}

#[test]
fn an_amqp_client_whose_send_waits_for_the_store_gets_no_heartbeats_and_reaches_its_idle_timeout() {
    for idle in [None, Some(10)] {
        on_pair(async move |cluster| {
            let load = Load::start(cluster, 0.2, idle).await;
            let fault = cluster.cut("broker-1", "store-1");
            cluster.sleep(25.0).await;
            assert_eq!(load.errors.borrow().is_empty(), idle.is_none());
            cluster.world.heal(fault);
            load.assert_nothing_lost(cluster, 30.0).await;
        });
    }
}

#[test]
fn clients_that_were_cut_off_for_70_s_return_at_the_next_retransmission_or_sooner_with_an_idle_timeout() {
    for (idle, pause) in [(None, 105.0..=124.0), (Some(10), 70.0..=82.0)] {
        on_pair(async move |cluster| {
            let load = Load::start(cluster, 0.5, idle).await;
            let (start, fault) = (cluster.now(), cluster.cut("client", "broker-1"));
            cluster.sleep(70.0).await;
            cluster.world.heal(fault);
            let given_up =
                cluster.events(|it| matches!(it, EventKind::ConsumerRemoved { .. }))[0].at as f64 / 1e9 - start;
            assert!((30.0..=60.0).contains(&given_up), "{given_up}");
            load.assert_nothing_lost(cluster, 55.0).await;
            load.assert_pause(pause);
            assert_eq!(cluster.primaries(), ["broker-1"]);
        });
    }
}

#[test]
fn messages_whose_outcomes_are_dropped_are_stored_and_their_repetitions_too() {
    on_pair(async |cluster| {
        let sender = cluster.sender("q").await;
        sender.ready().await.unwrap();
        let rule = host::sim::HoldRule {
            api: "disposition".into(),
            response: true,
            from: vec!["broker-1".into()],
            to: vec!["client".into()],
            nth: 1,
        };
        cluster.world.hold(cluster.fault(), rule);
        (1..=6).for_each(|number| _ = sender.try_send(ROOT, &Message::new(persistent(number))).unwrap());
        cluster.sleep(2.0).await;
        cluster.fail_over().await;
        assert!(!matches!(cluster.client.timeout(Duration::from_secs(1), sender.next()).await, Ok(Ok(_))));
        cluster.put("q", 1..=6).await;
        assert_eq!(numbers(cluster.take("q").await), [1, 2, 3, 4, 5, 6, 1, 2, 3, 4, 5, 6]);
    });
}

#[test]
fn a_new_primary_has_only_unacknowledged_persistent_messages_and_has_forgotten_their_deliveries() {
    on_pair(async |cluster| {
        cluster.put_all("q", [persistent(1), persistent(2), transient(3)]).await;
        let receiver = cluster.receiver("q", 0).await;
        receiver.accept(ROOT, receive(&receiver).await.id);
        receive(&receiver).await;
        drop(receiver);
        cluster.fail_over().await;
        cluster.put("q", [4]).await;
        let messages = cluster.take("q").await;
        assert_eq!((messages[0].header().delivery_count, numbers(messages)), (0, vec![2, 4]));
        let enqueued = cluster.events(|it| matches!(it, EventKind::MessageEnqueued { .. }));
        let entry = |it: &trace::Event| if let EventKind::MessageEnqueued { entry, .. } = it.kind { entry } else { 0 };
        assert!(enqueued.windows(2).all(|pair| entry(&pair[0]) < entry(&pair[1])));
    });
}

#[test]
fn only_an_openwire_clients_repeated_message_is_suppressed_and_only_without_the_flaw() {
    let (without_audit, flawed): (&[_], _) =
        (&[("maxFailoverProducersToTrack", "0")], Flaws::NONE.with(Flaw::NoProducerAudit));
    for (setup, is_openwire, check) in [
        (Setup::default(), true, Some("producer-audit")),
        (Setup { settings: without_audit, ..Setup::default() }, true, Some("store")),
        (Setup { flaws: flawed, ..Setup::default() }, true, None),
        (Setup::default(), false, None),
    ] {
        setup.run(async move |cluster| {
            for _ in 0..2 {
                let connection = cluster.connect_with(if is_openwire { openwire() } else { named("") }).await;
                let sender = connection.sender("out", "q".into(), ROOT).await.unwrap();
                assert_eq!(rejection(&sender, with_sequence(77)).await, None);
                cluster.fail_over().await;
            }
            assert_eq!(cluster.take("q").await.len(), if check.is_some() { 1 } else { 2 });
            let found = cluster
                .events(|it| matches!(it, EventKind::DuplicateSuppressed { by, .. } if Some(by.as_str()) == check));
            assert_eq!(found.len(), usize::from(check.is_some()));
        });
    }
}

#[test]
fn without_the_producer_audit_a_repeated_message_is_caught_unless_an_earlier_primary_removed_it() {
    with_settings(&[("maxFailoverProducersToTrack", "0")], async |cluster| {
        let send = async || {
            let connection = cluster.connect_with(openwire()).await;
            let sender = connection.sender("out", "q".into(), ROOT).await.unwrap();
            assert_eq!(rejection(&sender, with_sequence(77)).await, None);
            connection.close(ROOT).await;
            cluster.take("q").await.len()
        };
        assert_eq!([send().await, send().await], [1, 0]);
        cluster.sleep(1.0).await;
        cluster.fail_over().await;
        assert_eq!(send().await, 1);
    });
}

#[test]
fn a_silent_openwire_client_is_given_up_after_64_s() {
    on_pair(async |cluster| {
        let connection = cluster.connect_with(openwire()).await;
        cluster.sleep(6.0).await;
        let _receiver = connection.receiver("in", "q".into(), ROOT).await.unwrap();
        cluster.cut("client", "broker-1");
        for (seconds, removed) in [(63.0, 0), (2.0, 1)] {
            cluster.sleep(seconds).await;
            assert_eq!(cluster.events(|it| matches!(it, EventKind::ConsumerRemoved { .. })).len(), removed);
        }
    });
}
