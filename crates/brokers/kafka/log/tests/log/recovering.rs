use host::Open;
use log::{LogConfig, LogFlaws};

use crate::support::*;

fn path(name: &str) -> String {
    format!("{DIRECTORY}/{name}")
}

fn active_segment_path(disk: &host::Disk) -> String {
    let entries = disk.list(DIRECTORY).unwrap();
    let last = entries.iter().rfind(|entry| entry.name.ends_with(".log"));
    path(&last.expect("a segment").name)
}

#[test]
fn an_empty_directory_is_an_empty_log() {
    on_disk(async |disk| {
        let log = reopen(&disk, LogConfig::default(), true, 77);
        assert_eq!((log.start_offset(), log.end_offset(), log.recovery_point()), (0, 0, 0));
        assert_eq!((log.latest_epoch(), log.segment_count(), log.size()), (None, 1, 0));
    });
}

#[test]
fn reopening_restores_batches_epochs_and_producers() {
    on_disk(async |disk| {
        for clean in [false, true] {
            let mut log = open(&disk, small_segments());
            for n in 0..5 {
                let epoch = n + 10 * i32::from(clean);
                append(&mut log, epoch, producer_batch(n.into(), 0, 0, 5 * n as usize + 1));
            }
            log.close().unwrap();
            let reopened = reopen(&disk, small_segments(), clean, 0);
            assert_eq!(contents(&reopened), contents(&log));
            assert_eq!(reopened.epochs(), log.epochs());
            assert_eq!(reopened.producers(), log.producers());
            assert_eq!((reopened.size(), reopened.segment_count()), (log.size(), log.segment_count()));
            assert_eq!(reopened.recovery().cut, None);
            assert_eq!(reopened.recovery_point(), if clean { log.end_offset() } else { 0 });
            log.truncate_to(0).unwrap();
        }
    });
}

/// The cached epochs after appending in epochs 0 and 1 and reopening the log.
fn epochs_after_reopening(flaws: LogFlaws) -> Vec<i32> {
    on_machine(0, async move |machine: Machine| {
        let disk = machine.start().await;
        let config = LogConfig { flaws, ..small_segments() };
        let mut log = open(&disk, config.clone());
        append(&mut log, 0, batch(10));
        append(&mut log, 1, batch(10));
        reopen(&disk, config, false, 0).epochs().entries().iter().map(|entry| entry.epoch).collect()
    })
}

#[test]
fn epoch_zero_is_recovered_unless_its_flaw_is_on() {
    // KAFKA-10432, the flaw epoch-zero-lost-in-recovery.
    assert_eq!(epochs_after_reopening(LogFlaws::default()), [0, 1]);
    let flaws = LogFlaws { epoch_zero_lost_in_recovery: true, ..LogFlaws::default() };
    assert_eq!(epochs_after_reopening(flaws), [1]);
}

#[test]
fn recovery_truncates_a_torn_or_zeroed_tail() {
    on_disk(async |disk| {
        for (description, tail) in
            [("torn", batch(3).slice(..50)), ("a hole", vec![0; 5000].into()), ("short", vec![1; 9].into())]
        {
            let mut log = open(&disk, LogConfig::default());
            append(&mut log, 0, batch(10));
            disk.open(&active_segment_path(&disk), Open::Existing).unwrap().append(&tail).unwrap();
            let mut reopened = reopen(&disk, LogConfig::default(), false, 0);
            let cut = reopened.recovery().cut.clone().expect(description);
            assert_eq!((cut.offset, cut.bytes, reopened.end_offset()), (10, tail.len() as u64, 10), "{description}");
            assert_eq!(append(&mut reopened, 0, batch(5)).base_offset, 10);
            reopened.truncate_to(0).unwrap();
        }
    });
}

