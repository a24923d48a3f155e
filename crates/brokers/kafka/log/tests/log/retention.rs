use host::sim::Keep;
use log::Log;
use wire::batch::BatchBuilder;

use crate::support::*;

#[test]
fn retention_deletes_whole_segments_below_the_high_watermark_only() {
    on_disk(async |disk| {
        let mut log = ten_batches(&disk);
        flush(&mut log).await;
        assert_eq!(log.delete_segments_before(100).unwrap(), 0, "nothing is committed (KAFKA-5634)");
        log.set_high_watermark(35);
        let start = log.delete_segments_before(100).unwrap();
        assert!(start > 0 && start <= 35, "{start}");
        assert_eq!(log.epochs().entries()[0].start_offset, start);
        assert_eq!(contents(&log)[0].base_offset, start);
        log.set_high_watermark(100);
        for _ in 0..10 {
            flush(&mut log).await;
            log.delete_segments_before(100).unwrap();
        }
        assert_eq!(log.segment_count(), 1, "the active segment stays");
        assert!(log.end_offset() == 100 && log.start_offset() < 100);
    });
}

#[test]
fn deleting_all_sealed_segments_preserves_the_end_offset() {
    on_disk(async |disk| {
        let mut log = ten_batches(&disk);
        log.set_high_watermark(100);
        log.seal().unwrap();
        flush(&mut log).await;
        assert_eq!(log.delete_segments_before(100).unwrap(), 100);
        log.seal().unwrap();
        assert_eq!((log.segment_count(), log.size()), (1, 0), "an empty segment is not sealed");
        flush(&mut log).await;
        drop(log);
        let mut log = reopen(&disk, small_segments(), false, 100);
        assert_eq!((log.start_offset(), log.end_offset()), (100, 100));
        assert_eq!(append(&mut log, 3, batch(1)).base_offset, 100);
    });
}

#[test]
fn size_retention_selects_the_oldest_segments_beyond_the_limit() {
    on_disk(async |disk| {
        let log = ten_batches(&disk);
        assert_eq!(log.offset_for_size(log.size()), 0);
        assert_eq!(log.offset_for_size(0), 100);
        let first = log.offset_for_size(log.size() / 2);
        assert!(first > 0 && first < 100, "{first}");
    });
}

#[test]
fn time_retention_uses_the_largest_timestamp_and_keeps_segments_without_one() {
    on_disk(async |disk| {
        let log = ten_batches(&disk);
        assert_eq!((log.offset_for_age(NOW_MS), log.offset_for_age(NOW_MS + 1)), (0, 100));
        let mut no_timestamp = BatchBuilder::default();
        no_timestamp.append(-1, None, Some(b"a"), &[]);
        let mut log = Log::open(&disk, "data/timeless", small_segments(), false, 0, 0, NOW_MS).unwrap();
        append(&mut log, 0, no_timestamp.build(0, -1));
        assert_eq!(log.offset_for_age(NOW_MS + 1), 0);
    });
}

#[test]
fn retention_keeps_unflushed_segments() {
    on_disk(async |disk| {
        let mut log = ten_batches(&disk);
        log.set_high_watermark(100);
        assert_eq!(log.delete_segments_before(100).unwrap(), 0);
    });
}

#[test]
fn producer_state_survives_segment_deletion() {
    // KAFKA-7190: a retry is deduplicated even after retention has deleted the batch.
    on_machine(3, async |machine: Machine| {
        let disk = machine.start().await;
        let mut log = open(&disk, small_segments());
        append(&mut log, 0, producer_batch(42, 0, 0, 10));
        for _ in 0..9 {
            append(&mut log, 0, batch(10));
        }
        log.set_high_watermark(100);
        for _ in 0..10 {
            flush(&mut log).await;
            log.delete_segments_before(100).unwrap();
        }
        assert!(log.start_offset() >= 10);
        let producers = log.producers().clone();
        assert_eq!(producers.iter().len(), 1);
        let disk = machine.lose_power(Keep::None).await;
        let log = reopen(&disk, small_segments(), false, 100);
        assert!(log.start_offset() >= 10);
        assert_eq!(log.producers(), &producers);
    });
}

#[test]
fn a_power_loss_between_deletions_leaves_no_gap() {
    for seed in 0..40 {
        on_machine(seed, async |machine: Machine| {
            let disk = machine.start().await;
            let mut log = ten_batches(&disk);
            flush(&mut log).await;
            log.set_high_watermark(100);
            for _ in 0..3 {
                log.delete_segments_before(100).unwrap();
            }
            let start = log.start_offset();
            let disk = machine.lose_power(Keep::Random).await;
            let log = reopen(&disk, small_segments(), false, 0);
            assert_eq!((log.end_offset(), &log.recovery().cut), (100, &None));
            assert!(log.start_offset() <= start);
        });
    }
}

#[test]
fn deleted_records_are_unreadable_and_the_start_offset_is_restored_after_a_restart() {
    on_disk(async |disk| {
        let mut log = ten_batches(&disk);
        assert_eq!(log.delete_records_before(15).unwrap(), 0, "nothing is committed");
        log.set_high_watermark(40);
        assert_eq!(log.delete_records_before(15).unwrap(), 15, "inside a batch");
        assert_eq!(log.delete_records_before(5).unwrap(), 15, "the log start offset never decreases");
        assert!(log.read(14, 1_000, 100, true).is_err());
        assert_eq!(log.read(15, 1_000, 100, true).unwrap().batches[0].base_offset, 10);
        assert_eq!(log.epochs().entries()[0].start_offset, 15);
        assert_eq!(log.start_within_segment(), Some(15));
        flush(&mut log).await;
        assert_eq!(log.delete_records_before(30).unwrap(), 30);
        assert!(log.has_segment_before(30));
        assert_eq!(log.delete_segments_before(30).unwrap(), 30, "only whole segments are deleted");
        assert!(!log.has_segment_before(30));
        flush(&mut log).await;
        let mut log = reopen(&disk, small_segments(), false, 100);
        log.restore_start(30).unwrap();
        assert_eq!((log.start_offset(), log.end_offset()), (30, 100));
        log.restore_start(120).unwrap();
        assert_eq!(
            (log.start_offset(), log.end_offset()),
            (120, 120),
            "a log that ends below the checkpoint restarts there"
        );
    });
}

#[test]
fn a_followers_log_may_start_inside_a_batch() {
    on_disk(async |disk| {
        let leader = ten_batches(&disk);
        let copied = leader.read(25, 1_000, 100, true).unwrap();
        assert_eq!(copied.batches[0].base_offset, 20);
        let mut log = Log::open(&disk, "data/copied", small_segments(), false, 0, 0, NOW_MS).unwrap();
        log.truncate_fully_and_start_at(25).unwrap();
        let appended = log.append_as_follower(copied.bytes.clone()).unwrap();
        assert_eq!(appended, copied.batches);
        assert_eq!((log.start_offset(), log.end_offset()), (25, copied.batches.last().unwrap().next_offset()));
        assert!(log.append_as_follower(copied.bytes).is_err(), "the batches are accepted only once");
    });
}
