//! Tests of the producer core against the broker model.

use proptest::prelude::*;
use trace::Name;
use wire::batch::Compression;
use wire::kafka::ErrorCode;

use super::Outcome;
use super::model::{InjectedError, Model, config};
use super::sequences::ProducerIdAndEpoch;
use crate::config::{Library, ProducerConfig, ProducerFlaws};

/// A model in which records 0 and 1 are in the log of partitions 0 and 1.
fn model() -> Model {
    let mut model = Model::new(config(true));
    model.warm_up();
    model
}

/// Sends records to partition 0, each in its own batch.
fn send_batches(model: &mut Model, count: usize) {
    for _ in 0..count {
        model.send(0);
        model.run_sender();
    }
}

fn reject(error: ErrorCode) -> Option<InjectedError> {
    Some(InjectedError { error, appends_first: false })
}

fn append_and_reject(error: ErrorCode) -> Option<InjectedError> {
    Some(InjectedError { error, appends_first: true })
}

#[test]
fn a_compressed_batch_that_is_too_large_is_split_and_loses_nothing() {
    for idempotent in [true, false] {
        let compressed = ProducerConfig { batch_size: 2_000, compression: Compression::Gzip, ..config(idempotent) };
        let mut model = Model::new(compressed);
        // A batch of 2,000 bytes compresses to less than this. As its estimate improves, the producer sends larger
        // ones.
        model.max_batch_bytes = 600;
        for _ in 0..30 {
            (0..1_000).for_each(|_| model.send(0));
            model.run_to_completion();
        }
        assert!((1..50).contains(&model.oversized_batches), "{} batches were too large", model.oversized_batches);
        assert_eq!(model.log(0).len(), 30_000);
        model.assert_invariants(idempotent);
    }
}

#[test]
fn a_batch_above_the_brokers_limit_is_halved_until_its_parts_fit() {
    for (idempotent, compression) in [(true, Compression::None), (false, Compression::None), (true, Compression::Gzip)]
    {
        let mut model = Model::new(ProducerConfig { batch_size: 16_384, compression, ..config(idempotent) });
        model.max_batch_bytes = 300;
        (0..1_000).for_each(|_| model.send(0));
        model.run_to_completion();
        assert!(model.oversized_batches > 0);
        assert_eq!(model.log(0).len(), 1_000, "{compression:?}");
        model.assert_invariants(idempotent);
    }
}

#[test]
fn without_splitting_a_batch_above_the_brokers_limit_fails() {
    let mut model = Model::new(ProducerConfig { batch_size: 16_384, splits_batches: false, ..config(false) });
    model.max_batch_bytes = 300;
    (0..100).for_each(|_| model.send(0));
    model.run_to_completion();
    assert_eq!((model.oversized_batches, model.log(0).len()), (1, 0));
}

#[test]
fn a_batch_rejected_with_concurrent_transactions_is_retried() {
    let mut model = model();
    send_batches(&mut model, 1);
    model.process(0, reject(ErrorCode::ConcurrentTransactions));
    model.run_to_completion();
    assert_eq!(model.outcome(2), Outcome::Acked { offset: 1 });
}

#[test]
fn a_rejected_batch_is_retried_before_its_successors() {
    let mut model = model();
    send_batches(&mut model, 3);
    model.process(0, reject(ErrorCode::NotEnoughReplicas));
    model.process(0, None);
    model.process(0, None);
    (0..3).for_each(|_| model.receive(0, 200));
    model.run_to_completion();
    assert_eq!(model.log(0), [0, 2, 3, 4]);
    model.assert_invariants(true);
}

#[test]
fn retries_are_sent_one_at_a_time() {
    let mut model = model();
    send_batches(&mut model, 3);
    assert_eq!(model.requests(0), 3);
    model.disconnect(0, false, 200);
    model.advance(1_000);
    model.run_sender();
    assert_eq!(model.requests(0), 1, "the others wait for the first (KAFKA-5494)");
    model.run_to_completion();
    assert_eq!(model.log(0), [0, 2, 3, 4]);
}

