//! Tells the folders and files of installed libraries from the user's own.

use std::fs;
use std::path::Path;

use state::printed::PACKAGE_FOLDERS;

use crate::project::read;

/// The files of a build tool that writes into `target` beside them.
const BUILD_FILES: [&str; 3] = ["pom.xml", "Cargo.toml", "build.sbt"];
/// The files with which Go, Composer and Bundler mark their `vendor`.
const VENDOR_FILES: [&str; 3] = ["modules.txt", "autoload.php", "bundle"];

/// Whether a folder has no source that the user has written. A package of the user's may be named `vendor`, `target` or `runs` too.
pub fn is_foreign_folder(folder: &Path, is_at_top: bool) -> bool {
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    match name.as_ref() {
        "vendor" => VENDOR_FILES.iter().any(|file| folder.join(file).exists()),
        "target" => is_at_top || BUILD_FILES.iter().any(|file| folder.with_file_name(file).exists()),
        "runs" => is_at_top,
        name => name.starts_with('.') || PACKAGE_FOLDERS.contains(&name) || records_in(folder).next().is_some(),
    }
}

/// Whether pip has installed this file, as `pip install --target lib` does inside a project.
pub fn is_installed_by_pip(file: &Path) -> bool {
    file.ancestors().skip(1).any(|folder| {
        let Ok(relative) = file.strip_prefix(folder) else { return false };
        let entry = format!("{},", relative.display());
        records_in(folder).any(|record| record.lines().any(|line| line.starts_with(&entry)))
    })
}

/// The lists of files of the Python packages that are installed in a folder (PEP 376).
fn records_in(folder: &Path) -> impl Iterator<Item = String> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    entries.filter(|path| path.extension() == Some("dist-info".as_ref())).filter_map(|path| read(&path.join("RECORD")))
}
