//! The records that polls return, without faults.

use client::AcknowledgeType::{Accept, Reject, Release, Renew};
use client::ShareError;

use super::assert_within;
use super::script::{Clients, EXPLICIT, TIMEOUT, commit, describe, drain, poll, producer, run};

#[test]
#[ignore = "slow"]
fn a_new_group_starts_at_the_end_of_the_log_as_it_is_at_the_second_heartbeat() {
    run(&["group.mail.config.share.auto.offset.reset='latest'"], async |it| {
        it.write(100).await;
        let consumer = it.consumer(&[]);
        assert_eq!(poll(&consumer, 4).await, []);
        it.write(1).await;
        assert_eq!(poll(&consumer, 3).await, []);
        it.write(1).await;
        assert_eq!(describe(&poll(&consumer, 1).await), "101 x1");
        assert_eq!(commit(&consumer).await, None);
        consumer.close(TIMEOUT).await;
        it.write(1).await;
        it.sleep(2).await;
        assert_eq!(describe(&poll(&it.consumer(&[]), 1).await), "102 x1");
    });
}

#[test]
#[ignore = "slow"]
fn a_released_record_comes_five_times_without_a_backoff_and_a_rejected_one_once() {
    run(&[], async |it| {
        it.write(10).await;
        let (consumer, start) = (it.consumer(&[EXPLICIT]), it.host.now());
        let polls = drain(&consumer, |record| match (record.offset, record.delivery_count) {
            (3, 1) | (7, _) => Some(Release),
            (5, _) => Some(Reject),
            _ => Some(Accept),
        });
        assert_eq!(polls.await, ["0..9 x1", "3 x2, 7 x2", "7 x3", "7 x4", "7 x5"]);
        // Up to 6.7 s to join, 1.4 s for the deliveries, and the last poll.
        assert_within(it.seconds_since(start), 15.0..=18.1);
    });
}

#[test]
fn in_explicit_mode_every_poll_fails_while_a_record_is_not_acknowledged() {
    run(&[], async |it| {
        it.write(2).await;
        let consumer = it.consumer(&[EXPLICIT]);
        let records = poll(&consumer, 10).await;
        consumer.acknowledge(&records[0], Accept).unwrap();
        for _ in 0..2 {
            assert!(matches!(consumer.poll(TIMEOUT).await, Err(ShareError::InvalidState(_))));
        }
        consumer.acknowledge(&records[1], Accept).unwrap();
        assert_eq!(poll(&consumer, 1).await, []);
    });
}

#[test]
#[ignore = "slow"]
fn max_poll_records_splits_a_batch_only_with_record_limit() {
    run(&[], async |it| {
        it.write(200).await;
        it.write(200).await;
        let whole = it.consumer(&[("max.poll.records", "10")]);
        assert_eq!(describe(&poll(&whole, 10).await), "0..199 x1");
        let limited = it.consumer(&[("max.poll.records", "10"), ("share.acquire.mode", "record_limit")]);
        let expected: Vec<String> = (20..40).map(|tens| format!("{tens}0..{tens}9 x1")).collect();
        assert_eq!(drain(&limited, |_| None).await, expected);
    });
}

#[test]
#[ignore = "slow"]
fn held_records_stop_their_partition_2000_offsets_later() {
    run(&[], async |it| {
        it.write(100).await;
        let (a, b) = (it.consumer(&[]), it.consumer(&[]));
        assert_eq!(describe(&poll(&a, 10).await), "0..99 x1");
        for _ in 0..21 {
            it.write(100).await;
        }
        let polls = drain(&b, |_| None).await;
        assert!(polls[0].starts_with("100..") && polls.last().unwrap().ends_with("..1999 x1"), "{polls:?}");
        assert_eq!(commit(&a).await, None);
        assert_eq!(describe(&poll(&b, 1).await), "2000..2199 x1");
    });
}

#[test]
#[ignore = "slow"]
fn a_renewed_record_is_returned_again_and_goes_to_no_other_member() {
    run(&[], async |it| {
        it.write(1).await;
        let (a, b) = (it.consumer(&[EXPLICIT]), it.consumer(&[]));
        let mut records = poll(&a, 10).await;
        for _ in 0..5 {
            assert_eq!(poll(&b, 11).await, []);
            a.acknowledge(&records[0], Renew).unwrap();
            records = poll(&a, 1).await;
            assert_eq!(describe(&records), "0 x1");
        }
        a.acknowledge(&records[0], Accept).unwrap();
        assert_eq!(commit(&a).await, None);
    });
}

#[test]
#[ignore = "slow"]
fn close_releases_the_last_batch_unless_it_was_committed() {
    run(&[], async |it| {
        it.write(5).await;
        for (expected, commits) in [("0..4 x1", false), ("0..4 x2", true), ("", false)] {
            let consumer = it.consumer(&[]);
            assert_eq!(describe(&poll(&consumer, 10).await), expected);
            if commits {
                assert_eq!(commit(&consumer).await, None);
            }
            consumer.close(TIMEOUT).await;
        }
    });
}

