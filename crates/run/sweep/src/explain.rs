//! Finds the cause of the worst run of each signature, once all runs have ended.

use outcome::Conclusion;
use results::sweep::{Line, RESULTS};
use runner::directory::Draft;
use runner::error::CliError;
use runner::files::lines::JsonLines;
use runner::{Pool, interrupt};
use scenario::Continuation;

use crate::items::Item;
use crate::{Items, SweepOptions, Swept};

/// The number of signatures that are explained, the most frequent first.
const MAX_SIGNATURES: usize = 10;

impl Swept {
    /// Completes the explanations that no earlier sweep has, and stores them in the results and in their runs' directories.
    pub fn explain_worst(&mut self, items: &Items<'_>, options: &SweepOptions<'_>) -> Result<(), CliError> {
        let is_open = |line: &&Line| {
            let is_slow = line.record.original.is_some();
            line.record.conclusion() == Conclusion::Fail
                && !is_slow
                && line.explanation.as_ref().is_some_and(|it| !it.is_complete)
        };
        let open: Vec<Line> = self.aggregate.worst_runs().take(MAX_SIGNATURES).filter(is_open).cloned().collect();
        if open.is_empty() {
            return Ok(());
        }
        let mut results: JsonLines<Line> = JsonLines::open(&options.out.join(RESULTS), drop)?;
        let mut pool = Pool::new(Some(options.jobs));
        for line in open {
            let explained = explain(&mut pool, items, options, line);
            // The runs of an interrupted search show nothing, and the next sweep repeats it.
            if interrupt::is_requested() {
                break;
            }
            let Some(line) = explained? else { continue };
            results.append(&line)?;
            self.aggregate.add(&line);
        }
        Ok(())
    }
}

/// `None` if the run does not repeat.
fn explain(
    pool: &mut Pool,
    items: &Items<'_>,
    options: &SweepOptions<'_>,
    line: Line,
) -> Result<Option<Line>, CliError> {
    let Some(item) = item_of(items, &line)? else { return Ok(None) };
    let scenario = &item.configuration.scenario;
    let plan = scenario.continue_plan(scenario.resolve(line.record.seed, None)?, &item.continuations)?;
    let location = options.location(&item, &plan);
    let draft = Draft::for_plan(&location.directory, &plan.to_toml())?;
    let job = item.job(&plan, options.timeout);
    let workers = pool.workers(options.jobs);
    let mut report = workers[0].run(&job.traced(draft.trace()))?;
    if report.outcome.record.fingerprint != line.record.fingerprint {
        return Ok(None);
    }
    let request = fixes::Request::new(&plan, options.timeout);
    let request = fixes::Request { uses_checkpoints: options.allows_checkpoints, shows_progress: true, ..request };
    fixes::complete(workers, request, &mut report);
    if let Some(explanation) = &mut report.explanation {
        explanation.command = format!("run {}", item.arguments);
    }
    if !interrupt::is_requested() {
        draft.save(&plan, &report, &location)?;
    }
    let record = line.record.with_causes_of(&report.outcome.record);
    let (is_stopping, invalid_files) = (Some(options.limits.is_reached()), options.invalid_files.to_vec());
    Ok(Some(Line { explanation: report.explanation, record, is_stopping, invalid_files, ..line }))
}

fn item_of<'a>(items: &Items<'a>, line: &Line) -> Result<Option<Item<'a>>, CliError> {
    let (Some(guided), Some(position)) = (&line.guided, line.position) else { return items.find(line) };
    let steps: Vec<Continuation> = guided.steps.iter().map(|&(seed, at_ms)| Continuation { seed, at_ms }).collect();
    Ok(Some(items.item(position.scenario, line.record.seed).continued(steps)))
}
