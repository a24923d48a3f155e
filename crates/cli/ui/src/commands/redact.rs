//! `odradek redact`: hides the secrets in the plans of stored runs. The other files of a run have none.

use std::io::Write;
use std::path::Path;

use runner::Status;
use runner::directory::{self, PLAN, REDACTED, REDACTED_PREFIX};
use runner::error::CliError;
use scenario::Plan;

use crate::arguments::Redact;
use crate::input::redacted::Redacted;
use crate::output;

const LIST: output::Kind =
    output::Kind("a list of hidden values", |file| output::start_of(file).starts_with(REDACTED_PREFIX));
const NOTE: &str = "# `odradek redact` has hidden the secrets of this plan. `odradek replay` of its folder takes them from the scenario.\n";

/// Redacts all runs below the folders, and prints the number of those that had secrets.
pub fn redact(arguments: &Redact) -> Result<Status, CliError> {
    let mut count = 0;
    for folder in &arguments.folders {
        count += redact_below(folder)?;
    }
    writeln!(output::stdout(), "hid the secrets of {}", strings::counted(count, "run"))?;
    Ok(Status::Good)
}

fn redact_below(folder: &Path) -> Result<usize, CliError> {
    let read_error = |error: std::io::Error| CliError::file(folder, "read", &error);
    let mut count = usize::from(directory::is_run(folder) && redact_run(folder)?);
    for entry in folder.read_dir().map_err(read_error)? {
        let entry = entry.map_err(read_error)?;
        // A link may lead out of the folder, or back into it.
        if entry.file_type().map_err(read_error)?.is_dir() {
            count += redact_below(&entry.path())?;
        }
    }
    Ok(count)
}

/// Returns whether the plan had secrets.
fn redact_run(folder: &Path) -> Result<bool, CliError> {
    let path = folder.join(PLAN);
    if !path.exists() {
        return Ok(false);
    }
    // The plan is replaced, so it must not count as an input.
    let plan = Plan::parse(&path.display().to_string(), &output::text_of(&path))?;
    let redacted = Redacted::of(&plan);
    if redacted.paths.is_empty() {
        return Ok(false);
    }
    // The list comes first, so that no plan has asterisks without it.
    output::write(&folder.join(REDACTED), LIST, runner::files::lines::json_line(&redacted)?)?;
    output::write(&path, crate::bench::PLAN, format!("{NOTE}{}", plan.to_toml_without_passwords()))?;
    Ok(true)
}
