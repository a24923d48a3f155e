//! Chooses the fixed paths at which a program sees its project and its environments, so that a run does not depend on where they are.
//!
//! Even the length of a path changes a run: it moves all later allocations, and libraries seed their random numbers with addresses.

// Programs use real files, outside the simulation.
#![allow(clippy::disallowed_methods)]

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use plan::Program;
use tracer::{NESTED_WORKING_DIRECTORY, Overlay};

use crate::base_checkout::BaseCheckout;
use crate::environment::INHERITED;
use crate::folder::{SHARED_TEMPORARY, has_dependencies};
use crate::path_replacement::Replacements;

/// The number of parents that a fixed path has below the root folder.
const PARENTS: usize = 6;
/// The size above which a file is taken to have no path that an installer has written, in bytes.
const MAX_TRANSLATED_BYTES: u64 = 4 << 20;

/// The folders that one node's programs see at fixed paths.
///
/// The *project* is `dir` with the Git repository around it. An *environment* is any other folder of the user's that holds the command's executable,
/// or that an inherited variable names.
#[derive(Clone, Default)]
pub struct Locations {
    /// The canonical path of each folder with its fixed one: `dir`, its parents in the project, and then the environments.
    folders: Vec<(PathBuf, PathBuf)>,
    environment_count: usize,
    /// From real paths to fixed ones. For the base of a review, the working tree's paths are among the real ones.
    to_shown: Replacements,
}

impl Locations {
    /// `dir` is canonical.
    pub(crate) fn find(dir: &Path, program: &Program, base: Option<&BaseCheckout>) -> Locations {
        let is_root = |folder: &Path| base.map_or_else(|| folder.join(".git").exists(), |base| base.root == folder);
        let root = dir.ancestors().take(PARENTS + 1).take_while(|folder| !holds_home(folder)).position(is_root);
        let project = dir.ancestors().zip(Path::new(NESTED_WORKING_DIRECTORY).ancestors()).take(root.unwrap_or(0) + 1);
        let mut locations = Locations::default();
        for (folder, shown) in project {
            locations.add(folder, shown);
            if let Some(base) = base
                && let Ok(inside) = folder.strip_prefix(&base.root)
            {
                locations.to_shown.add(&PathBuf::from_iter(base.working_tree.iter().chain(inside)), shown);
            }
        }
        for named in named_folders(dir, program) {
            let Ok(folder) = dir.join(&named).canonicalize() else { continue };
            let has_fixed_path = [&named, &folder].iter().any(|path| locations.to_shown.in_path(path).is_some());
            if !has_fixed_path && let Some(environment) = environment_of(&folder) {
                locations.environment_count += 1;
                locations.add(environment, &environment_path(locations.environment_count));
            }
        }
        locations
    }

    fn add(&mut self, folder: &Path, shown: &Path) {
        self.folders.push((folder.to_owned(), shown.to_owned()));
        self.to_shown.add(folder, shown);
    }

    /// Lets the overlay show the fixed paths in the results of system calls.
    pub(crate) fn apply(&self, overlay: &Overlay) {
        self.folders.iter().for_each(|(folder, shown)| overlay.show_at(folder, shown));
    }

    /// A command with fixed paths.
    pub fn show_command(&self, words: impl Iterator<Item = String>) -> Vec<OsString> {
        let show = |(index, word): (usize, String)| match index {
            0 => self.show_path(word.as_ref()).into(),
            _ => self.to_shown.in_text(&word).into(),
        };
        words.enumerate().map(show).collect()
    }

    /// The value of a variable with fixed paths.
    pub fn show_variable(&self, name: &str, value: OsString) -> OsString {
        if INHERITED.contains(&name) {
            let paths = std::env::split_paths(&value).map(|path| self.show_path(&path).into_os_string());
            return Vec::from_iter(paths).join(OsStr::new(":"));
        }
        value.into_string().map_or_else(|value| value, |text| self.to_shown.in_text(&text).into())
    }

    /// The fixed path for a real one, which may lead through links. A link to a file stays, since an interpreter finds its environment by it.
    fn show_path(&self, path: &Path) -> PathBuf {
        let through_links = || {
            let folder = path.ancestors().find(|folder| folder.is_absolute() && folder.is_dir())?;
            let canonical = folder.canonicalize().ok()?;
            self.to_shown.in_path(&PathBuf::from_iter(canonical.iter().chain(path.strip_prefix(folder).ok()?)))
        };
        self.to_shown.in_path(path).or_else(through_links).unwrap_or_else(|| path.to_owned())
    }

