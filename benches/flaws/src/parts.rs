//! Runs the flaw bench. Each worker process takes one part of one flaw at a time and runs it seed by seed.

use std::ops::Range;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock};
use std::time::{Duration, Instant};

use outcome::Verdict;
use plan::{Flaw, Plan};
use runner::directory::PLAN;
use runner::error::CliError;
use runner::files::lines::JsonLines;
use runner::files::output;
use runner::resume::key_of;
use runner::{Job, Pool, Worker};
use shrink::{Failure, Runner, Search, ShrinkTarget};
use sorted::Map;

use crate::arguments::Arguments;
use crate::bench::{self, Bench, DIRECTED_SEEDS};
use crate::score::{Catch, Detection, RangeScore, Run, Score, Shrunk};

/// The file of finished runs.
const RUNS: &str = "runs.jsonl";
/// The file of shrunk detections.
const SHRUNK: &str = "shrunk.jsonl";
/// How often the number of finished runs is printed.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

pub struct BenchOptions<'a> {
    /// The disjoint ranges of seeds to search.
    pub ranges: &'a [Range<u64>],
    pub arguments: &'a Arguments,
    /// The folder for results.
    pub out: &'a Path,
}

/// A unit of work for one flaw: its directed scenario, that scenario without the flaw, or one range of seeds.
#[derive(Clone, Copy)]
enum Part {
    Directed,
    Control,
    Range(usize),
}

enum PartResult {
    /// (Seeds that passed, seeds run) of the directed scenario.
    Directed(u64, u64),
    /// The same without the flaw.
    Control(u64, u64),
    Range(Box<RangeScore>),
}

/// The runs that are finished, by key.
struct RunCache {
    runs: Map<String, Run>,
    file: JsonLines<Run>,
    new_runs: u64,
    last_printed: Instant,
}

/// Runs every part of every bench. Returns the scores in the order of the benches.
pub fn run_benches(benches: &[Bench], options: &BenchOptions<'_>) -> Result<Vec<Score>, CliError> {
    let mut runs = Map::new();
    let file = JsonLines::open(&options.out.join(RUNS), |run: Run| {
        runs.insert(run.key.clone(), run);
    })?;
    let cache = Mutex::new(RunCache { runs, file, new_runs: 0, last_printed: Instant::now() });
    let mut parts: Vec<(usize, Part)> = Vec::new();
    for (index, bench) in benches.iter().enumerate() {
        if bench.directed.is_some() {
            parts.extend([(index, Part::Directed), (index, Part::Control)]);
        }
        parts.extend((0..options.ranges.len()).map(|range| (index, Part::Range(range))));
    }
    let mut scores: Vec<Score> = benches.iter().map(|bench| empty_score(bench.flaw)).collect();
    for ((index, _), result) in parts.iter().zip(run_parts(benches, &parts, options, &cache)?) {
        let score = &mut scores[*index];
        match result {
            PartResult::Directed(passed, total) => score.directed = Some((passed, total)),
            PartResult::Control(passed, total) => score.control = Some((passed, total)),
            PartResult::Range(range) => score.ranges.push(*range),
        }
    }
    if options.arguments.attempts > 0 {
        shrink(&mut scores, options)?;
    }
    Ok(scores)
}

fn empty_score(flaw: &'static Flaw) -> Score {
    let (flaw, number) = (flaw.name, flaw.number);
    Score { kind: "flaw", flaw, number, directed: None, control: None, ranges: Vec::new(), shrunk: None }
}

/// Runs the parts in parallel and returns their results in order.
fn run_parts(
    benches: &[Bench],
    parts: &[(usize, Part)],
    options: &BenchOptions<'_>,
    cache: &Mutex<RunCache>,
) -> Result<Vec<PartResult>, CliError> {
    let done = AtomicUsize::new(0);
    let run = |worker: &mut Worker, (bench, part): &(usize, Part)| {
        let (bench, mut runner) = (&benches[*bench], PartRunner { worker, options, cache });
        let result = match part {
            Part::Directed | Part::Control => runner.directed(bench, matches!(part, Part::Control))?,
            Part::Range(range) => PartResult::Range(Box::new(runner.range(bench, &options.ranges[*range])?)),
        };
        let count = done.fetch_add(1, Ordering::Relaxed) + 1;
        errln!("[{count}/{}] {}: {}", parts.len(), bench.flaw.name, describe(&result));
        Ok(result)
    };
    Pool::new(options.arguments.jobs).map(parts, run, || {})
}

fn describe(result: &PartResult) -> String {
    match result {
        PartResult::Directed(passed, total) => format!("its scenario finds it, {passed} of {total} seeds"),
        PartResult::Control(passed, total) => format!("its scenario passes without it, {passed} of {total} seeds"),
        PartResult::Range(range) => match &range.found {
            Some(found) => format!(
                "seeds {}: found after {} runs, {:.1} s, by {}",
                range.seeds, range.runs, range.core_seconds, found.catch.signature
            ),
            None => format!("seeds {}: not found in {} runs, {:.1} s", range.seeds, range.runs, range.core_seconds),
        },
    }
}

/// One worker process, with the options and the cache that all workers share.
struct PartRunner<'a> {
    worker: &'a mut Worker,
    options: &'a BenchOptions<'a>,
    cache: &'a Mutex<RunCache>,
}

