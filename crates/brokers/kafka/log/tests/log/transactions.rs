use log::{AppendError, Log, ProducerError};
use wire::batch::{BatchBuilder, EndTransactionMarker, MarkerKind};

use crate::support::*;

fn send(log: &mut Log, producer: i64, sequence: i32, key: &[u8]) -> i64 {
    let mut batch = BatchBuilder::default();
    batch.producer(producer, 0, sequence).transactional();
    batch.append(NOW_MS, Some(key), Some(b"value"), &[]);
    log.append_as_leader(batch.build(0, -1), 1, NOW_MS).expect("the sequence continues").base_offset()
}

fn end_transaction(log: &mut Log, producer: i64, kind: MarkerKind, coordinator_epoch: i32) -> Result<i64, AppendError> {
    let marker = EndTransactionMarker { kind, coordinator_epoch };
    log.append_marker((producer, 0), marker, 1, NOW_MS).map(|batch| batch.base_offset)
}

#[test]
fn transaction_state_is_correct_after_replication_restart_and_truncation() {
    on_disk(async |disk| {
        let mut log = open(&disk, small_segments());
        send(&mut log, 1, 0, b"a");
        send(&mut log, 2, 0, b"b");
        end_transaction(&mut log, 1, MarkerKind::Abort, 0).unwrap();
        log.set_high_watermark(3);
        let assert_transactions = |log: &Log, stable: i64, aborted: &[i64]| {
            let found: Vec<i64> = log.aborted_transactions(0, 100).iter().map(|it| it.producer_id).collect();
            assert_eq!((log.last_stable_offset(), &found[..]), (stable, aborted));
        };
        assert_transactions(&log, 1, &[1]);
        let copied = log.read(0, usize::MAX, i64::MAX, true).unwrap().bytes;
        let mut follower = Log::open(&disk, "data/copy-0", small_segments(), true, 0, 0, NOW_MS).unwrap();
        follower.append_as_follower(copied).unwrap();
        follower.set_high_watermark(3);
        assert_transactions(&follower, 1, &[1]);
        flush(&mut log).await;
        drop(log);
        let mut log = reopen(&disk, small_segments(), false, 3);
        log.set_high_watermark(3);
        assert_transactions(&log, 1, &[1]);
        end_transaction(&mut log, 2, MarkerKind::Commit, 0).unwrap();
        log.set_high_watermark(4);
        assert_transactions(&log, 4, &[1]);
        log.truncate_to(2).unwrap();
        assert_transactions(&log, 0, &[]);
    });
}

#[test]
fn a_marker_from_a_fenced_coordinator_is_rejected() {
    on_disk(async |disk| {
        let mut log = open(&disk, small_segments());
        send(&mut log, 1, 0, b"a");
        end_transaction(&mut log, 1, MarkerKind::Commit, 5).unwrap();
        send(&mut log, 1, 1, b"b");
        let rejected = end_transaction(&mut log, 1, MarkerKind::Abort, 4).unwrap_err();
        let fenced = ProducerError::CoordinatorFenced { producer_id: 1, current: 5, found: 4 };
        assert!(matches!(rejected, AppendError::Producer(error) if error == fenced), "{rejected}");
        log.set_high_watermark(log.end_offset());
        assert_eq!(log.last_stable_offset(), 2, "the transaction is still open");
    });
}
