use std::collections::BTreeMap;

use bytes::Bytes;
use host::sim::Keep;
use host::{Disk, Open};
use log::{CleanerStats, CleaningJob, Log, LogConfig};
use wire::batch::{BatchBuilder, Record, records};

use crate::support::*;

fn compacted_config() -> LogConfig {
    LogConfig { compact: true, delete_retention_ms: 0, ..small_segments() }
}

/// A batch of three records from producer 7, with five keys and unique values. Every ninth record is a tombstone.
fn keyed_batch(number: i32) -> Bytes {
    let mut builder = BatchBuilder::default();
    builder.producer(7, 0, number * 3);
    for n in number * 3..number * 3 + 3 {
        let (key, value) = (format!("key {}", n % 5), format!("value {n}"));
        builder.append(NOW_MS, Some(key.as_bytes()), (n % 9 != 0).then_some(value.as_bytes()), &[]);
    }
    builder.build(0, -1)
}

/// A flushed log of thirty batches in five epochs, all committed.
async fn thirty_batches(disk: &Disk) -> Log {
    let mut log = open(disk, compacted_config());
    for number in 0..30 {
        append(&mut log, number / 6, keyed_batch(number));
    }
    flush(&mut log).await;
    log.set_high_watermark(log.end_offset());
    log
}

fn all_records(log: &Log) -> Vec<Record> {
    let mut found = Vec::new();
    let mut from = log.start_offset();
    while from < log.end_offset() {
        let read = log.read(from, usize::MAX, i64::MAX, true).expect("in range");
        from = read.batches.last().expect("at least one").next_offset();
        let mut bytes = read.bytes;
        for batch in &read.batches {
            found.extend(records(&bytes.split_to(batch.bytes as usize)).expect("a valid batch"));
        }
    }
    found
}

/// The last record of each key, sorted by offset.
fn latest_per_key(records: &[Record]) -> Vec<Record> {
    let by_key: BTreeMap<_, _> = records.iter().map(|record| (record.key.clone(), record.clone())).collect();
    let mut latest: Vec<Record> = by_key.into_values().collect();
    latest.sort_by_key(|record| record.offset);
    latest
}

/// Runs a cleaning and stops at crash point number `steps`. Returns `None` if it stopped early.
async fn clean_until_step(log: &mut Log, now_ms: i64, steps: usize) -> Option<CleanerStats> {
    let mut left = steps;
    let mut step = move || left.checked_sub(1).map(|rest| left = rest);
    let mut clean: CleaningJob = log.begin_clean(now_ms).expect("there is something to clean");
    clean.read_keys().await.expect("valid segments");
    step()?;
    while let Some(rewritten) = clean.rewrite_next().await.expect("valid segments") {
        step()?;
        assert!(log.begin_swap(&rewritten).expect("a healthy disk"));
        step()?;
        clean.sync().await.expect("a healthy disk");
        step()?;
        assert!(log.finish_swap(rewritten).expect("a healthy disk"));
        step()?;
        clean.sync().await.expect("a healthy disk");
        step()?;
    }
    log.end_clean(clean)
}

async fn clean_all(log: &mut Log, now_ms: i64) -> CleanerStats {
    clean_until_step(log, now_ms, usize::MAX).await.expect("the log was not truncated")
}

#[test]
fn cleaning_keeps_the_latest_record_of_each_key_and_the_active_segment() {
    on_disk(async |disk| {
        let mut log = thirty_batches(&disk).await;
        let (before, epochs, end) = (all_records(&log), log.epochs().latest(), log.end_offset());
        let to = log.cleanable(NOW_MS).expect("sealed segments").to;
        let cleaned = clean_all(&mut log, NOW_MS).await;
        assert_eq!((cleaned.from, cleaned.to, log.first_dirty_offset()), (0, to, to));
        let (below, above): (Vec<_>, Vec<_>) = before.into_iter().partition(|record| record.offset < to);
        let expected = [latest_per_key(&below), above].concat();
        assert_eq!(all_records(&log), expected);
        assert_eq!(i64::from(cleaned.kept + cleaned.removed), to);
        assert_eq!((log.epochs().latest(), log.end_offset(), log.start_offset()), (epochs, end, 0));
        // Offsets and sequence numbers continue after the cleaning.
        assert_eq!(append(&mut log, 9, keyed_batch(30)).base_offset, end);
    });
}

