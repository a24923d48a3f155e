//! Gets the text of the files that a scenario names, from the caller.

use std::collections::BTreeMap;
#[cfg(not(target_arch = "wasm32"))]
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use plan::{Diagnostic, Problem, limits};

use super::imported::Imported;
use crate::options::{DeploymentFiles, Folder, Options, ReadDeployment};

/// The source of a scenario's files. Each is read once, so that all seeds and variants have the same content.
#[derive(Clone, Debug, Default)]
pub(crate) struct Files {
    folder: Option<Folder>,
    texts: Arc<Mutex<BTreeMap<String, Result<String, String>>>>,
    read_deployment: Option<ReadDeployment>,
    deployments: Arc<Mutex<BTreeMap<DeploymentFiles, DeploymentResult>>>,
}

type DeploymentResult = Result<Arc<Imported>, Diagnostic>;

impl PartialEq for Files {
    fn eq(&self, _: &Files) -> bool {
        true
    }
}

impl Files {
    pub(crate) fn new(options: &Options) -> Files {
        Files { folder: options.folder.clone(), read_deployment: options.read_deployment, ..Files::default() }
    }

    /// The tables that these files describe.
    pub(crate) fn deployment(&self, files: &DeploymentFiles) -> DeploymentResult {
        let Some((folder, read)) = self.folder.as_ref().zip(self.read_deployment) else {
            let help = "`odradek plan SCENARIO --toml` prints the scenario with all that the files give";
            return Err(Diagnostic::of_file(
                "",
                "cannot read `from`: this scenario was given without files",
                Some(help),
            ));
        };
        let mut deployments = self.deployments.lock().unwrap_or_else(PoisonError::into_inner);
        let import = || read(&folder.path, files).map(|deployment| Arc::new(Imported::new(deployment)));
        deployments.entry(files.clone()).or_insert_with(import).clone()
    }

    /// The content of the file with this name.
    pub(crate) fn text(&self, name: &str) -> Result<String, Problem> {
        let Some(Folder { path: folder, read }) = &self.folder else {
            let help = "write the content into the scenario, as { text = \"...\" }; `odradek plan` does that";
            return Err(Problem::with_help(format!("cannot read {name}: this scenario was given without files"), help));
        };
        let mut texts = self.texts.lock().unwrap_or_else(PoisonError::into_inner);
        let text = texts.entry(name.to_owned()).or_insert_with(|| read(&folder.join(name), limits::INPUT_FILE_BYTES));
        text.clone().map_err(|reason| Problem::with_help(reason, "a path is relative to the scenario's folder"))
    }

    /// The value of a secret in the file with this name. An error is a clause that names the file.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn secret(&self, name: &str, secret: &plan::Secret) -> Result<String, String> {
        let text = self.text(name).or_else(|problem| self.moved_text(Path::new(name)).ok_or(problem.message))?;
        let place = crate::syntax::secret_files::Place { key: secret.key.clone(), pattern: secret.pattern.clone() };
        place.read(Path::new(name), &text).map_err(|reason| format!("{name} {reason}"))
    }

    #[cfg(target_arch = "wasm32")]
    pub(crate) fn secret(&self, name: &str, _: &plan::Secret) -> Result<String, String> {
        Err(format!("a browser cannot read {name}"))
    }

    /// The content of a file that is missing beside the scenario, if the project is in the current folder. A stored plan has absolute
    /// paths, and the checkout of a base branch lacks the files that git ignores.
    #[cfg(not(target_arch = "wasm32"))]
    fn moved_text(&self, name: &Path) -> Option<String> {
        let Folder { path: folder, read } = self.folder.as_ref()?;
        let (moved, rest) = if name.is_absolute() { (name, None) } else { (folder.as_path(), Some(name)) };
        let projects = Vec::from_iter(moved.ancestors().skip(1));
        let in_project = projects.into_iter().rev().filter_map(|project| moved.strip_prefix(project).ok());
        let mut files = in_project.map(|path| rest.map_or(path.to_owned(), |rest| path.join(rest)));
        files.find_map(|file| read(&file, limits::INPUT_FILE_BYTES).ok())
    }
}