#[test]
fn the_epoch_is_not_bumped_while_batches_are_in_flight() {
    let mut model = model();
    send_batches(&mut model, 3);
    model.process(0, reject(ErrorCode::MessageTooLarge));
    model.receive(0, 200);
    model.run_sender();
    assert_eq!(model.core.id_and_epoch.unwrap().epoch, 0, "two responses are outstanding");
    model.run_to_completion();
    assert_eq!(model.core.id_and_epoch.unwrap().epoch, 1);
}

#[test]
fn a_lost_acknowledgement_leads_to_no_duplicate() {
    let mut model = model();
    send_batches(&mut model, 2);
    model.process(0, None);
    model.process(0, None);
    model.disconnect(0, false, 200);
    model.run_to_completion();
    assert_eq!(model.log(0), [0, 2, 3]);
    assert_eq!(model.outcome(3), Outcome::Acked { offset: 2 });
}

/// Sends a record while the topic is briefly missing, and returns the resulting log.
fn log_after_missing_topic(flaws: ProducerFlaws) -> Vec<u64> {
    let mut model = Model::new(ProducerConfig { flaws, ..config(true) });
    model.warm_up();
    model.topic_is_missing = true;
    send_batches(&mut model, 1);
    model.topic_is_missing = false;
    model.run_to_completion();
    assert!(matches!(model.outcome(2), Outcome::Acked { .. }));
    model.log(0).to_vec()
}

#[test]
fn a_briefly_missing_topic_resets_sequence_numbers_only_with_the_flaw() {
    assert_eq!(log_after_missing_topic(ProducerFlaws::default()), [0, 2]);
    // librdkafka before 1.9.0: record 2 reuses the sequence number of record 0 and is dropped as a duplicate.
    let flaws = ProducerFlaws { metadata_blip_resets_sequences: true, ..ProducerFlaws::default() };
    assert_eq!(log_after_missing_topic(flaws), [0]);
}

/// Appends a batch, loses the response, and rejects the retry as out of order. Returns the resulting log.
fn log_after_rejected_retry(flaws: ProducerFlaws) -> Vec<u64> {
    let mut model = Model::new(ProducerConfig { flaws, ..config(true) });
    model.warm_up();
    send_batches(&mut model, 1);
    model.process(0, None);
    model.disconnect(0, false, 200);
    model.advance(1_000);
    model.run_sender();
    model.process(0, reject(ErrorCode::OutOfOrderSequenceNumber));
    model.receive(0, 200);
    model.run_to_completion();
    model.log(0).to_vec()
}

#[test]
fn a_batch_in_doubt_is_not_sent_again_under_a_new_epoch_unless_the_flaw_is_on() {
    assert_eq!(log_after_rejected_retry(ProducerFlaws::default()), [0, 2]);
    // Java's producer takes the rejection as proof that the batch is not in the log (KIP-360).
    let flaws = ProducerFlaws { resends_in_doubt: true, ..ProducerFlaws::default() };
    assert_eq!(log_after_rejected_retry(flaws), [0, 2, 2]);
}

#[test]
fn without_idempotence_a_lost_acknowledgement_leads_to_a_duplicate() {
    let mut model = Model::new(config(false));
    send_batches(&mut model, 1);
    model.process(0, None);
    model.disconnect(0, false, 200);
    model.run_to_completion();
    assert_eq!(model.log(0), [0, 0], "the retry writes a duplicate");
    model.assert_invariants(false);
}

#[test]
fn on_delivery_timeout_an_unsent_batch_fails_and_a_sent_one_is_unknown() {
    let mut model = model();
    model.leader = 1;
    send_batches(&mut model, 6);
    model.advance(10_000);
    model.run_sender();
    let error = Name::new("DELIVERY_TIMEOUT");
    assert_eq!(model.outcome(2), Outcome::Unknown { error });
    assert_eq!(model.outcome(7), Outcome::Failed { error }, "five requests at most are in flight");
}

