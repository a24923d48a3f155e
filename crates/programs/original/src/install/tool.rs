//! Finds and runs a package manager.

use std::path::PathBuf;
use std::process::{Command, Stdio};

/// The number of a tool's lines that an error quotes.
const QUOTED_LINES: usize = 4;

/// The first of these programs that is on the PATH, with its absolute path.
pub(super) fn find(names: &[&'static str]) -> Option<(&'static str, PathBuf)> {
    names.iter().find_map(|name| Some((*name, which::which(name).ok()?)))
}

/// Runs a tool to its end. The error quotes the tool, and ends with `help`.
pub(super) fn run(name: &str, command: &mut Command, help: &str) -> Result<(), String> {
    let output = command.stdin(Stdio::null()).output();
    let output = output.map_err(|error| format!("cannot run {name}: {error}\nhelp: check its installation"))?;
    if output.status.success() {
        return Ok(());
    }
    // Maven resets the colour even in batch mode.
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).replace("\x1b[0m", "");
    Err(format!("{name} ended with {}{}\nhelp: {help}", output.status, quote(&printed)))
}

/// The lines from the first error on, or else the last lines. Each is indented on a line of its own.
fn quote(printed: &str) -> String {
    let lines = printed.lines().map(|line| line.trim().trim_start_matches("[ERROR]").trim());
    // Maven ends with advice on its own options.
    let lines = lines.take_while(|line| !line.starts_with("To see the full stack trace"));
    let lines: Vec<&str> = lines.filter(|line| !line.is_empty()).collect();
    let first_error = lines.iter().position(|line| line.to_lowercase().contains("error") || line.starts_with("Failed"));
    let start = first_error.unwrap_or(lines.len().saturating_sub(QUOTED_LINES));
    lines[start..].iter().take(QUOTED_LINES).flat_map(|line| ["\n   ", line]).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_error_of_maven_is_quoted_without_the_advice_on_its_options() {
        let printed =
            "Downloading\n[ERROR] Failed to execute goal\n[ERROR] \n[ERROR] To see the full stack trace, add -e";
        assert_eq!(super::quote(printed), "\n   Failed to execute goal");
    }
}