    /// The content of Python's bytecode or of an installed package's text with fixed paths. `None` if it has no real ones.
    pub(crate) fn translate_file(&self, file: &Path) -> Option<Vec<u8>> {
        self.to_shown.in_path(file)?;
        let is_bytecode = file.extension().is_some_and(|extension| extension == "pyc");
        let is_generated = is_bytecode || file.ancestors().skip(1).any(has_dependencies);
        if !is_generated || file.metadata().ok()?.len() > MAX_TRANSLATED_BYTES {
            return None;
        }
        let content = std::fs::read(file).ok()?;
        if is_bytecode { self.to_shown.in_bytecode(&content) } else { self.to_shown.in_text_file(&content) }
    }

    /// Shortens the fixed path of each environment in a program's output to its last name.
    pub(crate) fn shorten(&self, mut text: String) -> String {
        for number in 1..=self.environment_count {
            let shown = environment_path(number);
            for (distance, path) in shown.ancestors().take(PARENTS + 1).enumerate() {
                text = text.replace(&*path.to_string_lossy(), &(environment_name(number) + &"/..".repeat(distance)));
            }
        }
        text
    }

    /// Replaces the fixed paths in a text by the real ones, except for that of `dir`.
    pub fn restore(&self, text: &str) -> String {
        let mut to_real = Replacements::default();
        to_real.add(NESTED_WORKING_DIRECTORY.as_ref(), NESTED_WORKING_DIRECTORY.as_ref());
        self.folders.iter().skip(1).for_each(|(folder, shown)| to_real.add(shown, folder));
        to_real.in_text(text)
    }
}

fn environment_name(number: usize) -> String {
    format!("/odradek-env-{number}")
}

/// The fixed path of an environment. Each of its names has the number, because environments can have the same real parents.
fn environment_path(number: usize) -> PathBuf {
    let parents = String::from_iter((1..PARENTS).rev().map(|distance| format!("/_{distance}.{number}")));
    format!("/odradek-env{number}-parents{parents}{}", environment_name(number)).into()
}

/// The folder of a program's executable, and the folders in the variables that locate runtimes and libraries. A relative one starts at `dir`.
fn named_folders(dir: &Path, program: &Program) -> Vec<PathBuf> {
    let mut folders = Vec::from_iter(program.command.first().and_then(|it| Path::new(it).parent()).map(Path::to_owned));
    for name in INHERITED {
        if let Some(value) = program.env.get(name).map(OsString::from).or_else(|| std::env::var_os(name)) {
            let counts = |folder: &PathBuf| name != "PATH" || is_activated(&dir.join(folder));
            folders.extend(std::env::split_paths(&value).filter(counts));
        }
    }
    folders
}

/// Whether a folder of `PATH` is that of a virtual environment or of conda. The others have the machine's tools and must keep their paths,
/// since a version manager such as pyenv finds the real tool by removing its own folder from `PATH`.
fn is_activated(bin: &Path) -> bool {
    ["../pyvenv.cfg", "../conda-meta"].iter().any(|mark| bin.join(mark).exists())
}

/// The environment that a canonical path belongs to: the parent of a folder `bin`, or else the folder itself. `None` for the system's folders.
fn environment_of(folder: &Path) -> Option<&Path> {
    let is_of_machine =
        |path: &Path| holds_home(path) || path.starts_with("/usr") || SHARED_TEMPORARY.map(Path::new).contains(&path);
    let parent = folder.parent()?;
    if folder.ends_with("bin") && !is_of_machine(parent) {
        return Some(parent);
    }
    let is_top_level = parent.parent().is_none();
    (folder.is_dir() && !is_top_level && !is_of_machine(folder)).then_some(folder)
}

/// Whether a canonical path is the root folder, the home folder or one between them.
fn holds_home(folder: &Path) -> bool {
    let home = std::env::var_os("HOME").and_then(|home| Path::new(&home).canonicalize().ok());
    home.unwrap_or_else(|| "/".into()).starts_with(folder)
}
