//! `odradek completions`: generates a shell completion script.

use clap::CommandFactory;
use runner::Status;
use runner::error::CliError;

use crate::arguments::{Arguments, Completions};

/// Prints the script.
pub fn completions(arguments: &Completions) -> Result<Status, CliError> {
    // Generate into a buffer, because `clap_complete` panics on write errors.
    let mut script = Vec::new();
    clap_complete::generate(arguments.shell, &mut Arguments::command(), "odradek", &mut script);
    std::io::Write::write_all(&mut std::io::stdout().lock(), &script)?;
    Ok(Status::Good)
}
