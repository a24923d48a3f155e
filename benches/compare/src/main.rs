//! Compares the CPU time per record of an Odradek cluster, madsim-rdkafka's broker, and bare madsim messages.
//!
//! Eight producers each send 5,000 records of 100 bytes per second, in batches of 1, 10, 100 and 1,000, and one
//! consumer reads them all. The runs alternate, so that other load on the machine affects all of them equally. Each is a
//! process of its own, so that none reuses the memory of an earlier one. Usage:
//! `cargo run --release [ROUNDS [BATCH]...]`, after `cargo build --release` in the repository's root.

mod cluster;
mod messages;
mod single;

use std::process::Command;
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

/// Runs a subject in a new process, and returns its records per second of CPU time.
fn measure(name: &str, batch: u64) -> f64 {
    let program = std::env::current_exe().expect("the program has a path");
    let before = cpu_time();
    let output = Command::new(program).args([name, &batch.to_string()]).output().expect("the program starts");
    assert!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stderr));
    let records: f64 = String::from_utf8_lossy(&output.stdout).trim().parse().expect("a subject prints its count");
    records / (cpu_time() - before).as_secs_f64()
}

fn median(samples: &mut [f64]) -> f64 {
    samples.sort_by(f64::total_cmp);
    samples[samples.len() / 2]
}

fn main() {
    let mut arguments = std::env::args().skip(1).peekable();
    let subject = SUBJECTS.iter().find(|(name, _)| arguments.next_if_eq(name).is_some());
    let mut numbers = arguments.map(|argument| argument.parse::<u64>().expect("a number"));
    if let Some((_, run)) = subject {
        return println!("{}", run(numbers.next().expect("a batch size")));
    }
    let rounds = numbers.next().unwrap_or(5);
    let batches: Vec<u64> = if numbers.len() == 0 { BATCHES.into() } else { numbers.collect() };
    println!("Records per core-second, median of {rounds} (least to most); the ratio is to madsim-rdkafka.\n");
    println!("| records a batch | {} |", SUBJECTS.map(|(name, _)| name).join(" | "));
    println!("|---|{}", "---|".repeat(SUBJECTS.len()));
    for batch in batches {
        let mut samples = SUBJECTS.map(|_| Vec::new());
        for _ in 0..rounds {
            for ((name, _), samples) in SUBJECTS.iter().zip(&mut samples) {
                samples.push(measure(name, batch));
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