#[test]
fn a_cleaned_log_is_the_same_when_it_is_opened_again() {
    on_disk(async |disk| {
        let mut log = thirty_batches(&disk).await;
        clean_all(&mut log, NOW_MS).await;
        for (clean, recovery_point) in [(true, 0), (false, 0), (false, log.recovery_point())] {
            let reopened = reopen(&disk, compacted_config(), clean, recovery_point);
            assert_eq!((reopened.recovery().cut.clone(), reopened.recovery().deleted_segments), (None, 0));
            assert_eq!(all_records(&reopened), all_records(&log));
            assert_eq!(reopened.end_offset(), log.end_offset());
            assert_eq!(reopened.epochs(), log.epochs(), "epochs keep their start offsets after compaction");
            let last = |log: &Log| log.producers().get(7).expect("known").last_sequence();
            assert_eq!(last(&reopened), last(&log));
        }
    });
}

#[test]
fn cleaning_again_removes_only_expired_tombstones() {
    on_disk(async |disk| {
        let mut log = open(&disk, LogConfig { delete_retention_ms: 50, ..compacted_config() });
        for number in 0..30 {
            append(&mut log, 0, keyed_batch(number));
        }
        log.set_high_watermark(log.end_offset());
        let to = clean_all(&mut log, NOW_MS).await.to;
        let once = all_records(&log);
        for (now_ms, tombstones) in [(NOW_MS + 49, true), (NOW_MS + 50, false)] {
            log.set_first_dirty_offset(0);
            clean_all(&mut log, now_ms).await;
            let is_removed = |record: &Record| record.value.is_none() && record.offset < to && !tombstones;
            assert_eq!(
                all_records(&log),
                once.iter().filter(|record| !is_removed(record)).cloned().collect::<Vec<_>>()
            );
        }
        assert!(
            once.iter().any(|record| record.value.is_none() && record.offset < to),
            "the test needs a tombstone to remove"
        );
    });
}

#[test]
fn a_cleaned_log_stays_valid_after_compaction_is_disabled() {
    on_disk(async |disk| {
        let mut log = thirty_batches(&disk).await;
        clean_all(&mut log, NOW_MS).await;
        let expected = all_records(&log);
        let delete_policy = LogConfig { compact: false, ..compacted_config() };
        for (clean, recovery_point) in [(true, 0), (false, log.recovery_point())] {
            let mut reopened = reopen(&disk, delete_policy.clone(), clean, recovery_point);
            assert_eq!((reopened.recovery().cut.clone(), all_records(&reopened)), (None, expected.clone()));
            let mut follower =
                Log::open(&disk, &format!("data/copy-{clean}"), delete_policy.clone(), true, 0, 0, NOW_MS).unwrap();
            while follower.end_offset() < log.end_offset() {
                let read = log.read(follower.end_offset(), 500, i64::MAX, true).unwrap();
                follower.append_as_follower(read.bytes).unwrap();
            }
            assert_eq!(all_records(&follower), expected);
            let last = log.read(log.end_offset() - 1, usize::MAX, i64::MAX, true).unwrap();
            reopened.truncate_to(log.end_offset() - 1).unwrap();
            reopened.append_as_follower(last.bytes).unwrap();
            assert_eq!(all_records(&reopened), expected, "truncation keeps the earlier records");
        }
    });
}

