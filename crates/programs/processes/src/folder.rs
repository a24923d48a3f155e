//! Gives each node private versions of all folders that it does not share.

// Programs use real files, outside the simulation.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

use std::cell::{Cell, RefCell};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use plan::Program;
use tracer::{AttributeTable, Overlay};

use crate::base_checkout::BaseCheckout;
use crate::inputs::Project;
use crate::librdkafka;
use crate::locations::Locations;
use crate::outputs::{ROOT_PREFIX, is_output};

/// The folder in a run's root that has the volumes which nodes share. No node can have this name.
const SHARED_VOLUMES: &str = "shared volumes";
/// The folders that Python's tools rewrite without a change to the program. No program depends on them.
const CACHES: [&str; 2] = ["__pycache__", ".pytest_cache"];
/// The length of a root folder's path, unless the temporary folder's is too long. Lengths of paths can change a run.
const ROOT_LENGTH: usize = 56;
/// The file that marks a root folder as Odradek's. Its owner has locked the folder before it writes this file.
const MARKER: &str = ".odradek-root";
/// The name of the temporary folder inside a working folder.
pub const TEMPORARY: &str = ".tmp";
/// The temporary folders that all processes of a machine share.
pub const SHARED_TEMPORARY: [&str; 3] = ["/tmp", "/var/tmp", "/dev/shm"];
/// The number of entries above which a folder of `dir` counts as installed software, whose caches are not left out.
const MAX_SOURCE_ENTRIES: usize = 500;
/// The number of attempts to remove a root folder in which a program may still create files.
const REMOVAL_ATTEMPTS: usize = 100;

/// The paths of this process's root folders.
fn own_roots() -> MutexGuard<'static, Vec<PathBuf>> {
    static ROOTS: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());
    ROOTS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Removes the temporary folders of this process's runs, and calls `exit`. No run creates another in between.
