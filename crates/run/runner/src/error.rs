//! Defines the error type of all commands.

use std::fmt;
use std::io;
use std::path::Path;

use crate::Status;

/// A command's error: an exit status, and a message that says what failed and how to fix it.
#[derive(Debug)]
pub struct CliError {
    status: Status,
    /// Whether `error: ` is printed before the message. Other messages have a label of their own.
    needs_label: bool,
    message: String,
}

impl CliError {
    /// Bad usage or input.
    pub fn input(message: impl fmt::Display) -> CliError {
        CliError { status: Status::BadInput, needs_label: false, message: message.to_string() }
    }

    /// Bad input, for a reason that a caller may quote: see [`CliError::without_label`].
    pub fn refusal(reason: impl fmt::Display) -> CliError {
        CliError { status: Status::BadInput, needs_label: true, message: reason.to_string() }
    }

    /// The reason of a refusal, for use inside another error.
    pub fn without_label(self) -> String {
        self.message
    }

    /// A run hung, aborted or hit an internal error.
    pub fn broken(message: impl fmt::Display) -> CliError {
        CliError { status: Status::Broken, needs_label: false, message: message.to_string() }
    }

    /// The checkpoints of this work were rejected. Their scope discards this error, and repeats the work.
    pub(crate) fn superseded() -> CliError {
        CliError::broken("error: the checkpoints were rejected")
    }

    /// A file or folder could not be read or written.
    pub fn file(path: &Path, action: &str, error: &io::Error) -> CliError {
        let hint = match error.kind() {
            io::ErrorKind::NotFound => "; check the path",
            io::ErrorKind::PermissionDenied => "; check the permissions, or choose another folder with --out",
            io::ErrorKind::IsADirectory => "; this is a folder, so name a file",
            _ => "",
        };
        CliError::refusal(format!("cannot {action} {}: {error}{hint}", path.display()))
    }

    /// The content of a file is invalid.
    pub fn invalid(path: &Path, reason: impl fmt::Display) -> CliError {
        CliError::refusal(format!("{}: {reason}", path.display()))
    }

    /// Like [`CliError::invalid`], with the problem's help.
    pub fn problem(path: &Path, problem: &plan::Problem) -> CliError {
        CliError::invalid(path, problem)
    }

    /// Returns the exit status. A closed pipe counts as success.
    pub fn status(&self) -> Status {
        self.status
    }

    /// Whether standard output is a closed pipe.
    pub fn is_broken_pipe(&self) -> bool {
        self.status == Status::Good
    }
}

impl fmt::Display for CliError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let label = if self.needs_label { "error: " } else { "" };
        write!(f, "{label}{}", self.message)
    }
}

impl From<plan::ScenarioError> for CliError {
    fn from(error: plan::ScenarioError) -> CliError {
        CliError::input(error)
    }
}

impl From<sim::RunError> for CliError {
    fn from(error: sim::RunError) -> CliError {
        let status = if matches!(error, sim::RunError::Program(_)) { Status::BadInput } else { Status::Broken };
        CliError { status, needs_label: true, message: format!("{error}") }
    }
}

/// Writing to standard output failed.
impl From<io::Error> for CliError {
    fn from(error: io::Error) -> CliError {
        let status = if error.kind() == io::ErrorKind::BrokenPipe { Status::Good } else { Status::Broken };
        CliError { status, needs_label: true, message: format!("cannot write to standard output: {error}") }
    }
}