impl PartRunner<'_> {
    /// Runs a plan, or returns its cached result.
    fn run(&mut self, plan: &Plan) -> Result<Run, CliError> {
        let text = plan.to_toml();
        let key = key_of(&text, None).to_string();
        if let Some(run) = self.cache.lock().expect("the lock is not poisoned").runs.get(&key) {
            return Ok(run.clone());
        }
        let record = self.worker.run(&Job::new(plan, self.options.arguments.timeout))?.outcome.record;
        let run = Run::of(key.clone(), &record);
        let mut cache = self.cache.lock().expect("the lock is not poisoned");
        cache.file.append(&run)?;
        cache.runs.insert(key, run.clone());
        cache.new_runs += 1;
        if cache.last_printed.elapsed() >= PROGRESS_INTERVAL {
            cache.last_printed = Instant::now();
            errln!("... {} runs", cache.new_runs);
        }
        Ok(run)
    }

    /// Runs the directed scenario. With the flaw it passes only if the flaw is caught; without it, only if nothing
    /// fails.
    fn directed(&mut self, bench: &Bench, without_flaw: bool) -> Result<PartResult, CliError> {
        let scenarios = bench.directed.as_ref().expect("only flaws with a scenario have this part");
        let scenario = &scenarios[usize::from(without_flaw)];
        let mut passed = 0;
        for seed in DIRECTED_SEEDS {
            passed += u64::from(self.run(&scenario.resolve(seed, None)?)?.verdict == Verdict::Pass);
        }
        let result = if without_flaw { PartResult::Control } else { PartResult::Directed };
        Ok(result(passed, DIRECTED_SEEDS.end - DIRECTED_SEEDS.start))
    }

    /// Runs each seed of the range with every scenario of the chaos set, up to the first detection.
    fn range(&mut self, bench: &Bench, seeds: &Range<u64>) -> Result<RangeScore, CliError> {
        let name = format!("{}..{}", seeds.start, seeds.end);
        let mut score = RangeScore { seeds: name, runs: 0, core_seconds: 0.0, discounted: 0, found: None };
        for seed in seeds.clone() {
            for scenario in &bench.chaos {
                let plan = scenario.resolve(seed, None)?;
                let run = self.run(&plan)?;
                score.runs += 1;
                score.core_seconds += run.seconds;
                let Some(catch) = Catch::among(bench.flaw, &run.findings) else { continue };
                let mut without_flaw = plan.clone();
                if let Some(machines) = without_flaw.machines_mut() {
                    machines.flaws.clear();
                }
                if !self.run(&without_flaw)?.findings.is_empty() {
                    score.discounted += 1;
                    continue;
                }
                score.found = Some(Detection { scenario: plan.name.clone(), seed, catch, plan });
                return Ok(score);
            }
        }
        Ok(score)
    }
}

/// Shrinks the first detection of every flaw.
fn shrink(scores: &mut [Score], options: &BenchOptions<'_>) -> Result<(), CliError> {
    let Arguments { jobs, timeout, attempts, .. } = *options.arguments;
    let mut cached = Map::new();
    let mut file = JsonLines::open(&options.out.join(SHRUNK), |it: Shrunk| {
        cached.insert(it.key.clone(), it);
    })?;
    for score in scores {
        let Some(found) = score.first_detection() else { continue };
        let wanted = found.catch.signature.clone();
        let key = key_of(&format!("{}{wanted}{attempts}", found.plan.to_toml()), None).to_string();
        if let Some(shrunk) = cached.get(&key) {
            score.shrunk = Some(shrunk.clone());
            continue;
        }
        errln!("shrinking {}: {}, seed {}, {wanted}", score.flaw, found.scenario, found.seed);
        let target = ShrinkTarget { wanted, schedules: 1 };
        let (mut pool, error) = (Pool::new(jobs), OnceLock::new());
        let runners = pool.workers(attempts).iter_mut().map(|worker| Candidates { worker, timeout, error: &error });
        let mut search = Search::new(target, Vec::from_iter(runners), attempts)
            .map_err(|error| CliError::input(format!("error: {error}")))?;
        let shrunk_plan = search.shrink(found.plan.clone());
        drop(search);
        if let Some(error) = error.into_inner() {
            return Err(error);
        }
        let path = options.out.join(score.flaw).join(PLAN);
        output::check(&path, bench::PLAN)?;
        output::write(&path, bench::PLAN, shrunk_plan.to_toml())?;
        let kinds = shrunk_plan.faults.iter().map(|fault| fault.kind.name().to_owned()).collect();
        let shrunk = Shrunk { key, faults: shrunk_plan.faults.len(), kinds };
        errln!("   {} faults are left; {}", shrunk.faults, path.display());
        file.append(&shrunk)?;
        score.shrunk = Some(shrunk);
    }
    Ok(())
}

/// Runs the candidates of shrinking in one worker.
struct Candidates<'a> {
    worker: &'a mut Worker,
    timeout: Duration,
    /// The first error of any worker.
    error: &'a OnceLock<CliError>,
}

impl Runner for Candidates<'_> {
    fn failure(&mut self, plan: &Plan, wanted: &str) -> Option<Failure> {
        match self.worker.run(&Job::new(plan, self.timeout)) {
            Ok(report) if report.fails_with(wanted) => {
                Some(Failure { record: report.outcome.record, story: report.outcome.story })
            }
            Ok(_) => None,
            Err(error) => {
                self.error.get_or_init(|| error);
                None
            }
        }
    }
}
