//! Checks that arbitrary bytes, on disk or in an append, never make the log panic.

use bytes::Bytes;
use host::Open;
use log::LogConfig;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use crate::support::*;

/// Generates valid batches with some bytes changed or cut off, or random bytes.
fn bytes() -> impl Strategy<Value = Vec<u8>> {
    let changes = prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 0..4);
    let mutated = (1usize..4, any::<prop::sample::Index>(), changes).prop_map(|(batches, cut, changes)| {
        let mut bytes: Vec<u8> = Vec::new();
        for n in 0..batches {
            let mut one = producer_batch(3, 0, n as i32 * 2, 2).to_vec();
            wire::batch::set_base_offset(&mut one, n as i64 * 2);
            wire::batch::set_leader_epoch(&mut one, 1);
            bytes.extend(one);
        }
        for (at, byte) in changes {
            *at.get_mut(&mut bytes) = byte;
        }
        bytes.truncate(cut.index(bytes.len() * 2));
        bytes
    });
    prop_oneof![mutated, prop::collection::vec(any::<u8>(), 0..300)]
}

/// Checks many inputs in one world, because a world is more expensive to create than a log.
fn for_many_inputs(check: impl Fn(&host::Disk, Vec<u8>, String) + Send + 'static) {
    on_disk(async move |disk| {
        let mut runner = TestRunner::deterministic();
        for n in 0..1000 {
            let input = bytes().new_tree(&mut runner).expect("the strategy generates a value").current();
            check(&disk, input, format!("data/fuzz-{n}"));
        }
    });
}

#[test]
fn any_segment_file_recovers_to_a_valid_log() {
    for_many_inputs(|disk, content, directory| {
        disk.create_dir_all(&directory).unwrap();
        let file = disk.open(&format!("{directory}/{:020}.log", 0), Open::New).unwrap();
        file.append(&content).unwrap();
        for clean in [true, false] {
            let mut log = log::Log::open(disk, &directory, small_segments(), clean, 0, 9, NOW_MS).unwrap();
            let batches = contents(&log);
            assert_eq!(batches.last().map_or(0, |batch| batch.next_offset()), log.end_offset());
            let _ = log.offset_for_timestamp(NOW_MS);
            if !clean {
                let scanned =
                    log::scan::scan(&[(format!("{:020}.log", 0), file.read_at(0, 10_000).unwrap().to_vec())], true);
                assert_eq!(scanned.problems, []);
                assert_eq!(scanned.log_end, log.end_offset());
                append(&mut log, i32::MAX, batch(1));
                log.truncate_to(log.end_offset() / 2).unwrap();
            }
        }
    });
}

#[test]
fn any_append_is_valid_or_leaves_the_log_unchanged() {
    for_many_inputs(|disk, content, directory| {
        let mut log = log::Log::open(disk, &directory, LogConfig::default(), false, 0, 0, NOW_MS).unwrap();
        let content = Bytes::from(content);
        for attempt in 0..3 {
            let (size, end) = (log.size(), log.end_offset());
            let rejected = match attempt {
                0 => log.append_as_leader(content.clone(), 1, NOW_MS).is_err(),
                1 => log.append_as_coordinator(content.clone(), 1, NOW_MS).is_err(),
                _ => log.append_as_follower(content.clone()).is_err(),
            };
            assert!(!rejected || (log.size(), log.end_offset()) == (size, end));
        }
        let reopened = log::Log::open(disk, &directory, LogConfig::default(), false, 0, 0, NOW_MS).unwrap();
        assert_eq!(reopened.recovery().cut, None, "accepted batches must pass recovery");
        assert_eq!(contents(&reopened), contents(&log));
    });
}
