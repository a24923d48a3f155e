//! Reads the files and folders that describe a cluster, such as a compose file.

pub mod import;
pub mod kafka;

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use deployment::{Deployment, Files, Input, Location, Message, Options, Sources};
use encoding::Charset;
use runner::error::CliError;
use runner::files::input;
use runner::files::input::TEXT_LIMIT;

/// The maximum number of files and subfolders in all folders together.
const MAX_ENTRIES: usize = 10_000;
/// The maximum size of the text in all folders together, in bytes.
const MAX_FOLDER_BYTES: usize = 128 << 20;
/// The number of bytes at the start of a file that decide whether it is binary.
const SNIFFED_BYTES: u64 = 1024;
/// Folders of build results and dependencies.
const SKIPPED_FOLDERS: [&str; 2] = ["target", "node_modules"];

/// Reads the cluster that files, folders and standard input (`-`) describe together.
///
/// # Errors
/// If a file cannot be read or is invalid, or the files describe no cluster or several.
pub fn read(paths: &[PathBuf], options: &Options) -> Result<Deployment, CliError> {
    collect(paths)?.read(options)
}

/// Loads the text of files, folders and standard input (`-`).
///
/// # Errors
/// If a file that the user named cannot be read, or a folder is too large.
pub fn collect(paths: &[PathBuf]) -> Result<Collected, CliError> {
    // A file that is named must have a known format, even if it is also in a named folder.
    let named = paths.iter().filter_map(|path| path.canonicalize().ok()).collect();
    let mut collected = Collected { named, ..Collected::default() };
    paths.iter().try_for_each(|path| collected.add(path))?;
    Ok(collected)
}

/// The text files that the user named, or that are in the named folders.
#[derive(Default)]
pub struct Collected {
    inputs: Vec<Input>,
    skipped: Vec<Message>,
    /// The files of folders that may be text, and were not read.
    unreadable: Vec<Message>,
    /// The files of folders that do not decode, each with the reason. Their lossy text only shows whether they are needed.
    undecoded: Vec<(PathBuf, String)>,
    /// The canonical paths that the user named.
    named: BTreeSet<PathBuf>,
    /// The canonical paths that were read. They also end a loop of links.
    visited: BTreeSet<PathBuf>,
    entry_count: usize,
    folder_bytes: usize,
}

impl Collected {
    /// Reads the cluster that the files describe together.
    ///
    /// # Errors
    /// If a file is invalid, or the files describe no cluster or several.
    pub fn read(&self, options: &Options) -> Result<Deployment, CliError> {
        self.complete(deployment::read(&self.inputs, &Disk, options).map_err(CliError::refusal)?)
    }

    /// Checks that the files which a deployment was read from are intact, and lists those that were not read.
    fn complete(&self, mut deployment: Deployment) -> Result<Deployment, CliError> {
        protect(&deployment);
        let is_used = |path: &Path| deployment.files.iter().any(|file| Path::new(&file.path) == path);
        if let Some((path, reason)) = self.undecoded.iter().find(|(path, _)| is_used(path)) {
            return Err(CliError::invalid(path, reason));
        }
        deployment.skipped.extend(self.skipped.iter().chain(&self.unreadable).cloned());
        Ok(deployment)
    }

    /// The files, for edits in memory.
    pub fn sources<'a>(&'a self, options: &'a Options) -> Sources<'a> {
        Sources::new(&self.inputs, &Disk, options)
    }

    /// Adds the text files below a path, each once.
    fn add(&mut self, path: &Path) -> Result<(), CliError> {
        let canonical = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        if !self.visited.insert(canonical) {
            return Ok(());
        }
        if !path.is_dir() {
            self.inputs.push(input(path, text(path)?));
            return Ok(());
        }
        self.add_folder(path, path)?;
        match self.inputs.is_empty() && self.named.len() == 1 {
            true => Err(CliError::refusal(format!("{}: this folder has no text files", path.display()))),
            false => Ok(()),
        }
    }

    fn add_folder(&mut self, folder: &Path, root: &Path) -> Result<(), CliError> {
        let entries = fs::read_dir(folder)
            .and_then(|entries| entries.take(MAX_ENTRIES + 1).map(|entry| Ok(entry?.path())).collect());
        let entries: BTreeSet<PathBuf> = entries.map_err(|error| CliError::file(folder, "read", &error))?;
        self.entry_count += entries.len();
        for path in entries {
            self.check_limits(root)?;
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            // Odradek's own results ignore themselves in git.
            let has_runs = name == "runs" && path.join(".gitignore").is_file();
            let is_excluded = name.starts_with('.') || (path.is_dir() && SKIPPED_FOLDERS.contains(&&*name)) || has_runs;
            let Ok(canonical) = path.canonicalize() else { continue };
            if is_excluded || self.named.contains(&canonical) || !self.visited.insert(canonical) {
                continue;
            }
            if path.is_dir() {
                self.add_folder(&path, root)?;
            } else if path.is_file() {
                let remark = |text| Message::new(Location { file: path.display().to_string().into(), line: 1 }, text);
                match folder_file(&path) {
                    Ok(None) => self.skipped.push(remark("this is not a text file".to_owned())),
                    Ok(Some(bytes)) => {
                        let text = charset_of(&path, &bytes).decode(&bytes).unwrap_or_else(|reason| {
                            self.undecoded.push((path.clone(), reason));
                            encoding::decode_lossy(&bytes).replace("\r\n", "\n")
                        });
                        self.folder_bytes += text.len();
                        self.inputs.push(Input { path, text, is_from_folder: true });
                    }
                    Err(reason) => self.unreadable.push(remark(reason)),
                }
            }
        }
        Ok(())
    }

