//! Applies a command to the scenarios of folders, so that a file with an error does not stop the others.

use std::io::Write;
use std::path::{Path, PathBuf};

use outcome::Conclusion;
use runner::Status;
use runner::error::CliError;

use crate::{input, output};

/// The exit status of each file so far, and the label of each that did not pass.
#[derive(Default)]
pub struct FileStatuses(Vec<(PathBuf, Status, Option<&'static str>)>);

impl FileStatuses {
    /// Records a file's result, and prints its error. Fails only if standard output is a closed pipe.
    pub fn add(&mut self, file: &Path, result: Result<Status, CliError>) -> Result<(), CliError> {
        let status = match result {
            Ok(status) => status,
            Err(error) if error.is_broken_pipe() => return Err(error),
            Err(error) => {
                runner::progress::print_error(&error);
                error.status()
            }
        };
        let label = match status {
            Status::Good => None,
            Status::Failed | Status::NotComparable => Some("FAIL"),
            Status::BadInput => Some("INVALID"),
            Status::Broken => Some("ERROR"),
        };
        self.0.push((file.to_owned(), status, label));
        Ok(())
    }

    /// Records the verdict of a file's runs.
    pub fn add_verdict(&mut self, file: &Path, conclusion: Conclusion, allows_incomplete: bool) {
        let label = (conclusion != Conclusion::Pass).then(|| conclusion.label());
        self.0.push((file.to_owned(), Status::of(conclusion, allows_incomplete), label));
    }

    /// The highest status.
    pub fn worst(&self) -> Status {
        self.0.iter().map(|(_, status, _)| *status).max().unwrap_or(Status::Good)
    }

    /// Prints the files that were not good, and counts the others, as in `2 of 3 files passed`.
    pub fn print(&self, outcome: &str) -> Result<(), CliError> {
        let mut out = output::stdout();
        for (file, _, label) in &self.0 {
            let Some(label) = label else { continue };
            writeln!(out, "{label:<7} {}", state::one_line(&file.display().to_string()))?;
        }
        let good = self.0.iter().filter(|(.., label)| label.is_none()).count();
        Ok(writeln!(out, "{good} of {} files {outcome}", self.0.len())?)
    }
}

/// Prints the line that precedes a file's output.
pub fn print_heading(file: &Path) -> Result<(), CliError> {
    Ok(writeln!(output::stdout(), "==> {}", state::one_line(&file.display().to_string()))?)
}

/// Runs `command` on a scenario, or on each scenario of a folder. `outcome` describes a file with a good status.
pub fn for_each_file(
    path: &Path,
    outcome: &str,
    command: &dyn Fn(&Path) -> Result<Status, CliError>,
) -> Result<Status, CliError> {
    if !input::is_folder(path) {
        return command(path);
    }
    let mut statuses = FileStatuses::default();
    for file in input::scenario_files(&[path.to_owned()])? {
        print_heading(&file)?;
        statuses.add(&file, command(&file))?;
        writeln!(output::stdout())?;
    }
    statuses.print(outcome)?;
    Ok(statuses.worst())
}
