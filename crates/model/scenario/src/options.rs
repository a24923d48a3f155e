//! Defines what the caller gives the reader besides a scenario's text.

use std::path::{Path, PathBuf};

use plan::Encoders;

/// The changes that the command line makes to a scenario before it is checked, and the means to check it.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// `--set PATH=VALUE`, in order.
    pub set: Vec<String>,
    /// `--without-flaws`: applies `[control]`, drops `cluster.flaws` and `expect.violation`.
    pub without_flaws: bool,
    /// `--variant`: the variant to apply.
    pub variant: Option<String>,
    /// The folder of the scenario's file. Without it, the scenario cannot name files of `samples` and schemas.
    pub folder: Option<Folder>,
    /// Tries the schemas and example records. A scenario that a user wrote needs that, and a plan that has run does not.
    pub encoders: Option<&'static dyn Encoders>,
}

/// Compares what decides the plans.
impl PartialEq for Options {
    fn eq(&self, other: &Options) -> bool {
        self.set == other.set
            && self.without_flaws == other.without_flaws
            && self.variant == other.variant
            && self.folder.as_ref().map(|folder| &folder.path) == other.folder.as_ref().map(|folder| &folder.path)
    }
}

/// The folder of a scenario's file. In the scenario's plans, the `dir` of each program and the paths of `[original]` are absolute.
#[derive(Clone, Debug)]
pub struct Folder {
    /// The canonical path.
    pub path: PathBuf,
    /// Is called once for each file that the scenario names. The plans embed the content.
    pub read: ReadFile,
}

/// Reads and decodes a text file of at most so many bytes. An error is a sentence that names the file.
pub type ReadFile = fn(&Path, u64) -> Result<String, String>;
