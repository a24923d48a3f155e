//! Finds the folder of a release that a plan names by its path or by its version.

use std::path::{Path, PathBuf};

use scenario::System;

/// Whether a release is named by its version, such as `4.3.2`. A folder of such a name is written `./4.3.2`.
pub fn is_version(release: &str) -> bool {
    release.contains('.')
        && release.split('.').all(|part| !part.is_empty() && part.bytes().all(|it| it.is_ascii_digit()))
}

/// The folder into which `odradek install` puts a version.
///
/// # Errors
/// If the user has no folder for data.
pub fn of_version(system: System, version: &str) -> Result<PathBuf, String> {
    let variable = |name| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let data = || variable("XDG_DATA_HOME").or_else(|| Some(variable("HOME")?.join(".local/share")));
    let folder = variable("ODRADEK_ORIGINALS").or_else(|| Some(data()?.join("odradek/originals")));
    let help = "set ODRADEK_ORIGINALS to an absolute path";
    Ok(folder.ok_or(format!("there is no folder for releases\nhelp: {help}"))?.join(format!("{system}-{version}")))
}

/// The canonical path of a release's folder.
///
/// # Errors
/// If the folder does not exist.
pub fn find(system: System, release: &str) -> Result<PathBuf, String> {
    let product = system.title();
    if is_version(release) {
        let help = format!("run `odradek install {system} {release}`");
        return of_version(system, release)?
            .canonicalize()
            .map_err(|_| format!("{product} {release} is not installed\nhelp: {help}"));
    }
    Path::new(release).canonicalize().map_err(|error| {
        let help =
            format!("name the folder of a release of {product}, or a version from `odradek install {system} VERSION`");
        format!("cannot read the original {release}: {error}\nhelp: {help}")
    })
}
