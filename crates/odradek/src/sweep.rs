//! Runs the seeds of a test on all cores, and shows the progress.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use trace::Mode;

use crate::failure::FailedRun;
use crate::{Cluster, console};

/// The time between two lines of progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

/// The results of the runs that have passed.
struct Passed {
    count: u64,
    labels: BTreeSet<&'static str>,
    last_printed: Instant,
}

/// Runs the seeds. Returns the labels that the services have reported, or the failing run with the lowest seed.
pub fn run_seeds(cluster: &Cluster, seeds: Range<u64>) -> Result<BTreeSet<&'static str>, Box<FailedRun>> {
    let (next, failed) = (AtomicU64::new(seeds.start), AtomicU64::new(seeds.end));
    let started = Instant::now();
    let passed = Mutex::new(Passed { count: 0, labels: BTreeSet::new(), last_printed: started });
    let print_progress = |count: u64| {
        let (test, total, seconds) = (cluster.test_name(), seeds.end - seeds.start, started.elapsed().as_secs());
        console::print_line(&format!("{test}: {count} of {total} seeds passed in {seconds} s"));
    };
    let work = || loop {
        let seed = next.fetch_add(1, Ordering::Relaxed);
        if seed >= failed.load(Ordering::Relaxed) {
            return None;
        }
        let plan = cluster.plan(seed);
        let run = cluster.run_plan(&plan, Mode::None);
        if let Some(signature) = run.signature() {
            failed.fetch_min(seed, Ordering::Relaxed);
            return Some(Box::new(FailedRun { plan, signature }));
        }
        let mut passed = passed.lock().expect("the lock is not poisoned");
        passed.count += 1;
        passed.labels.extend(run.observations.labels);
        if passed.last_printed.elapsed() >= PROGRESS_INTERVAL {
            passed.last_printed = Instant::now();
            print_progress(passed.count);
        }
    };
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let failure = std::thread::scope(|scope| {
        let threads: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
        let results = threads.into_iter().map(|thread| thread.join());
        let found = results.filter_map(|result| result.unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
        found.min_by_key(|found| found.plan.seed)
    });
    failure.map_or_else(|| Ok(passed.into_inner().expect("the lock is not poisoned").labels), Err)
}

/// Runs one seed twice and compares the runs. A service that reads the real clock or iterates over a map in random order
/// cannot be tested.
pub fn assert_deterministic(cluster: &Cluster, seed: u64) {
    let plan = cluster.plan(seed);
    let run = || cluster.run_plan(&plan, Mode::Full).outcome;
    let (Ok(first), Ok(second)) = (run(), run()) else { return };
    if first.record.fingerprint == second.record.fingerprint {
        return;
    }
    let divergence = first.events.iter().zip(&second.events).find(|(one, other)| one != other);
    let difference = divergence.map_or("one run ends before the other".to_owned(), |(one, other)| {
        format!(
            "first   {}\nsecond  {}",
            state::format_event(plan.system(), one),
            state::format_event(plan.system(), other)
        )
    });
    panic!(
        "seed {seed} is not deterministic: two runs differ. A service may use the real clock, a thread, or \
         random numbers that do not come from `rand` under madsim. The first difference:\n{difference}"
    );
}