#[test]
fn corruption_above_the_recovery_point_truncates_the_log_and_later_segments() {
    on_disk(async |disk| {
        drop(ten_batches(&disk));
        let first = path(&format!("{:020}.log", 0));
        let file = disk.open(&first, Open::Existing).unwrap();
        let position = file.len() - 1;
        let byte = file.read_at(position, 1).unwrap()[0];
        file.write_at(position, &[byte ^ 1]).unwrap();
        // Recovery does not check the CRCs of segments below the recovery point.
        assert_eq!(reopen(&disk, small_segments(), false, 100).end_offset(), 100);
        assert_eq!(reopen(&disk, small_segments(), true, 0).end_offset(), 100);
        let reopened = reopen(&disk, small_segments(), false, 0);
        assert_eq!(reopened.end_offset(), 10);
        assert_eq!(reopened.recovery().deleted_segments, 4);
        assert_eq!(reopened.segment_count(), 1);
    });
}

#[test]
fn a_corrupt_header_in_a_flushed_segment_does_not_truncate_the_log() {
    on_disk(async |disk| {
        // Flip one bit of the first batch's base offset, length, leader epoch or magic byte.
        for (byte, bit) in [(7, 6), (11, 1), (15, 0), (16, 0)] {
            let mut log = ten_batches(&disk);
            let file = disk.open(&path(&format!("{:020}.log", 0)), Open::Existing).unwrap();
            let valid = file.read_at(byte, 1).unwrap()[0];
            file.write_at(byte, &[valid ^ 1 << bit]).unwrap();
            for (clean, recovery_point) in [(true, 0), (false, 90)] {
                let reopened = reopen(&disk, small_segments(), clean, recovery_point);
                assert_eq!((reopened.start_offset(), reopened.end_offset()), (0, 100), "byte {byte}");
                assert_eq!(
                    (reopened.segment_count(), reopened.epochs()),
                    (log.segment_count(), log.epochs()),
                    "byte {byte}"
                );
                assert!(reopened.read(20, 1000, 100, true).is_ok(), "later segments are readable");
            }
            file.write_at(byte, &[valid]).unwrap();
            log.truncate_to(0).unwrap();
        }
    });
}

#[test]
fn recovery_trims_trailing_bytes_from_a_flushed_segment() {
    on_disk(async |disk| {
        let original = contents(&ten_batches(&disk));
        let first = disk.open(&path(&format!("{:020}.log", 0)), Open::Existing).unwrap();
        let length = first.len();
        first.append(&[0; 34]).unwrap();
        let reopened = reopen(&disk, small_segments(), false, 100);
        assert_eq!((contents(&reopened), reopened.recovery().damaged_segments, first.len()), (original, 0, length));
    });
}

#[test]
fn the_last_segment_is_verified_regardless_of_the_recovery_point() {
    on_disk(async |disk| {
        drop(ten_batches(&disk));
        let file = disk.open(&active_segment_path(&disk), Open::Existing).unwrap();
        let byte = file.read_at(file.len() - 1, 1).unwrap()[0];
        file.write_at(file.len() - 1, &[byte ^ 1]).unwrap();
        let reopened = reopen(&disk, small_segments(), false, 100);
        assert_eq!(reopened.end_offset(), 90);
        assert_eq!(reopened.recovery_point(), 90);
    });
}

#[test]
fn recovery_truncates_the_log_at_a_missing_segment() {
    on_disk(async |disk| {
        drop(ten_batches(&disk));
        let second =
            disk.list(DIRECTORY).unwrap().into_iter().filter(|entry| entry.name.ends_with(".log")).nth(1).unwrap();
        disk.delete(&path(&second.name)).unwrap();
        let reopened = reopen(&disk, small_segments(), false, 0);
        assert_eq!(reopened.segment_count(), 1);
        assert_eq!(reopened.end_offset(), 20);
        assert_eq!(reopened.recovery().deleted_segments, 3);
    });
}

