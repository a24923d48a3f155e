//! Finds the lines of code of a cause, with one further run for each of its steps, and two for a wait.

use std::time::Duration;

use outcome::causes::{Action, Cause, Code, Mark};
use plan::Plan;
use runner::error::CliError;
use runner::{Job, Worker};
use stacks::{Inspection, Project};

use crate::MAX_RUNS;

/// Repeats a run up to a mark, and returns the user's code there. `None` if the mark's service is no program.
pub fn find_code(worker: &mut Worker, plan: &Plan, mark: &Mark, timeout: Duration) -> Result<Option<Code>, CliError> {
    let Some(program) = plan.program(&mark.service) else { return Ok(None) };
    let mut inspect = |inspection| {
        let report = worker.run(&Job { inspection: Some(inspection), ..Job::new(plan, timeout) })?;
        Ok::<_, CliError>(report.outcome.inspected)
    };
    let project = Project::of(plan, program);
    let inspected = inspect(Inspection::of_mark(mark))?;
    let code = project.code_at(mark, inspected.as_ref());
    if mark.action != Action::Wait || code.stacks.is_empty() {
        return Ok(Some(code));
    }
    let idle = Inspection::of_idle_service(mark).map(inspect).transpose()?.flatten();
    Ok(Some(project.unusual_waits(mark, inspected.as_ref(), idle.as_ref())))
}

/// Adds the code to the first marks of a cause. A run that fails leaves its mark without any.
pub fn add_code(worker: &mut Worker, plan: &Plan, cause: &mut Cause, timeout: Duration) {
    for mark in cause.marks.iter_mut().take(MAX_RUNS) {
        mark.code = find_code(worker, plan, mark, timeout).ok().flatten();
    }
    add_setting(plan, cause);
}

/// Concludes from the code of all marks: a line that several steps share is a guess, and a mistake may have a setting.
pub fn add_setting(plan: &Plan, cause: &mut Cause) {
    stacks::separate_shared_lines(&mut cause.marks);
    if let Some(program) = plan.program(&cause.service) {
        cause.setting = Project::of(plan, program).setting_of(cause);
    }
}
