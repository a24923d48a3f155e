//! Feeds mutated seeds to a target for a given time, without cargo-fuzz: `endless TARGET SECONDS [SEED]`.

#![allow(clippy::disallowed_types, reason = "the time limit is in real time")]

use std::process::ExitCode;
use std::time::{Duration, Instant};

use odradek_fuzzing::{TARGETS, Target, mutation, seeds};

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let name = arguments.first().map_or("", String::as_str);
    let number = |index: usize| arguments.get(index).and_then(|text| text.parse::<u64>().ok());
    let (Some(mut target), Some(seconds)) = (Target::named(name), number(1)) else {
        eprintln!("usage: endless TARGET SECONDS [SEED], where TARGET is one of {}", TARGETS.join(", "));
        return ExitCode::from(2);
    };
    let seeds: Vec<Vec<u8>> = seeds::of_target(name).into_iter().map(|(_, bytes)| bytes.to_vec()).collect();
    let mut rng = mutation::SplitMix64(number(2).unwrap_or(1));
    let (started, mut last_report, mut inputs) = (Instant::now(), Instant::now(), 0u64);
    while started.elapsed() < Duration::from_secs(seconds) {
        target.feed(&mutation::mutate(&seeds, &mut rng));
        inputs += 1;
        if last_report.elapsed() > Duration::from_secs(60) {
            last_report = Instant::now();
            eprintln!("{name}: {inputs} inputs in {} s", started.elapsed().as_secs());
        }
    }
    println!("{name}: {inputs} inputs in {} s, nothing found", started.elapsed().as_secs());
    ExitCode::SUCCESS
}