#[test]
fn a_resurrected_segment_inside_the_log_is_dropped() {
    on_disk(async |disk| {
        let log = ten_batches(&disk);
        let stale = path(&format!("{:020}.log", 7));
        disk.open(&stale, Open::New).unwrap().append(&batch(9)).unwrap();
        let reopened = reopen(&disk, small_segments(), false, 0);
        assert_eq!(contents(&reopened), contents(&log));
        assert!(!disk.exists(&stale));
    });
}

#[test]
fn refresh_index_updates_the_active_segments_index_file() {
    on_disk(async |disk| {
        let mut log = open(&disk, small_segments());
        let index = |disk: &host::Disk| {
            let mut names = disk.list(DIRECTORY).unwrap().into_iter().map(|entry| entry.name);
            names.rfind(|name| name.ends_with(".index")).map(|name| disk.read(&path(&name)).unwrap())
        };
        assert_eq!(index(&disk), None);
        log.refresh_index().unwrap();
        assert_eq!(index(&disk), Some(Vec::new()));
        while index(&disk).is_some_and(|bytes| bytes.is_empty()) {
            let next = log.end_offset() as i32;
            append(&mut log, 0, producer_batch(7, 0, next, 1));
            log.refresh_index().unwrap();
            assert!(log.end_offset() < 1_000, "an entry every {} bytes", small_segments().index_interval_bytes);
        }
    });
}

#[test]
fn recovery_tolerates_torn_or_missing_indexes_checkpoints_and_snapshots() {
    on_disk(async |disk| {
        let mut log = open(&disk, small_segments());
        for n in 0..10 {
            append(&mut log, n / 3, producer_batch(7, 0, n * 10, 10));
        }
        log.close().unwrap();
        let corrupt: [fn(&host::Disk, &str); 3] = [
            |disk, path| disk.delete(path).unwrap(),
            |disk, path| disk.open(path, Open::Existing).unwrap().set_len(0).unwrap(),
            |disk, path| {
                let file = disk.open(path, Open::Existing).unwrap();
                let length = file.len() as usize;
                file.write_at(0, &vec![0xff; length / 2]).unwrap();
            },
        ];
        for corrupt in corrupt {
            for clean in [true, false] {
                let names: Vec<String> = disk.list(DIRECTORY).unwrap().into_iter().map(|entry| entry.name).collect();
                assert!(names.iter().any(|name| name.ends_with(".index")) || !clean, "{names:?}");
                for name in names.iter().filter(|name| !name.ends_with(".log")) {
                    corrupt(&disk, &path(name));
                }
                let mut reopened = reopen(&disk, small_segments(), clean, 0);
                assert_eq!(contents(&reopened), contents(&log));
                assert_eq!(reopened.epochs(), log.epochs());
                assert_eq!(last_batches(reopened.producers()), last_batches(log.producers()));
                let stored = log::checkpoint::decode_epochs(&disk.read(&path("leader-epoch-checkpoint")).unwrap());
                assert_eq!(stored.unwrap(), log.epochs().entries());
                reopened.close().unwrap();
            }
        }
    });
}

#[test]
fn the_checkpointed_high_watermark_is_clamped_to_the_log() {
    on_disk(async |disk| {
        drop(ten_batches(&disk));
        for (checkpoint, expected) in [(0, 0), (40, 40), (400, 100), (-1, 0)] {
            let log = log::Log::open(&disk, DIRECTORY, small_segments(), false, 0, checkpoint, NOW_MS).unwrap();
            assert_eq!(log.high_watermark(), expected);
        }
    });
}

#[test]
fn expired_producers_are_not_loaded() {
    on_disk(async |disk| {
        let mut log = open(&disk, small_segments());
        append(&mut log, 0, producer_batch(7, 0, 0, 1));
        let later = NOW_MS + log.config().producer_id_expiration_ms;
        let reopened = log::Log::open(&disk, DIRECTORY, small_segments(), false, 0, 0, later).unwrap();
        assert_eq!(reopened.producers().iter().len(), 0);
        assert_eq!(reopen(&disk, small_segments(), false, 0).producers().iter().len(), 1);
    });
}
