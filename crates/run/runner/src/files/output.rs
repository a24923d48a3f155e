//! Writes output files atomically, and never over an input of the command or a file of another kind.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Seek, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

use super::input;
use crate::error::CliError;

/// The name prefix of temporary files and folders.
pub const TEMP_PREFIX: &str = ".odradek-";

/// The default folder of all results.
const RUNS: &str = "runs";

/// Linux's limit on the symbolic links in one path.
const MAX_LINKS: usize = 40;

/// A kind of output file: its name in an error, such as `a trace`, and whether an existing file is of the kind.
/// Every function that replaces a file takes one. The module that writes the file defines it.
#[derive(Clone, Copy)]
pub struct Kind(pub &'static str, pub fn(&Path) -> bool);

impl Kind {
    /// Fails if this regular file exists, is not empty, and is of another kind.
    fn ensure_replaceable(self, file: &Path) -> io::Result<()> {
        let Kind(description, matches) = self;
        if !file.try_exists()? || file.metadata()?.len() == 0 || matches(file) {
            return Ok(());
        }
        Err(io::Error::other(format!(
            "it exists and is not {description} that Odradek wrote; choose another path for the output, or delete the file"
        )))
    }
}

/// The beginning of a file, for [`Kind`] to look for its marks.
pub fn start_of(file: &Path) -> String {
    read_up_to(file, 4096)
}

/// The text of a file, for [`Kind`] to parse.
pub fn text_of(file: &Path) -> String {
    read_up_to(file, input::TEXT_LIMIT)
}

/// Git may have changed the line endings of a file that was committed.
fn read_up_to(file: &Path, limit: u64) -> String {
    String::from_utf8_lossy(&input::peek(file, limit).unwrap_or_default()).replace("\r\n", "\n")
}

/// Creates a folder for results, with its parents. The default one, `runs`, tells git to ignore it, unless it has a file of the user.
pub fn create_folder(folder: &Path) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    let runs = std::path::absolute(RUNS)?;
    let ignore = runs.join(".gitignore");
    if std::path::absolute(folder)?.starts_with(&runs) && !ignore.exists() && processes::is_output(&runs, true) {
        // Another command may write it at the same time, and a program must not see an empty one.
        let mut file = temporary_beside(&ignore)?;
        file.write_all(processes::IGNORE_ALL.as_bytes())?;
        file.persist(&ignore)?;
    }
    Ok(())
}

/// Checks that a file can be written before the work begins, and creates its folder. Call it after the inputs have been
/// read.
pub fn check(path: &Path, kind: Kind) -> Result<(), CliError> {
    refuse_input(path)?;
    let checked = create_folder(folder_of(path)).and_then(|()| match regular_file(path)? {
        Some(file) => Replacement::begin(&file, kind).map(drop),
        None => Ok(()),
    });
    checked.map_err(|error| CliError::file(path, "write", &error))
}

/// Creates or replaces a file.
pub fn write(path: &Path, kind: Kind, content: impl AsRef<[u8]>) -> Result<(), CliError> {
    refuse_input(path)?;
    replace(path, kind, content)
}

/// Removes a file of this kind. Any other file stays.
pub fn remove(path: &Path, Kind(_, matches): Kind) -> Result<(), CliError> {
    if !matches(path) {
        return Ok(());
    }
    ensure_no_input(path).and_then(|()| fs::remove_file(path)).map_err(|error| CliError::file(path, "remove", &error))
}

/// Creates a file with its whole content. Fails if the file exists.
pub fn create_new(path: &Path, content: &str) -> Result<(), CliError> {
    let create = || -> io::Result<()> {
        let mut file = temporary_beside(path)?;
        file.write_all(content.as_bytes())?;
        file.persist_noclobber(path).map(drop).map_err(|failed| failed.error)
    };
    create().map_err(|error| CliError::file(path, "create", &error))
}

fn temporary_beside(file: &Path) -> io::Result<NamedTempFile> {
    // `File::create_new` applies the umask; the default of `tempfile` is private.
    tempfile::Builder::new().prefix(TEMP_PREFIX).make_in(folder_of(file), |it| File::create_new(it))
}

