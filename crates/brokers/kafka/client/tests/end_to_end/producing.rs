//! Tests of the producer against the fake cluster.

use std::rc::Rc;
use std::time::Duration;

use client::{Outcome, Producer, ProducerConfig, Record, SendError};
use host::Host;
use host::sim::World;
use trace::{EventKind, Name, Partition};
use wire::kafka::{Api, ErrorCode};

use crate::fake::{
    FakeCluster, ROOT, SECOND, ScriptedFailure, bootstrap, client_config, event, events, on_client, only_event,
    producer, simulate,
};

fn record(sequence: u64) -> Record {
    Record::new("t", sequence).key(b"key".as_slice()).value(format!("value {sequence}"))
}

async fn send(producer: &Producer, sequence: u64) -> Outcome {
    producer.send_reported(record(sequence)).await.unwrap().await.unwrap().outcome
}

/// Like [`on_client`], for a client that also changes the cluster.
async fn on_client_with<F>(world: &World, fake: &FakeCluster, body: impl Fn(Host, FakeCluster) -> F + 'static)
where
    F: Future<Output = ()> + 'static,
{
    let fake = fake.clone();
    on_client(world, move |host| body(host, fake.clone())).await;
}

#[test]
fn an_acked_record_is_in_the_log_and_its_event_is_caused_by_the_response() {
    simulate(1, |world, fake| async move {
        on_client(&world, |host| async move {
            let producer = producer(&host);
            assert_eq!(send(&producer, 0).await, Outcome::Acked { offset: 0 });
            assert_eq!(send(&producer, 1).await, Outcome::Acked { offset: 1 });
            producer.close(SECOND).await;
        })
        .await;
        assert_eq!(fake.values(0), ["value 0", "value 1"]);
        let events = events(&world);
        let acked = only_event(&events, |kind| matches!(kind, EventKind::RecordAcked { sequence: 1, .. }));
        let EventKind::FrameDelivered(frame) = &event(&events, acked.cause).kind else { panic!("{acked:?}") };
        assert_eq!((frame.api, frame.response), (Name::new("Produce"), true));
        only_event(&events, |kind| {
            matches!(kind, EventKind::ProducerInitialized { producer_id: 1, producer_epoch: 0 })
        });
    });
}

#[test]
fn records_sent_together_share_one_batch() {
    simulate(1, |world, fake| async move {
        on_client(&world, |host| async move {
            let producer = producer(&host);
            for sequence in 0..10 {
                producer.send(record(sequence)).await.unwrap();
            }
            producer.flush().await;
            assert_eq!(producer.in_flight(), 0);
        })
        .await;
        assert_eq!(fake.with_log(0, |log| log.batches.len()), 1);
    });
}

#[test]
fn a_dropped_response_leads_to_no_duplicate() {
    simulate(1, |world, fake| async move {
        fake.script(
            Api::Produce,
            [ScriptedFailure::DropResponse, ScriptedFailure::Reject(ErrorCode::NotEnoughReplicas)],
        );
        on_client(&world, |host| async move {
            let producer = producer(&host);
            assert_eq!(send(&producer, 0).await, Outcome::Acked { offset: 0 });
        })
        .await;
        assert_eq!(fake.values(0), ["value 0"]);
    });
}

#[test]
fn requests_without_a_response_time_out_and_their_record_is_unknown() {
    simulate(1, |world, fake| async move {
        on_client_with(&world, &fake, |host, fake| async move {
            let producer = producer(&host);
            send(&producer, 0).await;
            fake.script(Api::Produce, [ScriptedFailure::Ignore; 10]);
            let error = Name::new("DELIVERY_TIMEOUT");
            assert_eq!(send(&producer, 1).await, Outcome::Unknown { error });
        })
        .await;
        let events = events(&world);
        let timeouts = events.iter().filter(|event| matches!(event.kind, EventKind::RequestTimedOut { .. }));
        for timeout in timeouts.clone() {
            assert!(matches!(event(&events, timeout.cause).kind, EventKind::FrameSent(_)), "{timeout:?}");
        }
        assert_eq!(timeouts.count(), 2, "one request a second, delivery.timeout.ms is 3 s");
        let unknown = only_event(&events, |kind| matches!(kind, EventKind::RecordUnknown { .. }));
        let EventKind::FrameSent(frame) = &event(&events, unknown.cause).kind else { panic!("{unknown:?}") };
        assert_eq!(frame.api, Name::new("Produce"));
    });
}

#[test]
fn a_producer_survives_a_cut_link_and_sends_nothing_twice() {
    simulate(1, |world, fake| async move {
        let world_handle = world.clone();
        on_client(&world, move |host| {
            let world = world_handle.clone();
            async move {
                let producer = producer(&host);
                send(&producer, 0).await;
                let response_link = [(Name::new("broker-1"), Name::new("client"))];
                let fault = (Name::new("cut"), Name::new("partition"), Name::new("broker-1 -> client"));
                let fault = world.emit(
                    ROOT,
                    EventKind::FaultBegan {
                        fault: fault.0,
                        kind: fault.1,
                        target: trace::FaultTarget::parse(fault.1, fault.2),
                    },
                );
                world.cut(fault, &response_link);
                for sequence in 1..10 {
                    producer.send(record(sequence)).await.unwrap();
                }
                host.sleep(Duration::from_millis(1500)).await;
                assert_eq!(producer.in_flight(), 9, "the responses are blocked");
                world.heal(fault);
                producer.flush().await;
            }
        })
        .await;
        let expected: Vec<String> = (0..10).map(|sequence| format!("value {sequence}")).collect();
        assert_eq!(fake.values(0), expected);
        let events = events(&world);
        assert_eq!(events.iter().filter(|event| matches!(event.kind, EventKind::RecordAcked { .. })).count(), 10);
    });
}

#[test]
fn a_record_that_was_never_sent_is_reported_as_failed() {
    simulate(1, |world, _| async move {
        let kill = world.clone();
        on_client(&world, move |host| {
            let world = kill.clone();
            async move {
                let producer = producer(&host);
                send(&producer, 0).await;
                world.kill("broker-1", ROOT);
                host.sleep(Duration::from_millis(10)).await;
                let error = Name::new("DELIVERY_TIMEOUT");
                assert_eq!(send(&producer, 1).await, Outcome::Failed { error });
            }
        })
        .await;
    });
}

#[test]
fn without_metadata_a_record_fails_after_max_block() {
    simulate(1, |world, _| async move {
        on_client(&world, |host| async move {
            let config = ProducerConfig { max_block: SECOND, ..ProducerConfig::default() };
            let producer = Producer::new(host, bootstrap(), config);
            let missing = Record::new("missing", 0).key(b"key".as_slice());
            assert_eq!(producer.send(missing).await, Err(SendError::Metadata(Name::new("missing"))));
        })
        .await;
        let events = events(&world);
        let failed = only_event(&events, |kind| matches!(kind, EventKind::RecordFailed { .. }));
        let sent = event(&events, failed.cause);
        let unassigned = Partition::new("missing", -1);
        assert!(matches!(sent.kind, EventKind::RecordSent { partition, .. } if partition == unassigned), "{sent:?}");
    });
}

#[test]
fn a_send_succeeds_after_a_leader_change() {
    simulate(1, |world, fake| async move {
        on_client_with(&world, &fake, |host, fake| async move {
            let producer = producer(&host);
            send(&producer, 0).await;
            fake.with_log(0, |log| (log.leader, log.epoch) = (2, 1));
            assert_eq!(send(&producer, 1).await, Outcome::Acked { offset: 1 });
        })
        .await;
    });
}

#[test]
fn a_full_buffer_blocks_sends_until_max_block() {
    simulate(1, |world, fake| async move {
        on_client(&world, move |host| {
            let fake = fake.clone();
            async move {
                let config = ProducerConfig {
                    client: client_config(),
                    buffer_memory: 400,
                    batch_size: 200,
                    max_block: SECOND,
                    ..ProducerConfig::default()
                };
                let producer = Producer::new(host.clone(), bootstrap(), config);
                for sequence in 0..20 {
                    producer.send(record(sequence)).await.unwrap();
                }
                producer.flush().await;
                fake.script(Api::Produce, [ScriptedFailure::Ignore; 10]);
                let mut accepted = 0;
                let failure = loop {
                    match producer.send(record(20 + accepted)).await {
                        Ok(()) => accepted += 1,
                        Err(error) => break error,
                    }
                };
                assert_eq!((failure, accepted > 0), (SendError::BufferExhausted, true));
            }
        })
        .await;
    });
}

#[test]
fn close_reports_an_outcome_for_every_record() {
    simulate(1, |world, fake| async move {
        on_client_with(&world, &fake, |host, fake| async move {
            let producer = producer(&host);
            let mut deliveries = producer.deliveries();
            send(&producer, 0).await;
            fake.script(Api::Produce, [ScriptedFailure::Ignore; 10]);
            producer.send(record(1)).await.unwrap();
            host.sleep(Duration::from_millis(10)).await;
            producer.close(Duration::from_millis(100)).await;
            let outcomes: Vec<Outcome> =
                std::iter::from_fn(|| deliveries.try_recv().ok()).map(|delivery| delivery.outcome).collect();
            let error = Name::new("PRODUCER_CLOSED");
            assert_eq!(outcomes, [Outcome::Acked { offset: 0 }, Outcome::Unknown { error }]);
        })
        .await;
    });
}

#[test]
fn with_acks_0_a_record_is_acked_once_written_to_the_socket() {
    simulate(1, |world, fake| async move {
        on_client(&world, |host| async move {
            let settings = [("acks".to_owned(), "0".to_owned())].into();
            let producer = Producer::new(host, bootstrap(), ProducerConfig::from_settings(&settings).unwrap());
            assert_eq!(send(&producer, 0).await, Outcome::Acked { offset: -1 });
            producer.close(SECOND).await;
        })
        .await;
        let events = events(&world);
        let acked = only_event(&events, |kind| matches!(kind, EventKind::RecordAcked { .. }));
        assert!(matches!(event(&events, acked.cause).kind, EventKind::FrameSent(_)));
        drop(fake);
    });
}

#[test]
fn records_without_a_key_fill_a_batch_before_they_change_partition() {
    simulate(4, |world, fake| async move {
        on_client(&world, |host| async move {
            let producer = Rc::new(producer(&host));
            for sequence in 0..5 {
                producer.send(Record::new("t", sequence).value(format!("value {sequence}"))).await.unwrap();
            }
            producer.flush().await;
        })
        .await;
        let counts: Vec<usize> = (0..4).map(|index| fake.values(index).len()).collect();
        assert_eq!(counts.iter().filter(|count| **count > 0).count(), 1, "{counts:?}");
    });
}

#[test]
fn init_producer_id_is_retried_after_failures() {
    simulate(1, |world, fake| async move {
        let reject = ScriptedFailure::Reject(ErrorCode::CoordinatorLoadInProgress);
        fake.script(Api::InitProducerId, [ScriptedFailure::Ignore, reject, ScriptedFailure::DropResponse]);
        on_client(&world, |host| async move {
            let producer = producer(&host);
            assert_eq!(send(&producer, 0).await, Outcome::Acked { offset: 0 });
        })
        .await;
    });
}

#[test]
fn a_hung_handshake_is_reported_as_an_api_versions_timeout() {
    simulate(1, |world, fake| async move {
        fake.script(Api::ApiVersions, [ScriptedFailure::Ignore]);
        on_client(&world, |host| async move {
            let producer = producer(&host);
            assert_eq!(send(&producer, 0).await, Outcome::Acked { offset: 0 });
        })
        .await;
        let events = events(&world);
        let timeout = only_event(&events, |kind| matches!(kind, EventKind::RequestTimedOut { .. }));
        let EventKind::FrameSent(frame) = &event(&events, timeout.cause).kind else { panic!("{timeout:?}") };
        assert_eq!(frame.api, Name::new("ApiVersions"));
    });
}

#[test]
fn identical_runs_have_the_same_fingerprint() {
    let run = || {
        simulate(3, |world, fake| async move {
            fake.script(Api::Produce, [ScriptedFailure::DropResponse, ScriptedFailure::Ignore]);
            on_client(&world, |host| async move {
                let producer = producer(&host);
                for sequence in 0..50 {
                    producer.send(Record::new("t", sequence).value("value")).await.unwrap();
                    host.sleep(Duration::from_millis(1)).await;
                }
                producer.flush().await;
            })
            .await;
            world.finish().fingerprint
        })
    };
    assert_eq!(run(), run());
}

fn librdkafka_producer(host: &host::Host, delivery_timeout: Duration) -> Producer {
    let client = client::ClientConfig { library: client::Library::Librdkafka, ..client_config() };
    Producer::new(host.clone(), bootstrap(), ProducerConfig { client, delivery_timeout, ..ProducerConfig::default() })
}

#[test]
fn with_librdkafka_a_topic_without_metadata_delays_no_send_and_its_records_time_out() {
    simulate(1, |world, _| async move {
        on_client(&world, |host| async move {
            let (producer, start) = (librdkafka_producer(&host, 2 * SECOND), host.now());
            let missing = producer.send_reported(Record::new("missing", 0)).await.unwrap();
            assert_eq!(send(&producer, 1).await, Outcome::Acked { offset: 0 });
            assert!(host.now() < start + SECOND);
            assert_eq!(missing.await.unwrap().outcome, Outcome::Failed { error: Name::new("DELIVERY_TIMEOUT") });
            assert_eq!((host.now() - start).as_secs(), 2);
        })
        .await;
    });
}

#[test]
fn with_librdkafka_a_topic_that_is_still_unknown_after_30_seconds_is_rejected() {
    simulate(1, |world, _| async move {
        on_client(&world, |host| async move {
            let producer = librdkafka_producer(&host, 300 * SECOND);
            let delivery = producer.send_reported(Record::new("missing", 0)).await.unwrap().await.unwrap();
            assert_eq!(delivery.outcome, Outcome::Failed { error: Name::new("UNKNOWN_TOPIC_OR_PARTITION") });
            assert_eq!(producer.send(Record::new("missing", 1)).await, Err(SendError::Metadata(Name::new("missing"))));
        })
        .await;
    });
}

#[test]
fn with_librdkafka_a_custom_partitioner_chooses_the_partition_of_a_record_with_a_key() {
    simulate(3, |world, fake| async move {
        on_client(&world, |host| async move {
            let producer = librdkafka_producer(&host, 2 * SECOND);
            producer.set_partitioner(Rc::new(|_, key, count, _| count - 1 + i32::from(key == Some(b"beyond"))));
            send(&producer, 0).await;
            let rejected = producer.send(record(1).key(b"beyond".as_slice())).await;
            assert_eq!(rejected, Err(SendError::NoPartition(Partition::new("t", 3))));
        })
        .await;
        assert_eq!(fake.values(2), ["value 0"]);
    });
}
