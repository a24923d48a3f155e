use bytes::Bytes;
use log::{AppendError, AppendOutcome, LogConfig, LogFlaws, ProducerError, TimestampType};
use wire::batch::{BatchBuilder, Compression, EndTransactionMarker, MarkerKind, recompressed, records, verify_crc};
use wire::kafka::ErrorCode;

use crate::support::*;

#[test]
fn a_leader_assigns_offsets_and_stamps_its_epoch_without_touching_the_crc() {
    on_disk(async |disk| {
        let mut log = open(&disk, LogConfig::default());
        append(&mut log, 3, batch(10));
        let sent = batch(5);
        let appended = append(&mut log, 4, sent.clone());
        assert_eq!((appended.base_offset, appended.last_offset, appended.records), (10, 14, 5));
        assert_eq!((log.end_offset(), log.latest_epoch()), (15, Some(4)));
        let read = log.read(10, 10_000, 15, true).unwrap();
        let header = verify_crc(&read.bytes).expect("the CRC is still valid");
        assert_eq!((header.base_offset, header.partition_leader_epoch), (10, 4));
        assert_eq!(header.crc, verify_crc(&sent).unwrap().crc);
        assert_eq!(read.batches, [appended]);
    });
}

fn append_error_code(disk: &host::Disk, config: LogConfig, bytes: impl Into<Bytes>) -> ErrorCode {
    let mut log = open(disk, config);
    let error = log.append_as_leader(bytes.into(), 0, NOW_MS).expect_err("the append fails");
    assert_eq!(log.end_offset(), 0, "nothing was appended");
    assert_eq!(log.size(), 0);
    error.code()
}

#[test]
fn a_leader_rejects_anything_but_one_valid_batch() {
    on_disk(async |disk| {
        let valid = batch(3);
        let mut corrupt = valid.to_vec();
        *corrupt.last_mut().unwrap() ^= 1;
        let mut old_magic = valid.to_vec();
        old_magic[16] = 1;
        let two_batches = [valid.clone(), valid.clone()].concat();
        let mut negative_count = batch(0).to_vec();
        negative_count[57..61].copy_from_slice(&i32::MIN.to_be_bytes());
        let crc = crc32c::crc32c(&negative_count[21..]);
        negative_count[17..21].copy_from_slice(&crc.to_be_bytes());
        let mut with_gap = BatchBuilder::default();
        with_gap.append(0, None, Some(b"a"), &[]);
        with_gap.end_at(7);
        let marker = EndTransactionMarker { kind: MarkerKind::Commit, coordinator_epoch: 0 };
        let default = LogConfig::default;
        for (expected, config, bytes) in [
            (ErrorCode::CorruptMessage, default(), corrupt.into()),
            (ErrorCode::CorruptMessage, default(), valid.slice(..valid.len() - 1)),
            (ErrorCode::CorruptMessage, default(), Bytes::new()),
            (ErrorCode::UnsupportedForMessageFormat, default(), old_magic.into()),
            (ErrorCode::InvalidRecord, default(), two_batches.into()),
            (ErrorCode::InvalidRecord, default(), batch(0)),
            (ErrorCode::InvalidRecord, default(), negative_count.into()),
            (ErrorCode::InvalidRecord, default(), with_gap.build(0, -1)),
            (ErrorCode::InvalidRecord, default(), producer_batch(5, 0, -1, 1)),
            (ErrorCode::InvalidRecord, default(), producer_batch(5, -1, 0, 1)),
            (ErrorCode::InvalidRecord, default(), marker.to_batch(0, -1, 5, 0, 0)),
            (ErrorCode::MessageTooLarge, LogConfig { max_message_bytes: 80, ..default() }, valid.clone()),
            (ErrorCode::RecordListTooLarge, LogConfig { segment_bytes: 80, ..default() }, valid.clone()),
        ] {
            assert_eq!(append_error_code(&disk, config, bytes.clone()), expected, "{} bytes", bytes.len());
        }
    });
}

