//! Gives each node a private working folder, which begins as an image of its program's `dir`.
//!
//! Small files are copied, because a program such as SQLite would follow a link and change the user's file. Large ones are linked.

// Programs use real files, outside the simulation.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

use std::ffi::OsString;
use std::fs::{self, File, Metadata};
use std::io;
use std::path::{Component, Path, PathBuf};
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::SystemTime;

/// The start of the name of a run's root folder.
const ROOT_PREFIX: &str = "odradek-work-";
/// The length of a root folder's path, unless the temporary folder's is too long. Lengths of paths can change a run.
const ROOT_LENGTH: usize = 56;
/// The file that marks a root folder as Odradek's. Its owner has locked the folder before it writes this file.
const MARKER: &str = ".odradek-root";
/// The name of the temporary folder inside a working folder.
const TEMPORARY: &str = ".tmp";
/// The limits for one file or folder of `dir`, in bytes and entries. A larger one is linked.
const MAX_COPY: Size = Size { bytes: 16 << 20, entries: 500 };
/// The limits for all copies in a working folder.
const MAX_COPIES: Size = Size { bytes: 64 << 20, entries: 2000 };

/// The folder that holds the working folders of one run. Dropping it removes them.
pub struct Root {
    path: PathBuf,
    /// The kernel releases the lock when this process dies, so that a later run can remove the folder.
    _lock: File,
}

impl Root {
    /// Creates a root folder in `parent`, and removes those that killed processes have left there.
    pub fn create(parent: &Path) -> io::Result<Root> {
        static COUNT: AtomicU16 = AtomicU16::new(0);
        let parent = parent.canonicalize()?;
        remove_abandoned_roots(&parent);
        let width = ROOT_LENGTH.saturating_sub(parent.join(ROOT_PREFIX).as_os_str().len()).max(12);
        loop {
            let number = u64::from(std::process::id()) << 16 | u64::from(COUNT.fetch_add(1, Ordering::Relaxed));
            let path = parent.join(format!("{ROOT_PREFIX}{number:0width$x}"));
            match system::create_private_folder(&path) {
                // Processes in different containers can have the same id.
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => continue,
                result => result?,
            }
            let lock = File::open(&path)?;
            lock.lock()?;
            let root = Root { path, _lock: lock };
            return fs::write(root.path.join(MARKER), "").map(|()| root);
        }
    }

    /// Creates the working folder of a node from the files in `source`.
    pub fn add_folder(&self, node: &str, source: &Path) -> io::Result<Folder> {
        let folder = Folder { path: self.path.join(node), source: source.canonicalize()? };
        fs::create_dir(&folder.path)?;
        let mut budget = MAX_COPIES;
        for (name, metadata) in entries(&folder.source)? {
            let (from, to) = (folder.source.join(&name), folder.path.join(&name));
            let limit = Size { bytes: budget.bytes.min(MAX_COPY.bytes), entries: budget.entries.min(MAX_COPY.entries) };
            match size_within(&from, &metadata, limit).and_then(|size| budget.minus(size)) {
                Some(rest) => budget = copy(&from, &to, &metadata).map(|()| rest)?,
                None => system::link(&from, &to)?,
            }
        }
        fs::create_dir_all(folder.path.join(TEMPORARY))?;
        File::open(&folder.path)?.set_modified(SystemTime::UNIX_EPOCH)?;
        Ok(folder)
    }
}

impl Drop for Root {
    fn drop(&mut self) {
        // A later run tries again.
        let _ = fs::remove_dir_all(&self.path);
    }
}

fn remove_abandoned_roots(parent: &Path) {
    let entries = fs::read_dir(parent).into_iter().flatten().flatten();
    let roots = entries.filter(|entry| entry.file_name().as_encoded_bytes().starts_with(ROOT_PREFIX.as_bytes()));
    for path in roots.map(|entry| entry.path()).filter(|path| !path.is_symlink() && path.join(MARKER).is_file()) {
        if File::open(&path).is_ok_and(|folder| folder.try_lock().is_ok()) {
            // Another run may be removing it too.
            let _ = fs::remove_dir_all(&path);
        }
    }
}

/// The working folder of one node.
pub struct Folder {
    pub path: PathBuf,
    /// The program's `dir`, as a canonical path.
    pub source: PathBuf,
}

