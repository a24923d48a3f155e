//! Fuzzes log recovery with a segment file of arbitrary bytes.

use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::JoinHandle;

use host::sim::{World, WorldOptions};
use host::{Disk, Host, Open};
use log::{Log, LogConfig};
use trace::{EventId, Name};

const NOW_MS: i64 = 1_700_000_000_000;

/// A simulated disk on which each input is opened as a log.
pub struct LogSegment {
    inputs: Sender<Vec<u8>>,
    done: Receiver<()>,
    simulation: Option<JoinHandle<Result<(), host::sim::Panic>>>,
}

impl Default for LogSegment {
    fn default() -> LogSegment {
        let (inputs, received) = channel::<Vec<u8>>();
        let (finished, done) = channel();
        let simulation = std::thread::spawn(move || {
            host::sim::run(WorldOptions::default(), move |world| Box::pin(open_all(world, received, finished)))
        });
        LogSegment { inputs, done, simulation: Some(simulation) }
    }
}

impl LogSegment {
    /// Writes the input as a segment file, then recovers, reads, appends to and truncates the log.
    ///
    /// # Panics
    /// If the log panics, or is corrupt after recovery.
    pub fn feed(&mut self, input: &[u8]) {
        let _ = self.inputs.send(input.to_vec());
        if self.done.recv().is_err() {
            let ended = self
                .simulation
                .take()
                .expect("the simulation has already ended")
                .join()
                .expect("the simulation thread panicked outside the simulation");
            panic!("{}", ended.expect_err("the simulation ended without a panic"));
        }
    }
}

async fn open_all(world: World, inputs: Receiver<Vec<u8>>, finished: Sender<()>) {
    let (sender, hosts) = channel::<Host>();
    world.add_node(Name::new("disk"), move |host| {
        let _ = sender.send(host);
        Box::pin(std::future::pending())
    });
    world.start("disk", EventId::ROOT);
    world.sleep(1_000_000).await;
    let disk = hosts.recv().expect("the node did not start").disk();
    while let Ok(input) = inputs.recv() {
        open(&disk, &input);
        if finished.send(()).is_err() {
            return;
        }
    }
}

fn open(disk: &Disk, input: &[u8]) {
    const DIRECTORY: &str = "data/fuzzed-0";
    // Small limits, so that segments roll and the index has entries.
    let config = || LogConfig { segment_bytes: 600, index_interval_bytes: 100, ..LogConfig::default() };
    for clean in [true, false] {
        disk.create_dir_all(DIRECTORY).expect("simulated disk failed");
        let name = format!("{:020}.log", 0);
        let file = disk.open(&format!("{DIRECTORY}/{name}"), Open::New).expect("simulated disk failed");
        file.append(input).expect("simulated disk failed");
        let mut log = Log::open(disk, DIRECTORY, config(), clean, 0, 9, NOW_MS).expect("cannot open the log");
        if !clean {
            let left = file.read_at(0, input.len() + 1).expect("simulated disk failed").to_vec();
            let scanned = log::scan::scan(&[(name, left)], true);
            assert_eq!(
                (scanned.problems, scanned.log_end),
                (Vec::new(), log.end_offset()),
                "the recovered segment is corrupt, or ends at another offset"
            );
        }
        let mut from = log.start_offset();
        while from < log.end_offset() {
            let read = log.read(from, 4_096, i64::MAX, true).expect("cannot read the recovered log");
            from = read.batches.last().expect("empty read below the log end offset").last_offset + 1;
        }
        let _ = log.offset_for_timestamp(NOW_MS);
        let _ = log.offset_of_max_timestamp();
        let _ = log.epoch_end(1);
        let end = log.end_offset();
        let mut batch = wire::batch::BatchBuilder::default();
        batch.append(NOW_MS, None, Some(b"after"), &[]);
        // The append may fail, because the input may have reached the maximum offset or epoch.
        if log.append_as_leader(batch.build(0, -1), i32::MAX, NOW_MS).is_ok() {
            assert_eq!(log.end_offset(), end + 1);
        }
        log.truncate_to(log.start_offset() + (log.end_offset() - log.start_offset()) / 2)
            .expect("simulated disk failed");
        drop(log);
        disk.delete_dir_all(DIRECTORY).expect("simulated disk failed");
    }
}