#[test]
fn latest_records_survive_a_crash_or_power_loss_at_any_cleaning_step() {
    let mut finished = false;
    for steps in 0.. {
        for seed in 0..12 {
            finished = on_machine(seed, async move |machine: Machine| {
                let disk = machine.start().await;
                let mut log = thirty_batches(&disk).await;
                let (before, end) = (all_records(&log), log.end_offset());
                let finished = clean_until_step(&mut log, NOW_MS, steps).await.is_some();
                let disk = match seed {
                    0 => machine.crash().await,
                    1 => machine.lose_power(Keep::None).await,
                    2 => machine.lose_power(Keep::All).await,
                    _ => machine.lose_power(Keep::Random).await,
                };
                let mut reopened = reopen(&disk, compacted_config(), false, end);
                let context = format!("seed {seed} after {steps} steps");
                assert_eq!((reopened.recovery().cut.clone(), reopened.end_offset()), (None, end), "{context}");
                let found = all_records(&reopened);
                assert!(found.iter().all(|record| before.contains(record)), "{context}");
                assert_eq!(latest_per_key(&found), latest_per_key(&before), "{context}");
                let names: Vec<String> = disk.list(DIRECTORY).unwrap().into_iter().map(|entry| entry.name).collect();
                assert!(
                    !names.iter().any(|name| name.ends_with("swap") || name.ends_with("cleaned")),
                    "{context}: {names:?}"
                );
                // The next cleaning completes the interrupted one.
                reopened.set_high_watermark(end);
                clean_all(&mut reopened, NOW_MS).await;
                assert_eq!(latest_per_key(&all_records(&reopened)), latest_per_key(&before), "{context}");
                finished
            });
        }
        if finished {
            break;
        }
    }
    assert!(finished);
}

#[test]
fn truncation_aborts_a_cleaning_and_recovery_does_not_undo_the_truncation() {
    for steps in 0..5 {
        for crash in [true, false] {
            on_machine(steps, async move |machine: Machine| {
                let disk = machine.start().await;
                let mut log = thirty_batches(&disk).await;
                let mut clean = log.begin_clean(NOW_MS).unwrap();
                clean.read_keys().await.unwrap();
                let rewritten = clean.rewrite_next().await.unwrap().unwrap();
                if steps > 0 {
                    assert!(log.begin_swap(&rewritten).unwrap());
                }
                if steps > 1 {
                    clean.sync().await.unwrap();
                }
                let rewritten = match steps > 2 {
                    true => {
                        assert!(log.finish_swap(rewritten).unwrap());
                        None
                    }
                    false => Some(rewritten),
                };
                log.truncate_to(2).unwrap();
                let other = append(&mut log, 7, keyed_batch(50));
                if let Some(rewritten) = rewritten {
                    let swapped = if steps > 0 { log.finish_swap(rewritten) } else { log.begin_swap(&rewritten) };
                    assert!(!swapped.unwrap(), "the truncation aborts the swap");
                }
                flush(&mut log).await;
                let expected = all_records(&log);
                let disk = if crash { machine.crash().await } else { machine.lose_power(Keep::Random).await };
                let reopened = reopen(&disk, compacted_config(), false, log.recovery_point());
                assert_eq!(contents(&reopened).last(), Some(&other));
                assert_eq!(all_records(&reopened), expected);
            });
        }
    }
}

#[test]
fn a_follower_of_a_cleaned_log_ends_with_the_same_records() {
    on_disk(async |disk| {
        let mut leader = thirty_batches(&disk).await;
        clean_all(&mut leader, NOW_MS).await;
        let other = "data/copy-0";
        let mut follower = Log::open(&disk, other, compacted_config(), false, 0, 0, NOW_MS).unwrap();
        while follower.end_offset() < leader.end_offset() {
            let read = leader.read(follower.end_offset(), 500, i64::MAX, true).unwrap();
            follower.append_as_follower(read.bytes).unwrap();
        }
        assert_eq!(all_records(&follower), all_records(&leader));
        assert_eq!(follower.epochs().latest(), leader.epochs().latest());
        let reopened = Log::open(&disk, other, compacted_config(), false, 0, 0, NOW_MS).unwrap();
        assert_eq!((reopened.recovery().cut.clone(), all_records(&reopened)), (None, all_records(&leader)));
    });
}

