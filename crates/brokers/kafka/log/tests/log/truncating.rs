use log::{EpochEnd, LogConfig};

use crate::support::*;

/// Ten batches of ten records from one idempotent producer, with two batches in each epoch from 0 to 4.
fn log_with_five_epochs(disk: &host::Disk) -> log::Log {
    let mut log = open(disk, small_segments());
    for n in 0..10 {
        append(&mut log, n / 2, producer_batch(7, 0, n * 10, 10));
    }
    log
}

#[test]
fn truncation_to_any_offset_updates_epochs_producers_and_high_watermark() {
    on_disk(async |disk| {
        for offset in 0..=100 {
            let mut log = log_with_five_epochs(&disk);
            log.set_high_watermark(90);
            let before = contents(&log);
            log.truncate_to(offset).unwrap();
            let end = if offset == 100 { 100 } else { offset / 10 * 10 };
            assert_eq!(log.end_offset(), end, "truncated to {offset}");
            assert_eq!(contents(&log), before[..end as usize / 10]);
            assert_eq!(log.high_watermark(), end.min(90));
            let fresh = reopen(&disk, small_segments(), false, 0);
            assert_eq!(fresh.epochs(), log.epochs(), "truncated to {offset}");
            assert_eq!(last_batches(fresh.producers()), last_batches(log.producers()), "truncated to {offset}");
            // The producer's sequence and the segment file both continue from the new log end.
            if end > 0 {
                append(&mut log, 9, producer_batch(7, 0, end as i32, 10));
            }
            log.truncate_to(0).unwrap();
            assert_eq!(log.end_offset(), 0);
        }
    });
}

#[test]
fn a_follower_truncates_to_the_leaders_epoch_end() {
    // KIP-279: the leader responds with an epoch below the follower's latest, and the follower truncates the divergent
    // records.
    on_disk(async |disk| {
        let mut log = log_with_five_epochs(&disk);
        assert_eq!(log.epoch_end(3), EpochEnd { epoch: 3, end_offset: 80 });
        assert_eq!(log.epoch_end(9), EpochEnd::UNDEFINED);
        log.truncate_to(70).unwrap();
        assert_eq!(log.epoch_end(3), EpochEnd { epoch: 3, end_offset: 70 });
        assert_eq!(log.latest_epoch(), Some(3));
    });
}

#[test]
fn truncation_to_the_log_end_removes_epochs_without_records() {
    // KAFKA-10706: otherwise the follower keeps requesting an epoch that its leader never saw.
    on_disk(async |disk| {
        let mut log = log_with_five_epochs(&disk);
        log.start_epoch(8).unwrap();
        assert_eq!(log.epoch_end(8), EpochEnd { epoch: 8, end_offset: 100 });
        log.truncate_to(100).unwrap();
        assert_eq!(log.latest_epoch(), Some(4));
        assert_eq!(log.end_offset(), 100);
    });
}

#[test]
fn a_new_epoch_is_cached_before_its_first_record() {
    // KAFKA-7415.
    on_disk(async |disk| {
        let mut log = log_with_five_epochs(&disk);
        log.start_epoch(6).unwrap();
        assert_eq!(log.epoch_end(5), EpochEnd { epoch: 4, end_offset: 100 });
        append(&mut log, 6, batch(3));
        assert_eq!(log.epoch_end(6), EpochEnd { epoch: 6, end_offset: 103 });
        assert_eq!(log.epoch_end(4), EpochEnd { epoch: 4, end_offset: 100 });
    });
}

#[test]
fn a_follower_accepts_batches_older_than_its_own_empty_epoch() {
    on_disk(async |disk| {
        let mut leader = log::Log::open(&disk, "data/leader-0", LogConfig::default(), false, 0, 0, NOW_MS).unwrap();
        append(&mut leader, 1, batch(2));
        append(&mut leader, 1, batch(2));
        let mut follower = open(&disk, LogConfig::default());
        follower.append_as_follower(leader.read(0, 1, 4, true).unwrap().bytes).unwrap();
        follower.start_epoch(2).unwrap();
        follower.append_as_follower(leader.read(2, 1000, 4, true).unwrap().bytes).unwrap();
        assert_eq!(follower.epochs(), leader.epochs());
    });
}

#[test]
fn full_truncation_moves_start_end_and_high_watermark_to_the_new_offset() {
    // KAFKA-9491: the high watermark must move too.
    on_disk(async |disk| {
        for offset in [5, 50, 500] {
            let mut log = log_with_five_epochs(&disk);
            log.set_high_watermark(40);
            log.truncate_fully_and_start_at(offset).unwrap();
            assert_eq!((log.start_offset(), log.end_offset(), log.high_watermark()), (offset, offset, offset));
            assert!(log.recovery_point() <= offset);
            assert_eq!((log.latest_epoch(), log.producers().iter().len()), (None, 0));
            assert_eq!(append(&mut log, 7, batch(1)).base_offset, offset);
            let reopened = reopen(&disk, small_segments(), false, 0);
            assert_eq!((reopened.start_offset(), reopened.end_offset()), (offset, offset + 1));
            log.truncate_fully_and_start_at(0).unwrap();
        }
    });
}

#[test]
fn truncation_below_the_log_start_empties_the_log() {
    on_disk(async |disk| {
        let mut log = open(&disk, small_segments());
        log.truncate_fully_and_start_at(50).unwrap();
        append(&mut log, 0, batch(10));
        log.truncate_to(30).unwrap();
        assert_eq!((log.start_offset(), log.end_offset()), (30, 30));
    });
}