/// Appends to a file that other programs write as well.
pub fn append(path: &Path, content: &str) -> Result<(), CliError> {
    refuse_input(path)?;
    let file = OpenOptions::new().create(true).append(true).open(path);
    file.and_then(|mut file| file.write_all(content.as_bytes())).map_err(|error| CliError::file(path, "write", &error))
}

/// Replaces a file that is both input and output with the text that `change` returns. `change` runs under a lock, so that two
/// commands that update the file at once keep each other's changes.
pub fn update(path: &Path, kind: Kind, change: impl FnOnce() -> Result<String, CliError>) -> Result<(), CliError> {
    let write_error = |error: io::Error| CliError::file(path, "write", &error);
    create_folder(folder_of(path)).map_err(write_error)?;
    let _lock =
        regular_file(path).and_then(|file| file.map(|it| Lock::beside(&it)).transpose()).map_err(write_error)?;
    replace(path, kind, change()?)
}

/// An exclusive lock on a file that exists only while the lock is held, so that it is never committed.
struct Lock {
    path: PathBuf,
    _file: File,
}

impl Lock {
    fn beside(file: &Path) -> io::Result<Lock> {
        let path = file.with_file_name(format!(".{}.lock", file.file_name().unwrap_or_default().to_string_lossy()));
        loop {
            let file = OpenOptions::new().create(true).append(true).open(&path)?;
            file.lock()?;
            // The previous holder has removed the file on which this command was waiting.
            let locked = file.metadata()?.ino();
            if path.metadata().is_ok_and(|current| current.ino() == locked) {
                return Ok(Lock { path, _file: file });
            }
        }
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.path);
    }
}

/// Like [`write`](fn@write), for a file that the command has read.
pub fn replace(path: &Path, kind: Kind, content: impl AsRef<[u8]>) -> Result<(), CliError> {
    let written = OutputFile::open(path, kind).and_then(|mut file| {
        file.write_all(content.as_ref())?;
        file.commit()
    });
    written.map_err(|error| CliError::file(path, "write", &error))
}

/// Fails if `path` is an input of this command.
pub fn refuse_input(path: &Path) -> Result<(), CliError> {
    ensure_no_input(path).map_err(|error| CliError::file(path, "write", &error))
}

fn ensure_no_input(path: &Path) -> io::Result<()> {
    let Some(input) = input::same_as(path) else { return Ok(()) };
    let alias_note = if input == path { String::new() } else { format!("the same file as {}, ", input.display()) };
    Err(io::Error::other(format!("it is {alias_note}an input of this command; choose another path for the output")))
}

/// Returns the parent folder of `path`, or `.` for a bare file name.
pub fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// The path that leads from `base` to `target`. Both are canonical.
pub fn relative(target: &Path, base: &Path) -> PathBuf {
    let path = pathdiff::diff_paths(target, base).unwrap_or_else(|| target.to_owned());
    if path.as_os_str().is_empty() { ".".into() } else { path }
}

/// A file that is being written. Without [`OutputFile::commit`], a regular file keeps its old content.
pub struct OutputFile(Target);

enum Target {
    Regular(Replacement),
    /// A pipe, a device or an open descriptor such as `/dev/stdout`, which cannot be replaced.
    Stream(File),
}

impl OutputFile {
    /// Opens `path` for writing, unless it is an input or of another kind. A symbolic link is kept, and its target is
    /// written.
    pub fn create(path: &Path, kind: Kind) -> io::Result<OutputFile> {
        ensure_no_input(path)?;
        OutputFile::open(path, kind)
    }

    fn open(path: &Path, kind: Kind) -> io::Result<OutputFile> {
        Ok(OutputFile(match regular_file(path)? {
            Some(file) => Target::Regular(Replacement::begin(&file, kind)?),
            None => Target::Stream(OpenOptions::new().append(true).open(path)?),
        }))
    }

    /// Makes the new content visible.
    pub fn commit(self) -> io::Result<()> {
        match self.0 {
            Target::Regular(replacement) => replacement.commit(),
            Target::Stream(_) => Ok(()),
        }
    }
}

