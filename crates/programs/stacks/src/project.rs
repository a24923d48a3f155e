//! Finds the user's source files, and the frames of a stack that belong to them.

use std::fs;
use std::path::{Path, PathBuf};

use outcome::causes::SourceLine;
use plan::secrets::{Masker, hide_secrets};
use plan::{Plan, Program};
use state::printed::{PACKAGE_FOLDERS, is_go_library, is_java_library};
use tracer::{Runtime, WORKING_DIRECTORY};
use walkdir::{DirEntry, WalkDir};

use crate::Frame;
use crate::installed::{is_foreign_folder, is_installed_by_pip};

/// The number of a project's entries that are looked at.
const MAX_ENTRIES: usize = 50_000;
/// The size from which a file is no hand-written source, in bytes.
const MAX_FILE_BYTES: u64 = 1 << 20;
/// The length at which a line is cut, in characters.
const MAX_LINE_CHARS: usize = 160;
const EXTENSIONS: &str = "py go java kt scala groovy js mjs cjs ts rs rb php cs ex c cc cpp";
const SETTINGS_EXTENSIONS: &str = "properties yml yaml conf";

/// The source files of one service.
pub struct Project {
    dir: PathBuf,
    /// Relative to `dir`.
    files: Vec<PathBuf>,
    /// The files that may configure a client, relative to `dir`.
    settings_files: Vec<PathBuf>,
    /// Whether the absolute paths of frames are this machine's.
    is_on_host: bool,
    masker: Masker,
}

impl Project {
    pub fn of(plan: &Plan, program: &Program) -> Project {
        Project::new(program.dir.clone().into(), program.container.is_none(), plan.masker())
    }

    pub(crate) fn new(dir: PathBuf, is_on_host: bool, masker: Masker) -> Project {
        let is_own =
            |entry: &DirEntry| !entry.file_type().is_dir() || !is_foreign_folder(entry.path(), entry.depth() == 1);
        // A folder's own files come before its subfolders, which may use up the limit.
        let walk = WalkDir::new(&dir).min_depth(1).sort_by_key(|entry| entry.file_type().is_dir());
        let entries = walk.into_iter().filter_entry(is_own).take(MAX_ENTRIES).flatten();
        let mut files: Vec<PathBuf> = entries
            .filter(|entry| !entry.file_type().is_dir())
            .filter_map(|entry| entry.path().strip_prefix(&dir).ok().map(Path::to_owned))
            .collect();
        files.sort();
        let with_extension = |extensions: &str| {
            let matches = |file: &&PathBuf| extensions.split(' ').any(|it| file.extension() == Some(it.as_ref()));
            files.iter().filter(matches).cloned().collect()
        };
        Project {
            dir,
            files: with_extension(EXTENSIONS),
            settings_files: with_extension(SETTINGS_EXTENSIONS),
            is_on_host,
            masker,
        }
    }

    /// Whether a frame is the user's, and has a line.
    pub fn owns(&self, runtime: Runtime, frame: &Frame) -> bool {
        let Frame { function, file, line, .. } = frame;
        let has_folder = |names: &[&str]| file.split('/').any(|folder| names.contains(&folder));
        let is_library = match runtime {
            Runtime::Java if self.has_classes() => self.find(frame).is_none(),
            Runtime::Java => is_java_library(function),
            Runtime::Go => is_go_library(function, file),
            _ => {
                let is_standard = ["/lib/python", "/lib64/python"].iter().any(|folder| file.contains(folder));
                let is_installed =
                    is_standard || has_folder(&PACKAGE_FOLDERS) || is_installed_by_pip(&self.locate(file));
                // pip writes such a script for each command of a package.
                let is_launcher = has_folder(&["bin"]) && frame.text.starts_with("sys.exit(") && !file.ends_with(".py");
                file.starts_with("node:") || is_launcher || (is_installed && self.source_of_installed(frame).is_none())
            }
        };
        // Such a name stands for generated code.
        *line > 0 && !file.starts_with('<') && !is_library
    }

    /// The path on this machine of a file that the program has seen below its working directory.
    fn locate(&self, file: &str) -> PathBuf {
        let below = file.split_once(&format!("{WORKING_DIRECTORY}/")).map_or(file, |(_, below)| below);
        self.dir.join(below)
    }

    /// The project's file from which the file of a frame was installed: it has the same package, name and line.
    fn source_of_installed(&self, frame: &Frame) -> Option<&PathBuf> {
        let path = Path::new(&frame.file);
        let installed_line = match frame.text.as_str() {
            "" => read_line(&self.locate(&frame.file), frame.line)?,
            text => text.to_owned(),
        };
        let is_single_module =
            path.parent()?.file_name().is_some_and(|name| PACKAGE_FOLDERS.iter().any(|it| name == *it));
        self.files.iter().find(|own| {
            let has_same_package =
                is_single_module || own.parent().map(Path::file_name) == path.parent().map(Path::file_name);
            let source = self.dir.join(own);
            own.file_name() == path.file_name()
                && has_same_package
                && read_line(&source, frame.line).is_some_and(|line| line.trim() == installed_line.trim())
                && !is_installed_by_pip(&source)
        })
    }

