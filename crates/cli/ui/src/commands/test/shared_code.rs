//! Finds out whether the base has run its own code. A change that is in both sides would be compared with itself.

use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use plan::{Plan, Program};
use runner::programs::files::{self, hash};

use super::base::Base;
use super::read_files::{ReadFiles, is_archive, is_in_package, is_named};
use super::sources::Role;

const OWN_BUILD: &str =
    "Build the base in another folder, let each side run its own build, and give that folder to --against";
const OWN_PACKAGES: &str = "Check the base out into another folder, let each side run with its own packages, and give that folder to --against";
/// The interpreters of the lists of packages that [`Role::Packages`] knows.
const WITH_PACKAGES: [&str; 4] = ["python", "node", "ruby", "php"];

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
        if !self.plans[1].has_programs() {
            return None;
        }
        let lists = self.uncompared_package_lists();
        if !lists.is_empty() {
            let lists = self.list(lists);
            return Some(format!(
                "both sides use the same installed packages, although {lists} has changed. {OWN_PACKAGES}"
            ));
        }
        let (services, tools) = self.shared_builds();
        for (builds, roles) in [(services, &[Role::Compiled, Role::Other][..]), (tools, &[Role::Compiled])] {
            let sources = self.unread_sources(roles);
            if !builds.is_empty() && !sources.is_empty() {
                let (builds, sources) = (files::list(&builds), self.list(sources));
                return Some(format!(
                    "both sides run {builds}, which may be built from the changed {sources}. {OWN_BUILD}"
                ));
            }
        }
        let (build, source) = self.find_outdated_build()?;
        let [build, source] = [build, &source].map(|path| self.base.name_of(path));
        Some(format!(
            "the builds of both sides are equal, and {build} is older than the changed {source}. Build it again"
        ))
    }

    /// Names the shared files whose changes a review cannot show.
    pub fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        let shared = self.shared_entries();
        if !shared.is_empty() {
            notes.push(format!(
                "both sides use {} of the working tree, which git ignores, so a change to it is not compared. {OWN_BUILD}",
                self.list(shared)
            ));
        }
        let (_, tools) = self.shared_builds();
        let sources = self.unread_sources(&[Role::Other]);
        if !tools.is_empty() && !sources.is_empty() {
            let (tools, sources) = (files::list(&tools), self.list(sources));
            notes.push(format!(
                "both sides run {tools}, so if that is built from {sources}, the change is not compared"
            ));
        }
        notes
    }

    fn list<'p>(&self, paths: impl IntoIterator<Item = &'p Path>) -> String {
        files::list(&Vec::from_iter(paths.into_iter().map(|path| self.base.name_of(path))))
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
        for (file, _) in &self.base.changes {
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

    /// The changed files with one of these roles that neither side has read.
    fn unread_sources(&self, roles: &[Role]) -> Vec<&Path> {
        let is_read = |file: &Path| {
            self.read[1].0.contains(file) || self.base.counterpart(file).is_some_and(|it| self.read[0].0.contains(&it))
        };
        let changes = self.base.changes.iter().filter(|(file, role)| roles.contains(role) && !is_read(file));
        changes.map(|(file, _)| file.as_path()).collect()
    }

    /// The changed lists of the packages that the services may use, unless each side has installed its own.
    fn uncompared_package_lists(&self) -> Vec<&Path> {
        let mut installed = self.read.map(ReadFiles::package_folders);
        if installed.iter().all(BTreeSet::is_empty) {
            installed = [0, 1].map(|side| self.own_builds(side));
        }
        let [of_base, current] = installed;
        let images_differ =
            self.shared_images().is_empty() && self.plans[1].programs().all(|it| it.container.is_some());
        if images_differ || !of_base.is_subset(&current) && !current.is_subset(&of_base) {
            return Vec::new();
        }
        let mut interpreters = self.read[1].interpreters();
        interpreters.retain(|name| WITH_PACKAGES.contains(name));
        let is_used = |list: &Path, interpreter: &str| {
            if !interpreters.is_empty() {
                return interpreters.contains(interpreter);
            }
            // A built service may have the packages inside.
            self.plans[1].programs().any(|program| Path::new(&program.dir).starts_with(list.parent().unwrap_or(list)))
        };
        let changes = self.base.changes.iter();
        let lists = changes.filter(|(list, role)| matches!(role, Role::Packages(it) if is_used(list, it)));
        lists.map(|(list, _)| list.as_path()).collect()
    }

    /// The builds that only this side has run.
    fn own_builds(&self, side: usize) -> BTreeSet<&Path> {
        let mut builds = self.read[side].builds(self.plans[side]);
        builds.retain(|build| !self.read[1 - side].0.contains(*build));
        builds
    }

    /// The builds from which both sides run: first those of the services, and then those that may be no more than their tools.
    fn shared_builds(&self) -> (Vec<String>, Vec<String>) {
        let is_built = |entry: &&Path| {
            let is_executable = entry.metadata().is_ok_and(|it| it.permissions().mode() & 0o100 != 0);
            is_executable || is_archive(entry) || entry.extension().is_some_and(|it| it == "js")
        };
        let ignored: Vec<&Path> = self.shared_entries().into_iter().filter(is_built).collect();
        let mut services: Vec<String> = ignored.iter().map(|entry| self.base.name_of(entry)).collect();
        services.extend(self.shared_images());
        let (programs, own_builds) = (self.plans[1].programs(), self.own_builds(1));
        // Beside a build of its own, a command names only launchers and libraries.
        let without_own: Vec<&Program> =
            programs.filter(|program| !own_builds.iter().any(|build| is_named(program, build))).collect();
        // The command of an interpreted service may begin with a launcher too, such as `uv` or `env`.
        let is_interpreted = !self.read[1].interpreters().is_empty();
        let is_shared_bundle = |file: &&PathBuf| {
            let is_javascript = file.extension().is_some_and(|it| it == "js" || it == "mjs" || it == "cjs");
            is_javascript && !file.starts_with(&self.base.own_root) && without_own.iter().any(|it| is_named(it, file))
        };
        let bundles = self.read[0].0.intersection(&self.read[1].0).filter(is_shared_bundle);
        services.extend(bundles.filter(|file| !is_in_package(file)).map(|file| self.base.name_of(file)));
        let mut tools = Vec::new();
        for build in self.read[1].builds(self.plans[1]) {
            if own_builds.contains(build) || ignored.iter().any(|entry| build.starts_with(entry)) {
                continue;
            }
            let is_in_command = without_own.iter().any(|program| is_named(program, build));
            if is_in_command && (is_archive(build) || !is_interpreted) {
                services.push(self.base.name_of(build));
            } else if is_in_command || own_builds.is_empty() {
                tools.push(self.base.name_of(build));
            }
        }
        (services, tools)
    }

    fn shared_images(&self) -> Vec<String> {
        let with_image = self.plans[1].programs().filter(|program| program.container.is_some());
        let shared = with_image
            .filter(|new| self.plans[0].program(&new.service).is_some_and(|it| it.container == new.container));
        shared.map(|program| format!("the image of {}", program.service)).collect()
    }

    /// The latest build of a side, and a changed source that is newer, if the builds of both sides are equal. Equal builds that are
    /// newer than their sources show that the change is unrelated.
    fn find_outdated_build(&self) -> Option<(&Path, PathBuf)> {
        let builds = [0, 1].map(|side| self.own_builds(side));
        let [of_base, current] = builds.each_ref().map(|it| BTreeSet::from_iter(it.iter().map(|build| hash(build))));
        if of_base != current {
            return None;
        }
        let modified = |path: &Path| path.metadata().and_then(|it| it.modified()).ok();
        for source in self.unread_sources(&[Role::Compiled]) {
            for (builds, source) in builds.iter().zip([self.base.counterpart(source)?, source.to_owned()]) {
                let latest = *builds.iter().max_by_key(|build| modified(build))?;
                if modified(latest) < modified(&source) {
                    return Some((latest, source));
                }
            }
        }
        None
    }

    /// The ignored files and folders of the working tree that the base has read, apart from installed packages.
    fn shared_entries(&self) -> BTreeSet<&Path> {
        let entry_of = |file: &PathBuf| self.base.checkout.ignored.iter().find(|entry| file.starts_with(entry));
        let shared = self.read[0].0.iter().filter(|file| !is_in_package(file)).filter_map(entry_of);
        shared.map(PathBuf::as_path).collect()
    }
}