#[test]
fn a_non_retriable_error_bumps_the_epoch_for_later_batches() {
    let mut model = model();
    send_batches(&mut model, 3);
    model.process(0, reject(ErrorCode::MessageTooLarge));
    model.run_to_completion();
    assert!(matches!(model.outcome(2), Outcome::Failed { .. }));
    assert_eq!(model.log(0), [0, 3, 4]);
    assert_eq!(model.core.id_and_epoch.unwrap().epoch, 1);
    model.assert_invariants(true);
}

#[test]
fn in_a_transaction_the_batches_after_a_rejected_one_also_fail() {
    let mut model = model();
    let partitions = model.core.queues.iter().map(|queue| queue.partition).collect();
    model.core.add_txn_partitions(partitions);
    send_batches(&mut model, 3);
    model.process(0, reject(ErrorCode::InvalidProducerEpoch));
    model.process(0, None);
    model.process(0, None);
    (0..3).for_each(|_| model.receive(0, 200));
    model.run_to_completion();
    assert_eq!(model.log(0), [0]);
    let error = Name::new("OUT_OF_ORDER_SEQUENCE_NUMBER");
    assert_eq!(
        [3, 4].map(|record| model.outcome(record)),
        [Outcome::Failed { error }; 2],
        "they must fail without waiting for delivery.timeout.ms"
    );
}

#[test]
fn an_unknown_server_error_after_the_append_duplicates_nothing() {
    let mut model = model();
    send_batches(&mut model, 3);
    model.process(0, append_and_reject(ErrorCode::UnknownServerError));
    model.process(0, None);
    model.receive(0, 200);
    model.run_sender();
    model.disconnect(0, false, 200);
    model.run_to_completion();
    assert!(matches!(model.outcome(2), Outcome::Unknown { .. }), "the batch may be in the log (KAFKA-14034)");
    assert_eq!(model.log(0), [0, 2, 3, 4]);
    assert_eq!(model.core.id_and_epoch.unwrap().epoch, 0, "nothing was renumbered");
}

#[test]
fn a_gap_left_by_an_unclean_election_is_closed_by_a_new_epoch() {
    let mut model = model();
    send_batches(&mut model, 2);
    (0..2).for_each(|_| model.process(0, None));
    (0..2).for_each(|_| model.receive(0, 200));
    model.truncate(0, 1);
    send_batches(&mut model, 2);
    model.run_to_completion();
    assert_eq!(model.log(0), [0, 2, 4, 5]);
    assert_eq!(model.core.id_and_epoch.unwrap().epoch, 1);
}

#[test]
fn an_expired_batch_in_doubt_blocks_new_batches_until_it_is_resolved() {
    let mut model = model();
    send_batches(&mut model, 1);
    model.advance(9_000);
    send_batches(&mut model, 1);
    model.disconnect(0, false, 200);
    model.advance(1_000);
    model.run_sender();
    assert!(matches!(model.outcome(2), Outcome::Unknown { .. }));
    send_batches(&mut model, 1);
    assert_eq!(model.requests(0), 1, "only the retried batch is sent, not the new one");
    model.run_to_completion();
    assert!(matches!(model.outcome(3), Outcome::Unknown { .. }), "the retried batch is in doubt too");
    assert_eq!(model.log(0), [0, 4], "the unsent batch is written under a new epoch");
    assert_eq!(model.core.id_and_epoch.unwrap().epoch, 1);
}

#[test]
fn a_partitions_first_batch_is_sent_alone() {
    let mut model = Model::new(config(true));
    send_batches(&mut model, 2);
    model.process(0, reject(ErrorCode::NotEnoughReplicas));
    model.process(0, None);
    model.run_to_completion();
    assert_eq!(model.log(0), [0, 1]);
    model.assert_invariants(true);
}

#[test]
fn exhausted_epochs_lead_to_a_new_producer_id() {
    let mut model = model();
    let before = ProducerIdAndEpoch { epoch: i16::MAX, ..model.core.id_and_epoch.unwrap() };
    model.core.id_and_epoch = Some(before);
    model.warm_up();
    send_batches(&mut model, 2);
    model.process(0, reject(ErrorCode::MessageTooLarge));
    model.run_to_completion();
    let after = model.core.id_and_epoch.unwrap();
    assert_eq!((after.epoch, after.id != before.id), (0, true));
    assert_eq!(model.log(0), [0, 2, 5]);
}