    /// Whether the project has the sources of a JVM's classes. Without them, only its package shows that a class is the user's.
    pub(crate) fn has_classes(&self) -> bool {
        self.files
            .iter()
            .any(|file| ["java", "kt", "scala", "groovy"].iter().any(|it| file.extension() == Some(it.as_ref())))
    }

    /// The file of a frame on this machine. The program or its compiler may have seen the project at another path.
    fn find(&self, frame: &Frame) -> Option<PathBuf> {
        let path = Path::new(&frame.file);
        let longest = self.files.iter().filter(|own| path.ends_with(own)).max_by_key(|own| own.components().count());
        let longer: Vec<&PathBuf> = self.files.iter().filter(|own| path.is_relative() && own.ends_with(path)).collect();
        let own = if let [only] = longer[..] { Some(only) } else { longest };
        if let Some(source) = self.source_of_installed(frame).or_else(|| self.declaring_package(path)) {
            return Some(self.dir.join(own.unwrap_or(source)));
        }
        if self.is_on_host && path.is_absolute() && path.is_file() && !self.is_copy(path, longest) {
            return Some(path.to_owned());
        }
        own.map(|own| self.dir.join(own))
    }

    /// The file with this name that declares the package of a JVM's frame. Kotlin's files need not be in their package's folder.
    fn declaring_package(&self, path: &Path) -> Option<&PathBuf> {
        let declaration = format!("package {}", path.parent()?.to_str()?.replace('/', "."));
        let mut same_name = self.files.iter().filter(|own| own.file_name() == path.file_name());
        same_name.find(|own| {
            let text = read(&self.dir.join(own)).unwrap_or_default();
            text.lines().any(|line| line.trim().trim_end_matches(';') == declaration)
        })
    }

    /// Whether the project's own file has the same content, as after the project was built elsewhere and moved.
    fn is_copy(&self, path: &Path, own: Option<&PathBuf>) -> bool {
        own.is_some_and(|own| read(&self.dir.join(own)) == read(path))
    }

    /// A frame with the text of its line.
    pub fn source_line(&self, frame: &Frame) -> SourceLine {
        let found = self.find(frame);
        let text = match &found {
            Some(file) if frame.text.is_empty() => read_line(file, frame.line).unwrap_or_default(),
            _ => frame.text.clone(),
        };
        let mut line = self.line(found.as_deref().unwrap_or(frame.file.as_ref()), frame.line, &text);
        line.function = frame.function.rsplit('/').next().unwrap_or_default().to_owned();
        line
    }

    fn line(&self, file: &Path, number: u32, text: &str) -> SourceLine {
        let (current, mut line) = (std::env::current_dir().unwrap_or_default(), SourceLine::default());
        (line.file, line.line) = (file.strip_prefix(current).unwrap_or(file).display().to_string(), number);
        line.text = hide_secrets(&self.masker.hide(text.trim().to_owned())).chars().take(MAX_LINE_CHARS).collect();
        line
    }

    /// The lines of all source files that match. Tests are left out.
    pub(crate) fn search(&self, is_match: impl Fn(&str) -> bool) -> Vec<SourceLine> {
        self.search_in(&self.files, is_match)
    }

    /// Like [`Project::search`], in the files of settings.
    pub(crate) fn search_settings(&self, is_match: impl Fn(&str) -> bool) -> Vec<SourceLine> {
        self.search_in(&self.settings_files, is_match)
    }

    fn search_in(&self, files: &[PathBuf], is_match: impl Fn(&str) -> bool) -> Vec<SourceLine> {
        let is_test = |file: &&PathBuf| {
            crate::calls::words(&file.to_string_lossy()).iter().any(|it| it == "test" || it == "tests")
        };
        let mut found = Vec::new();
        for file in files.iter().filter(|file| !is_test(file)).map(|file| self.dir.join(file)) {
            let text = read(&file).unwrap_or_default();
            found.extend(
                (1..).zip(text.lines()).filter(|(_, it)| is_match(it)).map(|(number, it)| self.line(&file, number, it)),
            );
        }
        found
    }
}

fn read_line(file: &Path, number: u32) -> Option<String> {
    Some(read(file)?.lines().nth((number as usize).checked_sub(1)?)?.to_owned())
}

pub(crate) fn read(file: &Path) -> Option<String> {
    file.metadata().ok().filter(|it| it.is_file() && it.len() <= MAX_FILE_BYTES)?;
    Some(encoding::decode_lossy(&fs::read(file).ok()?).into_owned())
}