#[test]
fn a_leader_recompresses_to_the_topics_codec_and_still_detects_retries() {
    on_disk(async |disk| {
        let gzip = LogConfig { compression: Some(Compression::Gzip), ..LogConfig::default() };
        let mut log = open(&disk, gzip.clone());
        let sent = producer_batch(5, 0, 0, 200);
        let appended = append(&mut log, 0, sent.clone());
        let stored = log.read(0, 100_000, 200, true).unwrap().bytes;
        assert!(stored.len() < sent.len() / 2, "{} bytes of {}", stored.len(), sent.len());
        assert_eq!(
            (verify_crc(&stored).unwrap().compression(), appended.bytes as usize),
            (Ok(Compression::Gzip), stored.len())
        );
        assert_eq!(records(&stored), records(&sent));
        assert!(matches!(
            log.append_as_leader(sent.clone(), 0, NOW_MS),
            Ok(AppendOutcome::Duplicate { base_offset: 0, .. })
        ));
        // A batch that fits when compressed may be too large after the topic decompresses it.
        let plain = LogConfig {
            compression: Some(Compression::None),
            max_message_bytes: (sent.len() - 1) as u32,
            ..LogConfig::default()
        };
        log.set_config(plain);
        let next_batch = recompressed(&producer_batch(5, 0, 200, 200), Compression::Zstd).unwrap();
        let rejected = log.append_as_leader(next_batch, 0, NOW_MS).expect_err("the batch is too large");
        assert_eq!((rejected.code(), log.end_offset()), (ErrorCode::MessageTooLarge, 200));
    });
}

#[test]
fn a_leader_of_an_older_epoch_cannot_append() {
    on_disk(async |disk| {
        let mut log = open(&disk, LogConfig::default());
        log.start_epoch(5).unwrap();
        assert!(matches!(log.append_as_leader(batch(1), 4, NOW_MS), Err(AppendError::Discontinuity(_))));
    });
}

#[test]
fn a_retry_returns_the_original_offsets_and_is_not_appended() {
    on_disk(async |disk| {
        let mut log = open(&disk, LogConfig::default());
        append(&mut log, 0, batch(7));
        append(&mut log, 0, producer_batch(42, 1, 0, 3));
        append(&mut log, 0, producer_batch(42, 1, 3, 2));
        let retry = log.append_as_leader(producer_batch(42, 1, 0, 3), 0, NOW_MS).unwrap();
        let expected = AppendOutcome::Duplicate {
            base_offset: 7,
            last_offset: 9,
            timestamp: NOW_MS,
            producer_id: 42,
            producer_epoch: 1,
            sequence: 0,
        };
        assert_eq!(retry, expected);
        assert_eq!(log.end_offset(), 12);
    });
}

#[test]
fn with_no_dedup_a_retry_is_rejected_as_out_of_order() {
    // Redpanda #3039, the flaw no-dedup-epoch-bump.
    on_disk(async |disk| {
        let flaws = LogFlaws { no_dedup: true, ..LogFlaws::default() };
        let mut log = open(&disk, LogConfig { flaws, ..LogConfig::default() });
        append(&mut log, 0, producer_batch(42, 1, 0, 3));
        let retry = log.append_as_leader(producer_batch(42, 1, 0, 3), 0, NOW_MS).unwrap_err();
        assert_eq!(retry.code(), ErrorCode::OutOfOrderSequenceNumber);
        assert_eq!(log.end_offset(), 3);
    });
}

#[test]
fn sequence_gaps_and_fenced_epochs_are_rejected_with_kafkas_codes() {
    on_disk(async |disk| {
        let mut log = open(&disk, LogConfig::default());
        append(&mut log, 0, producer_batch(42, 1, 0, 3));
        let gap = log.append_as_leader(producer_batch(42, 1, 4, 1), 0, NOW_MS).unwrap_err();
        assert_eq!(gap.code(), ErrorCode::OutOfOrderSequenceNumber);
        let fenced = log.append_as_leader(producer_batch(42, 0, 3, 1), 0, NOW_MS).unwrap_err();
        assert_eq!(fenced.code(), ErrorCode::InvalidProducerEpoch);
        assert!(matches!(fenced, AppendError::Producer(ProducerError::InvalidProducerEpoch { current: 1, .. })));
    });
}