pub fn remove_folders_and_exit(exit: impl FnOnce()) {
    let roots = own_roots();
    for root in roots.iter() {
        _ = (0..REMOVAL_ATTEMPTS).find(|_| remove_root(root).is_ok());
    }
    exit();
}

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
        Root::remove_abandoned(&parent);
        let width = ROOT_LENGTH.saturating_sub(parent.join(ROOT_PREFIX).as_os_str().len()).max(12);
        loop {
            let number = u64::from(std::process::id()) << 16 | u64::from(COUNT.fetch_add(1, Ordering::Relaxed));
            let path = parent.join(format!("{ROOT_PREFIX}{number:0width$x}"));
            let mut roots = own_roots();
            match system::create_private_folder(&path) {
                // Processes in different containers can have the same id.
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => continue,
                result => result?,
            }
            roots.push(path.clone());
            drop(roots);
            let lock = File::open(&path)?;
            lock.lock()?;
            let root = Root { path, _lock: lock };
            return fs::write(root.path.join(MARKER), "").map(|()| root);
        }
    }

    /// The root folders that killed processes have left in `parent`.
    pub fn abandoned(parent: &Path) -> impl Iterator<Item = PathBuf> {
        let entries = fs::read_dir(parent).into_iter().flatten().flatten();
        let roots = entries.filter(|entry| entry.file_name().as_encoded_bytes().starts_with(ROOT_PREFIX.as_bytes()));
        let marked = roots.map(|entry| entry.path()).filter(|path| !path.is_symlink() && path.join(MARKER).is_file());
        marked.filter(|path| File::open(path).is_ok_and(|folder| folder.try_lock().is_ok()))
    }

    /// Removes the folders of [`Root::abandoned`], and returns how many it has removed. Another run may be removing them too.
    pub fn remove_abandoned(parent: &Path) -> usize {
        Root::abandoned(parent).filter(|path| remove_root(path).is_ok()).count()
    }

    /// The folder's path on this machine.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// A folder without entries, which is the `dir` of a program that has no files.
    pub fn empty_folder(&self) -> io::Result<PathBuf> {
        let path = self.path.join(".empty");
        fs::create_dir_all(&path).map(|()| path)
    }

    /// Creates the private folders of a node.
    pub fn add_folder(&self, node: &str, program: &Program) -> io::Result<Folder> {
        let (storage, source) = (self.path.join(node), Path::new(&program.dir).canonicalize()?);
        let dir = source.clone();
        let overlay = Overlay::new(&source, &storage, move |path, is_folder| is_left_out(&dir, path, is_folder))?;
        if let Some(base) = BaseCheckout::of_folder(&source)? {
            overlay.redirect(&base.working_tree, &base.root, &base.shared);
        }
        for folder in SHARED_TEMPORARY.map(Path::new) {
            overlay.keep_private(folder)?;
            // Python finds the modules beside a script by listing its folder.
            let has_script =
                program.command.iter().map(Path::new).any(|it| it.parent() == Some(folder) && it.is_file());
            if folder != source && !has_script {
                overlay.omit_from_listings(folder);
            }
        }
        let own_home = program.env.iter().find(|(name, _)| *name == "HOME").map(|(_, home)| source.join(home));
        // A JVM takes the home folder from the user's account, and ignores HOME.
        let homes = [own_home, std::env::var_os("HOME").map(|it| source.join(it)), system::home_of_owner(&storage)];
        homes.iter().flatten().try_for_each(|home| overlay.keep_private(home))?;
        let path = overlay.working_directory()?;
        fs::create_dir(path.join(TEMPORARY))?;
        let mut shared_volumes = Vec::new();
        for name in program.shared_volumes.keys() {
            let folder = self.path.join(SHARED_VOLUMES).join(name);
            fs::create_dir_all(&folder)?;
            shared_volumes.push(folder.canonicalize()?);
        }
        // The roots of other runs come and go in this folder.
        if let Some(parent) = self.path.parent()
            && !source.starts_with(parent)
            && !SHARED_TEMPORARY.map(Path::new).contains(&parent)
        {
            overlay.omit_from_listings(parent);
        }
        let shared = program.shared_folders.iter().map(|name| shared_folder(&source, name));
        overlay.share(&[shared.collect::<io::Result<Vec<_>>>()?, shared_volumes.clone()].concat())?;
        for (target, from) in &program.volumes {
            let added = overlay.add_volume(target.as_ref(), from.as_deref().map(Path::new));
            added.map_err(|error| volume_error(target.as_ref(), from.as_deref(), &error))?;
        }
        for (target, folder) in program.shared_volumes.values().zip(&shared_volumes) {
            overlay
                .add_volume(target.as_ref(), Some(folder))
                .map_err(|error| volume_error(target.as_ref(), None, &error))?;
        }
        Ok(Folder {
            overlay,
            path,
            storage,
            project: Project::new(&source).into(),
            source,
            locations: Locations::default(),
            has_library_setting: Rc::default(),
        })
    }

    /// Creates the files of a node's container, without its volumes. `image` is the folder with the unpacked image.
    pub fn add_container_folder(
        &self,
        node: &str,
        program: &Program,
        image: &Path,
        attributes: Arc<AttributeTable>,
    ) -> io::Result<Folder> {
        let (storage, source) = (self.path.join(node), Path::new(&program.dir).canonicalize()?);
        let dir = source.clone();
        let overlay = Overlay::of_container(image, attributes, &storage, move |path, is_folder| {
            is_left_out(&dir, path, is_folder)
        })?;
        let (path, mut project) = (overlay.working_directory()?, Project::new(&source));
        fs::create_dir(path.join(TEMPORARY))?;
        program.volumes.values().flatten().for_each(|bound| project.add_part(bound.trim_start_matches("./").into()));
        Ok(Folder {
            overlay,
            path,
            storage,
            project: project.into(),
            source,
            locations: Locations::default(),
            has_library_setting: Rc::default(),
        })
    }
}

/// The error for an entry of `volumes` that cannot be applied.
pub fn volume_error(target: &Path, source: Option<&str>, error: &io::Error) -> io::Error {
    let source = source.unwrap_or("an empty folder");
    invalid(format!("cannot show {source} at {}: {error}\nhelp: correct or remove it in `volumes`", target.display()))
}

/// Odradek's folder in the current user's cache folder, if there is one.
pub fn cache_folder() -> Option<PathBuf> {
    let variable = |name| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    Some(variable("XDG_CACHE_HOME").or_else(|| Some(variable("HOME")?.join(".cache")))?.join("odradek"))
}

/// The canonical path of an entry of `shared_folders`.
fn shared_folder(dir: &Path, name: &str) -> io::Result<PathBuf> {
    let problem = match dir.join(name).canonicalize() {
        Ok(path) if path == dir => "it is the program's `dir`\nhelp: name a folder inside or beside it".to_owned(),
        Ok(path) if path.is_dir() => return Ok(path),
        Ok(_) => "it is a file\nhelp: name its folder".to_owned(),
        Err(error) => format!("{error}\nhelp: create the folder; a relative path starts at {}", dir.display()),
    };
    Err(invalid(format!("cannot share `{name}` of `shared_folders`: {problem}")))
}

