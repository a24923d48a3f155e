//! Names the host's files on which a program's run depends, and describes their state, so that a change is noticed.

// Programs use real files, outside the simulation.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Component, Path, PathBuf};

use plan::Program;
use tracer::Access;

use crate::environment::INHERITED;
use crate::folder::{SHARED_TEMPORARY, has_dependencies, is_left_out, is_of_tool, is_volatile};
use crate::outputs::is_output;

/// The end of a name that stands for the listing of a folder.
const LISTING: char = '/';
/// The end of a name that stands for the existence, the type and the size of a path.
pub const STATUS: char = '?';
/// The status of a path that does not exist.
pub const ABSENT: &str = "absent";
/// The number of absent paths in a folder above which its listing stands for them. Each new file was absent before.
const MAX_ABSENT: usize = 50;

/// One use of a host's path.
pub struct Input {
    /// The path, absolute or relative to the program's `dir`. With a state, it ends with `/` for a listing or `?` for a status.
    pub name: String,
    /// The result of [`path_state`]. `None` for a file whose content was read.
    pub state: Option<String>,
    /// Whether the path is a part of the user's project, and not of installed software.
    pub is_own: bool,
}

/// The folders and files of a user's project: a program's `dir`, and those to which it or the scenario leads.
pub struct Project {
    dir: PathBuf,
    /// The canonical path of each part, and the path by which it is found from `dir` in any checkout.
    parts: Vec<(PathBuf, PathBuf)>,
    /// The number of absent paths that were looked up in each folder.
    absent: BTreeMap<PathBuf, usize>,
    /// Whether each folder so far holds installed packages. A Python program uses thousands of paths in a few folders.
    with_dependencies: RefCell<BTreeMap<OsString, bool>>,
}

impl Project {
    pub fn new(dir: &Path) -> Project {
        let (absent, with_dependencies) = Default::default();
        Project { dir: dir.to_owned(), parts: vec![(dir.to_owned(), PathBuf::new())], absent, with_dependencies }
    }

    /// Adds the paths in a program's arguments, variables and volumes.
    pub fn add_named(&mut self, program: &Program) {
        let is_runtime = |name: &str, value: &str| INHERITED.contains(&name) && value.starts_with('/');
        let values = program.env.iter().filter(|(name, value)| !is_runtime(name, value)).map(|(_, value)| value);
        let words = program.command.iter().skip(1).chain(values).chain(program.volumes.values().flatten());
        for word in words.map(|word| word.split_once('=').map_or(word.as_str(), |(_, value)| value)) {
            if word.starts_with("..") || word.starts_with('/') && !is_installed(word.as_ref()) {
                self.add_part(word.into());
            }
        }
    }

    pub(crate) fn add_part(&mut self, name: PathBuf) {
        let path = self.dir.join(&name);
        let path = path.canonicalize().unwrap_or(path);
        let is_general = path.parent().is_none() || SHARED_TEMPORARY.iter().any(|folder| path == Path::new(folder));
        if !is_general && self.parts.iter().all(|(known, _)| *known != path) {
            // The last part that holds a path names it, so a parent of `dir` comes first.
            let index = if self.dir.starts_with(&path) { 0 } else { self.parts.len() };
            self.parts.insert(index, (path, name));
        }
    }

    /// The name of a canonical path in the project, and whether it is outside installed packages.
    pub fn find(&self, path: &Path) -> Option<(PathBuf, bool)> {
        let (part, name) = self.parts.iter().rfind(|(part, _)| path.starts_with(part))?;
        let folders = path.ancestors().take_while(|folder| folder.starts_with(part) && *folder != self.dir);
        let mut known = self.with_dependencies.borrow_mut();
        // The outermost folders are the likeliest to be known.
        let mut folders = Vec::from_iter(folders).into_iter().rev();
        let is_installed = folders.any(|it| *known.entry(it.into()).or_insert_with(|| has_dependencies(it)));
        let name = name.components().chain(path.strip_prefix(part).ok()?.components()).collect();
        Some((name, !is_installed))
    }

    /// The path that leads from `dir` to a canonical one.
    fn relative(&self, path: &Path) -> PathBuf {
        pathdiff::diff_paths(path, &self.dir).unwrap_or_else(|| path.to_owned())
    }

    /// Whether an access that is no [`Input`] counts as one to installed software.
    pub fn is_to_installed(&self, path: &Path, access: Access) -> bool {
        // A lookup of a path that the project leaves out, such as bytecode or Odradek's results, must not keep results from being reused.
        let is_stable =
            || !self.find(path).is_some_and(|(_, is_own)| is_own) && !path.iter().any(|it| it == "__pycache__");
        match access {
            Access::Content => true,
            Access::Status | Access::Listing => !self.dir.starts_with(path) && is_stable(),
            _ => false,
        }
    }

