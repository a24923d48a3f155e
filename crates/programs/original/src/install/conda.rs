//! Creates a conda environment from conda-forge.
//!
//! An environment has its own path in its files, so it cannot be built elsewhere and renamed. A file in the work
//! folder marks it as unfinished instead.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::tool;

/// The file of the work folder that exists while a tool writes the environment.
const UNFINISHED: &str = "unfinished";

/// Creates the environment `folder` with one package, such as `rabbitmq-server==4.2.5`.
pub(super) fn create(package: &str, work: &Path, folder: &Path, on_download: &dyn Fn(&str)) -> Result<(), String> {
    let (name, program) = tool::find(&["micromamba", "mamba", "conda"]).ok_or(
        "none of micromamba, mamba and conda found on the PATH\nhelp: install micromamba \
         (https://mamba.readthedocs.io), or give the folder of an installed release to --original",
    )?;
    on_download(name);
    let failed = |error: std::io::Error| format!("cannot create {}: {error}", folder.display());
    fs::write(work.join(UNFINISHED), "").map_err(failed)?;
    // With --quiet, micromamba does not print its error either.
    let mut command = Command::new(program);
    command.args(["create", "--yes", "--override-channels", "--channel", "conda-forge", "--prefix"]);
    let help = format!("`{name} search --channel conda-forge NAME` lists the versions of a package");
    tool::run(name, command.arg(folder).arg(package), &help)?;
    fs::remove_file(work.join(UNFINISHED)).map_err(failed)
}

/// Removes the environment that a failed or interrupted [`create`] has left.
pub(super) fn remove_unfinished(work: &Path, folder: &Path) -> std::io::Result<()> {
    if is_unfinished(work, folder) { fs::remove_dir_all(folder) } else { Ok(()) }
}

/// Whether [`create`] has begun this environment, and has not finished it.
pub(super) fn is_unfinished(work: &Path, folder: &Path) -> bool {
    work.join(UNFINISHED).exists() && folder.join("conda-meta").is_dir()
}