/// Of 100 records, the application fails at offset 40, closes its consumer and creates another. Describes each poll.
async fn restart_at_poison_record(it: &Clients, is_explicit: bool) -> Vec<String> {
    it.write(100).await;
    let create = || it.consumer(if is_explicit { &[EXPLICIT] } else { &[] });
    let (mut consumer, mut polls) = (create(), Vec::new());
    loop {
        let records = poll(&consumer, 10).await;
        if records.is_empty() {
            return polls;
        }
        polls.push(describe(&records));
        for record in records.iter().take_while(|record| record.offset != 40).filter(|_| is_explicit) {
            consumer.acknowledge(record, Accept).unwrap();
        }
        if records.iter().any(|record| record.offset == 40) {
            std::mem::replace(&mut consumer, create()).close(TIMEOUT).await;
        }
    }
}

fn one_by_one(offsets: std::ops::Range<i64>) -> String {
    offsets.map(|offset| format!("{offset} x5")).collect::<Vec<_>>().join("; ")
}

#[test]
#[ignore = "slow"]
fn near_the_delivery_limit_a_poison_record_comes_in_half_a_batch_and_then_alone() {
    run(&[], async |it| {
        let expected =
            format!("0..99 x1; 40..99 x2; 40..99 x3; 40..69 x4; {}; 70..84 x4; 85..99 x4", one_by_one(40..70));
        assert_eq!(restart_at_poison_record(&it, true).await.join("; "), expected);
    });
}

#[test]
#[ignore = "slow"]
fn in_implicit_mode_the_records_before_a_poison_record_come_five_times() {
    run(&[], async |it| {
        let polls = restart_at_poison_record(&it, false).await.join("; ");
        let expected = format!("0..99 x1; 0..99 x2; 0..99 x3; 0..49 x4; {}", one_by_one(0..50));
        assert!(polls.starts_with(&expected) && polls.ends_with("..99 x4"), "{polls}");
    });
}

#[test]
#[ignore = "slow"]
fn a_record_that_outlasts_its_lock_is_given_up_and_its_last_acknowledgement_succeeds() {
    let outcome = run(&["group.mail.config.share.record.lock.duration.ms='15s'", "phases.chaos='90s'"], async |it| {
        it.write(10).await;
        let (consumer, mut polls) = (it.consumer(&[]), Vec::new());
        while let records @ [_, ..] = &poll(&consumer, 10).await[..] {
            polls.push(describe(records));
            if records.iter().any(|record| record.offset == 5) {
                it.sleep(16).await;
            }
        }
        assert_eq!(polls.join("; "), format!("0..9 x1; 0..9 x2; 0..9 x3; 0..4 x4; 5..9 x4; {}", one_by_one(5..10)));
    });
    assert_eq!(super::flows::errors(&outcome), ["INVALID_RECORD_STATE"; 4]);
}

#[test]
#[ignore = "slow"]
fn a_released_record_comes_before_new_ones_in_the_poll_after_the_next() {
    run(&[], async |it| {
        for _ in 0..5 {
            it.write(10).await;
        }
        let consumer = it.consumer(&[EXPLICIT, ("max.poll.records", "10")]);
        let polls = drain(&consumer, |it| Some(if it.offset == 3 && it.delivery_count < 3 { Release } else { Accept }));
        assert_eq!(polls.await, ["0..9 x1", "10..19 x1", "3 x2, 20..29 x1", "30..39 x1", "3 x3, 40..49 x1"]);
    });
}

/// Writes three committed records, three aborted ones, two of an open transaction and two plain ones. Returns the polls
/// before and after the commit of the open transaction.
async fn read_transactions(it: &Clients) -> [String; 2] {
    let transactional = producer(&it.host, &[("transactional.id", "writer")]);
    transactional.init_transactions(TIMEOUT).await.unwrap();
    transactional.begin_transaction().unwrap();
    it.write_with(&transactional, 3).await;
    transactional.commit_transaction(TIMEOUT).await.unwrap();
    transactional.begin_transaction().unwrap();
    it.write_with(&transactional, 3).await;
    transactional.abort_transaction(TIMEOUT).await.unwrap();
    transactional.begin_transaction().unwrap();
    it.write_with(&transactional, 2).await;
    it.write(2).await;
    let consumer = it.consumer(&[]);
    let before = drain(&consumer, |_| None).await.join("; ");
    transactional.commit_transaction(TIMEOUT).await.unwrap();
    [before, describe(&poll(&consumer, 1).await)]
}

#[test]
#[ignore = "slow"]
fn by_default_aborted_and_open_transactions_are_delivered_and_markers_are_not() {
    run(&[], async |it| assert_eq!(read_transactions(&it).await, ["0..2 x1, 4..6 x1, 8..11 x1", ""]));
}

#[test]
#[ignore = "slow"]
fn with_read_committed_an_open_transaction_holds_back_later_records() {
    run(&["group.mail.config.share.isolation.level='read_committed'"], async |it| {
        assert_eq!(read_transactions(&it).await, ["0..2 x1", "8..11 x1"]);
    });
}