/// A mistake in `shared_folders` or `volumes`, with a line of help.
#[derive(Debug)]
pub struct InvalidFolder(String);

impl std::fmt::Display for InvalidFolder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for InvalidFolder {}

fn invalid(message: String) -> io::Error {
    io::Error::other(InvalidFolder(message))
}

impl Drop for Root {
    fn drop(&mut self) {
        // A later run tries again.
        let _ = remove_root(&self.path);
        own_roots().retain(|path| *path != self.path);
    }
}

fn remove_root(root: &Path) -> io::Result<()> {
    // A program may have made its folders read-only, as Go does in its module cache.
    fs::remove_dir_all(root).or_else(|_| system::make_writable(root).and_then(|()| fs::remove_dir_all(root)))
}

/// The private folders of one node.
pub struct Folder {
    /// The private copies of the files that the program changes.
    pub overlay: Overlay,
    /// The real path of the working folder.
    path: PathBuf,
    /// The folder with the node's copies.
    storage: PathBuf,
    /// The program's `dir`, as a canonical path.
    pub source: PathBuf,
    /// The program's own files, which are inputs of the run.
    pub project: RefCell<Project>,
    /// The folders that the program sees at fixed paths.
    pub locations: Locations,
    /// Whether the program has opened a library that got the setting of its key `librdkafka`.
    pub has_library_setting: Rc<Cell<bool>>,
}

impl Folder {
    /// Lets the node's programs see their project and their environments at fixed paths.
    pub fn fix_locations(&mut self, program: &Program) -> io::Result<()> {
        self.locations = Locations::find(&self.source, program, BaseCheckout::of_folder(&self.source)?.as_ref());
        self.locations.apply(&self.overlay);
        Ok(())
    }

    /// Lets the node's programs read installed files with the fixed paths, and librdkafka with the plan's setting.
    pub fn translate_files(&self, program: &Program) {
        let locations = self.locations.clone();
        let setting = program.librdkafka.clone();
        let has_setting = self.has_library_setting.clone();
        self.overlay.translate_files(move |file| {
            let Some(library) = setting.as_ref().and_then(|setting| librdkafka::with_setting(file, setting)) else {
                return locations.translate_file(file);
            };
            has_setting.set(true);
            Some(library)
        });
    }

    /// The temporary folder, as the program sees it.
    pub fn shown_temporary() -> PathBuf {
        Path::new(tracer::WORKING_DIRECTORY).join(TEMPORARY)
    }

    /// Writes a file that the program sees at this path of its working folder.
    pub fn write_shown(&self, shown: &str, content: &[u8]) -> io::Result<()> {
        let path = Path::new(shown).strip_prefix(tracer::WORKING_DIRECTORY).expect("the path is in the working folder");
        let path = self.overlay.working_directory()?.join(path);
        path.parent().map(fs::create_dir_all).transpose()?;
        fs::write(path, content)
    }

    /// Discards all changes of the node's programs.
    pub fn replace_disk(&self) -> io::Result<()> {
        self.overlay.replace_disk()?;
        fs::create_dir(self.overlay.working_directory()?.join(TEMPORARY))
    }

    /// Replaces the folder's path by `.`, both the one that the program sees and the real one, which differs between runs.
    /// The parent folders become `..`, `../..` and so on.
    pub fn hide_path(&self, text: String) -> String {
        if !text.contains("/odradek-") {
            return text;
        }
        let text = self.locations.shorten(text);
        let mut text = text.replace(&*self.path.to_string_lossy(), ".").replace(&*self.storage.to_string_lossy(), "");
        let shown = Path::new(tracer::NESTED_WORKING_DIRECTORY).ancestors().filter(|it| it.parent().is_some());
        for (distance, path) in shown.enumerate() {
            let relative = if distance == 0 { ".".to_owned() } else { vec![".."; distance].join("/") };
            text = text.replace(&*path.to_string_lossy(), &relative);
        }
        text.replace(tracer::WORKING_DIRECTORY, ".")
    }