impl Folder {
    /// The temporary folder, as the program sees it.
    pub fn shown_temporary() -> PathBuf {
        Path::new(tracer::WORKING_DIRECTORY).join(TEMPORARY)
    }

    /// Replaces the folder's path by `.`, both the one that the program sees and the real one, which differs between runs.
    pub fn hide_path(&self, text: String) -> String {
        if !text.contains(tracer::WORKING_DIRECTORY) {
            return text;
        }
        let root = self.path.parent().expect("a working folder is in a root folder");
        text.replace(&*self.path.to_string_lossy(), ".")
            .replace(&*root.to_string_lossy(), "..")
            .replace(tracer::WORKING_DIRECTORY, ".")
    }

    /// If the program has opened one of its own files, returns its path relative to `dir`.
    pub fn own_file(&self, opened: &Path) -> Option<String> {
        let opened = normalize(opened);
        let relative = opened.strip_prefix(&self.path).or_else(|_| opened.strip_prefix(&self.source)).ok()?;
        let is_in_dependencies = relative.ancestors().any(|it| it != "" && has_dependencies(&self.source.join(it)));
        let is_own = !is_in_dependencies && !relative.components().any(|it| it.as_os_str() == "__pycache__");
        Some(relative.to_str().filter(|_| is_own && self.source.join(relative).is_file())?.to_owned())
    }

    /// If writing to this path changes a file that outlives the run, returns that file.
    pub fn outside_file(&self, opened: &Path) -> Option<PathBuf> {
        // A path such as /dev/stderr would resolve to a file of this process.
        if opened.starts_with("/dev") && !opened.starts_with(&self.path) {
            return None;
        }
        // A file that does not exist could not be opened, or has been removed again.
        let target = opened.canonicalize().ok()?;
        let is_scratch = target.starts_with("/dev") || target.starts_with("/tmp") || opened.starts_with("/proc");
        let is_outside = !target.starts_with(&self.path) && (target.starts_with(&self.source) || !is_scratch);
        is_outside.then_some(target)
    }
}

/// Resolves `..` without following links.
fn normalize(path: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for component in path.components() {
        match component {
            Component::ParentDir => _ = result.pop(),
            other => result.push(other),
        }
    }
    result
}

#[derive(Clone, Copy)]
struct Size {
    bytes: u64,
    entries: u64,
}

impl Size {
    fn minus(self, other: Size) -> Option<Size> {
        Some(Size { bytes: self.bytes.checked_sub(other.bytes)?, entries: self.entries.checked_sub(other.entries)? })
    }
}

/// Whether the folder holds installed packages, which find each other by their real paths.
fn has_dependencies(folder: &Path) -> bool {
    folder.ends_with("node_modules") || folder.join("pyvenv.cfg").exists()
}

/// Whether an entry changes without a change to the program. Even a longer directory listing can change a run.
fn is_left_out(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    [".git", "__pycache__", ".pytest_cache", "runs", "report.html", TEMPORARY].contains(&&*name)
        || [".odradek-", ROOT_PREFIX].iter().any(|prefix| name.starts_with(prefix))
        || ["verdict.json", "results.jsonl"].iter().any(|output| path.join(output).exists())
}

/// The files and folders that the image of `folder` has, sorted by name. Links count as their targets.
fn entries(folder: &Path) -> io::Result<Vec<(OsString, Metadata)>> {
    let mut entries = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let metadata = fs::metadata(entry.path()).ok().filter(|it| it.is_file() || it.is_dir());
        entries.extend(metadata.filter(|_| !is_left_out(&entry.path())).map(|it| (entry.file_name(), it)));
    }
    entries.sort_by(|a, b| a.0.cmp(&b.0));
    Ok(entries)
}

/// The size of a copy, or `None` if it exceeds `limit` or cannot be made.
fn size_within(path: &Path, metadata: &Metadata, limit: Size) -> Option<Size> {
    let mut rest = limit.minus(Size { bytes: if metadata.is_file() { metadata.len() } else { 0 }, entries: 1 })?;
    if metadata.is_file() {
        File::open(path).ok()?;
    } else if !has_dependencies(path) {
        for (name, metadata) in entries(path).ok()? {
            rest = rest.minus(size_within(&path.join(name), &metadata, rest)?)?;
        }
    }
    limit.minus(rest)
}

