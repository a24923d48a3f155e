//! Runs a guided sweep: takes rounds of plans from the crate `search`, runs them, and stores the plans that it keeps.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Path, PathBuf};

use plan::SEED_LIMIT;
use results::sweep::{Guided, StateIds, UNLIMITED_SEEDS};
use runner::directory::continue_option;
use runner::error::CliError;
use runner::progress::LineThrottle;
use runner::resume::key_of_plan;
use runner::{Pool, Worker};
use search::{Candidate, Observation, ROUND, Search};
use sorted::Set;

use crate::corpus;
use crate::corpus::{CORPUS, Entry};
use crate::items::{Item, Items};
use crate::runs::{Finished, SweepOptions, SweepRuns};
use crate::states::shorten;

/// The seeds of a sweep without `--seeds`. They follow those of the corpus, so that a repeated command tries new ones.
pub fn default_seeds(entries: &[Entry]) -> Range<u64> {
    let last_seed = |entry: &Entry| entry.lineage.steps.last().map_or(entry.lineage.seed, |step| step.seed);
    let used = entries.iter().map(last_seed).filter(|seed| *seed < SEED_LIMIT - UNLIMITED_SEEDS);
    let start = used.max().map_or(0, |seed| seed + 1);
    start..start + UNLIMITED_SEEDS
}

/// Runs as many plans as `items` has.
pub fn run_items(
    items: &Items<'_>,
    options: &SweepOptions<'_>,
    on_result: &mut dyn FnMut(Finished) -> Result<(), CliError>,
) -> Result<(), CliError> {
    let names = items.names();
    if options.jobs > ROUND {
        errln!("note: a guided sweep uses at most {ROUND} workers; use --shard for more");
    }
    let folders: Vec<PathBuf> =
        options.corpus.map(Path::to_owned).into_iter().chain([options.out.join(CORPUS)]).collect();
    folders.iter().try_for_each(|folder| corpus::create(folder))?;
    let scenarios = items.scenarios.iter().map(|it| &it.scenario).collect();
    let mut search = Search::new(scenarios, items.seeds.clone(), items.shard);
    let mut corpus_states = restore(&mut search, items, &names, options.entries.to_vec());
    let sweep = SweepRuns::new(options, items.total_runs());
    let mut workers = Pool::new(Some(options.jobs));
    let (mut signatures, mut throttle) = (Set::new(), LineThrottle::new());
    let (mut runs, mut failed) = (0, 0);
    while options.limits.may_start() {
        let round = search.next_round()?;
        if round.is_empty() {
            break;
        }
        let run = |worker: &mut Worker, candidate: &Candidate| {
            options.limits.may_start().then(|| sweep.run(worker, &item(items, candidate), &candidate.plan)).transpose()
        };
        let progress = || format!("{runs} runs, {failed} failed, {} states", search.states());
        let results = workers.map(&round, run, || throttle.print(progress))?;
        for (candidate, finished) in round.iter().zip(results) {
            let Some(mut finished) = finished else { continue };
            let observation = observe(&finished);
            let is_kept = search.record(candidate, &observation);
            // A stored failure runs again in every sweep, so that a grown corpus cannot turn a failing command into a pass.
            let has_chaos = items.scenarios[candidate.scenario].scenario.chaos.is_some();
            let is_new_failure = has_chaos && finished.line.signature().is_some_and(|it| signatures.insert(it));
            (runs, failed) = (runs + 1, failed + u64::from(!observation.has_passed));
            if is_kept || is_new_failure || candidate.is_repeated {
                let (scenario, lineage) = (names[candidate.scenario].clone(), candidate.lineage.clone());
                let entry = Entry { scenario, lineage, key: finished.line.key, observation };
                folders.iter().try_for_each(|folder| entry.write(folder))?;
            }
            finished.line.guided = Some(Guided {
                seed: candidate.seed,
                option: continue_option(&candidate.lineage.steps),
                steps: candidate.lineage.steps.iter().map(|step| (step.seed, step.at_ms)).collect(),
                corpus_states: std::mem::take(&mut corpus_states),
            });
            on_result(finished)?;
        }
    }
    Ok(())
}

fn item<'a>(items: &Items<'a>, candidate: &Candidate) -> Item<'a> {
    let item = items.item(candidate.scenario, candidate.lineage.seed).continued(candidate.lineage.steps.clone());
    Item { seed: candidate.seed, ..item }
}

fn observe(Finished { line, coverage, .. }: &Finished) -> Observation {
    let record = &line.record;
    let states = coverage.states.iter().map(|state| (state.area.as_str(), state.id, state.at_ms));
    Observation::new(record.events, record.signature().is_none(), states)
}

/// Gives the search the entries of a corpus, and returns the states of those whose results still hold. The shards share
/// the entries that must run again.
fn restore(search: &mut Search<'_>, items: &Items<'_>, names: &[String], entries: Vec<Entry>) -> StateIds {
    let mut states = BTreeSet::new();
    let (mut foreign, mut invalid, mut failed, mut outdated) = (0, 0, Vec::new(), Vec::new());
    for Entry { scenario: name, lineage, key, observation } in entries {
        let Some(index) = names.iter().position(|known| *known == name) else {
            foreign += 1;
            continue;
        };
        let scenario = &items.scenarios[index].scenario;
        match lineage.resolve(scenario).map(|plan| key_of_plan(plan, scenario.variant())) {
            Err(_) => invalid += 1,
            Ok(_) if !observation.has_passed => failed.push((index, lineage)),
            Ok(current) if current != key => outdated.push((index, lineage)),
            Ok(_) => {
                search.restore(index, &lineage, &observation);
                for (area, reached) in &observation.areas {
                    states.extend(reached.iter().map(|(id, _)| (area.clone(), shorten(*id))));
                }
            }
        }
    }
    let warnings = [
        (foreign, "skipped corpus entries of scenarios that this sweep does not run"),
        (invalid, "skipped corpus entries from which their changed scenario gives no valid plan"),
        (outdated.len(), "corpus entries of another build or a changed scenario, which run again"),
    ];
    for (count, warning) in warnings.iter().filter(|(count, _)| *count > 0) {
        runner::progress::print_warning(&format!("{warning}: {count}"));
    }
    if !failed.is_empty() {
        errln!("note: corpus entries that failed last time, which run again: {}", failed.len());
    }
    let (shard_index, shard_count) = items.shard;
    for (index, lineage) in failed.into_iter().chain(outdated).skip(shard_index as usize).step_by(shard_count as usize)
    {
        search.repeat(index, lineage);
    }
    let mut by_area = StateIds::new();
    states.into_iter().for_each(|(area, id)| by_area.entry(area).or_default().push(id));
    by_area
}
