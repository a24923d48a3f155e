//! Finds out whether the base has run its own code. A change that is in both sides would be compared with itself.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use runner::Report;
use runner::programs::files::{self, hash};
use runner::programs::has_dependencies;
use scenario::Plan;

use super::base::Base;

const OWN_BUILD: &str = "Build the base in another folder, and give that folder to --against";
/// The extensions of the files that no build takes in.
const NO_SOURCES: [&str; 8] = ["md", "rst", "adoc", "txt", "png", "svg", "snap", "findings"];
/// The folders of the same kind. A hidden folder or file counts too.
const NO_SOURCE_FOLDERS: [&str; 4] = ["docs", "scenarios", "snapshots", "runs"];
/// The beginnings of the names of the files that list the packages of Python and Node.js.
const PACKAGE_LISTS: [&str; 7] =
    ["requirements", "poetry.lock", "uv.lock", "Pipfile.lock", "package-lock.json", "yarn.lock", "pnpm-lock.yaml"];

/// The canonical paths of the files that the programs of a run have read.
pub struct ReadFiles(BTreeSet<PathBuf>);

impl ReadFiles {
    /// `plan` has the hashes of the run.
    pub fn of(plan: &Plan, report: &Report) -> ReadFiles {
        let own = plan.all_programs().flat_map(|it| it.hashes.keys().map(|name| Path::new(&it.dir).join(name)));
        let installed = report.programs.iter().flat_map(|programs| programs.installed.keys().map(PathBuf::from));
        ReadFiles(
            own.chain(installed).filter(|path| path.is_file()).filter_map(|path| path.canonicalize().ok()).collect(),
        )
    }

    /// The hashes of the files below a checkout's root that are neither a program's own nor an installed package's, by their names
    /// there. The sources of an editable install are such files.
    pub fn sources_below(&self, root: &Path, plan: &Plan) -> BTreeMap<String, String> {
        let own = plan.all_programs().flat_map(|it| it.hashes.keys().map(|name| Path::new(&it.dir).join(name)));
        let own: BTreeSet<PathBuf> = own.filter_map(|path| path.canonicalize().ok()).collect();
        let entry = |path: &PathBuf| Some((path.strip_prefix(root).ok()?.display().to_string(), hash(path)?));
        self.0
            .difference(&own)
            .filter(|path| path.starts_with(root) && !is_in_package(path))
            .filter_map(entry)
            .collect()
    }
}

fn is_in_package(file: &Path) -> bool {
    file.ancestors().skip(1).any(has_dependencies)
}

/// The runs of one test on both sides, each with the base first.
pub struct Sides<'a> {
    pub base: &'a Base,
    pub plans: [&'a Plan; 2],
    pub read: [&'a ReadFiles; 2],
}

impl Sides<'_> {
    /// The reason to think that the base has run changed code, with what to do.
    pub fn find_shared_change(&self) -> Option<String> {
        if let Some(file) = self.read_changed_file() {
            let name = self.base.name_of(file);
            return Some(format!("the base has read {name} of the working tree. Give it an environment of its own"));
        }
        if let Some((copy, file)) = self.read_copy_of_changed_file() {
            let [copy, file] = [copy, file].map(|path| self.base.name_of(path));
            return Some(format!(
                "the base has read {copy}, a copy of the changed {file}. Install the project in editable mode"
            ));
        }
        let sources = self.unread_sources();
        let built = self.shared_build_results();
        if sources.is_empty() || built.is_empty() {
            return None;
        }
        let (built, sources) = (files::list(&built), files::list(&sources));
        Some(format!("both sides run {built}, which may be built from the changed {sources}. {OWN_BUILD}"))
    }

    /// Names the shared files and packages whose changes a review cannot show.
    pub fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        let shared: Vec<String> = self.shared_entries().into_iter().map(|entry| self.base.name_of(entry)).collect();
        if !shared.is_empty() {
            notes.push(format!(
                "both sides use {} of the working tree, which git ignores, so a change to it is not compared. {OWN_BUILD}",
                files::list(&shared)
            ));
        }
        let is_list = |file: &&PathBuf| {
            let name = file.file_name().unwrap_or_default().to_string_lossy();
            PACKAGE_LISTS.iter().any(|beginning| name.starts_with(beginning))
        };
        let lists: Vec<String> =
            self.base.checkout.changed.iter().filter(is_list).map(|it| self.base.name_of(it)).collect();
        if !lists.is_empty() && !self.plans[1].programs.is_empty() {
            notes.push(format!(
                "both sides use the installed packages, so the change to {} is not compared. {OWN_BUILD}",
                files::list(&lists)
            ));
        }
        notes
    }

    /// A file of the working tree that the base has read, although its own differs.
    fn read_changed_file(&self) -> Option<&Path> {
        let differs = |file: &&PathBuf| {
            // The base's folder may be inside the working tree.
            if file.starts_with(&self.base.root) {
                return false;
            }
            let Some(counterpart) = self.base.counterpart(file) else { return false };
            hash(&counterpart).is_some_and(|of_base| Some(of_base) != hash(file))
        };
        self.read[0].0.iter().find(differs).map(PathBuf::as_path)
    }

    /// A file that the base has read, and the changed one that has its name and content, as after `pip install .`.
    fn read_copy_of_changed_file(&self) -> Option<(&Path, &Path)> {
        for file in &self.base.checkout.changed {
            // Many packages have an empty `__init__.py`.
            if file.metadata().is_ok_and(|it| it.len() == 0) {
                continue;
            }
            let mut of_name = self.read[0]
                .0
                .iter()
                .filter(|it| it.file_name() == file.file_name() && !it.starts_with(&self.base.root));
            if let Some(copy) = of_name.find(|copy| hash(copy) == hash(file)) {
                return Some((copy, file));
            }
        }
        None
    }

    /// The changed files that no run has read, and that a build may have taken in.
    fn unread_sources(&self) -> Vec<String> {
        let is_source = |name: &String| {
            let path = Path::new(name);
            let is_other_folder = |part: &str| part.starts_with('.') || NO_SOURCE_FOLDERS.contains(&part);
            !name.split('/').any(is_other_folder)
                && path.extension().is_none_or(|it| NO_SOURCES.iter().all(|other| it != *other))
        };
        let unread = self.base.checkout.changed.iter().filter(|file| !self.read[1].0.contains(*file));
        unread.map(|file| self.base.name_of(file)).filter(is_source).collect()
    }

    /// The ignored folders and executables, and the images, from which both sides run.
    fn shared_build_results(&self) -> Vec<String> {
        let is_built = |entry: &&Path| {
            let is_executable = entry.metadata().is_ok_and(|it| it.permissions().mode() & 0o100 != 0);
            is_executable || entry.extension().is_some_and(|it| it == "jar" || it == "js")
        };
        let mut built: Vec<String> =
            self.shared_entries().into_iter().filter(is_built).map(|it| self.base.name_of(it)).collect();
        for program in self.plans[1].programs.iter().filter(|program| program.container.is_some()) {
            if self.plans[0].program(&program.service).is_some_and(|it| it.container == program.container) {
                built.push(format!("the image of {}", program.service));
            }
        }
        built
    }

    /// The ignored files and folders of the working tree that the base has read, apart from installed packages.
    fn shared_entries(&self) -> BTreeSet<&Path> {
        let entry_of = |file: &PathBuf| self.base.checkout.ignored.iter().find(|entry| file.starts_with(entry));
        let shared = self.read[0].0.iter().filter(|file| !is_in_package(file)).filter_map(entry_of);
        shared.map(PathBuf::as_path).collect()
    }
}