/// Copies a file or folder with its time of modification, which would otherwise differ between runs.
fn copy(from: &Path, to: &Path, metadata: &Metadata) -> io::Result<()> {
    if metadata.is_file() {
        fs::copy(from, to)?;
        return File::open(to)?.set_modified(metadata.modified()?);
    }
    if has_dependencies(from) {
        return system::link(from, to);
    }
    fs::create_dir(to)?;
    entries(from)?.iter().try_for_each(|(name, metadata)| copy(&from.join(name), &to.join(name), metadata))?;
    File::open(to)?.set_modified(SystemTime::UNIX_EPOCH)
}

#[cfg(unix)]
mod system {
    use std::os::unix::fs::DirBuilderExt;
    pub use std::os::unix::fs::symlink as link;

    pub fn create_private_folder(path: &std::path::Path) -> std::io::Result<()> {
        std::fs::DirBuilder::new().mode(0o700).create(path)
    }
}

/// Other systems run no programs, but compile this module.
#[cfg(not(unix))]
mod system {
    pub use std::fs::{create_dir as create_private_folder, hard_link as link};
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    fn names(folder: &Path) -> Vec<String> {
        let describe = |path: PathBuf| {
            format!("{}{}", path.file_name().unwrap().display(), if path.is_symlink() { "@" } else { "" })
        };
        let mut names: Vec<String> =
            fs::read_dir(folder).unwrap().map(|entry| describe(entry.unwrap().path())).collect();
        names.sort();
        names
    }

    #[test]
    fn an_image_copies_small_files_links_large_ones_and_leaves_output_out() {
        let root = Root::create(&std::env::temp_dir()).unwrap();
        let source = root.path.join("source");
        for file in [
            "app.py",
            "lib/util.py",
            "lib/__pycache__/util.pyc",
            "env/pyvenv.cfg",
            "runs/x",
            "out/verdict.json",
            "data/x",
        ] {
            fs::create_dir_all(source.join(file).parent().unwrap()).unwrap();
            fs::write(source.join(file), file).unwrap();
        }
        File::create(source.join("large.jar")).unwrap().set_len(MAX_COPY.bytes + 1).unwrap();
        system::link(source.join("app.py"), source.join("alias.py")).unwrap();
        system::link(source.join("missing"), source.join("dangling")).unwrap();

        let folder = root.add_folder("app-0", &source).unwrap();
        assert_eq!(names(&folder.path), [".tmp", "alias.py", "app.py", "data", "env@", "large.jar@", "lib"]);
        assert_eq!(names(&folder.path.join("lib")), ["util.py"]);
        let own_file = |path: &str| folder.own_file(&folder.path.join(path));
        assert_eq!(own_file("./lib/../lib/util.py").as_deref(), Some("lib/util.py"));
        assert_eq!(["env/pyvenv.cfg", "lib", "new.db", "../x"].map(own_file), [None, None, None, None]);
        assert_eq!(folder.outside_file(&folder.path.join("large.jar")), Some(source.join("large.jar")));
        assert_eq!(folder.outside_file(&folder.path.join("app.py")), None);
        assert_eq!(folder.hide_path(format!("File {}/app.py", folder.path.display())), "File ./app.py");
        assert_eq!(folder.hide_path("File /odradek-work/app.py".into()), "File ./app.py");
    }

    #[test]
    fn a_new_root_removes_only_abandoned_roots() {
        let parent = Root::create(&std::env::temp_dir()).unwrap();
        let [abandoned, foreign] = ["1", "2"].map(|suffix| parent.path.join(format!("{ROOT_PREFIX}{suffix}")));
        [&abandoned, &foreign].iter().for_each(|folder| fs::create_dir(folder).unwrap());
        fs::write(abandoned.join(MARKER), "").unwrap();
        let (first, second) = (Root::create(&parent.path).unwrap(), Root::create(&parent.path).unwrap());
        assert!(!abandoned.exists() && foreign.exists() && first.path.exists());
        assert_eq!(first.path.as_os_str().len(), second.path.as_os_str().len());
        drop((first, second));
        assert_eq!(names(&parent.path), [MARKER, "odradek-work-2"]);
    }
}
