//! Writes edited files as a patch for `git apply`.
//!
//! A file's part is a unified diff of its bytes, so it keeps the encoding and the line endings. If that diff would show
//! a secret, or git takes the file for binary, the part is a binary delta, which refers to unchanged text by position.

mod binary;
mod bytes;
mod secrets;
mod unified;

use std::path::{Path, PathBuf};

use assess::ChangeSet;
use deployment::EditedFile;
use runner::error::CliError;
use runner::files::input;
use runner::files::input::TEXT_LIMIT;
use runner::shell_quote;

use crate::output;

pub const PATCH: output::Kind = output::Kind("a patch", |file| output::start_of(file).starts_with(MARKER));

/// The first line of a patch, which allows a later assessment to replace the file. `git apply` skips it.
pub const MARKER: &str = "# Written by `odradek assess`, which may replace it.";

/// A patch on the disk.
pub struct WrittenPatch {
    pub path: PathBuf,
    /// The command that applies the patch; `None` if it has no changes.
    pub command: Option<String>,
    /// The files whose parts are binary, each with the reason.
    pub binary_files: Vec<(PathBuf, &'static str)>,
}

/// Writes the patch, also an empty one, so that none of an earlier assessment remains.
pub fn write(path: &Path, changes: &ChangeSet) -> Result<WrittenPatch, CliError> {
    let real_path = |path: &Path| path.canonicalize().map_err(|error| CliError::file(path, "read", &error));
    let paths = changes.files.iter().map(|file| real_path(&file.path)).collect::<Result<Vec<_>, _>>()?;
    let current = real_path(Path::new("."))?;
    let folder = common_folder(&current, &paths);
    // Git resolves the paths of a patch from the root of the repository, whatever the current folder.
    let root = folder.ancestors().find(|it| it.join(".git").exists()).unwrap_or(folder);

    let (mut content, mut binary_files) = (format!("{MARKER}\n").into_bytes(), Vec::new());
    for (file, real) in changes.files.iter().zip(&paths) {
        let name = real.strip_prefix(root).expect("the root has every file");
        binary_files.extend(add_part(&mut content, file, name)?.map(|reason| (file.path.clone(), reason)));
    }
    output::write(path, PATCH, content)?;

    let quoted = |path: &Path| shell_quote(&path.display().to_string());
    let command = match folder == current {
        true => format!("git apply {}", quoted(path)),
        false => format!("git -C {} apply {}", quoted(folder), quoted(&current.join(path))),
    };
    Ok(WrittenPatch { path: path.to_owned(), command: (!paths.is_empty()).then_some(command), binary_files })
}

/// The folder in which `git apply` must run, since it skips the files outside: the current one if it has all.
fn common_folder<'a>(current: &'a Path, files: &'a [PathBuf]) -> &'a Path {
    let has_all = |folder: &&Path| files.iter().all(|file| file.starts_with(folder));
    let of_first = || files.first()?.ancestors().skip(1).find(has_all);
    Some(current).filter(has_all).or_else(of_first).unwrap_or(current)
}

/// Appends the part of one file, and returns the reason if it is binary.
fn add_part(patch: &mut Vec<u8>, file: &EditedFile, name: &Path) -> Result<Option<&'static str>, CliError> {
    let old = input::bytes(&file.path, TEXT_LIMIT)?;
    let new = bytes::edited(&old, crate::deployment_files::charset_of(&file.path, &old), &file.before, &file.after)
        .map_err(|reason| {
            CliError::input(format!("error: cannot write a patch for {}: {reason}", file.path.display()))
        })?;
    let [a, b] = ["a", "b"].map(|side| quoted_path(side, name));
    patch.extend(format!("diff --git {a} {b}\n").bytes());
    let hunks = match old.contains(&0) {
        true => Err("git takes UTF-16 for binary"),
        false => unified::hunks(&old, &new).ok_or("a diff would show a line that may hold a secret"),
    };
    match &hunks {
        Ok(hunks) => patch.extend(format!("--- {a}\n+++ {b}\n").bytes().chain(hunks.iter().copied())),
        Err(_) => patch.extend(binary::delta_part(&old, &new).bytes()),
    }
    Ok(hunks.err())
}

/// A path as git writes it: in quotes and with octal escapes, unless it has only plain characters.
fn quoted_path(side: &str, path: &Path) -> String {
    let components = path.components().map(|it| it.as_os_str().as_encoded_bytes());
    let bytes = std::iter::once(side.as_bytes()).chain(components).collect::<Vec<_>>().join(&b'/');
    let is_plain = |byte: &u8| byte.is_ascii_graphic() && !b"\"\\".contains(byte);
    let escape = |byte: &u8| if is_plain(byte) { char::from(*byte).to_string() } else { format!("\\{byte:03o}") };
    let text: String = bytes.iter().map(escape).collect();
    if bytes.iter().all(is_plain) { text } else { format!("\"{text}\"") }
}
