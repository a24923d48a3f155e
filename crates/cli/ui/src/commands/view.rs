//! `odradek view`: starts the desktop app, which is a separate program.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;

use runner::error::CliError;
use runner::{Status, shell_quote};

use crate::arguments::{Changes, View};
use crate::input::{self, source};

const APP: &str = "odradek-visualizer";

/// Starts the visualizer and waits for it to exit.
pub fn view(arguments: &View) -> Result<Status, CliError> {
    let executable = env::current_exe().map_err(|error| CliError::broken(format!("error: {error}")))?;
    let program = find(&executable).ok_or_else(|| {
        let help = install_command(&executable, Path::new(crate::input::embedded::get().package_folder));
        CliError::input(format!(
            "error: the desktop app is not installed: {APP} is not beside this program or on the PATH\nhelp: {help}"
        ))
    })?;
    let mut command = Command::new(&program);
    match arguments.trace.as_deref() {
        Some(path) if is_scenario(path) => {
            if arguments.at.is_some() || arguments.focus.is_some() || arguments.beside.is_some() {
                return Err(CliError::input(format!(
                    "error: --at, --focus and --beside need a trace, and {} is a scenario\nhelp: `odradek run` writes one",
                    path.display()
                )));
            }
            // The terminal shows an error in the scenario better than the window does.
            input::scenario(path, &Changes::default(), None)?;
            command.arg(format!("--run={}", path.display()))
        }
        path => command.args(path),
    };
    let View { at, focus, beside, layout, .. } = arguments;
    for (flag, value) in [("--at", at), ("--focus", focus), ("--beside", beside), ("--layout", layout)] {
        if let Some(value) = value {
            command.args([flag, value]);
        }
    }
    let status = command.status().map_err(|error| CliError::file(&program, "start", &error))?;
    Ok(match status.code() {
        Some(0) => Status::Good,
        Some(2) => Status::BadInput,
        _ => Status::Broken,
    })
}

/// Whether an argument names a scenario's file or a built-in scenario, and no trace.
fn is_scenario(path: &Path) -> bool {
    let is_toml = |file: &Path| file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("toml"));
    match source::on_disk(path) {
        _ if path.is_dir() => false,
        Some(file) => is_toml(&file),
        None => is_toml(path) || (path.extension().is_none() && !path.starts_with("runs")),
    }
}

/// Looks for the app next to this executable, and then on the PATH.
fn find(executable: &Path) -> Option<PathBuf> {
    let beside = executable.with_file_name(APP);
    if beside.is_file() {
        return Some(beside);
    }
    // A relative folder of the PATH would start a program of the user's project.
    which::which_all_global(APP).ok()?.find(|file| file.is_absolute())
}

/// Returns the command that installs the app for `executable`, which was built from the package in the folder `source`.
fn install_command(executable: &Path, source: &Path) -> String {
    let app_source = source.with_file_name("visualizer");
    // Cargo keeps this file in its build folder.
    let is_in_build_folder =
        executable.ancestors().nth(2).is_some_and(|folder| folder.join(".rustc_info.json").exists());
    if is_in_build_folder {
        format!("cargo build{} -p {APP}", if cfg!(debug_assertions) { "" } else { " --release" })
    } else if app_source.join("Cargo.toml").is_file() {
        // `cargo install --git` keeps its checkout, so this is the same version.
        format!("cargo install --locked --path {}", shell_quote(&app_source.display().to_string()))
    } else {
        "in a clone of Odradek, run: cargo install --locked --path crates/visualizer".to_owned()
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn the_install_command_depends_on_how_odradek_was_installed() {
        let folder = tempfile::tempdir().unwrap();
        let (executable, source) = (folder.path().join("release/odradek"), folder.path().join("my crates/cli"));
        assert!(install_command(&executable, &source).starts_with("in a clone of Odradek, run: cargo install"));
        fs::create_dir_all(source.with_file_name("visualizer")).unwrap();
        fs::write(source.with_file_name("visualizer/Cargo.toml"), "").unwrap();
        let expected = format!("cargo install --locked --path '{}/my crates/visualizer'", folder.path().display());
        assert_eq!(install_command(&executable, &source), expected);
        fs::write(folder.path().join(".rustc_info.json"), "").unwrap();
        assert!(install_command(&executable, &source).ends_with("-p odradek-visualizer"));
    }
}
