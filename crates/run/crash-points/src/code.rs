//! Finds the lines of code of each new finding, with one further run for each of its steps. No verdict depends on these runs.

use std::path::Path;
use std::time::Duration;

use outcome::causes::{Code, Mark};
use results::crash_points::{Outcome, Place};
use runner::directory::PLAN;
use runner::error::CliError;
use runner::files::input;
use runner::{Job, Pool, Worker};
use scenario::Plan;
use stacks::{Inspection, Project};

use crate::explore::Search;

/// The number of further runs for one finding.
const MAX_RUNS: usize = 3;

/// Repeats a run up to a mark, and returns the user's code there. `None` if the mark's service is no program.
pub fn find_code(worker: &mut Worker, plan: &Plan, mark: &Mark, timeout: Duration) -> Result<Option<Code>, CliError> {
    let Some(program) = plan.program(&mark.service) else { return Ok(None) };
    let report = worker.run(&Job { inspection: Some(Inspection::of_mark(mark)), ..Job::new(plan, timeout) })?;
    Ok(Some(Project::of(plan, program).code_at(mark, report.inspected.as_ref())))
}

/// Reads a saved plan, with the programs' folders of `current`, since the project may have moved after a reused cell was stored.
fn saved_plan(directory: &Path, current: &Plan) -> Option<Plan> {
    let text = input::peek(&directory.join(PLAN), input::TEXT_LIMIT)?;
    let mut plan = Plan::parse(PLAN, str::from_utf8(&text).ok()?).ok()?;
    plan.all_programs_mut().zip(current.all_programs()).for_each(|(saved, it)| saved.dir.clone_from(&it.dir));
    Some(plan)
}

impl Search<'_> {
    /// Adds the code to the examples of the new findings. A run that fails leaves its mark without any.
    pub fn add_code(&mut self, pool: &mut Pool) {
        self.table.group();
        let (table, timeout, current) = (&self.table, self.runs.options.timeout, &self.runs.plan);
        let new = table.findings.iter().filter(|it| it.accepted.is_none() && it.outcome != Outcome::Error);
        let open = |place: Place| {
            let marks = table.member(place).violation.cause.marks.iter().take(MAX_RUNS).enumerate();
            marks.filter(|(_, mark)| mark.code.is_none()).map(move |(index, _)| (place, index))
        };
        let marks: Vec<(Place, usize)> = new.flat_map(|finding| open(finding.places[0])).collect();
        let run = |worker: &mut Worker, &(place, index): &(Place, usize)| {
            let member = table.member(place);
            let find = |plan| find_code(worker, &plan, &member.violation.cause.marks[index], timeout).ok()?;
            Ok::<_, CliError>((place, index, saved_plan(&member.trial.directory, current).and_then(find)))
        };
        for (place, index, code) in pool.map(&marks, run, || ()).unwrap_or_default() {
            self.table.violation_mut(place).cause.marks[index].code = code;
        }
    }
}