    /// Describes an access to a canonical path. Paths outside the project are described only with `wants_all`.
    pub fn input(&mut self, path: &Path, access: Access, wants_all: bool) -> Option<Input> {
        let found = match access {
            Access::Neighbour => {
                self.parts.push((path.to_owned(), self.relative(path)));
                return None;
            }
            Access::Status if self.dir.starts_with(path) => return None,
            Access::Listing if self.dir.starts_with(path) => Some((self.relative(path), true)),
            _ => self.find(path),
        };
        let (name, is_own) = found.unwrap_or_else(|| (path.to_owned(), false));
        // The lookup of an output counts as that of an absent path, since the project may get a file of its own there.
        let is_ignored = || {
            path.iter().any(|it| it == "__pycache__")
                || (access != Access::Status || is_of_tool(path)) && is_left_out(&self.dir, path, path.is_dir())
        };
        if !is_own && !wants_all || is_ignored() {
            return None;
        }
        let text = if name == Path::new("") { ".".to_owned() } else { name.display().to_string() };
        let (end, state) = match access {
            Access::Content => return Some(Input { name: text, state: None, is_own }),
            Access::Listing => (LISTING, listing(&self.dir.join(&name))),
            _ => (STATUS, visible_status(&self.dir, &name)),
        };
        if is_own && path.is_symlink() {
            self.add_part(name);
        } else if let Some(parent) = path.parent().filter(|_| is_own && !path.exists()) {
            let count = self.absent.entry(parent.to_owned()).or_default();
            *count += 1;
            if *count >= MAX_ABSENT {
                return if *count == MAX_ABSENT { self.input(parent, Access::Listing, wants_all) } else { None };
            }
        }
        Some(Input { name: format!("{text}{end}"), state: Some(state), is_own })
    }
}

/// The SHA-1 hash in hexadecimal.
pub fn hash(bytes: &[u8]) -> String {
    sha1_smol::Sha1::from(bytes).digest().to_string()
}

/// The current state for a name in [`ProgramLog::paths`](super::ProgramLog::paths) that starts at `dir`. `None` for a
/// name of another form.
pub fn path_state(dir: &Path, name: &str) -> Option<String> {
    let of_folder = name.ends_with(LISTING).then(|| listing(&dir.join(name)));
    of_folder.or_else(|| Some(visible_status(dir, name.strip_suffix(STATUS)?.as_ref())))
}

/// The path in the name of an [`Input`] with a state.
pub fn path_of(name: &str) -> &str {
    name.strip_suffix([LISTING, STATUS]).unwrap_or(name)
}

fn listing(folder: &Path) -> String {
    let Ok(entries) = folder.read_dir() else { return status(folder) };
    let entries =
        entries.flatten().filter(|it| !is_volatile(&it.path(), it.file_type().is_ok_and(|kind| kind.is_dir())));
    let names: BTreeSet<_> = entries.map(|entry| (entry.file_name(), entry.path().is_dir())).collect();
    format!("listing {}", &hash(format!("{names:?}").as_bytes())[..16])
}

/// The status of a path that starts at `dir`. Odradek's outputs below `dir` are absent, as they are for the program.
fn visible_status(dir: &Path, name: &Path) -> String {
    let (path, is_below) = (dir.join(name), matches!(name.components().next(), Some(Component::Normal(_))));
    let is_hidden = is_below && path.symlink_metadata().is_ok_and(|status| is_output(&path, status.is_dir()));
    if is_hidden { ABSENT.to_owned() } else { status(&path) }
}

/// Times and the absolute targets of links are left out, because they differ between checkouts.
fn status(path: &Path) -> String {
    let kind = match path.metadata() {
        Err(_) => ABSENT.to_owned(),
        Ok(metadata) if metadata.is_dir() => "folder".to_owned(),
        Ok(metadata) if is_executable(path) => format!("{} bytes, executable", metadata.len()),
        Ok(metadata) => format!("{} bytes", metadata.len()),
    };
    match path.read_link() {
        Ok(target) if target.is_relative() => format!("link to {}, {kind}", target.display()),
        _ => kind,
    }
}

/// Whether an absolute path is a tool, or the prefix of an installation as in `--basedir=/usr`.
fn is_installed(path: &Path) -> bool {
    is_executable(path) || ["bin", "lib", "share"].iter().all(|folder| path.join(folder).is_dir())
}

/// A text that changes with any later change to a file. `None` if the file has changed so recently that another change could keep its time.
#[cfg(unix)]
pub fn settled_version(file: &std::fs::Metadata) -> Option<String> {
    use std::os::unix::fs::MetadataExt;
    use std::time::{Duration, SystemTime};
    let settled = SystemTime::UNIX_EPOCH + Duration::from_secs(u64::try_from(file.ctime()).ok()? + 3);
    settled
        .elapsed()
        .ok()
        .map(|_| format!("{} {} {} {}.{}", file.dev(), file.ino(), file.len(), file.ctime(), file.ctime_nsec()))
}

/// Other systems run no programs.
#[cfg(not(unix))]
pub fn settled_version(_: &std::fs::Metadata) -> Option<String> {
    None
}

#[cfg(unix)]
fn is_executable(path: &Path) -> bool {
    path.metadata().is_ok_and(|file| file.is_file() && std::os::unix::fs::MetadataExt::mode(&file) & 0o100 != 0)
}

#[cfg(not(unix))]
fn is_executable(_: &Path) -> bool {
    false
}
