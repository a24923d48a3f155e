//! The files and options from which a deployment is read.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::Location;

/// A file that the user named, or that is in a folder that the user named.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Input {
    /// The path, as it is shown in messages.
    pub path: PathBuf,
    /// The decoded text, with `\n` as its line ending and no byte-order mark.
    pub text: String,
    /// Whether the file was found in a folder. Such a file is skipped if it has no known format; any other is an error.
    pub is_from_folder: bool,
}

impl Input {
    /// The location of a line, from 1.
    pub fn at(&self, line: usize) -> Location {
        Location { file: self.path.display().to_string().into(), line }
    }
}

/// Gives access to the files that an input refers to, such as `.env` or the target of `extends`.
pub trait Files {
    /// Returns a file's text, decoded as [`Input::text`] is; `None` if no regular file has this path.
    ///
    /// # Errors
    /// The reason why the file cannot be read.
    fn read(&self, path: &Path) -> Result<Option<String>, String>;

    /// As [`Files::read`], for a file that is UTF-8 even if it is named like Java's properties, such as an `env_file`.
    ///
    /// # Errors
    /// The reason why the file cannot be read.
    fn read_utf_8(&self, path: &Path) -> Result<Option<String>, String> {
        self.read(path)
    }
}

impl Files for BTreeMap<PathBuf, String> {
    fn read(&self, path: &Path) -> Result<Option<String>, String> {
        Ok(self.get(path).cloned())
    }
}

/// The choices that the files leave open.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Options {
    /// `--profile`: the active profiles of Spring Boot and of compose.
    pub profiles: Vec<String>,
    /// `--var`: the values of variables of compose and Terraform, and of Spring's placeholders.
    pub variables: BTreeMap<String, String>,
    /// The environment of the process. [`Options::variables`] override it.
    pub environment: BTreeMap<String, String>,
    /// `--cluster`: the cluster to read if the files describe several.
    pub cluster: Option<String>,
}
