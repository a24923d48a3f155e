//! Defines what the caller gives the reader besides a scenario's text.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use plan::{Diagnostic, Encoders, FileLine};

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
    /// Reads the files of `cluster.from`, which also needs `folder`.
    pub read_deployment: Option<ReadDeployment>,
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

/// Reads the files that describe a cluster. The first argument is the scenario's folder. An error without a line is shown at `from`.
pub type ReadDeployment = fn(&Path, &DeploymentFiles) -> Result<ImportedDeployment, Diagnostic>;

/// The value of `cluster.from`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeploymentFiles {
    /// The files and folders, relative to the scenario's folder.
    pub paths: Vec<String>,
    /// As `--profile` of `odradek assess`.
    pub profiles: Vec<String>,
    /// As `--var`.
    pub variables: BTreeMap<String, String>,
    /// As `--cluster`.
    pub cluster: Option<String>,
}

/// A deployment as the tables of a scenario.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ImportedDeployment {
    /// The lines of a TOML document, each with the line of the files that gives it. A `[[producer]]` or `[[consumer]]` there is no
    /// service: it has the keys of an application, and in `uses` the names of its topics or queues unless it may use any.
    pub lines: Vec<(String, Option<FileLine>)>,
    /// The files that were read.
    pub files: Vec<String>,
    /// The parts that no file gives, or that are simulated in another form, each as a phrase.
    pub assumed: Vec<String>,
    /// The lines that have no effect, or are not applied.
    pub warnings: Vec<Diagnostic>,
}

impl ImportedDeployment {
    /// The key with the topics or queues of an application.
    pub const USES: &str = "uses";
}