impl Write for OutputFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match &mut self.0 {
            Target::Regular(replacement) => replacement.temporary.as_file_mut().write(bytes),
            Target::Stream(stream) => stream.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Whether `path` is a pipe, a device or an open descriptor.
pub fn is_stream(path: &Path) -> bool {
    matches!(regular_file(path), Ok(None))
}

/// Whether two outputs would replace each other. Their folders must exist.
pub fn is_same_file(left: &Path, right: &Path) -> bool {
    let identity = |path: &Path| {
        let file = regular_file(path).ok()??;
        Some(folder_of(&file).canonicalize().ok()?.join(file.file_name()?))
    };
    identity(left).is_some_and(|left| Some(left) == identity(right))
}

/// Follows symbolic links from `path` to a regular file, which need not exist. `None` for a stream.
fn regular_file(path: &Path) -> io::Result<Option<PathBuf>> {
    let mut path = path.to_owned();
    for _ in 0..MAX_LINKS {
        let folder = folder_of(&path).canonicalize()?;
        // `/dev/stdout` leads here. The shell has opened the file behind it, and would keep writing to the replaced one.
        if folder == Path::new("/dev/fd") || (folder.starts_with("/proc") && folder.ends_with("fd")) {
            return Ok(None);
        }
        match fs::symlink_metadata(&path) {
            Ok(found) if found.is_symlink() => path = folder.join(fs::read_link(&path)?),
            Ok(found) if found.is_dir() => return Err(io::ErrorKind::IsADirectory.into()),
            Ok(found) => return Ok(found.is_file().then_some(path)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Some(path)),
            Err(error) => return Err(error),
        }
    }
    Err(io::Error::other("too many levels of symbolic links"))
}

/// The new content of a regular file, in a temporary file.
struct Replacement {
    temporary: NamedTempFile,
    file: PathBuf,
}

impl Replacement {
    fn begin(file: &Path, kind: Kind) -> io::Result<Replacement> {
        kind.ensure_replaceable(file)?;
        // A rename would ignore that the file is read-only.
        let old = file.exists().then(|| OpenOptions::new().append(true).open(file)?.metadata()).transpose()?;
        let temporary = match (temporary_beside(file), old) {
            (Ok(temporary), Some(old)) => {
                // Some file systems have no permissions to set.
                let _ = temporary.as_file().set_permissions(old.permissions());
                temporary
            }
            // The file is writable and its folder is not.
            (Err(_), Some(_)) => NamedTempFile::new()?,
            (sibling, None) => sibling?,
        };
        Ok(Replacement { temporary, file: file.to_owned() })
    }

    fn commit(self) -> io::Result<()> {
        use io::ErrorKind::{CrossesDevices, PermissionDenied, ReadOnlyFilesystem, ResourceBusy};
        self.temporary.as_file().sync_all()?;
        let Err(mut failed) = self.temporary.persist(&self.file) else { return Ok(()) };
        if !matches!(failed.error.kind(), CrossesDevices | PermissionDenied | ReadOnlyFilesystem | ResourceBusy) {
            return Err(failed.error);
        }
        // A file in a read-only folder, or one that is mounted into a container, can only be overwritten.
        failed.file.rewind()?;
        io::copy(&mut failed.file, &mut File::create(&self.file)?).map(drop)
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    #[test]
    fn updates_at_once_keep_each_others_changes_and_leave_no_lock() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("file");
        let append = || update(&file, Kind("a file", |_| true), || Ok(text_of(&file) + "x")).unwrap();
        std::thread::scope(|scope| (0..4).for_each(|_| _ = scope.spawn(|| (0..10).for_each(|_| append()))));
        assert_eq!(text_of(&file).len(), 40);
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }

    #[test]
    fn a_file_keeps_its_old_content_until_the_commit_and_its_permissions_and_links_after_it() {
        let folder = tempfile::tempdir().unwrap();
        let (file, link) = (folder.path().join("file"), folder.path().join("link"));
        symlink("file", &link).unwrap();
        let (kind, old) = (Kind("a file", |_| true), "old");
        write(&link, kind, old).unwrap();
        fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).unwrap();
        OutputFile::create(&link, kind).unwrap().write_all(b"abandoned").unwrap();
        check(&link, kind).unwrap();
        assert_eq!(fs::read_to_string(&file).unwrap(), old);
        write(&link, kind, "new").unwrap();
        assert_eq!(fs::read_to_string(&file).unwrap(), "new");
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o640);
        assert!(link.is_symlink());
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 2, "no temporary file is left");
    }
}