    fn check_limits(&self, root: &Path) -> Result<(), CliError> {
        let limit = match (self.entry_count > MAX_ENTRIES, self.folder_bytes > MAX_FOLDER_BYTES) {
            (true, _) => format!("{MAX_ENTRIES} files"),
            (_, true) => format!("{} MiB of text", MAX_FOLDER_BYTES >> 20),
            _ => return Ok(()),
        };
        Err(CliError::refusal(format!(
            "{}: this folder has more than the limit of {limit}\nhelp: name the files or subfolders that describe the cluster",
            root.display()
        )))
    }
}

/// The options without any choice of the user: only the environment of this process.
pub fn default_options() -> Options {
    let as_text = |(name, value): (OsString, OsString)| name.into_string().ok().zip(value.into_string().ok());
    // Only a shell keeps PWD current, and compose names a project after its folder.
    let current = std::env::current_dir().ok().filter(|folder| {
        std::env::var_os("PWD").and_then(|it| Path::new(&it).canonicalize().ok()).as_ref() != Some(folder)
    });
    let variables = std::env::vars_os().chain(current.map(|folder| ("PWD".into(), folder.into())));
    Options { environment: variables.filter_map(as_text).collect(), ..Options::default() }
}

/// The options with the values of `--profile`, `--var` and `--cluster`.
pub fn options(profiles: &[String], variables: &[(String, String)], cluster: &Option<String>) -> Options {
    let variables = variables.iter().cloned().collect();
    Options { profiles: profiles.to_vec(), variables, cluster: cluster.clone(), ..default_options() }
}

/// A file that the user named.
pub fn input(path: &Path, text: String) -> Input {
    Input { path: shown_path(path), text, is_from_folder: false }
}

/// Reads and decodes a file, or standard input for `-`.
///
/// # Errors
/// If the file cannot be read, or is not text.
pub fn text(path: &Path) -> Result<String, CliError> {
    text_in(path, charset_of)
}

/// The encoding in which a file's own program reads it.
pub fn charset_of(path: &Path, bytes: &[u8]) -> Charset {
    deployment::charset_of(path, bytes, &Disk)
}

fn text_in(path: &Path, charset: fn(&Path, &[u8]) -> Charset) -> Result<String, CliError> {
    let bytes = match path == Path::new("-") {
        true => input::standard_input().map_err(|error| CliError::file(&shown_path(path), "read", &error))?,
        false => input::bytes(path, TEXT_LIMIT)?,
    };
    charset(path, &bytes).decode(&bytes).map_err(|reason| CliError::invalid(&shown_path(path), reason))
}

/// As [`read`], for files that were already read.
///
/// # Errors
/// As [`read`].
pub fn read_inputs(inputs: &[Input], options: &Options) -> Result<Deployment, CliError> {
    deployment::read(inputs, &Disk, options).inspect(protect).map_err(CliError::refusal)
}

/// The other files of a folder stay unprotected, so that a report can replace an earlier one.
fn protect(deployment: &Deployment) {
    deployment.files.iter().for_each(|summary| input::protect(Path::new(&summary.path)));
}

/// The options without the variables that do not change the cluster of these files.
pub fn without_unused_variables(paths: &[PathBuf], options: &Options, deployment: &Deployment) -> Options {
    options.variables.keys().fold(options.clone(), |needed, name| {
        let mut fewer = needed.clone();
        fewer.variables.remove(name);
        let is_unused = read(paths, &fewer).is_ok_and(|other| other.cluster == deployment.cluster);
        if is_unused { fewer } else { needed }
    })
}

fn shown_path(path: &Path) -> PathBuf {
    if path == Path::new("-") { "standard input".into() } else { path.to_owned() }
}

/// The files that an input refers to.
pub struct Disk;

impl Files for Disk {
    fn read(&self, path: &Path) -> Result<Option<String>, String> {
        referenced_text(path, charset_of)
    }

    fn read_utf_8(&self, path: &Path) -> Result<Option<String>, String> {
        referenced_text(path, |_, _| Charset::Utf8)
    }
}

fn referenced_text(path: &Path, charset: fn(&Path, &[u8]) -> Charset) -> Result<Option<String>, String> {
    // Opening a named pipe or a device could block.
    let text = path.is_file().then(|| text_in(path, charset)).transpose();
    text.map_err(CliError::without_label)
}

/// The bytes of a file in a folder, or the reason why it cannot be read. `None` if it is not text.
fn folder_file(path: &Path) -> Result<Option<Vec<u8>>, String> {
    let peek = |limit| {
        let bytes = input::peek(path, limit).ok_or("this file cannot be read")?;
        Ok::<_, String>(if encoding::decode_lossy(&bytes).contains('\0') { None } else { Some(bytes) })
    };
    if peek(SNIFFED_BYTES)?.is_none() {
        return Ok(None);
    }
    if path.metadata().is_ok_and(|metadata| metadata.len() > TEXT_LIMIT) {
        return Err(format!("this file is larger than the limit of {} MiB", TEXT_LIMIT >> 20));
    }
    peek(TEXT_LIMIT)
}