    /// A canonical path relative to `dir`, or unchanged if it is elsewhere.
    pub fn relative<'a>(&self, path: &'a Path) -> &'a Path {
        path.strip_prefix(&self.source).unwrap_or(path)
    }

    /// Whether a canonical path is the index of a write-ahead log of SQLite, which rebuilds it from that log.
    pub fn is_sqlite_index(&self, path: &Path) -> bool {
        let database = path.to_str().and_then(|path| path.strip_prefix('/')?.strip_suffix("-shm"));
        database.is_some_and(|database| self.storage.join(format!("{database}-wal")).exists())
    }

    /// Whether a canonical path exists, is left out, and may be missed by a program that looks it up.
    pub fn is_hidden(&self, path: &Path) -> bool {
        path.starts_with(&self.source)
            && !CACHES.iter().chain(&[TEMPORARY]).any(|name| path.ends_with(name))
            && path.symlink_metadata().is_ok_and(|status| is_left_out(&self.source, path, status.is_dir()))
            && self.overlay.is_private(path)
    }

    /// Whether the node has copied a file that a temporary folder had at this canonical path before the run.
    pub fn is_old_temporary_file(&self, path: &Path) -> bool {
        let is_temporary = SHARED_TEMPORARY.iter().any(|it| path.starts_with(it)) && !path.starts_with(&self.source);
        is_temporary && self.overlay.has_copied(path)
    }
}

/// Whether the folder holds installed packages.
pub fn has_dependencies(folder: &Path) -> bool {
    folder.ends_with("node_modules") || folder.join("pyvenv.cfg").exists()
}

/// Whether an entry changes without a change to the program. Even a longer directory listing can change a run.
pub fn is_volatile(path: &Path, is_folder: bool) -> bool {
    is_of_tool(path) || is_output(path, is_folder)
}

/// Whether an entry is a cache or Git's own folder.
pub fn is_of_tool(path: &Path) -> bool {
    path.ends_with(".git") || CACHES.iter().any(|name| path.ends_with(name))
}

/// Whether a program does not see an entry. Installed packages are complete, and the node has a temporary folder of its own.
pub fn is_left_out(source: &Path, path: &Path, is_folder: bool) -> bool {
    let parents = || path.ancestors().skip(1).take_while(|parent| *parent != source);
    let is_small = || parents().last().is_none_or(|top| subtract_entries(top, MAX_SOURCE_ENTRIES).is_some());
    path.parent().is_some_and(|parent| parent.starts_with(source))
        && (path.ends_with(TEMPORARY) && path.parent() == Some(source) || is_volatile(path, is_folder))
        && !parents().any(has_dependencies)
        && (!is_of_tool(path) || is_small())
}

/// Subtracts the number of the program's own entries below a folder from `limit`. `None` if there are more.
fn subtract_entries(folder: &Path, limit: usize) -> Option<usize> {
    fs::read_dir(folder).ok()?.flatten().try_fold(limit, |rest, entry| {
        let (path, is_folder) = (entry.path(), entry.file_type().ok()?.is_dir());
        match is_volatile(&path, is_folder) {
            true => Some(rest),
            false if is_folder && !has_dependencies(&path) => subtract_entries(&path, rest.checked_sub(1)?),
            false => rest.checked_sub(1),
        }
    })
}

#[cfg(unix)]
mod system {
    use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
    use std::path::{Path, PathBuf};
    use std::{fs, io};

    pub fn create_private_folder(path: &Path) -> io::Result<()> {
        fs::DirBuilder::new().mode(0o700).create(path)
    }

    /// Makes a folder and those below it writable, without following links.
    pub fn make_writable(folder: &Path) -> io::Result<()> {
        fs::set_permissions(folder, fs::Permissions::from_mode(0o700))?;
        let mut folders = fs::read_dir(folder)?.flatten().filter(|entry| entry.file_type().is_ok_and(|it| it.is_dir()));
        folders.try_for_each(|entry| make_writable(&entry.path()))
    }

    /// The home folder that /etc/passwd has for the owner of a file.
    pub fn home_of_owner(file: &Path) -> Option<PathBuf> {
        let (user, accounts) = (file.metadata().ok()?.uid().to_string(), fs::read_to_string("/etc/passwd").ok()?);
        accounts.lines().find(|line| line.split(':').nth(2) == Some(&user))?.split(':').nth(5).map(PathBuf::from)
    }
}

/// Other systems run no programs, but compile this module.
#[cfg(not(unix))]
mod system {
    pub use std::fs::create_dir as create_private_folder;
    use std::path::{Path, PathBuf};

    pub fn make_writable(_: &Path) -> std::io::Result<()> {
        Ok(())
    }

    pub fn home_of_owner(_: &Path) -> Option<PathBuf> {
        None
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    fn names(folder: &Path) -> Vec<String> {
        let mut names: Vec<String> =
            fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
        sorted::sort(&mut names);
        names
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
