//! `odradek install`: installs a release of an original broker, or lists those that are installed.

use std::io::Write;

use original::install::Installed;
use original::location;
use plan::System;
use runner::Status;
use runner::error::CliError;

use crate::arguments::Install;
use crate::arguments::command_line::program;
use crate::output;

/// Installs the release that the arguments name, if any.
pub fn install(arguments: &Install) -> Result<Status, CliError> {
    let Some((system, version)) = arguments.system.zip(arguments.version.as_deref()) else { return list() };
    let release = format!("{} {version}", system.title());
    let on_download = |tool: &str| errln!("downloading {release} with {tool}");
    let Installed { folder, was_present, first_run } =
        original::install::install(system, version, &on_download).map_err(refusal)?;
    let mut out = output::stdout();
    writeln!(out, "{release} is {}installed in {}", if was_present { "already " } else { "" }, folder.display())?;
    writeln!(out, "next: {} run {first_run} --original {version}", program())?;
    Ok(Status::Good)
}

fn list() -> Result<Status, CliError> {
    let (root, mut out) = (location::root().map_err(refusal)?, output::listing());
    let releases =
        System::ALL.iter().flat_map(|it| location::installed(*it).into_iter().map(move |version| (*it, version)));
    let releases: Vec<(System, String)> = releases.collect();
    for (system, version) in &releases {
        let folder = location::of_version(*system, version).map_err(refusal)?;
        writeln!(out, "{:<9} {version:<8} {}", system.name(), folder.display())?;
    }
    if releases.is_empty() {
        errln!("note: no release is installed in {}\nhelp: run `{} install kafka 4.3.2`", root.display(), program());
    }
    Ok(Status::Good)
}

fn refusal(message: String) -> CliError {
    CliError::input(format!("error: {message}"))
}
