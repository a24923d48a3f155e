//! Keeps the reviewed result of each test in a file, and compares runs with it.

pub mod diff;
pub mod file;
mod flows;
mod guarantees;
mod programs;
pub mod project;
pub mod table;
pub mod text;
mod waits;

use std::path::Path;

use plan::Plan;
use runner::Report;
use runner::error::CliError;
use scenario::Scenario;
use sim::Outcome;

use self::file::Comparison;
use self::project::{Subject, VerdictOnly};

/// Whether the faults of this plan are all drawn from the seed. Such a run tells no story that its author chose, and
/// any change of the scenario may draw another one, so it has no snapshot.
pub fn has_only_drawn_faults(scenario: &Scenario, plan: &Plan) -> bool {
    scenario.chaos.is_some() && plan.faults.iter().all(|fault| fault.optional && fault.id.starts_with("chaos-"))
}

/// Compares a passing run of the scenario in `file` with its snapshot below `folder`, as `odradek test` does, and
/// leaves a `.snap.new` if they differ. `None` stands for the project's own folder.
///
/// # Errors
/// The difference, or the reason why the files cannot be used.
pub fn check(file: &Path, folder: Option<&Path>, plan: &Plan, run: &Outcome) -> Result<(), String> {
    let report = Report::new(plan, run.clone());
    let text = |stored: &str| text::render(plan, &report, stored);
    match find_difference(file, folder, report.outcome.record.variant.as_deref(), text) {
        Ok(None) => Ok(()),
        Ok(Some(difference)) => Err(difference),
        Err(error) => Err(error.to_string()),
    }
}

fn find_difference(
    file: &Path,
    folder: Option<&Path>,
    variant: Option<&str>,
    text: impl FnOnce(&str) -> String,
) -> Result<Option<String>, CliError> {
    let subject = Subject::of(file)?;
    if VerdictOnly::read(&subject.project.snapshots(None))?.contains(&subject, variant) {
        return Ok(None);
    }
    let path = subject.snapshot(folder, variant);
    let comparison = Comparison::of(&path, text)?;
    comparison.update_pending()?;
    if comparison.matches() {
        return Ok(None);
    }
    Ok(Some(format!("{} is new or has changed:\n{}", path.display(), comparison.diff().join("\n"))))
}