#[test]
fn a_cleaned_log_can_be_read_and_truncated_at_any_offset() {
    on_disk(async |disk| {
        let mut log = thirty_batches(&disk).await;
        clean_all(&mut log, NOW_MS).await;
        let records = all_records(&log);
        for offset in (0..log.end_offset()).rev() {
            if offset >= log.end_offset() {
                // The previous truncation removed the whole batch and the gap before it.
                continue;
            }
            let read = log.read(offset, usize::MAX, i64::MAX, true).unwrap();
            assert!(read.batches.first().is_some_and(|batch| batch.last_offset >= offset), "at {offset}");
            log.truncate_to(offset).unwrap();
            assert!(log.end_offset() <= offset);
            let kept: Vec<Record> = records.iter().filter(|it| it.offset < log.end_offset()).cloned().collect();
            assert_eq!(all_records(&log), kept, "truncated to {offset}");
            assert!(
                log.first_dirty_offset() <= log.end_offset(),
                "records appended after a truncation are dirty (KAFKA-3330)"
            );
        }
    });
}

#[test]
fn timestamp_lookup_skips_removed_records() {
    on_disk(async |disk| {
        let mut log = thirty_batches(&disk).await;
        clean_all(&mut log, NOW_MS).await;
        let first = all_records(&log)[0].offset;
        assert!(first > 0);
        assert_eq!(log.offset_for_timestamp(NOW_MS).unwrap(), Some((first, NOW_MS)));
    });
}

#[test]
fn uncommitted_active_and_recent_segments_are_not_cleanable() {
    on_disk(async |disk| {
        let mut log = thirty_batches(&disk).await;
        let sealed = log.cleanable(NOW_MS).unwrap().to;
        assert!(sealed < log.end_offset());
        log.set_high_watermark(sealed / 2);
        assert!(log.cleanable(NOW_MS).unwrap().to <= sealed / 2);
        log.set_high_watermark(log.end_offset());
        log.set_config(LogConfig { min_compaction_lag_ms: 1000, ..compacted_config() });
        assert_eq!(log.cleanable(NOW_MS + 999), None);
        assert_eq!(log.cleanable(NOW_MS + 1000).unwrap().to, sealed);
        log.set_config(LogConfig { compact: false, ..compacted_config() });
        assert_eq!(log.cleanable(NOW_MS), None);
    });
}

#[test]
fn dirty_records_are_overdue_after_the_max_compaction_lag() {
    on_disk(async |disk| {
        let mut log = thirty_batches(&disk).await;
        log.set_config(LogConfig { max_compaction_lag_ms: 1000, ..compacted_config() });
        let overdue = |log: &Log, now_ms| log.cleanable(now_ms).unwrap().overdue;
        assert_eq!((overdue(&log, NOW_MS + 1000), overdue(&log, NOW_MS + 1001)), (false, true));
        clean_all(&mut log, NOW_MS).await;
        assert!(!overdue(&log, NOW_MS + 1001), "a clean log is never overdue");
    });
}

#[test]
fn a_damaged_segment_is_not_cleaned() {
    on_disk(async |disk| {
        let log = thirty_batches(&disk).await;
        let first = disk.open(&format!("{DIRECTORY}/{:020}.log", 0), Open::Existing).unwrap();
        let byte = first.read_at(70, 1).unwrap()[0];
        first.write_at(70, &[byte ^ 1]).unwrap();
        let mut clean = log.begin_clean(NOW_MS).unwrap();
        assert!(matches!(clean.read_keys().await, Err(log::CleanError::Corrupt { position: 0, .. })));
    });
}

#[test]
fn a_compacted_log_rejects_missing_keys_empty_batches_and_overflowing_offsets() {
    on_disk(async |disk| {
        let mut log = open(&disk, compacted_config());
        let mut max_offset = keyed_batch(0).to_vec();
        wire::batch::set_base_offset(&mut max_offset, i64::MAX);
        let mut keyless = BatchBuilder::default();
        keyless.append(NOW_MS, None, Some(b"value"), &[]);
        let empty = BatchBuilder::default().build(0, -1);
        for bytes in [keyless.build(0, -1), empty, max_offset.into()] {
            let error = log.append_as_leader(bytes, 0, NOW_MS).unwrap_err();
            assert_eq!(error.code(), wire::kafka::ErrorCode::InvalidRecord);
        }
        assert_eq!(log.end_offset(), 0);
    });
}