#[test]
fn a_follower_ends_up_with_the_leaders_bytes_and_state() {
    on_machine(0, async |machine: Machine| {
        let disk = machine.start().await;
        let mut leader = open(&disk, small_segments());
        for n in 0..20 {
            append(&mut leader, n / 6, producer_batch(9, 0, n * 4, 4));
        }
        let config = LogConfig { segment_bytes: 300, ..small_segments() };
        let mut follower = log::Log::open(&disk, "data/other-0", config, false, 0, 0, NOW_MS).unwrap();
        while follower.end_offset() < leader.end_offset() {
            let read = leader.read(follower.end_offset(), 600, i64::MAX, true).unwrap();
            assert_eq!(follower.append_as_follower(read.bytes).unwrap(), read.batches);
        }
        assert_eq!(contents(&follower), contents(&leader));
        assert_eq!(follower.epochs(), leader.epochs());
        assert_eq!(follower.producers(), leader.producers());
        assert!(follower.segment_count() > leader.segment_count());
    });
}

#[test]
fn a_follower_appends_nothing_if_any_fetched_batch_is_invalid() {
    on_disk(async |disk| {
        let mut leader = open(&disk, LogConfig::default());
        for _ in 0..3 {
            append(&mut leader, 2, batch(2));
        }
        let good = leader.read(0, 10_000, 6, true).unwrap().bytes;
        let mut corrupt = good.to_vec();
        *corrupt.last_mut().unwrap() ^= 1;
        let mut lower_epoch = good.to_vec();
        let second = good.len() / 3;
        lower_epoch[second + 12..second + 16].copy_from_slice(&1i32.to_be_bytes());
        let mut follower = log::Log::open(&disk, "data/other-0", LogConfig::default(), false, 0, 0, NOW_MS).unwrap();
        for bad in [corrupt.into(), lower_epoch.into(), good.slice(..good.len() - 1)] {
            assert!(follower.append_as_follower(bad).is_err());
            assert_eq!(follower.end_offset(), 0);
        }
        assert_eq!(follower.append_as_follower(good.clone()).unwrap().len(), 3);
        assert!(follower.append_as_follower(good).is_err(), "repeated batches do not continue the log");
    });
}

#[test]
fn a_segment_is_rolled_before_it_exceeds_its_size_and_when_it_is_old() {
    on_disk(async |disk| {
        let log = ten_batches(&disk);
        for entry in disk.list(DIRECTORY).unwrap() {
            if entry.name.ends_with(".log") {
                let bytes = disk.read(&format!("{DIRECTORY}/{}", entry.name)).unwrap();
                assert!((1..=600).contains(&bytes.len()), "{} has {}", entry.name, bytes.len());
            }
        }
        drop(log);
        let mut log = log::Log::open(&disk, "data/other-0", LogConfig::default(), false, 0, 0, NOW_MS).unwrap();
        for age in [0, log.config().segment_ms, log.config().segment_ms + 1] {
            let mut builder = BatchBuilder::default();
            builder.append(NOW_MS + age, None, None, &[]);
            append(&mut log, 0, builder.build(0, -1));
        }
        assert_eq!(log.segment_count(), 2);
    });
}

#[test]
fn with_log_append_time_the_leaders_clock_stamps_the_batch() {
    on_disk(async |disk| {
        let config = LogConfig { timestamp_type: TimestampType::LogAppendTime, ..LogConfig::default() };
        let mut log = open(&disk, config);
        let AppendOutcome::New(appended) = log.append_as_leader(batch(2), 0, NOW_MS + 5).unwrap() else {
            panic!("expected a new batch");
        };
        assert_eq!(appended.max_timestamp, NOW_MS + 5);
        let bytes = log.read(0, 10_000, 2, true).unwrap().bytes;
        assert_eq!(verify_crc(&bytes).unwrap().crc, appended.crc);
    });
}

#[test]
fn coordinators_may_append_markers() {
    on_disk(async |disk| {
        let mut log = open(&disk, LogConfig::default());
        append(&mut log, 0, producer_batch(5, 0, 0, 1));
        let marker = EndTransactionMarker { kind: MarkerKind::Abort, coordinator_epoch: 3 };
        let appended = log.append_as_coordinator(marker.to_batch(0, -1, 5, 1, NOW_MS), 0, NOW_MS).unwrap();
        assert!(appended.control && appended.transactional);
        assert!(log.append_as_leader(producer_batch(5, 0, 1, 1), 0, NOW_MS).is_err(), "the marker's epoch fences");
    });
}
