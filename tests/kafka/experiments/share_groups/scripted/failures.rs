//! The records that a member holds when it, or a broker, fails.

use client::AcknowledgeType::{Accept, Release};
use client::{ShareConsumer, ShareRecord};

use super::assert_within;
use super::flows::errors;
use super::script::{Clients, EXPLICIT, commit, describe, drain, poll, run};

/// Writes ten records, and returns a consumer that holds them.
async fn hold_ten(it: &Clients, settings: &[(&str, &str)]) -> (ShareConsumer, Vec<ShareRecord>) {
    it.write(10).await;
    let consumer = it.consumer(settings);
    let records = poll(&consumer, 10).await;
    assert_eq!(describe(&records), "0..9 x1");
    (consumer, records)
}

#[test]
#[ignore = "slow"]
fn a_closed_connection_frees_all_records_at_once_also_those_with_an_unsent_acknowledgement() {
    run(&[], async |it| {
        let ((a, records), b) = (hold_ten(&it, &[EXPLICIT]).await, it.consumer(&[]));
        records[..5].iter().for_each(|record| a.acknowledge(record, Accept).unwrap());
        assert_eq!(poll(&b, 7).await, []);
        drop(a);
        assert_eq!(describe(&poll(&b, 1).await), "0..9 x2");
    });
}

#[test]
#[ignore = "slow"]
fn a_slow_member_loses_its_records_after_30_s_and_its_late_commit_succeeds() {
    run(&[], async |it| {
        let ((a, _), b, acquired) = (hold_ten(&it, &[]).await, it.consumer(&[]), it.host.now());
        assert_eq!(describe(&poll(&b, 40).await), "0..9 x2");
        assert_within(it.seconds_since(acquired), 29.5..=30.5);
        assert_eq!(poll(&b, 10).await, []);
        assert_eq!(commit(&a).await, None);
    });
}

#[test]
#[ignore = "slow"]
fn the_late_commit_of_the_only_member_fails_and_it_gets_the_records_again() {
    run(&[], async |it| {
        let (a, _) = hold_ten(&it, &[]).await;
        it.sleep(40).await;
        assert_eq!(commit(&a).await, Some("INVALID_RECORD_STATE"));
        assert_eq!(describe(&poll(&a, 1).await), "0..9 x2");
    });
}

#[test]
#[ignore = "slow"]
fn a_member_that_exceeds_its_poll_interval_leaves_the_group_and_keeps_its_records() {
    let outcome = run(&[], async |it| {
        let ((a, _), b) = (hold_ten(&it, &[("max.poll.interval.ms", "10000")]).await, it.consumer(&[]));
        assert_eq!(poll(&b, 25).await, []);
        assert_eq!(commit(&a).await, None);
        assert_eq!(poll(&b, 10).await, []);
    });
    let left = outcome.events.iter().find(|event| matches!(event.kind, trace::EventKind::MemberLeft { .. })).unwrap();
    let received = outcome.events.iter().find(|event| event.kind.name() == "ShareRecordReceived").unwrap();
    assert_within((left.at - received.at) as f64 / 1e9, 10.0..=10.5);
}

#[test]
#[ignore = "slow"]
fn a_stopped_member_loses_its_records_after_30_s_commits_without_an_error_and_joins_again() {
    let pause = "fault=[{ at = '0s', kind = 'pause', node = 'm-0', for = '60s' }]";
    run(&["consumer.m.count=2", "phases.chaos='80s'", pause], async |it| {
        if it.host.name().as_str() == "m-1" {
            it.sleep(10).await;
            let b = it.consumer(&[]);
            assert_eq!(describe(&poll(&b, 30).await), "0..9 x2");
            assert_eq!(commit(&b).await, None);
            return b.close(super::script::TIMEOUT).await;
        }
        let (a, _) = hold_ten(&it, &[]).await;
        it.sleep(20).await;
        assert_eq!(commit(&a).await, None);
        assert_eq!(poll(&a, 2).await, []);
        it.write(1).await;
        assert_eq!(describe(&poll(&a, 10).await), "10 x1");
    });
}

#[test]
#[ignore = "slow"]
fn the_open_fetch_of_a_member_that_stops_polling_acquires_records_for_30_s() {
    run(&[], async |it| {
        let (a, b) = (it.consumer(&[]), it.consumer(&[]));
        assert_eq!(poll(&a, 7).await, []);
        it.write(5).await;
        let written = it.host.now();
        assert_eq!(describe(&poll(&b, 40).await), "0..4 x2");
        assert_within(it.seconds_since(written), 29.5..=30.5);
    });
}

const KILL_LEADER: &str = "fault=[{ at = '0s', kind = 'crash', node = 'broker-1', down = '25s' }]";
const KILL_SHARE_COORDINATOR: &str = "fault=[{ at = '0s', kind = 'crash', node = 'broker-3', down = '25s' }]";

#[test]
#[ignore = "slow"]
fn after_the_leader_is_killed_held_records_come_again_as_a_first_delivery() {
    run(&[KILL_LEADER], async |it| {
        let ((a, _), b) = (hold_ten(&it, &[]).await, it.consumer(&[]));
        // The leader is killed up to 10 s from now.
        assert_eq!(poll(&b, 11).await, []);
        let start = it.host.now();
        assert_eq!(commit(&a).await, Some("UNKNOWN_SERVER_ERROR"));
        assert_within(it.seconds_since(start), 0.0..=0.5);
        assert_eq!(describe(&poll(&b, 11).await), "0..9 x1");
    });
}

/// Accepts nine records, and holds the third delivery of the tenth during the fault. Describes the polls after that.
async fn hold_third_delivery(it: &Clients) -> Vec<String> {
    let decide = |record: &ShareRecord| if record.offset == 3 { Release } else { Accept };
    let (consumer, mut records) = hold_ten(it, &[EXPLICIT]).await;
    for delivery in ["3 x2", "3 x3", ""] {
        records.iter().for_each(|record| consumer.acknowledge(record, decide(record)).unwrap());
        if !delivery.is_empty() {
            records = poll(&consumer, 2).await;
            assert_eq!(describe(&records), delivery);
        }
    }
    it.sleep(11).await;
    consumer.commit_sync(super::script::TIMEOUT).await;
    drain(&consumer, |record| Some(decide(record))).await
}

#[test]
#[ignore = "slow"]
fn a_new_leader_forgets_an_acquisition_but_no_release() {
    run(&[KILL_LEADER], async |it| assert_eq!(hold_third_delivery(&it).await, ["3 x3", "3 x4", "3 x5"]));
}

#[test]
fn after_the_share_coordinator_is_killed_records_stay_with_their_holder() {
    let outcome =
        run(&[KILL_SHARE_COORDINATOR], async |it| assert_eq!(hold_third_delivery(&it).await, ["3 x4", "3 x5"]));
    assert_eq!(errors(&outcome), [""; 0]);
}