#[test]
fn one_request_in_flight_keeps_order_without_idempotence() {
    let mut model = Model::new(ProducerConfig { max_in_flight: 1, ..config(false) });
    send_batches(&mut model, 3);
    model.process(0, reject(ErrorCode::NotEnoughReplicas));
    model.receive(0, 200);
    model.run_to_completion();
    assert_eq!(model.log(0), [0, 1, 2]);
}

/// Applies one generated action, then runs the sender.
fn apply_action(model: &mut Model, choice: u8, argument: u8) {
    const ERRORS: [(ErrorCode, bool); 10] = [
        (ErrorCode::NotEnoughReplicas, false),
        (ErrorCode::NotEnoughReplicasAfterAppend, true),
        (ErrorCode::RequestTimedOut, true),
        (ErrorCode::NotLeaderOrFollower, true),
        (ErrorCode::NotLeaderOrFollower, false),
        (ErrorCode::UnknownServerError, true),
        (ErrorCode::UnknownServerError, false),
        (ErrorCode::MessageTooLarge, false),
        (ErrorCode::CorruptMessage, false),
        (ErrorCode::KafkaStorageError, true),
    ];
    let broker = i32::from(argument & 1);
    match choice % 16 {
        0..=4 => model.send(i32::from(argument)),
        5..=6 => model.process(broker, None),
        7..=8 => model.receive(broker, u64::from(argument)),
        9 => {
            let (error, appends_first) = ERRORS[usize::from(argument) % ERRORS.len()];
            model.process(model.leader, Some(InjectedError { error, appends_first }));
        }
        10 => model.disconnect(broker, argument & 2 == 0, u64::from(argument)),
        11 => model.leader = broker,
        12 => model.process_zombie(),
        13 => model.advance(u64::from(argument) * 40),
        _ => model.advance(u64::from(argument)),
    }
    model.run_sender();
}

fn assert_invariants_after(actions: &[(u8, u8)], config: ProducerConfig) {
    let idempotent = config.enable_idempotence;
    let mut model = Model::new(config);
    for (choice, argument) in actions {
        apply_action(&mut model, *choice, *argument);
    }
    model.run_to_completion();
    model.assert_invariants(idempotent);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn order_and_outcomes_stay_correct_under_random_faults(actions in prop::collection::vec(any::<(u8, u8)>(), 0..200)) {
        assert_invariants_after(&actions, config(true));
    }

    #[test]
    fn with_librdkafka_no_sequence_counts_as_lost_while_the_log_is_intact(actions in prop::collection::vec(any::<(u8, u8)>(), 0..120)) {
        let mut config = ProducerConfig { splits_batches: false, ..config(true) };
        config.client.library = Library::Librdkafka;
        let mut model = Model::new(config);
        actions.iter().for_each(|(choice, argument)| apply_action(&mut model, *choice, *argument));
        model.run_to_completion();
        model.assert_invariants(true);
        prop_assert_ne!(model.core.fatal_error, Some(Name::new(ErrorCode::OutOfOrderSequenceNumber.name())));
    }

    #[test]
    fn without_idempotence_every_record_still_has_one_correct_outcome(
        actions in prop::collection::vec(any::<(u8, u8)>(), 0..120),
        max_in_flight in 1_usize..6,
    ) {
        assert_invariants_after(&actions, ProducerConfig { max_in_flight, ..config(false) });
    }

    #[test]
    fn order_and_outcomes_stay_correct_when_batches_are_split(actions in prop::collection::vec(any::<(u8, u8)>(), 0..200)) {
        assert_invariants_after(&actions, ProducerConfig { compression: Compression::Snappy, ..config(true) });
    }

    #[test]
    fn delivery_reports_stay_correct_when_retries_run_out(actions in prop::collection::vec(any::<(u8, u8)>(), 0..120), retries in 1_u32..4) {
        assert_invariants_after(&actions, ProducerConfig { retries, ..config(true) });
    }
}
