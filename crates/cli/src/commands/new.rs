//! `odradek new`: writes a commented scenario to start from.

use std::fs::{self, OpenOptions};
use std::io::Write;
use std::path::Path;

use scenario::{DescribedCluster, System};

use super::program;
use crate::Status;
use crate::arguments::New;
use crate::error::CliError;
use crate::source;

/// Writes `scenarios/NAME.toml`. Fails if the file exists.
pub fn new(arguments: &New) -> Result<Status, CliError> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    if arguments.name.is_empty() || !arguments.name.chars().all(is_allowed) {
        return Err(CliError::input(format!(
            "error: invalid scenario name `{}`: use letters, digits, `-` and `_`",
            arguments.name
        )));
    }
    let text = match &arguments.topics {
        Some(_) if arguments.system != System::Kafka => {
            let system = arguments.system;
            return Err(CliError::input(format!(
                "error: --topics describes a Kafka cluster, and cannot be used with --system {system}"
            )));
        }
        Some(file) => {
            let cluster = DescribedCluster::read(&arguments.name, &source::text(file)?);
            let cluster = cluster.map_err(|problem| CliError::problem(file, &problem))?;
            for warning in &cluster.warnings {
                errln!("warning: {}: {warning}", file.display());
            }
            cluster.scenario
        }
        None => arguments.system.template(&arguments.name),
    };
    let folder = Path::new("scenarios");
    fs::create_dir_all(folder).map_err(|error| CliError::file(folder, "create", &error))?;
    let path = folder.join(format!("{}.toml", arguments.name));
    let mut file = OpenOptions::new()
        .write(true)
        .create_new(true)
        .open(&path)
        .map_err(|error| CliError::file(&path, "create", &error))?;
    file.write_all(text.as_bytes()).map_err(|error| CliError::file(&path, "write", &error))?;
    let mut out = std::io::stdout().lock();
    writeln!(out, "wrote {}", path.display())?;
    writeln!(out, "try:   {} run {}", program(), path.display())?;
    Ok(Status::Good)
}
