//! Compares the CPU time per record of an Odradek cluster, madsim-rdkafka's broker, and bare madsim messages.
//!
//! Eight producers each send 5,000 records of 100 bytes per second, in batches of 1, 10, 100 and 1,000, and one
//! consumer reads them all. The runs alternate, so that other load on the machine affects all of them equally. Usage:
//! `cargo run --release [ROUNDS [BATCH]...]`, after `cargo build --release` in the repository's root.

mod cluster;
mod messages;
mod single;

use std::time::Duration;

use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const PRODUCERS: u32 = 8;
/// The time between two records of a producer.
const SEND_INTERVAL: Duration = Duration::from_micros(200);
/// The size of a record's value in bytes.
const VALUE: usize = 100;
/// The total number of records, for the subjects that have no scenario.
const RECORDS: u64 = 960_000;
/// The batch sizes to measure by default, in records.
const BATCHES: [u64; 4] = [1, 10, 100, 1000];

/// A system to compare: its name, and a function that runs it and returns the number of records acknowledged and read.
type Subject = (&'static str, fn(batch: u64) -> u64);

const SUBJECTS: [Subject; 4] = [
    ("3 replicas, judged", |batch| cluster::run(batch, 3)),
    ("1 replica, judged", |batch| cluster::run(batch, 1)),
    ("madsim-rdkafka", single::run),
    ("bare messages", messages::run),
];

/// Returns the CPU time that this process and its finished children have used.
fn cpu_time() -> Duration {
    let microseconds = [UsageWho::RUSAGE_SELF, UsageWho::RUSAGE_CHILDREN].map(|who| {
        let usage = getrusage(who).expect("the arguments are valid");
        (usage.user_time() + usage.system_time()).num_microseconds().unsigned_abs()
    });
    Duration::from_micros(microseconds.iter().sum())
}

/// Returns records per second of CPU time.
fn measure(run: fn(u64) -> u64, batch: u64) -> f64 {
    let before = cpu_time();
    let records = run(batch);
    records as f64 / (cpu_time() - before).as_secs_f64()
}

fn median(samples: &mut [f64]) -> f64 {
    samples.sort_by(f64::total_cmp);
    samples[samples.len() / 2]
}

fn main() {
    let mut numbers = std::env::args().skip(1).map(|argument| argument.parse::<u64>().expect("a number"));
    let rounds = numbers.next().unwrap_or(5);
    let batches: Vec<u64> = if numbers.len() == 0 { BATCHES.into() } else { numbers.collect() };
    println!("Records per core-second, median of {rounds} (least to most); the ratio is to madsim-rdkafka.\n");
    println!("| records a batch | {} |", SUBJECTS.map(|(name, _)| name).join(" | "));
    println!("|---|{}", "---|".repeat(SUBJECTS.len()));
    for batch in batches {
        let mut samples = SUBJECTS.map(|_| Vec::new());
        for _ in 0..rounds {
            for ((_, run), samples) in SUBJECTS.iter().zip(&mut samples) {
                samples.push(measure(*run, batch));
            }
        }
        let medians = samples.each_mut().map(|samples| median(samples));
        let cells = samples.iter().zip(medians).map(|(samples, median)| {
            let (lowest, highest) = (samples[0] / 1e3, samples[samples.len() - 1] / 1e3);
            format!("{:.0}k ({lowest:.0}k to {highest:.0}k), {:.2}", median / 1e3, median / medians[2])
        });
        println!("| {batch} | {} |", cells.collect::<Vec<_>>().join(" | "));
    }
}
