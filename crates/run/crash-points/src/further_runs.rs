//! Completes the explanation of each new finding: its lines of code, the workaround of a library's bug, or else a setting that fixes it.

use std::path::Path;

use outcome::causes::{BugStatus, Cause};
use plan::Plan;
use results::crash_points::{Member, Outcome, Place};
use runner::directory::{self, PLAN};
use runner::error::CliError;
use runner::files::input;
use runner::{Pool, Worker};

use crate::explore::Search;

/// Reads a saved plan, with the secrets and the programs' folders of `current`, since the project may have moved after a reused cell was stored.
fn saved_plan(directory: &Path, current: &Plan) -> Option<Plan> {
    let text = input::peek(&directory.join(PLAN), input::TEXT_LIMIT)?;
    let mut plan =
        scenario::parse_plan(PLAN, &plan::secrets::with_secrets_of(str::from_utf8(&text).ok()?, current)).ok()?;
    plan.secrets.clone_from(&current.secrets);
    plan.all_programs_mut().zip(current.all_programs()).for_each(|(saved, it)| saved.dir.clone_from(&it.dir));
    Some(plan)
}

impl Search<'_> {
    /// Completes the examples of the new findings. A further run that fails adds nothing.
    pub fn explain_findings(&mut self, pool: &mut Pool) {
        self.table.group();
        let new = self.table.findings.iter().filter(|it| it.accepted.is_none() && it.outcome != Outcome::Error);
        let examples: Vec<Place> = new.map(|finding| finding.places[0]).collect();
        self.add_code(pool, &examples);
        self.try_workarounds(pool, &examples);
        self.try_settings(pool, &examples);
        self.table.group();
    }

    fn add_code(&mut self, pool: &mut Pool, examples: &[Place]) {
        let table = &self.table;
        let open = |place: &Place| {
            let marks = table.member(*place).violation.cause.marks.iter().take(fixes::MAX_RUNS).enumerate();
            marks.filter(|(_, mark)| mark.code.is_none()).map(|(index, _)| (*place, index)).collect::<Vec<_>>()
        };
        let marks: Vec<(Place, usize)> = examples.iter().flat_map(open).collect();
        let timeout = self.runs.options.timeout;
        let current = &self.runs.plan;
        let run = |worker: &mut Worker, &(place, index): &(Place, usize)| {
            let member = table.member(place);
            let find = |plan| fixes::find_code(worker, &plan, &member.violation.cause.marks[index], timeout).ok()?;
            Ok::<_, CliError>((place, index, saved_plan(&member.trial.directory, current).and_then(find)))
        };
        for (place, index, code) in pool.map(&marks, run, || ()).unwrap_or_default() {
            self.table.violation_mut(place).cause.marks[index].code = code;
        }
        for place in examples {
            fixes::add_setting(&self.runs.plan, &mut self.table.violation_mut(*place).cause);
        }
    }

    fn try_workarounds(&mut self, pool: &mut Pool, examples: &[Place]) {
        let table = &self.table;
        let timeout = self.runs.options.timeout;
        let current = &self.runs.plan;
        let with_bug =
            |place: &Place| Some((*place, table.member(*place).violation.cause.bug_that_is(BugStatus::Possible)?));
        let possible: Vec<_> = examples.iter().filter_map(with_bug).collect();
        let run = |worker: &mut Worker, &(place, bug): &(Place, _)| {
            let Member { trial, violation, .. } = table.member(place);
            let failures: Vec<String> = trial.violations.iter().map(|it| it.signature.clone()).collect();
            let try_on = |plan| fixes::try_workaround(worker, &plan, bug, (&violation.signature, &failures), timeout);
            Ok::<_, CliError>((place, saved_plan(&trial.directory, current).map(try_on).unwrap_or_default()))
        };
        for (place, status) in pool.map(&possible, run, || ()).unwrap_or_default() {
            if let Some(bug) = &mut self.table.violation_mut(place).cause.library_bug {
                bug.status = status;
            }
        }
    }

    /// Tries the settings of the scenario for the findings that the steps of the programs do not explain.
    fn try_settings(&mut self, pool: &mut Pool, examples: &[Place]) {
        let table = &self.table;
        let timeout = self.runs.options.timeout;
        let current = &self.runs.plan;
        let is_explained = |cause: &Cause| cause.is_identified() || cause.bug_that_is(BugStatus::Shown).is_some();
        let unexplained: Vec<Place> =
            examples.iter().copied().filter(|place| !is_explained(&table.member(*place).violation.cause)).collect();
        let run = |worker: &mut Worker, place: &Place| {
            let directory = &table.member(*place).trial.directory;
            let stored = saved_plan(directory, current).zip(directory::read_record(directory).ok().flatten());
            let fix = stored.and_then(|(plan, record)| fixes::try_settings_alone(worker, &plan, &record, timeout));
            Ok::<_, CliError>((*place, fix))
        };
        for (place, fix) in pool.map(&unexplained, run, || ()).unwrap_or_default() {
            if let Some((cause, fix)) = fix
                && let Some(explanation) = &mut self.table.violation_mut(place).of_run
            {
                explanation.cause = cause.unwrap_or(std::mem::take(&mut explanation.cause));
                explanation.fix = Some(fix);
            }
        }
    }
}
