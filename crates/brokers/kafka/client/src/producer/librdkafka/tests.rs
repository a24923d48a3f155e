//! Tests of librdkafka's behaviour in the producer core, against the broker model.

use trace::Name;
use wire::kafka::ErrorCode;

use crate::config::{Library, ProducerConfig};
use crate::producer::Outcome;
use crate::producer::model::{InjectedError, Model, config};

/// An idempotent producer whose records 0 and 1 are in the logs of partitions 0 and 1.
fn model(configure: impl FnOnce(&mut ProducerConfig)) -> Model {
    let mut config = ProducerConfig { batch_size: 10_000, splits_batches: false, ..config(true) };
    config.client.library = Library::Librdkafka;
    configure(&mut config);
    let mut model = Model::new(config);
    model.warm_up();
    model
}

fn send_batches(model: &mut Model, count: usize) {
    for _ in 0..count {
        model.send(0);
        model.run_sender();
    }
}

fn reject(model: &mut Model, error: ErrorCode) {
    model.process(0, Some(InjectedError { error, appends_first: false }));
}

#[test]
fn a_leader_that_lost_acknowledged_records_causes_a_fatal_error() {
    let mut model = model(|_| {});
    send_batches(&mut model, 1);
    model.run_to_completion();
    model.truncate(0, 1);
    send_batches(&mut model, 2);
    model.run_to_completion();
    let error = Name::new("OUT_OF_ORDER_SEQUENCE_NUMBER");
    assert_eq!((model.core.fatal_error, model.outcome(3)), (Some(error), Outcome::Failed { error }));
    assert_eq!((model.outcome(4), model.log(0)), (Outcome::Failed { error }, &[0][..]));
}

#[test]
fn batches_that_are_out_of_order_after_a_rejected_one_are_retried() {
    let mut model = model(|_| {});
    send_batches(&mut model, 3);
    reject(&mut model, ErrorCode::NotEnoughReplicas);
    model.process(0, None);
    model.receive(0, 200);
    model.advance(1_000);
    model.run_sender();
    assert_eq!(model.requests(0), 1, "the retry waits for the responses to the later batches");
    model.run_to_completion();
    assert_eq!((model.core.fatal_error, model.log(0)), (None, &[0, 2, 3, 4][..]));
}

#[test]
fn a_batch_that_is_rejected_for_good_is_fatal_only_with_the_gapless_guarantee() {
    for gapless in [false, true] {
        let mut model = model(|config| config.librdkafka.gapless = gapless);
        send_batches(&mut model, 1);
        reject(&mut model, ErrorCode::MessageTooLarge);
        model.run_to_completion();
        assert_eq!(model.core.fatal_error, gapless.then(|| Name::new("GAPLESS_GUARANTEE")));
    }
}

#[test]
fn purged_records_are_failed_if_queued_and_unknown_if_in_flight() {
    let (mut model, error) = (model(|_| {}), Name::new("PURGED"));
    send_batches(&mut model, 1);
    model.send(0);
    for (in_flight, remaining) in [(false, 1), (true, 0)] {
        let effects = model.core.purge(in_flight, error);
        model.report_outcomes(effects);
        assert_eq!(model.core.records(), remaining);
    }
    assert_eq!((model.outcome(2), model.outcome(3)), (Outcome::Unknown { error }, Outcome::Failed { error }));
    assert_eq!(model.core.queue_usage().bytes, 0);
    send_batches(&mut model, 1);
    model.run_to_completion();
    assert_eq!((model.core.fatal_error, model.log(0)), (None, &[0, 2, 4][..]));
}

#[test]
fn a_batch_has_at_most_batch_num_messages_records() {
    let mut model = model(|config| config.librdkafka.max_batch_records = 2);
    (0..5).for_each(|_| model.send(0));
    model.run_sender();
    assert_eq!(model.requests(0), 3);
}

#[test]
fn each_record_of_a_queued_batch_times_out_on_its_own() {
    let mut model = model(|_| {});
    model.topic_is_missing = true;
    for _ in 0..10 {
        model.send(0);
        model.advance(600);
    }
    // Records 2 to 11 were sent at 0, 0.6, ... 5.4 s, and the timeout is 10 s.
    model.advance(6_000);
    model.run_sender();
    assert_eq!(model.core.records(), 6, "those sent from 2.4 s on remain");
    // The next scan is due at 13 s, but a record is never sent after its timeout.
    model.advance(500);
    model.topic_is_missing = false;
    model.run_to_completion();
    assert_eq!(model.log(0), [0, 7, 8, 9, 10, 11]);
    model.assert_invariants(true);
}

#[test]
fn a_record_times_out_although_an_earlier_batch_has_only_younger_records_left() {
    let mut model = model(|_| {});
    model.topic_is_missing = true;
    for (partition, pause) in [(0, 500), (1, 5_000), (0, 0)] {
        model.send(partition);
        model.advance(pause);
    }
    // The records were sent at 0, 0.5 and 5.5 s, and the timeout is 10 s.
    for (pause, remaining) in [(4_500, 2), (500, 1)] {
        model.advance(pause);
        model.run_sender();
        assert_eq!(model.core.records(), remaining);
    }
}

#[test]
fn after_a_timeout_the_rest_of_a_stored_batch_is_sent_again_in_a_new_epoch() {
    let mut model = model(|config| config.flaws.resends_in_doubt = true);
    model.send(0);
    model.advance(3_000);
    send_batches(&mut model, 1);
    model.process(0, None);
    model.advance(7_000);
    model.run_sender();
    assert_eq!(model.core.records(), 2, "a record in flight waits for the timeout of its request");
    model.disconnect(0, false, 200);
    model.run_to_completion();
    assert_eq!(model.outcome(2), Outcome::Unknown { error: Name::new("DELIVERY_TIMEOUT") });
    assert_eq!((model.outcome(3), model.log(0)), (Outcome::Acked { offset: 3 }, &[0, 2, 3, 3][..]));
}

#[test]
fn without_retries_a_record_still_follows_its_leader() {
    let outcome_after = |error| {
        let mut model = model(|config| (config.enable_idempotence, config.retries) = (false, 0));
        send_batches(&mut model, 1);
        reject(&mut model, error);
        model.run_to_completion();
        model.outcome(2)
    };
    assert_eq!(outcome_after(ErrorCode::NotLeaderOrFollower), Outcome::Acked { offset: 1 });
    let error = Name::new("NOT_ENOUGH_REPLICAS");
    assert_eq!(outcome_after(ErrorCode::NotEnoughReplicas), Outcome::Failed { error });
}

#[test]
fn without_idempotence_the_batches_of_a_lost_connection_keep_their_order() {
    let mut model = model(|config| config.enable_idempotence = false);
    send_batches(&mut model, 3);
    model.disconnect(0, false, 200);
    model.run_to_completion();
    assert_eq!(model.log(0), [0, 2, 3, 4]);
}
