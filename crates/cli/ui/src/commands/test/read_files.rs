//! Lists the files that the programs of a run have read, and finds the builds, the interpreters and the packages among them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use plan::{Plan, Program};
use runner::Report;
use runner::programs::files::hash;
use runner::programs::has_dependencies;

/// The executables that run a project's sources as they are, without the version at the end of their names.
const INTERPRETERS: [&str; 11] = ["python", "pypy", "node", "deno", "bun", "ruby", "php", "perl", "sh", "dash", "bash"];
/// The executables that run a project's archives.
const VIRTUAL_MACHINES: [&str; 2] = ["java", "dotnet"];
/// The extensions of the builds that those run.
const ARCHIVES: [&str; 4] = ["jar", "war", "class", "dll"];
/// The folders of the operating system's packages.
const SYSTEM_FOLDERS: [&str; 8] =
    ["/bin", "/sbin", "/lib", "/lib64", "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/share"];

/// The canonical paths of the files that the programs of a run have read.
pub struct ReadFiles(pub BTreeSet<PathBuf>);

impl ReadFiles {
    /// `plan` has the hashes of the run.
    pub fn of(plan: &Plan, report: &Report) -> ReadFiles {
        let installed = report.programs.iter().flat_map(|programs| programs.installed.keys().map(PathBuf::from));
        let installed = installed.filter_map(|path| path.canonicalize().ok());
        ReadFiles(plan.all_programs().flat_map(own_files).chain(installed).filter(|path| path.is_file()).collect())
    }

    /// The hashes of the files below a checkout's root that are neither a program's own nor an installed package's, by their names
    /// there. The sources of an editable install are such files.
    pub fn sources_below(&self, root: &Path, plan: &Plan) -> BTreeMap<String, String> {
        let own: BTreeSet<PathBuf> = plan.all_programs().flat_map(own_files).collect();
        let entry = |path: &PathBuf| Some((path.strip_prefix(root).ok()?.display().to_string(), hash(path)?));
        self.0
            .difference(&own)
            .filter(|path| path.starts_with(root) && !is_in_package(path))
            .filter_map(entry)
            .collect()
    }

    /// The names of the interpreters that have run, such as `python`.
    pub fn interpreters(&self) -> BTreeSet<&str> {
        self.runtimes().map(|file| unversioned_name(file)).filter(|name| INTERPRETERS.contains(name)).collect()
    }

    fn runtimes(&self) -> impl Iterator<Item = &PathBuf> {
        self.0.iter().filter(|file| is_runtime(file))
    }

    /// The executables, libraries and archives that may have been built from the project. A file of the operating system counts only
    /// if a service's command names it.
    pub fn builds(&self, plan: &Plan) -> BTreeSet<&Path> {
        let prefixes = self.runtimes().filter_map(|file| file.ancestors().nth(2));
        let of_runtimes: Vec<PathBuf> = prefixes.flat_map(|it| [it.join("lib"), it.join("libexec")]).collect();
        let is_of_others = |file: &Path| {
            SYSTEM_FOLDERS.iter().any(|it| file.starts_with(it)) || of_runtimes.iter().any(|it| file.starts_with(it))
        };
        let is_in_command = |file: &Path| plan.programs().any(|program| is_named(program, file));
        let files = self.0.iter().map(PathBuf::as_path).filter(|file| is_in_command(file) || !is_of_others(file));
        files
            .filter(|file| (is_archive(file) || is_native(file)) && !is_runtime(file) && !is_in_package(file))
            .collect()
    }

    /// The virtual environments and the folders `node_modules`.
    pub fn package_folders(&self) -> BTreeSet<&Path> {
        self.0.iter().filter_map(|file| package_folder(file)).collect()
    }
}

/// The canonical paths of the files in its `dir` that a program has read.
fn own_files(program: &Program) -> impl Iterator<Item = PathBuf> {
    program.hashes.keys().filter_map(|name| Path::new(&program.dir).join(name).canonicalize().ok())
}

/// Whether a word of the program's command ends with the file's name.
pub fn is_named(program: &Program, file: &Path) -> bool {
    let mut words = program.command.iter().flat_map(|word| word.split([' ', ':']));
    words.any(|word| Path::new(word).file_name() == file.file_name())
}

pub fn is_archive(file: &Path) -> bool {
    file.extension().is_some_and(|extension| ARCHIVES.iter().any(|it| extension == *it))
}

pub fn is_in_package(file: &Path) -> bool {
    package_folder(file).is_some()
}

fn package_folder(file: &Path) -> Option<&Path> {
    file.ancestors().skip(1).filter(|folder| has_dependencies(folder)).last()
}

fn is_native(file: &Path) -> bool {
    runner::files::input::peek(file, 4).is_some_and(|start| start == b"\x7fELF")
}

fn is_runtime(file: &Path) -> bool {
    let name = unversioned_name(file);
    (INTERPRETERS.contains(&name) || VIRTUAL_MACHINES.contains(&name)) && is_native(file)
}

/// For example `python` for `/usr/bin/python3.12`.
fn unversioned_name(file: &Path) -> &str {
    let name = file.file_name().unwrap_or_default().to_str().unwrap_or_default();
    name.trim_end_matches(|it: char| it.is_ascii_digit() || it == '.')
}
