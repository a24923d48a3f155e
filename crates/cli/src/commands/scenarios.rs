//! `odradek scenarios`: lists the available scenarios.

use std::io::Write;
use std::path::Path;

use scenario::Scenario;
use sorted::Set;

use crate::Status;
use crate::arguments::Changes;
use crate::error::CliError;
use crate::{builtin, input, output};

/// Lists the scenarios below `scenarios/` and the built-in ones, each with its intent.
pub fn scenarios() -> Result<Status, CliError> {
    let root = Path::new("scenarios");
    let files = if root.is_dir() { input::scenarios_below(root)? } else { Vec::new() };
    let mut out = output::stdout();
    let mut status = Status::Good;
    let mut on_disk = Set::new();
    for file in files {
        match input::scenario(&file, &Changes::default(), None) {
            Ok(scenario) => {
                let line = format!("{:<56} {}", file.display().to_string(), scenario.intent());
                writeln!(out, "{}", state::one_line(&line))?;
            }
            Err(error) => {
                errln!("{error}");
                status = Status::BadInput;
            }
        }
        on_disk.insert(name(root, &file));
    }
    // A file hides the built-in scenario of the same name, as in `odradek run NAME`.
    for (name, text) in builtin::all().filter(|(name, _)| !on_disk.contains(*name)) {
        writeln!(out, "{name:<56} {}", Scenario::parse(name, text)?.intent())?;
    }
    Ok(status)
}

/// Returns a file's path below `root` without its extension, such as `hazards/slow-poll`.
fn name(root: &Path, file: &Path) -> String {
    let parts = file.strip_prefix(root).unwrap_or(file).with_extension("");
    parts.iter().map(|part| part.to_string_lossy()).collect::<Vec<_>>().join("/")
}
